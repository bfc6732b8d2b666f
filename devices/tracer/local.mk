# SPDX-License-Identifier: Apache-2.0
# The tracer is part of the supervisor and of ordeal-harm.
TRACER = \
	%D%/breakpoints.c \
	%D%/client.c \
	%D%/clock.c \
	%D%/executable.c %D%/executable.h \
	%D%/go-table.c \
	%D%/holds.c \
	%D%/internal.h \
	%D%/main.c \
	%D%/stalls.c \
	%D%/threads.c \
	%D%/tracer.h

# What the driver knows of functions.
noinst_LIBRARIES += libordeal-functions.a
libordeal_functions_a_SOURCES = \
	%D%/executable.c \
	%D%/go-table.c \
	%D%/origins.c \
	%D%/record.c %D%/record.h \
	%D%/table.c %D%/table.h \
	%D%/table-file.c \
	%D%/unlocks.c
libordeal_functions_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(DW_CFLAGS)
ORDEAL_FUNCTIONS_LIBS = libordeal-functions.a $(DW_LIBS)
