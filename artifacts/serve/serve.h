/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An HTTP server for the runs below a directory.  It only reads.
 *
 *   /                       the list
 *   /trends, /compare       scenarios over time; runs beside each other
 *   /gates, /gates/NAME/    gates, and the report of one; likewise /hunts
 *   /runs/PATH/             the report of a run
 *   /runs/PATH/FILE         one of its files
 *   /download/PATH.tar.gz   all of them
 *
 * Threads: it has one of its own, to which the index belongs.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_SERVE_H
#define ORDEAL_ARTIFACTS_SERVE_SERVE_H

#include <stdint.h>

#include "artifacts/tracked/tracked.h"
#include "base/error.h"

/* Tells what became of the findings of some output directories, as seen from
 * the gate or hunt in 'dir', which has tested the system. */
struct serve_tracker {
    struct tracked (*view)(void *ctx, const char *system,
                           const struct strings *outputs, const char *dir);
    void *ctx;
};

/* Returns the report of the gate in 'dir', or NULL. It reads only the bundles
 * that 'may_read' allows. */
typedef struct doc *
serve_gate_reader(const char *dir, bool (*may_read)(void *ctx, const char *dir),
                  void *ctx);

struct serve_options {
    struct serve_tracker tracker;
    serve_gate_reader *read_gate;
    const char *dir;
    const char *address; /* of an interface, as a number */
    uint64_t port;       /* 0: any */
    const char *name;    /* by which browsers may call it, too, or NULL */
};

struct serve;

/* Looks at all runs first. */
struct serve *serve_start(const struct serve_options *o, struct error *err);
void serve_stop(struct serve *s); /* NULL is fine */

unsigned serve_port(const struct serve *s);

/*
 * Whether a browser that was sent to this host means us: a number, localhost,
 * or 'name'.  (A page elsewhere can give its own host our address, and would
 * then read along.)
 */
bool serve_is_called(const char *host, const char *name);

#endif
