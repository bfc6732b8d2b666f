/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "harness/deployment/note.h"
#include "harness/trial/patience.h"

struct patience
patience_begin(struct monitor *m, int64_t length_ns)
{
    return (struct patience){.monitor = m,
                             .began_ns = clock_now_ns(clock_monotonic()),
                             .length_ns = length_ns,
                             .starved_ns = monitor_starved_ns(m)};
}

int64_t
patience_deadline_ns(const struct patience *p)
{
    int64_t lost_ns = monitor_starved_ns(p->monitor) - p->starved_ns;

    return p->began_ns + p->length_ns + MIN(lost_ns, p->length_ns);
}

bool
patience_is_over(const struct patience *p)
{
    return clock_now_ns(clock_monotonic()) >= patience_deadline_ns(p);
}

void
patience_note(const struct patience *p, struct note *note)
{
    int64_t ns = patience_deadline_ns(p) - p->began_ns - p->length_ns;

    if (ns > 0 && patience_is_over(p))
        note_int(note, "extended_ns", ns);
}
