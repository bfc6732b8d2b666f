# SPDX-License-Identifier: Apache-2.0
# JetStream's API, in the form of the key 'api' (docs/API-SOURCES.md). A mix has one stream, since
# each replicated stream and consumer costs the servers a Raft group.
volatile:
  - '* ts'
  - '* cluster'
  - '* config.metadata._nats*'
  - '* pause_remaining'
  - '* num_waiting'
  - stream.info state.lost # what a start has repaired; a lost message shows in other fields
  - consumer.info created
  - '* delivered.last_active'
  - '* ack_floor.last_active'
values:
  stream: ['{prefix}']
  consumer: [c, c, d]
  leaf: [a, a, b, c]
  subject: ['{prefix}.{leaf}']
  filter: ['{prefix}.{leaf}', '{prefix}.{leaf}', '{prefix}.*']
  small: [1, 2, 3, 5, 8]
  limit: [1, 2, 3, 5, 8, -1]
  bytes: [100, 1000, 100000, -1]
  flag: [true, true, false]
  seq: {from: seq, choice: [1, 2, 3]}
  position: [1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 20, 25]
  long: [36000000000000, 72000000000000] # in nanoseconds; nothing expires in a trial
  kilobyte: ['{hundred}{hundred}{hundred}{hundred}{hundred}{hundred}{hundred}{hundred}{hundred}{hundred}']
  hundred: ['{ten}{ten}{ten}{ten}{ten}{ten}{ten}{ten}{ten}{ten}']
  ten: [xxxxxxxxxx]
  text: ['m{n}', 'm{n}', 'm{n}', '', '{hundred}', '{kilobyte}']
  id: ['{prefix}-1', '{prefix}-2', '{prefix}-3', '{prefix}-{n}']
  rollup: [sub, sub, all]
  marker: [DEL, PURGE]
  discard: [old, old, new]
  compression: [s2, none]
  # An update cannot change these.
  retention: {once: true, choice: [limits, limits, limits, interest, workqueue]}
  rollups: {once: true, choice: [true, true, false]}
  deliver: {once: true, choice: [all, all, all, last, new]}
  acks: {once: true, choice: [explicit, explicit, explicit, all, none]}
  ack: [+ACK, +ACK, +ACK, -NAK, +TERM, +WPI]
  stream-config:
    - name: '{stream}'
      subjects: ['{prefix}.*']
      storage: file
      num_replicas: '{replicas}'
      retention: '{retention}'
      allow_rollup_hdrs: '{rollups}'
      max_msgs?: '{limit}'
      max_msgs_per_subject?: '{limit}'
      max_bytes?: '{bytes}'
      max_msg_size?: '{bytes}'
      max_age?: '{long}'
      discard?: '{discard}'
      duplicate_window?: 3600000000000
      compression?: '{compression}'
      allow_direct: true
      description?: 'd{n}'
  consumer-config:
    - durable_name: '{consumer}'
      deliver_policy: '{deliver}'
      ack_policy: '{acks}'
      ack_wait: 36000000000000
      filter_subject?: '{filter}'
      max_deliver?: '{limit}'
      max_ack_pending?: '{limit}'
      headers_only?: '{flag}'
      description?: 'd{n}'
  purge: [{}, {filter: '{filter}'}, {seq: '{seq}', 'filter?': '{filter}'}, {keep: '{small}', 'filter?': '{filter}'}]
  pull: [{batch: 1, no_wait: true, expires: 50000000}]
  pause: [{pause_until: '2096-01-01T00:00:00Z'}, {}, {}]
operations:
  stream.create:
    {creates: true, subject: '$JS.API.STREAM.CREATE.{stream}', json: '{stream-config}'}
  stream.update: {weight: 3, subject: '$JS.API.STREAM.UPDATE.{stream}', json: '{stream-config}'}
  stream.delete: {deletes: true, subject: '$JS.API.STREAM.DELETE.{stream}'}
  stream.purge: {subject: '$JS.API.STREAM.PURGE.{stream}', json: '{purge}'}
  stream.msg.delete: {weight: 2, subject: '$JS.API.STREAM.MSG.DELETE.{stream}', json: {seq: '{seq}', 'no_erase?': '{flag}'}}
  publish: {weight: 7, subject: '{prefix}.{leaf}', body: '{text}'}
  publish.id: {subject: '{prefix}.{leaf}', body: '{text}', headers: {Nats-Msg-Id: '{id}'}}
  publish.rollup:
    {subject: '{prefix}.{leaf}', body: '{text}', headers: {Nats-Rollup: '{rollup}', 'KV-Operation?': '{marker}'}}
  publish.expected:
    subject: '{prefix}.{leaf}'
    body: '{text}'
    headers:
      Nats-Expected-Stream: '{stream}'
      Nats-Expected-Last-Sequence?: '{seq}'
      Nats-Expected-Last-Subject-Sequence?: '{seq}'
  consumer.create:
    creates: true
    subject: '$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{consumer}'
    json: {stream_name: '{stream}', config: '{consumer-config}'}
  consumer.delete: {deletes: true, subject: '$JS.API.CONSUMER.DELETE.{stream}.{consumer}'}
  consumer.next:
    {weight: 2, subject: '$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}', json: '{pull}',
     ack: '{ack}'}
  consumer.next-unacked:
    {subject: '$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}', json: '{pull}'}
  consumer.pause:
    {subject: '$JS.API.CONSUMER.PAUSE.{stream}.{consumer}', json: '{pause}'}

  stream.info:
    {mutation: false, subject: '$JS.API.STREAM.INFO.{stream}', json: {deleted_details: true, subjects_filter: '>'}}
  stream.msg.get: {mutation: false, weight: 2, subject: '$JS.API.STREAM.MSG.GET.{stream}', json: {seq: '{position}'}}
  stream.msg.last: {mutation: false, subject: '$JS.API.STREAM.MSG.GET.{stream}', json: {last_by_subj: '{subject}'}}
  stream.msg.first:
    {mutation: false, subject: '$JS.API.STREAM.MSG.GET.{stream}', json: {seq: 1, next_by_subj: '{subject}'}}
  direct.get: {mutation: false, subject: '$JS.API.DIRECT.GET.{stream}', json: {last_by_subj: '{subject}'}}
  stream.names: {mutation: false, subject: $JS.API.STREAM.NAMES, json: {subject: '{prefix}.a'}}
  consumer.info: {mutation: false, subject: '$JS.API.CONSUMER.INFO.{stream}.{consumer}'}
  consumer.names: {mutation: false, subject: '$JS.API.CONSUMER.NAMES.{stream}'}

  stream.mirror: {left_out: mirrors and sources copy messages at a time of their own}
  stream.snapshot: {left_out: its response is a stream}
  stream.restore: {left_out: its request is a stream}
  stream.leader.stepdown: {left_out: it changes the cluster's members or leader}
  stream.peer.remove: {left_out: it changes the cluster's members or leader}
  consumer.leader.stepdown: {left_out: it changes the cluster's members or leader}
  meta.leader.stepdown: {left_out: it changes the cluster's members or leader}
  server.remove: {left_out: it changes the cluster's members or leader}
  account.purge: {left_out: it may remove the data of other workloads}
  account.info: {mutation: false, left_out: it has statistics}
