# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/README.md %D%/bench.py %D%/bugs.yaml %D%/busy.py \
	%D%/caching_client.py %D%/cases.py %D%/description.py %D%/draws.py %D%/features.yaml \
	%D%/held-out.yaml %D%/launch.py %D%/laws.py %D%/observation.py \
	%D%/rounds.py %D%/score.py %D%/setups.yaml %D%/system.yaml %D%/triggers.py \
	%D%/service/catalog.py %D%/service/openapi.yaml \
	%D%/service/api.py %D%/service/endpoints.py %D%/service/gateway.py \
	%D%/service/machine.py %D%/service/network.py %D%/service/raft.py \
	%D%/service/outbox.py \
	%D%/service/server.py %D%/service/storage.py %D%/service/switches.py \
	%D%/service/styles.py %D%/service/web.py %D%/service/worker.py

# 'make bench-mutants [BENCH_MUTANTS="--modes gate --shard 1/4"]': the mutation
# score.  Run it again to resume.
BENCH_MUTANTS =
.PHONY: bench-mutants
bench-mutants: all
	$(srcdir)/%D%/bench.py ./ordeal$(EXEEXT) $(BENCH_MUTANTS)

# 'make bench-laws [BENCH_LAWS="--runs 1-20 --shrink"]': a round of generated
# services.  Run it again to resume.
BENCH_LAWS = --runs 1-300 --gates 1-30
.PHONY: bench-laws
bench-laws: all
	$(srcdir)/%D%/rounds.py ./ordeal$(EXEEXT) $(BENCH_LAWS)

# 'make bench-busy [BENCH_BUSY="--runs 1-20"]': generated services on an idle
# and on a busy host.  Run it again to resume.
BENCH_BUSY = --runs 1-60
.PHONY: bench-busy
bench-busy: all
	$(srcdir)/%D%/busy.py ./ordeal$(EXEEXT) $(BENCH_BUSY)
