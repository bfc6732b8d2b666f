# SPDX-License-Identifier: Apache-2.0
# report.html and the pages of ordeal serve in a headless browser.
EXTRA_DIST += %D%/browser.py
check_PROGRAMS += make-sample
make_sample_SOURCES = %D%/make-sample.c %D%/soak.c %D%/soak.h \
	tests/lib/sample-bundle.h
make_sample_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
