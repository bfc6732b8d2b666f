#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Every history with a known verdict: judged right. By night also: the core alone
# invalid again, the certificate accepted by ordeal-verify.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need corpora
"$ORDEAL_SRCDIR/tests/corpora/check-corpora" --tap ${ORDEAL_NIGHTLY:+--evidence} \
    "${ORDEAL_SHARED:-$ORDEAL_SRCDIR/../shared}/corpora"
