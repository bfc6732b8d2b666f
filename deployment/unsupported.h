/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records notes "unsupported": evidence that the daemon of a local node needed
 * a call which /data lacks, or more than a limit of this host allows. A call
 * alone proves nothing, since many daemons probe for it and have a fallback.
 *
 * Threads: one at a time for each node.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_UNSUPPORTED_H
#define ORDEAL_HARNESS_DEPLOYMENT_UNSUPPORTED_H

#include "base/history.h"
#include "nodes/provider.h"

/* Notes a log line that names EOPNOTSUPP or such a limit. '*due_ns' limits the
 * rate, and starts at 0. */
void unsupported_check_line(const struct node *n, const char *line,
                            int64_t *due_ns, struct history_writer *history);

/* Notes that a refused call was the daemon's last one before this exit, or that
 * a limit's signal ended it. */
void unsupported_check_exit(const struct node *n, const struct fields *ended,
                            struct history_writer *history);

#endif
