/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal crash-states': a power cut at one moment of a run, in every way. */
#include "config.h"

#include <stdio.h>

#include "artifacts/status.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/print.h"
#include "harness/cli/commands.h"
#include "harness/nodes/provider/supervise.h"
#include "harness/suites/crash-states/crash-states.h"

#define CRASH_STATES_DEFAULT 20
#define CRASH_MOMENTS_MAX 10000

struct crash_command {
    const struct command *self;
    struct crash_options o;
    bool as_json;
};

static void
crash_print(const json_t *state)
{
    const json_t *lost = json_object_get(state, "lost");
    const char *why = json_get_string(state, "why");

    printf("at %.9fs, state %-3lld %s; lost: %lld changes of names and sizes, "
           "%lld sectors",
           (double)json_get_int(state, "at_ns") / NS_PER_S,
           (long long)json_get_int(state, "state"),
           json_get_string(state, "result"),
           (long long)json_get_int(state, "lost_changes"),
           (long long)json_get_int(state, "lost_sectors"));
    if (json_object_get(state, "operation") != NULL)
        printf("; %s %s %s on %s",
               json_get_is(state, "operation", "fsync") ? "before" : "after",
               json_get_text(state, "operation"), json_get_text(state, "file"),
               json_get_text(state, "node"));
    if (json_object_get(state, "same_as") != NULL)
        printf("; same disks as state %lld",
               (long long)json_get_int(state, "same_as"));
    putchar('\n');
    if (why == NULL)
        return;
    printf("          %s\n          disk model: %s\n", why,
           json_get_text(state, "disk_model"));
    for (size_t i = 0; i < json_array_size(lost); i++)
        printf("          %s\n", json_string_value(json_array_get(lost, i)));
}

static void
crash_tell(void *ctx, const json_t *state)
{
    const struct crash_command *c = ctx;

    if (c->as_json)
        print_json_line(stdout, state);
    else
        crash_print(state);
    fflush(stdout);
}

static int
crash_child(void *arg)
{
    struct crash_command *c = arg;
    struct error err = {0};
    bool bad = false;

    if (crash_states(&c->o, &bad, &err) < 0)
        return command_failed(c->self, &err);
    if (!c->as_json && !bad)
        printf("the system recovers from all of them\n");
    return bad ? run_status_exit(STATUS_VIOLATION) : 0;
}

static int
crash_main(const struct command *self, int argc, char **argv)
{
    struct crash_command c = {.self = self,
                              .o = {.at_ns = -1,
                                    .first = 1,
                                    .count = CRASH_STATES_DEFAULT,
                                    .tell = crash_tell,
                                    .ctx = &c}};
    uint64_t moments = 0;
    const struct option_spec specs[] = {
        {"at", 0, OPTION_DURATION, &c.o.at_ns, "TIME",
         "when the power fails, since the start of the run (default: when the "
         "last write was acknowledged)"},
        {"moments", 0, OPTION_UINT, &moments, "NUMBER",
         "instead of --at: this many moments, from each class of file "
         "operation in turn"},
        {"each-class", 0, OPTION_FLAG, &c.o.each_class, NULL,
         "instead of --at: one moment of each class of file operation"},
        {"disk-model", 0, OPTION_STRING, &c.o.disk_model, "ext4|posix",
         "what a flush makes durable (default: as in the run)"},
        {"node", 0, OPTION_STRING, &c.o.node, "NODE",
         "only this node loses power (default: all)"},
        {"states", 'n', OPTION_UINT, &c.o.count, "NUMBER",
         "how many to try for each moment (default: 20)"},
        {"first", 0, OPTION_UINT, &c.o.first, "NUMBER",
         "start with this one, to repeat it"},
        {"format", 0, OPTION_FORMAT, &c.as_json, "text|json", "how to print"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (output_latest(NULL, argv, count) != 1)
        return usage_error(self, "which bundle?");
    if (moments > CRASH_MOMENTS_MAX)
        return usage_error(self, "--moments: at most %d", CRASH_MOMENTS_MAX);
    if ((moments > 0) + (c.o.at_ns >= 0) + c.o.each_class > 1)
        return usage_error(
            self, "--at, --moments and --each-class exclude each other");
    c.o.moments = (unsigned)moments;
    c.o.bundle = argv[0];
    return supervise_main(crash_child, &c);
}

const struct command command_crash_states = {
    .name = "crash-states",
    .synopsis = "[BUNDLE] [options]",
    .summary = "restart a system on the disk states that a power cut may leave",
    .details =
        "For runs with --record-disks. Between two flushes a disk may have "
        "any part of what was\nwritten; state 1 has none of it, state 2 all, "
        "the others are drawn by their number.\nThe cluster is started on "
        "each, read, and checked against the acknowledged writes. The\nfirst "
        "state that does not recover ends the command with exit status 1.",
    .run = crash_main,
};
