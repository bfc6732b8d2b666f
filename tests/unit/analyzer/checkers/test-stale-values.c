/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read on sets, queues and banks. Clients with overlapping, failed and
 * indeterminate operations use a linearizable store, which must pass. When one
 * node stops following the others, the checker must notice.
 */
#include "config.h"

#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define CLIENTS 4
#define STEPS 600
#define ACCOUNTS 3

enum kind { SET, QUEUE, BANK };
static const char *const models[] = {"set-full", "total-queue", "bank"};
static const char *const functions[][2] = {
    {"read", "add"}, {"dequeue", "enqueue"}, {"read", "transfer"}};

struct store {
    int items[STEPS], first, count, balances[ACCOUNTS];
};

/* An operation is invoked, takes effect, and ends: one stage a step. */
struct op {
    int stage, process, node, value, from, to;
    bool writes, failed, late;
    char answer[4 * STEPS];
};

struct world {
    enum kind kind;
    bool lags; /* n2 reads from 'old' in the second half */
    struct store store, old;
    struct op ops[CLIENTS], late; /* 'late' timed out before its effect */
    struct rng rng;
    FILE *out;
    int events, processes;
};

static char path[] = "/tmp/test-stale-values-XXXXXX";

#define APPEND(text, ...)                                                      \
    snprintf((text) + strlen(text), sizeof(text) - strlen(text), __VA_ARGS__)

static void
emit(struct world *w, const struct op *op, const char *type, const char *fields)
{
    fprintf(w->out,
            "{\"time\":%d,\"type\":\"%s\",\"process\":%d,\"f\":\"%s\","
            "\"node\":\"n%d\",\"fields\":{%s}}\n",
            ++w->events, type, op->process, functions[w->kind][op->writes],
            op->node, fields);
}

static void
invoke(struct world *w, struct op *op)
{
    char fields[128] = "";

    APPEND(fields, "\"client\":%d", (int)(op - w->ops));
    if (op->writes && w->kind == BANK) {
        APPEND(fields, ",\"to\":%d,\"amount\":%d,\"from\":", op->to, op->value);
        APPEND(fields, op->from < 0 ? "null" : "%d", op->from);
    } else if (op->writes) {
        APPEND(fields, ",\"value\":%d", op->value);
    }
    emit(w, op, "invoke", fields);
}

static void
apply(struct world *w, struct op *op, struct store *s)
{
    if (op->writes && w->kind == BANK) {
        if (op->from >= 0)
            s->balances[op->from] -= op->value;
        s->balances[op->to] += op->value;
    } else if (op->writes) {
        s->items[s->count++] = op->value;
    } else if (w->kind == QUEUE) {
        if (s->first < s->count)
            APPEND(op->answer, "\"value\":%d", s->items[s->first++]);
    } else {
        APPEND(op->answer, "\"value\":[");
        for (int i = 0; w->kind == SET && i < s->count; i++)
            APPEND(op->answer, "%s%d", i > 0 ? "," : "", s->items[i]);
        for (int i = 0; w->kind == BANK && i < ACCOUNTS; i++)
            APPEND(op->answer, "%s[%d,%d]", i > 0 ? "," : "", i,
                   s->balances[i]);
        APPEND(op->answer, "]");
    }
}

static void
step(struct world *w, struct op *op, bool second_half)
{
    struct rng *rng = &w->rng;

    if (op->stage == 0) {
        *op = (struct op){.process = op->process,
                          .node = 1 + (int)rng_below(rng, 2),
                          .value = w->kind == BANK ? 1 + (int)rng_below(rng, 9)
                                                   : w->events,
                          .from = (int)rng_below(rng, ACCOUNTS),
                          .to = (int)rng_below(rng, ACCOUNTS),
                          .writes = rng_chance(rng, 0.5),
                          .failed = rng_chance(rng, 0.03)};
        op->late = op->writes && !w->late.late && rng_chance(rng, 0.05);
        invoke(w, op);
    } else if (op->stage == 1 && !op->failed && !op->late) {
        apply(w, op,
              w->lags && second_half && op->node == 2 && !op->writes
                  ? &w->old
                  : &w->store);
    } else if (op->stage == 2) {
        emit(w, op,
             op->late     ? "unknown"
             : op->failed ? "fail"
                          : "ok",
             op->answer);
        if (op->late) {
            w->late = *op;
            op->process = w->processes++;
        }
    }
    op->stage = (op->stage + 1) % 3;
}

/* Returns the verdict of stale_read; 'meta' has further keys. */
static const char *
verdict(enum kind kind, uint64_t seed, bool lags, const char *meta)
{
    static const char *const names[] = {"stale_read", NULL};
    static char ret[32];
    CLEANUP_FREE struct world *w = xcalloc(1, sizeof(*w));
    json_auto_t *result = NULL;
    struct error err = {0};

    *w = (struct world){.kind = kind, .lags = lags, .out = fopen(path, "w")};
    rng_init(&w->rng, test_case_seed(seed));
    fprintf(w->out,
            "{\"ordeal-history\":1,\"meta\":{\"scenario\":\"s\",\"system\":"
            "\"s\",\"model\":\"%s\"%s}}\n",
            models[kind], meta);
    for (int i = 0; kind == BANK && i < ACCOUNTS; i++) {
        w->ops[0] = (struct op){
            .stage = 1, .value = 1000, .from = -1, .to = i, .writes = true};
        invoke(w, w->ops);
        step(w, w->ops, false);
        step(w, w->ops, false);
    }
    while (w->processes < CLIENTS) {
        w->ops[w->processes].process = w->processes;
        w->processes++;
    }
    for (int i = 0; i < STEPS; i++) {
        if (i == STEPS / 2 && kind != QUEUE)
            w->old = w->store;
        if (w->late.late && rng_chance(&w->rng, 0.02)) {
            apply(w, &w->late, &w->store);
            w->late.late = false;
        }
        step(w, &w->ops[rng_below(&w->rng, CLIENTS)], i >= STEPS / 2);
    }
    fclose(w->out);
    CHECK_OK(saved_result_of(path,
                             &(struct analyzer_options){.checkers = names},
                             &result, &err),
             &err);
    CHECK(json_object_get(json_object_get(result, "evidence"), "cut") == NULL);
    snprintf(
        ret, sizeof(ret), "%s",
        json_get_text(json_array_get(json_object_get(result, "checkers"), 0),
                      "verdict"));
    return ret;
}

static void
test_a_linearizable_store_passes(void)
{
    for (enum kind kind = SET; kind <= BANK; kind++)
        for (uint64_t seed = 0; seed < 100; seed++)
            CHECK_STR(verdict(kind, seed, false, ""), "valid");
}

static void
test_a_lagging_node_is_found(void)
{
    for (enum kind kind = SET; kind <= BANK; kind++) {
        unsigned found = 0;

        for (uint64_t seed = 0; seed < 20; seed++)
            found += strcmp(verdict(kind, seed, true, ""), "invalid") == 0;
        printf("# %s: %u of 20\n", models[kind], found);
        CHECK(found >= 18);
    }
}

static void
test_a_weaker_promise_allows_it(void)
{
    for (enum kind kind = SET; kind <= BANK; kind++)
        CHECK_STR(verdict(kind, 1, true, ",\"stale_reads\":true"),
                  "not_applicable");
    /* An older history, in which the driver read as the client after the last.
     */
    CHECK_STR(verdict(SET, 1, true, ",\"clients\":3"), "not_applicable");
    CHECK_STR(verdict(SET, 1, true, ",\"clients\":4"), "invalid");
}

int
main(void)
{
    close(mkstemp(path));
    RUN(test_a_linearizable_store_passes);
    RUN(test_a_lagging_node_is_found);
    RUN(test_a_weaker_promise_allows_it);
    unlink(path);
    return tap_done();
}
