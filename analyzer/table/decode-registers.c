/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The vocabulary of registers, of the locks that guard them, and of all that
 * only a model judges (docs/dev/FORMATS.md, "History conventions"). Keys
 * and values become entries of a span, by which contents are compared; what
 * they mean is the model's business, which knows the same names of functions.
 *
 * A read, and a compare-and-set that found another value, wrote nothing: their
 * position is that of the state which they saw.
 *
 * Failure modes: an unknown function cuts the table, except in a user's own
 * workload, where it is a write or a read.
 */
#include "config.h"

#include <string.h>

#include "analyzer/table/table.h"
#include "base/cleanup.h"

static const struct register_function {
    const char *name;
    enum function function;
} register_functions[] = {
    {"read", FUNCTION_READ},
    {"write", FUNCTION_WRITE},
    {"cas", FUNCTION_CAS},
    {"get", FUNCTION_READ},
    {"put", FUNCTION_WRITE},
    {"set", FUNCTION_WRITE},
    {"delete", FUNCTION_WRITE},
    {"compare-and-set", FUNCTION_CAS},
    {"compare-and-swap", FUNCTION_CAS},
    {"acquire", FUNCTION_ACQUIRE},
    {"renew", FUNCTION_RENEW},
    {"release", FUNCTION_RELEASE},
    {"txn", FUNCTION_TXN},
    {"watch", FUNCTION_WATCH},
    {"add", FUNCTION_ADD},
    {"append", FUNCTION_APPEND},
    {"transfer", FUNCTION_TRANSFER},
    {"enqueue", FUNCTION_ENQUEUE},
    {"dequeue", FUNCTION_DEQUEUE},
    {"drain", FUNCTION_DRAIN},
    {"generate", FUNCTION_GENERATE},
    {"allocate", FUNCTION_ALLOCATE},
    {"free", FUNCTION_FREE},
    {"send", FUNCTION_SEND},
    {"poll", FUNCTION_POLL},
    {"inc", FUNCTION_INC},
    {"reserve", FUNCTION_RESERVE},
    {"confirm", FUNCTION_CONFIRM},
    {"usage", FUNCTION_USAGE},
};
/* The last ones may mean something else in a user's workload. */
#define REGISTER_STOCK_ONLY 6

static void
register_push(struct table *t, uint64_t hi, uint64_t lo)
{
    table_list_push(t, table_intern(t, (struct id128){hi, lo}));
}

/* Numbers and ids stand for themselves; of anything else the length and the
 * text are kept, 16 bytes at a time. */
static void
register_push_value(struct table *t, const struct value *v)
{
    CLEANUP_FREE char *text = NULL;
    struct id128 id;
    json_t *json;
    size_t len;

    if (v != NULL && value_id(v, &id)) {
        register_push(t, id.hi, id.lo);
        return;
    }
    json = v == NULL ? NULL : value_to_json(v);
    text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(json);
    len = text == NULL ? 0 : strlen(text);
    register_push(t, UINT64_MAX, len);
    for (size_t at = 0; at < len; at += sizeof(id)) {
        id = (struct id128){0, 0};
        memcpy(&id, text + at, len - at < sizeof(id) ? len - at : sizeof(id));
        register_push(t, id.hi, id.lo);
    }
}

static enum claim
register_claim(const struct event *e)
{
    const char *claim;

    return fields_string(&e->fields, "claim", &claim) &&
                   strcmp(claim, "linearizable") != 0
               ? CLAIM_ANY
               : CLAIM_LINEARIZABLE;
}

/* The 'holder' of an acquisition, or of a write with a token, is its lock.
 * The 'lease' of an owner's request is the pair of lock and owner, and its
 * 'amount' the TTL in ms. */
static void
register_decode_lock(struct table *t, const struct event *e,
                     struct invocation *ret)
{
    int64_t lock, owner;

    if (fields_int(&e->fields, "lock", &lock) &&
        fields_int(&e->fields, "owner", &owner)) {
        ret->lease =
            table_intern(t, (struct id128){(uint64_t)lock, (uint64_t)owner});
        fields_int(&e->fields, "ttl_ms", &ret->amount);
    }
    if ((ret->function == FUNCTION_ACQUIRE ||
         ((ret->function == FUNCTION_CAS || ret->function == FUNCTION_WRITE) &&
          fields_get(&e->fields, "token") != NULL)) &&
        fields_int(&e->fields, "lock", &lock))
        ret->holder = table_intern(t, (struct id128){0, (uint64_t)lock});
}

int
decode_register_invocation(struct table *t, const struct event *e,
                           struct invocation *ret)
{
    static const char *const keys[] = {"key", "expected", "value"};
    size_t count = ARRAY_LEN(register_functions) -
                   (t->promises.own ? REGISTER_STOCK_ONLY : 0);
    size_t i = 0;

    while (i < count && strcmp(register_functions[i].name, e->function) != 0)
        i++;
    if (i == count && !t->promises.own) {
        table_cut(t, "event %u: unknown function '%.40s'", (uint32_t)e->index,
                  e->function);
        return -1;
    }
    if (i == count || (t->promises.own && t->promises.no_model))
        ret->function = fields_flag(&e->fields, "mutation") ? FUNCTION_WRITE
                                                            : FUNCTION_READ;
    else
        ret->function = register_functions[i].function;
    ret->claim = register_claim(e);
    if (function_is_read(ret->function))
        ret->amount = (int64_t)INDEX_NONE; /* no fence */
    fields_int(&e->fields, "client", &ret->client);
    ret->resources.first = t->list_count;
    for (i = 0; i < ARRAY_LEN(keys); i++)
        register_push_value(t, fields_get(&e->fields, keys[i]));
    ret->resources.count = t->list_count - ret->resources.first;
    if ((t->promises.registers || t->promises.run) && !t->promises.own)
        register_decode_lock(t, e, ret);
    return t->promises.allocations ? decode_allocation_invocation(t, e, ret)
                                   : 0;
}

void
decode_register_answer(struct table *t, const struct event *e, enum function f,
                       struct answer *ret)
{
    const char *code;
    int64_t applied;

    ret->slot = ret->epoch = ret->deadline = ret->version = NUMBER_NONE;
    ret->found = function_is_read(f);
    if (function_takes(f)) {
        const struct value *value = fields_get(&e->fields, "value");

        ret->found = value != NULL && value->type != VALUE_NULL;
    }
    if (fields_string(&e->fields, "code", &code))
        ret->code = (uint8_t)code_find(code);
    ret->client_compared =
        ret->code == CODE_VALUE_MISMATCH &&
        strcmp(fields_text(&e->fields, "compared"), "client") == 0;
    if (!function_is_read(f) && ret->code != CODE_VALUE_MISMATCH &&
        !(t->promises.reservations && ret->code != CODE_OK))
        return;
    ret->applied = ret->index;
    ret->index = NUMBER_NONE;
    if (fields_int(&e->fields, "applied", &applied) && applied >= 0)
        ret->applied = table_narrow(t, applied);
}
