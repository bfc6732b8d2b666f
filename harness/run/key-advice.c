/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/unset-keys.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/program/downstream.h"
#include "harness/run/key-advice.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "systems/stores.h"
#include "workloads/catalog.h"

#define ADVICE_LINE_WIDTH 22

/* Returns whether a declared request of the workload has a token. */
static bool
advice_declares_token(const struct system *s, const char *workload)
{
    const char *name;
    json_t *request;

    json_object_foreach (
        json_object_get(requests_declared(s->params), workload), name, request)
        if (requests_have_result(request, "token"))
            return true;
    return false;
}

/* Ordeal's own clients know what their tokens are. */
static bool
advice_has_tokens(const struct system *s)
{
    for (const char *const *c = s->capabilities; *c != NULL; c++)
        if (workload_has_grants(s, *c) &&
            (protocol_name(s->params) == NULL || advice_declares_token(s, *c)))
            return true;
    return false;
}

bool
key_advice_has_fencing(const struct system *s, const char *workload)
{
    return !string_is(s->promises.tokens, "handles") &&
           (requests_declared(s->params) != NULL
                ? advice_declares_token(s, workload)
                : s->promises.tokens != NULL);
}

static unsigned
advice_find_topics(const struct system *s)
{
    struct downstream_promises p = downstream_promises_of(s->params);
    json_auto_t *stores = system_list_stores(s, s->layout.node_count ?: 1);
    bool owed = p.promise != DOWNSTREAM_AT_MOST_ONCE;
    unsigned topics = 0;

    if (p.declared)
        topics |=
            TOPIC_JOBS | (owed ? TOPIC_OWED_JOBS : 0) |
            (p.promise == DOWNSTREAM_AT_LEAST_ONCE ? TOPIC_REPEATED_JOBS : 0) |
            (!owed || p.dead_letters ? TOPIC_LOSSY_JOBS : 0);
    if (advice_has_tokens(s))
        topics |= TOPIC_TOKENS;
    if (json_array_size(stores) > 0)
        topics |= TOPIC_STORES;
    if (s->status != NULL && json_get_int(s->params, "nodes") != 1)
        topics |= TOPIC_PRIMARY;
    return topics;
}

void
key_advice_print(const struct system *s, FILE *out)
{
    unsigned topics = advice_find_topics(s), count = 0;
    const char *map = NULL;

    /* A system in C has no system.yaml. */
    if (json_object_get(s->params, "client") == NULL)
        return;
    for (const struct unset_key *k = unset_keys; k->name != NULL; k++) {
        CLEANUP_FREE char *line = NULL;

        if (!(k->topic & topics) || unset_key_value(k, s->params) != NULL)
            continue;
        if (count++ == 0)
            fputs("A run that needs one of these keys ends as unknown. Add "
                  "to system.yaml each that is true:\n",
                  out);
        if (k->map != NULL && !string_is(k->map, map))
            fprintf(out, "  %s:\n", map = k->map);
        line = xasprintf("%s%s: %s", k->map == NULL ? "" : "  ", k->name,
                         k->strict);
        fprintf(out, "  %-*s # %s\n", ADVICE_LINE_WIDTH, line, k->promise);
    }
}
