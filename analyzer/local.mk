# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-analyzer.a
libordeal_analyzer_a_SOURCES = \
	%D%/analyzer.h \
	%D%/cli/bundle-look.c %D%/cli/bundle-look.h \
	%D%/calls/calls-read.c \
	%D%/calls/calls.c %D%/calls/calls.h \
	%D%/check.c %D%/check.h \
	%D%/cli/cli.c \
	%D%/calls/column.c %D%/calls/column.h \
	%D%/findings.c \
	%D%/guess.c \
	%D%/judge-model.c %D%/judge-model.h \
	%D%/judge-result.c %D%/judge-result.h \
	%D%/judge-run.c \
	%D%/calls/keying.c %D%/calls/keying.h \
	%D%/own/command.c %D%/own/feed.c %D%/own/own.c %D%/own/own.h \
	%D%/own/program.c \
	%D%/promises.c %D%/promises.h \
	%D%/report.c %D%/report.h \
	%D%/run.c \
	%D%/cli/join.c %D%/cli/join.h \
	%D%/cli/runs.c %D%/cli/runs.h \
	%D%/cli/sources.c %D%/cli/sources.h \
	%D%/calls/unused.c %D%/calls/unused.h \
	%D%/calls/values.c %D%/calls/values.h \
	%D%/verdict.h
libordeal_analyzer_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	$(NETTLE_CFLAGS) $(ARCHIVE_CFLAGS)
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
ordeal_check_SOURCES = analyzer/cli/ordeal-check.c
ordeal_check_LDADD = $(ORDEAL_ANALYZER_LIBS)
