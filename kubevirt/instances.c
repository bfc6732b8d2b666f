/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a start request for each machine; a watch of their instances
 * until each runs and has an address.  Between slices of the watch the machines
 * themselves are looked at, whose status says what keeps them from starting.
 *
 * Failure modes: such a reason ends the wait if it lasts (trouble.c).  A
 * request that finds done what it asks for is a success.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "kubevirt/kubevirt.h"

#define INSTANCES_BUSY_NS (30 * NS_PER_S)
#define INSTANCES_END_NS (120 * NS_PER_S)
#define INSTANCES_GLANCE_NS (3 * NS_PER_S)
#define INSTANCES_POLL_NS (NS_PER_S / 4)

/* ---- requests ---- */

/* 'done': what the server says when there is nothing to do. */
static int
instances_ask_once(struct kubevirt *k, const struct kube_call *call,
                   const char *done, bool *ret_busy, struct error *err)
{
    enum kube_reason reason = KUBE_OTHER;

    *ret_busy = false;
    if (kube_call(k->kube, call, NULL, &reason, err) == 0 ||
        (reason == KUBE_CONFLICT && strstr(err->text, done) != NULL))
        return 0;
    *ret_busy = reason == KUBE_INTERNAL &&
                strstr(err->text, "already underway") != NULL;
    return -1;
}

/* KubeVirt refuses a start while it still works on a stop, and the reverse. */
int
instances_ask(struct kubevirt *k, unsigned node, bool instance,
              const char *action, json_t *body, const char *done,
              struct error *err)
{
    CLEANUP_FREE char *path =
        object_action(instance, k->space, k->nodes[node].name, action);
    const struct kube_call call = {
        .method = "PUT", .path = path, .body = body, .raw = true};
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + INSTANCES_BUSY_NS;
    bool busy;
    int rc;

    while ((rc = instances_ask_once(k, &call, done, &busy, err)) < 0 && busy &&
           clock_now_ns(clock) < deadline_ns &&
           kube_sleep_ns(k->kube, INSTANCES_POLL_NS))
        continue;
    json_decref(body);
    return rc < 0 ? error_wrap(err, "%s", action) : 0;
}

json_t *
instances_get(struct kubevirt *k, unsigned node, struct error *err)
{
    CLEANUP_FREE char *path =
        object_path(OBJECT_INSTANCES, k->space, k->nodes[node].name);
    const struct kube_call call = {.path = path};
    enum kube_reason reason = KUBE_OTHER;
    json_t *instance = NULL;

    if (kube_call(k->kube, &call, &instance, &reason, err) == 0)
        return instance;
    return reason == KUBE_NOT_FOUND ? json_null() : NULL;
}

bool
instances_is_final(const json_t *instance)
{
    const char *phase = object_text(instance, "status/phase");

    return json_is_null(instance) || strcmp(phase, "Failed") == 0 ||
           strcmp(phase, "Succeeded") == 0;
}

bool
instances_is_off(struct kubevirt *k, unsigned node, int64_t timeout_ns)
{
    CLEANUP_FREE char *path =
        object_path(OBJECT_INSTANCES, k->space, k->nodes[node].name);
    const struct kube_call call = {.path = path, .timeout_ns = timeout_ns};
    enum kube_reason reason = KUBE_OTHER;
    json_auto_t *instance = NULL;
    struct error err;

    if (kube_call(k->kube, &call, &instance, &reason, &err) < 0)
        return reason == KUBE_NOT_FOUND && !kube_is_refusal(reason, &err);
    return instances_is_final(instance);
}

char *
instances_pods_path(const struct kubevirt *k, unsigned node)
{
    CLEANUP_FREE char *pods = object_path(OBJECT_PODS, k->space, NULL);

    return xasprintf("%s?labelSelector=" LABEL_RUN "%%3D%s%%2C" LABEL_NODE
                     "%%3Dn%u",
                     pods, k->cluster->run_id, node + 1);
}

struct instances_wait {
    struct kubevirt *k;
    unsigned nodes; /* that have no address yet */
    struct trouble troubles[NODE_COUNT_MAX];
    bool (*given_up)(void);
};

/* ---- waiting ---- */

char *
instances_selector(const struct kubevirt *k)
{
    return k->settings.machines != NULL
               ? NULL
               : xasprintf(LABEL_RUN "=%s", k->cluster->run_id);
}

static const json_t *
instances_interface(const json_t *instance)
{
    return json_array_get(json_get_path(instance, "status", "interfaces"), 0);
}

const char *
instances_address(const json_t *instance)
{
    return object_text(instances_interface(instance), "ipAddress");
}

bool
instances_is_unplugged(const json_t *instance)
{
    return strcmp(object_text(instances_interface(instance), "linkState"),
                  "down") == 0;
}

void
instances_note_address(struct kubevirt *k, unsigned node, const char *address)
{
    pthread_mutex_lock(&k->lock);
    snprintf(k->nodes[node].address, KUBEVIRT_ADDRESS_SIZE, "%s", address);
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        k->nodes[i].stale = true;
    pthread_mutex_unlock(&k->lock);
    carriers_retire(k->carriers, node);
    log_debug("provider", "n%u runs in a pod at %s", node + 1, address);
}

bool
instances_moved(struct kubevirt *k, unsigned node, const char *address)
{
    bool moved;

    pthread_mutex_lock(&k->lock);
    moved = k->nodes[node].address[0] != '\0' &&
            strcmp(k->nodes[node].address, address) != 0;
    pthread_mutex_unlock(&k->lock);
    return moved;
}

int
instances_node(const struct kubevirt *k, const json_t *instance)
{
    const char *name = object_text(instance, "metadata/name");

    for (unsigned i = 0; i < k->cluster->node_count; i++)
        if (strcmp(k->nodes[i].name, name) == 0)
            return (int)i;
    return -1;
}

bool
instances_serves(const json_t *instance)
{
    return !instances_is_final(instance) &&
           strcmp(object_text(instance, "status/phase"), "Running") == 0 &&
           object_condition(instance, "Ready") &&
           instances_address(instance)[0] != '\0' &&
           object_text(instance, "metadata/deletionTimestamp")[0] == '\0';
}

static int
instances_on_event(void *ctx, enum kube_event event, const json_t *instance,
                   struct error *err)
{
    struct instances_wait *w = ctx;
    int node;

    (void)err;
    if (event != KUBE_EVENT_OBJECT || !instances_serves(instance))
        return 0;
    node = instances_node(w->k, instance);
    if (node < 0 || !(w->nodes >> node & 1))
        return 0;
    instances_note_address(w->k, (unsigned)node, instances_address(instance));
    w->nodes &= ~(1u << node);
    return w->nodes == 0;
}

static bool
instances_given_up(void *ctx)
{
    const struct instances_wait *w = ctx;

    return w->given_up != NULL && w->given_up();
}

static int
instances_ask_start(struct kubevirt *k, unsigned node, struct error *err)
{
    return instances_ask(k, node, false, "start", json_object(),
                         "already running", err) < 0
               ? error_wrap(err, "n%u", node + 1)
               : 0;
}

/* A machine that had only just ended may have been taken for one that runs. */
static int
instances_start_ended(const struct instances_wait *w, struct error *err)
{
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        json_t *instance;
        bool ended;

        if (!(w->nodes >> i & 1))
            continue;
        instance = instances_get(w->k, i, err);
        if (instance == NULL)
            return -1;
        ended = !json_is_null(instance) && instances_is_final(instance);
        json_decref(instance);
        if (ended && instances_ask_start(w->k, i, err) < 0)
            return -1;
    }
    return 0;
}

static int
instances_wait(struct instances_wait *w, int64_t deadline_ns, struct error *err)
{
    CLEANUP_FREE char *path = object_path(OBJECT_INSTANCES, w->k->space, NULL);
    CLEANUP_FREE char *selector = instances_selector(w->k);
    struct clock *clock = clock_monotonic();

    for (;;) {
        const struct kube_watch watch = {.path = path,
                                         .selector = selector,
                                         .deadline_ns = clock_now_ns(clock) +
                                                        TROUBLE_CHECK_NS,
                                         .on_event = instances_on_event,
                                         .given_up = instances_given_up,
                                         .ctx = w};
        int rc = kube_watch(w->k->kube, &watch, err);

        if (rc != 0)
            return rc < 0 ? -1 : 0;
        for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
            if ((w->nodes >> i & 1) &&
                trouble_check(w->k, i, deadline_ns, &w->troubles[i], err) < 0)
                return -1;
        if (instances_start_ended(w, err) < 0)
            return -1;
    }
}

int
instances_start(struct kubevirt *k, unsigned nodes, int64_t deadline_ns,
                bool (*given_up)(void), struct error *err)
{
    struct instances_wait wait = {.k = k, .nodes = nodes, .given_up = given_up};

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if ((nodes >> i & 1) && instances_ask_start(k, i, err) < 0)
            return -1;
    return instances_wait(&wait, deadline_ns, err);
}

/* ---- ending ---- */

struct instances_look {
    struct kubevirt *k;
    unsigned node;
    bool (*is_so)(const json_t *instance);
    struct error err;
};

static bool
instances_is_so(void *ctx)
{
    struct instances_look *l = ctx;
    json_t *instance = instances_get(l->k, l->node, &l->err);
    bool so = instance != NULL && l->is_so(instance);

    if (instance != NULL && !so)
        error_set(&l->err, ERROR_ENVIRONMENT, "it is still '%s'",
                  object_text(instance, "status/phase"));
    json_decref(instance);
    return so;
}

int
instances_wait_until(struct kubevirt *k, unsigned node,
                     bool (*is_so)(const json_t *instance), struct error *err)
{
    struct instances_look l = {.k = k, .node = node, .is_so = is_so};
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + INSTANCES_END_NS;

    do {
        if (instances_is_so(&l))
            return 0;
    } while (clock_now_ns(clock) < deadline_ns &&
             kube_sleep_ns(k->kube, INSTANCES_POLL_NS));
    *err = l.err;
    return error_wrap(err, "not done in time");
}

void
instances_forget_address(struct kubevirt *k, unsigned node)
{
    carriers_retire(k->carriers, node);
    pthread_mutex_lock(&k->lock);
    k->nodes[node].address[0] = '\0';
    pthread_mutex_unlock(&k->lock);
}

bool
instances_has_no_pod(struct kubevirt *k, unsigned node)
{
    bool none;

    pthread_mutex_lock(&k->lock);
    none = k->created && k->nodes[node].address[0] == '\0';
    pthread_mutex_unlock(&k->lock);
    return none;
}

int
instances_stop(struct kubevirt *k, unsigned node, struct error *err)
{
    evidence_save_consoles(k, node);
    if (instances_ask(k, node, false, "stop",
                      json_pack("{s:i}", "gracePeriod", 0), "not running",
                      err) < 0 ||
        instances_wait_until(k, node, instances_is_final, err) < 0)
        return -1;
    instances_forget_address(k, node);
    return 0;
}

/* ---- machine.h ---- */

static int
instances_look(struct provider *p, unsigned node, struct machine_view *ret,
               struct error *err)
{
    json_t *instance = instances_get(p->state, node, err);
    struct machine_view view = {.state = MACHINE_RUNNING};

    if (instance == NULL)
        return -1;
    snprintf(view.status, sizeof(view.status), "%s",
             object_text(instance, "status/phase"));
    view.unplugged = instances_is_unplugged(instance);
    if (instances_is_final(instance)) {
        view.state = MACHINE_OFF;
        view.unplugged = false;
    } else if (object_condition(instance, "Paused")) {
        view.state = MACHINE_PAUSED;
        snprintf(view.status, sizeof(view.status), "paused");
    }
    if (view.state != MACHINE_OFF)
        snprintf(view.place, sizeof(view.place), "%s %s",
                 object_text(instance, "status/nodeName"),
                 instances_address(instance));
    json_decref(instance);
    *ret = view;
    return 0;
}

static bool
instances_machine_is_off(struct provider *p, unsigned node)
{
    return instances_is_off(p->state, node, INSTANCES_GLANCE_NS);
}

/* Its launcher's pod goes at once, and QEMU with it, without KubeVirt. */
static int
instances_kill(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;
    CLEANUP_FREE char *path = instances_pods_path(k, node);
    const struct kube_call call = {.path = path};
    json_t *now = json_pack("{s:s, s:s, s:i}", "apiVersion", "v1", "kind",
                            "DeleteOptions", "gracePeriodSeconds", 0);
    json_t *list = NULL;
    const json_t *pod;
    int rc = kube_call(k->kube, &call, &list, NULL, err);
    size_t i;

    evidence_save_consoles(k, node);
    json_array_foreach (json_object_get(list, "items"), i, pod) {
        CLEANUP_FREE char *one = object_path(OBJECT_PODS, k->space,
                                             object_text(pod, "metadata/name"));

        if (rc == 0)
            rc = kube_delete(k->kube, one, now, err);
    }
    json_decref(list);
    json_decref(now);
    if (rc < 0 || instances_wait_until(k, node, instances_is_final, err) < 0)
        return -1;
    instances_forget_address(k, node);
    return 0;
}

static int
instances_reset(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;
    int rc = instances_ask(k, node, true, "reset", NULL, "\n", err);

    carriers_retire(k->carriers, node);
    return rc;
}

static bool
instances_is_paused(const json_t *instance)
{
    return object_condition(instance, "Paused");
}

static bool
instances_is_not_paused(const json_t *instance)
{
    return !object_condition(instance, "Paused");
}

static int
instances_pause(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;

    if (instances_ask(k, node, true, "pause", json_object(), "already paused",
                      err) < 0)
        return -1;
    return instances_wait_until(k, node, instances_is_paused, err);
}

static int
instances_resume(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;

    if (instances_ask(k, node, true, "unpause", json_object(), "not paused",
                      err) < 0)
        return -1;
    return instances_wait_until(k, node, instances_is_not_paused, err);
}

/* Of a dead driver: a paused machine has no evidence to give. */
int
instances_wake(struct provider *p, unsigned node, struct error *err)
{
    struct machine_view view;

    if (instances_look(p, node, &view, err) < 0)
        return -1;
    return view.state == MACHINE_PAUSED ? instances_resume(p, node, err) : 0;
}

const struct machine_ops kubevirt_machine_ops = {
    .look = instances_look,
    .is_off = instances_machine_is_off,
    .kill = instances_kill,
    .reset = instances_reset,
    .pause = instances_pause,
    .resume = instances_resume,
    .allows = faults_allow,
    .blank = faults_blank,
    .migrate = faults_migrate,
    .evict = faults_evict,
    .plug = faults_plug,
    .wall = faults_wall,
    .boot_timeout_ns = kubevirt_boot_timeout_ns,
};
