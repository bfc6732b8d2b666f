# SPDX-License-Identifier: Apache-2.0
# What releases wrote, and what the last one documented, against this build.
EXTRA_DIST += %D%/59e6642 %D%/17d1fde %D%/9d9eafcd %D%/b1a33368 %D%/556d7cbc \
	%D%/d3447020 %D%/680be5f4 %D%/b10f939e %D%/stored.py
