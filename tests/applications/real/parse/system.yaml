# SPDX-License-Identifier: Apache-2.0
# Parse Server with its idempotency option. It stores a request id before the write, so a crash in
# between loses that write for good. See batch.yaml and no-crashes.yaml.
name: parse
binary: app
recovery_s: 120 # it starts slowly
files: {/data/opt/config.json: config.json}
env: {PARSE_SERVER_DATABASE_URI: '{db.url}', PARSE_SERVER_LOGS_FOLDER: 'null'}
roles:
  db: {database: postgres}
  api: {start: exec node /data/opt/binary/node_modules/parse-server/bin/parse-server /data/opt/config.json, ports: [1337]}
remembers: {for: 1h}
protocol:
  name: http
  status: {path: /parse/health}
  headers: {X-Parse-Application-Id: scores, X-Parse-Request-Id: '{operation|uuid}'}
  duplicate: [{status: 400, /code: 159}]
  setup: {each: key, path: /parse/classes/Score, json: {points: 0}, captures: {score: /objectId}}
  requests:
    counter:
      add: {method: PUT, path: '/parse/classes/Score/{score}', json: {points: {__op: Increment, amount: '{value}'}}}
      read: {path: '/parse/classes/Score/{score}', value: /points}
