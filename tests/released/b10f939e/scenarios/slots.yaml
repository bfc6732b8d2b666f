# SPDX-License-Identifier: Apache-2.0
id: every-key-of-slots
system: etcd
workload: {name: slots, held_max: 2}
