# SPDX-License-Identifier: Apache-2.0
# Kills between commit and reply, for systems that deduplicate (docs/RETRIES.md).
# A request may commit in several steps, so the kills follow different calls.
# Local nodes show file operations, and the disk server shows flushes. The last
# entry needs neither.
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {file: '*', operation: fsync, when: after, during: serving, limit: 12}]}
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 30}, {file: '*', operation: fsync, when: after, during: serving, nth: 2, limit: 6}]}
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 40}, {file: '*', operation: write, when: after, during: serving, limit: 6}]}
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 10}, {disk: flush, node: event, limit: 12}]}
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 25}, {disk: flush, node: event, nth: 3, limit: 6}]}
- {fault: kill, target: event, duration: 10ms, optional: true, on: [{event: ok, nth: 50}, {event: invoke, limit: 8}]}
