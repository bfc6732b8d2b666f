/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AllocDB on a node with svc: the user's binary as "replica-daemon", and the
 * layout file that it wants.  That file never changes: who is primary in which
 * view stands in each replica's metadata, which the keeper writes (keeper.c).
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/json-get.h"
#include "systems/allocdb/allocdb.h"
#include "systems/program/program.h"
#include "systems/replica/replica.h"

#define ALLOCDB_BINARY "/data/opt/allocdb"
#define ALLOCDB_LAYOUT "/data/opt/allocdb.layout"

/* ---- parameters ---- */

/* The layout's numbers: AllocDB's defaults, but for bundles, of which it allows
 * none; and what the checkers call them. */
static const struct allocdb_setting {
    const char *key;
    int64_t value;
    const char *limit;
} allocdb_settings[] = {
    {"core.shard_id", 0, NULL},
    {"core.max_resources", 1024, "resources"},
    {"core.max_reservations", 1024, "reservations"},
    {"core.max_bundle_size", 4, "bundle"},
    {"core.max_operations", 4096, NULL},
    {"core.max_ttl_slots", 256, "ttl_slots"},
    {"core.max_client_retry_window_slots", 128, "retry_slots"},
    {"core.reservation_history_window_slots", 64, "history_slots"},
    {"core.max_expiration_bucket_len", 1024, "bucket"},
    {"engine.max_submission_queue", 64, NULL},
    {"engine.max_command_bytes", 4096, NULL},
    {"engine.max_expirations_per_tick", 64, NULL},
};

static int64_t
allocdb_setting(const json_t *params, const struct allocdb_setting *s)
{
    const json_t *given = json_get_path(params, "layout", s->key);

    return given == NULL ? s->value : json_integer_value(given);
}

static int
allocdb_check_layout(const json_t *layout, struct error *err)
{
    const char *key;
    json_t *value;

    if (layout != NULL && !json_is_object(layout))
        return error_key(err, "layout",
                         "system allocdb: 'layout' must be a map of keys of "
                         "its layout file to numbers");
    json_object_foreach ((json_t *)layout, key, value) {
        bool known = false;

        for (size_t i = 0; i < ARRAY_LEN(allocdb_settings); i++)
            known = known || strcmp(allocdb_settings[i].key, key) == 0;
        if (!known || !json_is_integer(value) ||
            json_integer_value(value) < 0 ||
            json_integer_value(value) > UINT32_MAX)
            return error_key(err, "layout",
                             "system allocdb: 'layout': '%s' is not one of "
                             "its numbers (systems/allocdb/README.md)",
                             key);
    }
    return 0;
}

/* {"binary": "/path/here", "layout": {"core.max_bundle_size": 1},
 * "common_clock": false} */
static int
allocdb_check(const struct system *s, struct error *err)
{
    const json_t *params = s->params;
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)params, key, value) {
        if (strcmp(key, "binary") != 0 && strcmp(key, "layout") != 0 &&
            strcmp(key, "common_clock") != 0)
            return error_key(err, key,
                             "system allocdb: unknown parameter '%s'; it takes "
                             "'binary', 'layout' and 'common_clock'",
                             key);
    }
    value = json_object_get(params, "common_clock");
    if (value != NULL && !json_is_boolean(value))
        return error_key(err, "common_clock",
                         "system allocdb: 'common_clock' must be true or "
                         "false");
    if (!json_is_string(json_object_get(params, "binary")))
        return error_key(err, "binary",
                         "system allocdb: 'binary' must name your "
                         "allocdb-local-cluster, a program here");
    return allocdb_check_layout(json_object_get(params, "layout"), err);
}

static json_t *
allocdb_limits(const json_t *params, const char *capability)
{
    json_t *limits = json_object();

    (void)capability;
    for (size_t i = 0; i < ARRAY_LEN(allocdb_settings); i++) {
        const struct allocdb_setting *s = &allocdb_settings[i];

        if (s->limit != NULL)
            json_object_set_new(limits, s->limit,
                                json_integer(allocdb_setting(params, s)));
    }
    json_object_set_new(limits, "members",
                        json_integer(json_get_int(limits, "reservations") *
                                     json_get_int(limits, "bundle")));
    return limits;
}

/* ---- install ---- */

static void
allocdb_layout_replica(const struct system_node *n, unsigned i, struct buf *out)
{
    /* Its own addresses are where it listens, the others' where it connects. */
    const char *address =
        i == n->index ? "0.0.0.0" : n->cluster->nodes[i].cluster_address;
    unsigned id = i + 1;

    buf_printf(out,
               "replica.%u.role=%s\nreplica.%u.workspace_dir=" ALLOCDB_DATA "\n"
               "replica.%u.log_path=" ALLOCDB_DATA "/replica.log\n"
               "replica.%u.pid_path=" ALLOCDB_DATA "/replica.pid\n",
               id, i == 0 ? "primary" : "backup", id, id, id);
    buf_printf(out,
               "replica.%u.metadata_path=" ALLOCDB_METADATA "\n"
               "replica.%u.snapshot_path=" ALLOCDB_DATA "/state.snapshot\n"
               "replica.%u.wal_path=" ALLOCDB_WAL "\n",
               id, id, id);
    buf_printf(out,
               "replica.%u.control_addr=%s:%d\nreplica.%u.client_addr=%s:%d\n"
               "replica.%u.protocol_addr=%s:%d\n",
               id, address, ALLOCDB_CONTROL_PORT, id, address,
               ALLOCDB_CLIENT_PORT, id, address, ALLOCDB_PEER_PORT);
}

static void
allocdb_layout(const struct system_node *n, const json_t *params,
               struct buf *out)
{
    buf_printf(out,
               "version=1\nworkspace_root=" ALLOCDB_DATA "\ncurrent_view=1\n"
               "replica_count=%d\n",
               ALLOCDB_NODES);
    for (size_t i = 0; i < ARRAY_LEN(allocdb_settings); i++)
        buf_printf(out, "%s=%" PRId64 "\n", allocdb_settings[i].key,
                   allocdb_setting(params, &allocdb_settings[i]));
    for (unsigned i = 0; i < ALLOCDB_NODES; i++)
        allocdb_layout_replica(n, i, out);
}

static int
allocdb_install(const struct system_node *n, const struct system_options *o,
                struct error *err)
{
    static const char *const dirs[] = {"/data/opt", "/data/log", ALLOCDB_DATA,
                                       NULL};
    const char *binary = json_get_string(n->system->params, "binary");
    bool apart =
        json_is_false(json_object_get(n->system->params, "common_clock"));
    CLEANUP(buf_release) struct buf words;
    CLEANUP(buf_release) struct buf first;
    CLEANUP(buf_release) struct buf layout;

    buf_init(&words, SERVICE_WORDS_BYTES_MAX);
    buf_init(&first, SERVICE_WORDS_BYTES_MAX);
    buf_init(&layout, SERVICE_WORDS_BYTES_MAX);
    if (o->bug != NULL)
        return error_set(err, ERROR_CONFIG,
                         "system allocdb has no planted bugs ('%s')", o->bug);
    buf_printf(&words,
               ALLOCDB_BINARY "\nreplica-daemon\n--layout-file\n" ALLOCDB_LAYOUT
                              "\n--replica-id\n%u\n",
               n->index + 1);
    allocdb_layout(n, n->system->params, &layout);
    if (allocdb_check(n->system, err) < 0 ||
        service_make_dirs(n, dirs, err) < 0 ||
        remote_put(n->remote, binary, ALLOCDB_BINARY, 0755, err) < 0 ||
        service_put_text(n, buf_text(&layout), ALLOCDB_LAYOUT, err) < 0 ||
        service_install(n, &allocdb_service, &words, &first, err) < 0 ||
        (n->index == 0 &&
         (allocdb_view_write(n->cluster, (struct allocdb_view){.number = 1},
                             err) < 0 ||
          allocdb_clock_choose(n->cluster, apart, err) < 0)))
        return error_wrap(err, "allocdb: install");
    return 0;
}

/* The next installation writes its own view; logical time begins at 0. */
static int
allocdb_reset(const struct cluster *c, struct error *err)
{
    CLEANUP_FREE char *slot = xasprintf("%s/allocdb.slot", c->runtime_dir);

    if (unlink(slot) < 0 && errno != ENOENT)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", slot);
    return 0;
}

/* ---- the daemon; never while the keeper rewrites one ---- */

static int
allocdb_start(const struct system_node *n, struct error *err)
{
    int lock = allocdb_lock(n->cluster, err), result;

    if (lock < 0)
        return -1;
    result = allocdb_catch_up(n, err);
    if (result == 0)
        result = service_start(n, &allocdb_service, err);
    close(lock);
    return result;
}

static int
allocdb_stop(const struct system_node *n, int64_t timeout_ns, struct error *err)
{
    int lock = allocdb_lock(n->cluster, err), result;

    if (lock < 0)
        return -1;
    result = service_stop(n, &allocdb_service, timeout_ns, err);
    close(lock);
    return result;
}

static int
allocdb_signal(const struct system_node *n, int signo, struct error *err)
{
    int lock = allocdb_lock(n->cluster, err), result;

    if (lock < 0)
        return -1;
    result = service_signal(n, &allocdb_service, signo, err);
    close(lock);
    return result;
}

/* ---- what a replica says ---- */

/* A primary that waits for its peers, as it does while they are cut off, does
 * not answer for seconds: it is there, and the operator knows its role. */
static int
allocdb_status(const struct system *system, const struct cluster *c,
               unsigned node, int64_t timeout_ns, struct system_status *ret,
               struct error *err)
{
    struct allocdb_status status;
    struct allocdb_view view;

    (void)err;
    allocdb_ask(c, node, timeout_ns, &status);
    *ret = status.common;
    if (status.busy && allocdb_view_read(c, &view) && view.primary == node) {
        ret->role = ROLE_PRIMARY;
        ret->term = view.number;
    }
    return 0;
}

/* All in the keeper's view, and none behind: no replica catches up alone. */
static bool
allocdb_ready(const struct system *system, const struct cluster *c,
              int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    struct allocdb_view view = {0};
    uint64_t commit = 0;

    allocdb_view_read(c, &view);
    for (unsigned i = 0; i < c->node_count; i++) {
        const char *name = c->nodes[i].name;
        enum node_role role = i == view.primary ? ROLE_PRIMARY : ROLE_BACKUP;
        struct allocdb_status s;

        allocdb_ask(c, i, timeout_ns, &s);
        missing[0] = '\0';
        if (s.common.role == ROLE_UNKNOWN)
            snprintf(missing, SYSTEM_MISSING_MAX, "%s does not answer", name);
        else if (s.faulted)
            snprintf(missing, SYSTEM_MISSING_MAX, "%s is faulted: %s", name,
                     s.fault);
        else if (s.common.role != role || s.common.term != view.number)
            snprintf(missing, SYSTEM_MISSING_MAX,
                     "%s is not yet in view %" PRIu64, name, view.number);
        else if (i > 0 && s.common.commit_index != commit)
            snprintf(missing, SYSTEM_MISSING_MAX,
                     "%s has committed %" PRIu64 ", others %" PRIu64, name,
                     s.common.commit_index, commit);
        if (missing[0] != '\0')
            return false;
        commit = s.common.commit_index;
    }
    return true;
}

static struct client *
allocdb_open_client(const struct system *system, const struct cluster *c,
                    const char *capability, uint64_t client_id,
                    struct error *err)
{
    (void)capability;
    return allocdb_client_new(c, client_id, err);
}

static const char *const allocdb_capabilities[] = {"allocator", NULL};
static const uint16_t allocdb_ports[] = {ALLOCDB_CLIENT_PORT,
                                         ALLOCDB_CONTROL_PORT};
static const char *const allocdb_files[] = {"state.wal", "replica.metadata",
                                            "replica.metadata.prepare", NULL};
static const struct system_data allocdb_data = {ALLOCDB_DATA, allocdb_files};
/* Any error that it returns from main() is 1; a panic is 101. */
static const int allocdb_errors[] = {1, 0};
static const struct system_exits allocdb_exits = {.write_failed =
                                                      allocdb_errors,
                                                  .damaged = allocdb_errors,
                                                  .refusals = allocdb_errors};
static const struct system_process_ops allocdb_process_ops = {
    .look = service_look_selected, .signal = allocdb_signal};
static const struct system_status_ops allocdb_status_ops = {.ask =
                                                                allocdb_status};

const struct service allocdb_service = {
    .name = "allocdb",
    .ports = allocdb_ports,
    .port_count = ARRAY_LEN(allocdb_ports),
    .data = &allocdb_data,
    .words = "/data/opt/allocdb.arguments",
    .new_file = "/data/opt/allocdb.new",
    .log = "/data/log/allocdb.log",
};

static const struct system_ops allocdb_ops = {
    .check = allocdb_check,
    .install = allocdb_install,
    .start = allocdb_start,
    .stop = allocdb_stop,
    .ready = allocdb_ready,
    .client_new = allocdb_open_client,
    .limits = allocdb_limits,
    .collect = service_collect_selected,
    .reset = allocdb_reset,
};

const struct system system_allocdb = {
    .ops = &allocdb_ops,
    .name = "allocdb",
    .services = &allocdb_service,
    .service_count = 1,
    .capabilities = allocdb_capabilities,
    /* Its answers to writes have positions, those to reads have none. */
    .promises = {.remembers = true, .one_primary = true},
    .ports = allocdb_ports,
    .port_count = ARRAY_LEN(allocdb_ports),
    .peer_port = ALLOCDB_PEER_PORT,
    .node_counts = 1u << ALLOCDB_NODES,
    .process = &allocdb_process_ops,
    .status = &allocdb_status_ops,
    .keeper = &allocdb_keeper_ops,
    .data = &allocdb_data,
    .exits = &allocdb_exits,
    .memory_new = replica_memory_new,
};

/* ---- for a description ---- */

static json_t *
allocdb_default_limits(const json_t *params, const char *capability)
{
    json_auto_t *own =
        json_pack("{s:{s:i}}", "layout", "core.max_bundle_size", 1);

    return allocdb_limits(own, capability);
}

static int
allocdb_reset_described(const struct cluster *c, struct error *err)
{
    return program_reset(c, err) < 0 ? -1 : allocdb_reset(c, err);
}

void
allocdb_lend_client(struct system *described)
{
    struct system_ops *ops = arena_alloc(&described->arena, sizeof(*ops));

    *ops = *described->ops;
    ops->client_new = allocdb_open_client;
    ops->limits = allocdb_default_limits;
    ops->reset = allocdb_reset_described;
    described->ops = ops;
    described->promises = system_allocdb.promises;
    described->memory_new = system_allocdb.memory_new;
    described->status = system_allocdb.status;
    for (unsigned i = 0; i < described->layout.role_count; i++)
        if (described->parts[i].role->port == ALLOCDB_CLIENT_PORT)
            described->parts[i].status = system_allocdb.status;
}
