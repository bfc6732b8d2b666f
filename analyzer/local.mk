# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-analyzer.a
libordeal_analyzer_a_SOURCES = \
	%D%/analyzer.h \
	%D%/bundle-look.c %D%/bundle-look.h \
	%D%/calls-read.c \
	%D%/calls.c %D%/calls.h \
	%D%/check.c %D%/check.h \
	%D%/cli.c \
	%D%/column.c %D%/column.h \
	%D%/guess.c \
	%D%/judge-model.c %D%/judge-model.h \
	%D%/judge-result.c %D%/judge-result.h \
	%D%/keying.c %D%/keying.h \
	%D%/map.c %D%/map.h \
	%D%/promises.c %D%/promises.h \
	%D%/report.c %D%/report.h \
	%D%/run.c \
	%D%/sources.c %D%/sources.h \
	%D%/unused.c %D%/unused.h \
	%D%/values.c %D%/values.h \
	%D%/verdict.h
libordeal_analyzer_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	$(NETTLE_CFLAGS)
ORDEAL_ANALYZER_LIBS = libordeal-analyzer.a $(ORDEAL_ARTIFACTS_LIBS) \
	$(ORDEAL_BASE_LIBS)
EXTRA_DIST += docs/CHECKERS.md docs/dev/ENGINES.md \
	docs/MODELS.md docs/TRANSACTIONS.md
include analyzer/table/local.mk
include analyzer/checkers/local.mk
include analyzer/formats/local.mk
include analyzer/models/local.mk
include analyzer/engines/local.mk
include analyzer/explain/local.mk

# 'ordeal check' alone, for people who only judge.
bin_PROGRAMS += ordeal-check
ordeal_check_SOURCES = analyzer/ordeal-check.c
ordeal_check_LDADD = $(ORDEAL_ANALYZER_LIBS)
