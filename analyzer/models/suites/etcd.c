/* SPDX-License-Identifier: Apache-2.0 */
/*
 * etcd's key-value API as its robustness tests model it: ranges, transactions,
 * leases and compaction, under one revision that begins at 1.
 *
 * A state is a struct etcd_state, its keys in the order of their text, and then
 * the leases in the order of their value numbers.
 *
 * A write without a response could take any revision, and the searches would
 * try all subsets of such writes.  So the calls' common list has the highest
 * revision in a response, and a bit for each revision that an acknowledged
 * write took.  Other writes get only the gaps.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"
#include "analyzer/models/suites/etcd.h"
#include "base/compare.h"

struct etcd_entry {
    struct etcd_kv kv;
    uint32_t lease;
};

struct etcd_state {
    uint32_t revision;
    uint32_t floor; /* the compacted revision + 1; 0: no compaction yet */
    uint32_t count;
    struct etcd_entry entries[];
};

/* ---- the state ---- */

static struct etcd_state *
etcd_state(const struct model_state *s)
{
    return (struct etcd_state *)s->words;
}

/* Returns the word at which an entry begins; behind the last, the leases do. */
static uint32_t
etcd_word(uint32_t entry)
{
    return ETCD_WORDS(struct etcd_state) +
           entry * ETCD_WORDS(struct etcd_entry);
}

static void
etcd_insert(struct model_state *s, uint32_t at, uint32_t count)
{
    model_state_resize(s, s->count + count);
    memmove(s->words + at + count, s->words + at,
            (s->count - count - at) * sizeof(*s->words));
    memset(s->words + at, 0, count * sizeof(*s->words));
}

static void
etcd_remove(struct model_state *s, uint32_t at, uint32_t count)
{
    s->count -= count;
    memmove(s->words + at, s->words + at + count,
            (s->count - at) * sizeof(*s->words));
}

static const char *
etcd_key_text(const struct calls *c, uint32_t key, char buf[static 24],
              size_t *len)
{
    const char *text = key == VALUE_NIL ? NULL : value_to_text(c, key, len);

    if (text == NULL) {
        text = key == VALUE_NIL ? "" : value_print(c, key, buf, 24);
        *len = strlen(text);
    }
    return text;
}

bool
etcd_key_is_less(const struct calls *c, uint32_t x, uint32_t y)
{
    char x_buf[24], y_buf[24];
    size_t x_len, y_len;
    const char *a = etcd_key_text(c, x, x_buf, &x_len);
    const char *b = etcd_key_text(c, y, y_buf, &y_len);
    int order = memcmp(a, b, x_len < y_len ? x_len : y_len);

    return order < 0 || (order == 0 && x_len < y_len);
}

/* Returns the first entry that is not below the key. */
static uint32_t
etcd_seek(const struct calls *c, const struct etcd_state *s, uint32_t key)
{
    return LOWER_BOUND(s->count, i,
                       etcd_key_is_less(c, s->entries[i].kv.key, key));
}

static bool
etcd_has(const struct etcd_state *s, uint32_t at, uint32_t key)
{
    return at < s->count && s->entries[at].kv.key == key;
}

static void
etcd_delete(struct model_state *s, uint32_t entry)
{
    etcd_state(s)->count--;
    etcd_remove(s, etcd_word(entry), ETCD_WORDS(struct etcd_entry));
}

/* Whether the lease exists; *ret is its word, or where it belongs. */
static bool
etcd_find_lease(const struct model_state *s, uint32_t lease, uint32_t *ret)
{
    uint32_t first = etcd_word(etcd_state(s)->count);

    *ret = first + model_search(s->words + first, s->count - first, lease);
    return *ret < s->count && s->words[*ret] == lease;
}

static void
etcd_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    model_state_resize(out, etcd_word(0));
    etcd_state(out)->revision = 1;
}

/* ---- steps ---- */

static bool
etcd_get_matches(const struct calls *c, const struct etcd_state *s,
                 const struct etcd_op *op, const struct etcd_result *r)
{
    const struct etcd_kv *kvs = (const struct etcd_kv *)(r + 1);
    uint32_t first = etcd_seek(c, s, op->key),
             end = first + etcd_has(s, first, op->key);
    uint32_t count;

    if (op->end != VALUE_NIL) {
        size_t len;
        const char *text = value_to_text(c, op->end, &len);

        /* A zero byte as the end means all further keys. */
        end = text != NULL && len == 1 && *text == '\0'
                  ? s->count
                  : etcd_seek(c, s, op->end);
    }
    count = end > first ? end - first : 0;
    if (r->count != count ||
        r->kv_count !=
            (op->limit > 0 && op->limit < count ? op->limit : count)) {
        return false;
    }
    for (uint32_t i = 0; i < r->kv_count; i++) {
        const struct etcd_kv *is = &s->entries[first + i].kv;

        if (kvs[i].key != is->key || kvs[i].revision != is->revision ||
            (kvs[i].value != is->value && !op->keys_only) ||
            (kvs[i].version != is->version && kvs[i].version != 0)) {
            return false;
        }
    }
    return true;
}

/* False: etcd refuses the put, because its lease does not exist. */
static bool
etcd_put(const struct calls *c, struct model_state *s, const struct etcd_op *op,
         uint32_t revision)
{
    uint32_t at = etcd_seek(c, etcd_state(s), op->key), word;
    struct etcd_entry *e;

    if (op->lease != 0 && !etcd_find_lease(s, op->lease, &word)) {
        return false;
    }
    if (!etcd_has(etcd_state(s), at, op->key)) {
        etcd_insert(s, etcd_word(at), ETCD_WORDS(*e));
        etcd_state(s)->count++;
    }
    e = &etcd_state(s)->entries[at];
    *e = (struct etcd_entry){{op->key, op->value, revision, e->kv.version + 1},
                             op->lease};
    etcd_state(s)->revision = revision;
    return true;
}

static bool
etcd_compares_fail(const struct calls *c, const struct etcd_state *s,
                   const struct etcd_txn *t)
{
    for (uint32_t i = 0; i < t->compare_count; i++) {
        const struct etcd_compare *x = &t->compares[i];
        uint32_t at = etcd_seek(c, s, x->key);
        struct etcd_kv kv = {0};

        if (etcd_has(s, at, x->key)) {
            kv = s->entries[at].kv;
        }
        if (x->version > 0 ? kv.version != x->version
                           : kv.revision != x->revision) {
            return true;
        }
    }
    return false;
}

static bool
etcd_step_txn(const struct calls *c, uint32_t call, struct model_state *s)
{
    struct etcd_txn t = etcd_txn_of(c, call);
    bool answered = c->result[call] != VALUE_ABSENT;
    uint32_t branch = etcd_compares_fail(c, etcd_state(s), &t);
    uint32_t next = etcd_state(s)->revision + 1;
    bool legal = !answered ||
                 (branch == c->b[call] && t.result_count == t.op_count[branch]);

    for (uint32_t i = 0; legal && i < t.op_count[branch]; i++) {
        const struct etcd_op *op = &t.ops[branch][i];
        const struct etcd_result *r =
            answered ? etcd_next_result(&t.results) : NULL;

        if (op->type == ETCD_GET) {
            legal = r == NULL || etcd_get_matches(c, etcd_state(s), op, r);
        } else if (op->type == ETCD_PUT) {
            legal = etcd_put(c, s, op, next);
        } else {
            uint32_t at = etcd_seek(c, etcd_state(s), op->key);
            bool found = etcd_has(etcd_state(s), at, op->key);

            if (found) {
                etcd_delete(s, at);
                etcd_state(s)->revision = next;
            }
            legal = r == NULL || r->deleted == found;
        }
    }
    return legal;
}

/* The state has no past revisions, so it cannot check what they held. */
static bool
etcd_step_range(const struct calls *c, uint32_t call, struct model_state *s)
{
    const struct etcd_state *state = etcd_state(s);
    uint32_t revision = c->a[call];

    if (revision == 0 || revision == state->revision) {
        return etcd_step_txn(c, call, s);
    }
    return revision < state->revision && revision + 1 >= state->floor;
}

static bool
etcd_step_lease(const struct calls *c, uint32_t call, struct model_state *s)
{
    uint32_t lease = c->a[call], next = etcd_state(s)->revision + 1, word;
    bool exists = etcd_find_lease(s, lease, &word);

    if (c->function[call] == ETCD_GRANT && !exists) {
        etcd_insert(s, word, 1);
        s->words[word] = lease;
    } else if (c->function[call] == ETCD_REVOKE && exists) {
        etcd_remove(s, word, 1);
        for (uint32_t i = etcd_state(s)->count; lease != 0 && i-- > 0;) {
            if (etcd_state(s)->entries[i].lease == lease) {
                etcd_delete(s, i);
                etcd_state(s)->revision = next;
            }
        }
    }
    return true;
}

static bool
etcd_step_compact(const struct calls *c, uint32_t call, struct etcd_state *s)
{
    uint32_t revision = c->a[call];
    enum etcd_refusal due = revision < s->floor      ? ETCD_COMPACTED
                            : revision > s->revision ? ETCD_FUTURE
                                                     : ETCD_ACCEPTED;

    if (due == ETCD_ACCEPTED) {
        s->floor = revision + 1;
    }
    return c->b[call] == due;
}

/* Whether a write without a response can have taken this revision. */
static bool
etcd_is_gap(const struct calls *c, uint32_t revision)
{
    const uint32_t *common = &c->lists[c->common + 1];

    return revision <= common[0] &&
           (common[1 + revision / 32] >> revision % 32 & 1) == 0;
}

static bool
etcd_step(const struct calls *c, uint32_t call, const struct model_state *in,
          struct model_state *out)
{
    uint32_t revision;
    bool legal;

    model_state_copy(out, in);
    if (c->result[call] != VALUE_ABSENT && c->result[call] != 0 &&
        c->result[call] - etcd_state(in)->revision > 1) {
        return false;
    }
    switch (c->function[call]) {
    case ETCD_RANGE:
        legal = etcd_step_range(c, call, out);
        break;
    case ETCD_TXN:
        legal = etcd_step_txn(c, call, out);
        break;
    case ETCD_COMPACT:
        return etcd_step_compact(c, call, etcd_state(out));
    default:
        legal = etcd_step_lease(c, call, out);
    }
    revision = etcd_state(out)->revision;
    if (c->result[call] != VALUE_ABSENT) {
        return legal && (c->result[call] == revision || c->result[call] == 0);
    }
    /* A lease that stays forbids nothing, so such a revocation need not happen.
     */
    if (revision == etcd_state(in)->revision) {
        return legal && c->function[call] != ETCD_REVOKE;
    }
    return legal && (c->common == 0 || etcd_is_gap(c, revision));
}

static bool
etcd_pure(const struct calls *c, uint32_t call)
{
    if (c->function[call] != ETCD_TXN) {
        return c->function[call] == ETCD_RANGE ||
               (c->function[call] == ETCD_COMPACT &&
                c->b[call] != ETCD_ACCEPTED);
    }
    struct etcd_txn t = etcd_txn_of(c, call);
    bool answered = c->result[call] != VALUE_ABSENT;

    for (uint32_t branch = 0; branch < 2; branch++) {
        bool known = answered && t.result_count == t.op_count[branch];

        for (uint32_t i = 0;
             (!answered || branch == c->b[call]) && i < t.op_count[branch];
             i++) {
            bool deleted = !known || etcd_next_result(&t.results)->deleted > 0;

            if (t.ops[branch][i].type == ETCD_PUT ||
                (t.ops[branch][i].type == ETCD_DELETE && deleted)) {
                return false;
            }
        }
    }
    return true;
}

/* Counts the indeterminate writes that may precede a call. */
static uint32_t
etcd_count_indeterminate(const struct calls *c, uint32_t call)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        count += c->function[i] == ETCD_TXN && c->result[i] == VALUE_ABSENT &&
                 c->invoke[i] < c->complete[call] && !etcd_pure(c, i);
    }
    return count;
}

static void
etcd_prepare(struct calls *c)
{
    uint32_t lowest = VALUE_ABSENT, highest = 0, first = 0;
    CLEANUP_FREE uint32_t *common = NULL;

    c->remark =
        "watches, and the contents of reads at past revisions, are not checked";
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t revision = c->result[i];

        /* A compaction shows that its revision was reached. */
        if (c->function[i] == ETCD_COMPACT) {
            revision = c->a[i];
        } else if (revision != 0 && revision < lowest) {
            lowest = revision;
            first = i;
        }
        if (revision != VALUE_ABSENT && revision > highest) {
            highest = revision;
        }
    }
    if (lowest != VALUE_ABSENT &&
        lowest > 2 + etcd_count_indeterminate(c, first)) {
        unjudged_doubt(&c->unjudged, DOUBT_HISTORY, c->line[0],
                       "the first revision is %u, but the model begins with an "
                       "empty store; give the directory of the whole report",
                       lowest);
    }
    /* Each call raises the revision by at most one. */
    highest = highest < c->count + 1 ? highest : c->count + 1;
    common = xcalloc(highest / 32 + 2, sizeof(*common));
    common[0] = highest;
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->function[i] == ETCD_TXN && c->result[i] <= highest &&
            !etcd_pure(c, i)) {
            common[1 + c->result[i] / 32] |= 1u << c->result[i] % 32;
        }
    }
    c->common = calls_list(c, common, highest / 32 + 2);
}

/* ---- text ---- */

static void
etcd_describe_kv(const struct calls *c, const struct etcd_kv *kv,
                 struct buf *out)
{
    model_words_value(c, kv->key, out);
    buf_puts(out, "=");
    model_words_value(c, kv->value, out);
    buf_printf(out, "@%u", kv->revision);
}

static void
etcd_describe_op(const struct calls *c, const struct etcd_op *op,
                 const struct etcd_result *r, struct buf *out)
{
    static const char *const names[] = {"get ", "put ", "delete "};

    buf_puts(out, names[op->type]);
    model_words_value(c, op->key, out);
    if (op->type == ETCD_PUT ||
        (op->type == ETCD_GET && op->end != VALUE_NIL)) {
        buf_puts(out, op->type == ETCD_PUT ? " " : "..");
        model_words_value(c, op->type == ETCD_PUT ? op->value : op->end, out);
    }
    if (r == NULL || op->type == ETCD_PUT) {
        return;
    }
    buf_printf(out, " -> %u", op->type == ETCD_GET ? r->count : r->deleted);
    for (uint32_t i = 0; i < r->kv_count; i++) {
        buf_puts(out, i == 0 ? ": " : " ");
        etcd_describe_kv(c, (const struct etcd_kv *)(r + 1) + i, out);
    }
}

static void
etcd_describe_txn(const struct calls *c, uint32_t call, struct buf *out)
{
    struct etcd_txn t = etcd_txn_of(c, call);
    uint32_t branch = c->b[call];

    for (uint32_t i = 0; i < t.compare_count; i++) {
        const struct etcd_compare *x = &t.compares[i];

        buf_printf(out, "%s %s(", i == 0 ? "if" : "and",
                   x->version > 0 ? "version" : "mod");
        model_words_value(c, x->key, out);
        buf_printf(out, ")=%u ", x->version > 0 ? x->version : x->revision);
    }
    if (t.compare_count > 0) {
        buf_puts(out, branch == 0 ? "then " : "failed, else ");
    }
    for (uint32_t i = 0; i < t.op_count[branch]; i++) {
        buf_puts(out, i == 0 ? "" : ", ");
        etcd_describe_op(
            c, &t.ops[branch][i],
            i < t.result_count ? etcd_next_result(&t.results) : NULL, out);
    }
    if (t.op_count[branch] == 0) {
        buf_puts(out, "nothing");
    }
    if (c->function[call] == ETCD_RANGE && c->a[call] != 0) {
        buf_printf(out, " as of %u", c->a[call]);
    }
}

static void
etcd_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    static const char *const refusals[] = {": ok", ": compacted",
                                           ": future revision"};

    if (c->function[call] <= ETCD_TXN) {
        etcd_describe_txn(c, call, out);
    } else {
        buf_printf(out, "%s ", c->model->functions[c->function[call]]);
        model_words_value(c, c->a[call], out);
    }
    if (c->result[call] == VALUE_ABSENT) {
        buf_puts(out, " (unknown)");
    } else if (c->function[call] == ETCD_COMPACT) {
        buf_puts(out, refusals[c->b[call]]);
    } else {
        buf_printf(out, " (revision %u)", c->result[call]);
    }
}

static void
etcd_describe_state(const struct calls *c, const struct model_state *s,
                    struct buf *out)
{
    const struct etcd_state *state = etcd_state(s);

    buf_printf(out, "revision %u holds%s", state->revision,
               state->count == 0 ? " no key" : "");
    for (uint32_t i = 0; i < state->count; i++) {
        buf_puts(out, " ");
        etcd_describe_kv(c, &state->entries[i].kv, out);
    }
}

static const char *const etcd_functions[] = {[ETCD_RANGE] = "range",
                                             [ETCD_TXN] = "txn",
                                             [ETCD_GRANT] = "leaseGrant",
                                             [ETCD_REVOKE] = "leaseRevoke",
                                             [ETCD_COMPACT] = "compact",
                                             [ETCD_DEFRAGMENT] = "defragment",
                                             NULL};

static const struct engine_ops *const etcd_exact[] = {&engine_etcd, NULL};

const struct model_ops model_etcd = {
    .name = "etcd",
    .description =
        "etcd's keys, revisions and leases, from its robustness tests",
    .functions = etcd_functions,
    .decode = etcd_report_decode,
    .prepare = etcd_prepare,
    .init = etcd_init,
    .step = etcd_step,
    .pure = etcd_pure,
    .describe = etcd_describe,
    .describe_state = etcd_describe_state,
    .exact = etcd_exact,
};
