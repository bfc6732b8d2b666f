/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The laws of harness/suites/ledger/verdict.h on random ledgers, plans and
 * known findings, and examples of the rules for rows and searches. A property
 * that fails prints the seed of its case.
 *
 *   ORDEAL_TRIALS=1000000 ORDEAL_SEED=7 build/test-verdict
 */
#include "config.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/rng.h"
#include "harness/suites/ledger/verdict.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define TRIALS_DEFAULT 10000
#define ROWS_MAX 4
#define SAMPLES_MAX 48
#define PARTS 3 /* files that a ledger is split into */

/* ---- what a case is made of; each is a bit, in the order of its table ---- */

enum {
    LOST = 1 << 0,
    UNEXPECTED = 1 << 1,
    STALE = 1 << 2,
    LOGGED = 1 << 3,
    CRASH = 1 << 4,
    OUTAGE = 1 << 5,
};
static const struct ledger_finding findings[] = {
    {.signature = "set-full: lost", .checker = "set-full"},
    {.signature = "set-full: unexpected", .checker = "set-full"},
    {.signature = "linearizable: register, stale read",
     .checker = "linearizable",
     .former = "linearizable: register"},
    {.signature = "fatal_log: panic", .checker = "fatal_log"},
    {.signature = "unexpected_exit: signal 6", .checker = "unexpected_exit"},
    {.signature = "availability", .checker = "availability"},
};

enum {
    FEW_OPERATIONS = 1 << 0,
    UNREAD = 1 << 1,
    UNFAULTED = 1 << 2,
    UNDECIDED = 1 << 3,
    UNMET = 1 << 4,
    NO_COMMAND = 1 << 5,
    INFRA = 1 << 6,
    DIRTY = 1 << 7,
    INTERNAL = 1 << 8,
    /* No bug of the system is a reason for these. */
    INEXCUSABLE = UNMET | NO_COMMAND | INFRA | DIRTY | INTERNAL,
};
static const struct report_reason reasons[] = {
    {STATUS_INSUFFICIENT, "", CAUSE_EVIDENCE, "operations"},
    {STATUS_INSUFFICIENT, "", CAUSE_EVIDENCE, "objects_swept"},
    {STATUS_INSUFFICIENT, "", CAUSE_FAULT, NULL},
    {STATUS_UNKNOWN, "", CAUSE_CHECKER, "linearizable"},
    {STATUS_INSUFFICIENT, "", CAUSE_EVIDENCE, "sometimes"},
    {STATUS_UNKNOWN, "", CAUSE_CHECKER, "test_command"},
    {STATUS_INFRA, "", CAUSE_FAULT, NULL},
    {STATUS_DIRTY, "", CAUSE_OTHER, NULL},
    {STATUS_INTERNAL, "", CAUSE_OTHER, NULL},
};

enum { KILL = 1 << 0, POWER_CUT = 1 << 1 };
static const char *const faults[] = {"kill", "power-cut"};

enum { LOST_BY_POWER_CUT = 1 << 0 };
static const struct {
    const char *yaml;
    unsigned covers, needs;
} entries[] = {
    {"signature: 'set-full: lost', faults: [power-cut]", LOST, POWER_CUT},
    {"signature: 'set-full: *'", LOST | UNEXPECTED, 0},
    {"signature: 'linearizable: register'", STALE, 0},
    {"signature: ['unexpected_exit: *', availability]", CRASH | OUTAGE, 0},
    {"signature: 'fatal_log: *', expires: 1970-01-01", 0, 0},
    {"signature: 'fatal_log: panic', faults: [kill, power-cut]", LOGGED,
     KILL | POWER_CUT},
};

struct sample {
    unsigned id;
    enum ledger_purpose purpose;
    enum ledger_state state;
    int64_t row, started_ns;
    unsigned findings, excused, reasons, faults;
    bool confirmed;
    unsigned subject;
    unsigned build[BUILD_INPUTS]; /* 0: not learned */
};

struct world {
    struct verdict_row rows[ROWS_MAX]; /* numbered from 1 */
    struct verdict_plan plan;          /* without its pointer to the rows */
    unsigned known;
    struct sample samples[SAMPLES_MAX];
    size_t count;
};

/* A verdict without pointers or padding, so that memcmp() compares two. */
struct outcome {
    uint64_t counts; /* a bit for each id */
    uint64_t status, search, other_builds, tested, faults_tested;
    struct {
        uint64_t trial; /* 1 + its id, or 0 */
        uint64_t status, open, other_build, infra, missed, interrupted;
    } rows[ROWS_MAX];
    uint64_t known_rows; /* a bit for each */
};

static char dir[] = "/tmp/ordeal-test-verdict-XXXXXX";
static struct known all_known;
static json_t *expectation; /* must: set-full; may: linearizable */
static struct arena arena;

/* ---- from a case to its verdict ---- */

static struct ledger_trial *
record_of(const struct sample *s)
{
    struct ledger_trial *t = arena_alloc(&arena, sizeof(*t));

    *t = (struct ledger_trial){.id = arena_printf(&arena, "%u", s->id),
                               .purpose = s->purpose,
                               .state = s->state,
                               .row = s->row,
                               .started_ns = s->started_ns};
    if (s->state == LEDGER_STARTED)
        return t;
    t->ended_ns = s->started_ns + 1;
    t->build.subject = s->subject == 0 ? "db" : "queue";
    for (size_t i = 0; i < BUILD_INPUTS; i++)
        if (s->build[i] != 0)
            t->build.parts[i] = arena_printf(&arena, "%u", s->build[i]);
    /* Records of older releases have no inputs. */
    if (s->id % 3 != 0 && s->build[BUILD_FILES] != 0)
        t->build.parts[BUILD_INPUTS] = arena_printf(
            &arena, "%u %u", s->build[BUILD_DEFINITION], s->build[BUILD_FILES]);
    t->findings = arena_alloc(&arena, sizeof(findings));
    t->reasons = arena_alloc(&arena, sizeof(reasons));
    t->faults = arena_alloc(&arena, ARRAY_LEN(faults) * sizeof(*t->faults));
    for (size_t i = 0; i < ARRAY_LEN(findings); i++) {
        if (((s->findings | s->excused) >> i & 1) == 0)
            continue;
        t->findings[t->finding_count] = findings[i];
        t->findings[t->finding_count++].excused = (s->findings >> i & 1) == 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(reasons); i++) {
        if ((s->reasons >> i & 1) == 0)
            continue;
        t->reasons[t->reason_count++] = reasons[i];
        t->status = run_status_worst(t->status, reasons[i].status);
    }
    for (size_t i = 0; i < ARRAY_LEN(faults); i++)
        if (s->faults >> i & 1)
            t->faults[t->fault_count++] = (struct ledger_fault){
                .kind = faults[i], .injected = 1, .confirmed = s->confirmed};
    t->status = s->findings != 0 ? STATUS_VIOLATION : t->status;
    return t;
}

static struct known
known_of(const struct world *w)
{
    struct known k = {.entries = arena_alloc(&arena, ARRAY_LEN(entries) *
                                                         sizeof(*k.entries))};

    for (size_t i = 0; i < ARRAY_LEN(entries); i++)
        if (w->known >> i & 1)
            k.entries[k.count++] = all_known.entries[i];
    return k;
}

static struct outcome
decide_ledger(const struct world *w, const struct ledger *l)
{
    struct verdict_plan plan = w->plan;
    struct known known = known_of(w);
    struct ledger_verdict v;
    struct outcome o;

    plan.rows = w->rows;
    verdict_decide(l, &plan, &known, &v);
    o = (struct outcome){.status = v.status,
                         .search = v.search,
                         .other_builds = v.other_build_count,
                         .tested = v.tested,
                         .faults_tested = v.faults_tested};
    for (size_t i = 0; i < l->count; i++)
        o.counts |= (uint64_t)v.counts[i]
                    << strtoul(l->trials[i]->id, NULL, 10);
    for (size_t i = 0; i < plan.row_count; i++) {
        const struct verdict_result *r = &v.rows[i];

        if (r->trial != NULL)
            o.rows[i].trial = 1 + strtoul(r->trial->id, NULL, 10);
        o.rows[i].status = r->status;
        o.rows[i].open = r->open;
        o.rows[i].other_build = r->other_build;
        o.rows[i].infra = r->infra_count;
        o.rows[i].missed = r->missed_count;
        o.rows[i].interrupted = r->interrupted_count;
        o.known_rows |= (uint64_t)r->known << i;
    }
    verdict_release(&v);
    arena_reset(&arena);
    return o;
}

static struct outcome
decide(const struct world *w)
{
    const struct ledger_trial *trials[SAMPLES_MAX];

    for (size_t i = 0; i < w->count; i++)
        trials[i] = record_of(&w->samples[i]);
    return decide_ledger(w,
                         &(struct ledger){.trials = trials, .count = w->count});
}

static struct verdict_trial
decide_trial(const struct world *w, const struct sample *s,
             const struct verdict_row *row)
{
    struct known known = known_of(w);
    struct verdict_trial came = verdict_of_trial(record_of(s), row, &known);

    arena_reset(&arena);
    return came;
}

static bool
same(struct outcome a, struct outcome b)
{
    return memcmp(&a, &b, sizeof(a)) == 0;
}

/* ---- making cases ---- */

static struct verdict_row *
add_row(struct world *w)
{
    struct verdict_row *row = &w->rows[w->plan.row_count++];

    *row = (struct verdict_row){.number = (int64_t)w->plan.row_count,
                                .blocking = true};
    return row;
}

/* Adds the newest trial. It passes, with a confirmed fault. */
static struct sample *
add(struct world *w, enum ledger_purpose purpose, int64_t row)
{
    CHECK(w->count < SAMPLES_MAX);
    w->samples[w->count] =
        (struct sample){.id = (unsigned)w->count,
                        .purpose = purpose,
                        .state = LEDGER_FINISHED,
                        .row = row,
                        .started_ns = 100 + (int64_t)w->count,
                        .faults = KILL,
                        .confirmed = true,
                        .build = {[BUILD_DEFINITION] = 1}};
    return &w->samples[w->count++];
}

static const struct verdict_row *
row_of(const struct world *w, const struct sample *s)
{
    return s->purpose == PURPOSE_ROW && s->row <= (int64_t)w->plan.row_count
               ? &w->rows[s->row - 1]
               : NULL;
}

static bool
expects(const struct world *w, const struct sample *s)
{
    return row_of(w, s) != NULL && row_of(w, s)->expectation != NULL;
}

static unsigned
draw_bits(struct rng *r, size_t count, double chance)
{
    unsigned bits = 0;

    for (size_t i = 0; i < count; i++)
        bits |= (unsigned)rng_chance(r, chance) << i;
    return bits;
}

static void
draw_sample(struct rng *r, struct world *w, struct sample *s, double trouble)
{
    s->started_ns = (int64_t)rng_below(r, 12); /* some start together */
    if (rng_chance(r, trouble))
        s->state = rng_chance(r, 0.3) ? LEDGER_STARTED : LEDGER_INTERRUPTED;
    if (s->state == LEDGER_STARTED)
        return;
    if (rng_chance(r, 2 * trouble))
        s->findings = draw_bits(r, ARRAY_LEN(findings), 0.2);
    if (rng_chance(r, 2 * trouble))
        s->reasons = draw_bits(r, ARRAY_LEN(reasons), 0.2);
    if (expects(w, s) && !rng_chance(r, trouble))
        s->findings |= LOST;
    s->excused = draw_bits(r, ARRAY_LEN(findings), 0.02) & ~s->findings;
    s->faults = draw_bits(r, ARRAY_LEN(faults), 0.5);
    s->confirmed = rng_chance(r, 0.7);
    s->subject = rng_chance(r, 0.2);
    for (size_t i = 0; i < BUILD_INPUTS; i++)
        if (i == BUILD_DEFINITION || rng_chance(r, 0.7))
            s->build[i] = 1 + rng_chance(r, trouble / 4);
}

/* Some cases have little trouble, so that they pass. */
static void
draw_world(struct rng *r, struct world *w)
{
    static const double troubles[] = {0.02, 0.1, 0.3};
    double trouble = troubles[rng_below(r, ARRAY_LEN(troubles))];

    *w = (struct world){.known = draw_bits(r, ARRAY_LEN(entries), 0.6)};
    w->plan.release = rng_chance(r, 0.2);
    w->plan.faults = rng_chance(r, 0.3);
    w->plan.unfinished = rng_chance(r, 0.05);
    for (uint64_t n = rng_below(r, ROWS_MAX + 1); n > 0; n--) {
        struct verdict_row *row = add_row(w);

        row->expectation = rng_chance(r, 0.3) ? expectation : NULL;
        row->canary = row->expectation != NULL && rng_chance(r, 0.6);
        row->faults = rng_chance(r, 0.5);
        row->blocking = rng_chance(r, 0.8);
        row->shortened = rng_chance(r, 0.1);
        row->skipped = rng_chance(r, 0.15);
        for (uint64_t k = rng_chance(r, 0.1) ? 0 : 1 + rng_below(r, 3); k > 0;
             k--)
            draw_sample(r, w, add(w, PURPOSE_ROW, row->number), trouble);
    }
    /* Among these are trials of a row that the plan no longer has. */
    for (uint64_t n = rng_chance(r, 0.4) ? 0 : rng_below(r, 6); n > 0; n--)
        draw_sample(r, w,
                    add(w, rng_below(r, PURPOSE_REPEAT + 1), ROWS_MAX + 1),
                    trouble);
}

static void
shuffle(struct rng *r, struct world *w)
{
    for (size_t i = w->count; i > 1; i--) {
        struct sample *other = &w->samples[rng_below(r, i)], kept = *other;

        *other = w->samples[i - 1];
        w->samples[i - 1] = kept;
    }
}

/* ---- running a property ---- */

static uint64_t seed;
static unsigned seen; /* a bit for each kind of case that a property met */

#define SEE(kind, condition) (seen |= (unsigned)((condition) != 0) << (kind))
#define HOLDS(condition) holds(condition, #condition, __LINE__)

static void
holds(bool ok, const char *text, int line)
{
    if (!ok)
        printf("# line %d, ORDEAL_SEED=%" PRIu64 ": %s\n", line, seed, text);
    CHECK(ok);
}

/* The property must SEE() each of its 'kinds' of case. A slow one runs only
 * once for every 'cost' trials. */
static void
for_all(void (*property)(struct rng *, struct world *), unsigned kinds,
        unsigned cost)
{
    uint64_t count = test_trials(TRIALS_DEFAULT);

    seen = 0;
    seed = test_seed();
    for (uint64_t i = 0; i < count; i += cost, seed++) {
        struct world w;
        struct rng r;

        rng_init(&r, seed);
        draw_world(&r, &w);
        property(&r, &w);
    }
    CHECK_INT(seen, (1u << kinds) - 1);
}

/* ---- law 1: violations ---- */

static unsigned
new_findings(const struct world *w, const struct sample *s)
{
    unsigned left = s->findings;

    for (size_t i = 0; i < ARRAY_LEN(entries); i++)
        if ((w->known >> i & 1) && (entries[i].needs & ~s->faults) == 0)
            left &= ~entries[i].covers;
    return left;
}

static void
violation_needs_a_new_finding_and_no_more(struct rng *r, struct world *w)
{
    struct outcome o = decide(w);
    const struct sample *s = NULL;
    size_t count = 0;

    for (size_t i = 0; i < w->count; i++) {
        const struct sample *one = &w->samples[i];
        unsigned counted = !expects(w, one)         ? ~0u
                           : row_of(w, one)->canary ? CRASH | LOGGED
                                                    : 0;

        if ((new_findings(w, one) & counted) == 0)
            continue;
        s = &w->samples[i];
        count++;
        if (row_of(w, s) != NULL)
            HOLDS(o.rows[s->row - 1].status == STATUS_VIOLATION &&
                  !o.rows[s->row - 1].open &&
                  (o.known_rows >> (s->row - 1) & 1) == 0);
        if (s->purpose == PURPOSE_SEARCH)
            HOLDS(o.search == STATUS_VIOLATION);
    }
    HOLDS((o.status == STATUS_VIOLATION) == (count > 0));
    SEE(0, o.status == STATUS_PASSED && o.known_rows != 0);
    if (count != 1)
        return;
    SEE(1, s->state == LEDGER_INTERRUPTED);
    SEE(2, s->state == LEDGER_FINISHED && (o.counts >> s->id & 1) == 0);
    SEE(3, s->reasons & INFRA);
    SEE(4, s->findings != new_findings(w, s));
    SEE(5, row_of(w, s) != NULL && !row_of(w, s)->blocking);
    SEE(6, s->purpose == PURPOSE_ROW && row_of(w, s) == NULL);
    SEE(7, s->purpose == PURPOSE_CALIBRATION);
    /* It is retried on a new build, and passes. */
    add(w, s->purpose, s->row)->build[BUILD_DEFINITION] = 3;
    HOLDS(decide(w).status == STATUS_VIOLATION);
}

static void
test_a_violation_is_never_undone(void)
{
    for_all(violation_needs_a_new_finding_and_no_more, 8, 1);
}

/* ---- law 2: known findings ---- */

static enum run_status
worst_of(unsigned bits)
{
    enum run_status worst = STATUS_PASSED;

    for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
        if ((bits >> i & 1) && reasons[i].status > worst)
            worst = reasons[i].status;
    return worst;
}

static void
known_excuses_only_what_it_prevented(struct rng *r, struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        const struct sample *s = &w->samples[i];
        enum run_status status = decide_trial(w, s, NULL).status;
        unsigned left = s->reasons;

        if (new_findings(w, s) != 0)
            continue;
        /* A crash costs operations. An outage also keeps faults and the final
         * reads from working, and without those a checker cannot decide. */
        if (s->findings & (CRASH | OUTAGE))
            left &= ~FEW_OPERATIONS;
        if (s->findings & OUTAGE)
            left &= INEXCUSABLE | (s->reasons & UNREAD ? 0 : UNDECIDED);
        HOLDS(status == worst_of(left));
        SEE(0, status == STATUS_PASSED && s->reasons != 0 &&
                   !(s->findings & OUTAGE));
        SEE(1, status == STATUS_PASSED && (s->reasons & UNDECIDED));
        SEE(2, (s->findings & OUTAGE) && left == UNDECIDED);
        SEE(3, (s->findings & OUTAGE) && (s->reasons & UNREAD) &&
                   left == NO_COMMAND);
        SEE(4, (s->findings & OUTAGE) && status == STATUS_INFRA);
        SEE(5, s->findings == CRASH && left == UNREAD);
    }
}

/* A known wrong response or log line is as if it had not happened. */
static void
harmless_known_findings_change_nothing(struct rng *r, struct world *w)
{
    struct outcome with = decide(w), without;
    bool removed = false;

    for (size_t i = 0; i < w->count; i++) {
        struct sample *s = &w->samples[i];
        unsigned kept = new_findings(w, s) | (s->findings & (CRASH | OUTAGE));

        if (expects(w, s))
            continue;
        removed |= kept != s->findings;
        s->findings = kept;
    }
    without = decide(w);
    with.known_rows = without.known_rows = 0;
    HOLDS(same(with, without));
    SEE(with.status, removed);
}

static void
test_a_known_finding_excuses_nothing_else(void)
{
    for_all(known_excuses_only_what_it_prevented, 6, 1);
    for_all(harmless_known_findings_change_nothing, STATUS_COUNT, 1);
}

/* ---- law 3: builds ---- */

static bool
builds_differ(const struct sample *a, const struct sample *b)
{
    bool differ = false;

    for (size_t i = 0; i < BUILD_INPUTS; i++)
        differ |=
            a->build[i] != 0 && b->build[i] != 0 && a->build[i] != b->build[i];
    return differ && a->subject == b->subject && a->state != LEDGER_STARTED &&
           b->state != LEDGER_STARTED;
}

static void
one_build_counts(struct rng *r, struct world *w)
{
    struct outcome o = decide(w);

    for (size_t i = 0; i < w->count; i++) {
        const struct sample *s = &w->samples[i];
        bool counts = o.counts >> i & 1, outdated = false;

        for (size_t k = 0; k < w->count; k++) {
            if (!builds_differ(s, &w->samples[k]))
                continue;
            HOLDS(!counts || (o.counts >> k & 1) == 0);
            outdated |= w->samples[k].started_ns >= s->started_ns;
        }
        HOLDS(counts ? s->state == LEDGER_FINISHED
                     : s->state != LEDGER_FINISHED || outdated);
        SEE(0, counts && outdated); /* its build came back */
    }
    for (size_t i = 0; i < w->plan.row_count; i++) {
        if (o.rows[i].status == STATUS_PASSED)
            HOLDS(o.counts >> (o.rows[i].trial - 1) & 1);
        SEE(1, o.rows[i].other_build && o.rows[i].trial == 0);
    }
}

static void
other_builds_add_nothing_to_a_pass(struct rng *r, struct world *w)
{
    struct outcome o = decide(w);
    struct world newest = *w;

    if (o.status != STATUS_PASSED)
        return;
    newest.count = 0;
    for (size_t i = 0; i < w->count; i++)
        if (o.counts >> i & 1)
            newest.samples[newest.count++] = w->samples[i];
    HOLDS(decide(&newest).status == STATUS_PASSED);
    SEE(0, o.other_builds > 0);
    /* Both systems are built anew, and nothing tests them. */
    for (unsigned subject = 0; subject < 2; subject++) {
        struct sample *s = add(w, PURPOSE_CALIBRATION, 0);

        s->subject = subject;
        s->build[BUILD_DEFINITION] = 3;
    }
    HOLDS(decide(w).status != STATUS_PASSED);
}

static void
test_two_builds_never_make_one_pass(void)
{
    for_all(one_build_counts, 2, 1);
    for_all(other_builds_add_nothing_to_a_pass, 1, 1);
}

/* ---- law 4: what was tested ---- */

static bool
is_canary(const struct world *w, const struct sample *s)
{
    return row_of(w, s) != NULL && row_of(w, s)->canary;
}

static void
a_pass_needs_results(struct rng *r, struct world *w)
{
    struct outcome o = decide(w);
    bool excusable = true;

    if (o.status != STATUS_PASSED)
        return;
    HOLDS(!w->plan.unfinished);
    for (size_t i = 0; i < w->plan.row_count; i++) {
        const struct verdict_row *row = &w->rows[i];

        if (row->blocking && (!row->skipped || w->plan.release))
            HOLDS(o.rows[i].trial != 0 && o.rows[i].status == STATUS_PASSED);
        HOLDS(!(row->blocking && row->shortened && w->plan.release));
        SEE(0, row->skipped && o.rows[i].trial == 0);
        excusable &= !row->blocking || row->skipped;
    }
    /* Now no trial that could test anything gets a verdict. */
    for (size_t i = 0; i < w->count; i++) {
        struct sample *s = &w->samples[i];

        if (s->purpose == PURPOSE_CALIBRATION)
            continue;
        s->findings = 0;
        s->reasons = INFRA;
    }
    HOLDS(decide(w).status != STATUS_PASSED);
    SEE(1, excusable && w->plan.row_count > 0);
    SEE(2, w->plan.row_count == 1 && w->rows[0].canary && !w->rows[0].blocking);
    w->count = 0;
    HOLDS(decide(w).status == STATUS_INSUFFICIENT);
}

static void
a_pass_needs_a_confirmed_fault(struct rng *r, struct world *w)
{
    bool asked = w->plan.faults;

    if (decide(w).status != STATUS_PASSED)
        return;
    for (size_t i = 0; i < w->plan.row_count; i++)
        asked |= w->rows[i].faults && !w->rows[i].canary;
    /* Only trials that say nothing about the system keep their faults. */
    for (size_t i = 0; i < w->count; i++) {
        struct sample *s = &w->samples[i];
        bool faulted = s->confirmed && s->faults != 0 && asked;

        if (is_canary(w, s))
            SEE(0, faulted);
        else if (s->purpose == PURPOSE_CALIBRATION)
            SEE(1, faulted);
        else if (s->state == LEDGER_INTERRUPTED)
            SEE(2, faulted);
        else if ((s->reasons & INEXCUSABLE) && !expects(w, s))
            SEE(3, faulted);
        else
            s->confirmed = false;
    }
    HOLDS(decide(w).status == (asked ? STATUS_INSUFFICIENT : STATUS_PASSED));
    SEE(4, !asked);
    SEE(5, asked && !w->plan.faults);
}

static void
test_nothing_tested_is_no_pass(void)
{
    for_all(a_pass_needs_results, 3, 1);
    for_all(a_pass_needs_a_confirmed_fault, 6, 1);
}

/* ---- the order of records ---- */

static void
order_does_not_matter(struct rng *r, struct world *w)
{
    struct outcome o = decide(w);

    shuffle(r, w);
    HOLDS(same(o, decide(w)));
    SEE(o.status, w->count > 3);
}

static void
test_order_does_not_matter(void)
{
    for_all(order_does_not_matter, STATUS_COUNT, 1);
}

/* Returns a record of the same trial that knows no more than 's'. */
static struct sample
draw_copy(struct rng *r, struct sample s)
{
    if (s.state == LEDGER_STARTED || rng_chance(r, 0.3))
        return s;
    if (s.findings != 0 && rng_chance(r, 0.5)) {
        /* Another process blamed the host for all that it saw. */
        s.excused = draw_bits(r, ARRAY_LEN(findings), 0.5);
        s.reasons = INFRA;
        s.state = LEDGER_FINISHED;
        SEE(0, true);
    } else {
        s.state = rng_below(r, s.state);
        s.excused = 0;
        SEE(1, s.state == LEDGER_INTERRUPTED && s.findings != 0);
    }
    s.findings = 0;
    return s;
}

static void
joining_does_not_matter(struct rng *r, struct world *w)
{
    struct outcome o = decide(w), joined;
    struct world records = *w;
    struct ledger l = {0};
    struct error err = {0};
    char paths[PARTS][64];

    for (size_t i = 0; i < w->count; i++)
        if (rng_chance(r, 0.7))
            records.samples[records.count++] = draw_copy(r, w->samples[i]);
    shuffle(r, &records);
    for (size_t part = 0; part < PARTS; part++) {
        FILE *file;

        snprintf(paths[part], sizeof(paths[part]), "%s/%zu", dir, part);
        remove(paths[part]);
        CHECK((file = fopen(paths[part], "we")) != NULL);
        for (size_t i = part; i < records.count; i += PARTS) {
            json_auto_t *json =
                ledger_trial_to_json(record_of(&records.samples[i]));

            json_object_set_new(json, "ordeal-ledger", json_integer(1));
            CHECK(json_dumpf(json, file, JSON_COMPACT) == 0);
            fputc('\n', file);
        }
        CHECK(fclose(file) == 0);
    }
    /* The first file is joined twice. */
    for (size_t i = 0; i <= PARTS; i++)
        CHECK_OK(ledger_join(&l, paths[i % PARTS], &err), &err);
    joined = decide_ledger(w, &l);
    HOLDS(l.count == w->count);
    ledger_release(&l);
    HOLDS(same(o, joined));
    SEE(2, o.status == STATUS_PASSED);
    SEE(3, o.status == STATUS_VIOLATION);
}

static void
test_joining_does_not_matter(void)
{
    for_all(joining_does_not_matter, 4, 25);
}

/* ---- examples ---- */

static void
check_first_row(const struct world *w, enum run_status whole,
                enum run_status row, bool open)
{
    struct outcome o = decide(w);

    CHECK_INT(o.status, whole);
    CHECK_INT(o.rows[0].status, row);
    CHECK_INT(o.rows[0].open, open);
}

static void
test_infra_is_retried_once(void)
{
    struct world w = {0};
    struct sample *retry;

    add_row(&w);
    check_first_row(&w, STATUS_INSUFFICIENT, STATUS_INSUFFICIENT, true);
    add(&w, PURPOSE_ROW, 1)->reasons = INFRA;
    check_first_row(&w, STATUS_INFRA, STATUS_INFRA, true);
    retry = add(&w, PURPOSE_ROW, 1);
    check_first_row(&w, STATUS_PASSED, STATUS_PASSED, false);
    retry->reasons = INFRA;
    check_first_row(&w, STATUS_INFRA, STATUS_INFRA, false);
    /* No other status is retried, and a later pass does not replace it. */
    retry->reasons = UNDECIDED;
    add(&w, PURPOSE_ROW, 1);
    check_first_row(&w, STATUS_UNKNOWN, STATUS_UNKNOWN, false);
}

static void
test_a_row_is_given_up(void)
{
    struct world w = {0};

    add_row(&w);
    while (w.count < VERDICT_INTERRUPTIONS_MAX) {
        check_first_row(&w, STATUS_INSUFFICIENT, STATUS_INSUFFICIENT, true);
        add(&w, PURPOSE_ROW, 1)->state = LEDGER_INTERRUPTED;
    }
    check_first_row(&w, STATUS_INFRA, STATUS_INFRA, false);
}

static void
test_a_canary_is_missed_twice(void)
{
    struct world w = {0};
    struct sample *retry;

    add_row(&w)->canary = true;
    w.rows[0].expectation = expectation;
    add(&w, PURPOSE_ROW, 1);
    check_first_row(&w, STATUS_INSUFFICIENT, STATUS_INSUFFICIENT, true);
    retry = add(&w, PURPOSE_ROW, 1);
    check_first_row(&w, STATUS_INSUFFICIENT, STATUS_INSUFFICIENT, false);
    retry->findings = LOST | CRASH;
    check_first_row(&w, STATUS_VIOLATION, STATUS_VIOLATION, false);
    retry->findings = LOST | OUTAGE;
    check_first_row(&w, STATUS_PASSED, STATUS_PASSED, false);
}

static void
test_a_planted_bug(void)
{
    static const struct {
        unsigned findings, excused, reasons;
        enum run_status status;
        enum verdict_expected expected;
        const char *checker;
    } cases[] = {
        {LOST, 0, 0, STATUS_PASSED, EXPECTED_FOUND, NULL},
        {LOST | STALE, CRASH, 0, STATUS_PASSED, EXPECTED_FOUND, NULL},
        {0, 0, 0, STATUS_INTERNAL, EXPECTED_MISSED, "set-full"},
        {STALE, LOST, 0, STATUS_INTERNAL, EXPECTED_MISSED, "set-full"},
        {0, 0, UNREAD, STATUS_INSUFFICIENT, EXPECTED_MISSED, "set-full"},
        {LOST | LOGGED, 0, 0, STATUS_INTERNAL, EXPECTED_FALSE_ALARM,
         "fatal_log"},
        {0, 0, INFRA, STATUS_INFRA, EXPECTED_NOTHING, NULL},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct world w = {.known = ~0u}; /* which must not hide the bug */
        struct sample *s = add(&w, PURPOSE_ROW, 1);
        struct verdict_trial came;

        add_row(&w)->expectation = expectation;
        s->findings = cases[i].findings;
        s->excused = cases[i].excused;
        s->reasons = cases[i].reasons;
        came = decide_trial(&w, s, &w.rows[0]);
        CHECK_INT(came.expected, cases[i].expected);
        CHECK_STR(came.checker ?: "none", cases[i].checker ?: "none");
        check_first_row(&w, cases[i].status, cases[i].status,
                        cases[i].status == STATUS_INFRA);
    }
}

static void
test_a_row_that_does_not_block(void)
{
    struct world w = {0};
    struct sample *s = add(&w, PURPOSE_ROW, 1);

    add_row(&w)->blocking = false;
    add(&w, PURPOSE_ROW, add_row(&w)->number);
    s->reasons = DIRTY;
    check_first_row(&w, STATUS_PASSED, STATUS_DIRTY, false);
    s->reasons = INTERNAL;
    check_first_row(&w, STATUS_INTERNAL, STATUS_INTERNAL, false);
    s->findings = LOST;
    check_first_row(&w, STATUS_VIOLATION, STATUS_VIOLATION, false);

    /* It may miss the violation that it expects, but raise no false alarm. */
    w.rows[0].expectation = expectation;
    s->reasons = s->findings = 0;
    check_first_row(&w, STATUS_PASSED, STATUS_INSUFFICIENT, false);
    s->findings = LOGGED;
    check_first_row(&w, STATUS_INTERNAL, STATUS_INTERNAL, false);
}

static void
test_shortened_and_skipped_rows(void)
{
    struct world w = {0};

    add_row(&w)->skipped = true;
    add_row(&w)->skipped = true;
    CHECK_INT(decide(&w).status, STATUS_INSUFFICIENT);
    add(&w, PURPOSE_ROW, 1);
    CHECK_INT(decide(&w).status, STATUS_PASSED);
    w.plan.release = true;
    CHECK_INT(decide(&w).status, STATUS_INSUFFICIENT);
    add(&w, PURPOSE_ROW, 2);
    CHECK_INT(decide(&w).status, STATUS_PASSED);
    w.rows[0].shortened = true;
    check_first_row(&w, STATUS_INSUFFICIENT, STATUS_PASSED, false);
    w.plan.release = false;
    CHECK_INT(decide(&w).status, STATUS_PASSED);
    /* A row that might have been skipped counts once it has run. */
    w.samples[1].reasons = UNDECIDED;
    CHECK_INT(decide(&w).status, STATUS_UNKNOWN);
}

static void
test_a_known_finding_needs_its_faults(void)
{
    struct world w = {.known = LOST_BY_POWER_CUT};
    struct sample *s = add(&w, PURPOSE_ROW, add_row(&w)->number);

    s->findings = LOST;
    check_first_row(&w, STATUS_VIOLATION, STATUS_VIOLATION, false);
    CHECK_INT(decide(&w).known_rows, 0);
    s->faults |= POWER_CUT;
    check_first_row(&w, STATUS_PASSED, STATUS_PASSED, false);
    CHECK_INT(decide(&w).known_rows, 1);
}

static void
test_a_search_needs_verdicts(void)
{
    struct world w = {0}, half = {0};

    for (size_t i = 0; i < VERDICT_VOID_STREAK_MAX + 5; i++)
        add(&w, PURPOSE_SEARCH, 0);
    for (size_t i = 0; i < VERDICT_VOID_STREAK_MAX; i++) {
        CHECK_INT(decide(&w).status, STATUS_PASSED);
        add(&w, PURPOSE_SEARCH, 0)->reasons = i < 5 ? INFRA : UNDECIDED;
    }
    CHECK_INT(decide(&w).status, STATUS_UNKNOWN);
    add(&w, PURPOSE_SEARCH, 0);
    CHECK_INT(decide(&w).status, STATUS_PASSED);
    add(&w, PURPOSE_SEARCH, 0)->reasons = INTERNAL;
    CHECK_INT(decide(&w).status, STATUS_INTERNAL);

    add(&half, PURPOSE_SEARCH, 0)->reasons = INFRA;
    add(&half, PURPOSE_SEARCH, 0);
    CHECK_INT(decide(&half).status, STATUS_INFRA);
}

static void
test_every_repeat_counts(void)
{
    struct world w = {0};
    struct sample *first = add(&w, PURPOSE_REPEAT, 0);

    add(&w, PURPOSE_REPEAT, 0);
    add(&w, PURPOSE_REPEAT, 0);
    CHECK_INT(decide(&w).status, STATUS_PASSED);
    first->build[BUILD_DEFINITION] = 2;
    CHECK_INT(decide(&w).status, STATUS_INSUFFICIENT);
    first->build[BUILD_DEFINITION] = 1;
    first->reasons = INFRA;
    CHECK_INT(decide(&w).status, STATUS_INFRA);
}

static int
load_known(struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" KNOWN_FILE, dir);
    const char *text = "";

    for (size_t i = 0; i < ARRAY_LEN(entries); i++)
        text =
            arena_printf(&arena, "%s- {%s, link: a}\n", text, entries[i].yaml);
    if (file_write_atomic(path, text, strlen(text), 0644, err) < 0)
        return -1;
    return known_load(&all_known, path, NULL, 86400 * NS_PER_S, err);
}

int
main(void)
{
    struct error err = {0};

    if (mkdtemp(dir) == NULL || load_known(&err) < 0) {
        printf("Bail out! %s: %s\n", dir, err.text);
        return 1;
    }
    expectation =
        json_pack("{s:[s], s:[s]}", "must", "set-full", "may", "linearizable");
    RUN(test_a_violation_is_never_undone);
    RUN(test_a_known_finding_excuses_nothing_else);
    RUN(test_two_builds_never_make_one_pass);
    RUN(test_nothing_tested_is_no_pass);
    RUN(test_order_does_not_matter);
    RUN(test_joining_does_not_matter);
    RUN(test_infra_is_retried_once);
    RUN(test_a_row_is_given_up);
    RUN(test_a_canary_is_missed_twice);
    RUN(test_a_planted_bug);
    RUN(test_a_row_that_does_not_block);
    RUN(test_shortened_and_skipped_rows);
    RUN(test_a_known_finding_needs_its_faults);
    RUN(test_a_search_needs_verdicts);
    RUN(test_every_repeat_counts);
    json_decref(expectation);
    known_release(&all_known);
    arena_release(&arena);
    dir_remove(dir, &err);
    return tap_done();
}
