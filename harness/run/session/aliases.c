/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/buf.h"
#include "harness/run/session/aliases.h"

#define ALIAS_OF " of "
#define ALIAS_OF_SHARD " of shard "
#define ALIAS_LIST_MAX 4096
#define NODE(index) ((node_set)1 << (index))

struct alias {
    bool backup;
    unsigned place;    /* in 'backups' or 'primaries' */
    const char *group; /* its name */
};

void
aliases_release(struct aliases *a)
{
    dict_release(&a->groups.dict);
}

/* ---- following the primaries ---- */

/* A shard whose name would break a list is left out. */
static void
aliases_join_group(struct aliases *a, unsigned node, const char *shard)
{
    const struct role *role = layout_role(a->layout, node);
    CLEANUP_FREE char *name =
        shard[0] != '\0' ? xasprintf(ALIAS_OF_SHARD "%s", shard)
        : role != NULL   ? xasprintf(ALIAS_OF "%s", role->group)
                         : xstrdup("");

    FOR_EACH (g, a->groups)
        g->members &= ~NODE(node);
    if (strchr(name, ',') == NULL)
        DICT_PUT(a->groups, name)->members |= NODE(node);
}

/* Returns the node's first place among the primaries, or -1. */
static int
aliases_place(const struct alias_group *g, unsigned node)
{
    for (unsigned i = 0; i < g->primary_count; i++)
        if (g->primaries[i] == node)
            return (int)i;
    return -1;
}

/* Returns the node that has replaced the primary, or -1. A deposed one may
 * still claim the role, and a system need not report terms. */
static int
aliases_find_successor(const struct alias_group *g, const struct alias_view *v,
                       node_set faulted)
{
    bool stays = g->primary_count > 0 &&
                 v->statuses[g->primaries[0]].role == ROLE_PRIMARY;
    int best = -1;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const struct system_status *s = &v->statuses[i];
        int place = aliases_place(g, i);

        if (!node_set_has(g->members, i) || s->role != ROLE_PRIMARY ||
            place == 0 || (best >= 0 && s->term <= v->statuses[best].term))
            continue;
        if (s->term > g->term || (s->term == g->term && place < 0) ||
            (!stays && !node_set_has(faulted, i)))
            best = (int)i;
    }
    return best;
}

static void
aliases_promote(struct alias_group *g, unsigned node, bool keep_former)
{
    if (keep_former || g->primary_count == 0) {
        memmove(g->primaries + 1, g->primaries,
                ALIASES_FORMERS_MAX * sizeof(g->primaries[0]));
        g->primary_count = MIN(g->primary_count, ALIASES_FORMERS_MAX) + 1;
    }
    g->primaries[0] = node;
    g->hit = false;
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        g->backups[i] &= ~NODE(node);
}

static node_set
aliases_follow_group(struct alias_group *g, const struct alias_view *v,
                     node_set may_fail_over)
{
    node_set old = g->primary_count == 0 ? 0 : NODE(g->primaries[0]);
    node_set faulted = 0;
    bool failover = false;
    int next;

    for (unsigned i = 0; i < v->fault_count; i++)
        faulted |= v->faults[i];
    g->hit |= (faulted & old) != 0;
    if (old != 0 && v->statuses[g->primaries[0]].role == ROLE_PRIMARY)
        g->term = v->statuses[g->primaries[0]].term;
    next = aliases_find_successor(g, v, faulted);
    if (next < 0)
        return 0;
    for (unsigned i = 0; old != 0 && i < v->fault_count; i++)
        failover |= node_set_count(v->faults[i] & (old | NODE(next))) == 1;
    if (failover && (may_fail_over & old) == 0)
        return 0;
    aliases_promote(g, (unsigned)next, failover || g->hit);
    g->term = v->statuses[next].term;
    return failover ? NODE(next) : 0;
}

node_set
aliases_follow(struct aliases *a, const struct alias_view *view,
               node_set may_fail_over)
{
    node_set successors = 0;

    for (unsigned i = 0; i < a->node_count; i++) {
        const struct role *role = layout_role(a->layout, i);
        enum node_role reported = view->statuses[i].role;

        if (reported == ROLE_PRIMARY || reported == ROLE_BACKUP)
            a->replicas |=
                role == NULL ? node_set_all(a->node_count) : role->nodes;
    }
    for (unsigned i = 0; i < a->node_count; i++)
        if (node_set_has(a->replicas, i))
            aliases_join_group(a, i, view->statuses[i].shard);
    FOR_EACH (g, a->groups)
        successors |= aliases_follow_group(g, view, may_fail_over);
    return successors;
}

void
aliases_appoint(struct aliases *a, unsigned node)
{
    FOR_EACH (g, a->groups)
        if (node_set_has(g->members, node) && aliases_place(g, node) != 0)
            aliases_promote(g, node, g->hit);
}

node_set
aliases_primaries(const struct aliases *a)
{
    node_set nodes = 0;

    FOR_EACH (g, a->groups)
        if (g->primary_count > 0)
            nodes |= NODE(g->primaries[0]) & g->members;
    return nodes;
}

/* ---- from nodes to aliases ---- */

static void
aliases_put_member(struct alias_group *g, unsigned node, struct buf *out)
{
    int place = aliases_place(g, node);
    unsigned i = 0;

    if (place > 1) {
        buf_printf(out, "former-primary-%d", place);
    } else if (place >= 0) {
        buf_puts(out, place == 0 ? "primary" : "former-primary");
    } else {
        while (i < NODE_COUNT_MAX && g->backups[i] != NODE(node))
            i++;
        if (i == NODE_COUNT_MAX)
            for (i = 0; g->backups[i] != 0;)
                i++;
        g->backups[i] = NODE(node);
        buf_printf(out, "backup-%u", i + 1);
    }
    buf_puts(out, g->name);
}

static void
aliases_put(struct aliases *a, unsigned node, struct buf *out)
{
    const struct role *role = layout_role(a->layout, node);

    FOR_EACH (g, a->groups) {
        if (g->primary_count > 0 && node_set_has(g->members, node)) {
            aliases_put_member(g, node, out);
            return;
        }
    }
    if (role != NULL)
        buf_printf(out, "%s-%u", role->name, role_number(role, node));
    else
        buf_printf(out, "n%u", node + 1);
}

char *
aliases_name(struct aliases *a, node_set nodes)
{
    struct buf out = {.max = ALIAS_LIST_MAX};
    unsigned count = node_set_count(nodes);

    for (unsigned i = 0; i < count; i++) {
        buf_puts(&out, i > 0 ? "," : count > 1 ? "[" : "");
        aliases_put(a, node_set_at(nodes, i), &out);
    }
    buf_puts(&out, count > 1 ? "]" : "");
    return buf_take(&out);
}

/* ---- from aliases to nodes ---- */

/* Returns the N of "PREFIX-N", or 0. */
static unsigned
aliases_number(const char *word, const char *prefix, unsigned max)
{
    for (unsigned n = 1; n <= max; n++) {
        char numbered[32];

        snprintf(numbered, sizeof(numbered), "%s-%u", prefix, n);
        if (strcmp(word, numbered) == 0)
            return n;
    }
    return 0;
}

/* A role may be named "backup", so with roles an alias names its group. */
static bool
aliases_parse(const struct layout *l, unsigned node_count, const char *text,
              struct alias *ret)
{
    const char *group = strstr(text, ALIAS_OF) ?: strchr(text, '\0');
    CLEANUP_FREE char *word = xasprintf("%.*s", (int)(group - text), text);
    unsigned backup = aliases_number(word, "backup", node_count - 1);
    unsigned former =
        string_is(word, "former-primary")
            ? 1
            : aliases_number(word, "former-primary", ALIASES_FORMERS_MAX);
    bool known = *group == '\0' ? l->role_count == 0
                                : strstr(group, ALIAS_OF_SHARD) == group ||
                                      layout_named(l, group + strlen(ALIAS_OF));

    *ret = (struct alias){.backup = backup > 0,
                          .place = backup > 0 ? backup - 1 : former,
                          .group = group};
    return known && (backup + former > 0 || string_is(word, "primary"));
}

/* A primary that has won its election again is its own predecessor. */
static node_set
aliases_find(struct aliases *a, const struct alias *alias)
{
    struct alias_group *g = DICT_GET(a->groups, alias->group);
    node_set unnamed, formers = 0;

    if (g == NULL || g->primary_count == 0)
        return 0;
    if (!alias->backup)
        return NODE(g->primaries[MIN(alias->place, g->primary_count - 1)]);
    unnamed = g->members & ~NODE(g->primaries[0]);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        unnamed &= ~g->backups[i];
    for (unsigned i = 0; i < g->primary_count; i++)
        formers |= NODE(g->primaries[i]);
    if (g->backups[alias->place] == 0 && unnamed != 0)
        g->backups[alias->place] =
            NODE(node_set_at((unnamed & ~formers) ?: unnamed, 0));
    return g->backups[alias->place];
}

static node_set
aliases_find_any(struct aliases *a, const struct alias *alias)
{
    node_set group =
        *alias->group == '\0'
            ? 0
            : layout_named(a->layout, alias->group + strlen(ALIAS_OF));

    return group ?: layout_targets(a->layout, a->node_count);
}

static char *
aliases_replace(struct aliases *a, const char *target,
                node_set (*find)(struct aliases *, const struct alias *),
                bool *ret_any)
{
    CLEANUP(buf_release) struct buf out = {.max = ALIAS_LIST_MAX};
    int len = (int)strlen(target);
    bool list = target[0] == '[' && target[len - 1] == ']';
    CLEANUP_FREE char *copy = xasprintf("%.*s", len - 2 * list, target + list);
    char *rest = copy;

    while (rest != NULL) {
        const char *word = strsep(&rest, ",");
        struct alias alias;
        node_set nodes;

        word += strspn(word, " ");
        if (!aliases_parse(a->layout, a->node_count, word, &alias)) {
            buf_puts(&out, word);
        } else if ((nodes = find(a, &alias)) != 0) {
            buf_printf(&out, "n%u", node_set_at(nodes, 0) + 1);
            *ret_any = true;
        } else {
            return NULL;
        }
        buf_puts(&out, rest == NULL ? "" : ",");
    }
    return xasprintf(list ? "[%s]" : "%s", buf_text(&out));
}

char *
aliases_resolve(struct aliases *a, const char *target)
{
    bool ignored = false;

    return aliases_replace(a, target, aliases_find, &ignored);
}

char *
aliases_assume(const struct layout *l, unsigned node_count, const char *target,
               bool *ret_any)
{
    struct aliases none = {.layout = l, .node_count = node_count};

    return aliases_replace(&none, target, aliases_find_any, ret_any)
               ?: xstrdup(target);
}
