/* SPDX-License-Identifier: Apache-2.0 */
/* A map or list of scalars and lists of scalars takes one line; others nest. */
#include "config.h"

#include <string.h>

#include "base/buf.h"
#include "base/file.h"
#include "base/yaml.h"
#include "harness/suites/gate/suite-file.h"

#define SUITE_FILE_BYTES_MAX (8u << 20)

/* Whether the text means itself without quotes, also inside brackets. */
static bool
suite_file_is_plain(const char *text)
{
    struct error ignored = {0};
    json_auto_t *read = yaml_load_text("", text, strlen(text), &ignored);

    return strpbrk(text, ",:[]{}#?") == NULL && json_is_string(read) &&
           strcmp(json_string_value(read), text) == 0;
}

static bool
suite_file_is_flat(json_t *value, bool in_map)
{
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach (value, key, item) {
        if (json_is_object(item) || !suite_file_is_flat(item, true))
            return false;
    }
    json_array_foreach (value, i, item) {
        if (json_is_object(item) || (in_map && json_is_array(item)))
            return false;
    }
    return true;
}

static void
suite_file_flow(struct buf *out, json_t *value)
{
    CLEANUP_FREE char *scalar = NULL;
    const char *key, *comma = "";
    json_t *item;
    size_t i;

    if (json_is_string(value) &&
        suite_file_is_plain(json_string_value(value))) {
        buf_puts(out, json_string_value(value));
        return;
    }
    if (!json_is_object(value) && !json_is_array(value)) {
        scalar = json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
        buf_puts(out, scalar);
        return;
    }
    buf_puts(out, json_is_object(value) ? "{" : "[");
    json_object_foreach (value, key, item) {
        buf_printf(out, "%s%s: ", comma, key);
        suite_file_flow(out, item);
        comma = ", ";
    }
    json_array_foreach (value, i, item) {
        buf_puts(out, i == 0 ? "" : ", ");
        suite_file_flow(out, item);
    }
    buf_puts(out, json_is_object(value) ? "}" : "]");
}

/* The first line of a block goes on where 'out' ends. */
static void
suite_file_block(struct buf *out, json_t *value, int indent)
{
    const char *key;
    json_t *item;
    size_t i = 0;

    if (suite_file_is_flat(value, false)) {
        suite_file_flow(out, value);
        buf_puts(out, "\n");
        return;
    }
    json_object_foreach (value, key, item) {
        buf_printf(out, "%*s%s:", i++ == 0 ? 0 : indent, "", key);
        if (suite_file_is_flat(item, false))
            buf_puts(out, " ");
        else
            buf_printf(out, "\n%*s", indent + 2, "");
        suite_file_block(out, item, indent + 2);
    }
    json_array_foreach (value, i, item) {
        buf_printf(out, "%*s- ", i == 0 ? 0 : indent, "");
        suite_file_block(out, item, indent + 2);
    }
}

int
suite_file_write(const char *path, const json_t *suite, const char *comment,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf out = {.max = SUITE_FILE_BYTES_MAX};

    if (path_exists(path))
        return error_set(err, ERROR_CONFIG,
                         "'%s' exists; remove it, or name another file", path);
    buf_printf(&out, "# %s\n", comment);
    suite_file_block(&out, (json_t *)suite, 0);
    return file_write_atomic(path, buf_text(&out), out.len, 0644, err);
}
