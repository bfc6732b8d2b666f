# SPDX-License-Identifier: Apache-2.0
# The faults and parameters that faults.yaml lacks.
id: more-faults
system: {name: etcd, binary: /bin/true, other_binary: /bin/false, arguments: [--debug]}
workload: register
window: 5m
nemesis:
  interval: 10s
  jitter: 0
  faults:
    - {fault: member-replace}
    - {fault: upgrade, step: 1s}
    - {fault: command, act: touch /tmp/f, proof: test -e /tmp/f, heal: rm -f /tmp/f, timeout: 5s}
    - {fault: fs-freeze}
    - {fault: partition, target: n1, peers: n2}
    - {fault: net-drop, target: n1, peers: n2}
    - {fault: net-delay, target: n1, peers: n2, delay: 100ms}
    - {fault: net-loss, target: n1, peers: n2, loss: 0.1}
    - {fault: net-duplicate, target: n1, peers: n2, duplicate: 0.1}
    - {fault: net-corrupt, target: n1, peers: n2, corrupt: 0.1}
    - {fault: net-reorder, target: n1, peers: n2, reorder: 0.1, hold: 100ms}
    - {fault: net-rate, target: n1, peers: n2, rate: 128000}
