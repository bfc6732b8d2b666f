/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands and options are as the commands themselves tell them; faults,
 * workloads and nodes come from their lists and from the cluster that is up.
 */
#include "config.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "base/params.h"
#include "deployment/clusters.h"
#include "harness/cli/commands.h"
#include "harness/cli/complete.h"
#include "nemesis/fault/parameter.h"
#include "workloads/by-hand.h"
#include "workloads/workload.h"

#define COMPLETE_OUTPUT_MAX (4u << 20)

struct completing {
    char *const *words;
    int count;
    const char *begun;
    json_t *found;
};

static void
complete_add(struct completing *c, const char *word)
{
    if (word != NULL && strncmp(word, c->begun, strlen(c->begun)) == 0)
        json_array_append_new(c->found, json_string(word));
}

static void
complete_add_all(struct completing *c, const char *const *words)
{
    for (size_t i = 0; words[i] != NULL; i++)
        complete_add(c, words[i]);
}

static const char *
complete_word(const struct completing *c, int i)
{
    return i >= 0 && i < c->count ? c->words[i] : "";
}

/* ---- what a command says ---- */

/* Its standard output. */
static void
complete_ask(const char *const argv[], int argc, struct buf *ret)
{
    char *copy[8] = {NULL};
    int out[2], ignored;
    char bytes[4096];
    ssize_t n;
    pid_t pid;

    if (pipe2(out, O_CLOEXEC) < 0)
        return;
    fflush(NULL);
    pid = fork();
    if (pid == 0) {
        int null = open("/dev/null", O_RDWR | O_CLOEXEC);

        for (int i = 0; i < argc; i++)
            copy[i] = xstrdup(argv[i]);
        dup2(null, STDIN_FILENO);
        dup2(null, STDERR_FILENO);
        dup2(out[1], STDOUT_FILENO);
        _exit(command_main(argc, copy));
    }
    close(out[1]);
    while (pid > 0 && (n = read(out[0], bytes, sizeof(bytes))) > 0)
        buf_append(ret, bytes, (size_t)n);
    close(out[0]);
    if (pid > 0)
        waitpid(pid, &ignored, 0);
}

/* Options stand in --help as "  -t, --target SPEC". */
static void
complete_options(struct completing *c)
{
    CLEANUP(buf_release) struct buf help = {.max = COMPLETE_OUTPUT_MAX};
    const char *argv[] = {"ordeal", c->count > 0 ? c->words[0] : "--help",
                          "--help"};
    const char *at;

    complete_ask(argv, c->count > 0 ? 3 : 2, &help);
    at = strstr(buf_text(&help), "\noptions:\n");
    while (at != NULL && (at = strstr(at, "--")) != NULL) {
        size_t len = 2 + strspn(at + 2, "abcdefghijklmnopqrstuvwxyz-");
        CLEANUP_FREE char *option = xasprintf("%.*s", (int)len, at);

        complete_add(c, option);
        at = strchr(at, '\n');
    }
}

/* Adds the names of 'ordeal list KIND'. */
static void
complete_listed(struct completing *c, const char *kind)
{
    json_auto_t *rows = command_list_rows(kind, NULL);
    json_t *row;
    size_t i;

    json_array_foreach (rows, i, row)
        complete_add(c, json_get_string(row, "name"));
}

/* ---- what there is ---- */

static void
complete_commands(struct completing *c)
{
    for (size_t i = 0; command_all[i] != NULL; i++)
        complete_add(c, command_all[i]->name);
}

static void
complete_system(struct completing *c)
{
    static const char *const verbs[] = {"new",  "import", "pull",
                                        "test", "list",   NULL};

    if (c->count == 1)
        complete_add_all(c, verbs);
}

/* Any earlier word may name the system. */
static void
complete_knobs(struct completing *c)
{
    for (int k = 1; k < c->count; k++) {
        json_auto_t *rows = command_list_rows("knobs", c->words[k]);
        json_t *row;
        size_t i;

        json_array_foreach (rows, i, row) {
            CLEANUP_FREE char *word =
                xasprintf("%s=", json_get_text(row, "name"));

            complete_add(c, word);
        }
    }
}

static void
complete_nodes(struct completing *c)
{
    json_auto_t *state = command_state_of_chosen();
    json_t *name;
    size_t i;

    json_array_foreach (json_object_get(state, "nodes"), i, name)
        complete_add(c, json_string_value(name));
}

static void
complete_clusters(struct completing *c)
{
    size_t count;
    struct named_cluster *all = clusters_list(&count);

    for (size_t i = 0; i < count; i++)
        complete_add(c, all[i].name);
    free(all);
}

/* Words between commas and blanks, each with what belongs around it. */
static void
complete_list(struct completing *c, const char *before, const char *list,
              const char *after)
{
    while (*list != '\0') {
        size_t len = strcspn(list, ", ");
        CLEANUP_FREE char *word =
            xasprintf("%s%.*s%s", before, (int)len, list, after);

        complete_add(c, word);
        list += len + strspn(list + len, ", ");
    }
}

/* What clients of the cluster can be asked, and the arguments. */
static void
complete_ask_words(struct completing *c)
{
    json_auto_t *state = command_state_of_chosen();
    const char *name = json_get_string(state, "workload");
    const struct workload_ops *w = name == NULL ? NULL : workload_find(name);
    const char *function;

    for (size_t i = 0; w != NULL; i++) {
        CLEANUP_FREE char *args = NULL;

        function = by_hand_function(w->capability, i, &args);
        if (function == NULL)
            return;
        if (c->count == 1)
            complete_add(c, function);
        else if (strcmp(c->words[1], function) == 0)
            complete_list(c, "", args, "=");
    }
}

/* ---- faults ---- */

/* "shape=" and, behind it, the words that the fault names when it gets another.
 */
static void
complete_parameters(struct completing *c, const struct fault_ops *ops)
{
    const char *equals = strchr(c->begun, '=');
    char keys[320];

    if (ops == NULL)
        return;
    if (equals == NULL) {
        fault_parameters(ops, keys, sizeof(keys));
        complete_list(c, "", keys, "=");
    } else {
        CLEANUP_FREE char *key =
            xasprintf("%.*s", (int)(equals - c->begun), c->begun);
        CLEANUP_FREE char *before = xasprintf("%s=", key);
        const struct fault_parameter *p = parameter_find(ops, key);

        for (size_t i = 0; p != NULL && p->words != NULL && p->words[i] != NULL;
             i++)
            complete_list(c, before, p->words[i], "");
    }
}

static void
complete_in_force(struct completing *c)
{
    json_auto_t *state = command_state_of_chosen();
    json_t *fault;
    size_t i;

    complete_add(c, "all");
    json_array_foreach (json_object_get(state, "faults"), i, fault) {
        CLEANUP_FREE char *id =
            xasprintf("%lld", (long long)json_get_int(fault, "id"));

        complete_add(c, id);
        complete_add(c, json_get_string(fault, "fault"));
    }
}

static void
complete_fault(struct completing *c)
{
    static const char *const verbs[] = {"inject", "heal", "facts", "list",
                                        NULL};
    const struct fault_ops *const *all = fault_all();
    const char *verb = complete_word(c, 1);

    if (c->count == 1)
        complete_add_all(c, verbs);
    else if (strcmp(verb, "heal") == 0)
        complete_in_force(c);
    else if (strcmp(verb, "inject") == 0 && c->count > 2)
        complete_parameters(c, fault_find(c->words[2]));
    else if (strcmp(verb, "inject") == 0)
        for (size_t i = 0; all[i] != NULL; i++)
            complete_add(c, all[i]->name);
}

/* ---- by the place ---- */

/* Returns whether the command or option 'word' takes names from a list. */
static bool
complete_from_lists(struct completing *c, const char *word)
{
    static const char *const lists[][2] = {{"run", "scenarios"},
                                           {"run", "systems"},
                                           {"plan", "scenarios"},
                                           {"plan", "suites"},
                                           {"gate", "suites"},
                                           {"up", "systems"},
                                           {"list", NULL},
                                           {"--system", "systems"},
                                           {"--nemesis", "faults"},
                                           {"--nemesis", "nemeses"},
                                           {"--nemesis", "trials"},
                                           {"--nemesis", "classes"},
                                           {"gate", "systems"},
                                           {"hunt", "systems"},
                                           {"plan", "systems"},
                                           {"load", "workloads"},
                                           {"--workload", "workloads"},
                                           {"--protocol", "protocols"},
                                           {"--from", "systems"},
                                           {"--example", "examples"},
                                           {"help", "faults"},
                                           {"help", "workloads"},
                                           {"help", "systems"}};
    bool found = false;

    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        if (strcmp(strcmp(word, "--faults") == 0 ? "--nemesis" : word,
                   lists[i][0]) != 0)
            continue;
        complete_listed(c, lists[i][1]);
        found = true;
    }
    return found;
}

/* The value of an option; false: the word before is none that has one. */
static bool
complete_value(struct completing *c)
{
    static const char *const targets[] = {
        "one",        "minority", "majority",      "all", "primary",
        "one-backup", "backups",  "random-subset", NULL};
    static const char *const formats[] = {"text", "json", NULL};
    static const struct {
        const char *option;
        const char *const *words;
        void (*add)(struct completing *c);
    } options[] = {{"--target", targets, complete_nodes},
                   {"--node", NULL, complete_nodes},
                   {"--cluster", NULL, complete_clusters},
                   {"--knob", NULL, complete_knobs},
                   {"--format", formats, NULL}};
    const char *before = complete_word(c, c->count - 1);

    for (size_t i = 0; i < ARRAY_LEN(options); i++) {
        if (strcmp(before, options[i].option) != 0)
            continue;
        if (options[i].words != NULL)
            complete_add_all(c, options[i].words);
        if (options[i].add != NULL)
            options[i].add(c);
        return true;
    }
    return before[0] == '-' && complete_from_lists(c, before);
}

static void
complete_operand(struct completing *c)
{
    static const struct {
        const char *command;
        void (*add)(struct completing *c);
    } operands[] = {
        {"fault", complete_fault},   {"logs", complete_nodes},
        {"ssh", complete_nodes},     {"exec", complete_nodes},
        {"use", complete_clusters},  {"ask", complete_ask_words},
        {"help", complete_commands}, {"system", complete_system},
    };

    for (size_t i = 0; i < ARRAY_LEN(operands); i++)
        if (strcmp(c->words[0], operands[i].command) == 0)
            operands[i].add(c);
    complete_from_lists(c, c->words[0]);
}

json_t *
complete(char *const *words, int count, const char *begun)
{
    struct completing c = {words, count, begun, json_array()};

    if (complete_value(&c))
        return c.found;
    if (begun[0] == '-')
        complete_options(&c);
    else if (count > 0)
        complete_operand(&c);
    else
        complete_commands(&c);
    return c.found;
}
