/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lines of a bundle's faults.jsonl: one for each stage of each fault. One
 * schema writes and reads them; artifacts/faults.h joins them into faults.
 *
 * Threads: any may append; the lines are read when none does.
 */
#ifndef ORDEAL_BASE_FAULT_LOG_H
#define ORDEAL_BASE_FAULT_LOG_H

#include <stdio.h>

#include "base/faults/fault-stage.h"
#include "base/schema.h"

/* Members have the names of their keys. What does not apply is zero. */
struct fault_line {
    int64_t time_ns, id;
    char *fault;
    enum fault_stage stage;
    /* Before it has begun: its entry of the plan. */
    char *target;
    json_t *params;
    /* From then on: what it hit. */
    struct strings *nodes;
    bool primary;
    char *role, *shard, *service;
    char *held; /* the function at which its trigger has held a thread */
    /* Of a proof. Each kind of fault has its own keys of evidence. */
    enum fault_result result;
    json_t *evidence;
    struct optional_int proven_ms;
    /* Of an injection; faults_load_prelude() reads the lists. */
    struct optional_int late_us;
    json_t *last_calls, *last_messages;
    char *cause, *error;
    /* The line as it was read, with any keys that this struct lacks. */
    char *text;
};

struct fault_lines {
    LIST_OF(struct fault_line);
};

/* Adds a line of the file. It is skipped if it is not JSON. */
void fault_lines_parse(struct fault_lines *lines, const char *text);
void fault_lines_release(struct fault_lines *lines);

/* A file that is being written, and the lines that it was given. */
struct fault_log {
    FILE *file; /* NULL: nothing is recorded */
    struct fault_lines lines;
};

/* Writes and flushes the line; one that was read is written as it was. The log
 * keeps a copy, even if the write fails. */
[[nodiscard]] int fault_log_append(struct fault_log *log,
                                   const struct fault_line *line,
                                   struct error *err);
void fault_log_close(struct fault_log *log);

#endif
