/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One operation by hand, as a client of the cluster of 'ordeal up', and the
 * verdict so far. The process that holds the cluster asks, records and checks
 * (harness/run/run-session.c).
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analyzer/result.h"
#include "artifacts/status.h"
#include "base/activity.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/print.h"
#include "base/program/exchange.h"
#include "base/text/terminal.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "harness/cli/commands.h"

/* Beyond what a verdict's statuses say: an answer is no verdict. */
#define ASK_EXIT_REFUSED 1
#define ASK_EXIT_UNKNOWN 2

#define ASK_KEYS                                                               \
    "For clusters whose clients have keys: 'ordeal up etcd', or 'ordeal up "   \
    "--workload\nblock_register'. Keys are numbers from 0, values numbers.\n"

#define ASK_DETAILS                                                            \
    "The history is checked after each response, and a violation is printed "  \
    "on standard\nerror. Exit status: 0 ok, 1 failed (it did not happen), 2 "  \
    "indeterminate."

#define ASK_INDENT 11 /* after "VIOLATION  " */

static int
ask_status(const json_t *answer)
{
    const char *outcome = json_get_string(answer, "outcome");

    return strcmp(outcome, "ok") == 0     ? 0
           : strcmp(outcome, "fail") == 0 ? ASK_EXIT_REFUSED
                                          : ASK_EXIT_UNKNOWN;
}

static void
ask_print_findings(FILE *to, const json_t *answer)
{
    json_t *f;
    size_t i;

    fflush(stdout);
    json_array_foreach (json_object_get(answer, "findings"), i, f) {
        if (json_get_bool(f, "again"))
            fprintf(to, "VIOLATION  %s, again\n", json_get_text(f, "anomaly"));
        else
            terminal_printf(to, ASK_INDENT, "VIOLATION  %s: %s\n",
                            json_get_text(f, "anomaly"),
                            json_get_text(f, "text"));
    }
}

static void
ask_print_undecided(FILE *to, const char *checker, const char *reason)
{
    terminal_printf(to, ASK_INDENT, "undecided  %s: %s\n", checker, reason);
}

/* A terminal gets the requests and responses as lines below the result. */
static void
ask_print_ok(const char *node, double ms, const json_t *result)
{
    json_auto_t *shown = json_deep_copy(result);
    CLEANUP_FREE char *exchange = NULL, *text = NULL;

    if (isatty(STDOUT_FILENO) &&
        json_get_string(result, EXCHANGE_TEXT) != NULL) {
        exchange = xstrdup(json_get_string(result, EXCHANGE_TEXT));
        json_object_del(shown, EXCHANGE_TEXT);
        json_object_del(shown, EXCHANGE_CAPTURES);
    }
    if (json_object_size(shown) > 0)
        text = json_dumps(shown, JSON_COMPACT);
    printf("ok (%s, %.1f ms)%s%s\n", node, ms, text == NULL ? "" : " ",
           text ?: "");
    for (char *rest = exchange; rest != NULL;)
        printf("   %s\n", strsep(&rest, "\n"));
}

/* For people; of 'get' the value alone goes to standard output. */
static void
ask_print(const struct command *self, const json_t *answer)
{
    const char *node = json_get_string(answer, "node");
    const json_t *result = json_object_get(answer, "result");
    const json_t *value = json_object_get(result, "value");
    const char *checker;
    json_t *reason;
    double ms = json_get_number(answer, "ms");
    int status = ask_status(answer);
    CLEANUP_FREE char *text =
        json_dumps(value ?: json_null(), JSON_COMPACT | JSON_ENCODE_ANY);

    if (status != 0)
        fprintf(stderr, "ordeal %s: %s: %s (%s, %.1f ms)\n", self->name,
                status == ASK_EXIT_REFUSED ? "refused" : "no answer",
                json_get_string(answer, "error"), node, ms);
    else if (self == &command_get)
        printf("%s\n", text);
    else
        ask_print_ok(node, ms, result);
    ask_print_findings(stderr, answer);
    json_object_foreach (json_object_get(answer, "withheld"), checker, reason)
        ask_print_undecided(stderr, checker, json_string_value(reason));
}

/* What words and parameters stand for; takes nothing. */
static json_t *
ask_request(const struct command *self, char **words, int count,
            const char *node, struct error *err)
{
    const char *const keys[] = {"key", "value"};
    int fixed = self == &command_put ? 2 : 1;
    json_t *args = json_object(), *request;

    for (int i = 0; self != &command_ask && i < fixed; i++) {
        json_t *value = json_loads(words[i], JSON_DECODE_ANY, NULL);

        json_object_set_new(args, keys[i],
                            value != NULL ? value : json_string(words[i]));
    }
    if (command_params(words + fixed, count - fixed, args, err) < 0) {
        json_decref(args);
        return NULL;
    }
    request =
        json_pack("{s:s, s:s, s:o}", "do", "ask", "function",
                  self == &command_ask ? words[0] : self->name, "args", args);
    if (node != NULL)
        json_object_set_new(request, "node", json_string(node));
    return request;
}

static int
ask_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL, *node = NULL;
    bool as_json = false;
    const struct option_spec specs[] = {
        {"node", 'n', OPTION_STRING, &node, "NODE",
         "send one request to n1, primary, former-primary, backup-1, ... "
         "(default: retry as clients do)"},
        COMMAND_CLUSTER_OPTION(&cluster),
        {"format", 0, OPTION_FORMAT, &as_json, "text|json", "how to print"},
    };
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    json_auto_t *request = NULL, *answer = NULL;
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count < (self == &command_put ? 2 : 1))
        return usage_error(self, "it needs %s%s", self->synopsis,
                           self == &command_ask
                               ? "; 'ordeal help WORKLOAD' lists the functions"
                               : "");
    request = ask_request(self, argv, count, node, &err);
    if (request != NULL && clusters_choose(cluster, dir, &err) == 0) {
        ACTIVITY("waiting for the result%s",
                 node == NULL ? "; without --node, failures are retried" : "");

        answer = control_ask(dir, request, NULL, &err);
    }
    if (answer == NULL)
        return command_failed(self, &err);
    if (as_json)
        print_json(stdout, answer);
    else
        ask_print(self, answer);
    return ask_status(answer);
}

const struct command command_put = {
    .name = "put",
    .synopsis = "KEY VALUE [options]",
    .summary = "write a value, as a client of the cluster of 'up'",
    .details = ASK_KEYS ASK_DETAILS,
    .run = ask_main,
};

const struct command command_get = {
    .name = "get",
    .synopsis = "KEY [claim=any] [options]",
    .summary = "read a value, as a client of the cluster of 'up'",
    .details = ASK_KEYS ASK_DETAILS "\nWith claim=any a node may return a "
                                    "stale value, if the system offers that.",
    .run = ask_main,
};

const struct command command_ask = {
    .name = "ask",
    .synopsis = "FUNCTION [KEY=VALUE...] [options]",
    .summary = "send any other operation, as such a client",
    .details = "The functions are those of the cluster's workload "
               "(docs/WORKLOADS.md): 'ordeal ask\nreserve resource=3 "
               "holder=7 ttl=20'. For an unknown one the command prints the "
               "list.\n" ASK_DETAILS,
    .run = ask_main,
};

/* ---- the verdict so far ---- */

static void
ask_print_verdict(const struct workload_result *r, const json_t *answer,
                  bool violated)
{
    printf("%s so far, in %lld operations; the cluster stays up\n",
           violated                             ? "violation"
           : result_verdict(r) == VERDICT_VALID ? "valid"
                                                : "undecided",
           (long long)r->operations.total);
    ask_print_findings(stdout, answer);
    if (!violated && r->reason != NULL)
        terminal_printf(stdout, ASK_INDENT, "undecided  %s\n", r->reason);
    FOR_EACH (c, r->checkers)
        if (!violated && c->verdict == CHECKED_UNKNOWN)
            ask_print_undecided(stdout, c->checker, checker_result_text(c));
    printf("next       %s\n",
           violated
               ? "'ordeal save FILE' keeps the steps as a regression test"
               : "'ordeal finish' also checks recovery and the final reads");
}

/* Returns whether no run has begun since the first operation of the session. */
static bool
ask_session_is_newest(void)
{
    json_auto_t *state = command_state_of_chosen();
    const char *bundle =
        json_get_string(json_object_get(state, "load"), "bundle");
    CLEANUP_FREE char *link = xasprintf("%s/current", output_directory(NULL));
    CLEANUP_FREE char *newest = realpath(link, NULL);

    return bundle != NULL &&
           (newest == NULL ||
            string_is(strrchr(newest, '/'), strrchr(bundle, '/')));
}

bool
command_checks_cluster(int argc, char **argv)
{
    struct stat st;
    /* A pipe or a file on standard input is the history to check. */
    bool plain = fstat(STDIN_FILENO, &st) < 0 || S_ISCHR(st.st_mode);

    for (int i = 1; i < argc; i++) {
        if (strstr(argv[i], "--cluster") == argv[i])
            return true;
        plain &= strstr(argv[i], "--format") == argv[i] ||
                 string_is(argv[i - 1], "--format");
    }
    return plain && ask_session_is_newest();
}

int
command_check_cluster(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL;
    bool as_json = false, violated;
    const struct option_spec specs[] = {
        COMMAND_CLUSTER_OPTION(&cluster),
        {"format", 0, OPTION_FORMAT, &as_json, "text|json", "how to print"},
    };
    json_auto_t *request = json_pack("{s:s}", "do", "check"), *answer = NULL;
    CLEANUP(result_free_p) struct workload_result *result = NULL;
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count > 0)
        return usage_error(self, "give either a history or --cluster");
    if (clusters_choose(cluster, dir, &err) < 0 ||
        (answer = control_ask(dir, request, NULL, &err)) == NULL)
        return command_failed(self, &err);
    result = result_load(json_object_get(answer, "analysis"));
    violated = json_array_size(json_object_get(answer, "findings")) > 0;
    if (as_json)
        print_json(stdout, json_object_get(answer, "analysis"));
    else
        ask_print_verdict(result, answer, violated);
    return violated ? run_status_exit(STATUS_VIOLATION)
                    : result_exit_status(result);
}
