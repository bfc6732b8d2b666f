# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/agreement.c \
	%D%/allocator/allocation-calls.c \
	%D%/allocator/allocation-model.c \
	%D%/allocator/allocation.c %D%/allocator/allocation.h \
	%D%/allocator/allocator.c %D%/allocator/allocator.h \
	%D%/allocator/linearizable.c \
	%D%/allocator/rules.h \
	%D%/api/api.c \
	%D%/availability.c \
	%D%/block-values.c \
	%D%/bundle-atomicity.c \
	%D%/checker.c %D%/checker.h \
	%D%/evidence.c \
	%D%/report.c %D%/report.h \
	%D%/shard.h \
	%D%/describe.c \
	%D%/double-allocation.c \
	%D%/dual-primary.c \
	%D%/retries/amounts.c %D%/retries/duplicate-execution.c \
	%D%/retries/effects.c %D%/retries/elements.c \
	%D%/retries/moments.c \
	%D%/retries/opportunities.c \
	%D%/retries/retries.h %D%/retries/rewrites.c \
	%D%/early-expiration.c \
	%D%/early-reuse.c \
	%D%/facts.c %D%/facts.h \
	%D%/failure-outcome.c %D%/failure-outcome.h \
	%D%/fencing.c \
	%D%/fencing-tokens.c \
	%D%/hold-misuse.c \
	%D%/holds.c %D%/holds.h \
	%D%/jobs/accounts.c %D%/jobs/debts.c \
	%D%/jobs/backlog.c analyzer/job-backlog.h \
	%D%/jobs/causes.c %D%/jobs/causes.h \
	%D%/jobs/changed-retry.c \
	%D%/jobs/responses.c %D%/jobs/responses.h analyzer/job-responses.h \
	%D%/jobs/duplicate-effect.c \
	%D%/jobs/job-overlap.c \
	%D%/jobs/job-state.c \
	%D%/jobs/lost-job.c \
	%D%/jobs/paths.c \
	%D%/jobs/refused-job.c \
	%D%/jobs/rules.h \
	%D%/jobs/schedule.c \
	%D%/jobs/stalls.c \
	%D%/jobs/witness.c \
	%D%/judge-read.c %D%/judge-read.h \
	%D%/lost-write.c \
	%D%/missing-operation-id.c \
	%D%/order.c %D%/order.h \
	%D%/phantom-result.c \
	%D%/pool-overcommit.c \
	%D%/pools/lost-lease.c \
	%D%/pools/pool-leak.c \
	%D%/pools/reservation-grants.c \
	%D%/pools/reservation-reads.c \
	%D%/pools/reservation-reuse.c \
	%D%/pools/reservation-usage.c \
	%D%/pools/reservation-uses.c \
	%D%/pools/reservations.c %D%/pools/reservations.h \
	%D%/pools/slot-listings.c \
	%D%/pools/slot-returns.c \
	%D%/position-conflict.c \
	%D%/quota-overspend.c \
	%D%/registry.c \
	%D%/replica-divergence.c \
	%D%/retired-vs-not-found.c \
	%D%/runtime/crash.c \
	%D%/runtime/deaths.c \
	%D%/runtime/forbidden-error.c \
	%D%/runtime/replica-repair.c \
	%D%/runtime/fatal-log.c \
	%D%/runtime/host.c \
	%D%/runtime/outages.c \
	%D%/runtime/obstacles.c \
	%D%/runtime/runtime.h \
	%D%/runtime/touched.c \
	%D%/runtime/sdk-assertions.c \
	%D%/stale-holder.c \
	%D%/stale-read.c \
	%D%/stale-values.c \
	%D%/unexpected-exit.c \
	%D%/unresolved-ambiguity.c \
	%D%/view.c
