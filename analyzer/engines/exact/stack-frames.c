/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Last in, first out, with values that may be put in again.
 *
 * A search over what is in the stack has as many states as there are orders of
 * its contents.  But what happens above an element does not depend on what is
 * below it, so it need be found out only once for each moment at which an
 * element can be put in, whatever the element and whatever is below.  This is
 * reachability in a pushdown system; the tabulation is that of Reps, Horwitz
 * and Sagiv, "Precise interprocedural dataflow analysis via graph
 * reachability", POPL 1995:
 *
 *   frame    begins with a put, and is known by the calls used until then
 *   node     calls used, reached in a frame with nothing left above its element
 *   entry    a node from which a put began the frame: when its element is
 *            removed, the order goes on from there
 *
 * An order is found when all answered calls are used, in any frame.  Calls
 * without an answer are used only where one is needed: a put right before the
 * removal of its value, a removal right before something below is removed or
 * the stack is found empty ("haste").  Both can be moved there in any order.
 *
 * What happens above an element could as well happen before it came, or after
 * it went, unless time forbids it.  So of all orders one will do in which each
 * element lies below as few calls as possible:
 *
 *   above it a call is used that began after its put had ended
 *   what removes it had not begun when the first call above it had to be over
 *
 * The number of nodes grows with the calls, and exponentially only with how
 * many of them overlap.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact/container.h"
#include "analyzer/engines/exact/places.h"

enum { FRAMES_PUT, FRAMES_TAKE, FRAMES_EMPTY };

#define FRAMES_BOTTOM 0 /* the frame in which the stack is empty */

/* The last calls that led to a node: an optional put, and a removal. */
struct frames_node {
    uint32_t before; /* a node; EXACT_NONE: it is the first of its frame */
    uint32_t entry;  /* that 'take' went back to; or EXACT_NONE */
    uint32_t put, take;
    uint32_t begun; /* when the latest of the calls used was invoked */
};

static const struct frames_node frames_first = {EXACT_NONE, EXACT_NONE,
                                                EXACT_NONE, EXACT_NONE, 0};

struct frames_entry {
    uint32_t node, put, next;
};

/* The words of a node are these and those of its moment. */
enum { FRAMES_WORD_FRAME, FRAMES_WORD_HASTE, FRAMES_WORDS };

struct frames_frame {
    uint32_t entries; /* a list */
    uint32_t until;   /* when the first call above it has to be over */
    uint32_t put_end; /* the first end of those that entered it */
};

struct frames {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    uint32_t end; /* what was answered later is open */
    struct line line;
    struct spare spare;
    struct exact_list key;
    struct places moments; /* calls used; a frame may begin there */
    struct places places;  /* of nodes: a frame and a moment */
    struct frames_frame *frames;
    struct frames_node *nodes;
    struct frames_entry *entries;
    uint32_t frame_cap, node_cap, entry_count, entry_cap;
    bool full;
};

/* ---- calls and places ---- */

/* Without an answer, or answered later than is looked at. */
static bool
frames_is_open(const struct frames *f, uint32_t call)
{
    return f->c->complete[call] == CALL_OPEN || f->c->complete[call] > f->end;
}

static uint32_t
frames_load(void *arg, uint32_t end)
{
    struct frames *f = arg;
    const struct calls *c = f->c;

    f->end = end;
    f->line.count = f->spare.open.count = 0;
    for (uint32_t i = 0; i < f->p->count; i++) {
        uint32_t call = problem_call(f->p, i);
        if (c->invoke[call] > end) {
            break;
        }
        if (frames_is_open(f, call)) {
            exact_list_add(&f->spare.open, call);
            continue;
        }
        bool put = c->function[call] == FRAMES_PUT;
        f->line.calls[f->line.count++] = (struct line_call){
            .call = call,
            .kind = put                            ? FRAMES_PUT
                    : c->result[call] == VALUE_NIL ? FRAMES_EMPTY
                                                   : FRAMES_TAKE,
            .value = put ? c->a[call] : c->result[call],
            .begin = c->invoke[call],
            .end = c->complete[call],
        };
    }
    spare_sort(&f->spare);
    return f->line.count;
}

/* Writes the calls used; returns how many words are no pairs. */
static uint32_t
frames_write(struct frames *f)
{
    struct exact_list *k = &f->key;

    exact_list_add(k, f->line.first);
    exact_list_add(k, f->line.used.count);
    for (uint32_t i = 0; i < f->line.used.count; i++) {
        exact_list_add(k, f->line.used.items[i]);
    }
    uint32_t ret = k->count;
    for (uint32_t i = 0; i < f->spare.used.count; i++) {
        exact_list_add(k, f->spare.used.items[i]);
    }
    return ret;
}

/* The calls used at the node. */
static void
frames_read(struct frames *f, uint32_t node)
{
    const uint32_t *w = places_words(&f->places, node);
    const uint32_t *end = w + f->places.items[node].count;

    w += FRAMES_WORDS;
    f->line.first = *w++;
    f->line.used.count = f->spare.used.count = 0;
    for (uint32_t n = *w++; n > 0; n--) {
        exact_list_add(&f->line.used, *w++);
    }
    while (w < end) {
        exact_list_add(&f->spare.used, *w++);
    }
}

static uint32_t
frames_of(const struct frames *f, uint32_t node)
{
    return places_words(&f->places, node)[FRAMES_WORD_FRAME];
}

static bool
frames_in_haste(const struct frames *f, uint32_t node)
{
    return places_words(&f->places, node)[FRAMES_WORD_HASTE] != 0;
}

/* The moment with the calls used now. */
static uint32_t
frames_moment(struct frames *f)
{
    bool fresh;

    f->key.count = 0;
    frames_write(f);
    uint32_t moment = places_enter(&f->moments, &f->key, f->key.count, &fresh);
    if (moment == EXACT_NONE ||
        !budget_grow(f->b, (void **)&f->frames, &f->frame_cap, f->moments.count,
                     sizeof(*f->frames))) {
        f->full = true;
        return EXACT_NONE;
    }
    if (fresh) {
        f->frames[moment] = (struct frames_frame){EXACT_NONE, 0, UINT32_MAX};
    }
    return moment;
}

/* A node of the frame at this moment, unless there is one as good. */
static void
frames_add_node(struct frames *f, uint32_t frame, bool haste, uint32_t moment,
                struct frames_node node)
{
    const struct place *m = &f->moments.items[moment];
    const uint32_t *w = places_words(&f->moments, moment);
    bool fresh;

    f->key.count = 0;
    exact_list_add(&f->key, frame);
    exact_list_add(&f->key, haste);
    for (uint32_t i = 0; i < m->count; i++) {
        exact_list_add(&f->key, w[i]);
    }
    uint32_t i =
        places_enter(&f->places, &f->key, FRAMES_WORDS + 2 + w[1], &fresh);
    if (i == EXACT_NONE || !budget_grow(f->b, (void **)&f->nodes, &f->node_cap,
                                        f->places.count, sizeof(*f->nodes))) {
        f->full = true;
    } else if (fresh) {
        f->nodes[i] = node;
        /* Calls are best put off: the last one used came early. */
        places_put_off(&f->places, i, w[0] + w[1],
                       w[1] == 0 ? w[0] : w[1 + w[1]]);
    }
}

/* ---- going on ---- */

/* An element is put in. */
static void
frames_put(struct frames *f, uint32_t node, uint32_t i)
{
    line_use(&f->line, i);
    uint32_t frame = frames_moment(f);
    if (f->full || !budget_grow(f->b, (void **)&f->entries, &f->entry_cap,
                                f->entry_count + 1, sizeof(*f->entries))) {
        f->full = true;
        return;
    }
    struct frames_frame *r = &f->frames[frame];
    uint32_t entry = f->entry_count++, end = f->line.calls[i].end;
    f->entries[entry] =
        (struct frames_entry){node, f->line.calls[i].call, r->entries};
    r->entries = entry;
    r->put_end = end < r->put_end ? end : r->put_end;
    frames_add_node(f, frame, false, frame, frames_first);
}

/* Whether this call may remove what the entry put in: what happened above it
 * could not have been before it. */
static bool
frames_may_leave(const struct frames *f, const struct frames_entry *e,
                 uint32_t node, uint32_t take)
{
    const struct frames_node *n = &f->nodes[node];
    bool open = frames_is_open(f, take);

    return (open || f->c->a[e->put] == f->c->result[take]) &&
           (n->before == EXACT_NONE || n->begun > f->c->complete[e->put] ||
            (open && frames_in_haste(f, node)));
}

/* The frame's element is removed; the calls used say so already. */
static void
frames_take(struct frames *f, uint32_t node, uint32_t take)
{
    uint32_t after = frames_moment(f);
    bool haste = frames_is_open(f, take);

    if (f->full) {
        return;
    }
    for (uint32_t e = f->frames[frames_of(f, node)].entries;
         e != EXACT_NONE && !f->full; e = f->entries[e].next) {
        if (frames_may_leave(f, &f->entries[e], node, take)) {
            frames_add_node(f, frames_of(f, f->entries[e].node), haste, after,
                            (struct frames_node){.before = node,
                                                 .entry = e,
                                                 .put = EXACT_NONE,
                                                 .take = take});
        }
    }
}

/* In the frame of the node; 'put' may be EXACT_NONE. */
static void
frames_stay(struct frames *f, uint32_t node, uint32_t put, uint32_t take)
{
    uint32_t moment = frames_moment(f);

    if (!f->full) {
        frames_add_node(
            f, frames_of(f, node), false, moment,
            (struct frames_node){
                .before = node, .entry = EXACT_NONE, .put = put, .take = take});
    }
}

static void
frames_try(struct frames *f, uint32_t node, uint32_t i)
{
    const struct line_call *c = &f->line.calls[i];
    uint32_t frame = frames_of(f, node);
    bool haste = frames_in_haste(f, node);

    frames_read(f, node);
    if (c->kind == FRAMES_PUT) {
        if (!haste) {
            frames_put(f, node, i);
        }
        return;
    }
    uint32_t put = haste ? EXACT_NONE : spare_next(&f->spare, c->value);
    if (put != EXACT_NONE && f->c->invoke[put] < f->line.until) {
        spare_use(&f->spare, c->value);
        line_use(&f->line, i);
        frames_stay(f, node, put, c->call);
        frames_read(f, node);
    }
    if (frame != FRAMES_BOTTOM && !f->full &&
        (f->nodes[node].before == EXACT_NONE ||
         c->begin > f->frames[frame].until)) {
        line_use(&f->line, i);
        frames_take(f, node, c->call);
    }
}

/* Nothing is better, where nothing is in the stack, than to say so. */
static bool
frames_find_empty(struct frames *f, uint32_t node)
{
    for (uint32_t k = 0; k < f->line.next.count; k++) {
        uint32_t i = f->line.next.items[k];
        if (f->line.calls[i].kind == FRAMES_EMPTY) {
            line_use(&f->line, i);
            frames_stay(f, node, EXACT_NONE, f->line.calls[i].call);
            return true;
        }
    }
    return false;
}

/* When the latest of the calls used was invoked. */
static uint32_t
frames_begun(const struct frames *f)
{
    const struct line *l = &f->line;
    uint32_t spare = spare_begun(&f->spare), begin = 0;

    if (l->used.count > 0) {
        begin = l->calls[l->used.items[l->used.count - 1]].begin;
    } else if (l->first > 0) {
        begin = l->calls[l->first - 1].begin;
    }
    return begin > spare ? begin : spare;
}

/* Whether what was done above the element could as well have been before. */
static bool
frames_is_needless(struct frames *f, uint32_t node)
{
    struct frames_frame *frame = &f->frames[frames_of(f, node)];
    struct frames_node *n = &f->nodes[node];

    n->begun = frames_begun(f);
    if (n->before == EXACT_NONE) {
        frame->until = f->line.until;
        return false;
    }
    return frames_of(f, node) != FRAMES_BOTTOM && !frames_in_haste(f, node) &&
           n->begun < frame->put_end;
}

static bool
frames_go_on(void *arg, uint32_t node)
{
    struct frames *f = arg;
    uint32_t frame = frames_of(f, node), until;

    f->d->steps++;
    frames_read(f, node);
    line_look(&f->line);
    until = f->line.until;
    if (until > f->places.reached) {
        f->places.reached = until - 1;
    }
    if (frames_is_needless(f, node) ||
        (frame == FRAMES_BOTTOM && frames_find_empty(f, node))) {
        return !f->full;
    }
    uint32_t open = spare_next(&f->spare, SPARE_REMOVAL);
    if (frame != FRAMES_BOTTOM && open != EXACT_NONE &&
        f->c->invoke[open] < until) {
        spare_use(&f->spare, SPARE_REMOVAL);
        frames_take(f, node, open);
    }
    for (uint32_t k = 0; k < f->line.next.count && !f->full; k++) {
        uint32_t i = f->line.next.items[k];
        if (f->line.calls[i].kind != FRAMES_EMPTY &&
            !line_is_worse(&f->line, i, until)) {
            frames_try(f, node, i);
        }
    }
    return !f->full;
}

static bool
frames_begin(void *arg)
{
    struct frames *f = arg;

    f->entry_count = 0;
    f->line.first = f->line.used.count = f->spare.used.count = 0;
    f->full = false;
    places_clear(&f->moments);
    uint32_t moment = frames_moment(f);
    if (!f->full) {
        frames_add_node(f, FRAMES_BOTTOM, false, moment, frames_first);
    }
    return !f->full;
}

/* ---- the order ---- */

/* Backwards: into each frame that was left, out of it where it was entered. */
static void
frames_order(void *arg, uint32_t last)
{
    struct frames *f = arg;
    struct exact_list within = {0}; /* entries */
    uint32_t *order =
        xrealloc(NULL, ((size_t)f->p->count + 1) * sizeof(*order));
    uint32_t at = f->p->count, i = last;

    for (;;) {
        const struct frames_node *n = &f->nodes[i];
        if (n->before == EXACT_NONE) {
            uint32_t frame = frames_of(f, i);
            if (frame == FRAMES_BOTTOM) {
                break;
            }
            uint32_t entry = within.count > 0 ? within.items[--within.count]
                                              : f->frames[frame].entries;
            order[--at] = f->entries[entry].put;
            i = f->entries[entry].node;
            continue;
        }
        order[--at] = n->take;
        if (n->put != EXACT_NONE) {
            order[--at] = n->put;
        }
        if (n->entry != EXACT_NONE) {
            exact_list_add(&within, n->entry);
        }
        i = n->before;
    }
    exact_list_release(&within);
    memmove(order, order + at, (f->p->count - at) * sizeof(*order));
    exact_valid(f->d, order, f->p->count - at);
}

static void
frames_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    struct frames f = {.p = p,
                       .c = p->calls,
                       .b = b,
                       .d = ret,
                       .moments.budget = b,
                       .places.budget = b};
    size_t bytes = ((size_t)p->count + 1) * sizeof(struct line_call);

    if (!exact_take(b, bytes, ret)) {
        return;
    }
    f.line.calls = xrealloc(NULL, bytes);
    f.spare.calls = p->calls;
    places_decide(p, &f.places, ret,
                  &(struct places_search){"stack", frames_load, frames_begin,
                                          frames_go_on, frames_order},
                  &f);
    line_release(&f.line);
    budget_give(b, bytes);
    spare_release(&f.spare);
    exact_list_release(&f.key);
    places_release(&f.moments);
    places_release(&f.places);
    budget_free(b, f.frames, f.frame_cap, sizeof(*f.frames));
    budget_free(b, f.nodes, f.node_cap, sizeof(*f.nodes));
    budget_free(b, f.entries, f.entry_cap, sizeof(*f.entries));
}

const struct engine_ops engine_stack_frames = {
    .name = "stack-frames",
    .description = "last in first out, values put in more than once",
    .applies = container_applies,
    .decide = frames_decide,
};
