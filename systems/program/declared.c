/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "systems/program/declared.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/requests/engine.h"

struct declared_client {
    struct connector connector; /* first: handed out */
    const struct cluster *cluster;
    const json_t *params;
    int from;
    struct engine *engine;
};

bool
declared_applies(const json_t *params)
{
    return transport_find(protocol_name(params)) != NULL;
}

static bool
declared_leads_to(const struct declared_client *d, unsigned node, uint16_t port,
                  const struct transport_endpoint *to)
{
    struct dial_way way;

    return port != 0 &&
           dial_find_way(d->cluster->dialer, node, port, d->from, &way) &&
           way.port == to->port;
}

/* Clients know a port as programs reach it, which may be through another. */
static uint16_t
declared_own_port(const struct declared_client *d, unsigned node,
                  const struct transport_endpoint *to)
{
    const json_t *ports =
        json_get_path(d->params, ROLES_KEY, to->role ?: "", "ports")
            ?: json_object_get(d->params, "ports");
    json_t *port;
    size_t i;

    json_array_foreach (ports, i, port)
        if (declared_leads_to(d, node, (uint16_t)json_integer_value(port), to))
            return (uint16_t)json_integer_value(port);
    return declared_leads_to(d, node, to->port, to) ? to->port : 0;
}

/* dial_check() reports a dial that the harness could not make. */
static int
declared_connect(struct connector *connector,
                 const struct transport_endpoint *to, int64_t timeout_ns,
                 struct trouble *t)
{
    const struct declared_client *d = (struct declared_client *)connector;
    struct dial_answer answer = {.outcome = DIAL_SILENT};

    for (unsigned i = 0; d->cluster != NULL && i < d->cluster->node_count;
         i++) {
        uint16_t port = strcmp(d->cluster->nodes[i].name, to->node) == 0
                            ? declared_own_port(d, i, to)
                            : 0;

        if (port != 0)
            dial(d->cluster->dialer, i, port, d->from, timeout_ns, &answer,
                 &(struct error){0});
    }
    return transport_take_socket(&answer, t);
}

struct declared_client *
declared_open(const json_t *params, const struct cluster *c, int from,
              const json_t *greeting, struct error *err)
{
    struct declared_client *d = xcalloc(1, sizeof(*d));
    json_auto_t *secrets = environment_exported_secrets(params);

    *d = (struct declared_client){{declared_connect}, c, params, from, NULL};
    d->engine = engine_open(
        &(struct engine_setting){
            .transport = transport_find(protocol_name(params)),
            .connector = &d->connector,
            .greeting = greeting,
            .secrets = secrets,
            .directory = json_get_string(params, "directory")},
        err);
    if (d->engine != NULL)
        return d;
    free(d);
    return NULL;
}

json_t *
declared_answer(struct declared_client *d, const json_t *question)
{
    return engine_answer(d->engine, question);
}

void
declared_close(struct declared_client *d)
{
    if (d != NULL)
        engine_close(d->engine);
    free(d);
}

static int
declared_check(const json_t *params, json_t *options, struct error *err)
{
    json_auto_t *greeting = json_pack("{s:O}", "options", options);
    struct declared_client *d =
        declared_open(params, NULL, DIAL_FROM_DRIVER, greeting, err);
    int rc = d == NULL ? -1 : engine_check(d->engine, err);

    declared_close(d);
    return rc;
}

int
declared_probe(const json_t *params, struct error *err)
{
    json_auto_t *options = protocol_options(params);

    return declared_check(params, options, err) < 0
               ? error_wrap(err, "protocol %s", protocol_name(params))
               : 0;
}

int
declared_check_schema(const json_t *params, struct error *err)
{
    const struct transport_ops *ops = transport_find(protocol_name(params));
    json_auto_t *options = NULL;
    struct error found = {0};

    if (ops == NULL || ops->check == NULL)
        return 0;
    options = protocol_options(params);
    json_object_del(options, "tls");
    if (declared_check(params, options, &found) == 0 ||
        found.kind != ERROR_CONFIG)
        return 0;
    *err = found;
    return error_wrap_key(err, PROTOCOL_KEY);
}
