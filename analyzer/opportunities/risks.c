/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/opportunities/risks.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/notes.h"
#include "base/compare.h"
#include "base/json-get.h"

#define RISK_FILES_NAMED 3

COMPARATOR(risk_compare, struct risk, ASC(injected));

static void
risks_add_to_role(struct risks *r, const char *group, uint64_t node)
{
    unsigned i = 0;

    while (i < r->role_count && strcmp(r->roles[i].name, group) != 0)
        i++;
    r->roles[i].name = group;
    r->roles[i].nodes |= node;
    r->role_count = MAX(r->role_count, i + 1);
}

/* Returns the nodes that faults may hit: all but those of helper roles. */
static uint64_t
risks_read_roles(struct risks *r)
{
    const json_t *meta = r->table->meta, *role;
    size_t count =
        MIN(json_array_size(json_object_get(meta, "nodes")), RISK_NODES_MAX);
    uint64_t nodes = count == 0 ? 0 : UINT64_MAX >> (RISK_NODES_MAX - count);
    size_t i, node = 0;

    json_array_foreach (json_object_get(meta, "roles"), i, role)
        for (int64_t k = 0; k < json_get_int(role, "count") && node < count;
             k++, node++)
            if (json_get_bool(role, "helper"))
                nodes &= ~(UINT64_C(1) << node);
            else
                risks_add_to_role(r, json_get_text(role, "group"),
                                  UINT64_C(1) << node);
    if (r->role_count < 2) {
        r->roles[0] = (struct risk_role){.nodes = nodes};
        r->role_count = 1;
    }
    return nodes;
}

static uint64_t
risks_hit_nodes(const struct table *t, const struct fault_record *f)
{
    const json_t *all = json_object_get(t->meta, "nodes");
    uint64_t nodes = 0;

    for (size_t k = 0; k < MIN(json_array_size(all), RISK_NODES_MAX); k++)
        if (fault_record_hits(f,
                              json_string_value(json_array_get(all, k)) ?: ""))
            nodes |= UINT64_C(1) << k;
    return nodes;
}

static bool
risks_hits_all_services(const struct fault_record *f)
{
    return (f->traits & FAULT_CUTS_POWER) != 0 ||
           string_is(fields_text(&f->injected.fields, "service"), "all");
}

/* A fault of one service leaves the others running. */
static bool
risks_crashes_nodes(const struct fault_record *f)
{
    return (f->traits & FAULT_CRASHES) != 0 &&
           (fields_get(&f->injected.fields, "service") == NULL ||
            risks_hits_all_services(f));
}

/* Fills 'items' with the proven faults. Returns their number. */
static uint32_t
risks_collect(struct risks *r)
{
    const struct table *t = r->table;
    uint32_t count = 0, most = 0;

    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT)
        most++;
    r->items = xcalloc(most + 1ul, sizeof(*r->items));
    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT) {
        const struct fault_record *f = d->fault;

        if (!fault_record_is_proven(f) || f->traits & FAULT_DOES_NOTHING)
            continue;
        r->items[count++] = (struct risk){
            .fault = f,
            .begun = f->begun.event,
            .injected = f->injected.event,
            .healed = f->healed.event,
            .proven_to =
                f->reproved.event == FAULT_NEVER ? 0 : f->reproved.event,
            .nodes = risks_hit_nodes(t, f),
            .crashed = risks_crashes_nodes(f) ? risks_hit_nodes(t, f) : 0,
            .cuts_power = (f->traits & FAULT_CUTS_POWER) != 0 &&
                          !fields_flag(&f->proved.fields, "keeps_data")};
    }
    qsort(r->items, count, sizeof(*r->items), risk_compare);
    return count;
}

static uint64_t
risks_intern_name(struct risks *r, const char *fault)
{
    unsigned i = 0;

    while (i < r->name_count && strcmp(r->names[i], fault) != 0)
        i++;
    if (i == RISK_NAMES_MAX)
        return 0;
    r->names[i] = fault;
    r->name_count = MAX(r->name_count, i + 1);
    return UINT64_C(1) << i;
}

static uint32_t
risks_find_recovery(const struct table *t, uint32_t healed)
{
    uint32_t first =
        LOWER_BOUND(t->answer_count, i, t->answers[i].event < healed);

    if (first == t->answer_count)
        return healed;
    return LOWER_BOUND(
               t->event_count, i,
               risks_is_recent(t, t->answers[first].event, (uint32_t)i)) -
           1;
}

/* A watch or a poll may return what its client had received before. */
static void
risks_find_bypass(struct risks *r, const struct risk *f)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;

    for (uint32_t op =
             LOWER_BOUND(o->count, i, o->invoke[i] < f->fault->proved.event);
         op < o->count && o->invoke[op] < f->proven_to; op++)
        if (o->end[op] < f->proven_to &&
            (o->mutation[op] ||
             (r->bypass == TABLE_NONE && !t->promises.no_model &&
              o->function[op] == FUNCTION_READ)))
            r->bypass = op;
}

/* Crashes of single nodes add up while they overlap. A node that was only
 * killed keeps its page cache, so it does not add to a power cut. */
static bool
risks_is_total(const struct risks *r, const struct risk *f, uint64_t nodes)
{
    uint64_t down = f->crashed;

    for (uint32_t i = r->count; i-- > 0 && r->items[i].reach > f->injected;)
        if (r->items[i].proven_to > f->injected &&
            (r->items[i].cuts_power || !f->cuts_power))
            down |= r->items[i].crashed;
    return f->crashed != 0 && (nodes & ~down) == 0;
}

/* Returns whether a process outlives this crash of all nodes, and names it. Any
 * process may keep data in its memory; a job has ended long ago. */
static bool
risks_name_survivors(struct risks *r, const struct risk *f)
{
    const json_t *meta = r->table->meta, *item;
    bool any = false;
    size_t i;

    json_array_foreach (json_object_get(meta, "roles"), i, item) {
        if (json_get_bool(item, "helper") && !json_get_bool(item, "job")) {
            strings_add(&r->survivors, json_get_text(item, "name"));
            any = true;
        }
    }
    if (risks_hits_all_services(f->fault))
        return any;
    json_array_foreach (json_object_get(meta, "side_services"), i, item)
        strings_add(&r->survivors, json_string_value(item) ?: "");
    return any || i > 0;
}

/* Gives the fault the bits of its kinds on the roles that it hit. */
static void
risks_mark_roles(struct risks *r, struct risk *f)
{
    static const unsigned traits[BUG_FAULT_MOMENTS] = {
        [AT_FAULT_CRASH] = FAULT_CRASHES,
        [AT_FAULT_PAUSE] = FAULT_PAUSES,
        [AT_FAULT_PARTITION] = FAULT_PARTITIONS,
        [AT_FAULT_POWER_CUT] = FAULT_CUTS_POWER,
        [AT_FAULT_RESTART] = FAULT_RESTARTS};

    for (enum bug_moment m = 0; m < BUG_FAULT_MOMENTS; m++)
        for (unsigned i = 0; i < r->role_count; i++) {
            uint64_t *bit = &r->roles[i].bits[m];

            if ((f->fault->traits & traits[m]) == 0 ||
                (f->nodes & r->roles[i].nodes) == 0)
                continue;
            if (*bit == 0 && r->bit_count < RISK_NAMES_MAX)
                *bit = UINT64_C(1) << r->bit_count++;
            r->occurred[m] = true;
            f->name |= *bit;
        }
    if (f->fault->traits & FAULT_RESTARTS)
        r->restart_names |= f->name;
}

/* Returns whether the cut has spared a log from which a daemon reads its data.
 * Each such node has a note "spared", which is about the whole run. */
static bool
risks_spares_log(const struct table *t, const struct risk *f)
{
    int64_t nodes = 0;

    FOR_EACH_NOTE (note, t, "spared")
        nodes++;
    return fields_number(&f->fault->proved.fields, "covered_logs") < nodes;
}

/* Returns whether data escaped the cut, and names the files of the first such
 * cut. */
static bool
risks_name_escaped(struct risks *r, const struct risk *f)
{
    const struct value *escaped =
        fields_get(&f->fault->proved.fields, "escaped_files");
    size_t count = escaped != NULL && escaped->type == VALUE_LIST
                       ? escaped->list.count
                       : 0;
    bool named = r->escaped.len > 0;

    for (size_t i = 0; !named && i < MIN(count, RISK_FILES_NAMED); i++)
        if (escaped->list.items[i].type == VALUE_STRING)
            buf_printf(&r->escaped, "%s%s", i == 0 ? "" : ", ",
                       escaped->list.items[i].string.text);
    return count > 0;
}

void
risks_init(struct risks *r, const struct table *t)
{
    uint64_t nodes;
    const struct remark *spared = table_last_note(t, "spared");
    uint32_t count, reach = 0;
    bool missed_log = false;

    *r = (struct risks){.table = t,
                        .escaped.max = RISK_FILES_NAMED * PATH_MAX,
                        .bypass = TABLE_NONE};
    nodes = risks_read_roles(r);
    count = risks_collect(r);
    for (uint32_t i = 0; i < count; i++) {
        struct risk f = r->items[i];
        int64_t files = -1;

        f.total = risks_is_total(r, &f, nodes) && !risks_name_survivors(r, &f);
        r->any_total |= f.total;
        if (f.total && f.crashed == nodes &&
            json_get_bool(t->meta, "one_daemon"))
            risks_find_bypass(r, &f);
        /* A node without files may be a proxy, but some node must have them. */
        fields_int(&f.fault->proved.fields, "covered_files", &files);
        r->cut_nothing |= files == 0 && (nodes & ~f.crashed) == 0;
        if (f.cuts_power && risks_name_escaped(r, &f))
            continue;
        if (f.cuts_power && spared != NULL && risks_spares_log(t, &f)) {
            missed_log |= f.total;
            continue;
        }
        f.name = risks_intern_name(r, f.fault->name);
        r->power_names |= f.cuts_power ? f.name : 0;
        r->any_total_cut |= f.total && f.cuts_power;
        f.recovered = risks_find_recovery(t, f.healed);
        f.reach = reach = MAX(reach, f.recovered);
        r->items[r->count++] = f;
    }
    if (missed_log && !r->any_total_cut && r->escaped.len == 0)
        buf_puts(&r->escaped, fields_text(&spared->fields, "file"));
    r->bit_count = r->name_count;
    for (uint32_t i = 0; i < r->count; i++)
        risks_mark_roles(r, &r->items[i]);
}

void
risks_release(struct risks *r)
{
    free(r->items);
    strings_release(&r->survivors);
    buf_release(&r->escaped);
}

uint64_t
risks_between(const struct risks *r, uint32_t from, uint32_t to, bool recovery)
{
    uint64_t names = 0;

    for (uint32_t at = LOWER_BOUND(r->count, i, r->items[i].reach < from);
         at < r->count && r->items[at].injected <= to; at++) {
        const struct risk *f = &r->items[at];

        if ((recovery ? f->recovered : f->healed) >= from)
            names |= f->name;
        if (names == UINT64_MAX >> (RISK_NAMES_MAX - r->bit_count))
            break;
    }
    return names;
}

/* A client may notice a crash before its injection is recorded. */
uint64_t
risks_nodes_between(const struct risks *r, uint32_t from, uint32_t to,
                    enum fault_trait trait, const char *flag)
{
    uint64_t nodes = 0;

    for (uint32_t at = LOWER_BOUND(r->count, i, r->items[i].injected < from);
         at < r->count && r->items[at].begun < to; at++) {
        const struct risk *f = &r->items[at];

        if (f->begun > from && (f->fault->traits & trait) != 0 &&
            (flag == NULL || fields_flag(&f->fault->begun.fields, flag)))
            nodes |= f->nodes;
    }
    return nodes;
}

uint64_t
risks_crash_between(const struct risks *r, uint32_t acknowledged, uint32_t read)
{
    for (uint32_t at =
             LOWER_BOUND(r->count, i, r->items[i].injected < acknowledged);
         at < r->count && r->items[at].injected < read &&
         risks_is_recent(r->table, acknowledged, r->items[at].begun);
         at++)
        if (r->items[at].total)
            return r->items[at].name;
    return 0;
}
