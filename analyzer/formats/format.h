/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Formats: how other tools, and we, write histories down.  A format turns bytes
 * into a stream of records in the file's order, which is the order of time; the
 * sink (analyzer/calls/calls.h) folds them into calls.
 *
 *   bytes --input (plain, gzip, zstd)--> format --record--> sink
 *
 * One format is one file that exports one const struct format_ops; registry.c
 * lists them.  A reader holds one record at a time: ten million operations are
 * streamed.  Lenient about keys it does not know, strict about what is broken:
 * ERROR_CONFIG with "FILE:LINE: what".
 *
 * Threads: readers are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_FORMAT_H
#define ORDEAL_ANALYZER_FORMATS_FORMAT_H

#include <stdio.h>

#include "analyzer/formats/limit.h"
#include "analyzer/formats/unjudged.h"
#include "base/error.h"
#include "base/id128.h"
#include "base/tree.h"

enum record_type { RECORD_INVOKE, RECORD_OK, RECORD_FAIL, RECORD_INFO };

#define RECORD_POSITION_NONE UINT64_MAX

/* One event of a client.  What nemeses say is not delivered. */
struct record {
    enum record_type type;
    int64_t process;
    uint32_t client;          /* 1 + the client that runs it; 0: the process */
    const char *function;     /* "read"; "" when the format has none */
    uint32_t function_number; /* records of one file that have the same, not 0,
                                 have the same function; 0: nobody numbers */
    const struct tree *value; /* never NULL; TREE_NIL when absent */
    const struct tree *key;   /* of key-value formats, or NULL */
    const struct tree *error; /* or NULL */
    const struct tree *map;   /* all its fields as the file has them, or NULL */
    const struct tree *rest;  /* a result's fields beside its value, or NULL */
    /* Stable over retries; which of the two, if any, is the format's choice. */
    const char *operation_id; /* or NULL */
    struct id128 operation;   /* or zero */
    bool unremembered; /* the system does not remember operation ids: each
                          attempt is an execution of its own */
    bool first_counts; /* further responses to its operation are ignored */
    uint32_t attempt;  /* from 1; 0: the format has none */
    bool attempt_only; /* FAIL: this attempt did not reach the system's
                          state and tells nothing of it (our own
                          histories: a refused connection) */
    bool final;        /* a read after all had settled */
    bool valueless;    /* the map has no field for the value */
    bool unsure;       /* an unknown field may change the outcome */
    uint32_t object;   /* a hash of the fields in record_reading.split */
    uint64_t term, position; /* position RECORD_POSITION_NONE: none */
    const char *version;     /* of version_order, if no integer; or NULL */
    int64_t time_ns;         /* -1: none */
    uint64_t line;           /* of the file, from 1; of binary ones the
                                number of the event */
};

/* The operation id as text, NULL if it has none. */
static inline const char *
record_id(const struct record *r, char buf[static ID128_TEXT_SIZE])
{
    if (id128_is_zero(r->operation))
        return r->operation_id;
    id128_format(r->operation, buf);
    return buf;
}

/* The function that a file names: Clojure's ":read" in a string is "read". */
static inline const char *
record_function(const char *name)
{
    while (*name == ':')
        name++;
    return name;
}

/* How to read a file.  The pointers are borrowed, and may be NULL. */
struct record_reading {
    const char *const *ignore;   /* --ignore, NULL-terminated */
    const char *split;           /* unknown fields that name the object */
    const char *version_order;   /* the field that gives record.position */
    const char *idempotency_key; /* the field that gives operation_id */
    const char *beside; /* fields beside the value that the model reads */
    bool by_time;       /* deliver records in the order of their times */
    bool literal; /* an op map's 'value' is the value, whatever it holds and
                     whatever stands beside it */
    bool joined;  /* the file is several files, so each record needs a time */
    bool unversioned;         /* the model has no use for versions of keys */
    struct read_limit *limit; /* NULL: none */
};

/* What a Jepsen run says about itself; "" where it says nothing. */
struct run_settings {
    char workload[32];
    char levels[128]; /* of isolation, between spaces */
    char total[24];   /* of a bank's accounts */
};

/* What a format knows of the whole file, for the sink. */
struct record_file {
    const char *model;       /* the file says what it is about, or NULL */
    bool from_empty;         /* what nothing has written yet is empty */
    bool unsealed;           /* an Ordeal history that ends without its seal */
    bool late;               /* lines are not in the order of their times */
    struct run_settings run; /* if the file has the settings of its run */
    /* The fields that a literal reading would not take for the value. */
    char reshaped[NAMES_LIST_SIZE];
    uint64_t event_count;
    struct unjudged unjudged;
    struct record_reading reading; /* set by the caller of format_read */
};

/* Takes one record, borrowed until it returns.  0, or -1 to stop. */
typedef int record_sink(void *arg, const struct record *r, struct error *err);

struct input; /* formats/input.h: a file, decompressed as it is read */

struct format_ops {
    const char *name, *description; /* one line */
    /*
     * How sure the format is that this is its own, 0 (it is not) to 100, from
     * the first bytes (decompressed, at most FORMAT_SNIFF_SIZE).
     */
    unsigned (*sniff)(const char *bytes, size_t len, const char *path);
    /* Delivers all records; 0 or -1. */
    int (*read)(struct input *in, struct record_file *ret, record_sink *sink,
                void *arg, struct error *err);
    /* The model that such files mostly are about, where their contents fit
     * several; or NULL. */
    const char *model;
    /* Its order of records is no order of time: only that within each process
     * means something. */
    bool untimed;
};

#define UNSEALED_REASON                                                        \
    "the history is incomplete: it was cut short, or its writer was killed"

#define FORMAT_SNIFF_SIZE 65536

extern const struct format_ops *const format_registry[]; /* NULL-terminated */
const struct format_ops *format_find(const char *name);  /* NULL: none */

/* The surest one for an input of which nothing was read; NULL with err. */
const struct format_ops *format_guess(struct input *in, struct error *err);

/* Opens an Ordeal history, binary or JSONL, and unpacks or decodes it first if
 * needed.  Returns 0 and sets *ret to NULL for any other file. */
struct history_reader;
int format_open_ours(const char *path, struct read_limit *limit,
                     const struct format_ops **ret_format,
                     struct history_reader **ret, struct error *err);

/*
 * Reads 'path' with the format named 'from', or, if NULL, the surest one.
 * *ret_format is what read it.  It and *ret (whose 'reading' is used) are set
 * once the format is known: the sink may look at them, also after a -1.
 */
int format_read(const char *path, const char *from,
                const struct format_ops **ret_format, struct record_file *ret,
                record_sink *sink, void *arg, struct error *err);

/*
 * Writers: the same records out again.  "jsonl" (ours,
 * docs/dev/FORMATS.md), "edn" and "json" (Jepsen op maps).  What was
 * read comes back the same.
 */
struct record_writer;
struct record_writer *record_writer_new(FILE *out, const char *format,
                                        struct error *err); /* borrows out */
/* Before the first record: "jsonl" keeps 'model', 'run' and 'from_empty' in its
 * meta, the first two under these keys.  The key "model" would promise a run's
 * fields. All formats keep the fields that the file's 'reading' names. */
#define FORMAT_JUDGE_BY "judge_by"
#define FORMAT_RUN_SETTINGS "run_settings"
void record_writer_describe(struct record_writer *w,
                            const struct record_file *file);
int record_writer_add(struct record_writer *w, const struct record *r,
                      struct error *err); /* a record_sink */
/* For op maps: adds a field of text to the record, or without a record to an
 * event of the nemesis with this function. A negative time makes it a header,
 * which has no index. */
struct record_extra {
    const char *name, *text, *function;
    int64_t time_ns;
};
int record_writer_add_extra(struct record_writer *w, const struct record *r,
                            const struct record_extra *extra,
                            struct error *err);
int record_writer_close(struct record_writer *w, struct error *err); /* frees */

#endif
