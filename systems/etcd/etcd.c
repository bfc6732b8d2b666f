/* SPDX-License-Identifier: Apache-2.0 */
/*
 * etcd on a node with svc: Debian's package, or a program of the user's
 * (parameter "binary").  The members are those of the node list; a member that
 * lost its data does not come back by itself, as etcd wants it.
 *
 * Heartbeat and election are slower than etcd's defaults: emulated machines
 * would elect new leaders without a fault.
 */
#include "config.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/params.h"
#include "systems/api/api.h"
#include "systems/crash-rules.h"
#include "systems/etcd/etcd.h"
#include "systems/http.h"
#include "systems/knobs.h"
#include "systems/own.h"
#include "systems/program/program.h"
#include "systems/release.h"
#include "systems/service.h"

#define ETCD_PROGRAM "/usr/bin/etcd" /* of Debian's package */
#define ETCD_BINARY "/data/opt/etcd" /* the user's own */
#define ETCD_OTHER "/data/opt/etcd.other"
/* A digest covers the first 10,000 keys. */
#define ETCD_DIGEST_PAGE_KEYS 500
#define ETCD_DIGEST_PAGES 20
#define ETCD_ELECTION "election-timeout"
#define ETCD_ELECTION_MS 2500 /* the first value of that knob */
#define ETCD_HEARTBEATS 10    /* in an election timeout */
#define ETCD_BUG "unsafe-no-fsync"

/* ---- install ---- */

static const char *
etcd_previous_binary(const struct system *s)
{
    return json_string_value(json_get_path(s->params, RELEASE_KEY, "binary"));
}

static int
etcd_check_previous(const struct system *s, struct error *err)
{
    static const char *const known[] = {"binary", "rolling", "rollback", NULL};
    const json_t *keys = json_object_get(s->params, RELEASE_KEY);

    if (keys == NULL)
        return 0;
    if (access(etcd_previous_binary(s) ?: "", X_OK) < 0 ||
        json_object_get(s->params, SYSTEM_OTHER_PROGRAM) != NULL)
        return error_key(err, RELEASE_KEY,
                         "'" RELEASE_KEY
                         "' needs a program of this host as its 'binary', and "
                         "replaces '" SYSTEM_OTHER_PROGRAM "'");
    return params_check_keys(keys, known, err) < 0 ||
                   keys_check(keys, AT_PREVIOUS, err) < 0
               ? error_wrap_key(err, RELEASE_KEY)
               : 0;
}

/* {"binary": "/path/here", "arguments": ["--snapshot-count", "1000"]} */
static int
etcd_check(const struct system *s, struct error *err)
{
    const json_t *params = s->params;
    CLEANUP(buf_release) struct buf ignored;
    const char *key;
    json_t *value;

    buf_init(&ignored, SERVICE_WORDS_BYTES_MAX);
    json_object_foreach ((json_t *)params, key, value) {
        size_t i;
        json_t *word;

        if (strcmp(key, KNOBS_KEY) == 0 || strcmp(key, OWN_KEY) == 0 ||
            strcmp(key, RELEASE_KEY) == 0 || strcmp(key, API_KEY) == 0 ||
            crash_rules_has_key(key))
            continue;
        if ((strcmp(key, "binary") == 0 ||
             strcmp(key, SYSTEM_OTHER_PROGRAM) == 0) &&
            json_is_string(value))
            continue;
        if (strcmp(key, "arguments") != 0 || !json_is_array(value))
            return error_key(
                err, key,
                "system etcd: '%s': it takes 'binary' and "
                "'" SYSTEM_OTHER_PROGRAM "', paths of programs "
                "here, 'arguments', a list, 'previous' and 'knobs'",
                key);
        json_array_foreach (value, i, word) {
            if (service_add_word(&ignored, json_string_value(word),
                                 "system etcd: 'arguments'", err) < 0)
                return -1;
        }
    }
    return etcd_check_previous(s, err) < 0 ||
                   keys_check_one(params, AT_TOP, API_KEY, err) < 0 ||
                   api_check(s, err) < 0
               ? -1
               : knobs_check(s, err);
}

char *
etcd_peer_url(const struct node *n)
{
    return xasprintf("http://%s:%d", n->cluster_address, ETCD_PEER_PORT);
}

static void
etcd_members(const struct cluster *c, struct buf *out)
{
    buf_puts(out, "--initial-cluster\n");
    for (unsigned i = 0; i < c->node_count; i++) {
        CLEANUP_FREE char *url = etcd_peer_url(&c->nodes[i]);

        buf_printf(out, "%s%s=%s", i == 0 ? "" : ",", c->nodes[i].name, url);
    }
    buf_puts(out, "\n");
}

/* Follows the knobs, and so overrides them. etcd refuses an election timeout of
 * fewer than five heartbeats, so a heartbeat in 'arguments' rules out a short
 * one. */
static void
etcd_add_timeouts(const struct system *s, struct buf *out)
{
    json_auto_t *knobs = system_knobs(s);
    char text[KNOB_VALUE_MAX + 1] = "";
    json_t *word;
    size_t i;
    long ms;

    knob_value(knobs, ETCD_ELECTION, strlen(ETCD_ELECTION), text);
    ms = strtol(text, NULL, 10);
    json_array_foreach (json_object_get(s->params, "arguments"), i, word) {
        if (ms < ETCD_ELECTION_MS && json_is_string(word) &&
            strstr(json_string_value(word), "-heartbeat-interval") != NULL)
            ms = ETCD_ELECTION_MS;
    }
    buf_printf(out, "--heartbeat-interval\n%ld\n--" ETCD_ELECTION "\n%ld\n",
               ms / ETCD_HEARTBEATS, ms);
}

/* The whole command, a word a line. */
static int
etcd_arguments(const struct system_node *n, const struct system_options *o,
               struct buf *out, struct error *err)
{
    const char *address = service_node(n)->cluster_address;
    const json_t *own = json_object_get(n->system->params, "arguments");
    bool binary = json_object_get(n->system->params, "binary") != NULL;
    size_t i;
    json_t *word;

    buf_printf(out, "%s\n--name\n%s\n--data-dir\n" ETCD_DATA "\n",
               binary ? ETCD_BINARY : ETCD_PROGRAM, service_node(n)->name);
    buf_printf(out,
               "--listen-peer-urls\nhttp://%s:%d\n"
               "--initial-advertise-peer-urls\nhttp://%s:%d\n",
               address, ETCD_PEER_PORT, address, ETCD_PEER_PORT);
    buf_printf(out,
               "--listen-client-urls\nhttp://0.0.0.0:%d\n"
               "--advertise-client-urls\nhttp://%s:%d\n",
               ETCD_CLIENT_PORT, address, ETCD_CLIENT_PORT);
    etcd_members(n->cluster, out);
    buf_printf(out,
               "--initial-cluster-state\nnew\n--initial-cluster-token\n%s\n"
               "--pre-vote\n--logger\nzap\n--log-outputs\nstderr\n",
               n->cluster->run_id);
    knobs_add_options(n->system, out);
    etcd_add_timeouts(n->system, out);
    if (o->bug != NULL)
        buf_printf(out, "--%s\n", o->bug);
    json_array_foreach ((json_t *)own, i, word) {
        if (service_add_word(out, json_string_value(word),
                             "system etcd: 'arguments'", err) < 0)
            return -1;
    }
    return 0;
}

/* Local nodes share the user's program, so that no recording holds it. */
static bool
etcd_shares_binary(const struct system_node *n)
{
    return n->cluster->shared_dir[0] != '\0' &&
           access(json_get_text(n->system->params, "binary"), X_OK) == 0;
}

static int
etcd_put_binary(const struct system_node *n, const char *binary,
                struct error *err)
{
    CLEANUP_FREE char *shared = xasprintf("own_binary/%s", basename(binary));
    const char *const link[] = {"ln", "-sfn", shared, ETCD_BINARY, NULL};

    return etcd_shares_binary(n)
               ? remote_run(n->remote, link, err)
               : remote_put(n->remote, binary, ETCD_BINARY, 0755, err);
}

static int
etcd_install(const struct system_node *n, const struct system_options *o,
             struct error *err)
{
    static const char *const dirs[] = {"/data/opt", "/data/log", ETCD_DATA,
                                       NULL};
    const char *binary = json_get_string(n->system->params, "binary");
    const char *other =
        o->previous ? etcd_previous_binary(n->system)
                    : json_get_string(n->system->params, SYSTEM_OTHER_PROGRAM);
    CLEANUP(buf_release) struct buf words;
    CLEANUP(buf_release) struct buf first;

    buf_init(&words, SERVICE_WORDS_BYTES_MAX);
    buf_init(&first, SERVICE_WORDS_BYTES_MAX);
    if (o->bug != NULL && strcmp(o->bug, ETCD_BUG) != 0)
        return error_set(err, ERROR_CONFIG, "system etcd has no bug '%s'",
                         o->bug);
    if (etcd_arguments(n, o, &words, err) < 0 ||
        service_make_dirs(n, dirs, err) < 0 ||
        (binary != NULL && etcd_put_binary(n, binary, err) < 0) ||
        (other != NULL &&
         remote_put(n->remote, other, ETCD_OTHER, 0755, err) < 0) ||
        service_install(n, service_selected(n), &words, &first, err) < 0)
        return error_wrap(err, "etcd: install");
    return o->previous ? release_choose(n, RELEASE_PREVIOUS, err) : 0;
}

/* A node that begins with recorded data has had no install. */
static int
etcd_start(const struct system_node *n, struct error *err)
{
    json_auto_t *own = json_pack("{s:O*}", "binary",
                                 json_object_get(n->system->params, "binary"));

    if (etcd_shares_binary(n) && program_put_binary(n, own, err) < 0)
        return -1;
    return service_start_selected(n, err);
}

static int
etcd_choose_program(const struct system_node *n, bool other, struct error *err)
{
    return service_choose_program(n, service_selected(n),
                                  other ? ETCD_OTHER : NULL, err);
}

static int
etcd_choose_release(const struct system_node *n, enum release r,
                    struct error *err)
{
    return etcd_choose_program(n, r == RELEASE_PREVIOUS, err);
}

static int
etcd_runs_release(const struct system_node *n, enum release r,
                  struct error *err)
{
    int previous = release_test(n, "ls -l /proc/[0-9]*/exe | grep -qF \"$1\"",
                                ETCD_OTHER, err);

    return previous < 0 ? -1 : previous == (r == RELEASE_PREVIOUS);
}

static const struct system_release_ops etcd_release_ops = {
    .choose = etcd_choose_release, .runs = etcd_runs_release};

/* ---- what a member says ---- */

uint64_t
etcd_number(const json_t *object, const char *key)
{
    return strtoull(json_get_text(object, key), NULL, 10);
}

/* Returns the key that follows 'last'; both are in base64. */
static json_t *
etcd_next_key(struct arena *a, const char *last)
{
    size_t len = strlen(last);
    unsigned char *key = arena_alloc(a, len + 1);
    unsigned char *text = arena_alloc(a, len + 8);
    int size = EVP_DecodeBlock(key, (const unsigned char *)last, (int)len);

    size = size < 0 ? 0 : size - (int)(len - strcspn(last, "="));
    key[size] = 0;
    EVP_EncodeBlock(text, key, size + 1);
    return json_string((const char *)text);
}

json_t *
etcd_ask(const struct cluster *c, unsigned node, const char *path,
         const char *body, int64_t timeout_ns, struct error *err)
{
    struct http_request request = {.cluster = c,
                                   .node = node,
                                   .port = ETCD_CLIENT_PORT,
                                   .from = DIAL_FROM_DRIVER,
                                   .path = path,
                                   .body = body,
                                   .timeout_ns = timeout_ns};
    struct http *http = http_new();
    struct http_reply reply;
    json_t *json = NULL;

    http_call(http, &request, &reply);
    if (reply.outcome == HTTP_ANSWERED && reply.status == 200)
        json = json_loadb(reply.body, reply.body_len, 0, NULL);
    http_free(http);
    return json;
}

static int
etcd_status(const struct system *system, const struct cluster *c, unsigned node,
            int64_t timeout_ns, struct system_status *ret, struct error *err)
{
    json_auto_t *json =
        etcd_ask(c, node, "/v3/maintenance/status", "{}", timeout_ns, err);
    uint64_t leader = etcd_number(json, "leader");

    memset(ret, 0, sizeof(*ret));
    if (json == NULL)
        return 0;
    /* The term of the last applied entry, which is not unique to a leader: a
     * new one reports its predecessor's until it has committed. */
    ret->term = etcd_number(json, "raftTerm");
    ret->digest.index =
        etcd_number(json_object_get(json, "header"), "revision");
    ret->commit_index = etcd_number(json, "raftIndex");
    ret->role =
        leader == 0 ? ROLE_OTHER
        : leader == etcd_number(json_object_get(json, "header"), "member_id")
            ? ROLE_PRIMARY
            : ROLE_BACKUP;
    return 0;
}

/* Adds a key to an FNV-1a hash. */
static uint64_t
etcd_hash_key(uint64_t hash, const json_t *kv)
{
    static const char *const fields[] = {"key", "value", "version",
                                         "create_revision", "mod_revision"};

    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const char *text = json_get_text(kv, fields[i]);

        for (size_t k = 0; k == 0 || text[k - 1] != '\0'; k++)
            hash = (hash ^ (unsigned char)text[k]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

/* Hashes the member's own copy of the keys at a revision. The gateway of 3.4
 * does not serve HashKV. */
static int
etcd_digest(const struct cluster *c, unsigned node, int64_t timeout_ns,
            struct system_digest *ret, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    const char *last = "";

    for (unsigned page = 0; last != NULL && page < ETCD_DIGEST_PAGES; page++) {
        json_auto_t *range = json_pack(
            "{s:o, s:s, s:I, s:i, s:b}", "key", etcd_next_key(&a, last),
            "range_end", "AA==" /* to the end */, "revision",
            (json_int_t)ret->index, "limit", ETCD_DIGEST_PAGE_KEYS,
            "serializable", true);
        CLEANUP_FREE char *body = json_dumps(range, JSON_COMPACT);
        json_auto_t *json =
            etcd_ask(c, node, "/v3/kv/range", body, timeout_ns, err);
        json_t *kv = NULL;
        size_t i;

        if (json == NULL)
            return error_set(err, ERROR_TRANSIENT,
                             "%s: no keys at revision %" PRIu64,
                             c->nodes[node].name, ret->index);
        json_array_foreach (json_object_get(json, "kvs"), i, kv)
            hash = etcd_hash_key(hash, kv);
        last = json_get_bool(json, "more")
                   ? arena_strdup(&a, json_get_text(kv, "key"))
                   : NULL;
    }
    snprintf(ret->text, sizeof(ret->text), "%016" PRIx64, hash);
    return 0;
}

/* /health is a read that needs a quorum. */
static bool
etcd_ready(const struct system *system, const struct cluster *c,
           int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    for (unsigned i = 0; i < c->node_count; i++) {
        struct error err = {0};
        json_auto_t *json = etcd_ask(c, i, "/health", NULL, timeout_ns, &err);

        if (json_get_is(json, "health", "true"))
            continue;
        snprintf(missing, SYSTEM_MISSING_MAX, "%s is not healthy%s%.150s",
                 c->nodes[i].name, err.text[0] == '\0' ? "" : ": ", err.text);
        return false;
    }
    return true;
}

static const char *const etcd_capabilities[] = {
    "register", "lock",       "lease",   "locked_register",
    "append",   "set",        "watch",   "bank",
    "queue",    "unique_ids", "counter", "slots",
    "kv",       "rw",         "api",     NULL};

/* Its clients are those of "protocol: etcd". */
static struct client *
etcd_open_client(const struct system *system, const struct cluster *c,
                 const char *capability, uint64_t client_id, struct error *err)
{
    json_auto_t *params = json_pack("{s:s, s:[i]}", "protocol", "etcd", "ports",
                                    ETCD_CLIENT_PORT);

    return program_client_new(
        &(struct system){.params = params}, c,
        capability == NULL ? etcd_capabilities[0] : capability, client_id, err);
}

static const char *const etcd_packages[] = {"etcd-server", NULL};
static const uint16_t etcd_ports[] = {ETCD_CLIENT_PORT};
static const char *const etcd_files[] = {"member/wal/*.wal", "member/snap/db",
                                         NULL};
static const struct system_data etcd_data = {ETCD_DATA, etcd_files};
/* 1: a fatal error that it logged; 2: a panic of its runtime. */
static const int etcd_fatal[] = {1, 2, 0};
/* One that was removed panics when it is asked for its status as it stops. */
static const struct system_exits etcd_exits = {.write_failed = etcd_fatal,
                                               .damaged = etcd_fatal,
                                               .refusals = etcd_fatal,
                                               .removed = etcd_fatal};
static const struct system_status_ops etcd_status_ops = {.ask = etcd_status};

static const struct service etcd_service = {
    .name = "etcd",
    .ports = etcd_ports,
    .port_count = ARRAY_LEN(etcd_ports),
    .data = &etcd_data,
    .words = ETCD_WORDS,
    .new_file = "/data/opt/etcd.new",
    .log = "/data/log/etcd.log",
};

static const struct system_ops etcd_ops = {
    .check = etcd_check,
    .install = etcd_install,
    .start = etcd_start,
    .stop = service_stop_selected,
    .ready = etcd_ready,
    .client_new = etcd_open_client,
    .collect = service_collect_selected,
    .reset = program_reset,
};

const struct system system_etcd = {
    .ops = &etcd_ops,
    .name = "etcd",
    .services = &etcd_service,
    .service_count = 1,
    .protocol = "etcd",
    .capabilities = etcd_capabilities,
    .promises = {.tokens = "handles",
                 .positions = true,
                 .independent_workloads = true},
    .packages = etcd_packages,
    .ports = etcd_ports,
    .port_count = ARRAY_LEN(etcd_ports),
    .peer_port = ETCD_PEER_PORT,
    .process = &service_process_ops,
    .status = &etcd_status_ops,
    .members = &etcd_member_ops,
    .data = &etcd_data,
    .exits = &etcd_exits,
    .deletes = true,
    .value_bytes_max = 500000, /* a request has 1.5 MiB, and a cas two values */
    .knobs = "{\"snapshot-count\": [100000, 1000, 100, 10],"
             " \"backend-batch-limit\": [10000, 100, 2],"
             " \"backend-batch-interval\": [\"100ms\", \"5ms\", \"2s\"],"
             " \"experimental-compaction-batch-limit\": [1000, 1],"
             " \"max-snapshots\": [5, 1], \"max-wals\": [5, 1],"
             " \"" ETCD_ELECTION "\": [2500, 500]}",
    .timeout_knob = ETCD_ELECTION,
    .actions = etcd_actions,
    .act = etcd_act,
    .choose_program = etcd_choose_program,
    .releases = &etcd_release_ops,
    .digest = etcd_digest,
};
