/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs that are polled by offsets, as Jepsen's workload "kafka" judges them.
 * All that sends and polls tell is sorted by key and offset, and by key and
 * value; a contradiction stands between neighbours:
 *
 *   one offset, two values        the log disagrees with itself
 *   one value, two offsets        a message is there twice
 *   polled, its send failed       an aborted message is seen, or one never sent
 *   sent and acknowledged, never polled, though a later offset was
 *                                 a message is lost
 *   acknowledged before a final poll, and beyond its end
 *   polled by the transaction that sent it
 *   a process sends to a lower offset than before
 *   a process that assigned its keys polls an offset again, or leaves one out
 *
 * A process that subscribes may be given other keys at any time: the last rule
 * is not for histories with such.  Cycles of transactions that polled from each
 * other are not looked for.  Messages that were sent twice are left out
 * of those about values.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/map.h"

#define OFFSET_UNKNOWN INT64_MIN

struct message {
    uint32_t key, value, call;
    uint32_t proof; /* who polled from an open call that sent it, or NONE */
    int64_t offset;
    bool sent, sure, failed; /* sure: it has happened */
};

struct kafka {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct message *all;
    uint32_t count;
    bool subscribes;
};

COMPARATOR(by_offset, struct message,
           ASC(key) || ASC(offset) || ASC(value) || ASC(call));

COMPARATOR(by_value, struct message,
           ASC(key) || ASC(value) || DESC(sent) || ASC(offset) || ASC(call));

/* A transaction of unknown outcome was committed, with all its messages, if one
 * that it alone sent was polled.  Offsets of other such transactions mean
 * nothing. */
static void
settle_open(struct kafka *k)
{
    CLEANUP_FREE uint32_t *proofs =
        xrealloc(NULL, ((size_t)k->c->count + 1) * sizeof(*proofs));
    struct map senders = {0};

    memset(proofs, 0xff, ((size_t)k->c->count + 1) * sizeof(*proofs));
    for (uint32_t i = 0; i < k->count; i++) {
        const struct message *m = &k->all[i];
        if (m->sent) {
            uint32_t *by = map_put(&senders, (struct id128){m->key, m->value});
            *by = *by == MAP_NONE || *by == m->call ? m->call : k->c->count;
        }
    }
    for (uint32_t i = 0; i < k->count; i++) {
        const struct message *m = &k->all[i];
        uint32_t by = map_get(&senders, (struct id128){m->key, m->value});
        if (!m->sent && m->sure && by != MAP_NONE) {
            proofs[by] = m->call;
        }
    }
    for (uint32_t i = 0; i < k->count; i++) {
        struct message *m = &k->all[i];
        if (m->sent && k->c->complete[m->call] == CALL_OPEN) {
            m->proof = proofs[m->call];
            m->sure = m->proof != EXACT_NONE;
            m->offset = m->sure ? m->offset : OFFSET_UNKNOWN;
        }
    }
    map_release(&senders);
}

static void
collect(struct kafka *k)
{
    uint32_t total = 0;

    for (uint32_t i = 0; i < k->p->count; i++) {
        total += call_list_count(k->c, problem_call(k->p, i));
    }
    k->all = xcalloc((size_t)total / KAFKA_MESSAGE_WORDS + 1, sizeof(*k->all));
    for (uint32_t i = 0; i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        const uint32_t *list = call_list(k->c, call);
        uint32_t function = k->c->function[call];
        k->subscribes |= function == KAFKA_SUBSCRIBE;
        for (uint32_t w = 0;
             function <= KAFKA_FAILED && w < call_list_count(k->c, call);
             w += KAFKA_MESSAGE_WORDS) {
            struct message m = {
                .key = list[w + 1],
                .value = list[w + 3],
                .call = call,
                .proof = EXACT_NONE,
                .offset = OFFSET_UNKNOWN,
                .sent = list[w] == KAFKA_SENT,
                .failed = function == KAFKA_FAILED,
                .sure =
                    function == KAFKA_TXN && k->c->complete[call] != CALL_OPEN,
            };
            value_to_int(k->c, list[w + 2], &m.offset);
            k->all[k->count] = m;
            k->count += list[w] < KAFKA_SEEK;
        }
    }
    settle_open(k);
}

static struct exact_text
value_text(const struct kafka *k, const struct message *m)
{
    return exact_value(k->c, m->value);
}

/* Sorted by offset: one offset has one value. */
static void
offsets_agree(struct kafka *k)
{
    for (uint32_t i = 1; i < k->count; i++) {
        const struct message *x = &k->all[i - 1], *y = &k->all[i];
        const uint32_t core[] = {x->call, y->call, x->proof, y->proof};

        if (x->key == y->key && x->offset == y->offset &&
            x->offset != OFFSET_UNKNOWN && x->value != y->value) {
            exact_invalid(exact_found(k->d, FOUND_OFFSET_CONFLICT), core, 4,
                          "key %s has two messages at offset %lld: %s and %s",
                          exact_value(k->c, x->key).text, (long long)x->offset,
                          value_text(k, x).text, value_text(k, y).text);
            return;
        }
    }
}

/* The greatest offset that was polled of a key, and by whom. */
static const struct message *
last_polled(const struct kafka *k, const struct message *offsets, uint32_t key)
{
    const struct message *last = NULL;
    uint32_t low = LOWER_BOUND(k->count, i, offsets[i].key <= key);

    while (low > 0 && last == NULL && offsets[low - 1].key == key) {
        low--;
        if (!offsets[low].sent && offsets[low].sure) {
            last = &offsets[low];
        }
    }
    return last;
}

/* All that sends and polls say of one value; sends come first. */
static void
value_check(struct kafka *k, const struct message *m, uint32_t count,
            const struct message *offsets)
{
    const struct message *polled = NULL, *other = NULL, *last;
    uint32_t sends = 0;

    while (sends < count && m[sends].sent) {
        sends++;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!m[i].sent && (polled == NULL || m[i].sure)) {
            polled = &m[i];
        }
        if (m[i].offset != OFFSET_UNKNOWN) {
            other = other == NULL ? &m[i] : other;
            if (sends <= 1 && m[i].offset != other->offset) {
                const uint32_t core[] = {other->call, m[i].call, other->proof};
                exact_invalid(exact_found(k->d, FOUND_DUPLICATE_VALUE), core, 3,
                              "message %s is at two offsets: %lld and %lld",
                              value_text(k, m).text, (long long)other->offset,
                              (long long)m[i].offset);
            }
        }
    }
    if (sends == 0) {
        exact_invalid(exact_found(k->d, FOUND_NEVER_PUT), &polled->call, 1,
                      "message %s was polled, but never sent",
                      value_text(k, m).text);
    }
    if (sends != 1) {
        return;
    }
    if (polled != NULL && polled->sure && polled->call == m->call) {
        exact_invalid(exact_found(k->d, FOUND_PRECOMMITTED_READ), &m->call, 1,
                      "message %s was polled by the transaction that sent it, "
                      "before that was committed",
                      value_text(k, m).text);
    }
    if (m->failed && polled != NULL && polled->sure) {
        const uint32_t core[] = {m->call, polled->call};
        exact_invalid(exact_found(k->d, FOUND_FAILED_SEND), core, 2,
                      "message %s was polled, though its send failed",
                      value_text(k, m).text);
    }
    last = polled == NULL && m->sure && m->offset != OFFSET_UNKNOWN
               ? last_polled(k, offsets, m->key)
               : NULL;
    if (last != NULL && last->offset > m->offset) {
        const uint32_t core[] = {m->call, last->call, m->proof};
        exact_invalid(exact_found(k->d, FOUND_LOST), core, 3,
                      "lost: message %s was acknowledged at offset %lld and "
                      "never polled, though offset %lld was",
                      value_text(k, m).text, (long long)m->offset,
                      (long long)last->offset);
    }
}

static bool
values_are_right(struct kafka *k, const struct message *offsets)
{
    uint32_t end;

    for (uint32_t i = 0; i < k->count; i = end) {
        for (end = i + 1; end < k->count && k->all[end].key == k->all[i].key &&
                          k->all[end].value == k->all[i].value;
             end++) {
        }
        if (exact_expired(k->b, k->d)) {
            return false;
        }
        value_check(k, &k->all[i], end - i, offsets);
    }
    return true;
}

/* ---- what one process polls ---- */

/* By process and key: the last message that it polled. */
struct place {
    uint32_t process, key, call;
    int64_t offset;
    bool seeks; /* 'offset' is the one before that which a poll asked for */
};

struct places {
    struct map numbers; /* in 'items', by process and key */
    struct place *items;
    uint32_t count, cap;
};

static struct place *
place_of(struct places *all, uint32_t process, uint32_t key)
{
    uint32_t *number =
        map_put(&all->numbers, (struct id128){.lo = key, .hi = process});

    if (*number != MAP_NONE) {
        return &all->items[*number];
    }
    *number = all->count;
    ARRAY_GROW(all->items, all->count, all->cap, 64);
    all->items[all->count] =
        (struct place){process, key, EXACT_NONE, OFFSET_UNKNOWN, false};
    return &all->items[all->count++];
}

static uint32_t
first_after(const struct kafka *k, const struct message *offsets, uint32_t key,
            int64_t offset)
{
    return LOWER_BOUND(k->count, i,
                       offsets[i].key < key || (offsets[i].key == key &&
                                                offsets[i].offset <= offset));
}

/* A message between the two that others polled; NULL: none. */
static const struct message *
left_out(const struct kafka *k, const struct message *offsets, uint32_t key,
         int64_t from, int64_t to)
{
    uint32_t low = first_after(k, offsets, key, from);

    for (;
         low < k->count && offsets[low].key == key && offsets[low].offset < to;
         low++) {
        if (!offsets[low].sent && offsets[low].sure) {
            return &offsets[low];
        }
    }
    return NULL;
}

/* A final poll has ended at 'place'. */
static void
nothing_follows(struct kafka *k, const struct message *offsets,
                const struct place *place)
{
    uint32_t low = first_after(k, offsets, place->key, place->offset);

    for (; low < k->count && offsets[low].key == place->key; low++) {
        const struct message *m = &offsets[low];
        const uint32_t core[] = {m->call, place->call};

        if (m->sent && k->c->complete[m->call] < k->c->invoke[place->call]) {
            exact_invalid(exact_found(k->d, FOUND_LOST), core, 2,
                          "lost: message %s was acknowledged at offset %lld, "
                          "but the final poll of key %s ends before that",
                          value_text(k, m).text, (long long)m->offset,
                          exact_value(k->c, m->key).text);
            return;
        }
    }
}

/* What a process polls goes on where it was, and so does what it sends. */
static void
message_goes_on(struct kafka *k, const struct message *offsets, uint32_t call,
                const uint32_t *message, struct places *all)
{
    struct place *place = place_of(all, k->c->process[call], message[1]);
    int64_t offset = OFFSET_UNKNOWN;
    bool sent = message[0] == KAFKA_SENT;
    const struct message *skipped;

    if (message[0] == KAFKA_END && place->call == call) {
        nothing_follows(k, offsets, place);
    }
    if (!value_to_int(k->c, message[2], &offset)) {
        return;
    }
    if (message[0] == KAFKA_SEEK) {
        place->offset = offset == OFFSET_UNKNOWN ? offset : offset - 1;
        place->call = call;
        place->seeks = true;
        return;
    }
    if (place->offset != OFFSET_UNKNOWN && offset <= place->offset) {
        const uint32_t core[] = {place->call, call};
        exact_invalid(
            exact_found(k->d, sent ? FOUND_NONMONOTONIC_SEND
                                   : FOUND_NONMONOTONIC_POLL),
            core, 2, "a process %s offset %lld of key %s after offset %lld",
            sent ? "sent to" : "polled", (long long)offset,
            exact_value(k->c, message[1]).text, (long long)place->offset);
    }
    skipped = sent || place->offset == OFFSET_UNKNOWN
                  ? NULL
                  : left_out(k, offsets, message[1], place->offset, offset);
    if (skipped != NULL && place->seeks) {
        const uint32_t core[] = {call, skipped->call};
        exact_invalid(exact_found(k->d, FOUND_POLL_SKIP), core, 2,
                      "a poll of key %s from offset %lld began at offset %lld, "
                      "and left out offset %lld",
                      exact_value(k->c, message[1]).text,
                      (long long)place->offset + 1, (long long)offset,
                      (long long)skipped->offset);
    } else if (skipped != NULL) {
        const uint32_t core[] = {place->call, call, skipped->call};
        exact_invalid(exact_found(k->d, FOUND_POLL_SKIP), core, 3,
                      "a process polled offset %lld of key %s after offset "
                      "%lld, and left out offset %lld",
                      (long long)offset, exact_value(k->c, message[1]).text,
                      (long long)place->offset, (long long)skipped->offset);
    }
    place->offset = offset;
    place->call = call;
    place->seeks = false;
}

/* From now on the process begins anew with each key it did not keep. */
static void
assign(const struct kafka *k, uint32_t call, struct places *all)
{
    const uint32_t *keys = call_list(k->c, call);

    for (uint32_t i = 0; i < all->count; i++) {
        bool kept = false;
        if (all->items[i].process != k->c->process[call]) {
            continue;
        }
        for (uint32_t n = 0; n < call_list_count(k->c, call); n++) {
            kept |= keys[n] == all->items[i].key;
        }
        if (!kept) {
            all->items[i].offset = OFFSET_UNKNOWN;
        }
    }
}

static bool
processes_go_on(struct kafka *k, const struct message *offsets)
{
    struct places polls = {0}, sends = {0};
    bool good = true;

    for (uint32_t i = 0; good && i < k->p->count; i++) {
        uint32_t call = problem_call(k->p, i);
        const uint32_t *list = call_list(k->c, call);
        if (exact_expired(k->b, k->d)) {
            good = false;
        } else if (k->c->function[call] == KAFKA_ASSIGN) {
            assign(k, call, &polls);
            assign(k, call, &sends);
        } else if (k->c->function[call] == KAFKA_TXN &&
                   k->c->complete[call] != CALL_OPEN) {
            for (uint32_t w = 0; w < call_list_count(k->c, call);
                 w += KAFKA_MESSAGE_WORDS) {
                bool sent = list[w] == KAFKA_SENT;
                if (sent || !k->subscribes) {
                    message_goes_on(k, offsets, call, list + w,
                                    sent ? &sends : &polls);
                }
            }
        }
    }
    map_release(&polls.numbers);
    map_release(&sends.numbers);
    free(polls.items);
    free(sends.items);
    return good;
}

static void
kafka_decide(const struct problem *p, struct budget *b, struct decision *ret)
{
    struct kafka k = {.p = p, .c = p->calls, .b = b, .d = ret};
    CLEANUP_FREE struct message *offsets = NULL;

    collect(&k);
    qsort(k.all, k.count, sizeof(*k.all), by_offset);
    offsets = xrealloc(NULL, ((size_t)k.count + 1) * sizeof(*offsets));
    memcpy(offsets, k.all, k.count * sizeof(*offsets));
    offsets_agree(&k);
    qsort(k.all, k.count, sizeof(*k.all), by_value);
    if (values_are_right(&k, offsets) && processes_go_on(&k, offsets)) {
        exact_valid(ret, NULL, 0);
    }
    free(k.all);
}

const struct engine_ops engine_kafka = {
    .name = "kafka",
    .description = "one log for each key, of which polls leave nothing out",
    .decide = kafka_decide,
};
