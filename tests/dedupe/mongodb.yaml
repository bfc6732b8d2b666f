# SPDX-License-Identifier: Apache-2.0
name: mongodb
binary: ./mongodb/release
protocol: {deduplicate: true}
