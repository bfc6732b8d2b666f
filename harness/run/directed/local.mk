# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += harness/run/adhoc-trial.c \
	%D%/api-restarts.c \
	%D%/burst.c \
	%D%/calls.c \
	%D%/commit-kills.c \
	%D%/directed.c \
	%D%/directed.h \
	%D%/each-action.c \
	%D%/early-ack.c \
	%D%/episodic.c \
	%D%/full-store.c \
	%D%/knob-change.c \
	%D%/knob-values.c \
	%D%/large-values.c \
	%D%/leases.c \
	%D%/moves.c \
	%D%/sequences.c \
	%D%/sequences.h \
	%D%/stale-standby.c \
	%D%/stalled-threads.c \
	%D%/steps.c \
	%D%/steps.h \
	%D%/table.h \
	%D%/upgrades.c \
	%D%/upgrades.h
