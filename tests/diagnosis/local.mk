# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/bundles %D%/expected.txt %D%/planted.py

EXTRA_DIST += %D%/released-signatures.txt
check_PROGRAMS += print-findings
print_findings_SOURCES = %D%/print-findings.c
print_findings_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=anomaly_say,--wrap=anomaly_vsay
print_findings_LDADD = $(ORDEAL_ARTIFACTS_LIBS)
