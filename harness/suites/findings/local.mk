# SPDX-License-Identifier: Apache-2.0
libordeal_driver_a_SOURCES += \
	%D%/life-view.c \
	%D%/life.c \
	%D%/life.h \
	%D%/lineage.c \
	%D%/lineage.h \
	%D%/night.c \
	%D%/night.h \
	%D%/retest.c \
	%D%/retest.h \
	%D%/scenarios.c \
	%D%/scenarios.h \
	%D%/store.c \
	%D%/store.h \
	harness/suites/gate/tracking/collect.c \
	harness/suites/gate/tracking/collect.h \
	harness/suites/gate/tracking/earlier.c \
	harness/suites/gate/tracking/gate-findings.c \
	harness/suites/gate/tracking/leftovers.c \
	harness/suites/gate/tracking/leftovers.h \
	harness/suites/gate/tracking/open-findings.c \
	harness/suites/gate/tracking/open-findings.h \
	harness/suites/gate/tracking/retests.c \
	harness/suites/gate/tracking/retests.h \
	harness/suites/gate/tracking/next-steps.c \
	harness/suites/gate/tracking/next-steps.h \
	harness/suites/gate/tracking/sample.c \
	harness/suites/gate/tracking/sample.h \
	harness/suites/gate/tracking/saved-rows.c \
	harness/suites/gate/tracking/saved-rows.h \
	harness/suites/hunt/tracking/hunt-findings.c \
	harness/suites/gate/tracking/tracker.c \
	harness/suites/gate/tracking/tracker.h
