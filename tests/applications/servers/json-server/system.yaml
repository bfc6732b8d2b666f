# SPDX-License-Identifier: Apache-2.0
# A JWT login, and pages by the header Link. Run 'npm install' here first.
name: json-server
packages: [nodejs]
binary: node_modules
nodes: 1
failover: false
tolerates: [partition, pause, clock, network] # it responds before it has written its file
install: |
  echo '{"users": [], "items": []}' >{data}/db.json
start: NODE_PATH=/data/opt/binary exec node /data/opt/binary/json-server/lib/cli/bin.js {data}/db.json -q -H 0.0.0.0 -m /data/opt/binary/json-server-auth
ports: [3000]
init: busybox wget -qO /dev/null --post-data 'email=demo@example.org&password=not-a-secret' http://127.0.0.1:3000/register
protocol:
  name: http
  login: {path: /login, json: {email: demo@example.org, password: not-a-secret}, captures: {token: /accessToken}}
  headers: {Authorization: 'Bearer {token}'}
  requests:
    set: # paths below /660 need a login
      add: {path: /660/items, json: {set: '{key}', value: '{value}'}}
      read: {path: '/660/items?set={key}&_page=1&_limit=20', value: /*/value, next: 'header:Link'}
