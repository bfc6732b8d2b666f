# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/allocator.c \
	%D%/bank.c \
	%D%/block.c \
	%D%/cas-register.c \
	%D%/counter.c \
	%D%/fenced-lock.c \
	%D%/fifo-queue.c \
	%D%/kafka.c \
	%D%/kv.c \
	%D%/lease-kernel-apart.c \
	%D%/lease-kernel-decode.c \
	%D%/lease-kernel.c %D%/lease-kernel.h \
	%D%/lease.c %D%/lease.h \
	%D%/list-append.c \
	%D%/lock-names.c \
	%D%/long-fork.c \
	%D%/monotonic.c \
	%D%/multi-register.c \
	%D%/mutex.c \
	%D%/pn-counter.c \
	%D%/pool.c \
	%D%/quota.c \
	%D%/register.c \
	%D%/registry.c %D%/registry.h \
	%D%/rw-register.c \
	%D%/set.c \
	%D%/set-full.c \
	%D%/stack.c \
	%D%/suites/echo.c \
	%D%/suites/etcd.c %D%/suites/etcd.h \
	%D%/suites/etcd-decode.c \
	%D%/suites/kv-versioned.c \
	%D%/total-queue.c \
	%D%/unique-ids.c
