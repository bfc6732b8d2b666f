/* SPDX-License-Identifier: Apache-2.0 */
/* The usual names of anomalies. */
#include "config.h"

#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

/* A row matches if the checker, or the model that it checks, starts with 'of',
 * and the witness contains 'words'. The first match wins. */
static const struct name {
    const char *of, *words, *anomaly;
    enum rank rank;
} names[] = {
    {"unexpected_exit", "", "crash", RANK_CAUSE},
    {"fatal_log", "", "fatal error", RANK_CAUSE},
    {"sdk_assertions", "", "failed assertion", RANK_CAUSE},
    {"dual_primary", "", "split brain", RANK_CAUSE},
    {"early_expiration", "", "early lease expiry", RANK_CAUSE},
    {"stale_holder", "", "stale fencing token accepted", RANK_CAUSE},
    {"stale_read", "", "stale read", RANK_SYMPTOM},
    {"lost_write", "", "lost write", RANK_SYMPTOM},
    {"phantom_result", "", "phantom result", RANK_SYMPTOM},
    {"bundle_atomicity", "", "atomicity violation", RANK_SYMPTOM},
    {"retired_vs_not_found", "", "wrong lease state", RANK_SYMPTOM},
    {"position_conflict", "", "log position conflict", RANK_UNSPECIFIC},
    {"agreement", "", "no convergence", RANK_SYMPTOM},
    {"availability", "every fault was healed", "no recovery", RANK_OUTAGE},
    {"availability", "stuck replica", "stuck replica", RANK_OUTAGE},
    {"availability", "", "no progress", RANK_OUTAGE},
    {"quorum_liveness", "", "no progress", RANK_OUTAGE},
    {"failure_outcome", "", "unexpected failure outcome", RANK_OUTAGE},
    {"unique-ids", "twice", "duplicate id", RANK_CAUSE},
    {"bank", "overdrawn", "negative balance", RANK_CAUSE},
    {"bank", "total", "wrong total balance", RANK_CAUSE},
    {"set-full", " twice", "duplicate element", RANK_CAUSE},
    {"set-full", "stale", "stale read", RANK_SYMPTOM},
    {"", "lost: ", "lost write", RANK_SYMPTOM},
    {"", "duplicated: ", "duplicate delivery", RANK_CAUSE},
    {"", "unexpected: ", "value never written", RANK_CAUSE},
    {"", "never added", "value never written", RANK_CAUSE},
    {"", "nothing ever wrote", "value never written", RANK_CAUSE},
    {"", "was never written", "value never written", RANK_CAUSE},
    {"", "a lost update", "lost update", RANK_CAUSE},
    {"", "lost-update", "lost update", RANK_CAUSE},
    {"", "G0,", "write cycle (G0)", RANK_CAUSE},
    {"", "G1a,", "aborted read (G1a)", RANK_CAUSE},
    {"", "G1b,", "intermediate read (G1b)", RANK_CAUSE},
    {"", "G1c,", "circular information flow (G1c)", RANK_CAUSE},
    {"", "G-single,", "read skew (G-single)", RANK_CAUSE},
    {"", "G-single-realtime,", "stale read (G-single-realtime)", RANK_SYMPTOM},
    {"", "G2-item,", "anti-dependency cycle (G2-item)", RANK_CAUSE},
    {"", "had failed", "aborted read", RANK_CAUSE},
    {"", "was read as", "stale read", RANK_SYMPTOM},
    {"", "is too low", "counter too low", RANK_SYMPTOM},
    {"", "is too high", "counter too high", RANK_SYMPTOM},
    {"slots", "certainly held", "double allocation", RANK_CAUSE},
    {"mutex", "", "mutual exclusion violation", RANK_CAUSE},
    {"fenced-lock", "", "mutual exclusion violation", RANK_CAUSE},
    {"lease", "", "mutual exclusion violation", RANK_CAUSE},
    {"linearizable", "", "non-linearizable response", RANK_UNSPECIFIC},
};

static bool
names_starts(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* A compare-and-set that must not have succeeded has overwritten a value that
 * its client never saw. */
static bool
names_is_lost_update(const json_t *core)
{
    unsigned count = 0;
    json_t *call;
    size_t i;

    json_array_foreach ((json_t *)core, i, call) {
        const char *text = json_get_text(call, "text");

        if (!json_get_bool(call, "contradicts"))
            continue;
        if (names_starts(text, "write "))
            continue;
        if (!names_starts(text, "cas ") || strstr(text, ": refused") != NULL ||
            strstr(text, "mismatch") != NULL)
            return false;
        count++;
    }
    return count > 0;
}

void
diagnosis_name(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker");
    bool by_model =
        strcmp(checker, "linearizable") == 0 ||
        (names_starts(checker, q->model) && strchr(checker, '_') == NULL);
    char *name;

    d->rank = RANK_CAUSE;
    if (names_starts(checker, "own_checker") ||
        strcmp(checker, "test_command") == 0) {
        d->anomaly = name =
            arena_strdup(&q->arena, json_get_text(d->checker, "anomaly"));
        while ((name = strchr(name, '-')) != NULL)
            *name = ' ';
        return;
    }
    for (const struct name *n = names; n < names + ARRAY_LEN(names); n++)
        if (((n->of[0] != '\0' && names_starts(checker, n->of)) ||
             (by_model && names_starts(q->model, n->of))) &&
            strstr(d->witness, n->words) != NULL) {
            d->anomaly = n->anomaly;
            d->rank = n->rank;
            if (n->rank == RANK_UNSPECIFIC &&
                diagnosis_has_core(q->analysis, d->checker) &&
                names_is_lost_update(json_object_get(q->analysis, "core"))) {
                d->anomaly = "lost update";
                d->rank = RANK_CAUSE;
            }
            return;
        }
    if (strstr(d->witness, ", so not ") != NULL &&
        !names_starts(d->witness, "no order")) { /* Adya's or Elle's name */
        d->anomaly = arena_printf(&q->arena, "%.*s",
                                  (int)strcspn(d->witness, ",;"), d->witness);
        return;
    }
    d->anomaly = name =
        arena_printf(&q->arena, "%s%s", checker, by_model ? " violation" : "");
    while ((name = strchr(name, '_')) != NULL)
        *name = ' ';
}
