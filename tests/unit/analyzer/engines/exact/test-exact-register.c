/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The zones of unique-value registers: against brute force, and planted faults
 * in long histories of one key and of many.
 */
#include "config.h"

#include "analyzer/calls/functions.h"
#include "analyzer/explain/suppose.h"
#include "base/heap.h"
#include "tests/lib/exact-trial.h"

/* Values 1, 2, ... are written once each; reads see one of them or the initial
 * nil, mostly. */
static void
register_fill(struct calls *c, struct rng *rng)
{
    uint32_t written = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        if (rng_below(rng, 5) < 2) {
            c->function[i] = REGISTER_WRITE;
            c->a[i] = ++written;
        }
    }
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->function[i] == REGISTER_WRITE) {
            continue;
        }
        c->function[i] = REGISTER_READ;
        if (c->complete[i] == CALL_OPEN) {
            continue;
        }
        uint64_t drawn = rng_below(rng, written + 1);
        c->result[i] = drawn == 0 ? VALUE_NIL : (uint32_t)drawn;
        if (rng_below(rng, 60) == 0) {
            c->result[i] = 77;
        }
    }
}

static void
test_agrees_with_brute_force(void)
{
    struct trial t = {.model = model_find("register"),
                      .engine = &engine_register,
                      .fill = register_fill};

    CHECK(trial_run(&t, 60000));
}

/* Compare-and-sets that change nothing, or might. */
static void
cas_fill(struct calls *c, struct rng *rng)
{
    register_fill(c, rng);
    for (uint32_t i = 0; i < c->count; i++) {
        if (rng_below(rng, 8) == 0) {
            c->function[i] = REGISTER_CAS;
            c->a[i] = (uint32_t)rng_below(rng, 2) * 50 + 1;
            c->b[i] = 60 + i;
            c->result[i] = c->complete[i] == CALL_OPEN
                               ? VALUE_ABSENT
                               : (uint32_t)(rng_below(rng, 8) == 0);
        }
    }
}

static void
test_agrees_with_idle_cas(void)
{
    struct trial t = {.model = model_find("cas-register"),
                      .engine = &engine_register,
                      .fill = cas_fill,
                      .unknown_max_percent = 50};

    CHECK(trial_run(&t, 30000));
}

/* The same in texts, where nothing, nil and the empty text are one. */
static void
kv_fill(struct calls *c, struct rng *rng)
{
    register_fill(c, rng);
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t *value =
            c->function[i] == REGISTER_WRITE ? &c->a[i] : &c->result[i];
        char text[16];
        if (*value == VALUE_NIL && rng_below(rng, 2) == 0) {
            *value = value_of_text(c, "", 0);
        } else if (*value < 100 && rng_below(rng, 50) > 0) {
            int len = snprintf(text, sizeof(text), "v%u", *value);
            *value = value_of_text(c, text, (size_t)len);
        }
    }
}

static void
test_agrees_on_texts(void)
{
    struct trial t = {.model = model_find("kv"),
                      .engine = &engine_register,
                      .fill = kv_fill,
                      .unknown_max_percent = 20};

    CHECK(trial_run(&t, 30000));
}

/* ---- chains of compare-and-sets ---- */

/* A call expects or reads the value of a nearby one. Some histories have mostly
 * refusals and open writes, which is where the engine must search. */
static void
chains_fill(struct calls *c, struct rng *rng)
{
    static const char *const mixes[] = {"rwcf", "rcc", "wwfff", "wWCfffr",
                                        "rrwWcC"};
    const char *mix = mixes[rng_below(rng, ARRAY_LEN(mixes))];
    uint32_t written = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        char kind = mix[rng_below(rng, strlen(mix))];
        uint32_t near = rng_chance(rng, 0.6)
                            ? written
                            : written + 1 - (uint32_t)rng_below(rng, 4);
        uint32_t seen = near == 0 || near > c->count ? VALUE_NIL : near;

        if (kind == 'W' || kind == 'C')
            c->complete[i] = CALL_OPEN;
        bool open = c->complete[i] == CALL_OPEN;

        if (kind == 'r') {
            c->result[i] = open ? VALUE_ABSENT : seen;
        } else if (kind == 'w' || kind == 'W') {
            c->function[i] = REGISTER_WRITE;
            c->a[i] = ++written;
        } else {
            c->function[i] = REGISTER_CAS;
            c->result[i] = open ? VALUE_ABSENT : kind != 'f';
            c->a[i] = seen;
            c->b[i] = c->result[i] == 0 ? 99 : ++written;
        }
    }
}

static void
values_to_texts(struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t *values[] = {&c->a[i], c->function[i] == REGISTER_READ
                                            ? &c->result[i]
                                            : &c->b[i]};

        for (size_t k = 0; k < ARRAY_LEN(values); k++)
            if (*values[k] < VALUE_ABSENT)
                *values[k] =
                    value_of_text(c, (char[]){'v', (char)*values[k]}, 2);
    }
}

static void
chains_fill_texts(struct calls *c, struct rng *rng)
{
    chains_fill(c, rng);
    values_to_texts(c);
}

static void
test_chains_agree_with_brute_force(void)
{
    CHECK(trial_run(&(struct trial){.model = model_find("cas-register"),
                                    .engine = &engine_chains,
                                    .fill = chains_fill},
                    20000));
    CHECK(trial_run(&(struct trial){.model = model_find("kv"),
                                    .engine = &engine_chains,
                                    .fill = chains_fill_texts},
                    5000));
}

/* Returns whether the firm calls contradict whatever the others did. */
static bool
witness_holds(const struct problem *p, const struct decision *d)
{
    CLEANUP_FREE uint8_t *role = xcalloc(p->count, 1);
    CLEANUP(suppose_release) struct suppose s;
    struct budget b = agree_budget();

    suppose_init(&s, p);
    memset(role, SUPPOSED_MAYBE, p->count);
    for (uint32_t i = 0; i < d->core_count; i++)
        if ((d->core_firm == NULL || d->core_firm[i]) &&
            p->calls->complete[d->core[i]] != CALL_OPEN)
            role[d->core[i]] = SUPPOSED_FIRM;
    return suppose_decide(&s, role, CALL_OPEN - 1, &b, NULL, NULL) ==
           VERDICT_INVALID;
}

/* Returns whether the responses before the culprit's have an order. */
static bool
culprit_is_first(const struct problem *p, const struct decision *d)
{
    CLEANUP_FREE uint8_t *role = xcalloc(p->count, 1);
    CLEANUP(suppose_release) struct suppose s;
    const uint32_t *complete = p->calls->complete;
    struct budget b = agree_budget();

    suppose_init(&s, p);
    for (uint32_t i = 0; i < p->count; i++)
        role[i] = complete[i] < complete[d->culprit - 1] ? SUPPOSED_FIRM
                                                         : SUPPOSED_MAYBE;
    return suppose_decide(&s, role, CALL_OPEN - 1, &b, NULL, NULL) ==
           VERDICT_VALID;
}

static bool
chains_agree(const struct problem *p, bool deletes, uint64_t *valid_count)
{
    CLEANUP(decision_release) struct decision d, search, examples = {0};
    struct budget b = agree_budget();
    struct survey survey = {0};
    char reason[REASON_TEXT_MAX];

    engine_decide(&engine_chains, p, &b, &d);
    engine_decide(&engine_configurations, p, &b, &search);
    bool whole = engine_chains.survey(p, &b, &survey);
    bool good = (whole || (deletes && d.verdict == VERDICT_INVALID)) &&
                d.verdict == search.verdict && d.verdict != VERDICT_UNKNOWN &&
                (survey.examples == NULL) == (d.verdict == VERDICT_VALID) &&
                (d.verdict == VERDICT_VALID
                     ? problem_replay(p, d.order, d.order_count, reason)
                     : witness_holds(p, &d) && culprit_is_first(p, &d));

    *valid_count += d.verdict == VERDICT_VALID;
    examples.more = survey.examples;
    for (const struct decision *e = examples.more; e != NULL; e = e->more)
        good = good && witness_holds(p, e);
    if (!good)
        trial_print(p->calls, &d);
    return good;
}

static void
test_chains_agree_with_the_search(void)
{
    bool good = true;

    for (uint64_t seed = 0; good && seed < test_trials(10000); seed++) {
        struct calls *c = calls_new_raw(model_find("cas-register"));
        struct rng rng;

        rng_init(&rng, test_case_seed(seed));
        uint32_t count = 2 + (uint32_t)rng_below(&rng, 18);
        uint64_t width = 1 + rng_below(&rng, 7);

        /* The ranks all differ. */
        for (uint32_t i = 0; i < count; i++)
            calls_append(c, REGISTER_READ, i, 8 * i,
                         8 * i + 1 + 9 * (uint32_t)rng_below(&rng, width));
        chains_fill(c, &rng);
        good = chains_agree(&(struct problem){c, NULL, count, VALUE_ABSENT},
                            false, &(uint64_t){0});
        if (!good)
            printf("# trial %llu\n", (unsigned long long)seed);
        calls_free(c);
    }
    CHECK(good);
}

/* ---- deletes ---- */

struct store {
    struct rng *rng;
    uint32_t value, written;
    double lying;
};

/* Returns a value that was written lately, or will be soon. */
static uint32_t
store_nearby(struct store *s)
{
    return s->written + 1 - (uint32_t)rng_below(s->rng, 4);
}

/* The kinds are read, write, delete, compare-and-set, and failing one. */
static void
store_execute(struct store *s, struct calls *c, uint32_t i, char kind)
{
    bool open = c->complete[i] == CALL_OPEN, lie = rng_chance(s->rng, s->lying);
    bool effect = open ? rng_chance(s->rng, 0.7) : !lie;

    if (kind == 'r') {
        uint32_t wrong = rng_chance(s->rng, 0.7) ? VALUE_NIL : store_nearby(s);

        c->result[i] = open ? VALUE_ABSENT : lie ? wrong : s->value;
    } else if (kind == 'w' || kind == 'd') {
        c->function[i] = REGISTER_WRITE;
        c->a[i] = kind == 'd' ? VALUE_NIL : ++s->written;
        s->value = effect ? c->a[i] : s->value;
    } else {
        c->function[i] = REGISTER_CAS;
        c->a[i] = (kind == 'c' || lie) && s->value != VALUE_NIL
                      ? s->value
                      : store_nearby(s);
        effect &= c->a[i] == s->value;
        c->result[i] = open ? VALUE_ABSENT : effect;
        c->b[i] = c->result[i] == 0 ? 99 : ++s->written;
        s->value = effect ? c->b[i] : s->value;
    }
}

/* Each call reaches a store at some time of its interval. The store lies at
 * times, so that most histories are close to the other verdict. */
static void
deletes_fill(struct calls *c, struct rng *rng)
{
    static const char *const mixes[] = {"rrrrwwwccfd", "rrwd",     "rrrrwwd",
                                        "wwffffd",     "rrwwfffd", "rwccffd"};
    const char *mix = mixes[rng_below(rng, ARRAY_LEN(mixes))];
    struct store s = {rng, VALUE_NIL, 3, 0.1 * (double)rng_below(rng, 7)};
    uint64_t sure_delete = rng_below(rng, c->count);
    struct heap moments = {0};

    if (c->model != model_find("kv") && rng_chance(rng, 0.2))
        s.value = c->initial = s.written;
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t span = c->complete[i] == CALL_OPEN
                            ? c->rank_count / 2
                            : c->complete[i] - c->invoke[i];

        heap_push(
            &moments,
            heap_pair(c->invoke[i] + (uint32_t)rng_below(rng, span + 1), i));
    }
    while (moments.count > 0) {
        uint32_t i = (uint32_t)heap_pop(&moments);

        store_execute(&s, c, i,
                      i == sure_delete ? 'd'
                                       : mix[rng_below(rng, strlen(mix))]);
    }
    free(moments.items);
    if (c->model == model_find("kv"))
        values_to_texts(c);
}

/* Some calls are slow, and some stay open. */
static struct calls *
deletes_intervals(struct rng *rng)
{
    struct calls *c = calls_new_raw(model_find("cas-register"));
    uint32_t count = 4 + (uint32_t)rng_below(rng, 33);
    uint64_t width = 1 + rng_below(rng, 4);
    double slow = 0.15 * (double)rng_below(rng, 3);
    double open = 0.1 * (double)rng_below(rng, 3);

    /* The ranks all differ. */
    for (uint32_t i = 0; i < count; i++) {
        uint32_t span =
            (uint32_t)rng_below(rng, rng_chance(rng, slow) ? 15 : width);

        calls_append(c, REGISTER_READ, i, 16 * i,
                     rng_chance(rng, open)
                         ? CALL_OPEN
                         : 16 * (i + span) + 1 + (7 * span + count) % 15);
    }
    c->rank_count = 16 * (count + 15);
    return c;
}

static void
test_deletes_agree_with_brute_force(void)
{
    struct trial t = {.model = model_find("kv"),
                      .engine = &engine_chains,
                      .fill = deletes_fill};

    CHECK(trial_run(&t, 5000));
}

static void
test_deletes_agree_with_the_search(void)
{
    uint64_t count = 10 * test_trials(1000), valid = 0;
    bool good = true;

    for (uint64_t seed = 0; good && seed < count; seed++) {
        struct rng rng;

        rng_init(&rng, test_case_seed(seed));
        struct calls *c = deletes_intervals(&rng);

        deletes_fill(c, &rng);
        good = chains_agree(&(struct problem){c, NULL, c->count, VALUE_ABSENT},
                            true, &valid);
        if (!good)
            printf("# trial %" PRIu64 "\n", seed);
        calls_free(c);
    }
    printf("# %" PRIu64 " histories with deletes, %" PRIu64 " valid\n", count,
           valid);
    CHECK(good);
    CHECK(valid > count / 4 && valid < count - count / 4);
}

/* Some compare-and-sets expect or write nil. The engine may hand those over. */
static void
nil_cas_fill(struct calls *c, struct rng *rng)
{
    deletes_fill(c, rng);
    for (uint32_t i = 0; i < c->count; i++)
        if (c->function[i] == REGISTER_CAS && rng_chance(rng, 0.3))
            (rng_chance(rng, 0.5) ? c->a : c->b)[i] = VALUE_NIL;
}

static void
test_cas_of_nil_is_never_guessed(void)
{
    struct trial t = {.model = model_find("cas-register"),
                      .engine = &engine_chains,
                      .fill = nil_cas_fill,
                      .unknown_max_percent = 40};

    CHECK(trial_run(&t, 5000));
}

/* ---- long histories ---- */

#define LONG_CALLS 20000
#define LONG_CLIENTS 16

struct history {
    struct calls *c;
    uint32_t keys;
};

/* Simulated: each call takes effect at once at its invocation or its answer. */
static struct calls *
history_new(uint32_t keys, uint32_t open_percent, bool shared_values,
            uint64_t seed)
{
    struct calls *c = calls_new_raw(model_find("register"));
    struct rng rng;
    uint32_t live[LONG_CLIENTS], live_count = 0, rank = 0;
    uint32_t *now = calloc(keys, sizeof(*now));
    uint32_t *next = calloc(keys, sizeof(*next)), global = 0;
    bool early[LONG_CLIENTS];

    rng_init(&rng, seed);
    for (uint32_t k = 0; k < keys; k++) {
        now[k] = VALUE_NIL;
    }
    while (c->count < LONG_CALLS || live_count > 0) {
        uint32_t at = live_count;
        bool effect = false, answer = false;
        if (c->count < LONG_CALLS && live_count < LONG_CLIENTS &&
            (live_count == 0 || rng_below(&rng, 2) == 0)) {
            uint32_t i = calls_append(c, (uint8_t)rng_below(&rng, 2), 0, rank++,
                                      CALL_OPEN);
            c->key[i] = (uint32_t)rng_below(&rng, keys);
            if (c->function[i] == REGISTER_WRITE) {
                c->a[i] = shared_values ? ++next[c->key[i]] : ++global;
            }
            effect = early[at] = rng_below(&rng, 2) == 0;
            live[live_count++] = i;
        } else {
            at = (uint32_t)rng_below(&rng, live_count);
            effect = !early[at];
            answer = true;
        }
        uint32_t i = live[at], k = c->key[i];
        if (effect && c->function[i] == REGISTER_WRITE) {
            now[k] = c->a[i];
        } else if (effect) {
            c->result[i] = now[k];
        }
        if (answer) {
            if (c->function[i] != REGISTER_WRITE ||
                rng_below(&rng, 100) >= open_percent) {
                c->complete[i] = rank++;
            }
            live[at] = live[--live_count];
            early[at] = early[live_count];
        }
    }
    c->rank_count = rank;
    free(now);
    free(next);
    return c;
}

/* Each key's part of an order over all keys must replay. */
static bool
history_replays(const struct calls *c, const struct decision *d, uint32_t keys)
{
    uint32_t *members = calloc(c->count, sizeof(*members));
    uint32_t *order = calloc(c->count, sizeof(*order)), last = 0;
    bool good = true;

    for (uint32_t i = 0; i < d->order_count; i++) {
        good = good && c->complete[d->order[i]] >= last;
        last = c->invoke[d->order[i]] > last ? c->invoke[d->order[i]] : last;
    }
    for (uint32_t k = 0; k < keys && good; k++) {
        uint32_t count = 0, order_count = 0;
        char reason[REASON_TEXT_MAX];
        for (uint32_t i = 0; i < c->count; i++) {
            if (c->key[i] == k) {
                members[count++] = i;
            }
        }
        for (uint32_t i = 0; i < d->order_count; i++) {
            if (c->key[d->order[i]] == k) {
                order[order_count++] = d->order[i];
            }
        }
        struct problem p = {
            .calls = c, .members = members, .count = count, .key = k};
        good = problem_replay(&p, order, order_count, reason);
        if (!good) {
            printf("# key %u: %s\n", k, reason);
        }
    }
    free(members);
    free(order);
    return good;
}

static void
check_long(uint32_t keys, uint32_t open_percent, bool shared_values)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        struct calls *c = history_new(keys, open_percent, shared_values, seed);
        struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
        struct budget b = agree_budget();
        struct decision d;

        engine_decide(&engine_register, &p, &b, &d);
        CHECK_INT(d.verdict, VERDICT_VALID);
        CHECK(history_replays(c, &d, keys));
        decision_release(&d);

        /* The last read of a key sees what its first write wrote. */
        uint32_t first = UINT32_MAX, read = UINT32_MAX;
        for (uint32_t i = 0; i < c->count; i++) {
            if (c->key[i] == 0 && c->function[i] == REGISTER_WRITE &&
                first == UINT32_MAX) {
                first = i;
            } else if (c->key[i] == 0 && c->function[i] == REGISTER_READ) {
                read = i;
            }
        }
        c->result[read] = c->a[first];
        engine_decide(&engine_register, &p, &b, &d);
        CHECK_INT(d.verdict, VERDICT_INVALID);
        CHECK(d.core_count >= 2 && d.core_count <= 6);
        CHECK(trial_core_holds(&p, &d));
        CHECK(d.edge_count > 0 && d.headline[0] != '\0');
        decision_release(&d);
        calls_free(c);
    }
}

static void
test_long_one_key(void)
{
    check_long(1, 0, false);
    check_long(1, 2, false);
}

static void
test_long_many_keys(void)
{
    check_long(50, 2, false);
    check_long(50, 2, true);
    check_long(1000, 1, true);
}

/* Hundreds of reads, all under way when what they saw is written: their zone
 * begins where the write does, and so they stand at one rank. */
static void
test_many_at_one_rank(void)
{
    enum { READS = 300 };
    struct calls *c = calls_new_raw(model_find("register"));
    struct budget b = agree_budget();
    struct decision d;

    for (uint32_t i = 0; i < READS; i++) {
        uint32_t r = calls_append(c, REGISTER_READ, i, i, 2 * READS + i);
        c->key[r] = 0;
        c->result[r] = 1;
    }
    uint32_t w = calls_append(c, REGISTER_WRITE, READS, READS, CALL_OPEN);
    c->key[w] = 0;
    c->a[w] = 1;
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    engine_decide(&engine_register, &p, &b, &d);
    CHECK_INT(d.verdict, VERDICT_VALID);
    CHECK_INT(d.order_count, READS + 1);
    CHECK(history_replays(c, &d, 1));
    decision_release(&d);
    calls_free(c);
}

static void
test_values_written_twice_are_left(void)
{
    struct calls *c = calls_new_raw(model_find("register"));

    for (uint32_t i = 0; i < 2; i++) {
        uint32_t w = calls_append(c, REGISTER_WRITE, 0, 2 * i, 2 * i + 1);
        c->a[w] = 5;
    }
    struct problem p = {.calls = c, .count = 2, .key = VALUE_ABSENT};
    struct budget b = agree_budget();
    struct decision d;
    engine_decide(&engine_register, &p, &b, &d);
    CHECK_INT(d.verdict, VERDICT_UNKNOWN);
    CHECK(strstr(d.reason, "twice") != NULL);
    decision_release(&d);
    calls_free(c);
}

static void
test_budget(void)
{
    struct calls *c = history_new(1, 0, false, 1);
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    struct budget b = agree_budget();
    struct decision d;

    b.memory_bytes = 1000;
    engine_decide(&engine_register, &p, &b, &d);
    CHECK_INT(d.verdict, VERDICT_UNKNOWN);
    decision_release(&d);
    b = agree_budget();
    b.deadline_ns = clock_now_ns(b.clock);
    engine_decide(&engine_register, &p, &b, &d);
    CHECK_INT(d.verdict, VERDICT_UNKNOWN);
    decision_release(&d);
    calls_free(c);
}

int
main(void)
{
    RUN(test_agrees_with_brute_force);
    RUN(test_agrees_with_idle_cas);
    RUN(test_agrees_on_texts);
    RUN(test_chains_agree_with_brute_force);
    RUN(test_chains_agree_with_the_search);
    RUN(test_deletes_agree_with_brute_force);
    RUN(test_deletes_agree_with_the_search);
    RUN(test_cas_of_nil_is_never_guessed);
    RUN(test_long_one_key);
    RUN(test_long_many_keys);
    RUN(test_many_at_one_rank);
    RUN(test_values_written_twice_are_left);
    RUN(test_budget);
    return tap_done();
}
