# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-base.a
libordeal_base_a_SOURCES = \
	%D%/activity.c %D%/activity.h \
	%D%/arena.c %D%/arena.h \
	%D%/array.h \
	%D%/buf.c %D%/buf.h \
	%D%/cleanup.h \
	%D%/clock.c %D%/clock.h \
	%D%/clock-since.c %D%/clock-since.h \
	%D%/collections.c %D%/collections.h \
	%D%/compare.h \
	%D%/crc32c.c %D%/crc32c.h \
	%D%/diagnosis.c %D%/diagnosis.h \
	%D%/dial.c %D%/dial.h \
	%D%/digest.c %D%/digest.h %D%/digester.h \
	%D%/error.c %D%/error.h \
	%D%/faults/fault-log.c %D%/faults/fault-log.h \
	%D%/faults/fault-stage.c %D%/faults/fault-stage.h \
	%D%/faults/fault-timeline.c %D%/faults/fault-timeline.h \
	%D%/faults/fault-traits.c %D%/faults/fault-traits.h \
	%D%/file.c %D%/file.h \
	%D%/hash.h %D%/heap.h \
	%D%/history/format.c %D%/history-format.h \
	%D%/history/json.c \
	%D%/history/line.c \
	%D%/history/reader.c \
	%D%/history/writer.c \
	%D%/history.h \
	%D%/host/disk-usage.c %D%/host/disk-usage.h \
	%D%/host/host-load.c %D%/host/host-load.h \
	%D%/id128.c %D%/id128.h \
	%D%/json-get.h \
	%D%/keys/check.c %D%/keys/keys.c %D%/keys/keys.h %D%/keys/table.c \
	%D%/limits.h \
	%D%/log.c %D%/log.h \
	%D%/log-template.c %D%/log-template.h \
	%D%/map.c %D%/map.h \
	%D%/options.c %D%/options.h \
	%D%/orphans.c %D%/orphans.h \
	%D%/output.c %D%/output.h \
	%D%/own-processes.c %D%/own-processes.h \
	%D%/params.c %D%/params.h \
	%D%/program/remembers.c %D%/program/remembers.h \
	%D%/program/locks.h %D%/program/wrote.h \
	%D%/parse.c %D%/parse.h %D%/parse-json.c \
	%D%/paths.c %D%/paths.h \
	%D%/print.c %D%/print.h \
	%D%/host/proc-stat.c %D%/host/proc-stat.h \
	%D%/host/version.c %D%/host/version.h \
	%D%/process.c %D%/process.h \
	%D%/program/any-json.c %D%/program/any-json.h \
	%D%/program/downstream.c %D%/program/downstream.h \
	%D%/program/exchange.h \
	%D%/program/python.c %D%/program/python.h \
	%D%/program/talk.c %D%/program/talk.h \
	%D%/program/denials.c %D%/program/denials.h \
	%D%/text/quantity.c %D%/text/quantity.h \
	%D%/rng.c %D%/rng.h \
	%D%/secrets/description.c %D%/secrets/description.h \
	%D%/secrets/files.c %D%/secrets/list.c %D%/secrets/list.h %D%/secrets/parts.c \
	%D%/secrets/recognize.c %D%/secrets/recognize.h \
	%D%/secrets/references.c %D%/secrets/references.h \
	%D%/secrets/seal.c %D%/secrets/seal.h \
	%D%/secrets/spans.c %D%/secrets/urls.c %D%/secrets/values.c \
	%D%/self.c %D%/self.h \
	%D%/schema.c %D%/schema.h \
	%D%/signals.c %D%/signals.h \
	%D%/suggest.c %D%/suggest.h %D%/tally.h \
	%D%/text/drawing.c %D%/text/drawing.h \
	%D%/text/phrases.c %D%/text/phrases.h \
	%D%/text/quote.c %D%/text/quote.h \
	%D%/text/history-redact.c %D%/text/history-redact.h \
	%D%/text/json-redact.c %D%/text/json-redact.h \
	%D%/text/redact.c %D%/text/redact.h \
	%D%/text/terminal.c %D%/text/terminal.h %D%/text/utf8.h \
	%D%/text/word-set.c %D%/text/word-set.h \
	%D%/tree.c %D%/tree.h \
	%D%/value.c %D%/value.h \
	%D%/value-text.c %D%/value-text.h
libordeal_base_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(ZSTD_CFLAGS) \
	$(CRYPTO_CFLAGS) -DORDEAL_BINDIR='"$(bindir)"' \
	-DORDEAL_LIBEXECDIR='"$(pkglibexecdir)"' -DORDEAL_DATADIR='"$(pkgdatadir)"'
ORDEAL_BASE_LIBS = libordeal-base.a $(JANSSON_LIBS) $(ZSTD_LIBS) $(CRYPTO_LIBS)

# Only the programs that read YAML link libyaml.
noinst_LIBRARIES += libordeal-yaml.a
libordeal_yaml_a_SOURCES = %D%/yaml.c %D%/yaml.h %D%/text/yaml-write.c
libordeal_yaml_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(YAML_CFLAGS)
ORDEAL_YAML_LIBS = libordeal-yaml.a $(YAML_LIBS)

guessesdir = $(pkgdatadir)/base
dist_guesses_DATA = %D%/guesses.json %D%/words.json
callerdir = $(pkgdatadir)/base/program
dist_caller_DATA = %D%/program/caller.py

pkglibexec_PROGRAMS += ordeal-leash
ordeal_leash_SOURCES = %D%/program/leash.c %D%/program/talk.h
