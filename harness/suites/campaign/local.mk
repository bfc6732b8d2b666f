# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/calibration.c %D%/calibration.h \
	%D%/calibration-file.c \
	%D%/live.c %D%/live.h \
	%D%/part.c %D%/part.h \
	%D%/part-file.c \
	%D%/roles.c %D%/roles.h
