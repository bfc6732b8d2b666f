# SPDX-License-Identifier: Apache-2.0
E2E_TESTS += %D%/replay.sh
NIGHTLY_E2E_TESTS += %D%/manual.sh %D%/own-system.sh
EXTRA_DIST += %D%/lib.sh
