# SPDX-License-Identifier: Apache-2.0
name: minio
protocol: {name: s3, access_key: ordeal, secret_key: {secret: TEST_PASSWORD}}
binary: ./minio-server
env:
  MINIO_ROOT_USER: ordeal
  MINIO_ROOT_PASSWORD: {secret: TEST_PASSWORD}
  MINIO_UPDATE: 'off'
nodes: 1
start: exec minio server --address :9000 --certs-dir /tmp/certs {data}
