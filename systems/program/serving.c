/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the nodes of a described system serve, and what their "status" says.
 * Without "status" a node serves when its first port takes connections.
 */
#include "config.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/program/pods.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"

/* 'ret' says what is missing, "" when it serves. */
static void
program_look_port(const struct cluster *c, unsigned node, uint16_t port,
                  int64_t timeout_ns, char ret[static SYSTEM_MISSING_MAX])
{
    static const char *const words[] = {
        [DIAL_REFUSED] = "refuses connections",
        [DIAL_SILENT] = "does not answer",
    };
    struct dial_answer answer = {.fd = -1};
    struct error err = {0};

    ret[0] = '\0';
    if (dial(c->dialer, node, port, cluster_client_host(c, 0), timeout_ns,
             &answer, &err) < 0)
        snprintf(ret, SYSTEM_MISSING_MAX, "%.250s", err.text);
    else if (answer.outcome != DIAL_CONNECTED)
        snprintf(ret, SYSTEM_MISSING_MAX, "port %d %s", port,
                 words[answer.outcome]);
    else
        close(answer.fd);
}

/* A server that expects TLS closes a connection that begins without it. */
static bool
program_may_need_tls(const struct system *s, const char *error)
{
    const json_t *tls = json_get_path(s->params, PROTOCOL_KEY, "tls");

    return json_object_get(s->params, PROTOCOL_KEY) != NULL &&
           (tls == NULL || json_is_false(tls)) && strcmp(error, "reset") == 0;
}

/* S3 answers AccessDenied or InvalidAccessKeyId. */
static bool
program_may_need_keys(const struct system *s, const char *error)
{
    json_auto_t *options = protocol_options(s->params);

    return json_object_get(options, "access_key") != NULL &&
           strstr(error, "Access") != NULL;
}

static void
program_look_status(const struct system *s, const struct cluster *c,
                    unsigned node, int64_t timeout_ns,
                    char ret[static SYSTEM_MISSING_MAX])
{
    CLEANUP(arena_release) struct arena a = {0};
    struct attempt_result result;
    struct error err = {0};

    ret[0] = '\0';
    if (program_ask_status(s, c, node, timeout_ns, &a, &result, &err) < 0)
        snprintf(ret, SYSTEM_MISSING_MAX, "%.250s", err.text);
    else if (result.kind != EVENT_OK)
        snprintf(
            ret, SYSTEM_MISSING_MAX, "its status is '%s'%s", result.error,
            program_may_need_tls(s, result.error)
                ? "; if it expects TLS, set the protocol's option 'tls'"
            : program_may_need_keys(s, result.error)
                ? "; set the protocol's options 'access_key' and 'secret_key'"
                : "");
}

/* A further service with ports serves when the first takes connections. A pod
 * may become ready only through an "init", which waits for those that listen.
 */
static void
program_look_services(const struct system *s, const struct cluster *c,
                      unsigned node, enum system_readiness wanted,
                      int64_t timeout_ns, char ret[static SYSTEM_MISSING_MAX])
{
    for (unsigned i = 1; ret[0] == '\0' && i < s->service_count; i++) {
        const struct service *one = &s->services[i];
        char what[SYSTEM_MISSING_MAX] = "";
        bool of_pod =
            pods_is_kubelet(s, one) && (s->role == NULL || !s->role->job);

        if (service_runs_on(one, node) && one->port_count > 0 &&
            (!of_pod || wanted == SYSTEM_SERVES))
            program_look_port(c, node, one->ports[0], timeout_ns, what);
        if (what[0] != '\0' && of_pod)
            snprintf(ret, SYSTEM_MISSING_MAX, "the pod is not ready");
        else if (what[0] != '\0')
            snprintf(ret, SYSTEM_MISSING_MAX, "service '%.32s': %.190s",
                     one->name, what);
    }
}

bool
program_serves(const struct system *s, const struct cluster *c, unsigned node,
               enum system_readiness wanted, int64_t timeout_ns,
               char missing[static SYSTEM_MISSING_MAX])
{
    char what[SYSTEM_MISSING_MAX] = "";

    if (wanted == SYSTEM_SERVES && program_has_status(s))
        program_look_status(s, c, node, timeout_ns, what);
    else if (program_port(s->params) != 0)
        program_look_port(c, node, program_port(s->params), timeout_ns, what);
    program_look_services(s, c, node, wanted, timeout_ns, what);
    if (what[0] == '\0')
        return true;
    if (s->role == NULL)
        snprintf(missing, SYSTEM_MISSING_MAX, "%s: %.190s", c->nodes[node].name,
                 what);
    else
        snprintf(missing, SYSTEM_MISSING_MAX, "%.8s (%.32s): %.190s",
                 c->nodes[node].name, s->role->name, what);
    return false;
}

bool
program_ready(const struct system *s, const struct cluster *c,
              int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    return system_nodes_serve(s, c, node_set_all(c->node_count), SYSTEM_SERVES,
                              timeout_ns, missing);
}

/* Takes "digest", the state at "applied" or else at "commit". A long digest is
 * replaced by its hash. An empty one, which is yet to come, has only an index.
 */
static void
program_take_digest(const struct fields *f, struct system_digest *ret)
{
    const struct value *digest = fields_get(f, "digest");
    json_auto_t *json = NULL;
    CLEANUP_FREE char *dump = NULL;
    unsigned char hash[EVP_MAX_MD_SIZE];
    const char *text;
    int64_t index;
    unsigned len;

    if (digest != NULL && digest->type == VALUE_STRING &&
        digest->string.text[0] == '\0') {
        ret->index = 1;
        return;
    }
    if (digest == NULL || digest->type == VALUE_NULL ||
        (!fields_int(f, "applied", &index) && !fields_int(f, "commit", &index)))
        return;
    json = value_to_json(digest);
    dump = json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT);
    text = digest->type == VALUE_STRING ? digest->string.text : dump;
    ret->index = (uint64_t)index;
    if (strlen(text) < sizeof(ret->text))
        snprintf(ret->text, sizeof(ret->text), "%s", text);
    else if (EVP_Digest(text, strlen(text), hash, &len, EVP_sha256(), NULL) ==
             1)
        EVP_EncodeBlock((unsigned char *)ret->text, hash, (int)len);
}

static enum node_role
program_role(const char *word)
{
    static const char *const primaries[] = {"primary", "leader", "master"};
    static const char *const backups[] = {"backup",  "follower", "secondary",
                                          "standby", "replica",  "slave"};

    for (size_t i = 0; i < ARRAY_LEN(primaries); i++)
        if (strcasecmp(word, primaries[i]) == 0)
            return ROLE_PRIMARY;
    for (size_t i = 0; i < ARRAY_LEN(backups); i++)
        if (strcasecmp(word, backups[i]) == 0)
            return ROLE_BACKUP;
    return ROLE_OTHER;
}

/* {"role": "primary", "term": 3, "commit": 17}; one that says less is some
 * other. */
static int
program_status(const struct system *s, const struct cluster *c, unsigned node,
               int64_t timeout_ns, struct system_status *ret, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct attempt_result result;
    const char *role = "";
    int64_t term = 0, commit = 0;
    bool unique = true;

    memset(ret, 0, sizeof(*ret));
    if (program_ask_status(s, c, node, timeout_ns, &a, &result, err) < 0)
        return -1;
    program_last_shard(c, node, ret->shard);
    if (result.kind != EVENT_OK)
        return 0;
    fields_string(&result.fields, "role", &role);
    fields_int(&result.fields, "term", &term);
    fields_int(&result.fields, "commit", &commit);
    fields_bool(&result.fields, "term_unique", &unique);
    program_take_digest(&result.fields, &ret->digest);
    ret->term_unique = unique && term > 0;
    ret->term = (uint64_t)term;
    ret->commit_index = (uint64_t)commit;
    ret->role = program_role(role);
    return 0;
}

const struct system_status_ops program_status_ops = {.ask = program_status};
