/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/caveats.h"
#include "artifacts/suspects.h"
#include "artifacts/tracked/tracked.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/text/quote.h"

void
caveats_put_knobs(struct buf *out, const json_t *state, const char *before,
                  void (*quote)(struct buf *, const char *))
{
    /* A hunt has them in its options; its own "knobs" counts trials. */
    const json_t *options = json_object_get(state, "options") ?: state;
    CLEANUP(buf_release) struct buf words = {.max = out->max};
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(options, "knobs"), name, value) {
        CLEANUP_FREE char *other =
            json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        CLEANUP_FREE char *word =
            xasprintf("%s=%s", name, json_string_value(value) ?: other);

        buf_puts(&words, words.len == 0 ? "--knob " : " --knob ");
        text_shell_word(&words, word);
    }
    if (words.len == 0)
        return;
    buf_puts(out, before);
    if (quote != NULL)
        quote(out, buf_text(&words));
    else
        text_plain(out, buf_text(&words), words.len);
}

void
caveats_put(struct buf *out, const json_t *state)
{
    caveats_put_knobs(out, state, "; with ", NULL);
    tracked_put_count(out, state);
    suspects_put_count(out, state);
}
