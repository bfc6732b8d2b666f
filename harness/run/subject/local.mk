# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/episodes.c %D%/episodes.h \
	%D%/figures.c %D%/figures.h %D%/kinds.c %D%/kinds.h %D%/kinds-load.c \
	%D%/scope.c %D%/scope.h \
	%D%/sketch.c %D%/sketch.h %D%/subject-load.c %D%/subject.h \
	%D%/template.c %D%/template.h
