# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/allocator-jsonl.c \
	%D%/allocdb.c \
	%D%/archive.c %D%/archive.h \
	%D%/edn.c \
	%D%/encoding.c %D%/encoding.h \
	%D%/format.h \
	%D%/formats.h \
	%D%/idempotency-key.c %D%/idempotency-key.h \
	%D%/input.c %D%/input.h \
	%D%/fressian.c %D%/fressian.h \
	%D%/jepsen-edn.c \
	%D%/jepsen-file.c \
	%D%/jepsen-json.c \
	%D%/jepsen-run.c %D%/jepsen-run.h \
	%D%/limit.c %D%/limit.h \
	%D%/limo.c \
	%D%/names.c %D%/names.h \
	%D%/token.c %D%/token.h \
	%D%/ordeal/export.c %D%/ordeal/export.h \
	%D%/ordeal/ordeal.c \
	%D%/ordeal/ordeal-jsonl.c \
	%D%/op-map.c %D%/op-map.h %D%/op-map-read.c %D%/op-map-sniff.c \
	%D%/parse.c %D%/parse.h \
	%D%/printed.c \
	%D%/porcupine-etcd.c \
	%D%/cobra.c \
	%D%/dbcop.c \
	%D%/plume.c \
	%D%/sessions.c %D%/sessions.h \
	%D%/porcupine-json.c \
	%D%/porcupine-kv.c \
	%D%/print.c %D%/print.h \
	%D%/columns.c \
	%D%/registry.c \
	%D%/unjudged.c %D%/unjudged.h \
	%D%/ordeal/typed.c %D%/ordeal/typed.h \
	%D%/values.c %D%/values.h \
	%D%/version.c %D%/version.h \
	%D%/words.c \
	%D%/ordeal/writer.c
libordeal_analyzer_a_CPPFLAGS += $(ZLIB_CFLAGS) $(ZSTD_CFLAGS)
ORDEAL_ANALYZER_LIBS += $(ZLIB_LIBS)
