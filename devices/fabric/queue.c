/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/heap.h"
#include "devices/fabric/queue.h"

#define QUEUE_CAPACITY_FIRST 256

void
queue_init(struct queue *q)
{
    memset(q, 0, sizeof(*q));
}

void
queue_release(struct queue *q)
{
    for (uint32_t i = 0; i < q->count; i++)
        free(q->heap[i].bytes);
    free(q->heap);
    queue_init(q);
}

static bool
queue_before(const void *x, const void *y)
{
    const struct queue_frame *a = x, *b = y;

    if ((a->stalled_by == 0) != (b->stalled_by == 0))
        return a->stalled_by == 0;
    if (a->due_ns != b->due_ns)
        return a->due_ns < b->due_ns;
    return a->sequence < b->sequence;
}

static void
queue_sift_down(struct queue *q, uint32_t i)
{
    struct queue_frame f = q->heap[i];

    heap_sift_down(q->heap, sizeof(f), q->count, i, &f, queue_before);
}

static void
queue_order(struct queue *q)
{
    for (uint32_t i = q->count / 2; i > 0; i--)
        queue_sift_down(q, i - 1);
}

void
queue_unstall(struct queue *q, unsigned rule_id)
{
    for (uint32_t i = 0; i < q->count; i++)
        if (q->heap[i].stalled_by == rule_id)
            q->heap[i].stalled_by = 0;
    queue_order(q);
}

bool
queue_push(struct queue *q, int64_t due_ns, unsigned stalled_by, unsigned from,
           unsigned to, uint8_t *bytes, size_t len)
{
    uint32_t *on_link = &q->link_count[from][to];

    if (q->count == QUEUE_FRAME_COUNT_MAX || q->bytes + len > QUEUE_BYTES_MAX ||
        *on_link == QUEUE_LINK_COUNT_MAX) {
        free(bytes);
        return false;
    }
    struct queue_frame f = {.due_ns = due_ns,
                            .sequence = q->sequence++,
                            .from = (uint8_t)from,
                            .to = (uint8_t)to,
                            .stalled_by = stalled_by,
                            .len = (uint32_t)len,
                            .bytes = bytes};

    ARRAY_GROW(q->heap, q->count, q->capacity, QUEUE_CAPACITY_FIRST);
    heap_sift_up(q->heap, sizeof(f), q->count++, &f, queue_before);
    q->bytes += len;
    ++*on_link;
    return true;
}

int64_t
queue_next_due_ns(const struct queue *q)
{
    return q->count == 0 || q->heap[0].stalled_by != 0 ? INT64_MAX
                                                       : q->heap[0].due_ns;
}

static void
queue_forget(struct queue *q, const struct queue_frame *f)
{
    q->bytes -= f->len;
    q->link_count[f->from][f->to]--;
}

bool
queue_pop_due(struct queue *q, int64_t now_ns, struct queue_frame *ret)
{
    if (q->count == 0 || q->heap[0].stalled_by != 0 ||
        q->heap[0].due_ns > now_ns)
        return false;
    *ret = q->heap[0];
    queue_forget(q, ret);
    q->heap[0] = q->heap[--q->count];
    if (q->count > 0)
        queue_sift_down(q, 0);
    return true;
}

void
queue_purge(struct queue *q, const struct link_set *links,
            uint64_t counts[SWITCH_PORT_COUNT_MAX][SWITCH_PORT_COUNT_MAX])
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < q->count; i++) {
        struct queue_frame *f = &q->heap[i];

        if (link_set_has(links, f->from, f->to)) {
            counts[f->from][f->to]++;
            queue_forget(q, f);
            free(f->bytes);
        } else {
            q->heap[kept++] = *f;
        }
    }
    q->count = kept;
    queue_order(q);
}
