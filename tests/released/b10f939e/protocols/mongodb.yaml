# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: mongodb, database: db, auth_database: admin, write_concern: 2, read_concern: majority, topology: routers}
