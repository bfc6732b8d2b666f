# SPDX-License-Identifier: Apache-2.0
TESTS += %D%/saved.py %D%/witnesses.py
EXTRA_DIST += %D%/bundles %D%/expected.txt %D%/planted.py %D%/saved.py %D%/witnesses.py

TESTS += %D%/signatures.py
EXTRA_DIST += %D%/signatures.py %D%/released-signatures.txt
check_PROGRAMS += print-findings
print_findings_SOURCES = %D%/print-findings.c
print_findings_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=anomaly_say,--wrap=anomaly_vsay
print_findings_LDADD = $(ORDEAL_ARTIFACTS_LIBS)
