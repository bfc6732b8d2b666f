# SPDX-License-Identifier: Apache-2.0
name: celery
description: Celery on Redis, with late acknowledgements
packages: [python3-celery, python3-redis]
files: {/data/opt/app.py: app.py}
env: {PAYMENTS_URL: '{downstream.url}', REDIS_URL: '{db.url}', C_FORCE_ROOT: '1'}
recovery_s: 60
roles:
  db: {database: redis}
  api: {start: exec /usr/bin/python3 -B /data/opt/app.py, ports: [8080]}
  worker: {count: 2, start: cd /data/opt && exec /usr/bin/python3 -B -m celery -A app worker --concurrency 2}
downstream: {lease: 110s, repeats_after: [crash, pause, lost_response, slow_call]}   # Kombu looks for expired messages every 100 s
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}'}
