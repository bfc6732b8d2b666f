# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/exact/bank.c \
	%D%/search/brute.c \
	%D%/search/configurations.c \
	%D%/exact/chains.c %D%/exact/chains.h \
	%D%/exact/chains-deletes.c \
	%D%/exact/chains-order.c \
	%D%/exact/chains-trail.c %D%/exact/chains-trail.h \
	%D%/exact/chains-witness.c \
	%D%/exact/container.c %D%/exact/container.h \
	%D%/exact/counter-totals.c %D%/exact/counter-totals.h \
	%D%/exact/counter.c \
	%D%/search/depth.c \
	%D%/engine.c %D%/engine.h \
	%D%/exact/etcd.c \
	%D%/exact.c %D%/exact.h \
	%D%/exact/kafka.c \
	%D%/exact/lease-kernel.c \
	%D%/exact/lease.c \
	%D%/txn/list-append.c \
	%D%/search/live.c %D%/search/live.h \
	%D%/exact/lock.c \
	%D%/txn/long-fork.c \
	%D%/exact/monotonic.c \
	%D%/parts.c \
	%D%/exact/pn-counter.c \
	%D%/search/portfolio.c \
	%D%/exact/places.c %D%/exact/places.h \
	%D%/exact/queue-pairs.c %D%/exact/queue.c \
	%D%/search/reach.c %D%/search/reach.h \
	%D%/exact/register.c \
	%D%/replay.c \
	%D%/search/roles.c %D%/search/roles.h \
	%D%/txn/rw-register.c \
	%D%/search/search.c %D%/search/search.h \
	%D%/exact/set-full.c \
	%D%/exact/set.c \
	%D%/search/space.c %D%/search/space.h \
	%D%/exact/stack-frames.c %D%/exact/stack.c \
	%D%/exact/toggle.c %D%/exact/toggle.h \
	%D%/exact/total-queue.c \
	%D%/txn/txn-case.c %D%/txn/txn-case.h \
	%D%/txn/txn-catalog.c %D%/txn/txn-catalog.h \
	%D%/txn/txn-clauses.c \
	%D%/txn/txn-events.c %D%/txn/txn-events.h \
	%D%/txn/txn-graph.c %D%/txn/txn-graph.h \
	%D%/txn/txn-infer.c \
	%D%/txn/txn-lost.c %D%/txn/txn-lost.h \
	%D%/txn/txn-versions.c %D%/txn/txn-versions.h \
	%D%/txn/txn-orders.c \
	%D%/txn/txn-prune.c %D%/txn/txn-prune.h \
	%D%/txn/txn-replay.c \
	%D%/txn/txn-run.c %D%/txn/txn-run.h \
	%D%/txn/txn-shrink.c \
	%D%/txn/txn-sight.c \
	%D%/txn/txn-solve.c %D%/txn/txn-solve.h %D%/txn/txn-solver.h \
	%D%/txn/txn-writers.c %D%/txn/txn-writers.h \
	%D%/exact/unique-ids.c \
	%D%/search/window.c %D%/search/window.h \
	%D%/search/witness.c
