# SPDX-License-Identifier: Apache-2.0
"""What the import knows of published images. All patterns are regular expressions."""

from typing import Any, NamedTuple

NEVER = "(?!)"


class Known(NamedTuple):
    protocol: str
    images: str  # the last part of the repository
    port: int
    programs: str = NEVER  # its server, in a command
    markers: str = NEVER  # variables of its image
    moved: str = NEVER  # a setting that names another port
    replicated: str = ""  # settings that join several servers; "": they always are joined
    fails_over: str = ""  # settings or images with which a replica takes over; "": it always does
    logins: dict[str, str] = {}  # option: variables, or settings with a group, the best first
    options: dict[str, Any] = {}
    caveat: str = ""
    variables: str = NEVER  # of a compose file, which only the server reads
    isolation: str = ""  # the level that it promises, if that is below its protocol's
    of_peers: str = NEVER  # settings whose logins are not those of clients


PORT = r"[ =:'\"]+(\d+)"
TLS_PORT = rf"tls.port(?:_NUMBER)?{PORT}"
VALUE = r"[\s=]+['\"]?(\$\([^)\n]*\)|[^\s'\"]+)"
BLOCK = r"\{(?:[^{}]|" * 4 + r"\{[^{}]*\}" + r")*\}" * 4
OPENS = r"\"?\s*(?:[:=]\s*)?"
NATS_LOGIN = (rf"\A(?![\s\S]*no_auth_user)[\s\S]*?\bauthorization{OPENS}\{{(?:[^{{}}]|{BLOCK})*?"
              r"(?:\{[^{}]*?)??\b(?:%s)\"?[\s:=]+['\"]?((?<=['\"])[^'\"\n]+|[^\s'\",;}]+)")
ASYNCHRONOUS = "Replication is asynchronous by default, so a failover can lose acknowledged writes."
CONSUL_KEY = "/v1/kv/ordeal/{key}"

SERVERS = [
    Known("postgres", "cockroach(db)?", 26257, moved=r"--(?:sql|listen)-addr[ =]\S*:(\d+)",
          replicated="--join",
          options={"user": "root", "database": "defaultdb", "topology": "multi-primary"},
          isolation="serializable",
          caveat="CockroachDB does not promise real-time order across keys, so it is not checked. "
                 "Clock skew beyond --max-offset allows stale reads."),
    Known("postgres", "yugabyte", 5433, moved=rf"--ysql_port{PORT}",
          replicated="--join|master_addr",
          options={"user": "yugabyte", "database": "yugabyte", "topology": "multi-primary"}),
    Known("postgres",
          r"(.*-)?(postgres|postgresql|postgis|pgvector|timescaledb|spilo|patroni|citus"
          r"|pg_auto_failover)([-_]?\d+|-repmgr|-ha|-patroni)*", 5432,
          r"\b(postgres|pg_ctl|patroni)\b", "PG_MAJOR|PGDATA",
          r"(?:\bPGPORT|POSTGRESQL_PORT_NUMBER|(?:\bpostgres\b.* |\A\n(?:-.* )?)(?:-p|--port)"
          r"|-c ?port|PATRONI_POSTGRESQL_LISTEN=\S*:|\npostgresql:(?:\n(?: .*)?)*?\n +listen: .*:"
          r"|\nport *=)[ =:'\"]*(\d+)",
          "basebackup|primary_conninfo|standby.signal|REPLICATION_MODE|REPLICATE_FROM|patroni"
          "|REPMGR_|spilo|pg_autoctl|PRIMARY_HOST|MASTER_HOST", "patroni|repmgr|spilo|pg_autoctl",
          {"user": "PATRONI_SUPERUSER_USERNAME POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER",
           "password": "PATRONI_SUPERUSER_PASSWORD PGPASSWORD_SUPERUSER POSTGRES_PASSWORD "
                       rf"POSTGRESQL_PASSWORD superuser:\s+(?:username.*\s+)?password:{VALUE}",
           "database": "POSTGRES_DB POSTGRESQL_DATABASE POSTGRES_USER"}, caveat=ASYNCHRONOUS,
          variables="PATRONI_(NAME|POSTGRESQL_.*)"),
    Known("mysql", "tidb", 4000, moved=rf"(?:(?<![\w-])(?-i:-P)|\nport){PORT}",
          options={"topology": "multi-primary", "isolation": "repeatable-read"},
          caveat="TiDB has no serializable level; repeatable-read is checked as read committed."),
    Known("mysql", "(community-|mysql-)server|mysql|mariadb(-galera)?|percona(-server|-xtradb.*)?",
          3306, r"\b(mysqld|mariadbd)\b", "MYSQL_MAJOR|MARIADB_VERSION",
          r"(?:--port|\A\n(?:mysqld |mariadbd )?(?:-.* )?(?-i:-P)|MYSQL_TCP_PORT"
          rf"|M(?:YSQL|ARIADB)_PORT_NUMBER|\nport){PORT}",
          r"CHANGE\s+(MASTER|REPLICATION)|REPLICATION_MODE|MASTER_HOST|wsrep.cluster.address"
          r"|GALERA_CLUSTER_ADDRESS|CLUSTER_JOIN|START\s+GROUP_REPLICATION|createCluster"
          r"|bootstrap.group\W+(on|1)",
          "group.replication|createCluster|orchestrator|auto_failover|galera|wsrep|xtradb",
          {"password": "MYSQL_ROOT_PASSWORD MARIADB_ROOT_PASSWORD MYSQL_MASTER_ROOT_PASSWORD"},
          caveat=ASYNCHRONOUS),
    Known("redis", "redis|valkey|redis-stack(-server)?|(redis|valkey)-(cluster|sentinel)|keydb"
          "|dragonfly", 6379, r"\b(redis|valkey|keydb)-(server|sentinel)\b",
          "REDIS_VERSION|VALKEY_VERSION",
          rf"(?:--port|\nport|(?:REDIS|VALKEY)_(?:SENTINEL_)?PORT_NUMBER){PORT}",
          "replicaof|slaveof|REPLICATION_MODE|cluster-enabled|(REDIS|VALKEY)_NODES",
          "sentinel|cluster-enabled|(REDIS|VALKEY)_NODES",
          {"password": rf"REDIS_PASSWORD VALKEY_PASSWORD requirepass{VALUE}"},
          caveat="Redis promises less: replication is asynchronous, and without 'appendonly yes' "
                 "and 'appendfsync always' a crash loses acknowledged writes."),
    Known("etcd", "etcd", 2379, r"\betcd\b", NEVER,
          r"listen.client.urls[ =:'\"]+\w+://[^:\s]*:(\d+)",
          "initial.cluster|discovery", logins={"password": "ETCD_ROOT_PASSWORD"},
          caveat="A lock with a TTL can have two holders.", variables="ETCD_LISTEN_.*"),
    Known("mongodb", "mongo|mongodb(-community-server|-enterprise-server|-sharded)?"
          "|percona-server-mongodb", 27017, r"\bmongo[ds]\b", "MONGO_VERSION",
          rf"(?:--port|MONGODB_PORT_NUMBER|\n\s+port){PORT}", "replSet|REPLICA_SET|mongos",
          logins={"user": "MONGO_INITDB_ROOT_USERNAME MONGODB_INITDB_ROOT_USERNAME "
                          "MONGODB_ROOT_USER",
                  "password": "MONGO_INITDB_ROOT_PASSWORD MONGODB_INITDB_ROOT_PASSWORD "
                              "MONGODB_ROOT_PASSWORD"},
          caveat="Clients use majority writes and linearizable reads; default reads are weaker."),
    Known("s3", "minio", 9000, r"\bminio\b", "MINIO_ROOT_USER_FILE",
          r"(?:--address[ ='\"]+[\d.]*:|MINIO_API_PORT_NUMBER=)(\d+)",
          r"https?://\S+\.\.\.|https?://\S+ +'?https?://|MINIO_DISTRIBUTED_NODES",
          logins={"access_key": "MINIO_ROOT_USER MINIO_ACCESS_KEY",
                  "secret_key": "MINIO_ROOT_PASSWORD MINIO_SECRET_KEY"},
          options={"access_key": "minioadmin", "secret_key": "minioadmin"}),
    Known("s3", "seaweedfs", 8333, moved=r"(?:-s3\.port|\bs3\b.* -port)[ =](\d+)",
          caveat="SeaweedFS does not fsync by default, so a power cut loses acknowledged writes."),
    Known("nats", "nats", 4222, r"\bnats-server\b", "NATS_SERVER",
          r"(?:(?:^| )(?:-p|--port)|\nport|\nlisten[:= ]+[\d.]*)[ =:'\"]+(\d+)", "routes",
          logins={key: rf"--{flag}{VALUE} {NATS_LOGIN % words}" for key, flag, words in (
              ("user", "user", "user|username"), ("password", "pass", "pass|password"),
              ("token", "auth", "token"))},
          of_peers=rf"\b(cluster|gateway|leaf(nodes)?|websocket|mqtt){OPENS}{BLOCK}",
          caveat="JetStream does not fsync before it acknowledges, unless sync_interval is always; "
                 "its reads can be stale."),
    Known("zookeeper", "(cp-)?zookeeper", 2181, r"zkServer\.sh", "ZOO_CONF_DIR",
          rf"(?:ZOOKEEPER_CLIENT_PORT|ZOO_PORT(?:_NUMBER)?|\nclientPort){PORT}",
          r"ZOO(KEEPER)?_SERVERS|\bserver\.\d", caveat="Clients sync before each read."),
    Known("amqp", "rabbitmq", 5672, r"\brabbitmq-server\b", "RABBITMQ_VERSION",
          rf"(?:RABBITMQ_NODE_PORT(?:_NUMBER)?|listeners\.tcp\.default){PORT}",
          "cluster_formation|join_cluster|cluster_nodes|CLUSTER_NODE_NAME|CLUSTER_WITH"
          "|JOIN_CLUSTER",
          logins={"user": "RABBITMQ_DEFAULT_USER RABBITMQ_USERNAME "
                          rf"default_user{VALUE}",
                  "password": "RABBITMQ_DEFAULT_PASS RABBITMQ_PASSWORD "
                              rf"default_pass{VALUE}",
                  "vhost": "RABBITMQ_DEFAULT_VHOST RABBITMQ_VHOST"},
          caveat="Clients use quorum queues; classic queues promise less."),
    Known("allocdb", "allocdb", 18000, r"\ballocdb-local-cluster\b",
          caveat="No operator runs, so nothing replaces a primary or repairs a backup."),
    Known("http", "consul", 8500, moved=rf"(?:-http-port|\bports\W+[^}}]*\bhttp){PORT}",
          replicated="join",
          options={"status": {"path": "/v1/agent/self", "role": "/Stats/raft/state"},
                   "requests": {"register": {
                       "read": {"path": CONSUL_KEY + "?consistent", "value": "/0/Value",
                                "decode": "base64", "version": "/0/ModifyIndex", "absent": [404]},
                       "write": {"method": "PUT", "path": CONSUL_KEY, "body": "{value}",
                                 "succeeded": "body"},
                       "cas": {"method": "PUT", "path": CONSUL_KEY + "?cas={version}",
                               "body": "{value}", "succeeded": "body"}}}},
          caveat="Clients read with ?consistent; Consul's default reads can be stale."),
]

# The keys of a system whose client is that of a system which ships, and no 'protocol'.
OWN_CLIENTS = {"allocdb": {"client": "ordeal:allocdb", "capabilities": ["allocator"]}}

# What keeps clients from a server: its image, settings with it, settings without it, advice.
OBSTACLES = [
    ("(community|mysql)-server", "", r"ROOT_HOST|root\W*@\W*%",
     "this image admits root only from localhost; set MYSQL_ROOT_HOST to %"),
    ("consul", r"\bagent\b", r"-client\b|client_addr|CONSUL_CLIENT_|\baddresses\b",
     "it serves only on localhost; add -client=0.0.0.0"),
    (".*", r"wsrep.new.cluster|(?m:gcomm://['\"]?( |$))", "grastate|GALERA_CLUSTER_ADDRESS",
     "each start founds a new Galera cluster, so a restart splits it from the others")]

# Ports that name a protocol when nothing else does. 9000 is too common.
TELLING_PORTS = {5432, 3306, 6379, 2379, 27017, 4222, 2181, 5672}

# The clients' port of servers for which Ordeal has no client.
CLIENT_PORTS = {
    "(cp-)?kafka|cp-server|redpanda": 9092, "cassandra|scylla": 9042, "clickhouse(-server)?": 8123,
    "elasticsearch|opensearch": 9200, "vault|openbao": 8200, "couchdb": 5984, "rqlite": 4001,
    "neo4j": 7687, "emqx": 1883, "solr": 8983, "qdrant": 6333, "hazelcast": 5701, "pulsar": 6650,
    # These speak a known protocol, but lack the transactions that its client needs.
    "crate(db)?": 4200, "questdb": 9000, "greptimedb": 4000, "manticore": 9308}

# Services of a server's image that play another part.
FLAVORS = (r"(sentinel)|\b(mongos)\b|(--configsvr)|--replSet[ ='\"]+([\w-]+)"
           r"|(?m:^)'?(?:\S*weed )?(?:-\S+ )*(master|volume|filer|s3|webdav)(?![\w.-])|(yb-master)")
CONSUL_SERVER = r"(?<!\w)-(server|dev|bootstrap)\b|\bserver\W+true|AGENT_MODE=server"
CONSUL_GOSSIP = 8301
UNFORMED = r"--join|replSet|cluster-enabled\W+yes|(REDIS|VALKEY)_NODES"  # until a command forms it
VOTERS = "witness|arbiter|arbitrator|garbd?"  # members without the data
SQL_PROXIES = "pgpool|pgbouncer|pgcat|maxscale|proxysql"
PROXIES = f"proxy|nginx|router|envoy|traefik|{SQL_PROXIES}"
TOOLS = (r"\b(psql|pg_dump|pgbench|(redis|valkey)-(cli|benchmark)|mongo(sh|import|restore)?"
         r"|mysql(sh|admin)?|etcdctl|mc|rabbitmq(ctl|admin)|kafka-topics(\.sh)?|cqlsh)(?![\w:/.-])"
         r"|^'?(\S*cockroach )?(init|sql)\b")
JOB_NAMES = ("init|initialize|initializer|initiate|initiator|setup|bootstrap|migrate|migrations?"
             "|create|creator|createbuckets?|seed|seeder|provision|configure|configurator")
OBSERVERS = (
    "grafana.*|prometheus|alertmanager|.*exporter.*|cadvisor|jaeger.*|all-in-one|zipkin|loki"
    "|promtail|tempo|opentelemetry.*|otel.*|telegraf|kibana|.*dashboards?|adminer|pgadmin.*|pgweb"
    "|phpmyadmin|mongo-express|mongoclient|redis-?insight|redis-commander|.*[-_]ui|kafdrop|akhq"
    "|console|kafka-manager|cmak|.*control-center|portainer.*|dozzle|etcdkeeper|etcd-?browser|e3w"
    "|zoonavigator.*|zkui|.*surveyor|pmm-.*|cerebro|elasticvue|.*monitor(ing)?|netdata|watchtower"
    "|pushgateway|.*-(vision|visualizer|viewer)")
DRIVERS = ("workload|bench|benchmark|loadgen|load|generator|client|cli|tests?|tester|tools|toolbox"
           "|control|debug|box|producer|consumer")
IDLE = r"^(\S*sh -c )?['\"]?(exec )?(sleep (inf\w*|\d{3,})|tail -[fF] /dev/null)"
