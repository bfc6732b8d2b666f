/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The driver's side of a node's tracer (devices/tracer/tracer.h).
 *
 * Threads: as the remotes.
 */
#ifndef ORDEAL_NEMESIS_NODE_TRACED_H
#define ORDEAL_NEMESIS_NODE_TRACED_H

#include "devices/tracer/record.h"
#include "nemesis/fault/fault.h"

struct traced_run {
    uint64_t program;
    uint32_t function;
    bool serving;     /* the load had begun */
    int64_t after_ns; /* so long ago; INT64_MAX: in an earlier boot */
};

struct traced_start {
    uint64_t program;
    int pid; /* of its latest process */
    const char *path;
};

/* What the tracer has logged. */
struct traced_log {
    struct arena arena;
    LIST_OF(struct traced_start) programs; /* each once */
    LIST_OF(struct traced_run) runs;
    /* For programs that still run: "redis-server has no symbols". */
    struct strings unmeasured;
    bool served; /* a machine forgets that when it reboots */
};

/* Has the node's services followed from their next start. */
[[nodiscard]] int traced_order(const struct fault_world *w, unsigned node,
                               const struct buf *order, struct error *err);

/* Sends a request; returns the reply, a new reference, or NULL. */
json_t *traced_call(const struct fault_world *w, unsigned node,
                    struct error *err, const char *fmt, ...) PRINTF_LIKE(4, 5);

[[nodiscard]] int traced_read_log(const struct fault_world *w, unsigned node,
                                  struct traced_log *ret, struct error *err);
void traced_log_release(struct traced_log *log); /* also after a failure */

/* Loads the table from the record, or else makes it from the node's program and
 * adds it there. 'record' may be NULL. */
[[nodiscard]] int traced_load_table(const struct fault_world *w, unsigned node,
                                    const struct traced_start *program,
                                    const char *record,
                                    struct function_table *ret,
                                    struct error *err);

#endif
