/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls: a history as a model sees it, in columns, immutable once finished.
 * A call is one operation of a data type with its arguments, its result and
 * its interval.
 *
 *   calls_new -> calls_add (a record_sink) ... -> calls_finish -> engines
 *
 * Values are numbers ("value numbers"): a small natural stands for itself,
 * everything else is interned once.  Equal values have equal numbers.
 *
 * Intervals: events are ranked by their order in the file, from 0; a call lives
 * from rank 'invoke' to rank 'complete', both inclusive.  A call whose outcome
 * is unknown is open: it may take effect at any time after its invocation, or
 * never; its complete is CALL_OPEN.  Calls are stored in the order of invoke.
 *
 * Folding (docs/dev/SOUNDNESS.md): attempts with one operation id and the
 * same contents are one call from the first invocation to the first recorded
 * answer; calls that certainly did not happen are left out.  What a failed
 * attempt still tells (a refused compare-and-set) is the model's to say.
 *
 * Threads: one builds; afterwards any number may read.
 */
#ifndef ORDEAL_ANALYZER_CALLS_CALLS_H
#define ORDEAL_ANALYZER_CALLS_CALLS_H

#include "analyzer/formats/format.h"
#include "analyzer/formats/values.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/map.h"

#define CALL_OPEN UINT32_MAX
/* Numbers of function names that are remembered: no model has as many. */
#define CALLS_NAMED_MAX 64
#define CALLS_MAX (UINT32_MAX - 1u)

/* In column b: the drain's dequeues are calls of their own. */
#define CALL_ITEMIZED 1u

#define CALL_COLUMNS(X)                                                        \
    X(uint8_t, function) /* of the model */                                    \
    X(uint32_t, process)                                                       \
    X(uint32_t, invoke)   /* rank */                                           \
    X(uint32_t, complete) /* rank, or CALL_OPEN */                             \
    X(uint32_t, key) /* what it works on; VALUE_ABSENT: all calls share */     \
    X(uint32_t, a)   /* arguments, by the model */                             \
    X(uint32_t, b)                                                             \
    X(uint32_t, result)                                                        \
    X(uint32_t, list)     /* in lists: further words; 0: none */               \
    X(uint32_t, line)     /* of the invocation in the file */                  \
    X(uint32_t, end_line) /* of the answer, or of what said that it is         \
                             unknown; 0: nothing came */

#define CALL_COLUMN(type, name) type *name;

struct model_ops;

struct calls {
    const struct model_ops *model;
    uint32_t count, cap;
    CALL_COLUMNS(CALL_COLUMN)
    uint64_t *position; /* NULL: no call has one; else per call, or
                           RECORD_POSITION_NONE */
    uint64_t *versions; /* by position, if those are ranks (versions.h) */
    uint32_t common;    /* a list that prepare made for all calls; 0: none */
    /* lists[call.list] is the length, the words follow. */
    uint32_t *lists;
    uint32_t list_count, list_cap;
    uint32_t rank_count; /* events */
    uint32_t answered;   /* calls with an answer that tells something */
    uint32_t initial;    /* value number the state begins with, or ABSENT */
    bool strict;         /* meaning of fail: CALLS_STRICT (below) */
    bool overdrafts;     /* of a bank: balances may be negative */
    bool guessed;        /* others fit the history, too */
    bool from_empty;     /* struct record_file */
    bool binary;         /* the "lines" are numbers of events */
    bool reshaped;       /* a literal reading may give other values */
    bool
        mixed; /* a field is the value in some records, and unknown in others */
    bool lenient;      /* struct calls_options */
    bool partial;      /* the model has left out a part that may matter */
    bool answers_only; /* the history has no invocations */
    bool bare_names;   /* of locks or their owners (models/lock-names.c) */
    struct record_reading reading;
    const char *remark;   /* what the model assumed, for people; or NULL */
    const char *unproven; /* why the verdict cannot be valid; or NULL */
    char
        *mismatch; /* names a response that differs from its request; or NULL */
    char *wording; /* owns the text of 'remark' or 'unproven'; or NULL */
    uint32_t failures; /* attempts that certainly did not happen */
    uint32_t
        failed_final_line; /* of a final read behind which none succeeded */
    bool changed, change_failed; /* some change has succeeded, or has not */
    bool change_open;            /* one has an unknown outcome */
    struct unjudged unjudged;
    struct unread {
        bool allowed; /* calls_options.leave_unread */
        bool rise;    /* they may be versions */
        bool assumed; /* others were taken for the state after the call */
        uint8_t function;
        uint32_t line; /* of the first; 0: there are none */
    } unread;
    uint32_t shape_lines[8]; /* where each bit of 'shapes' was first seen */
    uint8_t shapes; /* of what is put in and comes out (calls/decode.h) */
    uint8_t keying; /* whether values carry keys (keying.h) */
    uint8_t named[CALLS_NAMED_MAX]; /* kept by decode: 1 + the function of each
                                       function_number of records; 0: not yet
                                       known */
    /* What certainly did not happen would have put these there; for words. */
    struct failed_call {
        uint32_t key, value, line;
    } * failed;
    uint32_t failed_count, failed_cap;
    /* Set when folding itself found a contradiction: differing answers of one
     * operation id.  Two ranks' lines and words; NULL: none. */
    const char *contradiction;
    uint32_t contradiction_lines[2];
    struct map clients; /* of processes that have another number */
    /* By 'end_line': the place in 'rest_texts' of record.rest. */
    struct map rests;
    struct buf rest_texts;
    struct values *values;     /* values.c */
    struct building *building; /* calls.c; NULL once finished */
};

/*
 * The two documented meanings of "fail" and of an answer without a value:
 *   strict   a failed compare-and-set was observed: the state was not 'from'; a
 *            read that answers nil saw the empty state
 *   knossos  what failed did not happen and tells nothing; a read that answers
 *            nil may have seen anything
 */
struct calls_options {
    const struct model_ops *model;
    bool knossos;
    bool overdrafts;     /* balances may be negative */
    bool guessed;        /* others fit the history, too */
    const char *initial; /* text of --initial, or NULL: the model's default */
    struct record_reading reading;
    /* Unsure calls are open, and the fields in reading.split are part of the
     * key (unjudged.h). */
    bool lenient;
    /* Answers that one of model_ops.answering may understand are noted in
     * calls.unread: the caller must see to them. */
    bool leave_unread;
    /* Also gets the records of calls_read, and NULL behind the last. Optional.
     */
    record_sink *watch;
    void *watch_arg;
    bool bare; /* values carry no keys, though the first seemed to (keying.h) */
};

/* NULL and CONFIG when 'initial' makes no sense to the model. */
struct calls *calls_new(const struct calls_options *options, struct error *err);
void calls_free(struct calls *c);

/* A record_sink; 'arg' is the struct calls.  CONFIG with "LINE: what is wrong":
 * a process with two calls at once, a completion without invocation, contents
 * the model does not know. */
int calls_add(void *arg, const struct record *r, struct error *err);

/* A record's line as the columns hold it. */
static inline uint32_t
calls_line(uint64_t line)
{
    return line > UINT32_MAX ? UINT32_MAX : (uint32_t)line;
}

/* Returns what a text calls the numbers in 'line' and 'end_line'. */
static inline const char *
calls_unit(const struct calls *c)
{
    return c->binary ? "event" : "line";
}

/* Lists a part of a call ("key", "value", "answer" or a field) that the model
 * leaves out, though it may matter. */
void calls_leave_out(struct calls *c, const char *part);

/* After the last record: what never completed is open. */
int calls_finish(struct calls *c, struct error *err);

/*
 * All of it from a file: a finished table, or NULL.  'from' as in format_read;
 * *ret_format is what read it, set as there.
 */
struct calls *calls_read(const struct calls_options *options, const char *path,
                         const char *from, const struct format_ops **ret_format,
                         struct error *err);

/* The line of a call that would have put 'value' there, and failed; 0: none is
 * known. */
uint32_t calls_failed(const struct calls *c, uint32_t key, uint32_t value);
uint32_t calls_failed_since(const struct calls *c, uint32_t key, uint32_t value,
                            uint32_t line);

/* Returns the fields of the call's result beside its value, or NULL. */
const char *call_rest(const struct calls *c, uint32_t call);

/* Returns the number that reports give the call's client. A client of a run
 * keeps it when it continues as a new process. */
uint32_t call_client(const struct calls *c, uint32_t call);

/* For generators and tests: a finished table straight from columns.
 * calls_append returns the index; ranks are given by the caller, invoke rising.
 */
struct calls *calls_new_raw(const struct model_ops *model);
uint32_t calls_append(struct calls *c, uint8_t function, uint32_t process,
                      uint32_t invoke, uint32_t complete);
uint32_t calls_list(struct calls *c, const uint32_t *words, uint32_t count);

/* ---- values ---- */

/*
 * The number of a value; lists and maps are interned by contents.  A keyword
 * and a string of one text are the same, and so are 2 and 2.0.
 */
uint32_t value_intern(struct calls *c, const struct tree *t);

static inline uint32_t
value_number(struct calls *c, const struct tree *t)
{
    if (t->kind == TREE_INT && t->integer >= 0 &&
        t->integer <= (int64_t)VALUE_SMALL_MAX)
        return (uint32_t)t->integer;
    return value_intern(c, t);
}

uint32_t value_of_int(struct calls *c, int64_t n);
uint32_t value_of_text(struct calls *c, const char *text, size_t len);

/* False: it is no integer. */
bool value_to_int(const struct calls *c, uint32_t number, int64_t *ret);
/* NULL: it is no text (string or keyword). */
const char *value_to_text(const struct calls *c, uint32_t number, size_t *len);

/* For people, at most 'size' bytes with the NUL: 5, nil, "x", [1 2]. */
const char *value_print(const struct calls *c, uint32_t number, char *buf,
                        size_t size);

/* The length and words of a call's list; no list: 0, NULL. */
static inline uint32_t
call_list_count(const struct calls *c, uint32_t call)
{
    return c->list[call] == 0 ? 0 : c->lists[c->list[call]];
}

static inline const uint32_t *
call_list(const struct calls *c, uint32_t call)
{
    return c->list[call] == 0 ? NULL : &c->lists[c->list[call] + 1];
}

#endif
