/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/program/python.h"
#include "base/text/quote.h"

/* Runs argv[2] with argv[1] and its own directory as places of modules. In
 * $PYTHONPATH they could not have a colon. */
#define PYTHON_LAUNCHER                                                        \
    "import os, runpy, sys\n"                                                  \
    "sys.path[:0] = os.path.dirname(sys.argv[2]), sys.argv[1]\n"               \
    "runpy.run_path(sys.argv[2], run_name='__main__')"

#define PYTHON_MINOR_MIN 10
#define PYTHON_VERSION_TIMEOUT_NS (60 * NS_PER_S)

static char python_path[PATH_MAX];
static int python_minor = -1; /* of python_path; -1: there is no Python 3 */

static void
python_consider(const char *path)
{
    CLEANUP(process_result_release) struct process_result r;
    struct error ignored = {0};

    process_result_init(&r);
    if (path != NULL && python_minor < PYTHON_MINOR_MIN &&
        process_run((const char *const[]){path, "-V", NULL},
                    &(struct process_options){.output_max = 100},
                    clock_now_ns(clock_monotonic()) + PYTHON_VERSION_TIMEOUT_NS,
                    &r, &ignored) == 0 &&
        sscanf(buf_text(&r.out), "Python 3.%d", &python_minor) == 1)
        snprintf(python_path, sizeof(python_path), "%s", path);
}

/* Debian's packages are for Debian's interpreter, so it goes first. */
static void
python_choose(void)
{
    CLEANUP_FREE char *in_path = process_find_program("python3");

    python_consider("/usr/bin/python3");
    python_consider(in_path);
}

char *
python_find(struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, python_choose);
    if (python_minor >= PYTHON_MINOR_MIN)
        return xstrdup(python_path);
    if (python_minor < 0)
        error_set(err, ERROR_ENVIRONMENT,
                  "it needs Python 3, and there is no 'python3' in PATH; "
                  "install the package python3");
    else
        error_set(
            err, ERROR_ENVIRONMENT,
            "it needs Python 3.%d or later, but '%s' is 3.%d; put a newer "
            "'python3' first in PATH",
            PYTHON_MINOR_MIN, python_path, python_minor);
    return NULL;
}

int
python_minor_version(void)
{
    return python_minor;
}

/* Returns our end of the program's standard input and output. */
static FILE *
python_start(const char *program, pid_t *ret_pid, struct error *err)
{
    CLEANUP_FREE char *python = python_find(err);
    CLEANUP_FREE char *path = paths_data(program);
    CLEANUP_FREE char *modules = paths_data("base/program");
    int ends[2];

    if (python == NULL)
        return NULL;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0 ||
        (*ret_pid = fork()) < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", program);
        return NULL;
    }
    if (*ret_pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(ends[1], STDIN_FILENO);
        dup2(ends[1], STDOUT_FILENO);
        execl(python, python, PYTHON_OPTIONS, "-c", PYTHON_LAUNCHER, modules,
              path, NULL);
        _exit(127);
    }
    close(ends[1]);
    return fdopen(ends[0], "r");
}

/* An error may quote bytes that are not UTF-8. */
static json_t *
python_failure(const struct error *failure)
{
    CLEANUP(buf_release) struct buf plain = {.max = SIZE_MAX / 2};

    text_plain(&plain, failure->text, strlen(failure->text));
    return json_pack("{s:o, s:b}", "error",
                     json_string(failure->text)
                         ?: json_string(buf_text(&plain)),
                     "usage", failure->kind == ERROR_CONFIG);
}

/* Sends the result, or else the error. Returns the next message; NULL if the
 * program has ended. */
static json_t *
python_exchange(FILE *link, json_t *result, const struct error *failure)
{
    json_auto_t *message = result != NULL ? json_pack("{s:O}", "result", result)
                                          : python_failure(failure);
    CLEANUP_FREE char *text = json_dumps(message, JSON_COMPACT);
    CLEANUP_FREE char *line = NULL;
    size_t size = 0;

    if (text == NULL || dprintf(fileno(link), "%s\n", text) < 0)
        return NULL;
    while (getline(&line, &size, link) < 0) {
        if (feof(link) || errno != EINTR)
            return NULL;
        clearerr(link);
    }
    return json_loads(line, 0, NULL);
}

/* Puts the keys in the "path" of a message before the path of the error. */
static void
python_add_path(const json_t *message, struct error *err)
{
    const json_t *path = json_object_get(message, "path");

    for (size_t i = json_array_size(path); i-- > 0;)
        error_at(err, json_string_value(json_array_get(path, i)) ?: "");
}

json_t *
python_call(const char *program, json_t *request, python_answer *answer,
            struct error *err)
{
    json_auto_t *said = NULL;
    FILE *link;
    pid_t pid;

    if (request == NULL)
        error_set(err, ERROR_CONFIG, "a path or an option is not UTF-8");
    if (request == NULL || (link = python_start(program, &pid, err)) == NULL)
        return NULL;
    said = python_exchange(link, request, err);
    while (json_get_string(said, "ask") != NULL) {
        struct error failure = {0};
        json_auto_t *question = TAKE(said);
        json_auto_t *result = answer(question, &failure);

        said = python_exchange(link, result, &failure);
    }
    fclose(link);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    if (json_object_get(said, "result") != NULL)
        return json_incref(json_object_get(said, "result"));
    if (said == NULL)
        error_set(err, ERROR_ENVIRONMENT, "%s ended without a result", program);
    else
        error_set(err,
                  json_get_bool(said, "usage") ? ERROR_CONFIG
                                               : ERROR_ENVIRONMENT,
                  "%s", json_get_text(said, "error"));
    python_add_path(said, err);
    return NULL;
}
