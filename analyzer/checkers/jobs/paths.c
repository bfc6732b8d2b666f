/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Without a declared step, a repeat at another path looks like a further step.
 * In a job with more steps than declared, two signs speak for a repeat: the
 * paths differ only in ids, and no job whose calls went well had so many steps.
 * Either alone may also be a fan-out or a compensation.
 */
#include "config.h"

#include <ctype.h>
#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "base/hash.h"

/* A shorter segment, such as "v1" or "step2", is a word despite its digit. */
#define PATHS_ID_LEN_MIN 8

/* Returns a hash of "POST /path" without its ids, or 0 for a declared step. */
static uint64_t
paths_shape(const struct jobs *j, const struct job_call *c)
{
    uint32_t step = j->tasks[c->task].step;
    const char *text = step < j->words.cap ? j->words.texts[step] : NULL;
    uint64_t shape = 0;

    if (text == NULL || strstr(text, " /") == NULL)
        return 0;
    while (*text != '\0') {
        size_t len = strcspn(text, "/");
        bool is_id =
            isdigit((unsigned char)*text) ||
            (len >= PATHS_ID_LEN_MIN && strcspn(text, "0123456789") < len);

        shape = bytes_hash(text, is_id ? 0 : len, shape + 1);
        text += len + (text[len] == '/');
    }
    return shape;
}

static uint32_t
paths_usual_steps(const struct jobs *j)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < j->count; i++)
        if (j->items[i].troubled == TABLE_NONE && !j->items[i].is_tick)
            most = MAX(most, j->items[i].steps);
    return most ?: UINT32_MAX;
}

static void
paths_report(struct checker_run *run, const struct job_call *first,
             const struct job_call *second, bool certain)
{
    const struct table *t = run->table;
    const struct jobs *j = t->jobs;
    struct job_name job = jobs_name(j, first->job);
    struct job_name one = jobs_word(&j->words, j->tasks[first->task].step);
    struct job_name other = jobs_word(&j->words, j->tasks[second->task].step);

    if (!certain) {
        checker_unknown(run,
                        "%s took effect at more paths than 'steps' says. If "
                        "they are one step, give 'step' the place of 'job'; if "
                        "not, set 'step: path' (%s, %s)",
                        job.s, one.s, other.s);
    } else if (checker_violation_at(
                   run, second->begin, TABLE_NONE,
                   "%s took effect twice: by %s (%s), and by %s (%s); the "
                   "retry has a new id in its path",
                   job.s, describe_call(t, first).s, one.s,
                   describe_call(t, second).s, other.s)) {
        witness_call(run, first);
        witness_call(run, second);
    }
}

void
paths_check(struct checker_run *run, const struct causes *causes)
{
    const struct jobs *j = run->table->jobs;
    CLEANUP(map_release) struct map seen = {0}; /* by job and shape: a call */
    bool once = j->promises.promise != DOWNSTREAM_AT_LEAST_ONCE;
    uint32_t usual = paths_usual_steps(j);

    for (uint32_t i = 0; i < j->call_count && !checker_expired(run); i++) {
        const struct job_call *c = &j->calls[i], *first;
        const struct job_record *job =
            c->job == TABLE_NONE ? NULL : &j->items[c->job];
        struct cause cause;
        uint32_t *twin;
        uint64_t shape;

        if (job == NULL || job->is_tick || job->copies > 1 ||
            job->steps <= j->promises.steps || j->tasks[c->task].effect != i ||
            (shape = paths_shape(j, c)) == 0)
            continue;
        twin = map_put(&seen, (struct id128){shape, c->job});
        if (*twin != MAP_NONE) {
            first = &j->calls[*twin];
            cause = causes_of_repeat(causes, first, first, c->begin);
            if (once || cause.name == NULL)
                paths_report(run, first, c,
                             job->steps > usual && (job_call_failed(first) ||
                                                    job_call_is_slow(first)));
        } else if (once && job->steps > usual && job->troubled < i &&
                   j->calls[job->troubled].task != c->task) {
            paths_report(run, &j->calls[job->troubled], c, false);
        }
        *twin = i;
    }
}
