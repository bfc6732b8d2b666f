# SPDX-License-Identifier: Apache-2.0
- signature: "fatal_log: KeyError: 'metrics'*"
  link: https://example.org/issues/1
  expires: 2999-12-31
  note: a thread dies, and nobody needs it
