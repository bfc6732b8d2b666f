/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lists the faults between the first and the last event of a witness. One run
 * cannot show which of them is the cause, or that any is: that takes a shrink,
 * or a run without faults. If none came between, the last one before is named.
 */
#include "config.h"

#include "artifacts/diagnosis/inquiry.h"
#include "artifacts/faults.h"
#include "base/faults/fault-traits.h"

/* A headline names so many faults. Of more, it names the kinds. */
#define BLAME_NAMED_MAX 3
#define BLAME_STEPS_MAX 8

struct fault_span
blame_span(const struct bundle_fault *fault)
{
    return (struct fault_span){.begun_ns = faults_began_ns(fault),
                               .from_ns = fault->injected_ns.value,
                               .to_ns = faults_ended_ns(fault),
                               .nodes = (const char **)fault->nodes.items,
                               .node_count = fault->nodes.count,
                               .destroys =
                                   fault_destroys(fault_traits(fault->fault)),
                               .ran = fault};
}

static bool
blame_overlaps(const struct fault_span *f, int64_t from_ns, int64_t to_ns)
{
    return f->begun_ns <= to_ns && f->to_ns >= from_ns;
}

unsigned
blame_count(const struct inquiry *q, int64_t from_ns, int64_t to_ns)
{
    unsigned count = 0;

    for (size_t i = 0; i < q->faults.count; i++)
        count += blame_overlaps(&q->faults.items[i], from_ns, to_ns);
    return count;
}

/* A shrink begins with a fault of the node, and of those with the nearest. */
static bool
blame_is_nearer(const struct diagnosis *d, const struct fault_span *f,
                const struct fault_span *other)
{
    if (fault_span_hits(f, d->node) != fault_span_hits(other, d->node))
        return fault_span_hits(f, d->node);
    if (d->lost_write && f->destroys != other->destroys)
        return f->destroys > other->destroys;
    return f->begun_ns <= d->time_ns && f->to_ns >= other->to_ns;
}

void
blame_between(const struct inquiry *q, struct diagnosis *d, int64_t from_ns,
              int64_t to_ns)
{
    const struct fault_span *last = NULL;

    for (const struct fault_span *f = q->faults.items;
         f < q->faults.items + q->faults.count; f++) {
        if (f->to_ns < from_ns && (last == NULL || f->to_ns > last->to_ns))
            last = f;
        if (!blame_overlaps(f, from_ns, to_ns))
            continue;
        LIST_ADD(d->faults, f);
        if (d->fault == NULL || blame_is_nearer(d, f, d->fault))
            d->fault = f;
    }
    d->fault = d->fault ?: last;
}

const char *
blame_name(const struct diagnosis *d)
{
    return d->fault == NULL      ? "none"
           : d->faults.count > 1 ? "one_of"
                                 : "first_seen_after";
}

void
blame_put_fault(const struct fault_span *f, const char *node, struct buf *out)
{
    bool own = node != NULL && f->node_count == 1 && fault_span_hits(f, node);
    CLEANUP_FREE char *place = faults_place(f->ran);

    if (fault_has(f->ran->fault, FAULT_OF_DOWNSTREAM)) {
        buf_printf(out, "the %s", f->ran->fault);
        return;
    }
    buf_printf(out, "%s %s", own ? "its" : "the", f->ran->fault);
    for (size_t i = 0; !own && i < f->node_count; i++)
        buf_printf(out, "%s%s", i == 0 ? " of " : ", ", f->nodes[i]);
    buf_puts(out, place);
}

static void
blame_put_one(struct diagnosis *d, const struct fault_span *f)
{
    buf_puts(&d->headline, d->time_ns < f->begun_ns ? "before "
                           : d->time_ns > f->to_ns  ? "after "
                                                    : "during ");
    blame_put_fault(f, d->node, &d->headline);
    buf_printf(&d->headline, " at %.1f s", (double)f->begun_ns / 1e9);
}

static void
blame_put_kinds(struct diagnosis *d)
{
    CLEANUP(strings_release) struct strings kinds = {0};

    FOR_EACH (f, d->faults)
        strings_add(&kinds, f->ran->fault);
    buf_printf(&d->headline, "first seen after %zu faults", d->faults.count);
    for (size_t i = 0; i < kinds.count; i++)
        buf_printf(&d->headline, "%s%s", i == 0 ? " (" : ", ", kinds.items[i]);
    buf_puts(&d->headline, ")");
}

void
blame_add_steps(const struct diagnosis *d, int64_t to_ns)
{
    FOR_EACH (f, d->faults) {
        if (d->faults.count > BLAME_STEPS_MAX && f != d->fault)
            continue;
        diagnosis_add_fault_step(d->steps, f, f->begun_ns, "began");
        if (f->to_ns < to_ns && d->faults.count <= BLAME_NAMED_MAX)
            diagnosis_add_fault_step(d->steps, f, f->to_ns, "was healed");
    }
}

void
blame_put(struct diagnosis *d)
{
    size_t count = d->faults.count;

    if (d->fault == NULL) {
        buf_puts(&d->headline, "without any fault");
    } else if (count == 0) {
        buf_puts(&d->headline, "with no fault active, ");
        blame_put_one(d, d->fault);
    } else if (count > BLAME_NAMED_MAX) {
        blame_put_kinds(d);
    } else {
        for (size_t i = 0; i < count; i++) {
            buf_puts(&d->headline, i == 0          ? ""
                                   : i + 1 < count ? ", "
                                                   : " and ");
            blame_put_one(d, d->faults.items[i]);
        }
    }
}
