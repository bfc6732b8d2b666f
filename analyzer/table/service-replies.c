/* SPDX-License-Identifier: Apache-2.0 */
/* Gives each attempt its function, its node, and the meaning of its reply. */
#include "config.h"

#include <fnmatch.h>

#include "analyzer/formats/names.h"
#include "analyzer/table/errors.h"
#include "analyzer/table/service.h"
#include "base/grpc-status.h"
#include "base/program/locks.h"
#include "base/text/phrases.h"

/* A correct system has no reason to refuse these. */
#define REPLIES_PLAIN                                                          \
    "read get write put set delete add append generate inc send submit state"
#define REPLIES_CONTENDED "acquire renew allocate dequeue drain poll watch"

struct replies {
    struct service_timeline *s;
    uint8_t *function_slots, *node_slots; /* by name: 1 + the slot, or 0 */
    unsigned function_count, node_count;
    /* By error, and by the three flags of replies_classify(): 1 + the reply. */
    uint8_t (*known)[8];
};

static enum service_reply
replies_interpret(const struct table *t, uint32_t attempt, bool refusable,
                  bool writes)
{
    static const char *const limits[] = {"http 429", "throttl", "rate limit",
                                         "too many requests", NULL};
    static const char *const redirects[] = {
        "http 3",      "http 421",   "not leader", "not the leader",
        "not primary", "not master", "redirect",   "moved ",
        "read only",   "readonly",   "standby",    NULL};
    const char *error = t->names[t->attempts.error[attempt]];
    bool refusal = errors_is_refusal(t, attempt);
    bool http = fnmatch("http_*", grpc_error_as_http(error), 0) == 0;
    bool declared = http && t->attempts.outcome[attempt] == OUTCOME_FAIL;

    if (remembers_expects_error(error) ||
        names_have(LOCK_ANSWERED_LATE " unsupported", error))
        return REPLY_VOID;
    if (strcmp(error, "client_silent") == 0)
        return REPLY_TIMED_OUT;
    if (fnmatch("client_*", error, 0) == 0 || text_names_space(error))
        return REPLY_LIMITED;
    if (text_has_phrase(error, limits) ||
        text_has_phrase(grpc_error_as_http(error), limits))
        return REPLY_THROTTLED;
    if (text_has_phrase(error, redirects))
        return REPLY_REDIRECTED;
    if (refusal && (refusable || (writes && declared)) &&
        (http || !text_names_outage(error)))
        return REPLY_DECLINED;
    if (refusal && text_names_contention(error))
        return REPLY_VOID;
    return text_names_timing(error) ? REPLY_TIMED_OUT : REPLY_FAILED;
}

static uint8_t
replies_classify(struct replies *r, uint32_t attempt, bool refusable,
                 bool writes)
{
    const struct table *t = r->s->table;
    const struct attempts *a = &t->attempts;
    uint8_t *known;

    if (a->outcome[attempt] == OUTCOME_OK)
        return REPLY_SERVED;
    if (a->complete[attempt] == TABLE_NONE)
        return REPLY_TIMED_OUT;
    known =
        &r->known[a->error[attempt]][4 * (a->outcome[attempt] == OUTCOME_FAIL) +
                                     2 * refusable + writes];
    if (*known == 0)
        *known = 1 + replies_interpret(t, attempt, refusable, writes);
    return *known - 1;
}

static uint8_t
replies_add_function(struct replies *r, const char *name)
{
    bool own = json_object_get(r->s->table->meta, "own") != NULL;

    if (r->function_count + 1 == SERVICE_SLOTS)
        return 0;
    r->s->functions[++r->function_count] = (struct service_function){
        .name = name,
        .refusable = own || !names_have(REPLIES_PLAIN, name),
        .contended = names_have(REPLIES_CONTENDED, name)};
    return (uint8_t)r->function_count;
}

static uint8_t
replies_add_node(struct replies *r, uint16_t node)
{
    if (node == 0 || r->node_count + 1 == SERVICE_SLOTS)
        return 0;
    r->s->nodes[++r->node_count] = node;
    return (uint8_t)r->node_count;
}

/* 'number' tells the functions apart. */
static inline void
replies_add(struct replies *r, uint32_t attempt, uint16_t number,
            const char *name, bool writes)
{
    struct service_request *request = &r->s->requests[attempt];
    uint16_t node = r->s->table->attempts.node[attempt];

    if (r->function_slots[number] == 0)
        r->function_slots[number] = 1 + replies_add_function(r, name);
    if (r->node_slots[node] == 0)
        r->node_slots[node] = 1 + replies_add_node(r, node);
    request->function = r->function_slots[number] - 1;
    request->node = r->node_slots[node] - 1;
    request->writes = writes;
    request->reply = replies_classify(
        r, attempt, r->s->functions[request->function].refusable, writes);
}

void
service_find_replies(struct service_timeline *s)
{
    const struct table *t = s->table;
    const struct operations *o = &t->operations;
    size_t names = MAX(t->name_count, FUNCTION_COUNT);
    CLEANUP_FREE uint8_t *slots = xcalloc(2, names);
    CLEANUP_FREE uint8_t(*known)[8] = xcalloc(names, sizeof(*known));
    struct replies r = {.s = s,
                        .function_slots = slots,
                        .node_slots = slots + names,
                        .known = known};

    s->requests = xcalloc(t->attempts.count + 1ul, sizeof(*s->requests));
    s->functions[0] = (struct service_function){.name = "", .refusable = true};
    for (uint32_t at = 0; t->outline && at < t->attempts.count; at++) {
        const struct outline *one = &t->attempts.outline[at];

        replies_add(&r, at, one->function, t->names[one->function],
                    one->mutation);
    }
    for (uint32_t op = 0; op < o->count; op++)
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            replies_add(&r, at, t->promises.own ? o->name[op] : o->function[op],
                        operation_name(t, op), o->mutation[op]);
}

/* Other shards take writes without a failover, and a follower may decline one.
 */
void
service_keep_shard(struct service_timeline *s, const char *shard)
{
    const struct table *t = s->table;

    for (uint32_t at = 0; at < t->attempts.count; at++) {
        uint16_t own = t->attempts.outline[at].shard;

        if (s->requests[at].reply == REPLY_DECLINED ||
            (shard[0] != '\0' && own != 0 && strcmp(t->names[own], shard) != 0))
            s->requests[at].reply = REPLY_VOID;
    }
}
