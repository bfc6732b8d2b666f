# SPDX-License-Identifier: Apache-2.0
# The lease API of the DHCP server Kea, behind its control agent. It serves no DHCP here.
# Its default store, a file that it never syncs, forgets leases in a power cut. See postgres.yaml.
name: kea
binary: app
nodes: 1
recovery_s: 45
files: {/data/opt/agent.conf: agent.conf, /data/opt/dhcp4.conf: dhcp4.conf}
env:
  LD_LIBRARY_PATH: /data/opt/binary/lib
  KEA_LOCKFILE_DIR: none
  KEA_PIDFILE_DIR: /tmp
  KEA_LFC_EXECUTABLE: /data/opt/binary/sbin/kea-lfc
install: |
  echo '{ "type": "memfile", "name": "{data}/leases.csv" }' >{data}/store.json
services:
  dhcp:
    start: cd {data} && exec /data/opt/binary/sbin/kea-dhcp4 -c /data/opt/dhcp4.conf
    hit_by_default: true
start: exec /data/opt/binary/sbin/kea-ctrl-agent -c /data/opt/agent.conf
ports: [8000]
protocol:
  name: http
  status: {path: /, json: {command: status-get, service: [dhcp4]}, ok: [{/0/result: 0}]}
  requests:
    reservations:
      reserve:
        path: /
        json:
          command: lease4-add
          service: [dhcp4]
          arguments: {ip-address: '192.0.2.{resource}', hw-address: '02:00:00:00:00:01', hostname: '{holder|text}'}
        ok: [{/0/result: 0}]
        refused: [{body: already exists}]
        fail: [{body: Connection refused}, {body: No such file}] # the agent cannot reach the server
      release:
        path: /
        json: {command: lease4-del, service: [dhcp4], arguments: {ip-address: '192.0.2.{resource}'}}
        ok: [{/0/result: 0}]
        refused: [{/0/result: 3}]
        fail: [{body: Connection refused}, {body: No such file}]
      read:
        path: /
        json: {command: lease4-get, service: [dhcp4], arguments: {ip-address: '192.0.2.{resource}'}}
        value: /0/arguments/hostname
        absent: [{/0/result: 3}]
        fail: [{/0/result: 1}]
