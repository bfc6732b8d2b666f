/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the story of the jobs in a witness: their submissions, each call with
 * its worker, and the faults in between. Each step has a "picture", from which
 * the report draws a sequence diagram (page/story.c):
 *
 *   from, to   a message between "client", a node and "downstream"
 *   nodes      or else those that a fault hit; none: all
 *   label      a few words
 *   span       the same number at the start and the end of a call or a fault
 *   style      "wrong" or "failed", if it stands out
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/checkers.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/jobs.h"
#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

/* Beyond these, only the events of the witness are told. */
#define STORY_CALLS_MAX 6
#define STORY_REQUESTS_MAX 3
#define STORY_FAULTS_MAX 3

struct story {
    struct inquiry *q;
    struct diagnosis *d;
    const struct table *table;
    struct map jobs;
    const struct job_call *first; /* of the witness, or NULL */
    uint32_t last;                /* its last event */
    bool is_absence;              /* something never came after that */
    int64_t from_ns, to_ns;
};

static bool
story_shows(const struct story *s, uint32_t event)
{
    return map_get(&s->d->events, map_key(event)) != MAP_NONE;
}

static bool
story_has_job(const struct story *s, uint32_t job)
{
    return job != TABLE_NONE && map_get(&s->jobs, map_key(job)) != MAP_NONE;
}

static void
story_include(struct story *s, uint32_t job, uint32_t event, const char *node)
{
    map_intern(&s->jobs, map_key(job));
    s->from_ns = MIN(s->from_ns, recall_time(s->q->recall, event));
    if (event < s->last)
        return;
    s->last = event;
    s->d->node = node[0] == '\0' ? NULL : node;
}

static void
story_find_jobs(struct story *s)
{
    const struct jobs *j = s->table->jobs;

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *c = &j->calls[i];

        if (!story_shows(s, c->begin))
            continue;
        s->first = s->first ?: c;
        story_include(s, c->job, c->begin, s->table->names[c->node]);
    }
    /* A submission's response may follow its calls, and is not the wrong event.
     */
    for (size_t i = 0; i < s->q->recall->count; i++) {
        const struct recall_attempt *a = &s->q->recall->attempts[i];
        const struct job_request *r = &j->requests[i];

        if (!diagnosis_shows(s->d, a))
            continue;
        s->from_ns = MIN(s->from_ns, a->start_ns);
        if (s->first == NULL)
            story_include(s, r->job, a->to, inquiry_node(s->q, a));
    }
}

/* ---- steps ---- */

/* Takes 'picture', and gives it to the step that was last added at this time.
 */
static void
story_draw(struct story *s, int64_t time_ns, json_t *picture)
{
    size_t at = json_array_size(s->d->steps) - 1;

    while (json_get_int(json_array_get(s->d->steps, at), "time_ns") > time_ns)
        at--;
    json_object_set_new(json_array_get(s->d->steps, at), "picture", picture);
}

struct message {
    uint32_t event, span;
    const char *from, *to, *label;
    bool failed;
    const struct recall_attempt *attempt;
};

static void
story_add_message(struct story *s, const struct message *m)
{
    int64_t time_ns = recall_time(s->q->recall, m->event);
    CLEANUP_FREE char *text =
        xasprintf("%s -> %s: %s", m->from, m->to, m->label);
    const char *style = m->event == s->last && !s->is_absence ? "wrong"
                        : m->failed                           ? "failed"
                                                              : NULL;

    diagnosis_add_step(s->d->steps, time_ns, diagnosis_line(text), NULL,
                       m->attempt);
    story_draw(s, time_ns,
               json_pack("{s:s, s:s, s:o, s:I, s:s*}", "from", m->from, "to",
                         m->to, "label", diagnosis_line(m->label), "span",
                         (json_int_t)m->span, "style", style));
}

static void
story_add_request(struct story *s, size_t attempt)
{
    static const char *const states[] = {[JOB_UNREAD] = "no state",
                                         [JOB_PENDING] = "pending",
                                         [JOB_FAILED] = "failed",
                                         [JOB_DONE] = "done"};
    const struct recall_attempt *a = &s->q->recall->attempts[attempt];
    const struct job_request *r = &s->table->jobs->requests[attempt];
    const char *node = inquiry_node(s->q, a);
    CLEANUP_FREE char *request =
        xasprintf("%s %s", s->q->recall->functions.names[a->function],
                  jobs_name(s->table->jobs, r->job).s);
    const char *response = a->outcome == RECALL_FAIL ? "failed"
                           : a->outcome != RECALL_OK ? "no result"
                           : r->reads                ? states[r->state]
                           : r->refused              ? "refused"
                                                     : "accepted";

    story_add_message(s, &(struct message){a->from, a->from, "client", node,
                                           request, false, NULL});
    if (a->outcome != RECALL_OPEN)
        story_add_message(
            s, &(struct message){a->to, a->from, node, "client", response,
                                 a->outcome != RECALL_OK || r->refused, a});
}

static void
story_add_call(struct story *s, const struct job_call *c)
{
    static const char *const results[DOWNSTREAM_RESULT_COUNT] = {
        [DOWNSTREAM_EFFECT] = "takes effect",
        [DOWNSTREAM_REPLAYED] = "has a known key",
        [DOWNSTREAM_IN_PROGRESS] = "has a key in progress",
        [DOWNSTREAM_KEY_REUSED] = "has another job's key",
        [DOWNSTREAM_KEY_CHANGED] = "has a known key with other parameters",
        [DOWNSTREAM_REFUSED] = "is refused"};
    const struct jobs *j = s->table->jobs;
    const char *node = s->table->names[c->node];
    CLEANUP(buf_release) struct buf label = {.max = HEADLINE_BYTES_MAX};
    const char *end = c->ending == DOWNSTREAM_DROPPED   ? "the response is lost"
                      : c->ending == DOWNSTREAM_HUNG_UP ? "the caller is gone"
                      : job_call_failed(c)              ? "error"
                                                        : "success";

    buf_printf(&label, "%s %s", jobs_name(j, c->job).s, results[c->result]);
    if (c->task != TABLE_NONE && c->result == DOWNSTREAM_EFFECT &&
        j->tasks[c->task].effect != c - j->calls)
        buf_puts(&label, " again");
    if (c->task != TABLE_NONE && j->further_tasks.count > 0)
        buf_printf(&label, " (%s)",
                   jobs_word(&j->words, j->tasks[c->task].step).s);
    story_add_message(s, &(struct message){c->begin, c->begin, node,
                                           DOWNSTREAM_KEY, buf_text(&label),
                                           false, NULL});
    if (c->end != TABLE_NONE)
        story_add_message(
            s, &(struct message){c->end, c->begin, DOWNSTREAM_KEY, node, end,
                                 job_call_failed(c) ||
                                     c->ending != DOWNSTREAM_ANSWERED,
                                 NULL});
}

static void
story_add_messages(struct story *s)
{
    const struct jobs *j = s->table->jobs;
    uint32_t end = s->is_absence ? TABLE_NONE : s->last;
    unsigned requests = 0, calls = 0;

    for (size_t i = 0; i < s->q->recall->count; i++) {
        const struct recall_attempt *a = &s->q->recall->attempts[i];
        bool belongs = story_has_job(s, j->requests[i].job) &&
                       !j->requests[i].reads && a->from < s->last;

        if ((belongs && requests++ < STORY_REQUESTS_MAX) ||
            diagnosis_shows(s->d, a))
            story_add_request(s, i);
    }
    for (uint32_t i = 0; i < j->call_count && j->calls[i].begin <= end; i++)
        if ((story_has_job(s, j->calls[i].job) && calls++ < STORY_CALLS_MAX) ||
            story_shows(s, j->calls[i].begin))
            story_add_call(s, &j->calls[i]);
}

static bool
story_is_of_downstream(const struct fault_span *f)
{
    return fault_has(f->ran->fault, FAULT_OF_DOWNSTREAM);
}

static void
story_add_fault(struct story *s, const struct fault_span *f, bool heals)
{
    int64_t time_ns = heals ? f->to_ns : f->begun_ns;

    diagnosis_add_fault_step(s->d->steps, f, time_ns,
                             heals ? "was healed" : "began");
    story_draw(s, time_ns,
               json_pack("{s:o*, s:s+, s:I}", "nodes",
                         story_is_of_downstream(f)
                             ? json_pack("[s]", DOWNSTREAM_KEY)
                             : strings_to_json(&f->ran->nodes),
                         "label", f->ran->fault, heals ? " healed" : "", "span",
                         (json_int_t)(s->q->faults.items - f - 1)));
}

/* If all calls ceased before the job was accepted, the story begins with the
 * last one. */
static void
story_add_faults(struct story *s)
{
    const struct jobs *j = s->table->jobs;
    struct diagnosis *d = s->d;
    int64_t from_ns = s->from_ns;
    unsigned count = 0;

    if (s->is_absence && j->call_count > 0)
        from_ns = MIN(from_ns, recall_time(s->q->recall,
                                           j->calls[j->call_count - 1].begin));
    blame_between(s->q, d, from_ns, s->to_ns);
    FOR_EACH (f, d->faults) {
        if (f != d->fault && ++count >= STORY_FAULTS_MAX)
            continue;
        story_add_fault(s, f, false);
        if (f->to_ns < s->to_ns)
            story_add_fault(s, f, true);
    }
}

static void
story_put_headline(const struct story *s)
{
    struct diagnosis *d = s->d;

    buf_puts(&d->headline, d->anomaly);
    if (d->node != NULL)
        buf_printf(&d->headline, " on %s", d->node);
    buf_printf(&d->headline, " at %.1f s, ", (double)d->time_ns / 1e9);
    blame_put(d);
    if (d->count > 1)
        buf_printf(&d->headline, "; %" PRId64 " found", d->count);
}

bool
diagnosis_from_jobs(struct inquiry *q, struct diagnosis *d)
{
    struct story s = {
        .q = q, .d = d, .table = q->recall->table, .from_ns = INT64_MAX};
    const struct remark *wait = table_last_note(s.table, JOB_BACKLOG_NOTE);

    if (s.table->jobs == NULL ||
        !checker_is_of_jobs(json_get_text(d->checker, "checker")))
        return false;
    story_find_jobs(&s);
    if (s.jobs.count == 0)
        return false;
    diagnosis_name(q, d);
    s.is_absence = wait != NULL && story_shows(&s, wait->event);
    d->lost_write = s.is_absence && d->rank != RANK_OUTAGE;
    if (s.is_absence && s.first == NULL)
        d->node = NULL;
    d->event = s.last;
    d->time_ns = recall_time(q->recall, s.last);
    s.to_ns = s.is_absence ? recall_time(q->recall, wait->event) : d->time_ns;
    d->steps = json_array();
    story_add_messages(&s);
    story_add_faults(&s);
    if (s.is_absence) {
        const char *text = "the run ends without a further call";

        diagnosis_add_step(d->steps, s.to_ns, json_string(text), NULL, NULL);
        story_draw(&s, s.to_ns,
                   json_pack("{s:s, s:s}", "label", text, "style", "wrong"));
    }
    story_put_headline(&s);
    map_release(&s.jobs);
    return true;
}
