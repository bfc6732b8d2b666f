#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Deterministic runs of the reference replica: pin, replay, and looks at a frozen run.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
need local-nodes gdb package:python3-jsonschema
# shellcheck source=tests/replay/lib.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/replay/lib.sh"

# fits COMMAND: the last line that it said fits the schema of its output.
fits() {
    tail -n 1 said | /usr/bin/python3 -c 'import json, jsonschema, sys
jsonschema.validate(json.load(sys.stdin), json.load(open(sys.argv[1]))["definitions"][sys.argv[2]])' \
        "$ORDEAL_SRCDIR/docs/schemas/output.json" "$1"
}

"$ordeal" run reservation_contention-control --provider local --bug double-allocation \
    --time 2s --rate 60 -q >/dev/null 2>&1
found=$(realpath runs/latest)
check 'a run on the host is sent to pin' says 64 'ordeal pin' "$ordeal" replay
check 'pin finds the violation again' says 0 '^pinned  double_allocation' "$ordeal" pin --lanes 1
check 'after a test of QEMU' [ -n "$(find cache/replay -name '*.probe')" ]
pinned=$(realpath runs/latest)
check 'its bundle is the latest' json_is "$pinned/manifest.json" 'j["provider"] == "deterministic"'
check 'and an ordinary one' says 1 'double_allocation' "$ordeal" check "$pinned"
check 'whose manifest lists replay.json' sh -c '! grep -i manifest said'
check 'it is listed as the newest run' sh -c "'$ordeal' runs | head -n 1 | grep ${pinned##*/}"
check 'its report offers the replay' grep -q 'ordeal replay' "$pinned/report.html"
check 'pin leaves no try' [ -z "$(find runs -name '.pin-*')" ]

rm cache/replay/*.snapshot
check 'the replay is identical, after another boot' \
    says 0 '"identical": true' "$ordeal" replay --format json
check 'as its schema says' fits replay
cp -r "$pinned" edited
echo '# a comment' >>edited/scenario.yaml
check 'a look at another run is refused' says 3 'not the recorded run' \
    "$ordeal" replay edited --until 900ms --exec true
check 'after a word on what has changed' grep 'changed: .*scenario.yaml' said

# ---- looks ----

event=$(json "$pinned/manifest.json" 'j["diagnosis"]["event"]')
check 'an event is a moment' says 7 "frozen at .* after event" "$ordeal" replay -q --until "$event" \
    --exec 'ordeal history cat . >&2; exit 7' --copy n2:/data/replica --output out
grep -E '^ +[0-9.]+s ' said >then.txt
"$ordeal" history cat "$pinned" | head -n "$(wc -l <then.txt)" >recorded.txt
check 'the history so far is the recorded one' cmp then.txt recorded.txt
check 'and stops soon after that event' [ "$(wc -l <then.txt)" -lt $((event + 30)) ]
check 'the data of the node was copied' [ -s out/n2/data/replica/meta ]
check 'snapshots are kept' [ -n "$(find cache/replay -name '*-*.snapshot')" ]
check 'gdb shows the stack of a node' says 0 '^#[0-9]+ .* main ' \
    "$ordeal" replay --until violation-20ms --gdb n1 --node n3 --exec 'hostname; ls /data'
check 'and commands run on a node' grep -x n3 said
check 'the second look boots nothing' sh -c '! grep -E "booting|starting nodes" said'

check 'a moment after the run' says 64 'outside the run' "$ordeal" replay --until 1h
check 'one before its start is the start' says 0 'frozen at 0.00' \
    "$ordeal" replay --until violation-1h --exec true
check 'an event after the last' says 64 'the last event is' "$ordeal" replay --until 999999
check 'a moment that is none' says 64 "'soon' is none of" "$ordeal" replay --until soon
check 'a node that is none' says 64 'n1 to n3' "$ordeal" replay --gdb n4
cp -r "$pinned" hostile
sed -i 's/"date": "/&x,base=/' hostile/replay.json
check 'a record cannot add options to QEMU' says 64 'damaged at .identity.machine.date' \
    "$ordeal" replay hostile
check 'a hunt stays on the host' says 64 'ordeal pin' \
    "$ordeal" hunt replica --provider deterministic --time 1m
check 'a pin without time says so' says 4 '^not pinned' \
    "$ordeal" pin "$found" --time 300ms --lanes 1
check 'also as JSON' says 4 '"pinned": null' "$ordeal" pin "$found" --time 0 --format json
check 'which fits its schema' fits pin

# ---- a killed command ----

# Not the QEMU that is asked for its version.
has_qemu() { qemu=$(qemu_of "$command") && grep -qsa -- -icount "/proc/$qemu/cmdline"; }
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$qemu/status"; }
ls cache/replay >before
for words in "replay $pinned" "pin $found --lanes 1" 'run replica --provider deterministic --time 1h'; do
    # shellcheck disable=SC2086 # several words
    "$ordeal" $words -q >/dev/null 2>&1 &
    command=$!
    check "'${words%% *}' runs QEMU" until_true has_qemu
    check 'without a network device' grep -qa -- '-nic.none' "/proc/$qemu/cmdline"
    kill -KILL $command
    check 'which ends with the command' until_true is_gone
done
check 'they leave nothing in the cache' sh -c 'ls -A cache/replay | cmp - before'
check 'and write no further bundle' [ "$(realpath runs/latest)" = "$pinned" ]

# ---- a QEMU that leaks ----

mkdir leaky
cat >leaky/qemu-system-x86_64 <<END
#!/bin/bash
exec $(command -v qemu-system-x86_64) "\${@/,rr=record,rrfile=\\/dev\\/null/}"
END
chmod 755 leaky/qemu-system-x86_64
check 'doctor refuses a QEMU that does not record' says 3 'FAIL +determinism .*not deterministic' \
    env PATH="$work/leaky:$PATH" "$ordeal" doctor --provider deterministic
done_testing
