#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A first guess at the command line does what was meant, or names the command that does.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99
unset ORDEAL_PROVIDER
"$ordeal" system new kv >/dev/null

# prints STATUS PATTERN WORD...: ordeal ends with that status, and a line matches.
prints() {
    expected=$1 pattern=$2
    shift 2
    "$ordeal" "$@" >out 2>&1 </dev/null
    got=$?
    cat out
    [ "$got" = "$expected" ] && grep -qE -- "$pattern" out
}
# means WORD MISTYPED...: the error suggests that word.
means() {
    word=$1
    shift
    check "$* -> $word" prints 64 "did you mean '$word'\?\$" "$@"
}
# plans EXPRESSION WORD...: it is true of the faults 'f' that ordeal plans.
plans() {
    expression=$1
    shift
    "$ordeal" plan --format json --seed 1 "$@" >plan.json &&
        json_is plan.json "(lambda f: $expression)(j['faults'])"
}
# variant NAME LINE...: a copy of kv with further lines in its system.yaml.
variant() {
    cp -r kv "$1"
    file=$1/system.yaml
    shift
    printf '%s\n' "$@" >>"$file"
}

means run rnu
means run test
means check analyze
means --window run etcd --windwo 3s
means --nemesis run etcd --nemesiss kill
means register-partition-heal run register-partition
means register-crash-restart run register-crash-restrat
means reservation_contention-control run reservation-contention-control
means etcd run ectd
means etcd run register-node-crash --system ectd
means etcd up ectd
means register run etcd --workload regsiter
means register run etcd --workload cas-register
means partition run etcd --nemesis kill,partiton
means nightly gate nighlty
means nightly plan nighlty
means systems list system
check 'an unknown word gets no far-fetched guess' prints 64 "see 'ordeal --help'" frobnicate
check 'a workload that the system lacks' prints 64 'it serves register$' run ./kv --workload queue
check 'a scenario with other faults' prints 64 'ordeal run SYSTEM --workload' \
    run register-control --nemesis kill

check 'help run' prints 0 '--time-limit DURATION +the same as --window' help run
check 'the main commands come first' \
    sh -c '"$1" --help | grep -m 1 "^  [a-z]" | grep "^  run "' sh "$ordeal"
for command in run plan gate up shrink; do
    check "$command takes system, provider and nodes" \
        prints 0 '^usage' "$command" --system etcd --provider local --nodes 5 --help
done
check 'list' prints 0 '^workloads ' list
check 'system list' prints 0 '^redis +Redis' system list
for kind in systems workloads faults nemeses scenarios suites; do
    "$ordeal" list "$kind" --format json >list.json
    check "list $kind describes each" json_is list.json \
        'len(j) > 5 and all(r["description"] and "\n" not in r["description"] for r in j)'
done
check 'list, for one system' [ "$("$ordeal" list workloads --system kv | cut -d' ' -f1)" = register ]

check 'a minute of the named faults, also on the primary' plans \
    "j['window_ms'] == 60000 and {(e['fault'], e['target']) for e in f} ==
     {(k, t) for k in ('partition', 'kill') for t in ('one', 'primary')}" \
    etcd --workload register --nemesis partition,kill
check 'each fault fits into a short run' plans "len({e['fault'] for e in f}) == 4" \
    ./kv --nemesis partition,kill,pause,stop --time 10s
check 'a system without status gets a nemesis on any node' plans \
    "f and {e['target'] for e in f} == {'one'}" kv --nemesis crash-restart
check 'nemeses and faults mix' plans "{e['fault'] for e in f} >= {'net-drop', 'kill', 'pause'}" \
    etcd --nemesis fabric-partition,node-crash,pause
check 'a fault takes parameters' plans "f[0]['target'] == 'n2' and f[0]['params']['shape'] == 'one_way'" \
    etcd --nemesis partition:target=n2:shape=one_way
check 'a fault that needs machines gets them' plans "f[0]['fault'] == 'vm-reset'" etcd --nemesis vm-reset
check 'unless the provider is given' prints 64 'needs virtual machines' \
    plan etcd --nemesis vm-reset --provider local
check 'machines that lack a fault are refused' prints 64 "cannot inject 'vm-nmi'" \
    plan etcd --nemesis vm-nmi --provider kubevirt
for fault in $("$ordeal" list faults --system etcd | grep -v -e 'VMs only' -e 'a control' | cut -d' ' -f1); do
    "$ordeal" plan etcd --nemesis "$fault" >/dev/null 2>&1 || echo "$fault"
done >need-parameters
check 'a fault needs no parameters, unless it runs your commands' \
    sh -c '! grep -vx -e command -e action need-parameters'
check 'no faults' plans 'not f' etcd --nemesis none
check 'any family with any nemesis' plans "f and j['window_ms'] == 60000" register-fabric-partition
check 'a released id keeps its window' plans "j['window_ms'] == 1800000" register-node-crash
variant alone 'nodes: 1'
check 'one node is not partitioned' plans "j['nodes'] == 1 and f and
    'partition' not in {e['fault'] for e in f}" ./alone
variant cache 'tolerates: [partition, pause, clock]'
check 'only faults that the system tolerates' plans \
    "{e['fault'] for e in f} == {'partition', 'pause', 'load'}" ./cache
variant misspelt 'tolerates: [partition, crashes]'
check_status "a misspelt class in 'tolerates'" 64 "$ordeal" plan ./misspelt --nemesis kill
check 'is named, with its line' grep "system.yaml:[0-9]*: tolerates: no fault class 'crashes'" "$work/err"
check_status 'and starts no run without faults' 64 "$ordeal" run ./misspelt --time 1s
check 'a duration of several units' plans "j['window_ms'] == 90000" etcd --time 1m30s
variant six 'nodes: 6'
check 'a system of six nodes gets six' plans "j['nodes'] == 6" register-node-crash --system ./six
printf 'name: ./kv\nnodes: 5\n' >five.yaml
check 'a file changes a system of your own' plans "j['nodes'] == 5" five.yaml
printf 'name: ./five.yaml\nrecovery_s: 9\n' >quick.yaml
check 'and another file changes that one' plans "j['nodes'] == 5" quick.yaml
printf 'name: ./cycle.yaml\nrecovery_s: 9\n' >cycle.yaml
check 'but not itself' prints 64 'cycle.yaml:1: .* in a cycle' plan cycle.yaml

# refuses FILE PATTERN LINE...: the error about that file begins with the pattern.
refuses() {
    file=$1 pattern=$2
    shift 2
    printf '%s\n' "$@" >"$file"
    check "$pattern" prints 64 "^ordeal plan: $file:$pattern" plan "$file"
}
refuses a.yaml "2: unknown key 'worklaod'; did you mean 'workload'" 'id: a' 'worklaod: register'
refuses a.yaml "1: 'id' must be another word" 'id: latest' 'workload: quota'
refuses a.yaml "4: .*unknown parameter 'bucket'; did you mean 'buckets'" \
    'id: a' 'workload:' '  name: quota' '  bucket: 3'
refuses a.yaml "8: nemesis: .*unknown key 'shap'; did you mean 'shape'" 'id: a' 'workload: quota' \
    'nemesis:' '  faults:' '    - {fault: partition}' '    - fault: partition' '      target: one' '      shap: halves'
refuses a.yaml "4: nemesis: .*did you mean 'kill'" 'id: a' 'workload: quota' 'nemesis:' '  faults: [{fault: kil}]'
refuses a.yaml "3: no system 'ectd'" 'id: a' 'workload: kv' 'system: ectd'
refuses a.yaml '3: .*tab' 'id: a' 'workload:' "$(printf '\tname: kv')"
refuses a.yaml '4: .*quoted scalar that begins on line 2' 'id: a' 'description: "x' 'workload: kv'
refuses a.yaml '2: .*UTF-8' 'id: a' "$(printf 'description: caf\351 x')"
refuses a.yaml "2: .*in quotes" 'id: a' 'description: one: two'
refuses a.yaml "4: run 2 of the suite: unknown key 'windwo'; did you mean 'window'" 'runs:' \
    '  - {scenario: kv-control}' '  - scenario: kv-control' '    windwo: 3s'
variant useless && sed -i 's/^capabilities: .register/capabilities: [regsiter/' useless/system.yaml
means register run ./useless
means stale-read run reservation_contention-control --bug stale-raed
variant typo 'recovery: 10'
check "an error in a system's file names that file and the line" prints 64 \
    "^ordeal run: ./typo/system.yaml:$(wc -l <typo/system.yaml): unknown key 'recovery'; did you mean 'recovery_s'" \
    run register-node-crash --system ./typo

need local-nodes package:etcd-server
check "Jepsen's spellings run, and the first line tells time and nodes" prints 0 \
    '^etcd-register-control: 1 s of etcd on 3 local nodes, 6 clients' \
    run --system etcd --workload register --nemesis none --time-limit 1 --concurrency 2n --test-count 1

[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing
# A loaded host may leave a fault unproven.
"$ordeal" run ./kv --time 8s >out 2>&1
check 'a system alone runs on local nodes, under faults' json_is runs/latest/manifest.json \
    "j['provider'] == 'local' and j['status'] in ('passed', 'insufficient') and len(j['faults']) >= 2"
check 'its scenario plans the same faults from anywhere' sh -c 'cd / &&
    "$1" plan "$2/scenario.yaml" --seed "$3" --format json | python3 -c "
import json, sys
sys.exit(json.load(sys.stdin) != json.load(open(sys.argv[1])))" "$2/plan.json"' \
    sh "$ordeal" "$work/runs/latest" "$(json runs/latest/manifest.json 'j["seed"]')"
check 'repro.sh repeats it by that file' grep -q 'here/scenario.yaml' runs/latest/repro.sh

cat >mix.yaml <<'END'
id: mix
system: ./kv
workload: {name: register, rate: 200, weights: {read: 1, write: 1}}
END
"$ordeal" run mix.yaml --provider local --time 1s >out 2>&1
check 'two weights are the whole mix' json_is runs/latest/manifest.json "set(j['attempts']) == {'read', 'write'}"

# Strings and registers in one key space.
cp -r kv shared
sed -i 's/^capabilities: .register./capabilities: [register, kv]/' shared/system.yaml
sed -i 's/^            if function == "read":/            if function in ("put", "append"):\
                self.values[key] = value if function == "put" else f"{found or str()}{value}"\
                return {}\
            if function == "get":\
                return {"value": str(found or "")}\
&/' shared/server.py
check "'system test' keeps workloads from colliding on keys" prints 0 'Nothing is missing' system test shared

printf 'up kv --provider local --name mine\nfault inject nonsense\n' >script
check 'a script that fails ends its cluster' prints 64 'line 2' shell script
check 'and leaves nothing' nothing_left
done_testing
