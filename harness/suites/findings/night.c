/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/digest.h"
#include "harness/suites/findings/night.h"
#include "harness/suites/ledger/fix-check.h"
#include "harness/suites/ledger/verdict.h"

#define NIGHT_ENTRY_DIGEST_LEN 8

static const char *const night_kinds[] = {"gate", "part", "hunt", "sample",
                                          NULL};

static void
night_load_trial(const json_t *json, void *into)
{
    struct night_trial *t = into;

    t->record = ledger_trial_from_json(&t->arena, json);
}

static json_t *
night_save_trial(const void *from)
{
    const struct night_trial *t = from;

    return ledger_trial_to_json(t->record);
}

static void
night_release_trial(void *value)
{
    arena_release(&((struct night_trial *)value)->arena);
}

#define SCHEMA_OF struct night_build
static const struct schema build_schema =
    SCHEMA(MEMBER_AS("definition", parts[BUILD_DEFINITION]),
           MEMBER_AS("files", parts[BUILD_FILES]),
           MEMBER_AS("images", parts[BUILD_IMAGES]),
           MEMBER_AS("version", parts[BUILD_VERSION]),
           MEMBER_AS("inputs", parts[BUILD_INPUTS]));
#undef SCHEMA_OF

#define SCHEMA_OF struct night_runs
static const struct schema runs_schema = SCHEMA(
    MEMBER(count), MEMBER(system), MEMBER(lead), MEMBER(scenario), MEMBER(rate),
    MEMBER_SPARSE(others), MEMBER_SPARSE(others_failed), MEMBER_SPARSE(despite),
    MEMBER_SPARSE(properties),
    MEMBER_AT("trial", trial, .kind = SCHEMA_CUSTOM, .load = night_load_trial,
              .save = night_save_trial, .release = night_release_trial));
#undef SCHEMA_OF

#define SCHEMA_OF struct night
const struct schema night_schema = SCHEMA(
    MEMBER_AS("ordeal-findings", format), MEMBER(directory), MEMBER(seed),
    MEMBER(revision), MEMBER(ledger_bytes), MEMBER_SPARSE(unsettled),
    MEMBER_WORD(kind, night_kinds), MEMBER(suite), MEMBER(started_s),
    MEMBER_SPARSE(passed), MEMBER_SPARSE(release), MEMBER_SPARSE(by_cause),
    MEMBER(systems), MEMBER(knobs), MEMBER_LIST(builds, build_schema),
    MEMBER(commit), MEMBER(change), MEMBER_SPARSE(dirty), MEMBER_SPARSE(depth),
    MEMBER_SPARSE(shallow), MEMBER_SPARSE(unmerged),
    MEMBER_SPARSE(branch_files), MEMBER_SPARSE(entries), MEMBER(known),
    MEMBER_LIST(runs, runs_schema), MEMBER_SPARSE(unfit),
    MEMBER_SPARSE(left_out), MEMBER_SPARSE(outages_ms));
#undef SCHEMA_OF

void
night_free_p(struct night **n)
{
    schema_free(&night_schema, TAKE(*n));
}

struct night *
night_copy_header(const struct night *n)
{
    struct night header = *n;

    header.builds.list = header.runs.list = (struct list){0};
    return schema_copy(&night_schema, &header);
}

bool
night_is_whole(const struct night *n)
{
    FOR_EACH (r, n->runs)
        if (r->system == NULL || r->trial.record == NULL || r->count == 0)
            return false;
    return n->format == NIGHT_FORMAT && n->directory != NULL &&
           n->seed != NULL && n->suite != NULL;
}

bool
night_has_failure(const struct night *n, const char *system)
{
    FOR_EACH (r, n->runs)
        if (r->lead != NULL && string_is(r->system, system ?: r->system))
            return true;
    return false;
}

struct build
night_build_borrow(const struct night_build *b)
{
    struct build borrowed = {0};

    memcpy(borrowed.parts, b->parts, sizeof(borrowed.parts));
    return borrowed;
}

void
night_add_build(struct night *n, const struct build *b)
{
    struct night_build *same = NULL;

    FOR_EACH (listed, n->builds) {
        const struct build other = night_build_borrow(listed);

        same = build_differs(b, &other) ? same : listed;
    }
    same = same ?: LIST_NEW(n->builds);
    for (enum build_part part = 0; part < BUILD_PART_COUNT; part++)
        if (b->parts[part] != NULL)
            string_set(&same->parts[part], b->parts[part]);
}

/* Returns a digest of the entry's link, followed by one of the whole entry. */
static char *
night_name_entry(const struct known *known, size_t index)
{
    const char *link = known->entries[index].link;

    return xasprintf("%.*s%.*s", NIGHT_ENTRY_DIGEST_LEN,
                     digest_of(link, strlen(link)).hex, NIGHT_ENTRY_DIGEST_LEN,
                     digest_of_json(json_array_get(known->file, index)).hex);
}

void
night_note_entries(struct night *n, const struct known *known)
{
    for (size_t i = 0; i < known->count; i++)
        LIST_ADD(n->entries, night_name_entry(known, i));
}

bool
night_had_entry(const struct night *n, const struct known *known, size_t index,
                bool unedited)
{
    CLEANUP_FREE char *name = night_name_entry(known, index);

    FOR_EACH (entry, n->entries)
        if (strncmp(entry, name,
                    unedited ? strlen(name) : NIGHT_ENTRY_DIGEST_LEN) == 0)
            return true;
    return false;
}

/* ---- runs ---- */

bool
night_trial_passes(const struct ledger_trial *t, const struct known *known)
{
    bool lacks_only_faults = t->status == STATUS_INSUFFICIENT;

    for (size_t i = 0; i < t->reason_count; i++)
        lacks_only_faults &= t->reasons[i].cause == CAUSE_FAULT;
    return t->state == LEDGER_FINISHED && !ledger_trial_is_excused(t) &&
           (lacks_only_faults ||
            verdict_of_trial(t, NULL, known).status == STATUS_PASSED);
}

/* Returns whether each known entry that accepts 'old' also accepts 'f'. */
static bool
night_finding_implies(const struct ledger_trial *earlier,
                      const struct ledger_finding *old,
                      const struct ledger_trial *t,
                      const struct ledger_finding *f)
{
    for (size_t i = 0; i < earlier->fault_count; i++) {
        bool met = !ledger_fault_precedes(&earlier->faults[i], old);

        for (size_t k = 0; k < t->fault_count; k++)
            met |= string_is(t->faults[k].kind, earlier->faults[i].kind) &&
                   ledger_fault_precedes(&t->faults[k], f);
        if (!met)
            return false;
    }
    return string_is(old->signature, f->signature) &&
           string_is(old->anomaly ?: "", f->anomaly ?: "");
}

static bool
night_has_faults_of(const struct ledger_trial *t,
                    const struct ledger_trial *other)
{
    for (size_t i = 0; i < other->fault_count; i++)
        if (fix_confirmed(t, other->faults[i].kind) !=
            fix_confirmed(other, other->faults[i].kind))
            return false;
    return true;
}

/* Retests are a sample, so they need equal faults. Of other failures, only
 * those matter that a known entry could tell from the earlier ones. */
static bool
night_runs_cover(const struct night_runs *r, const struct ledger_trial *t)
{
    const struct ledger_trial *old = r->trial.record;

    if (build_differs(&old->build, &t->build) ||
        old->finding_count != t->finding_count || old->starved != t->starved ||
        (t->starved && old->operations != t->operations) ||
        (t->finding_count == 0 && old->window_ns != t->window_ns) ||
        (old->status == STATUS_INSUFFICIENT) !=
            (t->status == STATUS_INSUFFICIENT) ||
        !string_is(old->source ?: "", t->source ?: "") ||
        !string_is(old->stored ?: "", t->stored ?: ""))
        return false;
    for (size_t i = 0; i < t->finding_count; i++)
        if (!night_finding_implies(old, &old->findings[i], t, &t->findings[i]))
            return false;
    return t->stored == NULL ||
           (night_has_faults_of(t, old) && night_has_faults_of(old, t));
}

/* The result borrows from the trial and the arena. */
static struct ledger_trial
night_reduce(const struct ledger_trial *t, const struct strings *signatures,
             struct arena *a)
{
    bool starved = t->starved && signatures->count == 0;
    struct ledger_trial brief = {
        .id = t->id,
        .purpose = t->purpose,
        .state = t->state,
        .status = t->status,
        .seed = t->seed,
        .scenario = t->purpose == PURPOSE_ROW ? t->scenario : NULL,
        .source = string_is(t->source, NIGHT_RECHECK) ? t->source : NULL,
        .stored = t->stored,
        .window_ns = t->window_ns,
        .starved = starved,
        .longest.uptime_ns = signatures->count > 0 ? t->longest.uptime_ns : 0,
        .operations = starved || signatures->count > 0 ? t->operations : 0,
        .faults = t->faults,
        .fault_count = t->fault_count,
        .findings =
            arena_alloc(a, (t->finding_count + 1) * sizeof(*t->findings))};

    memcpy(brief.build.parts, t->build.parts, sizeof(brief.build.parts));
    for (size_t i = 0; i < t->finding_count; i++) {
        if (t->findings[i].excused ||
            !strings_have(signatures, t->findings[i].signature))
            continue;
        brief.findings[brief.finding_count] = t->findings[i];
        brief.findings[brief.finding_count++].text = NULL;
    }
    return brief;
}

struct night_runs *
night_add_run(struct night *n, const char *system, const struct ledger_trial *t,
              const struct strings *signatures, bool apart)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct ledger_trial brief = night_reduce(t, signatures, &a);
    CLEANUP(strings_release) struct strings despite = {0}, properties = {0};
    json_auto_t *json = NULL;
    struct night_runs *added;

    for (size_t i = 0; signatures->count == 0 && i < t->finding_count; i++)
        strings_add(&despite, t->findings[i].checker);
    for (size_t i = 0; i < t->property_count; i++)
        if (t->properties[i].state ==
            (signatures->count == 0 ? PROPERTY_UNTESTED : PROPERTY_VIOLATED))
            strings_add(&properties, t->properties[i].property);
    FOR_EACH (r, n->runs)
        if (!apart && r->rate == NULL && string_is(r->system, system) &&
            strings_compare(&r->despite, &despite) == 0 &&
            (r->lead != NULL ||
             strings_compare(&r->properties, &properties) == 0) &&
            night_runs_cover(r, &brief)) {
            r->count++;
            return NULL;
        }
    added = LIST_NEW(n->runs);
    added->count = 1;
    added->system = xstrdup(system);
    added->lead = signatures->count == 0 ? NULL : xstrdup(signatures->items[0]);
    added->scenario = xstrdup_or_null(t->stored);
    strings_add_all(&added->despite, &despite);
    strings_add_all(&added->properties, &properties);
    json = ledger_trial_to_json(&brief);
    night_load_trial(json, &added->trial);
    return added;
}
