# SPDX-License-Identifier: Apache-2.0
name: minio
description: MinIO RELEASE.2025-01-20T14-49-07Z, distributed, one drive on each node
client: /usr/bin/python3 -S client.py existing-only
capabilities: [register, set]
binary: minio
packages: [curl]
files:
  /data/opt/policy.json: policy.json
ports: [9000]
status: serves
recovery_s: 45
memory_mib: 512
version: minio --version
env:
  MINIO_UPDATE: 'off'
  MINIO_CALLHOME_ENABLE: 'off'
  MINIO_BROWSER: 'off'
  MINIO_CI_CD: '1'               # no large preallocated buffers
  MINIO_ROOT_USER: ordealtest
  MINIO_ROOT_PASSWORD: ordealtest
  MINIO_SCANNER_SPEED: '{scanner}'
knobs:
  scanner: [default, fastest]
start:
  - exec minio server --address :{client_port}
  - each: http://{address}:{client_port}{data}/drive
init: >-
  s3() { curl -fsS --noproxy '*' -m 10 --aws-sigv4 aws:amz:us-east-1:s3 -u ordealtest:ordealtest -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; };
  u=http://{address}:{client_port}/bucket;
  until s3 -I $u >/dev/null || s3 -X PUT $u; do sleep 0.2; done;
  until s3 -T /data/opt/policy.json "$u?policy="; do sleep 0.2; done
