# SPDX-License-Identifier: Apache-2.0
# A job service behind a login, which is correct unless $BUG names a bug.
name: mail
files: {/data/opt/server.py: server.py}
ports: [8000]
nodes: 1
recovery_s: 3
env: {BUG: none}
start: exec python3 -S /data/opt/server.py {downstream.url}
downstream: {job: /mail, promise: exactly_once, lease: 1s, latency: 10ms}
protocol:
  name: http
  login: {path: /login, json: {user: demo}, captures: {token: /token}}
  headers: {Authorization: 'Bearer {token}'}
  requests:
    jobs:
      submit: {path: /mails, json: {mail: '{job}'}}
