/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/relay.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "systems/databases.h"
#include "systems/knobs.h"
#include "systems/service.h"
#include "systems/words.h"

void
words_place_any(struct words_place *ret, struct cluster *cluster)
{
    *cluster = (struct cluster){.node_count = 1, .run_id = "r"};
    snprintf(cluster->nodes[0].name, sizeof(cluster->nodes[0].name), "n1");
    snprintf(cluster->nodes[0].cluster_address,
             sizeof(cluster->nodes[0].cluster_address), "10.0.0.1");
    ret->cluster = cluster;
    ret->node = 0;
}

/* "n2.address}". The cluster of words_place_any() stands for any size. */
static const char *
words_other_address(const struct words_place *p, const char *name)
{
    bool any = p->cluster->runtime_dir[0] == '\0';

    for (unsigned i = 0; i < (any ? NODE_COUNT_MAX : p->cluster->node_count);
         i++) {
        char own[32];

        snprintf(own, sizeof(own), "n%u.address}", i + 1);
        if (strncmp(name, own, strlen(own)) == 0)
            return node_address(&p->cluster->nodes[i]);
    }
    return NULL;
}

static const char *
words_number(unsigned value, char ret[static KNOB_VALUE_MAX + 1])
{
    snprintf(ret, KNOB_VALUE_MAX + 1, "%u", value);
    return ret;
}

static bool
words_is(const char *name, size_t len, const char *word)
{
    return strlen(word) == len && strncmp(name, word, len) == 0;
}

/* Returns the URL of a database role's node, counted from 0, or NULL. */
static const char *
words_url(const struct words_place *p, const struct role *r, unsigned index,
          char text[static KNOB_VALUE_MAX + 1])
{
    const json_t *url =
        json_object_get(database_of(json_object_get(p->roles, r->name)), "url");

    if (url == NULL || index >= node_set_count(r->nodes))
        return NULL;
    snprintf(text, KNOB_VALUE_MAX + 1, "%.32s%.46s:%d%.32s",
             json_get_text(url, "prefix"),
             node_address(&p->cluster->nodes[node_set_at(r->nodes, index)]),
             r->port, json_get_text(url, "suffix"));
    return text;
}

/* "db.count", "db.address", "db.2.address" and their like. */
static const char *
words_of_role(const struct words_place *p, const char *name, size_t len,
              char text[static KNOB_VALUE_MAX + 1])
{
    const char *end = name + len, *dot = memchr(name, '.', len);
    const struct role *r =
        dot == NULL ? NULL
                    : layout_find(&p->layout, name, (size_t)(dot - name));
    unsigned long number = 1;
    const struct node *n;

    if (r == NULL)
        return NULL;
    if (words_is(dot, (size_t)(end - dot), ".count"))
        return words_number(node_set_count(r->nodes), text);
    if (words_is(dot, (size_t)(end - dot), ".port") && r->port != 0)
        return words_number(r->port, text);
    if (words_is(dot, (size_t)(end - dot), ".peer_port") && r->peer_port != 0)
        return words_number(r->peer_port, text);
    if (words_is(dot, (size_t)(end - dot), ".url"))
        return words_url(p, r, 0, text);
    if (words_is(dot, (size_t)(end - dot), ".standby_url"))
        return words_url(p, r, 1, text);
    if (isdigit((unsigned char)dot[1]))
        number = strtoul(dot + 1, (char **)&dot, 10);
    if (number < 1 || number > node_set_count(r->nodes))
        return NULL;
    n = &p->cluster->nodes[node_set_at(r->nodes, number - 1)];
    if (words_is(dot, (size_t)(end - dot), ".address"))
        return node_address(n);
    return words_is(dot, (size_t)(end - dot), ".node") ? n->name : NULL;
}

static const char *
words_of_own_role(const struct words_place *p, const char *name, size_t len,
                  char text[static KNOB_VALUE_MAX + 1])
{
    const struct role *r = layout_role(&p->layout, p->node);

    if (r == NULL)
        return NULL;
    if (words_is(name, len, "role"))
        return r->name;
    if (words_is(name, len, "role_number"))
        return words_number(role_number(r, p->node), text);
    if (words_is(name, len, "role_index"))
        return words_number(role_number(r, p->node) - 1, text);
    if (words_is(name, len, "role_count"))
        return words_number(node_set_count(r->nodes), text);
    if (!words_is(name, len, "host"))
        return words_of_role(p, name, len, text);
    snprintf(text, KNOB_VALUE_MAX + 1, "%.32s-%u", r->name,
             role_number(r, p->node));
    return text;
}

static const char *
words_of_downstream(const char *name, size_t len,
                    char text[static KNOB_VALUE_MAX + 1])
{
    if (words_is(name, len, "downstream.address"))
        return RELAY_ADDRESS;
    if (words_is(name, len, "downstream.port"))
        return words_number(RELAY_CALL_PORT, text);
    snprintf(text, KNOB_VALUE_MAX + 1, "http://" RELAY_ADDRESS ":%d",
             RELAY_CALL_PORT);
    return words_is(name, len, "downstream.url") ? text : NULL;
}

static const char *
words_value(const struct words_place *p, const char *name, size_t len,
            char number[static KNOB_VALUE_MAX + 1])
{
    const struct node *n = &p->cluster->nodes[p->node];
    const struct node *member = p->member == NULL ? n : p->member;
    const struct role *role = layout_role(&p->layout, p->node);
    const char *of_role;
    const struct {
        const char *name, *value;
        uint16_t number;
    } values[] = {
        {"node", n->name, 0},
        {"address", node_address(n), 0},
        {"member", member->name, 0},
        {"member_address", node_address(member), 0},
        {"cluster", p->cluster->run_id, 0},
        {"data", p->data, 0},
        {"capability", p->capability == NULL ? "" : p->capability, 0},
        {"client_port", NULL, role == NULL ? p->client_port : role->port},
        {"peer_port", NULL, role == NULL ? p->peer_port : role->peer_port},
        {"node_number", NULL, (uint16_t)(p->node + 1)},
        {"node_index", NULL, (uint16_t)p->node},
        {"node_count", NULL, (uint16_t)p->cluster->node_count},
    };

    if (p->primary != NULL && words_is(name, len, "primary"))
        return p->primary->name;
    if (p->primary != NULL && words_is(name, len, "primary_address"))
        return node_address(p->primary);
    if (knob_value(p->knobs, name, len, number))
        return number;
    of_role = words_of_own_role(p, name, len, number);
    if (of_role == NULL && p->downstream)
        of_role = words_of_downstream(name, len, number);
    if (of_role != NULL)
        return of_role;
    if (p->member == NULL && strncmp(name, "member", 6) == 0)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(values); i++) {
        if (!words_is(name, len, values[i].name))
            continue;
        snprintf(number, 8, "%" PRIu16, values[i].number);
        return values[i].value == NULL ? number : values[i].value;
    }
    return words_other_address(p, name);
}

/* Whether the "{" at 'c' is no name's: one more follows, or it is the shell's.
 */
static bool
words_is_plain(const char *text, const char *c, bool shell)
{
    return c[1] == '{' || (shell && (!isalpha((unsigned char)c[1]) ||
                                     (c > text && c[-1] == '$')));
}

static int
words_fill(struct buf *out, const char *text, const struct words_place *p,
           bool shell, const char *where, struct error *err)
{
    for (const char *c = text; *c != '\0'; c++) {
        const char *end, *value;
        char number[KNOB_VALUE_MAX + 1];

        if (*c != '{' || words_is_plain(text, c, shell)) {
            buf_append(out, c, 1);
            c += *c == '{' && c[1] == '{';
            continue;
        }
        end = strchr(c, '}');
        value = end == NULL
                    ? NULL
                    : words_value(p, c + 1, (size_t)(end - c - 1), number);
        if (value == NULL)
            return error_set(err, ERROR_CONFIG,
                             "%s: '%.200s' has an unknown {NAME}: %.*s; write "
                             "{{ for a literal {",
                             where, text, (int)(end == NULL ? 1 : end + 1 - c),
                             c);
        buf_puts(out, value);
        c = end;
    }
    if (out->truncated)
        return error_set(err, ERROR_CONFIG, "%s: '%.40s...' is too long", where,
                         text);
    return 0;
}

static int
words_fill_word(struct buf *out, const char *word, const struct words_place *p,
                const char *where, struct error *err)
{
    CLEANUP(buf_release) struct buf filled;

    buf_init(&filled, WORDS_WORD_MAX);
    if (word != NULL && words_fill(&filled, word, p, false, where, err) < 0)
        return -1;
    return service_add_word(out, word == NULL ? NULL : buf_text(&filled), where,
                            err);
}

int
words_fill_list(struct buf *out, const json_t *list,
                const struct words_place *p, const char *where,
                struct error *err)
{
    size_t i;
    json_t *word;

    if (list != NULL && !json_is_array(list))
        return error_set(err, ERROR_CONFIG, "%s must be a list", where);
    json_array_foreach ((json_t *)list, i, word) {
        const json_t *each = json_object_get(word, "each");

        if (each == NULL) {
            if (words_fill_word(out, json_string_value(word), p, where, err) <
                0)
                return -1;
            continue;
        }
        for (unsigned node = 0; node < p->cluster->node_count; node++) {
            struct words_place there = *p;

            there.node = node;
            if (words_fill_list(out, each, &there, where, err) < 0)
                return -1;
        }
    }
    return 0;
}

/* The nodes that "role" of an "each" names: one role, or a list. */
static int
words_each_nodes(const struct words_place *p, const json_t *role, node_set *ret,
                 struct error *err)
{
    size_t count = json_array_size(role) > 0 ? json_array_size(role) : 1;

    *ret = role == NULL ? node_set_all(p->cluster->node_count) : 0;
    for (size_t i = 0; role != NULL && i < count; i++) {
        const char *name = json_string_value(
            json_is_array(role) ? json_array_get(role, i) : role);
        node_set nodes = name == NULL ? 0 : layout_named(&p->layout, name);

        if (nodes == 0)
            return error_key(err, "role", "each: there is no role '%.40s'",
                             name == NULL ? "" : name);
        *ret |= nodes;
    }
    return 0;
}

/* {each: '{node}={address}', by: ','} */
static int
words_fill_each(struct buf *out, const json_t *map, const struct words_place *p,
                const char *where, struct error *err)
{
    const json_t *each = json_object_get(map, "each");
    const char *by = json_get_string_or(map, "by", " ");
    node_set nodes;

    if (keys_check(map, AT_EACH, err) < 0 ||
        words_each_nodes(p, json_object_get(map, "role"), &nodes, err) < 0)
        return error_wrap(err, "%s", where);
    for (unsigned i = 0; i < node_set_count(nodes); i++) {
        struct words_place there = *p;

        there.node = node_set_at(nodes, i);
        if (i > 0)
            buf_puts(out, by);
        if (words_fill_command(out, each, &there, where, err) < 0)
            return -1;
    }
    return 0;
}

/* Whether the part is the value of a NAME= before it. Copies with spaces
 * between them are several words, so they cannot be one. */
static bool
words_is_value(const json_t *before, const json_t *part)
{
    const char *by = json_get_string_or(part, "by", " ");

    return fnmatch("*[[:alnum:]_]=", json_string_value(before) ?: "", 0) == 0 &&
           strpbrk(by, " \t\n") == NULL;
}

int
words_fill_command(struct buf *out, const json_t *command,
                   const struct words_place *p, const char *where,
                   struct error *err)
{
    size_t i;
    json_t *part;

    if (json_is_string(command))
        return words_fill(out, json_string_value(command), p, true, where, err);
    if (json_object_get(command, "each") != NULL)
        return words_fill_each(out, command, p, where, err);
    if (!json_is_array(command))
        return error_set(err, ERROR_CONFIG,
                         "%s must be a command, or a list of its parts; put "
                         "numbers and text that begins with { in quotes",
                         where);
    json_array_foreach ((json_t *)command, i, part) {
        if (i > 0 && !words_is_value(json_array_get(command, i - 1), part))
            buf_puts(out, " ");
        if (words_fill_command(out, part, p, where, err) < 0)
            return error_at_index(err, i);
    }
    return 0;
}
