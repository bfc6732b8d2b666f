/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/table/outline.h"
#include "analyzer/table/recall.h"
#include "base/array.h"
#include "base/buf.h"
#include "base/json-get.h"

static uint8_t
names_number(struct recall_names *names, const char *name)
{
    for (unsigned i = 0; i < names->count; i++)
        if (strcmp(names->names[i], name) == 0)
            return (uint8_t)i;
    if (names->count == RECALL_NAMES_MAX)
        return RECALL_NAMES_MAX - 1;
    names->names[names->count] = name;
    return (uint8_t)names->count++;
}

/* Times are data: the difference may overflow. */
int64_t
recall_time(const struct recall *r, uint32_t event)
{
    return (int64_t)((uint64_t)table_time(r->table, event) -
                     (uint64_t)r->zero_ns);
}

/* 'first' has for each of the table's names its first event plus 1, or 0. */
static void
names_use(uint32_t *first, uint16_t name, uint32_t event)
{
    if (first[name] == 0 || event < first[name] - 1)
        first[name] = event + 1;
}

/* Numbers the names that are used, in the order of their first events. */
static void
names_take(struct recall *r, struct recall_names *names, uint32_t *first)
{
    names->numbers = arena_alloc(&r->arena, r->table->name_count);
    for (;;) {
        uint32_t next = 0;

        /* Minus 1, an unused name comes last. */
        for (uint32_t i = 1; i < r->table->name_count; i++)
            if (first[i] - 1 < first[next] - 1)
                next = i;
        if (first[next] == 0)
            return;
        names->numbers[next] = names_number(names, r->table->names[next]);
        first[next] = 0;
    }
}

static void
recall_names(struct recall *r)
{
    const struct table *t = r->table;
    const struct attempts *a = &t->attempts;
    CLEANUP_FREE uint32_t *functions = xcalloc(t->name_count, sizeof(uint32_t));
    CLEANUP_FREE uint32_t *nodes = xcalloc(t->name_count, sizeof(uint32_t));
    CLEANUP_FREE uint32_t *shards = xcalloc(t->name_count, sizeof(uint32_t));

    for (uint32_t i = 0; i < a->count; i++) {
        names_use(functions, a->outline[i].function, a->invoke[i]);
        names_use(nodes, a->node[i], a->invoke[i]);
        if (a->outline[i].served != 0)
            names_use(nodes, a->outline[i].served, a->complete[i]);
        if (a->outline[i].shard != 0)
            names_use(shards, a->outline[i].shard, a->complete[i]);
    }
    for (uint32_t i = 0; i < t->remark_count; i++)
        if (remark_is_note(&t->remarks[i], "status"))
            names_use(nodes, t->remarks[i].node, t->remarks[i].event);
    names_take(r, &r->functions, functions);
    names_take(r, &r->nodes, nodes);
    names_take(r, &r->shards, shards);
}

struct recall_attempt
recall_attempt(const struct recall *r, size_t i)
{
    static const uint8_t outcomes[] = {[OUTCOME_OK] = RECALL_OK,
                                       [OUTCOME_FAIL] = RECALL_FAIL,
                                       [OUTCOME_UNKNOWN] = RECALL_UNKNOWN};
    const struct attempts *a = &r->table->attempts;
    const struct outline *o = &a->outline[i];
    bool open = a->complete[i] == TABLE_NONE;
    uint32_t to = open ? a->invoke[i] : a->complete[i];

    return (struct recall_attempt){
        .start_ns = recall_time(r, a->invoke[i]),
        .end_ns = recall_time(r, to),
        .from = a->invoke[i],
        .to = to,
        .function = r->functions.numbers[o->function],
        .node = r->nodes.numbers[o->served != 0 ? o->served : a->node[i]],
        .shard = o->shard == 0 ? 0 : (uint8_t)(r->shards.numbers[o->shard] + 1),
        .outcome = open ? RECALL_OPEN : outcomes[a->outcome[i]],
        .wrote = a->outcome[i] == OUTCOME_OK && o->mutation && !o->refused,
        .cached = o->cached,
    };
}

struct recall_claim
recall_claim(const struct recall *r, const struct remark *e)
{
    const struct fields *f = &e->fields;
    struct recall_claim c = {NULL, RECALL_PRIMARY, fields_number(f, "term"),
                             fields_text(f, "group"), fields_text(f, "shard")};

    if (remark_is_note(e, "status"))
        c.role = fields_number(f, "role") & 3;
    if (remark_is_note(e, "status") || remark_is_note(e, "primary"))
        c.node = r->table->names[e->node];
    if (remark_is_note(e, "view"))
        fields_string(f, "primary", &c.node);
    return c;
}

/* A deposed primary claims its role until it hears of its successor. */
static bool
recall_leads(const struct recall *r, const struct recall_claim *c)
{
    for (const struct recall_claim *o = r->claims;
         c->role == RECALL_PRIMARY && o < r->claims + r->nodes.count; o++)
        if (o->role == RECALL_PRIMARY && o->term > c->term &&
            strcmp(o->group, c->group) == 0 && strcmp(o->shard, c->shard) == 0)
            return false;
    return c->role == RECALL_PRIMARY;
}

static void
recall_view(struct recall *r, int64_t time_ns)
{
    CLEANUP(buf_release) struct buf names = {.max = 256};
    struct recall_view view = {time_ns, 0, "none"}, last = view;

    for (unsigned k = 0; k < r->nodes.count; k++)
        if (recall_leads(r, &r->claims[k])) {
            view.term = names.len == 0 ? r->claims[k].term : 0;
            buf_printf(&names, "%s%s", names.len > 0 ? "+" : "",
                       r->nodes.names[k]);
            view.primary = buf_text(&names);
        }
    if (r->view_count > 0)
        last = r->views[r->view_count - 1];
    if (last.term == view.term && strcmp(last.primary, view.primary) == 0)
        return;
    view.primary = arena_strdup(&r->arena, view.primary);
    ARRAY_GROW(r->views, r->view_count, r->view_cap, 64);
    r->views[r->view_count++] = view;
}

static void
recall_role(struct recall *r, struct recall_claim c, int64_t time_ns)
{
    struct recall_role role = {time_ns, names_number(&r->nodes, c.node),
                               c.role == RECALL_PRIMARY};

    if ((r->claims[role.node].role == RECALL_PRIMARY) != role.primary) {
        ARRAY_GROW(r->roles, r->role_count, r->role_cap, 64);
        r->roles[r->role_count++] = role;
    }
    r->claims[role.node] = c;
    recall_view(r, time_ns);
}

static void
recall_host(struct recall *r, const struct fields *f, int64_t time_ns)
{
    struct recall_host h = {time_ns,
                            0,
                            -1,
                            -1,
                            -1,
                            -1,
                            -1,
                            fields_get(f, "starved") != NULL,
                            fields_flag(f, "full")};

    fields_int(f, "span_ms", &h.span_ms);
    fields_int(f, "busy_percent", &h.busy_percent);
    fields_int(f, "runnable_percent", &h.runnable_percent);
    fields_int(f, "delay_ms", &h.delay_ms);
    fields_int(f, "memory_mib", &h.memory_mib);
    fields_int(f, "disk_mib", &h.disk_mib);
    ARRAY_GROW(r->hosts, r->host_count, r->host_cap, 64);
    r->hosts[r->host_count++] = h;
}

static void
recall_note(struct recall *r, const struct remark *e, int64_t time_ns)
{
    struct recall_claim claim = recall_claim(r, e);

    if (strcmp(e->function, "host") == 0)
        recall_host(r, &e->fields, time_ns);
    if (claim.node != NULL)
        recall_role(r, claim, time_ns);
    if (strcmp(e->function, "phase") == 0 && r->final_ns == INT64_MAX &&
        strcmp(fields_text(&e->fields, "name"), "sweep") == 0)
        r->final_ns = time_ns;
}

struct recall *
recall_from(struct table *t, const struct error *problem, int64_t zero_ns)
{
    struct recall *r = xcalloc(1, sizeof(*r));

    arena_init(&r->arena);
    r->table = t;
    r->zero_ns = zero_ns;
    r->count = t->attempts.count;
    r->final_ns = INT64_MAX;
    r->model = json_get_text(t->meta, "model");
    r->sealed = t->sealed;
    snprintf(r->problem, sizeof(r->problem), "%s", problem->text);
    if (t->event_count > 0)
        r->end_ns = recall_time(r, t->event_count - 1);
    recall_names(r);
    for (uint32_t i = 0; i < t->remark_count; i++)
        if (!t->remarks[i].fault)
            recall_note(r, &t->remarks[i], recall_time(r, t->remarks[i].event));
    return r;
}

struct recall *
recall_new(const char *history, int64_t zero_ns)
{
    struct error problem = {0};
    struct table *t = outline_read(history, true, &problem);
    struct recall *r = recall_from(t, &problem, zero_ns);

    r->attempts = xcalloc(r->count + 1, sizeof(*r->attempts));
    for (size_t i = 0; i < r->count; i++)
        r->attempts[i] = recall_attempt(r, i);
    return r;
}

void
recall_free(struct recall *r)
{
    if (r == NULL)
        return;
    table_free(r->table);
    free(r->attempts);
    free(r->views);
    free(r->roles);
    free(r->hosts);
    arena_release(&r->arena);
    free(r);
}
