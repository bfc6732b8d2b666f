# SPDX-License-Identifier: Apache-2.0
name: postgres
protocol: {name: postgres, user: client, password: {secret: TEST_PASSWORD}}
packages: [postgresql]
env:
  PASSWORD: {secret: TEST_PASSWORD}
  AS: unshare --user --map-user=65534 # it refuses to run as root
nodes: 1
install: |
  echo "$PASSWORD" >/tmp/password
  $AS /usr/lib/postgresql/*/bin/initdb -D {data}/db -U client -A scram-sha-256 --pwfile /tmp/password
  echo 'host all all all scram-sha-256' >>{data}/db/pg_hba.conf
start: exec $AS /usr/lib/postgresql/*/bin/postgres -D {data}/db -h '*' -k ''
failover: false
