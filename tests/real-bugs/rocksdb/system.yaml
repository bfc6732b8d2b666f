# SPDX-License-Identifier: Apache-2.0
# RocksDB with synced writes. Its 'binary' is a directory with lib/librocksdb.so.
name: rocksdb
description: RocksDB behind a small HTTP server
nodes: 1
failover: false
tolerates: [crash, power, pause, disk]
recovery_s: 15
packages: [python3]
ports: [8000]
files: {/data/opt/server.py: ../../directed/store/server.py, /data/opt/store.py: store.py}
knobs:
  write_buffer_size: [67108864, 65536]
  level0_file_num_compaction_trigger: [4, 2]
  max_manifest_file_size: [1073741824, 1024]
  compression: [kSnappyCompression, kNoCompression, kZSTD]
  wal_compression: [kNoCompression, kZSTD]
  recycle_log_file_num: [0, 2]
  enable_pipelined_write: [false, true]
  manual_wal_flush: [false, true]
  avoid_flush_during_recovery: [false, true]
  track_and_verify_wals_in_manifest: [false, true]
  enable_blob_files: [false, true]
  enable_blob_garbage_collection: [false, true]
changeable:
  [write_buffer_size, level0_file_num_compaction_trigger, max_manifest_file_size, compression, wal_compression,
   recycle_log_file_num, enable_pipelined_write, manual_wal_flush, avoid_flush_during_recovery,
   track_and_verify_wals_in_manifest, enable_blob_files, enable_blob_garbage_collection]
start:
  - exec /usr/bin/python3 -BS /data/opt/server.py {client_port} {data}
  - write_buffer_size={write_buffer_size}
  - level0_file_num_compaction_trigger={level0_file_num_compaction_trigger}
  - max_manifest_file_size={max_manifest_file_size}
  - compression={compression}
  - wal_compression={wal_compression}
  - recycle_log_file_num={recycle_log_file_num}
  - enable_pipelined_write={enable_pipelined_write}
  - manual_wal_flush={manual_wal_flush}
  - avoid_flush_during_recovery={avoid_flush_during_recovery}
  - track_and_verify_wals_in_manifest={track_and_verify_wals_in_manifest}
  - enable_blob_files={enable_blob_files}
  - enable_blob_garbage_collection={enable_blob_garbage_collection}
actions:
  flush: busybox wget -qO- http://127.0.0.1:{client_port}/act/flush
  compact: busybox wget -qO- http://127.0.0.1:{client_port}/act/compact
promises: [independent_workloads]
value_bytes_max: 1000000
protocol:
  name: http
  requests:
    register:
      read: {path: '/register/{key}', value: /value}
      write: {path: '/register/{key}', json: {value: '{value}'}}
      cas: {path: '/register/{key}', json: {value: '{value}', expected: '{expected}'}, mismatch: [412]}
    set:
      add: {path: '/set/{key}/{value}', json: {value: '{value}'}}
      read: {path: '/set/{key}/', value: /value}
