# SPDX-License-Identifier: Apache-2.0
id: every-key-of-bank
system: etcd
workload: {name: bank, balance: 30, amount_max: 5}
