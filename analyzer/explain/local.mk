# SPDX-License-Identifier: Apache-2.0
libordeal_analyzer_a_SOURCES += \
	%D%/certificate.c \
	%D%/check.c %D%/check.h \
	%D%/choices.c \
	%D%/core-history.c \
	%D%/due.c \
	%D%/edges.c \
	%D%/element.c %D%/element.h \
	%D%/explain.h \
	%D%/html.c %D%/html.h \
	%D%/layout.c %D%/layout.h \
	%D%/relevant.c %D%/relevant.h \
	%D%/shrink.c \
	%D%/story-kernel.c %D%/story.h \
	%D%/suppose.c %D%/suppose.h \
	%D%/svg.c \
	%D%/text.c \
	%D%/words.c %D%/words.h
EXTRA_DIST += %D%/ordeal-verify
bin_SCRIPTS += ordeal-verify
CLEANFILES += ordeal-verify
ordeal-verify: %D%/ordeal-verify Makefile
	$(AM_V_GEN)sed 's/@[V]ERSION@/$(VERSION)/' $< >$@ && chmod 755 $@

EXTRA_DIST += %D%/html.css %D%/timeline-head.html
