/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the downstream service does with a call, and what it records
 * (base/program/downstream.h). It has no sockets: calls come by this path.
 *
 *   worker -> relay on its node -> links.c -> http.c -> this file -> history
 *
 *   downstream_begin [the effect] -> until downstream_wait_ns() is 0 ->
 *   downstream_end -> the response leaves
 *
 * It behaves well unless a fault has added a rule, or a trigger holds a call.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_DOWNSTREAM_SERVICE_H
#define ORDEAL_SYSTEMS_DOWNSTREAM_SERVICE_H

#include "base/history.h"
#include "base/program/downstream.h"
#include "systems/downstream/request.h"

struct downstream;

/* Borrows the value of "downstream". */
struct downstream *downstream_new(const json_t *map, struct clock *clock);
void downstream_free(struct downstream *d);

/* Calls are recorded in this history from now on, or with NULL in none. Between
 * suspend and resume they wait. All three accept a NULL service. */
void downstream_record_to(struct downstream *d, struct history_writer *history);
void downstream_suspend(struct downstream *d);
void downstream_resume(struct downstream *d, struct history_writer *history);

void downstream_note_link(struct downstream *d, unsigned node, bool up);
/* 'step' and 'about' may be NULL. */
void downstream_note_obstacle(struct downstream *d, unsigned node,
                              enum downstream_obstacle kind, const char *step,
                              const char *about);

/* ---- calls ---- */

struct downstream_call {
    /* The caller sets these, and zeroes the rest. */
    unsigned node;
    struct downstream_fields fields;
    bool too_large;

    /* downstream_begin() sets these. */
    uint32_t id, effect; /* 'effect' is the call whose response it gets */
    enum downstream_result result;
    unsigned status;
    bool drop; /* it gets no response */

    /* The service's own. */
    const char *changed;
    bool shared;
    struct downstream_call *next;
    int64_t usual_ns, slow_ns, hold_ns; /* when each wait ends */
    unsigned slow_rule;
    int holds;
};

void downstream_begin(struct downstream *d, struct downstream_call *call);
/* Returns the most that the call still has to wait. */
int64_t downstream_wait_ns(struct downstream *d,
                           const struct downstream_call *call);
void downstream_end(struct downstream *d, struct downstream_call *call,
                    enum downstream_end end);

/* Answers a GET: sets the call's status, its effect and its job. That is not a
 * call of the history, and no fault hits it. */
void downstream_look_up(struct downstream *d, struct downstream_call *call,
                        const struct downstream_lookup *lookup);

/* ---- faults ---- */

/* It hits the first call of its nodes, and later ones by its seed. */
struct downstream_rule {
    uint32_t nodes; /* a bit each */
    uint64_t seed;
    double rate;
    unsigned attempts; /* the most calls that it hits of one job's step */
    /* One of these is set. */
    unsigned status;
    int64_t delay_ns;
    bool drop;
};

/* Returns the rule's number, which is not 0. */
unsigned downstream_add_rule(struct downstream *d,
                             const struct downstream_rule *rule);
/* Returns how many calls the rule has hit, or -1 if it is not there. */
int64_t downstream_rule_hits(struct downstream *d, unsigned number);
/* Also ends the rule's delays. Idempotent. */
void downstream_remove_rule(struct downstream *d, unsigned number);

/* ---- triggers ---- */

struct downstream_watch {
    /* Sees each effect of a job or a tick. With true, the response waits for
     * one downstream_release(), but at most for 'hold_ns'. */
    bool (*holds)(void *ctx, const struct downstream_call *call);
    void *ctx;
    int64_t hold_ns;
    struct downstream_watch *next; /* the service's own */
};

/* Borrows the watch. It is not in use when downstream_unwatch() returns. */
void downstream_watch(struct downstream *d, struct downstream_watch *w);
void downstream_unwatch(struct downstream *d, struct downstream_watch *w);
void downstream_release(struct downstream *d, uint32_t call);

#endif
