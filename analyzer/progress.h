/* SPDX-License-Identifier: Apache-2.0 */
/* How far a check is. Its threads write this, and another one may show it. */
#ifndef ORDEAL_ANALYZER_PROGRESS_H
#define ORDEAL_ANALYZER_PROGRESS_H

#include <stdatomic.h>
#include <stddef.h>

enum check_phase { CHECK_READING, CHECK_DECIDING, CHECK_EXPLAINING };

struct check_progress {
    _Atomic enum check_phase phase;
    atomic_uint parts, decided, invalid; /* counts of parts */
};

static inline void
check_progress_enter(struct check_progress *p, enum check_phase phase)
{
    if (p != NULL)
        p->phase = phase;
}

#endif
