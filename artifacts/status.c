/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "artifacts/status.h"

const char *const run_status_names[STATUS_COUNT + 1] = {
    [STATUS_PASSED] = "passed",       [STATUS_INSUFFICIENT] = "insufficient",
    [STATUS_UNKNOWN] = "unknown",     [STATUS_INFRA] = "infra",
    [STATUS_DIRTY] = "dirty",         [STATUS_INTERNAL] = "internal",
    [STATUS_VIOLATION] = "violation",
};

static const int status_exits[STATUS_COUNT] = {
    [STATUS_PASSED] = EXIT_PASSED,
    [STATUS_INSUFFICIENT] = EXIT_INSUFFICIENT,
    [STATUS_UNKNOWN] = EXIT_UNKNOWN,
    [STATUS_INFRA] = EXIT_INFRA,
    [STATUS_DIRTY] = EXIT_DIRTY,
    [STATUS_INTERNAL] = EXIT_INTERNAL,
    [STATUS_VIOLATION] = EXIT_VIOLATION,
};

const char *
run_status_name(enum run_status status)
{
    assert(status < STATUS_COUNT);
    return run_status_names[status];
}

bool
run_status_parse(const char *name, enum run_status *ret)
{
    for (unsigned i = 0; i < STATUS_COUNT; i++)
        if (strcmp(run_status_names[i], name) == 0) {
            *ret = (enum run_status)i;
            return true;
        }
    return false;
}

enum run_status
run_status_worst(enum run_status a, enum run_status b)
{
    return a > b ? a : b;
}

int
run_status_exit(enum run_status status)
{
    assert(status < STATUS_COUNT);
    return status_exits[status];
}
