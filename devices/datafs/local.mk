# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-datafs.a
libordeal_datafs_a_SOURCES = \
	%D%/blocks.c %D%/blocks.h \
	%D%/board.c %D%/board.h \
	%D%/copy.c %D%/copy.h \
	%D%/coverage.c %D%/coverage.h \
	%D%/datafs.c %D%/datafs.h \
	%D%/disk-log.c %D%/disk-log.h \
	%D%/disk-model.h \
	%D%/operation.c %D%/operation.h \
	%D%/ranges.c %D%/ranges.h \
	%D%/wire.h
libordeal_datafs_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	-DORDEAL_PKGLIBDIR='"$(pkglibdir)"'

DATAFS_TREE_SOURCES = \
	%D%/changes.h %D%/commit.c %D%/contents.c %D%/cut.c %D%/mtime.c \
	%D%/stable-file.c %D%/stable-file.h %D%/tree.c %D%/tree.h \
	%D%/undo.c %D%/writeback.c
pkglibexec_PROGRAMS += ordeal-datafs
ordeal_datafs_SOURCES = \
	%D%/intercept.c %D%/intercept.h \
	%D%/mount.c %D%/mount.h \
	%D%/remake.c %D%/remake.h \
	%D%/requests.c %D%/requests.h \
	%D%/serve.c \
	%D%/wire.h \
	$(DATAFS_TREE_SOURCES)
ordeal_datafs_CPPFLAGS = $(AM_CPPFLAGS) $(FUSE_CFLAGS) $(JANSSON_CFLAGS)
ordeal_datafs_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS) $(FUSE_LIBS)
