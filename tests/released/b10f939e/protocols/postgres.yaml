# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: postgres, user: me, password: {secret: RELEASED_SECRET}, tls: true, database: db, prefix: t_, isolation: repeatable-read, topology: multi-primary}
