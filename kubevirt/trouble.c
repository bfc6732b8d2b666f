/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why a machine does not run yet.  KubeVirt reports ErrorUnschedulable also
 * while a claim is being provisioned, or an autoscaler adds a host: these are
 * waited for until the deadline.  Other problems end the wait when they last.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "kubevirt/kubevirt.h"

#define TROUBLE_CHECKS 2
/* An autoscaler scans every 10 s, and the scheduler backs off for as long. */
#define TROUBLE_CHECKS_SLOW 7

struct symptoms {
    struct buf text;    /* the status, and the best warning */
    unsigned checks;    /* after which it is final; 0: there is no problem */
    bool unschedulable; /* the status */
    const char *image;  /* that cannot be pulled, or NULL */
    bool provisioning;  /* a volume or a host is on its way */
};

/* Returns an object or a list, or NULL. */
static json_t *
trouble_get(struct kubevirt *k, enum object_kind kind, const char *name,
            struct error *err)
{
    CLEANUP_FREE char *path = object_path(kind, k->space, name);
    json_t *object = NULL;

    kube_call(k->kube, &(struct kube_call){.path = path}, &object, NULL, err);
    return object;
}

static void
trouble_read_status(const json_t *machine, struct symptoms *s)
{
    static const char *const problems[] = {
        "ErrImagePull",    "ImagePullBackOff", "ErrorPvcNotFound",
        "DataVolumeError", "CrashLoopBackOff", "ErrorDataVolumeNotFound"};
    const char *status = object_text(machine, "status/printableStatus");
    const json_t *root = json_array_find(
        json_get_path(machine, "spec", "template", "spec", "volumes"), "name",
        "root");
    const char *image = object_text(root, "containerDisk/image");

    buf_puts(&s->text, status);
    if (strstr(status, "ImagePull") != NULL && image[0] != '\0') {
        buf_printf(&s->text, " of '%s'", image);
        s->image = image;
    }
    s->unschedulable = strcmp(status, "ErrorUnschedulable") == 0;
    s->checks = s->unschedulable ? TROUBLE_CHECKS_SLOW : 0;
    for (size_t i = 0; i < ARRAY_LEN(problems); i++)
        if (strcmp(status, problems[i]) == 0)
            s->checks = TROUBLE_CHECKS;
}

/* The warning that names the image has the cause of a failed pull. Later ones
 * only repeat the status. */
static bool
trouble_says_more(const json_t *event, const json_t *than, const char *image)
{
    bool names = image != NULL && strstr(object_text(event, "message"), image),
         named = image != NULL && strstr(object_text(than, "message"), image);

    return names != named ? names
                          : strcmp(object_text(event, "lastTimestamp"),
                                   object_text(than, "lastTimestamp")) >= 0;
}

/* A container runtime names the image in each layer of its error. The cause
 * follows the last. */
static const char *
trouble_find_cause(const char *message, const char *image)
{
    const char *rest = message;

    for (const char *at; image != NULL && (at = strstr(rest, image)) != NULL;)
        rest = at + strlen(image);
    rest += strspn(rest, "\": ");
    return rest[0] == '\0' ? message : rest;
}

/* Reads the events of the machine, its instance, its pod and its claims. */
static void
trouble_read_events(struct kubevirt *k, const char *name, struct symptoms *s)
{
    struct error ignored;
    json_auto_t *list = trouble_get(k, OBJECT_EVENTS, NULL, &ignored);
    const json_t *event, *last = NULL;
    size_t i;

    json_array_foreach (json_object_get(list, "items"), i, event) {
        const char *reason = object_text(event, "reason");

        if (strstr(object_text(event, "involvedObject/name"), name) == NULL)
            continue;
        /* From Cluster Autoscaler, and from Karpenter. */
        s->provisioning |= strcmp(reason, "TriggeredScaleUp") == 0 ||
                           strcmp(reason, "Nominated") == 0;
        if (strcmp(object_text(event, "type"), "Warning") == 0 &&
            trouble_says_more(event, last, s->image))
            last = event;
    }
    if (last != NULL)
        buf_printf(&s->text, ": %s",
                   trouble_find_cause(object_text(last, "message"), s->image));
}

/* Returns whether a quota, a LimitRange or an admission policy refuses the
 * instance or its pod. The printable status does not show that. A second check
 * is awaited, for a quota may still count the node's previous pod. */
static bool
trouble_read_refusal(const json_t *machine, struct symptoms *s)
{
    const json_t *c;
    size_t i;

    json_array_foreach (json_get_path(machine, "status", "conditions"), i, c)
        if (strcmp(object_text(c, "reason"), "FailedCreate") == 0) {
            buf_printf(&s->text, "FailedCreate: %s", object_text(c, "message"));
            s->checks = TROUBLE_CHECKS;
            return true;
        }
    return false;
}

static void
trouble_read_claims(struct kubevirt *k, const char *name, struct symptoms *s)
{
    struct error ignored;
    json_auto_t *list = trouble_get(k, OBJECT_CLAIMS, NULL, &ignored);
    const json_t *claim;
    size_t i;

    json_array_foreach (json_object_get(list, "items"), i, claim)
        if (strncmp(object_text(claim, "metadata/name"), name, strlen(name)) ==
                0 &&
            strcmp(object_text(claim, "status/phase"), "Bound") != 0) {
            buf_printf(&s->text, ", claim '%s' is not bound",
                       object_text(claim, "metadata/name"));
            s->provisioning = true;
        }
}

int
trouble_check(struct kubevirt *k, unsigned node, int64_t deadline_ns,
              struct trouble *t, struct error *err)
{
    const char *name = k->nodes[node].name;
    json_auto_t *machine = trouble_get(k, OBJECT_MACHINES, name, err);
    bool late = clock_now_ns(clock_monotonic()) >= deadline_ns;
    struct symptoms s = {.text.max = 440};
    int status = 0;

    if (machine == NULL)
        return -1;
    if (!trouble_read_refusal(machine, &s)) {
        trouble_read_status(machine, &s);
        if (s.unschedulable || late)
            trouble_read_claims(k, name, &s);
        trouble_read_events(k, name, &s);
    }
    t->checks = s.checks == 0 || (s.unschedulable && s.provisioning)
                    ? 0
                    : t->checks + 1;
    if (late || (t->checks > 0 && t->checks >= s.checks))
        status =
            error_set(err, ERROR_ENVIRONMENT, "n%u%s: %s", node + 1,
                      late ? " did not start in time" : "", buf_text(&s.text));
    else if (s.checks > 0 && !t->logged)
        log_info("provider", "waiting for n%u: %s", node + 1,
                 buf_text(&s.text));
    t->logged |= s.checks > 0;
    buf_release(&s.text);
    return status;
}
