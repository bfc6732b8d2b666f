# SPDX-License-Identifier: Apache-2.0
name: nats
protocol: {deduplicate: true}
capabilities: [set, log]
