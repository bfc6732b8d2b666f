/* SPDX-License-Identifier: Apache-2.0 */
/*
 * own_checker: a program reads the history on standard input, and writes
 * {"verdict", "reason", "witnesses": [{"anomaly", "text", "events"}]}. Each
 * anomaly gets an entry of its own, so that a known one hides no other.
 *
 * Failure modes: a program that hangs, dies or writes no verdict gives unknown.
 */
#include "config.h"

#include <errno.h>

#include "analyzer/own/own.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/program/talk.h"

#define PROGRAM_ANOMALIES_MAX 48
#define PROGRAM_ANOMALY_MAX 60

/* ---- its output ---- */

/* Returns the JSON object that ends the output and begins on a new line. */
static json_t *
program_parse(const char *output)
{
    for (const char *at = output; at != NULL; at = strchr(at, '\n')) {
        json_t *json;

        at += *at == '\n';
        if (*at == '{' && (json = json_loads(at, 0, NULL)) != NULL)
            return json;
    }
    return NULL;
}

/* Returns the anomaly as a name: "double-charge". The caller frees. */
static char *
program_anomaly(const json_t *witness)
{
    const char *given = json_get_text(witness, "anomaly");
    char *name =
        own_line(given[0] == '\0' ? "violation" : given, PROGRAM_ANOMALY_MAX);

    for (char *c = name; (c = strchr(c, ' ')) != NULL;)
        *c = '-';
    return name;
}

/* Numbers that are no events of the history are left out. */
static struct result_witness *
program_witness(const struct table *t, const json_t *witness)
{
    CLEANUP_FREE char *dump = json_dumps(witness, JSON_ENCODE_ANY);
    CLEANUP_FREE char *text = own_line(
        json_is_string(witness) ? json_string_value(witness)
                                : json_get_string_or(witness, "text", dump),
        WITNESS_TEXT_MAX);
    struct result_witness *w = result_witness_new(NULL, text);
    json_t *event;
    size_t i;

    json_array_foreach (json_object_get(witness, "events"), i, event) {
        if (json_is_integer(event) && json_integer_value(event) >= 0 &&
            json_integer_value(event) < t->event_count &&
            w->events.count < WITNESS_EVENTS_MAX)
            event_list_add(&w->events, json_integer_value(event));
    }
    w->events.present = true;
    return w;
}

/* Returns the program's entry for the anomaly, or NULL. */
static struct checker_result *
program_entry(const struct workload_result *result, const char *anomaly)
{
    FOR_EACH (entry, result->checkers)
        if (string_is(entry->anomaly, anomaly) &&
            checker_names_anomalies(entry->checker))
            return entry;
    return NULL;
}

static void
program_add_witnesses(const struct table *t, const json_t *witnesses,
                      struct workload_result *result)
{
    json_auto_t *overflow = json_pack("{s:s}", "anomaly", FINDINGS_OVERFLOW);
    json_t *witness;
    size_t i, count = 0;

    json_array_foreach ((json_t *)witnesses, i, witness) {
        CLEANUP_FREE char *anomaly = program_anomaly(witness);
        struct checker_result *entry = program_entry(result, anomaly);

        if (entry == NULL && count >= PROGRAM_ANOMALIES_MAX) {
            free(anomaly);
            anomaly = program_anomaly(overflow);
            entry = program_entry(result, anomaly);
        }
        if (entry == NULL) {
            CLEANUP_FREE char *name = xasprintf(OWN_CHECKER ":%s", anomaly);

            entry = result_add_checker(
                result, count++ == 0 ? OWN_CHECKER : name, CHECKED_INVALID);
            entry->anomaly = TAKE(anomaly);
            entry->witness = program_witness(t, witness);
        }
        entry->count++;
    }
}

/* A violation stands, whatever else is wrong with the output. */
static void
program_add_invalid(const struct table *t, json_t *output,
                    struct workload_result *result)
{
    json_t *witnesses = json_object_get(output, "witnesses");
    json_t *reason = json_object_get(output, "reason");
    json_auto_t *one =
        json_pack("[O]", json_is_string(reason) ? reason : output);

    program_add_witnesses(t, json_array_size(witnesses) > 0 ? witnesses : one,
                          result);
}

/* Returns why the verdict is unknown; NULL if valid. The caller frees. */
static char *
program_doubt(const json_t *output)
{
    static const char *const keys[] = {"verdict", "reason", "witnesses", NULL};
    const json_t *witnesses = json_object_get(output, "witnesses");
    struct error err = {0};

    if (params_check_keys(output, keys, &err) < 0)
        return xasprintf("the checker's output: %s", err.text);
    if (json_get_is(output, "verdict", "unknown"))
        return xstrdup(json_get_string_or(output, "reason",
                                          "the checker could not decide"));
    if (!json_get_is(output, "verdict", "valid"))
        return xstrdup(
            "the checker's 'verdict' must be 'valid', 'invalid' or 'unknown'");
    if (witnesses != NULL && !json_is_null(witnesses) &&
        (!json_is_array(witnesses) || json_array_size(witnesses) > 0))
        return xstrdup(
            "the checker's verdict is 'valid', but it has witnesses");
    return NULL;
}

/* ---- its run ---- */

static char *
program_failure(struct talk *talk, int status, int64_t timeout_ns)
{
    const char *said = talk_last_line(talk);
    char what[TALK_ENDING_MAX];

    if (!talk_ended_badly(status, timeout_ns, what))
        snprintf(what, sizeof(what), "ended with exit status %d", status);
    if (status == 0 && talk->read.len > 0)
        return xasprintf("the checker's output does not end with a JSON object "
                         "of at most %u KiB: '%.150s'",
                         TALK_LINE_BYTES_MAX >> 11, buf_text(&talk->read));
    return xasprintf("the checker %s%s%s",
                     status == 0 ? "wrote no verdict" : what,
                     said[0] == '\0' ? "" : "; it said: ", said);
}

static int
program_start(struct talk *talk, const char *history, const struct table *t,
              const struct analyzer_options *o, struct error *err)
{
    const char *const argv[] = {"sh", "-c", o->program, NULL};
    FILE *input;
    int result;

    if (talk_init(talk, o->program_log, err) < 0)
        return -1;
    input = tmpfile();
    if (input == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "a temporary file");
    talk->input = fileno(input);
    result = own_feed(history, t, input, err) < 0
                 ? -1
                 : talk_start(talk, argv, o->program_directory, 0, err);
    fclose(input);
    return result;
}

void
own_check_program(const char *history, const struct table *t,
                  const struct analyzer_options *o,
                  struct workload_result *result)
{
    int64_t timeout_ns = o->program_timeout_ns > 0
                             ? o->program_timeout_ns
                             : ANALYZER_DEADLINE_DEFAULT_NS;
    CLEANUP(talk_release) struct talk talk;
    CLEANUP_FREE char *doubt = NULL;
    json_auto_t *output = NULL;
    struct error err = {0};
    int status;

    if (program_start(&talk, history, t, o, &err) < 0) {
        error_wrap(&err, "the checker did not start");
        own_conclude(t, OWN_CHECKER, err.text, result);
        return;
    }
    status = talk_wait(&talk, timeout_ns, o->stop);
    output = program_parse(buf_text(&talk.read));
    /* It may repeat its verdict as 'ordeal check' does. */
    if (json_get_is(output, "verdict", "invalid") &&
        (status == 0 || status == 1)) {
        program_add_invalid(t, output, result);
        return;
    }
    if (output != NULL &&
        (status == 0 ||
         (status == 2 && json_get_is(output, "verdict", "unknown"))))
        doubt = program_doubt(output);
    else
        doubt = program_failure(&talk, status, timeout_ns);
    own_conclude(t, OWN_CHECKER, doubt, result);
}

const struct checker_ops checker_own_program_ops = {
    .name = OWN_CHECKER,
    .description = "the user's checker program accepts the history",
    .kind = CHECKER_DATA,
    .by_user = true,
    .names_anomalies = true,
    .expects = "The checker program accepts the history.",
    /* Ordeal cannot know what the program looks at, so each response counts. */
    .property = {.id = "own_checker",
                 .text = "own_checker",
                 .reason = "no operation succeeded",
                 .remedy = "look at the client's errors",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_PROMISED,
                 .count = opportunities_count_responses},
};
