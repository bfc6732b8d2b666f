/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <string.h>
#include <sys/stat.h>
#include <yaml.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/yaml.h"
#include "harness/scenario/yaml-line.h"

struct yaml_search {
    yaml_document_t document;
    yaml_node_t *scope; /* later words are looked for below this node */
    unsigned line;
    const char *word;
    size_t len;
};

static bool
yaml_search_matches(struct yaml_search *s, const yaml_node_t *node)
{
    if (node->type != YAML_SCALAR_NODE || node->data.scalar.length != s->len ||
        memcmp(node->data.scalar.value, s->word, s->len) != 0)
        return false;
    s->line = (unsigned)node->start_mark.line + 1;
    return true;
}

/* Looks for the word as a key or a value, exactly 'depth' levels down. */
static bool
yaml_search_at(struct yaml_search *s, yaml_node_t *node, unsigned depth)
{
    yaml_document_t *d = &s->document;

    if (depth == 0)
        return yaml_search_matches(s, node);
    if (node->type == YAML_SEQUENCE_NODE)
        for (yaml_node_item_t *item = node->data.sequence.items.start;
             item < node->data.sequence.items.top; item++)
            if (yaml_search_at(s, yaml_document_get_node(d, *item), depth - 1))
                return true;
    if (node->type != YAML_MAPPING_NODE)
        return false;
    for (yaml_node_pair_t *pair = node->data.mapping.pairs.start;
         pair < node->data.mapping.pairs.top; pair++) {
        yaml_node_t *value = yaml_document_get_node(d, pair->value);

        if (depth == 1 &&
            yaml_search_matches(s, yaml_document_get_node(d, pair->key))) {
            s->scope = value->type == YAML_SCALAR_NODE ? node : value;
            return true;
        }
        if (yaml_search_at(s, value, depth - 1))
            return true;
    }
    return false;
}

static void
yaml_search_word(struct yaml_search *s, const char *word, size_t len)
{
    s->word = word;
    s->len = len;
    for (unsigned depth = 1; depth <= YAML_DEPTH_MAX; depth++)
        if (yaml_search_at(s, s->scope, depth))
            return;
}

static void
yaml_search_item(struct yaml_search *s, long index)
{
    const yaml_node_t *list = s->scope;

    if (list->type != YAML_SEQUENCE_NODE || index < 0 ||
        index >=
            list->data.sequence.items.top - list->data.sequence.items.start)
        return;
    s->scope = yaml_document_get_node(&s->document,
                                      list->data.sequence.items.start[index]);
    s->line = (unsigned)s->scope->start_mark.line + 1;
}

/* Follows 'WORD', WORD: and WORD[N], up to where the advice begins. */
static void
yaml_search_message(struct yaml_search *s, const char *c)
{
    while (*c != '\0' && *c != ';' && strncmp(c, " must ", 6) != 0) {
        size_t len = 0;

        while (isalnum((unsigned char)c[len]) || c[len] == '_')
            len++;
        if (*c == '\'') {
            len = 1 + strcspn(c + 1, "'");
            yaml_search_word(s, c + 1, len - 1);
            len += c[len] != '\0';
        } else if (*c == '(') {
            len = strcspn(c, ")");
        } else if (*c == '[') {
            yaml_search_item(s, strtol(c + 1, NULL, 10));
        } else if (len > 0 && (c[len] == ':' || c[len] == '[')) {
            yaml_search_word(s, c, len);
        }
        c += len == 0 ? 1 : len;
    }
}

unsigned
yaml_line_of(const char *path, const char *message)
{
    struct error ignored = {0};
    struct yaml_search s = {0};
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
    if (yaml_parser_load(&parser, &s.document)) {
        s.scope = yaml_document_get_root_node(&s.document);
        yaml_search_message(&s, message);
        yaml_document_delete(&s.document);
    }
    yaml_parser_delete(&parser);
    return s.line;
}

int
yaml_locate_error(const char *path, struct error *err)
{
    unsigned line = yaml_line_of(path, err->text);

    return line == 0 ? error_wrap(err, "%s", path)
                     : error_wrap(err, "%s:%u", path, line);
}
