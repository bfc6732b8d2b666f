# SPDX-License-Identifier: Apache-2.0
# Never with sanitizers: the daemons that load it have none.
wallclockdir = $(pkglibdir)
wallclock_PROGRAMS = ordeal-wallclock.so
ordeal_wallclock_so_SOURCES = %D%/library.c %D%/vdso.c %D%/wallclock.h
ordeal_wallclock_so_CFLAGS = $(ORDEAL_PLAIN_CFLAGS) -fPIC -fvisibility=hidden
ordeal_wallclock_so_LDFLAGS = $(AM_LDFLAGS) -shared
