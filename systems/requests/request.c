/* SPDX-License-Identifier: Apache-2.0 */
/* Parses declared requests. request-meaning.c applies them to responses. */
#include "config.h"

#include <ctype.h>

#include "base/json-get.h"
#include "systems/requests/request.h"

#define REQUEST_FORM "application/x-www-form-urlencoded"

static const char *const request_places[] = {
    "value", "version", "succeeded", "position", "term",
    "role",  "primary", "commit",    "digest",   "applied"};

static int request_init(struct request *r, const struct request_context *c,
                        const json_t *declared, struct error *err);

/* A single item stands for the list of it. */
static const json_t *
request_listed(struct mempool *p, const json_t *given)
{
    if (given == NULL || json_is_null(given) || json_is_array(given))
        return given;
    return mempool_json(p, json_pack("[O]", given));
}

/* ---- checks ---- */

static int
request_check_place(const char *key, const json_t *place, struct error *err)
{
    return place_is_valid(json_string_value(place))
               ? 0
               : error_key(err, key,
                           "'%s' must be body, header:NAME, or a JSON pointer: "
                           "/a/0/b",
                           key);
}

static int
request_parse_match(struct mempool *p, const json_t *declared,
                    const struct pattern **ret, struct error *err)
{
    const char *source = json_get_string(declared, "match");

    if (!names_has(declared, "match"))
        return 0;
    if (source == NULL)
        return error_key(err, "match", "'match' must be text");
    if ((*ret = pattern_compile(p, source, err)) == NULL) {
        error_wrap(err, "'match'");
        return error_at(err, "match");
    }
    return pattern_group_count(*ret) == 1
               ? 0
               : error_key(err, "match", "'match' must have one group");
}

static int
request_check_key(const char *key, json_t *value, struct error *err)
{
    const char *name;
    json_t *place;

    if (text_is_among(key, "headers query form result") &&
        !json_is_object(value))
        return error_key(err, key, "'%s' must be a map", key);
    if (text_is_among(key, "method body match each") && !json_is_string(value))
        return error_key(err, key,
                         "'%s' must be text; text that begins with { needs "
                         "quotes",
                         key);
    if (strcmp(key, "result") == 0)
        json_object_foreach (value, name, place)
            if (request_check_place(key, place, err) < 0)
                return -1;
    for (size_t i = 0; i < ARRAY_LEN(request_places); i++)
        if (strcmp(key, request_places[i]) == 0)
            return request_check_place(key, value, err);
    return 0;
}

static int
request_check(struct mempool *p, const json_t *declared, struct error *err)
{
    static const char *const bodies[] = {"body", "json", "form"};
    const char *path = json_get_text(declared, "path"), *key, *body = NULL;
    json_t *value;

    if (!json_is_object(declared))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map with a 'path' that begins with /");
    json_object_foreach ((json_t *)declared, key, value)
        if (request_check_key(key, value, err) < 0)
            return -1;
    if (path[0] != '/' &&
        template_url_name(p, json_object_get(declared, "path")) == NULL)
        return error_key(err, "path",
                         "'path' must begin with /, or with a URL such as "
                         "'{url}'");
    if (names_has(declared, "digest") && !names_has(declared, "commit") &&
        !names_has(declared, "applied"))
        return error_key(err, "digest",
                         "'digest' needs its position: add 'commit' or "
                         "'applied'");
    value = json_object_get(declared, "effect");
    if (value != NULL && !json_is_boolean(value))
        return error_key(err, "effect", "'effect' must be true or false");
    if (!pattern_finds(PATTERN("^[!-~]+\\z"), path))
        return error_key(err, "path",
                         "'path' must be percent-encoded, and a placeholder "
                         "has no spaces");
    if (!pattern_finds(PATTERN("^[A-Za-z]+\\z"),
                       json_get_string_or(declared, "method", "GET")))
        return error_key(err, "method", "'method' must be a word, such as PUT");
    if (names_has(declared, "decode") &&
        !json_get_is(declared, "decode", "base64"))
        return error_key(err, "decode", "'decode' must be base64");
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
        if (names_has(declared, bodies[i]) && body != NULL)
            return error_set(err, ERROR_CONFIG, "it has '%s' or '%s', not both",
                             body, bodies[i]);
        body = names_has(declared, bodies[i]) ? bodies[i] : body;
    }
    return 0;
}

/* ---- parts ---- */

static int
request_parse_capture(struct mempool *p, const json_t *given, struct capture *c,
                      struct error *err)
{
    c->place = json_get_string_or(given, "value", json_string_value(given));
    c->source = json_get_string(given, "match");
    if (!place_is_valid(c->place) ||
        json_object_size(given) > 1u + names_has(given, "match"))
        return error_set(err, ERROR_CONFIG,
                         "it must be a place, such as /id or header:Location, "
                         "or a map such as {value: header:Location, match: "
                         "'/(\\d+)$'}");
    return request_parse_match(p, given, &c->match, err);
}

static int
request_parse_captures(struct mempool *p, const json_t *declared,
                       struct captures *ret, struct error *err)
{
    json_t *given = json_object_get(declared, "captures"), *one;
    const char *name;

    if (given != NULL && !json_is_object(given))
        return error_key(err, "captures", "'captures' must be a map");
    ret->at = mempool_alloc(p, json_object_size(given), sizeof(*ret->at));
    json_object_foreach (given, name, one) {
        ret->at[ret->count].name = name;
        if (request_parse_capture(p, one, &ret->at[ret->count++], err) < 0) {
            error_wrap_key(err, name);
            return error_wrap_key(err, "captures");
        }
    }
    return 0;
}

static int
request_parse_headers(const struct request_context *c, const json_t *given,
                      struct header_templates *ret, struct error *err)
{
    const char *name;
    json_t *source;

    ret->at = mempool_alloc(c->pool, json_object_size(given), sizeof(*ret->at));
    json_object_foreach ((json_t *)given, name, source) {
        struct text_template *value = template_new(c->pool, c->secrets);

        if (template_add(value, TEMPLATE_TEXT, source, err) < 0)
            return -1;
        ret->at[ret->count++] = (struct header_template){
            name, source, value,
            pattern_finds(PATTERN("(?i)auth|cookie|api-?key"), name)};
    }
    return 0;
}

/* Conditions with more places come first, and those of 'until' last. */
static bool
request_rule_precedes(const struct rule *a, const struct rule *b)
{
    if ((a->meaning == MEANING_UNTIL) != (b->meaning == MEANING_UNTIL))
        return b->meaning == MEANING_UNTIL;
    return a->meaning != MEANING_WHILE &&
           json_object_size(a->when.places) > json_object_size(b->when.places);
}

/* Adds the conditions that the map lists under the key of that meaning. */
static int
request_add_rules(const struct request_context *c, const json_t *map,
                  enum meaning m, struct rules *rules, struct error *err)
{
    const json_t *list =
        request_listed(c->pool, json_object_get(map, meaning_key(m)));
    struct rule *all;
    json_t *given;
    size_t i;

    if (json_array_size(list) == 0)
        return 0;
    all = mempool_alloc(c->pool, rules->count + json_array_size(list),
                        sizeof(*all));
    for (i = 0; i < rules->count; i++)
        all[i] = rules->at[i];
    rules->at = all;
    json_array_foreach (list, i, given) {
        struct rule rule = {.meaning = m};
        size_t at = rules->count;

        if (json_string_is(given, "missing"))
            continue;
        if (condition_parse(c->pool, c->transport, meaning_key(m), given,
                            &rule.when, err) < 0)
            return -1;
        for (; at > 0 && request_rule_precedes(&rule, &all[at - 1]); at--)
            all[at] = all[at - 1];
        all[at] = rule;
        rules->count++;
    }
    return 0;
}

/* Returns a header of the request, or else a shared one, in lowercase. */
static const char *
request_effective_header(const struct request *r, const json_t *own,
                         const char *wanted)
{
    const json_t *maps[] = {r->context.headers, own};
    const char *name, *found = "";
    json_t *value;

    for (size_t i = 0; i < ARRAY_LEN(maps); i++)
        json_object_foreach ((json_t *)maps[i], name, value)
            if (strcasecmp(name, wanted) == 0)
                found = text_lower(r->context.pool,
                                   text_of(r->context.pool, value));
    return found;
}

static int
request_parse_path(struct request *r, struct error *err)
{
    struct mempool *p = r->context.pool;
    const json_t *source = json_object_get(r->declared, "path");
    const json_t *query = json_object_get(r->declared, "query");
    struct text_template *path = template_new(p, r->context.secrets);

    r->path = path;
    r->begins_with_url = template_url_name(p, source) != NULL;
    if (template_add(path, TEMPLATE_PATH, source, err) < 0)
        return -1;
    if (json_object_size(query) == 0)
        return 0;
    buf_puts(&path->text, strchr(json_string_value(source), '?') ? "&" : "?");
    return template_add(path, TEMPLATE_FORM, query, err);
}

static int
request_parse_message(struct request *r, struct error *err)
{
    struct mempool *p = r->context.pool;
    const json_t *json = json_object_get(r->declared, "json");
    const json_t *form = json_object_get(r->declared, "form");
    const json_t *text = json_object_get(r->declared, "body");
    json_t *headers = mempool_json(p, json_object());
    char *method;

    if (json != NULL || form != NULL)
        json_object_set_new(
            headers, "Content-Type",
            json_string(json ? "application/json" : REQUEST_FORM));
    json_object_update(headers, json_object_get(r->declared, "headers"));
    if (request_parse_path(r, err) < 0 ||
        request_parse_headers(&r->context, headers, &r->headers, err) < 0)
        return -1;
    r->names = mempool_merge(p, r->path->names, NULL);
    REQUEST_EACH (h, r->headers)
        json_object_update(r->names, h->value->names);
    if (json != NULL || form != NULL || text != NULL) {
        struct text_template *body = template_new(p, r->context.secrets);
        bool is_form =
            strchr(json_string_value(text) ?: "", '=') &&
            strstr(request_effective_header(r, headers, "content-type"),
                   REQUEST_FORM);

        if (template_add(body,
                         json      ? TEMPLATE_JSON
                         : form    ? TEMPLATE_FORM
                         : is_form ? TEMPLATE_FORM_TEXT
                                   : TEMPLATE_TEXT,
                         json ?: form ?: text, err) < 0)
            return -1;
        r->body = body;
        json_object_update(r->names, body->names);
    }
    r->compressed =
        strcmp(request_effective_header(r, headers, "content-encoding"),
               "gzip") == 0;
    r->method = method = mempool_printf(
        p, "%s",
        json_get_string_or(r->declared, "method", r->body ? "POST" : "GET"));
    for (; *method != '\0'; method++)
        *method = (char)toupper(*method);
    return 0;
}

/* ---- requests that follow from another ---- */

/* Returns the map without the members that have the placeholder. */
static json_t *
request_omit(struct mempool *p, json_t *source, const char *name)
{
    json_t *kept, *item;
    const char *key;

    if (!json_is_object(source))
        return source;
    kept = mempool_json(p, json_object());
    json_object_foreach (source, key, item)
        if (!template_mentions(item, name))
            json_object_set(kept, key, request_omit(p, item, name));
    return kept;
}

/* Returns a GET with those headers of a request that are not about its write.
 */
static struct request *
request_follow_up(const struct request *r, const json_t *poll,
                  struct error *err)
{
    struct request_context c = r->context;
    struct request *get = mempool_alloc(c.pool, 1, sizeof(*get));
    json_t *headers = mempool_json(c.pool, json_object()), *value;
    json_t *given = json_object_get(r->declared, "headers");
    json_t *declared = mempool_with(c.pool, NULL, "headers", headers);
    const char *name;

    given = request_omit(c.pool, given, "operation");
    given = request_omit(c.pool, given, "version");
    json_object_foreach (given, name, value)
        if (strncasecmp(name, "content-", 8) != 0 &&
            strncasecmp(name, "if-", 3) != 0)
            json_object_set(headers, name, value);
    json_object_set(declared, "path",
                    json_object_get(poll, "path")
                        ?: mempool_string(c.pool, "/", 1));
    json_object_update(declared, json_object_get(poll, REQUEST_POLL_KEY));
    c.headers = c.retries = NULL;
    return request_init(get, &c, declared, err) < 0 ? NULL : get;
}

/* Returns which of the keys the map has. A place is short for {url: PLACE}. */
static const char *
request_kind(struct mempool *p, json_t **given, const char *kinds,
             const char *listed, struct error *err)
{
    const char *key, *kind = NULL;
    unsigned count = 0;
    json_t *value;

    if (json_is_string(*given))
        *given = mempool_with(p, NULL, "url", *given);
    json_object_foreach (*given, key, value) {
        kind = text_is_among(key, kinds) ? key : kind;
        count += kind == key;
    }
    if (count != 1) {
        error_set(err, ERROR_CONFIG,
                  "it must be the place of a URL, or a map with one of %s",
                  listed);
        return NULL;
    }
    value = json_object_get(*given, kind);
    if (text_is_among(kind, "url cursor"))
        return request_check_place(kind, value, err) < 0 ? NULL : kind;
    if (strcmp(kind, "path") == 0 || json_is_integer(value))
        return kind;
    error_key(err, kind,
              "'%s' must be that of the first page, such as 0 or 1; a place "
              "goes under 'cursor'",
              kind);
    return NULL;
}

static int
request_parse_pages(struct request *r, json_t *given, struct error *err)
{
    struct mempool *p = r->context.pool;
    struct pages *pages = r->pages = mempool_alloc(p, 1, sizeof(*pages));

    pages->kind = request_kind(p, &given, "url cursor offset page",
                               "url, cursor, offset, page", err);
    if (pages->kind == NULL ||
        request_add_rules(&r->context, given, MEANING_WHILE, &pages->conditions,
                          err) < 0 ||
        (pages->request = request_follow_up(r, NULL, err)) == NULL)
        return -1;
    pages->place = json_get_string(given, pages->kind);
    pages->first = json_get_int(given, pages->kind);
    if (strcmp(pages->kind, "url") != 0 && !names_has(r->names, pages->kind))
        return error_set(err, ERROR_CONFIG, "the request never sends {%s}",
                         pages->kind);
    if (!names_has(r->declared, "value"))
        return error_set(err, ERROR_CONFIG,
                         "the request needs a 'value', the place of a page's "
                         "items");
    return 0;
}

static int
request_parse_poll(struct request *r, json_t *given, struct error *err)
{
    static const enum meaning keys[] = {MEANING_FAIL, MEANING_MISMATCH,
                                        MEANING_REFUSED, MEANING_UNTIL};
    struct mempool *p = r->context.pool;
    struct poll *poll = r->poll = mempool_alloc(p, 1, sizeof(*poll));

    if (request_kind(p, &given, "url path", "url, path", err) == NULL)
        return -1;
    poll->declared = given;
    poll->has_url = names_has(given, "url");
    if (poll->has_url) {
        poll->captures = (struct captures){
            .at = mempool_alloc(p, 1, sizeof(struct capture)), .count = 1};
        *poll->captures.at = (struct capture){
            .name = "url", .place = json_get_string(given, "url")};
    } else if (request_parse_captures(p, given, &poll->captures, err) < 0) {
        return -1;
    }
    poll->request = request_follow_up(r, given, err);
    for (size_t i = 0; poll->request != NULL && i < ARRAY_LEN(keys); i++)
        if (request_add_rules(&r->context, given, keys[i], &poll->rules, err) <
            0)
            return -1;
    return poll->request == NULL ? -1 : 0;
}

/* ---- one request ---- */

static void
request_note_header(struct mempool *p, json_t *names, const char *place)
{
    struct span name;

    if (place == NULL || !text_begins(place, "header:"))
        return;
    name = text_trim(text_span(place + strlen("header:")));
    names_add(names, mempool_copy(p, name.text, name.len));
}

static void
request_list_places(struct request *r)
{
    struct mempool *p = r->context.pool;
    json_t *headers = mempool_json(p, json_object()), *value;
    const char *key;
    size_t i;

    r->results = mempool_json(p, json_array());
    for (i = 0; i < ARRAY_LEN(request_places); i++)
        json_array_append(r->results,
                          json_object_get(r->declared, request_places[i]));
    json_object_foreach (json_object_get(r->declared, "result"), key, value)
        json_array_append(r->results, value);
    json_array_foreach (r->results, i, value)
        request_note_header(p, headers, json_string_value(value));
    REQUEST_EACH (rule, r->rules)
        json_object_foreach (rule->when.places, key, value)
            request_note_header(p, headers, key);
    for (i = 0; r->poll != NULL && i < r->poll->captures.count; i++)
        request_note_header(p, headers, r->poll->captures.at[i].place);
    if (r->pages != NULL)
        request_note_header(p, headers, r->pages->place);
    r->read_headers = names_sorted(p, headers);
}

static int
request_init(struct request *r, const struct request_context *c,
             const json_t *declared, struct error *err)
{
    json_t *poll = json_object_get(declared, "poll");
    json_t *next = json_object_get(declared, "next");

    *r = (struct request){.context = *c, .declared = declared, .steps = {r, 1}};
    if (request_check(c->pool, declared, err) < 0 ||
        request_parse_match(c->pool, declared, &r->match, err) < 0 ||
        request_parse_captures(c->pool, declared, &r->captures, err) < 0 ||
        request_parse_message(r, err) < 0)
        return -1;
    r->sends = r->names;
    for (enum meaning m = MEANING_FAIL; m <= MEANING_OK; m++)
        if (request_add_rules(c, declared, m, &r->rules, err) < 0)
            return -1;
    for (enum meaning m = MEANING_IN_PROGRESS; m <= MEANING_DUPLICATE; m++)
        if (!names_has(declared, meaning_key(m)) &&
            request_add_rules(c, c->retries, m, &r->rules, err) < 0)
            return -1;
    if (poll != NULL && request_parse_poll(r, poll, err) < 0)
        return error_wrap_key(err, "poll");
    if (next != NULL && !json_is_false(next) &&
        request_parse_pages(r, next, err) < 0)
        return error_wrap_key(err, "next");
    request_list_places(r);
    return 0;
}

static struct request *
request_without(struct request *r, const char *name)
{
    struct mempool *p = r->context.pool;
    struct request *variant = mempool_alloc(p, 1, sizeof(*variant));
    json_t *declared = mempool_json(p, json_object()), *value;
    char *rest = mempool_printf(p, "%s", json_get_text(r->declared, "path"));
    const char *key, *separator = "?";
    SCOPED_BUF(path);

    json_object_foreach ((json_t *)r->declared, key, value)
        json_object_set(declared, key,
                        text_is_among(key, REQUEST_SENT_KEYS)
                            ? request_omit(p, value, name)
                            : value);
    json_object_del(declared, "next");
    REQUEST_EACH (h, r->headers)
        if (strcasecmp(h->name, "if-match") == 0 &&
            names_has(h->value->names, name))
            json_object_set_new(json_object_get(declared, "headers"),
                                "If-None-Match", json_string("*"));
    buf_puts(&path, strsep(&rest, "?"));
    while (rest != NULL) {
        const char *field = strsep(&rest, "&");

        if (!template_mentions(mempool_string(p, field, strlen(field)), name)) {
            buf_printf(&path, "%s%s", separator, field);
            separator = "&";
        }
    }
    while (path.data[path.len - 1] == '?')
        path.len--;
    json_object_set(declared, "path", mempool_string(p, path.data, path.len));
    /* It has only parts of a request that was accepted. */
    return request_init(variant, &r->context, declared, &(struct error){0}) < 0
               ? r
               : variant;
}

struct request *
request_without_cursor(struct request *r)
{
    return r->without_cursor =
               r->without_cursor ?: request_without(r, "cursor");
}

struct request *
request_without_version(struct request *r)
{
    return r->without_version =
               r->without_version ?: request_without(r, "version");
}

/* ---- operations ---- */

/* Parses a request as the user wrote it, in the keys of its protocol. */
static int
request_init_declared(struct request *r, struct request_context c,
                      const json_t *declared, bool preparatory,
                      struct error *err)
{
    if (c.transport->translate == NULL &&
        (names_has(declared, "until") || names_has(declared, "messages")))
        return error_key(err,
                         names_has(declared, "until") ? "until" : "messages",
                         "only a gRPC stream has 'until' and 'messages'; a job "
                         "has 'until' under 'poll'");
    if (c.transport->translate == NULL &&
        (json_get_path(declared, "poll", "method") ||
         json_get_path(declared, "poll", "json")))
        return error_key(err, "poll",
                         "only gRPC polls with 'method' and 'json'");
    if (c.transport->translate != NULL &&
        (declared = mempool_json(
             c.pool, c.transport->translate(declared, err))) == NULL)
        return -1;
    if (preparatory)
        c.retries = NULL;
    if (request_init(r, &c, declared, err) < 0)
        return -1;
    r->preparatory = preparatory;
    return 0;
}

/* 'offset' is the distance from the request that takes effect. */
static int
request_parse_step(struct request *r, const struct request_context *c,
                   const json_t *declared, long offset, bool is_last,
                   struct error *err)
{
    const char *key;
    json_t *value;

    if (request_init_declared(r, *c, declared, offset != 0, err) < 0)
        return -1;
    r->is_side_step = offset != 0;
    json_object_foreach ((json_t *)declared, key, value) {
        if (offset != 0 &&
            text_is_among(key, "next in_progress reused duplicate"))
            return error_key(err, key,
                             "'%s' belongs to the request with 'effect: true'",
                             key);
        if (offset > 0 &&
            text_is_among(key, "fail mismatch refused absent succeeded poll"))
            return error_key(err, key,
                             "'%s' cannot follow the request with 'effect: "
                             "true', which decides the outcome; that one can "
                             "wait for it with 'poll'",
                             key);
        if (!is_last && strcmp(key, "next") == 0)
            return error_key(err, key, "only the last request can have 'next'");
        if (is_last && strcmp(key, "captures") == 0)
            return error_key(err, key,
                             "no later request sends these 'captures'; the "
                             "place of the result goes under 'value'");
    }
    return 0;
}

struct request *
request_parse(const struct request_context *c, const json_t *declared,
              struct error *err)
{
    size_t count = json_array_size(declared), effect = count, i;
    struct request *steps = mempool_alloc(c->pool, count, sizeof(*steps));
    json_t *sends = mempool_json(c->pool, json_object()), *one;

    if (count == 0)
        return request_parse_step(steps, c, declared, 0, true, err) < 0 ? NULL
                                                                        : steps;
    json_array_foreach (declared, i, one) {
        if (place_is_empty(json_object_get(one, "effect")))
            continue;
        if (effect < count) {
            error_key(err, "effect",
                      "only one request can have 'effect: true'");
            error_at_index(err, i);
            return NULL;
        }
        effect = i;
    }
    effect -= effect == count;
    json_array_foreach (declared, i, one) {
        if (request_parse_step(&steps[i], c, one, (long)i - (long)effect,
                               i + 1 == count, err) < 0 ||
            (count > 1 && names_has(one, "version") &&
             error_key(err, "version",
                       "a read with 'version' must be a single request") < 0)) {
            error_wrap(err, "request %zu", i + 1);
            error_at_index(err, i);
            return NULL;
        }
        json_object_update(sends, steps[i].names);
    }
    steps[effect].steps = (struct requests){steps, count};
    steps[effect].sends = sends;
    return &steps[effect];
}

int
request_parse_map(const struct request_context *c, const json_t *declared,
                  struct request_map *ret, struct error *err)
{
    struct request_map map = {.at = mempool_alloc(c->pool,
                                                  json_object_size(declared),
                                                  sizeof(*map.at))};
    const char *name;
    json_t *one;

    if (json_object_size(declared) == 0)
        return error_set(err, ERROR_CONFIG,
                         "it must be a map of functions to their requests");
    json_object_foreach ((json_t *)declared, name, one) {
        map.at[map.count] =
            (struct named_request){name, request_parse(c, one, err)};
        if (map.at[map.count++].request == NULL)
            return error_wrap_key(err, name);
    }
    *ret = map;
    return 0;
}

struct request *
request_find(const struct request_map *map, const char *name)
{
    REQUEST_EACH (one, *map)
        if (strcmp(one->name, name) == 0)
            return one->request;
    return NULL;
}

/* ---- what all workloads share ---- */

/* Parses 'login' or 'setup'. 'usual' has the defaults of their keys. */
static int
request_parse_session(const struct request_context *c, const json_t *options,
                      const char *key, const json_t *usual,
                      struct requests *ret, struct error *err)
{
    const json_t *given = json_object_get(options, key);
    const json_t *list =
        place_is_empty(given) ? NULL : request_listed(c->pool, given);
    json_t *one;
    size_t i;

    ret->count = json_array_size(list);
    ret->at = mempool_alloc(c->pool, ret->count, sizeof(*ret->at));
    json_array_foreach (list, i, one)
        if (request_init_declared(
                &ret->at[i], *c,
                json_is_object(one) ? mempool_merge(c->pool, usual, one) : one,
                true, err) < 0)
            return error_wrap_key(err, key);
    return 0;
}

int
request_parse_shared(const struct request_context *c, const json_t *options,
                     struct shared_requests *ret, struct error *err)
{
    struct mempool *p = c->pool;
    struct request_context alone = {p, c->transport, c->secrets, NULL, NULL};
    json_t *status = json_object_get(options, "status");
    json_t *expired = json_object_get(options, "expired");
    json_t *logged_in = text_parse_json(p, text_span(c->transport->logged_in));
    struct shared_requests all = {0};
    struct rules retries = {0};

    if (place_is_empty(expired))
        expired = text_parse_json(p, text_span(c->transport->expired));
    if (names_has(status, c->transport->target_key))
        status = mempool_with(p, NULL, "all", status);
    if (request_parse_headers(c, c->headers, &all.headers, err) < 0 ||
        request_parse_session(c, options, "login",
                              mempool_with(p, NULL, "ok", logged_in),
                              &all.login, err) < 0 ||
        request_parse_session(c, options, "setup", NULL, &all.setup, err) < 0)
        return -1;
    for (enum meaning m = MEANING_IN_PROGRESS; m <= MEANING_DUPLICATE; m++)
        if (request_add_rules(c, options, m, &retries, err) < 0)
            return -1;
    if (request_add_rules(c, mempool_with(p, NULL, "expired", expired),
                          MEANING_EXPIRED, &all.expired, err) < 0)
        return -1;
    if (!place_is_empty(status) &&
        request_parse_map(&alone, status, &all.statuses, err) < 0)
        return error_wrap_key(err, "status");
    *ret = all;
    return 0;
}
