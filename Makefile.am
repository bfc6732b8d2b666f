# SPDX-License-Identifier: Apache-2.0
# One non-recursive build.  Each directory brings its own local.mk, which only
# appends to the variables below; %D% is that directory.
ACLOCAL_AMFLAGS = -I build-aux
AM_CPPFLAGS = -I$(top_srcdir) -I$(top_builddir)
AM_CFLAGS = $(ORDEAL_CFLAGS)
# Results of tests name their programs by build id.  Not every GCC adds one.
AM_LDFLAGS = -Wl,--build-id
ARFLAGS = cr

bin_PROGRAMS =
pkglibexec_PROGRAMS =
bin_SCRIPTS =
noinst_LIBRARIES =
check_PROGRAMS =
check_SCRIPTS =
noinst_PROGRAMS =
EXTRA_PROGRAMS =
dist_pkgdata_DATA =
BUILT_SOURCES =
CLEANFILES =
DISTCLEANFILES = source-dir
noinst_SCRIPTS =
EXTRA_DIST =
pkgdatadir = $(datadir)/ordeal

include base/local.mk
include harness/local.mk
include harness/run/directed/local.mk
include harness/run/session/local.mk
include harness/suites/bisect/local.mk
include harness/run/subject/local.mk
include remote/local.mk
include devices/fabric/local.mk
include devices/platter/local.mk
include devices/datafs/local.mk
include devices/tracer/local.mk
include devices/wallclock/local.mk
include nodes/local.mk
include harness/suites/findings/local.mk
include harness/suites/campaign/local.mk
include harness/suites/rows/local.mk
include harness/suites/tracking/local.mk
include deployment/local.mk
include agent/local.mk
include nemesis/local.mk
include workloads/local.mk
include systems/requests/local.mk
include systems/requests/grpc/local.mk
include systems/local.mk
include systems/api/local.mk
include analyzer/local.mk
include harness/check/local.mk
include artifacts/local.mk
include artifacts/serve/local.mk
include replica/local.mk
include vm-images/local.mk
include kubevirt/local.mk
include packaging/local.mk
include tests/local.mk

EXTRA_DIST += bootstrap build-packages LICENSE README.md .clang-format
EXTRA_DIST += CHANGELOG.md HACKING.md docs .ci/run .github
