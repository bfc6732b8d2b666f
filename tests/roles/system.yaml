# SPDX-License-Identifier: Apache-2.0
# A store of two shards behind a gateway, for tests/roles/roles.sh.
name: shop
client: python3 -S client.py
capabilities: [register]
files: {/data/opt/server.py: server.py}
env: {PLACE: '{host} is {role_number} of {role_count}'}
knobs: {bug: [none, amnesia, split]}
init: echo cluster init on {node} >>{data}/inits
roles:
  audit:
    helper: true
    aliases: [audit.example]
    start: exec sleep 9999
  gateway:
    after: [store]
    clients: true
    start:
      - exec python3 -S /data/opt/server.py gateway {client_port}
      - {each: '{host}:{client_port}', role: store}
    ports: [8000]
  store:
    count: 4
    start: exec python3 -S /data/opt/server.py store {client_port} {role_index} {data} {bug}
    init: |
      sleep 0.3
      echo role init on {host} for {gateway.address}:{gateway.port} >>{data}/inits
    ports: [7000]
    data: [log]
    status: true
    env: {ROLE_ONLY: '{store.3.node}'}
    actions: {touch: 'touch {data}/touched'}
