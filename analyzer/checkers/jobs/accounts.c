/* SPDX-License-Identifier: Apache-2.0 */
/* Ends each job as met, broken or excused, and lists the excuses. */
#include "config.h"

#include <inttypes.h>

#include "analyzer/checkers/jobs/rules.h"
#include "base/text/quote.h"

void
accounts_init(struct accounts *a, struct checker_run *run)
{
    *a = (struct accounts){.run = run, .excuses = json_array()};
    a->fates = xcalloc(run->table->jobs->count + 1ul, sizeof(*a->fates));
}

void
accounts_release(struct accounts *a)
{
    free(a->fates);
    counts_release(&a->by_cause);
    json_decref(a->excuses);
}

void
accounts_set(struct accounts *a, uint32_t job, enum fate fate)
{
    if (job != TABLE_NONE && a->fates[job] < fate)
        a->fates[job] = fate;
}

void
accounts_excuse(struct accounts *a, uint32_t job, struct cause cause)
{
    counts_add(&a->by_cause, cause.name, 1);
    if (job != TABLE_NONE && a->fates[job] < FATE_EXCUSED &&
        json_array_size(a->excuses) < EXCUSES_LISTED_MAX)
        json_array_append_new(
            a->excuses,
            json_pack("{s:s, s:s, s:I}", "job",
                      jobs_word(&a->run->table->jobs->names, job).s, "cause",
                      cause.name, "event", (json_int_t)cause.event));
    accounts_set(a, job, FATE_EXCUSED);
}

void
accounts_report(const struct accounts *a, const char *subject)
{
    CLEANUP(buf_release) struct buf parts = {.max = REASON_TEXT_MAX};
    struct checker_run *run = a->run;
    struct obligations *sum =
        &run->opportunities->of[run->property].obligations;
    json_int_t total = 0;
    json_t *details;

    for (uint32_t i = 0; i < run->table->jobs->count; i++) {
        sum->met += a->fates[i] == FATE_MET;
        sum->excused += a->fates[i] == FATE_EXCUSED;
        sum->broken += a->fates[i] == FATE_BROKEN;
    }
    FOR_EACH (cause, a->by_cause) {
        buf_puts(&parts, total > 0 ? ", " : "");
        text_plain(&parts, cause->name, strlen(cause->name));
        buf_printf(&parts, " (%" PRId64 ")", cause->value);
        total += cause->value;
    }
    run->finding.entry.details = details = json_pack("{s:I}", "legal", total);
    if (total == 0)
        return;
    json_object_set(details, "excuses", a->excuses);
    json_object_set_new(
        details, "note",
        json_sprintf("excused %s, by cause: %s", subject, buf_text(&parts)));
}
