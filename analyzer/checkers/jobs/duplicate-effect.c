/* SPDX-License-Identifier: Apache-2.0 */
/*
 * duplicate_effect: a step of a job takes effect no more often than the job was
 * submitted. Under at_least_once, a repeat with a cause (causes.h) is legal.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/job-backlog.h"
#include "base/compare.h"
#include "base/keys/keys.h"

/* The witness is the first repeat of the kind that says most about its bug. */
enum evidence { NO_REPEAT, NEAR_A_CAUSE, OF_A_TROUBLED_CALL, WITHOUT_CAUSE };

struct repeats {
    struct checker_run *run;
    const struct causes *causes;
    bool once; /* no cause makes a repeat legal */
    struct accounts accounts;
    uint32_t count;
    uint32_t dropped, crashed; /* triggers */
    enum evidence evidence;
    const struct job_call *first, *latest, *second;
};

static void
repeats_add(struct repeats *r, const struct job_call *first,
            const struct job_call *latest, const struct job_call *second)
{
    struct cause cause =
        causes_of_repeat(r->causes, first, latest, second->begin);
    enum evidence evidence = cause.name == NULL ? WITHOUT_CAUSE
                             : job_call_failed(first) || job_call_is_slow(first)
                                 ? OF_A_TROUBLED_CALL
                                 : NEAR_A_CAUSE;

    if (cause.name != NULL && !r->once) {
        accounts_excuse(&r->accounts, second->job, cause);
        jobs_postpone(r->run, r->causes, cause);
        return;
    }
    accounts_set(&r->accounts, second->job, FATE_BROKEN);
    r->count++;
    if (evidence <= r->evidence)
        return;
    r->evidence = evidence;
    r->first = first;
    r->latest = latest;
    r->second = second;
}

/* Returns NULL unless the witness has a cause that the system has ruled out.
 * The caller frees. */
static char *
repeats_explain_needless(const struct repeats *r)
{
    /* The first word is that of a crash, and each other one has a bit. */
    const char *const *words =
        key_row(AT_DOWNSTREAM, DOWNSTREAM_REPEATS)->words;

    for (unsigned i = 0; r->evidence == WITHOUT_CAUSE && words[i + 1] != NULL;
         i++) {
        CLEANUP(causes_release) struct causes more;
        struct cause cause;

        causes_init_allowed(&more, r->run->table, 1u << i);
        cause = causes_of_repeat(&more, r->first, r->latest, r->second->begin);
        if (cause.name != NULL)
            return xasprintf("its worker was alive, so the cause is the %s, "
                             "and '" DOWNSTREAM_REPEATS "' lacks '%s'",
                             cause.name, words[i + 1]);
    }
    return NULL;
}

static void
repeats_report(const struct repeats *r)
{
    const struct table *t = r->run->table;
    const struct jobs *j = t->jobs;
    CLEANUP_FREE char *needless = repeats_explain_needless(r);

    checker_violation_at(
        r->run, r->second->begin, TABLE_NONE,
        "%s took effect twice (%s): by %s, and by %s; %s",
        jobs_name(j, r->first->job).s,
        jobs_word(&j->words, j->tasks[r->first->task].step).s,
        describe_call(t, r->first).s, describe_call(t, r->second).s,
        needless != NULL ? needless
        : r->evidence == WITHOUT_CAUSE
            ? "no fault, failed call or delay explains a redelivery"
        : j->promises.promise == DOWNSTREAM_AT_MOST_ONCE
            ? "the promise is at_most_once"
        : !j->has_keys
            ? "the promise is exactly_once, but no call had an idempotency "
              "key; if the workers send one, say where with 'key' in "
              "'downstream'"
            : "the promise is exactly_once, but the calls have no common "
              "idempotency key");
    witness_call(r->run, r->first);
    witness_call(r->run, r->second);
    r->run->finding.count = r->count;
    if (needless != NULL)
        r->run->finding.entry.setting = xstrdup(DOWNSTREAM_REPEATS);
    else if (r->evidence != WITHOUT_CAUSE)
        r->run->finding.entry.setting = xstrdup("promise");
}

/* Returns whether the caller crashed while the call was open. */
static bool
repeats_caller_crashed(const struct risks *r, const struct job_call *c)
{
    for (size_t at = LOWER_BOUND(r->count, i, r->items[i].injected < c->begin);
         at < r->count && r->items[at].begun < c->end; at++) {
        const struct risk *f = &r->items[at];

        if ((f->fault->traits & FAULT_CRASHES) != 0 &&
            (f->injected < c->end || c->ending == DOWNSTREAM_HUNG_UP) &&
            fault_record_hits(f->fault, r->table->names[c->node]))
            return true;
    }
    return false;
}

/* Counts a step's first effect, if its repeat would be reported. What a fault
 * or a lost response does to it shows only at the redelivery. */
static void
repeats_count_effect(struct repeats *r, const struct job_call *c, bool again)
{
    const struct table *t = r->run->table;
    struct opportunities *o = r->run->opportunities;
    uint32_t from = MIN(t->jobs->items[c->job].submitted, c->begin);
    double watched_s;

    if (c->end == TABLE_NONE)
        return;
    watched_s = (double)t->last_ns / 1e9 - causes_time(t, c->end);
    if (r->once && (again || watched_s > r->causes->lease_s)) {
        opportunities_add(o, r->run->property, from, c->end);
        r->dropped += c->ending == DOWNSTREAM_DROPPED;
        r->crashed += repeats_caller_crashed(&o->risks, c);
    } else if (causes_of_repeat(r->causes, c, c, c->end).name == NULL) {
        opportunities_add_under(o, r->run->property, 0);
    }
}

/* Counts the calls and the faults that kept a caller from its queue for longer
 * than the lease. */
static uint32_t
repeats_count_expiries(const struct causes *causes)
{
    const struct table *t = causes->table;
    CLEANUP_FREE bool *calls = xcalloc(t->name_count, sizeof(*calls));
    uint32_t count = 0;

    for (uint32_t i = 0; i < t->jobs->call_count; i++) {
        const struct job_call *c = &t->jobs->calls[i];

        calls[c->node] = true;
        count += c->held && causes_time(t, c->end) - causes_time(t, c->begin) >
                                causes->lease_s;
    }
    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT,
                          .traits = FAULT_PAUSES | FAULT_PARTITIONS) {
        const struct fault_record *f = d->fault;

        if (!fault_record_is_proven(f) || f->healed.event >= t->event_count ||
            causes_time(t, f->healed.event) -
                    causes_time(t, f->injected.event) <=
                causes->lease_s)
            continue;
        for (uint32_t node = 1; node < t->name_count; node++)
            count += calls[node] && fault_record_hits(f, t->names[node]);
    }
    return count;
}

static void
repeats_list_property(const struct repeats *r)
{
    struct checker_run *run = r->run;
    struct property_count *n =
        opportunities_list(run->opportunities, run->property,
                           r->once && backlog_awaits_lease(run->table->jobs));

    if (r->once) {
        bug_triggers_add(&n->triggers, AT_DROPPED_RESPONSE, NULL, NULL,
                         r->dropped);
        bug_triggers_add(&n->triggers, AT_EFFECT_CRASH, NULL, NULL, r->crashed);
    } else {
        jobs_exempt_faults(run);
    }
    bug_triggers_add(&n->triggers, AT_EXPIRED_LEASE, NULL, NULL,
                     repeats_count_expiries(r->causes));
    if (run->table->jobs->task_count > 0)
        opportunities_explain(run->opportunities, run->property,
                              isfinite(r->causes->last_s)
                                  ? "begin with a period without faults"
                                  : "lower the rate or 'latency'",
                              "a fault or a delay reached every job");
}

void
repeats_check(struct checker_run *run, const struct causes *causes, bool ticks)
{
    const struct jobs *j = run->table->jobs;
    CLEANUP_FREE uint32_t *latest = xcalloc(j->count + 1ul, sizeof(*latest));
    CLEANUP_FREE struct step_calls {
        uint32_t calls, effects, last_effect; /* since the first effect */
    } *steps = xcalloc(j->task_count + 1ul, sizeof(*steps));
    struct repeats r = {.run = run, .causes = causes};

    accounts_init(&r.accounts, run);
    r.once = j->promises.promise != DOWNSTREAM_AT_LEAST_ONCE;
    for (uint32_t i = 0; i < j->call_count && !checker_expired(run); i++) {
        const struct job_call *c = &j->calls[i];
        struct step_calls *s;

        if (c->job == TABLE_NONE || j->items[c->job].is_tick != ticks)
            continue;
        s = &steps[c->task];
        if (c->result == DOWNSTREAM_EFFECT) {
            accounts_set(&r.accounts, c->job, FATE_MET);
            if (++s->effects > MAX(j->items[c->job].copies, 1))
                repeats_add(&r, &j->calls[s->last_effect],
                            &j->calls[latest[c->job]], c);
            s->last_effect = i;
        }
        s->calls += s->effects > 0;
        latest[c->job] = i;
    }
    for (uint32_t i = 0; i < j->task_count; i++)
        if (steps[i].effects > 0 &&
            steps[i].effects >=
                j->items[j->calls[j->tasks[i].effect].job].copies)
            repeats_count_effect(&r, &j->calls[j->tasks[i].effect],
                                 steps[i].calls > 1);
    if (r.count > 0)
        repeats_report(&r);
    if (!ticks)
        repeats_list_property(&r);
    accounts_report(&r.accounts, ticks ? "repeated ticks" : "repeats");
    accounts_release(&r.accounts);
}

void
repeats_observe_retries(const struct table *t, bool *observed)
{
    const struct jobs *j = t->jobs;
    CLEANUP(causes_release) struct causes causes;
    bool waited = table_last_note(t, JOB_BACKLOG_NOTE) != NULL;

    causes_init(&causes, t);
    for (uint32_t i = 0; waited && i < j->count; i++) {
        const struct job_record *job = &j->items[i];
        const struct job_call *last;
        uint32_t retry;

        if (job->copies != 1 || job->attempts < 2 || job->steps == 0)
            continue;
        last = &j->calls[job->last_call];
        retry = t->attempts.invoke[t->operations.attempt_last[job->operation]];
        observed[job->operation] |=
            j->promises.promise != DOWNSTREAM_AT_LEAST_ONCE ||
            causes_of_repeat(&causes, last, last, MAX(retry, last->begin))
                    .name == NULL;
    }
}

/* A call without a job is harmless at a step of its own, as a login is, or if
 * such calls came before anything went wrong. Otherwise it may be a retry. */
static void
repeats_doubt_unnamed(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct jobs *j = t->jobs;

    if (j->promises.promise == DOWNSTREAM_AT_LEAST_ONCE ||
        j->unnamed.count == 0)
        return;
    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *c = &j->calls[i];
        uint32_t call;

        if (c->job == TABLE_NONE ||
            !(job_call_failed(c) || job_call_is_slow(c)))
            continue;
        call = map_get(&j->unnamed, map_key(j->tasks[c->task].step));
        if (call != MAP_NONE && call > i)
            checker_unknown(run,
                            "the call by %s names no job, and may repeat %s; a "
                            "retry must name its job too",
                            describe_call(t, &j->calls[call]).s,
                            jobs_name(j, c->job).s);
    }
}

static void
duplicate_effect_check(struct checker_run *run)
{
    CLEANUP(causes_release) struct causes causes;

    causes_init_allowed(&causes, run->table, 0);
    repeats_check(run, &causes, false);
    paths_check(run, &causes);
    repeats_doubt_unnamed(run);
}

/* A schedule also runs beside workloads that have no jobs. */
static bool
duplicate_effect_applies(const struct table *t)
{
    if (!jobs_apply(t))
        return false;
    for (uint32_t i = 0; i < t->jobs->count; i++)
        if (!t->jobs->items[i].is_tick)
            return true;
    return t->jobs->count == 0;
}

const struct checker_ops checker_duplicate_effect_ops = {
    .name = "duplicate_effect",
    .description = "a job takes effect downstream only as often as promised",
    .expects = "A job takes effect once, unless a failure causes a redelivery "
               "that the system's promise allows.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .model = CHECKER_EVERY_MODEL,
    .applies = duplicate_effect_applies,
    .property = {.id = "duplicate_effect",
                 .text = "no duplicate effect",
                 .reason = "no call named a job",
                 .remedy = "check 'job' in 'downstream'",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "duplicate-effect",
                   .signature = "duplicate effect",
                   .name = "duplicate execution",
                   .rank = RANK_CAUSE,
                   .violates = PROPERTY_BIT(DUPLICATE_EXECUTION)}},
    .check = duplicate_effect_check,
    .excuse = duplicate_effect_check,
};
