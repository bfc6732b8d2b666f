/* SPDX-License-Identifier: Apache-2.0 */
/* A workload whose operations, setup and final reads stand in YAML. */
#include "config.h"

#include "base/keys/keys.h"
#include "base/suggest.h"
#include "workloads/own/own.h"

/* A draw is repeated if a reader gets a mutation, or a "from" has no value. */
#define DECLARED_DRAWS_MAX 64

struct declared {
    struct own own;
    const char *names[GENERATOR_MIX_MAX];
    struct generator_mix mix;
    json_t *sources;
    int64_t unique[CLIENT_COUNT_MAX];
};

/* Returns the operations of "setup" or "final", or NULL if they are too many.
 */
static json_t *
declared_expand(const json_t *declaration, const char *key,
                const json_t *sources)
{
    json_auto_t *all = json_array();
    json_t *entry, *args;
    size_t i, k;

    json_array_foreach (json_object_get(declaration, key), i, entry) {
        const char *function = json_get_text(entry, "function");
        json_t *mutation =
            json_get_path(declaration, "operations", function, "mutation");
        json_auto_t *each =
            arguments_expand(json_object_get(entry, "args"), sources);

        if (each == NULL ||
            json_array_size(all) + json_array_size(each) > OWN_STEPS_MAX)
            return NULL;
        json_array_foreach (each, k, args)
            json_array_append_new(all, json_pack("{s:s, s:O, s:O*}", "function",
                                                 function, "args", args,
                                                 "mutation", mutation));
    }
    return TAKE(all);
}

/* ---- check ---- */

static int
declared_check_operation(const char *name, const json_t *one, json_t *sources,
                         struct error *err)
{
    const json_t *args = json_object_get(one, "args");

    if (own_check_call(name, args, err) < 0)
        return -1;
    return arguments_check(args, false, sources, err) < 0
               ? error_at(err, "args")
               : 0;
}

static int
declared_weight(const json_t *one)
{
    return (int)keys_whole(one, AT_OPERATION, "weight");
}

/* Returns whether "setup" calls the function of each source. */
static bool
declared_setup_fills(const json_t *declaration, json_t *sources)
{
    const char *from;
    json_t *unused;

    json_object_foreach (sources, from, unused) {
        CLEANUP_FREE char *function =
            xasprintf("%.*s", (int)strcspn(from, "."), from);

        if (!json_array_find(json_object_get(declaration, "setup"), "function",
                             function))
            return false;
    }
    return true;
}

static int
declared_check_operations(const json_t *declaration, json_t *sources,
                          struct error *err)
{
    json_t *operations = json_object_get(declaration, "operations");
    bool begins = false;
    const char *name;
    json_t *one;

    if (json_object_size(operations) == 0 ||
        json_object_size(operations) > GENERATOR_MIX_MAX)
        return error_key(err, "operations",
                         "'operations' must be a map of 1 to %d functions",
                         GENERATOR_MIX_MAX);
    json_object_foreach (operations, name, one) {
        json_auto_t *own = json_object();

        if (declared_check_operation(name, one, own, err) < 0) {
            error_wrap(err, "operations: %.40s", name);
            error_at(err, name);
            return error_at(err, "operations");
        }
        begins |=
            declared_setup_fills(declaration, own) && declared_weight(one) > 0;
        json_object_update(sources, own);
    }
    return begins ? 0
                  : error_key(err, "operations",
                              "'operations' needs a function with a weight "
                              "above 0 and without a from, unless 'setup' "
                              "gives its values");
}

static int
declared_check_steps(const json_t *declaration, const char *key,
                     json_t *sources, struct error *err)
{
    const json_t *list = json_object_get(declaration, key);
    bool final = strcmp(key, "final") == 0;
    json_auto_t *own = json_object(), *all = NULL;
    json_t *entry;
    size_t i;

    json_array_foreach ((json_t *)list, i, entry) {
        const char *function = json_get_text(entry, "function");
        const json_t *args = json_object_get(entry, "args");
        const json_t *one = json_get_path(declaration, "operations", function);

        if (own_check_call(function, args, err) < 0 ||
            arguments_check(args, true, own, err) < 0) {
            error_at_index(err, i);
            return error_wrap_key(err, key);
        }
        if (final && one != NULL &&
            !json_is_false(json_object_get(one, "mutation")))
            return error_key(err, "final",
                             "final: '%s' is a mutation; if it only reads, "
                             "give it mutation: false",
                             function);
    }
    if (!final && json_object_size(own) > 0)
        return error_key(err, "setup",
                         "setup: 'from' has no values before the operations");
    json_object_update(sources, own);
    all = declared_expand(declaration, key, sources);
    return all != NULL ? 0
                       : error_key(err, key, "'%s' has more than %d operations",
                                   key, OWN_STEPS_MAX);
}

/* The key of a "from" may be one of a result, so only its function is known. */
static int
declared_check_source(const json_t *declaration, const char *from,
                      struct error *err)
{
    CLEANUP_FREE char *function =
        xasprintf("%.*s", (int)strcspn(from, "."), from);
    struct suggestion close = {.word = function};
    const char *name;
    json_t *one;

    json_object_foreach (json_object_get(declaration, "operations"), name,
                         one) {
        if (strcmp(name, function) == 0)
            return 0;
        suggest_consider(&close, name);
    }
    if (json_array_find(json_object_get(declaration, "setup"), "function",
                        function))
        return 0;
    return error_key(err, from, "from: '%.80s' names no function%s", from,
                     close.text);
}

int
declared_check(const json_t *declaration, json_t *sources, struct error *err)
{
    const char *from;
    json_t *source;

    if (declared_check_operations(declaration, sources, err) < 0 ||
        declared_check_steps(declaration, "setup", sources, err) < 0 ||
        declared_check_steps(declaration, "final", sources, err) < 0)
        return -1;
    json_object_foreach (sources, from, source) {
        if (declared_check_source(declaration, from, err) < 0)
            return -1;
    }
    return 0;
}

/* ---- the workload ---- */

static bool
declared_setup(struct workload *w, struct arena *a, struct workload_step *ret)
{
    struct declared *d = (struct declared *)w;

    if (d->own.setup == NULL)
        d->own.setup = declared_expand(w->own, "setup", d->sources);
    return own_setup_step(&d->own, a, ret);
}

/* Returns NULL if the function does not suit now. */
static json_t *
declared_draw(struct declared *d, unsigned client, unsigned function,
              bool must_read)
{
    const char *name = d->names[function];
    const json_t *one = json_get_path(d->own.base.own, "operations", name);
    bool reads = json_is_false(json_object_get(one, "mutation"));
    const struct arguments_draw draw = {&d->own.rng[client], &d->unique[client],
                                        d->sources};
    json_t *args = must_read && !reads
                       ? NULL
                       : arguments_draw(json_object_get(one, "args"), &draw);

    return args == NULL ? NULL
                        : json_pack("{s:s, s:o, s:b}", "function", name, "args",
                                    args, "mutation", !reads);
}

static void
declared_break_without_value(struct declared *d)
{
    const char *from;
    json_t *source;

    json_object_foreach (d->sources, from, source) {
        if (json_get_int(source, "count") == 0)
            own_break(&d->own,
                      "no operation can begin: after 'setup', no argument or "
                      "result has a value for 'from: %s'",
                      from);
    }
}

static void
declared_next(struct workload *w, unsigned client, struct arena *a,
              struct workload_step *ret)
{
    struct declared *d = (struct declared *)w;
    bool reader =
        w->prefers_read ||
        workload_role(w, client, d->own.client_count) == WORKLOAD_READER;
    json_auto_t *operation = NULL;

    for (unsigned i = 0; operation == NULL && i < DECLARED_DRAWS_MAX; i++) {
        unsigned function = generator_mix_choose(&d->mix, &d->own.rng[client]);

        if (!workload_omits(w, d->names[function]))
            operation = declared_draw(d, client, function, reader);
    }
    /* One function needs only what "setup" gave. Those with a weight come
     * first. */
    for (unsigned i = 0; operation == NULL && i < 2 * d->mix.count; i++)
        if (i >= d->mix.count || d->mix.weights[i] > 0)
            operation = declared_draw(d, client, i % d->mix.count, false);
    if (operation == NULL)
        declared_break_without_value(d);
    own_step(&d->own, client, operation, a, ret);
}

static void
declared_done(struct workload *w, unsigned client, const struct operation *op,
              const struct attempt_result *r)
{
    (void)client;
    arguments_remember(((struct declared *)w)->sources, op, r);
}

static bool
declared_sweep(struct workload *w, unsigned *cursor, struct arena *a,
               struct workload_step *ret)
{
    struct declared *d = (struct declared *)w;

    if (*cursor == 0) {
        json_decref(d->own.final);
        d->own.final = declared_expand(w->own, "final", d->sources);
    }
    if (d->own.final == NULL)
        own_break(&d->own, "'final' has more than %d operations",
                  OWN_STEPS_MAX);
    return own_final_step(&d->own, cursor, a, ret);
}

static void
declared_free(struct workload *w)
{
    struct declared *d = (struct declared *)w;

    json_decref(d->sources);
    own_release(&d->own);
    free(d);
}

/* Returns whether any function reads. */
static bool
declared_init_mix(struct declared *d)
{
    int weights[GENERATOR_MIX_MAX];
    unsigned count = 0;
    bool reads = false;
    const char *name;
    json_t *one;

    json_object_foreach (json_object_get(d->own.base.own, "operations"), name,
                         one) {
        d->names[count] = name;
        weights[count++] = declared_weight(one);
        reads |= json_is_false(json_object_get(one, "mutation"));
    }
    generator_mix_init(&d->mix, d->names, weights, count);
    return reads;
}

struct workload *
declared_new(const struct own_spec *spec, struct error *err)
{
    static const struct workload_ops ops = {.setup = declared_setup,
                                            .next = declared_next,
                                            .done = declared_done,
                                            .sweep = declared_sweep,
                                            .free = declared_free};
    struct declared *d = xcalloc(1, sizeof(*d));

    own_init(&d->own, spec, &ops);
    d->own.base.stateless = true;
    d->sources = json_object();
    for (unsigned i = 0; i < spec->client_count; i++)
        d->unique[i] = i;
    if (json_array_size(json_object_get(d->own.base.own, "final")) == 0)
        d->own.ops.sweep = NULL;
    if (declared_check(d->own.base.own, d->sources, err) == 0 &&
        own_take_params(&d->own, &d->mix, declared_init_mix(d), err) == 0)
        return &d->own.base;
    declared_free(&d->own.base);
    return NULL;
}
