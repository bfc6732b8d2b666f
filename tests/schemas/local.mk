# SPDX-License-Identifier: Apache-2.0
# What is written for machines has the shape that docs/schemas/ says.
EXTRA_DIST += docs/schemas/analysis.json docs/schemas/gate.json \
	docs/schemas/hunt.json docs/schemas/ledger.json docs/schemas/manifest.json \
	docs/schemas/output.json

noinst_PROGRAMS += write-schema
write_schema_SOURCES = %D%/write-schema.c
write_schema_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
write_schema_LDADD = $(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS)

.PHONY: schema
schema: write-schema$(EXEEXT)
	./write-schema >system.json.new && mv system.json.new $(srcdir)/docs/schemas/system.json
