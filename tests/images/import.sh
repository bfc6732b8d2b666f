#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What the import concludes from compose files as people write them. No image is needed.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99

# imports NAME: standard input is NAME/compose.yaml.
imports() {
    mkdir -p "$1"
    cat >"$1/compose.yaml"
    "$ordeal" system import "$1" >said 2>&1
    tr -d ' \n"' <"$1/system.yaml" >flat
} 2>/dev/null
has() { grep -E -- "$2" "$1" || { grep "" "$1"; false; }; }

imports shards <<'END'
x-node: &node {image: 'bitnami/mongodb-sharded:7.0'}
services:
  entry: {<<: *node, ports: ['27017:27017'], environment: {MONGODB_SHARDING_MODE: mongos, MONGODB_CFG_PRIMARY_HOST: meta}}
  meta: {<<: *node, environment: {MONGODB_SHARDING_MODE: configsvr, MONGODB_REPLICA_SET_MODE: primary, MONGODB_REPLICA_SET_NAME: meta}}
  left: {<<: *node, environment: {MONGODB_SHARDING_MODE: shardsvr, MONGODB_REPLICA_SET_MODE: primary, MONGODB_REPLICA_SET_NAME: left, MONGODB_MONGOS_HOST: entry}}
  right: {<<: *node, environment: {MONGODB_SHARDING_MODE: shardsvr, MONGODB_REPLICA_SET_MODE: primary, MONGODB_REPLICA_SET_NAME: right, MONGODB_MONGOS_HOST: entry}}
END
check 'variables name a router' has said '^clients  entry:27017$'
check 'and so the topology' has flat topology:routers

mkdir job
echo "mysqlsh root@db1 -e \"dba.createCluster('c').addInstance('root@db2')\"" >job/form.sh
imports job <<'END'
services:
  db1: {image: 'mysql:8', ports: ['3306']}
  db2: {image: 'mysql:8', ports: ['3306']}
  admin:
    image: mysql:8
    entrypoint: /opt/form
    volumes: ['./form.sh:/opt/form']
    depends_on: [db1, db2]
END
check 'a script without .sh is a job' has said '^jobs     admin$'

mkdir password
printf '%s=inventory\n' DB_USER API_KEY DB_PASSWORD >password/.env
imports password <<'END'
services:
  db:
    image: postgres:16
    environment: {POSTGRES_USER: '${DB_USER}', KEY: $API_KEY, POSTGRES_PASSWORD: '${DB_PASSWORD}'}
END
check 'equal values keep their own variables' has flat 'user:\{?secret:DB_USER.*password:\{?secret:DB_PASSWORD'

imports capital <<'END'
services: {db: {image: 'redis:7'}}
x-ordeal: {failover: False}
END
check 'False is false' has flat failover:false

imports crate <<'END'
services:
  crate1: {image: 'crate:5', ports: ['5432:5432', '4200:4200']}
  crate2: {image: 'crate:5', ports: ['5433:5432', '4201:4200']}
END
check 'CrateDB is not PostgreSQL' has said 'knows no protocol of crate1, crate2'

mkdir shop
cat >shop.yaml <<'END'
x-app: &app
  image: localhost/shop:1
  environment: ['DB_DSN=postgresql://shop@pool/shop', 'HOOK_URL={downstream.url}/{x}']
  depends_on: [cache, pool]
x-ordeal:
  downstream: {lease: 5s}
  protocol: {name: http, requests: {jobs: {submit: {method: PUT, path: '/jobs/{job}'}}}}
services:
  db: {image: 'postgres:18', ports: ['5432:5432']}
  pool: {image: pgbouncer, ports: ['6432:6432'], environment: {DB_HOST: db}}
  cache: {image: 'redis:7'}
  mail: {image: mailpit, ports: ['8025:8025']}
  shop: {<<: *app, ports: ['8071:8071']}
  worker: {<<: *app, command: worker}
END
imports shop <shop.yaml
check 'HTTP requests go to the application' has said '^clients  shop:8071$'
check 'only the templates of downstream stay templates' has flat "HOOK_URL:'?.downstream.url./..x."
for url in http://worker:9000 worker:9000; do
    rm shop/system.yaml
    "$ordeal" system import shop --connect $url >said 2>&1
    check "--connect $url names the application" has said '^clients  worker:9000$'
done
{ cat shop.yaml; echo "  edge: {image: nginx, ports: ['80:80'], depends_on: [shop]}"; } | imports edge
check 'or to the proxy before it' has said '^clients  edge:80$'
{ cat shop.yaml; echo "  admin: {image: admin, ports: ['90'], depends_on: [db]}"; } | imports two
check 'the user chooses between two applications' has said 'connect shop or --connect admin'
grep -v '^  shop:\|^  mail:' shop.yaml | imports portless
check 'a database never gets them' has said 'connect http://SERVICE:PORT'
grep -v '^  downstream:' shop.yaml | imports undeclared
check 'a template without its service is named' has said "downstream.url.*has no 'downstream'"

imports chain <<'END'
services:
  web1: {image: 'web:1', ports: ['80'], depends_on: [db], extra_hosts: ['web1:127.0.0.1']}
  web2: {image: 'web:1', ports: ['80'], depends_on: [web1], environment: {SEED: web1}}
  web3: {image: 'web:1', ports: ['80'], depends_on: [web2]}
  db: {image: 'postgres:16'}
END
check 'replicas keep their indirect waits' has flat 'web2:group:web(clients:true)?after:.db.*web3:group:web(clients:true)?after:.db'
check "a service's own name in extra_hosts is its node" has said "^changed extra_hosts .web1.: 'web1' resolves"
sed "s/SEED: web1}/&, extra_hosts: ['web1:127.0.0.1']/" chain/compose.yaml | imports loopback
check "another's name cannot mean localhost" has said "^refused extra_hosts .web2.: .*cannot mean localhost"

imports fields <<'END'
services:
  db:
    image: redis
    scale: 2
    mem_limit: 1.5g
    privileged: False
    healthcheck: {test: 'true', intervall: 1s}
    volumes: ['data:/data', 'logs:/var/log/redis']
END
check 'an unknown key goes into the verdict' has flat "untested:.*healthcheck.intervall"
check 'runtimes see the memory limit' has flat 'MaxRAM=1610612736'
check 'a volume that nodes share is refused' has said "^refused volumes .db.: 2 containers share 'data'"
check '... unless it is for logs' [ "$(grep -c ^refused said)" = 1 ]

mkdir moved
printf 'restapi:\n  listen: 0.0.0.0:8008\npostgresql:\n  data_dir: /d\n\n  listen: 0.0.0.0:5001\n' >moved/patroni.yml
echo 'port = 5001' >moved/postgresql.conf
while read -r keys; do
    rm -f moved/system.yaml
    echo "services: {db: {$keys}}" | imports moved
    check "clients follow the port of $keys" has said '^clients  db:5001'
done <<'END'
image: patroni, environment: {PATRONI_RESTAPI_LISTEN: 'db:8008', PATRONI_POSTGRESQL_LISTEN: 'db:5001'}
image: patroni, volumes: ['./patroni.yml:/etc/patroni.yml']
image: postgres, volumes: ['./postgresql.conf:/etc/postgresql.conf']
image: tidb, command: -P 5001
image: yugabyte, command: yugabyted start --ysql_port=5001
image: consul, command: agent -server -http-port=5001
END

for image in '' redis:; do
    echo "services: {db: {image: '$image\${NOT_SET}'}}" | imports unset
    check "the unset variable of an image '$image' is named" has said 'NOT_SET. becomes'
done
done_testing
