/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One client is never refused a lock, and seldom a resource, so its exchange
 * does not show how a client program reports that. Here a second one asks for
 * what the first has got. Only the form of the responses is checked.
 */
#include "config.h"

#include "base/collections.h"
#include "base/json-get.h"
#include "base/program/locks.h"
#include "base/program/wrote.h"
#include "base/signals.h"
#include "harness/run/default-seed.h"
#include "harness/run/system-test-internal.h"
#include "systems/functions.h"
#include "systems/program/protocol.h"
#include "workloads/by-hand.h"

#define REFUSAL_TIMEOUT_NS (2 * NS_PER_S)
/* The rival may wait for the lock. */
#define REFUSAL_RIVAL_TIMEOUT_NS (300 * NS_PER_MS)
/* No workload uses this number for a lock, an owner or a holder. */
#define REFUSAL_UNUSED 999999

struct refusal_party {
    struct client *client;
    json_t *values; /* for the arguments of its requests */
    bool granted;
};

static void
refusal_send(struct system_test *t, const char *capability,
             const char *function, struct refusal_party *p, struct rng *rng)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *args = json_object();
    json_auto_t *result = NULL;
    struct attempt_result r;
    struct operation op;
    const char *name;
    json_t *type;

    json_object_foreach (
        json_get_path(functions_of(capability), function, "args"), name, type)
        if (json_object_get(p->values, name) != NULL)
            json_object_set(args, name, json_object_get(p->values, name));
    if (by_hand_operation(capability, function, args, rng, &a, &op,
                          &(struct error){0}) < 0)
        return;
    p->client->ops->invoke(p->client, &op, t->node % t->node_count,
                           p->client->usual_timeout_ns, &a, &r);
    system_note_complaint(t, function, &r);
    p->granted = r.kind == EVENT_OK && response_wrote(NULL, &r.fields);
    result = fields_to_json(&r.fields);
    json_object_set(p->values, "token", json_object_get(result, "token"));
    json_object_set(p->values, "reservation", json_object_get(result, "value"));
}

void
system_provoke_refusal(struct system_test *t, const char *capability)
{
    bool reserves = string_is(capability, "reservations");
    const char *grant = reserves ? "reserve" : "acquire";
    struct refusal_party parties[2] = {0};
    struct rng rng;

    if (protocol_name(t->system->params) != NULL ||
        json_get_path(functions_stock(), capability, grant) == NULL)
        return;
    system_awaits(t, "a refusal of '%s'", grant);
    rng_init(&rng, default_seed("system test: refusal"));
    for (unsigned i = 0; i < ARRAY_LEN(parties) && !signals_came(); i++) {
        struct refusal_party *p = &parties[i];

        p->client =
            system_client_new(t->system, &t->deployment.provider.cluster,
                              capability, i, &(struct error){0});
        if (p->client == NULL)
            break;
        p->client->usual_timeout_ns =
            i == 0 ? REFUSAL_TIMEOUT_NS : REFUSAL_RIVAL_TIMEOUT_NS;
        p->values =
            json_pack("{s:i, s:i, s:i, s:i, s:i}", "resource", 0, "lock",
                      REFUSAL_UNUSED, "owner", REFUSAL_UNUSED - i, "holder",
                      REFUSAL_UNUSED - i, "ttl_ms", LOCK_TTL_MS);
        refusal_send(t, capability, grant, p, &rng);
    }
    for (unsigned i = 0; i < ARRAY_LEN(parties); i++) {
        if (parties[i].granted)
            refusal_send(t, capability, "release", &parties[i], &rng);
        if (parties[i].client != NULL)
            parties[i].client->ops->free(parties[i].client);
        json_decref(parties[i].values);
    }
}
