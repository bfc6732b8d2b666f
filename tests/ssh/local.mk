# SPDX-License-Identifier: Apache-2.0
UNIT_TESTS += test-mux
test_mux_SOURCES = %D%/test-mux.c
test_mux_LDADD = $(ORDEAL_REMOTE_LIBS)
EXTRA_DIST += %D%/host %D%/lab.sh
