#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A user's files, variables and secrets on the nodes, and what of them reaches a bundle or a terminal.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99
"$ordeal" system new kv >/dev/null
sed '/^files:/,+1d; /^start:/,$d' kv/system.yaml >head.yaml

# refused PATTERN LINE...: a system with these lines is refused in these words.
refused() {
    pattern=$1
    shift
    printf '%s\n' 'start: x' "$@" | cat head.yaml - >kv/bad.yaml
    ! "$ordeal" plan kv/bad.yaml >out 2>&1 && cat out && grep -q "bad.yaml:[0-9]*: .*$pattern" out
}
mkdir kv/opt && : >kv/opt/start.words
check "a file in the place of Ordeal's" refused 'own /data/opt/start.words' 'files: {/data//opt/start.words: client.py}'
check 'a directory that has one' refused 'own /data/opt/start.words' 'files: {/data/opt/: opt}'
check "a file below 'binary'" refused 'own /data/opt/binary' 'binary: client.py' 'files: {/data/opt/binary/x: client.py}'
check 'a secret that is not set' refused 'NO_SUCH is not set' 'env: {A: {secret: NO_SUCH}}'
export SHORT=abc
check 'a secret that is too short' refused 'shorter than 8' 'env: {A: {secret: SHORT}}'
check 'a name that is no variable' refused "'A;B' is no name" 'env: {A;B: x}'
check 'an unknown template' refused '{n1.adress}' "env: {A: '{n1.adress}'}"

export ORDEAL_PROVIDER=local
need local-nodes
export CI_TOKEN="t0k'en \"<&>_$$-0123456789abcdef"
export CI_PIN="4'7\"1\\1ä9"
# The daemon prints the secret, a key of the user's, and one that it makes itself.
key() {
    printf -- '-----BEGIN %s KEY-----\n' PRIVATE
    head -c 900 /dev/urandom | base64 -w 64
    printf -- '-----END %s KEY-----\n' PRIVATE
}
key >kv/k.pem
key >made.pem
rev made.pem >kv/made.rev
cat >kv/start.sh <<'END'
cat /data/opt/k.pem
rev /data/opt/made.rev | sed 's/^/INFO tls: /' >/data/log/other.log
printf '\033[31mtoken\033[0m %s\033]0;title\007\n' "$TOKEN" >>/data/log/other.log
echo "$PLAIN $PORT $(getent hosts n2 | tr -s ' ') ${#TOKEN}" >/data/log/facts.log
python3 -c 'import os; print([os.environ["PIN"], os.environb[b"PIN"]])' >/data/log/repr.log
exec python3 /data/opt/server.py "$@"
END
cat head.yaml - >kv/system.yaml <<'END'
files: {/data/opt/server.py: server.py, /data/opt/start.sh: start.sh, /data/opt/k.pem: k.pem, /data/opt/made.rev: made.rev}
env:
  TOKEN: {secret: CI_TOKEN}
  PIN: {secret: CI_PIN}
  PLAIN: "it's $HOME {node_number} {node_index} {n3.address}"
  PORT: 7000
install: test -n "$TOKEN"
start: ['exec sh /data/opt/start.sh {address} {client_port} {data}/log', each: '{address}']
END
sed -i 's/^import socket/import os\n&/; s/^    timeout = /    if question["id"] % 5 == 4:\
        print(os.environ["TOKEN"], file=sys.stderr, flush=True)\
        return {"outcome": "fail", "error": "\\x1b[2J\\x9b1m" + os.environ["TOKEN"]}\
&/' kv/client.py
{ grep -hv -e ----- kv/k.pem made.pem | cut -c 1-20; echo 0123456789abcdef; } >secrets
no_secret() { not_found -rlFf secrets "$@"; }
no_escape() { "$@" >out 2>&1; cat out; [ -s out ] && ! LC_ALL=C grep -qP '[\x1b\x07\x9b]' out; }

check "a daemon starts from the user's /data/opt/start.sh" "$ordeal" up kv
"$ordeal" load >/dev/null
cat /proc/[0-9]*/cmdline >arguments 2>/dev/null # a process may end meanwhile
check 'the arguments of processes are read' grep -aq /data/opt/ arguments
check 'and none has the secret' no_secret arguments
check "a node's log reaches the terminal without escapes" no_escape env -u CI_TOKEN "$ordeal" logs n1
check 'and without the secret' grep -qx 'token \**' out
"$ordeal" exec n2 sh -c 'head -c 70000000 /dev/zero >/data/log/long.bin; echo end >>/data/log/long.bin'
for _ in 1 2 3 4 5; do "$ordeal" get 1 >/dev/null 2>&1; done
"$ordeal" finish >verdict 2>&1
check 'env, templates and node names' grep -qxF \
    "it's \$HOME 1 0 10.77.0.13 7000 10.77.0.12 n2 ${#CI_TOKEN}" runs/latest/nodes/n1/facts.log
"$ordeal" history convert runs/latest >history.jsonl
check 'no secret is in the bundle' no_secret runs/latest/ history.jsonl verdict
check "nor in Python's repr()" grep -x "\['[*]*', b'[*]*'\]" runs/latest/nodes/n1/repr.log
check 'though nodes and clients printed them' sh -c \
    'grep -q "INFO tls: \*\{64\}" runs/latest/nodes.log && grep -q "\*\{20\}" runs/latest/clients/*.log history.jsonl'
check_status 'the bundle agrees with its manifest' 0 "$ordeal" check runs/latest
check 'a log that is too large keeps its end' [ "$(tail -c 4 runs/latest/nodes/n2/long.bin)" = end ]
check 'history cat' no_escape "$ordeal" history cat runs/latest --kind fail
check 'history stat' no_escape "$ordeal" history stat runs/latest
printf 'id: a\nworkload: kv\n"\\e[2Jx": 1\n' >escape.yaml
check 'the error about a YAML key' no_escape "$ordeal" plan escape.yaml

# A driver is killed, and its bundle is recovered without its environment.
"$ordeal" run kv --nemesis none --time 50s --rate 77 >out 2>&1 &
for _ in $(seq 600); do
    grep -qs '"phase": "load"' runs/current/status.json && grep -qs '"ok": [1-9]' runs/current/status.json && break
    sleep 0.1
done
kill -9 "$(json runs/current/status.json 'j["pid"]')"
wait
mkdir runs/current/junit.xml
check_status 'recover fails if it cannot finish the bundle' 3 env -u CI_TOKEN "$ordeal" recover
rmdir runs/current/junit.xml
check_status 'and can be repeated' 0 env -u CI_TOKEN "$ordeal" recover
check 'a recovered bundle knows how it was run' json_is runs/latest/manifest.json \
    "j['provider'] == 'local' and j['workload'] == 'register' and '77' in j['options'] and j['attempts']"
check 'and repeats its own scenario' grep -q 'here/scenario.yaml' runs/latest/repro.sh
check 'and has no secret' no_secret runs/latest/
done_testing
