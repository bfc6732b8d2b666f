# SPDX-License-Identifier: Apache-2.0
# Every key of a system.yaml.
id: every-key-of-a-system
workload: register
system:
  name: mine
  description: what a person may write
  client: python3 client.py
  capabilities: [register, set]
  ports: [7000, 7001]
  peer_port: 7002
  prepare: mydb init {data}
  install: echo {node} {node_count} {cluster} >{data}/name
  setup: mydb join {address}:{client_port}
  start:
    - exec mydb --data {data} --peer-port {peer_port} ${HOME} {{
    - each: --peer {node}={address}
    - {each: '{address}', by: ','}
  stop: mydb drain
  grace_period: 20s
  packages: [python3]
  binary: /bin/true
  other_binary: /usr/bin/true
  files: {/data/opt/a.conf: /etc/passwd}
  memory_mib: 256
  vcpus: 2
  data_disk_mib: 512
  nodes: 3
  recovery_s: 60
  data: ['wal/*']
  status: true
  isolation: serializable
  promises: [remembers, positions, one_primary, at_least_once, eventual]
  members:
    list: mydb members
    remove: mydb remove {member}
    join: touch {data}/join
    add: mydb add {member} {member_address}
    stop_first: true
    start_first: true
    exits: [1]
nemesis: node-replace
