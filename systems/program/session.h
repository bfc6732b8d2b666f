/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The private directory in which the clients of a "protocol" share logins, the
 * results of "setup" (systems/requests/shared.c), and which objects
 * have existed (attempt.py). It lasts as long as the nodes' data, and never
 * enters a bundle.
 *
 * What "setup" captured names objects in that data. So it also goes into the
 * history, from which a restart on recorded disks gets it back.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_SESSION_H
#define ORDEAL_SYSTEMS_PROGRAM_SESSION_H

#include "systems/system.h"

/* Returns its path, which the caller frees. */
char *session_directory(const struct cluster *c);

/* Masks a list of secrets that a server has issued. */
void session_hide(const struct cluster *c, const json_t *secrets);
/* Masks them in another process. */
void session_hide_saved(const struct cluster *c);

/* Tells the clients that the load begins. They then create no more objects. */
int session_begin_load(const struct system *s, const struct cluster *c,
                       struct error *err);

/* Returns the directory's files at that time of the bundle's history: what
 * "setup" had captured, and whether the load had begun. */
json_t *session_load_captures(const struct system *s, const char *bundle,
                              int64_t until_ns);
int session_restore(const struct cluster *c, const json_t *captures,
                    struct error *err);

#endif
