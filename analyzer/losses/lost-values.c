/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows each acknowledged value through the history. Workloads write each
 * value once; one that repeats is left out.
 *
 * An element of a set, list or queue is lost if the final reads lack it, and so
 * is a piece appended to a text, unless a write may have replaced the text; an
 * indeterminate append counts once it was read, if no other loss is found. A
 * write to a register is missed if a read returns an older value, no later read
 * returns the write, and more than a lagging reader explains that. It is lost
 * if no acknowledged write had replaced it, and the loss lasts: a final read
 * misses it, or reads go on missing writes while no fault is active, or at a
 * node that has taken over, and no missed write ever comes back. Otherwise the
 * read may be only stale, and the write to name is the last one that was
 * acknowledged before it.
 *
 * Such a write is a suspect if it was missed across a crash or a failover, and
 * the history's other stale reads do not explain that: there are none, or they
 * lag less than half as long and the reader had already returned a later write.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/formats/values.h"
#include "analyzer/losses/run-calls.h"
#include "analyzer/table/disturbances.h"
#include "base/array.h"
#include "base/compare.h"

/* Bounds the work for one read or one loss. */
#define VALUES_WALK_MAX 256

struct write {
    uint32_t value;
    uint32_t key, previous;         /* the write to the key before it */
    uint32_t attempt, seen, missed; /* MAP_NONE: none */
    uint32_t instead;               /* the write that 'missed' returned */
    uint32_t own_miss, own_instead; /* the first miss on the writer's node */
    uint32_t latest; /* the last write acknowledged before 'missed' */
    /* The first miss across a fault, and what it returned. */
    uint32_t suspect_miss, suspect_instead;
    bool overtaken;   /* that reader had returned a later write */
    int64_t done_ns;  /* it took effect by then */
    int64_t ended_ns; /* a concurrent write had replaced it by then */
    bool repeated, replaced, piece, removed;
    bool missed_long, missed_finally;
};

struct key {
    uint32_t name;
    uint32_t last_write;
    bool deleted;
    uint32_t *reads; /* attempts, in the order of their responses */
    size_t count, cap;
};

struct tracing {
    const struct loss_search *q;
    const struct run_calls *run;
    const struct recall_attempt *attempts;
    enum shape shape;
    struct map key_ids, write_ids;
    struct key *keys;
    struct write *writes;
    size_t open_takes; /* each can explain one missing message */
    size_t key_cap, write_cap;
    int64_t missing_ns; /* since when reads miss writes without a fault */
    size_t piece_len;   /* of the longest piece that was appended */
    int64_t lag_ns;     /* the oldest miss that no loss at a fault explains */
    int64_t newest_ns[RECALL_NAMES_MAX + 1]; /* by node: the latest start of a
                                                write that it returned */
    bool came_back;                          /* a missed write was read later */
};

/* A text goes by its hash, so that a piece of another text can be looked up. */
static struct id128
values_text_id(uint32_t key, const char *text, size_t len)
{
    return (struct id128){key, bytes_hash(text, len, 0)};
}

static struct id128
values_id(const struct tracing *s, uint32_t key, uint32_t value)
{
    size_t len;
    const char *text = value_to_text(s->run->calls, value, &len);

    return text == NULL ? (struct id128){key, value}
                        : values_text_id(key, text, len);
}

static uint32_t
values_key(struct tracing *s, uint32_t call, const struct access *a)
{
    uint32_t count = s->key_ids.count;
    uint32_t key = map_intern(&s->key_ids,
                              (struct id128){s->run->calls->key[call], a->key});

    if (key == count) {
        ARRAY_GROW(s->keys, count, s->key_cap, 64);
        s->keys[key] = (struct key){.name = a->key, .last_write = MAP_NONE};
    }
    return key;
}

static uint32_t
values_find(const struct tracing *s, uint32_t key, uint32_t value)
{
    return map_get(&s->write_ids, values_id(s, key, value));
}

static void
values_write(struct tracing *s, uint32_t call, const struct access *x)
{
    uint32_t key = values_key(s, call, x), attempt = s->run->of[call].attempt;
    const struct recall_attempt *a = &s->attempts[attempt];
    bool piece = x->shape == SHAPE_REGISTER && x->kind == ACCESS_ADD;
    bool deletes = x->kind == ACCESS_WRITE && x->value == VALUE_NIL;
    uint32_t count = s->write_ids.count, at;
    size_t len = 0;

    s->keys[key].deleted |= deletes;
    if ((a->outcome == RECALL_OK && !a->wrote) ||
        (piece && (value_to_text(s->run->calls, x->value, &len) == NULL ||
                   len > LOSSES_VALUE_MAX)))
        return;
    /* A delete writes a value that no read returns. */
    at = map_intern(&s->write_ids, deletes
                                       ? (struct id128){key, UINT64_MAX - call}
                                       : values_id(s, key, x->value));
    if (at < count) {
        s->writes[at].repeated = true;
        if (!s->attempts[s->writes[at].attempt].wrote)
            s->writes[at].attempt = attempt;
        return;
    }
    ARRAY_GROW(s->writes, count, s->write_cap, 1024);
    s->writes[at] = (struct write){
        .value = x->value,
        .repeated = s->run->of[call].retried,
        .key = key,
        .piece = piece,
        .previous = piece ? MAP_NONE : s->keys[key].last_write,
        .attempt = attempt,
        .seen = MAP_NONE,
        .missed = MAP_NONE,
        .own_miss = MAP_NONE,
        .suspect_miss = MAP_NONE,
        .done_ns = a->wrote ? a->end_ns : INT64_MAX,
        .ended_ns = INT64_MAX,
    };
    if (piece)
        s->piece_len = MAX(s->piece_len, len);
    else
        s->keys[key].last_write = at;
}

/* ---- registers ---- */

/* A read that misses a write may show a loss if it is final, if state was
 * destroyed between the two, or if its node had no fault since the write, and
 * the write's node had a recent one. */
static bool
values_may_be_loss(const struct loss_search *q,
                   const struct recall_attempt *write,
                   const struct recall_attempt *read)
{
    if (read->start_ns >= q->recall->final_ns)
        return true;
    for (size_t i = 0; i < q->faults.count; i++)
        if (q->faults.items[i].destroys != DESTROYS_NOTHING &&
            q->faults.items[i].from_ns >= write->start_ns &&
            q->faults.items[i].begun_ns <= read->end_ns)
            return true;
    return !fault_spans_active(&q->faults, recall_node(q->recall, read),
                               write->start_ns, read->end_ns) &&
           fault_spans_active(&q->faults, recall_node(q->recall, write),
                              write->start_ns -
                                  reach_rules[REACH_OLD_PRIMARY].after_ns,
                              read->end_ns);
}

/* Returns the last write that was acknowledged before the read, or MAP_NONE. */
static uint32_t
values_latest(const struct tracing *s, uint32_t key,
              const struct recall_attempt *read)
{
    uint32_t at = s->keys[key].last_write;

    for (unsigned n = 0; at != MAP_NONE && n < VALUES_WALK_MAX;
         n++, at = s->writes[at].previous) {
        const struct recall_attempt *a = &s->attempts[s->writes[at].attempt];

        if (a->wrote && a->end_ns < read->start_ns &&
            s->writes[at].ended_ns >= read->start_ns)
            return at;
    }
    return MAP_NONE;
}

/* Returns whether a fault can have kept the reader behind since 'missing_ns'.
 * One elsewhere cannot, if the reader's node has just acknowledged a later
 * write in place of the writer's. */
static bool
values_may_lag(const struct tracing *s, const struct recall_attempt *write,
               const struct recall_attempt *read)
{
    const struct loss_search *q = s->q;
    const struct recall_attempt *last = read;
    bool took_over;

    while (last > write && read - last < VALUES_WALK_MAX &&
           !(last->wrote && last->end_ns < read->start_ns))
        last--;
    took_over = last->wrote && last->node == read->node &&
                read->node != write->node &&
                fault_spans_active(&q->faults, recall_node(q->recall, write),
                                   last->start_ns, last->end_ns) != NULL;
    return fault_spans_active(&q->faults,
                              took_over ? recall_node(q->recall, read) : NULL,
                              s->missing_ns, read->end_ns) != NULL;
}

/* Returns whether a fault between the two destroyed state, or can have moved
 * the writer's role to the reader. */
static bool
values_cross_fault(const struct loss_search *q,
                   const struct recall_attempt *write,
                   const struct recall_attempt *read)
{
    for (size_t i = 0; i < q->faults.count; i++) {
        const struct fault_span *f = &q->faults.items[i];

        if (f->begun_ns <= read->end_ns &&
            (f->destroys != DESTROYS_NOTHING
                 ? f->from_ns >= write->start_ns
                 : f->to_ns >= write->start_ns &&
                       fault_span_hits(f, recall_node(q->recall, write)) &&
                       !fault_span_hits(f, recall_node(q->recall, read))))
            return true;
    }
    return false;
}

/* Returns whether the reader's node made the write, or takes later ones. */
static bool
values_reader_writes(const struct tracing *s,
                     const struct recall_attempt *write,
                     const struct recall_attempt *read)
{
    size_t at = (size_t)(read - s->attempts);
    size_t end = MIN(at + VALUES_WALK_MAX, s->q->recall->count);
    bool writes = read->node == write->node;

    for (at -= MIN(at, VALUES_WALK_MAX); at < end && !writes; at++)
        writes = s->attempts[at].wrote && s->attempts[at].node == read->node &&
                 s->attempts[at].start_ns > write->end_ns;
    return writes;
}

/* The attempt has missed the write, and found another one. */
static void
values_note_miss(struct tracing *s, struct write *w, uint32_t found,
                 uint32_t attempt)
{
    const struct recall_attempt *a = &s->attempts[w->attempt];
    const struct recall_attempt *read = &s->attempts[attempt];

    if (!values_cross_fault(s->q, a, read)) {
        s->lag_ns = MAX(s->lag_ns, read->start_ns - a->end_ns);
    } else if (w->suspect_miss == MAP_NONE && !w->replaced &&
               values_reader_writes(s, a, read)) {
        w->suspect_miss = attempt;
        w->suspect_instead = found;
        w->overtaken = s->newest_ns[read->node] > a->end_ns;
    }
}

/* Returns how old the write was at its first miss across a fault. */
static int64_t
values_suspect_age_ns(const struct tracing *s, const struct write *w)
{
    return s->attempts[w->suspect_miss].start_ns -
           s->attempts[w->attempt].end_ns;
}

/* The attempt has returned the write, so an earlier miss was only stale. */
static void
values_note_hit(struct tracing *s, struct write *w,
                const struct recall_attempt *read)
{
    if (!w->repeated)
        s->newest_ns[read->node] =
            MAX(s->newest_ns[read->node], s->attempts[w->attempt].start_ns);
    if (w->suspect_miss == MAP_NONE)
        return;
    s->lag_ns = MAX(s->lag_ns, values_suspect_age_ns(s, w));
    w->suspect_miss = MAP_NONE;
}

/* The attempt found the register with this write, or empty (MAP_NONE). */
static void
values_observe(struct tracing *s, uint32_t key, uint32_t found,
               uint32_t attempt)
{
    const struct recall_attempt *read = &s->attempts[attempt];
    uint32_t at = s->keys[key].last_write;
    uint32_t latest = values_latest(s, key, read);
    int64_t done_ns = INT64_MIN, ended_ns = INT64_MAX;

    if (found != MAP_NONE) {
        struct write *w = &s->writes[found];

        if (read->end_ns < w->done_ns)
            w->done_ns = read->end_ns;
        values_note_hit(s, w, read);
        w->seen = attempt;
        w->own_miss = MAP_NONE;
        done_ns = w->repeated ? INT64_MAX : w->done_ns;
        w->ended_ns = INT64_MAX;
        if (!w->repeated && s->attempts[w->attempt].wrote)
            ended_ns = MAX(read->end_ns, s->attempts[w->attempt].end_ns);
        /* It survived, and so did the writes that it replaced. */
        for (uint32_t k = found;
             k != MAP_NONE && s->writes[k].missed != MAP_NONE &&
             s->attempts[s->writes[k].missed].end_ns < read->start_ns;
             k = s->writes[k].previous) {
            s->writes[k].missed = MAP_NONE;
            s->came_back = true;
        }
    }
    for (unsigned n = 0; at != MAP_NONE && at != found && n < VALUES_WALK_MAX;
         n++, at = s->writes[at].previous) {
        struct write *w = &s->writes[at];
        const struct recall_attempt *a = &s->attempts[w->attempt];

        if (!a->wrote || a->end_ns >= read->start_ns)
            continue;
        w->replaced = at != latest;
        if (a->start_ns <= done_ns)
            w->ended_ns = MIN(w->ended_ns, ended_ns);
        else if (w->missed == MAP_NONE && w->own_miss == MAP_NONE &&
                 a->node == read->node) {
            w->own_miss = attempt;
            w->own_instead = found;
        }
        if (w->repeated || a->start_ns <= done_ns)
            continue;
        values_note_miss(s, w, found, attempt);
        if (!values_may_be_loss(s->q, a, read))
            continue;
        if (w->missed == MAP_NONE) {
            w->missed = attempt;
            w->instead = found;
            w->latest = latest;
        }
        if (a->end_ns > s->missing_ns || values_may_lag(s, a, read))
            s->missing_ns = read->end_ns;
        w->missed_long |= read->start_ns - s->missing_ns >= LOSSES_LASTING_NS;
        w->missed_finally = read->start_ns >= s->q->recall->final_ns;
    }
}

static bool
values_is_lost(const struct tracing *s, const struct write *w)
{
    for (uint32_t at = s->keys[w->key].last_write; w->piece && at != MAP_NONE;
         at = s->writes[at].previous)
        if (s->writes[at].done_ns >= s->attempts[w->attempt].start_ns)
            return false;
    return s->shape != SHAPE_REGISTER || w->piece ||
           (!w->replaced &&
            (w->missed_finally || (w->missed_long && !s->came_back)) &&
            (w->seen == MAP_NONE ||
             s->attempts[w->seen].start_ns < s->q->recall->final_ns));
}

/* ---- sets, lists and queues ---- */

static void
values_see(struct tracing *s, uint32_t write, uint32_t call)
{
    if (write != MAP_NONE)
        s->writes[write].seen = s->run->of[call].attempt;
}

/* The call has returned all that the key holds. */
static void
values_read_whole(struct tracing *s, uint32_t key, uint32_t call)
{
    struct key *k = &s->keys[key];

    if (s->q->strict && s->run->of[call].weak)
        return;
    ARRAY_GROW(k->reads, k->count, k->cap, 8);
    k->reads[k->count++] = s->run->of[call].attempt;
}

/* Splits a text into the longest pieces that were written. Returns the first
 * one, or MAP_NONE if a part of the text is not a piece. */
static uint32_t
values_pieces(struct tracing *s, uint32_t key, uint32_t value, uint32_t call)
{
    size_t len = 0;
    const char *text = value_to_text(s->run->calls, value, &len);
    uint32_t first = MAP_NONE;

    if (text != NULL || value == VALUE_NIL)
        values_read_whole(s, key, call);
    for (size_t at = 0, size; text != NULL && at < len; at += size) {
        uint32_t piece = MAP_NONE;

        for (size = MIN(len - at, s->piece_len) + 1;
             piece == MAP_NONE && size > 1;)
            piece =
                map_get(&s->write_ids, values_text_id(key, text + at, --size));
        values_see(s, piece, call);
        if (at == 0 || piece == MAP_NONE)
            first = piece;
    }
    return first;
}

/* Returns the first read that began after the element was last known to be
 * there, if the final reads lack it too. */
static uint32_t
values_first_miss(const struct tracing *s, const struct write *w)
{
    const struct key *k = &s->keys[w->key];
    int64_t after_ns = s->attempts[w->attempt].end_ns;
    int64_t final_ns = s->q->recall->final_ns;
    size_t low;

    if (k->count == 0 || w->removed ||
        (s->shape == SHAPE_QUEUE && w->seen != MAP_NONE))
        return MAP_NONE;
    if (final_ns == INT64_MAX) /* the run ended before its final reads */
        final_ns = s->attempts[k->reads[k->count - 1]].start_ns;
    if (s->attempts[k->reads[k->count - 1]].start_ns < final_ns ||
        (w->seen != MAP_NONE && s->attempts[w->seen].start_ns >= final_ns))
        return MAP_NONE;
    if (w->seen != MAP_NONE && s->attempts[w->seen].end_ns > after_ns)
        after_ns = s->attempts[w->seen].end_ns;
    low = LOWER_BOUND(k->count, i, s->attempts[k->reads[i]].end_ns <= after_ns);
    while (low < k->count && s->attempts[k->reads[low]].start_ns <= after_ns)
        low++;
    return low < k->count ? k->reads[low] : MAP_NONE;
}

/* Returns the nearest append to the list that survived and is concurrent. */
static uint32_t
values_rival(const struct tracing *s, uint32_t lost)
{
    const struct write *w = &s->writes[lost];
    const struct recall_attempt *a = &s->attempts[w->attempt];

    for (uint32_t n = 2; n < 2 * VALUES_WALK_MAX; n++) {
        uint32_t at = n % 2 == 0 ? lost + n / 2 : lost - n / 2;
        const struct write *o;

        if (at >= s->write_ids.count)
            continue;
        o = &s->writes[at];
        if (o->key == w->key && o->attempt != w->attempt &&
            o->missed == MAP_NONE && s->attempts[o->attempt].wrote &&
            s->attempts[o->attempt].start_ns <= a->end_ns &&
            s->attempts[o->attempt].end_ns >= a->start_ns)
            return at;
    }
    return MAP_NONE;
}

/* ---- the history ---- */

static void
values_read_register(struct tracing *s, uint32_t key, uint32_t call,
                     const struct access *a)
{
    uint32_t found = values_find(s, key, a->found);

    if (a->found == VALUE_ABSENT || s->run->of[call].weak)
        return;
    if (s->piece_len > 0 && a->kind != ACCESS_WRITE) {
        uint32_t first = values_pieces(s, key, a->found, call);

        /* A later write would have replaced the start of the text. */
        found = found == MAP_NONE ? first : found;
    }
    if (found != MAP_NONE || (a->found == VALUE_NIL &&
                              a->kind != ACCESS_WRITE && !s->keys[key].deleted))
        values_observe(s, key, found, s->run->of[call].attempt);
}

static void
values_respond(struct tracing *s, uint32_t call, const struct access *a)
{
    uint32_t key = values_key(s, call, a);
    bool linearizable = s->q->strict || s->run->calls->model->step != NULL;

    if (a->shape == SHAPE_REGISTER) {
        values_read_register(s, key, call, a);
    } else if (a->kind == ACCESS_READ && a->shape == SHAPE_QUEUE) {
        values_see(s, values_find(s, key, a->value), call);
        if (a->value == VALUE_NIL && linearizable)
            values_read_whole(s, key, call);
    } else if (a->kind == ACCESS_READ || a->kind == ACCESS_END) {
        for (uint32_t i = 0; i < a->count; i++)
            values_see(s, values_find(s, key, a->elements[i]), call);
        values_read_whole(s, key, call);
    }
}

/* Notes what may have taken an element away without returning it. */
static void
values_find_removals(struct tracing *s)
{
    const struct calls *c = s->run->calls;

    for (uint32_t call = 0; call < c->count; call++) {
        const struct access a = access_first(c, call);
        uint32_t at = a.kind != ACCESS_REMOVE
                          ? MAP_NONE
                          : values_find(s, values_key(s, call, &a), a.value);

        if (at != MAP_NONE)
            s->writes[at].removed = true;
        if (a.shape == SHAPE_QUEUE && a.kind != ACCESS_ADD &&
            c->complete[call] == CALL_OPEN)
            s->open_takes += access_is_dequeue(c, call) ? 1 : c->count;
    }
}

/* A write counts from its invocation, and a read at its response. */
static void
values_replay(struct tracing *s)
{
    const struct calls *c = s->run->calls;
    uint32_t events = s->q->recall->table->event_count;
    CLEANUP_FREE uint32_t *after = xcalloc(events + 1ul, sizeof(*after));
    struct access a;

    for (uint32_t call = 0; call < c->count; call++) {
        after[call_begin_event(c, call)] = call + 1;
        after[MIN(call_end_event(c, call), events)] = call + 1;
    }
    for (uint32_t event = 0; event < events; event++)
        for (uint32_t call = after[event] - 1, at = 0;
             after[event] != 0 && access_next(c, call, &at, &a);) {
            if (a.shape != s->shape)
                continue;
            if (event != call_begin_event(c, call))
                values_respond(s, call, &a);
            else if (a.kind == ACCESS_WRITE || a.kind == ACCESS_ADD)
                values_write(s, call, &a);
        }
    values_find_removals(s);
}

/* 'miss' has the read that lacks the write. */
static struct loss
values_loss(struct tracing *s, uint32_t at, const struct write *miss)
{
    static const char *const verbs[] = {[SHAPE_REGISTER] = "write",
                                        [SHAPE_SET] = "add",
                                        [SHAPE_LIST] = "append",
                                        [SHAPE_QUEUE] = "enqueue"};
    const struct write *w = &s->writes[at];
    struct arena *a = s->q->arena;
    uint32_t rival = s->shape == SHAPE_LIST ? values_rival(s, at) : MAP_NONE;
    struct loss loss = {
        .write = w->attempt,
        .seen = w->seen,
        .missed = miss->missed,
        .rival = rival == MAP_NONE ? MAP_NONE : s->writes[rival].attempt,
        .what = arena_printf(a, "the %s of %s to key %s",
                             verbs[w->piece ? SHAPE_LIST : s->shape],
                             run_calls_text(s->run, w->value),
                             run_calls_text(s->run, s->keys[w->key].name)),
        .symptom = s->shape == SHAPE_QUEUE ? "drained the queue without it"
                                           : "served the first read without it",
    };

    if (w->value == VALUE_NIL && s->shape == SHAPE_REGISTER)
        loss.what = arena_printf(a, "the delete of key %s",
                                 run_calls_text(s->run, s->keys[w->key].name));
    if (rival != MAP_NONE)
        loss.rival_what = arena_printf(
            a, "the concurrent append of %s to key %s, which survived",
            run_calls_text(s->run, s->writes[rival].value),
            run_calls_text(s->run, s->keys[w->key].name));
    if (s->shape == SHAPE_REGISTER && !w->piece)
        loss.symptom =
            miss->instead == MAP_NONE
                ? "found the key empty"
                : arena_printf(
                      a, "found the older value %s",
                      run_calls_text(s->run, s->writes[miss->instead].value));
    return loss;
}

/* Returns the write to name for a read of the witness that misses 'w' and may
 * be only stale. MAP_NONE: that write is ambiguous, or it came back. */
static uint32_t
values_doubtful(const struct tracing *s, const struct write *w)
{
    const struct recall_attempt *read = &s->attempts[w->missed];
    const struct write *latest;

    if (w->piece || w->latest == MAP_NONE ||
        (map_get(s->q->stale_read, map_key(read->from)) == MAP_NONE &&
         map_get(s->q->stale_read, map_key(read->to)) == MAP_NONE))
        return MAP_NONE;
    latest = &s->writes[w->latest];
    if (w->instead != MAP_NONE &&
        s->attempts[latest->attempt].start_ns <= s->writes[w->instead].done_ns)
        return MAP_NONE; /* it may precede what the read found */
    if (latest->repeated || (latest->seen != MAP_NONE &&
                             s->attempts[latest->seen].start_ns > read->end_ns))
        return MAP_NONE;
    return w->latest;
}

static void
values_add_observed(struct tracing *s, struct losses *ret)
{
    for (uint32_t i = 0; i < s->write_ids.count; i++) {
        struct write *w = &s->writes[i];

        if (!w->piece || w->seen == MAP_NONE || s->attempts[w->attempt].wrote)
            continue;
        w->missed = values_first_miss(s, w);
        if (w->missed == MAP_NONE || !values_is_lost(s, w))
            continue;
        ARRAY_GROW(ret->items, ret->count, ret->cap, 64);
        ret->items[ret->count++] = values_loss(s, i, w);
        ret->observed = true;
        ret->doubtful = false;
    }
}

static void
values_add_suspects(struct tracing *s, struct losses *ret)
{
    for (uint32_t i = 0; i < s->write_ids.count; i++) {
        const struct write *w = &s->writes[i];

        if (w->suspect_miss == MAP_NONE || (s->lag_ns > 0 && !w->overtaken) ||
            values_suspect_age_ns(s, w) / 2 < s->lag_ns)
            continue;
        ARRAY_GROW(ret->items, ret->count, ret->cap, 64);
        ret->items[ret->count++] =
            values_loss(s, i,
                        &(struct write){.missed = w->suspect_miss,
                                        .instead = w->suspect_instead});
        ret->doubtful = true;
        ret->anomaly = FOUND_STALE_READ;
    }
}

void
lost_values_find(const struct run_calls *r, enum shape shape,
                 struct losses *ret)
{
    const struct loss_search *q = r->q;
    struct tracing s = {
        .q = q, .run = r, .attempts = q->recall->attempts, .shape = shape};

    values_replay(&s);
    ret->exact = s.shape != SHAPE_REGISTER;
    for (uint32_t i = 0; i < s.write_ids.count; i++)
        if ((ret->exact || s.writes[i].piece) &&
            s.attempts[s.writes[i].attempt].wrote)
            s.writes[i].missed = values_first_miss(&s, &s.writes[i]);
    ret->doubtful = q->stale_read != NULL;
    for (uint32_t i = 0; i < s.write_ids.count; i++)
        if (s.writes[i].missed != MAP_NONE && values_is_lost(&s, &s.writes[i]))
            ret->doubtful = false;
    for (uint32_t i = 0; i < s.write_ids.count; i++) {
        struct write *w = &s.writes[i];
        uint32_t at = w->missed == MAP_NONE   ? MAP_NONE
                      : ret->doubtful         ? values_doubtful(&s, w)
                      : values_is_lost(&s, w) ? i
                                              : MAP_NONE;

        if (at == MAP_NONE)
            continue;
        /* Lag does not explain that miss, so no later fault is the cause. */
        if (!ret->doubtful && !w->piece && w->own_miss != MAP_NONE) {
            w->missed = w->own_miss;
            w->instead = w->own_instead;
        }
        ARRAY_GROW(ret->items, ret->count, ret->cap, 64);
        ret->items[ret->count++] = values_loss(&s, at, w);
    }
    if (ret->count == 0)
        values_add_observed(&s, ret);
    if (ret->count == 0 && q->overwritten)
        values_add_suspects(&s, ret);
    ret->unproven |=
        ret->count <= s.open_takes ||
        (shape != SHAPE_REGISTER && q->recall->final_ns == INT64_MAX);
    for (uint32_t i = 0; i < s.key_ids.count; i++)
        free(s.keys[i].reads);
    map_release(&s.key_ids);
    map_release(&s.write_ids);
    free(s.keys);
    free(s.writes);
}
