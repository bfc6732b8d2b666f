/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of a system under test: it sends attempts of operations and says
 * what is certain about each.
 *
 * Threads: one client, one thread.
 */
#ifndef ORDEAL_SYSTEMS_CLIENT_H
#define ORDEAL_SYSTEMS_CLIENT_H

#include "base/arena.h"
#include "base/history.h"

struct node; /* nodes/provider.h */

/* One logical command, the same over all its attempts. */
struct operation {
    struct id128 id; /* zero: none (reads, ticks) */
    const char *function;
    struct fields args;
    bool mutation; /* changes state, and has an id */
};

/* The outcome of one attempt.  Strings and fields live in the arena given. */
struct attempt_result {
    enum event_kind kind; /* EVENT_OK, EVENT_FAIL or EVENT_UNKNOWN */
    const char *error;    /* class, for FAIL and UNKNOWN */
    /*
     * Of FAIL: the refusal is about the moment ("not primary", "no
     * connection"), and another attempt makes sense.  False: it is about the
     * operation itself, and every attempt will be refused alike.
     */
    bool again;
    /* Of FAIL: no new operation id fits into the system's memory. */
    bool memory_full;
    bool forbidden; /* the client says that this error must never occur */
    bool duplicate; /* the system says that it has seen this key before */
    bool misread;   /* the response does not fit the declared request */
    bool transient; /* of a misread: an outage can cause it */
    bool vanished;  /* the workload's table or queue no longer exists */
    const char *complaint; /* what was wrong with a client program's line */
    int http_status;       /* of the last response; 0: none */
    struct fields fields;
    struct position position;
    /* Leadership in which it was answered, growing with each new leader; 0: not
     * known. */
    uint64_t term;
    int redirect; /* node the system points to, -1: none */
    /* The node that served, where the client followed a redirect or routed the
     * request itself; NULL: the node that was asked. */
    const struct node *served_by;
};

struct client;

struct client_ops {
    /* Waits until it can ask; what is wrong shows at the first attempt.  NULL:
     * it can at once. */
    void (*prepare)(struct client *c);
    /*
     * Sends the attempt: at most one request on the wire, ever.  Always fills
     * *ret; doubt is EVENT_UNKNOWN.  'node' as index in the cluster.
     */
    void (*invoke)(struct client *c, const struct operation *op, unsigned node,
                   int64_t timeout_ns, struct arena *a,
                   struct attempt_result *ret);
    /* Continues as another client of the system. Returns false, as NULL
     * does, if the system cannot tell clients apart. */
    bool (*renumber)(struct client *c, uint64_t client_id);
    void (*free)(struct client *c);
};

struct client {
    const struct client_ops *ops;
    /* The usual timeout of its attempts. A client program that overruns a
     * shorter one is given this long before it counts as hung. */
    int64_t usual_timeout_ns;
    /* The attempt's timeout is meant to lose the response, not the request. */
    bool hangs_up;
    /* An attempt that reads a version first should send its write at this time
     * of the monotonic clock, as its rivals do. */
    int64_t write_at_ns;
    int64_t value_bytes; /* of its workload (systems/program/padding.h) */
};

#endif
