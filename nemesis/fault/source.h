/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trigger source turns something that happens in the cluster into events for
 * "on" and "until".  It is listed in registry.c, and works in one of two ways:
 *
 *  - Its events reach nemesis_note_event() anyway, and matches() filters them.
 *  - It watches for exactly what the trigger names, and may hold the call that
 *    caused the event until the fault is active:
 *
 *      arm -> (trigger_fire [-> TRIGGER_HOLD ... inject ... release])* ->
 * disarm
 *
 * The nemesis handles the keys of all triggers ("node", "nth", "every",
 * "after", "limit"), so a source fires for every event that matches its own.
 * Equal triggers share one wait.  All waits are armed before the window starts,
 * and disarmed after the last release.
 *
 * Threads: trigger_fire() from any thread.  release() comes from any thread of
 * the nemesis, possibly before trigger_fire() has returned, and must be quick.
 */
#ifndef ORDEAL_NEMESIS_FAULT_SOURCE_H
#define ORDEAL_NEMESIS_FAULT_SOURCE_H

#include "nemesis/fault/fault.h"

struct event;
struct history_writer;

/* A held call is released by then, whatever became of its fault. */
#define TRIGGER_HOLD_MAX_NS (5 * NS_PER_S)

/* Strings are borrowed, and NULL where they do not apply. */
struct trigger_event {
    const struct trigger_source *source;
    node_set nodes;     /* where it happened; 0: on no node */
    const char *name;   /* function, kind of fault, change; the log line */
    const char *detail; /* outcome of an attempt; step of a fault */
    const char *label;  /* the "name" of a fault */
    unsigned trigger;   /* that started a fault; 0: none did */
    uint32_t process;   /* of an attempt */
};

enum trigger_answer {
    TRIGGER_PASS, /* no fault starts: let the call go on */
    TRIGGER_HOLD, /* release() follows, exactly once */
    TRIGGER_DONE, /* as PASS, and so will all further events of this wait */
};

/* One trigger that a source watches for. */
struct trigger_wait {
    const struct trigger_source *source;
    const struct fault_world *world; /* its remotes belong to the faults */
    const json_t *spec;              /* the trigger; check() accepted it */
    void *state;                     /* the source's own */
    struct history_writer *history;  /* for its notes, or NULL */
    /* Set by an arm() that cannot watch here: matches() is used instead. */
    bool passive;
    enum trigger_answer (*fire)(struct trigger_wait *w, unsigned node,
                                const char *cause, uint64_t call);
    /* Returns the nodes at which the next event would count. Any thread. */
    node_set (*awaited)(struct trigger_wait *w);
    void *ctx;     /* of these two */
    void **shared; /* by all waits of the source; NULL at first */
};

/* 'cause' describes the event for the record: "rename of a.snap".  'call' is
 * any number by which the source knows the held call. */
static inline enum trigger_answer
trigger_fire(struct trigger_wait *w, unsigned node, const char *cause,
             uint64_t call)
{
    return w->fire(w, node, cause, call);
}

/* Only 'keys' and 'check' are required. */
struct trigger_source {
    /* FAULT_KEYS("file", "operation", "when"): the first selects the source. */
    const char *const *keys;
    /* The history's flag for a fault that its held call waits for, or NULL. */
    const char *held_flag;
    /* A fault that takes the event's node down keeps the call until its heal.
     * With any other, no checker would know that the node is impaired. */
    bool holds_until_healed;
    /* ERROR_CONFIG: a value of its own keys is invalid; the system or the
     * provider cannot produce the event. */
    int (*check)(const json_t *spec, struct error *err);
    int (*check_system)(const json_t *spec, const struct system *s,
                        struct error *err);
    int (*check_provider)(const json_t *spec, const struct provider_ops *p,
                          struct error *err);
    bool (*matches)(const json_t *spec, const struct trigger_event *e);
    /* An error fails the run before the window starts. */
    int (*arm)(struct trigger_wait *w, struct error *err);
    /* Sees each event of a client, an invocation before it is sent. 'wanted':
     * a fault could start now. It must be quick, and must not fire. */
    void (*observe)(struct trigger_wait *w, const struct event *e,
                    unsigned node, bool wanted);
    /*
     * All faults that the event started are active, failed or skipped.
     * 'killed': one of them ended the daemon of that node, so the call must not
     * take effect any more.
     */
    void (*release)(struct trigger_wait *w, unsigned node, uint64_t call,
                    bool killed);
    /* No trigger_fire() may run after it returns. */
    void (*disarm)(struct trigger_wait *w);
    void (*free_shared)(void *shared);
};

/* The call that is held while a fault's inject runs (fault.held). */
struct trigger_call {
    struct trigger_wait *wait;
    unsigned node;
    uint64_t call;
};

const struct trigger_source *const *trigger_sources(void); /* NULL at the end */

#endif
