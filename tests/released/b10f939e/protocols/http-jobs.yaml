# SPDX-License-Identifier: Apache-2.0
name: mine
start: exec mydb
ports: [8000]
protocol:
  name: http
  login: [{path: /login, form: {password: {secret: RELEASED_SECRET}}, ok: [200], captures: {token: /token}}]
  expired: [403]
  headers: {Authorization: 'Bearer {token}'}
  setup: [{each: key, method: POST, path: /things, captures: {thing: /id}}]
  requests:
    register:
      read: {path: '/things/{thing}', value: /count, version: 'header:ETag', absent: [404]}
      write:
        path: /things/{thing}
        json: {count: '{value}'}
        poll: {path: '/tasks/{task}', captures: {task: /id}, until: {/status: done}, fail: {/status: failed}}
      cas: {path: '/things/{thing}', headers: {If-Match: '{version}'}, json: {count: '{value}'}, mismatch: [412]}
    set:
      add: {path: '/sets/{key}', json: {value: '{value}'}, poll: 'header:Location'}
      read: {path: '/sets/{key}', query: {after: '{cursor}'}, value: /data, next: {cursor: /last, while: /more}}
