/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the system.yaml of an import. */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/yaml.h"
#include "systems/compose/import.h"

#define WRITE_FLOW_BYTES_MAX 80

json_t *
import_literal(const char *text)
{
    CLEANUP(buf_release) struct buf out = {.max = SIZE_MAX / 2};

    /* systems/words.h has the rules. */
    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '{' && (c[1] == '{' || (isalpha((unsigned char)c[1]) &&
                                          (c == text || c[-1] != '$'))))
            buf_puts(&out, "{");
        buf_append(&out, c, 1);
    }
    return json_string(buf_text(&out));
}

static bool
write_fits_line(const json_t *value)
{
    CLEANUP_FREE char *dump = json_dumps(value, 0);

    return json_is_array(value) && strlen(dump) <= WRITE_FLOW_BYTES_MAX;
}

int
import_write(const json_t *root, struct buf *out, struct error *err)
{
    return yaml_write(root, write_fits_line, out)
               ? 0
               : error_set(err, ERROR_CONFIG,
                           "the system.yaml would exceed %zu KiB",
                           out->max >> 10);
}
