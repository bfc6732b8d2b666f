#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The commands share their operands and names, and other tools' words get a pointer. No node starts.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99
unset ORDEAL_PROVIDER ORDEAL_OUTPUT ORDEAL_IMAGE
export ORDEAL_CACHE_DIR="$work/no-image"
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
# points PATTERN WORD...: the usage error has that pointer.
points() {
    pointer=$1
    shift
    check "$* -> $pointer" prints 64 "; .*$pointer" "$@"
}
# plans EXPRESSION WORD...: it is true of the JSON 'j' that 'ordeal plan' prints.
plans() {
    expression=$1
    shift
    "$ordeal" plan --format json "$@" >plan.json && json_is plan.json "$expression"
}
# injects 'FAULT...' NAMES: these are the faults of a run with that --nemesis.
injects() {
    check "--nemesis $2 is $1" plans "{e['fault'] for e in j['faults']} == set('$1'.split())" \
        ./kv --faults "$2" --seed 1
}
completes() {
    word=$1
    shift
    "$ordeal" shell --complete -- "$@" | grep -x -- "$word"
}

# ---- the system's position ----
check 'a gate of a system is the suite ci' prints 64 "'ordeal plan ci --system ./kv'" gate ./kv --only none
for words in 'kv smoke' 'smoke kv'; do
    # shellcheck disable=SC2086
    check "gate $words" prints 64 "'ordeal plan smoke --system ./kv'" gate $words --only none
done
check 'its rows are on local nodes' plans "{r['provider'] for r in j} == {'local'}" ./kv ci
check "a suite's option makes a system mean ci" plans "j[0]['canary']" ./kv --budget 5m
check 'with --system they stay on virtual machines, and name local nodes' plans \
    "j[0]['provider'] == 'libvirt' and '--provider local' in j[0]['reason']" ci --system ./kv
check 'the gate names them once' prints 3 '^[^;]*(;[^-]*)?; --provider local needs no virtual machines$' \
    gate ci --system ./kv
check 'so does the doctor' prints 3 '^--provider local' doctor --quick
export ORDEAL_PROVIDER=cloud
check 'which follows ORDEAL_PROVIDER' prints 64 "no provider 'cloud'" doctor --quick
unset ORDEAL_PROVIDER
check 'a name of a suite and a system stays the suite' plans "j[0]['system'] == 'replica'" allocdb
points "'patroni'" plan postgres
points "'patroni'" gate postgres
points "'galera'" hunt mysql:8
points 'compose file' run kafka
points "'register'" run ./kv --workload lin-kv
mkdir empty
check 'a directory without a system' prints 64 'system.yaml' gate ./empty
points "'run ./kv'" ./kv
points "'--nemesis none'" run ./kv --no-faults
points "'system new'" templates
check 'a repeated list is not dropped in silence' prints 0 'write kill,pause' plan ./kv --nemesis kill --nemesis pause
points "'--status'" runs --failed
check 'a gate without a system says whose it is' prints 64 "'ordeal gate ./DIR'" gate --only none
check 'run ci' prints 64 'ordeal gate SYSTEM ci' run ci

# ---- time and lanes ----
for option in --time --duration --time-limit; do
    check "hunt $option" prints 64 "--budget: 'soon'" hunt ./kv "$option" soon
    check "shrink $option" prints 64 "--budget: 'soon'" shrink "$option" soon
    check "gate $option stays the window" prints 64 "--window: 'soon'" gate ./kv "$option" soon
done
check 'run --budget' prints 64 "--window: 'soon'" run ./kv --budget soon
for command in hunt gate plan shrink; do
    check "$command -j" prints 0 '^  -j, --jobs .*the same as --lanes' "$command" -j4 --jobs 4 --help
done

# ---- faults ----
injects net-drop isolate
injects power-cut power
injects io-delay disk
injects 'net-loss net-reorder net-duplicate' flaky
check 'a kind keeps its parameters, and takes more' plans \
    "j['faults'][0]['params']['links'] == 'clients' and j['faults'][0]['target'] == 'n2'" \
    ./kv --nemesis client-cut:target=n2
check 'a class without a possible fault' prints 64 "no fault of 'slow-disk' applies" plan ./kv --nemesis slow-disk
for name in $("$ordeal" list classes | cut -d' ' -f1); do
    "$ordeal" plan etcd --nemesis "$name" 2>&1 | grep 'no fault or nemesis'
done >unknown
check 'a run knows each class and kind' sh -c '! grep . unknown'
# The first unknown name is refused, so those before it were accepted.
check 'a hunt knows faults and synonyms' prints 64 "no 'kil' here.*did you mean 'kill'" \
    hunt ./kv --faults net-drop,net-loss,net-corrupt,clock-drift,packet,all,kil
check 'but no fault that its nodes cannot have' prints 64 "no 'vm-reset' here" hunt ./kv --nemesis vm-reset
check 'a gate takes faults and classes that it has rows for' prints 64 "no row has 'disk-stall'" \
    gate ./kv --nemesis net-drop,power,disk-stall
points "'partition'" gate ./kv --nemesis crash,partiton
points "'clock'" run ./kv --nemesis clock-skew
points "'clock'" hunt ./kv --nemesis clock-skew
points "'partition'" run ./kv --nemesis network-partition
points target=primary run ./kv --nemesis kill-leader

# ---- the latest bundle ----
check 'without a run there is no default' prints 64 'which history' check
mkdir runs
cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/released/9d9eafcd/bundle-violation" runs/one
ln -s one runs/latest
check 'check' prints 1 '^using the latest bundle: .*/runs/one$' check latest
python3 "$ORDEAL_SRCDIR/tests/lib/in_terminal.py" 200 24 "$ordeal" check >out
check 'it is the default on a terminal' grep '^using the latest bundle: .*/runs/one' out
check 'and not in a script' prints 64 'which history' check
check 'nor for an empty operand' prints 64 'operand 1 is empty' check ''
check_status 'nor for an empty pipe' 64 sh -c ': | "$0" check' "$ordeal"
printf '{"process":0,"type":"%s","f":"%s","value":1}\n' invoke write ok write invoke read ok read >valid.jsonl
check_status 'a pipe is the history' 0 sh -c 'cat valid.jsonl | "$0" check' "$ordeal"
check_status 'and so is a redirected file' 0 sh -c '"$0" check <valid.jsonl' "$ordeal"
check 'report' prints 0 '^runs/latest/report.html$' report
check 'report last' prints 0 '^runs/latest/report.html$' report last
check 'history' prints 0 '^events ' history stat
for words in latest runs/one '--kind note'; do
    # shellcheck disable=SC2086
    check "history $words is cat" prints 0 ' note  *phase ' history $words
done
check 'history --as is convert' prints 0 ':type :invoke' history latest --as edn
points "'stat'" history stats
points "'ordeal runs'" history
check 'help for a bundle' prints 0 "^runs/latest: .*'report'" help runs/latest
points "'ordeal help runs/latest'" runs/latest
check 'crash-states' prints 64 '^ordeal crash-states: .*runs/one' crash-states
check 'shrink' prints 64 '^using the latest' shrink ./kv --lanes none

# ---- other tools' words ----
points repro.sh replay
points "'check'" explain
points report.html show
points "convert --as" history latest --format edn
points --time run etcd -d 2s
points "report --issue" export latest
points --workload run etcd -w register
points report.html open
points "'system test'" validate
points completion.bash completion
points "'status'" ps
points "'fault inject'" kill n1
points --list-bugs list bugs
points 'check --list' list checkers
points 'local, libvirt' list providers
points "'--stop-on-violation'" run ./kv -x
points "'--max-findings'" hunt ./kv -x
points "'--nodes'" run ./kv --num-nodes 5
points "'ordeal plan'" run ./kv --dry-run
points --lanes run ./kv -j 4

points "'ordeal serve'" diff a b
points "'--knob'" run ./kv --set a=1
points --knob run ./kv --election-ms 250
points system.yaml run ./kv --isolation read-committed
points "'--nemesis kill'" run etcd kill
points "'--time 30s'" run etcd 30s
points --from system show patroni
points "'new'" system create db
points 'example embedded' run sqlite
points "'ordeal help net-drop'" net-drop
points "'net-drop'" help net-dorp
points "'patroni'" system new db --from postgres
points 'client program' system new db --protocol kafka
points 'leave that out' exec -it n1 -- ls
points "'ordeal prune'" system prune --dry-run
points 'without --yes' prune --dry-run
points "'ordeal plan'" gate ./kv --list
points "'ordeal help system.nodes'" explain system.nodes
points 'ordeal exec' cp n1:/etc/hostname hn
points 'NODE . tail' logs --tail 3 n1
points "'ordeal runs'.*'ordeal logs'" log -n 2
points "'up'" compose up -d
points "'status'" compose ps
check 'no advice is cut off' json_is "$ORDEAL_SRCDIR/base/guesses.json" \
    "all(len(advice) < 112 for table in j.values() for advice in table.values())"

# ---- help ----
check 'help for a path of keys' prints 0 '^nodes, in a system.yaml' help system.nodes
check 'for a suite' prints 0 SCENARIOS.md help suite
check 'for a login' prints 0 CLIENTS.md help password
check 'for the parameters of all faults' prints 0 'target, duration, service' help kill
check 'help for a fault' prints 0 '^parameters .*shape' help partition
check 'with their limits' prints 0 '^  timeout: .*from 1s to 120s; default: 10s' help stop
check 'and its page' prints 0 '^manual: /.*/FAULTS.md' help net-drop
check 'for a file' prints 0 '^manual: /.*/SYSTEM.md' help kv/system.yaml
check 'for a key' prints 0 'in a system.yaml: The seconds' help recovery_s
check 'for the YAML of a parameter' prints 0 'workloads: .WORKLOAD: .params: .pool_size: ' help pool_size
check 'for the functions of a workload' prints 0 '^  cas: key expected value' help register
check 'for a system' prints 0 '^knobs: .*snapshot-count' help etcd
for directory in ./kv kv/ kv; do
    check "help $directory" prints 0 '^workloads: register$' help "$directory"
done
mkdir broken
echo 'name: broken' >broken/system.yaml
check 'for a system with a mistake' prints 0 'cannot be loaded' help ./broken
for command in list system explain; do
    points "'ordeal help ./kv'" "$command" ./kv
done
points "'fault inject net-drop'" fault net-drop
check 'for a property as a verdict spells it' prints 0 '^lost write: ' help no lost write
check 'for a term' prints 0 WORKLOADS.md help idempotency
points INSTALL.md help apparmor
points "'ordeal run'" check ./kv
points "'ordeal runs'" report ./kv
points --system runs etcd
check 'each page of a topic exists' json_is "$ORDEAL_SRCDIR/base/guesses.json" \
    "all(page + '.md)' in open('$ORDEAL_SRCDIR/docs/README.md').read() for page in j['pages'].values())"

# ---- starting points ----
# starts OPTION NAME: the new system is valid, and needs no file outside its directory.
starts() {
    "$ordeal" system new "my$1-$2" "$1" "$2" && grep -x "name: my$1-$2" "my$1-$2/system.yaml" &&
        ! grep '^[^#]*: \.\./' "my$1-$2/system.yaml" && "$ordeal" list workloads "./my$1-$2"
}
check 'list protocols' prints 0 '^postgres  *PostgreSQL' list protocols
for name in $("$ordeal" list protocols | cut -d' ' -f1) postgresql; do
    check "system new --protocol $name" starts --protocol "$name"
done
for name in $("$ordeal" list systems | cut -d' ' -f1 | grep -vxE 'replica|custom|allocdb'); do
    check "system new --from $name" starts --from "$name"
done
env PATH=/nonexistent "$ordeal" system new unbuilt --lang java >/dev/null 2>&1
check 'a file that build.sh writes keeps its path' grep -F 'cp bin/kv.jar' unbuilt/system.yaml
check 'one origin' prints 64 'give one of' system new db --from redis --protocol redis
sed -i 's/{name: postgres,/{name: postgresql,/' my--protocol-postgres/system.yaml
check 'protocol: postgresql' prints 0 '^append ' list workloads ./my--protocol-postgres

# ---- knobs ----
check 'list knobs' prints 0 '^snapshot-count  *\[100000, ' list knobs etcd
for command in run up plan gate hunt 'system test'; do
    # shellcheck disable=SC2086
    check "$command checks --knob" prints 64 "no knob 'x'; it has snapshot-count" $command etcd --knob x=1
done
check 'a knob needs a value' prints 64 'not NAME=VALUE' plan etcd --knob snapshot-count
check 'and no empty one' prints 64 'needs a value' plan etcd --knob snapshot-count=
check 'a resume takes no other' prints 64 'keeps the knobs' hunt --resume last --knob x=1

check 'completion: knobs' completes snapshot-count= run etcd --knob sn
check 'completion: protocols' completes postgres system new db --protocol p
check 'completion: systems' completes etcd hunt et
check 'completion: classes' completes network gate --faults net
check 'completion: aliases' completes --jobs hunt --j
done_testing
