# SPDX-License-Identifier: Apache-2.0
# Numbers, not tests: 'make bench-history [BENCH_EVENTS=N]'.
EXTRA_PROGRAMS += history-bench
CLEANFILES += history-bench$(EXEEXT)
history_bench_SOURCES = %D%/bench-history.c
history_bench_LDADD = $(ORDEAL_BASE_LIBS)
BENCH_EVENTS = 2000000
.PHONY: bench-history
bench-history: history-bench$(EXEEXT)
	./history-bench$(EXEEXT) $(BENCH_EVENTS)

# 'make bench-formats [BENCH_READ=N]': how fast histories become calls.
EXTRA_PROGRAMS += formats-bench
CLEANFILES += formats-bench$(EXEEXT)
formats_bench_SOURCES = %D%/bench-formats.c
formats_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_READ = 1000000
.PHONY: bench-formats
bench-formats: formats-bench$(EXEEXT)
	./formats-bench$(EXEEXT) $(BENCH_READ)

# 'make bench-replica [BENCH_SECONDS=N]': three replicas on loopback.
EXTRA_PROGRAMS += replica-bench
CLEANFILES += replica-bench$(EXEEXT)
replica_bench_SOURCES = %D%/bench-replica.c \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
replica_bench_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
replica_bench_LDADD = libordeal-base.a $(JANSSON_LIBS)
BENCH_SECONDS = 5
.PHONY: bench-replica
bench-replica: replica-bench$(EXEEXT) ordeal-replica$(EXEEXT)
	ORDEAL_BUILDDIR=. ./replica-bench$(EXEEXT) $(BENCH_SECONDS)

# 'make bench-checkers [BENCH_OPERATIONS=N]': the domain checkers.
EXTRA_PROGRAMS += checkers-bench
CLEANFILES += checkers-bench$(EXEEXT)
checkers_bench_SOURCES = %D%/bench-checkers.c
checkers_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_OPERATIONS = 1000000
.PHONY: bench-checkers
bench-checkers: checkers-bench$(EXEEXT)
	./checkers-bench$(EXEEXT) $(BENCH_OPERATIONS)

# 'make bench-analyzer': the whole table of the analyzer's goals, a few minutes;
# PORCUPINE=DIR, a checkout, is run beside it.
PORCUPINE =
EXTRA_DIST += %D%/bench-analyzer %D%/bench-command %D%/bench-grid %D%/plot-scaling
.PHONY: bench-analyzer
bench-analyzer: ordeal$(EXEEXT) checkers-bench$(EXEEXT) txn-bench$(EXEEXT) \
	engines-bench$(EXEEXT) exact-bench$(EXEEXT) check-bench$(EXEEXT) \
	allocator-bench$(EXEEXT) ordeal-check$(EXEEXT) make-history$(EXEEXT)
	ORDEAL_SRCDIR=$(srcdir) ORDEAL_BUILDDIR=. \
		$(srcdir)/%D%/bench-analyzer $(PORCUPINE)

# 'make bench-grid [GRID="--sizes 100000 register/*"]': only its grid of histories.
check_PROGRAMS += make-history
make_history_SOURCES = tests/lib/make-history.c
make_history_LDADD = $(ORDEAL_BASE_LIBS)
GRID =
.PHONY: bench-grid
bench-grid: ordeal$(EXEEXT) ordeal-check$(EXEEXT) make-history$(EXEEXT)
	set -f; ORDEAL_BUILDDIR=. $(srcdir)/%D%/bench-grid $(GRID)

# 'make bench-txn [BENCH_TRANSACTIONS=N]': how fast transactions are judged.
EXTRA_PROGRAMS += txn-bench
CLEANFILES += txn-bench$(EXEEXT)
txn_bench_SOURCES = %D%/bench-txn.c
txn_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_TRANSACTIONS = 100000
.PHONY: bench-txn
bench-txn: txn-bench$(EXEEXT)
	./txn-bench$(EXEEXT) $(BENCH_TRANSACTIONS)

# 'make bench-isolation [AWDIT=PROGRAM]': transactions from a file to a verdict,
# and AWDIT on the same files.
AWDIT =
.PHONY: bench-isolation
bench-isolation: ordeal-check$(EXEEXT)
	$(srcdir)/%D%/bench-isolation ./ordeal-check$(EXEEXT) $(AWDIT)
EXTRA_DIST += %D%/bench-isolation

# 'make bench-fabric [BENCH_FABRIC_SECONDS=N]': frames through the switch.
EXTRA_PROGRAMS += fabric-bench
CLEANFILES += fabric-bench$(EXEEXT)
fabric_bench_SOURCES = %D%/bench-fabric.c
fabric_bench_LDADD = $(ORDEAL_FABRIC_LIBS)
BENCH_FABRIC_SECONDS = 2
.PHONY: bench-fabric
bench-fabric: fabric-bench$(EXEEXT)
	./fabric-bench$(EXEEXT) $(BENCH_FABRIC_SECONDS)

# 'make bench-engines [BENCH_ROWS="3 5"] [BENCH_LIMIT=SECONDS]': the general
# engines on what makes other checkers give up.
EXTRA_PROGRAMS += engines-bench
CLEANFILES += engines-bench$(EXEEXT)
engines_bench_SOURCES = %D%/bench-engines.c tests/lib/random-calls.h \
	tests/lib/random-models.h
engines_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_ROWS =
BENCH_LIMIT = 10
.PHONY: bench-engines
bench-engines: engines-bench$(EXEEXT)
	./engines-bench$(EXEEXT) "$(BENCH_ROWS)" $(BENCH_LIMIT)

# 'make bench-platter [BENCH_PLATTER_SECONDS=N]': beside nbdkit's file plugin.
EXTRA_PROGRAMS += platter-bench
CLEANFILES += platter-bench$(EXEEXT)
platter_bench_SOURCES = %D%/bench-platter.c
platter_bench_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
platter_bench_LDADD = $(ORDEAL_PLATTER_LIBS) $(NBD_LIBS)
BENCH_PLATTER_SECONDS = 1
.PHONY: bench-platter
bench-platter: platter-bench$(EXEEXT) ordeal-platter.so
	./platter-bench$(EXEEXT) $(BENCH_PLATTER_SECONDS)

# 'make bench-exact [BENCH_CALLS=N]': registers, queues and stacks.
EXTRA_PROGRAMS += exact-bench
CLEANFILES += exact-bench$(EXEEXT)
exact_bench_SOURCES = %D%/bench-exact.c
exact_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_CALLS = 10000000
.PHONY: bench-exact
bench-exact: exact-bench$(EXEEXT)
	./exact-bench$(EXEEXT) $(BENCH_CALLS)
EXTRA_DIST += %D%/peer/porcupine.go %D%/peer/run-porcupine

# 'make bench-check [BENCH_OPERATIONS=N]': from a file to a verdict.
EXTRA_PROGRAMS += check-bench
CLEANFILES += check-bench$(EXEEXT)
check_bench_SOURCES = %D%/bench-check.c
check_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
.PHONY: bench-check
bench-check: check-bench$(EXEEXT)
	./check-bench$(EXEEXT) $(BENCH_OPERATIONS)

# 'make bench-allocator [BENCH_ALLOCATOR="OPERATIONS AMBIGUOUS RESOURCES..."]':
# an allocator's history without positions.
EXTRA_PROGRAMS += allocator-bench
CLEANFILES += allocator-bench$(EXEEXT)
allocator_bench_SOURCES = %D%/bench-allocator.c
allocator_bench_LDADD = $(ORDEAL_ANALYZER_LIBS)
BENCH_ALLOCATOR =
.PHONY: bench-allocator
bench-allocator: allocator-bench$(EXEEXT)
	./allocator-bench$(EXEEXT) $(BENCH_ALLOCATOR)

# 'make bench-kubevirt [BENCH_CLUSTERS=N] [BENCH_LANES=N]': clusters of three
# machines from a fake API server, each in a namespace of its own.
EXTRA_PROGRAMS += kubevirt-bench
CLEANFILES += kubevirt-bench$(EXEEXT)
kubevirt_bench_SOURCES = %D%/bench-kubevirt.c tests/lib/kube-guests.h \
	tests/lib/sshd.h
kubevirt_bench_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
kubevirt_bench_LDADD = $(ORDEAL_PROVIDER_LIBS)
BENCH_CLUSTERS = 100
BENCH_LANES = 30
.PHONY: bench-kubevirt
bench-kubevirt: kubevirt-bench$(EXEEXT)
	ORDEAL_SRCDIR=$(srcdir) ./kubevirt-bench$(EXEEXT) $(BENCH_CLUSTERS) \
		$(BENCH_LANES)

# 'make bench-serve [BENCH_RUNS=N]': pages of 'ordeal serve' over many runs.
BENCH_RUNS = 5000
.PHONY: bench-serve
bench-serve: ordeal$(EXEEXT)
	$(srcdir)/%D%/bench-serve ./ordeal$(EXEEXT) $(BENCH_RUNS)
EXTRA_DIST += %D%/bench-serve

# 'make bench-report': writing and opening report.html, for a small and a large run.
.PHONY: bench-report
bench-report: ordeal$(EXEEXT) make-sample$(EXEEXT)
	ORDEAL_BUILDDIR=. $(srcdir)/%D%/bench-report
EXTRA_DIST += %D%/bench-report

# 'make bench-driver [BENCH_DRIVER_SECONDS=N]': the driver's CPU time for an
# attempt, and etcd inside Ordeal beside etcd on loopback.
EXTRA_PROGRAMS += loopback-bench
CLEANFILES += loopback-bench$(EXEEXT)
loopback_bench_SOURCES = %D%/bench-loopback.c
loopback_bench_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_WORKLOADS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
BENCH_DRIVER_SECONDS = 3
.PHONY: bench-driver
bench-driver: all loopback-bench$(EXEEXT)
	$(srcdir)/%D%/bench-driver ./ordeal$(EXEEXT) ./loopback-bench$(EXEEXT) \
		$(BENCH_DRIVER_SECONDS)
	$(srcdir)/%D%/bench-clients
EXTRA_DIST += %D%/bench-driver %D%/bench-clients %D%/bench-responses

# 'make bench-width [RELEASE=OTHER/ordeal] [ROWS='PATTERN...']': each feature.
EXTRA_PROGRAMS += store-bench
CLEANFILES += store-bench$(EXEEXT)
store_bench_SOURCES = %D%/bench-store.c
EXTRA_DIST += %D%/bench-width
RELEASE =
ROWS =
.PHONY: bench-width
bench-width: all store-bench$(EXEEXT)
	set -f; release='$(RELEASE)'; $(srcdir)/%D%/bench-width ./ordeal$(EXEEXT) \
		./store-bench$(EXEEXT) $${release:+--release "$$release"} $(ROWS)

# 'make bench-faults [BENCH_FAULTS=N]': whether faults are on time.
BENCH_FAULTS = 40
.PHONY: bench-faults
bench-faults: all
	$(srcdir)/%D%/bench-faults ./ordeal$(EXEEXT) $(BENCH_FAULTS)
EXTRA_DIST += %D%/bench-faults

# 'make bench-power-cut': a cut of a local node with 2 GiB, and with none.
.PHONY: bench-power-cut
bench-power-cut: all
	$(srcdir)/%D%/bench-power-cut ./ordeal$(EXEEXT)
EXTRA_DIST += %D%/bench-power-cut

# 'make bench-hunt [BENCH_HUNT="--stages aimed --seeds 1 2 3 --seconds 300"]':
# strategies of search on the planted bugs of tests/raft; up to two hours.
BENCH_HUNT =
.PHONY: bench-hunt
bench-hunt: all
	$(srcdir)/%D%/bench-hunt ./ordeal$(EXEEXT) $(BENCH_HUNT)
EXTRA_DIST += %D%/bench-hunt

# 'make bench-catch [BENCH_CATCH="--release OTHER/ordeal --piece 60"]': the share of bugs caught by each minute.
.PHONY: bench-catch
bench-catch: all
	$(srcdir)/%D%/bench-catch ./ordeal$(EXEEXT) $(BENCH_CATCH)
EXTRA_DIST += %D%/bench-catch

# 'make bench-api [BENCH_API="calm 600"]': the workload api on real servers.
BENCH_API = bugs
.PHONY: bench-api
bench-api: all
	$(srcdir)/%D%/bench-api ./ordeal$(EXEEXT) bench-api.runs $(BENCH_API)
EXTRA_DIST += %D%/bench-api

# 'make bench-pairs': whether a hunt on etcd covers its basic pairs; ten minutes.
.PHONY: bench-pairs
bench-pairs: all
	rm -rf bench-pairs.runs
	-./ordeal$(EXEEXT) hunt etcd --time 10m --no-shrink --output bench-pairs.runs
	$(srcdir)/%D%/bench-pairs bench-pairs.runs/hunts/etcd-*
EXTRA_DIST += %D%/bench-pairs

# 'make bench-hunt-real [BENCH_HUNT_REAL="--systems etcd --seed 2"]': the hunt on
# the bugs of released systems in tests/real-bugs; up to 80 minutes.
BENCH_HUNT_REAL =
.PHONY: bench-hunt-real
bench-hunt-real: all
	$(srcdir)/%D%/bench-hunt-real ./ordeal$(EXEEXT) $(BENCH_HUNT_REAL)
EXTRA_DIST += %D%/bench-hunt-real

# 'make bench-state-sweep [BENCH_STATE_SWEEP="--bugs etcd-11888 --seeds 2"]': the
# cost of recording, and the time to bugs of recovery; up to three hours.
BENCH_STATE_SWEEP =
.PHONY: bench-state-sweep
bench-state-sweep: all
	$(srcdir)/%D%/bench-state-sweep ./ordeal$(EXEEXT) $(BENCH_STATE_SWEEP)
EXTRA_DIST += %D%/bench-state-sweep

# 'make bench-merge [BENCH_MERGE="100 500 --baseline OTHER/ordeal"]': a merge of
# 1,000 made-up parts with 500 trials each; it needs 1.5 GB in /tmp.
BENCH_MERGE =
.PHONY: bench-merge
bench-merge: all
	$(srcdir)/%D%/bench-merge ./ordeal$(EXEEXT) $(BENCH_MERGE)
EXTRA_DIST += %D%/bench-merge

# 'make bench-findings': what 1,000 nights on record add to a gate.
.PHONY: bench-findings
bench-findings: ordeal-sim$(EXEEXT)
	ORDEAL_BUILDDIR=. $(srcdir)/%D%/bench-findings
EXTRA_DIST += %D%/bench-findings

# 'make bench-hunt-open [BENCH_HUNT_OPEN="--check"]': hunts on the newest versions of
# eight shipped systems; four hours.  Run it again to resume.
BENCH_HUNT_OPEN =
.PHONY: bench-hunt-open
bench-hunt-open: all
	$(srcdir)/%D%/bench-hunt-open ./ordeal$(EXEEXT) $(BENCH_HUNT_OPEN)
EXTRA_DIST += %D%/bench-hunt-open

# 'make bench-shrink [BENCH_SHRINK="--bugs torn-tail --pin"]': shrinks of the
# hunt's findings in tests/raft; about 90 minutes.
BENCH_SHRINK =
.PHONY: bench-shrink
bench-shrink: all
	$(srcdir)/%D%/bench-shrink ./ordeal$(EXEEXT) $(BENCH_SHRINK)
EXTRA_DIST += %D%/bench-shrink

# 'make bench-replay [REPLAYS="etcd:3 ..."]': deterministic runs against the host; half an hour.
EXTRA_DIST += %D%/bench-replay
.PHONY: bench-replay
bench-replay: all
	ORDEAL_BUILDDIR=. $(srcdir)/%D%/bench-replay $(REPLAYS)

# 'make bench-gate-time [BENCH_GATE="smoke --provider kubevirt"]': where the time of a gate of the
# example goes, on three machines; ten minutes.
BENCH_GATE = nightly --provider libvirt --only '*-power' --budget 9m --seed 1
.PHONY: bench-gate-time
bench-gate-time: all
	rm -rf gate-time && mkdir gate-time
	cd gate-time && ../ordeal$(EXEEXT) system new kv >/dev/null
	-cd gate-time && ../ordeal$(EXEEXT) gate ./kv $(BENCH_GATE) --output runs
	$(srcdir)/%D%/bench-gate-time gate-time/runs/gates/*
EXTRA_DIST += %D%/bench-gate-time

# The CPU time of a check with the timeline of service.
EXTRA_DIST += %D%/bench-service

# The CPU time of runs that record their disks.
EXTRA_DIST += %D%/bench-trial
