/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/program/talk.h"
#include "base/text/utf8.h"
#include "systems/requests/trouble.h"

int
trouble_set(struct trouble *t, unsigned kind, const char *fmt, ...)
{
    char text[TROUBLE_TEXT_SIZE + 4];
    size_t len = 0;
    va_list ap;

    if (kind & TROUBLE_OVER_LIMIT)
        len = (size_t)(stpcpy(text, TALK_OVER_LIMIT) - text);
    va_start(ap, fmt);
    vsnprintf(text + len, sizeof(text) - len, fmt, ap);
    va_end(ap);
    len = utf8_cut(text, strlen(text), TROUBLE_TEXT_SIZE - 1);
    memcpy(t->text, text, len);
    t->text[len] = '\0';
    t->kind = kind;
    return -1;
}

int
trouble_before_effect(struct trouble *t, const char *prefix)
{
    if (t->kind & TROUBLE_FAILED)
        return -1;
    /* The analyzer knows a limit by the beginning of the text. */
    return trouble_set(t, (t->kind & ~TROUBLE_OVER_LIMIT) | TROUBLE_FAILED,
                       "%s%s", t->kind & TROUBLE_OVER_LIMIT ? "" : prefix,
                       t->text);
}

int
trouble_after_effect(struct trouble *t)
{
    if (t->kind & TROUBLE_FAILED)
        t->kind = TROUBLE_UNKNOWN;
    return -1;
}
