# SPDX-License-Identifier: Apache-2.0
# What MinIO does by design, as known findings (docs/FOUND.md). All are suspects.
- signature:
    - "client error: SlowDownRead"
    - "client error: SlowDownWrite"
    - "logged error: *Storage resources are insufficient for the *"
    - "logged error: Drive: * returned drive not found *"
  faults: [] # also in the first start
  link: https://github.com/minio/minio/blob/7aac2a2c5/cmd/api-errors.go#L2216-L2219
  note: the server reports quorum loss, because it cannot reach the drives of other nodes
- signature: "client error: XMinio*NotInitialized"
  faults: [] # also in the first start
  link: https://github.com/minio/minio/blob/7aac2a2c5/cmd/api-errors.go#L1329-L1343
  note: a server that is starting answers 503
- signature: "logged error: bucket metadata not initialized yet *"
  faults: [] # also in the first start
  link: https://github.com/minio/minio/pull/14994
  note: a handler that cannot read a bucket's versioning panics on purpose, and answers 500
