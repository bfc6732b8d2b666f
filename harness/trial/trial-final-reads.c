/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The final reads: two sweeps over all objects, the first before anything is
 * written after the last heal. Each object is read from every node that serves
 * reads, because one replica may have lost what the others keep.
 *
 * A node that served reads side by side with others is retried for the recovery
 * time. Any other node may be a backup that refuses reads: it is left out after
 * a failure. Each object must be read from at least one node.
 *
 * Failure modes: after one read has failed for good, the others get a single
 * round, and the sweep ends when those fail too. The note "unread" says what is
 * missing, and whether it was "refused" for the whole recovery time.
 */
#include "config.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/signals.h"
#include "deployment/digests.h"
#include "deployment/note.h"
#include "harness/load/misreads.h"
#include "harness/trial/model.h"
#include "harness/trial/trial-divergence.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-jobs.h"
#include "nemesis/fault/target.h"
#include "workloads/fill.h"

/* For a read, once the run has shown that the system is in trouble. */
#define READS_SHORT_PATIENCE_NS (3 * NS_PER_S)
#define READS_SHARED_PAUSE_NS NS_PER_S

struct reads {
    struct trial *trial;
    struct arena arena;
    struct operation *ops;
    size_t count;
    int64_t patience_ns;
    bool troubled; /* so the patience is fixed, and proves no refusal */
    struct patience failed; /* the wait of the first read that was given up */
    node_set allowed;       /* may be asked at all */
    atomic_size_t next, unread;
    atomic_uint required, optional;
    atomic_uint silent;    /* required nodes that were given up */
    atomic_uint preferred; /* the node that answered last */
    atomic_bool gave_up;
    atomic_uint refusers; /* of the silent nodes: they had all their time */
    atomic_bool refused;  /* so had an object that no node answered for */
    _Atomic int64_t answered_ns;
};

struct reader {
    struct reads *all;
    unsigned client;
    pthread_t thread;
    int result;
    struct error err;
};

static void
reads_release(struct reads *r)
{
    arena_release(&r->arena);
    free(r->ops);
}

static void
reads_init(struct reads *r, struct trial *t, node_set allowed)
{
    struct workload *w = t->workload;
    int primary = load_primary(t->load);
    struct workload_step step;
    unsigned cursor = 0;

    r->trial = t;
    r->allowed = allowed;
    r->preferred = primary < 0 ? 0 : (unsigned)primary;
    r->troubled = t->ending.troubled || misreads_of(t->load).early_reads > 0;
    r->patience_ns =
        r->troubled ? READS_SHORT_PATIENCE_NS : trial_recovery_ns(t);
    r->answered_ns = clock_now_ns(clock_monotonic());
    while (w->ops->sweep != NULL &&
           w->ops->sweep(w, &cursor, &r->arena, &step)) {
        if ((r->count & (r->count + 1)) == 0) /* doubles */
            r->ops = xrealloc(r->ops, 2 * (r->count + 1) * sizeof(*r->ops));
        r->ops[r->count++] = step.op;
    }
}

/* A drain empties its queue, and one that times out excuses any lost message.
 */
static bool
reads_drain(const struct reads *r)
{
    return r->count > 0 && strcmp(r->ops[0].function, "drain") == 0;
}

/* Asks each node that still has to answer, once. '*got' has those that did. */
static int
reader_round(struct reader *me, const struct operation *op, node_set *got)
{
    struct reads *r = me->all;
    unsigned count = trial_cluster(r->trial)->node_count;
    unsigned first = atomic_load(&r->preferred);

    for (unsigned i = 0; i < count && !signals_hurry(); i++) {
        unsigned node = (first + i) % count;
        node_set bit = (node_set)1 << node;
        node_set wanted = *got == 0 ? r->allowed : r->required | r->optional;
        enum event_kind kind = EVENT_UNKNOWN;

        if ((wanted & ~*got & bit) == 0)
            continue;
        if (load_read(r->trial->load, me->client, op, node, &kind, &me->err) <
            0)
            return -1;
        if (kind != EVENT_OK) {
            r->optional &= ~bit;
            continue;
        }
        *got |= bit;
        r->preferred = node;
        r->answered_ns = clock_now_ns(clock_monotonic());
    }
    return 0;
}

static struct patience
reads_patience(const struct reads *r)
{
    struct patience p = patience_for_recovery(r->trial, r->patience_ns,
                                              "a final read succeeded");

    if (r->troubled)
        p.most_ns = p.grace_ns = 0;
    return p;
}

static int
reader_object(struct reader *me, const struct operation *op)
{
    struct reads *r = me->all;
    struct patience wait = reads_patience(r);
    int64_t answered_ns = r->answered_ns;
    node_set got = 0, before;
    bool late, limited;

    for (;;) {
        uint64_t refused = load_count_rate_limited(r->trial->load);

        before = got;
        if (reader_round(me, op, &got) < 0)
            return -1;
        if (got != before) {
            patience_met(&wait);
            wait = reads_patience(r);
        }
        if (got != 0 && (r->required & ~got) == 0)
            return 0;
        limited = load_count_rate_limited(r->trial->load) > refused;
        /* The other readers may have used up a rate limit. */
        if (limited && answered_ns != r->answered_ns) {
            int64_t pause_ns = MIN(wait.pause_ns, READS_SHARED_PAUSE_NS);

            wait = reads_patience(r);
            wait.pause_ns = pause_ns;
        }
        answered_ns = r->answered_ns;
        late = patience_is_over(&wait);
        if (late || r->gave_up || signals_hurry())
            break;
        patience_pause(&wait, limited);
    }
    if (!atomic_exchange(&r->gave_up, true))
        r->failed = wait;
    r->unread += got == 0;
    if (late && got == 0)
        r->refused = true;
    else if (late)
        r->refusers |= r->required & ~got;
    if (got != 0) {
        r->silent |= r->required & ~got;
        r->required &= got;
    }
    return 0;
}

static void *
reader_main(void *arg)
{
    struct reader *me = arg;
    struct reads *r = me->all;
    size_t i;

    while (me->result == 0 && (i = r->next++) < r->count) {
        if (r->gave_up && clock_now_ns(clock_monotonic()) - r->answered_ns >
                              r->patience_ns + READS_SHORT_PATIENCE_NS)
            r->unread++;
        else
            me->result = reader_object(me, &r->ops[i]);
    }
    return NULL;
}

/* Each client reads objects until none is left. */
static int
reads_run(struct reads *r, struct error *err)
{
    size_t count = r->trial->spec.scenario->client_count;
    CLEANUP_FREE struct reader *readers = xcalloc(count, sizeof(*readers));
    int result = 0;

    count = count < r->count ? count : r->count;
    for (unsigned i = 0; i < count; i++) {
        readers[i] = (struct reader){.all = r, .client = i};
        if (pthread_create(&readers[i].thread, NULL, reader_main,
                           &readers[i]) != 0)
            assert(!"cannot start a thread");
    }
    for (unsigned i = 0; i < count; i++) {
        pthread_join(readers[i].thread, NULL);
        if (readers[i].result < 0) {
            *err = readers[i].err;
            result = -1;
        }
    }
    return result;
}

void
trial_note_unread(struct trial *t, const char *text, int64_t began_ns,
                  const struct patience *refused)
{
    struct note note = {.name = "unread"};

    note_text(&note, "text", text);
    if (refused != NULL) {
        note_bool(&note, "refused", true);
        patience_note(refused, &note);
    }
    note_int(&note, "waited_ns", clock_now_ns(clock_monotonic()) - began_ns);
    note_record(&note, t->records.history);
}

/* The read of a set, a queue or a user's workload may have grown too large for
 * any node to answer in time. */
static bool
reads_are_small(const struct reads *r)
{
    const struct workload *w = r->trial->workload;

    return w->own == NULL && !reads_drain(r) &&
           strcmp(w->ops->capability, "set") != 0;
}

/* Runs a sweep that counts as evidence. */
static int
reads_sweep(struct reads *r, struct error *err)
{
    struct trial *t = r->trial;
    int64_t began_ns = clock_now_ns(clock_monotonic());
    CLEANUP_FREE char *names = NULL, *text = NULL;
    bool refused;

    if (reads_run(r, err) < 0)
        return -1;
    t->verdict.complete_sweeps += !r->gave_up;
    if (!r->gave_up)
        return 0;
    refused = !r->troubled && !signals_hurry() &&
              (r->unread > 0 ? r->refused && reads_are_small(r)
                             : r->refusers != 0 && !reads_drain(r));
    t->ending.troubled = true;
    names = trial_node_names(t, refused ? r->refusers : r->silent);
    text = r->unread > 0
               ? xasprintf("%zu of %zu objects could not be read from "
                           "any node",
                           atomic_load(&r->unread), r->count)
               : xasprintf("%s stopped serving reads", names);
    trial_note_unread(t, text, began_ns, refused ? &r->failed : NULL);
    return 0;
}

int
trial_read_objects(struct trial *t, node_set nodes, int64_t patience_ns,
                   struct error *err)
{
    CLEANUP(reads_release) struct reads r = {0};

    reads_init(&r, t, nodes & trial_client_nodes(t));
    r.patience_ns = patience_ns;
    r.troubled = true;
    return reads_drain(&r) ? 0 : reads_run(&r, err);
}

static int
reads_first_sweep(struct trial *t, struct error *err)
{
    CLEANUP(reads_release) struct reads r = {0};
    node_set all = trial_client_nodes(t);

    if (t->ending.healed_ns != 0 && !t->verdict.serves)
        trial_note_unread(t, "no node serves", t->ending.healed_ns, NULL);
    if (!t->verdict.serves)
        return 0;
    reads_init(&r, t, all);
    if (!reads_drain(&r)) {
        r.required = t->ending.readers;
        r.optional = all;
    }
    if (reads_sweep(&r, err) < 0)
        return -1;
    if (t->workload->fill != NULL)
        t->workload->fill->verified =
            !r.gave_up && !trial_system(t)->promises.eventual &&
            !trial_allows_stale_reads(trial_system(t));
    t->ending.fully_read = r.optional;
    t->ending.readers &= ~r.silent;
    if (t == t->first)
        digests_note(trial_system(t), trial_cluster(t), t->records.history);
    return 0;
}

int
trial_phase_sweep(struct trial *t, struct error *err)
{
    return trial_run_each(t, reads_first_sweep, err);
}

static int
reads_second_sweep(struct trial *t, struct error *err)
{
    CLEANUP(reads_release) struct reads r = {0};

    if (!t->verdict.serves)
        return 0;
    if (!t->ending.troubled && trial_await_jobs(t, err) < 0)
        return -1;
    trial_settle(t);
    reads_init(&r, t, trial_client_nodes(t));
    if (!t->ending.troubled)
        r.required = reads_drain(&r) ? t->ending.writers : t->ending.readers;
    r.optional = t->ending.fully_read;
    return reads_sweep(&r, err);
}

int
trial_phase_sweep_again(struct trial *t, struct error *err)
{
    if (trial_run_each(t, reads_second_sweep, err) < 0)
        return -1;
    trial_diff_replicas(t);
    return 0;
}

/* A violation explains more, and stays the first reason. */
void
trial_explain_unread(struct trial *t)
{
    const char *why =
        json_get_string(trial_result(t)->evidence, "final_reads_failed");

    if (why != NULL && result_verdict(trial_result(t)) != VERDICT_INVALID)
        trial_mark(t, STATUS_INSUFFICIENT, "the final reads failed: %s", why);
}
