#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs this scenario again with the same seed and options.  The seed fixes the
# fault plan and what clients ask; timing is the machine's, so a rare failure may
# take several runs.  ORDEAL names another program than the one on PATH; further
# options given to this script are passed on.
set -eu
exec "${ORDEAL:-ordeal}" run 'register-node-crash' --seed 13 \
    '--window' \
    '10000ms' \
    '--nodes' \
    '3' \
    '--clients' \
    '3' \
    '--rate' \
    '20' \
    '--system' \
    '/srv/ordeal/kv' \
    '--provider' \
    'local' "$@"
