# SPDX-License-Identifier: Apache-2.0
# What is written for machines has the shape that docs/schemas/ says.

noinst_PROGRAMS += write-schema
write_schema_SOURCES = %D%/write-schema.c
write_schema_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
write_schema_LDADD = $(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS)

noinst_PROGRAMS += provider-faults
provider_faults_SOURCES = %D%/provider-faults.c
provider_faults_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
provider_faults_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_PROVIDER_LIBS) \
	$(ORDEAL_ANALYZER_LIBS)

noinst_PROGRAMS += write-parameters
write_parameters_SOURCES = %D%/write-parameters.c
write_parameters_CPPFLAGS = $(provider_faults_CPPFLAGS)
write_parameters_LDADD = $(provider_faults_LDADD)

.PHONY: schema
schema: all
	./write-schema >system.json.new && mv system.json.new $(srcdir)/docs/schemas/system.json
	$(srcdir)/docs/write-tables .
