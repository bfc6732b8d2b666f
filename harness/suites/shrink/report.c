/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/doc/doc.h"
#include "artifacts/state-record.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/suites/shrink/plain.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/strength.h"

/* A plan with so few faults counts as shrunk if only its window is. */
#define REPORT_FEW_FAULTS 4u
#define REPORT_INDENT 8

enum report_outcome {
    REPORT_SHRUNK,
    REPORT_NOT_SHRUNK,
    REPORT_NOT_REPEATED,
    REPORT_STRENGTHENED
};

static bool
report_is_result(const struct search *s, size_t number)
{
    return number != SEARCH_CASE_NONE &&
           (number == search_best(s) || number == search_confirm(s));
}

static json_t *
report_signatures(const struct shrink_report *r, const struct ledger *l)
{
    json_t *signatures = json_array();

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];

        if (!report_is_result(r->search, (size_t)t->row - 1) ||
            !shrink_state_recurs(r->state, r->search, t))
            continue;
        for (const struct ledger_finding *f = t->findings;
             f < t->findings + t->finding_count; f++)
            if (!f->excused && !json_array_has(signatures, f->signature))
                json_array_append_new(signatures, json_string(f->signature));
    }
    return signatures;
}

static char *
report_command(const struct shrink_report *r)
{
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};

    buf_puts(&text, "ordeal run ");
    text_shell_word(&text, r->dir);
    buf_puts(&text, "/" SHRINK_SCENARIO);
    if (r->state->bug != NULL)
        buf_printf(&text, " --bug %s", r->state->bug);
    return buf_take(&text);
}

static void
report_add_original(struct shrink_report *r)
{
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};
    const struct search *s = r->search;
    size_t confirm = search_confirm(s);

    text_shell_word(&text, r->state->bundle);
    buf_puts(&text, "/repro.sh");
    r->original = buf_take(&text);
    r->is_weaker = search_is_weaker(s);
    if (confirm != SEARCH_CASE_NONE)
        r->odds = search_case(s, confirm)->odds;
    if (r->is_weaker && r->odds.runs == 0)
        r->odds = search_case(s, search_best(s))->odds;
}

/* Only the runs that confirm the result count: the others have selected it. */
static void
report_measure(struct shrink_report *r, const struct ledger *ledger)
{
    static const struct ledger_trial unrecorded;

    for (size_t i = 0; i < r->state->answer_count; i++) {
        const struct shrink_answer *a = &r->state->answers[i];

        if (a->number == search_confirm(r->search) &&
            (a->kind == SHRINK_FAILED || a->kind == SHRINK_PASSED))
            fix_measure(&r->rate,
                        ledger_find(ledger, a->trial ?: "") ?: &unrecorded,
                        a->kind == SHRINK_FAILED);
    }
}

static void
report_add_settings(struct shrink_report *r)
{
    for (unsigned i = 0; i < r->state->settings.all.count; i++) {
        const struct shrink_setting *one = r->state->settings.all.items[i];
        bool decided;
        struct odds o = search_without_setting(r->search, i, &decided);

        if (!(r->result->defaults >> i & 1) && settings_applies(one, &r->plan))
            *LIST_NEW(r->settings) = (struct shrink_kept){
                .text = settings_text(one),
                .without = o,
                .needed = decided && o.runs > 0 && o.hits == 0};
    }
}

static void
report_add_result(struct shrink_report *r, const struct ledger *ledger)
{
    const struct search *s = r->search;
    const struct search_case *best = search_case(s, search_best(s));
    CLEANUP_FREE size_t *order = plain_order(&r->state->happened, best);
    struct error ignored = {0}; /* the case has run */

    if (shrink_state_plan(r->state, best, &r->plan, &ignored) < 0)
        return;
    r->result = best;
    if (search_confirm(s) != SEARCH_CASE_NONE) {
        r->result = search_case(s, search_confirm(s));
        r->odds = r->result->odds;
    }
    r->after = shrink_size_of(&r->plan, best->clients);
    r->needed = xcalloc(r->plan.entry_count + 1, sizeof(*r->needed));
    for (size_t k = 0; k < r->plan.entry_count; k++) {
        size_t without = search_without(s, order[k]);

        if (without != SEARCH_CASE_NONE)
            r->needed[k].without = search_case(s, without)->odds;
        r->needed[k].number = (unsigned)order[k] + 1;
    }
    report_add_settings(r);
    report_measure(r, ledger);
    r->again = report_command(r);
    r->signatures = report_signatures(r, ledger);
    r->kept_bundle = report_is_result(s, r->state->failed_case);
}

static void
report_add_others(struct shrink_report *r, const struct ledger *l)
{
    for (size_t i = 0; i < l->count; i++) {
        const char *signature =
            shrink_state_other_finding(r->state, r->search, l->trials[i]);
        struct shrink_other *other =
            signature == NULL ? NULL : DICT_PUT(r->others, signature);

        if (other != NULL && other->runs++ == 0)
            other->bundle = l->trials[i]->bundle;
    }
}

/* "Shrunk" means smaller, and seen to fail. */
static enum report_outcome
report_outcome(const struct shrink_report *r, unsigned hits)
{
    const struct shrink_size *before = &r->state->before;

    if (r->odds.runs > 0 && r->odds.hits == 0)
        return REPORT_NOT_REPEATED;
    if (r->result == NULL)
        return hits == 0 && r->runs > 0 ? REPORT_NOT_REPEATED
                                        : REPORT_NOT_SHRUNK;
    if (r->result->defaults != 0)
        return REPORT_SHRUNK;
    if (r->after.faults >= before->faults &&
        search_is_stronger(search_case(r->search, search_best(r->search))))
        return REPORT_STRENGTHENED;
    return r->after.faults < before->faults ||
                   (before->faults <= REPORT_FEW_FAULTS &&
                    r->after.window_ns < before->window_ns)
               ? REPORT_SHRUNK
               : REPORT_NOT_SHRUNK;
}

struct shrink_report
shrink_report_of(const struct shrink_state *state, const struct search *search,
                 const struct ledger *ledger, const char *dir)
{
    static const char *const names[] = {"shrunk", "not shrunk", "not repeated",
                                        "strengthened"};
    struct shrink_report r = {.state = state, .search = search, .dir = dir};
    enum report_outcome outcome;
    unsigned hits = 0;

    for (size_t i = 0; i < search_case_count(search); i++) {
        r.runs += search_case(search, i)->odds.runs;
        hits += search_case(search, i)->odds.hits;
    }
    if (search_best(search) == SEARCH_CASE_NONE || search_is_weaker(search) ||
        search_stage(search) == SEARCH_LOST)
        report_add_original(&r);
    else
        report_add_result(&r, ledger);
    report_add_others(&r, ledger);
    outcome = report_outcome(&r, hits);
    r.outcome = names[outcome];
    if (search_stage(search) == SEARCH_LOST)
        r.remark = "did not come back";
    else if (search_stage(search) < SEARCH_DONE)
        r.remark = "not finished; --resume continues";
    else if (search_hurried(search) && outcome == REPORT_SHRUNK)
        r.remark = "smaller; time ran out before all was tried";
    else if (outcome == REPORT_STRENGTHENED && !search_is_minimal(search))
        r.remark = "time ran out before fewer faults were tried";
    return r;
}

void
shrink_report_release(struct shrink_report *r)
{
    plan_release(&r->plan);
    json_decref(r->signatures);
    dict_release(&r->others.dict);
    failure_rate_release(&r->rate);
    FOR_EACH (kept, r->settings) {
        free(kept->text);
        free(kept);
    }
    list_release(&r->settings.list);
    free(r->needed);
    free(r->again);
    free(r->original);
}

/* ---- as text ---- */

static void
report_add_size(struct doc *root, const char *label, struct shrink_size s)
{
    doc_fact(root, label, "%.1f s, %u fault%s, %u node%s, %u client%s",
             (double)s.window_ns / 1e9, s.faults, s.faults == 1 ? "" : "s",
             s.nodes, s.nodes == 1 ? "" : "s", s.clients,
             s.clients == 1 ? "" : "s");
}

/* The faults keep their numbers of the whole plan. */
static void
report_put_plan(struct buf *out, const struct shrink_report *r)
{
    for (size_t i = 0, end; i < r->plan.entry_count; i = end) {
        CLEANUP(buf_release) struct buf own = {.max = SHRINK_TEXT_BYTES_MAX};

        tell_fault(r, i, &own);
        for (end = i + 1; end < r->plan.entry_count; end++) {
            CLEANUP(buf_release) struct buf next = {.max = own.max};

            tell_fault(r, end, &next);
            if (strcmp(buf_text(&own), buf_text(&next)) != 0)
                break;
        }
        buf_printf(out, "%4u", r->needed[i].number);
        if (end > i + 1)
            buf_printf(out, " to %u", r->needed[end - 1].number);
        buf_puts(out, "  ");
        text_plain(out, buf_text(&own), own.len);
        buf_puts(out, "\n");
    }
}

static void
report_tell_settings(struct doc *root, const struct shrink_report *r)
{
    FOR_EACH (kept, r->settings) {
        struct buf *line =
            &doc_fact(root, kept->needed ? "needs" : "keeps", "%s", kept->text)
                 ->text;

        if (kept->without.runs == 0)
            buf_puts(line, " (not tested without it)");
        else
            buf_printf(line, " (%u of %u runs failed without it)",
                       kept->without.hits, kept->without.runs);
    }
}

static void
report_tell_result(struct doc *root, const struct shrink_report *r)
{
    CLEANUP(buf_release) struct buf with = {.max = SHRINK_TEXT_BYTES_MAX};
    struct search_case shown = *r->result;
    double low, high;

    report_add_size(root, "after", r->after);
    report_put_plan(doc_buf(root, DOC_LINES), r);
    report_tell_settings(root, r);
    if (r->plan.entry_count == 0)
        shown.strengths &= ~(unsigned)STRENGTH_BURSTS;
    strengths_describe(shown.strengths, &with);
    if (with.len > 0)
        doc_fact(root, "with", "%s", buf_text(&with) + strlen(", "));
    if (search_times(&shown) > 1)
        doc_fact(root, "repeats", "up to %u times in each run of %.1f s",
                 search_times(&shown),
                 (double)r->after.window_ns * (r->result->repeats ?: 1) / 1e9);
    if (r->odds.runs > 0) {
        odds_interval(r->odds, &low, &high);
        doc_fact(root, "fails", "%u of %u runs (95%% CI: %.0f%% to %.0f%%)",
                 r->odds.hits, r->odds.runs, 100 * low, 100 * high);
    }
    for (const struct shrink_needed *n = r->needed;
         n < r->needed + r->plan.entry_count; n++)
        if (n->without.runs > 0)
            doc_fact(root, "", "%u of %u without fault %u", n->without.hits,
                     n->without.runs, n->number);
}

static void
report_tell_original(struct doc *root, const struct shrink_report *r)
{
    struct odds whole = search_case(r->search, 0)->odds;
    struct buf *line =
        &doc_fact(root, "after", "the original scenario, since ")->text;

    if (r->is_weaker && r->odds.hits > 0)
        buf_printf(line,
                   "it fails more often: in %u of %u runs, and the smaller one "
                   "in %u of %u",
                   whole.hits, whole.runs, r->odds.hits, r->odds.runs);
    else
        buf_puts(line, r->is_weaker ? "the smaller one did not fail again"
                                    : "no smaller one is known to fail");
}

json_t *
shrink_report_saved_state(const struct shrink_report *r)
{
    return state_record_summary(r->state->failed_bundle)
               ?: state_record_summary(r->state->bundle);
}

static void
report_tell_next(struct doc *root, const struct shrink_report *r)
{
    json_auto_t *saved = shrink_report_saved_state(r);

    if (r->again != NULL)
        doc_add(doc_fact(root, "again", NULL), DOC_COMMAND, "%s --repeat %s",
                r->again, r->rate.failed > 0 ? "auto" : "20");
    if (r->original != NULL)
        doc_add(doc_fact(root, "again", NULL), DOC_COMMAND, "%s --repeat 20",
                r->original);
    if (r->again != NULL && r->rate.failed == 0)
        doc_fact(root, "",
                 "run that before a fix, to measure the " FAILURE_RATE_KEY
                 " for --repeat auto");
    doc_fact(root, "bundle", "%s", r->state->failed_bundle ?: "");
    doc_fact(root, "data", "%s", json_get_text(saved, "archive"));
    doc_fact(root, "script", "%s", json_get_text(saved, "script"));
    doc_fact(root, "crash", "%s", json_get_text(saved, "scenario"));
    FOR_EACH (other, r->others)
        doc_fact(root, "also", "%s in %u run%s: %s", other->name, other->runs,
                 other->runs == 1 ? "" : "s", other->bundle ?: "no bundle");
    doc_fact(root, "more", "%s", r->dir);
}

void
shrink_report_text(const struct shrink_report *r, struct buf *out)
{
    const struct shrink_state *s = r->state;
    CLEANUP(doc_free_p) struct doc *root = doc_new();
    struct buf *line = &doc_fact(root, "result", "%s", r->outcome)->text;
    json_t *name;
    size_t i;

    if (r->remark != NULL)
        buf_printf(line, " (%s)", r->remark);
    line = &doc_fact(root, "failure", "found by %s",
                     json_array_size(s->checkers) > 1 ? "any of " : "")
                ->text;
    json_array_foreach (s->checkers, i, name)
        buf_printf(line, "%s%s", i == 0 ? "" : ", ", json_string_value(name));
    report_add_size(root, "before", s->before);
    if (r->result != NULL)
        report_tell_result(root, r);
    else if (r->original != NULL)
        report_tell_original(root, r);
    doc_fact(root, "runs", "%u in %lld s", r->runs,
             (long long)(s->spent_ns / NS_PER_S));
    report_tell_next(root, r);
    doc_write_text(out, root, (struct doc_layout){DOC_LOG, 0, REPORT_INDENT});
}
