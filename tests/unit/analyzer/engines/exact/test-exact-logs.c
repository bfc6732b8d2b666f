/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs that are polled by offsets, values that only grow, and counters whose
 * replicas agree in the end, each against its definition.
 */
#include "config.h"

#include "analyzer/calls/functions.h"
#include "base/arena.h"
#include "tests/lib/exact-definition.h"

static int64_t
int_of(const struct calls *c, uint32_t number)
{
    int64_t n = INT64_MIN;

    value_to_int(c, number, &n);
    return n;
}

/* No answer, no call: what these functions ask is known by their answers. */
static void
all_end(struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->complete[i] == CALL_OPEN) {
            c->complete[i] = c->rank_count++;
        }
    }
}

/* ---- pn-counter: final reads show a sum of the additions ---- */

static void
pn_counter_fill(struct calls *c, struct rng *rng)
{
    bool marked = rng_below(rng, 4) > 0;
    int64_t sum = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        int64_t by = (int64_t)rng_below(rng, 9) - 3;

        if (rng_below(rng, 3) == 0 && c->complete[i] != CALL_OPEN) {
            c->function[i] = PN_COUNTER_READ;
            continue;
        }
        c->function[i] = PN_COUNTER_ADD;
        c->a[i] = value_of_int(c, by);
        if (c->complete[i] != CALL_OPEN || rng_below(rng, 2) == 0) {
            sum += by;
        }
    }
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->function[i] == PN_COUNTER_READ) {
            bool wrong = rng_below(rng, 6) == 0;

            c->b[i] = marked && rng_below(rng, 3) > 0;
            c->result[i] = value_of_int(c, sum + (wrong ? 2 : 0));
        }
    }
}

/* Whether some of the additions of unknown outcome make the number. */
static bool
pn_counter_may_show(const struct calls *c, uint32_t at, int64_t left)
{
    for (; at < c->count; at++) {
        if (c->function[at] != PN_COUNTER_ADD) {
            continue;
        }
        if (c->complete[at] == CALL_OPEN &&
            pn_counter_may_show(c, at + 1, left)) {
            return true;
        }
        left -= int_of(c, c->a[at]);
    }
    return left == 0;
}

static enum verdict
pn_counter_truth(const struct calls *c)
{
    bool marked = false, looked = false, wrong = false;

    for (uint32_t i = 0; i < c->count; i++) {
        marked = marked || (c->function[i] == PN_COUNTER_READ && c->b[i] == 1);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        bool last = c->function[i] == PN_COUNTER_READ;
        for (uint32_t k = 0; k < c->count && !marked; k++) {
            uint32_t end =
                c->complete[k] == CALL_OPEN ? c->invoke[k] : c->complete[k];
            last = last &&
                   (c->function[k] == PN_COUNTER_READ || end < c->invoke[i]);
        }
        if (last && (!marked || c->b[i] == 1)) {
            looked = true;
            wrong =
                wrong || !pn_counter_may_show(c, 0, int_of(c, c->result[i]));
        }
    }
    return !looked  ? VERDICT_UNKNOWN
           : !wrong ? VERDICT_VALID
           : marked ? VERDICT_INVALID
                    : VERDICT_UNKNOWN;
}

static void
test_pn_counter_by_definition(void)
{
    static const struct definition d = {"pn-counter", &engine_pn_counter,
                                        pn_counter_fill, pn_counter_truth};

    definition_run(&d, 20000);
}

/* ---- monotonic: an order in which all values only grow ---- */

#define KEYS 2

static void
growing_fill(struct calls *c, struct rng *rng)
{
    int64_t now[KEYS] = {0};
    uint32_t changed = (uint32_t)rng_below(rng, 2 * c->count);

    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t words[2 * KEYS], key = (uint32_t)rng_below(rng, KEYS);
        bool increment = rng_below(rng, 2) == 0;

        c->function[i] = increment ? MONOTONIC_INCREMENT : MONOTONIC_READ;
        now[key] += increment ? 1 + (int64_t)rng_below(rng, 2) : 0;
        for (uint32_t k = 0; k < KEYS; k++) {
            uint32_t of = (key + k) % KEYS;
            int64_t back = i == changed ? (int64_t)rng_below(rng, 3) : 0;

            words[2 * k] = of;
            words[2 * k + 1] = value_of_int(c, now[of] - back);
        }
        c->list[i] = calls_list(c, words, increment ? 2 : 2 * KEYS);
    }
}

static void
log_fill(struct calls *c, struct rng *rng)
{
    uint32_t rows[TRIAL_CALLS_MAX], count = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t seen[TRIAL_CALLS_MAX], left = 0;

        if (rng_below(rng, 2) == 0) {
            c->function[i] = MONOTONIC_ADD;
            c->a[i] = rows[count++] = value_of_int(c, 3 + i);
            continue;
        }
        c->function[i] = MONOTONIC_SCAN;
        for (uint32_t k = 0; k < count; k++) {
            if (rng_below(rng, 12) > 0) {
                seen[left++] = rows[k];
            }
        }
        if (left > 1 && rng_below(rng, 12) == 0) {
            uint32_t first = seen[0];
            seen[0] = seen[1];
            seen[1] = first;
        }
        c->list[i] = calls_list(c, seen, left);
    }
}

static void
monotonic_fill(struct calls *c, struct rng *rng)
{
    all_end(c);
    if (rng_below(rng, 2) == 0) {
        growing_fill(c, rng);
    } else {
        log_fill(c, rng);
    }
}

/* All orders are tried that keep real time. */
static bool
grows(const struct calls *c, uint32_t placed, const int64_t now[KEYS])
{
    if (placed == (UINT32_C(1) << c->count) - 1) {
        return true;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        int64_t next[KEYS];
        bool good = (placed >> i & 1) == 0;

        for (uint32_t k = 0; k < c->count; k++) {
            good = good &&
                   ((placed >> k & 1) != 0 || c->complete[k] > c->invoke[i]);
        }
        memcpy(next, now, sizeof(next));
        for (uint32_t w = 0; good && w < call_list_count(c, i); w += 2) {
            uint32_t key = call_list(c, i)[w];
            int64_t n = int_of(c, call_list(c, i)[w + 1]);

            good = c->function[i] == MONOTONIC_INCREMENT ? n > now[key]
                                                         : n >= now[key];
            next[key] = n;
        }
        if (good && grows(c, placed | UINT32_C(1) << i, next)) {
            return true;
        }
    }
    return false;
}

static bool
log_is_whole(const struct calls *c, uint32_t scan)
{
    const uint32_t *rows = call_list(c, scan);
    uint32_t count = call_list_count(c, scan);
    bool good = true;

    for (uint32_t i = 1; i < count; i++) {
        good = good && int_of(c, rows[i - 1]) < int_of(c, rows[i]);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        bool there =
            c->function[i] != MONOTONIC_ADD || c->complete[i] > c->invoke[scan];
        for (uint32_t k = 0; k < count; k++) {
            there = there || rows[k] == c->a[i];
        }
        good = good && there;
    }
    return good;
}

static enum verdict
monotonic_truth(const struct calls *c)
{
    static const int64_t nothing[KEYS] = {INT64_MIN, INT64_MIN};
    bool good = true;

    if (c->function[0] <= MONOTONIC_READ) {
        return grows(c, 0, nothing) ? VERDICT_VALID : VERDICT_INVALID;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        good = good && (c->function[i] != MONOTONIC_SCAN || log_is_whole(c, i));
    }
    return good ? VERDICT_VALID : VERDICT_INVALID;
}

static void
test_monotonic_by_definition(void)
{
    static const struct definition d = {"monotonic", &engine_monotonic,
                                        monotonic_fill, monotonic_truth};

    definition_run(&d, 20000);
}

/* ---- kafka: one log for each key, of which polls leave nothing out ---- */

struct topic {
    uint32_t values[TRIAL_CALLS_MAX], count;
};

static void
kafka_send(struct calls *c, uint32_t i, struct topic *t, struct rng *rng)
{
    uint32_t key = (uint32_t)rng_below(rng, KEYS), value = 100 + i;
    bool open = c->complete[i] == CALL_OPEN, failed = rng_below(rng, 8) == 0;
    const uint32_t words[KAFKA_MESSAGE_WORDS] = {
        KAFKA_SENT, key,
        open || failed ? VALUE_ABSENT : value_of_int(c, t[key].count), value};

    c->function[i] = failed && !open ? KAFKA_FAILED : KAFKA_TXN;
    c->list[i] = calls_list(c, words, KAFKA_MESSAGE_WORDS);
    /* A failed send that is there all the same is the mistake to be found. */
    if (rng_below(rng, 10) > 0 && (!failed || rng_below(rng, 6) == 0)) {
        t[key].values[t[key].count++] = value;
    }
}

static void
kafka_poll(struct calls *c, uint32_t i, const struct topic *t,
           uint32_t at[2][KEYS], struct rng *rng)
{
    uint32_t words[2 * KAFKA_MESSAGE_WORDS], count = 0;
    uint32_t key = (uint32_t)rng_below(rng, KEYS);
    uint32_t *next = &at[c->process[i]][key];

    c->function[i] = KAFKA_TXN;
    while (c->complete[i] != CALL_OPEN && *next < t[key].count && count < 8) {
        uint32_t offset = *next;

        if (rng_below(rng, 12) == 0 && offset > 0) {
            offset--;
        }
        words[count++] = KAFKA_POLLED;
        words[count++] = key;
        words[count++] = value_of_int(c, offset);
        words[count++] = t[key].values[offset];
        *next += rng_below(rng, 12) == 0 ? 2 : 1;
    }
    c->list[i] = calls_list(c, words, count);
}

static void
kafka_fill(struct calls *c, struct rng *rng)
{
    struct topic topics[KEYS] = {0};
    uint32_t at[2][KEYS] = {0};

    for (uint32_t i = 0; i < c->count; i++) {
        c->process[i] = (uint32_t)rng_below(rng, 2);
        if (rng_below(rng, 2) == 0) {
            kafka_send(c, i, topics, rng);
        } else if (rng_below(rng, 8) == 0) {
            const uint32_t key = (uint32_t)rng_below(rng, KEYS);

            c->function[i] = KAFKA_ASSIGN;
            c->list[i] = calls_list(c, &key, 1);
            at[c->process[i]][1 - key] = 0;
        } else {
            kafka_poll(c, i, topics, at, rng);
        }
    }
}

struct told {
    uint32_t call, key, value;
    int64_t offset;
    bool polled;
};

static uint32_t
kafka_told(const struct calls *c, struct told *all)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        const uint32_t *w = call_list(c, i);
        if (c->function[i] > KAFKA_FAILED) {
            continue;
        }
        for (uint32_t k = 0; k < call_list_count(c, i);
             k += KAFKA_MESSAGE_WORDS, w += KAFKA_MESSAGE_WORDS) {
            all[count++] = (struct told){i, w[1], w[3], int_of(c, w[2]),
                                         w[0] == KAFKA_POLLED};
        }
    }
    return count;
}

/* Each value is sent once: any two that tell of one key must agree, and what is
 * polled was sent and did not fail. */
static bool
kafka_agrees(const struct calls *c, const struct told *all, uint32_t count)
{
    bool good = true;

    for (uint32_t i = 0; i < count; i++) {
        bool sent = !all[i].polled, polled = all[i].polled, later = false;
        for (uint32_t k = 0; k < count; k++) {
            bool value = all[k].value == all[i].value;
            bool known =
                all[i].offset != INT64_MIN && all[k].offset != INT64_MIN;

            if (all[k].key != all[i].key) {
                continue;
            }
            good =
                good && (!known || value == (all[i].offset == all[k].offset));
            sent = sent || (value && !all[k].polled &&
                            c->function[all[k].call] != KAFKA_FAILED);
            polled = polled || (value && all[k].polled);
            later = later ||
                    (known && all[k].polled && all[k].offset > all[i].offset);
        }
        good = good && sent && (polled || !later);
    }
    return good;
}

/* From one message that a process polled to the next of the same key. */
static bool
kafka_goes_on(const struct calls *c, const struct told *all, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t k = i + 1;
        bool anew = false;

        while (k < count &&
               (!all[k].polled || all[k].key != all[i].key ||
                c->process[all[k].call] != c->process[all[i].call])) {
            k++;
        }
        if (!all[i].polled || k == count) {
            continue;
        }
        for (uint32_t a = all[i].call; a < all[k].call; a++) {
            anew = anew || (c->function[a] == KAFKA_ASSIGN &&
                            c->process[a] == c->process[all[i].call] &&
                            call_list(c, a)[0] != all[i].key);
        }
        for (uint32_t m = 0; m < count && !anew; m++) {
            if (all[k].offset <= all[i].offset ||
                (all[m].polled && all[m].key == all[i].key &&
                 all[m].offset > all[i].offset &&
                 all[m].offset < all[k].offset)) {
                return false;
            }
        }
    }
    return true;
}

static enum verdict
kafka_truth(const struct calls *c)
{
    struct told all[2 * TRIAL_CALLS_MAX];
    uint32_t count = kafka_told(c, all);

    return kafka_agrees(c, all, count) && kafka_goes_on(c, all, count)
               ? VERDICT_VALID
               : VERDICT_INVALID;
}

static void
test_kafka_by_definition(void)
{
    static const struct definition d = {"kafka", &engine_kafka, kafka_fill,
                                        kafka_truth};

    definition_run(&d, 20000);
}

int
main(void)
{
    RUN(test_pn_counter_by_definition);
    RUN(test_monotonic_by_definition);
    RUN(test_kafka_by_definition);
    return tap_done();
}
