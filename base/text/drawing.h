/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The SVG bars that show a finding, in the page of 'ordeal check --html'.  The
 * caller's style sheet gives them their colours.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_TEXT_DRAWING_H
#define ORDEAL_BASE_TEXT_DRAWING_H

#include "base/buf.h"

/* Of the page's monospace font, at most. */
#define DRAWING_LETTER_WIDTH 7.3

struct drawing_bar {
    double left, right, top, height;
    unsigned radius; /* of its corners */
    bool open;       /* its outcome is unknown: it ends in a point */
};

/* Appends the bar with as much of 'text' as fits; returns how many letters do.
 * It writes no text where fewer than 'letters_min' fit. */
size_t drawing_bar(struct buf *out, const struct drawing_bar *bar,
                   const char *text, size_t letters_min);

/* Appends at most 'letters' letters of the text; an ellipsis marks a cut. */
void drawing_text(struct buf *out, double x, double y, const char *class,
                  const char *text, size_t letters);

#endif
