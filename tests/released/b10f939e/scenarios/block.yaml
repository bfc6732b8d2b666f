# SPDX-License-Identifier: Apache-2.0
id: every-key-of-block_register
workload: {name: block_register, blocks: 8}
system:
  name: custom
  binary: /bin/true
  files: {/data/opt/a.conf: /etc/hostname}
  arguments: [--id, "{node}", --listen, "0.0.0.0:{client_port}", --data, "{data}",
              --of, "{cluster}", --as, "{capability}", "{{",
              {each: [--peer, "{node}={address}:{peer_port}"]}]
  first_start: [--bootstrap]
  capabilities: [block, allocator, quota, pool]
  limits: {resources: 64, reservations: 64, bundle: 8, members: 64, bucket: 64,
           ttl_slots: 64, retry_slots: 64, history_slots: 64}
nemesis: clock
