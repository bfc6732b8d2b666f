/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/suggest.h"
#include "systems/requests/slips-internal.h"
#include "systems/requests/slips.h"

json_t *
slips_add(struct slips *s, bool fatal, const char *key, const char *fmt, ...)
{
    json_t *slip;
    va_list ap;

    va_start(ap, fmt);
    slip = json_pack("{s:o, s:b, s:s, s:[s*]}", "text", json_vsprintf(fmt, ap),
                     "fatal", fatal, "unsent", "", "path", key);
    va_end(ap);
    return json_array_append_new(s->found, slip) < 0 ? NULL : slip;
}

void
slips_put_below(struct slips *s, size_t from, const char *key)
{
    for (; from < json_array_size(s->found); from++) {
        json_t *slip = json_array_get(s->found, from);

        json_object_set_new(
            slip, "text",
            json_sprintf("%s: %s", key, json_get_text(slip, "text")));
        json_array_insert_new(json_object_get(slip, "path"), 0,
                              json_string(key));
    }
}

json_t *
slips_add_words(struct slips *s, json_t *names, const char *words)
{
    char *rest = mempool_printf(s->pool, "%s", words);

    for (const char *word; (word = strsep(&rest, " ")) != NULL;)
        if (!names_has(names, word))
            names_add(names, word);
    return names;
}

json_t *
slips_listed(struct slips *s, const json_t *names)
{
    json_t *list = mempool_json(s->pool, json_array()), *unused;
    const char *name;

    json_object_foreach ((json_t *)names, name, unused)
        json_array_append_new(list, json_string(name));
    return list;
}

const char *
slips_suggest(struct slips *s, const char *word, const json_t *list)
{
    struct suggestion close = {.word = word, .parts = true};
    SCOPED_BUF(all);
    json_t *one;
    size_t i;

    json_array_foreach (list, i, one) {
        suggest_consider(&close, json_string_value(one));
        buf_printf(&all, "%s%s", i == 0 ? "" : ", ", json_string_value(one));
    }
    return close.text[0] != '\0'
               ? mempool_printf(s->pool, "%s", close.text + strlen("; "))
               : mempool_printf(s->pool, "there are %s", buf_text(&all));
}

json_t *
slips_add_misspelling(struct slips *s, const json_t *declared, const char *name)
{
    char *keys = mempool_printf(s->pool, "%s", REQUEST_SENT_KEYS);
    const struct pattern *wrong = pattern_compile(
        s->pool,
        mempool_printf(s->pool,
                       "(?(DEFINE)(\\Q%s\\E))(?:(\\{\"(?1)(?:\\|\\w+)?\":"
                       "null\\})|\\{\\{ *(?1) *\\}\\}|"
                       "\\{ +(?1) *\\}|(?<=/):(?1)\\b|\\$(?1)\\b|<(?1)>)",
                       name),
        &(struct error){0});
    size_t from = json_array_size(s->found);

    for (const char *key;
         wrong != NULL && (key = strsep(&keys, " ")) != NULL;) {
        struct match m = {0};
        SCOPED_BUF(text);
        json_t *slip;

        text_put_json(&text, json_object_get(declared, key));
        if (!pattern_next(wrong, text.data, text.len, &m))
            continue;
        slip = m.group[2].text != NULL
                   ? slips_add(
                         s, false, NULL,
                         "YAML reads {%s} as a map; write it in quotes, '{%s}'",
                         name, name)
                   : slips_add(s, false, NULL,
                               "%.*s is no placeholder; write {%s}",
                               (int)m.group[0].len, m.group[0].text, name);
        slips_put_below(s, from, key);
        return slip;
    }
    return NULL;
}

/* ---- workloads ---- */

/* Describes a user's operations as functions.yaml does. Those of 'setup' and
 * 'final' must succeed. */
static json_t *
slips_own_functions(struct slips *s, const json_t *workload)
{
    static const char *const keys[] = {"setup", "final"};
    json_t *functions = mempool_json(s->pool, json_object()), *one;
    const char *name;
    size_t i;

    json_object_foreach (json_object_get(workload, "operations"), name, one)
        json_object_set_new(
            functions, name,
            json_pack(
                "{s:O, s:b, s:b}", "args",
                mempool_merge(s->pool, json_object_get(one, "args"), NULL),
                "optional", true, "reads",
                json_is_false(json_object_get(one, "mutation"))));
    for (size_t k = 0; k < ARRAY_LEN(keys); k++) {
        json_array_foreach (json_object_get(workload, keys[k]), i, one) {
            name = json_get_text(one, "function");
            if (!names_has(functions, name))
                json_object_set_new(
                    functions, name,
                    json_pack("{s:{}, s:b}", "args", "reads", k == 1));
            json_object_update(json_get_path(functions, name, "args"),
                               json_object_get(one, "args"));
            json_object_del(json_object_get(functions, name), "optional");
        }
    }
    json_object_foreach (functions, name, one) {
        json_object_set(one, "own", json_true());
        json_object_set(one, "spare",
                        slips_listed(s, json_object_get(one, "args")));
    }
    return functions;
}

/* Returns NULL if only a generator knows them, or if there is no such workload.
 */
static json_t *
slips_functions(struct slips *s, const char *workload)
{
    const json_t *own = json_object_get(s->own, workload);

    if (names_has(own, "operations"))
        return slips_own_functions(s, own);
    return names_has(own, "generator") ? NULL
                                       : json_object_get(s->stock, workload);
}

/* Refuses what a function of this name cannot lack, in any workload. */
static int
slips_check_essentials(const struct request_map *requests,
                       const struct named_request *one, struct error *err)
{
    const struct request *r = one->request;

    if (text_is_among(one->name, "read get") && !request_declares(r, "value") &&
        !request_declares(r, "result"))
        return error_key(err, "value",
                         "'value' must say where the response has the value");
    if (strcmp(one->name, "cas") != 0)
        return 0;
    if (!request_declares(r, "mismatch") && !request_declares(r, "succeeded"))
        return error_key(
            err, "mismatch",
            "'mismatch' or 'succeeded' must say when it did not swap");
    if (names_has(r->names, "version") && !slips_has_version(requests))
        return error_set(err, ERROR_CONFIG,
                         "{version} needs a 'read' with a 'version'");
    return 0;
}

static int
slips_parse_workload(struct slips *s, const char *workload,
                     struct request_map *ret, struct error *err)
{
    const json_t *declared = json_get_path(s->options, "requests", workload);
    int rc = declared == NULL
                 ? 0
                 : request_parse_map(&s->context, declared, ret, err);

    REQUEST_EACH (one, *ret)
        if (rc == 0 && slips_check_essentials(ret, one, err) < 0)
            rc = error_wrap_key(err, one->name);
    if (rc == 0)
        return 0;
    error_wrap_key(err, workload);
    return error_wrap_key(err, "requests");
}

static void
slips_check_token(struct slips *s, json_t *functions,
                  const struct request_map *requests)
{
    bool is_result = false, clashes = false;
    const char *name;
    json_t *function;

    REQUEST_EACH (one, *requests)
        is_result |= slips_has_field(one->request, "token");
    json_object_foreach (functions, name, function)
        clashes |= json_get_path(function, "args", "token") != NULL &&
                   (is_result || names_has(function, "own"));
    if (clashes && names_has(s->captured, "token"))
        slips_add(s, true, NULL,
                  "{token} is both captured and an argument; give the capture "
                  "another name");
}

static void
slips_check_holder(struct slips *s, const struct request_map *requests,
                   const char *grant)
{
    const struct request *reserve = request_find(requests, grant);

    if (reserve == NULL || names_has(reserve->sends, "holder") ||
        names_has(s->in_headers, "holder"))
        return;
    REQUEST_EACH (one, *requests) {
        if (names_has(one->request->sends, "holder") ||
            slips_has_field(one->request, "holders") ||
            (strcmp(one->name, "read") == 0 &&
             !slips_has_field(reserve, "value"))) {
            slips_add(s, true, grant,
                      "%s: the request never sends {holder}; '%s' needs it",
                      grant, one->name);
            return;
        }
    }
}

static void
slips_check_workload(struct slips *s, const char *workload,
                     const struct request_map *requests)
{
    json_t *functions = slips_functions(s, workload), *function;
    json_t *missing = mempool_json(s->pool, json_object());
    const char *name;

    if (functions == NULL) {
        if (!names_has(s->own, workload) && requests->count > 0)
            slips_add(
                s, false, NULL, "there is no such workload; %s",
                slips_suggest(
                    s, workload,
                    slips_listed(s, mempool_merge(s->pool, s->own, s->stock))));
        return;
    }
    json_object_foreach (functions, name, function)
        if (request_find(requests, name) == NULL &&
            place_is_empty(json_object_get(function, "optional")))
            names_add(missing, name);
    REQUEST_EACH (one, *requests) {
        const struct slips_function f = {workload, one->name,
                                         json_object_get(functions, one->name),
                                         one->request, requests};
        size_t from = json_array_size(s->found);

        if (f.declared == NULL) {
            slips_add(s, json_object_size(missing) > 0, f.name,
                      "the workload has no function '%s'; %s", f.name,
                      slips_suggest(s, f.name, slips_listed(s, functions)));
            continue;
        }
        slips_check_function(s, &f);
        slips_put_below(s, from, f.name);
    }
    slips_check_token(s, functions, requests);
    if (functions == json_object_get(s->stock, "reservations"))
        slips_check_holder(s, requests, "reserve");
    if (functions == json_object_get(s->stock, "slots"))
        slips_check_holder(s, requests, "allocate");
    json_object_foreach (requests->count > 0 ? missing : functions, name,
                         function)
        slips_add(s, true, NULL, "it must have a request for '%s'", name);
}

/* ---- what all workloads share ---- */

/* A request of 'login' or 'setup' knows what earlier ones have captured, and
 * with 'each' the arguments. 'arguments' is complete unless a workload is
 * 'generated'. */
static int
slips_check_step(struct slips *s, const struct request *step, bool is_setup,
                 const json_t *arguments, bool generated, json_t *known,
                 struct error *err)
{
    const char *each = json_get_text(step->declared, "each");
    json_t *names = names_sorted(s->pool, step->names), *one;
    size_t i;

    if (each[0] != '\0' && !is_setup)
        return error_key(err, "each",
                         "only a request of 'setup' can have 'each'");
    if (each[0] != '\0' && !names_has(arguments, each) && !generated)
        return error_key(
            err, "each", "each: '%s' is not an argument; %s", each,
            slips_suggest(s, each, names_sorted(s->pool, arguments)));
    json_array_foreach (names, i, one) {
        const char *word = json_string_value(one);

        if (names_has(known, word) ||
            (each[0] != '\0' &&
             (names_has(arguments, word) || strcmp(word, each) == 0)))
            continue;
        return error_set(
            err, ERROR_CONFIG, "{%s} is not known here; %s", word,
            is_setup && names_has(arguments, word)
                ? mempool_printf(s->pool, "add 'each: %s'", word)
                : slips_suggest(s, word, names_sorted(s->pool, known)));
    }
    REQUEST_EACH (c, step->captures) {
        if (names_has(arguments, c->name) && strcmp(c->name, "token") != 0)
            return error_key(
                err, "captures",
                "captures: '%s' is the name of an argument; choose another",
                c->name);
        names_add(known, c->name);
        json_object_set_new(s->captured, c->name, json_string(each));
    }
    return 0;
}

static int
slips_check_session(struct slips *s, const json_t *arguments, bool generated,
                    struct error *err)
{
    json_t *known = slips_add_words(s, mempool_json(s->pool, json_object()),
                                    SLIPS_BUILT_IN);
    json_t *names, *word;
    size_t i;

    REQUEST_EACH (step, s->shared.login)
        if (slips_check_step(s, step, false, arguments, generated, known, err) <
            0)
            return error_wrap_key(err, "login");
    REQUEST_EACH (step, s->shared.setup)
        if (slips_check_step(s, step, true, arguments, generated, known, err) <
            0)
            return error_wrap_key(err, "setup");
    REQUEST_EACH (one, s->shared.statuses) {
        names = names_sorted(s->pool, one->request->names);
        json_array_foreach (names, i, word)
            if (!names_has(known, json_string_value(word)))
                return error_key(
                    err, "status",
                    "status: {%s} is no argument; there is only {node}",
                    json_string_value(word));
    }
    return 0;
}

static void
slips_check_headers(struct slips *s, const json_t *known, bool generated)
{
    json_t *sorted = names_sorted(s->pool, known),
           *used = names_sorted(s->pool, s->in_headers), *one;
    json_t *declared =
        mempool_with(s->pool, NULL, "headers", (json_t *)s->context.headers);
    const char *text = text_of(s->pool, s->context.headers).text;
    size_t i;

    json_array_foreach (generated ? NULL : used, i, one) {
        const char *word = json_string_value(one);

        if (!names_has(known, word))
            slips_add(
                s, true, "headers", "headers: {%s} is no argument; %s", word,
                strstr(text, mempool_printf(s->pool, "${%s}", word)) != NULL
                    ? mempool_printf(s->pool, "a secret is ${secret:%s}", word)
                    : slips_suggest(s, word, sorted));
    }
    json_array_foreach (sorted, i, one)
        json_object_set(
            slips_add_misspelling(s, declared, json_string_value(one)),
            "unsent", one);
}

/* A workload with its parsed requests. */
struct slips_workload {
    const char *name;
    struct request_map requests;
};
REQUEST_LIST(slips_workloads, struct slips_workload);

static int
slips_check_shared(struct slips *s, const struct slips_workloads *all,
                   struct error *err)
{
    json_t *known = slips_add_words(s, mempool_json(s->pool, json_object()),
                                    SLIPS_BUILT_IN),
           *one;
    bool generated = false;
    const char *name;

    json_object_foreach ((json_t *)s->own, name, one)
        generated |= names_has(one, "generator");
    REQUEST_EACH (w, *all) {
        json_t *functions =
            w->requests.count == 0 ? NULL : slips_functions(s, w->name);

        json_object_foreach (functions, name, one)
            json_object_update(known, json_object_get(one, "args"));
    }
    if (slips_check_session(s, known, generated, err) < 0)
        return -1;
    json_object_update(known, s->captured);
    REQUEST_EACH (w, *all)
        REQUEST_EACH (named, w->requests)
            REQUEST_EACH (step, named->request->steps)
                json_object_update(known,
                                   json_object_get(step->declared, "captures"));
    slips_check_headers(s, known, generated);
    return 0;
}

static int
slips_check_same(struct slips *s, const struct slips_workloads *all,
                 struct error *err)
{
    json_t *fields = mempool_with(s->pool, NULL, "code", json_true()), *one;
    size_t i;

    REQUEST_EACH (w, *all) {
        REQUEST_EACH (named, w->requests) {
            REQUEST_EACH (step, named->request->steps) {
                json_object_update(fields,
                                   json_object_get(step->declared, "result"));
                json_object_set(fields, "value",
                                json_object_get(step->declared, "value"));
                json_object_set(fields, "position",
                                json_object_get(step->declared, "position"));
            }
        }
    }
    json_array_foreach (json_get_path(s->description, "remembers", "same"), i,
                        one) {
        const char *name = text_of(s->pool, one).text;
        char *outer = mempool_printf(s->pool, "%s", name), *dot;

        while (!names_has(fields, outer) && (dot = strrchr(outer, '.')) != NULL)
            *dot = '\0';
        if (!names_has(fields, outer)) {
            error_key(err, "same",
                      "same: no request declares the field '%s'; %s", name,
                      slips_suggest(s, name, names_sorted(s->pool, fields)));
            return error_wrap_key(err, "remembers");
        }
    }
    return 0;
}

/* ---- a description ---- */

static int
slips_parse(struct slips *s, struct slips_workloads *ret, struct error *err)
{
    json_t *names = mempool_merge(
               s->pool, json_object_get(s->options, "requests"), NULL),
           *one;
    const char *name;
    size_t i;

    if (request_parse_shared(&s->context, s->options, &s->shared, err) < 0)
        return -1;
    REQUEST_EACH (h, s->shared.headers)
        json_object_update(s->in_headers, h->value->names);
    json_array_foreach (json_object_get(s->description, "capabilities"), i, one)
        names_add(names, text_of(s->pool, one).text);
    json_object_foreach ((json_t *)s->own, name, one)
        if (names_has(one, "operations"))
            names_add(names, name);
    ret->at = mempool_alloc(s->pool, json_object_size(names), sizeof(*ret->at));
    json_object_foreach (names, name, one) {
        ret->at[ret->count].name = name;
        if (slips_parse_workload(s, name, &ret->at[ret->count++].requests,
                                 err) < 0)
            return -1;
    }
    return 0;
}

/* Returns the slips of one workload, after those that all share. */
static json_t *
slips_of_workload(struct slips *s, const struct slips_workload *w,
                  const json_t *shared)
{
    /* A server that deduplicates takes all requests with one literal key for
     * the same. */
    bool deduplicates =
        names_has(s->description, "remembers") ||
        json_array_has(json_object_get(s->description, "promises"),
                       "remembers");
    json_t *slip;
    size_t i;

    s->found = mempool_json(s->pool, json_deep_copy(shared));
    slips_check_workload(s, w->name, &w->requests);
    slips_put_below(s, json_array_size(shared), w->name);
    slips_put_below(s, json_array_size(shared), "requests");
    slips_put_below(s, 0, "protocol");
    json_array_foreach (s->found, i, slip) {
        json_object_set_new(slip, "workload", json_string(w->name));
        if (deduplicates && json_get_is(slip, "unsent", "operation"))
            json_object_set(slip, "fatal", json_true());
    }
    return s->found;
}

json_t *
request_slips(const struct transport_ops *transport, const json_t *description,
              const json_t *stock, struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const json_t *options = json_object_get(description, "protocol");
    json_t *shared = mempool_json(&p, json_array()),
           *all = mempool_json(&p, json_array());
    struct slips s = {.pool = &p,
                      .description = description,
                      .options = options,
                      .stock = stock,
                      .own = json_object_get(description, "workloads"),
                      .context = {&p, transport, NULL,
                                  json_object_get(options, "headers"), options},
                      .in_headers = mempool_json(&p, json_object()),
                      .captured = mempool_json(&p, json_object()),
                      .found = shared};
    struct slips_workloads workloads = {0};

    if (slips_parse(&s, &workloads, err) < 0 ||
        slips_check_shared(&s, &workloads, err) < 0) {
        error_wrap_key(err, "protocol");
        return NULL;
    }
    REQUEST_EACH (w, workloads)
        json_array_extend(all, slips_of_workload(&s, w, shared));
    return slips_check_same(&s, &workloads, err) < 0 ? NULL : json_incref(all);
}
