/* SPDX-License-Identifier: Apache-2.0 */
/* Writes YAML in which each string reads back as the same string. */
#include "config.h"

#include <string.h>
#include <yaml.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/yaml.h"

/* The emitter quotes what YAML's syntax needs, but knows nothing of types. */
static yaml_scalar_style_t
write_style(const char *text)
{
    static const char words[] = " true false null ~ yes no on off y n << ";
    CLEANUP_FREE char *word = xasprintf(" %s ", text);

    if (strchr(text, '\n') != NULL)
        return YAML_LITERAL_SCALAR_STYLE;
    return strspn(text, "+-.:_0123456789eE") == strlen(text) ||
                   strncmp(text, "0x", 2) == 0 || strncmp(text, "0o", 2) == 0 ||
                   strcasestr(words, word) != NULL
               ? YAML_SINGLE_QUOTED_SCALAR_STYLE
               : YAML_ANY_SCALAR_STYLE;
}

static int
write_scalar(yaml_document_t *doc, const char *text, yaml_scalar_style_t style)
{
    return yaml_document_add_scalar(doc, NULL, (const yaml_char_t *)text, -1,
                                    style);
}

/* Returns the number of the node in the document. */
static int
write_node(yaml_document_t *doc, json_t *value, yaml_fits_line *fits)
{
    const char *key;
    json_t *item;
    size_t i;
    int node;

    if (json_is_string(value))
        return write_scalar(doc, json_string_value(value),
                            write_style(json_string_value(value)));
    if (!json_is_array(value) && !json_is_object(value)) {
        CLEANUP_FREE char *dump =
            json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));

        return write_scalar(doc, dump, YAML_PLAIN_SCALAR_STYLE);
    }
    node =
        json_is_object(value)
            ? yaml_document_add_mapping(doc, NULL,
                                        fits(value) ? YAML_FLOW_MAPPING_STYLE
                                                    : YAML_BLOCK_MAPPING_STYLE)
            : yaml_document_add_sequence(doc, NULL,
                                         fits(value)
                                             ? YAML_FLOW_SEQUENCE_STYLE
                                             : YAML_BLOCK_SEQUENCE_STYLE);
    json_object_foreach (value, key, item) {
        /* The key of triggers stands as in the manual. */
        int name = write_scalar(doc, key,
                                strcmp(key, "on") == 0 ? YAML_PLAIN_SCALAR_STYLE
                                                       : write_style(key));

        yaml_document_append_mapping_pair(doc, node, name,
                                          write_node(doc, item, fits));
    }
    json_array_foreach (value, i, item)
        yaml_document_append_sequence_item(doc, node,
                                           write_node(doc, item, fits));
    return node;
}

static int
write_bytes(void *ctx, unsigned char *data, size_t len)
{
    struct buf *out = ctx;

    buf_append(out, data, len);
    return !out->truncated;
}

bool
yaml_write(const json_t *root, yaml_fits_line *fits, struct buf *out)
{
    yaml_emitter_t emitter;
    yaml_document_t doc;
    bool written;

    if (!yaml_emitter_initialize(&emitter) ||
        !yaml_document_initialize(&doc, NULL, NULL, NULL, 1, 1))
        arena_out_of_memory(0);
    yaml_emitter_set_output(&emitter, write_bytes, out);
    yaml_emitter_set_width(&emitter, -1);
    yaml_emitter_set_unicode(&emitter, 1);
    write_node(&doc, (json_t *)root, fits);
    written = yaml_emitter_dump(&emitter, &doc) && yaml_emitter_flush(&emitter);
    yaml_emitter_delete(&emitter);
    return written;
}
