#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A system that a YAML file describes has its members replaced and its program
# upgraded; a fault that does not happen is not proven.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

# scenario SYSTEM WORKLOAD WINDOW FAULT: writes run.yaml, with that one fault.
scenario() {
    cat >run.yaml <<END
id: own
system: ./$1
workload: {name: $2, rate: 40, clients: 3}
window: $3
nemesis: {faults: [{$4}]}
evidence: {faults: 1}
END
}
refused() { # refused WORDS
    ! "${ordeal:?}" plan run.yaml >said 2>&1 && grep -F -- "$1" said
}

# ---- versions: the program is a script, so the executable stays the same ----

"$ordeal" system new kv >out
mkdir v1 v2
# It answers SIGTERM as Java does.
sed '1s|.*|#!/usr/bin/python3|
    s/^REGISTERS =.*/&\nimport signal; signal.signal(15, lambda *_: os._exit(143))/' kv/server.py >v1/kv-server
chmod +x v1/kv-server
cp v1/kv-server v2
sed -i 's|^files:.*|binary: ../v1/kv-server|; /server.py: server.py/d
    s|exec python3 .*server.py|exec kv-server|' kv/system.yaml
scenario kv register 9s 'fault: upgrade, target: all, step: 300ms, at: 2s, duration: 3s'
check 'an upgrade needs another version' refused other_binary
echo 'other_binary: server.py' >>kv/system.yaml
check 'of the same name' refused 'need the same name'
sed -i 's|^other_binary: .*|other_binary: ../v2|' kv/system.yaml
check 'a version that reads the old log passes' "$ordeal" run run.yaml
sed -i 's|open(LOG,|open(LOG + ".v2",|' v2/kv-server
check_status 'one that does not is a violation' 1 "$ordeal" run run.yaml
cp v1/kv-server kv/kv-server
sed -i 's|^binary:.*|files: {/data/opt/kv-server: kv-server}|
    s|exec kv-server|exec /data/opt/kv-server|' kv/system.yaml
check_status 'one that never ran proves nothing' 4 "$ordeal" run run.yaml

# ---- members ----

scenario kv register 9s 'fault: member-replace, target: one, at: 1s, duration: 1s'
check 'members need commands' refused "'members'"
echo 'members: {list: "true"}' >>kv/system.yaml
check 'all of them' refused "members: 'remove' is missing"
# These succeed only while the member is down, or only while it is up.
sed -i '$d' kv/system.yaml
cat >>kv/system.yaml <<'END'
members:
  list: for n in n1 n2 n3; do [ -e /tmp/$n.gone ] || echo $n; done
  remove: '! busybox nc {member_address} {client_port} </dev/null && touch /tmp/{member}.gone'
  add: busybox nc {member_address} {client_port} </dev/null && rm /tmp/{member}.gone
  stop_first: true
  start_first: true
END
check_status 'a store without copies loses the keys of a member' 1 "$ordeal" run run.yaml
check 'which was stopped first, and started first' grep 'faults_confirmed  *1 ' out

cp -r "$ORDEAL_SRCDIR/tests/systems/own-etcd" .
scenario own-etcd set 20s 'fault: member-replace, target: one, at: 7s, duration: 2s'
check 'etcd loses nothing' "$ordeal" run run.yaml
check 'nothing is left' nothing_left
done_testing
