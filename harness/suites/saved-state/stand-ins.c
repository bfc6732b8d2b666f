/* SPDX-License-Identifier: Apache-2.0 */
/* The script has {MASKED_1} for a password of the description. It takes the
 * value from its environment, or else from the user's file, by the text that
 * precedes it there. */
#include "config.h"

#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/system-secrets.h"
#include "harness/suites/saved-state/saved-internal.h"

static constexpr ptrdiff_t STAND_IN_CONTEXT_MAX = 40;

/* Returns whether the file has the value after a text that occurs only there,
 * or first there. */
static bool
stand_in_put_source(struct buf *out, size_t number, const char *value,
                    const char *path)
{
    CLEANUP_FREE char *text =
        file_read(path ?: "", SAVED_TEXT_BYTES_MAX, NULL, &(struct error){0});
    CLEANUP_FREE char *masked = xstrdup(text ?: "");

    redact(masked, strlen(masked));
    for (const char *at = text; at != NULL && (at = strstr(at, value)); at++) {
        const char *from = at;
        CLEANUP_FREE char *before = NULL;

        while (from > text && at - from < STAND_IN_CONTEXT_MAX &&
               from[-1] > '\n' && masked[from - 1 - text] != '*')
            from--;
        before = xasprintf("%.*s", (int)(at - from), from);
        if (from == at || masked[at - text] != '*' ||
            strstr(text, before) != from)
            continue;
        buf_printf(out, "take_secret MASKED_%zu %zu ", number, strlen(value));
        text_shell(out, path);
        buf_puts(out, " ");
        text_shell(out, before);
        buf_puts(out, "\n");
        return true;
    }
    return false;
}

void
saved_put_stand_ins(const struct saved *s, struct buf *script, size_t place)
{
    const struct scenario *scenario = s->recording->scenario;
    CLEANUP_FREE char *text = xstrdup(buf_text(script));
    CLEANUP_FREE char *masked = xstrdup(text);
    CLEANUP(strings_release) struct strings values = {0};
    CLEANUP(buf_release) struct buf rest = {.max = script->max};

    if (script->truncated || !redact(masked + place, script->len - place))
        return;
    buf_reset(script);
    buf_append(script, text, place);
    for (size_t at = place, len, i; text[at] != '\0'; at += len ?: 1) {
        CLEANUP_FREE char *value = NULL;

        len = strspn(masked + at, "*");
        if (strncmp(masked + at, text + at, len) == 0) {
            buf_append(&rest, text + at, len ?: 1);
            continue;
        }
        value = xasprintf("%.*s", (int)len, text + at);
        if (strings_add(&values, value) &&
            !stand_in_put_source(
                script, values.count, value,
                json_get_string(scenario->named_system, SYSTEM_SECRETS_KEY)))
            stand_in_put_source(script, values.count, value,
                                scenario->system_path);
        for (i = 0; strcmp(values.items[i], value) != 0;)
            i++;
        buf_printf(&rest, "{MASKED_%zu}", i + 1);
    }
    buf_puts(script, buf_text(&rest));
    script->truncated |= rest.truncated;
}
