/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   kubevirt-sim LAUNCHER IMAGE
 *
 * is started by tests/kubevirt/cluster, inside namespaces that end with it.
 * IMAGE is the directory of 'ordeal image path', LAUNCHER the script beside
 * 'cluster'.
 */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "nodes/accelerator.h"
#include "tests/kubevirt/sim.h"

#define SIM_ROUND_NS (100 * NS_PER_MS)

json_t *
sim_at(const json_t *object, const char *path)
{
    const char *end;

    for (;; path = end + 1) {
        end = strchrnul(path, '.');
        object = json_object_getn(object, path, (size_t)(end - path));
        if (*end == '\0' || object == NULL)
            return (json_t *)object;
    }
}

const char *
sim_text(const json_t *object, const char *path)
{
    const char *text = json_string_value(sim_at(object, path));

    return text == NULL ? "" : text;
}

void
sim_delete(struct sim *s, const char *path)
{
    json_t *options = json_pack("{s:i}", "gracePeriodSeconds", 0);
    struct error err;

    if (kube_delete(s->kube, path, options, &err) < 0)
        fprintf(stderr, "delete %s: %s\n", path, err.text);
    json_decref(options);
}

static int
sim_send(struct sim *s, const char *method, const char *type, const char *path,
         json_t *body, json_t **ret)
{
    struct error err;
    const struct kube_call call = {
        .method = method, .path = path, .type = type, .body = body};
    int status = kube_call(s->kube, &call, ret, NULL, &err);

    if (status < 0)
        fprintf(stderr, "%s %s: %s\n", method, path, err.text);
    json_decref(body);
    return status;
}

int
sim_patch(struct sim *s, const char *path, json_t *patch)
{
    return sim_send(s, "PATCH", "application/merge-patch+json", path, patch,
                    NULL);
}

int
sim_create(struct sim *s, const char *path, json_t *object, json_t **ret)
{
    return sim_send(s, "POST", NULL, path, object, ret);
}

struct guest *
sim_guest_of(struct sim *s, const char *uid)
{
    for (struct guest *g = s->guests; g < s->guests + SIM_GUESTS_MAX; g++)
        if (strcmp(g->uid, uid) == 0)
            return g;
    return NULL;
}

struct guest *
sim_guest_named(struct sim *s, const char *space, const char *name)
{
    for (struct guest *g = s->guests; g < s->guests + SIM_GUESTS_MAX; g++)
        if (g->uid[0] != '\0' && strcmp(g->space, space) == 0 &&
            strcmp(g->name, name) == 0)
            return g;
    return NULL;
}

/* The namespace that joins the pods, once it is ready. */
static int
sim_make_wire(struct sim *s, struct error *err)
{
    CLEANUP_FREE char *ready = xasprintf("%s/wire.ready", s->dir);
    CLEANUP_FREE char *claims = xasprintf("%s/claims", s->dir);
    const char *const argv[] = {"unshare", "--net", s->launcher, "wire", NULL};
    posix_spawn_file_actions_t actions;
    int code;

    unlink(ready);
    if (dir_make(claims, 0700, err) < 0)
        return -1;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addchdir_np(&actions, s->dir);
    code = process_launch(argv, NULL, &actions, &s->wire);
    posix_spawn_file_actions_destroy(&actions);
    if (code != 0)
        return error_errno(err, ERROR_ENVIRONMENT, code, "unshare");
    for (int i = 0; i < 300 && !path_exists(ready); i++)
        clock_sleep_ns(clock_monotonic(), 100 * NS_PER_MS);
    if (!path_exists(ready))
        return error_set(err, ERROR_ENVIRONMENT, "no network for the pods");
    return 0;
}

int
main(int argc, char **argv)
{
    const char *dir = getenv("CLUSTER_DIR"), *port = getenv("VIRT_API_PORT");
    static struct sim s = {.lock = PTHREAD_MUTEX_INITIALIZER};
    CLEANUP_FREE char *config = NULL;
    struct error err;
    pthread_t api;
    char why[ERROR_TEXT_MAX];

    if (argc != 3 || dir == NULL || port == NULL) {
        fputs("kubevirt-sim: tests/kubevirt/cluster starts me\n", stderr);
        return 64;
    }
    signal(SIGPIPE, SIG_IGN);
    s.dir = xasprintf("%s", dir);
    s.launcher = argv[1];
    s.image = argv[2];
    s.cloud = getenv("CLOUD_IMAGE");
    s.port = (uint16_t)strtoul(port, NULL, 10);
    /* Node ports of several clusters on this machine do not meet. */
    snprintf(s.host, sizeof(s.host), "127.78.%u.%u", (unsigned)s.port >> 8,
             s.port & 255u);
    s.accelerator =
        accelerator_choose(s.image, why, sizeof(why)) == ACCELERATOR_KVM
            ? "kvm"
            : "tcg,tb-size=128";
    fprintf(stderr, "%s: %s\n", s.accelerator, why);
    config = xasprintf("%s/kubeconfig", dir);
    s.kube = kube_open(config, NULL, &err);
    if (s.kube == NULL || sim_make_wire(&s, &err) < 0) {
        fprintf(stderr, "kubevirt-sim: %s\n", err.text);
        return 1;
    }
    pthread_create(&api, NULL, api_serve, &s);
    /* Guests share the processors with this. */
    for (;;) {
        int64_t start_ns = clock_now_ns(clock_monotonic()), took_ns;

        control_round(&s);
        took_ns = clock_now_ns(clock_monotonic()) - start_ns;
        clock_sleep_ns(clock_monotonic(),
                       4 * took_ns > SIM_ROUND_NS ? 4 * took_ns : SIM_ROUND_NS);
    }
}
