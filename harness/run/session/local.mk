# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/aliases.c %D%/aliases.h %D%/manual.c %D%/manual.h \
	%D%/playback.c %D%/playback.h %D%/recorder.c %D%/recorder.h \
	%D%/saved.c %D%/saved.h %D%/wrong-reads.c %D%/wrong-reads.h \
	harness/scenario/steps.c harness/scenario/steps.h
