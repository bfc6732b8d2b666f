#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Compose files as people have them: what the import makes of them, and that they start.
# shellcheck disable=SC2016 # '$' in quotes is for compose files and containers
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
ordeal=${ordeal:?}
cd "${work:?}" || exit 99
export ORDEAL_PROVIDER=local

mkdir -p box/tmp
image_add_shell box
tar -C box -cf layer.tar .
image_save box.tar '{"Env":["PATH=/bin"],"Cmd":["httpd","-f","-p","7000","-h","/tmp"],
    "ExposedPorts":{"7000/tcp":{}},"Healthcheck":{"Test":["CMD-SHELL","nc 127.0.0.1 7000 </dev/null"]}}' layer.tar
box='image: ../box.tar' serve='exec httpd -f -p 7000 -h /tmp'

# project NAME LINE...: a directory with a compose file of these lines, after 'services:'.
project() {
    cd "$work" && mkdir "$1" && cd "$1" || exit 99
    shift
    printf '%s\n' services: "$@" >compose.yaml
}
# imports STATUS PATTERN...: system.yaml, with its notes, has each pattern, and none after a !.
imports() {
    rm -f system.yaml client.py
    "$ordeal" system import "${from:-compose.yaml}" >said 2>&1
    [ $? = "$1" ] || ! cat said || return
    shift
    for pattern; do
        case $pattern in
        !*) ! grep -E -e "${pattern#!}" system.yaml ;;
        *) grep -qE -e "$pattern" system.yaml ;;
        esac || ! echo "wrong: $pattern" || ! cat system.yaml || return
    done
}
# runs COMMAND: all services start, and the test command passes.
runs() {
    printf 'x-ordeal:\n  client: ""\n  capabilities: []\n  workloads: {test: {command: "%s"}}\n' "$1" >>compose.yaml
    "$ordeal" run compose.yaml --nemesis none --time 1s --quiet
}
own() {
    cd "$work" && mkdir "$1" && cd "$1" || exit 99
    printf 'name: %s\n' "$1" >system.yaml
    shift
    printf '%s\n' "$@" >>system.yaml
}

# ---- the import ----

project bystanders '  kv1: {image: "kv:1", expose: [7000]}' '  kv2: {image: "kv:1", expose: [7000]}' \
    '  loadgen: {image: "kv-load:1", entrypoint: sleep infinity}' \
    '  grafana: {image: "localhost:1/grafana", ports: ["3000:3000"]}'
check 'load and dashboards take no faults' imports 0 '^# faults +kv1, kv2$' '^# helpers +loadgen$' \
    '^# left out +grafana$'
sed -i "s|image: \"kv[^,]*\"|$box|" compose.yaml
check_status 'a run asks for an unknown protocol' 64 "$ordeal" run compose.yaml
check '... by one option' grep -e '--connect PROTOCOL://' "$work/err"

project coordinator '  zk: {image: "zookeeper:3.9", ports: ["2181:2181"]}' \
    '  mq1: {image: "mq:1", ports: ["9092:9092"], depends_on: [zk]}' \
    '  mq2: {image: "mq:1", ports: ["9093:9092"], depends_on: [zk]}'
check 'a coordinator gets no operations' imports 0 '^# clients +mq1:9092, mq2:9092$'

project groups '  db-primary: {image: "db:1", ports: ["7000"]}' \
    '  db-standby: {image: "db:1", environment: {SOURCE: db-primary}}'
check 'replicas with names of their own are a group' imports 0 'services \(db-primary, db-standby\).*group'

project built '  db1: {image: "a-very-long-name-of-a-platform-server:dev", build: ./a, expose: [7000]}' \
    '  db2: {image: "a-very-long-name-of-a-platform-server:dev", expose: [7000]}' \
    '  proxy: {image: "a-very-long-name-of-a-platform-proxy:dev", build: ./b}'
check 'each built image has an archive of its own' imports 64 'build \(db1, db2\).*server-dev.tar' \
    'build \(proxy\).*proxy-dev.tar' '!image: .*:dev'

project scripts '  db: {image: "postgres:16", volumes: ["./initdata:/docker-entrypoint-initdb.d"]}'
mkdir initdata && echo 'SELECT 1;' >initdata/schema.sql
check 'a directory of scripts is copied' imports 0 '/data/opt/files/1"?: "?./initdata' 'name: "?postgres'

project override '  db: {image: "db:1", ports: [7000, 7001], user: a, environment: {FSYNC: always}}'
printf 'services:\n  db: {environment: {FSYNC: never}, ports: !override [7002], user: !reset null}\n' \
    >compose.override.yaml
check 'an override file is named' imports 0 'dropped compose.override.yaml' always
from=. check 'a directory includes it' imports 0 never '\[7002\]' '!user:'
unset from

project health '  rs1: {image: "doc:1", ports: [7000], healthcheck: {test: ctl status || ctl initiate}}' \
    '  rs2: {image: "doc:1", ports: [7000]}'
check 'a health check that nobody awaits runs too' imports 0 'ctl initiate'

project secrets '  db: {image: "redis:7", command: "redis-server --requirepass ${DB_PASSWORD}"}'
echo 'DB_PASSWORD=correct-horse-7' >.env
check 'a secret of .env is referred to' imports 0 '!correct-horse' 'secret: "?DB_PASSWORD.*\.env'

mongo='image: "mongo:7", volumes: ["./s:/s"]'
project by-hand "  m1: {$mongo, command: --replSet rs}" "  m2: {$mongo, command: --replSet rs}"
mkdir s && echo 'mongosh --host m1 --eval "rs.initiate()"' >s/form.sh
check 'a script that nothing runs forms no cluster' imports 0 'warning.*rs.initiate'
echo "  former: {$mongo, entrypoint: sh /s/form.sh}" >>compose.yaml
check '... and a service that runs it is a job' imports 0 '!warning' '^# jobs +former$'

project scripted "  front: {$mongo, entrypoint: sh /s/front.sh}" "  a1: {$mongo, entrypoint: sh /s/a.sh}" \
    "  a2: {$mongo, command: mongod --shardsvr --replSet a}"
mkdir s && echo 'exec mongos --configdb c/c1' >s/front.sh
printf 'mongod --shardsvr \\\n  --replSet a &\nmongosh --eval "rs.initiate()"; wait\n' >s/a.sh
check "a script tells a service's part" imports 0 '^# clients +front:27017$' 'services \(a1, a2\).*group'

project moved '  r: {image: "bitnami/redis:6", environment: {REDIS_PORT: 7001}, ports: ["7001:7001"]}'
check 'a variable moves the port that is listed' imports 0 '^# clients +r:7001$'
sed -i s/REDIS_PORT/OTHER/ compose.yaml
check '... and a port that is not listed is named' imports 0 'warning ports \(r\): 6379'

project one-image '  dcs: {image: patroni, command: etcd}' '  lb: {image: patroni, command: haproxy, ports: [5000]}' \
    '  pg: {image: patroni, scale: 2, depends_on: [dcs]}'
check 'one image has several servers' imports 0 '^# clients +pg:5432$' 'has no password'

project shards '  front: {image: patroni, scale: 2, environment: {PATRONI_CITUS_GROUP: 0}}' \
    '  work: {image: patroni, scale: 2, environment: {PATRONI_CITUS_GROUP: 1}}'
check 'shards are no replicas' imports 0 '!group:'
check '... so the import asks' grep -e '--connect front or --connect work' said

project unlisted '  etcd: {image: "etcd:3"}' '  db: {image: "ours:1", scale: 3, depends_on: [etcd]}'
check 'replicas without ports may be the system' imports 0 'warning.*--connect db:PORT'
sed -i 's/scale: 3/&, environment: {PATRONI_NAME: x}/' compose.yaml
check '... as their variables can tell' imports 0 '^# clients +db:5432$'

project swarm '  db: {image: "db:1", scale: 2, expose: [7000], hostname: "db_{{.Task.Slot}}"}'
check "Swarm's templates are filled in" imports 0 "hostname: '?db_\{role_number\}" 'aliases.*db_\{role_number\}'
sed -i s/Task.Slot/Node.ID/ compose.yaml
check '... or refused' imports 64 'refused Node.ID'

pg='image: "postgresql-repmgr:16", environment: {REPMGR_PRIMARY_HOST: pg1}'
project witness "  pg1: {$pg}" "  pg2: {$pg}" "  pg-witness: {$pg}"
check 'a witness gets no operations' imports 0 '^# clients +pg1:5432, pg2:5432$'

project agents '  c: {image: consul, scale: 3, command: agent -server -retry-join c}' \
    '  edge: {image: consul, command: agent -retry-join c}'
check 'nor does an agent' imports 0 '^# clients +c:8500$' 'warning services \(c\).*only on localhost'

mysql='image: mysql/mysql-server, command: --plugin-load=group_replication.so'
project unstarted "  db1: {$mysql}" "  db2: {$mysql}"
check 'a plugin joins nothing' imports 0 'nothing in the file joins them' MYSQL_ROOT_HOST

project behind '  db: {image: cockroach, scale: 3, command: start --insecure --join=db}' \
    '  lb: {image: haproxy, ports: [26257], depends_on: [db]}' \
    '  init: {image: cockroach, command: init --insecure --host=db, depends_on: [lb]}'
check 'a job does not wait for the cluster that it forms' imports 0 'after: \[lb, db\]' '!after: \[db\]'
check 'CockroachDB is not held to real-time order' imports 0 '^isolation: serializable$' max-offset

project tidb '  db: {image: tidb}'
check "TiDB's level is explained" imports 0 'checked as read committed'

project habits '  db: {image: mariadb, privileged: true, dns_search: lab.example,' \
    '    command: "--wsrep-cluster-address=gcomm:// --advertise=192.0.2.1"}' '  pushgateway: {image: pushgateway}'
check 'keys that a server does not need are dropped' imports 0 'dropped privileged' 'dropped dns_search' \
    'advertises 192.0.2.1' 'new Galera cluster' '^# left out +pushgateway$'
echo '  other: {image: "other:1", privileged: true, hostname: x.lab.example}' >>compose.yaml
check '... and others refused' imports 64 'refused privileged \(other\)' 'refused dns_search'

project unnamed '  db: {image: "redis:7", command: "redis-server --requirepass ${RP}",' \
    '    environment: {A: "db://app:${B}@db/x", C: "${DSN}", MODE: "${MODE}"}}'
printf 'RP=hidden-one\nB=hidden-two\nDSN=db://app:hidden-3@db\nMODE=standalone\n' >.env
check '... also where only its use or its form tells' imports 0 '!hidden' 'MODE: "?standalone'

own capital 'client: x' 'capabilities: [register]' 'start: x' 'ports: [7000]' 'status: True'
check 'True is a boolean' "$ordeal" plan . --nemesis none
own portless 'client: x' 'capabilities: [register]' 'start: x' 'status: true' \
    'roles: {db: {ports: [7000]}, worker: {}}'
check 'a role without ports inherits no status' "$ordeal" plan . --nemesis none
printf 'name: redis\nimage: ../box.tar\n' >shipped.yaml
check_status 'a shipped system refuses an image' 64 "$ordeal" plan ./shipped.yaml
check '... and says why' grep "'image': the commands of redis run on the node" "$work/err"
printf '%s\n' 'id: one' 'system: etcd' 'nodes: 1' 'workload: register' \
    'nemesis: {budget: {nodes_down: all}, faults: [{fault: member-replace, at: 2s}]}' >one.yaml
check_status 'the only member cannot be replaced' 64 "$ordeal" plan ./one.yaml

# ---- what starts ----

need_local_nodes
need fuse
get='timeout 5 busybox wget -qO-' reach='timeout 5 busybox nc {address} 7000 </dev/null'

project exposed "  ring1: {$box}" "  ring2: {$box}"
check "a service has its image's port, and clients resolve its name" \
    runs 'busybox nc ring2 7000 </dev/null'

project beside "  db: {$box, x-ordeal: {files: {/data/opt/note: ./test.sh}}}"
echo "$reach" | sed 's/{address}/db/' >test.sh
check 'the paths of x-ordeal are beside the compose file' runs 'sh test.sh'

project job "  db: {$box, ports: [7000]}" \
    "  create-topics: {$box, command: 'sh -c \"sleep 1; echo created\"', depends_on: [db]}" \
    "  once: {$box, command: 'true'}"
check 'services that end with 0 are no findings' runs "sleep 1; $reach"

project jepsen "  control: {$box, command: sleep 1000}" \
    "  n2: {$box, expose: [7000], command: 'sh -c \"echo two >/tmp/i; $serve\"'}" \
    "  n1: {$box, expose: [7000], command: 'sh -c \"echo one >/tmp/i; $serve\"'}" \
    "  n7: {$box, expose: [7000], hostname: n3, command: 'sh -c \"echo three >/tmp/i; $serve\"'}"
check 'n1 is the service n1' runs "$get http://n1:7000/i | grep one && $get http://n3:7000/i | grep three"

project addresses "  db1: {$box, networks: {lab: {ipv4_address: 192.0.2.11}}}" \
    "  db2: {$box, expose: [7000], environment: {JOIN: 192.0.2.11}," \
    "    command: 'sh -c \"until nc \$\$JOIN 7000 </dev/null; do sleep 0.1; done; $serve\"'}"
check 'a fixed address reaches its service' runs "$reach"

project restart "  db: {$box, ports: [7000], command: 'sh -c \"sleep 1; $serve\"'}" \
    "  worker: {$box, restart: on-failure, command: 'sh -c \"nc db 7000 </dev/null && exec sleep 1000\"'}"
check 'restart stands in for an order of start' runs "$reach"

project node "  db:" "    $box" '    ports: [7000]' '    hostname: db.example' \
    '    volumes: ["./cluster.key:/etc/cluster.key:ro"]' '    configs: [{source: c, target: /etc/c}]' \
    '    environment: {URL: "db://u:${DB_PASSWORD}@db"}' \
    "    command: [sh, -c, 'stat -c %a /etc/cluster.key | grep 400 && sh /etc/c && $serve']" \
    'configs:' '  c:' '    content: |' '      set -e; ifconfig eth0; grep db.example /etc/hostname' \
    '      ulimit -c unlimited; echo "$$URL" | grep :correct-horse-.@'
echo key >cluster.key && chmod 400 cluster.key
echo 'DB_PASSWORD=correct-horse-7' >.env
check 'a container has modes, inline configs, eth0, its host name and its secret' runs "$reach"
check '... which no record has' not_found -r correct-horse-7 "$ORDEAL_OUTPUT" "$ORDEAL_CACHE_DIR/imports"
rm -r "$ORDEAL_CACHE_DIR/imports"
check 'without the cache, repro.sh says how to import again' \
    sh -c 'ORDEAL=$0 "$ORDEAL_OUTPUT/latest/repro.sh" 2>&1 | grep "ordeal plan COMPOSE-FILE"' "$ordeal"
check '... and then it runs' sh -c '"$0" plan compose.yaml && ORDEAL=$0 "$ORDEAL_OUTPUT/latest/repro.sh"' "$ordeal"

project certs "  certs: {$box, command: 'sh -c \"echo ca >/certs/ca.crt\"', volumes: ['certs:/certs']}" \
    "  db: {$box, ports: [7000], command: 'sh -c \"cat /certs/ca.crt && $serve\"'," \
    "    volumes: ['certs:/certs:ro'], depends_on: {certs: {condition: service_completed_successfully}}}"
check 'a volume that a job has filled' runs "$reach"

project named "  db: {$box, ports: [7000], deploy: {replicas: 2}," \
    "    environment: {PEERS: 'shop-db-1,shop-db-2', CLUSTER: '\${COMPOSE_PROJECT_NAME}'}," \
    "    command: 'sh -c \"echo \$\$CLUSTER >/tmp/i; $serve\"'}" 'name: shop'
check "the project's name and its containers' names" runs "$get http://shop-db-2:7000/i | grep -x shop"

project primary "  primary: {$box, ports: ['7000:7000']}" \
    "  replica: {$box, ports: ['7001:7000'], depends_on: {primary: {condition: service_healthy}}}"
check "a replica waits for its primary, by the image's health check" runs "$reach"

own formed 'protocol:' '  name: http' '  status: {path: /formed}' \
    '  requests: {register: {read: {path: /none, value: body, absent: [404]}}}' 'roles:' \
    "  db: {$box, ports: [7000], command: 'sh -c \"httpd -p 7000 -h /tmp; nc -l -p 7001; : >/tmp/formed; sleep 1000\"'}" \
    "  init: {$box, job: true, after: [db], command: 'sh -c \"until echo | nc db 7001; do sleep 1; done\"'}"
sed -i 's/^  init:/  former:/' system.yaml
check 'a job forms the cluster that its status waits for' sh -c '"$1" up . && "$1" down' sh "$ordeal"

own inside 'nodes: 1' 'ports: [7000]' "start: exec busybox httpd -f -p 7000 -h /tmp" \
    "workloads: {test: {$box, command: 'test ! -e /usr/bin/python3 && nc n1 7000 </dev/null'}}"
check 'a test command runs in an image' "$ordeal" run . --nemesis none --time 1s --quiet

# The host is called n1, as Jepsen's are, and its cache is on another file system.
own host 'nodes: 1' 'ports: [7000]' 'roles:' '  plain: {start: getent ahostsv4 n1 >/data/log/name.log; exec sleep 1000}' \
    "  db: {image: ./old.tar, ports: [7000], command: 'sh -c \"stat -c %h,%Y /old >/tmp/i; $serve\"'}" \
    "workloads: {test: {command: '$get http://db:7000/i | grep -x 2,1577836800'}}"
sed -i '/^nodes:/d; /^ports:/d' system.yaml
touch -d @1577836800 old && ln old link && tar -cf old-layer.tar old link
image_save old.tar '{"Env":["PATH=/bin"]}' ../layer.tar old-layer.tar
mkdir cache && printf '%s\n' '127.0.0.1 localhost' '127.0.1.1 n1' >hosts
check 'an image keeps links and times across file systems' env ORDEAL_CACHE_DIR="$PWD/cache" unshare -rm sh -c \
    'mount -t tmpfs none cache && mount --bind hosts /etc/hosts && "$0" run . --nemesis none --time 1s --quiet' "$ordeal"
check "n1 is the node, and not the host's loopback" \
    [ "$(cut -d ' ' -f 1 "$work"/runs/latest/nodes/n?/name.log | sort -u)" = 10.77.0.11 ]

own preload 'nodes: 1' 'ports: [7000]' 'image: ./glibc.tar' "workloads: {test: {command: '$reach'}}" \
    "command: [sh, -c, 'httpd -p 7000; LD_PRELOAD= exec /usr/bin/sleep 1000']"
image_add glibc /usr/bin/sleep && tar -C glibc -cf glibc-layer.tar .
image_save glibc.tar '{"Env":["PATH=/bin"]}' ../layer.tar glibc-layer.tar
check 'a clock fault reaches a daemon whose entrypoint replaces LD_PRELOAD' \
    "$ordeal" run . --nemesis clock-bump --time 5s --quiet

own first-start 'nodes: 1' 'ports: [7000]' \
    'start: cd {data}; [ -e rules ] || { true >rules; sync rules; echo all >>rules; }; exec busybox httpd -f -p 7000' \
    "workloads: {login: {command: 'r=\$($get http://n1:7000/rules) || exit 75; [ \"\$r\" = all ]', inconclusive: [75]}}"
check 'a power cut does not take what the first start wrote' \
    "$ordeal" run . --nemesis power-cut:policy=drop --time 5s --quiet

own pids 'nodes: 1' 'ports: [7000]' 'start: echo $$ >>/data/log/pids.log; exec busybox httpd -f -p 7000' \
    "workloads: {test: {command: '$reach || exit 75', inconclusive: [75]}}"
"$ordeal" run . --nemesis power-cut --time 5s --quiet >said 2>&1
check 'a stale pid file names none of the first processes of the next boot' \
    awk '$1 < 1000 { exit 1 }' "$work/runs/latest/nodes/n1/pids.log"

# victims: the nodes that kills hit.
victims() {
    "$ordeal" run . --nemesis kill --time "$1" --seed 1 >said 2>&1
    json "$work/runs/latest/analysis.json" '" ".join(n for f in j["evidence"]["faults"] for n in f["nodes"])'
}
own spared 'start: exec sleep 1000' 'workloads: {test: {command: "timeout 5 busybox nc db 7000 </dev/null; sleep 0.1"}}' 'roles:' \
    '  db: {start: exec busybox httpd -f -p 7000, ports: [7000]}' '  a: {}' '  b: {}' '  c: {}'
check 'the first kill hits the role that serves' [ "$(victims 5s)" = n1 ]
check '... and the verdict names the others' grep "no 'kill' hit a, b, c" said
sed -i 's/ports: \[7000\]/&, tolerates: [pause]/' system.yaml
check 'a role is spared what it does not tolerate' sh -c "echo '$(victims 5s)' | grep '^n[234]$'"
done_testing
