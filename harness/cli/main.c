/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal COMMAND ...': finds the command and runs it.  Commands that make
 * virtual machines run below a small reaping parent (provider/supervise.h),
 * because providers wait for processes that nothing else would reap.
 */
#include "config.h"

#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "artifacts/status.h"
#include "base/activity.h"
#include "base/host/version.h"
#include "base/log.h"
#include "base/print.h"
#include "base/suggest.h"
#include "base/text/terminal.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/help.h"
#include "harness/suites/jobs/runner.h"
#include "nemesis/plan/fault-names.h"

#define MAIN_ASKS_FOR_HELP                                                     \
    "@(?(--)explain|describe|show|inspect|info|man|doc?(s))"
#define MAIN_PREFIXES                                                          \
    "@(compose|docker|container|cluster|node|stack|rollout|ordeal)"

#define MAIN_ADDRESS(name) &command_##name,
const struct command *const command_all[] = {
    COMMAND_LIST(COMMAND_NO_GROUP, MAIN_ADDRESS) NULL,
};

struct command_globals command_globals;

#define MAIN_PRINT_GROUP(title) printf("\n%s:\n", title);
#define MAIN_PRINT_COMMAND(c)                                                  \
    printf("  %-12s %s\n", command_##c.name, command_##c.summary);

static void
main_help(void)
{
    printf("usage: ordeal [--verbose] [--debug MODULES] COMMAND ...\n\n"
           "Puts a replicated system through an ordeal (crashes, partitions, "
           "pauses) and\nchecks what its clients saw.\n");
    COMMAND_LIST(MAIN_PRINT_GROUP, MAIN_PRINT_COMMAND)
    printf("\nexamples:\n"
           "    ordeal run etcd --workload register --nemesis partition,kill\n"
           "    ordeal system new kv && ordeal run ./kv\n"
           "    ordeal gate ./kv\n"
           "    ordeal check store/latest\n"
           "\n'ordeal help COMMAND' prints the options of a command. It also "
           "explains a\n"
           "fault, workload, system, file or key: 'ordeal help system.yaml'.\n"
           "\nExit status: 0 passed, 1 violation, 2 unknown, 3 infra, 4 "
           "insufficient evidence,\n5 dirty, 64 usage, 70 internal.\n");
}

int
command_failed(const struct command *command, const struct error *err)
{
    terminal_printf(stderr, 4, "ordeal %s: %s\n", command->name, err->text);
    switch (err->kind) {
    case ERROR_CONFIG:
        return EXIT_USAGE;
    case ERROR_BUG:
        return EXIT_INTERNAL;
    default:
        return EXIT_INFRA;
    }
}

/* Global options; the index of the command, or argc. */
static int
main_options(int argc, char **argv)
{
    int i = 1;

    for (; i < argc && argv[i][0] == '-'; i++) {
        if (strcmp(argv[i], "--verbose") == 0 || strcmp(argv[i], "-v") == 0) {
            command_globals.verbose = true;
            log_set_level(LOG_DEBUG);
            setenv(TERMINAL_VERBOSE, "1", 1);
        } else if (strcmp(argv[i], "--debug") == 0 && i + 2 < argc) {
            command_globals.debug = argv[++i];
            log_set_debug(command_globals.debug);
        } else {
            break;
        }
    }
    return i;
}

static const struct command *
main_find_command(struct suggestion *s)
{
    for (size_t i = 0; command_all[i] != NULL; i++)
        if (strcmp(s->word, command_all[i]->name) == 0)
            return command_all[i];
    for (size_t i = 0; command_all[i] != NULL; i++)
        suggest_consider(s, command_all[i]->name);
    return NULL;
}

/* Explains a term of several words, such as "lost write". The caller frees. */
static char *
main_explain_term(char **words)
{
    CLEANUP(buf_release) struct buf term = {.max = SIZE_MAX / 2};

    for (size_t i = 0; words[i] != NULL; i++)
        buf_printf(&term, "%s%s", i == 0 ? "" : " ", words[i]);
    return help_explain(&(struct suggestion){.word = buf_text(&term)});
}

/* 'words' ends with NULL. */
static int
main_explain(char **words)
{
    char *word = words[0];
    struct suggestion s = {.word = word, .guesses = "commands"};
    struct suggestion topic = {.word = word, .parts = true};
    const struct command *command = main_find_command(&s);
    CLEANUP_FREE char *text = NULL;
    char help[] = "--help";

    if (command != NULL)
        return command->run(command, 2, (char *[]){word, help, NULL});
    text = (words[1] != NULL ? main_explain_term(words) : NULL)
               ?: help_explain(&topic);
    if (text != NULL) {
        terminal_print(stdout, text, 4);
        return 0;
    }
    if (s.text[0] == '\0')
        s = topic.text[0] != '\0' ? topic : fault_names_suggest(word);
    if (s.text[0] == '\0')
        help_suggest_page(&s, word);
    terminal_printf(
        stderr, 4, "ordeal: unknown topic or command '%s'%s\n", word,
        s.text[0] == '\0' ? "; see 'ordeal --help' and 'ordeal list'" : s.text);
    return EXIT_USAGE;
}

/* The table "lines" has advice for command lines that cannot be valid. In its
 * patterns, a space follows each word. */
static bool
main_refuse_line(int argc, char **argv)
{
    char line[SUGGEST_WORD_MAX + 1] = "";
    struct suggestion s = {.word = line, .guesses = "lines"};

    for (int i = 0; i < argc; i++) {
        size_t len = strlen(line);

        snprintf(line + len, sizeof(line) - len, "%s ", argv[i]);
    }
    suggest_consider(&s, "");
    if (s.text[0] == '\0')
        return false;
    terminal_printf(stderr, 4, "ordeal: unknown command '%.*s'%s\n",
                    (int)strlen(line) - 1, line, s.text);
    return true;
}

/* The second word can tell more than the first: it is a topic in "explain
 * nodes", and the command in "compose up". */
static void
main_suggest_by_operand(struct suggestion *s, const char *operand)
{
    struct suggestion next = {.word = operand, .guesses = "commands"};

    if (fnmatch(MAIN_ASKS_FOR_HELP, s->word, FNM_EXTMATCH) == 0) {
        if (access(operand, F_OK) < 0 || adhoc_is_system(operand))
            help_suggest(s, operand);
    } else if (fnmatch(MAIN_PREFIXES, s->word, FNM_EXTMATCH) == 0) {
        if (main_find_command(&next) != NULL)
            suggest_consider(&next, operand);
        if (next.text[0] != '\0')
            memcpy(s->text, next.text, sizeof(s->text));
    }
}

static int
main_dispatch(int argc, char **argv)
{
    struct suggestion s = {
        .word = argv[0], .guesses = "commands", .parts = true};
    const struct command *command = main_find_command(&s);
    CLEANUP_FREE char *phase = NULL;

    if (main_refuse_line(argc, argv))
        return EXIT_USAGE;
    if (command != NULL)
        return command->run(command, argc, argv);
    if (argc > 1)
        main_suggest_by_operand(&s, argv[1]);
    if (s.text[0] == '\0' &&
        (adhoc_is_system(argv[0]) ||
         (scenario_is_file(argv[0]) &&
          bundle_state(argv[0], &phase) == BUNDLE_FOREIGN)))
        snprintf(s.text, sizeof(s.text), "; did you mean 'run %.80s'?",
                 argv[0]);
    if (s.text[0] == '\0')
        help_suggest(&s, argv[0]);
    terminal_printf(stderr, 4, "ordeal: unknown %s '%s'%s\n",
                    argv[0][0] == '-' ? "option" : "command", argv[0],
                    s.text[0] == '\0' ? "; see 'ordeal --help'" : s.text);
    return EXIT_USAGE;
}

static int
main_run(int argc, char **argv)
{
    int first = main_options(argc, argv);

    if (first + 1 < argc && strcmp(argv[first], "help") == 0 &&
        argv[first + 1][0] != '-' && strcmp(argv[first + 1], "help") != 0)
        return main_explain(argv + first + 1);
    if (first >= argc || strcmp(argv[first], "--help") == 0 ||
        strcmp(argv[first], "-h") == 0 || strcmp(argv[first], "help") == 0) {
        main_help();
        return first >= argc ? EXIT_USAGE : 0;
    }
    if (strcmp(argv[first], "--version") == 0) {
        printf("ordeal %s\n", ordeal_version);
        return 0;
    }
    if (strcmp(argv[first], "--debug") != 0)
        return main_dispatch(argc - first, argv + first);
    fprintf(stderr, "ordeal: --debug needs modules ('all': every one) and "
                    "a command; see 'ordeal --help'\n");
    return EXIT_USAGE;
}

/* An answer that got lost is no success; a verdict stays what it is. */
int
command_main(int argc, char **argv)
{
    struct error err = {0};
    int status;

    terminal_filter(true);
    status = main_run(argc, argv);
    if (print_finish(stdout, &err) == 0)
        return status;
    fprintf(stderr, "ordeal: %s\n", err.text);
    return status == 0 ? EXIT_INFRA : status;
}

int
main(int argc, char **argv)
{
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* a full quota is an error, not the end */
    activity_show(true);
    command_globals.runner = runner_host();
    return command_main(argc, argv);
}
