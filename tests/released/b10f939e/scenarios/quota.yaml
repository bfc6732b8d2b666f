# SPDX-License-Identifier: Apache-2.0
id: every-key-of-quota
workload: {name: quota, clients: 4, rate: 20, buckets: 4, limit: 60, refill: 6,
           amount_max: 12, tick_every: 3, tick_spacing_ms: 250,
           window_slots: 128, duplicate_percent: 8, weights: {debit: 2}}
nemesis: crash-restart
capture: true
