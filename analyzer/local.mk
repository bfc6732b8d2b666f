# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-analyzer.a
libordeal_analyzer_a_SOURCES = \
	%D%/analyzer.h \
	%D%/anomaly.c %D%/anomaly.h \
	%D%/analysis.h %D%/checkers.h \
	%D%/result.c %D%/result.h %D%/result-file.c %D%/result-model.h \
	%D%/result-service.c %D%/result-service.h %D%/service-watch.h \
	%D%/bug-triggers.c %D%/bug-triggers.h \
	%D%/history-tool.h \
	%D%/obligations.c %D%/obligations.h \
	%D%/promises.c %D%/promises.h \
	%D%/properties.c %D%/properties.h \
	%D%/progress.h \
	%D%/rests.h %D%/rests/compare.c %D%/rests/judge.c \
	%D%/rests/diff.c %D%/rests/diff.h \
	%D%/rests/progress.h %D%/rests/record.c \
	%D%/verdict.h \
	%D%/calls/access.c %D%/calls/access.h \
	%D%/calls/calls.c %D%/calls/calls.h \
	%D%/calls/calls-read.c \
	%D%/calls/column.c %D%/calls/column.h \
	%D%/calls/decode.h \
	%D%/calls/echo.c %D%/calls/echo.h \
	%D%/calls/functions.h \
	%D%/calls/keying.c %D%/calls/keying.h \
	%D%/calls/model.c %D%/calls/model.h \
	%D%/calls/txn.c %D%/calls/txn.h \
	%D%/calls/txn-level.c %D%/calls/txn-level.h \
	%D%/calls/unused.c %D%/calls/unused.h \
	%D%/calls/versions.c %D%/calls/versions.h \
	%D%/imports/fencing.c \
	%D%/imports/import.c %D%/imports/import.h \
	%D%/imports/reservations.c \
	%D%/imports/retries.c \
	%D%/judge/claims.c %D%/judge/claims.h \
	%D%/judge/coverage.c \
	%D%/judge/doubts.c %D%/judge/doubts.h \
	%D%/judge/findings.c %D%/judge/findings.h \
	%D%/judge/pages.c %D%/judge/pages.h \
	%D%/judge/passes.c %D%/judge/passes.h \
	%D%/judge/excuses.c %D%/excuses.h \
	%D%/judge/recheck.c %D%/judge/recheck.h \
	%D%/judge/unset-keys.c %D%/unset-keys.h \
	%D%/judge/suspects.c %D%/judge/suspects.h \
	%D%/judge/guess.c \
	%D%/judge/judge-import.c %D%/judge/judge-import.h \
	%D%/judge/judge-model.c %D%/judge/judge-model.h \
	%D%/judge/judge-result.c %D%/judge/judge-result.h \
	%D%/judge/judge-run.c \
	%D%/judge/run.c \
	%D%/judge/workloads.c %D%/workloads.h \
	%D%/losses/balances.c %D%/losses/balances.h \
	%D%/losses/fault-spans.c %D%/losses/fault-spans.h \
	%D%/losses/losses.c %D%/losses/losses.h \
	%D%/losses/lost-sums.c \
	%D%/losses/lost-values.c \
	%D%/losses/run-calls.c %D%/losses/run-calls.h \
	%D%/losses/sums.c %D%/losses/sums.h \
	%D%/opportunities/count-calls.c \
	%D%/opportunities/count-reference.c \
	%D%/opportunities/count-table.c \
	%D%/opportunities/count-upgrade.c \
	%D%/opportunities/opportunities.c \
	%D%/opportunities/opportunities.h \
	%D%/opportunities/count-isolated.c %D%/opportunities/count-triggers.c \
	%D%/opportunities/risks.c \
	%D%/opportunities/risks.h \
	%D%/opportunities/scan-additions.c \
	%D%/opportunities/scan-rivals.c \
	%D%/opportunities/scan-versions.c \
	%D%/opportunities/scan.h \
	%D%/own/command.c \
	%D%/own/feed.c \
	%D%/own/own.c %D%/own/own.h \
	%D%/own/program.c
libordeal_analyzer_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(ARCHIVE_CFLAGS)
ORDEAL_ANALYZER_LIBS = libordeal-analyzer.a $(ORDEAL_BASE_LIBS) $(ARCHIVE_LIBS) -lm
include analyzer/table/local.mk
include analyzer/checkers/local.mk
include analyzer/formats/local.mk
include analyzer/models/local.mk
include analyzer/engines/local.mk
include analyzer/explain/local.mk
