/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A kernel accepts a reset only at the exact sequence number that it expects,
 * and otherwise answers with an acknowledgement that names it (RFC 5961, 3.2).
 * So a reset is sent for both likely numbers, and every later segment is
 * answered with an exact one.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "devices/fabric/flows.h"

#define FLOWS_WAYS 8
/* Ends the exchange with a stack that ignores resets. */
#define FLOWS_PROBES_MAX 8

void
flows_init(struct flows *t, flows_send *send, void *ctx)
{
    *t = (struct flows){.table = xcalloc(FLOWS_COUNT_MAX, sizeof(*t->table)),
                        .send = send,
                        .ctx = ctx};
}

void
flows_release(struct flows *t)
{
    free(TAKE(t->table));
}

static bool
flows_is_open(const struct flow *f)
{
    return f->used && f->reset_by == 0 &&
           !(f->ends[0].finished && f->ends[1].finished);
}

static bool
flows_is_end(const struct flow_end *e, unsigned station, uint16_t port)
{
    return e->station == station && e->port == port;
}

/* Returns the connection of a segment; else NULL, and the slot to replace. */
static struct flow *
flows_find(struct flows *t, unsigned from, unsigned to,
           const struct frame_info *info, struct flow **ret_slot)
{
    uint32_t hash = ((from << 16 | info->source_port) +
                     (to << 16 | info->destination_port)) *
                    UINT32_C(2654435761);
    struct flow *set =
        t->table + (hash >> 16) % (FLOWS_COUNT_MAX / FLOWS_WAYS) * FLOWS_WAYS;

    *ret_slot = set;
    for (struct flow *f = set; f < set + FLOWS_WAYS; f++) {
        for (unsigned i = 0; f->used && i < 2; i++)
            if (flows_is_end(&f->ends[i], from, info->source_port) &&
                flows_is_end(&f->ends[!i], to, info->destination_port))
                return *ret_slot = f;
        if (flows_is_open(f) == flows_is_open(*ret_slot)
                ? f->seen_ns < (*ret_slot)->seen_ns
                : !flows_is_open(f))
            *ret_slot = f;
        if (!f->used)
            break; /* slots fill in order, and are never freed */
    }
    return NULL;
}

/* opened_ns 0: the handshake was not seen. */
static struct flow *
flows_open(struct flow *f, unsigned from, unsigned to, const uint8_t *frame,
           const struct frame_info *info, int64_t opened_ns)
{
    bool server = opened_ns == 0 && info->source_port < info->destination_port;
    struct flow_end *source = &f->ends[server];
    struct flow_end *destination = &f->ends[!server];

    *f = (struct flow){
        .used = true, .opened_ns = opened_ns, .has_data = opened_ns == 0};
    source->station = (uint8_t)from;
    source->port = info->source_port;
    memcpy(source->address, frame + info->ipv4_addresses_at, 4);
    destination->station = (uint8_t)to;
    destination->port = info->destination_port;
    memcpy(destination->address, frame + info->ipv4_addresses_at + 4, 4);
    return f;
}

static void
flows_forge(struct flows *t, const struct flow *f, unsigned to, uint8_t flags,
            uint32_t sequence)
{
    const struct flow_end *source = &f->ends[!to], *destination = &f->ends[to];
    const struct frame_segment s = {.source = source->address,
                                    .destination = destination->address,
                                    .source_port = source->port,
                                    .destination_port = destination->port,
                                    .sequence = sequence,
                                    .acknowledged = destination->next_sequence,
                                    .flags = flags};

    t->send(t->ctx, source->station, destination->station, &s);
}

static void
flows_reset_end(struct flows *t, struct flow *f, unsigned to)
{
    uint32_t acknowledged = f->ends[to].acknowledged;

    flows_forge(t, f, to, FRAME_RST, acknowledged);
    if (f->ends[!to].next_sequence != acknowledged)
        flows_forge(t, f, to, FRAME_RST, f->ends[!to].next_sequence);
    if (f->probes++ < FLOWS_PROBES_MAX)
        flows_forge(t, f, to, FRAME_ACK, acknowledged - 1);
}

void
flows_reset(struct flows *t, struct flow *f, unsigned rule_id)
{
    f->reset_by = rule_id;
    for (unsigned i = 0; i < 2; i++) {
        f->ends[i].finished = false;
        flows_reset_end(t, f, i);
    }
}

/* Returns how many of the segment's bytes are no retransmission. */
static uint32_t
flows_advance(struct flow_end *e, const struct frame_info *info)
{
    uint32_t bytes = (uint32_t)info->payload_bytes;
    uint32_t end = info->sequence + bytes +
                   ((info->tcp_flags & (FRAME_SYN | FRAME_FIN)) != 0);
    int32_t ahead = e->spoke ? (int32_t)(end - e->next_sequence) : INT32_MAX;

    e->spoke = true;
    if (info->tcp_flags & FRAME_ACK)
        e->acknowledged = info->acknowledged;
    if (info->tcp_flags & FRAME_FIN)
        e->finished = true;
    if (ahead <= 0)
        return 0;
    e->next_sequence = end;
    return (uint32_t)ahead < bytes ? (uint32_t)ahead : bytes;
}

static void
flows_see_data(struct flow *f, uint32_t bytes, struct frame_info *info,
               struct flow_sight *ret)
{
    struct flow_end *e = &f->ends[ret->from_server];

    ret->first_data = !f->has_data;
    f->has_data = true;
    info->response = ret->from_server && f->asked;
    f->asked = !ret->from_server;
    if (f->seen_ns - e->burst_ns > FLOWS_BURST_NS) {
        e->burst_ns = f->seen_ns;
        e->burst_bytes = 0;
    }
    ret->burst_before = e->burst_bytes;
    ret->burst_after = e->burst_bytes += bytes;
}

void
flows_see(struct flows *t, unsigned from, unsigned to, const uint8_t *frame,
          struct frame_info *info, int64_t now_ns, struct flow_sight *ret)
{
    struct flow *f, *slot;
    struct flow_end *e;
    uint32_t bytes;

    *ret = (struct flow_sight){0};
    info->opened_ns = now_ns;
    info->response = false;
    if (info->transport != FRAME_TCP || info->ipv4_addresses_at == 0)
        return;
    f = flows_find(t, from, to, info, &slot);
    if ((info->tcp_flags & (FRAME_SYN | FRAME_ACK)) == FRAME_SYN)
        f = flows_open(slot, from, to, frame, info, now_ns);
    else if (f == NULL && info->payload_bytes > 0)
        f = flows_open(slot, from, to, frame, info, 0);
    if (f == NULL)
        return;
    ret->flow = f;
    ret->from_server = flows_is_end(&f->ends[1], from, info->source_port);
    e = &f->ends[ret->from_server];
    f->seen_ns = now_ns;
    info->opened_ns = f->opened_ns;
    if (info->tcp_flags & FRAME_RST) {
        ret->reset_taken = f->reset_by != 0 && !e->finished;
        e->finished = true;
        f->ends[!ret->from_server].finished |= f->reset_by == 0;
    } else if (f->reset_by != 0) {
        e->acknowledged = info->acknowledged;
        flows_reset_end(t, f, ret->from_server);
    } else if ((bytes = flows_advance(e, info)) > 0) {
        flows_see_data(f, bytes, info, ret);
    }
}

struct flow *
flows_next(struct flows *t, const struct link_set *links, unsigned *cursor)
{
    while (*cursor < FLOWS_COUNT_MAX) {
        struct flow *f = &t->table[(*cursor)++];
        unsigned a = f->ends[0].station, b = f->ends[1].station;

        if (flows_is_open(f) && f->ends[0].spoke && f->ends[1].spoke &&
            (link_set_has(links, a, b) || link_set_has(links, b, a)))
            return f;
    }
    return NULL;
}
