/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "ordeal-harm relay" is a node's end of the downstream service. It accepts
 * calls on the node's loopback, and passes their bytes over one connection that
 * the driver has dialed. So a node needs no route to the driver, the driver
 * knows which node calls, and nothing else can call.
 *
 *   relay: greeting      driver: password      then remote/mux.h
 *
 * The command reads the secret from its standard input, and leaves a process
 * that belongs to no service. A new link replaces the old one. Without a link,
 * calls wait in the listener's backlog.
 */
#ifndef ORDEAL_NEMESIS_HARM_RELAY_H
#define ORDEAL_NEMESIS_HARM_RELAY_H

#include <sys/resource.h>

#include "base/error.h"

#define RELAY_ADDRESS "127.0.0.1"
#define RELAY_CALL_PORT 17807
#define RELAY_LINK_PORT 17808
#define RELAY_PING_MS 500
#define RELAY_WORD_BYTES 32
#define RELAY_EXIT_RUNS 3 /* it was running, and now has the new secret */

struct relay_secret {
    char greeting[RELAY_WORD_BYTES], password[RELAY_WORD_BYTES];
};

/* Each open call needs descriptors at both ends of the link. */
static inline void
relay_allow_many_files(void)
{
    const rlim_t wanted = 16384;
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur >= wanted)
        return;
    files.rlim_cur = files.rlim_max < wanted ? files.rlim_max : wanted;
    setrlimit(RLIMIT_NOFILE, &files);
}

/* Returns 0, RELAY_EXIT_RUNS or -1. */
int harm_relay(struct error *err);

#endif
