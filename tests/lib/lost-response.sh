# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# For tests that source tests/lib/tap.sh and power-gate.sh first.

# check_retry_twins PROVIDER: a client that silently repeats a request after its
# connection broke executes it twice, but only if the response was lost.
check_retry_twins() {
    for twin in once twice; do
        make_server $twin network
        sed -i 's/\[register\]/[counter]/' $twin/system.yaml
        sed -i 's/json.loads(answer)/json.loads(answer.replace(b"null", b"0"))/' $twin/client.py
    done
    sed -i 's/\*\*attempt(asked)/**(a if (a := attempt(asked))["outcome"] != "unknown" else attempt(asked))/' \
        twice/client.py
    check_status 'a client that repeats requests fails the network row' 1 "$ordeal" gate ./twice \
        smoke --provider "$1" --only '*-network' --seed "$ORDEAL_SEED" --output twice-runs
    sed 's/^/# /' "$work/out"
    check 'because of the sums that its clients read' json_is twice-runs/gates/*/gate.json \
        'j["rows"][0]["attempts"][-1]["checkers"]["linearizable"] == "invalid"'
    check 'after a dropped response' confirmed twice-runs net-drop-response
    check_status 'its twin passes that row' 0 "$ordeal" gate ./once smoke --provider "$1" \
        --only '*-network' --seed "$ORDEAL_SEED" --output once-runs
    sed 's/^/# /' "$work/out"
    for fault in net-drop-response net-loss; do
        check "with $fault" confirmed once-runs $fault
    done
}
