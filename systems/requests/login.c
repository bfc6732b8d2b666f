/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The option 'login'. A server sees one login for each node, unless it has
 * {client}. The result is a map of an "id", the captured "values", "secrets",
 * and "cookies" as Set-Cookie lines.
 */
#include "config.h"

#include "systems/requests/cookies.h"
#include "systems/requests/engine-internal.h"

constexpr int64_t LOGIN_TIME_MIN_NS = 10 * NS_PER_MS;

/* OAuth form-encodes a client's credentials (RFC 6749, 2.3.1). */
static const char *
login_encode_basic(struct engine *e)
{
    static const char *const keys[] = {"user", "password"};
    SCOPED_BUF(pair);
    SCOPED_BUF(encoded);

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *text = json_get_text(e->options, keys[i]);

        buf_puts(&pair, i == 0 ? "" : ":");
        text_put_quoted(&pair, text, strlen(text), " ");
    }
    for (char *c = pair.data; (c = strchr(c, ' ')) != NULL;)
        *c = '+';
    text_put_base64(&encoded, pair.data, pair.len);
    return mempool_take(&e->now.pool, &encoded);
}

/* Many servers take those credentials as they are, so that comes first. */
static struct response *
login_send_step(struct engine *e, const struct request *step,
                const json_t *values, const json_t *lines)
{
    struct mempool *p = &e->now.pool;
    struct transmission t = {
        .request = step,
        .values = mempool_with(p, values, "operation", engine_random_id(e)),
        .jars = {cookies_from(p, lines)},
        .basic = e->basic,
        .is_private = true};
    struct response *r = transmit(e, &t);

    if (r == NULL || (r->got.status != 400 && r->got.status != 401) ||
        e->basic == NULL || step->body == NULL ||
        strstr(buf_text(&step->body->text), "grant_type") == NULL)
        return r;
    t.basic = login_encode_basic(e);
    issued_hide(e, mempool_json(p, json_pack("[s]", t.basic)));
    if (strcmp(t.basic, e->basic) == 0)
        return r;
    json_object_set(t.values, "operation", engine_random_id(e));
    return transmit(e, &t);
}

/* Adds all that a login's response issues, and what a filter makes of it. */
static void
login_list_secrets(struct engine *e, const struct request *step,
                   struct response *r, json_t *secrets)
{
    json_t *issued = mempool_json(&r->pool, json_array()), *one;
    json_t *forms = mempool_json(&r->pool, json_array());
    json_t *cookies = response_cookies(r);
    const char *name;
    size_t i;

    json_object_foreach (cookies, name, one)
        json_array_append(issued, one);
    issued_find_fields(r, true, issued);
    REQUEST_EACH (c, step->captures)
        if (one = place_cut(r, c), json_is_string(one))
            json_array_append(issued, one);
    json_array_extend(forms, issued);
    json_array_foreach (issued, i, one)
        if (text_is_printable(text_of(&r->pool, one)))
            template_list_encodings(one, forms);
    json_array_foreach (forms, i, one)
        if (!json_array_has(secrets, json_string_value(one)))
            json_array_append(secrets, one);
}

static json_t *
login_make(struct engine *e, void *login)
{
    json_t *made = login, *known = json_object_get(made, "known");
    json_t *values = json_object_get(made, "values"), *captured;
    json_t *lines = json_object_get(made, "cookies");
    json_t *secrets = json_object_get(made, "secrets");

    REQUEST_EACH (step, e->shared.login) {
        struct response *r = login_send_step(
            e, step, mempool_merge(&e->now.pool, known, values), lines);

        if (r == NULL)
            return NULL;
        json_array_extend(lines, response_headers(r, "set-cookie"));
        login_list_secrets(e, step, r, secrets);
        issued_hide(e, secrets);
        if (setup_require_success(e, step, r) < 0 ||
            (captured = setup_capture(e, step, r, NULL)) == NULL)
            return NULL;
        json_object_update(values, captured);
    }
    json_object_del(made, "known");
    return made;
}

/* Returns 1, or 0 if it took another client's session, which may have expired
 * too. */
static int
login_renew(struct engine *e, const char *node, const json_t *values)
{
    struct mempool *p = &e->now.pool;
    json_t *client = json_object_get(values, "client"), *login;
    json_t *own = mempool_json(
        p, json_pack("{s:O, s:{s:s, s:O}, s:{}, s:[], s:[]}", "id",
                     engine_random_id(e), "known", "node", node, "client",
                     client, "values", "cookies", "secrets"));
    const char *name = mempool_printf(p, "login-%s", node);

    REQUEST_EACH (step, e->shared.login)
        if (names_has(step->names, "client"))
            name =
                mempool_printf(p, "login-%s-%s", node, text_of(p, client).text);
    login = shared_once(e, name,
                        json_get_string(json_object_get(e->logins, node), "id"),
                        login_make, own);
    if (login == NULL)
        return trouble_before_effect(&e->trouble, "login: ");
    json_object_set(e->logins, node, login);
    json_object_set(e->jars, node,
                    cookies_from(p, json_object_get(login, "cookies")));
    return login == own;
}

static bool
login_has_value(const json_t *map, const json_t *wanted)
{
    const char *name;
    json_t *value;

    json_object_foreach ((json_t *)map, name, value)
        if (json_equal(value, wanted))
            return true;
    return false;
}

/* An operation with cookies of its own changes only those that the login has.
 */
static void
login_keep_cookies(struct engine *e, const char *node, struct response *r)
{
    struct mempool *p = &r->pool;
    json_t *login = json_object_get(e->logins, node), *one;
    json_t *jar = json_object_get(e->jars, node) ?: cookies_from(p, NULL);
    json_t *before = cookies_values(p, jar),
           *issued = mempool_json(p, json_array());
    json_t *lines = response_headers(r, "set-cookie");
    size_t i;

    json_array_foreach (lines, i, one) {
        const char *line = json_string_value(one);
        struct span name = text_trim((struct span){line, strcspn(line, "=")});
        bool is_own = e->now.own_jar != NULL &&
                      !names_has(before, mempool_copy(p, name.text, name.len));

        cookies_add(is_own ? e->now.own_jar : jar, line);
        if (is_own)
            json_array_append(e->now.own_lines, one);
    }
    issued_find_cookies(
        e, r,
        cookies_values(p, cookies_from(p, json_object_get(login, "cookies"))),
        issued);
    for (i = json_array_size(issued); i-- > 0;)
        if (login_has_value(before, json_array_get(issued, i)))
            json_array_remove(issued, i);
    issued_hide_short_lived(e, issued);
    /* A header may have to repeat a cookie, against CSRF. */
    REQUEST_EACH (step, e->shared.login)
        REQUEST_EACH (c, step->captures)
            if (text_begins(c->place, "cookie:") &&
                (one = place_cut(r, c)) != NULL)
                json_object_set(json_object_get(login, "values"), c->name, one);
}

static struct response *
login_send_once(struct engine *e, const char *node, struct transmission t)
{
    const json_t *login = json_object_get(e->logins, node);
    struct response *r;

    if (login != NULL)
        t.values = mempool_merge(&e->now.pool, json_object_get(login, "values"),
                                 t.values);
    t.jars[0] = json_object_get(e->jars, node);
    t.jars[1] = e->now.own_jar;
    r = transmit(e, &t);
    if (r != NULL && (e->shared.login.count > 0 || e->now.own_jar != NULL) &&
        response_headers(r, "set-cookie") != NULL)
        login_keep_cookies(e, node, r);
    return r;
}

/* A status logs in only if it must. */
struct response *
login_send(struct engine *e, const struct request *r, json_t *values,
           const char *url)
{
    const struct transmission t = {
        .request = r, .values = values, .url = url, .basic = e->basic};
    const char *node = json_get_text(e->now.question, "node");
    struct response *response;
    int fresh = 0;

    if (e->shared.login.count == 0)
        return login_send_once(e, node, t);
    if (!names_has(e->logins, node) &&
        (e->capability != NULL || names_meet(r->names, e->captured)) &&
        login_renew(e, node, values) < 0)
        return NULL;
    while ((response = login_send_once(e, node, t)) != NULL &&
           rules_hold(&e->shared.expired, MEANING_EXPIRED, response)) {
        if (fresh)
            return ENGINE_STOP(e, TROUBLE_FAILED | TROUBLE_MISREAD, "%s",
                               response_error(response, " after a login"));
        if (engine_left_ns(e) < LOGIN_TIME_MIN_NS)
            return ENGINE_STOP(e, TROUBLE_FAILED, "%s",
                               response_error(response, ""));
        if ((fresh = login_renew(e, node, values)) < 0)
            return NULL;
    }
    return response;
}
