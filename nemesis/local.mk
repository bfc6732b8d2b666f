# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-nemesis.a
libordeal_nemesis_a_SOURCES = \
	%D%/node/traced.c %D%/node/traced.h \
	%D%/process/function-trigger.c %D%/process/function-trigger.h \
	%D%/node/boot.c %D%/node/boot.h \
	%D%/process/clock-faults.c \
	%D%/process/action.c \
	%D%/process/command.c \
	%D%/process/crash-point.c \
	%D%/node/daemon.c %D%/node/daemon.h \
	%D%/net/address-change.c \
	%D%/net/downstream.c \
	%D%/net/message-log.c %D%/net/message-log.h \
	%D%/net/net-echo.c \
	%D%/net/net-fault.h \
	%D%/disk/disk-fill.c \
	%D%/net/net-faults.c \
	%D%/net/net-links.c \
	%D%/net/net-messages.c \
	%D%/net/net-params.c \
	%D%/net/net-pings.c \
	%D%/net/net-relay.c \
	%D%/net/net-trigger.c \
	%D%/node/fanout.c %D%/node/fanout.h \
	%D%/fault/fault.c %D%/fault/fault.h \
	%D%/fault/parameter.c %D%/fault/parameter.h \
	%D%/fault/early-ack.c \
	%D%/fault/file-calls.c %D%/fault/file-calls.h \
	%D%/disk/file-faults.c \
	%D%/disk/io-faults.c \
	%D%/disk/flush-trigger.c \
	%D%/disk/fs-freeze.c \
	%D%/node/guest.c %D%/node/guest.h \
	%D%/node/held.c %D%/node/held.h \
	%D%/journal.c %D%/journal.h \
	%D%/process/kill.c \
	%D%/process/members.c \
	%D%/nemesis.c %D%/nemesis.h %D%/nemesis-internal.h \
	%D%/nemesis-aim.c %D%/nemesis-hand.c %D%/nemesis-operator.c \
	%D%/nemesis-evidence.c \
	%D%/nemesis-pace.c %D%/nemesis-reboot.c \
	%D%/nemesis-record.c %D%/nemesis-recover.c \
	%D%/nemesis-due.c %D%/nemesis-end.c %D%/nemesis-steps.c \
	%D%/nemesis-triggers.c %D%/nemesis-walk.c \
	%D%/background.c %D%/background.h \
	%D%/fault/controls.c \
	%D%/fault/scope.c %D%/fault/scope.h \
	%D%/fault/source.h %D%/fault/sources.c \
	%D%/fault/view.c %D%/fault/view.h \
	%D%/plan/budget.c %D%/plan/budget.h \
	%D%/plan/fault-names.c %D%/plan/fault-names.h \
	%D%/plan/presets.c %D%/plan/presets.h \
	%D%/plan/overlap.c \
	%D%/net/netem.c \
	%D%/fault/null.c \
	%D%/fault/others.c %D%/fault/others.h \
	%D%/net/partition.c \
	%D%/process/pause.c \
	%D%/plan/plan-machines.c %D%/plan/plan-machines.h \
	%D%/plan/plan.c %D%/plan/plan-needs.c %D%/plan/planner.c \
	%D%/disk/disk.c %D%/disk/disk.h \
	%D%/disk/data-rollback.c \
	%D%/disk/disk-contents.c \
	%D%/disk/disk-faults.c \
	%D%/machine/power-cut.c \
	%D%/process/pressure.c \
	%D%/process/release.c \
	%D%/process/start-crashes.c \
	%D%/process/start-crashes.h \
	%D%/node/probe.c %D%/node/probe.h \
	%D%/fault/registry.c %D%/fault/registry.h \
	%D%/plan/schedule.c %D%/plan/schedule.h %D%/plan/schedule-internal.h \
	%D%/process/stop.c \
	%D%/process/thread-stall.c \
	%D%/fault/target.c %D%/fault/target.h \
	%D%/machine/throttle-work.c %D%/machine/throttle-work.h \
	%D%/plan/trigger.c %D%/plan/trigger.h \
	%D%/process/upgrade.c \
	%D%/machine/vm-move.c \
	%D%/net/vm-partition.c \
	%D%/machine/vm-power.c \
	%D%/machine/vm-restart.c \
	%D%/net/vm-unplug.c \
	%D%/machine/vm-rollback.c \
	%D%/machine/vm-state.c \
	%D%/machine/vm-throttle.c \
	%D%/fault/watch.c %D%/fault/watch.h
libordeal_nemesis_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
# Of the provider only what does not need a provider: the wrappers of machine.h.
ORDEAL_NEMESIS_LIBS = libordeal-nemesis.a libordeal-fabric.a \
	libordeal-systems.a $(ORDEAL_REQUESTS_LIBS) \
	libordeal-provider.a libordeal-platter.a \
	libordeal-datafs.a $(ORDEAL_FUNCTIONS_LIBS) \
	$(ARCHIVE_LIBS) $(MHD_LIBS) $(ORDEAL_YAML_LIBS)
