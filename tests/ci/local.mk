# SPDX-License-Identifier: Apache-2.0
# Tests of the check itself: it must fail when it should.
TESTS += %D%/check-fails.sh %D%/check-lists.sh %D%/packages.sh %D%/tidy-fails.sh
EXTRA_DIST += %D%/check-fails.sh %D%/check-lists.sh %D%/packages.sh \
	%D%/tidy-fails.sh %D%/unchecked
