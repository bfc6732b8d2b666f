/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/text/drawing.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"

#define DRAWING_PADDING 6
/* Fewer letters have none to spare for an ellipsis. */
#define DRAWING_ELLIPSIS_MIN 10

void
drawing_text(struct buf *out, double x, double y, const char *class,
             const char *text, size_t letters)
{
    bool cut = letters >= DRAWING_ELLIPSIS_MIN &&
               text[utf8_span(text, letters)] != '\0';
    CLEANUP_FREE char *part =
        xasprintf("%.*s%s", (int)utf8_span(text, letters - cut), text,
                  cut ? "\xe2\x80\xa6" : "");

    buf_printf(out, "<text class=\"%s\" x=\"%.1f\" y=\"%.1f\">", class, x, y);
    text_xml(out, part);
    buf_puts(out, "</text>");
}

size_t
drawing_bar(struct buf *out, const struct drawing_bar *b, const char *text,
            size_t letters_min)
{
    double width = b->right - b->left, point = b->right - b->height / 3;
    double inside = width - DRAWING_PADDING - 2;
    size_t letters = inside < 0 ? 0 : (size_t)(inside / DRAWING_LETTER_WIDTH);

    if (b->open)
        buf_printf(out,
                   "<path d=\"M%.1f %.1fH%.1fL%.1f %.1fL%.1f %.1fH%.1fZ\"/>",
                   b->left, b->top, point, b->right, b->top + b->height / 2,
                   point, b->top + b->height, b->left);
    else
        buf_printf(out,
                   "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.0f\" "
                   "rx=\"%u\"/>",
                   b->left, b->top, width, b->height, b->radius);
    if (letters >= letters_min)
        drawing_text(out, b->left + DRAWING_PADDING, b->top + b->height / 2 + 4,
                     "in", text, letters);
    return letters;
}
