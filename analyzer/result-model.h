/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a result (result.h) that only the check by a model has. */
#ifndef ORDEAL_ANALYZER_RESULT_MODEL_H
#define ORDEAL_ANALYZER_RESULT_MODEL_H

#include "base/schema.h"

/* Returns a copy of a text for a result, or NULL for NULL. Bytes that are not
 * UTF-8, such as those of a truncated character, become question marks. */
char *result_text(const char *text);

struct result_call {
    char *text;
    int64_t client, line;
    /* Only the calls of a core have the rest. */
    char *function;
    int64_t number, process, end_line, transaction;
    bool contradicts;
};

struct result_edge {
    int64_t from, to; /* numbers of calls, from 1 */
    char *kind, *text;
};

/* An example of one anomaly of transactions. */
struct result_anomaly {
    char *type, *text;
    LIST_OF(struct result_call) transactions;
    LIST_OF(struct result_edge) edges;
    int64_t first_line; /* on which the first example was complete, or 0 */
};

struct result_anomalies {
    LIST_OF(struct result_anomaly);
};

/* Returns the example of that type, or NULL. 'all' may be NULL. */
const struct result_anomaly *result_anomaly(const struct result_anomalies *all,
                                            const char *type);

/* The few calls that contradict each other. */
struct result_core {
    int64_t size; /* 'calls' may be cut short */
    bool unfinished;
    LIST_OF(struct result_call) calls;
    LIST_OF(struct result_edge) because;
    char *due; /* the expected response */
    struct result_anomalies *anomalies;
};

/* How a model read and decided the history. */
struct model_result {
    char *format, *semantics, *engine, *confirmed_by;
    char *remark, *explanation, *unjudged_fields, *run_settings;
    struct model_parts {
        int64_t total, invalid, unknown;
    } parts;
    struct model_timings {
        double read_seconds, check_seconds;
    } timings;
    struct optional_int decided_prefix, open_undecided; /* if it is unknown */
    struct optional_int only_process;
    int64_t engine_peak_bytes, memory_bytes;
};

extern const struct schema result_anomaly_schema, result_core_schema;

#endif
