# SPDX-License-Identifier: Apache-2.0
include tests/unit/local.mk
include tests/applications/local.mk
include tests/bench/local.mk
include tests/browser/local.mk
include tests/corpora/local.mk
include tests/crash-states/local.mk
include tests/api/local.mk
include tests/dedupe/local.mk
include tests/diagnosis/local.mk
include tests/directed/local.mk
include tests/disk/local.mk
include tests/downstream/local.mk
include tests/examples/local.mk
include tests/faults/local.mk
include tests/gates/local.mk
include tests/hunts/local.mk
include tests/images/local.mk
include tests/jobs/local.mk
include tests/kubevirt/local.mk
include tests/lib/local.mk
include tests/load/local.mk
include tests/machines/local.mk
include tests/nodes/local.mk
include tests/parsers/local.mk
include tests/protocols/local.mk
include tests/raft/local.mk
include tests/real-bugs/local.mk
include tests/released/local.mk
include tests/replay/local.mk
include tests/replica/local.mk
include tests/retries/local.mk
include tests/roles/local.mk
include tests/runs/local.mk
include tests/schemas/local.mk
include tests/services/local.mk
include tests/sessions/local.mk
include tests/ssh/local.mk
include tests/suites/local.mk
include tests/systems/local.mk
include tests/upgrades/local.mk
include tests/verdicts/local.mk
include tests/workloads/local.mk
EXTRA_DIST += %D%/lib/tap.h %D%/lib/host.h %D%/lib/host.py %D%/lib/probe
EXTRA_DIST += %D%/lib/seed.h %D%/lib/chance.py %D%/lib/chance.sh
EXTRA_DIST += %D%/lib/virtual-clock.h %D%/lib/jobs.py %D%/lib/ci_services.py
EXTRA_DIST += %D%/ci/helpers %D%/allowed-skips %D%/older-python
EXTRA_DIST += %D%/older-javascript %D%/eslint %D%/lib/cppcheck-macros.h
EXTRA_DIST += %D%/histories/answers.txt %D%/histories/runs \
	%D%/histories/late-retry.jsonl \
	%D%/histories/old.fressian \
	%D%/histories/register-lost-write.jsonl \
	%D%/histories/register-stale-read.jsonl \
	%D%/histories/register-valid.jsonl \
	%D%/histories/stale-read.jepsen %D%/histories/valid.jepsen \
	%D%/histories/retry-without-memory.jsonl \
	%D%/histories/two-digests.jsonl

# tests/table lists the tests, and tests/run runs them.
EXTRA_DIST += %D%/README.md %D%/run %D%/runner %D%/table \
	$(sort $(shell grep -o '^tests/[^ ]*' $(srcdir)/%D%/table))
RUN_TESTS = $(srcdir)/%D%/run --build . $(if $(RESUME),--resume)

.PHONY: check-unit check-fast check-nightly tests-results
check-unit:
	$(RUN_TESTS) --any-skip unit
check-fast:
	$(RUN_TESTS) --any-skip unit smoke:tidy.sh lint
check-nightly:
	$(RUN_TESTS) nightly
check-local:
	$(RUN_TESTS) --any-skip check integration
	$(MAKE) $(AM_MAKEFLAGS) tests-results

# What claims rest on, for a gate with these programs that has no build tree
# (replica/README.md).
tests-results: all
	ORDEAL_COMMIT=$$(git -C $(srcdir) rev-parse HEAD 2>/dev/null || \
		echo unknown) ./ordeal gate --tests . \
		--write-tests tests-results.json
CLEANFILES += tests-results.json *.trs %D%/*.trs %D%/*/*.trs test-logs/*/*.log

# The programs under ASan and UBSan, in a tree of their own.  Optimizing would
# make that build three times as long.
.PHONY: sanitized
sanitized:
	$(MKDIR_P) sanitizers
	test -e sanitizers/config.status || (cd sanitizers && \
		$(abs_top_srcdir)/configure -q CC=clang-22 CFLAGS='-g1 -O0' \
		--enable-werror --enable-sanitizers)
	$(MAKE) $(AM_MAKEFLAGS) -C sanitizers all
	$(MAKE) $(AM_MAKEFLAGS) -C sanitizers ordeal-sim

# The driver under ThreadSanitizer.  It is built in a tree of its own and copied
# into this one, where it finds the programs that run on nodes.
.PHONY: ordeal-tsan
ordeal-tsan:
	$(MKDIR_P) tsan
	test -e tsan/config.status || (cd tsan && $(abs_top_srcdir)/configure -q \
		CC=clang-22 CFLAGS='-g1 -O0 -fsanitize=thread')
	$(MAKE) $(AM_MAKEFLAGS) -C tsan ordeal
	cp -u tsan/ordeal $@
CLEANFILES += ordeal-tsan
check_PROGRAMS += falsify
falsify_SOURCES = %D%/opportunities/falsify.c
falsify_LDADD = $(ORDEAL_ANALYZER_LIBS)
EXTRA_DIST += %D%/opportunities/responses.py
EXTRA_DIST += %D%/opportunities/worlds.py %D%/histories/etcd-append.ordeal \
	%D%/histories/etcd-lease.ordeal
EXTRA_DIST += %D%/imports/stores.py
EXTRA_DIST += %D%/hosts/nested-host.sh %D%/hosts/nested-init.sh \
	%D%/hosts/server.py %D%/hosts/slow-clock.c %D%/hosts/stock-limits.c
EXTRA_DIST += %D%/verdicts/small.py %D%/verdicts/depot.py %D%/verdicts/habits.py %D%/verdicts/try-lock.py
EXTRA_DIST += %D%/addresses/server.py %D%/addresses/system.yaml
EXTRA_DIST += %D%/crashes/erlang/store.erl %D%/crashes/erlang/system.yaml
EXTRA_DIST += %D%/crashes/runtimes %D%/crashes/limited.py
EXTRA_DIST += %D%/functions/lib.sh %D%/functions/system.yaml %D%/functions/server.c \
	%D%/functions/server.go %D%/functions/server.rs
EXTRA_DIST += %D%/stalls/server.py %D%/stalls/system.yaml
EXTRA_DIST += %D%/retries/client.py %D%/retries/service.py
