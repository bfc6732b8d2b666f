/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored ledgers have a shape only as a part of the signature, whose format is
 * fixed: "CHECKER: EXIT: ERROR (empty newest log.*, empty older snap.*)".
 */
#include "config.h"

#include <string.h>

#include "analyzer/anomaly.h"
#include "base/cleanup.h"
#include "base/faults/fault-traits.h"
#include "harness/suites/ledger/kinship.h"

#define KINSHIP_SHAPE " (empty "

bool
kinship_of_anomalies(const char *a, const char *b)
{
    return string_is(a, b) &&
           (string_is(a, anomaly_info(FOUND_LOST)->name) ||
            string_is(a, anomaly_info(FOUND_STALE_READ)->name));
}

/* A later write hides a loss from the final reads. Under a partition or a
 * pause, a stale read has causes of its own. */
bool
kinship_is_symptom(const char *cause, const struct strings *needs,
                   const char *symptom)
{
    static const enum anomaly of_loss[] = {FOUND_STALE_READ, FOUND_STALE_CAS,
                                           FOUND_COUNTER_LOW};
    bool lost_at_restart = string_is(cause, anomaly_info(FOUND_LOST)->name);

    if (needs->count == 0)
        return false;
    FOR_EACH (kind, *needs)
        lost_at_restart &= fault_has(kind, FAULT_RESTARTS);
    for (size_t i = 0; lost_at_restart && i < ARRAY_LEN(of_loss); i++)
        if (string_is(symptom, anomaly_info(of_loss[i])->name))
            return true;
    return kinship_of_anomalies(cause, symptom);
}

/* Returns the signature without its shape, whose parts it adds to 'files'. */
static char *
kinship_split(const char *signature, struct strings *files)
{
    char *stem = xstrdup(signature), *shape = NULL;

    for (char *at = stem; (at = strstr(at, KINSHIP_SHAPE)) != NULL; at++)
        shape = at;
    if (shape == NULL || shape[strlen(shape) - 1] != ')')
        return stem;
    shape[strlen(shape) - 1] = '\0';
    *shape++ = '\0';
    for (char *part; (part = strsep(&shape, ",")) != NULL;)
        strings_add(files, part + strspn(part, " ("));
    return stem;
}

static bool
kinship_includes(const struct strings *all, const struct strings *some)
{
    FOR_EACH (one, *some)
        if (!strings_have(all, one))
            return false;
    return true;
}

bool
kinship_of_shapes(const char *signature, const struct strings *group)
{
    CLEANUP(strings_release) struct strings own = {0};
    CLEANUP_FREE char *stem = kinship_split(signature, &own);
    const char *ended = strstr(stem, ": ");
    bool related = false;

    /* An exit status without an error says too little. */
    if (ended == NULL || strstr(ended + 1, ": ") == NULL)
        return false;
    FOR_EACH (other, *group) {
        CLEANUP(strings_release) struct strings files = {0};
        CLEANUP_FREE char *other_stem = kinship_split(other, &files);

        if (!string_is(stem, other_stem))
            continue;
        if (!kinship_includes(&own, &files) && !kinship_includes(&files, &own))
            return false;
        related = true;
    }
    return related;
}
