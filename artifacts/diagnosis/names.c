/* SPDX-License-Identifier: Apache-2.0 */
/* Names the anomaly of a checker by the analyzer's table. */
#include "config.h"

#include "analyzer/analysis.h"
#include "analyzer/checkers.h"
#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

/* Older releases did not record the anomaly, so their history is checked again.
 * Returns "" if that does not find it. */
static const char *
names_recheck(struct inquiry *q, const char *checker)
{
    const struct analyzer_options options = {0};
    const struct checker_result *entry;
    struct error ignored = {0};

    if (q->rechecked == NULL &&
        analyzer_run(q->history, &options, &q->rechecked, &ignored) < 0)
        return "";
    entry = result_checker(q->rechecked->whole, checker);
    return entry != NULL && entry->anomaly != NULL ? entry->anomaly : "";
}

void
diagnosis_identify(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker"), *suffix;
    const json_t *rules = json_object_get(d->checker, "witnesses");
    const char *first = json_get_text(json_array_get(rules, 0), "anomaly");
    const char *wrong = anomaly_info(FOUND_WRONG_STATE)->id;

    d->id = json_get_string(d->checker, "anomaly") ?: names_recheck(q, checker);
    /* If no read was behind, "stale read" must not lead. */
    if (json_array_size(rules) == 1 && json_array_find(rules, "anomaly", wrong))
        d->id = wrong;
    if (anomaly_info(anomaly_find(first, &suffix))->rank == RANK_RETRY)
        d->id = first;
    d->found = checker_names_anomalies(checker) ? FOUND_NONE
                                                : anomaly_find(d->id, &suffix);
}

void
diagnosis_name(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker");
    bool own = checker_names_anomalies(checker);
    bool by_model = strncmp(checker, q->model, strlen(q->model)) == 0 &&
                    strchr(checker, '_') == NULL;
    char *name;

    d->anomaly = own ? NULL : anomaly_name(d->id, &d->rank);
    if (d->anomaly != NULL)
        return;
    if (strcmp(checker, "linearizable") == 0) {
        d->anomaly =
            anomaly_name(anomaly_info(FOUND_NON_LINEARIZABLE)->id, &d->rank);
        return;
    }
    d->rank = RANK_CAUSE;
    d->anomaly = name = own ? arena_strdup(&q->arena, d->id)
                            : arena_printf(&q->arena, "%s%s", checker,
                                           by_model ? " violation" : "");
    while ((name = strchr(name, own ? '-' : '_')) != NULL)
        *name = ' ';
}
