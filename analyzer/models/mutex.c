/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lock.  A state is its holder: nothing, an owner, or somebody unnamed.  Who
 * the owner is: what the value names, else, in the strict meaning, the process;
 * Knossos' mutex has no owner, and so has ours in its meaning.
 */
#include "config.h"

#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/token.h"
#include "analyzer/models/registry.h"

#define MUTEX_SOMEBODY VALUE_ABSENT

/* The first of these names that the map has. */
static const struct tree *
lock_field(const struct tree *map, const char *const *names)
{
    for (uint32_t i = 0; map != NULL && names[i] != NULL; i++) {
        const struct tree *t = tree_get(map, names[i]);
        if (!tree_is_nil(t)) {
            return t;
        }
    }
    return NULL;
}

void
lock_decode_words(struct calls *c, const struct record *invoke,
                  const struct record *end, bool acquires, struct call *ret)
{
    static const char *const locks[] = {
        "lock",    "name",    "key",       "resource",  "path", "mutex",
        "lock-id", "lock_id", "lock-name", "lock_name", NULL};
    static const char *const owners[] = {"owner", "holder", "client", NULL};
    static const char *const tokens[] = {"token", "fence", "epoch", NULL};
    const struct tree *value = invoke->value;
    const struct tree *lock = lock_field(value, locks);
    const struct tree *owner = lock_field(value, owners);
    const struct tree *token = lock_field(value, tokens);

    model_record_key(c, invoke, ret);
    if (lock != NULL && ret->key != value_number(c, lock)) {
        ret->key = value_number(c, lock);
        ret->used &= (uint8_t)~USED_KEY;
    }
    /* A name or a token (lock-names.c); an answer may be a handle, too. */
    if (value->kind != TREE_MAP) {
        ret->used |= USED_VALUE;
    }
    if (model_ended(end) == ENDED_OK && !tree_denies(end->value)) {
        ret->used |= USED_ANSWER;
    }
    if (owner != NULL) {
        ret->a = value_number(c, owner);
    } else if (c->strict) {
        ret->a = value_of_int(c, invoke->process);
    }
    if (acquires && model_ended(end) == ENDED_OK) {
        token = token_is_bare(end->value) ? end->value
                                          : lock_field(end->value, tokens);
        if (token != NULL) {
            ret->result = value_number(c, token);
        }
    } else if (!acquires && token_is_bare(value)) {
        ret->b = value_number(c, value);
    } else if (!acquires && token != NULL) {
        ret->b = value_number(c, token);
    }
}

enum decoded
lock_decode(struct calls *c, const struct record *invoke,
            const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"lock", LOCK_ACQUIRE},
        {"try-lock", LOCK_ACQUIRE},
        {"try-acquire", LOCK_ACQUIRE},
        {"unlock", LOCK_RELEASE},
        {NULL, 0},
    };

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    lock_decode_words(c, invoke, end, ret->function == LOCK_ACQUIRE, ret);
    return model_plain_end(end);
}

static enum decoded
mutex_decode(struct calls *c, const struct record *invoke,
             const struct record *end, struct call *ret, struct error *err)
{
    enum decoded decoded = lock_decode(c, invoke, end, ret, err);

    if (ret->result != VALUE_ABSENT && end->value->kind == TREE_MAP &&
        !c->from_empty) {
        c->remark = c->model == &model_mutex
                        ? "the fencing tokens were not checked; --model "
                          "fenced-lock checks them"
                        : "the fencing tokens were not checked; --model "
                          "reentrant-fenced-lock checks them";
    }
    ret->b = lock_name(c, invoke, ret);
    ret->result = VALUE_ABSENT;
    return decoded;
}

void
lock_prepare(struct calls *c)
{
    lock_names_settle(c, false);
}

static void
mutex_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)c;
    (void)key;
    model_state_resize(out, 1);
    out->words[0] = VALUE_NIL;
}

static bool
mutex_step(const struct calls *c, uint32_t call, const struct model_state *in,
           struct model_state *out)
{
    uint32_t holder = in->words[0], owner = c->a[call];

    model_state_resize(out, 1);
    if (c->function[call] == LOCK_ACQUIRE) {
        out->words[0] = owner;
        return holder == VALUE_NIL;
    }
    out->words[0] = VALUE_NIL;
    return holder != VALUE_NIL &&
           (holder == owner || holder == MUTEX_SOMEBODY ||
            owner == VALUE_ABSENT);
}

void
lock_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    buf_puts(out, c->model->functions[c->function[call]]);
    model_words_key(c, call, out);
    if (c->a[call] != VALUE_ABSENT) {
        buf_puts(out, " by ");
        model_words_value(c, c->a[call], out);
    }
    if (c->b[call] != VALUE_ABSENT) {
        buf_puts(out, " with token ");
        model_words_value(c, c->b[call], out);
    }
    if (c->complete[call] != CALL_OPEN && c->result[call] != VALUE_ABSENT) {
        buf_puts(out, ": token ");
        model_words_value(c, c->result[call], out);
    } else {
        model_words_result(c, call, out);
    }
}

static void
mutex_describe_state(const struct calls *c, const struct model_state *s,
                     struct buf *out)
{
    if (s->words[0] == VALUE_NIL) {
        buf_puts(out, "the lock is free");
    } else if (s->words[0] == MUTEX_SOMEBODY) {
        buf_puts(out, "the lock is held");
    } else {
        buf_puts(out, "the lock is held by ");
        model_words_value(c, s->words[0], out);
    }
}

static const char *const mutex_functions[] = {
    [LOCK_ACQUIRE] = "acquire", [LOCK_RELEASE] = "release", NULL};
static const char *const mutex_aliases[] = {"lock", NULL};

static const struct engine_ops *const mutex_exact[] = {&engine_lock, NULL};

/* ---- one that its owner may take again ---- */

/* A state is the holder, and how often it has the lock. */
static void
reentrant_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)c;
    (void)key;
    model_state_resize(out, 2);
    out->words[0] = VALUE_NIL;
    out->words[1] = 0;
}

static bool
reentrant_step(const struct calls *c, uint32_t call,
               const struct model_state *in, struct model_state *out)
{
    bool acquires = c->function[call] == LOCK_ACQUIRE;
    uint32_t times = in->words[1];

    model_state_resize(out, 2);
    out->words[1] = acquires ? times + 1 : times - 1;
    out->words[0] = out->words[1] == 0 ? VALUE_NIL : c->a[call];
    return times == 0 ? acquires : in->words[0] == c->a[call];
}

/* Where nobody says who the owner is, it is the process. */
static enum decoded
reentrant_decode(struct calls *c, const struct record *invoke,
                 const struct record *end, struct call *ret, struct error *err)
{
    enum decoded decoded = mutex_decode(c, invoke, end, ret, err);

    if (ret->a == VALUE_ABSENT) {
        ret->a = value_of_int(c, invoke->process);
    }
    return decoded;
}

static const char *const reentrant_aliases[] = {"reentrant-lock", NULL};

const struct model_ops model_reentrant_mutex = {
    .name = "reentrant-mutex",
    .description = "a lock that its owner may acquire again",
    .aliases = reentrant_aliases,
    .functions = mutex_functions,
    .pairs = true,
    .fields = LOCK_FIELDS,
    .decode = reentrant_decode,
    .prepare = lock_prepare,
    .init = reentrant_init,
    .step = reentrant_step,
    .describe = lock_describe,
    .describe_state = mutex_describe_state,
};

/* ---- many locks, of which the system chooses one ---- */

/* One whose name nobody was told can contradict nothing. */
static enum decoded
slots_decode(struct calls *c, const struct record *invoke,
             const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"alloc", LOCK_ACQUIRE},
        {NULL, 0},
    };
    const struct tree *slot = invoke->value;

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    ret->used = USED_KEY | USED_VALUE;
    if (ret->function == LOCK_ACQUIRE) {
        slot = model_ended(end) == ENDED_OK ? end->value : NULL;
        /* [pool nil] is answered [pool slot]. */
        if (!tree_is_pair(invoke->value) || !tree_is_pair(slot)) {
            ret->used = USED_KEY;
        }
        if (slot != NULL && !tree_denies(slot)) {
            ret->used |= USED_ANSWER;
        }
    }
    if (tree_is_nil(slot)) {
        return DECODED_DROP;
    }
    ret->key = value_number(c, slot);
    if (invoke->key != NULL) { /* each key has slots of its own */
        const struct tree both[] = {*invoke->key, *slot};

        ret->key = value_number(
            c, &(struct tree){.kind = TREE_LIST, .count = 2, .items = both});
    }
    return model_plain_end(end);
}

static void
slots_describe_state(const struct calls *c, const struct model_state *s,
                     struct buf *out)
{
    (void)c;
    buf_puts(out, s->words[0] == VALUE_NIL ? "the slot is free"
                                           : "the slot is taken");
}

static const char *const slots_functions[] = {
    [LOCK_ACQUIRE] = "allocate", [LOCK_RELEASE] = "free", NULL};

const struct model_ops model_slots = {
    .name = "slots",
    .description = "slots that the system chooses; one client has each",
    .functions = slots_functions,
    .issues = true,
    .decode = slots_decode,
    .init = mutex_init,
    .step = mutex_step,
    .describe = lock_describe,
    .describe_state = slots_describe_state,
    .exact = mutex_exact,
};

const struct model_ops model_mutex = {
    .name = "mutex",
    .description = "a lock that one owner holds at a time",
    .aliases = mutex_aliases,
    .functions = mutex_functions,
    .pairs = true,
    .fields = LOCK_FIELDS,
    .decode = mutex_decode,
    .prepare = lock_prepare,
    .init = mutex_init,
    .step = mutex_step,
    .describe = lock_describe,
    .describe_state = mutex_describe_state,
    .exact = mutex_exact,
};
