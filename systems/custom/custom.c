/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A daemon of the user's that speaks the replica's HTTP API
 * (replica/API.md), described by a YAML file
 * (replica/README.md): which program it is, with which words it starts,
 * and what clients may ask of it. Everything else (svc, status, digests,
 * clients) is as for the replica.
 *
 * Its words are filled in (systems/words.h).
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "systems/crash-rules.h"
#include "systems/replica/replica.h"
#include "systems/service.h"
#include "systems/words.h"

#define CUSTOM_BINARY "/data/opt/custom"
#define CUSTOM_DATA "/data/custom"

static const char *const custom_keys[] = {
    "binary", "files", "arguments", "first_start", "capabilities", "limits",
};

static struct words_place
custom_place(const struct cluster *c, unsigned node, const char *capability)
{
    return (struct words_place){.cluster = c,
                                .node = node,
                                .data = CUSTOM_DATA,
                                .capability = capability,
                                .client_port = REPLICA_CLIENT_PORT,
                                .peer_port = REPLICA_PEER_PORT};
}

/* ---- params ---- */

static int
custom_check_files(const json_t *files, struct error *err)
{
    const char *to;
    json_t *from;

    if (files != NULL && !json_is_object(files))
        return error_key(err, "files",
                         "system custom: 'files' must be a map of paths on the "
                         "node to files here");
    json_object_foreach ((json_t *)files, to, from) {
        if (!json_is_string(from) || to[0] != '/' || strstr(to, "..") != NULL)
            return error_key(err, "files",
                             "system custom: 'files': '%s' must be an absolute "
                             "path on the node, with a file here",
                             to);
        if (strcmp(to, CUSTOM_BINARY) == 0 ||
            strcmp(to, CUSTOM_BINARY ".arguments") == 0 ||
            strcmp(to, CUSTOM_BINARY ".new") == 0)
            return error_key(err, "files",
                             "system custom: 'files': '%s' is Ordeal's own; "
                             "choose another path",
                             to);
    }
    return 0;
}

static int
custom_check_keys(const json_t *params, struct error *err)
{
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)params, key, value) {
        bool known = crash_rules_has_key(key);

        for (size_t i = 0; i < ARRAY_LEN(custom_keys); i++)
            known = known || strcmp(key, custom_keys[i]) == 0;
        if (!known)
            return error_key(err, key,
                             "system custom: unknown parameter '%s' "
                             "(replica/README.md)",
                             key);
    }
    if (!json_is_string(json_object_get(params, "binary")))
        return error_key(err, "binary",
                         "system custom: 'binary' must name a program here");
    return custom_check_files(json_object_get(params, "files"), err);
}

/* Words of the daemon and those of its first start. */
static int
custom_words(const json_t *params, const struct words_place *p,
             struct buf *words, struct buf *first, struct error *err)
{
    if (words_fill_list(words, json_object_get(params, "arguments"), p,
                        "system custom: 'arguments'", err) < 0)
        return -1;
    return words_fill_list(first, json_object_get(params, "first_start"), p,
                           "system custom: 'first_start'", err);
}

static int
custom_check(const struct system *s, struct error *err)
{
    const json_t *params = s->params;
    struct words_place place = custom_place(NULL, 0, "allocator");
    struct cluster none;
    CLEANUP(buf_release) struct buf words;
    CLEANUP(buf_release) struct buf first;

    words_place_any(&place, &none);
    buf_init(&words, SERVICE_WORDS_BYTES_MAX);
    buf_init(&first, SERVICE_WORDS_BYTES_MAX);
    if (custom_check_keys(params, err) < 0)
        return -1;
    return custom_words(params, &place, &words, &first, err);
}

static json_t *
custom_limits(const json_t *params, const char *capability)
{
    const json_t *limits = json_object_get(params, "limits");

    (void)capability;
    return json_is_object(limits) ? json_deep_copy(limits) : json_object();
}

/* ---- the node ---- */

static int
custom_put_files(const struct system_node *n, const json_t *files,
                 struct error *err)
{
    const char *to;
    json_t *from;

    json_object_foreach ((json_t *)files, to, from) {
        if (remote_put(n->remote, json_string_value(from), to, 0644, err) < 0)
            return -1;
    }
    return 0;
}

static int
custom_install(const struct system_node *n, const struct system_options *o,
               struct error *err)
{
    static const char *const dirs[] = {"/data/opt", "/data/log", CUSTOM_DATA,
                                       NULL};
    struct words_place place =
        custom_place(n->cluster, n->index, o->capability);
    const char *binary = json_get_string(n->system->params, "binary");
    CLEANUP(buf_release) struct buf words;
    CLEANUP(buf_release) struct buf first;

    buf_init(&words, SERVICE_WORDS_BYTES_MAX);
    buf_init(&first, SERVICE_WORDS_BYTES_MAX);
    if (o->bug != NULL)
        return error_set(err, ERROR_CONFIG,
                         "system custom has no planted bugs ('%s')", o->bug);
    buf_puts(&words, CUSTOM_BINARY "\n");
    if (custom_check(n->system, err) < 0 ||
        custom_words(n->system->params, &place, &words, &first, err) < 0 ||
        service_make_dirs(n, dirs, err) < 0 ||
        remote_put(n->remote, binary, CUSTOM_BINARY, 0755, err) < 0 ||
        custom_put_files(n, json_object_get(n->system->params, "files"), err) <
            0 ||
        service_install(n, service_selected(n), &words, &first, err) < 0)
        return error_wrap(err, "custom: install");
    return 0;
}

static struct client *
custom_client_new(const struct system *system, const struct cluster *c,
                  const char *capability, uint64_t client_id, struct error *err)
{
    if (system_serves(system, capability))
        return replica_client_new(c, client_id, err);
    error_set(err, ERROR_CONFIG, "system custom has no capability '%s'",
              capability);
    return NULL;
}

static const char *const custom_capabilities[] = {"allocator", "quota", "pool",
                                                  "block", NULL};
static const uint16_t custom_ports[] = {REPLICA_CLIENT_PORT};

static const struct service custom_service = {
    .name = "custom",
    .ports = custom_ports,
    .port_count = ARRAY_LEN(custom_ports),
    .words = "/data/opt/custom.arguments",
    .new_file = "/data/opt/custom.new",
    .log = "/data/log/custom.log",
};

static const struct system_ops custom_ops = {
    .check = custom_check,
    .install = custom_install,
    .start = service_start_selected,
    .stop = service_stop_selected,
    .ready = replica_ready,
    .client_new = custom_client_new,
    .limits = custom_limits,
    .collect = replica_collect,
};

const struct system system_custom = {
    .ops = &custom_ops,
    .name = "custom",
    .services = &custom_service,
    .service_count = 1,
    .capabilities = custom_capabilities,
    .one_capability = true,
    .promises = {.remembers = true,
                 .positions = true,
                 .one_primary = true,
                 .reference = true},
    .ports = custom_ports,
    .port_count = ARRAY_LEN(custom_ports),
    .peer_port = REPLICA_PEER_PORT,
    .process = &service_process_ops,
    .status = &replica_status_ops,
    .exits = &replica_exits,
    .memory_new = replica_memory_new,
    .digest = replica_digest,
};
