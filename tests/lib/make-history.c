/* SPDX-License-Identifier: Apache-2.0 */
/*
 * make-history TYPE BUG BEFORE AFTER KEYS PERCENT CLIENTS SEED
 *
 * Prints the history of a correct store as Jepsen's JSON: BEFORE operations, a
 * few that show the bug on key 0, AFTER more, and final reads. PERCENT of the
 * changes are indeterminate, and half of those take effect.
 *
 * TYPE is register, stock (the mix of the workload register), stock-twin (the
 * same with writes for its deletes), chain (no plain writes), set, counter,
 * queue or list-append. BUG is none, lost (a change is dropped), or stale (a
 * response is outdated). With forgetting, a register loses its value once more
 * than indeterminate deletes can explain.
 * With refusing, a tenth of the later compare-and-sets fail without a reason.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/rng.h"

#define KEYS_MAX 64
#define CLIENTS_MAX 256
#define LIST_MAX 32 /* elements, after which a new key takes over */
#define SET_READS 5 /* of each key, on average */

enum type { REGISTER, STOCK, STOCK_TWIN, CHAIN, SET, COUNTER, QUEUE, LIST };
enum function { READ, WRITE, CAS, ADD, ENQUEUE, DEQUEUE, DELETE, APPEND };

struct object {
    unsigned value;        /* of a queue: how many elements were dequeued */
    unsigned seen, before; /* the last two values that clients saw */
    unsigned *items, count, cap;
};

struct step {
    enum function function;
    unsigned key, value, expected;
    unsigned result; /* of a set or a list: how many elements were read */
};

struct call {
    unsigned process, count;
    struct step steps[3];
    const char *outcome; /* NULL: it has not reached the store */
};

struct store {
    enum type type;
    struct rng rng;
    struct object *objects;
    unsigned object_count, object_cap, live[KEYS_MAX];
    unsigned keys, clients, operations, serial;
    double indeterminate, refusing;
    unsigned open_deletes; /* of key 0 */
};

static unsigned
new_key(struct store *s)
{
    ARRAY_GROW(s->objects, s->object_count, s->object_cap, 64);
    s->objects[s->object_count] = (struct object){0};
    return s->object_count++;
}

/* printf would take most of the time. */
static void
put(const char *before, unsigned n)
{
    char digits[16], *at = digits + sizeof(digits);

    while (*before != '\0')
        putchar_unlocked(*before++);
    do
        *--at = (char)('0' + n % 10);
    while ((n /= 10) > 0);
    while (at < digits + sizeof(digits))
        putchar_unlocked(*at++);
}

static void
put_value(const struct store *s, const struct step *p, bool ok)
{
    if (p->function == CAS) {
        put("[", p->expected);
        put(",", p->value);
        putchar(']');
    } else if (p->function != READ && p->function != DELETE &&
               p->function != DEQUEUE) {
        put("", p->value);
    } else if (!ok ||
               ((s->type == QUEUE || s->type <= CHAIN) && p->result == 0)) {
        fputs("null", stdout);
    } else if (s->type == SET || s->type == LIST) {
        putchar('[');
        for (unsigned i = 0; i < p->result; i++)
            put(i == 0 ? "" : ",", s->objects[p->key].items[i]);
        putchar(']');
    } else {
        put("", p->result);
    }
}

static void
put_event(const struct store *s, const struct call *c, const char *type)
{
    static const char *const names[] = {"read",    "write",   "cas",   "add",
                                        "enqueue", "dequeue", "delete"};
    bool list = s->type == LIST;

    put("{\"process\":", c->process);
    printf(",\"type\":\"%s\",\"f\":\"%s\",", type,
           list ? "txn" : names[c->steps[0].function]);
    for (unsigned i = 0; i < c->count; i++) {
        const struct step *p = &c->steps[i];

        if (list)
            fputs(i == 0 ? "\"value\":[" : "],", stdout);
        put(!list                 ? "\"key\":"
            : p->function == READ ? "[\"r\","
                                  : "[\"append\",",
            p->key);
        fputs(list ? "," : ",\"value\":", stdout);
        put_value(s, p, strcmp(type, "ok") == 0);
    }
    puts(list ? "]]}" : "}");
}

static bool
apply(struct store *s, struct step *p)
{
    struct object *o = &s->objects[p->key];

    if (p->function == CAS &&
        (o->value != p->expected || rng_chance(&s->rng, s->refusing)))
        return false;
    if (p->function == READ) {
        p->result = s->type == SET || s->type == LIST ? o->count : o->value;
    } else if (p->function == DEQUEUE) {
        p->result = o->value < o->count ? o->items[o->value++] : 0;
    } else if (s->type <= CHAIN || s->type == COUNTER) {
        o->value = s->type == COUNTER ? o->value + 1 : p->value;
    } else {
        ARRAY_GROW(o->items, o->count, o->cap, 64);
        o->items[o->count++] = p->value;
    }
    return true;
}

static struct step
change(struct store *s, unsigned key)
{
    static const enum function functions[] = {WRITE, WRITE, WRITE,   CAS,
                                              ADD,   ADD,   ENQUEUE, APPEND};

    return (struct step){functions[s->type], key,
                         s->type == COUNTER ? 1 : ++s->serial,
                         s->objects[key].value, 0};
}

static struct step
look(const struct store *s, unsigned key)
{
    return (struct step){.function = s->type == QUEUE ? DEQUEUE : READ,
                         .key = key};
}

/* The weights are those of workloads/register.c. */
static struct step
draw_stock(struct store *s, unsigned key)
{
    const struct object *o = &s->objects[key];
    uint64_t n = rng_below(&s->rng, 45 + 30 + 18 + 7 + 3);
    struct step p = n < 45 ? look(s, key) : change(s, key);

    if (n >= 100 && s->type == STOCK)
        return (struct step){.function = DELETE, .key = key};
    if (n >= 45 + 30 && n < 100) {
        p.function = CAS;
        p.expected = (n < 45 + 30 + 18 ? o->seen : o->before) ?: 1;
    }
    return p;
}

static void
remember(struct store *s, const struct step *p)
{
    struct object *o = &s->objects[p->key];
    unsigned value = p->function == READ ? p->result : p->value;

    if (value != 0 && value != o->seen) {
        o->before = o->seen;
        o->seen = value;
    }
}

static struct step
draw(struct store *s)
{
    unsigned *key = &s->live[rng_below(&s->rng, s->keys)];
    struct step p;

    if (s->type == STOCK || s->type == STOCK_TWIN)
        return draw_stock(s, *key);
    if (s->type == LIST && s->objects[*key].count >= LIST_MAX)
        *key = new_key(s);
    if (rng_chance(&s->rng, s->type == SET
                                ? 1.0 * SET_READS * s->keys / s->operations
                                : 0.5))
        return look(s, *key);
    p = change(s, *key);
    if (s->type == REGISTER && rng_chance(&s->rng, 0.5))
        p.function = CAS;
    return p;
}

static void
execute(struct store *s, struct call *c)
{
    bool unknown = (c->count > 1 || c->steps[0].function != READ) &&
                   rng_chance(&s->rng, s->indeterminate);
    bool ok = !unknown || rng_chance(&s->rng, 0.5);

    for (unsigned i = 0; ok && i < c->count; i++)
        ok = apply(s, &c->steps[i]);
    s->open_deletes +=
        unknown && c->steps[0].function == DELETE && c->steps[0].key == 0;
    c->outcome = unknown ? "info" : ok ? "ok" : "fail";
}

static void
load(struct store *s, unsigned count)
{
    struct call calls[CLIENTS_MAX] = {{0}};

    for (unsigned open = 0; count > 0 || open > 0;) {
        struct call *c = &calls[rng_below(&s->rng, s->clients)];

        if (c->count == 0 && count > 0) {
            c->process = c->process ?: ++s->serial;
            c->count =
                s->type == LIST ? 1 + (unsigned)rng_below(&s->rng, 3) : 1;
            for (unsigned i = 0; i < c->count; i++)
                c->steps[i] = draw(s);
            put_event(s, c, "invoke");
            count--, open++;
        } else if (c->count > 0 && c->outcome == NULL) {
            execute(s, c);
        } else if (c->count > 0) {
            put_event(s, c, c->outcome);
            if (strcmp(c->outcome, "ok") == 0)
                remember(s, &c->steps[0]);
            *c = (struct call){
                .process = strcmp(c->outcome, "info") == 0 ? 0 : c->process};
            open--;
        }
    }
}

/* Runs a step while no other runs. A lie is acknowledged as it is. */
static struct step
alone(struct store *s, struct step p, bool lie)
{
    struct call c = {.count = 1, .steps = {p}};

    put_event(s, &c, "invoke");
    if (!lie)
        apply(s, &c.steps[0]);
    put_event(s, &c, "ok");
    return c.steps[0];
}

static void
plant(struct store *s, bool lost)
{
    unsigned key = s->live[0];
    struct step old, next;

    alone(s, change(s, key), false);
    old = alone(s, look(s, key), false);
    alone(s, change(s, key), lost);
    next = change(s, key);
    next.function = s->type < CHAIN ? CAS : next.function;
    alone(s, lost ? next : old, !lost);
    alone(s, look(s, key), false);
}

static void
forget(struct store *s)
{
    for (unsigned i = 0; i <= s->open_deletes; i++) {
        alone(s, change(s, 0), false);
        alone(s, look(s, 0), true);
    }
}

int
main(int argc, char **argv)
{
    static const char *const types[] = {"register", "stock",      "stock-twin",
                                        "chain",    "set",        "counter",
                                        "queue",    "list-append"};
    static struct store s;
    unsigned n[6];

    for (int i = 0; i < 6; i++)
        if (argc != 9 || sscanf(argv[3 + i], "%u", &n[i]) != 1)
            return 64;
    s = (struct store){.operations = n[0] + n[1],
                       .keys = n[2],
                       .indeterminate = n[3] / 100.0,
                       .clients = n[4]};
    while (s.type <= LIST && strcmp(types[s.type], argv[1]) != 0)
        s.type++;
    if (s.type > LIST || s.keys - 1 >= KEYS_MAX || s.clients - 1 >= CLIENTS_MAX)
        return 64;
    rng_init(&s.rng, n[5]);
    for (unsigned i = 0; i < s.keys; i++) {
        s.live[i] = new_key(&s);
        alone(&s,
              s.type == CHAIN ? (struct step){WRITE, i, ++s.serial, 0, 0}
                              : change(&s, i),
              false);
    }
    load(&s, n[0]);
    if (strcmp(argv[2], "refusing") == 0)
        s.refusing = 0.1;
    else if (strcmp(argv[2], "forgetting") == 0)
        forget(&s);
    else if (strcmp(argv[2], "none") != 0)
        plant(&s, strcmp(argv[2], "lost") == 0);
    load(&s, n[1]);
    for (unsigned i = 0; i < s.keys; i++)
        alone(&s, look(&s, s.live[i]), false);
    return fflush(stdout) != 0;
}
