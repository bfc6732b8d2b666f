#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The functions that a run without faults never reaches.
set -u
# shellcheck source=tests/functions/lib.sh
. "${ORDEAL_SRCDIR:?}/tests/functions/lib.sh"

gcc -g -pthread -o ids/server ids/server.c || bail_out 'the server does not compile'
check 'a traced server passes' run 3s ''
check 'two of its functions never ran' listed never export_all recover
check 'LCOV has their file' grep -x "SF:$(pwd -P)/ids/server.c" record/lcov.info
check 'and says which ran' [ "$(grep ^FNDA: record/lcov.info | xargs)" = \
    'FNDA:1,read_ms FNDA:1,watch_clock FNDA:1,next_id FNDA:0,recover FNDA:0,export_all FNDA:1,serve FNDA:1,main' ]
check 'nothing is left' nothing_left
done_testing
