/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>
#include <sys/random.h>

#include "base/arena.h"
#include "base/id128.h"
#include "systems/requests/engine-internal.h"
#include "systems/requests/tls.h"

/* With "hang_up", Ordeal loses a response on purpose, and the timeout limits
 * only the wait for it. The request must still reach the server, and gets this
 * long. */
constexpr int64_t ENGINE_HANG_UP_SEND_NS = 900 * NS_PER_MS;

int64_t
engine_left_ns(const struct engine *e)
{
    int64_t left_ns = e->now.deadline_ns - clock_now_ns(clock_monotonic());

    return MAX(left_ns, NS_PER_MS);
}

json_t *
engine_random_id(struct engine *e)
{
    char text[ID128_TEXT_SIZE];
    struct id128 id;

    while (getrandom(&id, sizeof(id), 0) != sizeof(id))
        continue;
    id128_format(id, text);
    return mempool_string(&e->now.pool, text, strlen(text));
}

json_t *
engine_fact_list(struct engine *e, const char *key)
{
    if (!names_has(e->now.facts, key))
        json_object_set_new_nocheck(e->now.facts, key, json_array());
    return json_object_get(e->now.facts, key);
}

/* ---- a client ---- */

/* Returns a copy with the values of secrets. They have no placeholders, so in a
 * template each '{' is doubled. */
static json_t *
engine_reveal(const json_t *value, const json_t *secrets, bool in_template)
{
    json_t *copy, *item;
    const char *key;
    size_t i;

    if (template_is_secret(value)) {
        const char *secret =
            template_secret(secrets, json_get_text(value, "secret"));
        SCOPED_BUF(text);

        pattern_replace(&text, PATTERN("(\\{)"), secret, strlen(secret),
                        in_template ? "{" : "");
        return json_string_nocheck(buf_text(&text));
    }
    if (!json_is_array(value) && !json_is_object(value))
        return json_deep_copy(value);
    copy = json_is_array(value) ? json_array() : json_object();
    json_array_foreach (value, i, item)
        json_array_append_new(copy, engine_reveal(item, secrets, in_template));
    json_object_foreach ((json_t *)value, key, item)
        json_object_set_new(
            copy, key,
            engine_reveal(item, secrets,
                          in_template ||
                              text_is_among(key, REQUEST_SENT_KEYS)));
    return copy;
}

/* Adds the placeholders with which the paths of any requests begin. */
static void
engine_note_links(struct engine *e, const json_t *declared)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *name = template_url_name(&p, json_object_get(declared, "path"));
    json_t *item;
    size_t i;

    if (name != NULL)
        names_add(e->followed, name);
    json_array_foreach (declared, i, item)
        engine_note_links(e, item);
    json_object_foreach ((json_t *)declared, name, item)
        engine_note_links(e, item);
}

static void
engine_note_captures(struct engine *e, const struct requests *requests)
{
    REQUEST_EACH (r, *requests)
        REQUEST_EACH (c, r->captures)
            names_add(e->captured, c->name);
}

static int
engine_parse_workload(struct engine *e, const char *name,
                      struct request_map *ret, struct error *err)
{
    const json_t *declared = json_get_path(e->options, "requests", name);

    if (place_is_empty(declared) ||
        request_parse_map(&e->context, declared, ret, err) == 0)
        return 0;
    error_wrap_key(err, name);
    return error_wrap_key(err, "requests");
}

static int
engine_read_options(struct engine *e, struct error *err)
{
    const json_t *tls = json_object_get(e->options, "tls");
    const char *user = json_get_text(e->options, "user");

    if (tls != NULL && !json_is_false(tls)) {
        if (tls_read_option(&e->pool, tls, e->setting.directory, &e->tls, err) <
            0)
            return -1;
        e->setting.tls = &e->tls;
    }
    if (user[0] != '\0') {
        const char *pair = mempool_printf(
            &e->pool, "%s:%s", user, json_get_text(e->options, "password"));
        SCOPED_BUF(basic);

        text_put_base64(&basic, pair, strlen(pair));
        e->basic = mempool_take(&e->pool, &basic);
    }
    if (request_parse_shared(&e->context, e->options, &e->shared, err) < 0 ||
        engine_parse_workload(e, e->capability ?: "", &e->requests, err) < 0)
        return -1;
    engine_note_links(e, e->options);
    engine_note_captures(e, &e->shared.login);
    engine_note_captures(e, &e->shared.setup);
    REQUEST_EACH (one, e->requests)
        engine_note_captures(e, &one->request->steps);
    return 0;
}

struct engine *
engine_open(const struct engine_setting *setting, struct error *err)
{
    struct engine *e = xcalloc(1, sizeof(*e));
    json_t **maps[] = {&e->captured, &e->followed, &e->logins,    &e->jars,
                       &e->pauses,   &e->prepared, &e->varying,   &e->versions,
                       &e->proven,   &e->marks,    &e->operations};
    struct mempool *p = &e->pool;
    const json_t *secrets = mempool_json(p, json_deep_copy(setting->secrets));

    for (size_t i = 0; i < ARRAY_LEN(maps); i++)
        *maps[i] = mempool_json(p, json_object());
    e->greeting = mempool_json(p, json_deep_copy(setting->greeting));
    e->options =
        mempool_json(p, engine_reveal(json_object_get(e->greeting, "options"),
                                      secrets, false));
    e->capability = json_get_string(e->greeting, "capability");
    e->session = json_get_string(e->greeting, "session");
    json_object_update(e->prepared, json_object_get(e->greeting, "prepared"));
    e->context = (struct request_context){
        .pool = p,
        .transport = setting->transport,
        .secrets = secrets,
        .headers = json_object_get(e->options, "headers"),
        .retries = e->options};
    e->setting = (struct transport_setting){
        .options = e->options,
        .directory = mempool_printf(p, "%s", setting->directory ?: "."),
        .connector = setting->connector};
    if (engine_read_options(e, err) == 0 &&
        (e->transport = setting->transport->open(&e->setting, err)) != NULL)
        return e;
    engine_close(e);
    return NULL;
}

void
engine_close(struct engine *e)
{
    if (e == NULL)
        return;
    if (e->transport != NULL)
        e->context.transport->close(e->transport);
    mempool_release(&e->pool);
    free(e);
}

static int
engine_check_steps(struct engine *e, const struct requests *steps,
                   const char *key, struct error *err)
{
    REQUEST_EACH (r, *steps)
        if (e->context.transport->check(e->transport, r->declared, err) < 0)
            return error_wrap_key(err, key);
    return 0;
}

int
engine_check(struct engine *e, struct error *err)
{
    const char *workload;
    json_t *unused;

    if (e->context.transport->check == NULL)
        return 0;
    if (engine_check_steps(e, &e->shared.login, "login", err) < 0 ||
        engine_check_steps(e, &e->shared.setup, "setup", err) < 0)
        return -1;
    REQUEST_EACH (one, e->shared.statuses)
        if (engine_check_steps(e, &one->request->steps, "status", err) < 0)
            return -1;
    json_object_foreach (json_object_get(e->options, "requests"), workload,
                         unused) {
        struct request_map map = {0};

        if (engine_parse_workload(e, workload, &map, err) < 0)
            return -1;
        REQUEST_EACH (one, map) {
            if (engine_check_steps(e, &one->request->steps, one->name, err) <
                0) {
                error_wrap_key(err, workload);
                return error_wrap_key(err, "requests");
            }
        }
    }
    return 0;
}

/* ---- an attempt ---- */

static json_t *
engine_values(struct engine *e)
{
    const json_t *asked = e->now.question;
    json_t *values = mempool_with(&e->now.pool, NULL, "node",
                                  json_object_get(asked, "node"));

    json_object_set_new_nocheck(
        values, "client", json_integer(json_get_int(e->greeting, "client")));
    json_object_set_nocheck(values, "operation",
                            json_object_get(asked, "operation"));
    json_object_update(values, json_object_get(asked, "args"));
    return values;
}

/* Sends only the requests of 'setup' (systems/program/requests.h). This attempt
 * is not recorded, so a later one must report the captures. */
static json_t *
engine_try_setup(struct engine *e)
{
    json_t *before = e->prepared, *values;

    e->prepared = mempool_merge(&e->now.pool, before, NULL);
    values = setup_prepare(e, engine_values(e));
    e->prepared = before;
    return values == NULL ? NULL : mempool_json(&e->now.pool, json_object());
}

static json_t *
engine_run(struct engine *e, struct request *r)
{
    json_t *values = engine_values(e);

    if (json_get_bool(e->now.question, "whole"))
        return (values = setup_prepare(e, values)) == NULL
                   ? NULL
                   : whole_exchange(e, r, values);
    if (strcmp(e->now.function, "status") != 0 &&
        ((values = setup_prepare(e, values)) == NULL ||
         setup_require_own_object(e, r, values) < 0))
        return NULL;
    return r->steps.count == 1 ? perform(e, r, values)
                               : steps_run(e, r, values);
}

static json_t *
engine_attempt(struct engine *e)
{
    const json_t *declared = json_object_get(e->now.question, "request");
    struct request *r = request_find(&e->requests, e->now.function);

    if (declared != NULL) {
        struct request_context context = e->context;
        struct error err = {0};

        context.pool = &e->now.pool;
        if ((r = request_parse(&context, declared, &err)) == NULL)
            return ENGINE_STOP(e, TROUBLE_FAILED | TROUBLE_FINAL,
                               "invalid_request: %s", err.text);
        engine_note_links(e, declared);
    } else if (strcmp(e->now.function, "status") == 0) {
        r = request_find(&e->shared.statuses,
                         json_get_text(e->now.question, "role"))
                ?: request_find(&e->shared.statuses, "all");
    }
    if (r != NULL)
        return engine_run(e, r);
    return strcmp(e->now.function, "setup") == 0
               ? engine_try_setup(e)
               : ENGINE_STOP(e, TROUBLE_FAILED | TROUBLE_FINAL, "not_declared");
}

static void
engine_put_trouble(json_t *answer, const struct trouble *t)
{
    SCOPED_BUF(text);

    text_put_valid(&text, t->text, strlen(t->text));
    json_object_set_new(answer, "error", json_string(buf_text(&text)));
    if (t->kind & TROUBLE_FINAL)
        json_object_set(answer, "again", json_false());
    if (t->kind & TROUBLE_MISREAD) {
        json_object_set(answer, "misread", json_true());
        json_object_set(answer, "transient",
                        json_boolean(t->kind & TROUBLE_TRANSIENT));
    }
}

/* A replay may lack what later requests need, and a sign of trouble explains a
 * missing result. */
static void
engine_explain_misread(struct engine *e)
{
    if ((e->trouble.kind & (TROUBLE_MISREAD | TROUBLE_FAILED)) !=
        TROUBLE_MISREAD)
        return;
    if (names_has(e->now.facts, "duplicate"))
        trouble_set(&e->trouble, TROUBLE_UNKNOWN, "duplicate");
    else if (e->now.doubt_count > 0)
        e->trouble = e->doubt;
}

json_t *
engine_answer(struct engine *e, const json_t *question)
{
    int64_t timeout_ns = json_get_int(question, "timeout_ms") * NS_PER_MS;
    int64_t hang_up_ns = json_get_bool(question, "hang_up") ? timeout_ns : 0;
    const char *function = json_get_text(question, "function");
    json_t *answer = json_object(), *result;

    if (hang_up_ns > 0)
        timeout_ns = MAX(timeout_ns, ENGINE_HANG_UP_SEND_NS);
    e->now = (struct attempt){
        .question = question,
        .function = function,
        .stock = json_get_path(e->greeting, "functions", function),
        .deadline_ns = clock_now_ns(clock_monotonic()) + timeout_ns,
        .hang_up_ns = hang_up_ns,
        .facts = answer};
    json_object_set_nocheck(answer, "id", json_object_get(question, "id"));
    result = engine_attempt(e);
    if (result == NULL) {
        engine_explain_misread(e);
        json_object_del(answer, "position");
    }
    json_object_set_new_nocheck(
        answer, "outcome",
        json_string_nocheck(result != NULL                     ? "ok"
                            : e->trouble.kind & TROUBLE_FAILED ? "fail"
                                                               : "unknown"));
    json_object_set_nocheck(answer, "result", result);
    if (result == NULL || e->now.doubt_count > 0)
        engine_put_trouble(answer, result == NULL ? &e->trouble : &e->doubt);
    mempool_release(&e->now.pool);
    return answer;
}
