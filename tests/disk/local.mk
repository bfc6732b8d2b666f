# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/coherence.py %D%/ext4.txt %D%/hold-listener.py %D%/store.py

check_PROGRAMS += disk-player test-ext4
disk_player_SOURCES = %D%/player.c %D%/sequence.h
disk_player_CFLAGS = $(GUEST_COMPILE)
disk_player_LDFLAGS = $(GUEST_LINK)
test_ext4_SOURCES = %D%/test-ext4.c %D%/sequence.c %D%/sequence.h \
	devices/datafs/remake.c $(DATAFS_TREE_SOURCES)
test_ext4_LDADD = $(ORDEAL_PROVIDER_LIBS) $(ORDEAL_IMAGE_LIBS)
EXTRA_test_ext4_DEPENDENCIES = disk-player ordeal-datafs ordeal-ns-port \
	$(platter_PROGRAMS) vm-images/ordeal-node vm-images/ordeal-svc

check_PROGRAMS += test-disk-log
test_disk_log_SOURCES = %D%/test-disk-log.c devices/datafs/remake.c \
	$(DATAFS_TREE_SOURCES)
test_disk_log_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS)

check_PROGRAMS += test-disk-cuts
test_disk_cuts_SOURCES = %D%/test-disk-cuts.c $(DATAFS_TREE_SOURCES)
test_disk_cuts_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS)

# The platter with a real nbdkit: skips without one.
if WITH_NBDKIT
if WITH_NBD
check_PROGRAMS += test-platter
endif
endif
test_platter_SOURCES = %D%/test-platter.c tests/lib/platter-fixture.h
test_platter_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
test_platter_LDADD = $(ORDEAL_PLATTER_LIBS) $(NBD_LIBS)
EXTRA_test_platter_DEPENDENCIES = ordeal-platter.so
