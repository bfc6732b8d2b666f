/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/never-ran.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"
#include "base/text/quote.h"

/* Enough for all classes of faults. The rest is counted. */
#define NEVER_RAN_NAMES_MAX 12

void
never_ran_put(struct buf *out, const json_t *state)
{
    const json_t *names = json_object_get(state, "never_ran");
    const json_t *gaps = json_object_get(state, "gaps");
    size_t count = json_array_size(names);

    suspects_put_count(out, state);
    if (json_get_bool(state, "no_fault_tested"))
        buf_puts(out, "; no fault was tested to a verdict");
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        const char *text = json_get_text(json_array_get(gaps, i), "text");

        buf_puts(out, "; ");
        text_plain(out, text, strlen(text));
    }
    for (size_t i = 0; i < count && i < NEVER_RAN_NAMES_MAX; i++) {
        const json_t *name = json_array_get(names, i);

        buf_puts(out, i == 0 ? "; never ran: " : ", ");
        if (json_is_string(name))
            text_plain(out, json_string_value(name), json_string_length(name));
    }
    if (count > NEVER_RAN_NAMES_MAX)
        buf_printf(out, " and %zu more", count - NEVER_RAN_NAMES_MAX);
}
