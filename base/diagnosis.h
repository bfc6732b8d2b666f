/* SPDX-License-Identifier: Apache-2.0 */
/* What a look at this machine found, for 'doctor' and before a run. */
#ifndef ORDEAL_BASE_DIAGNOSIS_H
#define ORDEAL_BASE_DIAGNOSIS_H

#include "base/cleanup.h"

struct diagnosis {
    bool ok;
    bool advice;     /* ok, and all faults work without the fix */
    char found[640]; /* "/usr/bin/nbdkit", or what is wrong */
    char fix[256];   /* what to do; if ok, only some faults need it */
};

void diagnosis_ok(struct diagnosis *ret, const char *fmt, ...)
    PRINTF_LIKE(2, 3);
void diagnosis_fail(struct diagnosis *ret, const char *fix, const char *fmt,
                    ...) PRINTF_LIKE(3, 4);
/* Adds a fix that runs can do without, after diagnosis_ok(). */
void diagnosis_advise(struct diagnosis *ret, const char *fix);

#endif
