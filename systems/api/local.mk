# SPDX-License-Identifier: Apache-2.0
libordeal_systems_a_SOURCES += \
	%D%/api.h \
	%D%/call.c %D%/call.h \
	%D%/commands.c \
	%D%/declared.c \
	%D%/draw.c %D%/draw.h \
	%D%/grammar.c %D%/grammar.h \
	%D%/grpc.c \
	%D%/guess.c \
	%D%/json-schema.c %D%/json-schema.h \
	%D%/line.c \
	%D%/load.c \
	%D%/memory.c \
	%D%/mix.c \
	%D%/names.c %D%/names.h \
	%D%/openapi.c \
	%D%/scalars.c %D%/spell.c
