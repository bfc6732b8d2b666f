/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the time, the node and the faults of a violation from the events of its
 * witness. Of operations, the response that came last is the wrong one.
 * Crashes, digests and outages are notes.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

struct witness {
    json_t *notes;       /* as JSON events */
    bool by_vote;        /* the majority that names the node may be wrong */
    json_t *unreachable; /* its keys are the nodes whose last status is that */
};

static void
witness_add(struct diagnosis *d, const json_t *event)
{
    if (json_is_integer(event))
        *map_put(&d->events, map_key((uint64_t)json_integer_value(event))) = 1;
}

/* A core also says which calls are only context, and which attempt answered. */
void
diagnosis_collect(const struct inquiry *q, struct diagnosis *d)
{
    const json_t *checker = d->checker;
    /* The second writer is wrong, even if a read proves it first. */
    bool update = d->found == FOUND_TWO_WINNERS;
    json_t *item;
    size_t i;

    if (!diagnosis_has_core(q->analysis, checker)) {
        json_array_foreach (json_get_path(checker, "witness", "events"), i,
                            item)
            witness_add(d, item);
        return;
    }
    json_array_foreach (json_object_get(q->analysis, "core"), i, item) {
        if (update && json_object_get(item, "function") != NULL
                ? !json_get_is(item, "function", "cas")
                : json_is_false(json_object_get(item, "contradicts")))
            continue;
        witness_add(d, json_object_get(item, "line"));
        witness_add(d, json_object_get(item, "end_line"));
    }
}

/* ---- operations ---- */

static bool
witness_operations(const struct inquiry *q, struct diagnosis *d)
{
    const struct recall_attempt *wrong = NULL, *write = NULL, *first = NULL;
    const struct recall *r = q->recall;
    /* A retry that is served from memory only repeats an earlier response. */
    bool retries = json_get_is(d->checker, "checker", "duplicate_execution");

    for (size_t i = 0; i < r->count; i++) {
        const struct recall_attempt *a = &r->attempts[i];

        if (!diagnosis_shows(d, a))
            continue;
        first = first ?: a;
        if (a->outcome != RECALL_OK || (a->cached && !retries))
            continue;
        if (wrong == NULL || a->to > wrong->to)
            wrong = a;
        if (write == NULL && a->wrote)
            write = a;
    }
    if (wrong == NULL)
        return false;
    /* A lost write is the fault of the node that acknowledged it. */
    d->lost_write = d->found == FOUND_LOST || d->found == FOUND_LOST_WRITE;
    if (write == NULL || !d->lost_write)
        write = wrong;
    d->event = wrong->from;
    d->time_ns = write->end_ns;
    d->node = inquiry_node(q, write);
    /* A single response may show damage of any age. */
    blame_between(q, d, first == wrong ? 0 : first->start_ns, wrong->end_ns);
    return true;
}

/* ---- notes ---- */

static void
witness_read_notes(const struct inquiry *q, const struct diagnosis *d,
                   struct witness *w)
{
    const struct table *t = q->recall->table;

    for (uint32_t i = 0;
         i < t->remark_count && json_array_size(w->notes) < d->events.count;
         i++) {
        const struct remark *r = &t->remarks[i];
        const struct event e = {.index = r->event,
                                .time_ns = r->time_ns - q->zero_ns,
                                .kind = EVENT_NOTE,
                                .process = HISTORY_PROCESS_NONE,
                                .function = r->function,
                                .node = r->node == 0 ? NULL : t->names[r->node],
                                .fields = r->fields};

        if (r->fault)
            continue;
        if (map_get(&d->events, map_key(e.index)) != MAP_NONE)
            json_array_append_new(w->notes, event_to_json(&e));
        if (strcmp(e.function, "status") == 0 && e.node != NULL) {
            json_object_del(w->unreachable, e.node);
            if (fields_number(&e.fields, "role") == 0)
                json_object_set_new(w->unreachable, e.node, json_true());
        }
    }
}

/* Returns how many more digests contradict 'a' than 'b' from the position in
 * 'fields' on. Notes the last earlier position at which the two agreed. */
static int
witness_vote(const struct table *t, const json_t *fields, const char *a,
             const char *b, struct diagnosis *d)
{
    CLEANUP(map_release) struct map positions = {0};
    json_auto_t *all = json_array(); /* for each position, digests by node */
    int64_t diverged = json_get_int(fields, "index"), agreed = -1;
    int lead = 0;

    for (const struct remark *r = t->remarks; r < t->remarks + t->remark_count;
         r++) {
        uint32_t at;

        if (!remark_is_note(r, "digest") ||
            strcmp(fields_text(&r->fields, "group"),
                   json_get_text(fields, "group")) != 0 ||
            strcmp(fields_text(&r->fields, "shard"),
                   json_get_text(fields, "shard")) != 0)
            continue;
        at = map_intern(&positions,
                        map_key((uint64_t)fields_number(&r->fields, "index")));
        if (at == json_array_size(all))
            json_array_append_new(all, json_object());
        json_object_set_new(json_array_get(all, at), t->names[r->node],
                            json_string(fields_text(&r->fields, "digest")));
    }
    for (uint32_t i = 0; i < positions.count; i++) {
        json_t *at = json_array_get(all, i), *digest;
        json_t *x = json_object_get(at, a), *y = json_object_get(at, b);
        int64_t position = (int64_t)positions.keys[i].lo;
        const char *node;

        if (position < diverged && position > agreed && x != y &&
            json_equal(x, y))
            agreed = position;
        json_object_foreach (position < diverged ? NULL : at, node, digest)
            lead += (x != NULL && !json_equal(x, digest)) -
                    (y != NULL && !json_equal(y, digest));
    }
    d->agreed_position = agreed < 0 ? NULL : json_integer(agreed);
    return lead;
}

/* A node that no fault has hit and that was the only primary so far has the
 * state that all clients saw. */
static bool
witness_is_reference(const struct inquiry *q, const char *node, int64_t time_ns)
{
    const struct recall *r = q->recall;
    size_t i = 0;

    for (; i < r->view_count && r->views[i].time_ns <= time_ns; i++)
        if (strcmp(r->views[i].primary, node) != 0)
            return false;
    return i > 0 &&
           fault_spans_active(&q->faults, node, INT64_MIN, time_ns) == NULL;
}

/* Returns the node that differs from such a primary, or else the one that the
 * others outvote, or NULL. */
static const char *
witness_diverged(const struct inquiry *q, struct witness *w,
                 struct diagnosis *d)
{
    const char *a = json_get_text(json_array_get(w->notes, 0), "node");
    const char *b = json_get_text(json_array_get(w->notes, 1), "node");
    const json_t *f = json_object_get(json_array_get(w->notes, 0), "fields");
    int lead = witness_vote(q->recall->table, f, a, b, d);
    int64_t time_ns = json_get_int(json_array_get(w->notes, 1), "time");

    if (witness_is_reference(q, a, time_ns))
        return b;
    if (witness_is_reference(q, b, time_ns))
        return a;
    w->by_vote = strcmp(a, b) != 0;
    return lead > 0 || strcmp(a, b) == 0 ? a : lead < 0 ? b : NULL;
}

static bool
witness_is_stall(const struct diagnosis *d)
{
    return d->found == FOUND_NO_PROGRESS ||
           d->found == FOUND_NO_PROGRESS_ON_NODE ||
           json_object_get(d->checker, "stall") != NULL;
}

/* Returns the only node that the note of an outage lists, or else the only one
 * that was unreachable when not all served; NULL if there is no such node. */
static const char *
witness_listed_node(const struct inquiry *q, const struct witness *w,
                    const json_t *note)
{
    const struct recall_names *nodes = &q->recall->nodes;
    const json_t *f = json_object_get(note, "fields");
    const char *listed = json_get_text(f, "nodes"),
               *faulty = json_get_text(f, "faulty");

    if (listed[0] == '\0')
        listed = faulty;
    if (listed[0] == '\0' && json_get_is(note, "f", "ready") &&
        json_object_size(w->unreachable) == 1)
        listed = json_object_iter_key(json_object_iter(w->unreachable));
    for (unsigned i = 0; listed[0] != '\0' && i < nodes->count; i++)
        if (strcmp(nodes->names[i], listed) == 0)
            return nodes->names[i];
    return NULL;
}

/* An outage begins with the last write that succeeded (through that node). */
static void
witness_outage(const struct inquiry *q, const struct witness *w,
               const json_t *note, struct diagnosis *d)
{
    const struct recall *r = q->recall;
    int64_t last_ns = -1;

    d->node = witness_listed_node(q, w, note);
    for (size_t i = 0; i < r->count; i++) {
        const struct recall_attempt *a = &r->attempts[i];

        if (a->wrote && a->to < d->event && a->end_ns > last_ns &&
            (d->node == NULL || strcmp(inquiry_node(q, a), d->node) == 0))
            last_ns = a->end_ns;
    }
    if (last_ns >= 0 && witness_is_stall(d))
        d->time_ns = last_ns;
}

/* Appends the assertion of a crash, or else how the process ended. */
static void
witness_put_crash(const struct witness *w, const json_t *crash, struct buf *out)
{
    const json_t *ended = NULL;
    json_t *note;
    size_t i;

    json_array_foreach (w->notes, i, note) {
        const json_t *f = json_object_get(note, "fields");
        const char *frame = json_get_text(f, "frame");

        if (json_get_is(note, "f", "exit") && ended == NULL)
            ended = f;
        if (json_get_is(note, "f", "log") ||
            json_get_is(note, "f", "assertion")) {
            buf_printf(out, ": %s%s%s", json_get_text(f, "text"),
                       frame[0] == '\0' ? "" : " at ", frame);
            return;
        }
    }
    if (json_object_get(ended, "signal") != NULL)
        buf_printf(out, ": signal %" PRId64, json_get_int(ended, "signal"));
    else if (ended != NULL)
        buf_printf(out, ": exit status %" PRId64,
                   json_get_int(ended, "status"));
    if (ended != NULL && json_get_text(crash, "error")[0] != '\0')
        buf_printf(out, ": %s", json_get_text(crash, "error"));
}

static void
witness_notes(struct inquiry *q, struct witness *w, struct diagnosis *d)
{
    const json_t *note;
    const char *node;

    witness_read_notes(q, d, w);
    /* Of two claims or digests the second one is the contradiction. */
    note = json_array_get(w->notes, 0);
    if (json_get_is(note, "f", "primary") || json_get_is(note, "f", "digest"))
        note = json_array_get(w->notes, json_array_size(w->notes) - 1);
    if (note == NULL)
        return;
    node = json_get_is(note, "f", "digest") ? witness_diverged(q, w, d)
                                            : json_get_string(note, "node");
    d->node = node == NULL ? NULL : arena_strdup(&q->arena, node);
    d->time_ns = json_get_int(note, "time");
    d->event = json_get_int(note, "index");
    if (json_get_is(note, "f", "progress") || json_get_is(note, "f", "ready") ||
        json_get_is(note, "f", "quorum"))
        witness_outage(q, w, note, d);
    /* A restart can expose what any earlier fault has damaged. */
    blame_between(q, d,
                  d->time_ns < json_get_int(note, "time") ? d->time_ns : 0,
                  json_get_int(note, "time"));
}

/* The requests in the witness of a stall are only samples of it. */
static bool
witness_stall(struct inquiry *q, struct diagnosis *d)
{
    const json_t *stall = json_object_get(d->checker, "stall");
    const char *node = json_get_string(stall, "node");

    if (stall == NULL)
        return false;
    d->node = node == NULL ? NULL : arena_strdup(&q->arena, node);
    d->time_ns = json_get_int(stall, "since_ns");
    d->event = json_integer_value(
        json_array_get(json_get_path(d->checker, "witness", "events"), 0));
    blame_between(
        q, d, d->time_ns,
        json_get_int(json_object_get(d->checker, "timed"), "from_ns"));
    return true;
}

void
diagnosis_from_witness(struct inquiry *q, struct diagnosis *d)
{
    json_auto_t *notes = json_array(), *unreachable = json_object();
    struct witness w = {.notes = notes, .unreachable = unreachable};

    if (!witness_stall(q, d) && !witness_operations(q, d))
        witness_notes(q, &w, d);
    if (d->node != NULL && d->node[0] == '\0')
        d->node = NULL;
    buf_puts(&d->headline, d->anomaly);
    if (d->node != NULL)
        buf_printf(&d->headline,
                   w.by_vote ? " of %s from the majority" : " on %s", d->node);
    if (d->time_ns >= 0) {
        buf_printf(&d->headline, " %s %.1f s, ",
                   witness_is_stall(d) ? "since" : "at",
                   (double)d->time_ns / 1e9);
        blame_put(d);
    }
    witness_put_crash(&w,
                      json_array_get(json_object_get(d->checker, "crashes"), 0),
                      &d->headline);
    if (d->count > 1)
        buf_printf(&d->headline, "; %" PRId64 " found", d->count);
    if (d->agreed_position != NULL)
        buf_printf(&d->headline, "; last seen to agree at position %lld",
                   json_integer_value(d->agreed_position));
}
