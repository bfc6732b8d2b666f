# SPDX-License-Identifier: Apache-2.0
# Composed of a family and a nemesis.
{
  "description": "Keys of a key-value store, read, written, compared and set at every node. One node after the other, whichever, is killed and started again: for systems that do not tell which node is the primary, too.",
  "workload": {
    "name": "register",
    "clients": 8,
    "rate": 40
  },
  "system": "etcd",
  "nodes": 3,
  "evidence": {
    "operations": 3000,
    "faults": 240
  },
  "id": "register-node-crash",
  "window": "1800s",
  "nemesis": {
    "start_after": "2s",
    "interval": "4s",
    "jitter": 0.20000000000000001,
    "faults": [
      {
        "fault": "kill",
        "target": "one",
        "duration": "1s"
      }
    ]
  }
}
