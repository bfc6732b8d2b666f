# SPDX-License-Identifier: Apache-2.0
id: release-gate
description: >-
  The nightly with full windows: each family without faults, and for half an
  hour under each of its faults. Then the canaries.
release: true
include: nightly
runs: []
