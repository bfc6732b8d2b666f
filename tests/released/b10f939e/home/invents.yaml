# SPDX-License-Identifier: Apache-2.0
name: ./faulty
env: {BUG: invent}
