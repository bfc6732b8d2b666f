/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/losses/fault-spans.h"
#include "analyzer/table/table.h"

/* Stored histories give only a fault's name. Each fault needs a row. */
static const struct {
    const char *name;
    enum destroys destroys;
} fault_kinds[] = {
    {"action", DESTROYS_NOTHING},
    {"clock-bump", DESTROYS_NOTHING},
    {"clock-drift", DESTROYS_NOTHING},
    {"clock-freeze", DESTROYS_NOTHING},
    {"clock-strobe", DESTROYS_NOTHING},
    {"command", DESTROYS_NOTHING},
    {"cpu-pressure", DESTROYS_NOTHING},
    {"crash-point", DESTROYS_MEMORY},
    {"data-rollback", DESTROYS_DISK},
    {"disk-corrupt", DESTROYS_DISK},
    {"disk-error", DESTROYS_DISK},
    {"disk-fill", DESTROYS_NOTHING},
    {"disk-full", DESTROYS_NOTHING},
    {"disk-lying-flush", DESTROYS_DISK},
    {"disk-slow", DESTROYS_NOTHING},
    {"disk-stale", DESTROYS_DISK},
    {"disk-stall", DESTROYS_NOTHING},
    {"file-flip", DESTROYS_DISK},
    {"file-rollback", DESTROYS_DISK},
    {"file-truncate", DESTROYS_DISK},
    {"fs-freeze", DESTROYS_NOTHING},
    {"io-delay", DESTROYS_NOTHING},
    {"io-error", DESTROYS_DISK},
    {"kill", DESTROYS_MEMORY},
    {"member-replace", DESTROYS_DISK},
    {"memory-pressure", DESTROYS_NOTHING},
    {"net-corrupt", DESTROYS_NOTHING},
    {"net-delay", DESTROYS_NOTHING},
    {"net-drop", DESTROYS_NOTHING},
    {"net-drop-next", DESTROYS_NOTHING},
    {"net-drop-response", DESTROYS_NOTHING},
    {"net-duplicate", DESTROYS_NOTHING},
    {"net-hold", DESTROYS_NOTHING},
    {"net-loss", DESTROYS_NOTHING},
    {"net-rate", DESTROYS_NOTHING},
    {"net-reorder", DESTROYS_NOTHING},
    {"net-reset", DESTROYS_NOTHING},
    {"netem", DESTROYS_NOTHING},
    {"null", DESTROYS_NOTHING},
    {"ordeal-device", DESTROYS_NOTHING},
    {"ordeal-disk-mount", DESTROYS_NOTHING},
    {"ordeal-disk-probe", DESTROYS_NOTHING},
    {"ordeal-file", DESTROYS_NOTHING},
    {"ordeal-forget", DESTROYS_NOTHING},
    {"ordeal-mark", DESTROYS_NOTHING},
    {"ordeal-net-echo", DESTROYS_NOTHING},
    {"ordeal-net-ping", DESTROYS_NOTHING},
    {"ordeal-nmi", DESTROYS_NOTHING},
    {"ordeal-read", DESTROYS_NOTHING},
    {"ordeal-restore", DESTROYS_NOTHING},
    {"ordeal-rewrite", DESTROYS_NOTHING},
    {"ordeal-save", DESTROYS_NOTHING},
    {"ordeal-work", DESTROYS_NOTHING},
    {"partition", DESTROYS_NOTHING},
    {"pause", DESTROYS_NOTHING},
    {"power-cut", DESTROYS_DISK},
    {"stop", DESTROYS_MEMORY},
    {"upgrade", DESTROYS_MEMORY},
    {"vm-balloon", DESTROYS_NOTHING},
    {"vm-evict", DESTROYS_MEMORY},
    {"vm-kill", DESTROYS_DISK},
    {"vm-link-down", DESTROYS_NOTHING},
    {"vm-migrate", DESTROYS_NOTHING},
    {"vm-nmi", DESTROYS_DISK},
    {"vm-partition", DESTROYS_NOTHING},
    {"vm-pause", DESTROYS_NOTHING},
    {"vm-replace", DESTROYS_DISK},
    {"vm-reset", DESTROYS_DISK},
    {"vm-rollback", DESTROYS_DISK},
    {"vm-stop", DESTROYS_DISK},
    {"vm-throttle", DESTROYS_NOTHING},
    {"vm-unplug", DESTROYS_NOTHING},
};

bool
fault_kind_destroys(const char *name, enum destroys *ret)
{
    for (size_t i = 0; i < ARRAY_LEN(fault_kinds); i++)
        if (strcmp(fault_kinds[i].name, name) == 0) {
            *ret = fault_kinds[i].destroys;
            return true;
        }
    return false;
}

static void
fault_span_add_stage(struct fault_span *f, const struct remark *e,
                     int64_t time_ns, struct arena *arena)
{
    const struct value *nodes = fields_get(&e->fields, "nodes");
    const char *stage = fields_text(&e->fields, "stage");

    if (strcmp(stage, "journalled") == 0)
        f->begun_ns = time_ns;
    if (strcmp(stage, "healed") == 0)
        f->to_ns = time_ns;
    if (strcmp(stage, "injected") != 0)
        return;
    f->from_ns = time_ns;
    f->begun_ns = f->begun_ns < time_ns ? f->begun_ns : time_ns;
    fault_kind_destroys(e->function, &f->destroys);
    f->node_count =
        nodes != NULL && nodes->type == VALUE_LIST ? nodes->list.count : 0;
    f->nodes = arena_alloc(arena, (f->node_count + 1) * sizeof(*f->nodes));
    for (size_t i = 0; i < f->node_count; i++)
        f->nodes[i] = nodes->list.items[i].type == VALUE_STRING
                          ? nodes->list.items[i].string.text
                          : "";
}

struct fault_spans
fault_spans_of(const struct recall *r, struct arena *arena)
{
    const struct table *t = r->table;
    CLEANUP(map_release) struct map ids = {0};
    struct fault_spans all = {
        .items =
            arena_alloc(arena, (t->remark_count + 1ul) * sizeof(*all.items))};

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *e = &t->remarks[i];
        uint32_t count = ids.count, at;

        if (!e->fault || strcmp(e->function, "null") == 0)
            continue;
        at = map_intern(&ids,
                        map_key((uint64_t)fields_number(&e->fields, "id")));
        if (at == count)
            all.items[at] = (struct fault_span){.begun_ns = INT64_MAX,
                                                .from_ns = INT64_MAX,
                                                .to_ns = INT64_MAX};
        fault_span_add_stage(&all.items[at], e, recall_time(r, e->event),
                             arena);
    }
    for (uint32_t i = 0; i < ids.count; i++)
        if (all.items[i].from_ns != INT64_MAX)
            all.items[all.count++] = all.items[i];
    return all;
}

bool
fault_span_hits(const struct fault_span *f, const char *node)
{
    for (size_t i = 0; node != NULL && i < f->node_count; i++)
        if (strcmp(f->nodes[i], node) == 0)
            return true;
    return node == NULL;
}

const struct fault_span *
fault_spans_active(const struct fault_spans *all, const char *node,
                   int64_t from_ns, int64_t to_ns)
{
    const struct fault_span *first = NULL;

    for (size_t i = 0; i < all->count; i++) {
        const struct fault_span *f = &all->items[i];

        if (f->from_ns <= to_ns && f->to_ns >= from_ns &&
            (first == NULL || f->from_ns < first->from_ns) &&
            fault_span_hits(f, node))
            first = f;
    }
    return first;
}
