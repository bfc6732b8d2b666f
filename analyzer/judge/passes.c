/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/judge/doubts.h"
#include "analyzer/judge/pages.h"
#include "analyzer/judge/passes.h"

static void
pass_host(struct review *r)
{
    host_review(r->run);
}

static void
pass_obstacles(struct review *r)
{
    obstacles_review(r->ops, r->run);
}

static void
pass_unset_keys(struct review *r)
{
    recheck_unset_keys(r->ops, r->run, r->check);
}

static void
pass_cut_history(struct review *r)
{
    if (r->run->table->cut != NULL && r->run->finding.verdict == VERDICT_VALID)
        checker_unknown(r->run, "%s", r->run->table->cut);
}

static void
pass_pages(struct review *r)
{
    pages_review(r->result, r->page_size);
    r->reads_doubted |= r->page_size > 0;
}

static void
pass_doubted_responses(struct review *r)
{
    r->reads_doubted |= doubts_review(r->table, r->result);
}

static void
pass_lock_ttl(struct review *r)
{
    recheck_lock_ttl(r->table, r->result);
}

static void
pass_final_reads(struct review *r)
{
    host_review_final_reads(r->table, r->growing, r->result);
}

static void
pass_own_failure(struct review *r)
{
    FOR_EACH (entry, r->result->checkers) {
        if (!r->table->own_failure || entry->infra ||
            (entry->verdict != CHECKED_VALID &&
             entry->verdict != CHECKED_UNKNOWN))
            continue;
        entry->verdict = CHECKED_UNKNOWN;
        string_set(&entry->reason, r->table->cut);
    }
}

/* The first pass that withdraws a finding gives the reason that users read. */
static const struct {
    enum pass_stage stage;
    void (*run)(struct review *r);
} passes[] = {
    /* A starved or full host explains a timeout. It is first because a quiet
     * host may still show the violation, so the run is worth a repeat. */
    {PASS_AFTER_CHECK, pass_host},
    /* Ordeal's own obstacles explain what the host does not. */
    {PASS_AFTER_CHECK, pass_obstacles},
    /* It checks again with lenient values, through both passes above. It comes
     * after them because a key can make an anomaly legal on any host. */
    {PASS_AFTER_CHECKER, pass_unset_keys},
    /* A history that was not read to its end is not valid. No later pass may
     * replace the checker's verdict as a whole. */
    {PASS_AFTER_CHECKER, pass_cut_history},
    /* A first page explains missing elements. It needs the model's findings,
     * and precedes the user's checkers, whose anomalies it does not know. */
    {PASS_AFTER_MODEL, pass_pages},
    /* The one unset key on which a model's findings depend. */
    {PASS_AFTER_MODEL, pass_lock_ttl},
    /* The table ends where Ordeal failed (load_rewind()). That is the reason
     * for all that is undecided, and the model's verdict is not final either.
     */
    {PASS_AFTER_ALL, pass_own_failure},
    /* A false success can explain any wrong data, so it follows the narrower
     * explanation by pages, and covers the user's checkers too. */
    {PASS_AFTER_ALL, pass_doubted_responses},
    /* It depends on whether the host explained 'agreement'. It is last because
     * a repeat cannot clear what a key must settle. */
    {PASS_AFTER_ALL, pass_final_reads},
};

void
passes_run(enum pass_stage stage, struct review *r)
{
    for (size_t i = 0; i < ARRAY_LEN(passes); i++)
        if (passes[i].stage == stage)
            passes[i].run(r);
}
