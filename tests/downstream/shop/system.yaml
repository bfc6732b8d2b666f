# SPDX-License-Identifier: Apache-2.0
name: shop
nodes: 2
packages: [python3]
files: {/data/opt/shop.py: shop.py, /data/opt/probe.py: probe.py}
knobs: {keyed: [1, 0]}
env:
  PROVIDER: '{downstream.url}'
  API_SECRET: {secret: SHOP_SECRET}
start: exec python3 /data/opt/shop.py {keyed}
setup: '[ {node} != n1 ] || python3 /data/opt/probe.py {address} {downstream.port}'
ports: [8080]
protocol:
  name: http
  requests:
    jobs:
      submit: {path: '/{job}', method: POST}
downstream:
  job: /meta/job
  lookups: ['/probe/{job}', '/probe?reference=job-{job}']
  status: 201
  response: {id: 'ch_{id}', for: '{job}'}
  promise: exactly_once
  lease: 1s
