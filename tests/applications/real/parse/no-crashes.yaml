# SPDX-License-Identifier: Apache-2.0
# What the route of one object does keep. "Duplicate request" can precede the first request's write,
# and a crash in between loses that write.
name: ./parse
promises: [eventual]
tolerates: [partition, pause, clock, network]
