# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/benches.c %D%/benches.h \
	%D%/bisect.c %D%/bisect.h %D%/report.c %D%/report.h \
	%D%/repository.c %D%/repository.h %D%/search.c %D%/search.h \
	%D%/source-load.c %D%/state-file.c %D%/state.h \
	%D%/worktree.c %D%/worktree.h
