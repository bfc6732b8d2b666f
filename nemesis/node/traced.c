/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a line of the log that a power cut has torn is skipped. A copy
 * of a program counts only if it has the id that the tracer has logged.
 */
#include "config.h"

#include "nemesis/node/traced.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "nemesis/node/held.h"

constexpr size_t TRACED_LOG_BYTES_MAX = 64 << 20;
constexpr size_t TRACED_PROGRAM_BYTES_MAX = (size_t)2 << 30;

int
traced_order(const struct fault_world *w, unsigned node,
             const struct buf *order, struct error *err)
{
    const char *const argv[] = {
        "sh",
        "-c",
        "cat >\"$1\"",
        "sh",
        w->cluster->shared_dir[0] != '\0' ? TRACER_ORDER : TRACER_ORDER_ON_DISK,
        NULL};
    const struct exec_options options = {.input = order->data,
                                         .input_len = order->len};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (remote_exec(&w->remotes[node], argv, &options, &result, err) < 0)
        return -1;
    return result.status == 0
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "the tracer's order: %.200s",
                           buf_text(&result.err));
}

json_t *
traced_call(const struct fault_world *w, unsigned node, struct error *err,
            const char *fmt, ...)
{
    char request[TRACER_MESSAGE_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(request, sizeof(request), fmt, args);
    va_end(args);
    return held_call(w, node, (const char *const[]){"trace", request, NULL},
                     err);
}

/* ---- the log ---- */

struct traced_reader {
    struct traced_log *log;
    const char *processes; /* " /proc/1 /proc/7 " */
    bool rebooted;
    int64_t serving_ms;
};

static void
traced_add_start(struct traced_log *log, struct traced_start start)
{
    struct traced_start *same = NULL;

    FOR_EACH (p, log->programs)
        same = p->program == start.program ? p : same;
    *(same
          ?: LIST_ADD(log->programs, arena_alloc(&log->arena, sizeof(start)))) =
        start;
}

static void
traced_add_spared(struct traced_reader *r, unsigned kind, int pid,
                  const char *path)
{
    static const char *const reasons[] = {
        [EXECUTABLE_FOREIGN] = "is no program for x86-64",
        [EXECUTABLE_STRIPPED] = "has no symbols",
        [EXECUTABLE_SANITIZED] = "is built with a sanitizer",
        [EXECUTABLE_DEBUGGER] = "uses ptrace",
        [EXECUTABLE_RUNTIME] = "is the runtime of another language"};
    char process[32];

    snprintf(process, sizeof(process), " /proc/%d ", pid);
    if (kind < ARRAY_LEN(reasons) && strstr(r->processes, process) != NULL)
        strings_add(&r->log->unmeasured,
                    arena_printf(&r->log->arena, "%.60s %s", basename(path),
                                 reasons[kind]));
}

static void
traced_parse_line(struct traced_reader *r, const char *line)
{
    struct traced_log *log = r->log;
    struct traced_run run = {.serving = log->served};
    int pid, code, at = 0;
    unsigned kind;
    int64_t ms;

    if (sscanf(line, "ran %" SCNx64 " %" SCNu32 " %" SCNd64, &run.program,
               &run.function, &ms) == 3) {
        run.after_ns =
            r->rebooted ? INT64_MAX : (ms - r->serving_ms) * NS_PER_MS;
        *LIST_ADD(log->runs, arena_alloc(&log->arena, sizeof(run))) = run;
    } else if (sscanf(line, "program %" SCNx64 " %d %n", &run.program, &pid,
                      &at) == 2) {
        traced_add_start(log,
                         (struct traced_start){run.program, pid, line + at});
    } else if (sscanf(line, "spared %u %d %n", &kind, &pid, &at) == 2) {
        traced_add_spared(r, kind, pid, line + at);
    } else if (sscanf(line, "serving %" SCNd64, &r->serving_ms) == 1) {
        log->served = true;
    } else if (sscanf(line, "forbidden %d", &code) == 1) {
        strings_add(&log->unmeasured, code == ENOSYS
                                          ? "breakpoints need x86-64"
                                          : "the nodes forbid ptrace");
    } else if (strcmp(line, "boot") == 0) {
        r->rebooted = log->served;
    }
}

int
traced_read_log(const struct fault_world *w, unsigned node,
                struct traced_log *ret, struct error *err)
{
    static const char *const argv[] = {
        "sh", "-c", "echo '' /proc/[0-9]* ''; exec cat " TRACER_LOG, NULL};
    const struct exec_options options = {.timeout_ns = FAULT_EXEC_TIMEOUT_NS,
                                         .output_max = TRACED_LOG_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;
    struct traced_reader reader = {.log = ret};
    char *rest;

    *ret = (struct traced_log){0};
    exec_result_init(&result);
    if (remote_exec(&w->remotes[node], argv, &options, &result, err) < 0)
        return -1;
    rest = arena_strdup(&ret->arena, buf_text(&result.out));
    reader.processes = strsep(&rest, "\n");
    for (const char *line; (line = strsep(&rest, "\n")), rest != NULL;)
        traced_parse_line(&reader, line);
    return 0;
}

void
traced_log_release(struct traced_log *log)
{
    list_release(&log->programs.list);
    list_release(&log->runs.list);
    strings_release(&log->unmeasured);
    arena_release(&log->arena);
}

/* ---- tables ---- */

static bool
traced_fetch_table(const struct fault_world *w, unsigned node,
                   const struct traced_start *program, const char *path,
                   struct function_table *ret)
{
    CLEANUP_FREE char *copy =
        xasprintf("%s/program-%d", w->cluster->runtime_dir, (int)gettid());

    if (remote_get(&w->remotes[node], path, copy, TRACED_PROGRAM_BYTES_MAX,
                   &(struct error){0}) < 0)
        return false;
    function_table_read(copy, basename(program->path), ret);
    unlink(copy);
    if (ret->id != program->program)
        function_table_release(ret);
    return ret->count > 0;
}

int
traced_load_table(const struct fault_world *w, unsigned node,
                  const struct traced_start *program, const char *record,
                  struct function_table *ret, struct error *err)
{
    CLEANUP_FREE char *saved =
        record == NULL ? NULL
                       : function_record_table_path(record, program->program);
    /* A container's path means nothing outside of it. */
    CLEANUP_FREE char *running = xasprintf("/proc/%d/exe", program->pid);

    if (saved != NULL && function_table_load(saved, ret))
        return 0;
    if (!traced_fetch_table(w, node, program, running, ret) &&
        !traced_fetch_table(w, node, program, program->path, ret))
        return error_set(err, ERROR_ENVIRONMENT,
                         "%.60s could not be copied from its node",
                         basename(program->path));
    return record == NULL ? 0 : function_record_add_table(record, ret, err);
}
