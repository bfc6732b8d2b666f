# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/collect.c %D%/collect.h \
	%D%/commit.c %D%/commit.h \
	%D%/earlier.c \
	%D%/leftovers.c %D%/leftovers.h \
	%D%/next-steps.c %D%/next-steps.h \
	%D%/open-findings.c %D%/open-findings.h \
	%D%/recipe.c %D%/recipe.h \
	%D%/retests.c %D%/retests.h \
	%D%/sample.c %D%/sample.h \
	%D%/tracker.c %D%/tracker.h
