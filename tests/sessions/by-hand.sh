#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Clusters by hand: names, clients beside faults, and the verdict on both.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest

need_local_nodes
check 'a cluster comes up' "$ordeal" up --name a

socket=$(echo "$work"/ordeal-*/*/control.sock)
mv "$socket" "$work/socket"
check_status 'one that does not listen yet' 3 "$ordeal" load
check 'is not said to be gone' grep 'still starting' "$work/err"
mv "$work/socket" "$socket"

# ---- names ----

check_status 'a name is taken once' 64 "$ordeal" up --name a
check 'another one is free' "$ordeal" up example --name b
check_status 'of two, one must be named' 64 "$ordeal" status
check 'both are named' grep "one of a, b" "$work/err"
check 'either can be asked' "$ordeal" status --cluster b
twin=$work/ordeal-$(id -u)/00000001
mkdir -m 700 "$twin"
printf b >"$twin/name"
check_status 'two may have one name, where TMPDIR changed' 64 "$ordeal" status --cluster b
check 'and go by their directories' grep "$twin" "$work/err"
rm -r "$twin"

# ---- operations by hand ----

ORDEAL_CLUSTER=b
export ORDEAL_CLUSTER
check_status 'keys are numbers' 64 "$ordeal" put name 5
check 'a value is written' "$ordeal" put 3 -5
check 'and read' [ "$("$ordeal" get 3)" = -5 ]
check 'what was never written is null' [ "$("$ordeal" get 77)" = null ]
check 'also at a node' [ "$("$ordeal" get 3 --node n2)" = -5 ]
check_status 'which must be there' 64 "$ordeal" get 3 --node n9
check_status 'a function must be there, too' 64 "$ordeal" ask reserve resource=1
check 'they are named' grep -q 'they have: read, write, cas' "$work/err"
check 'the others are dead' "$ordeal" fault inject kill --target all
check_status 'then nothing happens' 1 "$ordeal" put 3 6 --node n1
check 'one verdict on all of it' "$ordeal" finish
check 'rests on them' json_is "$bundle/analysis.json" 'j["operations"]["ok"] > 3'
unset ORDEAL_CLUSTER

# ---- faults under load, and their verdict ----

check_status 'without clients there is nothing to judge' 64 "$ordeal" finish
check_status 'a workload must be served' 64 "$ordeal" load register
check 'a fault before the load' "$ordeal" fault inject partition --target n2 shape=one_way
check 'clients beside it' "$ordeal" load --rate 200
check_status 'status' 0 "$ordeal" status
check 'has the fault and its links' grep -q 'on the links n1>n2 n3>n2$' "$work/out"
check 'and the load' grep -q '8 clients at work, 200 operations' "$work/out"
check_status 'one verdict is about one workload' 64 "$ordeal" load retry_pressure
sleep 2
check 'a fault of commands' "$ordeal" fault inject command --target n3 \
    'act=mkdir "/run/it is mine"' 'proof=test -d "/run/it is mine"' 'heal=rm -rf "/run/it is mine"'
check 'their words stay words' "$ordeal" exec n3 -- test -d '/run/it is mine'
check 'it heals' "$ordeal" fault heal command
check_status 'a proof that cannot tell is refused' 3 \
    "$ordeal" fault inject command --target n2 act=true proof=there-is-none heal=true
check 'with its reason' grep -q 'proof: exit 127.*it is healed' "$work/err"
check_status 'an act that fails is named' 3 \
    "$ordeal" fault inject command --target n2 'act=echo no >&2; exit 7' proof=false heal=true
check 'with what it said' grep -q 'act: exit 7: no' "$work/err"
check_status 'quotes are those of the shell there' 3 \
    "$ordeal" fault inject command --target n2 'act="echo hi"' proof=false heal=true
check 'which finds no such program' grep -q 'act: exit 127' "$work/err"
check 'it heals' "$ordeal" fault heal all
check 'clients rest' "$ordeal" load --stop
check 'and go on, slower' "$ordeal" load --rate 50
"$ordeal" logs --follow --since 1ms n1 n3 >"$work/followed" &
followed=$!
check 'the primary dies' "$ordeal" fault inject kill --target primary
sleep 6 # a replay skips a fault that is late by half its length
check 'the verdict' "$ordeal" finish
check 'logs are followed to the end' wait "$followed"
check 'those of two nodes' [ "$(cut -c 15-18 "$work/followed" | sort -u | xargs)" = 'n1 n3' ]
check 'since then' awk 'NR == 1 { first = $1 + 0 } END { exit !(first > 2) }' "$work/followed"
check 'it rests on both faults' json_is "$bundle/manifest.json" \
    '[f["fault"] for f in j["faults"] if "effect" in f] == ["partition", "command", "kill"] and all(f["heal"] == "confirmed" for f in j["faults"])'
check 'and on what clients saw' json_is "$bundle/analysis.json" 'j["operations"]["ok"] > 100'
check 'what nodes said is there' grep -q ' n2 .*replica.log' "$bundle/nodes.log"
check 'the session is a scenario' env ORDEAL="$ordeal" sh "$bundle/repro.sh" --quiet
check 'with the same faults' json_is "$bundle/manifest.json" \
    '[f["fault"] for f in j["faults"] if "effect" in f] == ["partition", "command", "kill"]'

# ---- a bug, and an end without a verdict ----

check 'a planted bug' "$ordeal" up --bug double-allocation
holder=0
while [ $((holder += 1)) -le 20 ]; do
    "$ordeal" ask reserve resource=3 holder=$holder ttl=100
done >"$work/asked"
check 'gives one thing to two who ask by hand' \
    [ "$(grep -c '"code":"ok"' "$work/asked")" -gt 1 ]
check_status 'which the verdict says' 1 "$ordeal" finish
check 'the same' "$ordeal" up --bug double-allocation
"$ordeal" load --rate 0 >/dev/null
sleep 3
check_status 'is found' 1 "$ordeal" finish
check 'again' "$ordeal" up
"$ordeal" load >/dev/null
check 'down, under load' "$ordeal" down
check 'says what there was' json_is "$bundle/manifest.json" 'j["status"] == "insufficient"'

# ---- after a run ----

"$ordeal" run register-control --system example --window 2s --keep --quiet >/dev/null 2>&1 &
i=0
until "$ordeal" status --cluster register-control >/dev/null 2>&1 || [ $((i += 1)) -gt 120 ]; do
    sleep 0.5
done
check 'a kept cluster listens before it has a name' \
    [ -z "$(find "$work"/ordeal-*/*/control.sock -newer "$work"/ordeal-*/*/name 2>&1)" ]
check 'it can be broken' "$ordeal" fault inject kill --target n2
check_status 'it has its verdict' 64 "$ordeal" load
check 'it ends like others' "$ordeal" down
wait

# ---- a holder that is killed ----

check 'once more' "$ordeal" up --name c
check 'with clients' "$ordeal" load
check_status 'the holder dies' 3 "$ordeal" fault inject pause --target n1 --die-after proved
check 'recovery finishes it' "$ordeal" recover
check 'what was recorded is judged' json_is "$ORDEAL_OUTPUT/latest/manifest.json" \
    'j["status"] == "infra" and j["checkers"]'
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
