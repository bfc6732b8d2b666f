/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal history cat|stat|convert': look into a history. */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/history-tool.h"
#include "artifacts/status.h"
#include "base/activity.h"
#include "base/output.h"
#include "base/suggest.h"
#include "base/text/terminal.h"
#include "harness/cli/commands.h"

struct history_command {
    const char *operation, *node, *function, *key, *kind, *to, *as, *format;
    const char *ignore[2], *idempotency_key, *version_order;
    uint64_t process, limit, event;
    int64_t from_ns, to_ns, at_ns;
    bool json;
};

static int
history_run_cat(const struct command *self, const struct history_command *c,
                const char *path)
{
    struct history_filter filter = {
        .operation = c->operation,
        .node = c->node,
        .function = c->function,
        .key = c->key,
        .process_set = c->process != UINT64_MAX,
        .process = (uint32_t)c->process,
        .from_set = c->from_ns >= 0,
        .from_ns = c->from_ns,
        .to_set = c->to_ns >= 0,
        .to_ns = c->to_ns,
        .limit = c->limit,
        .event_set = c->event != UINT64_MAX,
        .event = c->event,
        .at_set = c->at_ns >= 0,
        .at_ns = c->at_ns,
    };
    struct error err = {0};

    if ((c->kind != NULL && history_filter_kinds(&filter, c->kind, &err) < 0) ||
        history_cat(stdout, path, c->json, &filter, &err) < 0)
        return command_failed(self, &err);
    return 0;
}

/* JSONL to binary when FILE is JSONL and --to names a file, else to JSONL. */
static int
history_run_convert(const struct command *self, const struct history_command *c,
                    const char *path)
{
    struct error err = {0};
    int result;

    if (c->to != NULL && (c->as != NULL || c->format != NULL))
        return usage_error(self, "--to writes Ordeal's binary history; leave "
                                 "out --as and --read-as");
    terminal_filter(isatty(STDOUT_FILENO)); /* a file gets exact values */
    if (c->as != NULL || c->format != NULL)
        result = history_rewrite(
            stdout, path, c->as,
            &(struct analyzer_options){.from = c->format,
                                       .ignore = c->ignore,
                                       .idempotency_key = c->idempotency_key,
                                       .version_order = c->version_order},
            &err);
    else if (c->to == NULL)
        result = history_export_jsonl(path, stdout, &err);
    else
        result = history_import_jsonl(path, c->to, &err);
    return result < 0 ? command_failed(self, &err) : 0;
}

/* Without a verb, the command is 'cat', unless an option is for 'convert'. */
static int
history_run(const struct command *self, const struct history_command *c,
            char **operands, int count)
{
    static const char *const verbs[] = {"cat", "stat", "convert", NULL};
    const char *verb = NULL;
    struct error err = {0};

    for (size_t i = 0; count > 0 && verbs[i] != NULL; i++)
        if (strcmp(operands[0], verbs[i]) == 0)
            verb = verbs[i];
    if (verb != NULL) {
        operands++;
        count--;
    }
    count = output_latest(NULL, operands, count);
    if (verb == NULL && count > 0 && access(operands[0], F_OK) < 0)
        return usage_error(
            self, "'%s' is neither a file nor 'cat', 'stat' or 'convert'%s",
            operands[0], suggest(operands[0], verbs).text);
    if (count != 1)
        return usage_error(self, "say what to do with which file: 'cat FILE', "
                                 "'stat FILE' or 'convert FILE'");
    if (verb == NULL)
        verb = c->to != NULL || c->as != NULL || c->format != NULL ? "convert"
                                                                   : "cat";
    if (strcmp(verb, "cat") == 0)
        return history_run_cat(self, c, operands[0]);
    if (strcmp(verb, "convert") == 0)
        return history_run_convert(self, c, operands[0]);
    if (history_stat(stdout, operands[0], c->json, &err) < 0)
        return command_failed(self, &err);
    return 0;
}

static int
history_main(const struct command *self, int argc, char **argv)
{
    struct history_command c = {.process = UINT64_MAX,
                                .event = UINT64_MAX,
                                .from_ns = -1,
                                .to_ns = -1,
                                .at_ns = -1};
    const struct option_spec specs[] = {
        {"op", 0, OPTION_STRING, &c.operation, "HEX",
         "cat: only this operation (the id's last digits)"},
        {"process", 'p', OPTION_UINT, &c.process, "NUMBER",
         "cat: only this process"},
        {"node", 'n', OPTION_STRING, &c.node, "NODE", "cat: only this node"},
        {"kind", 'k', OPTION_STRING, &c.kind, "KIND[,KIND]",
         "cat: invoke, ok, fail, unknown, fault, note"},
        {"function", 'f', OPTION_STRING, &c.function, "NAME",
         "cat: only this function"},
        {"key", 0, OPTION_STRING, &c.key, "KEY",
         "cat: only operations on this key"},
        {"from", 0, OPTION_DURATION, &c.from_ns, "DURATION",
         "cat: from this time on"},
        {"until", 0, OPTION_DURATION, &c.to_ns, "DURATION",
         "cat: up to this time"},
        {"event", 'e', OPTION_UINT, &c.event, "NUMBER",
         "cat: this event, as witnesses name it, and those around it"},
        {"at", 0, OPTION_DURATION, &c.at_ns, "DURATION",
         "cat: what happened around this time of the run"},
        {"limit", 0, OPTION_UINT, &c.limit, "NUMBER",
         "cat: at most this many events"},
        {"to", 't', OPTION_STRING, &c.to, "FILE",
         "convert: JSONL into this binary file (default: to JSONL)"},
        {"as", 0, OPTION_STRING, &c.as, "FORMAT",
         "convert: clients' records as edn or json (Jepsen), or jsonl (ours)"},
        {"ignore", 0, OPTION_STRING, &c.ignore[0], "FIELD",
         "convert: a field of operations to leave out"},
        {"idempotency-key", 0, OPTION_STRING, &c.idempotency_key, "FIELD",
         "convert: keep this field for the same option of 'ordeal check'"},
        {"version-order", 0, OPTION_STRING, &c.version_order, "FIELD",
         "convert: keep this field for the same option of 'ordeal check'"},
        {"read-as", 0, OPTION_STRING, &c.format, "FORMAT",
         "convert: how FILE is written ('ordeal check --list-formats')"},
        {"format", 0, OPTION_FORMAT, &c.json, "text|json", "how to print"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    signal(SIGPIPE, SIG_DFL); /* '| head' has enough: nothing went wrong */
    if (argc == 1)
        return usage_error(self, "say what to do: 'cat', 'stat' or 'convert'; "
                                 "'ordeal runs' lists past runs");
    return history_run(self, &c, argv, count);
}

const struct command command_history = {
    .name = "history",
    .synopsis = "cat|stat|convert [FILE] [options]",
    .summary = "inspect a history, or convert it",
    .details =
        "FILE is a history (binary or JSONL) or a bundle, by default the "
        "latest.\n'cat', which you may omit, prints "
        "one line for each event,\n'stat' counts, 'convert' writes JSONL to "
        "standard output, or with --to reads JSONL\nand writes the "
        "binary form; with --as any history that 'ordeal check' reads "
        "becomes Jepsen's EDN\nor JSON, or our JSONL.",
    .run = history_main,
};

/* 'ordeal check' is the analyzer's own command line, under our name. */
static int
check_main(const struct command *self, int argc, char **argv)
{
    /* A terminal has the analyzer's own progress line. */
    ACTIVITY("%s", isatty(STDERR_FILENO) ? "" : "checking the history");
    CLEANUP_FREE char *system = xasprintf("%s/system.yaml", argv[argc - 1]);
    int status = command_checks_cluster(argc, argv)
                     ? command_check_cluster(self, argc, argv)
                     : analyzer_cli(argc, argv);

    if (status == EXIT_USAGE && argc == 2 && access(system, F_OK) == 0)
        return usage_error(
            self,
            "that is a system; 'ordeal run' and 'ordeal system test' test it");
    return status;
}

const struct command command_check = {
    .name = "check",
    .synopsis = "[HISTORY|BUNDLE...] [options]",
    .summary = "check a history, a bundle, or the cluster of 'up' so far",
    .run = check_main,
};
