#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs this scenario again with the same seed and options.  The seed fixes the
# fault plan and what clients ask; timing is the machine's, so a rare failure may
# take several runs.  ORDEAL names another program than the one on PATH; further
# options given to this script are passed on.
set -eu
exec "${ORDEAL:-ordeal}" run 'reservation_contention-control' --seed 12 \
    '--window' \
    '8000ms' \
    '--nodes' \
    '3' \
    '--clients' \
    '4' \
    '--rate' \
    '60' \
    '--provider' \
    'local' \
    '--bug' \
    'double-allocation' "$@"
