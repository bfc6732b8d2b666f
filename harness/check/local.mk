# SPDX-License-Identifier: Apache-2.0
# 'ordeal check' and 'ordeal history' need only the analyzer and bundles.
noinst_LIBRARIES += libordeal-check.a
libordeal_check_a_SOURCES = \
	%D%/bundle-look.c %D%/bundle-look.h \
	%D%/cli.c \
	%D%/history-tool.c \
	%D%/join.c %D%/join.h \
	%D%/progress-line.c %D%/progress-line.h \
	%D%/rewrite.c \
	%D%/runs.c %D%/runs.h \
	%D%/sources.c %D%/sources.h
libordeal_check_a_CPPFLAGS = $(libordeal_analyzer_a_CPPFLAGS)
ORDEAL_CHECK_LIBS = libordeal-check.a $(ORDEAL_ARTIFACTS_LIBS)

# 'ordeal check' alone, for people who only judge.
bin_PROGRAMS += ordeal-check
ordeal_check_SOURCES = %D%/ordeal-check.c
ordeal_check_LDADD = $(ORDEAL_CHECK_LIBS)
