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
             json_t *result)
{
    CLEANUP_FREE char *line = NULL;

    if (reason == NULL && t->cut == NULL) {
        report_add_entry(result,
                         json_pack("{s:s, s:s, s:i}", "checker", checker,
                                   "verdict", "valid", "count", 0));
        return;
    }
    line = own_line(reason == NULL ? t->cut : reason, WITNESS_TEXT_MAX);
    report_add_unknown(result, checker, line);
}

/* Repeats what the program said in the run, if that is known. */
static void
own_recall_program(const struct table *t, const json_t *recorded,
                   json_t *result)
{
    CLEANUP_FREE char *reason =
        xasprintf("the run's checker program (%s) was not run; to run one, "
                  "use 'ordeal check --program COMMAND'",
                  json_get_text(t->meta, "checker_program"));
    bool found = false;
    json_t *entry;
    size_t i;

    json_array_foreach ((json_t *)recorded, i, entry) {
        if (strncmp(json_get_text(entry, "checker"), OWN_CHECKER,
                    strlen(OWN_CHECKER)) != 0 ||
            json_object_get(entry, "workload") != NULL)
            continue;
        entry = json_deep_copy(entry);
        json_object_set_new(entry, "recorded", json_true());
        report_add_entry(result, entry);
        found = true;
    }
    if (!found)
        own_conclude(t, OWN_CHECKER, reason, result);
}

void
own_check(const char *history, const struct table *t,
          const struct analyzer_options *options, json_t *result)
{
    const struct remark *broken = table_last_note(t, "workload_broken");

    if (options->program != NULL)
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
