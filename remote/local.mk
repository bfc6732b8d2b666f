# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-remote.a
libordeal_remote_a_SOURCES = \
	%D%/batch.c %D%/batch.h \
	%D%/copy.c %D%/copy.h \
	%D%/keys.c %D%/keys.h \
	%D%/local.c %D%/local.h %D%/local-direct.c \
	%D%/mux.c %D%/mux.h \
	%D%/remote.c %D%/remote.h \
	%D%/ssh.c %D%/ssh-forward.c %D%/ssh-forward.h %D%/ssh-session.h
libordeal_remote_a_CPPFLAGS = $(AM_CPPFLAGS) $(SSH2_CFLAGS) $(CRYPTO_CFLAGS) \
	$(JANSSON_CFLAGS)
ORDEAL_REMOTE_LIBS = libordeal-remote.a $(SSH2_LIBS) $(ORDEAL_BASE_LIBS)
