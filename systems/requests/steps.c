/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operation that is a list of requests, of which one takes effect.
 *
 * The requests before that one only prepare it, so their failure is definite.
 * After it, a failure leaves the result unknown, and so the outcome.
 *
 * A retry must repeat the request that takes effect, with the same captures and
 * cookies. Any client may send it, so a system that is retried has its
 * preparations in the clients' shared directory.
 */
#include "config.h"

#include <sys/file.h>

#include "systems/requests/cookies.h"
#include "systems/requests/engine-internal.h"

constexpr int64_t STEPS_RIVALS_POLL_NS = NS_PER_MS;
constexpr int STEPS_FILE_DIGITS = 3; /* all preparations share 4,096 files */

/* What requests have brought so far. */
struct steps_progress {
    json_t *result;
    json_t *captured; /* NULL: the result ends the operation */
};

/* Sends one request, and adds its part of the result and its captures. */
static int
steps_send(struct engine *e, struct request *r, const struct request *step,
           json_t *values, struct steps_progress *done)
{
    unsigned doubts = e->now.doubt_count;
    struct mempool *p = &e->now.pool;
    json_t *part = NULL, *secrets = mempool_json(p, json_array()), *captured;
    struct reply reply;

    e->now.accepted = NULL;
    values = mempool_merge(p, values, done->captured);
    if (step == r)
        part = perform(e, r, values);
    else if (perform_exchange(e, step, values, &reply) == 0)
        part = interpret(e, reply.meaning == MEANING_OK ? step : r, reply);
    if (part == NULL)
        return -1;
    if (step != r && e->now.doubt_count > doubts) {
        e->trouble = e->doubt;
        return -1;
    }
    reply = e->now.last;
    if ((reply.meaning != MEANING_OK && reply.meaning != MEANING_DUPLICATE) ||
        interpret_is_refusal(part)) {
        if (step <= r) {
            *done = (struct steps_progress){.result = part};
            return 0;
        }
    } else {
        issued_find_captured(step, e->now.accepted ?: reply.response, secrets);
        issued_hide_short_lived(e, secrets);
        if ((captured = setup_capture(e, step, reply.response,
                                      e->now.accepted)) == NULL)
            return -1;
        json_object_update(done->captured, captured);
    }
    json_object_update(done->result, part);
    return 0;
}

/* An undeclared rejection keeps the effect from being checked, so it needs a
 * cause. */
static void
steps_blame_rejection(struct engine *e)
{
    if (!(e->trouble.kind & TROUBLE_FAILED) &&
        engine_is_rejection(json_get_int(e->now.facts, "http_status")))
        e->trouble.kind = TROUBLE_MISREAD;
}

static int
steps_send_before(struct engine *e, struct request *r, json_t *values,
                  struct steps_progress *done)
{
    for (const struct request *step = r->steps.at; step < r && done->captured;
         step++)
        if (steps_send(e, r, step, values, done) < 0)
            return -1;
    return 0;
}

/* Returns what tells the attempts of one operation from all others. */
static const char *
steps_identity(struct engine *e)
{
    const json_t *asked = e->now.question;
    json_auto_t *parts =
        json_pack("[O, s, O?]", json_object_get(asked, "operation"),
                  e->now.function, json_object_get(asked, "args"));
    CLEANUP_FREE char *text = json_dumps(parts, JSON_SORT_KEYS);
    char *uuid = mempool_alloc(&e->now.pool, TEXT_UUID_SIZE, 1);

    text_uuid(text_span(text), uuid);
    return uuid;
}

/* Takes the preparation of an earlier or a concurrent attempt, if there is one.
 */
static int
steps_prepare_once(struct engine *e, struct request *r, json_t *values,
                   struct steps_progress *done)
{
    struct mempool *p = &e->now.pool;
    CLEANUP(shared_close) int fd = -1;
    const char *mark, *line;

    if (!json_get_bool(e->greeting, "retried") || e->session == NULL ||
        !names_has(e->now.question, "operation"))
        return steps_send_before(e, r, values, done);
    mark = mempool_printf(p, "\n%s", steps_identity(e));
    fd = shared_open(
        e, mempool_printf(p, "steps-%.*s", STEPS_FILE_DIGITS, mark + 1), true);
    if (fd < 0)
        return -1;
    for (line = shared_read(e, fd); (line = strstr(line, mark)) != NULL;) {
        const json_t *stored;

        line += strlen(mark);
        stored = text_parse_json(p, (struct span){line, strcspn(line, "\n")});
        if (stored == NULL) /* its writer was killed */
            continue;
        e->now.own_lines = json_object_get(stored, "cookies");
        e->now.own_jar = cookies_from(p, e->now.own_lines);
        json_object_update(done->result, json_object_get(stored, "result"));
        json_object_update(done->captured, json_object_get(stored, "values"));
        return 0;
    }
    if (steps_send_before(e, r, values, done) < 0)
        return -1;
    return done->captured == NULL
               ? 0
               : shared_write(
                     e, fd, mark,
                     mempool_json(p, json_pack("{s:O, s:O, s:O}", "result",
                                               done->result, "values",
                                               done->captured, "cookies",
                                               e->now.own_lines)));
}

/* In a burst, waits until no rival is preparing, so that the effects race. Each
 * holds a shared lock while it prepares. */
static int
steps_prepare(struct engine *e, struct request *r, json_t *values,
              struct steps_progress *done)
{
    int64_t write_at_ns = json_get_int(e->now.question, "write_at_ns"),
            until_ns;
    struct clock *clock = clock_monotonic();
    CLEANUP(shared_close) int fd = -1;

    if (write_at_ns == 0 || e->session == NULL)
        return steps_prepare_once(e, r, values, done);
    if ((fd = shared_open(e, "rivals", false)) < 0)
        return -1;
    flock(fd, LOCK_SH);
    if (steps_prepare_once(e, r, values, done) < 0)
        return -1;
    flock(fd, LOCK_UN);
    until_ns = clock_now_ns(clock) + engine_left_ns(e) / 2;
    while (
        done->captured != NULL && clock_now_ns(clock) < until_ns &&
        (clock_now_ns(clock) < write_at_ns || flock(fd, LOCK_EX | LOCK_NB) < 0))
        clock_sleep_ns(clock, STEPS_RIVALS_POLL_NS);
    return 0;
}

json_t *
steps_run(struct engine *e, struct request *r, json_t *values)
{
    struct mempool *p = &e->now.pool;
    struct steps_progress done = {mempool_json(p, json_object()),
                                  mempool_json(p, json_object())};

    e->now.own_lines = mempool_json(p, json_array());
    e->now.own_jar = cookies_from(p, NULL);
    if (r > r->steps.at && steps_prepare(e, r, values, &done) < 0) {
        steps_blame_rejection(e);
        trouble_before_effect(&e->trouble, "");
        return NULL;
    }
    if (done.captured != NULL && steps_send(e, r, r, values, &done) < 0)
        return NULL;
    for (const struct request *step = r + 1;
         done.captured != NULL && step < r->steps.at + r->steps.count; step++) {
        if (steps_send(e, r, step, values, &done) < 0) {
            steps_blame_rejection(e);
            trouble_after_effect(&e->trouble);
            return NULL;
        }
    }
    return done.result;
}
