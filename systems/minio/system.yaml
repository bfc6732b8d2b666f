# SPDX-License-Identifier: Apache-2.0
# Distributed MinIO: one erasure set, with one drive on each node.  It promises strict
# read-after-write and list-after-write consistency.  Debian has no package; name the
# program in a file:
#   name: minio
#   binary: PATH   # minio, or a directory with bin/minio
name: minio
description: distributed MinIO with one drive on each node
protocol: {name: s3, access_key: ordeal, secret_key: not-a-secret}
capabilities: [register, set]
# Releases before September 2025 ignore If-Match on an absent object
# (https://github.com/minio/minio/pull/21550), so a delete would break 'cas'.
deletes: false
packages: [curl]
files: {/data/opt/heal: heal.sh}
install: >-
  command -v minio >/dev/null || { echo "there is no minio, and Debian has none:
  set 'binary:' to MinIO's program (docs/FOUND.md)" >&2; exit 1; }
env:
  MINIO_ROOT_USER: ordeal
  MINIO_ROOT_PASSWORD: not-a-secret
  MINIO_UPDATE: 'off'
  MINIO_CALLHOME_ENABLE: 'off'
  MINIO_BROWSER: 'off'
  MINIO_CI_CD: '1' # small buffer pools, and a drive may be on the root device
  MINIO_SCANNER_SPEED: '{scanner_speed}'
  MINIO_STORAGE_CLASS_INLINE_BLOCK: '{inline_block}'
  MINIO_STORAGE_CLASS_OPTIMIZE: '{optimize}'
knobs:
  scanner_speed: [default, fastest]
  inline_block: [128KiB, 0KiB] # 0: an object's data is in a file of its own
  optimize: [availability, capacity]
start:
  - set --
  - each: http://{address}:{client_port}{data}/drive
  # A single server refuses a URL.
  - ; [ {node_count} -gt 1 ] || set -- {data}/drive;
  - exec minio server --address :{client_port} --certs-dir /run/certs "$@"
# Waits until each server reports a write quorum without its own drive.
init:
  - '[ {node_count} -lt 3 ] || for server in'
  - each: '{address}:{client_port}'
  - ; do until busybox wget -qO- "http://$server/minio/health/cluster?maintenance=true";
  - do sleep 0.5; done; done
version: minio --version
actions:
  heal: {run: 'sh /data/opt/heal {address}:{client_port}', timeout: 60s}
data: [drive/ordeal/*/*/xl.meta]
# It commits an object by a rename, and does not fsync the directory.  It orders
# versions by the wall clock.
tolerates: [crash, partition, pause, network, disk]
memory_mib: 512
data_disk_mib: 1024
recovery_s: 60
