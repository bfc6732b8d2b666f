# SPDX-License-Identifier: Apache-2.0
# The templates of 'ordeal system new', and the recipes that run them from test suites.
TESTS += %D%/languages.sh %D%/recipes.sh
EXTRA_DIST += %D%/languages.sh %D%/recipes.sh %D%/go.sh docs/TEST-SUITES.md
# By night they run whole gates and a hunt, with several clusters at a time.
NIGHTLY_LANE_TESTS += %D%/languages.sh tests/integration/manual.sh
