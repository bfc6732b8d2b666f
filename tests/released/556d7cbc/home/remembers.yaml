# SPDX-License-Identifier: Apache-2.0
# The server deduplicates for an hour.
name: ./web
env: {KEYS: all}
remembers: {for: 1h, requests: 100000}
