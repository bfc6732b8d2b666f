/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/functions.h"
#include "systems/requests/slips-internal.h"

#define SLIPS_SLOTS_HINT                                                       \
    "; if the server chooses the resource, use the workload 'slots'"

bool
slips_has_field(const struct request *r, const char *field)
{
    for (size_t i = 0; r != NULL && i < r->steps.count; i++)
        if (names_has(r->steps.at[i].declared, field) ||
            json_get_path(r->steps.at[i].declared, "result", field) != NULL)
            return true;
    return false;
}

bool
slips_has_version(const struct request_map *requests)
{
    const struct request *read =
        request_find(requests, "read") ?: request_find(requests, "get");

    return read != NULL && names_has(read->declared, "version");
}

/* Says in which request of a list the slips from that index on are. */
static void
slips_put_in_step(struct slips *s, size_t from, const struct request *r,
                  const struct request *step)
{
    ptrdiff_t at = step - r->steps.at;

    for (; r->steps.count > 1 && from < json_array_size(s->found); from++) {
        json_t *slip = json_array_get(s->found, from);

        json_object_set_new(slip, "text",
                            json_sprintf("request %td: %s", at + 1,
                                         json_get_text(slip, "text")));
        json_array_insert_new(json_object_get(slip, "path"), 0,
                              json_sprintf("%td", at));
    }
}

/* ---- placeholders ---- */

/* Returns the key of a request whose value has the placeholder. */
static const char *
slips_key_with(struct slips *s, const json_t *declared, const char *word)
{
    const char *mark = mempool_printf(s->pool, "{%s", word);
    char *keys = mempool_printf(s->pool, "%s", REQUEST_SENT_KEYS);

    for (const char *key; (key = strsep(&keys, " ")) != NULL;) {
        CLEANUP_FREE char *text =
            json_dumps(json_object_get(declared, key), JSON_ENCODE_ANY);

        if (text != NULL && strstr(text, mark) != NULL)
            return key;
    }
    return "poll";
}

static bool
slips_grant_captures(const struct slips_function *f, const char *name)
{
    const struct request *grant =
        request_find(f->requests, json_get_text(f->declared, "grant"));

    for (size_t i = 0; grant != NULL && i < grant->steps.count; i++)
        if (json_get_path(grant->steps.at[i].declared, "captures", name) !=
            NULL)
            return true;
    return false;
}

/* A request of a list also knows what earlier ones have captured. */
static void
slips_check_step(struct slips *s, const struct slips_function *f,
                 const struct request *step, json_t *known)
{
    json_t *usable = mempool_merge(s->pool, known, NULL), *word;
    json_t *used = mempool_merge(
        s->pool, step->poll ? step->poll->request->names : NULL, NULL);
    json_t *taken = mempool_json(s->pool, json_object());
    size_t i, from;

    if (step != f->request)
        json_object_del(usable, "version");
    if (step->pages != NULL)
        names_add(usable, step->pages->kind);
    for (i = 0; step->poll != NULL && i < step->poll->captures.count; i++)
        json_object_del(used, step->poll->captures.at[i].name);
    used = names_sorted(s->pool, mempool_merge(s->pool, used, step->names));
    json_array_foreach (used, i, word) {
        const char *name = json_string_value(word);

        if (names_has(usable, name))
            continue;
        from = json_array_size(s->found);
        slips_add(s, true, NULL, "{%s} is no argument; %s", name,
                  slips_grant_captures(f, name)
                      ? "a capture ends with its operation, so declare it "
                        "under 'result' too"
                      : slips_suggest(s, name, slips_listed(s, usable)));
        slips_put_below(s, from, slips_key_with(s, step->declared, name));
    }
    REQUEST_EACH (c, step->captures) {
        if (json_get_path(f->declared, "args", c->name) != NULL ||
            text_is_among(c->name, SLIPS_BUILT_IN " version"))
            names_add(taken, c->name);
        names_add(known, c->name);
    }
    from = json_array_size(s->found);
    taken = names_sorted(s->pool, taken);
    json_array_foreach (taken, i, word)
        slips_add(s, true, NULL, "the name '%s' is taken; choose another",
                  json_string_value(word));
    slips_put_below(s, from, "captures");
}

/* Returns the function's arguments, and those that all have. */
static json_t *
slips_arguments(struct slips *s, const struct slips_function *f)
{
    return slips_add_words(
        s, mempool_merge(s->pool, json_object_get(f->declared, "args"), NULL),
        SLIPS_BUILT_IN);
}

/* Returns the fields of the grant's result that the function gets. */
static json_t *
slips_carried(struct slips *s, const struct slips_function *f)
{
    const struct request *grant =
        request_find(f->requests, json_get_text(f->declared, "grant"));
    json_t *names = mempool_json(s->pool, json_object()), *place;
    const char *name;

    for (size_t i = 0; grant != NULL && i < grant->steps.count; i++)
        json_object_foreach (
            json_object_get(grant->steps.at[i].declared, "result"), name, place)
            if (functions_carry(name))
                names_add(names, name);
    return names;
}

/* Returns whether the request can be filled at all. */
static bool
slips_check_known(struct slips *s, const struct slips_function *f)
{
    json_t *arguments = slips_arguments(s, f), *known = slips_arguments(s, f),
           *each;
    bool reads = json_get_bool(f->declared, "reads");
    size_t before = json_array_size(s->found);
    const char *name;

    json_object_update(known, slips_carried(s, f));
    if (reads)
        names_add(known, "claim");
    if (strcmp(f->name, "cas") == 0 ||
        (!reads && slips_has_version(f->requests)))
        names_add(known, "version");
    json_object_foreach (s->captured, name, each)
        if (!place_has_value(each) ||
            names_has(arguments, json_string_value(each)))
            names_add(known, name);
    REQUEST_EACH (step, f->request->steps) {
        size_t from = json_array_size(s->found);

        slips_check_step(s, f, step, known);
        slips_put_in_step(s, from, f->request, step);
    }
    return json_array_size(s->found) == before;
}

/* Returns the names that the request sends, and those that its captures stand
 * for. */
static json_t *
slips_sent(struct slips *s, const struct request *r, bool by_shared_captures)
{
    json_t *sent = mempool_merge(s->pool, r->sends, s->in_headers), *each;
    const char *name;

    json_object_foreach (s->captured, name, each)
        if (names_has(r->sends, name) ||
            (by_shared_captures && names_has(s->in_headers, name)))
            names_add(sent, json_string_value(each));
    return sent;
}

static bool
slips_may_lack(const json_t *type)
{
    size_t len = json_string_length(type);

    return len > 0 && json_string_value(type)[len - 1] == '?';
}

static void
slips_check_sent(struct slips *s, const struct slips_function *f,
                 const json_t *sent, const char *word)
{
    const json_t *type = json_get_path(f->declared, "args", word);
    /* What an earlier response returned, such as a reservation's id, names the
     * object. */
    bool named = names_has(f->declared, "grant") &&
                 (names_meet(slips_carried(s, f), sent) ||
                  (strcmp(word, "value") == 0 && names_has(sent, "holder")));
    bool needed =
        type != NULL && !slips_may_lack(type) && !named &&
        !(strcmp(word, "resource") == 0 && names_has(sent, "resources")) &&
        !json_array_has(json_object_get(f->declared, "spare"), word) &&
        (strcmp(word, "value") == 0 ||
         !names_meet(json_object_get(f->declared, "from"), sent));
    bool is_expected = strcmp(word, "expected") == 0;
    size_t from = json_array_size(s->found);
    json_t *slip = NULL;

    if (names_has(sent, word) || (is_expected && names_has(sent, "version")))
        return;
    REQUEST_EACH (step, f->request->steps)
        if (slip == NULL &&
            (slip = slips_add_misspelling(s, step->declared, word)) != NULL)
            slips_put_in_step(s, from, f->request, step);
    if (slip == NULL && is_expected)
        slip = slips_add_misspelling(s, f->request->declared, "version");
    if (slip == NULL && needed)
        slip = slips_add(s, true, NULL, "the request never sends {%s}%s", word,
                         strcmp(f->name, "reserve") == 0 &&
                                 strcmp(word, "resource") == 0
                             ? SLIPS_SLOTS_HINT
                             : "");
    json_object_set_new(
        slip, "fatal",
        json_boolean(
            needed &&
            !json_array_has(json_object_get(f->declared, "advised"), word)));
    json_object_set_new(slip, "unsent", json_string(word));
}

static void
slips_check_placeholders(struct slips *s, const struct slips_function *f)
{
    json_t *sent = slips_sent(s, f->request, true),
           *arguments = slips_arguments(s, f), *one;
    bool can_be_sent = slips_check_known(s, f);
    const char *word;

    json_object_foreach (json_object_get(f->declared, "from"), word, one) {
        const char *source = json_string_value(json_array_get(one, 0));
        const char *field = json_string_value(json_array_get(one, 1));

        if (names_has(f->request->sends, word) &&
            !slips_has_field(request_find(f->requests, source), field))
            slips_add(s, true, NULL,
                      "{%s} is never known; '%s' must say where its response "
                      "has the %s",
                      word, source, field);
    }
    json_object_foreach (can_be_sent ? arguments : NULL, word, one)
        slips_check_sent(s, f, sent, word);
}

/* ---- responses ---- */

static const char *
slips_status_name(struct slips *s, int code)
{
    const struct transport_ops *transport = s->context.transport;

    return transport->status_name != NULL ? transport->status_name(code)
                                          : mempool_printf(s->pool, "%d", code);
}

static bool
slips_has_status(const struct request *r, const struct condition *c, int a,
                 int b, int other)
{
    int (*convert)(int) = r->context.transport->http_status;
    int status = convert == NULL ? c->code : convert(c->code);

    return status == a || status == b || status == other;
}

/* Returns whether a rule with only a status lists one that means success. */
static bool
slips_means_success(const struct request *r, const struct condition *c)
{
    if (json_object_size(c->places) > 0)
        return false;
    if (!names_has(r->declared, "ok"))
        return slips_has_status(r, c, 200, 201, 204);
    REQUEST_EACH (rule, r->rules)
        if (rule->meaning == MEANING_OK &&
            json_object_size(rule->when.places) == 0 &&
            rule->when.code == c->code)
            return true;
    return false;
}

static bool
slips_are_alike(enum meaning a, enum meaning b, const char *refusal)
{
    return (a == MEANING_ABSENT && strcmp(meaning_key(b), refusal) == 0) ||
           (a == MEANING_FAIL && b == MEANING_IN_PROGRESS) || a == b;
}

static void
slips_check_rules(struct slips *s, const struct request *r, bool mutation,
                  const char *refusal)
{
    struct rules rules = {
        .at = mempool_alloc(s->pool, r->rules.count, sizeof(*rules.at))};

    REQUEST_EACH (rule, r->rules)
        if (rule->meaning != MEANING_OK &&
            (mutation || !meaning_is_about_retries(rule->meaning)))
            rules.at[rules.count++] = *rule;
    REQUEST_EACH (rule, rules)
        if ((rule->meaning == MEANING_IN_PROGRESS ||
             rule->meaning == MEANING_REUSED) &&
            slips_means_success(r, &rule->when))
            slips_add(s, true, meaning_key(rule->meaning),
                      "'%s' lists %s, which means success; tell them apart by "
                      "the body, or list "
                      "the successes under 'ok'",
                      meaning_key(rule->meaning),
                      slips_status_name(s, rule->when.code));
    REQUEST_EACH (a, rules) {
        for (const struct rule *b = a + 1; b < rules.at + rules.count; b++)
            if (!slips_are_alike(a->meaning, b->meaning, refusal) &&
                !slips_are_alike(b->meaning, a->meaning, refusal) &&
                a->when.code == b->when.code &&
                a->when.is_bare == b->when.is_bare &&
                json_equal(a->when.places, b->when.places))
                slips_add(s, meaning_is_about_retries(b->meaning),
                          meaning_key(b->meaning),
                          "'%s' and '%s' list the same response; tell them "
                          "apart by the body, as "
                          "in {status: %s, /error: busy}",
                          meaning_key(a->meaning), meaning_key(b->meaning),
                          a->when.code == CONDITION_ANY_STATUS
                              ? "409"
                              : slips_status_name(s, a->when.code));
    }
}

static void
slips_check_refusals(struct slips *s, const struct slips_function *f,
                     const char *refusal)
{
    static const char *const meaningless =
        "has no meaning for this function, so such a response is "
        "indeterminate; list it under "
        "'fail' if nothing happened";
    const struct request *r = f->request;
    bool may_be_exhausted = false;

    if (json_get_bool(f->declared, "decides") &&
        !request_declares(r, "mismatch") && !request_declares(r, "refused") &&
        !request_declares(r, "succeeded"))
        slips_add(s, true, NULL,
                  "it must have '%s' or 'succeeded', to tell a refusal from a "
                  "success",
                  refusal);
    REQUEST_EACH (rule, r->rules)
        may_be_exhausted |= rule->meaning == MEANING_FAIL &&
                            !slips_has_status(r, &rule->when, 429, 502, 503);
    if (may_be_exhausted && names_has(f->declared, "exhausts") &&
        !request_declares(r, "refused") && !request_declares(r, "absent"))
        slips_add(s, false, "fail",
                  "if one of these responses means that the pool is exhausted, "
                  "list it under "
                  "'refused'; under 'fail' it counts as an outage");
    if (refusal[0] != '\0' || names_has(f->declared, "own"))
        return;
    if (names_has(r->declared, "mismatch") && !names_has(r->names, "version"))
        slips_add(s, false, "mismatch", "'mismatch' %s", meaningless);
    if (names_has(r->declared, "absent") && !names_has(f->declared, "value") &&
        !names_has(f->declared, "removes"))
        slips_add(s, false, "absent", "'absent' %s", meaningless);
}

static void
slips_check_response(struct slips *s, const struct slips_function *f,
                     bool mutation)
{
    const json_t *type = json_object_get(f->declared, "value");
    const struct request *r = f->request;
    const char *refusal =
        names_has(f->declared, "refusable") && request_declares(r, "refused")
            ? "refused"
            : json_get_text(f->declared, "refusal");
    size_t from = json_array_size(s->found);

    if (r->pages != NULL && mutation)
        slips_add(s, true, "next", "only a read can have 'next'");
    if (type != NULL && !slips_may_lack(type) && !slips_has_field(r, "value"))
        slips_add(
            s, true, NULL,
            "it must have 'value', the place of the result in the response");
    slips_check_refusals(s, f, refusal);
    slips_check_rules(s, r, mutation, refusal);
    slips_put_in_step(s, from, r, r);
}

/* ---- retries ---- */

/* The headers, strings and parts of the path that contain {operation}. */
struct slips_keys {
    unsigned count, with_node;
};

static void
slips_count_keys(struct slips_keys *keys, struct span text,
                 const struct pattern *word)
{
    for (struct match m = {0}; pattern_next(word, text.text, text.len, &m);) {
        struct span one = m.group[0];

        if (!pattern_next(PATTERN("\\{operation[|}]"), one.text, one.len,
                          &(struct match){0}))
            continue;
        keys->count++;
        keys->with_node += pattern_next(PATTERN("\\{node[|}]"), one.text,
                                        one.len, &(struct match){0});
    }
}

static struct slips_keys
slips_find_keys(struct slips *s, const struct request *r)
{
    static const char *const maps[] = {"json", "form", "query"};
    static const char *const texts[] = {"path", "body"};
    json_t *given = mempool_merge(s->pool, s->context.headers,
                                  json_object_get(r->declared, "headers"));
    json_t *headers = mempool_json(s->pool, json_object()), *value;
    struct slips_keys keys = {0};
    const char *name;

    json_object_foreach (given, name, value)
        json_object_set(headers, text_lower(s->pool, text_span(name)), value);
    json_object_foreach (headers, name, value)
        slips_count_keys(&keys, text_of(s->pool, value), PATTERN("(?s).+"));
    for (size_t i = 0; i < ARRAY_LEN(maps); i++)
        slips_count_keys(
            &keys, text_of(s->pool, json_object_get(r->declared, maps[i])),
            PATTERN("[^\"]+"));
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        slips_count_keys(&keys, text_span(json_get_text(r->declared, texts[i])),
                         PATTERN("[^/?&\"\\s]+"));
    return keys;
}

/* For 'reuse: refused'. Clients that hold locks never reuse a key. */
static void
slips_check_reuse(struct slips *s, const struct slips_function *f)
{
    const json_t *args = json_object_get(f->declared, "args");
    json_t *sent = slips_sent(s, f->request, false),
           *names = names_sorted(s->pool, args), *name;
    bool has_response = false;
    size_t i;

    if (json_get_path(s->stock, f->workload, "acquire") != NULL)
        return;
    REQUEST_EACH (rule, f->request->rules)
        has_response |= rule->meaning == MEANING_REUSED;
    if (json_object_size(args) > 0 && !has_response &&
        !names_has(f->declared, "exhausts"))
        slips_add(s, true, NULL,
                  "no response is declared for a key with other arguments; "
                  "'reuse: refused' needs "
                  "one, such as 'reused: [422]'");
    if (text_is_among(f->name, "free release confirm allocate") ||
        names_has(f->declared, "grant") ||
        names_has(f->request->names, "version"))
        return;
    json_array_foreach (names, i, name) {
        const char *word = json_string_value(name);

        if (!names_has(sent, word) &&
            !slips_may_lack(json_object_get(args, word))) {
            slips_add(s, true, NULL,
                      "the request never sends {%s}, so the server cannot see "
                      "that a reused key "
                      "has other arguments; send it, or remove 'reuse'",
                      word);
            return;
        }
    }
}

static void
slips_check_retries(struct slips *s, const struct slips_function *f)
{
    const json_t *remembers = json_object_get(s->description, "remembers");
    const json_t *listed = json_object_get(remembers, "functions");
    bool promised = json_array_has(json_object_get(s->description, "promises"),
                                   "remembers");
    const json_t *names = f->request->names;
    struct slips_keys keys;

    if ((remembers == NULL && !promised) ||
        (listed != NULL && !json_array_has(listed, f->name) &&
         !json_array_has(
             listed, mempool_printf(s->pool, "%s.%s", f->workload, f->name))))
        return;
    keys = slips_find_keys(s, f->request);
    if (keys.count > 0 && keys.with_node == keys.count)
        slips_add(s, !promised, NULL,
                  "the idempotency key contains {node}, so a retry at another "
                  "node has a new key; "
                  "use {operation} alone");
    if (keys.count > 0 && json_get_is(remembers, "reuse", "refused"))
        slips_check_reuse(s, f);
    if (names_has(names, "version") &&
        json_get_path(f->declared, "args", "version") == NULL) {
        if (listed != NULL)
            slips_add(s, true, NULL,
                      "a %s by {version} reads first, so it cannot be retried; "
                      "remove it from "
                      "'functions' of 'remembers'",
                      f->name);
    } else if (!names_has(names, "operation") &&
               !names_has(s->in_headers, "operation")) {
        if (listed == NULL)
            slips_add(s, false, NULL,
                      "the request never sends {operation}, so it is not "
                      "retried or checked for "
                      "duplicate execution; send an idempotency key, or list "
                      "the deduplicated "
                      "'functions' under 'remembers'");
        else if (json_get_bool(f->declared, "anonymous") ||
                 json_object_size(names) == 0)
            slips_add(s, true, NULL,
                      "the request never sends {operation}, so no server can "
                      "recognize its retry; "
                      "send an idempotency key");
    }
}

void
slips_check_function(struct slips *s, const struct slips_function *f)
{
    bool mutation = !json_get_bool(f->declared, "reads"), prepares = false;

    slips_check_placeholders(s, f);
    slips_check_response(s, f, mutation);
    if (!mutation)
        return;
    for (const struct request *step = f->request->steps.at; step < f->request;
         step++)
        prepares |= strcmp(step->method, "GET") != 0;
    if (prepares && !names_has(f->request->declared, "effect"))
        slips_add(s, false, NULL,
                  "no request has 'effect: true', so the last one is taken to "
                  "have the effect, and "
                  "the operation has failed if an earlier one times out");
    slips_check_retries(s, f);
}
