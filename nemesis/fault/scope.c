/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/suggest.h"
#include "nemesis/fault/scope.h"

#define SCOPE_OF " of "
#define SCOPE_SHARD "shard "

/* ---- parse ---- */

static int
scope_parse_of(const char *of, const struct layout *l, struct target_spec *spec,
               struct error *err)
{
    struct suggestion close = {.word = of};

    if (layout_named(l, of) != 0) {
        spec->scope &= layout_named(l, of);
        return spec->scope != 0
                   ? 0
                   : error_set(err, ERROR_CONFIG,
                               "no fault hits the helper '%s'", of);
    }
    if (strcmp(of, "any shard") == 0 || strcmp(of, "each shard") == 0) {
        spec->shards = of[0] == 'a' ? SHARDS_ANY : SHARDS_EACH;
        return 0;
    }
    if (strncmp(of, SCOPE_SHARD, strlen(SCOPE_SHARD)) == 0 &&
        strlen(of) > strlen(SCOPE_SHARD) &&
        strlen(of) - strlen(SCOPE_SHARD) < sizeof(spec->shard)) {
        spec->shards = SHARDS_NAMED;
        snprintf(spec->shard, sizeof(spec->shard), "%.47s",
                 of + strlen(SCOPE_SHARD));
        return 0;
    }
    for (unsigned i = 0; i < l->role_count; i++)
        suggest_consider(&close, l->roles[i].name);
    return error_set(err, ERROR_CONFIG,
                     "'%.48s' is not a role, 'any shard', 'each shard' or "
                     "'shard NAME'%s",
                     of, close.text);
}

/* "volume-2", or a list of host and node names. Returns 0 for other text. */
static node_set
scope_parse_hosts(const char *text, const struct layout *l, unsigned node_count)
{
    char copy[TARGET_SPEC_MAX], *save = NULL;
    node_set nodes = 0;

    if (text[0] != '[' || text[strlen(text) - 1] != ']')
        return layout_host(l, text) < 0 ? 0
                                        : (node_set)1 << layout_host(l, text);
    snprintf(copy, sizeof(copy), "%.*s", (int)strlen(text) - 2, text + 1);
    for (char *name = strtok_r(copy, ", ", &save); name != NULL;
         name = strtok_r(NULL, ", ", &save)) {
        struct target_spec one = {0};
        struct error ignored = {0};

        if (layout_host(l, name) >= 0)
            one.nodes = (node_set)1 << layout_host(l, name);
        else if (target_parse(name, node_count, &one, &ignored) < 0 ||
                 one.kind != TARGET_NODES)
            return 0;
        nodes |= one.nodes;
    }
    return nodes;
}

/* A target without "of". A role's name alone means one of its nodes. */
static int
scope_parse_plain(const char *text, const struct layout *l, unsigned node_count,
                  struct target_spec *ret, const char **ret_of,
                  struct error *err)
{
    struct error why = {0};

    /* A role may be named "others". */
    if (target_parse(text, node_count, ret, &why) == 0 &&
        (ret->kind < TARGET_OTHERS || layout_named(l, text) == 0))
        return 0;
    if (layout_named(l, text) != 0) {
        *ret = (struct target_spec){.kind = TARGET_ONE};
        *ret_of = text;
        return 0;
    }
    *ret = (struct target_spec){
        .kind = TARGET_NODES, .nodes = scope_parse_hosts(text, l, node_count)};
    if (ret->nodes != 0)
        return 0;
    *err = why;
    return l->role_count == 0
               ? -1
               : error_set(err, ERROR_CONFIG,
                           "%.400s, nor like 'one of %s' or '%s-1'", why.text,
                           l->roles[0].name, l->roles[0].name);
}

int
scope_parse(const char *text, const struct layout *l, unsigned node_count,
            struct target_spec *ret, struct error *err)
{
    const char *of = strstr(text, SCOPE_OF);
    char kind[TARGET_SPEC_MAX];
    struct target_spec spec;

    if (of == NULL) {
        if (scope_parse_plain(text, l, node_count, &spec, &of, err) < 0)
            return -1;
    } else {
        snprintf(kind, sizeof(kind), "%.*s", (int)(of - text), text);
        of += strlen(SCOPE_OF);
        if (target_parse(kind, node_count, &spec, err) < 0)
            return -1;
        if (spec.kind == TARGET_NODES)
            return error_set(err, ERROR_CONFIG,
                             "target '%.64s': names of nodes take no 'of'",
                             text);
    }
    if (l->role_count > 0)
        spec.scope = layout_targets(l, node_count);
    if (of != NULL && scope_parse_of(of, l, &spec, err) < 0)
        return error_wrap(err, "target '%.64s'", text);
    if (spec.scope != 0 && (spec.nodes & ~spec.scope) != 0)
        return error_set(err, ERROR_CONFIG,
                         "target '%.64s': no fault hits the helper n%u", text,
                         node_set_at(spec.nodes & ~spec.scope, 0) + 1);
    *ret = spec;
    return 0;
}

/* ---- resolve ---- */

static node_set
scope_take_any(node_set *from, struct rng *rng)
{
    node_set node = (node_set)1 << node_set_at(
                        *from, rng_below(rng, node_set_count(*from)));

    *from &= ~node;
    return node;
}

/* Draws up to 'count' nodes that fit the budgets together with 'beside'. */
static node_set
scope_draw(node_set from, unsigned count, node_set beside,
           const struct scope_choice *c)
{
    node_set chosen = 0;

    while (from != 0 && node_set_count(chosen) < count) {
        node_set node = scope_take_any(&from, c->rng);

        if (c->fits(c->ctx, beside | chosen | node))
            chosen |= node;
    }
    return chosen;
}

/* Resolves the target among these nodes, as if they were the cluster. */
static bool
scope_resolve_in(struct target_spec spec, node_set scope, node_set beside,
                 const struct scope_choice *c, node_set *ret)
{
    struct target_view view = *c->view;
    node_set primary = view.primaries & scope, free = scope & ~c->exclude;
    unsigned count;

    spec.scope = scope;
    spec.shards = SHARDS_ALL;
    count = target_count_max(&spec, c->node_count, c->limit);
    if ((spec.nodes & ~scope) != 0)
        return false;
    *ret = 0;
    if (spec.kind == TARGET_ONE && (c->turn & free) != 0 &&
        c->fits(c->ctx, beside | c->turn))
        *ret = c->turn;
    else if (spec.kind == TARGET_ONE || spec.kind == TARGET_MINORITY ||
             spec.kind == TARGET_MAJORITY)
        *ret = scope_draw(free, count, beside, c);
    else if (spec.kind == TARGET_RANDOM_SUBSET && count > 0)
        *ret =
            scope_draw(free, 1 + (unsigned)rng_below(c->rng, count), beside, c);
    /* The shards together may allow less than a minority of all nodes. */
    if (*ret != 0 &&
        (spec.kind != TARGET_MAJORITY || node_set_count(*ret) == count))
        return true;
    view.primary = primary == 0 ? -1 : (int)node_set_at(primary, 0);
    view.backups &= scope;
    view.former_primary &= scope;
    view.silent |= ~scope;
    return target_resolve(&spec, c->node_count, &view, c->exclude, c->limit,
                          c->rng, ret);
}

/* Returns the first node of each shard that the target can mean. */
static node_set
scope_shards(const struct target_spec *spec, node_set scope,
             const struct target_view *view)
{
    node_set firsts = 0;

    if (spec->shards != SHARDS_ALL && (scope & view->named) != 0)
        scope &= view->named;
    while (scope != 0) {
        unsigned first = node_set_at(scope, 0);

        if (spec->shards != SHARDS_NAMED ||
            strcmp(view->shard_names[first], spec->shard) == 0)
            firsts |= (node_set)1 << first;
        scope &= ~view->shards[first] & ~((node_set)1 << first);
    }
    return firsts;
}

bool
scope_resolve(const struct target_spec *spec, const struct scope_choice *c,
              node_set *ret)
{
    node_set scope = target_scope(spec, c->node_count), chosen = 0, one;
    node_set firsts = scope_shards(spec, scope, c->view);

    if (spec->shards == SHARDS_ALL && !target_needs_roles(spec->kind))
        return scope != 0 && scope_resolve_in(*spec, scope, 0, c, ret);
    while (firsts != 0) {
        unsigned first = node_set_at(scope_take_any(&firsts, c->rng), 0);
        bool found =
            scope_resolve_in(*spec, scope & c->view->shards[first],
                             spec->shards == SHARDS_EACH ? chosen : 0, c, &one);

        if (spec->shards == SHARDS_EACH) {
            if (!found)
                return false;
            chosen |= one;
        } else if (found) {
            chosen = one;
            if (c->fits(c->ctx, one))
                break;
        }
    }
    *ret = chosen;
    return chosen != 0;
}
