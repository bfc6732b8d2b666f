/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/calls/column.h"
#include "analyzer/formats/names.h"
#include "analyzer/table/jobs.h"
#include "base/compare.h"
#include "base/hash.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"

#define JOBS_DIGITS_MAX 18 /* of a name that is its own key */
#define JOBS_NAME_SHOWN 64

#define JOBS_RESERVE(array, index, cap)                                        \
    while ((index) >= (cap)) {                                                 \
        COLUMN_RESIZE(array, cap, MAX(64, 2 * (cap)));                         \
        (cap) = MAX(64, 2 * (cap));                                            \
    }

struct jobs *
jobs_new(const json_t *meta)
{
    struct downstream_promises promises = downstream_promises_of(meta);
    struct jobs *j = promises.declared ? xcalloc(1, sizeof(*j)) : NULL;

    if (j == NULL)
        return NULL;
    j->promises = promises;
    j->refused_change.call = j->ignored_change.call = j->shared_key.call =
        TABLE_NONE;
    return j;
}

void
jobs_free(struct jobs *j)
{
    if (j == NULL)
        return;
    COLUMN_FREE(j->items, j->cap);
    COLUMN_FREE(j->tasks, j->task_cap);
    COLUMN_FREE(j->calls, j->call_cap);
    COLUMN_FREE(j->requests, j->request_cap);
    COLUMN_FREE(j->names.texts, j->names.cap);
    COLUMN_FREE(j->words.texts, j->words.cap);
    map_release(&j->names.map);
    map_release(&j->words.map);
    map_release(&j->further_tasks);
    map_release(&j->unnamed);
    map_release(&j->early);
    free(j);
}

/* ---- names ---- */

static bool
jobs_parse_number(const char *text, uint64_t *ret)
{
    uint64_t number = 0;
    size_t len = 0;

    for (; text[len] >= '0' && text[len] <= '9' && len < JOBS_DIGITS_MAX; len++)
        number = 10 * number + (uint64_t)(text[len] - '0');
    if (text[len] != '\0' || len == 0 || (text[0] == '0' && len > 1))
        return false;
    *ret = number;
    return true;
}

/* Ticks have names of their own: tick 7 is not job 7. Only the key of a number
 * has a 'hi' below 2. */
static struct id128
jobs_key(const char *text, bool is_tick)
{
    struct id128 key = {.hi = is_tick};
    size_t len;

    if (jobs_parse_number(text, &key.lo))
        return key;
    len = strlen(text);
    key.hi = bytes_hash(text, len, is_tick) | 2;
    key.lo = bytes_hash(text, len, key.hi);
    return key;
}

static uint32_t
jobs_intern(struct table *t, struct job_names *names, const char *text,
            bool is_tick)
{
    struct id128 key = jobs_key(text, is_tick);
    uint32_t known = names->map.count, number = map_intern(&names->map, key);

    if (number == known && key.hi >= 2) {
        JOBS_RESERVE(names->texts, number, names->cap);
        names->texts[number] = arena_strdup(&t->arena, text);
    }
    return number;
}

uint32_t
jobs_find(const struct jobs *j, const char *name)
{
    size_t len;
    const char *digits = downstream_number_in(name, &len);
    uint32_t job = map_get(&j->names.map, jobs_key(name, false));

    if (job == MAP_NONE && digits != NULL) {
        struct id128 number = map_key(strtoull(digits, NULL, 10));

        job = MIN(map_get(&j->names.map, number), map_get(&j->early, number));
    }
    return job == MAP_NONE ? TABLE_NONE : job;
}

struct job_name
jobs_word(const struct job_names *names, uint32_t number)
{
    CLEANUP(buf_release) struct buf plain = {.max = 2 * JOBS_NAME_SHOWN};
    const char *text = number < names->cap ? names->texts[number] : NULL;
    struct job_name ret;
    size_t len;

    if (text == NULL)
        buf_printf(&plain, "%" PRIu64, names->map.keys[number].lo);
    else
        text_plain(&plain, text, strnlen(text, JOBS_NAME_SHOWN + 8));
    text = buf_text(&plain);
    len = utf8_cut(text, plain.len, JOBS_NAME_SHOWN);
    snprintf(ret.s, sizeof(ret.s), "%.*s%s", (int)len, text,
             len < plain.len ? "..." : "");
    return ret;
}

uint32_t
jobs_count_calls(const struct jobs *j)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < j->call_count; i++)
        count +=
            j->calls[i].job != TABLE_NONE && !j->items[j->calls[i].job].is_tick;
    return count;
}

struct job_name
jobs_name(const struct jobs *j, uint32_t job)
{
    struct job_name ret = {"an unnamed job"};

    if (job != TABLE_NONE)
        snprintf(ret.s, sizeof(ret.s), "%s %.80s",
                 j->items[job].is_tick ? "tick" : "job",
                 jobs_word(&j->names, job).s);
    return ret;
}

/* Adds the job of a name that may be new. */
static uint32_t
jobs_put(struct jobs *j, uint32_t name, bool is_tick)
{
    if (name < j->count)
        return name;
    JOBS_RESERVE(j->items, name, j->cap);
    j->items[j->count++] = (struct job_record){.task = TABLE_NONE,
                                               .first_call = TABLE_NONE,
                                               .last_call = TABLE_NONE,
                                               .completed = TABLE_NONE,
                                               .troubled = TABLE_NONE,
                                               .moved = TABLE_NONE,
                                               .is_tick = is_tick,
                                               .operation = TABLE_NONE,
                                               .submitted = TABLE_NONE,
                                               .accepted = TABLE_NONE};
    return name;
}

static uint32_t
jobs_put_text(struct table *t, const char *text, bool is_tick)
{
    return jobs_put(t->jobs, jobs_intern(t, &t->jobs->names, text, is_tick),
                    is_tick);
}

/* ---- calls ---- */

/* Calls may name the submitted job 7 "order-7". The first one that names any
 * decides the form, so that "refund-7" stays another job. The name must have a
 * number. */
static bool
jobs_has_form(struct table *t, const char *name)
{
    struct jobs *j = t->jobs;
    size_t start = strcspn(name, "0123456789");
    const char *suffix = name + start + strspn(name + start, "0123456789");

    if (j->prefix == NULL) {
        j->prefix = arena_printf(&t->arena, "%.*s", (int)start, name);
        j->suffix = arena_strdup(&t->arena, suffix);
    }
    return strlen(j->prefix) == start && memcmp(j->prefix, name, start) == 0 &&
           strcmp(j->suffix, suffix) == 0;
}

/* With several entries in 'from', "refund-7" may be a name of its own. */
static uint32_t
jobs_put_called(struct table *t, const char *name)
{
    struct jobs *j = t->jobs;
    size_t len;
    const char *digits = downstream_number_in(name, &len);
    struct id128 number;
    uint32_t job, *early;

    if (digits == NULL || json_array_size(j->promises.from) > 1)
        return jobs_put_text(t, name, false);
    number = map_key(strtoull(digits, NULL, 10));
    job = map_get(&j->names.map, number);
    if (job != MAP_NONE)
        return jobs_has_form(t, name) ? job : jobs_put_text(t, name, false);
    job = jobs_put_text(t, name, false);
    if (j->promises.from == NULL || name[len] == '\0')
        return job;
    early = map_put(&j->early, number);
    *early = MIN(*early, job);
    return job;
}

/* Most jobs have one step, and so need no entry in the map. */
static uint32_t
jobs_put_task(struct jobs *j, uint32_t job, uint32_t step)
{
    uint32_t *task = &j->items[job].task;

    if (*task != TABLE_NONE && j->tasks[*task].step != step)
        task = map_put(&j->further_tasks, (struct id128){step, job});
    if (*task == TABLE_NONE) {
        JOBS_RESERVE(j->tasks, j->task_count, j->task_cap);
        j->tasks[j->task_count] = (struct job_task){step, TABLE_NONE};
        *task = j->task_count++;
    }
    return *task;
}

/* The fields of both notes. */
struct call_fields {
    int64_t id, held_ns;
    const char *step, *job, *lane, *tick, *key, *result, *end, *changed;
    bool shared;
};

static struct call_fields
jobs_read_fields(const struct fields *all)
{
    struct call_fields ret = {.step = "", .result = "", .end = ""};

    for (size_t i = 0; i < all->count; i++) {
        const struct value *v = &all->items[i].value;
        const char *key = all->items[i].key;

        if (v->type == VALUE_INT && table_same_word(key, "id"))
            ret.id = v->integer;
        else if (v->type == VALUE_INT && table_same_word(key, "held_ns"))
            ret.held_ns = v->integer;
        else if (v->type == VALUE_BOOL && table_same_word(key, "shared"))
            ret.shared = true;
        else if (v->type != VALUE_STRING)
            continue;
        else if (table_same_word(key, "step"))
            ret.step = v->string.text;
        else if (table_same_word(key, "job"))
            ret.job = v->string.text;
        else if (table_same_word(key, "lane"))
            ret.lane = v->string.text;
        else if (table_same_word(key, "tick"))
            ret.tick = v->string.text;
        else if (table_same_word(key, "key"))
            ret.key = v->string.text;
        else if (table_same_word(key, "result"))
            ret.result = v->string.text;
        else if (table_same_word(key, "end"))
            ret.end = v->string.text;
        else if (table_same_word(key, "changed"))
            ret.changed = v->string.text;
    }
    return ret;
}

/* Returns 'count' for another word. */
static uint8_t
jobs_find_word(const char *const *words, uint8_t count, const char *word)
{
    uint8_t i = 0;

    while (i < count && !table_same_word(words[i], word))
        i++;
    return i;
}

static void
jobs_note_key_use(struct table *t, const struct call_fields *f, uint8_t result)
{
    struct jobs *j = t->jobs;
    struct key_use *use = result == DOWNSTREAM_KEY_CHANGED ? &j->refused_change
                          : f->changed != NULL             ? &j->ignored_change
                          : f->shared                      ? &j->shared_key
                                                           : NULL;

    if (use != NULL && use->call == TABLE_NONE)
        *use = (struct key_use){
            j->call_count,
            arena_strdup(&t->arena, f->changed ?: "a parameter")};
}

static bool
jobs_begin_call(struct table *t, const struct event *e)
{
    struct jobs *j = t->jobs;
    const struct call_fields f = jobs_read_fields(&e->fields);
    struct job_call c = {.begin = (uint32_t)e->index,
                         .end = TABLE_NONE,
                         .job = TABLE_NONE,
                         .task = TABLE_NONE,
                         .lane = TABLE_NONE,
                         .node = table_name(t, e->node)};

    c.result =
        jobs_find_word(downstream_results, DOWNSTREAM_RESULT_COUNT, f.result);
    if (f.id != j->call_count + INT64_C(1) ||
        c.result == DOWNSTREAM_RESULT_COUNT)
        return false;
    j->has_keys |= f.key != NULL;
    j->has_lanes |= f.lane != NULL;
    if (f.lane != NULL)
        c.lane = jobs_intern(t, &j->words, f.lane, false);
    if (f.tick != NULL || f.job != NULL) {
        c.job = f.tick != NULL ? jobs_put_text(t, f.tick, true)
                               : jobs_put_called(t, f.job);
        c.task =
            jobs_put_task(j, c.job, jobs_intern(t, &j->words, f.step, false));
        jobs_note_key_use(t, &f, c.result);
    } else if (c.result == DOWNSTREAM_EFFECT) {
        uint32_t *first = map_put(
            &j->unnamed, map_key(jobs_intern(t, &j->words, f.step, false)));

        *first = MIN(*first, j->call_count);
    }
    JOBS_RESERVE(j->calls, j->call_count, j->call_cap);
    j->calls[j->call_count++] = c;
    return true;
}

static bool
jobs_end_call(struct jobs *j, const struct event *e)
{
    const struct call_fields f = jobs_read_fields(&e->fields);
    uint8_t end = jobs_find_word(downstream_ends, DOWNSTREAM_END_COUNT, f.end);

    if (f.id < 1 || f.id > j->call_count || end == DOWNSTREAM_END_COUNT ||
        j->calls[f.id - 1].end != TABLE_NONE)
        return false;
    j->calls[f.id - 1].end = (uint32_t)e->index;
    j->calls[f.id - 1].ending = end & 3;
    j->calls[f.id - 1].held = f.held_ns > 0;
    return true;
}

bool
jobs_add_note(struct table *t, const struct event *e)
{
    bool begins = table_same_word(e->function, DOWNSTREAM_CALL);

    if (!begins && !table_same_word(e->function, DOWNSTREAM_CALL_END))
        return false;
    if (!(begins ? jobs_begin_call(t, e) : jobs_end_call(t->jobs, e)) &&
        !t->outline)
        table_cut(t, "event %u: the note '%s' has a wrong 'id' or '%s'",
                  (uint32_t)e->index, e->function, begins ? "result" : "end");
    return true;
}

const struct job_call *
jobs_call_at(const struct jobs *j, uint32_t event)
{
    size_t count = j == NULL ? 0 : j->call_count;
    size_t at = LOWER_BOUND(count, i, j->calls[i].begin < event);

    return at < count && j->calls[at].begin == event ? &j->calls[at] : NULL;
}

/* ---- requests ---- */

static enum job_state
jobs_parse_state(const char *word)
{
    static const char *const words[] = {
        [JOB_PENDING] = "pending queued enqueued created waiting available "
                        "scheduled delayed retry active running started "
                        "processing executing",
        [JOB_FAILED] = "failed failure error dead discarded cancelled canceled "
                       "terminated",
        [JOB_DONE] = "done complete completed finished succeeded success"};
    enum job_state state = JOB_DONE;

    while (state != JOB_UNREAD && !names_have(words[state], word))
        state--;
    return state;
}

static uint32_t
jobs_named_by(struct table *t, const struct event *e, const char *field)
{
    const struct value *v = fields_get(&e->fields, field);
    char text[ID128_TEXT_SIZE];
    const char *name = NULL;
    struct jobs *j = t->jobs;
    struct id128 key;
    uint32_t early;

    if (v != NULL && v->type == VALUE_INT && v->integer >= 0 &&
        v->integer <= UINT32_MAX)
        key = map_key((uint64_t)v->integer);
    else if ((name = downstream_job_name(&e->fields, e->operation, field,
                                         text)) != NULL)
        key = jobs_key(name, false);
    else
        return TABLE_NONE;
    early = map_get(&j->early, key);
    if (early != MAP_NONE && map_get(&j->names.map, key) == MAP_NONE &&
        jobs_has_form(t, j->names.texts[early]))
        return early;
    return name != NULL ? jobs_put_text(t, name, false)
                        : jobs_put(j, map_intern(&j->names.map, key), false);
}

/* A read has the name that the client chose as "job", and the system's as "id".
 */
static void
jobs_add_read(struct table *t, const struct event *e, struct job_request *r)
{
    const char *field = downstream_job_field(&t->jobs->promises, "submit");

    t->jobs->has_reads = r->reads = true;
    if (e->kind == EVENT_INVOKE && field != NULL)
        r->job = jobs_named_by(t, e, strcmp(field, "job") == 0 ? "job" : "id");
    if (e->kind == EVENT_OK)
        r->state = (uint8_t)jobs_parse_state(fields_text(&e->fields, "value"));
}

void
jobs_add_request(struct table *t, const struct event *e, uint32_t attempt)
{
    struct jobs *j = t->jobs;
    const char *field = downstream_job_field(&j->promises, e->function), *code;
    struct job_request *r;

    JOBS_RESERVE(j->requests, attempt, j->request_cap);
    r = &j->requests[attempt];
    if (e->kind == EVENT_INVOKE)
        r->job = TABLE_NONE;
    if (table_same_word(e->function, "state") && strcmp(t->model, "jobs") == 0)
        jobs_add_read(t, e, r);
    if (field == NULL || r->reads)
        return;
    j->has_submissions = true;
    if (r->job == TABLE_NONE)
        r->job = jobs_named_by(t, e, field);
    r->refused = e->kind == EVENT_OK &&
                 fields_string(&e->fields, "code", &code) &&
                 (strcmp(code, "refused") == 0 ||
                  code_find(code) == CODE_VALUE_MISMATCH);
}

/* ---- the end ---- */

static void
jobs_count_call(struct jobs *j, uint32_t call)
{
    const struct job_call *c = &j->calls[call];
    struct job_record *job = &j->items[c->job];

    job->first_call = MIN(job->first_call, call);
    job->last_call = call;
    if (c->node != j->calls[job->first_call].node)
        job->moved = MIN(job->moved, c->begin);
    job->refusals += c->result == DOWNSTREAM_REFUSED;
    if (job_call_failed(c) || job_call_is_slow(c))
        job->troubled = MIN(job->troubled, call);
    if (c->result != DOWNSTREAM_EFFECT ||
        j->tasks[c->task].effect != TABLE_NONE)
        return;
    j->tasks[c->task].effect = call;
    if (++job->steps == j->promises.steps)
        job->completed = c->begin;
}

static void
jobs_count_submission(struct table *t, uint32_t op, struct job_record *job)
{
    const struct attempts *a = &t->attempts;
    uint32_t before = job->attempts;

    job->operation = MIN(job->operation, op);
    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at)) {
        if (a->outcome[at] == OUTCOME_FAIL || t->jobs->requests[at].refused)
            continue;
        job->attempts++;
        job->submitted = MIN(job->submitted, a->invoke[at]);
        /* The response to a reused key may be that of its first request. */
        if (a->outcome[at] == OUTCOME_OK &&
            operation_same_id(t, op) == TABLE_NONE)
            job->accepted = MIN(job->accepted, a->complete[at]);
    }
    job->copies += job->attempts > before;
}

/* If a result names the job, only some attempts of its submission know it. */
static void
jobs_count_operation(struct table *t, uint32_t op)
{
    struct jobs *j = t->jobs;
    uint32_t at = attempt_first(t, op);
    const struct job_request *r;

    while (j->requests[at].job == TABLE_NONE)
        if ((at = attempt_next(t, at)) == TABLE_NONE)
            return;
    r = &j->requests[at];
    if (!r->reads)
        jobs_count_submission(t, op, &j->items[r->job]);
    else if (r->state != JOB_UNREAD)
        j->items[r->job].state = r->state;
}

void
jobs_finish(struct table *t)
{
    for (uint32_t i = 0; i < t->jobs->call_count; i++)
        if (t->jobs->calls[i].job != TABLE_NONE)
            jobs_count_call(t->jobs, i);
    for (uint32_t op = 0; op < t->operations.count; op++)
        jobs_count_operation(t, op);
}
