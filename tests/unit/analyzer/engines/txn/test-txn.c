/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The engines of transactions: each anomaly by hand and the nearest histories
 * that lack it, random small histories against brute force, and other people's
 * histories with known verdicts.  Every core must be invalid by itself.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/engines/engine.h"
#include "analyzer/engines/txn/txn-case.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/rng.h"
#include "tests/lib/host.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"
#include "tests/lib/txn-builder.h"

#define MEMORY ((size_t)1 << 30)

static struct decision last;
static struct calls *history;

static void
judge(const struct calls *c, struct decision *ret)
{
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MAX,
                       .memory_bytes = MEMORY};

    engine_decide(c->model->exact[0], &p, &b, ret);
}

static bool
part_is_invalid(const struct problem *p)
{
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MAX,
                       .memory_bytes = MEMORY};
    struct decision d;

    engine_decide(p->calls->model->exact[0], p, &b, &d);
    bool invalid = d.verdict == VERDICT_INVALID;
    decision_release(&d);
    return invalid;
}

/* The core alone is invalid as well, and its edges join its calls. */
static bool
core_stands(const struct calls *c, const struct decision *d)
{
    struct problem p = {.calls = c,
                        .members = d->core,
                        .count = d->core_count,
                        .key = VALUE_ABSENT};
    bool invalid = part_is_invalid(&p);

    for (uint32_t i = 1; i < d->core_count; i++)
        invalid = invalid && d->core[i - 1] < d->core[i];
    for (uint32_t i = 0; i < d->edge_count; i++) {
        unsigned ends = 0;

        for (uint32_t j = 0; j < d->core_count; j++)
            ends += (d->core[j] == d->edges[i].from) +
                    (d->core[j] == d->edges[i].to);
        invalid = invalid && ends == 2 && d->edges[i].text != NULL;
    }
    return invalid;
}

/* Whatever is left out, what is left is not invalid. */
static bool
core_minimal(const struct calls *c, const struct decision *d)
{
    uint32_t *members = xcalloc(d->core_count, sizeof(*members));
    bool minimal = true;

    for (uint32_t i = 0; i < d->core_count && minimal; i++) {
        struct problem p = {.calls = c,
                            .members = members,
                            .count = d->core_count - 1,
                            .key = VALUE_ABSENT};

        memcpy(members, d->core, i * sizeof(*members));
        memcpy(members + i, d->core + i + 1,
               (d->core_count - i - 1) * sizeof(*members));
        minimal = !part_is_invalid(&p);
    }
    free(members);
    return minimal;
}

static void
forget(void)
{
    decision_release(&last);
    calls_free(history);
    history = NULL;
}

/* NULL: valid; else the anomaly's name, which the headline begins with. */
static bool
is(const char *model, const char *anomaly, const char *const *texts,
   size_t count)
{
    bool right;

    forget();
    history = txn_text_calls(model, texts, count);
    judge(history, &last);
    if (anomaly == NULL)
        right = last.verdict == VERDICT_VALID;
    else
        right = last.verdict == VERDICT_INVALID &&
                strncmp(last.headline, anomaly, strlen(anomaly)) == 0 &&
                last.headline[strlen(anomaly)] == ',' &&
                core_stands(history, &last) && core_minimal(history, &last);
    if (!right)
        printf("# %s: %s: %s%s\n", model, verdict_name(last.verdict),
               last.headline, last.reason);
    return right;
}

#define IS(model, anomaly, ...)                                                \
    do {                                                                       \
        static const char *const texts_[] = {__VA_ARGS__};                     \
        CHECK(is(model, anomaly, texts_, ARRAY_LEN(texts_)));                  \
    } while (0)

static void
test_empty(void)
{
    forget();
    history = txn_text_calls("list-append", NULL, 0);
    judge(history, &last);
    CHECK_INT(last.verdict, VERDICT_VALID);
    IS("list-append", NULL, "0 0-1");
    IS("list-append", NULL, "0 0-1 ax1", "1 2-3 rx[1]");
}

static void
test_levels(void)
{
    CHECK_STR(model_find("list-append:si")->name,
              "list-append:snapshot-isolation");
    CHECK_STR(model_find("list-append:read-committed")->name,
              "list-append:read-committed");
    CHECK(model_find("list-append:none") == NULL);
    CHECK(model_find("register:si") == NULL);
    CHECK(model_find(":si") == NULL);
    CHECK_INT(txn_level_of(model_find("list-append")),
              LEVEL_STRICT_SERIALIZABLE);
    for (unsigned i = 0; i < LEVEL_COUNT; i++) {
        enum txn_level level;
        const struct txn_level_info *info = txn_level_info((enum txn_level)i);

        CHECK(txn_level_parse(info->name, &level) && level == i);
        CHECK(txn_level_parse(info->alias, &level) && level == i);
    }
}

static void
test_duplicate_elements(void)
{
    IS("list-append:ru", "duplicate-elements", "0 0-1 ax1", "1 2-3 rx[1,1]");
    IS("list-append:ru", NULL, "0 0-1 ax1 ax2", "1 2-3 rx[1,2]");
}

static void
test_g0(void)
{
    /* x: T1 before T2; y: T2 before T1. */
    IS("list-append:ru", "G0", "0 0-3 ax1 ay1", "1 1-4 ax2 ay2",
       "2 5-6 rx[1,2] ry[2,1]");
    IS("list-append", "G0", "0 0-3 ax1 ay1", "1 1-4 ax2 ay2", "2 5-6 rx[1,2]",
       "2 7-8 ry[2,1]");
    IS("list-append", NULL, "0 0-3 ax1 ay1", "1 1-4 ax2 ay2",
       "2 5-6 rx[1,2] ry[1,2]");
    /* The one that is open may never have been, at the lowest level. */
    IS("list-append:ru", NULL, "0 0-3 ax1 ay1", "1 1-? ax2 ay2",
       "2 5-6 rx[1,2] ry[2,1]");
    IS("list-append:rc", "G0", "0 0-3 ax1 ay1", "1 1-? ax2 ay2",
       "2 5-6 rx[1,2] ry[2,1]");
}

/* T4 read all there was of x before it appended, T5 nothing of it: the core is
 * both of them, also where nobody knows who wrote what T4 read. */
static void
test_update_among_readers(void)
{
    IS("list-append:si", "G-single", "2 0-1 ax1", "0 2-? rx", "2 3-? ax2",
       "1 4-5 ay3 rx[1,2] ax4", "0 6-9 ry[] rx[] ax5", "1 7-8 ax6");
}

static void
test_aborted(void)
{
    IS("list-append:rc", "G1a", "0 0-1! ax1", "1 2-3 rx[1]");
    IS("list-append:ru", NULL, "0 0-1! ax1", "1 2-3 rx[1]");
    IS("list-append", NULL, "0 0-1! ax1", "1 2-3 rx[]");
    IS("list-append", NULL, "0 0-? ax1", "1 2-3 rx[1]");
    IS("list-append:rc", "dirty-update", "0 0-1! ax1", "1 2-3 ax2",
       "1 4-5 rx[1,2]");
    /* A value that was given again is the one that did not fail. */
    IS("list-append", NULL, "0 0-1! ax1", "0 2-3 ax1", "1 4-5 rx[1]");
}

static void
test_incompatible_order(void)
{
    IS("list-append:rc", "incompatible-order", "0 0-5 ax1", "1 1-6 ax2",
       "2 2-3 rx[1]", "3 4-7 rx[2]");
    IS("list-append:ru", NULL, "0 0-5 ax1", "1 1-6 ax2", "2 2-3 rx[1]",
       "3 4-7 rx[2]");
    IS("list-append", NULL, "0 0-5 ax1", "1 1-6 ax2", "2 2-3 rx[1]",
       "3 4-7 rx[1,2]");
    IS("list-append:rc", "G1a", "0 0-5! ax1", "1 1-6 ax2", "2 2-3 rx[1]",
       "3 4-7 rx[2]");
}

static void
test_intermediate(void)
{
    IS("list-append:rc", "G1b", "0 0-3 ax1 ax2", "1 1-2 rx[1]");
    IS("list-append:ru", NULL, "0 0-3 ax1 ax2", "1 1-2 rx[1]");
    IS("list-append", NULL, "0 0-3 ax1 rx[1] ax2", "1 1-2 rx[1,2]");
    IS("list-append", NULL, "0 0-3 ax1 ax2", "1 1-2 rx[]");
    /* Appends that were lost, or stand the other way round. */
    IS("list-append:rc", "G1b", "0 0-3 ax1 ax2", "1 1-2 rx[2]");
    IS("list-append", "G1b", "0 0-1 ax1 ax2", "1 2-3 ax3", "1 4-5 rx[2,1,3]");
    IS("list-append", "G0", "0 0-3 ax1 ax2", "1 0-3 ax3", "2 4-5 rx[1,3,2]");
    IS("list-append:ru", NULL, "0 0-3 ax1 ax2", "1 1-2 rx[2]");
}

static void
test_g1c(void)
{
    IS("list-append:rc", "G1c", "0 0-3 ax1 ry[1]", "1 1-2 ay1 rx[1]");
    IS("list-append:ru", NULL, "0 0-3 ax1 ry[1]", "1 1-2 ay1 rx[1]");
    IS("list-append", NULL, "0 0-3 ax1 ry[1]", "1 1-2 ay1 rx[]");
    /* By an overwrite and a read. */
    IS("list-append:rc", "G1c", "0 0-3 ax1 ry[1]", "1 1-2 ax2 ay1",
       "2 4-5 rx[1,2]");
}

static void
test_internal(void)
{
    IS("list-append:si", "internal", "0 0-1 ax1 rx[]");
    IS("list-append:rc", NULL, "0 0-1 ax1 rx[]");
    IS("list-append", "internal", "0 0-1 ax1", "1 2-3 rx[1] ax2 rx[1]");
    IS("list-append", "internal", "0 0-1 ax1", "1 0-3 rx[1] rx[]");
    IS("list-append", NULL, "0 0-1 ax1", "1 2-3 rx[1] ax2 rx[1,2] rx[1,2]");
    IS("list-append:rc", "future-read", "0 0-1 rx[1] ax1");
}

static void
test_lost_update(void)
{
    IS("list-append:si", "lost-update", "0 0-2 rx[] ax1", "1 1-3 rx[] ax2");
    IS("list-append:rr", "lost-update", "0 0-2 rx[] ax1", "1 1-3 rx[] ax2",
       "2 4-5 rx[2,1]");
    IS("list-append:rc", NULL, "0 0-2 rx[] ax1", "1 1-3 rx[] ax2");
    IS("list-append", NULL, "0 0-2 rx[] ax1", "1 1-3 rx[1] ax2");
    IS("list-append", NULL, "0 0-2 rx[]", "1 1-3 rx[] ax2");
    IS("list-append", NULL, "0 0-2 rx[] ax1", "1 1-3! rx[] ax2");
}

static void
test_g_single(void)
{
    /* Read skew: T2 sees T1's y but not its x. */
    IS("list-append:si", "G-single", "0 0-3 ax1 ay1", "1 1-2 rx[] ry[1]");
    IS("list-append:rr", "G-single", "0 0-3 ax1 ay1", "1 1-2 rx[] ry[1]");
    IS("list-append:rc", NULL, "0 0-3 ax1 ay1", "1 1-2 rx[] ry[1]");
    IS("list-append", NULL, "0 0-3 ax1 ay1", "1 1-2 rx[] ry[]");
    IS("list-append", NULL, "0 0-3 ax1 ay1", "1 1-2 rx[1] ry[1]");
}

/* An append that nobody read cannot stand between an update's read and its own.
 */
static void
test_update(void)
{
    IS("list-append:si", "G-single", "0 0-2 ax1 ry[]", "1 1-3 rx[] ax2 ay3");
    IS("list-append:rc", NULL, "0 0-2 ax1 ry[]", "1 1-3 rx[] ax2 ay3");
    IS("list-append:si", NULL, "0 0-2 ax1 ry[3]", "1 1-3 rx[] ax2 ay3");
}

static void
test_g_nonadjacent(void)
{
    /* Long fork: two readers see two writers in different orders. */
    IS("list-append:si", "G-nonadjacent", "0 0-4 ax1", "1 1-5 ay1",
       "2 2-6 rx[1] ry[]", "3 3-7 rx[] ry[1]");
    IS("list-append:rc", NULL, "0 0-4 ax1", "1 1-5 ay1", "2 2-6 rx[1] ry[]",
       "3 3-7 rx[] ry[1]");
    IS("list-append", NULL, "0 0-4 ax1", "1 1-5 ay1", "2 2-6 rx[1] ry[]",
       "3 3-7 rx[1] ry[1]");
}

static void
test_g2_item(void)
{
    /* Write skew: a snapshot allows it, an order does not. */
    IS("list-append:ser", "G2-item", "0 0-2 rx[] ay1", "1 1-3 ry[] ax1");
    IS("list-append:rr", "G2-item", "0 0-2 rx[] ay1", "1 1-3 ry[] ax1");
    IS("list-append:si", NULL, "0 0-2 rx[] ay1", "1 1-3 ry[] ax1");
    IS("list-append", NULL, "0 0-2 rx[] ay1", "1 1-3 ry[1] ax1");
    CHECK(last.core == NULL);
}

static void
test_orders(void)
{
    /* A stale read, by the same process and by another one. */
    IS("list-append", "G-single-process", "0 0-1 ax1", "0 2-3 rx[]");
    IS("list-append:session-ser", "G-single-process", "0 0-1 ax1",
       "0 2-3 rx[]");
    IS("list-append:session-si", "G-single-process", "0 0-1 ax1", "0 2-3 rx[]");
    IS("list-append:ser", NULL, "0 0-1 ax1", "0 2-3 rx[]");
    IS("list-append", "G-single-realtime", "0 0-1 ax1", "1 2-3 rx[]");
    IS("list-append:strong-si", "G-single-realtime", "0 0-1 ax1", "1 2-3 rx[]");
    IS("list-append:session-ser", NULL, "0 0-1 ax1", "1 2-3 rx[]");
    IS("list-append", NULL, "0 0-2 ax1", "1 1-3 rx[]");
    IS("list-append", NULL, "0 0-? ax1", "1 2-3 rx[]");
    IS("list-append", "G0-realtime", "0 0-1 ax1", "1 2-3 ax2", "2 4-5 rx[2,1]");
    IS("list-append", "G0-process", "0 0-1 ax1", "0 2-3 ax2", "2 4-5 rx[2,1]");
    IS("list-append", "G1c-realtime", "0 0-1 rx[1]", "1 2-3 ax1");
    IS("list-append", "G2-item-realtime", "0 0-5 rx[] ay1", "1 1-2 ax1",
       "2 3-4 ry[]", "3 6-7 rx[1] ry[1]");
    IS("list-append", NULL, "0 0-5 rx[] ay1", "1 1-3 ax1", "2 2-4 ry[]",
       "3 6-7 rx[1] ry[1]");
}

/* An open transaction that somebody saw did happen, all of it. */
static void
test_open_seen(void)
{
    IS("list-append:rc", "G1c", "0 0-? ax1 ay2", "1 1-2 ay1 rx[1]",
       "2 3-4 ry[2,1]", "2 5-6 rx[1]", "3 7-8 ry[2,1] rx[1]",
       "4 9-10 az1 rx[1]", "5 11-14 ax2 rw[1]", "6 12-13 aw1 rx[1,2]");
    IS("list-append:ser", "G-single", "0 0-? ax1 ay1", "1 2-3 rx[1] ry[]");
    IS("list-append", NULL, "0 0-? ax1 ay1", "1 2-3 rx[1] ry[1]");
    IS("list-append", NULL, "0 0-? ax1 ay1", "1 2-3 rx[] ry[]");
}

/* What nobody read comes behind what was read. */
static void
test_unread(void)
{
    IS("list-append:ser", "G2-item", "0 0-1 ax2 ay5", "1 0-3 ru[] rv[] ax0",
       "2 0-4 av1 au4 rx[]", "3 5-6 au8", "4 7-8 av7 ax10");
    IS("list-append", NULL, "0 0-1 ax1", "0 2-3 rx[1] ax2");
    IS("list-append", NULL, "0 0-1 ax1", "0 2-3 rx[1] ax2", "0 4-5 ax3");
    IS("list-append", "G-single-process", "0 0-1 ax1", "0 2-3 ax2",
       "0 4-5 rx[1]");
    IS("list-append", NULL, "0 0-1 ax1", "1 2-3 ax2", "2 4-5 ax3");
}

/* Values that no transaction wrote.  A part of a history may lack who did. */
static void
test_unwritten(void)
{
    static const char *const texts[][2] = {{"0 0-1 ax1", "0 2-3 rx[9,1]"},
                                           {"0 0-1 wx1", "0 2-3 rx9"}};

    for (unsigned i = 0; i < 2 * LEVEL_COUNT; i++) {
        char model[80];

        snprintf(model, sizeof(model), "%s:%s",
                 i % 2 == 0 ? "list-append" : "rw-register",
                 txn_level_info((enum txn_level)(i / 2))->name);
        forget();
        history = txn_text_calls(model, texts[i % 2], 2);
        judge(history, &last);
        CHECK_INT(last.verdict, VERDICT_INVALID);
        CHECK(strncmp(last.headline, "unwritten-read,", 15) == 0);
        CHECK_INT(last.core_count, 1);
    }
}

/* Several appended one value: a way to tell them apart explains all, or there
 * is none. */
static void
test_ambiguous(void)
{
    static const char *const lost[] = {"0 0-1 ax1", "1 2-3 ax1", "2 4-5 rx[1]"};
    static const char *const often[] = {"0 0-1 ax1", "1 2-3 ax1",
                                        "2 4-5 rx[1,1,1]"};

    IS("list-append", NULL, "0 0-1 ax1", "1 2-3 ax1", "2 4-5 rx[1,1]");
    IS("list-append", NULL, "0 0-4 ax1 ay1", "1 1-5 ax1", "2 2-3 rx[1] ry[]");
    IS("list-append:rc", NULL, "0 0-4 ax1", "1 1-5 ax1 ax2", "2 2-3 rx[1,2]");
    CHECK(!is("list-append", "", lost, ARRAY_LEN(lost)));
    CHECK(last.verdict == VERDICT_INVALID && last.core_count == 3);
    CHECK(!is("list-append", "", often, ARRAY_LEN(often)));
    CHECK(strstr(last.headline, "more often than it was appended") != NULL);
    IS("list-append:causal", NULL, "0 0-1 ax1", "1 2-3 ax1", "2 4-5 rx[1]");
    CHECK(!is("list-append:strong-cc", NULL, lost, ARRAY_LEN(lost)));
    CHECK_INT(last.verdict, VERDICT_INVALID);
    CHECK(!is("list-append:ru", NULL, lost, ARRAY_LEN(lost)));
    CHECK_INT(last.verdict, VERDICT_UNKNOWN);
    CHECK(strstr(last.reason, "twice") != NULL);
}

static void
test_words(void)
{
    IS("list-append", "G-single", "0 0-3 ax5 ay1", "1 1-2 rx[] ry[1]");
    CHECK(strstr(last.headline, "(strong-read-committed holds)"));
    CHECK(strstr(last.headline, "T1 (line 1) < T2 (line 2) because T2 observed "
                                "T1's append of 1 to key \"y\""));
    CHECK(strstr(last.headline, "T2 (line 2) < T1 (line 1) because T2 did not "
                                "observe T1's append of 5 to key \"x\""));
    CHECK_INT(last.core_count, 2);
    CHECK_INT(last.edge_count, 2);
    CHECK_INT(last.edges[0].kind, EDGE_OBSERVED);
    CHECK_INT(last.edges[1].kind, EDGE_ANTI);
}

/* Of many cycles the shortest. */
static void
test_shortest(void)
{
    IS("list-append:ser", "G0", "0 0-1 aa1 ac2", "0 2-3 aa2 ab1",
       "0 4-5 ab2 ac1", "0 6-7 ad1 ae2", "0 8-9 ad2 ae1 aa3",
       "0 10-11 ra[1,2,3] rb[1,2] rc[1,2] rd[1,2] re[1,2]");
    CHECK_INT(last.edge_count, 2);
}

/* A circle of many: each observes the next one's append. */
static void
test_long_cycle(void)
{
    enum { COUNT = 3000 };

    forget();
    history = calls_new_raw(model_find("list-append"));
    for (uint32_t i = 0; i < COUNT; i++) {
        uint32_t words[] = {TXN_APPEND, i, 1, TXN_READ, (i + 1) % COUNT, 1, 1};
        uint32_t call = calls_append(history, TXN_DONE, i, i, COUNT + i);

        history->list[call] = calls_list(history, words, ARRAY_LEN(words));
    }
    judge(history, &last);
    CHECK_INT(last.verdict, VERDICT_INVALID);
    CHECK(strncmp(last.headline, "G1c,", 4) == 0);
    CHECK(strstr(last.headline, "...") != NULL);
    CHECK_INT(last.core_count, COUNT);
    CHECK_INT(last.edge_count, DECISION_EDGES_MAX);
}

/* Whatever the cap, it is kept, and says unknown or what is true. */
static void
limited(const char *model, const char *const *texts, size_t count,
        enum verdict verdict)
{
    size_t unknown = 0, decided = 0;

    forget();
    history = txn_text_calls(model, texts, count);
    for (size_t cap = 0; cap < 80000; cap += 127) {
        struct problem p = {
            .calls = history, .count = history->count, .key = VALUE_ABSENT};
        struct budget b = {.clock = clock_monotonic(),
                           .deadline_ns = INT64_MAX,
                           .memory_bytes = cap};

        decision_release(&last);
        engine_decide(history->model->exact[0], &p, &b, &last);
        CHECK(b.peak_bytes <= cap);
        if (last.verdict == VERDICT_UNKNOWN) {
            CHECK(strstr(last.reason, "memory") != NULL);
            unknown++;
            continue;
        }
        CHECK_INT(last.verdict, verdict);
        decided++;
    }
    CHECK(unknown > 0 && decided > 0);
}

static void
test_limits(void)
{
    static const char *const lists[] = {"0 0-3 ax1 ay1", "1 1-2 rx[] ry[1]",
                                        "1 4-5 ax2"};
    static const char *const valid[] = {"0 0-3 ax1 ay1", "1 1-2 rx[] ry[]"};
    static const char *const registers[] = {"0 0-3 wx1 wy1", "1 1-2 rx_ ry1"};
    static const char *const orders[] = {"0 0-3 wx1 wy1", "1 1-2 rx_ ry_"};
    struct problem p;
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MIN,
                       .memory_bytes = MEMORY};

    limited("list-append", lists, ARRAY_LEN(lists), VERDICT_INVALID);
    limited("list-append", valid, ARRAY_LEN(valid), VERDICT_VALID);
    limited("rw-register", registers, ARRAY_LEN(registers), VERDICT_INVALID);
    limited("rw-register", orders, ARRAY_LEN(orders), VERDICT_VALID);
    p = (struct problem){
        .calls = history, .count = history->count, .key = VALUE_ABSENT};
    decision_release(&last);
    engine_decide(history->model->exact[0], &p, &b, &last);
    CHECK_INT(last.verdict, VERDICT_UNKNOWN);
    CHECK(strstr(last.reason, "time") != NULL);
}

/* ---- registers ---- */

static void
test_register_reads(void)
{
    IS("rw-register", NULL, "0 0-1 wx1", "1 2-3 rx1");
    IS("rw-register:rc", "G1a", "0 0-1! wx1", "1 2-3 rx1");
    IS("rw-register:ru", NULL, "0 0-1! wx1", "1 2-3 rx1");
    IS("rw-register", NULL, "0 0-? wx1", "1 2-3 rx1");
    IS("rw-register", NULL, "0 0-? wx1", "1 2-3 rx_");
    IS("rw-register:rc", "G1b", "0 0-3 wx1 wx2", "1 1-2 rx1");
    IS("rw-register", NULL, "0 0-3 wx1 wx2", "1 1-2 rx2");
    IS("rw-register:rc", "future-read", "0 0-1 rx1 wx1");
    IS("rw-register:si", "internal", "0 0-1 wx1 rx_");
    IS("rw-register:rc", NULL, "0 0-1 wx1 rx_");
    IS("rw-register", "internal", "0 0-1 wx1", "1 0-3 rx1 rx_");
    IS("rw-register", NULL, "0 0-1 wx1", "1 0-3 rx1 wx2 rx2");
}

static void
test_register_cycles(void)
{
    IS("rw-register:rc", "G1c", "0 0-3 wx1 ry1", "1 1-2 wy1 rx1");
    IS("rw-register:ru", NULL, "0 0-3 wx1 ry1", "1 1-2 wy1 rx1");
    IS("rw-register:si", "lost-update", "0 0-2 rx_ wx1", "1 1-3 rx_ wx2");
    IS("rw-register:rr", "lost-update", "2 0-1 wx9", "0 2-4 rx9 wx1",
       "1 3-5 rx9 wx2");
    IS("rw-register:rc", NULL, "0 0-2 rx_ wx1", "1 1-3 rx_ wx2");
    IS("rw-register", NULL, "0 0-2 rx_ wx1", "1 1-3 rx1 wx2");
    IS("rw-register:si", "G-single", "0 0-3 wx1 wy1", "1 1-2 rx_ ry1");
    IS("rw-register:si", "G-single", "2 0-1 wx9", "0 2-5 rx9 wx1 wy1",
       "1 3-4 rx9 ry1");
    IS("rw-register:rc", NULL, "0 0-3 wx1 wy1", "1 1-2 rx_ ry1");
    IS("rw-register", NULL, "0 0-3 wx1 wy1", "1 1-2 rx1 ry1");
    IS("rw-register:si", "G-nonadjacent", "0 0-4 wx1", "1 1-5 wy1",
       "2 2-6 rx1 ry_", "3 3-7 rx_ ry1");
    IS("rw-register:ser", "G2-item", "0 0-2 rx_ wy1", "1 1-3 ry_ wx1");
    IS("rw-register:si", NULL, "0 0-2 rx_ wy1", "1 1-3 ry_ wx1");
    IS("rw-register:ser", "G-single", "0 0-? wx1 wy1", "1 2-3 rx1 ry_");
}

/* Each level allows what the next one excludes. */
static void
test_ladder(void)
{
    IS("rw-register:ra", "fractured-read", "0 0-3 wx1 wy1", "1 1-2 rx_ ry1");
    IS("rw-register:rc", NULL, "0 0-3 wx1 wy1", "1 1-2 rx_ ry1");
    IS("rw-register:causal", "causality-violation", "0 0-1 wx1",
       "1 2-3 rx1 wy1", "2 4-5 ry1 rx_");
    IS("rw-register:ra", NULL, "0 0-1 wx1", "1 2-3 rx1 wy1", "2 4-5 ry1 rx_");
    IS("rw-register:prefix", "G-nonadjacent", "0 0-4 wx1", "1 1-5 wy1",
       "2 2-6 rx1 ry_", "3 3-7 rx_ ry1");
    IS("rw-register:causal", NULL, "0 0-4 wx1", "1 1-5 wy1", "2 2-6 rx1 ry_",
       "3 3-7 rx_ ry1");
    IS("rw-register:si", "lost-update", "0 0-2 rx_ wx1", "1 1-3 rx_ wx2");
    IS("rw-register:prefix", NULL, "0 0-2 rx_ wx1", "1 1-3 rx_ wx2");
    IS("rw-register:ser", "G2-item", "0 0-2 rx_ wy1", "1 1-3 ry_ wx1");
    IS("rw-register:si", NULL, "0 0-2 rx_ wy1", "1 1-3 ry_ wx1");
    IS("rw-register:session-ra", "fractured-read-process", "0 0-1 wx1",
       "0 2-3 rx_");
    IS("rw-register:strong-ra", "fractured-read-realtime", "0 0-1 wx1",
       "1 2-3 rx_");
    IS("rw-register:session-ra", NULL, "0 0-1 wx1", "1 2-3 rx_");
}

/* What a session left open is not seen with what it ran later, nor the other
 * way round. */
static void
test_open_in_session(void)
{
    IS("list-append:session-cc", NULL, "0 1-4 ax1 ay2 ay3", "1 0-2 ay4 rx[1]",
       "1 3-? az5", "0 5-8 rz[5] ry[2,3,4] rx[1]", "1 6-7 ax6 ry[2,3,4]",
       "1 9-10 rz[5] ry[2,3,4]");
    IS("list-append:session-cc", "causality-violation-process", "0 0-1 ax1",
       "1 2-3 az5", "1 4-5 ay1", "0 6-7 ry[1] rz[]");
}

/* Each read of a transaction at read committed stands for itself. */
static void
test_committed_reads(void)
{
    IS("rw-register:rc", NULL, "2 0-4 rx_ wx3", "1 1-2 rx_ rx3",
       "1 7-8 wx3 wx1");
    IS("list-append:rc", "future-read", "0 0-1 rx[1] rx[] ax1");
    IS("list-append:rc", "G1b", "0 0-1 ax1 ax2 rx[2]");
    IS("list-append:rc", NULL, "0 0-1 ax1 ax2 rx[1]");
    IS("list-append:rc", NULL, "1 0-1 ax1", "0 2-3 rx[1] rx[] ax2");
}

/* Blind writes: no order of starts and commits gives the last read, though no
 * cycle follows from the reads alone. */
static void
test_blind_writes(void)
{
    IS("rw-register:si", "G-single", "0 0-3 rx1", "1 1-4 wy4 wy5", "2 2-5 wx2",
       "0 6-9 wx1 wy1", "1 7-10 wy6", "2 8-11 wy7 wx3 rx3",
       "0 12-14 wy2 wy3 rx1", "2 13-15 ry3 rx3");
    CHECK(strstr(last.headline, "(prefix holds)") != NULL);
    IS("rw-register:prefix", NULL, "0 0-3 rx1", "1 1-4 wy4 wy5", "2 2-5 wx2",
       "0 6-9 wx1 wy1", "1 7-10 wy6", "2 8-11 wy7 wx3 rx3",
       "0 12-14 wy2 wy3 rx1", "2 13-15 ry3 rx3");
}

static void
test_register_orders(void)
{
    IS("rw-register", "G-single-process", "0 0-1 wx1", "0 2-3 rx_");
    IS("rw-register", "G-single-realtime", "0 0-1 wx1", "1 2-3 rx_");
    IS("rw-register:session-ser", NULL, "0 0-1 wx1", "1 2-3 rx_");
    IS("rw-register", "G1c-realtime", "0 0-1 rx1", "1 2-3 wx1");
    IS("rw-register", NULL, "0 0-2 wx1", "1 1-3 rx_");
    IS("rw-register:si", "G-single", "0 0-2 wx1 ry_", "1 1-3 rx_ wx2 wy3");
}

/* No cycle follows, but no order explains it. */
static void
test_register_no_order(void)
{
    IS("rw-register", "G-single-process", "0 0-1 wx1", "0 2-3 wx2",
       "0 4-5 rx1");
    IS("rw-register", "G-single-realtime", "0 0-1 wx1", "1 2-3 wx2",
       "2 4-5 rx1");
    IS("rw-register:strong-si", "G-single-realtime", "0 0-1 wx1", "1 2-3 wx2",
       "2 4-5 rx1");
    IS("rw-register:session-ser", "G-single-process", "0 0-1 wx1", "0 2-3 wx2",
       "0 4-5 rx1");
    IS("rw-register:ser", NULL, "0 0-1 wx1", "0 2-3 wx2", "0 4-5 rx1");
    IS("rw-register", NULL, "0 0-1 wx1", "0 2-3 wx2", "0 4-5 rx2");
}

/* Several wrote the value that was read: one of them explains it, or none. */
static void
test_register_repeated(void)
{
    IS("rw-register", NULL, "0 0-1 wx1", "1 2-3 wx1", "2 4-5 rx1");
    IS("rw-register", NULL, "0 0-1 wx1", "1 2-3 wx_", "2 4-5 rx_");
    IS("rw-register", NULL, "0 0-1 wx1", "1 2-3 wx2", "0 4-5 wx1", "2 6-7 rx1");
    IS("rw-register", NULL, "0 0-3 wx1", "1 2-? wx1 wy2", "2 4-5 rx1 ry_");
    CHECK(!is("rw-register", NULL,
              (const char *const[]){"0 0-1 wx1", "1 2-3 wx1", "0 4-5 wx2",
                                    "2 6-7 rx1"},
              4) &&
          last.verdict == VERDICT_INVALID && core_stands(history, &last));
    CHECK(strstr(last.headline, "G-single-realtime,") != NULL);
    CHECK(
        !is("rw-register", NULL,
            (const char *const[]){"0 0-1 wx1 wa1", "1 2-9 ry1 wx1", "0 3-4 wx2",
                                  "2 5-6 rx1", "0 7-8 wy1", "2 10-11 wx1"},
            6) &&
        last.verdict == VERDICT_INVALID && core_stands(history, &last));
    /* The second may have written what was read, but for its own read. */
    CHECK(last.core_count == 4 && last.core[0] == 1 && last.core[3] == 4);
    CHECK(!is("rw-register:si", NULL,
              (const char *const[]){"0 0-9 wx1 wy1", "1 1-8 wx1 wy1",
                                    "2 2-7 rx1 ry_"},
              3) &&
          last.verdict == VERDICT_INVALID && core_stands(history, &last));
}

/* The second write of x = 1 lies between the first and its reader in every
 * order, and the reader must not have seen it. */
static void
test_register_earlier_writer(void)
{
    static const char *const texts[] = {"0 0-9 wx1 wa1",
                                        "1 1-10 ra1 wx1 wy1 wz1",
                                        "2 2-11 rx1 ry_ wz2", "3 3-12 ry1 rz2"};

    CHECK(is("rw-register:read-atomic", NULL, texts, 4));
    CHECK_INT(last.source_count, 1);
    CHECK_INT(last.sources[0].writer, 0);
    CHECK(truth_allows(history, txn_level_of(history->model)));
    CHECK(is("rw-register:causal", NULL, texts, 4));
}

/* ---- random histories ---- */

#define RANDOM_TXNS 6
#define RANDOM_WORDS 80
#define RANDOM_WRONG_MAX 5 /* at a level: then go on with the next */

struct random_txn {
    uint32_t words[RANDOM_WORDS], count, process, invoke, complete;
    bool failed, open, ran;
};

struct random_history {
    struct rng rng;
    bool lists, repeated;
    struct truth_state now, old;
    struct random_txn txns[RANDOM_TXNS];
    uint32_t count, keys, next_value;
};

static void
random_op(struct random_history *h, struct random_txn *t,
          struct truth_state *view)
{
    uint32_t key = (uint32_t)rng_below(&h->rng, h->keys);
    uint32_t *w = &t->words[t->count], n;

    w[1] = key;
    if (rng_chance(&h->rng, 0.5)) {
        w[0] = h->lists ? TXN_APPEND : TXN_WRITE;
        w[2] = ++h->next_value;
        if (h->repeated)
            w[2] = (uint32_t)rng_below(&h->rng, 3) + 1;
        t->count += 3;
        n = h->lists ? view->keys[key].count : 0;
        view->keys[key].values[n] = w[2];
        view->keys[key].count = n + 1;
        n = h->lists ? h->now.keys[key].count : 0;
        if (t->failed && !rng_chance(&h->rng, 0.05))
            return;
        h->now.keys[key].values[n] = w[2];
        h->now.keys[key].count = n + 1;
        return;
    }
    w[0] = TXN_READ;
    n = view->keys[key].count;
    if (t->failed || t->open) {
        w[2] = VALUE_ABSENT;
        t->count += 3;
        return;
    }
    if (n > 0 && h->lists && rng_chance(&h->rng, 0.05))
        n--;
    w[2] = n == 0 ? VALUE_NIL : n;
    memcpy(&w[3], view->keys[key].values, n * sizeof(*w));
    t->count += 3 + n;
}

/* Of the micro-operation that begins here. */
static uint32_t
random_words(const uint32_t *w)
{
    bool elements =
        w[0] == TXN_READ && w[2] != VALUE_NIL && w[2] != VALUE_ABSENT;

    return 3 + (elements ? w[2] : 0);
}

/* Runs against what is there, or against something older. */
static void
random_run(struct random_history *h, struct random_txn *t)
{
    uint32_t ops = 1 + (uint32_t)rng_below(&h->rng, 3);
    struct truth_state view = rng_chance(&h->rng, 0.2) ? h->old : h->now;

    if (rng_chance(&h->rng, 0.3))
        h->old = h->now;
    t->ran = true;
    for (uint32_t i = 0; i < ops; i++) {
        if (rng_chance(&h->rng, 0.05))
            view = h->now;
        random_op(h, t, &view);
    }
}

/* Makes a read show what the key held at some time, or of a register what any
 * transaction wrote; returns its elements. */
static uint32_t
random_other(struct random_history *h, uint32_t *w)
{
    uint32_t key = w[1], n = 0, values[RANDOM_TXNS * 3 + 1];

    if (h->lists) {
        n = (uint32_t)rng_below(&h->rng, h->now.keys[key].count + 1);
        memcpy(&w[3], h->now.keys[key].values, n * sizeof(*w));
        if (n > 0 && rng_chance(&h->rng, 0.3)) {
            uint32_t gone = (uint32_t)rng_below(&h->rng, n--);

            memmove(&w[3 + gone], &w[4 + gone], (n - gone) * sizeof(*w));
        }
    }
    for (uint32_t i = 0; i < h->count && !h->lists; i++)
        for (uint32_t at = 0; at < h->txns[i].count;) {
            const uint32_t *other = &h->txns[i].words[at];

            if (other[0] == TXN_WRITE && other[1] == key)
                values[n++] = other[2];
            at += random_words(other);
        }
    if (!h->lists && n > 0) {
        w[3] = values[rng_below(&h->rng, n)];
        n = 1;
    }
    w[2] = n == 0 ? VALUE_NIL : n;
    return n;
}

/* Changes what a transaction read: it may see what came later, or was taken
 * back, or was not final. */
static void
random_forge(struct random_history *h)
{
    struct random_txn *t = &h->txns[rng_below(&h->rng, h->count)];
    struct random_txn forged = *t; /* random_other looks at the old one */
    uint32_t count = 0;

    for (uint32_t at = 0; at < t->count; at += random_words(&t->words[at])) {
        const uint32_t *from = &t->words[at];
        uint32_t *to = &forged.words[count];

        memcpy(to, from, random_words(from) * sizeof(*to));
        if (from[0] == TXN_READ && from[2] != VALUE_ABSENT &&
            rng_chance(&h->rng, 0.5))
            random_other(h, to);
        count += random_words(to);
    }
    forged.count = count;
    *t = forged;
}

static struct calls *
random_calls(struct random_history *h, const char *model)
{
    uint32_t running[3] = {0}, rank = 0, done = 0;
    uint32_t total = 2 + (uint32_t)rng_below(&h->rng, RANDOM_TXNS - 1);
    struct calls *c = calls_new_raw(model_find(model));

    h->keys = 1 + (uint32_t)rng_below(&h->rng, 3);
    while (done < total) {
        uint32_t p = (uint32_t)rng_below(&h->rng, 3);
        struct random_txn *t;

        if (running[p] == 0) {
            if (h->count == total)
                continue;
            t = &h->txns[h->count++];
            running[p] = h->count;
            t->process = p;
            t->invoke = rank++;
            t->failed = rng_chance(&h->rng, 0.08);
            t->open = !t->failed && rng_chance(&h->rng, 0.1);
            if (rng_chance(&h->rng, 0.5))
                random_run(h, t);
            continue;
        }
        t = &h->txns[running[p] - 1];
        if (!t->ran)
            random_run(h, t);
        t->complete = t->open ? CALL_OPEN : rank++;
        running[p] = 0;
        done++;
    }
    if (rng_chance(&h->rng, 0.25))
        random_forge(h);
    for (uint32_t i = 0; i < total; i++) {
        struct random_txn *t = &h->txns[i];
        uint32_t call = calls_append(c, t->failed ? TXN_FAILED : TXN_DONE,
                                     t->process, t->invoke, t->complete);

        c->list[call] = calls_list(c, t->words, t->count);
        c->line[call] = i + 1;
    }
    return c;
}

static void
random_print(const struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        struct buf b;

        buf_init(&b, 4096);
        model_describe(c, i, &b);
        printf("# T%u p%u %u-%d %s\n", i + 1, c->process[i], c->invoke[i],
               (int)c->complete[i], buf_text(&b));
        buf_release(&b);
    }
    printf("# %s: %s %s\n", c->model->name, last.headline, last.reason);
}

/* The engine that tries all orders says the same as the truth, and confirms
 * every core unless strangers are in it. */
static bool
orders_agree(const struct calls *c, const struct decision *d, bool allowed)
{
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    struct problem core = {.calls = c,
                           .members = d->core,
                           .count = d->core_count,
                           .key = VALUE_ABSENT};
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MAX,
                       .memory_bytes = MEMORY};
    struct decision all, again = {.verdict = VERDICT_INVALID};

    engine_decide(&engine_txn_orders, &p, &b, &all);
    if (d->verdict == VERDICT_INVALID)
        engine_decide(&engine_txn_orders, &core, &b, &again);
    bool right = all.verdict == (allowed ? VERDICT_VALID : VERDICT_INVALID) &&
                 again.verdict != VERDICT_VALID;
    decision_release(&all);
    decision_release(&again);
    return right;
}

/* Of a history without an order the replay, which proves each VALID, accepts
 * neither that of the invocations nor some near it. */
static bool
replay_refuses(const struct calls *c, struct rng *rng)
{
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    struct budget b = {.clock = clock_monotonic(), .deadline_ns = INT64_MAX};
    enum txn_level level = txn_level_of(c->model);
    CLEANUP_FREE uint32_t *order = xcalloc(2 * c->count, sizeof(*order));
    uint32_t count = 0, wrong;

    for (uint32_t i = 0; i < c->count; i++)
        for (int n = 1 + txn_level_has_snapshots(level); n > 0; n--)
            if (c->function[i] != TXN_FAILED)
                order[count++] = i;
    for (int tries = 0; tries < 8; tries++) {
        uint32_t *x = &order[rng_below(rng, count)],
                 *y = &order[rng_below(rng, count)], call = *x;
        struct source_of_read any = {*x, *y};
        struct decision d = {.order = order,
                             .order_count = count,
                             .sources = &any,
                             .source_count = c->model->name[0] == 'r'};

        if (txn_replay(&p, level, &d, &b, &wrong))
            return false;
        *x = *y;
        *y = call;
    }
    return true;
}

/* Whether a call outside of 'part' wrote a value that 'reader' read. */
static bool
lacks_writer(const struct calls *c, uint32_t part, uint32_t reader)
{
    struct txn_op read, op;

    for (uint32_t at = 0; txn_next(c, reader, &at, &read);) {
        uint32_t value = read.count == 0 ? VALUE_NIL : read.elements[0];

        for (uint32_t i = 0; read.kind == TXN_READ && i < c->count; i++)
            for (uint32_t k = 0; !(part >> i & 1) && txn_next(c, i, &k, &op);)
                if (op.key == read.key && op.value == value)
                    return true;
    }
    return false;
}

/* Of registers whose values repeat: whatever is left out, with all that may
 * have read from it, what is left is not invalid. */
static bool
core_minimal_by_groups(const struct calls *c, const struct decision *d)
{
    uint32_t members[32], core = 0;
    bool minimal = true;

    for (uint32_t i = 0; i < d->core_count; i++)
        core |= 1u << d->core[i];
    for (uint32_t gone = 0; gone < d->core_count && minimal; gone++) {
        uint32_t part = core & ~(1u << d->core[gone]);
        struct problem p = {c, members, 0, VALUE_ABSENT};

        for (uint32_t round = 0; round < c->count; round++)
            for (uint32_t i = 0; i < c->count; i++)
                if (lacks_writer(c, part, i))
                    part &= ~(1u << i);
        for (uint32_t i = 0; i < c->count; i++)
            if (part >> i & 1)
                members[p.count++] = i;
        minimal = !part_is_invalid(&p);
    }
    return minimal;
}

/* A core proves something only if no part of a valid history is invalid. */
static bool
part_is_innocent(const struct calls *c, struct rng *rng)
{
    uint32_t members[32];
    struct problem p = {c, members, 0, VALUE_ABSENT};

    for (uint32_t i = 0; i < c->count; i++)
        if (rng_chance(rng, 0.7))
            members[p.count++] = i;
    return !part_is_invalid(&p);
}

/* Whether the headline names the strongest of the weaker levels that hold. */
static bool
names_what_holds(const struct calls *c, const struct decision *d)
{
    const struct txn_level_info *asked = txn_level_info(txn_level_of(c->model));
    char alone[80], second[80];

    for (unsigned base = asked->base; base-- > BASE_READ_COMMITTED;) {
        enum txn_level level = txn_level_with(base, asked->order);

        if (level == LEVEL_COUNT || !truth_allows(c, level))
            continue;
        snprintf(alone, sizeof(alone), "(%s holds",
                 txn_level_info(level)->name);
        snprintf(second, sizeof(second), " and %s hold",
                 txn_level_info(level)->name);
        return strstr(d->headline, alone) || strstr(d->headline, second);
    }
    return true;
}

/* What is invalid has no order, and what is not has one. */
static bool
random_agrees(uint64_t seed, const char *model, bool repeated,
              unsigned verdicts[3])
{
    struct random_history h = {.lists = model[0] == 'l', .repeated = repeated};
    enum txn_base base = txn_level_info(txn_level_of(model_find(model)))->base;
    bool allowed, right;

    rng_init(&h.rng, seed);
    forget();
    history = random_calls(&h, model);
    judge(history, &last);
    verdicts[last.verdict]++;
    allowed = truth_allows(history, txn_level_of(history->model));
    right =
        last.verdict == VERDICT_INVALID
            ? !allowed && core_stands(history, &last) &&
                  /* Appends of one value stay in a core together. */
                  (repeated ? h.lists || core_minimal_by_groups(history, &last)
                            : core_minimal(history, &last))
            : allowed && last.verdict == VERDICT_VALID;
    if (!repeated)
        right = right && (allowed ? part_is_innocent(history, &h.rng)
                                  : names_what_holds(history, &last));
    if (base >= BASE_PREFIX)
        right = right && orders_agree(history, &last, allowed);
    right = right && (allowed || replay_refuses(history, &h.rng));
    if (!right) {
        printf("# seed %llu: truth: %s\n", (unsigned long long)seed,
               allowed ? "allowed" : "not allowed");
        random_print(history);
    }
    return right;
}

static unsigned
random_count(void)
{
    return (unsigned)test_trials(2000);
}

/* Returns how many were judged wrongly: a few of them are enough. */
static unsigned
random_level(const char *model, bool repeated)
{
    unsigned verdicts[3] = {0}, count = random_count(), wrong = 0;
    uint64_t first = test_seed();

    for (uint64_t seed = first; seed < first + count; seed++) {
        wrong += !random_agrees(seed, model, repeated, verdicts);
        if (wrong == RANDOM_WRONG_MAX)
            return wrong;
    }
    printf("# %s: %u valid, %u unknown, %u invalid of %u\n", model,
           verdicts[VERDICT_VALID], verdicts[VERDICT_UNKNOWN],
           verdicts[VERDICT_INVALID], count);
    /* Both happen often enough to mean something. */
    if (count >= 10000) {
        CHECK(verdicts[VERDICT_VALID] > count / 4);
        CHECK(verdicts[VERDICT_INVALID] > count / 100);
    }
    return wrong;
}

/* At every level that has an order. */
static void
random_levels(const char *model, bool repeated)
{
    char name[80];
    unsigned wrong = 0;

    for (unsigned i = 0; i < LEVEL_COUNT; i++) {
        const struct txn_level_info *level = txn_level_info((enum txn_level)i);

        if (level->base == BASE_READ_UNCOMMITTED)
            continue;
        snprintf(name, sizeof(name), "%s:%s", model, level->name);
        wrong += random_level(name, repeated);
    }
    CHECK_INT(wrong, 0);
}

static void
test_random_lists(void)
{
    random_levels("list-append", false);
}

static void
test_random_registers(void)
{
    random_levels("rw-register", false);
}

/* Refuted before the search chose anything: the core is not empty. */
static void
test_core_without_choices(void)
{
    unsigned verdicts[3] = {0};

    CHECK(random_agrees(4832, "rw-register:strong-snapshot-isolation", true,
                        verdicts));
    CHECK(random_agrees(1146, "list-append:repeatable-read", true, verdicts));
}

/* At prefix consistency an overwrite does not say that the other had begun. */
static void
test_core_at_prefix(void)
{
    unsigned verdicts[3] = {0};

    CHECK(random_agrees(301106, "list-append:strong-session-prefix", false,
                        verdicts));
    CHECK_INT(verdicts[VERDICT_INVALID], 1);
}

/* The value that was read is written twice more, and only then overwritten. */
static void
test_overwrite_behind_repeats(void)
{
    unsigned verdicts[3] = {0};

    CHECK(random_agrees(1798745930, "rw-register:strict-serializable", true,
                        verdicts));
    CHECK(random_agrees(1798745930, "rw-register:strong-snapshot-isolation",
                        true, verdicts));
    CHECK_INT(verdicts[VERDICT_INVALID], 2);
}

/* Few values, each written by several. */
static void
test_random_repeated(void)
{
    random_levels("rw-register", true);
    random_levels("list-append", true);
}

/* ---- correct histories of some length ---- */

#define STORE_TXNS 60
#define STORE_CLIENTS 8
#define STORE_KEYS 3
#define STORE_VALUES (STORE_TXNS * 3)

struct store_state {
    uint32_t count[STORE_KEYS], values[STORE_KEYS][STORE_VALUES];
};

/* A database: snapshots, first committer wins; or, if 'serial', whole
 * transactions at one moment. */
struct store {
    struct rng rng;
    bool lists, serial;
    struct store_state now;
    uint32_t commits, written[STORE_KEYS], next_value;
    uint32_t txns, values; /* how many; values 0: all differ */
    struct store_client {
        uint32_t call; /* plus one; 0: idle */
        bool begun, ended, failed;
        uint32_t begin;
        struct store_state view;
        bool wrote[STORE_KEYS];
    } clients[STORE_CLIENTS];
    struct calls *calls;
    uint32_t rank;
};

static void
store_begin(struct store *s, struct store_client *c)
{
    uint32_t words[3 * (STORE_VALUES + 3)], count = 0;
    uint32_t ops = 1 + (uint32_t)rng_below(&s->rng, 3);

    c->begun = true;
    c->begin = s->commits;
    c->view = s->now;
    memset(c->wrote, 0, sizeof(c->wrote));
    for (uint32_t i = 0; i < ops; i++) {
        uint32_t key = (uint32_t)rng_below(&s->rng, STORE_KEYS);
        uint32_t *n = &c->view.count[key], *values = c->view.values[key];

        words[count + 1] = key;
        if (rng_chance(&s->rng, 0.5)) {
            words[count] = s->lists ? TXN_APPEND : TXN_WRITE;
            words[count + 2] = s->values == 0
                                   ? ++s->next_value
                                   : (uint32_t)rng_below(&s->rng, s->values);
            values[s->lists ? *n : 0] = words[count + 2];
            *n = s->lists ? *n + 1 : 1;
            c->wrote[key] = true;
            count += 3;
            continue;
        }
        words[count] = TXN_READ;
        words[count + 2] = *n == 0 ? VALUE_NIL : *n;
        memcpy(words + count + 3, values, *n * sizeof(*words));
        count += 3 + *n;
    }
    s->calls->list[c->call - 1] = calls_list(s->calls, words, count);
}

static void
store_commit(struct store *s, struct store_client *c)
{
    c->ended = true;
    for (uint32_t k = 0; k < STORE_KEYS; k++)
        c->failed = c->failed || (c->wrote[k] && s->written[k] > c->begin);
    if (c->failed)
        return;
    s->commits++;
    for (uint32_t k = 0; k < STORE_KEYS; k++) {
        if (!c->wrote[k])
            continue;
        s->written[k] = s->commits;
        s->now.count[k] = c->view.count[k];
        memcpy(s->now.values[k], c->view.values[k], sizeof(s->now.values[k]));
    }
}

/* What is open does not tell what it read. */
static void
store_open(struct store *s, uint32_t call)
{
    uint32_t words[16], count = 0;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(s->calls, call, &at, &op);) {
        words[count++] = op.kind;
        words[count++] = op.key;
        words[count++] = op.kind == TXN_READ ? VALUE_ABSENT : op.value;
    }
    s->calls->list[call] = calls_list(s->calls, words, count);
}

static void
store_answer(struct store *s, struct store_client *c)
{
    uint32_t call = c->call - 1;

    if (rng_chance(&s->rng, s->values == 0 ? 0.1 : 0.005)) {
        store_open(s, call);
    } else {
        s->calls->complete[call] = s->rank++;
        if (c->failed) {
            store_open(s, call);
            s->calls->function[call] = TXN_FAILED;
        }
    }
    c->call = 0;
}

static void
store_step(struct store *s)
{
    uint32_t process = (uint32_t)rng_below(&s->rng, STORE_CLIENTS);
    struct store_client *c = &s->clients[process];

    if (c->call == 0) {
        if (s->calls->count == s->txns)
            return;
        c->call =
            1 + calls_append(s->calls, TXN_DONE, process, s->rank++, CALL_OPEN);
        s->calls->line[c->call - 1] = c->call;
        c->begun = c->ended = false;
        c->failed = rng_chance(&s->rng, 0.05);
    } else if (!c->begun) {
        store_begin(s, c);
        if (s->serial)
            store_commit(s, c);
    } else if (!c->ended) {
        store_commit(s, c);
    } else {
        store_answer(s, c);
    }
}

static struct calls *
store_calls(uint64_t seed, const char *model, uint32_t txns, uint32_t values)
{
    struct store *s = xcalloc(1, sizeof(*s));
    struct calls *c = calls_new_raw(model_find(model));
    enum txn_level level = txn_level_of(c->model);

    rng_init(&s->rng, seed);
    s->lists = model[0] == 'l';
    s->serial = txn_level_info(level)->base == BASE_SERIAL;
    s->calls = c;
    s->txns = txns;
    s->values = values;
    for (uint32_t i = 0; i < 8 * txns; i++)
        store_step(s);
    c->rank_count = s->rank;
    free(s);
    return c;
}

static void
correct_level(const char *model)
{
    uint64_t first = test_seed();
    unsigned count = random_count() / 40;

    for (uint64_t seed = first; seed < first + count; seed++) {
        forget();
        history = store_calls(seed, model, STORE_TXNS, 0);
        judge(history, &last);
        if (last.verdict != VERDICT_VALID) {
            printf("# seed %llu\n", (unsigned long long)seed);
            random_print(history);
        }
        CHECK_INT(last.verdict, VERDICT_VALID);
    }
}

static void
test_random_correct(void)
{
    char name[80];

    for (unsigned i = 0; i < LEVEL_COUNT; i++) {
        const char *level = txn_level_info((enum txn_level)i)->name;

        snprintf(name, sizeof(name), "list-append:%s", level);
        correct_level(name);
        snprintf(name, sizeof(name), "rw-register:%s", level);
        correct_level(name);
    }
}

/* Returns the steps that it took. */
static uint64_t
judge_within(const struct calls *c, uint64_t steps, struct decision *ret)
{
    struct problem p = {.calls = c, .count = c->count, .key = VALUE_ABSENT};
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MAX,
                       .memory_bytes = 64 << 20,
                       .steps_max = steps};

    engine_decide(c->model->exact[0], &p, &b, ret);
    return b.steps;
}

/* Five values in thousands of writes: each level is decided, and an invalid
 * history does not take all that it is given. */
static void
test_few_values(void)
{
    const uint64_t steps = 100000000;
    unsigned wrong = 0;
    char name[80];

    for (unsigned i = 0; i < LEVEL_COUNT; i++) {
        snprintf(name, sizeof(name), "rw-register:%s",
                 txn_level_info((enum txn_level)i)->name);
        forget();
        history = store_calls(i, name, 2000, 5);
        printf("# %s: %llu steps\n", name,
               (unsigned long long)judge_within(history, steps, &last));
        wrong += last.verdict != VERDICT_VALID;
    }
    CHECK_INT(wrong, 0);
    forget();
    history = store_calls(1, "rw-register:si", 2000, 5);
    history->model = model_find("rw-register:strict");
    CHECK(judge_within(history, steps, &last) < steps);
    CHECK(last.verdict == VERDICT_INVALID && last.core_count < 20);
}

#define LAG_KEYS 50
#define LAG_PAST 8

/* One writer after the other, on few of many keys; readers of several keys ask
 * replicas that lag behind. */
static struct calls *
lagging_calls(uint64_t seed)
{
    struct calls *c = calls_new_raw(model_find("rw-register:serializable"));
    uint32_t past[LAG_PAST][LAG_KEYS] = {{0}}, commits = 0, value = 0;
    struct rng rng;

    rng_init(&rng, seed);
    for (uint32_t i = 0; i < 1000; i++) {
        uint32_t words[4 * 6], count = 0, call;
        bool reads = rng_chance(&rng, 0.5);
        uint32_t *now = past[commits % LAG_PAST];
        const uint32_t *view = past[rng_below(&rng, LAG_PAST)];

        if (!reads) {
            now = memcpy(past[++commits % LAG_PAST], now, sizeof(past[0]));
        }
        for (uint32_t k = 0; k < (reads ? 6 : 3); k++) {
            uint32_t key = (uint32_t)rng_below(&rng, LAG_KEYS);

            words[count++] = reads ? TXN_READ : TXN_WRITE;
            words[count++] = key;
            if (reads && view[key] == 0) {
                words[count++] = VALUE_NIL;
                continue;
            }
            if (reads) {
                words[count++] = 1;
            }
            words[count++] = reads ? view[key] : (now[key] = ++value);
        }
        call = calls_append(c, TXN_DONE, 0, 2 * i, 2 * i + 1);
        c->list[call] = calls_list(c, words, count);
        c->line[call] = i + 1;
    }
    c->rank_count = 2000;
    return c;
}

static void
test_lagging_readers(void)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        forget();
        history = lagging_calls(seed);
        judge(history, &last);
        CHECK_INT(last.verdict, VERDICT_VALID);
    }
}

#define UNTIMED_TXNS 25000
#define UNTIMED_KEYS 1000
#define UNTIMED_SESSIONS 1000

/* A serial execution of blind writes and reads, listed session by session. */
static struct calls *
untimed_calls(const char *model, uint64_t seed)
{
    static struct {
        uint32_t session, count, words[4 * 4];
    } txns[UNTIMED_TXNS];
    struct calls *c = calls_new_raw(model_find(model));
    uint32_t now[UNTIMED_KEYS] = {0}, value = 0;
    struct rng rng;

    rng_init(&rng, seed);
    for (uint32_t i = 0; i < UNTIMED_TXNS; i++) {
        uint32_t *at = txns[i].words;

        for (uint32_t k = 0; k < 4; k++) {
            uint32_t key = 4 * (uint32_t)rng_below(&rng, UNTIMED_KEYS / 4) + k;
            bool reads = rng_chance(&rng, 0.5);

            *at++ = reads ? TXN_READ : TXN_WRITE;
            *at++ = key;
            if (reads && now[key] != 0)
                *at++ = 1;
            *at++ = reads ? now[key] ?: VALUE_NIL : (now[key] = ++value);
        }
        txns[i].count = (uint32_t)(at - txns[i].words);
        txns[i].session = (uint32_t)rng_below(&rng, UNTIMED_SESSIONS);
    }
    for (uint32_t session = 0; session < UNTIMED_SESSIONS; session++) {
        for (uint32_t i = 0; i < UNTIMED_TXNS; i++) {
            uint32_t call, rank = 2 * c->count;

            if (txns[i].session != session)
                continue;
            call = calls_append(c, TXN_DONE, session, rank, rank + 1);
            c->list[call] = calls_list(c, txns[i].words, txns[i].count);
            c->line[call] = call + 1;
        }
    }
    c->rank_count = 2 * UNTIMED_TXNS;
    return c;
}

static void
test_many_sessions(void)
{
    forget();
    history = untimed_calls("rw-register:strong-session-serializable", 1);
    printf("# %llu steps\n",
           (unsigned long long)judge_within(history, 150000000, &last));
    CHECK_INT(last.verdict, VERDICT_VALID);
}

/* ---- other people's histories ---- */

/* Elle's own, and what its authors say of them. */
static const struct corpus_file {
    const char *path, *model;
    enum verdict verdict;
    const char *anomaly;
} corpus_files[] = {
    {"elle-cli/elle/list-append-gh-30.edn", "list-append", VERDICT_INVALID,
     "G2-item"},
    {"elle-cli/elle/list-append-gh-30.edn", "list-append:serializable",
     VERDICT_INVALID, "G2-item"},
    {"elle-cli/elle/paper-example.edn", "list-append:strict-serializable",
     VERDICT_INVALID, "G-single"},
    {"elle/si-without-g-single.edn", "list-append", VERDICT_INVALID, "G2-item"},
    {"elle/si-without-g-single.edn", "list-append:snapshot-isolation",
     VERDICT_VALID, NULL},
    {"elle/si-without-g-single.edn", "list-append:repeatable-read",
     VERDICT_INVALID, "G2-item"},
    {"elle-cli/elle/rw-register.edn", "rw-register", VERDICT_VALID, NULL},
    {"elle-cli/elle/rw-register.json", "rw-register", VERDICT_VALID, NULL},
};

/* The folder of the corpora. */
static void
corpus_root(char path[1024])
{
    const char *shared = getenv("ORDEAL_SHARED");
    const char *source = getenv("ORDEAL_SRCDIR");

    if (shared != NULL)
        snprintf(path, 1024, "%s/corpora", shared);
    else
        snprintf(path, 1024, "%s/../shared/corpora",
                 source == NULL ? "." : source);
}

static bool
corpus_read(const char *path, const char *model, struct error *err)
{
    struct calls_options options = {.model = model_find(model)};
    const struct format_ops *format;
    struct record_file file = {0};

    forget();
    history = calls_new(&options, err);
    return history != NULL &&
           format_read(path, NULL, &format, &file, calls_add, history, err) ==
               0 &&
           calls_finish(history, err) == 0;
}

static void
test_corpora(void)
{
    char root[1024], path[2048];
    struct error err;

    corpus_root(root);
    for (size_t i = 0; i < ARRAY_LEN(corpus_files); i++) {
        const struct corpus_file *f = &corpus_files[i];

        snprintf(path, sizeof(path), "%s/%s", root, f->path);
        CHECK(corpus_read(path, f->model, &err));
        judge(history, &last);
        CHECK_INT(last.verdict, f->verdict);
        if (f->anomaly == NULL)
            continue;
        CHECK(strncmp(last.headline, f->anomaly, strlen(f->anomaly)) == 0);
        CHECK(core_stands(history, &last));
    }
}

int
main(void)
{
    RUN(test_empty);
    RUN(test_levels);
    RUN(test_duplicate_elements);
    RUN(test_g0);
    RUN(test_update_among_readers);
    RUN(test_aborted);
    RUN(test_incompatible_order);
    RUN(test_intermediate);
    RUN(test_g1c);
    RUN(test_internal);
    RUN(test_lost_update);
    RUN(test_g_single);
    RUN(test_update);
    RUN(test_g_nonadjacent);
    RUN(test_g2_item);
    RUN(test_orders);
    RUN(test_open_seen);
    RUN(test_unread);
    RUN(test_unwritten);
    RUN(test_ambiguous);
    RUN(test_words);
    RUN(test_shortest);
    RUN(test_long_cycle);
    RUN(test_limits);
    RUN(test_register_reads);
    RUN(test_register_cycles);
    RUN(test_ladder);
    RUN(test_open_in_session);
    RUN(test_committed_reads);
    RUN(test_blind_writes);
    RUN(test_register_orders);
    RUN(test_register_no_order);
    RUN(test_register_repeated);
    RUN(test_register_earlier_writer);
    RUN(test_random_lists);
    RUN(test_random_registers);
    RUN(test_core_without_choices);
    RUN(test_core_at_prefix);
    RUN(test_overwrite_behind_repeats);
    RUN(test_random_repeated);
    RUN(test_random_correct);
    RUN(test_few_values);
    RUN(test_lagging_readers);
    RUN(test_many_sessions);
    RUN_IF("corpora", test_corpora);
    forget();
    return tap_done();
}
