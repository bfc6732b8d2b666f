# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-artifacts.a
libordeal_artifacts_a_SOURCES = \
	%D%/bundle.c %D%/bundle.h \
	%D%/functions.c %D%/functions.h \
	%D%/diagnosis/blame.c \
	%D%/diagnosis/diagnosis.c %D%/diagnosis/diagnosis.h \
	%D%/diagnosis/exchange.c %D%/diagnosis/inquiry.h \
	%D%/diagnosis/losses.c \
	%D%/diagnosis/lost-positions.c \
	%D%/diagnosis/names.c \
	%D%/diagnosis/jobs.c \
	%D%/diagnosis/retries.c %D%/diagnosis/witness.c \
	%D%/doc/doc.c %D%/doc/doc.h %D%/doc/writer.h \
	%D%/doc/html.c %D%/doc/markdown.c %D%/doc/text.c \
	%D%/faults.c %D%/faults.h \
	%D%/hunt/pair-report.c %D%/hunt/pair-table.c %D%/hunt/pair-table.h \
	%D%/hunt/pictures.c %D%/hunt/pictures.h \
	%D%/hunt/report.c %D%/hunt/report.h %D%/hunt/text.c \
	%D%/issue/archive.c %D%/issue/issue.h %D%/issue/markdown.c \
	%D%/junit.c %D%/junit.h %D%/junit-run.c \
	%D%/log-trim.c %D%/log-trim.h \
	%D%/manifest.c %D%/manifest.h %D%/manifest-load.c \
	%D%/page/cycle.c \
	%D%/page/excerpt.c \
	%D%/page/fault-moments.c \
	%D%/page/figures.c %D%/page/figures.h \
	%D%/page/history.c \
	%D%/page/html.c %D%/page/html.h \
	%D%/page/ladder.c %D%/page/ladder.h \
	%D%/page/logs.c \
	%D%/page/page.c %D%/page/page.h \
	%D%/page/plots.c \
	%D%/page/resources.c %D%/page/resources.h \
	%D%/page/service.c \
	%D%/page/story.c \
	%D%/page/timeline.c %D%/page/timeline.h \
	%D%/page/violation.c \
	%D%/report.c %D%/report.h \
	%D%/repro.c \
	%D%/run/details.c %D%/run/next.c %D%/run/run-doc.c %D%/run/run-doc.h \
	%D%/run/sections.h %D%/run/verdict.c \
	%D%/git-files.c %D%/git-files.h %D%/outbound.c %D%/outbound.h \
	%D%/scrub.c %D%/scrub.h \
	%D%/glance.c %D%/glance.h \
	%D%/held.c %D%/held.h \
	%D%/outage-table.c %D%/outage-table.h \
	%D%/phases.c %D%/phases.h \
	%D%/caveats.c %D%/caveats.h \
	%D%/suspects.c %D%/suspects.h \
	%D%/state-record.c %D%/state-record.h \
	%D%/status.c %D%/status.h \
	%D%/tracked/text.c \
	%D%/tracked/tracked.c %D%/tracked/tracked.h \
	%D%/trial-bundle.c %D%/trial-bundle.h \
	%D%/unmet.c %D%/unmet.h \
	%D%/untested.c %D%/untested.h \
	%D%/watch.c %D%/watch.h
libordeal_artifacts_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	$(CRYPTO_CFLAGS)
ORDEAL_ARTIFACTS_LIBS = libordeal-artifacts.a $(ORDEAL_FUNCTIONS_LIBS) \
	$(ORDEAL_ANALYZER_LIBS)

# What the report's page brings along, as strings.
PAGE_PARTS = %D%/page/page.css %D%/page/page.js %D%/page/timeline.js \
	%D%/page/resources.js %D%/page/commands.js %D%/page/history.js \
	%D%/page/overview.js %D%/page/run.js \
	%D%/page/cycle.js %D%/page/uPlot.iife.js %D%/page/uPlot.min.css
EXTRA_DIST += $(PAGE_PARTS) %D%/page/uPlot.LICENSE
