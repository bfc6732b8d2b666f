# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/life-view.c \
	%D%/life.c \
	%D%/life.h \
	%D%/lineage.c \
	%D%/lineage.h \
	%D%/night.c \
	%D%/night.h \
	%D%/retest.c \
	%D%/retest.h \
	%D%/scenarios.c \
	%D%/scenarios.h \
	%D%/store.c \
	%D%/store.h
