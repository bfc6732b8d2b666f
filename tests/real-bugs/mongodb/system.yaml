# SPDX-License-Identifier: Apache-2.0
# The shipped replica set, with knobs that keep majority writes durable.
name: mongodb
recovery_s: 45
knobs:
  syncdelay: [60, 5, 1]
  journalCommitInterval: [100, 500, 1]
  wiredTigerJournalCompressor: [snappy, none, zstd]
  wiredTigerCollectionBlockCompressor: [snappy, none, zstd]
  wiredTigerIndexPrefixCompression: [true, false]
  networkMessageCompressors: [snappy, disabled, zstd]
  oplogSize: [990, 200]
  replWriterThreadCount: [16, 1]
  replBatchLimitOperations: [5000, 2]
  oplogBatchDelayMillis: [0, 20]
  oplogFetcherUsesExhaust: [true, false]
  minSnapshotHistoryWindowInSeconds: [300, 1]
# A journal needs a clean shutdown before its compressor changes, and an oplog keeps its size.
changeable:
  [syncdelay, journalCommitInterval, wiredTigerCollectionBlockCompressor, wiredTigerIndexPrefixCompression,
   networkMessageCompressors, replWriterThreadCount, replBatchLimitOperations, oplogBatchDelayMillis,
   oplogFetcherUsesExhaust, minSnapshotHistoryWindowInSeconds]
start:
  - exec mongod --dbpath {data} --port 27017 --bind_ip_all --replSet {cluster} --wiredTigerCacheSizeGB 0.25
  - --slowms 60000 --setParameter diagnosticDataCollectionEnabled=false
  - --syncdelay={syncdelay}
  - --journalCommitInterval={journalCommitInterval}
  - --wiredTigerJournalCompressor={wiredTigerJournalCompressor}
  - --wiredTigerCollectionBlockCompressor={wiredTigerCollectionBlockCompressor}
  - --wiredTigerIndexPrefixCompression={wiredTigerIndexPrefixCompression}
  - --networkMessageCompressors={networkMessageCompressors}
  - --oplogSize={oplogSize}
  - --setParameter replWriterThreadCount={replWriterThreadCount}
  - --setParameter replBatchLimitOperations={replBatchLimitOperations}
  - --setParameter oplogBatchDelayMillis={oplogBatchDelayMillis}
  - --setParameter oplogFetcherUsesExhaust={oplogFetcherUsesExhaust}
  - --setParameter minSnapshotHistoryWindowInSeconds={minSnapshotHistoryWindowInSeconds}
