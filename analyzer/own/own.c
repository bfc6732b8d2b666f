/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/own/own.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/redact.h"

char *
own_line(const char *text, size_t max)
{
    CLEANUP(buf_release) struct buf out = {.max = 4 * max};
    CLEANUP_FREE char *copy = xstrdup(text);
    size_t len = strnlen(text, max);

    redact(copy, strlen(copy));
    text_plain(&out, copy, len);
    return xasprintf("%s%s", buf_text(&out), text[len] == '\0' ? "" : "...");
}

void
own_conclude(const struct table *t, const char *checker, const char *reason,
             struct workload_result *result)
{
    CLEANUP_FREE char *line = NULL;

    if (reason == NULL && t->cut == NULL) {
        result_add_checker(result, checker, CHECKED_VALID);
        return;
    }
    line = own_line(reason == NULL ? t->cut : reason, WITNESS_TEXT_MAX);
    result_add_unknown(result, checker, line);
}

/* Repeats what the program said in the run, if that is known. */
static void
own_recall_program(const struct table *t,
                   const struct workload_result *recorded,
                   struct workload_result *result)
{
    CLEANUP_FREE char *reason =
        xasprintf("the run's checker program (%s) was not run; to run one, "
                  "use 'ordeal check --program COMMAND'",
                  json_get_text(t->meta, "checker_program"));
    bool found = false;

    for (size_t i = 0; recorded != NULL && i < recorded->checkers.count; i++) {
        const struct checker_result *entry = recorded->checkers.items[i];
        struct checker_result *copy;

        if (!checker_names_anomalies(entry->checker) || entry->workload != NULL)
            continue;
        copy = LIST_ADD(result->checkers,
                        schema_copy(&checker_result_schema, entry));
        copy->recorded = found = true;
    }
    if (!found)
        own_conclude(t, OWN_CHECKER, reason, result);
}

void
own_check(const char *history, const struct table *t,
          const struct analyzer_options *options,
          struct workload_result *result)
{
    const struct remark *broken = table_last_note(t, "workload_broken");

    /* A user's program may need the end of a history, such as its final reads.
     */
    if (options->program != NULL && t->own_failure)
        own_conclude(t, OWN_CHECKER, NULL, result);
    else if (options->program != NULL)
        own_check_program(history, t, options, result);
    if (options->checkers != NULL)
        return;
    if (options->program == NULL &&
        json_object_get(t->meta, "checker_program") != NULL)
        own_recall_program(t, options->recorded, result);
    if (json_get_is(t->meta, "own", "command"))
        own_check_command(history, t, result);
    else if (broken != NULL)
        own_conclude(t, OWN_GENERATOR, fields_text(&broken->fields, "text"),
                     result);
}

const struct checker_ops checker_own_generator_ops = {
    .name = OWN_GENERATOR,
    .description = "the user's generator runs to the end",
    .kind = CHECKER_DATA,
    .by_user = true,
    .never_invalid = true,
    .claims_nothing = true,
};
