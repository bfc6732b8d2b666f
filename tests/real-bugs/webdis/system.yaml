# SPDX-License-Identifier: Apache-2.0
name: webdis
recovery_s: 45
description: an HTTP interface to Redis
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
  requests:
    register:
      read: {path: '/GET/k{key}', value: /GET}
      write: {path: '/SET/k{key}/{value}', succeeded: /SET/0}
