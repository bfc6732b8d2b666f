#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# On libvirt, the gate's kills between commit and reply wait for a flush.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
unset ORDEAL_PROVIDER
need_vm
cd "$work" || exit 99

payments=$ORDEAL_SRCDIR/systems/example/payments
mkdir shop
cp "$payments/client.py" "$payments/checker.py" "$ORDEAL_SRCDIR/tests/gates/charges.py" shop/
cat >shop/system.yaml <<'END'
name: shop
client: python3 client.py
packages: [python3]
promises: [remembers]
nodes: 1
tolerates: [crash]
knobs: {key: [with-charge, after-commit]}
files: {/data/opt/charges.py: charges.py}
start: exec python3 /data/opt/charges.py {client_port} {data}/log {key}
ports: [8080]
END
sed -n '/attempt_timeout_ms/d; /^workloads:/,$p' "$payments/system.yaml" >>shop/system.yaml
gate() {
    "$ordeal" gate ./shop --provider libvirt --only '*-commit-crash' --seed "$ORDEAL_SEED" \
        --knob "key=$1" --output "$1"
}

check 'an image with Python' "$ordeal" image build --packages python3
check_status 'a key that is stored after the commit fails the gate' 1 gate after-commit
sed 's/^/# /' out
aimed=$(python3 - after-commit/*-commit-crash/2*/faults.jsonl <<'END'
import json, sys
lines = open(sys.argv[1]).readlines()
aimed = {json.loads(line)["id"] for line in lines if "flush of the data disk" in line}
print(sum(r["id"] in aimed and r["stage"] == "injected" for r in map(json.loads, lines)))
END
)
between=$(cat after-commit/*-commit-crash/2*/nodes.log | grep -c 'last charge has no key')
note "$aimed kills at a flush; $between kills between commit and reply"
check 'kills waited for a flush' [ "$aimed" -gt 0 ]
check 'and came before fsync returned' [ "$between" -ge "$aimed" ]
check_status 'a key that is stored with the charge passes' 0 gate with-charge
check 'nothing is left' nothing_left
done_testing
