/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/never-ran.h"
#include "artifacts/suspects.h"
#include "artifacts/tracked/tracked.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/text/quote.h"

/* Enough for all classes of faults. The rest is counted. */
#define NEVER_RAN_NAMES_MAX 12

static void
never_ran_put_texts(struct buf *out, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list) && i < NEVER_RAN_NAMES_MAX;
         i++) {
        const char *text = json_get_text(json_array_get(list, i), "text");

        buf_puts(out, "; ");
        text_plain(out, text, strlen(text));
    }
    if (json_array_size(list) > NEVER_RAN_NAMES_MAX)
        buf_puts(out, "; and more");
}

void
never_ran_put_knobs(struct buf *out, const json_t *state, const char *before,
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

bool
never_ran_lacks_faults(const json_t *state)
{
    return json_get_bool(state, "no_fault_tested") &&
           !json_get_is(state, "status", "violation");
}

const char *
never_ran_find_cause(const json_t *state)
{
    const json_t *note =
        json_array_get(json_get_path(state, "parts", "notes"), 0);
    const json_t *gap = json_array_get(json_object_get(state, "gaps"), 0);

    if (json_get_string(state, "stale") != NULL)
        return json_get_string(state, "stale");
    if (note != NULL || gap != NULL)
        return json_get_text(note ?: gap, "text");
    return never_ran_lacks_faults(state) ? "no fault was tested to a verdict"
                                         : NULL;
}

void
never_ran_put(struct buf *out, const json_t *state)
{
    const json_t *names = json_object_get(state, "never_ran");
    size_t count = json_array_size(names);
    const char *stale = json_get_string(state, "stale");

    never_ran_put_knobs(out, state, "; with ", NULL);
    tracked_put_count(out, state);
    suspects_put_count(out, state);
    if (stale != NULL) {
        buf_puts(out, "; ");
        text_plain(out, stale, strlen(stale));
    }
    if (never_ran_lacks_faults(state))
        buf_puts(out, "; no fault was tested to a verdict");
    never_ran_put_texts(out, json_get_path(state, "parts", "notes"));
    never_ran_put_texts(out, json_object_get(state, "gaps"));
    for (size_t i = 0; i < count && i < NEVER_RAN_NAMES_MAX; i++) {
        const json_t *name = json_array_get(names, i);

        buf_puts(out, i == 0 ? "; never ran: " : ", ");
        if (json_is_string(name))
            text_plain(out, json_string_value(name), json_string_length(name));
    }
    if (count > NEVER_RAN_NAMES_MAX)
        buf_printf(out, " and %zu more", count - NEVER_RAN_NAMES_MAX);
}
