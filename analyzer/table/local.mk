# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/call-events.c %D%/call-events.h \
	%D%/decode-allocations.c \
	%D%/decode-engines.c \
	%D%/decode-registers.c \
	%D%/decode.c \
	%D%/disturbances.c %D%/disturbances.h %D%/reaches.c \
	%D%/errors.c %D%/errors.h \
	%D%/jobs.c %D%/jobs.h \
	%D%/load.c %D%/load.h \
	%D%/notes.c %D%/notes.h \
	%D%/outline.c %D%/outline.h \
	%D%/pauses.c %D%/pauses.h \
	%D%/results.c %D%/results.h \
	%D%/recall.c %D%/recall.h \
	%D%/service.c %D%/service.h \
	%D%/service-calm.c %D%/service-jobs.c %D%/service-replies.c \
	%D%/service-longest.c \
	%D%/service-stalls.c %D%/service-summary.c %D%/service-watch.c \
	%D%/tokens.c %D%/tokens.h \
	%D%/table.c %D%/table.h
