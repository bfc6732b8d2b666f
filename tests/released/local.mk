# SPDX-License-Identifier: Apache-2.0
# What releases promised and wrote, against this build.
TESTS += %D%/still-works %D%/user-files.sh
EXTRA_DIST += %D%/still-works %D%/59e6642 %D%/17d1fde \
	%D%/9d9eafcd %D%/stored.py %D%/user-files.sh
