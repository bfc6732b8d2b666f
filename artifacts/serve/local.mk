# SPDX-License-Identifier: Apache-2.0
# Apart from the other artifacts: ordeal-check needs none of these libraries.
noinst_LIBRARIES += libordeal-serve.a
libordeal_serve_a_SOURCES = \
	%D%/campaigns.c \
	%D%/detail.c \
	%D%/files.c %D%/files.h \
	%D%/index.c %D%/index.h \
	%D%/index-row.c %D%/index-row.h \
	%D%/list.c \
	%D%/live.c \
	%D%/overview.c \
	%D%/plain-runs.c %D%/plain-runs.h \
	%D%/series.c %D%/series.h \
	%D%/prune.c %D%/prune.h \
	%D%/serve.c %D%/serve.h \
	%D%/trends.c \
	%D%/view.c %D%/view.h
libordeal_serve_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(CRYPTO_CFLAGS) \
	$(MHD_CFLAGS) $(SQLITE_CFLAGS) $(ARCHIVE_CFLAGS)
ORDEAL_SERVE_LIBS = libordeal-serve.a $(ORDEAL_ARTIFACTS_LIBS) \
	$(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS) \
	$(MHD_LIBS) $(SQLITE_LIBS) $(ARCHIVE_LIBS)

INDEX_SQL = %D%/index-tables.sql %D%/index-add.sql \
	%D%/index-unfinished.sql %D%/index-campaign.sql %D%/index-attempts.sql \
	%D%/index-mark.sql
EXTRA_DIST += %D%/serve.css %D%/serve.js $(INDEX_SQL)
