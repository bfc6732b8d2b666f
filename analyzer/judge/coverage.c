/* SPDX-License-Identifier: Apache-2.0 */
/* Remarks on how little a history shows. They change no verdict. */
#include "config.h"

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/judge/judge-result.h"
#include "analyzer/models/registry.h"
#include "base/buf.h"

static struct buf *
coverage_next(struct buf *out)
{
    buf_puts(out, out->len > 0 ? "; " : "");
    return out;
}

/* Counts the adds to a set that ended after its last read began. */
static void
coverage_unread(const struct calls *c, struct buf *out)
{
    uint8_t read = c->model == &model_set ? SET_READ : SET_FULL_READ;
    CLEANUP(map_release) struct map last_reads = {0};
    uint32_t adds = 0, unread = 0;

    for (uint32_t i = 0; i < c->count; i++)
        if (c->function[i] == read)
            *map_put(&last_reads, map_key(c->key[i])) = c->invoke[i];
    for (uint32_t i = 0; last_reads.count > 0 && i < c->count; i++) {
        uint32_t last = map_get(&last_reads, map_key(c->key[i]));

        if (c->function[i] != SET_ADD || c->complete[i] == CALL_OPEN)
            continue;
        adds++;
        unread += last == MAP_NONE || last < c->complete[i];
    }
    if (unread > 0)
        buf_printf(coverage_next(out),
                   "no read follows %u of %u acknowledged adds", unread, adds);
}

static void
coverage_unordered(const struct calls *c, struct buf *out)
{
    uint32_t count = 0;
    struct txn_op op;

    for (uint32_t i = 0; i < c->count; i++) {
        bool writes = false;

        for (uint32_t at = 0; txn_next(c, i, &at, &op);)
            writes |= op.kind != TXN_READ;
        count += writes && c->function[i] == TXN_DONE &&
                 c->complete[i] != CALL_OPEN &&
                 c->position[i] == RECORD_POSITION_NONE;
    }
    if (count > 0)
        buf_printf(coverage_next(out),
                   "the version order leaves out %u of the commits", count);
}

/* Returns whether reads of the list follow the append, and none shows it. */
static bool
coverage_is_missing(const struct calls *c, uint32_t writer,
                    const struct txn_op *append)
{
    bool followed = false;
    struct txn_op op;

    for (uint32_t i = writer + 1; i < c->count; i++) {
        for (uint32_t at = 0; txn_next(c, i, &at, &op);) {
            if (op.kind != TXN_READ || !op.known || op.key != append->key ||
                c->invoke[i] < c->complete[writer])
                continue;
            followed = true;
            for (uint32_t k = 0; k < op.count; k++)
                if (op.elements[k] == append->value)
                    return false;
        }
    }
    return followed;
}

/* Only a later append in the list tells a lost write from stale reads. */
static void
coverage_missing_append(const struct calls *c, const struct decision *d,
                        struct buf *out)
{
    struct txn_op op;

    for (uint32_t i = 0; i < d->core_count; i++) {
        for (uint32_t at = 0; txn_next(c, d->core[i], &at, &op);) {
            if (op.kind != TXN_APPEND ||
                !coverage_is_missing(c, d->core[i], &op))
                continue;
            buf_printf(coverage_next(out),
                       "an append of %s %u is missing from all later reads: it "
                       "is lost, or they are stale; a final append and read of "
                       "its key would tell",
                       calls_unit(c), c->line[d->core[i]]);
            return;
        }
    }
}

static void
coverage_numeric_text(const struct calls *c, struct buf *out)
{
    if (values_have_numeric_text(c->values))
        buf_puts(coverage_next(out),
                 "some numbers are text, and \"1\" was taken to equal 1");
}

void
coverage_violation_remarks(const struct calls *c, const struct decision *d,
                           struct buf *out)
{
    if (c->mismatch != NULL)
        buf_puts(coverage_next(out), c->mismatch);
    if (c->from_empty)
        return;
    if (d->anomaly == FOUND_G_SINGLE && d->txn.suffix != NULL &&
        d->txn.suffix[0] != '\0')
        coverage_missing_append(c, d, out);
    coverage_numeric_text(c, out);
}

void
coverage_remarks(const struct calls *c, struct buf *out)
{
    if (c->model == &model_set || c->model == &model_set_full)
        coverage_unread(c, out);
    if (c->reading.version_order != NULL)
        coverage_unordered(c, out);
    if (c->failed_final_line != 0)
        buf_printf(coverage_next(out), "the final read failed (%s %u)",
                   calls_unit(c), c->failed_final_line);
    if (c->failures / 2 > c->answered)
        buf_printf(coverage_next(out),
                   "%u operations failed, and only %u succeeded", c->failures,
                   c->answered);
    coverage_numeric_text(c, out);
}
