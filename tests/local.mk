# SPDX-License-Identifier: Apache-2.0
include tests/unit/local.mk
include tests/integration/local.mk
include tests/simulation/local.mk
include tests/e2e/local.mk
include tests/fuzz/local.mk
include tests/bench/local.mk
include tests/browser/local.mk
include tests/ci/local.mk
include tests/corpora/local.mk
include tests/diagnosis/local.mk
include tests/examples/local.mk
include tests/images/local.mk
include tests/protocols/local.mk
include tests/raft/local.mk
include tests/real-bugs/local.mk
include tests/replay/local.mk
include tests/released/local.mk
include tests/schemas/local.mk
include tests/ssh/local.mk
include tests/kubevirt/local.mk
EXTRA_DIST += %D%/lib/tap.h %D%/lib/host.h %D%/lib/host.py %D%/lib/probe
EXTRA_DIST += %D%/lib/virtual-clock.h
EXTRA_DIST += %D%/tidy.sh %D%/timed %D%/allowed-skips %D%/older-python
EXTRA_DIST += %D%/older-javascript %D%/eslint.json
EXTRA_DIST += %D%/histories/answers.txt %D%/histories/runs \
	%D%/histories/late-retry.jsonl \
	%D%/histories/old.fressian \
	%D%/histories/register-lost-write.jsonl \
	%D%/histories/register-stale-read.jsonl \
	%D%/histories/register-valid.jsonl \
	%D%/histories/stale-read.jepsen %D%/histories/valid.jepsen \
	%D%/histories/retry-without-memory.jsonl \
	%D%/histories/two-digests.jsonl

# './bootstrap check' runs QUICK_TESTS, and './bootstrap check-full' runs every
# other test of CHECKED_TESTS.  To move a test, add or remove its name here.  A
# quick test may use only the packages of 'check' in build-packages, and of the
# check_PROGRAMS only QUICK_HELPERS.
QUICK_TESTS = \
	%D%/diagnosis/saved.py \
	%D%/diagnosis/signatures.py \
	%D%/diagnosis/witnesses.py \
	%D%/e2e/machine-runs.sh \
	%D%/integration/bad-input.sh \
	%D%/integration/contract.sh \
	%D%/integration/logs-to-the-end.sh \
	%D%/integration/test-local-runs.sh \
	%D%/integration/verdicts.sh \
	%D%/released/still-works \
	%D%/schemas/schemas.py \
	test-fault-local \
	$(filter-out test-provider test-remote-ssh,$(LIGHT_TESTS))
QUICK_HELPERS = make-sample print-findings
CHECKED_TESTS = $(TESTS) $(DRIVER_TESTS) $(E2E_TESTS) $(ALONE_TESTS) \
	$(THREAD_TESTS)
# $(call in_set,TESTS): those of them that belong to CHECK_SET, which
# tests/check-all sets.  Without it, all of them.
CHECK_SET =
in_set = $(call in_set_$(CHECK_SET),$(1))
in_set_ = $(1)
in_set_quick = $(filter $(QUICK_TESTS),$(1))
in_set_full = $(filter-out $(QUICK_TESTS),$(1))
# The results that a check must leave, and the tests that either check runs.
results_quick = $(QUICK_TESTS)
results_full = $(call in_set,$(filter-out $(LIGHT_TESTS),$(CHECKED_TESTS))) \
	$(addprefix sanitizers/,$(LIGHT_TESTS))
.PHONY: list-results list-checked list-nightly
list-results:
	@printf '%s.trs\n' $(patsubst %.sh,%,$(results_$(CHECK_SET)) $(TIDY_TESTS))
list-checked:
	@printf '%s\n' $(CHECKED_TESTS) $(TIDY_TESTS)

# check-fast: each commit.  check: that and what needs minutes.  The parts that
# need virtual machines are check-e2e.  check-full runs the unit tests under
# sanitizers (check-light), except for these, which compute for long.
HEAVY_TESTS = test-certificate test-checkers-random test-engines \
	test-exact-queue test-exact-screens test-fault-torture test-hunt \
	test-platter-model test-txn
LIGHT_TESTS = $(filter-out $(HEAVY_TESTS),$(UNIT_TESTS))
TIDY_TESTS = %D%/tidy.sh
# check-TESTS builds all check_PROGRAMS, whichever tests it runs. The parts of
# tests/check-all build the light tests separately.
PLAIN_BINARIES = $(QUICK_HELPERS) \
	$(call in_set,$(filter-out $(LIGHT_TESTS),$(check_PROGRAMS)))
CHECK_PLAIN = check-TESTS check_PROGRAMS='$(PLAIN_BINARIES)'
# What claims rest on, for a gate with these programs that has no build tree
# (docs/GATE.md).
tests-results: all
	ORDEAL_COMMIT=$$(git -C $(srcdir) rev-parse HEAD 2>/dev/null || \
		echo unknown) ./ordeal gate --tests . \
		--write-tests tests-results.json
check-local: check-TESTS
	$(MAKE) $(AM_MAKEFLAGS) tests-results
CLEANFILES += tests-results.json
.PHONY: tests-results
.PHONY: check-fast check-unit check-rest check-tidy check-e2e
check-unit: $(check_PROGRAMS)
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(UNIT_TESTS)'
.PHONY: check-heavy check-light check-archive build-light
check-heavy: all $(HEAVY_TESTS)
	$(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) TESTS='$(call in_set,$(HEAVY_TESTS))'
QUICK_UNITS = $(call in_set_quick,$(UNIT_TESTS))
.PHONY: build-plain build-quick-units check-quick-units
build-plain: all
	$(MAKE) $(AM_MAKEFLAGS) $(PLAIN_BINARIES)
build-quick-units: all
	$(MAKE) $(AM_MAKEFLAGS) $(QUICK_UNITS)
check-quick-units: build-quick-units
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS check_PROGRAMS= TESTS='$(QUICK_UNITS)'
# 'all' runs a make of its own, which must not build a library beside this one.
build-light: all
	$(MAKE) $(AM_MAKEFLAGS) $(LIGHT_TESTS)
check-light: build-light
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS check_PROGRAMS= TESTS='$(LIGHT_TESTS)'
# Optimizing takes two thirds of a build with sanitizers: only what computes gets it.
analyzer/%.o base/%.o replica/%.o tests/unit/analyzer/%.o: \
	CFLAGS += $(HOT_CFLAGS)
# The driver under ThreadSanitizer.  It is built in a tree of its own and copied
# into this one, where it finds the programs that run on nodes.
THREAD_TESTS = %D%/integration/threads.sh
.PHONY: ordeal-tsan check-threads
ordeal-tsan:
	$(MKDIR_P) tsan
	test -e tsan/config.status || (cd tsan && $(abs_top_srcdir)/configure -q \
		CC='$(CC)' CFLAGS='-g1 -O0 -fsanitize=thread')
	$(MAKE) $(AM_MAKEFLAGS) -C tsan ordeal
	cp -u tsan/ordeal $@
CLEANFILES += ordeal-tsan
check-threads: all ordeal-tsan
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS check_PROGRAMS= TESTS='$(THREAD_TESTS)'
# These measure the host's load or overload it, so nothing may run beside them.
ALONE_TESTS = %D%/integration/false-verdicts.sh
.PHONY: check-alone
check-alone: all
	$(MAKE) $(AM_MAKEFLAGS) -j1 $(CHECK_PLAIN) TESTS='$(ALONE_TESTS)'
# The source archive has every file of the tree.
check-archive: distdir
	cd $(srcdir) && git ls-files | grep -v '^\.gitignore$$' | while read -r f; \
		do test -e $(abs_builddir)/$(distdir)/"$$f" || echo "not in the archive: $$f"; \
		done >$(abs_builddir)/archive-misses
	rm -rf $(distdir)
	cat archive-misses; test ! -s archive-misses
CLEANFILES += archive-misses
# What check has beside the unit tests: processes and their timing.
# The longest first.
LONG_TESTS = test-fault-fabric test-trials test-simulation \
	tests/integration/systems.sh tests/integration/test-local-runs.sh
REST_TESTS = $(LONG_TESTS) $(filter-out $(UNIT_TESTS) $(LONG_TESTS),$(TESTS))
check-rest: all
	$(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) TESTS='$(call in_set,$(REST_TESTS))'
	$(MAKE) $(AM_MAKEFLAGS) tests-results
# The driver's own behaviour, over nodes that are there at once.
.PHONY: check-driver
check-driver: all
	ORDEAL_PROVIDER=local $(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) \
		TESTS='$(call in_set,$(DRIVER_TESTS))'
# Those that failed, again (tests/check-all).
.PHONY: check-again
check-again:
	ORDEAL_PROVIDER=local $(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) \
		TESTS='$(filter $(DRIVER_TESTS),$(AGAIN))'
	$(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) \
		TESTS='$(filter-out $(DRIVER_TESTS),$(AGAIN))'
check-tidy:
	ORDEAL_TIDY=$(CHECK_SET) $(MAKE) $(AM_MAKEFLAGS) check-TESTS \
		check_PROGRAMS= TESTS='$(TIDY_TESTS)'
check-fast: $(check_PROGRAMS)
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(UNIT_TESTS) $(TIDY_TESTS)'
check-e2e: all
	$(MAKE) $(AM_MAKEFLAGS) $(CHECK_PLAIN) TESTS='$(call in_set,$(E2E_TESTS))'

# check-nightly: what a change does not wait for.  On virtual machines each fault,
# the driver killed at each of its steps, runs over whole families of faults; beside
# them what mostly waits, on local nodes.  In the processor time that these leave,
# random histories against brute force (NIGHTLY_TRIALS a model) and schedules of the
# simulation that no night had before (NIGHTLY_SCHEDULES, from a seed that is
# printed).  First, with only those beside it, what needs all processors.
NIGHTLY_TRIALS = 100000
NIGHTLY_SCHEDULES = 100000
NIGHTLY_LOCAL_TESTS = tests/integration/oracles.sh \
	tests/integration/causes.sh \
	tests/integration/command-line.sh \
	tests/integration/crash-walk.sh \
	tests/integration/gate-hunt.sh \
	tests/integration/gate-kills.py \
	tests/integration/gate-gaps.sh \
	tests/integration/own-gate.sh tests/integration/ci-jobs.sh \
	tests/integration/own-workloads.sh \
	test-provider-kubevirt \
	tests/corpora/corpora.sh \
	tests/raft/aimed.sh \
	tests/raft/parts.sh tests/integration/parts-jobs.sh \
	tests/ssh/hosts.sh \
	test-fault-fabric tests/integration/mongodb.sh \
	tests/images/real.sh tests/protocols/servers.sh \
	tests/integration/diagnosis.sh \
	tests/integration/file-triggers.sh \
	tests/integration/roles.sh \
	tests/integration/shipped-clients.sh \
	tests/integration/consul.sh tests/integration/minio.sh tests/integration/ovsdb.sh \
	tests/integration/seaweedfs.sh tests/integration/valkey-cluster.sh
NIGHTLY_TESTS = test-engines test-exact-register test-exact-queue \
	test-exact-set test-exact-screens test-exact-logs test-txn \
	test-explain test-platter-model \
	test-model-lease-kernel test-model-allocator test-model-quota-pool \
	test-checkers-random test-retries test-simulation \
	tests/integration/etcd-reports
.PHONY: check-nightly check-night-machines check-night-local \
	check-night-random check-night-lanes
list-nightly:
	@printf '%s\n' $(NIGHTLY_KUBEVIRT_TESTS) $(NIGHTLY_E2E_TESTS) \
		$(NIGHTLY_LANE_TESTS) $(NIGHTLY_LOCAL_TESTS) $(NIGHTLY_TESTS)
check-nightly: all $(check_PROGRAMS)
	$(srcdir)/tests/check-all $(srcdir) . night
check-night-machines: TONIGHT = $(NIGHTLY_KUBEVIRT_TESTS) $(NIGHTLY_E2E_TESTS)
check-night-lanes: TONIGHT = $(NIGHTLY_LANE_TESTS)
check-night-local: TONIGHT = $(NIGHTLY_LOCAL_TESTS)
check-night-machines check-night-local check-night-lanes:
	ORDEAL_NIGHTLY=1 $(MAKE) $(AM_MAKEFLAGS) check-TESTS RECHECK_LOGS= \
		TESTS='$(TONIGHT)'
check-night-random:
	ORDEAL_TRIALS=$(NIGHTLY_TRIALS) ORDEAL_TXN_TRIALS=$(NIGHTLY_TRIALS) \
	ORDEAL_TEST_TRIALS=$(NIGHTLY_TRIALS) \
	ORDEAL_PLATTER_TRIALS=$(NIGHTLY_TRIALS) \
	ORDEAL_SEED=$$(date +%s) ORDEAL_SCHEDULES=$(NIGHTLY_SCHEDULES) \
		$(MAKE) $(AM_MAKEFLAGS) check-TESTS RECHECK_LOGS= TESTS='$(NIGHTLY_TESTS)'
