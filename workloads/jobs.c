/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients submit jobs with unique numbers, each to one of a few lanes, and may
 * read their states. The downstream service records what the workers do.
 */
#include "config.h"

#include <string.h>

#include <inttypes.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/program/downstream.h"
#include "workloads/jobs.h"
#include "workloads/plain.h"

/* Most reads go to the newest jobs, whose states are changing. */
#define JOBS_RECENT 8
#define JOBS_OLDER 256
#define JOBS_OLDER_PERCENT 25
#define JOBS_FINAL_READS 32

enum jobs_action { JOBS_SUBMIT, JOBS_STATE };
static const char *const jobs_actions[] = {"submit", "state"};
static const int jobs_weights[] = {60, 0};

struct accepted_job {
    int64_t number;
    const char *id; /* the system's, or NULL */
};

struct jobs_workload {
    struct plain plain;
    struct arena arena;
    struct accepted_job *accepted;
    size_t count, cap;
};

static json_t *
jobs_infer_params(const json_t *requests)
{
    return json_object_get(requests, "state") == NULL
               ? json_object()
               : json_pack("{s:{s:i, s:i}}", "weights", "submit", 60, "state",
                           40);
}

static struct workload *
jobs_workload_new(const json_t *params, uint64_t seed, unsigned client_count,
                  struct error *err)
{
    struct jobs_workload *w = xcalloc(1, sizeof(*w));
    const struct plain_words words = {jobs_actions, jobs_weights,
                                      ARRAY_LEN(jobs_weights), NULL, 0};

    w->plain.keys = 4;
    if (plain_begin(&w->plain, &workload_jobs_ops, &words, params, seed,
                    client_count, err) == 0)
        return &w->plain.base;
    free(w);
    return NULL;
}

static void
jobs_read(const struct accepted_job *job, struct arena *a,
          struct workload_step *ret)
{
    plain_read("state", a, ret);
    fields_set_int(a, &ret->op.args, "job", job->number);
    if (job->id != NULL)
        fields_set_string(a, &ret->op.args, "id", job->id);
}

static void
jobs_submit(struct plain *p, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    plain_mutation(p, client, "submit", ret);
    fields_set_int(a, &ret->op.args, "job", plain_value(p, client));
    /* Many programs take 0 for "none". */
    fields_set_int(a, &ret->op.args, "lane", plain_key(p, client) + 1);
}

static void
jobs_next(struct workload *base, unsigned client, struct arena *a,
          struct workload_step *ret)
{
    struct jobs_workload *w = (struct jobs_workload *)base;
    struct plain *p = &w->plain;
    struct rng *rng = &p->clients[client].rng;

    if (plain_action(p, client) == JOBS_STATE && w->count > 0) {
        size_t ages =
            rng_below(rng, 100) < JOBS_OLDER_PERCENT ? JOBS_OLDER : JOBS_RECENT;
        size_t age = rng_below(rng, MIN(ages, w->count));

        jobs_read(&w->accepted[w->count - 1 - age], a, ret);
        return;
    }
    jobs_submit(p, client, a, ret);
}

static void
jobs_done(struct workload *base, unsigned client, const struct operation *op,
          const struct attempt_result *r)
{
    struct jobs_workload *w = (struct jobs_workload *)base;
    struct accepted_job job = {.number = fields_number(&op->args, "job")};
    int64_t id;

    (void)client;
    if (!op->mutation || !plain_accepted(r) ||
        w->plain.mix.weights[JOBS_STATE] == 0)
        return;
    if (fields_int(&r->fields, "value", &id))
        job.id = arena_printf(&w->arena, "%" PRId64, id);
    else if (fields_string(&r->fields, "value", &job.id))
        job.id = arena_strdup(&w->arena, job.id);
    ARRAY_GROW(w->accepted, w->count, w->cap, 64);
    w->accepted[w->count++] = job;
}

/* Reads a sample of all ages. */
static bool
jobs_sweep(struct workload *base, unsigned *cursor, struct arena *a,
           struct workload_step *ret)
{
    const struct jobs_workload *w = (struct jobs_workload *)base;
    size_t at = (*cursor)++ * (w->count / JOBS_FINAL_READS + 1);

    if (at >= w->count)
        return false;
    jobs_read(&w->accepted[at], a, ret);
    return true;
}

bool
workload_submit_job(struct workload *base, struct arena *a,
                    struct workload_step *ret)
{
    if (base->ops != &workload_jobs_ops)
        return false;
    jobs_submit(&((struct jobs_workload *)base)->plain, 0, a, ret);
    return true;
}

bool
workload_read_job(struct workload *base, const char *name, struct arena *a,
                  struct workload_step *ret)
{
    const struct jobs_workload *w = (struct jobs_workload *)base;
    const struct downstream_promises promises =
        downstream_promises_of(base->system_params);
    bool by_number =
        strcmp(downstream_job_field(&promises, "submit") ?: "", "job") == 0;
    int64_t number = strtoll(name, NULL, 10);

    for (size_t i = 0; base->ops == &workload_jobs_ops && i < w->count; i++) {
        const struct accepted_job *job = &w->accepted[i];

        if (by_number ? job->number == number
                      : strcmp(job->id ?: "", name) == 0) {
            jobs_read(job, a, ret);
            return true;
        }
    }
    return false;
}

static void
jobs_workload_free(struct workload *base)
{
    struct jobs_workload *w = (struct jobs_workload *)base;

    arena_release(&w->arena);
    free(w->accepted);
    free(w);
}

static const char *const jobs_checkers[] = {"duplicate_effect", "job_overlap",
                                            "lost_job", "refused_job", NULL};

const struct workload_ops workload_jobs_ops = {
    .name = "jobs",
    .description = "background jobs; each takes effect as often as promised",
    .capability = "jobs",
    .model = "jobs",
    .checkers = jobs_checkers,
    .yields_name = true,
    .infer_params = jobs_infer_params,
    .new_ = jobs_workload_new,
    .setup = plain_no_setup,
    .next = jobs_next,
    .done = jobs_done,
    .sweep = jobs_sweep,
    .free = jobs_workload_free,
};
