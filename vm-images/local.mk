# SPDX-License-Identifier: Apache-2.0
# The guest's programs are static, and free of sanitizers and of the paths of
# this build: the same sources give the same image in any directory.
GUEST_COMPILE = $(AM_CFLAGS) -fno-sanitize=all \
	-ffile-prefix-map=$(top_srcdir)/=
GUEST_LINK = -static -s -Wl,--build-id=none
GUEST_BASE = \
	base/arena.c base/buf.c base/clock.c \
	base/error.c base/file.c base/host/proc-stat.c
SUPERVISOR = \
	$(TRACER) \
	%D%/crash-watch.c %D%/crash-watch.h \
	%D%/exit-status.c %D%/exit-status.h \
	%D%/process-roles.c %D%/process-roles.h \
	%D%/process-sockets.c %D%/process-sockets.h \
	%D%/process-tree.c %D%/process-tree.h \
	%D%/service-output.c %D%/service-output.h \
	%D%/shim.c %D%/shim.h \
	%D%/supervisor.c %D%/supervisor.h

pkglibexec_PROGRAMS += %D%/ordeal-init %D%/ordeal-svc %D%/ordeal-node \
	%D%/ordeal-guest %D%/ordeal-host %D%/ordeal-replay-agent
%C%_ordeal_init_SOURCES = \
	%D%/guest-config.c %D%/guest-config.h \
	%D%/init.c %D%/init.h \
	%D%/init-disk.c \
	%D%/init-modules.c \
	%D%/init-network.c \
	%D%/init-process.c \
	%D%/init-renew.c \
	%D%/init-restore.c %D%/restore-wire.h \
	%D%/init-root.c \
	$(SUPERVISOR) \
	%D%/svc-wire.h \
	$(GUEST_BASE)
%C%_ordeal_init_CFLAGS = $(GUEST_COMPILE)
%C%_ordeal_init_LDFLAGS = $(GUEST_LINK)
%C%_ordeal_svc_SOURCES = \
	%D%/svc.c %D%/svc-wire.c %D%/svc-wire.h \
	base/error.c
%C%_ordeal_svc_CFLAGS = $(GUEST_COMPILE)
%C%_ordeal_svc_LDFLAGS = $(GUEST_LINK)

# What runs in guests, for those of another architecture than this host's, by
# Clang: 'make guests-arm64' (vm-images/README.md).  Debian's cross GCC is too
# old for C23, and only supplies the linker and the libraries.
GUEST_CC_amd64 = clang-22 --target=x86_64-linux-gnu
GUEST_CC_arm64 = clang-22 --target=aarch64-linux-gnu
GUESTS_AMD64 = %D%/amd64/ordeal-init %D%/amd64/ordeal-svc \
	%D%/amd64/ordeal-guest %D%/amd64/ordeal-host %D%/amd64/ordeal-harm
GUESTS_ARM64 = $(GUESTS_AMD64:%D%/amd64/%=%D%/arm64/%)
%D%/amd64/ordeal-init %D%/arm64/ordeal-init: $(%C%_ordeal_init_SOURCES)
%D%/amd64/ordeal-svc %D%/arm64/ordeal-svc: $(%C%_ordeal_svc_SOURCES)
%D%/amd64/ordeal-guest %D%/arm64/ordeal-guest: $(%C%_ordeal_guest_SOURCES)
%D%/amd64/ordeal-host %D%/arm64/ordeal-host: $(%C%_ordeal_host_SOURCES)
%D%/amd64/ordeal-harm %D%/arm64/ordeal-harm: $(ordeal_harm_SOURCES)
$(GUESTS_AMD64) $(GUESTS_ARM64): config.h
	$(AM_V_CCLD)$(MKDIR_P) $(@D) && $(GUEST_CC_$(notdir $(@D))) \
		-I$(top_srcdir) -I$(top_builddir) -O2 \
		$(filter-out -fzero-init-%,$(GUEST_COMPILE)) \
		$(GUEST_LINK) -o $@ $(filter %.c,$^)
guests-amd64: $(GUESTS_AMD64)
guests-arm64: $(GUESTS_ARM64)
.PHONY: guests-amd64 guests-arm64
CLEANFILES += $(GUESTS_AMD64) $(GUESTS_ARM64)

# On machines that have an init of their own.
%C%_ordeal_guest_SOURCES = \
	%D%/guest-service.c %D%/init.h %D%/init-process.c \
	%D%/serve.c %D%/serve.h \
	$(SUPERVISOR) \
	%D%/svc-wire.h \
	$(GUEST_BASE)
%C%_ordeal_guest_CFLAGS = $(GUEST_COMPILE)
%C%_ordeal_guest_LDFLAGS = $(GUEST_LINK)

# On the machines of the provider ssh.
%C%_ordeal_host_SOURCES = \
	%D%/host.c %D%/host.h %D%/host-wire.h \
	%D%/host-link.c %D%/host-node.c %D%/host-root.c \
	%D%/init.h %D%/init-process.c \
	%D%/serve.c %D%/serve.h \
	$(SUPERVISOR) \
	%D%/svc-wire.h \
	base/process.c remote/mux.c \
	$(GUEST_BASE)
%C%_ordeal_host_CFLAGS = $(GUEST_COMPILE)
%C%_ordeal_host_LDFLAGS = $(GUEST_LINK)

# The first process of a local node: it runs beside this host's libraries.
%C%_ordeal_node_SOURCES = \
	%D%/host-settings.c %D%/host-settings.h \
	%D%/init.h %D%/init-process.c %D%/local-node.c \
	%D%/serve.c %D%/serve.h \
	$(SUPERVISOR) \
	%D%/svc-wire.h \
	devices/fabric/namespace-inside.c devices/fabric/namespace-inside.h \
	devices/fabric/netlink.c devices/fabric/netlink.h \
	devices/fabric/ring.c devices/fabric/ring.h \
	devices/datafs/mount.c devices/datafs/mount.h \
	devices/datafs/sync-calls.c devices/datafs/sync-calls.h \
	$(GUEST_BASE)

# The first process of a deterministic run's guest.
%C%_ordeal_replay_agent_SOURCES = %D%/replay-agent.c
%C%_ordeal_replay_agent_CFLAGS = $(GUEST_COMPILE)
%C%_ordeal_replay_agent_LDFLAGS = $(GUEST_LINK)

imagedatadir = $(pkgdatadir)/vm-images
dist_imagedata_DATA = \
	%D%/files.list %D%/modules.list %D%/packages.list \
	%D%/apt.sh %D%/replay-init.sh %D%/with-packages.sh
dist_imagedata_SCRIPTS = %D%/build-image.sh %D%/with-archive.sh \
	%D%/debian-root.sh

noinst_LIBRARIES += libordeal-image.a
libordeal_image_a_SOURCES = %D%/architecture.c %D%/architecture.h \
	%D%/image.c %D%/image.h
libordeal_image_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	-DORDEAL_IMAGEDATADIR='"$(imagedatadir)"' \
	-DORDEAL_LIBEXECDIR='"$(pkglibexecdir)"'
ORDEAL_IMAGE_LIBS = libordeal-image.a $(ORDEAL_BASE_LIBS)
