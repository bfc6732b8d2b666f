# SPDX-License-Identifier: Apache-2.0
# Pages, and errors inside a 200: Webdis is an HTTP interface to Redis.
name: webdis
packages: [webdis]
roles:
  db: {database: redis}
  api:
    start: |
      echo '{"redis_host": "{db.address}", "http_port": 7379, "threads": 1, "logfile": "/dev/stderr"}' >/tmp/webdis.json
      exec webdis /tmp/webdis.json
    ports: [7379]
protocol:
  name: http
  status: {path: /PING, succeeded: /PING/0}
  requests:
    set:
      add: {path: '/ZADD/set{key}/{value}/{value}', ok: [{/ZADD: 1}]}
      read:
        path: /ZRANGEBYSCORE/set{key}/0/inf/LIMIT/{offset}/20
        value: /ZRANGEBYSCORE
        next: {offset: 0}
