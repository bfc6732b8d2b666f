#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs this scenario again with the same seed and options.  The seed fixes the
# fault plan and what clients ask; timing is the machine's, so a rare failure may
# take several runs.  ORDEAL names another program than the one on PATH; further
# options given to this script are passed on.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
exec "${ORDEAL:-ordeal}" run "$here/scenario.yaml" --seed 69668770503791 \
    '--window' \
    '3000ms' \
    '--nodes' \
    '1' \
    '--clients' \
    '1' \
    '--rate' \
    '40' "$@"
