# SPDX-License-Identifier: Apache-2.0
# The server deduplicates, and the file states no window.
name: ./web
env: {KEYS: all}
promises: [remembers]
