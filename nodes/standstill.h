/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All nodes of a cluster stand still at once, wherever their programs are, so
 * that what is wrong can be looked at before it changes.
 *
 *   standstill_begin -> look from outside: disks, memory, a debugger
 *                    -> standstill_end
 *
 * Machines are paused.  Of a local node every process is stopped, but for
 * its init and those that were stopped before, which stay so.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_PROVIDER_STANDSTILL_H
#define ORDEAL_PROVIDER_STANDSTILL_H

#include "nodes/provider.h"

struct standstill;

/* NULL and err: not all do, and those that did go on. */
struct standstill *standstill_begin(struct provider *p, struct error *err);

/* They go on; NULL is fine. */
void standstill_end(struct standstill *s);

#endif
