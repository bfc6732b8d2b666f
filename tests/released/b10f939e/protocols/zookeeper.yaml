# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
protocol: {name: zookeeper, sync: false}
