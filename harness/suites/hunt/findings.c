/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps one finding for each group of the ledger
 * (harness/suites/ledger/groups.h). The groups are computed anew after each
 * violation and each shrink. A finding stays with the group of the trial whose
 * bundle it keeps, so its number and its folder last.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/text/quote.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/hunt/hunt-internal.h"

/* The groups, and the finding that each has. */
struct matching {
    struct arena arena;
    struct finding_causes causes;
    struct finding_groups groups;
    struct hunt_finding **owners; /* by group; NULL: it has none yet */
};

unsigned
hunt_count_findings(const struct hunt *h, bool known)
{
    unsigned count = 0;

    FOR_EACH (f, h->state.findings)
        count += (f->known != NULL) == known;
    return count;
}

/* ---- matching findings with groups ---- */

/* Returns the trial of the group that left this bundle, or NULL. */
static const struct ledger_trial *
matching_trial(const struct finding_group *group, const char *bundle)
{
    FOR_EACH (t, group->seen.trials)
        if (groups_same_bundle(t->bundle, bundle))
            return t;
    return NULL;
}

static const struct finding_group *
matching_group(const struct matching *m, const struct hunt_finding *f)
{
    const struct finding_group *likely = NULL;

    FOR_EACH (group, m->groups.bugs)
        FOR_EACH (cause, group->causes)
            if (cause->needs == f->needs)
                return group;
    FOR_EACH (group, m->groups.bugs) {
        if (!strings_have(&group->signatures, f->lead))
            continue;
        if (matching_trial(group, f->bundle) != NULL)
            return group;
        if (likely == NULL || group->causes.count == 0)
            likely = group;
    }
    return likely;
}

bool
hunt_finding_is_better(const struct hunt_finding *a,
                       const struct hunt_finding *b)
{
    if ((a->bundle != NULL) != (b->bundle != NULL))
        return a->bundle != NULL;
    return a->known == NULL && b->known != NULL;
}

/* The finding whose shrink explains the group owns it, else the best one. */
static void
matching_offer(struct matching *m, const struct finding_group *group,
               struct hunt_finding *f)
{
    struct hunt_finding **owner = &m->owners[group->index];

    if (group->causes.count > 0
            ? group->causes.items[0]->needs == f->needs
            : *owner == NULL || hunt_finding_is_better(f, *owner))
        *owner = f;
}

static void
matching_init(struct matching *m, const struct hunt *h)
{
    *m = (struct matching){0};
    FOR_EACH (f, h->state.findings) {
        struct finding_cause *cause;

        if (f->needs == NULL)
            continue;
        cause = arena_alloc(&m->arena, sizeof(*cause));
        *cause = (struct finding_cause){.signature = f->lead,
                                        .checker = f->checker,
                                        .anomaly = f->anomaly,
                                        .bundle = f->bundle,
                                        .needs = f->needs,
                                        .settings = &f->settings,
                                        .shows = &f->shows,
                                        .grouped = &f->signatures};
        LIST_ADD(m->causes, cause);
    }
    groups_find(&h->pool.ledger, &(struct verdict_plan){0}, &h->known,
                &m->causes, &m->groups);
    m->owners =
        arena_alloc(&m->arena, (m->groups.bugs.count + 1) * sizeof(*m->owners));
    FOR_EACH (f, h->state.findings) {
        const struct finding_group *group = matching_group(m, f);

        if (group != NULL)
            matching_offer(m, group, f);
    }
}

static void
matching_release(struct matching *m)
{
    groups_release(&m->groups);
    list_release(&m->causes.list);
    arena_release(&m->arena);
}

/* Removes the findings that own no group; their folders stay. A hunt keeps one
 * whose signature a damaged ledger has lost. */
static void
hunt_drop_unmatched(struct hunt *h, const struct matching *m)
{
    for (size_t i = h->state.findings.count; i-- > 0;) {
        struct hunt_finding *f = h->state.findings.items[i];
        const struct finding_group *group = matching_group(m, f);
        struct hunt_finding *owner =
            group == NULL ? NULL : m->owners[group->index];

        if (owner == f || (h->state.parts == NULL &&
                           DICT_GET(m->groups.signatures, f->lead) == NULL))
            continue;
        if (owner != NULL) {
            strings_add_all(&owner->signatures, &f->signatures);
            /* They stay one bug without the shrink that goes with it. */
            if (f->needs != NULL && strings_have(&group->signatures, f->lead))
                strings_add(&owner->shows, f->lead);
            gate_live_say(&h->live,
                          xasprintf("finding %" PRId64
                                    " is the same as finding %" PRId64 "\n",
                                    f->number, owner->number));
        }
        hunt_finding_free(list_remove(&h->state.findings.list, i));
        h->state.merged++;
    }
}

/* A finding that goes takes its shrink along, which may change the groups. */
static void
matching_settle(struct matching *m, struct hunt *h)
{
    for (;;) {
        size_t before = h->state.findings.count;

        matching_init(m, h);
        hunt_drop_unmatched(h, m);
        if (h->state.findings.count == before)
            return;
        matching_release(m);
    }
}

void
hunt_drop_duplicates(struct hunt *h)
{
    CLEANUP(matching_release) struct matching m;

    matching_settle(&m, h);
}

/* ---- evidence ---- */

/* Returns what names the group in a trial: a crash, else what leads the run's
 * diagnosis, else the first. NULL: the group is new, but known in this trial.
 */
static const struct ledger_finding *
hunt_lead_of(const struct hunt *h, const struct finding_group *group,
             const struct ledger_trial *t, const char *diagnosed)
{
    const struct ledger_finding *lead = NULL;

    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];

        if (f->excused || !strings_have(&group->signatures, f->signature) ||
            (group->seen.match.fit != KNOWN_ACCEPTED &&
             known_find(&h->known, t, f).fit == KNOWN_ACCEPTED))
            continue;
        if (finding_is_crash(f))
            return f;
        if (lead == NULL || (string_is(f->checker, diagnosed) &&
                             !string_is(lead->checker, diagnosed)))
            lead = f;
    }
    return lead;
}

static void
hunt_name_finding(struct hunt_finding *f, const struct ledger_finding *lead,
                  const struct trial_bundle *b)
{
    string_set(&f->lead, lead->signature);
    string_set(&f->checker, lead->checker);
    string_set(&f->anomaly, lead->anomaly);
    string_set(&f->setting, lead->setting);
    string_set(&f->text, trial_bundle_headline(b, lead->signature,
                                               lead->checker, lead->text));
    free(f->title);
    f->title = trial_bundle_title(b, lead->signature, lead->checker);
}

static void
hunt_announce(struct hunt *h, const struct hunt_finding *f)
{
    CLEANUP(buf_release) struct buf line = {.max = HUNT_REPORT_BYTES_MAX};
    const char *title = f->title == NULL ? f->lead : f->title;

    buf_printf(&line, "finding %" PRId64 ": ", f->number);
    text_plain(&line, title, strlen(title));
    buf_printf(&line,
               h->live.terminal ? "\n    %s/%s/report.html\n" : " (%s/%s)\n",
               h->pool.dir, f->bundle);
    gate_live_say(&h->live, buf_take(&line));
}

/* Gives the finding the bundle of the trial. Returns false if that is gone, or
 * does not show it. */
static bool
hunt_keep_evidence(struct hunt *h, struct hunt_finding *f,
                   const struct finding_group *group,
                   const struct hunt_trial *t)
{
    const struct ledger_finding *lead =
        hunt_lead_of(h, group, t->record, t->bundle.diagnosed);
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    bool down;

    if (t->bundle.dir == NULL || lead == NULL)
        return false;
    hunt_assign_place(h, t->bundle.dir, folder, &f->bundle);
    if (f->needs != NULL && f->scenario != NULL)
        return true; /* it keeps its shrunk scenario */
    hunt_name_finding(f, lead, &t->bundle);
    down = finding_is_crash(lead) || string_is(lead->checker, "availability");
    string_set(&f->crash_point,
               down && t->draft != NULL ? t->draft->failed_point : NULL);
    draft_free(f->draft);
    f->draft = draft_copy(t->draft);
    /* A later hunt for only this workload must repeat the draft. */
    if (f->draft != NULL && f->draft->failed_workload != NULL &&
        more_workloads_put_first(f->draft->scenario, f->draft->failed_workload))
        string_set(&f->draft->family, f->draft->failed_workload);
    f->of_sweep = t->record->purpose == PURPOSE_STATES;
    hunt_save_scenario(h, f, &t->bundle);
    return true;
}

/* The same for an earlier trial, whose bundle only exists if it has a place. */
static bool
hunt_share_evidence(struct hunt *h, struct hunt_finding *f,
                    const struct finding_group *group,
                    const struct ledger_trial *record)
{
    const char *place = hunt_place_of(h, record->bundle);
    CLEANUP_FREE char *dir =
        place == NULL ? NULL : xasprintf("%s/%s", h->pool.dir, place);
    struct hunt_trial t = {.record = record};
    bool kept = trial_bundle_load(&t.bundle, dir) &&
                hunt_keep_evidence(h, f, group, &t);

    trial_bundle_release(&t.bundle);
    return kept;
}

/* A new finding needs the bundle of a trial in which it was new. */
static bool
hunt_has_evidence(const struct hunt *h, const struct hunt_finding *f,
                  const struct finding_group *group)
{
    const struct ledger_trial *t = matching_trial(group, f->bundle);

    return f->bundle != NULL &&
           (t == NULL || hunt_lead_of(h, group, t, NULL) != NULL);
}

/* ---- regrouping ---- */

/* Returns NULL if the hunt has too many findings. */
static struct hunt_finding *
hunt_new_finding(struct hunt *h, const struct finding_group *group)
{
    const struct ledger_finding *lead = NULL;
    struct hunt_state *s = &h->state;
    struct hunt_finding *f;

    if (hunt_count_findings(h, group->seen.match.fit == KNOWN_ACCEPTED) >=
        HUNT_FINDINGS_MAX)
        return NULL;
    FOR_EACH (t, group->seen.trials)
        if (lead == NULL)
            lead = hunt_lead_of(h, group, t, NULL);
    assert(lead != NULL);
    f = LIST_NEW(s->findings);
    f->number = (int64_t)s->findings.count + s->merged;
    f->first_trial = s->trial_count;
    f->found_ms = pool_spent_ns(&h->pool) / NS_PER_MS;
    hunt_name_finding(f, lead, &(struct trial_bundle){0});
    return f;
}

static void
hunt_copy_group(struct hunt_finding *f, const struct finding_group *group)
{
    struct known_match match = group->seen.match;

    /* Its signatures keep their order. */
    for (size_t i = f->signatures.count; i-- > 0;)
        if (!strings_have(&group->signatures, f->signatures.items[i]))
            free(list_remove(&f->signatures.list, i));
    strings_add_all(&f->signatures, &group->signatures);
    f->trials = (int64_t)group->seen.trials.count;
    string_set(&f->known,
               match.fit == KNOWN_ACCEPTED ? match.entry->link : NULL);
    string_set(&f->expired,
               match.fit == KNOWN_EXPIRED ? match.entry->expires : NULL);
}

static void
hunt_update_finding(struct hunt *h, struct hunt_finding *f,
                    const struct finding_group *group,
                    const struct hunt_trial *fresh)
{
    bool evident = hunt_has_evidence(h, f, group);
    bool announced = evident && f->known == NULL;

    hunt_copy_group(f, group);
    FOR_EACH (t, group->seen.trials) {
        if (fresh != NULL && fresh->record == t) {
            evident = evident || hunt_keep_evidence(h, f, group, fresh);
            hunt_note_precursors(f, fresh);
        } else if (!evident) {
            evident = hunt_share_evidence(h, f, group, t);
        }
    }
    if (evident && f->known == NULL && !announced)
        hunt_announce(h, f);
}

void
hunt_regroup(struct hunt *h, const struct hunt_trial *fresh)
{
    CLEANUP(matching_release) struct matching m;

    matching_settle(&m, h);
    FOR_EACH (group, m.groups.bugs) {
        struct hunt_finding *f = m.owners[group->index];

        if (f != NULL || (f = hunt_new_finding(h, group)) != NULL)
            hunt_update_finding(h, f, group, fresh);
    }
}
