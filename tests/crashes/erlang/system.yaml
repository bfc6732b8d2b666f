# SPDX-License-Identifier: Apache-2.0
name: store
description: sets in Erlang, under a supervisor
nodes: 1
failover: false
tolerates: [crash]
recovery_s: 15
packages: [erlang-base]
files: {/data/opt/store.beam: store.beam}
knobs: {bug: [none, gap]}
env: {BUG: '{bug}', HOME: '{data}'}
start: cd {data} && exec erl +S 1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput -pa /data/opt -s store main
ports: [8080]
protocol:
  name: http
  status: {path: /status}
  requests:
    set:
      add: {method: POST, path: '/add/{key}/{value}'}
      read: {path: '/read/{key}', value: /value}
