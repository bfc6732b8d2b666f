# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-workloads.a
libordeal_workloads_a_SOURCES = \
	%D%/allocator-book.c \
	%D%/allocator-command.c \
	%D%/allocator-internal.h \
	%D%/allocator.c \
	%D%/allocator.h \
	%D%/api.c %D%/api.h \
	%D%/bank.c %D%/kv.c %D%/txn.c \
	%D%/block-register.c \
	%D%/by-hand.c %D%/by-hand.h \
	%D%/catalog.c %D%/catalog.h \
	%D%/generator.c \
	%D%/generator.h \
	%D%/grant.c %D%/grant.h \
	%D%/lock.c %D%/log.c %D%/long-fork.c %D%/monotonic.c \
	%D%/own/arguments.c %D%/own/check.c %D%/own/command.c \
	%D%/own/declared.c %D%/own/generated.c %D%/own/own.c %D%/own/own.h \
	%D%/fill.c %D%/fill.h \
	%D%/plain.c %D%/plain.h \
	%D%/pool-holds.c \
	%D%/queue.c %D%/quota.c \
	%D%/register.c \
	%D%/supply.c %D%/supply.h \
	%D%/registry.c \
	%D%/jobs.c %D%/jobs.h \
	%D%/reservations.c \
	%D%/set.c %D%/unique-ids.c %D%/counter.c %D%/watch.c \
	%D%/slots.c %D%/slots.h %D%/slots-audit.c %D%/slots-held.c \
	%D%/workload.h
libordeal_workloads_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
ORDEAL_WORKLOADS_LIBS = libordeal-workloads.a $(ORDEAL_YAML_LIBS)
workloadsdir = $(pkgdatadir)/workloads
dist_workloads_DATA = %D%/allocator-families.yaml
