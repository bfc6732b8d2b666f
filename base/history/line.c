/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/history.h"
#include "base/value-text.h"

void
event_put_line(struct buf *line, const struct event *e, int64_t since_ns,
               const char *key)
{
    bool negative = since_ns < 0;
    uint64_t us = (negative ? -(uint64_t)since_ns : (uint64_t)since_ns) /
                  (uint64_t)NS_PER_US;
    char time[32], process[16], id[ID128_TEXT_SIZE];

    snprintf(time, sizeof(time), "%s%" PRIu64 ".%06" PRIu64 "s",
             negative ? "-" : "", us / 1000000, us % 1000000);
    snprintf(process, sizeof(process), "p%" PRIu32, e->process);
    buf_printf(line, "%15s  %-5s %-4s %-7s  %-15s", time,
               e->process == HISTORY_PROCESS_NONE ? "-" : process,
               e->node == NULL ? "-" : e->node, event_kind_name(e->kind),
               e->function);
    if (!id128_is_zero(e->operation)) {
        id128_format(e->operation, id);
        buf_printf(line, " op=..%s", id + 24);
    }
    if (e->attempt != 0)
        buf_printf(line, " a%" PRIu32, e->attempt);
    if (e->error != NULL)
        buf_printf(line, " error=%s", e->error);
    if (e->position.known)
        buf_printf(line, " @%" PRIu64 "/%" PRIu64, e->position.term,
                   e->position.index);
    if (key != NULL && fields_get(&e->fields, "key") == NULL)
        buf_printf(line, " key=%s", key);
    for (size_t i = 0; i < e->fields.count; i++) {
        buf_printf(line, " %s=", e->fields.items[i].key);
        value_text(line, &e->fields.items[i].value);
    }
    while (line->len > 0 && line->data[line->len - 1] == ' ')
        line->data[--line->len] = '\0';
    if (line->truncated)
        buf_puts(line, "...");
    line->data[line->len] = '\0';
}
