# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/derive.c %D%/derive.h \
	%D%/findings.c %D%/findings.h \
	%D%/import.c \
	%D%/long-outages.c %D%/long-outages.h \
	%D%/matrix.h \
	%D%/matrix-load.c \
	%D%/promises.c %D%/promises.h \
	%D%/providers/list.c %D%/providers/list.h \
	%D%/providers/subjects.c %D%/providers/subjects.h \
	%D%/reboots.c %D%/reboots.h \
	%D%/results.c %D%/results.h \
	%D%/row.c %D%/row.h \
	%D%/row-load.c \
	%D%/row-order.c %D%/row-order.h \
	%D%/saved-rows.c %D%/saved-rows.h \
	%D%/sharing.c %D%/sharing.h \
	%D%/state.c %D%/state.h \
	%D%/state-file.c
