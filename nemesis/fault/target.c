/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: parse a spec once, look at the system when the fault is due,
 * resolve.  Random choices walk a shuffled list of the nodes allowed.
 *
 * Failure modes: a node that does not answer is 'silent', never an error; two
 * nodes that both say they are primary are told apart by term.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/params.h"
#include "nemesis/fault/target.h"

static const struct {
    const char *word;
    enum target_kind kind;
} target_words[] = {
    {"one", TARGET_ONE},
    {"minority", TARGET_MINORITY},
    {"majority", TARGET_MAJORITY},
    {"all", TARGET_ALL},
    {"primary", TARGET_PRIMARY},
    {"one-backup", TARGET_ONE_BACKUP},
    {"backups", TARGET_BACKUPS},
    {"random-subset", TARGET_RANDOM_SUBSET},
    {"event", TARGET_EVENT},
    {"former-primary", TARGET_FORMER_PRIMARY},
    {"last-returned", TARGET_LAST_RETURNED},
    {"furthest-behind", TARGET_FURTHEST_BEHIND},
    {"others", TARGET_OTHERS},
    {"other-backup", TARGET_OTHER_BACKUP},
    {"other-primary", TARGET_OTHER_PRIMARY},
};

json_t *
node_set_to_json(const struct cluster *c, node_set s)
{
    json_t *names = json_array();

    for (unsigned i = 0; i < c->node_count; i++)
        if (s >> i & 1)
            json_array_append_new(names, json_string(c->nodes[i].name));
    return names;
}

int
node_set_from_json(const struct cluster *c, const json_t *names, node_set *ret,
                   struct error *err)
{
    node_set s = 0;
    size_t index;
    json_t *name;

    if (!json_is_array(names))
        return error_set(err, ERROR_ENVIRONMENT,
                         "nodes must be a list of names");
    json_array_foreach (names, index, name) {
        const char *text = json_string_value(name);
        unsigned i = 0;

        while (i < c->node_count &&
               (text == NULL || strcmp(text, c->nodes[i].name) != 0))
            i++;
        if (i == c->node_count)
            return error_set(err, ERROR_ENVIRONMENT,
                             "nodes: '%s' is not in this cluster",
                             text == NULL ? "?" : text);
        s |= UINT32_C(1) << i;
    }
    *ret = s;
    return 0;
}

/* "n2" at *text; moves *text behind it. */
static bool
target_parse_node(const char **text, unsigned node_count, node_set *nodes)
{
    char *end;
    unsigned long number;

    if ((*text)[0] != 'n' || (*text)[1] < '1' || (*text)[1] > '9')
        return false;
    number = strtoul(*text + 1, &end, 10);
    if (number > node_count)
        return false;
    *nodes |= UINT32_C(1) << (number - 1);
    *text = end;
    return true;
}

static bool
target_parse_list(const char *text, unsigned node_count, node_set *nodes)
{
    for (;;) {
        text += strspn(text, " ");
        if (!target_parse_node(&text, node_count, nodes))
            return false;
        text += strspn(text, " ");
        if (*text == ']')
            return text[1] == '\0';
        if (*text++ != ',')
            return false;
    }
}

int
target_parse(const char *spec, unsigned node_count, struct target_spec *ret,
             struct error *err)
{
    const char *text = spec;
    node_set nodes = 0;

    for (size_t i = 0; i < ARRAY_LEN(target_words); i++) {
        if (strcmp(spec, target_words[i].word) == 0) {
            *ret = (struct target_spec){.kind = target_words[i].kind};
            return 0;
        }
    }
    if (strlen(spec) < TARGET_SPEC_MAX &&
        (spec[0] == '['
             ? target_parse_list(spec + 1, node_count, &nodes)
             : target_parse_node(&text, node_count, &nodes) && *text == '\0')) {
        *ret = (struct target_spec){.kind = TARGET_NODES, .nodes = nodes};
        return 0;
    }
    return error_key(
        err, "target",
        "target '%.64s': not one of one, minority, majority, all, primary, "
        "one-backup, backups, random-subset, event, former-primary, "
        "last-returned, furthest-behind, others, other-backup, other-primary, "
        "n1..n%u or a list like [n1,n2]",
        spec, node_count);
}

int
target_read(const json_t *object, const char *key,
            char ret[static TARGET_SPEC_MAX], struct error *err)
{
    CLEANUP(buf_release) struct buf list = {.max = TARGET_SPEC_MAX};
    json_t *value = json_object_get(object, key), *node;
    const char *text = NULL;
    size_t i;

    json_array_foreach (value, i, node)
        buf_printf(&list, "%c%s%s", i == 0 ? '[' : ',',
                   json_is_string(node) ? json_string_value(node) : "?",
                   i + 1 == json_array_size(value) ? "]" : "");
    if (list.len > 0)
        text = buf_text(&list);
    else if (params_string(object, key, &text, err) < 0)
        return -1;
    if (text != NULL)
        snprintf(ret, TARGET_SPEC_MAX, "%s", text);
    return 0;
}

bool
target_needs_roles(enum target_kind kind)
{
    return kind == TARGET_PRIMARY || kind == TARGET_ONE_BACKUP ||
           kind == TARGET_BACKUPS || kind == TARGET_FORMER_PRIMARY ||
           kind == TARGET_FURTHEST_BEHIND || kind == TARGET_OTHER_BACKUP ||
           kind == TARGET_OTHER_PRIMARY;
}

bool
target_needs_event(enum target_kind kind)
{
    return kind == TARGET_EVENT || kind >= TARGET_OTHERS;
}

int
target_peers(const json_t *params, node_set *ret, struct error *err)
{
    char text[TARGET_SPEC_MAX] = "";
    struct target_spec spec;

    if (target_read(params, "peers", text, err) < 0)
        return -1;
    if (json_object_get(params, "peers") == NULL)
        return 0;
    if (target_parse(text, NODE_COUNT_MAX, &spec, err) < 0)
        return error_wrap_key(err, "peers");
    if (spec.kind != TARGET_NODES)
        return error_key(err, "peers", "peers: nodes, as n1 or [n1,n3]");
    *ret = spec.nodes;
    return 0;
}

unsigned
target_count_max(const struct target_spec *spec, unsigned node_count,
                 unsigned limit)
{
    if (spec->shards != SHARDS_ALL)
        return 1;
    node_count = node_set_count(target_scope(spec, node_count));
    switch (spec->kind) {
    case TARGET_ONE:
    case TARGET_PRIMARY:
    case TARGET_ONE_BACKUP:
    case TARGET_EVENT:
    case TARGET_FORMER_PRIMARY:
    case TARGET_LAST_RETURNED:
    case TARGET_FURTHEST_BEHIND:
    case TARGET_OTHER_BACKUP:
    case TARGET_OTHER_PRIMARY:
        return 1;
    case TARGET_MINORITY:
        return (node_count - 1) / 2;
    case TARGET_MAJORITY:
        return node_count / 2 + 1;
    case TARGET_ALL:
        return node_count;
    case TARGET_BACKUPS:
    case TARGET_OTHERS:
        return node_count - 1;
    case TARGET_RANDOM_SUBSET:
        return limit < node_count ? limit : node_count;
    case TARGET_NODES:
        return node_set_count(spec->nodes);
    }
    return node_count;
}

struct system_status
target_ask(const struct fault_world *w, unsigned node)
{
    struct system_status status = {.role = ROLE_UNKNOWN};
    struct error err = {0};

    if (system_ask(w->system, w->cluster, node, TARGET_STATUS_TIMEOUT_NS,
                   &status, &err) < 0)
        status.role = ROLE_UNKNOWN;
    return status;
}

void
target_view_fill(const struct fault_world *w,
                 const struct system_status statuses[], struct target_view *ret)
{
    unsigned count = w->cluster->node_count;

    *ret = (struct target_view){
        .primaries = system_primaries(w->system, statuses, count),
        .primary = -1};
    if (ret->primaries != 0) {
        ret->primary = (int)node_set_at(ret->primaries, 0);
        ret->term = statuses[ret->primary].term;
    }
    for (unsigned i = 0; i < count; i++) {
        const struct system_status *s = &statuses[i];
        node_set node = (node_set)1 << i;

        if (s->role == ROLE_UNKNOWN)
            ret->silent |= node;
        else
            ret->commit[i] = s->commit_index;
        if (s->role == ROLE_BACKUP)
            ret->backups |= node;
        if (s->shard[0] != '\0')
            ret->named |= node;
        ret->shards[i] = system_shard(w->system, statuses, count, i);
        memcpy(ret->shard_names[i], s->shard, sizeof(s->shard));
    }
}

void
target_look(const struct fault_world *w, struct target_view *ret)
{
    struct system_status statuses[NODE_COUNT_MAX] = {0};

    for (unsigned i = 0; i < w->cluster->node_count; i++)
        statuses[i] = target_ask(w, i);
    target_view_fill(w, statuses, ret);
}

/* Returns the responding nodes, except the primary, with the lowest commit. */
static node_set
target_laggards(const struct target_view *view, unsigned node_count)
{
    uint64_t lowest = UINT64_MAX;
    node_set nodes = 0;

    for (unsigned i = 0; i < node_count; i++) {
        if ((view->silent >> i & 1) || view->primary == (int)i ||
            view->commit[i] > lowest)
            continue;
        nodes = (view->commit[i] == lowest ? nodes : 0) | UINT32_C(1) << i;
        lowest = view->commit[i];
    }
    return nodes;
}

/* 'count' nodes of 'from', each subset as likely as any other. */
static bool
target_draw(node_set from, unsigned count, struct rng *rng, node_set *ret)
{
    node_set chosen = 0;

    if (count == 0 || node_set_count(from) < count)
        return false;
    while (count-- > 0) {
        uint64_t skip = rng_below(rng, node_set_count(from));
        node_set rest = from;

        while (skip-- > 0)
            rest &= rest - 1;
        rest &= ~(rest - 1); /* the lowest bit left */
        chosen |= rest;
        from &= ~rest;
    }
    *ret = chosen;
    return true;
}

/* All of 'nodes', or nothing. */
static bool
target_exactly(node_set nodes, node_set exclude, node_set *ret)
{
    if (nodes == 0 || (nodes & exclude) != 0)
        return false;
    *ret = nodes;
    return true;
}

bool
target_resolve(const struct target_spec *spec, unsigned node_count,
               const struct target_view *view, node_set exclude, unsigned limit,
               struct rng *rng, node_set *ret)
{
    node_set all = target_scope(spec, node_count), allowed = all & ~exclude;
    unsigned most = node_set_count(allowed);

    if (limit < most)
        most = limit;
    switch (spec->kind) {
    case TARGET_ONE:
    case TARGET_MINORITY:
    case TARGET_MAJORITY:
        return target_draw(allowed, target_count_max(spec, node_count, limit),
                           rng, ret);
    case TARGET_RANDOM_SUBSET:
        return most > 0 &&
               target_draw(allowed, 1 + (unsigned)rng_below(rng, most), rng,
                           ret);
    case TARGET_ONE_BACKUP:
        return target_draw(allowed & view->backups, 1, rng, ret);
    case TARGET_BACKUPS:
        return target_exactly(view->backups, exclude, ret);
    case TARGET_PRIMARY:
        return view->primary >= 0 &&
               target_exactly(UINT32_C(1) << view->primary, exclude, ret);
    case TARGET_FORMER_PRIMARY:
        return target_exactly(view->former_primary, exclude, ret);
    case TARGET_LAST_RETURNED:
        return target_draw(allowed & view->last_returned, 1, rng, ret);
    case TARGET_FURTHEST_BEHIND:
        return target_draw(allowed & target_laggards(view, node_count), 1, rng,
                           ret);
    case TARGET_ALL:
        return target_exactly(all, exclude, ret);
    case TARGET_OTHERS:
        return target_exactly(all & ~view->event, exclude, ret);
    case TARGET_OTHER_BACKUP:
        return target_draw(allowed & view->backups & ~view->event, 1, rng, ret);
    case TARGET_OTHER_PRIMARY:
        return target_draw(allowed & view->primaries & ~view->event, 1, rng,
                           ret);
    case TARGET_NODES:
    case TARGET_EVENT:
        return target_exactly(spec->nodes, exclude, ret);
    }
    return false;
}
