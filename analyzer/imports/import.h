/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives imported histories the checkers of runs. A translator turns each record
 * into the event that a run would have recorded, and the checkers read the
 * table of those. So each rule exists once.
 *
 *   file --format--> records --import_model--> events --> table --> checkers
 *
 * Threads: imports are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_IMPORTS_IMPORT_H
#define ORDEAL_ANALYZER_IMPORTS_IMPORT_H

#include "analyzer/calls/calls.h"
#include "analyzer/table/table.h"

struct checker_run;
struct import;

struct import_function {
    const char *name;  /* in a run's history */
    const char *words; /* in imported ones */
    bool needed;       /* no history without it is taken for this model */
};

/* The attempt that a process has in flight. Numbers are the table's labels. */
struct import_attempt {
    bool open, unsure, expires;
    uint64_t line;
    struct id128 operation;
    const struct import_function *function;
    uint32_t object, holder, id;
};

struct import_model {
    const char *name, *description;
    const char *meta;                        /* of its table, as JSON */
    const struct import_function *functions; /* ends with zeros; NULL: any */
    const char *fields;   /* that it reads, in or beside a value; or NULL */
    const char *checkers; /* beside duplicate_execution */
    /* Fills in the event, which has its kind and function. CONFIG if it cannot.
     */
    int (*translate)(struct import *im, struct import_attempt *a,
                     const struct record *r, struct event *e,
                     struct error *err);
    /* The rest is optional. Refuses a history that it would misread. */
    int (*finish)(struct import *im, struct error *err);
    /* Runs in place of its own checkers, and may call 'rule', which is theirs.
     */
    void (*check)(const struct import *im, struct checker_run *run,
                  void (*rule)(struct checker_run *run));
    const struct model_ops *values;    /* checks what is read and written */
    const struct import_model *weaker; /* it has the same functions */
};

struct import {
    /* Set by the caller; of the file only its 'reading'. */
    const struct import_model *model;
    struct record_file file;
    bool lenient;   /* as in struct calls_options */
    bool validated; /* a model has accepted the order of its records */
    bool unsplit;   /* only function, object and scope tell a key's operations
                       apart */
    struct calls *calls; /* empty, of the model's 'values'; or NULL */

    const struct format_ops *format;
    struct table *table;
    bool keyed;   /* some operation has an id */
    bool changed; /* some mutation has succeeded */
    bool padded;  /* the table has events that are not records */
    char qualifiers[NAMES_LIST_SIZE]; /* unknown fields in the values of
                                         requests */
    /* The fields in which the attempts of one key differ: arguments, and
     * results that are not compared. */
    char splitting[NAMES_LIST_SIZE], uncompared[NAMES_LIST_SIZE];
    char possible_ids[NAMES_LIST_SIZE]; /* of those, the ones that may be
                                           results */

    /* For translators. */
    struct arena arena; /* of one event */
    struct map facts;   /* import_fact() */
    const char *const *ignore;
    struct map processes, keys;
    struct import_attempt *attempts;
    uint32_t attempt_cap, line_cap;
};

extern const struct import_model import_none, import_reservations;
extern const struct import_model import_fencing, import_fencing_storage;
extern const struct import_model *const import_models[]; /* NULL-terminated */

/* Returns NULL for NULL, and for the names of other models. */
const struct import_model *import_model_find(const char *name);

/* Returns the model that has all functions of the history, or NULL. */
const struct import_model *import_model_guess(const char *path,
                                              const char *from,
                                              struct record_reading reading);

/* Returns the user's ignored fields and the model's own, which the reader must
 * leave alone. A name may end at a space. The caller frees the list. */
const char **import_list_known(const struct import_model *m,
                               const char *const *ignore);

/* Builds the table. 'im' is released even after an error. */
int import_read(struct import *im, const char *path, const char *from,
                struct error *err);
void import_release(struct import *im);

/* ---- for translators ---- */

/* Returns the first of these fields, in the record's value or else beside it.
 * NULL: it has none that is not ignored. */
const struct tree *import_field(const struct import *im, const struct record *r,
                                const char *names);

/* Returns the number of a value, which witnesses print; VALUE_NIL for NULL. */
uint32_t import_label(struct import *im, const struct tree *t);

/* Returns a cell in which a translator notes something about two numbers. It
 * begins as MAP_NONE, which is VALUE_NIL, and is valid until the next call. */
uint32_t *import_fact(struct import *im, unsigned kind, uint32_t a, uint32_t b);
uint32_t import_recall(const struct import *im, unsigned kind, uint32_t a,
                       uint32_t b);

/* Returns the field of a value that says how the request ended, or the value.
 */
const struct tree *import_status(const struct record *r);

/* Returns whether an 'ok' says that the request was refused. */
bool import_is_refusal(const struct record *r);

/* Makes a later attempt with this key a new operation. Returns false, and does
 * nothing, if the key has had other attempts. */
bool import_retire_key(struct import *im, const struct import_attempt *a);

#define IMPORT_TOKENS "token fence fencing-token epoch"
#define IMPORT_REFUSALS                                                        \
    "refused rejected denied conflict busy taken already-taken occupied "      \
    "already-held already-reserved already-booked sold-out not-available "     \
    "expired not-holder not-owner not-found stale stale-token"

#endif
