/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The shim is the root of a service's process tree: a child of the supervisor,
 * a subreaper, and the parent of the main process.
 *
 *   supervisor -- shim -+- main process -- children
 *                       +- orphans
 *
 * It logs the end of the main process and those of crash-watch.h.  After the
 * main process it ends all others, and it exits when the last one is gone.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_SHIM_H
#define ORDEAL_VM_IMAGES_SHIM_H

#include "base/error.h"
#include "vm-images/process-tree.h"

/* The supervisor and the shim share this memory. */
struct shim_state {
    /* The shim writes these. */
    struct tree_process main;
    pid_t output;            /* the log forwarder, which the supervisor reaps */
    _Atomic int wait_status; /* of the main process; -1 until it has ended */
    /* The supervisor writes these. */
    _Atomic bool killed;
    _Atomic int64_t stop_deadline_ns; /* 0: no stop was requested */
};

struct shim_options {
    const char *name;
    void (*say)(const char *fmt, ...) PRINTF_LIKE(1, 2);
    const char *log; /* gets what is written to 'output_fd' */
    /* Runs in the main process, and does not return. */
    void (*exec)(void *ctx, int output_fd);
    void *ctx;
};

/* Returns the pid of the shim once state->main is set, or -1 and errno. */
pid_t shim_start(const struct shim_options *options, struct shim_state *state);

/* Logs the end of the main process and stores its status. */
void shim_main_ended(const struct shim_options *options,
                     struct shim_state *state, int wait_status);

#endif
