# SPDX-License-Identifier: Apache-2.0
# 'make tarball' and 'make container': Ordeal for local nodes, ready to run.
EXTRA_DIST += %D%/dnf-packages %D%/install-gcc

# The commit is in one object of one program, and replaces base/host/version.c there.
EXTRA_DIST += %D%/commit %D%/find-commit .gitattributes
nodist_ordeal_SOURCES = commit-version.c
CLEANFILES += commit-version.c
.PHONY: FORCE
commit-version.c: FORCE
	@commit=$$($(srcdir)/%D%/find-commit) && \
	line="const char ordeal_version[] = \"$(VERSION)$${commit:++g$$commit}\";" && \
	{ grep -qsxF "$$line" $@ || echo "$$line" >$@; }
dist-hook:
	rm -f '$(distdir)/%D%/commit'
	{ grep '^#' $(srcdir)/%D%/commit && $(srcdir)/%D%/find-commit; } >'$(distdir)/%D%/commit'

# ordeal without libvirt, which cannot be bundled: it loads the host's drivers.
# The provider's stand-in comes first, so the linker leaves the real one out.
check_PROGRAMS += ordeal-light
ordeal_light_SOURCES = nodes/libvirt-absent.c
ordeal_light_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
ordeal_light_LDFLAGS = $(AM_LDFLAGS) -Wl,--as-needed
ordeal_light_LDADD = $(ordeal_OBJECTS) $(ordeal_LDADD)
ordeal_light_DEPENDENCIES = ordeal$(EXEEXT)

TARBALL = $(distdir)-linux-$(shell uname -m)
CONTAINER_ENGINE = $(if $(shell command -v podman),podman,docker)
CONTAINER_TAG = ordeal
.PHONY: tarball container
tarball: all
	$(MAKE) $(AM_MAKEFLAGS) ordeal-light$(EXEEXT)
	rm -rf $(TARBALL).stage
	$(MAKE) $(AM_MAKEFLAGS) install-strip \
		DESTDIR='$(abs_builddir)/$(TARBALL).stage' >/dev/null
	$(INSTALL_PROGRAM) -s ordeal-light$(EXEEXT) '$(TARBALL).stage$(bindir)/ordeal'
	$(INSTALL_DATA) '$(srcdir)/LICENSE' '$(TARBALL).stage$(docdir)'
	rm -f '$(TARBALL).stage$(pkglibdir)/ordeal-platter.so'
	$(srcdir)/%D%/make-tarball '$(TARBALL).stage$(prefix)' \
		'$(TARBALL).stage$(pkglibdir)' $(TARBALL)
	rm -rf $(TARBALL).stage
container:
	$(CONTAINER_ENGINE) build -f $(srcdir)/%D%/Containerfile \
		-t $(CONTAINER_TAG) $(srcdir)
CLEANFILES += $(distdir)-linux-*.tar.gz

# Installed, and never loaded: that is the administrator's decision.
apparmordir = $(pkgdatadir)/apparmor
dist_apparmor_DATA = %D%/apparmor/ordeal
EXTRA_DIST += %D%/make-tarball %D%/Containerfile .dockerignore base/jansson-2.13.h
