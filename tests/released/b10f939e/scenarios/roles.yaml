# SPDX-License-Identifier: Apache-2.0
# Every key of a role, with the targets and budgets of roles and shards.
id: roles
workload: register
provider: local
system:
  name: mine
  client: python3 client.py
  capabilities: [register]
  roles:
    db:
      count: 3
      group: store
      aliases: [database]
      prepare: mydb init {data}
      install: echo {role} {host} {role_index} {role_count} >{data}/name
      setup: mydb join {db.2.address} {db.2.node} {db.node} {db.count} {db.peer_port}
      start:
        - exec mydb --id {role_number} --peers
        - {each: '{address}:{peer_port}', role: db, by: ','}
      stop: mydb drain
      init: mydb create-schema
      version: mydb --version
      ports: [5432]
      peer_port: 5433
      data: ['wal/*']
      status: true
      clients: false
      binary: /bin/true
      other_binary: /usr/bin/true
      members: {list: mydb members, remove: 'mydb remove {member}', add: 'mydb add {member}'}
      services: {sidecar: {start: exec sidecar}}
      env: {LOG_LEVEL: debug}
      files: {/data/opt/a.conf: /etc/passwd}
      actions: {compact: mydb compact}
    api: {count: 2, after: [db], clients: true, start: 'exec api {db.address}:{db.port}', ports: [80]}
    payments: {helper: true, start: exec payments, ports: [9000]}
window: 3m
nemesis:
  interval: 10s
  jitter: 0
  budget:
    nodes_down: 3
    each_shard: {nodes_down: 1}
    roles: {api: {nodes_down: 2, durability: 1}}
  faults:
    - {fault: kill, target: one of db}
    - {fault: kill, target: all of api}
    - {fault: kill, target: api}
    - {fault: kill, target: '[db-1, api-2]'}
    - {fault: pause, target: primary of store}
    - {fault: pause, target: primary of any shard}
    - {fault: pause, target: one of each shard}
    - {fault: pause, target: one-backup of shard 0-5460}
    - {fault: partition, target: one of db}
