#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A daemon's exit is noticed after few status requests, even if each of them is slow.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/home/faulty" kv
sed -i 's/^start:.*/start: sleep 2; echo bad disk; exit 1\nstatus: true/; /^recovery_s/d' kv/system.yaml
sed -i "s|^import sys|&, time|
    s|^def attempt.*|&\n    open('$work/requests', 'a').write('.'); time.sleep(1)|" kv/client.py

check_status 'the run has no verdict' 3 "${ordeal:?}" run ./kv
check 'and quotes the daemon' grep 'bad disk' out err
check 'after few requests' grep -Ex '.{1,20}' requests

# Two parts of Ordeal may restart this one. Each of its exits is a race between them.
cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/home/faulty" late
sed -i '/^start:/d' late/system.yaml
cat >>late/system.yaml <<'END'
restart: true
exits: [75]
start: |
  printf . >>/tmp/starts
  [ "$(wc -c </tmp/starts)" -gt 15 ] || exit 75
  exec python3 -S /data/opt/server.py {data}
END
check_status "a daemon with 'restart' and 'exits' may fail its first starts" 0 \
    "$ordeal" run ./late --nemesis none --time 2s
done_testing
