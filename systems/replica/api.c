/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the replica's HTTP API tells the harness (replica/API.md), from the
 * driver: any daemon that speaks it is asked like this.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "systems/http.h"
#include "systems/replica/replica.h"

#define REPLICA_PAGE_TIMEOUT_NS (2 * NS_PER_S)
#define REPLICA_METRICS_BYTES_MAX (1u << 20)

/* From the driver: no fault of the network is in the way. */
static struct http_request
replica_request(const struct cluster *c, unsigned node, const char *path,
                int64_t timeout_ns)
{
    return (struct http_request){.cluster = c,
                                 .node = node,
                                 .port = REPLICA_CLIENT_PORT,
                                 .from = DIAL_FROM_DRIVER,
                                 .path = path,
                                 .timeout_ns = timeout_ns};
}

static void
replica_parse_status(const char *body, size_t len, struct system_status *ret)
{
    json_t *json = json_loadb(body, len, JSON_REJECT_DUPLICATES, NULL);
    const char *role = NULL, *recovery = NULL;
    json_int_t view = 0, commit = 0;

    memset(ret, 0, sizeof(*ret));
    if (json_unpack(json, "{s:s, s:I, s:I, s:s}", "role", &role, "view", &view,
                    "commit", &commit, "recovery", &recovery) == 0) {
        ret->role = strcmp(role, "primary") == 0  ? ROLE_PRIMARY
                    : strcmp(role, "backup") == 0 ? ROLE_BACKUP
                                                  : ROLE_OTHER;
        ret->term = (uint64_t)view;
        ret->term_unique = true;
        ret->commit_index = ret->digest.index = (uint64_t)commit;
        snprintf(ret->recovery, sizeof(ret->recovery), "%s", recovery);
    }
    json_decref(json);
}

static int
replica_status(const struct system *system, const struct cluster *c,
               unsigned node, int64_t timeout_ns, struct system_status *ret,
               struct error *err)
{
    struct http_request request =
        replica_request(c, node, "/v1/status", timeout_ns);
    struct http *http = http_new();
    struct http_reply reply;

    http_call(http, &request, &reply);
    memset(ret, 0, sizeof(*ret));
    if (reply.outcome == HTTP_ANSWERED && reply.status == 200)
        replica_parse_status(reply.body, reply.body_len, ret);
    http_free(http);
    return 0;
}

bool
replica_ready(const struct system *system, const struct cluster *c,
              int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    uint64_t term = 0;
    unsigned primaries = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        const char *name = c->nodes[i].name;
        struct system_status status = {0};
        struct error err = {0};
        bool asked =
            replica_status(system, c, i, timeout_ns, &status, &err) == 0;

        if (!asked || status.role == ROLE_UNKNOWN || status.role == ROLE_OTHER)
            snprintf(missing, SYSTEM_MISSING_MAX, "%s %s%.150s", name,
                     !asked                        ? ""
                     : status.role == ROLE_UNKNOWN ? "does not answer"
                                                   : "is neither primary nor "
                                                     "backup",
                     err.text);
        else if (i > 0 && status.term != term)
            snprintf(missing, SYSTEM_MISSING_MAX,
                     "%s is in term %" PRIu64 ", others in %" PRIu64, name,
                     status.term, term);
        else
            missing[0] = '\0';
        if (missing[0] != '\0')
            return false;
        term = status.term;
        primaries += status.role == ROLE_PRIMARY;
    }
    snprintf(missing, SYSTEM_MISSING_MAX, "%u primaries", primaries);
    return primaries == 1;
}

/* ---- what it reports of itself ---- */

enum replica_event {
    WATCH_VIEW_CHANGE,
    WATCH_NEW_PRIMARY,
    WATCH_SNAPSHOT_TRANSFER,
    WATCH_RECOVERY,
    WATCH_RESTART,
};

static const char *const replica_events[] = {
    [WATCH_VIEW_CHANGE] = "view-change",
    [WATCH_NEW_PRIMARY] = "new-primary",
    [WATCH_SNAPSHOT_TRANSFER] = "snapshot-transfer",
    [WATCH_RECOVERY] = "recovery",
    [WATCH_RESTART] = "restart",
    NULL};

/* What is kept between two looks: places in system_watch.seen. */
enum replica_seen {
    SEEN_VIEW,
    SEEN_CHANGING,
    SEEN_PRIMARY,
    SEEN_TRANSFER,
    SEEN_INSTALLED,
    SEEN_RECOVERING,
    SEEN_PID,
};

/* False when the body is not a status. */
static bool
replica_parse_watch(const char *body, size_t len, uint64_t now[static 8])
{
    json_t *json = json_loadb(body, len, JSON_REJECT_DUPLICATES, NULL);
    const char *role = "";
    json_int_t view = 0, installed = 0, pid = 0;
    int transfer = 0;
    bool whole =
        json_unpack(json, "{s:s, s:I, s:b, s:I, s:I}", "role", &role, "view",
                    &view, "snapshot_transfer", &transfer,
                    "snapshots_installed", &installed, "pid", &pid) == 0;

    now[SEEN_VIEW] = (uint64_t)view;
    now[SEEN_CHANGING] = strcmp(role, "view_change") == 0;
    now[SEEN_PRIMARY] = strcmp(role, "primary") == 0;
    now[SEEN_TRANSFER] = transfer != 0;
    now[SEEN_INSTALLED] = (uint64_t)installed;
    now[SEEN_RECOVERING] = strcmp(role, "recovering") == 0;
    now[SEEN_PID] = (uint64_t)pid;
    json_decref(json);
    return whole;
}

static uint32_t
replica_compare(const uint64_t was[static 8], const uint64_t now[static 8])
{
    bool another = now[SEEN_PID] != was[SEEN_PID];
    bool view = now[SEEN_VIEW] != was[SEEN_VIEW];
    uint32_t ret = 0;

    if (view || (now[SEEN_CHANGING] && !was[SEEN_CHANGING]))
        ret |= 1u << WATCH_VIEW_CHANGE;
    if (now[SEEN_PRIMARY] && (view || !was[SEEN_PRIMARY]))
        ret |= 1u << WATCH_NEW_PRIMARY;
    if ((now[SEEN_TRANSFER] && !was[SEEN_TRANSFER]) ||
        (!was[SEEN_TRANSFER] && now[SEEN_INSTALLED] > was[SEEN_INSTALLED]))
        ret |= 1u << WATCH_SNAPSHOT_TRANSFER;
    if (now[SEEN_RECOVERING] && (another || !was[SEEN_RECOVERING]))
        ret |= 1u << WATCH_RECOVERY;
    if (another)
        ret |= 1u << WATCH_RESTART;
    return ret;
}

static int
replica_watch(const struct cluster *c, unsigned node, int64_t timeout_ns,
              struct system_watch *state, uint32_t *ret, struct error *err)
{
    struct http_request request =
        replica_request(c, node, "/v1/status", timeout_ns);
    struct http *http = http_new();
    struct http_reply reply;
    uint64_t now[ARRAY_LEN(state->seen)] = {0};

    http_call(http, &request, &reply);
    if (reply.outcome == HTTP_ANSWERED && reply.status == 200 &&
        replica_parse_watch(reply.body, reply.body_len, now)) {
        if (state->looked)
            *ret = replica_compare(state->seen, now);
        memcpy(state->seen, now, sizeof(now));
        state->looked = true;
    }
    http_free(http);
    return 0;
}

const struct system_status_ops replica_status_ops = {
    .ask = replica_status, .events = replica_events, .watch = replica_watch};

/* 77: state of another node, cluster or engine. */
const struct system_exits replica_exits = {
    .write_failed = (const int[]){74, 0},
    .damaged = (const int[]){76, 0},
    .refusals = (const int[]){76, 77, 0},
};

/* ---- crash points ---- */

static const char *const replica_crash_points[] = {
    "before-append",  "append",         "before-sync",
    "after-sync",     "before-quorum",  "after-commit",
    "before-reply",   "after-reply",    "checkpoint-begin",
    "checkpoint-end", "transfer-serve", "transfer-chunk",
    "install-begin",  "install",        "install-end",
    "view-change",    "view-start",     NULL,
};

static int
replica_crash_at(const struct cluster *c, unsigned node, const char *point,
                 unsigned nth, int64_t timeout_ns, struct error *err)
{
    CLEANUP_FREE char *body = point == NULL
                                  ? xstrdup("{\"at\":null}")
                                  : xasprintf("{\"at\":\"%s:%u\"}", point, nth);
    struct http_request request =
        replica_request(c, node, "/v1/crash-at", timeout_ns);
    struct http *http = http_new();
    struct http_reply reply;
    bool done;

    request.body = body;
    http_call(http, &request, &reply);
    done = reply.outcome == HTTP_ANSWERED && reply.status == 200;
    if (!done && reply.outcome == HTTP_ANSWERED && reply.status == 404)
        error_set(err, ERROR_CONFIG,
                  "%s: its daemon was not started with --crash-points",
                  c->nodes[node].name);
    else if (!done)
        error_set(err, ERROR_ENVIRONMENT, "%s: /v1/crash-at: %s",
                  c->nodes[node].name, http_outcome_name(reply.outcome));
    http_free(http);
    return done ? 0 : -1;
}

const struct system_crash_ops replica_crash_ops = {.points =
                                                       replica_crash_points,
                                                   .exit_status = 86,
                                                   .argument = "--crash-points",
                                                   .at = replica_crash_at};

/* ---- collect ---- */

/* What a daemon that is down does not answer is simply not there. */
int
replica_digest(const struct cluster *c, unsigned node, int64_t timeout_ns,
               struct system_digest *ret, struct error *err)
{
    char path[64] = "";
    struct http_request request = replica_request(c, node, path, timeout_ns);
    struct http *http = http_new();
    struct http_reply reply;
    json_t *answer = NULL;
    const char *digest = NULL;
    uint64_t index = ret->index;

    snprintf(path, sizeof(path), "/v1/digest?index=%" PRIu64, index);
    http_call(http, &request, &reply);
    if (reply.outcome == HTTP_ANSWERED && reply.status == 200) {
        answer = json_loadb(reply.body, reply.body_len, 0, NULL);
        digest = json_get_string(answer, "digest");
    }
    if (digest != NULL)
        snprintf(ret->text, sizeof(ret->text), "%s", digest);
    json_decref(answer);
    http_free(http);
    return digest != NULL ? 0
                          : error_set(err, ERROR_TRANSIENT,
                                      "%s: no digest at position %" PRIu64,
                                      c->nodes[node].name, index);
}

static int
replica_collect_pages(const struct system_node *n, const char *dir,
                      struct error *err)
{
    static const struct {
        const char *path, *file;
    } pages[] = {{"/v1/status", "status.json"},
                 {"/v1/digest", "digest.json"},
                 {"/metrics", "metrics.txt"}};
    struct http *http = http_new();
    int result = 0;

    for (size_t i = 0; i < ARRAY_LEN(pages) && result == 0; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, pages[i].file);
        struct http_request request = replica_request(
            n->cluster, n->index, pages[i].path, REPLICA_PAGE_TIMEOUT_NS);
        struct http_reply reply;

        request.body_max = REPLICA_METRICS_BYTES_MAX;
        http_call(http, &request, &reply);
        if (reply.outcome == HTTP_ANSWERED && reply.status == 200)
            result =
                file_write_atomic(path, reply.body, reply.body_len, 0644, err);
    }
    http_free(http);
    return result;
}

int
replica_collect(const struct system_node *n, const char *dir, struct error *err)
{
    struct error pages_err = {0}, files_err = {0};
    int pages = replica_collect_pages(n, dir, &pages_err);
    int files = service_collect_selected(n, dir, &files_err);

    if (pages == 0 && files == 0)
        return 0;
    *err = files < 0 ? files_err : pages_err;
    return error_wrap(err, "%s: collect", n->system->name);
}
