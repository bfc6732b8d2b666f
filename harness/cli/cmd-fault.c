/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal fault': faults by hand on the cluster of 'ordeal up'.  The process
 * that holds it does the work (deployment/control.h); this one asks and
 * prints.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/status.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "harness/cli/commands.h"
#include "harness/run/run.h"
#include "nemesis/fault/fault.h"

#define FAULT_EVIDENCE_BYTES_MAX (64u << 10)
#define FAULT_INDENT 7

struct fault_command {
    const struct command *self;
    char dir[RUNTIME_DIR_SIZE];
    bool as_json, up; /* a cluster is, in 'dir' */
    const char *cluster, *target, *die_after;
    char **operands;
    int count;
};

static bool
fault_is(const json_t *object, const char *key, const char *word)
{
    return strcmp(json_get_text(object, key), word) == 0;
}

/* Takes the request.  NULL: refused, and err says why. */
static json_t *
fault_ask(const struct fault_command *c, json_t *request, struct error *err)
{
    json_t *answer = control_ask(c->dir, request, NULL, err);

    json_decref(request);
    if (answer != NULL && c->as_json)
        print_json(stdout, answer);
    return answer;
}

static void
fault_print_list(const json_t *list)
{
    const json_t *fault, *available;
    size_t i;

    json_array_foreach (list, i, fault) {
        available = json_object_get(fault, "available");
        printf("%-16s %-11s %s\n", json_get_text(fault, "fault"),
               available == NULL         ? ""
               : json_is_true(available) ? "available"
                                         : "not here",
               json_get_text(fault, "description"));
        if (json_get_text(fault, "parameters")[0] != '\0')
            printf("%-28s parameters: %s\n", "",
                   json_get_text(fault, "parameters"));
    }
}

/* Without a cluster all there are, available or not. */
static int
fault_list(struct fault_command *c, struct error *err)
{
    json_t *list = c->up ? fault_ask(c, json_pack("{s:s}", "do", "list"), err)
                         : run_fault_list(NULL);

    if (list == NULL)
        return command_failed(c->self, err);
    if (c->as_json && !c->up)
        print_json(stdout, list);
    else if (!c->as_json)
        fault_print_list(list);
    json_decref(list);
    return 0;
}

/* Of many pairs, most of them open, only the others: "cut n1>n2 n2>n1". */
static void
fault_print_probes(json_t *probes)
{
    size_t open = 0;
    const char *pair;
    json_t *result;

    json_object_foreach (probes, pair, result) {
        open += strcmp(json_string_value(result), "open") == 0;
    }
    printf("    probes %zu pairs open", open);
    json_object_foreach (probes, pair, result) {
        if (strcmp(json_string_value(result), "open") != 0)
            printf(", %s %s", pair, json_string_value(result));
    }
    printf("\n");
}

/* The same in words: "cannot connect: n1 to n2, n2 to n1". */
static void
fault_print_cut_pairs(json_t *probes)
{
    CLEANUP(buf_release) struct buf cut = {.max = FAULT_EVIDENCE_BYTES_MAX};
    const char *pair;
    json_t *result;

    json_object_foreach (probes, pair, result) {
        size_t from = strcspn(pair, ">");

        if (fault_is(probes, pair, "cut") && pair[from] != '\0')
            buf_printf(&cut, "%s%.*s to %s", cut.len == 0 ? "" : ", ",
                       (int)from, pair, pair + from + 1);
    }
    if (cut.len != 0)
        terminal_printf(stdout, FAULT_INDENT, "    cannot connect: %s\n",
                        buf_text(&cut));
}

/* Appends "pid before: 17, alive: no". Inner maps and lists get parentheses. */
static void
fault_put_evidence(struct buf *out, json_t *value, bool inner)
{
    const char *key, *comma = "";
    json_t *item;
    size_t i;

    if (json_is_boolean(value)) {
        buf_puts(out, json_is_true(value) ? "yes" : "no");
    } else if (json_is_number(value)) {
        buf_printf(out, "%.15g", json_number_value(value));
    } else if (json_object_size(value) + json_array_size(value) == 0) {
        buf_puts(out, json_string_value(value) ?: "none");
    } else {
        buf_puts(out, inner ? "(" : "");
        json_object_foreach (value, key, item) {
            buf_puts(out, comma);
            for (const char *c = key; *c != '\0'; c++)
                buf_append(out, *c == '_' ? " " : c, 1);
            buf_puts(out, ": ");
            fault_put_evidence(out, item, true);
            comma = ", ";
        }
        json_array_foreach (value, i, item) {
            buf_puts(out, i == 0 ? "" : ", ");
            fault_put_evidence(out, item, true);
        }
        buf_puts(out, inner ? ")" : "");
    }
}

/* A terminal gets words, and a pipe gets JSON. */
static void
fault_print_evidence(const char *key, json_t *value)
{
    CLEANUP(buf_release) struct buf words = {.max = FAULT_EVIDENCE_BYTES_MAX};
    CLEANUP_FREE char *json = NULL;

    if (isatty(STDOUT_FILENO))
        fault_put_evidence(&words, value, false);
    else
        json = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    terminal_printf(stdout, FAULT_INDENT, "    %s %s\n", key,
                    json ?: buf_text(&words));
}

/* Prints "fault 3 kill n1 n2 (primary)" and the measurements of its proof. A
 * terminal gets those only if the proof failed, or with ORDEAL_VERBOSE. */
static void
fault_print(const json_t *fault, const char *what)
{
    const char *key;
    json_t *node, *value;
    size_t i;

    printf("fault %lld %s", (long long)json_get_int(fault, "id"),
           json_get_text(fault, "fault"));
    json_array_foreach (json_object_get(fault, "nodes"), i, node) {
        printf(" %s", json_string_value(node));
    }
    printf("%s: %s %s\n", json_get_bool(fault, "primary") ? " (primary)" : "",
           what, json_get_text(fault, "result"));
    if (isatty(STDOUT_FILENO) && !terminal_is_verbose() &&
        fault_is(fault, "result", "confirmed")) {
        fault_print_cut_pairs(json_get_path(fault, "evidence", "probes"));
        return;
    }
    json_object_foreach (json_object_get(fault, "evidence"), key, value) {
        if (strcmp(key, "probes") == 0)
            fault_print_probes(value);
        else
            fault_print_evidence(key, value);
    }
}

/* Commands for a shell are no JSON: 'true' and '"my program"' are as typed.
 * After command_params(), which ends each key with a NUL. */
static void
fault_keep_text(json_t *params, char **words, int count)
{
    for (int i = 0; i < count; i++)
        json_object_set_new(params, words[i],
                            json_string(words[i] + strlen(words[i]) + 1));
}

static int
fault_inject_main(struct fault_command *c, struct error *err)
{
    json_t *params = json_object(), *answer;
    int status;

    if (c->count < 2) {
        json_decref(params);
        return usage_error(c->self,
                           "name a fault; 'ordeal fault list' shows them");
    }
    if (command_params(c->operands + 2, c->count - 2, params, err) < 0) {
        json_decref(params);
        return command_failed(c->self, err);
    }
    if (strcmp(c->operands[1], "command") == 0)
        fault_keep_text(params, c->operands + 2, c->count - 2);
    answer = fault_ask(
        c,
        json_pack("{s:s, s:s, s:s, s:o, s:s}", "do", "inject", "fault",
                  c->operands[1], "target",
                  c->target ?: fault_default_target(fault_find(c->operands[1])),
                  "params", params, "die_after", c->die_after),
        err);
    if (answer == NULL)
        return command_failed(c->self, err);
    if (!c->as_json)
        fault_print(answer, "effect");
    status = fault_is(answer, "result", "confirmed")
                 ? 0
                 : run_status_exit(STATUS_INSUFFICIENT);
    json_decref(answer);
    return status;
}

static int
fault_heal_one(struct fault_command *c, json_int_t id, struct error *err)
{
    json_t *answer =
        fault_ask(c, json_pack("{s:s, s:I}", "do", "heal", "id", id), err);
    bool proven = fault_is(answer, "result", "confirmed");

    if (answer == NULL)
        return command_failed(c->self, err);
    if (!c->as_json) {
        fault_print(answer, "heal");
        if (json_get_text(answer, "effect")[0] != '\0')
            printf("    its effect was %s, proven for %.1f s\n",
                   json_get_text(answer, "effect"),
                   (double)json_get_int(answer, "proven_ms") / 1000);
    }
    json_decref(answer);
    return proven ? 0 : run_status_exit(STATUS_DIRTY);
}

/* A number, the name of a fault, or "all": latest first. */
static int
fault_heal_main(struct fault_command *c, struct error *err)
{
    const char *which = c->count < 2 ? "" : c->operands[1];
    char *end = NULL;
    unsigned long long id = strtoull(which, &end, 10);
    bool as_json = c->as_json;
    json_t *faults;
    int worst = 0;
    size_t healed = 0;

    if (c->count != 2)
        return usage_error(c->self,
                           "which fault? Its number, its name, or 'all'");
    if (end != which && *end == '\0')
        return fault_heal_one(c, (json_int_t)id, err);
    if (strcmp(which, "all") != 0 && fault_find(which) == NULL)
        return usage_error(c->self, "there is no fault '%s'", which);
    c->as_json = false;
    faults = fault_ask(c, json_pack("{s:s}", "do", "in force"), err);
    c->as_json = as_json;
    if (faults == NULL)
        return command_failed(c->self, err);
    for (size_t i = json_array_size(faults); i > 0; i--) {
        const json_t *fault = json_array_get(faults, i - 1);
        int status;

        if (strcmp(which, "all") != 0 && !fault_is(fault, "fault", which))
            continue;
        healed++;
        status = fault_heal_one(c, json_get_int(fault, "id"), err);
        worst = status > worst ? status : worst;
    }
    json_decref(faults);
    if (healed == 0)
        printf("no fault%s%s is active\n", strcmp(which, "all") == 0 ? "" : " ",
               strcmp(which, "all") == 0 ? "" : which);
    return worst;
}

static int
fault_facts_main(struct fault_command *c, struct error *err)
{
    json_t *facts = fault_ask(c, json_pack("{s:s}", "do", "facts"), err);
    json_t *node, *fault;
    size_t i;

    if (facts == NULL)
        return command_failed(c->self, err);
    json_array_foreach (json_object_get(facts, "nodes"), i, node) {
        if (c->as_json)
            break;
        printf("%-4s %-11s term %-4lld commit %-8lld pid %d%s  boot %s %s\n",
               json_get_text(node, "node"), json_get_text(node, "role"),
               (long long)json_get_int(node, "term"),
               (long long)json_get_int(node, "commit"),
               (int)json_get_int(node, "pid"),
               json_get_bool(node, "stopped") ? " (stopped)" : "",
               json_get_text(node, "boot_id"), json_get_text(node, "error"));
    }
    json_array_foreach (json_object_get(facts, "faults"), i, fault) {
        if (!c->as_json)
            fault_print(fault, "effect");
    }
    if (!c->as_json)
        printf("records: %s\n", json_get_text(facts, "records"));
    json_decref(facts);
    return 0;
}

static int
fault_main(const struct command *self, int argc, char **argv)
{
    static const struct {
        const char *verb;
        int (*run)(struct fault_command *c, struct error *err);
        bool anywhere; /* also without a cluster */
        bool alone;    /* takes no operand */
    } verbs[] = {{"list", fault_list, true, true},
                 {"inject", fault_inject_main, false, false},
                 {"heal", fault_heal_main, false, false},
                 {"facts", fault_facts_main, false, true}};
    struct fault_command c = {.self = self, .die_after = ""};
    const struct option_spec specs[] = {
        {"target", 't', OPTION_STRING, &c.target, "SPEC",
         "n1, [n1,n2], one, primary, ... (docs/reference/FAULTS.md; default: "
         "one)"},
        {"die-after", 0, OPTION_STRING, &c.die_after, "STAGE",
         "kill the cluster's holder after this step (to try recovery)"},
        COMMAND_CLUSTER_OPTION(&c.cluster),
        {"format", 0, OPTION_FORMAT, &c.as_json, "text|json", "how to print"},
    };
    struct error err = {0};
    int exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv,
                      &c.count, &exit_status) != OPTIONS_OK)
        return exit_status;
    c.operands = argv;
    for (size_t i = 0; c.count > 0 && i < ARRAY_LEN(verbs); i++) {
        if (strcmp(verbs[i].verb, argv[0]) != 0)
            continue;
        if (verbs[i].alone && c.count > 1)
            return usage_error(self, "'%s': '%s' takes no operand", argv[1],
                               argv[0]);
        c.up = clusters_choose(c.cluster, c.dir, &err) == 0;
        if (!c.up && (!verbs[i].anywhere || c.cluster != NULL))
            return command_failed(self, &err);
        return verbs[i].run(&c, &err);
    }
    if (c.count > 0 && fault_find(argv[0]) != NULL)
        return usage_error(
            self, "say what to do; did you mean 'fault inject %s'?", argv[0]);
    return usage_error(self,
                       "say what to do: 'list', 'inject', 'heal' or 'facts'");
}

const struct command command_fault = {
    .name = "fault",
    .synopsis = "list | inject FAULT [KEY=VALUE...] | heal NUMBER|FAULT|all | "
                "facts",
    .summary = "inject and heal faults manually, each with its proof",
    .details =
        "Works on the cluster of 'ordeal up'; 'list' also without one. Each "
        "step is journalled,\nproven and recorded in the cluster's directory "
        "like a run's: history, faults.jsonl,\nundo.journal; the directory "
        "goes with 'ordeal down'. Exit status: 4 when an effect,\n5 when a "
        "heal is not proven.",
    .run = fault_main,
};
