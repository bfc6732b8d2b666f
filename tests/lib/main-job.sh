#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# main-job.sh BINDIR: in an empty directory, this Ordeal passes a correct system under
# faults, catches a planted bug, reports both, and finds its manual.
set -eux
PATH=$1:$PATH
cd "$(mktemp -d "$PWD/project.XXXXXX")"

ordeal system new kv
ordeal gate ./kv --nemesis crash
test -s runs/gates/*/report.html

status=0
ordeal run demo --provider local --bug double-allocation --stop-on-violation >out || status=$?
cat out
test $status = 1
grep '^found .*double allocation' out
test -s runs/latest/report.html

test -s "$(ordeal help tutorial | sed -n 's/^manual: //p')"
