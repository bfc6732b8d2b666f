# SPDX-License-Identifier: Apache-2.0
# What COMMAND DOCS does not say about Redis and Valkey, in the form of the key 'api'
# (docs/API-SOURCES.md). An argument draws the value of its name, or else that of its type. The first
# choices of a read's arguments cover the whole key. 'left_out' gives reasons by pattern.
left_out:
  SPOP: its effect is random
  '*RAND*': its response is random, or depends on the time
  '*TTL': its response is random, or depends on the time
  VSIM: its graph is built at random
  VLINKS: its graph is built at random
  VINFO: its graph is built at random
  ARINFO: it shows how one server stores a value
  '*SCAN': its cursors differ between servers
  OBJECT *: it shows how one server stores a value
  MEMORY *: it shows how one server stores a value
  '*DEBUG*': it shows how one server stores a value
  '*DUMP': it shows how one server stores a value
  '*.LOADCHUNK': it needs the output of a dump
  TOUCH: it only changes what is evicted first
  MOVE: no read follows the key into its database
  FT.*: indexes are built at a time of their own
  EVALSHA*: it needs a script that a restart forgets
  FCALL*: it needs a function
volatile:
  - XINFO STREAM radix-tree-*
  - XINFO STREAM iids-added
  - XINFO STREAM iids-duplicates
  - XINFO CONSUMERS *.idle
  - XINFO CONSUMERS *.inactive
values:
  # ---- types ----
  key: ['{key1}', '{key1}', '{key1}', '{key2}']
  key1: ['{{{prefix}}{area}1'] # the hash tag keeps a mix in one slot
  key2: ['{{{prefix}}{area}2']
  destination-key: ['{key2}', '{key2}', '{key1}']
  newkey-key: ['{destination-key}']
  string: [a, b, c, '1', '2', '1.5', '']
  integer: [1, 0, 2, 3, -1]
  double: [1, 0, 2.5, -1, 3]
  pattern: ['*', 'a*']
  unix-time: ['{far-s}']

  # ---- times: a key expires at once, or after the trial ----
  far-s: [4000000000, 4000000001, 4000000002, 1]
  far-ms: [4000000000000, 4000000001000, 4000000002000, 1]
  seconds: [1000000, 2000000, 3000000, 4000000, 5000000, 0]
  milliseconds: [1000000000, 2000000000, 3000000000, 4000000000, 5000000000, 0]
  unix-time-seconds: ['{far-s}']
  unix-time-milliseconds: ['{far-ms}']
  XREAD milliseconds: []
  XREADGROUP milliseconds: []
  destination-db: []

  # ---- ranges ----
  start: [0, 0, 1, -2]
  stop: [-1, -1, 1, 0]
  end: [-1, -1, 1, 0]
  count: [10, 1, 2, 3, 10, 0]
  size: [3, 1, 5]
  array end: [1000, 2, 0]
  array start: [0, 1, 2]
  array index: [0, 1, 2, 3, 100]
  offset: [0, 1, 3, 100]
  increment: [1, 2, -1, 5]
  decrement: [1, 2, -1, 5]
  min: [-inf, 0, (1, 2]
  max: [+inf, 1, (3, 2]
  lex-min: ['-', '[a', (a]
  lex-max: [+, '[b', (c]
  ZRANGEBYLEX min: ['{lex-min}']
  ZRANGEBYLEX max: ['{lex-max}']
  ZREVRANGEBYLEX min: ['{lex-min}']
  ZREVRANGEBYLEX max: ['{lex-max}']
  ZLEXCOUNT min: ['{lex-min}']
  ZLEXCOUNT max: ['{lex-max}']
  ZREMRANGEBYLEX min: ['{lex-min}']
  ZREMRANGEBYLEX max: ['{lex-max}']
  ZRANGESTORE min: [0, 1]
  ZRANGESTORE max: [-1, 1]

  # ---- strings, bitmaps, hashes, sets and places ----
  value: ['1', '2', '10', '-3', '0', '1.5', a, b, '']
  field: [a, b, c]
  member: [a, b, c]
  member1: [a, b]
  member2: [b, c]
  element: [a, b, c]
  pivot: [a, b, c]
  bit: [1, 0]
  SETBIT value: [1, 1, 0]
  bitmap value: [1, 0, 100, -1, 255]
  encoding: [u8, i8, u4, i16]
  longitude: [13.3, 13.4, 15, -180]
  latitude: [38.1, 38.2, 37.5, 85]
  radius: [10000, 100, 1]
  width: [10000, 100]
  height: [10000, 100]
  digest: ['0123456789abcdef', a]
  ifdeq-digest: ['{digest}']
  ifdne-digest: ['{digest}']

  # ---- streams ----
  entry: {from: id, choice: [1-1, 2-1, '0']}
  stream key: ['{key1}', '{key1}', '{key1}', '{key1}', '{key1}', '{key1}', '{key2}']
  stream-id: ['{entry}']
  group: [g, g, g, g, g, h]
  groupname: ['{group}']
  consumer: [c, d, e]
  consumername: ['{consumer}']
  stream id: ['{entry}']
  XADD id: ['{n}-1']
  XGROUP CREATE id: ['0', '0', '{entry}']
  XGROUP SETID id: ['0', '{entry}']
  XREAD id: ['0', '{entry}']
  XREADGROUP id: ['>', '>', '>', '0']
  stream start: ['-', '{entry}']
  stream end: [+, '{entry}']
  last-id: ['{entry}', '4000000000000-{n}']
  lastid: ['{entry}']
  max-deleted-id: ['{entry}']
  min-idle-time: [0, 0, 1000000000]
  ms: [0, 1000]
  idmp-duration: [86400, 80000]
  idmp-maxsize: [100, 1, 2]
  threshold: [2, 1, 5, 0]
  entries-added: [10, 100]

  # ---- modules ----
  path: [$, $.a, $.b, $.c, $..a]
  json value: ['{{"a":1,"b":[1,2],"c":"x"}', '1', '"x"', '[1]', 'true', 'null']
  json json: ['1', '"x"', '{{"a":2}']
  timestamp: ['{n}', '{n}', 1, 2]
  fromTimestamp: ['-', 2]
  toTimestamp: [+, 5]
  capacity: [100, 4]
  error_rate: [0.01, 0.1]
  error: [0.01, 0.1]
  probability: [0.01, 0.1]
  retentionPeriod: [0]
  script-command: [[SET, 'v{n}'], [APPEND, x], [INCRBY, 2], [PEXPIREAT, 4000000000000]]
operations:
  EVAL:
    area: string
    command:
      - EVAL
      - redis.pcall(ARGV[1], KEYS[1], ARGV[2]) return redis.call(ARGV[3], KEYS[2], ARGV[4])
      - 2
      - '{key}'
      - '{key}'
      - '{script-command}'
      - '{script-command}'
  EVAL_RO:
    {area: string, mutation: false, command: [EVAL_RO, "return redis.call('GET', KEYS[1])", 1, '{key}']}
  SORT: {area: list, command: [SORT, '{key}', ALPHA, STORE, '{key}']}
  SORT_RO: {area: list, mutation: false, command: [SORT_RO, '{key}', ALPHA]}
  # These forms have no times of delivery.
  XINFO STREAM: {area: stream, mutation: false, command: [XINFO, STREAM, '{key}']}
  XINFO CONSUMERS: {area: stream, mutation: false, command: [XINFO, CONSUMERS, '{key}', '{group}']}
  XPENDING: {area: stream, mutation: false, command: [XPENDING, '{key}', '{group}']}
