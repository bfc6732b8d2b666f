#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A hunt on virtual machines finds a planted bug in trials that share their nodes.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
cd "$work" || exit 99

check_status 'the hunt ends with a violation' 1 "$ordeal" hunt replica --bug forget-operations \
    --provider "${ORDEAL_PROVIDER:-libvirt}" --workload reservation_contention --nemesis crash \
    --budget 20m --lanes 1 --max-findings 1 --no-shrink
check 'from a trial with a confirmed fault' json_is runs/hunts/*/hunt.json 'j["faults"] and j["findings"]'
check 'nothing is left' nothing_left
done_testing
