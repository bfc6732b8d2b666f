/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Progress: after the last heal a write must succeed within the recovery time.
 * If the nodes took writes side by side, each of them must take one; otherwise
 * any one node is enough. The note "progress" has the result, for the checker
 * availability. Then each key and function must work again (load/endpoints.h);
 * the note "outage" names the first that does not.
 *
 * The first sweep comes before these writes, which could hide lost ones.
 *
 * Liveness of a quorum is the same test, before the heal: the last faults stay
 * on a minority, and only the majority is asked (note "quorum").
 */
#include "config.h"

#include <sys/param.h>

#include "base/signals.h"
#include "deployment/monitor.h"
#include "deployment/note.h"
#include "harness/load/endpoints.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"

/* The least time for the writes, if the sweep used up the recovery time. */
#define PROGRESS_LEAST_NS (10 * NS_PER_S)
/* So many declined writes in a row mean that a node is full, not stuck. */
#define PROGRESS_DECLINED_MAX 24
/* On a slow system, the endpoints that fit into this time are a sample. */
#define PROGRESS_ENDPOINTS_NS (30 * NS_PER_S)

struct progress {
    const struct load_endpoint *endpoint; /* NULL: any write */
    node_set asked;                       /* may take a write */
    node_set waiting;                     /* must take one */
    bool wrote;                           /* any node did */
    const char *untested;
    int64_t renew_ns; /* the leases of faults that stay; INT64_MAX: none */
};

char *
trial_node_names(const struct trial *t, node_set nodes)
{
    CLEANUP(buf_release) struct buf names = {.max = REPORT_TEXT_BYTES_MAX};

    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++)
        if (nodes >> i & 1)
            buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                       trial_cluster(t)->nodes[i].name);
    return xstrdup(buf_text(&names));
}

/* Returns the nodes that have to be asked again. */
static node_set
progress_wanted(const struct progress *p)
{
    if (p->waiting != 0)
        return p->waiting;
    return p->wrote || p->untested != NULL ? 0 : p->asked;
}

static int
progress_try_node(struct trial *t, struct progress *p, unsigned node,
                  struct error *err)
{
    enum load_probed probed = PROBE_DECLINED;
    node_set same;

    if (clock_now_ns(clock_monotonic()) >= p->renew_ns) {
        p->renew_ns = clock_now_ns(clock_monotonic()) + NEMESIS_RENEW_NS;
        if (nemesis_heal_majority(t->nemesis, p->renew_ns, &same, err) < 0)
            return -1;
    }
    if (p->endpoint != NULL &&
        endpoints_probe(t->load, p->endpoint, node, &probed, err) < 0)
        return -1;
    for (unsigned i = 0; p->endpoint == NULL && probed == PROBE_DECLINED &&
                         i < PROGRESS_DECLINED_MAX;
         i++)
        if (load_probe(t->load, node, &probed, err) < 0)
            return -1;
    if (probed == PROBE_FAILED)
        return 0;
    p->waiting &= ~((node_set)1 << node);
    p->wrote |= probed == PROBE_WROTE;
    if (probed != PROBE_WROTE)
        p->untested =
            probed == PROBE_NO_WRITES
                ? "the workload only reads, or no write ever succeeded"
                : "the system declines writes by design, as a full "
                  "one does";
    return 0;
}

/* The last round begins after the deadline, so that every node had its time. */
static int
progress_await(struct trial *t, struct progress *p, struct patience *wait,
               struct error *err)
{
    unsigned count = trial_cluster(t)->node_count;
    int primary = load_primary(t->load);

    for (;;) {
        bool last = patience_is_over(wait);
        uint64_t limited = load_count_rate_limited(t->load);

        for (unsigned i = 0; i < count && !signals_hurry(); i++) {
            unsigned node = (i + (unsigned)(primary < 0 ? 0 : primary)) % count;

            if ((progress_wanted(p) >> node & 1) != 0 &&
                progress_try_node(t, p, node, err) < 0)
                return -1;
        }
        if (progress_wanted(p) != 0 && signals_hurry())
            *p = (struct progress){.untested = "the run was interrupted"};
        if (progress_wanted(p) == 0)
            patience_met(wait);
        if (progress_wanted(p) == 0 || last)
            return 0;
        /* The leases of faults that stay allow no long pause. */
        patience_pause(wait, p->renew_ns == INT64_MAX &&
                                 load_count_rate_limited(t->load) > limited);
    }
}

/* Returns the wait since the last heal. */
static struct patience
progress_patience(struct trial *t)
{
    int64_t recovery_ns = trial_recovery_ns(t), more_ns;
    struct patience p =
        patience_for_recovery(t, recovery_ns, "a write succeeded");

    p.most_ns += p.began_ns - t->ending.healed_ns;
    p.began_ns = t->ending.healed_ns;
    p.lost_ns = t->ending.lost_ns;
    more_ns = MAX(patience_used_ns(&p) + MIN(recovery_ns, PROGRESS_LEAST_NS) -
                      recovery_ns,
                  0);
    p.length_ns += more_ns;
    p.grace_ns = MAX(p.grace_ns - more_ns, 0);
    return p;
}

/* Writes through 'nodes', and adds the result to the note. */
static int
progress_test(struct trial *t, node_set nodes, struct note *note,
              struct error *err)
{
    struct progress p = {.asked = nodes & trial_client_nodes(t),
                         .waiting = t->ending.writers & nodes,
                         .renew_ns = t->ending.all_serve ? INT64_MAX : 0};
    struct patience wait = progress_patience(t);
    int result = progress_await(t, &p, &wait, err);
    bool stalled = result == 0 && progress_wanted(&p) != 0;
    CLEANUP_FREE char *names = trial_node_names(t, p.waiting);

    t->ending.troubled |= stalled;
    t->ending.stalled = stalled;
    note_int(note, "waited_ns",
             clock_now_ns(clock_monotonic()) - t->ending.healed_ns);
    patience_note(&wait, note);
    note_bool(note, "stalled", stalled);
    if (stalled && p.wrote)
        note_text(note, "nodes", names);
    if (!stalled && !p.wrote && p.untested != NULL)
        note_text(note, "untested", p.untested);
    note_record(note, t->records.history);
    return result;
}

static int
progress_test_healed(struct trial *t, struct error *err)
{
    struct note note = {.name = "progress"};

    return progress_test(t, node_set_all(trial_cluster(t)->node_count), &note,
                         err);
}

static void
progress_note_outage(struct trial *t, const struct load_endpoint *endpoint,
                     const struct patience *wait)
{
    struct note note = {.name = "outage"};

    note_text(&note, "function", endpoint->function);
    if (endpoint->key >= 0)
        note_int(&note, "key", endpoint->key);
    note_int(&note, "waited_ns",
             clock_now_ns(clock_monotonic()) - wait->began_ns);
    patience_note(wait, &note);
    note_record(&note, t->records.history);
    t->ending.troubled = true;
}

/* Each endpoint gets the whole recovery time, since the probes of the others
 * may have used up a rate limit. */
static int
progress_test_endpoints(struct trial *t, struct error *err)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + PROGRESS_ENDPOINTS_NS;
    struct load_endpoint endpoint;

    while (!t->ending.troubled && !signals_came() &&
           clock_now_ns(clock_monotonic()) < until_ns &&
           endpoints_find_unproven(t->load, &endpoint)) {
        struct patience wait = patience_for_recovery(
            t, trial_recovery_ns(t), "each key and function worked again");
        struct progress p = {.endpoint = &endpoint,
                             .asked = trial_client_nodes(t),
                             .renew_ns = INT64_MAX};

        if (progress_await(t, &p, &wait, err) < 0)
            return -1;
        if (progress_wanted(&p) != 0)
            progress_note_outage(t, &endpoint, &wait);
    }
    return 0;
}

int
trial_phase_progress(struct trial *t, struct error *err)
{
    if (!t->ending.all_serve)
        return 0;
    if (trial_run_each(t, progress_test_healed, err) < 0)
        return -1;
    if (!t->ending.stalled && trial_await_catch_up(t, err) < 0)
        return -1;
    return trial_run_each(t, progress_test_endpoints, err);
}

/* ---- liveness of a quorum ---- */

int
trial_plan_quorum(struct trial *t, struct error *err)
{
    struct plan *p = &t->plan;
    int64_t last_ns = -1;

    if (!t->spec.scenario->quorum_liveness)
        return 0;
    if (p->entry_count == 0 || p->node_count < 3)
        return error_set(err, ERROR_CONFIG,
                         "liveness 'quorum' needs faults and at least 3 nodes");
    for (size_t i = 0; i < p->entry_count; i++) {
        if (p->entries[i].ops->control)
            continue;
        if (p->entries[i].to_end)
            return 0; /* the scenario says which faults stay */
        if (p->entries[i].on == NULL)
            last_ns = p->entries[i].at_ns;
    }
    if (last_ns < 0)
        return error_set(err, ERROR_CONFIG,
                         "liveness 'quorum' needs a fault without a trigger, "
                         "or one with 'duration: end'");
    for (struct plan_entry *e = p->entries; e < p->entries + p->entry_count;
         e++)
        if (!e->ops->control)
            e->to_end = e->on == NULL && e->at_ns + e->duration_ns > last_ns;
    return 0;
}

int
trial_phase_quorum(struct trial *t, struct error *err)
{
    static const char none[] = "no fault was active on a minority alone at the "
                               "end of the window";
    node_set all = node_set_all(trial_cluster(t)->node_count), majority;
    int64_t recovery_ns = trial_recovery_ns(t);
    struct note note = {.name = "quorum"};
    CLEANUP_FREE char *faulty = NULL;
    struct error unhealed = {0};
    int result;

    nemesis_stop(t->nemesis);
    /* The heal phase tries again, and reports a failure. */
    if (nemesis_heal_majority(
            t->nemesis, clock_now_ns(clock_monotonic()) + TRIAL_HEAL_TIMEOUT_NS,
            &majority, &unhealed) < 0 ||
        majority == all) {
        const char *why = unhealed.kind != ERROR_NONE ? unhealed.text : none;

        note_text(&note, "untested", why);
        note_record(&note, t->records.history);
        trial_mark(t, STATUS_INSUFFICIENT,
                   "the liveness of a quorum was not tested: %s", why);
        return 0;
    }
    t->ending = (struct trial_ending){
        .healed_ns = clock_now_ns(clock_monotonic()),
        .lost_ns = monitor_lost_ns(t->deployment->monitor),
        .writers = load_serving_nodes(t->load, true)};
    if (trial_read_objects(t, majority,
                           recovery_ns < NEMESIS_RENEW_NS ? recovery_ns
                                                          : NEMESIS_RENEW_NS,
                           err) < 0)
        return -1;
    faulty = trial_node_names(t, all & ~majority);
    note_text(&note, "faulty", faulty);
    result = progress_test(t, majority, &note, err);
    t->ending = (struct trial_ending){0};
    return result;
}
