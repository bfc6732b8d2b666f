/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/faults/fault-traits.h"
#include "harness/suites/findings/life.h"

/* What a run takes beside its window, to compare scenarios. */
#define LIFE_OVERHEAD_S 10
/* Rule 7 asks for one pass, or for up to so many within this time. */
#define LIFE_CHECKS_MAX 4
#define LIFE_CHECKS_NS (60 * NS_PER_S)
/* Rule 9's long pass adds so much, which outlasts a timer of a minute. */
#define LIFE_EXTENSION_NS (70 * NS_PER_S)

/* ---- rule 1 ---- */

/* The first signature of the bug to which each signature belongs. */
struct leads {
    struct texts own, foreign;
};

/* Returns the life of one of the failure's findings. With 'opens' it is made if
 * there is none; else the result may be NULL. */
static struct life *
lives_find(struct lives *lives, struct leads *leads, const struct known *known,
           struct life_failure failure, const struct ledger_finding *f,
           bool opens)
{
    const struct night_runs *r = failure.runs;
    bool stray = failure.night < lives->lineage.foreign_count;
    struct texts *all = stray ? &leads->foreign : &leads->own;
    const struct known_match m = known_find(known, r->trial.record, f);
    CLEANUP_FREE char *first = xasprintf("%s\n%s", r->system, r->lead);
    CLEANUP_FREE char *key = xasprintf("%s\n%s", r->system, f->signature);
    CLEANUP_FREE char *name = NULL;
    struct life *life;

    if (opens && DICT_GET(*all, first) == NULL)
        DICT_PUT(*all, first)->text = xstrdup(first);
    if (opens && DICT_GET(*all, key) == NULL)
        DICT_PUT(*all, key)->text = xstrdup(DICT_GET(*all, first)->text);
    if (DICT_GET(*all, key) == NULL)
        return NULL;
    name = xasprintf("%d %d %s", stray, m.fit == KNOWN_ACCEPTED,
                     DICT_GET(*all, key)->text);
    if (!opens)
        return DICT_GET(*lives, name);
    life = DICT_PUT(*lives, name);
    life->stray = stray;
    life->system = strings_have(&lives->now->systems, r->system)
                       ? r->system
                       : lives->now->systems.items[0];
    life->entry = m.fit == KNOWN_ACCEPTED ? m.entry : NULL;
    strings_add(&life->signatures, f->signature);
    strings_add(&life->checkers, f->checker);
    return life;
}

/* Gives a new lead to the finding that has one of its symptoms already. */
static void
lives_adopt_leads(const struct lives *lives, struct leads *leads, size_t index)
{
    const struct lineage *l = &lives->lineage;
    const struct night *n = l->nights.items[index];
    bool stray = index < l->foreign_count;
    struct texts *all = stray ? &leads->foreign : &leads->own;

    FOR_EACH (r, n->runs) {
        const struct ledger_trial *t = r->trial.record;

        if (r->lead == NULL || lineage_is_foreign(l, lives->now, n, r) != stray)
            continue;
        for (size_t i = 0; i < t->finding_count; i++) {
            CLEANUP_FREE char *first = xasprintf("%s\n%s", r->system, r->lead);
            CLEANUP_FREE char *key =
                xasprintf("%s\n%s", r->system, t->findings[i].signature);
            const struct named_text *old = DICT_GET(*all, key);

            if (old != NULL && DICT_GET(*all, first) == NULL)
                DICT_PUT(*all, first)->text = xstrdup(old->text);
        }
    }
}

/* With 'opens' it makes the lives, and else it gives them their failures. */
static void
lives_add_night(struct lives *lives, struct leads *leads,
                const struct known *known, size_t index, bool opens)
{
    const struct lineage *l = &lives->lineage;
    const struct night *n = l->nights.items[index];

    if (opens && n->by_cause)
        lives_adopt_leads(lives, leads, index);
    FOR_EACH (r, n->runs) {
        const struct ledger_trial *t = r->trial.record;
        const struct life_failure failure = {index, r};

        if (r->lead == NULL || (opens && n->kind == NIGHT_SAMPLE) ||
            lineage_is_foreign(l, lives->now, n, r) !=
                (index < l->foreign_count))
            continue;
        for (size_t i = 0; i < t->finding_count; i++) {
            struct life *life = lives_find(lives, leads, known, failure,
                                           &t->findings[i], opens);

            if (!opens && life != NULL &&
                (life->failures.count == 0 ||
                 life->failures.items[life->failures.count - 1]->runs != r))
                *LIST_NEW(life->failures) = failure;
        }
    }
}

static void
lives_release_leads(struct texts *leads)
{
    FOR_EACH (lead, *leads)
        free(lead->text);
    dict_release(&leads->dict);
}

/* The first signature gives a finding its id. So the findings of other nights
 * keep the one that their first failure has first. */
static void
life_name_by_first_harm(struct life *life, const struct nights *all)
{
    char **names = life->signatures.items;

    FOR_EACH (failure, life->failures) {
        const struct night *n = all->items[failure->night];

        if (n->kind == NIGHT_SAMPLE)
            continue;
        for (size_t i = life->signatures.count; n->by_cause && i-- > 1;)
            if (string_is(names[i], failure->runs->lead)) {
                char *lead = names[i];

                names[i] = names[i - 1];
                names[i - 1] = lead;
            }
        return;
    }
}

static void
lives_collect(struct lives *lives, const struct known *known)
{
    struct leads leads = {0};

    for (int opens = 1; opens >= 0 && lives->now->systems.count > 0; opens--)
        for (size_t i = 0; i < lives->lineage.nights.count; i++)
            lives_add_night(lives, &leads, known, i, opens);
    FOR_EACH (life, *lives)
        life_name_by_first_harm(life, &lives->lineage.nights);
    lives_release_leads(&leads.own);
    lives_release_leads(&leads.foreign);
}

/* ---- rule 4 ---- */

/* The builds that have failed, by their inputs. Older releases recorded none.
 */
struct failed_inputs {
    const char *name;
    LIST_OF(const struct build) builds;
};

struct failed_builds {
    DICT_OF(struct failed_inputs);
};

static bool
failed_inputs_have(const struct failed_inputs *inputs, const struct build *b)
{
    for (size_t i = 0; inputs != NULL && i < inputs->builds.count; i++)
        if (lineage_same_build(inputs->builds.items[i], b))
            return true;
    return false;
}

static bool
failed_builds_have(const struct failed_builds *all, const struct build *b)
{
    return failed_inputs_have(DICT_GET(*all, b->parts[BUILD_INPUTS]), b) ||
           failed_inputs_have(DICT_GET(*all, ""), b);
}

static bool
failed_builds_have_night(const struct failed_builds *all, const struct night *n)
{
    FOR_EACH (b, n->builds) {
        const struct build build = night_build_borrow(b);

        if (failed_builds_have(all, &build))
            return true;
    }
    return false;
}

static struct failed_builds
failed_builds_of(const struct life *life)
{
    struct failed_builds all = {0};

    FOR_EACH (failure, life->failures) {
        const struct build *b = &failure->runs->trial.record->build;
        struct failed_inputs *inputs =
            DICT_PUT(all, b->parts[BUILD_INPUTS] ?: "");

        LIST_ADD(inputs->builds, b);
    }
    return all;
}

static void
failed_builds_release(struct failed_builds *all)
{
    FOR_EACH (inputs, *all)
        list_release(&inputs->builds.list);
    dict_release(&all->dict);
}

/* ---- rules 2, 3, 5 and 9 ---- */

struct failure_rate
life_best_rate(const struct life_scenario *s)
{
    const struct failure_rate own = {s->rate.failed, s->rate.runs, NULL};
    const struct failure_rate all = {own.failed + s->elsewhere.failed,
                                     own.runs + s->elsewhere.runs, NULL};

    return s->elsewhere.failed > 0 &&
                   fix_passes_at_attempt(&all, 1, TRACKED_PASSES_MAX) <
                       fix_passes_at_attempt(&own, 1, TRACKED_PASSES_MAX)
               ? all
               : own;
}

unsigned
life_passes_needed(const struct life_scenario *s)
{
    const struct failure_rate rate = life_best_rate(s);

    return fix_passes_at_attempt(&rate, s->attempt, TRACKED_PASSES_MAX);
}

unsigned
life_short_checks_missing(const struct life_scenario *s)
{
    int64_t fitting = LIFE_CHECKS_NS / MAX(s->failure->window_ns, NS_PER_S);
    unsigned checks = fix_passes_at_attempt(
        &s->rate, 1, (unsigned)MIN(MAX(fitting, 1), LIFE_CHECKS_MAX));
    unsigned needed = s->stray ? life_passes_needed(s) : 0;

    if (s->stray && s->passed >= needed)
        checks = MAX(checks, MIN(failure_rate_tries(&s->rate), needed));
    return checks - MIN(checks, s->checked);
}

/* Older releases recorded no uptime, and their findings stay closed. */
static bool
life_lacks_long_pass(const struct life_scenario *s)
{
    const struct ledger_trial *t = s->failure;

    if (s->outlived || s->stray || t->longest.uptime_ns == 0)
        return false;
    for (size_t i = 0; i < t->fault_count; i++)
        if (fault_has(t->faults[i].kind, FAULT_MAY_LOSE_MEMORY) &&
            ledger_fault_precedes(&t->faults[i], &t->findings[0]))
            return false;
    return true;
}

unsigned
life_checks_missing(const struct life_scenario *s)
{
    return life_short_checks_missing(s) + life_lacks_long_pass(s);
}

int64_t
life_extension_ns(const struct life *life, const struct life_scenario *s)
{
    return life->confirming && life_lacks_long_pass(s) &&
                   life_short_checks_missing(s) == 0
               ? LIFE_EXTENSION_NS
               : 0;
}

static struct life_scenario *
life_find_scenario(struct life *life, const char *key)
{
    for (size_t i = 0; i < life->scenario_count; i++)
        if (string_is(life->scenarios[i].key, key))
            return &life->scenarios[i];
    return NULL;
}

static void
life_drop_scenario(struct life *life, size_t index)
{
    failure_rate_release(&life->scenarios[index].rate);
    memmove(&life->scenarios[index], &life->scenarios[index + 1],
            (--life->scenario_count - index) * sizeof(*life->scenarios));
}

static void
life_measure_failures(struct life_scenario *s, int64_t count)
{
    for (; count > 0; count--) {
        s->operations = MIN(s->operations ?: INT64_MAX, s->failure->operations);
        fix_measure(&s->rate, s->failure, true);
    }
}

/* If there are too many, the oldest with the fewest failures goes. */
static void
life_add_scenario(struct life *life, const struct night_runs *r)
{
    struct life_scenario s = {.key = r->scenario,
                              .failure = r->trial.record,
                              .violated = &r->properties,
                              .failed = true};
    size_t weakest = 0;

    /* A shrunk scenario need not show the other signatures. */
    if (r->rate != NULL && !strings_have(&life->signatures, r->lead))
        return;
    failure_rate_from_json(r->rate, &s.rate, &(struct error){0});
    if (r->rate == NULL)
        life_measure_failures(&s, s.failure->stored == NULL ? 1 : r->count);
    if (s.rate.failed == 0)
        return;
    if (r->others_failed > 0 && r->others_failed <= r->others &&
        r->others <= INT32_MAX)
        s.elsewhere = (struct failure_rate){(unsigned)r->others_failed,
                                            (unsigned)r->others, NULL};
    /* Each calibration derives a row a little differently. */
    for (size_t i = life->scenario_count; i-- > 0;)
        if (life->scenarios[i].rate.runs == 1 &&
            string_is(life->scenarios[i].failure->scenario,
                      s.failure->scenario))
            life_drop_scenario(life, i);
    for (size_t i = 0; i < life->scenario_count; i++)
        if (life->scenarios[i].rate.failed <
            life->scenarios[weakest].rate.failed)
            weakest = i;
    if (life->scenario_count == LIFE_SCENARIOS_MAX)
        life_drop_scenario(life, weakest);
    life->scenarios[life->scenario_count++] = s;
}

static void
life_count_failure(struct life *life, const struct night_runs *r)
{
    struct life_scenario *s = life_find_scenario(life, r->scenario);

    if (s == NULL) {
        if (r->scenario != NULL)
            life_add_scenario(life, r);
        return;
    }
    s->failure = r->trial.record;
    s->violated = &r->properties;
    s->failed = true;
    s->retested |= s->failure->stored != NULL;
    if (s->failure->stored != NULL)
        life_measure_failures(s, r->count);
}

/* A known finding of the same checker may have hidden the bug. */
static bool
life_pass_counts(const struct life *life, const struct night_runs *r)
{
    FOR_EACH (checker, r->despite)
        if (strings_have(&life->checkers, checker))
            return false;
    return true;
}

static bool
life_pass_reaches(const struct life_scenario *s, const struct night_runs *r)
{
    FOR_EACH (property, *s->violated)
        if (!strings_have(&r->properties, property))
            return true;
    return s->violated->count == 0;
}

static void
life_note_long_pass(struct life *life, const struct life_scenario *s,
                    const struct night_runs *r)
{
    if (r->trial.record->window_ns < s->failure->window_ns + LIFE_EXTENSION_NS)
        return;
    for (size_t i = 0; i < life->scenario_count; i++)
        life->scenarios[i].outlived = true;
}

/* Returns how many passes these are worth. Fewer operations give a bug fewer
 * chances, unless it is the fix that has made the system slower. */
static unsigned
life_weigh_passes(struct life_scenario *s, const struct night_runs *r)
{
    const struct ledger_trial *t = r->trial.record;
    int64_t sum;

    if (!t->starved || t->operations >= s->operations)
        return (unsigned)r->count;
    sum = s->spare + r->count * t->operations;
    s->spare = sum % s->operations;
    return (unsigned)(sum / s->operations);
}

static int64_t
life_count_passes(struct life *life, const struct night *n,
                  const struct failed_builds *failed)
{
    int64_t sum = 0;

    FOR_EACH (r, n->runs) {
        struct life_scenario *s =
            r->lead != NULL ? NULL : life_find_scenario(life, r->scenario);
        unsigned count;

        if (s == NULL || !life_pass_counts(life, r) ||
            (string_is(r->trial.record->source, NIGHT_RECHECK) && !life->stray))
            continue;
        count = life_weigh_passes(s, r);
        s->checked += count;
        s->replayed |= r->trial.record->purpose == PURPOSE_RETEST;
        life_note_long_pass(life, s, r);
        if (r->trial.record->status == STATUS_INSUFFICIENT ||
            !life_pass_reaches(s, r) ||
            fix_missing_fault(&s->rate, r->trial.record) != NULL)
            continue;
        if (failed_builds_have(failed, &r->trial.record->build))
            s->rate.runs += count;
        else
            s->passed += count;
        s->quiet += count;
        sum += count;
    }
    return sum;
}

/* A user may sample a scenario until it fails, so the passes before its first
 * failure belong to its rate. */
static void
life_count_earlier_passes(struct life_scenario *s, const struct nights *all,
                          size_t end, const struct failed_builds *failed)
{
    for (size_t i = 0; i < end; i++)
        FOR_EACH (r, all->items[i]->runs)
            if (all->items[i]->kind == NIGHT_SAMPLE && r->lead == NULL &&
                string_is(r->scenario, s->key) &&
                failed_builds_have(failed, &r->trial.record->build) &&
                fix_missing_fault(&s->rate, r->trial.record) == NULL)
                s->rate.runs += (unsigned)r->count;
}

static bool
life_passes_suffice(const struct failure_rate *rate, unsigned attempt,
                    unsigned passes)
{
    return passes >= fix_passes_at_attempt(rate, attempt, passes + 1);
}

/* Returns whether this night's runs have failed so often that the passes before
 * them were no chance. Its first failure was waited for, and does not count. */
static bool
life_passed_without_bug(const struct life_scenario *s)
{
    unsigned failed = s->rate.failed - s->settled.failed;

    return failed > 1 &&
           life_passes_suffice(
               &(struct failure_rate){failed - 1,
                                      s->rate.runs - s->settled.runs - 1, NULL},
               1, s->passed);
}

/* Ends a night that had the bug. */
static void
life_discount_passes(struct life *life, bool measured)
{
    bool replaceable = false;

    for (size_t i = 0; i < life->scenario_count; i++)
        replaceable |= life->scenarios[i].failed;
    for (size_t i = life->scenario_count; i-- > 0;) {
        struct life_scenario *s = &life->scenarios[i];
        struct failure_rate before;
        bool blind;

        if (life_passed_without_bug(s)) {
            s->passed = 0;
            s->retested = false;
        }
        s->rate.runs += s->passed;
        s->settled = (struct failure_rate){s->rate.failed, s->rate.runs, NULL};
        s->quiet = s->failed ? 0 : s->quiet;
        before = (struct failure_rate){s->rate.failed, s->rate.runs - s->quiet,
                                       NULL};
        blind =
            !s->failed && life_passes_suffice(&before, s->attempt, s->quiet);
        s->attempt +=
            s->attempt == 0 || (s->retested && !measured) || s->passed > 0;
        s->spare = s->passed = s->checked = 0;
        s->failed = s->retested = s->replayed = s->outlived = false;
        if (blind && replaceable)
            life_drop_scenario(life, i);
    }
}

static bool
life_shows_fix(const struct life *life)
{
    for (size_t i = 0; i < life->scenario_count; i++) {
        const struct life_scenario *s = &life->scenarios[i];
        const struct failure_rate rate = life_best_rate(s);

        if (life_passes_suffice(&rate, s->attempt, s->passed))
            return true;
    }
    return false;
}

static bool
life_is_confirmed(const struct life *life)
{
    for (size_t i = 0; i < life->scenario_count; i++)
        if (life_checks_missing(&life->scenarios[i]) > 0)
            return false;
    return true;
}

int64_t
life_run_seconds(const struct life_scenario *s)
{
    return s->failure->window_ns / NS_PER_S + LIFE_OVERHEAD_S;
}

/* Returns about the seconds that its missing passes take. */
static int64_t
life_cost(const struct life_scenario *s)
{
    return ((int64_t)life_passes_needed(s) - s->passed) * life_run_seconds(s);
}

int64_t
life_retest_seconds(const struct life *life)
{
    int64_t sum = 0, extension_s = 0;

    for (size_t i = 0; i < life->scenario_count; i++) {
        const struct life_scenario *s = &life->scenarios[i];

        sum += MAX(life_checks_missing(s) * life_run_seconds(s),
                   i == 0 ? life_cost(s) : 0);
        if (life_lacks_long_pass(s))
            extension_s = LIFE_EXTENSION_NS / NS_PER_S;
    }
    return sum + extension_s;
}

static int
life_compare_scenarios(const void *left, const void *right)
{
    const struct life_scenario *a = left, *b = right;
    int64_t more = life_cost(a) - life_cost(b);

    return more == 0 ? strcmp(a->key, b->key) : more > 0 ? 1 : -1;
}

/* ---- night by night ---- */

/* What returns may be another bug, so its own scenarios replace the old ones.
 */
static void
life_return(struct life *life, const struct night *n, size_t index)
{
    bool has_scenario = false;

    FOR_EACH (failure, life->failures)
        has_scenario |=
            failure->night == index && failure->runs->scenario != NULL;
    while (has_scenario && life->scenario_count > 0)
        life_drop_scenario(life, 0);
    for (size_t i = 0; i < life->scenario_count; i++)
        life->scenarios[i].passed = life->scenarios[i].quiet = 0;
    life->state = TRACKED_RETURNED;
    life->returned_in = n;
    life->first = life->last = index;
}

/* Returns whether the night samples a build that had failed before. It then
 * measures the rate, and is no attempt to show a fix. */
static bool
life_is_measured_by(const struct life *life, const struct nights *all,
                    size_t index)
{
    FOR_EACH (failure, life->failures)
        if (all->items[index]->kind == NIGHT_SAMPLE && failure->night < index &&
            lineage_share_build(all->items[failure->night], all->items[index]))
            return true;
    return false;
}

/* Replays its nights: the foreign ones of a stray, or else the own ones. */
static void
life_replay(struct life *life, const struct lives *lives,
            const struct failed_builds *failed)
{
    const struct lineage *l = &lives->lineage;
    struct life_failure **next = life->failures.items;

    life->nights = xcalloc(l->nights.count, sizeof(*life->nights));
    life->state = TRACKED_OPEN;
    life->first = (*next)->night;
    life->build_failed = failed_builds_have_night(failed, lives->now);
    for (size_t i = life->first;
         i < (life->stray ? l->foreign_count : l->nights.count); i++) {
        const struct night *n = l->nights.items[i];
        bool has_bug = (*next != NULL && (*next)->night == i) ||
                       failed_builds_have_night(failed, n);

        if (life->state == TRACKED_FIXED && !has_bug)
            continue;
        if (life->state == TRACKED_FIXED)
            life_return(life, n, i);
        for (; *next != NULL && (*next)->night == i; next++) {
            const char *key = (*next)->runs->scenario;
            bool is_new = life_find_scenario(life, key) == NULL;

            life_count_failure(life, (*next)->runs);
            if (is_new && life_find_scenario(life, key) != NULL)
                life_count_earlier_passes(life_find_scenario(life, key),
                                          &l->nights, i, failed);
            life->nights[i].failed += (*next)->runs->count;
            life->last = i;
        }
        if (has_bug ||
            (life->stray ? !n->dirty : lineage_trusts(l, lives->now, n)))
            life->nights[i].passed = life_count_passes(life, n, failed);
        if (has_bug) {
            life_discount_passes(life,
                                 life_is_measured_by(life, &l->nights, i));
        } else if ((!life->build_failed || i < lives->place) &&
                   life_shows_fix(life) && life_is_confirmed(life)) {
            life->state = TRACKED_FIXED;
            life->fixed_in = n;
        }
    }
}

/* ---- rule 8 ---- */

static void
life_drop_unfit(struct life *life, const struct night *n)
{
    for (size_t i = life->scenario_count; i-- > 0;)
        if (strings_have(&n->unfit, life->scenarios[i].key))
            life_drop_scenario(life, i);
}

/* Returns whether this build can have the stray only if that night's had it. */
static bool
life_stayed_out(const struct life *life, const struct lives *lives,
                const struct night *n)
{
    FOR_EACH (failure, life->failures)
        if (!lineage_branch_stayed_out(
                n, lives->now, lives->lineage.nights.items[failure->night]))
            return false;
    return true;
}

/* Counts the own nights' passes of a stray that its foreign nights leave open.
 * Only those of this build, or of one that is alike for the stray, are checks,
 * so the others come first. */
static void
life_recheck(struct life *life, const struct lives *lives,
             const struct failed_builds *failed)
{
    const struct lineage *l = &lives->lineage;
    int64_t since_s = l->nights.items[life->last]->started_s;

    for (int this_build = 0; this_build < 2; this_build++) {
        for (size_t k = 0; k < life->scenario_count; k++) {
            life->scenarios[k].stray = true;
            life->scenarios[k].attempt = 1; /* the others were the branch's */
            life->scenarios[k].checked = 0;
            life->scenarios[k].replayed = false;
            life->scenarios[k].passed *= (unsigned)this_build;
        }
        for (size_t i = l->foreign_count; i < l->nights.count; i++) {
            const struct night *n = l->nights.items[i];
            bool same = lineage_share_build(lives->now, n);

            if ((same || life_stayed_out(life, lives, n)) != this_build)
                continue;
            if (same)
                life_drop_unfit(life, n);
            if (this_build || n->started_s >= since_s)
                life->nights[i].passed = life_count_passes(life, n, failed);
        }
    }
    life->state = life->scenario_count == 0 ||
                          (!life->build_failed && life_shows_fix(life) &&
                           life_is_confirmed(life))
                      ? TRACKED_FIXED
                      : TRACKED_OPEN;
}

/* A stray that has recurred is an own finding, which blocks in its place. */
static void
life_yield_to_own(struct life *life, const struct lives *lives)
{
    FOR_EACH (own, *lives)
        FOR_EACH (signature, life->signatures)
            if (!own->stray && own->state <= TRACKED_OPEN &&
                strings_have(&own->signatures, signature))
                life->state = TRACKED_FIXED;
}

static void
life_decide(struct life *life, const struct lives *lives)
{
    CLEANUP(failed_builds_release)
    struct failed_builds failed = failed_builds_of(life);

    life_replay(life, lives, &failed);
    if (life->stray && life->state != TRACKED_FIXED)
        life_recheck(life, lives, &failed);
    life->confirming = life->state != TRACKED_FIXED && !life->build_failed &&
                       life_shows_fix(life);
    qsort(life->scenarios, life->scenario_count, sizeof(*life->scenarios),
          life_compare_scenarios);
}

/* ---- rule 6 ---- */

static void
life_apply_entries(struct life *life, struct known *known)
{
    if (life->entry == NULL || life->state == TRACKED_FIXED)
        return;
    for (size_t i = 0; life->state == TRACKED_RETURNED && i < known->count; i++)
        if (night_had_entry(life->fixed_in, known, i, false) &&
            night_had_entry(life->returned_in, known, i, true))
            strings_add_all(&known->entries[i].returned, &life->signatures);
    FOR_EACH (failure, life->failures) {
        const struct ledger_trial *t = failure->runs->trial.record;
        /* The return of a build that had failed brings no failure of its own.
         */
        bool recent = failure->night >= life->first ||
                      failure == life->failures.items[life->failures.count - 1];

        for (size_t i = 0; recent && i < t->finding_count; i++)
            if (strings_have(&life->signatures, t->findings[i].signature) &&
                known_find(known, t, &t->findings[i]).fit == KNOWN_OUTDATED)
                return;
    }
    life->state = TRACKED_ACCEPTED;
}

void
lives_decide(const struct night *now, const struct nights *all,
             struct known *known, struct lives *ret)
{
    struct lives lives = {.now = now, .lineage = lineage_of(now, all)};

    for (size_t i = 0; i < known->count; i++)
        strings_release(&known->entries[i].returned);
    while (lives.lineage.nights.items[lives.place] != now)
        lives.place++;
    lives_collect(&lives, known);
    FOR_EACH (life, lives) {
        life_decide(life, &lives);
        life_apply_entries(life, known);
    }
    FOR_EACH (life, lives)
        if (life->stray)
            life_yield_to_own(life, &lives);
    *ret = lives;
}

void
lives_release(struct lives *lives)
{
    FOR_EACH (life, *lives) {
        while (life->scenario_count > 0)
            life_drop_scenario(life, 0);
        FOR_EACH (failure, life->failures)
            free(failure);
        list_release(&life->failures.list);
        strings_release(&life->signatures);
        strings_release(&life->checkers);
        free(life->nights);
    }
    dict_release(&lives->dict);
    lineage_release(&lives->lineage);
}
