# SPDX-License-Identifier: Apache-2.0
id: every-key-of-pool_holds
workload: {name: pool_holds, pools: 3, total: 240, quantity_max: 24,
           deadline_max: 16, tick_every: 3, tick_spacing_ms: 250,
           window_slots: 128, duplicate_percent: 8}
nemesis: power-cut
capture: nodes
