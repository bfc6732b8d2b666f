# SPDX-License-Identifier: Apache-2.0
# In each run a thread dies, which known-findings.yaml accepts. Writes are lost, too.
name: ./faulty
env: {BUG: exception lose}
capabilities: [register, unique_ids]
