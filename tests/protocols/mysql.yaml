# SPDX-License-Identifier: Apache-2.0
name: mysql
protocol: {name: mysql, user: client, password: {secret: TEST_PASSWORD}}
binary: ./mysql-server
env:
  PASSWORD: {secret: TEST_PASSWORD}
nodes: 1
install: |
  echo "CREATE USER client IDENTIFIED BY '$PASSWORD'; GRANT ALL ON *.* TO client;" >/tmp/users.sql
  mysqld --no-defaults --initialize-insecure --datadir={data}/db --init-file=/tmp/users.sql --innodb-redo-log-capacity=8M
start: >-
  exec mysqld --no-defaults --user="$(id -un)" --datadir={data}/db --socket=/tmp/socket --mysqlx=off
  --skip-name-resolve --innodb-redo-log-capacity=8M --performance-schema=off
data_disk_mib: 1024
failover: false
