/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/program/any-json.h"
#include "base/value-text.h"

static bool
text_is_plain(const char *text)
{
    for (const char *p = text; *p != '\0'; p++)
        if ((unsigned char)*p < 0x20 || *p == 0x7f || strchr(" \"=[],", *p))
            return false;
    return *text != '\0' && *text != '#';
}

void
value_text(struct buf *out, const struct value *v)
{
    char id[ID128_TEXT_SIZE];

    switch (v->type) {
    case VALUE_INT:
        buf_printf(out, "%" PRId64, v->integer);
        return;
    case VALUE_ID:
        /* Those that systems count are numbers to everybody. */
        if (v->id.hi == 0) {
            buf_printf(out, "%" PRIu64, v->id.lo);
            return;
        }
        id128_format(v->id, id);
        buf_printf(out, "#%s", id);
        return;
    case VALUE_LIST:
        if (any_json_text(v, out))
            return;
        buf_puts(out, "[");
        for (size_t i = 0; i < v->list.count; i++) {
            if (i > 0)
                buf_puts(out, ",");
            value_text(out, &v->list.items[i]);
        }
        buf_puts(out, "]");
        return;
    default:
        break;
    }
    if (v->type == VALUE_STRING && text_is_plain(v->string.text)) {
        buf_puts(out, v->string.text);
    } else {
        json_t *json = value_to_json(v);
        CLEANUP_FREE char *text = json_dumps(json, JSON_ENCODE_ANY);

        buf_puts(out, text == NULL ? "?" : text);
        json_decref(json);
    }
}
