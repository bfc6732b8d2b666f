/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the API server, which has authenticated and authorised the user,
 * passes a request on with its front proxy certificate; each connection brings
 * one.  Requests to machines become requests in their status; those to
 * instances act on QEMU at once.
 *
 * Failure modes: the refusals of KubeVirt, in its words.  'freeze' is refused
 * as KubeVirt does without a guest agent.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/file.h"
#include "tests/kubevirt/sim.h"

#define API_BYTES_MAX (64 << 10)
#define API_IMAGE_MAX (16u << 20)
#define API_GROUP "/apis/subresources.kubevirt.io/v1"
#define API_WEBSOCKET "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

struct request {
    struct sim *sim;
    SSL *client;
    char method[16], path[1024];
    char key[64]; /* of a WebSocket; "": it is none */
    char user[256];
    char *head;
    json_t *body; /* or NULL */
    char space[SIM_NAME_SIZE], plural[64], name[SIM_NAME_SIZE], verb[64];
    unsigned port;
};

/* ---- answers ---- */

static int
api_answer(const struct request *r, int status, const json_t *body)
{
    CLEANUP_FREE char *text = body == NULL ? NULL : json_dumps(body, 0);
    size_t len = text == NULL ? 0 : strlen(text);
    CLEANUP_FREE char *all =
        xasprintf("HTTP/1.1 %d %s\r\n%sContent-Length: %zu\r\n"
                  "Connection: close\r\n\r\n%s",
                  status, status < 400 ? "OK" : "Refused",
                  len == 0 ? "" : "Content-Type: application/json\r\n", len,
                  text == NULL ? "" : text);

    fprintf(stderr, "%s %s: %d\n", r->method, r->path, status);
    SSL_write(r->client, all, (int)strlen(all));
    return 0;
}

static int
api_refuse(const struct request *r, int status, const char *reason,
           const char *message)
{
    json_t *body =
        json_pack("{s:s, s:s, s:{}, s:s, s:s, s:s, s:i}", "kind", "Status",
                  "apiVersion", "v1", "metadata", "status", "Failure",
                  "message", message, "reason", reason, "code", status);

    api_answer(r, status, body);
    json_decref(body);
    return -1;
}

static int
api_conflict(const struct request *r, const char *why)
{
    CLEANUP_FREE char *text =
        xasprintf("Operation cannot be fulfilled on "
                  "%.*s.kubevirt.io \"%s\": %s",
                  (int)strlen(r->plural) - 1, r->plural, r->name, why);

    return api_refuse(r, 409, "Conflict", text);
}

static int
api_internal(const struct request *r, const char *why)
{
    CLEANUP_FREE char *text = xasprintf("Internal error occurred: %s", why);

    return api_refuse(r, 500, "InternalError", text);
}

/* Bytes of a file, which is then removed. */
static int
api_image(const struct request *r, const char *path)
{
    CLEANUP_FREE char *head = NULL, *data = NULL;
    struct error err;
    size_t len = 0;

    data = file_read(path, API_IMAGE_MAX, &len, &err);
    unlink(path);
    if (data == NULL)
        return api_internal(r, err.text);
    head = xasprintf("HTTP/1.1 200 OK\r\nContent-Type: image/png\r\n"
                     "Content-Length: %zu\r\nConnection: close\r\n\r\n",
                     len);
    SSL_write(r->client, head, (int)strlen(head));
    SSL_write(r->client, data, (int)len);
    return 0;
}

/* ---- machines ---- */

/* sim-move.c does the rest. */
static int
api_migrate(const struct request *r, bool migratable)
{
    CLEANUP_FREE char *path = xasprintf("/apis/kubevirt.io/v1/namespaces/%s/"
                                        "virtualmachineinstancemigrations",
                                        r->space);
    CLEANUP_FREE char *refusal = xasprintf(
        "admission webhook \"migration-create-validator.kubevirt.io\" denied "
        "the request: Cannot migrate VMI, Reason: DisksNotLiveMigratable, "
        "Message: cannot migrate VMI: PVC %s is not shared, live migration "
        "requires that all PVCs must be shared (using ReadWriteMany access "
        "mode)",
        r->name);

    if (!migratable)
        return api_internal(r, refusal);
    if (sim_create(r->sim, path,
                   json_pack("{s:s, s:s, s:{s:s}, s:{s:s}}", "apiVersion",
                             "kubevirt.io/v1", "kind",
                             "VirtualMachineInstanceMigration", "metadata",
                             "generateName", "kubevirt-migrate-vm-", "spec",
                             "vmiName", r->name),
                   NULL) < 0)
        return api_internal(r, "no migration");
    return api_answer(r, 202, NULL);
}

/* By its instance, as virt-api looks: the machine's own status comes later. */
static bool
api_has_ended(const struct request *r)
{
    CLEANUP_FREE char *path = xasprintf(
        "/apis/kubevirt.io/v1/namespaces/%s/virtualmachineinstances/%s",
        r->space, r->name);
    json_t *instance = NULL;
    struct error err;
    const char *phase;
    bool ended;

    if (kube_call(r->sim->kube, &(struct kube_call){.path = path}, &instance,
                  NULL, &err) < 0)
        return true;
    phase = sim_text(instance, "status.phase");
    ended = strcmp(phase, "Failed") == 0 || strcmp(phase, "Succeeded") == 0;
    json_decref(instance);
    return ended;
}

static int
api_machine(const struct request *r)
{
    CLEANUP_FREE char *path =
        xasprintf("/apis/kubevirt.io/v1/namespaces/%s/virtualmachines/%s",
                  r->space, r->name);
    CLEANUP_FREE char *status = xasprintf("%s/status", path);
    bool start = strcmp(r->verb, "start") == 0;
    bool restart = strcmp(r->verb, "restart") == 0;
    json_t *machine = NULL, *asked = json_array();
    char uid[SIM_NAME_SIZE] = "";
    struct guest *g;
    struct error err;
    bool alive, runs, migratable, pending;

    pthread_mutex_lock(&r->sim->lock);
    g = sim_guest_named(r->sim, r->space, r->name);
    alive = g != NULL;
    migratable = alive && g->migratable;
    if (alive)
        snprintf(uid, sizeof(uid), "%s", g->uid);
    pthread_mutex_unlock(&r->sim->lock);
    if (kube_call(r->sim->kube, &(struct kube_call){.path = path}, &machine,
                  NULL, &err) < 0) {
        json_decref(asked);
        return api_refuse(r, 404, "NotFound", err.text);
    }
    alive = alive && sim_at(machine, "status.created") == json_true();
    runs = alive && !api_has_ended(r);
    pending =
        json_array_size(sim_at(machine, "status.stateChangeRequests")) > 0;
    if (start == runs) {
        api_conflict(r, runs ? "VM is already running" : "VM is not running");
    } else if (pending && (start || restart)) {
        api_internal(r,
                     "unable to complete request: stop/start already underway");
    } else if (strcmp(r->verb, "migrate") == 0) {
        api_migrate(r, migratable);
    } else {
        if (alive)
            json_array_append_new(
                asked, json_pack("{s:s, s:s}", "action", "Stop", "uid", uid));
        if (start || restart)
            json_array_append_new(asked, json_pack("{s:s}", "action", "Start"));
        sim_patch(
            r->sim, status,
            json_pack("{s:{s:O}}", "status", "stateChangeRequests", asked));
        api_answer(r, 202, NULL);
    }
    json_decref(asked);
    json_decref(machine);
    return 0;
}

/* ---- instances ---- */

/* QEMU writes it beside its disks. */
static int
api_screenshot(const struct request *r, struct guest *g)
{
    CLEANUP_FREE char *path = guest_file(r->sim, g, "screen.png");
    struct error err;

    if (guest_ask(r->sim, g, "screendump",
                  json_pack("{s:s, s:s}", "filename", path, "format", "png"),
                  NULL, &err) < 0)
        return api_internal(r, err.text);
    return api_image(r, path);
}

/* Pause, unpause and reset, with the lock held. */
static int
api_monitor(const struct request *r, struct guest *g)
{
    bool pause = strcmp(r->verb, "pause") == 0;
    bool unpause = strcmp(r->verb, "unpause") == 0;
    struct error err;

    if (pause && g->paused)
        return api_conflict(r, "VMI is already paused");
    if (unpause && !g->paused)
        return api_conflict(r, "VMI is not paused");
    if (!pause && !unpause && strcmp(r->verb, "reset") != 0) {
        if (strcmp(r->verb, "softreboot") == 0)
            return api_conflict(r, "VMI neither have the agent connected nor "
                                   "the ACPI feature enabled");
        if (strcmp(r->verb, "freeze") == 0 || strcmp(r->verb, "unfreeze") == 0)
            return api_internal(r, "Guest agent is not responding: QEMU guest "
                                   "agent is not connected");
        return api_refuse(r, 404, "NotFound", "kubevirt-sim does not play it");
    }
    if (!pause && !unpause && guest_hold_boot(r->sim, g) &&
        guest_ask(r->sim, g, "stop", NULL, NULL, &err) < 0)
        return api_internal(r, err.text);
    if (guest_ask(r->sim, g,
                  pause     ? "stop"
                  : unpause ? "cont"
                            : "system_reset",
                  NULL, NULL, &err) < 0)
        return api_internal(r, err.text);
    g->paused = pause || (g->paused && !unpause);
    return api_answer(r, 200, NULL);
}

int
sim_dial(struct sim *s, struct in_addr address, uint16_t port)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/ns/net", (int)s->wire);
    CLEANUP_CLOSE int wire = open(path, O_RDONLY | O_CLOEXEC);
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_addr = address, .sin_port = htons(port)};
    const struct timeval patience = {.tv_sec = 5};
    int fd;

    /* This thread stays there: all it does afterwards has its sockets. */
    if (wire < 0 || setns(wire, CLONE_NEWNET) < 0)
        return -1;
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    if (connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0)
        return fd;
    close(fd);
    return -1;
}

static void
api_upgrade(const struct request *r)
{
    CLEANUP_FREE char *text = xasprintf("%s" API_WEBSOCKET, r->key);
    unsigned char digest[SHA_DIGEST_LENGTH], accept[32];
    CLEANUP_FREE char *all = NULL;

    SHA1((unsigned char *)text, strlen(text), digest);
    EVP_EncodeBlock(accept, digest, sizeof(digest));
    all = xasprintf("HTTP/1.1 101 Switching Protocols\r\n"
                    "Upgrade: websocket\r\nConnection: Upgrade\r\n"
                    "Sec-WebSocket-Accept: %s\r\n"
                    "Sec-WebSocket-Protocol: plain.kubevirt.io\r\n\r\n",
                    accept);
    SSL_write(r->client, all, (int)strlen(all));
}

/* Dials first, and upgrades only then. */
static int
api_portforward(const struct request *r, struct in_addr address)
{
    char text[INET_ADDRSTRLEN];
    int port = sim_dial(r->sim, address, (uint16_t)r->port);

    if (port < 0) {
        CLEANUP_FREE char *why = NULL;
        int code = errno;

        inet_ntop(AF_INET, &address, text, sizeof(text));
        why = xasprintf("dialing VM: dial tcp %s:%u: %s", text, r->port,
                        code == ECONNREFUSED   ? "connect: connection refused"
                        : code == EHOSTUNREACH ? "connect: no route to host"
                                               : "i/o timeout");
        return api_internal(r, why);
    }
    if (r->key[0] == '\0') {
        close(port);
        return api_refuse(r, 400, "BadRequest", "not a websocket upgrade");
    }
    fprintf(stderr, "%s %s: 101 for %s\n", r->method, r->path, r->user);
    api_upgrade(r);
    tunnel_run(r->client, port);
    close(port);
    return 0;
}

static int
api_instance(const struct request *r)
{
    struct in_addr address = {0};
    struct guest *g;
    int status = -1;

    pthread_mutex_lock(&r->sim->lock);
    g = sim_guest_named(r->sim, r->space, r->name);
    if (g == NULL) {
        CLEANUP_FREE char *text = xasprintf(
            "virtualmachineinstance.kubevirt.io \"%s\" not found", r->name);

        api_refuse(r, strcmp(r->verb, "vnc") == 0 ? 500 : 404, "NotFound",
                   text);
    } else if (!guest_runs(g)) {
        api_conflict(r, "VMI is not running");
    } else if (strcmp(r->verb, "vnc") == 0) {
        status = api_screenshot(r, g);
    } else if (strcmp(r->verb, "portforward") != 0) {
        status = api_monitor(r, g);
    } else if (g->paused) {
        api_conflict(r, "VMI is paused");
    } else {
        address = g->address;
    }
    pthread_mutex_unlock(&r->sim->lock);
    return address.s_addr == 0 ? status : api_portforward(r, address);
}

/* ---- requests ---- */

static int
api_discover(const struct request *r)
{
    static const char *const names[] = {"virtualmachines/start",
                                        "virtualmachines/stop",
                                        "virtualmachines/restart",
                                        "virtualmachines/migrate",
                                        "virtualmachineinstances/pause",
                                        "virtualmachineinstances/unpause",
                                        "virtualmachineinstances/reset",
                                        "virtualmachineinstances/vnc",
                                        "virtualmachineinstances/portforward"};
    json_t *rows = json_array(), *body;

    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        json_array_append_new(rows,
                              json_pack("{s:s, s:s, s:b, s:s, s:[s]}", "name",
                                        names[i], "singularName", "",
                                        "namespaced", true, "kind", "", "verbs",
                                        strstr(names[i], "forward") != NULL ||
                                                strstr(names[i], "vnc") != NULL
                                            ? "get"
                                            : "update"));
    body = json_pack("{s:s, s:s, s:s, s:o}", "kind", "APIResourceList",
                     "apiVersion", "v1", "groupVersion",
                     "subresources.kubevirt.io/v1", "resources", rows);
    api_answer(r, 200, body);
    json_decref(body);
    return 0;
}

static void
api_header(const char *head, const char *name, char *ret, size_t size)
{
    size_t len = strlen(name);

    ret[0] = '\0';
    for (const char *line = strstr(head, "\r\n"); line != NULL;
         line = strstr(line + 2, "\r\n")) {
        const char *value = line + 3 + len;

        if (strncasecmp(line + 2, name, len) != 0 || value[-1] != ':')
            continue;
        value += strspn(value, " ");
        snprintf(ret, size, "%.*s", (int)strcspn(value, "\r"), value);
    }
}

/* Reads one request; -1 when there is none. */
static int
api_read(struct request *r)
{
    char *end = NULL, length[32];
    size_t have = 0, body = 0;

    while (have < API_BYTES_MAX - 1 &&
           (end == NULL || have < (size_t)(end - r->head) + 4 + body)) {
        int n = SSL_read(r->client, r->head + have,
                         (int)(API_BYTES_MAX - 1 - have));

        if (n <= 0)
            return -1;
        have += (size_t)n;
        r->head[have] = '\0';
        if (end == NULL && (end = strstr(r->head, "\r\n\r\n")) != NULL) {
            api_header(r->head, "Content-Length", length, sizeof(length));
            body = strtoul(length, NULL, 10);
        }
    }
    if (end == NULL || sscanf(r->head, "%15s %1023s", r->method, r->path) != 2)
        return -1;
    r->body = json_loadb(end + 4, body, 0, NULL);
    *end = '\0';
    return 0;
}

static int
api_serve_request(struct request *r)
{
    api_header(r->head, "X-Remote-User", r->user, sizeof(r->user));
    api_header(r->head, "Sec-WebSocket-Key", r->key, sizeof(r->key));
    if (strcmp(r->path, API_GROUP "/version") == 0) {
        json_auto_t *version = json_pack("{s:s}", "gitVersion", "v1.8.4-sim");

        return api_answer(r, 200, version);
    }
    if (strncmp(r->path, API_GROUP "/namespaces/",
                strlen(API_GROUP "/namespaces/")) != 0)
        return strcmp(r->path, API_GROUP) == 0
                   ? api_discover(r)
                   : api_refuse(r, 404, "NotFound", "no such resource");
    if (r->user[0] == '\0')
        return api_refuse(r, 401, "Unauthorized", "no X-Remote-User");
    if (sscanf(r->path,
               API_GROUP "/namespaces/%127[^/]/%63[^/]/%127[^/]/"
                         "%63[^/?]/%u",
               r->space, r->plural, r->name, r->verb, &r->port) < 4)
        return api_refuse(r, 404, "NotFound", "no such subresource");
    return strcmp(r->plural, "virtualmachines") == 0 ? api_machine(r)
                                                     : api_instance(r);
}

static void *
api_connection(void *request)
{
    struct request *r = request;

    r->head = xcalloc(1, API_BYTES_MAX);
    if (SSL_accept(r->client) == 1 && api_read(r) == 0)
        api_serve_request(r);
    SSL_shutdown(r->client);
    close(SSL_get_fd(r->client));
    SSL_free(r->client);
    json_decref(r->body);
    free(r->head);
    free(r);
    return NULL;
}

static SSL_CTX *
api_tls(const struct sim *s)
{
    CLEANUP_FREE char *certificate = xasprintf("%s/server.crt", s->dir);
    CLEANUP_FREE char *key = xasprintf("%s/server.key", s->dir);
    CLEANUP_FREE char *front = xasprintf("%s/front-ca.crt", s->dir);
    SSL_CTX *tls = SSL_CTX_new(TLS_server_method());

    if (SSL_CTX_use_certificate_chain_file(tls, certificate) != 1 ||
        SSL_CTX_use_PrivateKey_file(tls, key, SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_load_verify_locations(tls, front, NULL) != 1)
        abort();
    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                       NULL);
    return tls;
}

void *
api_serve(void *sim)
{
    struct sim *s = sim;
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_addr.s_addr =
                                            htonl(INADDR_LOOPBACK),
                                        .sin_port = htons(s->port)};
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1;
    SSL_CTX *tls = api_tls(s);

    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    if (bind(listener, (const struct sockaddr *)&address, sizeof(address)) <
            0 ||
        listen(listener, 256) < 0) {
        perror("virt-api's port");
        abort();
    }
    for (;;) {
        int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
        struct request *r;
        pthread_t thread;

        if (fd < 0)
            continue;
        r = xcalloc(1, sizeof(*r));
        r->sim = s;
        r->client = SSL_new(tls);
        SSL_set_fd(r->client, fd);
        pthread_create(&thread, NULL, api_connection, r);
        pthread_detach(thread);
    }
}
