#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A bundle names what it tested, and the archive of 'ordeal report --issue' repeats
# the run without the original files and without their secrets, as another user.
# So does repro.sh of a recovered bundle.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}

need_local_nodes
lacks() { not_found -rl "$@"; }

mkdir "$work/mine" "$work/theirs" && cd "$work/mine" || exit 99
"$ordeal" system new kv >/dev/null
export KV_SECRET=declared-secret-1234 ORDEAL="$ordeal"
# The server lies outside the directory, and the client misreports each read.
mv kv/server.py server.py
sed -i 's|: server.py|: ../server.py\n  /data/opt/kv.conf: kv.conf|' kv/system.yaml
cat >>kv/system.yaml <<'END'
version: echo kv 1.2.3
env: {TOKEN: {secret: KV_SECRET}}
END
sed -i 's|"result": json.loads(answer)|"request": "SEND <b>\|" + question["function"], "result": {**json.loads(answer), **({"value": -1} if question["function"] == "read" else {})}|' kv/client.py
printf 'workers = 4\n' >kv/kv.conf
echo "$KV_SECRET" >kv/token.txt
echo hidden-secret >kv/.env
cat >short.yaml <<'END'
id: short
system: ./kv
provider: local
workload: {name: register, clients: 2, rate: 40}
window: 1s
END

# The scenario has no fault; the plan that is replayed has one.
cat >plan.json <<'END'
{"ordeal-plan": 1, "seed": 1, "window_ms": 1000, "nodes": 3, "max_concurrent": 1,
 "nodes_down_max": 1, "durability_max": 1, "beyond_budget": false,
 "faults": [{"id": 1, "at_ms": 100, "duration_ms": 100, "fault": "pause", "target": "n3", "params": {}}]}
END
has_plan() { json_is "$1/plan.json" '[f["fault"] for f in j["faults"]] == ["pause"]'; }

"$ordeal" run ./short.yaml --plan plan.json >/dev/null 2>&1 &
driver=$!
status=$ORDEAL_OUTPUT/current/status.json
while kill -0 "$driver" && [ ! -e "$status" ]; do sleep 0.05; done
kill -KILL "$driver" "$(sed -n 's/^  "pid": \([0-9]*\),/\1/p' "$status")"
wait "$driver" 2>/dev/null
check 'a killed run is recovered' "$ordeal" recover
bundle=$(readlink -f "$ORDEAL_OUTPUT/latest")
check 'by recover, not by its driver' json_is "$bundle/status.json" 'j["state"] == "recovered"'
rm short.yaml plan.json
check_status 'its repro.sh finds the violation' 1 env -C / "$bundle/repro.sh"
sed -n '/^nodes /,/^[a-z]/p' "$work/out" | grep ' s  ' >"$work/timeline"
check 'its verdict has a timeline of at most twenty lines' test "$(wc -l <"$work/timeline")" -le 20
check 'with all nodes' test "$(grep -o ' s  n[123] ' "$work/timeline" | sort -u | wc -l)" = 3
check 'with the plan' has_plan "$ORDEAL_OUTPUT/latest"
bundle=$(readlink -f "$ORDEAL_OUTPUT/latest")
check 'the manifest has version and hash' json_is "$bundle/manifest.json" \
    'j["host"]["system_version"].startswith("kv 1.2.3") and len(j["host"]["system_sha256"]) == 64'
check 'the hash is that of the server' grep -q "^$(sha256sum <server.py | cut -c1-64) " "$bundle/system.sha256"
check 'the command line is rendered' grep -q 'server.py 10\.[0-9.]* 7000' "$bundle/nodes/n2/commands.txt"
check 'the configuration has a hash' grep -qx "$(sha256sum <kv/kv.conf | cut -c1-64)  /data/opt/kv.conf" \
    "$bundle/nodes/n2/configuration.sha256"
check 'and no text' lacks 'workers = 4' "$bundle"
cd "$work/theirs" || exit 99
check "the bundle's scenario loads from another directory" "$ordeal" plan "$bundle/scenario.yaml"

check_status 'an unset secret is refused' 64 env -u KV_SECRET "$ordeal" report "$bundle" --issue
check 'and leaves no file' [ -z "$(ls)" ]
check_status 'the report is written' 0 "$ordeal" report "$bundle" --issue --output bug
for text in 'Version: kv 1.2.3' '## Steps' '## Expected' '## Observed' '## Frequency' 'All nodes up to' \
    'SEND &lt;b>\|read' 'token.txt is left out'; do
    check "it has: $text" grep -qF "$text" bug.md
done
check 'unchanged files get no warning' lacks 'have changed' bug.md
echo >>"$work/mine/server.py"
"$ordeal" report "$bundle" --issue --output later >/dev/null 2>&1
check 'changed files do' grep -q 'have changed since the run' later.md

# The files of an image beside the directory are searched for secrets, too.
mkdir "$work/mine/layout" && cp -R "$bundle" "$work/mine/imaged"
echo "$KV_SECRET" >"$work/mine/layout/index.json"
echo '{}' >"$work/mine/layout/oci-layout"
sed -i '1s|{|{"image": "../layout", |' "$work/mine/imaged/system.json"
"$ordeal" report "$work/mine/imaged" --issue --output imaged >/dev/null 2>&1
tar xf imaged.tar.gz
check 'an outside image is packed' [ -n "$(find imaged/system/outside -name oci-layout)" ]
check 'without its secrets' lacks "$KV_SECRET" imaged

rm -r "$work/mine" "$ORDEAL_OUTPUT"
tar xf bug.tar.gz
check 'the archive has no secret' lacks -e "$KV_SECRET" -e hidden-secret bug
set -- env
if have 'the recipient is another user' root public-build; then
    chmod 711 "$work"
    chown -R 64321:64321 .
    set -- setpriv --reuid=64321 --regid=64321 --clear-groups --no-new-privs env
fi
check_status 'it repeats the violation' 1 "$@" -i PATH=/usr/bin:/bin ORDEAL="$ordeal" \
    KV_SECRET=their-own-secret TMPDIR="$PWD" ORDEAL_IGNORE_STARVATION=1 bug/repro.sh
check 'with the plan' has_plan bug/runs/latest
check 'nothing is left' [ -z "$(find "$work" -maxdepth 2 -name 'ordeal-[0-9]*')" ]
done_testing
