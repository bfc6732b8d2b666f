# SPDX-License-Identifier: Apache-2.0
libordeal_requests_a_SOURCES += \
	%D%/call.c %D%/call.h \
	%D%/channel.c %D%/channel.h \
	%D%/codec.h %D%/decode.c %D%/encode.c \
	%D%/declaration.c %D%/declaration.h \
	%D%/describe.c %D%/describe.h \
	%D%/descriptors.c %D%/descriptors.h %D%/standard-types.c \
	%D%/grpc.c \
	%D%/records.c %D%/records.h \
	%D%/schemas.h %D%/schema-files.c %D%/schema-reflection.c \
	base/grpc-status.h
