/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients on a cluster of 'up', and the verdict on what they saw.  The process
 * that holds the cluster does the work (harness/run/run-session.c).
 */
#include "config.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "artifacts/phases.h"
#include "artifacts/status.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "harness/cli/commands.h"

#define FINISH_POLL_MS 300

int
command_params(char **words, int count, json_t *ret, struct error *err)
{
    for (int i = 0; i < count; i++) {
        char *equals = strchr(words[i], '=');
        json_t *value;

        if (equals == NULL || equals == words[i])
            return error_set(err, ERROR_CONFIG,
                             "'%s': parameters are like KEY=VALUE", words[i]);
        *equals = '\0';
        value = json_loads(equals + 1, JSON_DECODE_ANY, NULL);
        json_object_set_new(ret, words[i],
                            value != NULL ? value : json_string(equals + 1));
    }
    return 0;
}

/* ---- load ---- */

void
command_print_load(const json_t *facts)
{
    double rate = json_get_number(facts, "rate");

    if (json_is_null(facts)) {
        printf("no clients have run yet\n");
        return;
    }
    printf("%s: %lld clients %s, ", json_get_string(facts, "workload"),
           (long long)json_get_int(facts, "clients"),
           json_get_bool(facts, "at_work") ? "at work" : "at rest");
    if (rate > 0)
        printf("%g operations a second\n", rate);
    else
        printf("as fast as they are answered\n");
    printf("attempts: %lld ok, %lld fail, %lld unknown; latency p50 "
           "%.1f ms, max %.1f ms\nbundle: %s\n",
           (long long)json_get_int(facts, "ok"),
           (long long)json_get_int(facts, "fail"),
           (long long)json_get_int(facts, "unknown"),
           json_get_number(facts, "median_ms"),
           json_get_number(facts, "slowest_ms"),
           json_get_string(facts, "bundle"));
}

/* Takes the request. */
static int
load_ask(const struct command *self, const char *cluster, json_t *request,
         bool as_json)
{
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    json_t *facts = NULL;

    if (clusters_choose(cluster, dir, &err) == 0)
        facts = control_ask(dir, request, NULL, &err);
    json_decref(request);
    if (facts == NULL)
        return command_failed(self, &err);
    if (as_json)
        print_json(stdout, facts);
    else
        command_print_load(facts);
    json_decref(facts);
    return 0;
}

static int
load_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL, *rate = NULL;
    uint64_t clients = 0;
    bool stop = false, as_json = false, watch = false;
    const struct option_spec specs[] = {
        {"rate", 'r', OPTION_STRING, &rate, "NUMBER",
         "operations per second over all clients, 0: no limit (default: 50)"},
        {"clients", 'c', OPTION_UINT, &clients, "NUMBER",
         "concurrent clients (default: 8)"},
        {"stop", 0, OPTION_FLAG, &stop, NULL,
         "stop the clients until the next 'load'"},
        {"stop-on-violation", 0, OPTION_FLAG, &watch, NULL,
         "check while clients run, and pause all nodes at the first violation"},
        COMMAND_CLUSTER_OPTION(&cluster),
        {"format", 0, OPTION_FORMAT, &as_json, "text|json", "how to print"},
    };
    struct error err = {0};
    json_t *request, *params;
    int count, exit_status;
    double per_second = 0;
    char *end = NULL;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (stop && count > 0)
        return usage_error(self, "--stop takes no workload");
    if (stop)
        return load_ask(self, cluster, json_pack("{s:s}", "do", "rest"),
                        as_json);
    if (rate != NULL)
        per_second = strtod(rate, &end);
    if (rate != NULL && (*end != '\0' || !(per_second >= 0) || end == rate))
        return usage_error(self, "--rate: '%s' is not a number", rate);
    request = json_pack("{s:s, s:b}", "do", "load", "stop", (int)watch);
    params = json_object();
    json_object_set_new(request, "params", params);
    if (count > 0)
        json_object_set_new(request, "workload", json_string(argv[0]));
    if (rate != NULL)
        json_object_set_new(request, "rate", json_real(per_second));
    if (clients > 0)
        json_object_set_new(request, "clients",
                            json_integer((json_int_t)clients));
    if (command_params(argv + 1, count - 1, params, &err) < 0) {
        json_decref(request);
        return command_failed(self, &err);
    }
    return load_ask(self, cluster, request, as_json);
}

const struct command command_load = {
    .name = "load",
    .synopsis = "[WORKLOAD [KEY=VALUE...]] [options]",
    .summary = "start clients on the cluster of 'up'",
    .details = "Returns at once; clients run until --stop, 'ordeal finish' or "
               "'ordeal down'. A\nsecond 'load' changes --rate and prints the "
               "number of responses. KEY=VALUE are parameters of "
               "the\nworkload (docs/WORKLOADS.md).",
    .run = load_main,
};

/* ---- finish ---- */

/* Says on standard error what is being done, when that changes. */
static void
finish_tell_phase(const char *bundle, char shown[static 32])
{
    CLEANUP_FREE char *phase = NULL;

    if (bundle_state(bundle, &phase) != BUNDLE_RUNNING || phase == NULL ||
        strcmp(phase, shown) == 0)
        return;
    snprintf(shown, 32, "%s", phase);
    fprintf(stderr, "%s ...\n", phase_label(phase));
}

/* Passes the verdict on, up to a NUL and the exit status behind it. */
static int
finish_relay(int fd, const char *bundle)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    char shown[32] = "", status[16] = "", byte;
    size_t len = 0;
    bool ended = false;

    for (;;) {
        if (poll(&p, 1, FINISH_POLL_MS) <= 0) {
            finish_tell_phase(bundle, shown);
            continue;
        }
        if (read(fd, &byte, 1) <= 0)
            return EXIT_INFRA;
        if (ended && byte == '\n')
            return (int)strtol(status, NULL, 10);
        if (ended && len < sizeof(status) - 1)
            status[len++] = byte;
        else if (byte != '\0')
            putchar(byte);
        ended = ended || byte == '\0';
    }
}

static int
finish_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL;
    const struct option_spec specs[] = {COMMAND_CLUSTER_OPTION(&cluster)};
    json_auto_t *request = json_pack("{s:s}", "do", "finish");
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    json_t *answer = NULL;
    int count, exit_status, fd;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count != 0)
        return usage_error(self, "'%s': it takes no operand", argv[0]);
    if (!terminal_is_verbose())
        json_object_set_new(request, "columns",
                            json_integer(terminal_columns(STDOUT_FILENO)));
    if (clusters_choose(cluster, dir, &err) == 0)
        answer = control_ask(dir, request, &fd, &err);
    if (answer == NULL)
        return command_failed(self, &err);
    /* A run says its verdict where it was started. */
    if (json_get_bool(answer, "run"))
        exit_status = 0;
    else
        exit_status = finish_relay(fd, json_get_string(answer, "bundle"));
    json_decref(answer);
    close(fd);
    return exit_status;
}

const struct command command_finish = {
    .name = "finish",
    .synopsis = "[options]",
    .summary = "heal the cluster of 'up' and check its history",
    .details =
        "The same steps as at the end of 'ordeal run': every fault is healed, "
        "with proof,\nindeterminate operations are retried, final reads "
        "follow, and the history is checked and\nbundled. The bundle's "
        "scenario.yaml does "
        "the same again. Then the cluster ends. The\nexit status is that of "
        "'run'.",
    .run = finish_main,
};
