#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Of ten short nights of the Raft example, none has a rise in its time without
# service. With elections four times slower, the next one has.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cp -R --no-preserve=mode "$ORDEAL_SRCDIR/systems/example/raft" "$work/kv"
cd "$work" || bail_out "no $work"

cat >night.yaml <<'END'
id: night
provider: local
runs:
  - scenario:
      id: failovers
      system: ./kv
      workload: {name: register, clients: 4, rate: 30, attempt_timeout_ms: 300}
      window: 30s
      nemesis:
        start_after: 0s
        faults:
          - {fault: kill, target: primary, at: 1s, duration: 5s}
          - {fault: partition, target: primary, shape: isolate, at: 8s, duration: 5s}
          - {fault: kill, target: primary, at: 15s, duration: 5s}
          - {fault: partition, target: primary, shape: isolate, at: 22s, duration: 5s}
END

# night NUMBER: runs a gate, which must pass and measure both classes.
night() {
    "$ordeal" gate ./night.yaml --system ./kv --seed $((ORDEAL_SEED + $1)) </dev/null >night.out 2>&1
    status=$?
    cat night.out
    [ "$status" = 0 ] && grep '^outages .*crash' night.out | grep -q partition
}

is_calm() {
    night "$1" && ! grep 'without service rose' night.out
}

for number in 1 2 3 4 5 6 7 8 9 10; do
    check "night $number passes without a rise" is_calm $number
    note "$(grep '^outages' night.out)"
done
sed -i 's|options.election_ms / 1000|options.election_ms / 250|' kv/server.py
check 'the night with slow elections passes' night 11
note "$(grep '^outages' night.out)"
check 'and is suspect' grep '^suspect  *time without service rose' night.out
check 'nothing is left' nothing_left
done_testing
