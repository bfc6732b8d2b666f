# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-provider.a
libordeal_provider_a_SOURCES = \
	%D%/accelerator.c %D%/accelerator.h \
	%D%/host-limits.c %D%/host-limits.h \
	%D%/addresses.c %D%/addresses.h \
	%D%/client-hosts.c %D%/client-hosts.h \
	%D%/cluster.c %D%/cluster.h \
	%D%/domain-xml.c %D%/domain-xml.h \
	%D%/forwards.c %D%/forwards.h \
	%D%/guest-files.c %D%/guest-files.h \
	%D%/libvirt-host.c %D%/libvirt-host.h \
	%D%/local.c \
	%D%/local-node.c %D%/local-node.h \
	%D%/machine.c %D%/machine.h \
	%D%/standstill.c %D%/standstill.h \
	%D%/node-program.c \
	%D%/node-size.c \
	%D%/provider.c %D%/provider.h \
	%D%/registry.c \
	%D%/reset.c \
	%D%/runtime-dir.c %D%/runtime-dir.h \
	%D%/runtime-lock.c %D%/runtime-lock.h \
	%D%/saved-cache.c %D%/saved-cache.h \
	%D%/shared-disk.c %D%/shared-disk.h \
	%D%/ssh/create.c \
	%D%/ssh/host.c %D%/ssh/host.h \
	%D%/ssh/link.c %D%/ssh/link.h \
	%D%/ssh/power.c \
	%D%/ssh/provider.c %D%/ssh/provider.h \
	%D%/ssh/remote.c \
	%D%/ssh/settings.c %D%/ssh/settings.h \
	%D%/supervise.c %D%/supervise.h
if WITH_LIBVIRT
libordeal_provider_a_SOURCES += %D%/libvirt.c \
	%D%/libvirt-connection.c %D%/libvirt-connection.h \
	%D%/libvirt-machine.c %D%/libvirt-machine.h \
	%D%/saved-guest.c %D%/saved-guest.h
else
libordeal_provider_a_SOURCES += %D%/libvirt-absent.c
endif
# configure chooses its members, whose objects may be older than the archive.
EXTRA_libordeal_provider_a_DEPENDENCIES = config.status
libordeal_provider_a_CPPFLAGS = $(AM_CPPFLAGS) $(LIBVIRT_CFLAGS) \
	$(JANSSON_CFLAGS) -DORDEAL_LIBEXECDIR='"$(pkglibexecdir)"' \
	-DORDEAL_PKGLIBDIR='"$(pkglibdir)"'
# The provider kubevirt is a library of its own, and the two need each other.
ORDEAL_PROVIDER_LIBS = libordeal-provider.a libordeal-kubevirt.a \
	libordeal-provider.a libordeal-image.a \
	libordeal-datafs.a libordeal-platter.a libordeal-fabric.a \
	libordeal-remote.a $(LIBVIRT_LIBS) $(SSH2_LIBS) \
	$(ARCHIVE_LIBS) $(ORDEAL_KUBE_LIBS)
