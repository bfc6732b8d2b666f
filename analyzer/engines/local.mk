# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/bank.c \
	%D%/brute.c \
	%D%/configurations.c \
	%D%/container.c %D%/container.h \
	%D%/counter-totals.c %D%/counter-totals.h \
	%D%/counter.c \
	%D%/depth.c \
	%D%/engine.c %D%/engine.h \
	%D%/exact.c %D%/exact.h \
	%D%/kafka.c \
	%D%/lease-kernel.c \
	%D%/lease.c \
	%D%/list-append.c \
	%D%/live.c %D%/live.h \
	%D%/lock.c \
	%D%/long-fork.c \
	%D%/monotonic.c \
	%D%/parts.c \
	%D%/pn-counter.c \
	%D%/portfolio.c \
	%D%/places.c %D%/places.h \
	%D%/queue-pairs.c %D%/queue.c \
	%D%/reach.c %D%/reach.h \
	%D%/register.c \
	%D%/replay.c \
	%D%/roles.c %D%/roles.h \
	%D%/rw-register.c \
	%D%/search.c %D%/search.h \
	%D%/set-full.c \
	%D%/set.c \
	%D%/space.c %D%/space.h \
	%D%/stack-frames.c %D%/stack.c \
	%D%/toggle.c %D%/toggle.h \
	%D%/total-queue.c \
	%D%/txn-case.c %D%/txn-case.h \
	%D%/txn-clauses.c \
	%D%/txn-events.c %D%/txn-events.h \
	%D%/txn-graph.c %D%/txn-graph.h \
	%D%/txn-infer.c \
	%D%/txn-orders.c \
	%D%/txn-replay.c \
	%D%/txn-run.c %D%/txn-run.h \
	%D%/txn-shrink.c \
	%D%/txn-sight.c \
	%D%/txn-solve.c %D%/txn-solve.h %D%/txn-solver.h \
	%D%/txn-writers.c %D%/txn-writers.h \
	%D%/unique-ids.c \
	%D%/window.c %D%/window.h \
	%D%/witness.c
EXTRA_DIST += docs/dev/ENGINES.md
