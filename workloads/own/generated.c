/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A workload whose operations a program makes. The program starts with the
 * first request, and answers each line with a line
 * (docs/WORKLOADS.md).
 *
 * Failure modes: a program that hangs, ends or writes anything else has lost
 * its state. It is not started again, and the workload is broken.
 */
#include "config.h"

#include "base/params.h"
#include "base/program/any-json.h"
#include "base/program/talk.h"
#include "systems/program/environment.h"
#include "workloads/own/own.h"

#define GENERATED_PROTOCOL 1
/* Clients wait for each response, so this is below the load's margin. */
#define GENERATED_TIMEOUT_MAX_NS (20 * NS_PER_S)

struct generated {
    struct own own;
    json_t *hello;     /* NULL: the program was started */
    json_t *completed; /* since the last request */
    int64_t timeout_ns;
    struct talk talk;
    struct buf response;
};

static void
generated_fail(struct generated *g, const char *request, const char *what)
{
    const char *said;

    talk_end(&g->talk);
    said = talk_last_line(&g->talk);
    own_break(&g->own, "the generator %s when asked for '%s'%s%s", what,
              request, said[0] == '\0' ? "" : "; it said: ", said);
}

/* Takes 'request'. Returns the response, which has the type, or NULL. */
static json_t *
generated_exchange(struct generated *g, const char *name, json_t *request,
                   json_type type, int64_t timeout_ns)
{
    CLEANUP_FREE char *text = json_dumps(request, JSON_COMPACT);
    CLEANUP_FREE char *line = xasprintf("%s\n", text), *what = NULL;
    enum talk_outcome outcome =
        talk_ask(&g->talk, line, clock_now_ns(clock_monotonic()) + timeout_ns,
                 &g->response);
    json_auto_t *json = json_loadb(buf_text(&g->response), g->response.len,
                                   JSON_REJECT_DUPLICATES, NULL);

    json_decref(request);
    if (outcome == TALK_ANSWERED && json != NULL && json_typeof(json) == type)
        return TAKE(json);
    if (outcome == TALK_ANSWERED)
        what = xasprintf("wrote '%.150s' instead of a JSON %s",
                         buf_text(&g->response),
                         type == JSON_ARRAY ? "array" : "object");
    else if (outcome == TALK_SILENT)
        what = xasprintf("did not answer within %g s",
                         (double)timeout_ns / (double)NS_PER_S);
    else
        what = xstrdup(outcome == TALK_ENDED ? "ended"
                                             : "wrote a line of over 1 MiB");
    generated_fail(g, name, what);
    return NULL;
}

static void
generated_start(struct generated *g)
{
    const struct cluster *c = g->own.base.cluster;
    CLEANUP_FREE char *log =
        c == NULL ? NULL
                  : xasprintf("%s/" SYSTEM_CLIENTS_DIR "/generator.log",
                              c->runtime_dir);
    CLEANUP_FREE char *command = environment_command(
        g->own.system_params, json_get_text(g->own.base.own, "generator"));
    const char *const argv[] = {"sh", "-c", command, NULL};
    json_auto_t *hello = TAKE(g->hello), *response = NULL;
    struct error err = {0};

    if (talk_init(&g->talk, log, &err) < 0 ||
        talk_start(&g->talk, argv, own_directory(&g->own), 0, &err) < 0) {
        own_break(&g->own, "the generator did not start: %s", err.text);
        return;
    }
    response = generated_exchange(g, "protocol", TAKE(hello), JSON_OBJECT,
                                  GENERATED_TIMEOUT_MAX_NS);
    if (response != NULL &&
        json_get_int(response, "protocol") != GENERATED_PROTOCOL)
        generated_fail(g, "protocol", "did not write {\"protocol\":1}");
}

/* 'client' is NULL or a number, and is taken. */
static json_t *
generated_ask(struct generated *g, const char *name, json_t *client,
              json_type type)
{
    json_auto_t *request =
        json_pack("{s:s, s:o*, s:o}", "request", name, "client", client,
                  "completed", g->completed);

    g->completed = json_array();
    if (g->hello != NULL)
        generated_start(g);
    if (g->own.base.broken != NULL)
        return NULL;
    return generated_exchange(g, name, TAKE(request), type, g->timeout_ns);
}

static bool
generated_setup(struct workload *w, struct arena *a, struct workload_step *ret)
{
    struct generated *g = (struct generated *)w;

    if (g->own.setup == NULL)
        g->own.setup = generated_ask(g, "setup", NULL, JSON_ARRAY);
    return own_setup_step(&g->own, a, ret);
}

static void
generated_next(struct workload *w, unsigned client, struct arena *a,
               struct workload_step *ret)
{
    struct generated *g = (struct generated *)w;
    json_auto_t *operation =
        generated_ask(g, "next", json_integer(client), JSON_OBJECT);

    own_step(&g->own, client, operation, a, ret);
}

static void
generated_done(struct workload *w, unsigned client, const struct operation *op,
               const struct attempt_result *r)
{
    json_array_append_new(((struct generated *)w)->completed,
                          json_pack("{s:i, s:s, s:o, s:s, s:o}", "client",
                                    (int)client, "function", op->function,
                                    "args", any_json_from_fields(&op->args),
                                    "outcome", event_kind_name(r->kind),
                                    "result",
                                    any_json_from_fields(&r->fields)));
}

static bool
generated_sweep(struct workload *w, unsigned *cursor, struct arena *a,
                struct workload_step *ret)
{
    struct generated *g = (struct generated *)w;

    if (*cursor == 0) {
        json_decref(g->own.final);
        g->own.final = generated_ask(g, "final", NULL, JSON_ARRAY);
    }
    return own_final_step(&g->own, cursor, a, ret);
}

static void
generated_free(struct workload *w)
{
    struct generated *g = (struct generated *)w;

    talk_release(&g->talk);
    buf_release(&g->response);
    json_decref(g->hello);
    json_decref(g->completed);
    own_release(&g->own);
    free(g);
}

/* Moves the parameters that the declaration has and Ordeal does not know out of
 * o->params, and returns them. */
static json_t *
generated_take_own_params(struct own *o)
{
    json_t *own = json_object(), *value;
    const char *key;

    json_object_foreach (json_object_get(o->base.own, "params"), key, value) {
        if (own_knows_param(key))
            continue;
        json_object_set(own, key, json_object_get(o->params, key));
        json_object_del(o->params, key);
    }
    return own;
}

struct workload *
generated_new(const struct own_spec *spec, struct error *err)
{
    static const struct workload_ops ops = {.setup = generated_setup,
                                            .next = generated_next,
                                            .done = generated_done,
                                            .sweep = generated_sweep,
                                            .free = generated_free};
    struct generated *g = xcalloc(1, sizeof(*g));

    own_init(&g->own, spec, &ops);
    talk_init(&g->talk, NULL, err);
    buf_init(&g->response, TALK_LINE_BYTES_MAX);
    g->completed = json_array();
    /* JavaScript's numbers hold 53 bits. */
    g->hello = json_pack("{s:i, s:s, s:I, s:i, s:o}", "protocol",
                         GENERATED_PROTOCOL, "workload", spec->name, "seed",
                         (json_int_t)(spec->seed % (UINT64_C(1) << 53)),
                         "clients", (int)spec->client_count, "params",
                         generated_take_own_params(&g->own));
    g->timeout_ns = GENERATED_TIMEOUT_MAX_NS;
    if (params_duration(g->own.base.own, "timeout", &g->timeout_ns, err) < 0 ||
        own_take_params(&g->own, NULL, false, err) < 0) {
        generated_free(&g->own.base);
        return NULL;
    }
    if (g->timeout_ns > GENERATED_TIMEOUT_MAX_NS)
        g->timeout_ns = GENERATED_TIMEOUT_MAX_NS;
    return &g->own.base;
}
