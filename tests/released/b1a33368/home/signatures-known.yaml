# SPDX-License-Identifier: Apache-2.0
- signature:
    - "linearizable: register, stale read"
    - "linearizable: register, lost write"
  link: https://example.org/issues/1
- {signature: "fatal_log: BUG: page # is torn", link: "https://example.org/issues/2", exact: true}
- {signature: "fatal_log: KeyError: 'metrics' at flush_metrics (server.py:#)", link: "https://example.org/issues/3"}
- {signature: "sdk_assertions: terms grow", link: "https://example.org/issues/4"}
- {signature: "test_command: tests/test_api.py::test_v2_transfer", link: "https://example.org/issues/5"}
