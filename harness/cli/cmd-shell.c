/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal shell': the commands of 'ordeal', line by line, each in a process of
 * its own.  What a line did to the faults in force and to the load is seen by a
 * look at the cluster before and after it; 'undo' takes that back.
 *
 * Failure modes: in a script the first command that fails ends it, and the
 * clusters that it started; a terminal goes on.  Ctrl-C ends a command, or
 * drops the line that is typed.
 */
#include "config.h"

#include <errno.h>
#include <histedit.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

/* After <stdio.h>, which it needs. */
#include <editline/readline.h>

#include "artifacts/status.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/terminal.h"
#include "harness/cli/commands.h"
#include "harness/cli/complete.h"
#include "harness/deployment/clusters.h"

#define SHELL_HISTORY_LINES 2000
#define SHELL_SCRIPT_BYTES_MAX (1u << 20)
#define SHELL_PROMPT_MAX 160
#define SHELL_UNDO_MAX 256
#define SHELL_SIGNALLED 128 /* and the signal, as in other shells */

/* What a line did: a fault, or a change of the load that was so before. */
struct shell_step {
    json_int_t fault; /* 0: the load */
    bool at_work;
    double rate;
};

struct shell {
    const struct command *self;
    struct shell_step steps[SHELL_UNDO_MAX];
    unsigned step_count;
    bool until_finish; /* a run waits for that, and has the terminal then */
    bool ended;
    json_t *started; /* runtime directories of the clusters of its 'up' lines */
};

static volatile sig_atomic_t shell_interrupted; /* the signal */

/* ---- the cluster ---- */

static void
shell_push(struct shell *s, struct shell_step step)
{
    if (s->step_count == SHELL_UNDO_MAX)
        memmove(s->steps, s->steps + 1, --s->step_count * sizeof(s->steps[0]));
    s->steps[s->step_count++] = step;
}

static bool
shell_in_force(const json_t *state, json_int_t id)
{
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(state, "faults"), i, fault) {
        if (json_get_int(fault, "id") == id)
            return true;
    }
    return false;
}

static struct shell_step
shell_load(const json_t *state)
{
    const json_t *load = json_object_get(state, "load");

    return (struct shell_step){.at_work = json_get_bool(load, "at_work"),
                               .rate = json_get_number(load, "rate")};
}

static void
shell_notice(struct shell *s, const json_t *before, const json_t *after)
{
    struct shell_step old = shell_load(before), new = shell_load(after);
    json_t *fault;
    size_t i;

    if (before == NULL || after == NULL)
        return;
    if (old.at_work != new.at_work || (new.at_work &&old.rate != new.rate))
        shell_push(s, old);
    json_array_foreach (json_object_get(after, "faults"), i, fault) {
        json_int_t id = json_get_int(fault, "id");

        if (!shell_in_force(before, id))
            shell_push(s, (struct shell_step){.fault = id});
    }
}

/* ---- a line ---- */

/* A shell on a node takes the terminal, and cannot give it back: our process
 * group has no number there. */
static void
shell_take_terminal(const struct termios *modes)
{
    signal(SIGTTOU, SIG_IGN);
    tcsetpgrp(STDIN_FILENO, getpgrp());
    tcsetattr(STDIN_FILENO, TCSADRAIN, modes);
    signal(SIGTTOU, SIG_DFL);
}

/* The command in a process of its own: some become another program. */
static int
shell_fork(int argc, char **argv)
{
    struct termios modes;
    bool terminal = tcgetattr(STDIN_FILENO, &modes) == 0 &&
                    tcgetpgrp(STDIN_FILENO) == getpgrp();
    int status = 0;
    pid_t pid;

    fflush(NULL);
    pid = fork();
    if (pid == 0) {
        signal(SIGINT, SIG_DFL);
        signal(SIGTERM, SIG_DFL);
        signal(SIGQUIT, SIG_DFL);
        _exit(command_main(argc, argv));
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        if (shell_interrupted == SIGTERM)
            kill(pid, SIGTERM);
    if (terminal)
        shell_take_terminal(&modes);
    if (pid < 0)
        return EXIT_INFRA;
    return WIFEXITED(status) ? WEXITSTATUS(status)
                             : SHELL_SIGNALLED + WTERMSIG(status);
}

static bool
shell_is_up(const struct named_cluster *all, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(all[i].name, name) == 0)
            return true;
    return false;
}

/* Lines are about the cluster that was made last, and about none that ended. */
static void
shell_follow_clusters(const struct named_cluster *before, size_t before_count)
{
    const char *used = getenv("ORDEAL_CLUSTER");
    size_t count;
    struct named_cluster *now = clusters_list(&count);

    if (used != NULL && strchr(used, '/') == NULL &&
        !shell_is_up(now, count, used))
        unsetenv("ORDEAL_CLUSTER");
    for (size_t i = 0; i < count; i++)
        if (!shell_is_up(before, before_count, now[i].name))
            setenv("ORDEAL_CLUSTER", now[i].name, 1);
    free(now);
}

/* Returns the name that the words of 'up' give to the cluster. */
static const char *
shell_up_name(int argc, char **argv)
{
    const char *name = CLUSTER_NAME_DEFAULT;

    for (int i = 2; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return NULL;
        if (strcmp(argv[i - 1], "--name") == 0)
            name = argv[i];
        else if (strncmp(argv[i], "--name=", 7) == 0)
            name = argv[i] + 7;
    }
    return name;
}

static int
shell_command(struct shell *s, int argc, char **argv)
{
    char from[RUNTIME_DIR_SIZE] = "", to[RUNTIME_DIR_SIZE] = "";
    char dir[RUNTIME_DIR_SIZE];
    struct error ignored = {0};
    size_t count;
    struct named_cluster *clusters = clusters_list(&count);
    json_auto_t *before = command_state_of_chosen(), *after = NULL;
    const char *up =
        strcmp(argv[1], "up") == 0 ? shell_up_name(argc, argv) : NULL;
    int status;

    clusters_choose(NULL, from, &ignored);
    status = shell_fork(argc, argv);
    if (up != NULL && status == 0 && clusters_choose(up, dir, &ignored) == 0)
        json_array_append_new(s->started, json_string(dir));
    shell_follow_clusters(clusters, count);
    free(clusters);
    clusters_choose(NULL, to, &ignored);
    after = command_state_of_chosen();
    if (strcmp(from, to) == 0)
        shell_notice(s, before, after);
    else
        s->step_count = 0;
    s->ended |=
        s->until_finish && status == 0 && strcmp(argv[1], "finish") == 0;
    return status;
}

static int shell_line(struct shell *s, const char *line);

/* The line that takes the latest step back, which is printed, too. */
static int
shell_undo(struct shell *s, int argc, char **argv)
{
    json_auto_t *state = command_state_of_chosen();
    struct shell_step step;
    char line[64] = "load --stop";
    unsigned left;
    int status;

    (void)argv;
    if (argc > 1)
        return usage_error(s->self, "undo takes no operand");
    do {
        if (state == NULL || s->step_count == 0) {
            printf("nothing is left to undo\n");
            return 0;
        }
        step = s->steps[--s->step_count];
    } while (step.fault != 0 && !shell_in_force(state, step.fault));
    if (step.fault != 0)
        snprintf(line, sizeof(line), "fault heal %lld", (long long)step.fault);
    else if (step.at_work)
        snprintf(line, sizeof(line), "load --rate %.17g", step.rate);
    printf("%s\n", line);
    left = s->step_count;
    status = shell_line(s, line);
    s->step_count = left;
    return status;
}

/* "2s", and "2" as other shells have it. */
static int
shell_sleep(struct shell *s, int argc, char **argv)
{
    CLEANUP_FREE char *seconds = xasprintf("%ss", argc == 2 ? argv[1] : "");
    struct timespec time;
    int64_t ns = 0;

    if (argc != 2 ||
        (!duration_parse(argv[1], &ns) && !duration_parse(seconds, &ns)))
        return usage_error(s->self, "sleep for how long? '2s'");
    time = (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
    return nanosleep(&time, NULL) < 0 ? SHELL_SIGNALLED + SIGINT : 0;
}

static int
shell_use(struct shell *s, int argc, char **argv)
{
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};

    if (argc != 2)
        return usage_error(s->self, "use which cluster?");
    if (clusters_choose(argv[1], dir, &err) < 0)
        return command_failed(s->self, &err);
    s->step_count = 0;
    return setenv("ORDEAL_CLUSTER", argv[1], 1) < 0 ? EXIT_INFRA : 0;
}

static int
shell_exit(struct shell *s, int argc, char **argv)
{
    (void)argc;
    (void)argv;
    s->ended = true;
    return 0;
}

static int shell_help(struct shell *s, int argc, char **argv);

static const struct shell_word {
    const char *name, *summary;
    int (*run)(struct shell *s, int argc, char **argv);
} shell_words[] = {
    {"undo", "heal the latest fault, or take back the last change of the load",
     shell_undo},
    {"use", "CLUSTER: the following lines are about this one", shell_use},
    {"sleep", "DURATION: wait, in scripts", shell_sleep},
    {"help", "this, and the commands", shell_help},
    {"exit", "leave; the cluster stays up", shell_exit},
};

static int
shell_help(struct shell *s, int argc, char **argv)
{
    if (argc == 2)
        return shell_fork(3, (char *[]){argv[0], argv[0], argv[1], NULL});
    for (size_t i = 0; i < ARRAY_LEN(shell_words); i++)
        printf("  %-9s %s\n", shell_words[i].name, shell_words[i].summary);
    return shell_line(s, "--help");
}

/* argv[0] is "ordeal", whether it was typed or not. */
static int
shell_do(struct shell *s, int argc, char **argv)
{
    for (size_t i = 0; i < ARRAY_LEN(shell_words); i++)
        if (strcmp(argv[1], shell_words[i].name) == 0)
            return shell_words[i].run(s, argc - 1, argv + 1);
    return shell_command(s, argc, argv);
}

/* Words as a shell has them: quotes, and comments behind '#'. */
static int
shell_line(struct shell *s, const char *line)
{
    Tokenizer *tokenizer = tok_init(NULL);
    const char **words;
    int count = 0, status = 0, argc = 1;
    char **argv;

    if (tok_str(tokenizer, line, &count, &words) != 0) {
        tok_end(tokenizer);
        return usage_error(s->self, "a quote has no end");
    }
    argv = xcalloc((size_t)count + 2, sizeof(*argv));
    argv[0] = xstrdup("ordeal");
    for (int i = 0; i < count && words[i][0] != '#'; i++)
        if (i > 0 || strcmp(words[i], "ordeal") != 0)
            argv[argc++] = xstrdup(words[i]);
    tok_end(tokenizer);
    if (argc > 1) {
        /* Commands move their words. */
        char **given = xcalloc((size_t)argc + 1, sizeof(*given));

        memcpy(given, argv, (size_t)argc * sizeof(*given));
        status = shell_do(s, argc, given);
        free(given);
    }
    for (int i = 0; i < argc; i++)
        free(argv[i]);
    free(argv);
    return status;
}

/* ---- scripts ---- */

/* What this process waits for ends early. */
static void
shell_interrupt(int signo)
{
    shell_interrupted = signo;
}

static void
shell_end_started(struct shell *s)
{
    json_t *dir;
    size_t i;

    json_array_foreach (s->started, i, dir) {
        CLEANUP_FREE char *path = xstrdup(json_string_value(dir));
        char program[] = "ordeal", down[] = "down", option[] = "--cluster";

        if (path_exists(path))
            shell_fork(4, (char *[]){program, down, option, path, NULL});
    }
}

static int
shell_script(struct shell *s, const char *name, char *text)
{
    struct sigaction action = {.sa_handler = shell_interrupt};
    unsigned number = 1;

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    for (char *line = text, *next; line != NULL && !s->ended; line = next) {
        int status;

        next = strchr(line, '\n');
        if (next != NULL)
            *next++ = '\0';
        status = shell_line(s, line);
        if (shell_interrupted != 0)
            status = SHELL_SIGNALLED + shell_interrupted;
        if (status != 0) {
            fflush(stdout);
            fprintf(stderr,
                    "ordeal shell: %s line %u ended with status %d: %s\n", name,
                    number, status, line);
            shell_end_started(s);
            return status;
        }
        number++;
    }
    return 0;
}

/* Whole, first: commands may read the same input. */
static char *
shell_read(FILE *in, const char *name, struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = SHELL_SCRIPT_BYTES_MAX};
    char bytes[4096];
    size_t n;

    while ((n = fread(bytes, 1, sizeof(bytes), in)) > 0)
        buf_append(&text, bytes, n);
    if (ferror(in) || text.truncated) {
        error_set(err, ERROR_ENVIRONMENT, "%s: %s", name,
                  text.truncated ? "longer than 1 MiB" : strerror(errno));
        return NULL;
    }
    return xstrdup(buf_text(&text));
}

static int
shell_run_script(struct shell *s, const char *path)
{
    const char *name = path == NULL ? "standard input" : path;
    FILE *in = path == NULL ? stdin : fopen(path, "re");
    struct error err = {0};
    CLEANUP_FREE char *text = NULL;

    if (in == NULL)
        error_errno(&err, ERROR_CONFIG, errno, "%s", path);
    else
        text = shell_read(in, name, &err);
    if (in != NULL && path != NULL)
        fclose(in);
    return text == NULL ? command_failed(s->self, &err)
                        : shell_script(s, name, text);
}

/* ---- a terminal ---- */

/* libedit calls back without a context. */
static json_t *shell_found;
static size_t shell_next_found;

static char *
shell_next_match(const char *text, int state)
{
    const char *word;

    (void)text;
    if (state == 0)
        shell_next_found = 0;
    word = json_string_value(json_array_get(shell_found, shell_next_found++));
    return word == NULL ? NULL : xstrdup(word);
}

static char **
shell_complete(const char *text, int start, int end)
{
    CLEANUP_FREE char *before = xasprintf("%.*s", start, rl_line_buffer);
    Tokenizer *tokenizer = tok_init(NULL);
    const char **words;
    int count = 0;
    const char *first;

    (void)end;
    rl_attempted_completion_over = 0;
    json_decref(shell_found);
    shell_found = json_array();
    if (tok_str(tokenizer, before, &count, &words) == 0) {
        bool named = count > 0 && strcmp(words[0], "ordeal") == 0;

        json_decref(shell_found);
        shell_found =
            complete((char *const *)words + named, count - named, text);
        for (size_t i = 0; count == 0 && i < ARRAY_LEN(shell_words); i++)
            if (strncmp(shell_words[i].name, text, strlen(text)) == 0)
                json_array_append_new(shell_found,
                                      json_string(shell_words[i].name));
    }
    tok_end(tokenizer);
    first = json_string_value(json_array_get(shell_found, 0));
    rl_completion_append_character =
        first != NULL && first[strlen(first) - 1] == '=' ? '\0' : ' ';
    return rl_completion_matches(text, shell_next_match);
}

/* Of the cluster that lines are about; "ordeal": there is none. */
static void
shell_cluster_name(char ret[static CLUSTER_NAME_MAX + 1])
{
    char dir[RUNTIME_DIR_SIZE] = "";
    struct error ignored = {0};
    struct named_cluster *all;
    size_t count;

    snprintf(ret, CLUSTER_NAME_MAX + 1, "ordeal");
    if (clusters_choose(NULL, dir, &ignored) < 0)
        return;
    all = clusters_list(&count);
    for (size_t i = 0; i < count; i++)
        if (strcmp(all[i].dir, dir) == 0)
            memcpy(ret, all[i].name, sizeof(all[i].name));
    free(all);
}

/* "default [1 partition n2] 200/s> " */
static void
shell_prompt(char ret[static SHELL_PROMPT_MAX])
{
    json_auto_t *state = command_state_of_chosen();
    CLEANUP(buf_release) struct buf text = {.max = SHELL_PROMPT_MAX - 3};
    struct shell_step load = shell_load(state);
    char name[CLUSTER_NAME_MAX + 1];
    json_t *fault, *node;
    size_t i, j;

    shell_cluster_name(name);
    buf_puts(&text, name);
    json_array_foreach (json_object_get(state, "faults"), i, fault) {
        buf_printf(&text, "%s%lld %s", i == 0 ? " [" : ", ",
                   (long long)json_get_int(fault, "id"),
                   json_get_string(fault, "fault"));
        json_array_foreach (json_object_get(fault, "nodes"), j, node) {
            buf_printf(&text, " %s", json_string_value(node));
        }
    }
    if (i > 0)
        buf_puts(&text, "]");
    if (json_get_bool(state, "stands_still"))
        buf_puts(&text, " (paused)");
    else if (load.at_work && load.rate > 0)
        buf_printf(&text, " %g/s", load.rate);
    else if (load.at_work)
        buf_puts(&text, " full load");
    snprintf(ret, SHELL_PROMPT_MAX, "%s> ", buf_text(&text));
}

/* NULL: there is no place for it. */
static char *
shell_history_path(void)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    struct error ignored = {0};
    CLEANUP_FREE char *dir = NULL;

    if (state != NULL && state[0] == '/')
        dir = xasprintf("%s/ordeal", state);
    else if (home != NULL && home[0] == '/')
        dir = xasprintf("%s/.local/state/ordeal", home);
    return dir == NULL || dir_make(dir, 0700, &ignored) < 0
               ? NULL
               : xasprintf("%s/history", dir);
}

static void
shell_prepare_terminal(void)
{
    struct sigaction action = {.sa_handler = shell_interrupt};

    terminal_filter(false); /* for the line editor; commands have their own */
    rl_initialize();
    using_history();
    stifle_history(SHELL_HISTORY_LINES);
    rl_basic_word_break_characters = " \t";
    rl_attempted_completion_function = shell_complete;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGQUIT, &action, NULL);
}

static int
shell_terminal(struct shell *s)
{
    CLEANUP_FREE char *path = shell_history_path();
    char prompt[SHELL_PROMPT_MAX];

    shell_prepare_terminal();
    if (path != NULL)
        read_history(path);
    while (!s->ended) {
        char *line;

        shell_prompt(prompt);
        shell_interrupted = 0;
        line = readline(prompt);
        if (line == NULL)
            printf("\n");
        s->ended = line == NULL && shell_interrupted == 0;
        if (line != NULL && line[0] != '\0') {
            add_history(line);
            if (path != NULL)
                write_history(path);
            shell_line(s, line);
            if (shell_interrupted != 0)
                printf("\n");
        }
        free(line);
    }
    return 0;
}

/* ---- the command ---- */

/* The last word is the one that is begun. */
static int
shell_tell_completions(int count, char **words)
{
    json_auto_t *found = complete(words, count == 0 ? 0 : count - 1,
                                  count == 0 ? "" : words[count - 1]);
    json_t *word;
    size_t i;

    json_array_foreach (found, i, word) {
        printf("%s\n", json_string_value(word));
    }
    return 0;
}

static int
shell_main(const struct command *self, int argc, char **argv)
{
    const char *cluster = NULL;
    bool completing = false, until_finish = false;
    const struct option_spec specs[] = {
        COMMAND_CLUSTER_OPTION(&cluster),
        {"until-finish", 0, OPTION_FLAG, &until_finish, NULL,
         "leave it after 'finish'"},
        {"complete", 0, OPTION_FLAG, &completing, NULL,
         "print the completions of the last word after '--'"},
    };
    json_auto_t *started = json_array();
    struct shell s = {.self = self, .started = started};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (completing)
        return shell_tell_completions(count, argv);
    if (count > 1)
        return usage_error(self, "'%s': one script", argv[1]);
    s.until_finish = until_finish;
    if (cluster != NULL)
        setenv("ORDEAL_CLUSTER", cluster, 1);
    if (count == 0 && isatty(STDIN_FILENO))
        return shell_terminal(&s);
    return shell_run_script(
        &s, count == 0 || strcmp(argv[0], "-") == 0 ? NULL : argv[0]);
}

const struct command command_shell = {
    .name = "shell",
    .synopsis = "[SCRIPT] [options]",
    .summary =
        "an interactive shell for these commands, with completion and undo",
    .details =
        "A line is a command without 'ordeal'; besides there are undo, use, "
        "sleep, help and\nexit. The prompt shows the cluster, the active "
        "faults and the load. A SCRIPT, or\nstandard input, has such lines; "
        "the "
        "first that fails ends it, with its exit status,\nand ends the "
        "clusters that it started.",
    .run = shell_main,
};
