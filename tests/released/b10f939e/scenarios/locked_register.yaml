# SPDX-License-Identifier: Apache-2.0
id: every-key-of-locked_register
system: etcd
workload: {name: locked_register, fenced: 0}
