# SPDX-License-Identifier: Apache-2.0
name: seaweedfs-s3
protocol: {name: s3, access_key: ordeal, secret_key: {secret: TEST_PASSWORD}}
binary: ./seaweedfs
env:
  AWS_ACCESS_KEY_ID: ordeal
  AWS_SECRET_ACCESS_KEY: {secret: TEST_PASSWORD}
nodes: 1
ports: [8333]
start:
  - exec weed server -ip={address} -ip.bind=0.0.0.0 -dir={data} -s3 -master.telemetry=false
  - -master.volumeSizeLimitMB=16 -volume.max=50 -master.electionTimeout=1s
setup: >- # a first volume can come at once; writes still hang for 15 s, as does a second volume
  until busybox wget -qO- 'http://{address}:9333/vol/grow?collection=ordeal&count=2' | grep -q '"count":2'; do sleep 1; done
recovery_s: 90
