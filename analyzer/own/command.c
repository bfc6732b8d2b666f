/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_command: every run of a test command that came to its end passed. Each
 * failed run is one of the entry's "crashes", so reports quote its output. Each
 * failed test is one of its "witnesses", so that a known one hides no other.
 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>

#include "analyzer/own/own.h"
#include "base/json-get.h"
#include "base/log-template.h"

#define COMMAND_ANOMALY "failed-test"
#define COMMAND_FAILURES_MAX 16
#define COMMAND_TESTS_MAX 1024
#define COMMAND_QUOTE_LINES 20
#define COMMAND_LINE_MAX 300

/* How Go, pytest, unittest, cargo and TAP name a failed test. */
static bool
command_names_test(const char *line)
{
    return strstr(line, "FAIL: ") != NULL || strstr(line, "... FAILED") ||
           strncmp(line, "FAILED ", 7) == 0 || strncmp(line, "not ok ", 7) == 0;
}

/* Returns the first line that names a failed test, else the last one. */
static char *
command_quote(const char *output, struct strings *quote)
{
    CLEANUP_FREE char *copy = xstrdup(output);
    const char *best = "";
    char *save = NULL;

    for (char *line = strtok_r(copy, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save)) {
        CLEANUP_FREE char *plain = own_line(line, COMMAND_LINE_MAX);

        best = command_names_test(best) ? best : line;
        strings_append(quote, plain);
        if (quote->count > COMMAND_QUOTE_LINES)
            free(list_remove(&quote->list, 0));
    }
    return own_line(best, COMMAND_LINE_MAX);
}

/* Returns the length of a test's name that only "(" or the end follows. The
 * parentheses belong to it unless they have Go's duration. */
static size_t
command_name_length(const char *name)
{
    size_t len = strcspn(name, " ");

    if (name[len] == '\0' ||
        (name[len + 1] == '(' && isdigit((unsigned char)name[len + 2])))
        return len;
    if (name[len + 1] != '(' || strchr(name, ')') == NULL)
        return 0;
    return (size_t)(strchr(name, ')') - name) + 1;
}

/* Returns the name of the test that the line reports as failed; "" if the line
 * has free text in its place; NULL if it reports none. The caller frees. */
static char *
command_test_name(const char *line)
{
    const char *name = strstr(line, "FAIL: "), *end;
    size_t len;

    if (strncmp(line, "not ok ", 7) == 0) { /* TAP */
        if (strstr(line, "# TODO") != NULL)
            return NULL;
        name = line + 7 + strspn(line + 7, "0123456789 -");
        name = name[0] == '\0' ? line : name;
        len = strcspn(name, "#");
    } else if (strncmp(line, "FAILED ", 7) == 0) { /* pytest */
        name = line + 7;
        if (name[0] == '(') /* the summary of unittest */
            return NULL;
        end = strstr(name, " - ");
        len = end == NULL ? strlen(name) : (size_t)(end - name);
    } else if ((end = strstr(line, "... FAILED")) != NULL) { /* cargo */
        name = line + (strncmp(line, "test ", 5) == 0 ? 5 : 0);
        len = (size_t)(end - name);
    } else if (name != NULL) { /* Go, unittest */
        name += 6;
        len = command_name_length(name);
    } else if (strncmp(line, "ERROR: test", 11) == 0 &&
               command_name_length(line + 7) > 0) {
        name = line + 7;
        len = command_name_length(name);
    } else {
        return NULL;
    }
    while (len > 0 && name[len - 1] == ' ')
        len--;
    return xasprintf("%.*s", (int)len, name);
}

/* Returns the name of a failure that is no failed test: pytest's error in a
 * fixture or an import, and Go's panic or failed build. Else NULL. */
static char *
command_error_name(const char *line)
{
    const char *end = strstr(line, " - "), *file = strstr(line, ".py");
    char masked[LOG_TEMPLATE_MAX];

    if (strncmp(line, "ERROR ", 6) == 0 && file != NULL &&
        file < line + 6 + strcspn(line + 6, " ") &&
        (file[3] == '\0' || file + 3 == end || strncmp(file + 3, "::", 2) == 0))
        return xasprintf(
            "%.*s", (int)(end == NULL ? strlen(line) : (size_t)(end - line)),
            line);
    if (strncmp(line, "panic: ", 7) == 0 ||
        (strncmp(line, "FAIL", 4) == 0 && strstr(line, " failed]") != NULL))
        return xstrdup(log_template(line, strlen(line), masked));
    return NULL;
}

static struct result_witness *
command_witness(const char *text, const json_t *invoke, const struct event *e)
{
    struct result_witness *w = result_witness_new(NULL, text);

    event_list_add(&w->events, json_get_int(invoke, "index"));
    event_list_add(&w->events, (int64_t)e->index);
    return w;
}

/* Adds a witness, unless the test has one. 'test' may be "". */
static void
command_add_test(struct checker_result *entry, const char *line,
                 const char *test, const json_t *invoke, const struct event *e)
{
    struct result_witnesses *all = &entry->witnesses;
    /* An error of unittest alone is named by the summary of its run. */
    const char *alone = test[0] != '\0' && strncmp(line, "ERROR: ", 7) == 0
                            ? "FAILED (errors=1)"
                            : line;
    char masked[LOG_TEMPLATE_MAX], text[WITNESS_TEXT_MAX];
    struct result_witness *w;

    log_template(alone, strlen(alone), masked);
    FOR_EACH (other, *all)
        if (string_is(other->line, masked) && string_is(other->test, test))
            return;
    anomaly_say(text, sizeof(text),
                "run %" PRId64 " ended with exit status %" PRId64 "%s%s",
                json_get_int(invoke, "run"), fields_number(&e->fields, "exit"),
                line[0] == '\0' ? "" : ": ", line);
    if (all->count == COMMAND_TESTS_MAX) {
        test = FINDINGS_OVERFLOW;
        snprintf(masked, sizeof(masked), "%s", test);
    }
    if (all->count > COMMAND_TESTS_MAX)
        return;
    w = LIST_ADD(*all, command_witness(text, invoke, e));
    w->anomaly = xstrdup(COMMAND_ANOMALY);
    w->test = result_text(test);
    w->line = result_text(masked);
}

/* 'best' stands for a run whose output names no test. */
static void
command_add_tests(struct checker_result *entry, const char *best,
                  const json_t *invoke, const struct event *e)
{
    CLEANUP_FREE char *copy =
        xasprintf("%s\n%s", fields_text(&e->fields, "earlier"),
                  fields_text(&e->fields, "output"));
    json_auto_t *errors = json_object();
    const char *name;
    char *save = NULL;
    bool any = false;
    json_t *error;

    for (char *line = strtok_r(copy, "\r\n", &save); line != NULL;
         line = strtok_r(NULL, "\r\n", &save)) {
        CLEANUP_FREE char *plain = own_line(line, COMMAND_LINE_MAX);
        CLEANUP_FREE char *other = command_error_name(plain);
        CLEANUP_FREE char *test =
            other != NULL ? NULL : command_test_name(plain);

        if (test != NULL)
            command_add_test(entry, plain, test, invoke, e);
        json_object_set_new(errors, other, json_string(plain));
        any |= test != NULL;
    }
    json_object_foreach (errors, name, error)
        command_add_test(entry, any ? json_string_value(error) : best, name,
                         invoke, e);
    if (!any && json_object_size(errors) == 0)
        command_add_test(entry, best, "", invoke, e);
    if (fields_flag(&e->fields, "earlier_cut"))
        command_add_test(entry, FINDINGS_OVERFLOW, "", invoke, e);
}

static void
command_add_failure(struct checker_result *entry, const json_t *invoke,
                    const struct event *e)
{
    struct strings *quote = xcalloc(1, sizeof(*quote));
    CLEANUP_FREE char *line =
        command_quote(fields_text(&e->fields, "output"), quote);
    CLEANUP_FREE char *text = xasprintf(
        "run %" PRId64 " ended with exit status %" PRId64 "%s%s",
        json_get_int(invoke, "run"), fields_number(&e->fields, "exit"),
        line[0] == '\0' ? "" : ": ", line);
    char masked[LOG_TEMPLATE_MAX];
    struct result_witness *failure = result_witness_new(NULL, text);
    bool wanted = entry->crashes.count < COMMAND_FAILURES_MAX;

    if (entry->count++ == 0)
        entry->witness = command_witness(text, invoke, e);
    command_add_tests(entry, line, invoke, e);
    failure->line = result_text(log_template(line, strlen(line), masked));
    failure->frame = xstrdup("");
    failure->quote = quote;
    FOR_EACH (other, entry->crashes)
        wanted &= !string_is(other->line, failure->line);
    if (wanted)
        LIST_ADD(entry->crashes, failure);
    else
        schema_free(&result_witness_schema, failure);
}

/* Returns the number of runs that passed. */
static uint64_t
command_read(struct history_reader *reader, uint32_t event_count,
             struct checker_result *entry)
{
    json_auto_t *invokes = json_object();
    struct error ignored = {0}; /* the table is cut at the same place */
    uint64_t passed = 0;
    struct event e;

    for (uint32_t i = 0;
         i < event_count && history_next(reader, &e, &ignored) > 0; i++) {
        char process[16];
        int64_t status;

        snprintf(process, sizeof(process), "%u", e.process);
        if (e.kind == EVENT_INVOKE)
            json_object_set_new(
                invokes, process,
                json_pack("{s:I, s:I}", "index", (json_int_t)e.index, "run",
                          (json_int_t)fields_number(&e.fields, "run")));
        if (e.kind != EVENT_OK || !fields_int(&e.fields, "exit", &status))
            continue;
        passed += status == 0;
        if (status != 0)
            command_add_failure(entry, json_object_get(invokes, process), &e);
    }
    return passed;
}

void
own_check_command(const char *history, const struct table *t,
                  struct workload_result *result)
{
    const struct remark *broken = table_last_note(t, "workload_broken");
    CLEANUP_FREE struct checker_result *entry = xcalloc(1, sizeof(*entry));
    struct error err = {0};
    struct history_reader *reader = history_reader_open(history, &err);
    const char *doubt = reader == NULL ? err.text : NULL;

    if (reader != NULL && command_read(reader, t->event_count, entry) == 0)
        doubt = "no run of the test command passed";
    history_reader_free(reader);
    if (broken != NULL)
        doubt = fields_text(&broken->fields, "text");
    if (entry->count == 0) {
        own_conclude(t, OWN_COMMAND, doubt, result);
        return;
    }
    entry->checker = xstrdup(OWN_COMMAND);
    entry->verdict = CHECKED_INVALID;
    entry->anomaly = xstrdup(COMMAND_ANOMALY);
    if (broken != NULL)
        entry->undecided = own_line(doubt, WITNESS_TEXT_MAX);
    LIST_ADD(result->checkers, TAKE(entry));
}

const struct checker_ops checker_own_command_ops = {
    .name = OWN_COMMAND,
    .description = "each finished run of the test command passes",
    .kind = CHECKER_DATA,
    .by_user = true,
    .expects = "Each finished run of the test command passes.",
    .property = {.id = "test_command",
                 .text = "test_command",
                 .reason = "no test succeeded",
                 .remedy = "look at the command's output",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_PROMISED,
                 .count = opportunities_count_responses},
    .anomalies = {{.id = COMMAND_ANOMALY,
                   .signature = "failed-test",
                   .name = "failed test",
                   .rank = RANK_CAUSE}},
};
