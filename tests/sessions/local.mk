# SPDX-License-Identifier: Apache-2.0
check_PROGRAMS += test-sessions
test_sessions_SOURCES = %D%/test-sessions.c
test_sessions_LDADD = $(ordeal_LDADD)
EXTRA_DIST += %D%/seats/server.py %D%/seats/system.yaml
EXTRA_DIST += %D%/lists/server.py %D%/lists/system.yaml
