/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers the last messages between nodes, so that a shrink can aim a crash
 * at one. A message is a TCP segment with new data. Only its size is kept: that
 * works for any protocol, also under TLS, and reveals no secret.
 *
 * Threads: message_log_last() from any; the others from the owner's.
 */
#ifndef ORDEAL_NEMESIS_NET_MESSAGE_LOG_H
#define ORDEAL_NEMESIS_NET_MESSAGE_LOG_H

#include "nemesis/fault/fault.h"

/* Counters in a message grow, so sizes that differ by a sixteenth are alike. */
static inline bool
message_is_about(uint32_t bytes, uint32_t wanted)
{
    return bytes >= wanted - wanted / 16 && bytes <= wanted + wanted / 16;
}

struct message_log;

/* Returns NULL if the nodes are not on the switch. All others accept that. */
struct message_log *message_log_start(const struct fault_world *w);
/* Call it while the switch exists. The log stays readable. */
void message_log_stop(struct message_log *log);
void message_log_free(struct message_log *log);

/* Returns "last_messages" of faults.jsonl for a crash of these nodes that began
 * at that time; NULL if there is none. */
json_t *message_log_last(struct message_log *log, node_set nodes,
                         int64_t crash_ns);

#endif
