/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parameters of a fault. Each is a row beside its fault_ops. The checks and
 * their messages, the defaults, 'ordeal help', completion, the schema of
 * scenarios and docs/reference/FAULTS.md follow from the rows. A rule that
 * spans several parameters belongs to the fault's setup.
 *
 * Threads: any.
 */
#ifndef ORDEAL_NEMESIS_FAULT_PARAMETER_H
#define ORDEAL_NEMESIS_FAULT_PARAMETER_H

#include "base/buf.h"
#include "nemesis/fault/fault.h"

enum parameter_type {
    PARAMETER_TEXT,
    PARAMETER_FLAG,
    PARAMETER_WORD,     /* one of 'words' */
    PARAMETER_WHOLE,    /* from 'min' to 'max' */
    PARAMETER_NUMBER,   /* likewise */
    PARAMETER_DURATION, /* likewise in seconds; a 'max' of 0 sets no limit */
    PARAMETER_OWN,      /* the fault's setup checks it; 'help' has its form */
};

/* A row without a name ends a list of them. */
struct fault_parameter {
    const char *name;
    enum parameter_type type;
    const char *help;
    double min, max;
    const char *const *words; /* NULL ends them */
    const char *fallback;     /* the default, as users write it */
    bool required;
};

#define PARAMETER_SERVICE                                                      \
    {                                                                          \
        FAULT_SERVICE, PARAMETER_TEXT,                                         \
            .help = "The service that it hits: a name, 'main' or 'all'."       \
    }
#define PARAMETER_KNOBS                                                        \
    {                                                                          \
        KNOBS_KEY, PARAMETER_OWN,                                              \
            .help = "A map of 'changeable' knobs for the targets' later "      \
                    "starts. Those that it leaves out get the run's values."   \
    }
#define PARAMETER_PEERS                                                        \
    {                                                                          \
        "peers", PARAMETER_OWN,                                                \
            .help = "Only the links between the targets and these nodes."      \
    }

#define FOR_EACH_PARAMETER(p, ops)                                             \
    for (const struct fault_parameter *p = (ops)->parameters;                  \
         p != NULL && p->name != NULL; p++)

/* Returns the row, or NULL. */
const struct fault_parameter *parameter_find(const struct fault_ops *ops,
                                             const char *name);

/* Checks f->params against the rows. Errors are CONFIG, and have the key. */
int parameter_check_all(const struct fault *f, struct error *err);

/* Appends its help, and then its values and default in parentheses. */
void parameter_describe(const struct fault_parameter *p, struct buf *out);

/* Each returns the checked value, or the default of its row, or else false, 0
 * or NULL. The row must exist. A word is its place in 'words'. */
bool parameter_flag(const struct fault *f, const char *name);
unsigned parameter_word(const struct fault *f, const char *name);
unsigned parameter_whole(const struct fault *f, const char *name);
double parameter_number(const struct fault *f, const char *name);
int64_t parameter_duration_ns(const struct fault *f, const char *name);
const char *parameter_text(const struct fault *f, const char *name);

bool parameter_is_given(const struct fault *f, const char *name);

#endif
