#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A bug that only a further workload shows, from its first run to the test of its fix.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/home/faulty" kv
cat >kv/generator.sh <<'END'
read -r line && echo '{"protocol":1}'
while read -r line; do
    case $line in *'"next"'*) exit 3 ;; *) echo '[]' ;; esac
done
END
cat >>kv/system.yaml <<'END'
promises: [independent_workloads]
env: {BUG: duplicate}
workloads: {dies: {generator: sh generator.sh, model: cas-register}}
END
# scenario FIRST: only the plan ends the window.
scenario() {
    cat >s.yaml <<END
id: two
system: ./kv
provider: local
window: 10m
workload: {name: $1, clients: 1, rate: 50}
more_workloads: [{name: unique_ids, clients: 1, rate: 50}]
nemesis: {start_after: 0s, faults: [{fault: end-window, on: {event: ok, nth: 30}}]}
END
}

scenario dies
check_status 'the plan goes on when the first workload breaks' 1 "${ordeal:?}" run ./s.yaml
check 'and each has its verdict' json_is runs/latest/manifest.json \
    '[w["verdict"] for w in j["workloads"]] == ["invalid", "unknown"]'

scenario set
check_status 'two workloads fail' 1 "$ordeal" run ./s.yaml
"$ordeal" shrink runs/latest --checker unique-ids --time 1s --lanes 1 >shrink.log 2>&1
check 'a shrink takes workload and name from its checker' json_is runs/shrinks/*/shrink.json \
    '(j["scenario"]["workload"]["name"], j["anomaly"]) == ("unique_ids", "duplicate id")'

scenario register
check_status 'no fix is tested without a rate' 64 "$ordeal" run ./s.yaml --repeat auto
check_status 'runs with another load' 1 "$ordeal" run ./s.yaml --repeat 2 --rate 20
check 'say why they measure none' grep 'failure_rate .* leave out --rate' out
check_status 'runs of the scenario itself' 1 "$ordeal" run ./s.yaml --repeat 5
check 'print the line to add' sh -c 'grep -o "failure_rate: .*" out >>s.yaml'
check_status 'the bug is not fixed' 1 "$ordeal" run ./s.yaml --repeat auto
sed -i '/^env:/d' kv/system.yaml
check_status 'now it is' 0 "$ordeal" run ./s.yaml --repeat auto
done_testing
