/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The option 'setup', whose requests a server sees once for all clients. The
 * result of each is a map of the captured "values", and "secrets".
 */
#include "config.h"

#include "base/file.h"
#include "systems/requests/engine-internal.h"
#include "systems/requests/signs.h"

/* The results that a client keeps in memory. The shared files have all. */
constexpr size_t SETUP_KEPT_MAX = 4096;
constexpr size_t SETUP_FILE_BYTES_MAX = 2 * TRANSPORT_BODY_BYTES_MAX;

/* ---- captures ---- */

/* No error quotes the response, because it may hold a token. */
static json_t *
setup_miss_capture(struct engine *e, const struct capture *c,
                   struct response *r)
{
    SCOPED_BUF(places);

    if (place_has_value(place_find(r, c->place)))
        return ENGINE_STOP(e, TROUBLE_MISREAD,
                           "captures: %s does not match '%s'", c->place,
                           c->source);
    SIGNS_EACH_FIELD (f, r)
        buf_printf(&places, "%s%s", places.len > 0 ? ", " : "", f->place);
    return ENGINE_STOP(e, TROUBLE_MISREAD,
                       "captures: no %s in the response%s%s", c->place,
                       places.len > 0 ? ", which has " : "",
                       text_one_line(&r->pool, text_span(buf_text(&places))));
}

json_t *
setup_capture(struct engine *e, const struct request *step,
              struct response *response, struct response *other)
{
    json_t *values = mempool_json(&e->now.pool, json_object());

    REQUEST_EACH (c, step->captures) {
        json_t *value = place_cut(response, c);

        if (!place_has_value(value) && other != NULL)
            value = place_cut(other, c);
        if (!place_has_value(value))
            return setup_miss_capture(e, c, response);
        if (names_has(e->followed, c->name) &&
            (value = transmit_resolve_captured(
                 e, text_of(&e->now.pool, value).text)) == NULL)
            return NULL;
        json_object_set(values, c->name, value);
    }
    return values;
}

int
setup_require_success(struct engine *e, const struct request *step,
                      struct response *r)
{
    int status = r->got.status;

    if (request_meaning(step, r, false) != MEANING_OK)
        return trouble_set(&e->trouble,
                           status < 300 || engine_is_rejection(status)
                               ? TROUBLE_MISREAD
                               : TROUBLE_UNKNOWN,
                           "%s", response_error(r, ""));
    if (request_undeclared_error(step, r, "") != NULL)
        return trouble_set(&e->trouble, TROUBLE_MISREAD | TROUBLE_TRANSIENT,
                           "an error inside a %s: %s", response_status(r),
                           response_message(r));
    return 0;
}

/* ---- the requests ---- */

struct setup_call {
    const struct request *step;
    const json_t *values;
};

/* With a secret, it is a login in all but name. A captured key is still an id.
 */
static json_t *
setup_list_secrets(struct engine *e, const struct request *step,
                   struct response *r)
{
    json_t *secrets = mempool_json(&r->pool, json_array());
    json_t *more = mempool_json(&r->pool, json_array()), *one;
    size_t i;

    issued_find_fields(r, false, secrets);
    issued_find_cookies(e, r, NULL, secrets);
    issued_find_captured(step, r, secrets);
    if (json_array_size(secrets) > 0)
        issued_find_fields(r, true, more);
    json_array_foreach (more, i, one) {
        bool is_id = false;

        REQUEST_EACH (c, step->captures)
            is_id |= json_equal(one, place_cut(r, c));
        if (!is_id)
            json_array_append(secrets, one);
    }
    return secrets;
}

static json_t *
setup_send(struct engine *e, void *argument)
{
    const struct setup_call *call = argument;
    struct mempool *p = &e->now.pool;
    struct response *r = login_send(
        e, call->step,
        mempool_with(p, call->values, "operation", engine_random_id(e)), NULL);
    json_t *secrets, *values;

    if (r == NULL)
        return NULL;
    secrets = setup_list_secrets(e, call->step, r);
    issued_hide(e, secrets);
    if (setup_require_success(e, call->step, r) < 0 ||
        (values = setup_capture(e, call->step, r, NULL)) == NULL)
        return NULL;
    return mempool_json(
        p, json_pack("{s:O, s:O}", "values", values, "secrets", secrets));
}

/* The history gets the captures, for a restart on recorded disks. */
static int
setup_run(struct engine *e, const char *name, struct setup_call call)
{
    json_t *made = shared_once(e, name, NULL, setup_send, &call);

    if (made == NULL)
        return trouble_before_effect(&e->trouble, "setup: ");
    if (e->session != NULL && json_object_size(e->prepared) >= SETUP_KEPT_MAX)
        json_object_clear(e->prepared);
    json_object_set(e->prepared, name, made);
    if (!names_has(e->now.facts, "captures"))
        json_object_set_new(e->now.facts, "captures", json_object());
    json_object_set_new(
        json_object_get(e->now.facts, "captures"), name,
        json_pack("{s:O*}", "values", json_object_get(made, "values")));
    return 0;
}

json_t *
setup_prepare(struct engine *e, json_t *values)
{
    struct mempool *p = &e->now.pool;

    REQUEST_EACH (step, e->shared.setup) {
        const char *each = json_get_text(step->declared, "each"), *name;
        char uuid[TEXT_UUID_SIZE] = "";

        if (each[0] != '\0' && !names_has(values, each))
            continue;
        if (each[0] != '\0')
            text_uuid(text_of(p, json_object_get(values, each)), uuid);
        name = mempool_printf(p, "setup-%td%s%s", step - e->shared.setup.at,
                              each[0] != '\0' ? "-" : "", uuid);
        if (!names_has(e->prepared, name) &&
            setup_run(e, name, (struct setup_call){step, values}) < 0)
            return NULL;
        values = mempool_merge(p, json_get_path(e->prepared, name, "values"),
                               values);
    }
    return values;
}

/* ---- one object for each key ---- */

/* Returns whether a request has run several times, and always captured the
 * same. */
static bool
setup_is_constant(struct engine *e, const struct request *step,
                  const char *name)
{
    struct mempool *p = &e->now.pool;
    const json_t *first = NULL;
    size_t count = 0;
    glob_t files;

    if (e->session == NULL)
        return false;
    dir_glob(e->session,
             mempool_printf(p, "setup-%td-*", step - e->shared.setup.at),
             &files);
    for (size_t i = 0; i < files.gl_pathc && !names_has(e->varying, name);
         i++) {
        CLEANUP_FREE char *text = file_read(
            files.gl_pathv[i], SETUP_FILE_BYTES_MAX, NULL, &(struct error){0});
        const json_t *value = json_get_path(
            text_parse_json(p, text_span(text ?: "")), "values", name);

        if (value == NULL) /* another client still waits for the response */
            continue;
        first = first ?: value;
        count++;
        if (!json_equal(first, value))
            names_add(e->varying, name);
    }
    globfree(&files);
    return count > 1 && !names_has(e->varying, name);
}

static bool
setup_is_sent(const struct engine *e, const struct request *r, const char *name)
{
    bool is_sent = names_has(r->sends, name);

    REQUEST_EACH (h, e->shared.headers)
        is_sent |= names_has(h->value->names, name);
    return is_sent;
}

/* Once a capture has varied, its place is declared correctly, so a repeated id
 * is the server's doing and is checked. */
static int
setup_require_own(struct engine *e, const struct request *r, const char *each)
{
    SCOPED_BUF(ids);

    REQUEST_EACH (step, e->shared.setup) {
        REQUEST_EACH (c, step->captures) {
            if (!json_get_is(step->declared, "each", each) ||
                !setup_is_sent(e, r, c->name))
                continue;
            if (names_has(e->varying, c->name) ||
                !setup_is_constant(e, step, c->name))
                return 0;
            buf_printf(&ids, "%s%s", ids.len > 0 ? ", " : "", c->name);
        }
    }
    return ids.len == 0
               ? 0
               : trouble_set(
                     &e->trouble, TROUBLE_FAILED | TROUBLE_MISREAD,
                     "setup: each %s captured the same %s, so they would "
                     "share one object (check 'captures')",
                     each, ids.data);
}

int
setup_require_own_object(struct engine *e, const struct request *r,
                         const json_t *values)
{
    REQUEST_EACH (step, e->shared.setup) {
        const char *each = json_get_string(step->declared, "each");

        if (each != NULL && names_has(values, each) &&
            !setup_is_sent(e, r, each) && setup_require_own(e, r, each) < 0)
            return -1;
    }
    return 0;
}
