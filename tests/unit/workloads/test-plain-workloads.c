/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Workloads of plain operations against a small store in this process: nothing
 * is found while it is honest, and what it does wrong is found by the model
 * that judges the workload.
 */
#include "config.h"

#include <unistd.h>

#include "analyzer/analyzer.h"
#include "base/history.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"
#include "workloads/workload.h"

#define CLIENTS 4u
#define STEPS 800u
#define KEYS 256
#define ITEMS 2048
#define PATH "test-plain-workloads.ordeal"

/* Each object is a list: of a register the last item counts. */
struct store {
    struct {
        int64_t items[ITEMS];
        size_t count;
    } objects[KEYS];
    int64_t holder[KEYS]; /* the token; 0: free */
    int64_t token, id;
    unsigned step;
    bool wrong;
};

/* What is wrong is so now and then. */
static bool
store_errs(const struct store *s)
{
    return s->wrong && s->step % 7 == 0;
}

static int64_t
arg(const struct operation *op, const char *name)
{
    int64_t value = -1;

    fields_int(&op->args, name, &value);
    return value;
}

static void
put(struct store *s, int64_t key, int64_t value)
{
    CHECK(key >= 0 && key < KEYS && s->objects[key].count < ITEMS);
    s->objects[key].items[s->objects[key].count++] = value;
}

static struct value
list_of(struct store *s, struct arena *a, int64_t key)
{
    size_t count = s->objects[key].count;
    struct value *items = arena_alloc(a, (count + 1) * sizeof(*items));

    for (size_t i = 0; i < count; i++)
        items[i] = (struct value){.type = VALUE_INT,
                                  .integer = s->objects[key].items[i]};
    return (struct value){.type = VALUE_LIST,
                          .list = {.items = items, .count = count}};
}

/* ---- locks: every ninth holder loses its lock at once ---- */

static bool
serve_lock(struct store *s, const struct operation *op, struct arena *a,
           struct attempt_result *r)
{
    int64_t lock = arg(op, "lock"), token = arg(op, "token");

    if (strcmp(op->function, "acquire") == 0) {
        if (s->holder[lock] != 0 && !store_errs(s)) {
            r->kind = EVENT_FAIL;
            return true;
        }
        s->holder[lock] = ++s->token;
        fields_set_int(a, &r->fields, "token", s->token);
        return true;
    }
    if (strcmp(op->function, "renew") == 0) {
        if (s->holder[lock] == token)
            fields_set_int(a, &r->fields, "ttl_ms", 4000);
        else
            r->kind = EVENT_FAIL;
        return true;
    }
    if (strcmp(op->function, "release") != 0)
        return false;
    if (fields_get(&op->args, "owner") != NULL && s->holder[lock] != token)
        r->kind = EVENT_FAIL;
    if (s->holder[lock] == token)
        s->holder[lock] = 0;
    return true;
}

static bool
serve_register(struct store *s, const struct operation *op, struct arena *a,
               struct attempt_result *r)
{
    int64_t key = arg(op, "key");

    if (strcmp(op->function, "cas") == 0) {
        bool guarded = fields_get(&op->args, "lock") != NULL;

        if (guarded && s->holder[key] != arg(op, "token"))
            r->kind = EVENT_FAIL;
        else
            put(s, key, arg(op, "value"));
        if (s->token % 3 == 0)
            s->holder[key] = 0; /* it expires early */
        return true;
    }
    if (strcmp(op->function, "read") != 0)
        return false;
    if (s->token % 5 == 0)
        s->holder[key] = 0;
    if (s->objects[key].count > 0)
        fields_set_int(a, &r->fields, "value",
                       s->objects[key].items[s->objects[key].count - 1]);
    return true;
}

/* ---- lists ---- */

static bool
serve_lists(struct store *s, const struct operation *op, struct arena *a,
            struct attempt_result *r)
{
    const struct value *all = fields_get(&op->args, "value");
    struct value *answers;

    if (all == NULL || all->type != VALUE_LIST)
        return false;
    answers = arena_alloc(a, all->list.count * sizeof(*answers));
    for (size_t i = 0; i < all->list.count; i++) {
        const struct value *items = all->list.items[i].list.items;
        struct value *own = arena_alloc(a, 3 * sizeof(*own));
        int64_t key = items[1].integer;

        memcpy(own, items, 3 * sizeof(*own));
        answers[i] = (struct value){.type = VALUE_LIST,
                                    .list = {.items = own, .count = 3}};
        if (strcmp(items[0].string.text, "r") != 0) {
            if (!store_errs(s))
                put(s, key, items[2].integer);
        } else {
            own[2] = list_of(s, a, key);
        }
    }
    fields_set_list(a, &r->fields, "value", answers, all->list.count);
    return true;
}

/* As lists, of which reads show the last item. */
static bool
serve_rw(struct store *s, const struct operation *op, struct arena *a,
         struct attempt_result *r)
{
    const struct value *all;

    CHECK(serve_lists(s, op, a, r));
    all = fields_get(&r->fields, "value");
    for (size_t i = 0; i < all->list.count; i++) {
        struct value *v = (struct value *)&all->list.items[i].list.items[2];

        if (v->type == VALUE_LIST && v->list.count == 0)
            v->type = VALUE_NULL;
        else if (v->type == VALUE_LIST)
            *v = v->list.items[v->list.count - 1];
    }
    return true;
}

/* It errs by executing a write twice. */
static bool
serve_kv(struct store *s, const struct operation *op, struct arena *a,
         struct attempt_result *r)
{
    int64_t key = arg(op, "key");
    const char *text = "";

    if (fields_string(&op->args, "value", &text)) {
        for (int times = store_errs(s) ? 2 : 1; times > 0; times--) {
            if (strcmp(op->function, "put") == 0)
                s->objects[key].count = 0;
            put(s, key, strtol(text + 1, NULL, 10));
        }
        return true;
    }
    for (size_t i = 0; i < s->objects[key].count; i++)
        text = arena_printf(a, "%sx%d", text, (int)s->objects[key].items[i]);
    fields_set_string(a, &r->fields, "value", text);
    return true;
}

static bool
serve_set(struct store *s, const struct operation *op, struct arena *a,
          struct attempt_result *r)
{
    if (strcmp(op->function, "add") == 0) {
        if (!store_errs(s))
            put(s, arg(op, "key"), arg(op, "value"));
        return true;
    }
    fields_set(a, &r->fields, "value", list_of(s, a, arg(op, "key")));
    return true;
}

static bool
serve_queue(struct store *s, const struct operation *op, struct arena *a,
            struct attempt_result *r)
{
    int64_t key = arg(op, "key");
    size_t *count = &s->objects[key].count;

    if (strcmp(op->function, "enqueue") == 0) {
        put(s, key, arg(op, "value"));
    } else if (strcmp(op->function, "drain") == 0) {
        fields_set(a, &r->fields, "value", list_of(s, a, key));
        *count = 0;
    } else if (*count > 0) {
        fields_set_int(a, &r->fields, "value",
                       s->objects[key].items[*count - 1]);
        if (!store_errs(s))
            (*count)--;
    }
    return true;
}

/* ---- accounts: the first item of each object ---- */

static void
read_accounts(struct store *s, struct arena *a, struct attempt_result *r)
{
    struct value *pairs = arena_alloc(a, KEYS * sizeof(*pairs));
    size_t count = 0;

    while (s->objects[count].count > 0) {
        struct value *pair = arena_alloc(a, 2 * sizeof(*pair));

        pair[0] = (struct value){.type = VALUE_INT, .integer = (int64_t)count};
        pair[1] = (struct value){.type = VALUE_INT,
                                 .integer = s->objects[count].items[0]};
        pairs[count] = (struct value){.type = VALUE_LIST,
                                      .list = {.items = pair, .count = 2}};
        count++;
    }
    fields_set_list(a, &r->fields, "value", pairs, count);
}

static bool
serve_bank(struct store *s, const struct operation *op, struct arena *a,
           struct attempt_result *r)
{
    int64_t from = arg(op, "from"), to = arg(op, "to");
    int64_t amount = arg(op, "amount");

    if (strcmp(op->function, "read") == 0) {
        read_accounts(s, a, r);
        return true;
    }
    if (from < 0) {
        put(s, to, amount);
        return true;
    }
    if (s->objects[from].items[0] < amount) {
        r->kind = EVENT_FAIL;
        return true;
    }
    s->objects[from].items[0] -= amount;
    s->objects[to].items[0] += store_errs(s) ? amount + 1 : amount;
    return true;
}

static bool
serve_ids(struct store *s, const struct operation *op, struct arena *a,
          struct attempt_result *r)
{
    (void)op;
    fields_set_int(a, &r->fields, "value", store_errs(s) ? s->id : ++s->id);
    return true;
}

/* The list has the sum alone. */
static bool
serve_counter(struct store *s, const struct operation *op, struct arena *a,
              struct attempt_result *r)
{
    int64_t key = arg(op, "key");

    if (s->objects[key].count == 0)
        put(s, key, 0);
    if (strcmp(op->function, "add") != 0)
        fields_set_int(a, &r->fields, "value", s->objects[key].items[0]);
    else if (!store_errs(s))
        s->objects[key].items[0] += arg(op, "value");
    return true;
}

/* 'holder' says which slots are taken. */
static bool
serve_slots(struct store *s, const struct operation *op, struct arena *a,
            struct attempt_result *r)
{
    int64_t slot = 0;

    if (strcmp(op->function, "free") == 0) {
        s->holder[arg(op, "value")] = 0;
        return true;
    }
    while (slot < KEYS && s->holder[slot] != 0 && !store_errs(s))
        slot++;
    CHECK(slot < KEYS);
    s->holder[slot] = 1;
    fields_set_int(a, &r->fields, "value", slot);
    return true;
}

/* ---- a run ---- */

struct trial {
    const struct workload_ops *ops;
    bool (*serve)(struct store *s, const struct operation *op, struct arena *a,
                  struct attempt_result *r);
    bool (*also)(struct store *s, const struct operation *op, struct arena *a,
                 struct attempt_result *r);
    const char *wrong_params; /* NULL: the store errs by itself */
};

static const struct trial trials[] = {
    {&workload_lock_ops, serve_lock, NULL, NULL},
    {&workload_lease_ops, serve_lock, NULL, NULL},
    {&workload_locked_register_ops, serve_lock, serve_register,
     "{\"fenced\":0}"},
    {&workload_append_ops, serve_lists, NULL, NULL},
    {&workload_rw_ops, serve_rw, NULL, NULL},
    {&workload_kv_ops, serve_kv, NULL, NULL},
    {&workload_watch_ops, serve_lists, NULL, NULL},
    {&workload_set_ops, serve_set, NULL, NULL},
    {&workload_bank_ops, serve_bank, NULL, NULL},
    {&workload_queue_ops, serve_queue, NULL, NULL},
    {&workload_unique_ids_ops, serve_ids, NULL, NULL},
    {&workload_counter_ops, serve_counter, NULL, NULL},
    {&workload_slots_ops, serve_slots, NULL, NULL},
};

static void
record(struct history_writer *h, enum event_kind kind, unsigned client,
       const struct operation *op, struct fields fields, struct arena *a)
{
    struct event e = {.kind = kind,
                      .process = client,
                      .operation = op->id,
                      .attempt = 1,
                      .function = op->function,
                      .node = "n1",
                      .fields = fields};
    struct error err = {0};

    if (kind == EVENT_INVOKE)
        fields_set_int(a, &e.fields, "client", client);
    CHECK_OK(history_append(h, &e, HISTORY_BUFFERED, &err), &err);
}

static struct attempt_result
perform(const struct trial *t, struct store *s, struct history_writer *h,
        unsigned client, const struct operation *op, struct arena *a)
{
    struct attempt_result r = {.kind = EVENT_OK, .redirect = -1};

    record(h, EVENT_INVOKE, client, op, fields_copy(a, &op->args), a);
    s->step++;
    CHECK(t->serve(s, op, a, &r) || t->also(s, op, a, &r));
    record(h, r.kind, client, op, r.fields, a);
    return r;
}

static void
play(const struct trial *t, struct workload *w, struct store *s,
     struct history_writer *h)
{
    struct workload_step step;
    struct arena a;
    unsigned cursor = 0;

    arena_init(&a);
    while (t->ops->setup(w, &a, &step))
        perform(t, s, h, CLIENTS, &step.op, &a);
    for (unsigned i = 0; i < STEPS; i++) {
        /* Not in turn, or each would find the lock as the last left it. */
        unsigned client = i * i / 3 % CLIENTS;
        struct attempt_result r;

        arena_reset(&a);
        t->ops->next(w, client, &a, &step);
        r = perform(t, s, h, client, &step.op, &a);
        t->ops->done(w, client, &step.op, &r);
    }
    while (t->ops->sweep != NULL && t->ops->sweep(w, &cursor, &a, &step))
        perform(t, s, h, CLIENTS, &step.op, &a);
    arena_release(&a);
}

/* The verdict, and which checkers found something. */
static void
judge(const struct trial *t, bool wrong, char ret[static 64])
{
    json_t *params = json_loads(
        wrong && t->wrong_params != NULL ? t->wrong_params : "{}", 0, NULL);
    json_t *meta = json_pack("{s:s, s:s, s:s, s:b, s:b, s:s}", "system", "toy",
                             "scenario", "toy", "model", t->ops->model,
                             "remembers", 0, "primary", 0, "positions", "none");
    struct analyzer_options options = {.origin = ORIGIN_RUN};
    struct store *s = xcalloc(1, sizeof(*s));
    struct error err = {0};
    struct workload *w = t->ops->new_(params, 7, CLIENTS, &err);
    struct history_writer *h;
    json_t *result, *checker;
    size_t i;

    CHECK(w != NULL);
    unlink(PATH);
    h = history_writer_open(PATH, meta, clock_monotonic(), &err);
    CHECK(h != NULL);
    s->wrong = wrong && t->wrong_params == NULL;
    play(t, w, s, h);
    CHECK_OK(history_seal(h, &err), &err);
    CHECK_OK(saved_result_of(PATH, &options, &result, &err), &err);
    snprintf(ret, 64, "%s",
             json_string_value(json_object_get(result, "verdict")));
    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        const char *verdict =
            json_string_value(json_object_get(checker, "verdict"));

        if (strcmp(verdict, "valid") != 0 &&
            strcmp(verdict, "not_applicable") != 0)
            snprintf(ret + strlen(ret), 64 - strlen(ret), " %s",
                     json_string_value(json_object_get(checker, "checker")));
    }
    json_decref(result);
    json_decref(params);
    json_decref(meta);
    w->ops->free(w);
    free(s);
    unlink(PATH);
}

static void
test_an_honest_store_passes(void)
{
    for (size_t i = 0; i < ARRAY_LEN(trials); i++) {
        char found[64];

        judge(&trials[i], false, found);
        printf("# %s: %s\n", trials[i].ops->name, found);
        CHECK_STR(found, "valid");
    }
}

static void
test_what_is_wrong_is_found(void)
{
    for (size_t i = 0; i < ARRAY_LEN(trials); i++) {
        CLEANUP_FREE char *expected =
            xasprintf("invalid %s%s",
                      trials[i].ops == &workload_lease_ops ? "lost_lease " : "",
                      trials[i].ops->checkers[0]);
        char found[64];

        judge(&trials[i], true, found);
        printf("# %s: %s\n", trials[i].ops->name, found);
        CHECK_STR(found, expected);
    }
}

/* Answers an operation of the register workload; returns whether it shows that
 * the key does not hold 'lost'. */
static bool
serve_after_loss(struct workload *w, int64_t *values, int64_t lost,
                 const struct operation *op, struct arena *a)
{
    struct attempt_result r = {.kind = EVENT_OK};
    int64_t key = arg(op, "key");
    bool writes = strcmp(op->function, "write") == 0;
    bool shows = !writes && values[key] == -lost;

    if (writes || (op->mutation && arg(op, "expected") == values[key]))
        values[key] = arg(op, "value");
    else
        fields_set_int(a, &r.fields, "value", values[key]);
    w->ops->done(w, 0, op, &r);
    return shows;
}

/* The last write before an outage is lost, and 16 writes wait for its end. */
static bool
lost_write_is_read(const json_t *params, uint64_t seed)
{
    struct error err = {0};
    struct workload *w = workload_register_ops.new_(params, seed, 1, &err);
    struct workload_step step, waiting[16];
    int64_t values[KEYS] = {0}, lost = 1;
    bool read = false;
    struct arena a;

    arena_init(&a);
    while (w->ops->setup(w, &a, &step))
        serve_after_loss(w, values, lost, &step.op, &a);
    do {
        w->ops->next(w, 0, &a, &step);
        serve_after_loss(w, values, lost, &step.op, &a);
    } while (strcmp(step.op.function, "write") != 0);
    lost = arg(&step.op, "value");
    values[arg(&step.op, "key")] = -lost;
    for (size_t i = 0; i < ARRAY_LEN(waiting);) {
        w->ops->next(w, 0, &a, &waiting[i]);
        i += strcmp(waiting[i].op.function, "write") == 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(waiting); i++)
        serve_after_loss(w, values, lost, &waiting[i].op, &a);
    for (unsigned i = 0; i < 200 && !read; i++) {
        w->ops->next(w, 0, &a, &step);
        read = serve_after_loss(w, values, lost, &step.op, &a);
    }
    arena_release(&a);
    w->ops->free(w);
    return read;
}

static void
test_cold_keys_show_a_lost_write(void)
{
    json_auto_t *stock = json_object();
    json_auto_t *hot = json_pack("{s:i}", "keys", 8);
    unsigned with = 0, without = 0;

    for (uint64_t seed = 0; seed < 200; seed++) {
        with += lost_write_is_read(stock, seed);
        without += lost_write_is_read(hot, seed);
    }
    printf("# of 200 lost writes: %u read, %u without cold keys\n", with,
           without);
    CHECK(with > 110 && without < 40);
}

/* Where the parameter is accepted, readers never write. */
static void
test_readers_only_read(void)
{
    json_auto_t *params = json_pack("{s:i}", "reader_percent", 100);
    unsigned accepted = 0;

    for (unsigned i = 0; workload_registry[i] != NULL; i++) {
        struct error err = {0};
        struct workload *w = workload_registry[i]->new_(params, 1, 2, &err);
        struct workload_step step;
        struct arena a;

        if (w == NULL)
            continue;
        accepted++;
        arena_init(&a);
        CHECK(workload_role(w, 0, 2) != WORKLOAD_READER);
        for (unsigned n = 0; n < 100; n++) {
            const struct value *all;

            w->ops->next(w, 1, &a, &step);
            all = fields_get(&step.op.args, "value");
            CHECK(!step.op.mutation || w->ops->transactions);
            for (size_t k = 0; all != NULL && k < all->list.count; k++)
                CHECK_STR(all->list.items[k].list.items[0].string.text, "r");
        }
        arena_release(&a);
        w->ops->free(w);
    }
    CHECK(accepted >= 17);
}

static void
test_a_racing_comparison_gets_a_rival(void)
{
    json_auto_t *params = json_object();
    struct error err = {0};
    struct workload *w = workload_find("register")->new_(params, 1, 2, &err);
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step first, second;
    unsigned pairs = 0;

    for (unsigned n = 0; n < 1000; n++) {
        w->ops->next(w, 0, &a, &first);
        w->ops->next(w, 1, &a, &second);
        pairs += first.races && second.races &&
                 strcmp(first.op.function, "cas") == 0 &&
                 strcmp(second.op.function, "cas") == 0 &&
                 fields_number(&first.op.args, "key") ==
                     fields_number(&second.op.args, "key");
    }
    CHECK(pairs >= 15);
    w->ops->free(w);
}

static void
test_some_mutations_race(void)
{
    static const char *const names[] = {"register", "append", "bank", "slots"};
    json_auto_t *params = json_object();

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct error err = {0};
        struct workload *w = workload_find(names[i])->new_(params, 1, 2, &err);
        struct workload_step step;
        struct arena a;
        unsigned races = 0, mutations = 0;

        arena_init(&a);
        for (unsigned n = 0; n < STEPS; n++) {
            w->ops->next(w, 0, &a, &step);
            races += step.races;
            mutations += step.op.mutation;
        }
        CHECK(races > mutations / 5);
        CHECK(races < mutations / 2);
        arena_release(&a);
        w->ops->free(w);
    }
}

static void
test_readers_follow_the_writes(void)
{
    json_auto_t *params = json_pack("{s:i}", "reader_percent", 50);
    struct error err = {0};
    struct workload *w = workload_find("register")->new_(params, 1, 2, &err);
    struct workload_step step;
    struct arena a;
    int64_t written = -1;
    unsigned hits = 0;

    arena_init(&a);
    for (unsigned n = 0; n < STEPS; n++) {
        w->ops->next(w, 0, &a, &step);
        w->ops->done(w, 0, &step.op,
                     &(struct attempt_result){.kind = EVENT_OK});
        if (step.op.mutation)
            written = arg(&step.op, "key");
        w->ops->next(w, 1, &a, &step);
        hits += arg(&step.op, "key") == written;
    }
    CHECK(hits > STEPS * 2 / 3);
    arena_release(&a);
    w->ops->free(w);
}

/* Three outages leave many additions indeterminate. */
static void
test_few_indeterminate_additions_share_a_key_with_acknowledged_ones(void)
{
    struct workload *w =
        workload_counter_ops.new_(NULL, 1, 1, &(struct error){0});
    unsigned acknowledged[300] = {0}, indeterminate[300] = {0}, keys = 0;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step;

    for (unsigned n = 0; n < 700; n++) {
        bool served = n / 100 % 2 == 0;

        w->ops->next(w, 0, &a, &step);
        w->ops->done(w, 0, &step.op,
                     &(struct attempt_result){.kind = served ? EVENT_OK
                                                             : EVENT_UNKNOWN});
        (served ? acknowledged : indeterminate)[arg(&step.op, "key") % 300] +=
            step.op.mutation;
    }
    for (size_t key = 0; key < ARRAY_LEN(acknowledged); key++) {
        CHECK(acknowledged[key] <= 1 || indeterminate[key] <= 1);
        keys += acknowledged[key] + indeterminate[key] > 0;
    }
    CHECK(keys == 3 * 7);
    w->ops->free(w);
}

int
main(void)
{
    RUN(test_an_honest_store_passes);
    RUN(test_what_is_wrong_is_found);
    RUN(test_cold_keys_show_a_lost_write);
    RUN(test_readers_only_read);
    RUN(test_some_mutations_race);
    RUN(test_a_racing_comparison_gets_a_rival);
    RUN(test_readers_follow_the_writes);
    RUN(test_few_indeterminate_additions_share_a_key_with_acknowledged_ones);
    return tap_done();
}
