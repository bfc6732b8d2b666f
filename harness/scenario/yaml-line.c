/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/stat.h>
#include <yaml.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/yaml.h"
#include "harness/scenario/yaml-line.h"

static bool
yaml_is_word(const yaml_node_t *node, const char *word)
{
    return node->type == YAML_SCALAR_NODE &&
           strcmp((const char *)node->data.scalar.value, word) == 0;
}

/* Returns an item of a list or a value of a map; NULL after the last. */
static yaml_node_t *
yaml_child(yaml_document_t *d, const yaml_node_t *node, long index)
{
    if (node->type == YAML_SEQUENCE_NODE &&
        index < node->data.sequence.items.top - node->data.sequence.items.start)
        return yaml_document_get_node(d,
                                      node->data.sequence.items.start[index]);
    if (node->type == YAML_MAPPING_NODE &&
        index < node->data.mapping.pairs.top - node->data.mapping.pairs.start)
        return yaml_document_get_node(
            d, node->data.mapping.pairs.start[index].value);
    return NULL;
}

static yaml_node_t *
yaml_find_value(yaml_document_t *d, const yaml_node_t *node, const char *word)
{
    yaml_node_t *child, *found = NULL;

    for (long i = 0; found == NULL && (child = yaml_child(d, node, i)) != NULL;
         i++)
        found =
            yaml_is_word(child, word) ? child : yaml_find_value(d, child, word);
    return found;
}

/* Returns the node that one step leads to, and sets its line. */
static yaml_node_t *
yaml_step(yaml_document_t *d, const yaml_node_t *node, const char *step,
          unsigned *line)
{
    char *end;
    long index = strtol(step, &end, 10);
    yaml_node_t *next;

    for (long i = 0; node->type == YAML_MAPPING_NODE &&
                     (next = yaml_child(d, node, i)) != NULL;
         i++) {
        const yaml_node_t *key =
            yaml_document_get_node(d, node->data.mapping.pairs.start[i].key);

        if (yaml_is_word(key, step)) {
            *line = (unsigned)key->start_mark.line + 1;
            return next;
        }
    }
    next = node->type == YAML_SEQUENCE_NODE && end != step && *end == '\0' &&
                   index >= 0
               ? yaml_child(d, node, index)
               : yaml_find_value(d, node, step);
    if (next != NULL)
        *line = (unsigned)next->start_mark.line + 1;
    return next;
}

unsigned
yaml_line_of(const char *path, const struct error *err)
{
    struct error ignored = {0};
    yaml_document_t document;
    unsigned line = 0;
    CLEANUP_FREE char *text = NULL;
    json_auto_t *valid = NULL; /* no aliases, so the search is bounded */
    yaml_parser_t parser;
    struct stat st;
    size_t len;

    if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) ||
        (text = file_read(path, SCENARIO_BYTES_MAX, &len, &ignored)) == NULL ||
        (valid = yaml_load_text(path, text, len, &ignored)) == NULL ||
        !yaml_parser_initialize(&parser))
        return 0;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
    if (yaml_parser_load(&parser, &document)) {
        const yaml_node_t *node = yaml_document_get_root_node(&document);

        for (const char *step = err->path;
             node != NULL && step < err->path + err->path_size;
             step += strlen(step) + 1)
            node = yaml_step(&document, node, step, &line);
        yaml_document_delete(&document);
    }
    yaml_parser_delete(&parser);
    return line;
}

int
yaml_locate_error(const char *path, struct error *err)
{
    unsigned line = yaml_line_of(path, err);

    if (path_exists(path)) {
        err->path_size = 0;
        err->located = true;
    }
    return line == 0 ? error_wrap(err, "%s", path)
                     : error_wrap(err, "%s:%u", path, line);
}
