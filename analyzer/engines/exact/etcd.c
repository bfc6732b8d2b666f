/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the violations in a report of etcd that revisions prove, whatever the
 * requests without a response did:
 *
 *   - a revision falls in real time, or two writes have the same;
 *   - a response shows a key with a revision above its own;
 *   - a response shows a key that disagrees with the last write or read of it,
 *     and no revision in between can have changed it;
 *   - a response shows a key whose lease has been revoked.
 *
 * It never says VALID: the general searches do.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/engines/exact.h"
#include "analyzer/models/suites/etcd.h"
#include "base/compare.h"
#include "base/map.h"

#define NONE UINT32_MAX

struct response {
    uint32_t revision, call;
    bool reads; /* it changed no key, so it follows the write of its revision */
};

/* What a call showed of a key at a revision. */
struct fact {
    uint32_t call, at;
    uint32_t key, modified; /* 0: the key is absent */
    uint32_t value;         /* ABSENT: it was not shown */
    uint32_t lease;         /* 0: none, or the put had no response */
};

struct screen {
    const struct calls *c;
    struct decision *d;
    struct response *responses; /* by revision */
    uint32_t count;
    struct map writers; /* the acknowledged transaction of each revision */
    struct map keys;    /* to places in 'facts' */
    struct map revoked; /* the last acknowledged revocation of each lease */
    struct fact *facts;
    uint32_t unexplained; /* the last revision without such a transaction */
};

COMPARATOR(response_compare, struct response,
           ASC(revision) || ASC(reads) || ASC(call));

/* The core is these two calls, and the writers of the revisions 'first' to
 * 'last'.  Returns false. */
static bool
screen_fail(struct screen *s, uint32_t earlier, uint32_t later, uint32_t first,
            uint32_t last, const char *what)
{
    CLEANUP(model_words_release) struct model_words core = {0};

    model_words_add(&core, earlier);
    model_words_add(&core, later);
    for (uint32_t revision = first; revision <= last; revision++) {
        model_words_add(&core, map_get(&s->writers, map_key(revision)));
    }
    exact_invalid(s->d, core.words, core.count, "%s, in %s %u", what,
                  calls_unit(s->c), s->c->end_line[later]);
    s->d->core_firm = xcalloc(core.count, sizeof(*s->d->core_firm));
    memset(s->d->core_firm, true, core.count);
    return false;
}

/* Going down the revisions, no call may begin after one above it has ended. */
static bool
screen_real_time(struct screen *s)
{
    const struct calls *c = s->c;
    uint32_t first = NONE, above = s->count; /* the call that ended first */

    for (uint32_t i = s->count; i-- > 0;) {
        const struct response *r = &s->responses[i];

        while (above > i + 1 &&
               (!r->reads || s->responses[above - 1].revision > r->revision)) {
            uint32_t call = s->responses[--above].call;

            first = first == NONE || c->complete[call] < c->complete[first]
                        ? call
                        : first;
        }
        if (first != NONE && c->complete[first] < c->invoke[r->call]) {
            return screen_fail(s, first, r->call, 1, 0,
                               r->reads ? "the revision went back"
                                        : "a write did not raise the revision");
        }
    }
    return true;
}

static void
screen_note(struct screen *s, const struct fact *f)
{
    uint32_t count = s->keys.count,
             place = map_intern(&s->keys, map_key(f->key));

    if (place == count && (place & (place + 1)) == 0) {
        s->facts = xrealloc(s->facts, (2 * (size_t)place + 1) * sizeof(*f));
    }
    s->facts[place] = *f;
}

/* Compares a fact with the last one of its key, and replaces that. */
static bool
screen_observe(struct screen *s, struct fact now)
{
    static const char wrong[] = "a key disagrees with an earlier write or read";
    uint32_t place = map_get(&s->keys, map_key(now.key));
    const struct fact *was = place == MAP_NONE ? NULL : &s->facts[place];

    if (now.modified > now.at) {
        return screen_fail(s, now.call, now.call, 1, 0,
                           "a key is newer than the store's revision");
    }
    if (was != NULL && now.modified == was->modified) {
        uint32_t revocation = map_get(&s->revoked, map_key(was->lease));

        if (was->lease != 0 && revocation != MAP_NONE &&
            s->c->result[revocation] > now.modified) {
            return screen_fail(s, revocation, now.call, now.modified,
                               now.modified, "a key outlived its lease");
        }
        now.lease = was->lease;
        if (now.value == VALUE_ABSENT) {
            return true;
        }
        if (was->value != VALUE_ABSENT && was->value != now.value) {
            return screen_fail(s, was->call, now.call, 1, 0, wrong);
        }
    } else if (was != NULL && now.modified == 0) {
        if (s->unexplained <= was->at) {
            return screen_fail(s, was->call, now.call, was->at + 1, now.at,
                               "a key was lost");
        }
    } else if (was != NULL && now.modified <= was->at) {
        return screen_fail(s, was->call, now.call, 1, 0, wrong);
    } else if (map_get(&s->writers, map_key(now.modified)) != MAP_NONE) {
        return screen_fail(s, now.call, now.call, now.modified, now.modified,
                           "a key has the revision of another write");
    }
    screen_note(s, &now);
    return true;
}

static bool
screen_get(struct screen *s, const struct response *r, const struct etcd_op *op,
           const struct etcd_result *result)
{
    const struct etcd_kv *kvs = (const struct etcd_kv *)(result + 1);
    struct fact f = {r->call, r->revision, op->key, 0, VALUE_ABSENT, 0};
    bool good = true;

    if (op->end == VALUE_NIL && result->kv_count == 0) {
        return screen_observe(s, f);
    }
    /* Keys in the range that a complete response leaves out are absent. */
    for (uint32_t i = 0; good && op->end != VALUE_NIL &&
                         result->count == result->kv_count && i < s->keys.count;
         i++) {
        uint32_t k = 0;

        f.key = s->facts[i].key;
        while (k < result->kv_count && kvs[k].key != f.key) {
            k++;
        }
        if (k == result->kv_count && !etcd_key_is_less(s->c, f.key, op->key) &&
            etcd_key_is_less(s->c, f.key, op->end)) {
            good = screen_observe(s, f);
        }
    }
    for (uint32_t k = 0; good && k < result->kv_count; k++) {
        good = screen_observe(
            s, (struct fact){r->call, r->revision, kvs[k].key, kvs[k].revision,
                             op->keys_only ? VALUE_ABSENT : kvs[k].value, 0});
    }
    return good;
}

static bool
screen_txn(struct screen *s, const struct response *r)
{
    struct etcd_txn t = etcd_txn_of(s->c, r->call);
    uint32_t branch = s->c->b[r->call];
    bool good = true;

    for (uint32_t i = 0; good && branch == 0 && i < t.compare_count; i++) {
        good = t.compares[i].version > 0 ||
               screen_observe(s, (struct fact){r->call, r->revision - !r->reads,
                                               t.compares[i].key,
                                               t.compares[i].revision,
                                               VALUE_ABSENT, 0});
    }
    if (!r->reads) {
        *map_put(&s->writers, map_key(r->revision)) = r->call;
    }
    for (uint32_t i = 0; good && i < t.op_count[branch]; i++) {
        const struct etcd_op *op = &t.ops[branch][i];
        struct fact f = {r->call, r->revision, op->key, 0, VALUE_ABSENT, 0};
        const struct etcd_result *result =
            i < t.result_count ? etcd_next_result(&t.results) : NULL;

        if (op->type == ETCD_PUT) {
            f.modified = r->revision;
            f.value = op->value;
            f.lease = op->lease;
        }
        if (op->type == ETCD_DELETE && r->reads) { /* it found no key */
            good = screen_observe(s, f);
        } else if (op->type != ETCD_GET) {
            screen_note(s, &f);
        } else if (r->reads && result != NULL) {
            good = screen_get(s, r, op, result);
        }
    }
    return good;
}

static bool
screen_contents(struct screen *s, struct budget *b)
{
    const struct calls *c = s->c;
    uint32_t revision = 1;

    for (const struct response *r = s->responses;
         r < s->responses + s->count && !budget_expired(b); r++) {
        uint32_t writer = map_get(&s->writers, map_key(r->revision));

        if (!r->reads && writer != MAP_NONE) {
            return screen_fail(s, writer, r->call, 1, 0,
                               "two writes have one revision");
        }
        if (r->revision - !r->reads > revision) {
            s->unexplained = r->revision - !r->reads;
        }
        revision = r->revision;
        if (c->function[r->call] == ETCD_REVOKE) {
            *map_put(&s->revoked, map_key(c->a[r->call])) = r->call;
        }
        if ((c->function[r->call] == ETCD_TXN ||
             (c->function[r->call] == ETCD_RANGE &&
              (c->a[r->call] == 0 || c->a[r->call] == revision))) &&
            !screen_txn(s, r)) {
            return false;
        }
    }
    return true;
}

static void
screen_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    const struct calls *c = p->calls;
    struct screen s = {.c = c, .d = ret};

    s.responses = xcalloc((size_t)p->count + 1, sizeof(*s.responses));
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);

        if (c->result[call] != VALUE_ABSENT && c->result[call] != 0) {
            s.responses[s.count++] = (struct response){
                c->result[call], call,
                c->function[call] != ETCD_TXN || c->model->pure(c, call)};
        }
    }
    qsort(s.responses, s.count, sizeof(*s.responses), response_compare);
    if (screen_real_time(&s) && screen_contents(&s, b)) {
        exact_unknown(ret, "revisions alone show no violation");
    }
    map_release(&s.writers);
    map_release(&s.keys);
    map_release(&s.revoked);
    free(s.facts);
    free(s.responses);
}

const struct engine_ops engine_etcd = {
    .name = "etcd",
    .description = "revisions rise, and keys agree with their last write",
    .decide = screen_decide,
};
