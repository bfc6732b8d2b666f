# SPDX-License-Identifier: Apache-2.0
# The values of 'protocol' in a system.yaml (docs/CLIENTS.md). NAME_client.py is the program,
# unless systems/requests has a transport of that name.
#   description, aliases  its line in 'ordeal list protocols', and its other names
#   starter  what 'ordeal system new --protocol' copies, below systems/
#   system   defaults for the keys of a system.yaml
#   options  the options, with their defaults; the program checks the type of those that are null
#   choices  the values that an option may have, each with further defaults of the system
#   remembers  the server's default window, for the option 'deduplicate'
#   value_bytes_max  the default of that key: what the server accepts, where a cas has two values
#   without_cas  defaults of the system under 'cas: false'
postgres:
  description: PostgreSQL, CockroachDB, YugabyteDB
  aliases: [postgresql, pg]
  starter: example/protocols/postgres.yaml
  value_bytes_max: 1000000
  system:
    ports: [5432]
    capabilities: [register, append, rw, bank, set, queue, counter, unique_ids, monotonic, long_fork]
    deletes: true
  options:
    user: postgres
    password: ''
    database: postgres
    prefix: ordeal_
    isolation: serializable
    topology: single-primary
    tls: false
  choices:
    isolation:
      serializable: {}
      repeatable-read: {isolation: snapshot-isolation}
      read-committed:
        isolation: read-committed
        capabilities: [register, append, rw, bank, set, queue, counter, unique_ids, monotonic]
    topology:
      single-primary: {status: true, promises: [one_primary]}
      multi-primary: {status: serves}
mysql:
  description: MySQL, MariaDB, TiDB, Vitess
  aliases: [mariadb]
  starter: example/protocols/mysql.yaml
  value_bytes_max: 1000000
  system:
    ports: [3306]
    capabilities: [register, append, rw, bank, set, queue, counter, unique_ids, monotonic, long_fork]
    deletes: true
  options:
    user: root
    password: ''
    database: ordeal
    prefix: ordeal_
    isolation: serializable
    append: atomic
    topology: single-primary
    tls: false
  choices:
    isolation:
      serializable: {}
      repeatable-read: {isolation: read-committed} # it permits lost updates
      read-committed:
        isolation: read-committed
        capabilities: [register, append, rw, bank, set, queue, counter, unique_ids, monotonic]
    append: {atomic: {}, read-modify-write: {}}
    topology:
      single-primary: {status: true, promises: [one_primary]}
      multi-primary: {status: serves}
redis:
  description: Redis, Valkey
  aliases: [valkey]
  starter: example/protocols/redis.yaml
  value_bytes_max: 1000000
  system: {ports: [6379], capabilities: [register, kv, set, counter, log], deletes: true, status: true}
  options:
    {user: '', password: '', wait: 0, topology: single-primary, shard_slots: [], deduplicate: false,
     tls: false}
  remembers: {for: 100s, requests: 100, functions: [send]} # IDMP-DURATION and IDMP-MAXSIZE
  choices:
    topology: {single-primary: {promises: [one_primary]}, cluster: {}}
etcd:
  description: etcd's JSON gateway
  starter: example/protocols/etcd.yaml
  value_bytes_max: 500000
  system:
    ports: [2379]
    capabilities:
      [register, lock, lease, locked_register, append, set, watch, bank, queue, unique_ids, counter,
       slots, kv, rw]
    deletes: true
    status: true
    promises: [positions]
    tokens: handles
  options: {user: '', password: '', tls: false}
mongodb:
  description: MongoDB
  aliases: [mongo]
  starter: mongodb/system.yaml
  value_bytes_max: 1000000
  system: {ports: [27017], capabilities: [register, set]}
  options:
    user: ''
    password: ''
    auth_database: admin
    database: ordeal
    write_concern: majority
    read_concern: linearizable
    topology: single-primary
    deduplicate: false
    tls: false
  # localLogicalSessionTimeoutMinutes. The value of a mismatch comes from a later read.
  remembers: {for: 30m, same: [code]}
  choices:
    read_concern: {linearizable: {}, majority: {}, local: {}}
    topology:
      single-primary: {status: true, promises: [one_primary]}
      routers: {status: serves}
s3:
  description: object stores, such as MinIO
  starter: minio/system.yaml
  value_bytes_max: 1000000
  system: {ports: [9000], capabilities: [register, set, slots], deletes: true, status: serves}
  options: {access_key: '', secret_key: '', bucket: ordeal, region: us-east-1, cas: true, tls: false}
  without_cas: {capabilities: [register, set]}
nats:
  description: NATS JetStream
  starter: example/protocols/nats.yaml
  value_bytes_max: 500000
  system: {ports: [4222], capabilities: [set, register, log], status: true, promises: [positions]}
  options:
    {user: '', password: '', token: '', stream: ordeal, create: true, deduplicate: false, tls: false}
  remembers: {for: 2m, functions: [write, add, send]} # duplicate_window. A cas reads first.
zookeeper:
  description: ZooKeeper
  starter: zookeeper/system.yaml
  value_bytes_max: 500000
  system:
    ports: [2181]
    capabilities: [register, append, set, lock, unique_ids]
    status: true
    promises: [positions]
  options: {user: '', password: '', sync: true, tls: false}
amqp:
  description: AMQP 0-9-1, as in RabbitMQ
  aliases: [rabbitmq]
  starter: rabbitmq/system.yaml
  system: {ports: [5672], capabilities: [queue], status: serves, promises: [at_least_once]}
  options: {user: guest, password: guest, vhost: /, queue_type: quorum, tls: false}
  choices:
    queue_type: {quorum: {}, classic: {}}
http:
  description: any HTTP API, with requests that you declare
  starter: example/embedded/system.yaml
  system: {}
  options:
    user: ''
    password: ''
    headers: {}
    login: null
    expired: null
    setup: null
    requests: {}
    status: {}
    duplicate: null
    in_progress: null
    reused: null
    http2: false
    openapi: null
    tls: false
grpc:
  description: any gRPC service, with requests that you declare
  starter: example/grpc/system.yaml
  system: {}
  options:
    schema: null
    imports: null
    user: ''
    password: ''
    headers: {}
    login: null
    expired: null
    setup: null
    requests: {}
    status: {}
    duplicate: null
    in_progress: null
    reused: null
    tls: false
