# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/latency.c %D%/latency.h %D%/mix.c %D%/mix.h \
	%D%/load.c %D%/load.h %D%/spread.h \
	%D%/load-internal.h %D%/late-retries.c %D%/last-keys.c \
	%D%/misreads.c %D%/misreads.h \
	%D%/backlog.c %D%/backlog.h %D%/expiry.c \
	%D%/endpoints.c %D%/endpoints.h %D%/setup.c \
	%D%/exchange.c %D%/exchange.h \
	%D%/ask.c %D%/attempt.c %D%/client-thread.c \
	%D%/deliver.c %D%/probe.c %D%/resolve.c \
	%D%/route.c %D%/sweep.c %D%/fill.c \
	%D%/burst.c %D%/burst.h %D%/throttle.c %D%/throttle.h \
	%D%/governor.c %D%/governor.h \
	%D%/provoke.c %D%/window.c \
	%D%/tamper.c %D%/tamper.h
