/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes JUnit XML as CI systems read it (the schema of Jenkins' xUnit plugin),
 * for runs, gates and hunts. All text may come from users, and is quoted here.
 *
 * Threads: one for each struct junit.
 */
#ifndef ORDEAL_ARTIFACTS_JUNIT_H
#define ORDEAL_ARTIFACTS_JUNIT_H

#include <stdint.h>

#include "base/buf.h"

#define JUNIT_UNTIMED (-1)

enum junit_result { JUNIT_PASSED, JUNIT_FAILURE, JUNIT_ERROR, JUNIT_SKIPPED };

struct junit_case {
    const char *classname, *name;
    double seconds; /* or JUNIT_UNTIMED */
    enum junit_result result;
    /* Each may be NULL. A case that passed shows only its output. */
    const char *type, *message, *text, *output;
};

struct junit_property {
    const char *name, *value; /* it is left out if the value is NULL */
};

/* One suite. The caller sets the first members, and leaves the others zero. */
struct junit {
    const char *name;
    double seconds;        /* or JUNIT_UNTIMED */
    const char *timestamp; /* or NULL */
    const struct junit_property *properties;
    size_t property_count;
    bool is_root; /* no <testsuites> surrounds it */

    struct buf cases;
    unsigned count, by_result[JUNIT_SKIPPED + 1];
};

void junit_add(struct junit *j, const struct junit_case *c);

/* Appends the document, and releases the suite. */
void junit_finish(struct junit *j, struct buf *out);

#endif
