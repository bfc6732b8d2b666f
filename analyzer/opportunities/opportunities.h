/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts the opportunities of a history for each property (properties.h).
 *
 *   opportunities_new -> checkers, _count_table, _count_calls -> judge/claims.h
 *
 * The code that understands an observation reports its events. This module
 * decides which faults put it at risk. Each count is a lower bound: a doubtful
 * observation is left out.
 *
 * Threads: several may count at once, each for other properties.
 */
#ifndef ORDEAL_ANALYZER_OPPORTUNITIES_OPPORTUNITIES_H
#define ORDEAL_ANALYZER_OPPORTUNITIES_OPPORTUNITIES_H

#include "analyzer/calls/model.h"
#include "analyzer/opportunities/risks.h"
#include "analyzer/properties.h"

struct property_count {
    bool listed; /* the workload or the system stands for the property */
    bool promised;
    bool blocked;        /* a longer run would not test it */
    bool by_model;       /* the model's checker decides it */
    const char *helpers; /* further checkers that do: "a b", or NULL */
    uint32_t total, without_fault, by_fault[RISK_NAMES_MAX];
    struct obligations obligations;
    const char *excused_remedy;   /* if most are excused; NULL: the default */
    struct bug_triggers triggers; /* beside those of by_fault */
    const char *untested_for;     /* a missing kind of request, or NULL */
    /* These replace the defaults of property_info(), unless they are NULL. */
    const char *text, *remedy;
    char *reason;
};

/* An opportunity among a model's calls. */
struct opportunity {
    enum property property;
    uint32_t call;  /* its response could have been wrong */
    uint32_t cause; /* the write that it had to show, or its rival */
    uint32_t key, value;
    uint32_t old; /* the value that 'cause' replaced, or VALUE_ABSENT */
};

struct opportunities {
    const struct table *table;     /* NULL: the history is not Ordeal's */
    const struct model_ops *model; /* whose calls were counted, or NULL */
    struct risks risks;
    uint8_t *nodes; /* by event: who responded; NULL with only one node */
    /* By call: reads of which a checker would accept an older result; or NULL.
     */
    bool *inconclusive;
    bool uncut;   /* as in struct result_property */
    bool partial; /* only the beginning of the history was counted */
    /* The events at which the first node left the previous release, and the
     * last got the candidate. Both are 0 without a complete upgrade. */
    uint32_t upgrade_begun, upgrade_done;
    /* The next step of an upgrade came while a node was still failing. */
    bool upgrade_hurried;
    struct property_count of[PROPERTY_COUNT];
    /* Is called for each opportunity among the calls. Optional. */
    void (*visit)(void *arg, const struct opportunity *one);
    void *visit_arg;
};

/* Borrows the table, which may be NULL. */
struct opportunities *opportunities_new(const struct table *t);
void opportunities_free_p(struct opportunities **o);

/* Says that the history stands for the property. */
struct property_count *opportunities_list(struct opportunities *o,
                                          enum property p, bool promised);

/* Says why the property may end without opportunities. A NULL remedy stands for
 * the default. */
void opportunities_explain(struct opportunities *o, enum property p,
                           const char *remedy, const char *fmt, ...)
    PRINTF_LIKE(4, 5);

/* Forgets the opportunities of a property that turn out to prove nothing. */
void opportunities_discard(struct opportunities *o, enum property p);

/* Counts an observation that depends on what happened between two events. */
void opportunities_add(struct opportunities *o, enum property p, uint32_t from,
                       uint32_t to);

/* Counts an observation that the faults with these names put at risk. */
void opportunities_add_under(struct opportunities *o, enum property p,
                             uint64_t faults);

/* Counts one opportunity for the load, and one for each fault. */
void opportunities_add_run(struct opportunities *o, enum property p);

/* Reports a read that had to show a write. Returns whether it could have been
 * stale, and so was counted. */
bool opportunities_add_read(struct opportunities *o, uint32_t acknowledged,
                            uint32_t began, uint32_t ended);

/* Counts a write, once, with the start of the last read that had to show it. */
void opportunities_add_write(struct opportunities *o, uint32_t acknowledged,
                             uint32_t read);

/* Returns whether the history has several clients, as far as it says. */
bool opportunities_have_rivals(const struct opportunities *o);

/* Counts what a run's notes and the reference API's responses show. */
void opportunities_count_table(struct opportunities *o);
void opportunities_count_reference(struct opportunities *o);

/* For property_info.count. One counts each response. The other counts the load
 * and each fault, if there was a response. */
void opportunities_count_responses(struct opportunities *o, enum property p);
void opportunities_count_load(struct opportunities *o, enum property p);

/* A response of the reference API, for property_info.tested_by. */
struct response {
    enum function function;
    const struct answer *answer;
    bool revoked;      /* its resource belongs to a revoked lease */
    bool early_tick;   /* it ticks before the deadline of a reserved lease */
    bool other_member; /* its lease was last read through another resource */
};

/* count-upgrade.c: before the first write, for each, and after the last. */
void opportunities_find_upgrade(struct opportunities *o);
void opportunities_add_old_write(struct opportunities *o, uint32_t acknowledged,
                                 uint32_t read);
void opportunities_count_upgrade(struct opportunities *o);

/* count-triggers.c: adds all triggers of a run's property, once its
 * opportunities are counted. */
void opportunities_list_triggers(const struct opportunities *o, enum property p,
                                 struct bug_triggers *all);

/* count-isolated.c */
void opportunities_list_isolated_reads(const struct opportunities *o,
                                       struct bug_triggers *all);

/* Counts what a model checks. 'untimed': the calls have no real-time order. */
void opportunities_count_calls(struct opportunities *o, const struct calls *c,
                               bool untimed);

#endif
