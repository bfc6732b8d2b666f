# SPDX-License-Identifier: Apache-2.0
# report.html and the pages of ordeal serve in a headless browser.
TESTS += %D%/report.py %D%/serve.py %D%/timeline.py
EXTRA_DIST += %D%/report.py %D%/serve.py %D%/timeline.py %D%/browser.py
check_PROGRAMS += make-sample
make_sample_SOURCES = %D%/make-sample.c tests/lib/sample-bundle.h
make_sample_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
