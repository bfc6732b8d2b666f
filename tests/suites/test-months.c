/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Seeded months of nightly release gates, with the real states and the real
 * rule for retests. Bugs show in 5 to 100 % of runs. They are accepted, fixed
 * and reverted, and branches have bugs and fixes of their own. Gates are killed
 * or fill their disk. Some months squash or rebase a branch, rename the system,
 * or have shallow clones. ORDEAL_TRIALS is the number of months.
 */
#include "config.h"

#include <limits.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/rng.h"
#include "harness/suites/findings/retest.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define DAYS 30
#define LANES 4
/* Of 2.5 min each: a quarter of 2.5 hours in four lanes. */
#define RETESTS_FIRST 60
#define RETESTS_ALL 80
/* What a release's rows leave of its budget. */
#define RETESTS_SPARE 80
#define SAMPLE_RUNS 8
#define RUNS_MAX 1000

enum bug { BUG_MAIN, BUG_BRANCH, BUG_COUNT };
static const char *const signatures[BUG_COUNT] = {"a: main", "b: branch"};

/* What hides the ancestry of a finding. */
enum twist { PLAIN, SQUASH, REBASE, RENAME, SHALLOW, TWIST_COUNT };

struct commit {
    char id[NIGHT_COMMIT_LEN + 1];
    int depth;
    bool has[BUG_COUNT], failed;
};

struct month {
    struct rng rng;
    double rate;
    enum twist twist;
    bool only_lineage; /* no strays and no samples, for comparison */
    const char *system;
    int commit_count;
    bool seen[BUG_COUNT]; /* since it was last brought in */
    struct nights nights;
    struct known known;
    struct strings branches;
    struct night *now;
    struct lives lives;
    unsigned runs_left; /* until the gate is killed */
    bool fills_disk;    /* the gate ends at its first failure */
    int64_t operations; /* of each run that add_runs() adds */
    bool starved;
    unsigned main_retests; /* since the fix of that bug */
};

struct totals {
    unsigned found, closed_unfixed, fixed, released_failed, returns,
        hidden_returns;
    /* Days on which the build had a bug that some gate had seen. */
    unsigned unfixed[TWIST_COUNT], released_unfixed[TWIST_COUNT];
    unsigned clean, clean_blocked; /* verdicts after a week without any bug */
    /* From a fix until it is shown. */
    unsigned by_nights[DAYS + 1], by_runs[RUNS_MAX + 1];
};

static struct commit
month_commit(struct month *m, struct commit parent)
{
    snprintf(parent.id, sizeof(parent.id), "%012x",
             (unsigned)++m->commit_count);
    parent.depth++;
    parent.failed = false;
    return parent;
}

/* Returns the own life of the bug, or NULL. */
static const struct life *
month_life(const struct month *m, enum bug bug)
{
    FOR_EACH (life, m->lives)
        if (!life->stray && strings_have(&life->signatures, signatures[bug]))
            return life;
    return NULL;
}

static void
month_decide(struct month *m)
{
    lives_release(&m->lives);
    lives_decide(m->now, &m->nights, &m->known, &m->lives);
}

static void
month_run(struct month *m, struct commit *c, enum bug bug,
          enum ledger_purpose purpose, const char *source)
{
    bool fails = c->has[bug] && rng_chance(&m->rng, m->rate);
    struct ledger_finding f = {.signature = signatures[bug],
                               .checker = signatures[bug]};
    const struct ledger_trial t = {
        .id = "trial",
        .purpose = purpose,
        .state = LEDGER_FINISHED,
        .source = source,
        .stored = purpose == PURPOSE_ROW ? NULL : f.signature,
        .window_ns = 120 * NS_PER_S,
        .build.parts[BUILD_INPUTS] = c->id,
        .findings = &f,
        .finding_count = fails};
    CLEANUP(strings_release) struct strings shown = {0};
    struct night_runs *r;

    if (m->runs_left == 0 || m->runs_left-- == 1 ||
        (!fails && (purpose == PURPOSE_ROW || purpose == PURPOSE_REGRESSION)))
        return;
    if (fails)
        strings_add(&shown, f.signature);
    c->failed |= fails;
    m->seen[bug] |= fails;
    m->main_retests += bug == BUG_MAIN && source == NULL;
    if (fails && m->fills_disk)
        m->runs_left = 0;
    r = night_add_run(m->now, m->system, &t, &shown, false);
    if (r != NULL)
        string_set(&r->scenario, f.signature);
}

/* Starts a lane's worth of the life's retests. Returns their number. */
static unsigned
month_retest_life(struct month *m, struct commit *c, const struct life *life,
                  struct counts *started, unsigned left)
{
    struct retest_counts counts = {
        .started = (unsigned)counts_get(started, life->name)};

    for (; counts.running < MIN(left, LANES) &&
           retest_is_due(&m->lives, life, life->scenarios, counts, true);
         counts.started++, counts.running++)
        month_run(
            m, c,
            strings_have(&life->signatures, signatures[BUG_MAIN]) ? BUG_MAIN
                                                                  : BUG_BRANCH,
            life->state == TRACKED_FIXED ? PURPOSE_REGRESSION : PURPOSE_RETEST,
            life->stray ? NIGHT_RECHECK : NULL);
    counts_add(started, life->name, counts.running);
    return counts.running;
}

/* Returns how many of 'left' retests it has not used. */
static unsigned
month_retest(struct month *m, struct commit *c, struct counts *started,
             unsigned left, bool beyond_share)
{
    unsigned before;

    do {
        before = left;
        month_decide(m);
        FOR_EACH (life, m->lives)
            if (!beyond_share || retest_exceeds_share(life))
                left -= month_retest_life(m, c, life, started, left);
    } while (left < before);
    return left;
}

static void
month_begin_night(struct month *m, const struct commit *c, enum night_kind kind)
{
    struct night *n = m->now = xcalloc(1, sizeof(*n));

    *n = (struct night){.directory = xstrdup(c->id),
                        .kind = kind,
                        .suite = xstrdup("nightly"),
                        .commit = xstrdup(c->id),
                        .depth = m->twist == SHALLOW ? 0 : c->depth,
                        .started_s = (int64_t)m->nights.count};
    strings_add(&n->systems, m->system);
    if (m->twist != SHALLOW)
        strings_add_all(&n->unmerged, &m->branches);
    night_note_entries(n, &m->known);
    night_add_build(n, &(struct build){.parts[BUILD_INPUTS] = c->id});
    LIST_ADD(m->nights, n);
    m->runs_left = UINT_MAX;
    m->fills_disk = false;
}

static void
month_gate(struct month *m, struct commit *c, bool release)
{
    CLEANUP(counts_release) struct counts started = {0};
    unsigned left;

    month_begin_night(m, c, NIGHT_GATE);
    m->now->release = release && !m->only_lineage;
    if (rng_chance(&m->rng, 0.1))
        m->runs_left = (unsigned)rng_below(&m->rng, 10);
    m->fills_disk = rng_chance(&m->rng, 0.05);
    left = month_retest(m, c, &started, RETESTS_FIRST, false);
    for (enum bug bug = 0; bug < BUG_COUNT; bug++)
        month_run(m, c, bug, PURPOSE_ROW, NULL);
    month_retest(m, c, &started, left + RETESTS_ALL - RETESTS_FIRST, false);
    if (release && !m->only_lineage)
        month_retest(m, c, &started, RETESTS_SPARE, true);
}

/* A developer repeats or bisects the scenario before the fix. */
static void
month_sample(struct month *m, struct commit *c)
{
    month_begin_night(m, c, NIGHT_SAMPLE);
    for (int i = 0; i < SAMPLE_RUNS && !m->only_lineage; i++)
        month_run(m, c, BUG_MAIN, PURPOSE_REPEAT, NULL);
}

/* It has the fix and a bug of its own. A squash or a rebase brings that bug to
 * the head, and only a rebase is recognised. */
static void
month_branch(struct month *m, struct commit *head)
{
    struct commit branch = month_commit(m, *head);
    unsigned retests = m->main_retests;
    bool lands =
        (m->twist == SQUASH || m->twist == REBASE) && rng_chance(&m->rng, 0.3);

    branch.has[BUG_MAIN] &= lands;
    branch.has[BUG_BRANCH] = true;
    month_gate(m, &branch, false);
    m->main_retests = retests;
    if (!lands || m->twist == SQUASH || !branch.failed)
        strings_add(&m->branches, branch.id);
    if (lands)
        *head = month_commit(m, branch);
}

static void
month_release(struct month *m)
{
    lives_release(&m->lives);
    FOR_EACH (n, m->nights)
        schema_free(&night_schema, (struct night *)n);
    list_release(&m->nights.list);
    known_release(&m->known);
    strings_release(&m->branches);
}

/* Returns whether the gate that has just ended releases its build. */
static bool
month_judge(struct month *m, const struct commit *head, int clean_days,
            struct totals *sum)
{
    CLEANUP(tracked_release) struct tracked view = lives_describe(&m->lives);
    bool released = tracked_release_status(&view) == STATUS_PASSED;
    bool unfixed = false;

    for (enum bug bug = 0; bug < BUG_COUNT; bug++)
        unfixed |= head->has[bug] && m->seen[bug];
    if (m->known.count > 0)
        return released;
    sum->released_failed += released && head->failed;
    sum->unfixed[m->twist] += unfixed;
    sum->released_unfixed[m->twist] += unfixed && released;
    /* A gate that was killed has no verdict, whatever the record says. */
    if (clean_days >= 7 && m->runs_left > 0) {
        sum->clean++;
        sum->clean_blocked += !released;
    }
    return released;
}

static void
month_play(struct month *m, struct totals *sum)
{
    /* A third of the bugs is never fixed. */
    double fix_chance = rng_chance(&m->rng, 0.33) ? 0 : 0.3;
    struct commit head =
        month_commit(m, (struct commit){.has[BUG_MAIN] = true});
    bool open = false, was_fixed = false, wrongly_closed = false;
    int fixed_on = 0, clean_days = 0;

    for (int day = 1; day <= DAYS; day++) {
        bool has_bug = head.has[BUG_MAIN], released;
        const struct life *life;

        if (has_bug ? open && rng_chance(&m->rng, fix_chance)
                    : !open && rng_chance(&m->rng, 0.05)) {
            if (has_bug && rng_chance(&m->rng, 0.5))
                month_sample(m, &head);
            head = month_commit(m, head);
            has_bug = head.has[BUG_MAIN] = !has_bug;
            sum->fixed += !has_bug;
            m->seen[BUG_MAIN] &= !has_bug;
            fixed_on = day;
            m->main_retests = 0;
        } else if (rng_chance(&m->rng, 0.8)) {
            head = month_commit(m, head);
        }
        if (m->twist == RENAME && day == DAYS / 2) {
            m->system = "renamed";
            head = month_commit(m, head);
        }
        if (rng_chance(&m->rng, 0.15))
            month_branch(m, &head);
        month_gate(m, &head, true);
        clean_days = has_bug || head.has[BUG_BRANCH] ? 0 : clean_days + 1;
        released = month_judge(m, &head, clean_days, sum);
        if ((life = month_life(m, BUG_MAIN)) == NULL)
            continue;
        sum->returns += was_fixed && head.failed && !open;
        sum->hidden_returns +=
            was_fixed && head.failed && released && m->twist != RENAME;
        if (open && life->state == TRACKED_FIXED) {
            wrongly_closed |= has_bug;
            was_fixed |= !has_bug;
            sum->by_nights[day - fixed_on] += !has_bug;
            sum->by_runs[MIN(m->main_retests, RUNS_MAX)] += !has_bug;
        }
        open = life->state != TRACKED_FIXED;
    }
    sum->found += m->seen[BUG_MAIN] || fixed_on > 0;
    sum->closed_unfixed += wrongly_closed;
}

static struct totals
play_months(unsigned months, bool only_lineage)
{
    static const double rates[] = {0.05, 0.1, 0.2, 0.35, 0.5, 0.75, 1};
    struct totals sum = {0};

    for (unsigned i = 0; i < months; i++) {
        CLEANUP(month_release)
        struct month m = {.rate = rates[i % ARRAY_LEN(rates)],
                          .twist = i % TWIST_COUNT,
                          .only_lineage = only_lineage,
                          .system = "kv"};

        rng_init(&m.rng, test_case_seed(i));
        if (rng_chance(&m.rng, 0.25))
            known_from_json(&m.known,
                            json_pack("[{s:s, s:s}]", "signature",
                                      signatures[BUG_MAIN], "link", "issue"),
                            "", 0, &(struct error){0});
        month_play(&m, &sum);
    }
    return sum;
}

/* Returns the median of the fixes, where those never shown count as endless. */
static unsigned
median_of(const unsigned *histogram, unsigned max, unsigned count)
{
    unsigned median = 0;

    for (unsigned i = 0, below = 0; i <= max; below += histogram[i++])
        median += 2 * (below + histogram[i]) < count;
    return median;
}

static void
print_totals(const char *name, const struct totals *sum)
{
    static const char *const twists[] = {"plain", "squash", "rebase", "rename",
                                         "shallow"};

    printf("# %s: %u of %u bugs were closed unfixed; of %u fixes, the median "
           "needed %u runs and %u more nights; %u of %u clean builds were "
           "blocked\n#   released with a bug that had been seen:",
           name, sum->closed_unfixed, sum->found, sum->fixed,
           median_of(sum->by_runs, RUNS_MAX, sum->fixed),
           median_of(sum->by_nights, DAYS, sum->fixed), sum->clean_blocked,
           sum->clean);
    for (enum twist t = 0; t < TWIST_COUNT; t++)
        printf(" %s %u of %u;", twists[t], sum->released_unfixed[t],
               sum->unfixed[t]);
    printf("\n");
}

static void
test_months(void)
{
    unsigned months = (unsigned)test_trials(1000);
    const struct totals sum = play_months(months, false);
    const struct totals other = play_months(months, true);

    print_totals("all evidence", &sum);
    print_totals("only the own lineage's gates", &other);
    CHECK_INT(sum.released_failed, 0);
    CHECK_INT(sum.hidden_returns, 0);
    CHECK(50 * sum.closed_unfixed <= sum.found);
    CHECK(median_of(sum.by_nights, DAYS, sum.fixed) <= 2 && sum.returns > 0);
    for (enum twist t = 0; t < TWIST_COUNT; t++)
        CHECK(100 * sum.released_unfixed[t] <= sum.unfixed[t]);
    CHECK(sum.released_unfixed[SQUASH] < other.released_unfixed[SQUASH]);
    CHECK(sum.released_unfixed[RENAME] < other.released_unfixed[RENAME]);
    CHECK(120 * sum.clean_blocked <= sum.clean);
}

/* Adds runs of a scenario with a kill, which is confirmed unless they are
 * insufficient. */
static void
add_runs(struct month *m, const char *scenario, enum run_status status,
         int count)
{
    struct ledger_finding f = {.signature = signatures[0], .checker = "a"};
    struct ledger_fault kill = {.kind = "kill", .confirmed = 1};
    struct report_reason unfired = {.status = status, .cause = CAUSE_FAULT};
    const struct ledger_trial t = {.id = "trial",
                                   .purpose = PURPOSE_RETEST,
                                   .state = LEDGER_FINISHED,
                                   .status = status,
                                   .stored = scenario,
                                   .operations = m->operations,
                                   .starved = m->starved,
                                   .build.parts[BUILD_INPUTS] = m->now->commit,
                                   .findings = &f,
                                   .finding_count = status == STATUS_VIOLATION,
                                   .faults = &kill,
                                   .fault_count = status != STATUS_INSUFFICIENT,
                                   .reasons = &unfired,
                                   .reason_count =
                                       status == STATUS_INSUFFICIENT};
    CLEANUP(strings_release) struct strings shown = {0};

    if (status == STATUS_VIOLATION)
        strings_add(&shown, f.signature);
    while (count-- > 0 &&
           (shown.count > 0 || night_trial_passes(&t, &m->known)))
        night_add_run(m->now, m->system, &t, &shown, false);
    month_decide(m);
}

static void
test_a_fix_may_remove_the_event_of_a_trigger(void)
{
    CLEANUP(month_release) struct month m = {.system = "kv"};
    struct commit c = month_commit(&m, (struct commit){0});

    month_begin_night(&m, &c, NIGHT_GATE);
    add_runs(&m, "aimed", STATUS_VIOLATION, 5);
    add_runs(&m, "timed", STATUS_VIOLATION, 5);
    c = month_commit(&m, c);
    month_begin_night(&m, &c, NIGHT_GATE);
    add_runs(&m, "aimed", STATUS_INSUFFICIENT, 20);
    CHECK_INT(month_life(&m, BUG_MAIN)->state, TRACKED_OPEN);
    CHECK_INT(month_life(&m, BUG_MAIN)->scenarios[0].passed, 0);
    add_runs(&m, "timed", STATUS_PASSED, 4);
    CHECK_INT(month_life(&m, BUG_MAIN)->state, TRACKED_FIXED);
}

static void
test_a_starved_pass_counts_by_its_operations(void)
{
    for (int starved = 0; starved < 2; starved++) {
        CLEANUP(month_release)
        struct month m = {.system = "kv", .operations = 1000};
        struct commit c = month_commit(&m, (struct commit){0});

        month_begin_night(&m, &c, NIGHT_GATE);
        add_runs(&m, "timed", STATUS_VIOLATION, 5);
        c = month_commit(&m, c);
        month_begin_night(&m, &c, NIGHT_GATE);
        m.starved = starved;
        m.operations = 400;
        add_runs(&m, "timed", STATUS_PASSED, 4);
        CHECK_INT(month_life(&m, BUG_MAIN)->scenarios[0].passed,
                  starved ? 1 : 4);
        m.operations = 5000;
        add_runs(&m, "timed", STATUS_PASSED, 2);
        CHECK_INT(month_life(&m, BUG_MAIN)->state,
                  starved ? TRACKED_OPEN : TRACKED_FIXED);
        add_runs(&m, "timed", STATUS_PASSED, 1);
        CHECK_INT(month_life(&m, BUG_MAIN)->state, TRACKED_FIXED);
    }
}

/* As when two branches have a bug, and a shallow clone tests main in between.
 */
static void
test_passes_of_a_clean_build_do_not_lower_the_rate(void)
{
    CLEANUP(month_release) struct month m = {.system = "kv"};
    const int runs[] = {1, 80, 4};
    struct commit c = {0};

    for (size_t i = 0; i < ARRAY_LEN(runs); i++) {
        c = month_commit(&m, c);
        month_begin_night(&m, &c, NIGHT_GATE);
        add_runs(&m, "timed", i == 1 ? STATUS_PASSED : STATUS_VIOLATION,
                 runs[i]);
    }
    CHECK_INT(life_passes_needed(month_life(&m, BUG_MAIN)->scenarios), 4);
}

int
main(void)
{
    RUN(test_months);
    RUN(test_a_fix_may_remove_the_event_of_a_trigger);
    RUN(test_a_starved_pass_counts_by_its_operations);
    RUN(test_passes_of_a_clean_build_do_not_lower_the_rate);
    return tap_done();
}
