# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-requests.a
libordeal_requests_a_SOURCES = \
	%D%/cookies.c %D%/cookies.h \
	%D%/engine.c %D%/engine.h %D%/engine-internal.h \
	%D%/follow.c \
	%D%/http.c \
	%D%/interpret.c \
	%D%/issued.c \
	%D%/login.c \
	%D%/mempool.c %D%/mempool.h \
	%D%/pattern.c %D%/pattern.h \
	%D%/perform.c \
	%D%/place.c \
	%D%/request.c %D%/request.h %D%/request-meaning.c \
	%D%/response.c %D%/response.h \
	%D%/serve.c \
	%D%/setup.c \
	%D%/shared.c \
	%D%/signs.c %D%/signs.h \
	%D%/slips.c %D%/slips.h %D%/slips-function.c %D%/slips-internal.h \
	%D%/steps.c \
	%D%/template.c %D%/template.h \
	%D%/text.c %D%/text.h \
	%D%/tls.c %D%/tls.h \
	%D%/transmit.c \
	%D%/transport.c %D%/transport.h \
	%D%/trouble.c %D%/trouble.h \
	%D%/url.c %D%/url.h \
	%D%/values.c %D%/values.h \
	%D%/whole.c \
	%D%/wire.c %D%/wire.h
libordeal_requests_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(CRYPTO_CFLAGS) \
	$(CURL_CFLAGS) $(NGHTTP2_CFLAGS) $(SSL_CFLAGS) $(PCRE2_CFLAGS) $(ZLIB_CFLAGS)
ORDEAL_REQUESTS_LIBS = libordeal-requests.a $(CURL_LIBS) $(NGHTTP2_LIBS) $(SSL_LIBS) \
	$(PCRE2_LIBS) $(ZLIB_LIBS)

pkglibexec_PROGRAMS += ordeal-requests
ordeal_requests_SOURCES = %D%/main.c
ordeal_requests_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
ordeal_requests_LDADD = $(ORDEAL_REQUESTS_LIBS) $(ORDEAL_BASE_LIBS)
