# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/threads.yaml

check_PROGRAMS += test-trials
test_trials_SOURCES = %D%/test-trials.c
test_trials_LDADD = $(ordeal_LDADD)
