# SPDX-License-Identifier: Apache-2.0
id: express-race
description: Two concurrent requests with one key both find no record, and both run (docs/FOUND.md).
system: ./express-idempotency
workload: {name: unique_ids, clients: 3, rate: 30, duplicate_percent: 50}
window: 5s
expect: duplicate_execution
