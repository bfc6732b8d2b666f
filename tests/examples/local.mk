# SPDX-License-Identifier: Apache-2.0
# The templates of 'ordeal system new', and the recipes that run them from test suites.
EXTRA_DIST += %D%/go.sh tests/lib/main-job.sh
