# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/clusters.c %D%/clusters.h \
	%D%/control.c %D%/control.h \
	%D%/deploy.c %D%/deploy.h \
	%D%/inventory.c %D%/inventory.h \
	%D%/deployment.c %D%/deployment.h \
	%D%/digests.c %D%/digests.h \
	%D%/host-watch.c %D%/host-watch.h \
	%D%/keeper.c %D%/keeper.h \
	%D%/logs/assertions.c %D%/logs/assertions.h \
	%D%/logs/crashes.c %D%/logs/crashes.h \
	%D%/logs/exceptions.c \
	%D%/logs/last-error.c %D%/logs/last-error.h \
	%D%/logs/panics.c \
	%D%/logs/levels.c \
	%D%/logs/scan.c %D%/logs/scan.h \
	%D%/logs/follower.c %D%/logs/follower.h \
	%D%/logs/stream.c %D%/logs/stream.h \
	%D%/logs/syntax.h \
	%D%/loss.c %D%/loss.h \
	%D%/monitor.c %D%/monitor.h \
	%D%/node-logs.c %D%/node-logs.h \
	%D%/sampler.c %D%/sampler.h \
	%D%/note.c %D%/note.h \
	%D%/order.c %D%/order.h \
	%D%/unsupported.c %D%/unsupported.h \
	%D%/hash-cache.c %D%/hash-cache.h \
	%D%/inputs.c %D%/inputs.h \
	%D%/libraries.c %D%/libraries.h \
	%D%/same-releases.c %D%/same-releases.h \
	%D%/restarter.c %D%/restarter.h \
	%D%/starts.c %D%/starts.h \
	%D%/run-delay.c %D%/run-delay.h
