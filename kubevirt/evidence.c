/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the cluster knows about a node, for the bundle. A node gets a new pod at
 * each start and migration. The pods' console logs are kept in the runtime
 * directory, where 'recover' finds them too.
 */
#include "config.h"

#include <glob.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/log.h"
#include "kubevirt/kubevirt.h"

/* A fault or a report waits no longer for what it can do without. */
#define EVIDENCE_REQUEST_NS (10 * NS_PER_S)
/* Kubernetes cuts the prefix of a generated name to this length. */
#define EVIDENCE_PREFIX_MAX 58

/* The file names sort by the pods' creation times. */
static int
evidence_save_console(struct kubevirt *k, unsigned node, const json_t *pod,
                      struct error *err)
{
    const char *name = object_text(pod, "metadata/name");
    CLEANUP_FREE char *object = object_path(OBJECT_PODS, k->space, name);
    CLEANUP_FREE char *path =
        xasprintf("%s/log?container=guest-console-log", object);
    CLEANUP_FREE char *to =
        xasprintf("%s/n%u-%s-%s.console", k->cluster->runtime_dir, node + 1,
                  object_text(pod, "metadata/creationTimestamp"), name);
    const struct kube_call call = {
        .path = path, .raw = true, .timeout_ns = EVIDENCE_REQUEST_NS};
    json_auto_t *log = NULL;

    if (kube_call(k->kube, &call, &log, NULL, err) < 0)
        return -1;
    return json_string_length(log) == 0
               ? 0
               : file_write_atomic(to, json_string_value(log),
                                   json_string_length(log), 0600, err);
}

void
evidence_save_consoles(struct kubevirt *k, unsigned node)
{
    CLEANUP_FREE char *path = instances_pods_path(k, node);
    const struct kube_call call = {.path = path,
                                   .timeout_ns = EVIDENCE_REQUEST_NS};
    json_auto_t *list = NULL;
    const json_t *pod;
    struct error err;
    size_t i;

    if (kube_call(k->kube, &call, &list, NULL, &err) < 0)
        log_debug("provider", "n%u: pods: %s", node + 1, err.text);
    json_array_foreach (json_object_get(list, "items"), i, pod)
        if (evidence_save_console(k, node, pod, &err) < 0)
            log_debug("provider", "n%u: console: %s", node + 1, err.text);
}

bool
evidence_read_console(struct kubevirt *k, unsigned node, struct buf *out)
{
    CLEANUP_FREE char *pattern = xasprintf("n%u-*.console", node + 1);
    glob_t found;

    evidence_save_consoles(k, node);
    if (dir_glob(k->cluster->runtime_dir, pattern, &found) != 0)
        return false;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct error err;
        size_t len = 0;
        CLEANUP_FREE char *log =
            file_read(found.gl_pathv[i], KUBE_ANSWER_BYTES_MAX, &len, &err);

        if (log == NULL)
            log_warning("provider", "%s, continuing", err.text);
        else
            buf_append(out, log, len);
    }
    globfree(&found);
    return true;
}

/* Returns whether the event is about the VM, its instance, pods or volumes. */
static bool
evidence_is_about(const json_t *event, const char *machine)
{
    const char *name = object_text(event, "involvedObject/name");
    CLEANUP_FREE char *pod = xasprintf("virt-launcher-%s-", machine);
    CLEANUP_FREE char *root = xasprintf("%s-root", machine);
    size_t len = strnlen(pod, EVIDENCE_PREFIX_MAX);

    if (strcmp(object_text(event, "involvedObject/kind"), "Pod") == 0)
        return strncmp(name, pod, len) == 0 && strchr(name + len, '-') == NULL;
    return strcmp(name, machine) == 0 || strcmp(name, root) == 0;
}

static void
evidence_filter_events(json_t *events, const char *machine)
{
    for (size_t i = json_array_size(events); i-- > 0;)
        if (!evidence_is_about(json_array_get(events, i), machine))
            json_array_remove(events, i);
}

static int
evidence_collect_object(struct kubevirt *k, enum object_kind kind,
                        const char *name, const char *dir, const char *file,
                        struct error *err)
{
    CLEANUP_FREE char *path =
        object_path(kind, k->space, kind == OBJECT_EVENTS ? NULL : name);
    CLEANUP_FREE char *to = xasprintf("%s/%s", dir, file);
    const struct kube_call call = {.path = path};
    CLEANUP_FREE char *text = NULL;
    json_t *object = NULL;

    if (kube_call(k->kube, &call, &object, NULL, err) < 0)
        return error_wrap(err, "%s", file);
    if (kind == OBJECT_EVENTS)
        evidence_filter_events(json_object_get(object, "items"), name);
    text = json_dumps(object, JSON_INDENT(2) | JSON_ENCODE_ANY);
    json_decref(object);
    return file_write_atomic(to, text, strlen(text), 0644, err);
}

/* The whole of it by KubeVirt, or what the guest kept of its init's words. */
static int
evidence_collect_console(struct kubevirt *k, unsigned node, const char *dir,
                         struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    CLEANUP(buf_release) struct buf console = {.max = COLLECT_FILE_BYTES_MAX};
    struct remote remote;
    int rc;

    if (evidence_read_console(k, node, &console))
        return file_write_atomic(to, buf_text(&console), console.len, 0644,
                                 err);
    if (instances_is_off(k, node, EVIDENCE_REQUEST_NS))
        return error_set(err, ERROR_ENVIRONMENT,
                         PROVIDER_CONSOLE ": the VM is off");
    provider_remote(k->provider, node, &remote);
    rc = remote_get(&remote, KUBEVIRT_CONSOLE_COPY, to, COLLECT_FILE_BYTES_MAX,
                    err);
    remote_close(&remote);
    return rc < 0 ? error_wrap(err, PROVIDER_CONSOLE) : 0;
}

/* Of a guest that hangs it may be the only witness; where there is none, or no
 * right to it, that is no failure. */
static void
evidence_collect_screen(struct kubevirt *k, unsigned node, const char *dir)
{
    CLEANUP_FREE char *path =
        object_action(true, k->space, k->nodes[node].name, "vnc/screenshot");
    CLEANUP_FREE char *to = xasprintf("%s/screen.png", dir);
    const struct kube_call call = {.path = path, .raw = true};
    json_t *image = NULL;
    struct error err;

    if (kube_call(k->kube, &call, &image, NULL, &err) < 0 ||
        file_write_atomic(to, json_string_value(image),
                          json_string_length(image), 0644, &err) < 0)
        log_debug("provider", "n%u: screen: %s", node + 1, err.text);
    json_decref(image);
}

/* As much as there is; the first failure is told. */
int
evidence_collect(struct provider *p, unsigned node, const char *dir,
                 struct error *err)
{
    struct kubevirt *k = p->state;
    const char *name = k->nodes[node].name;
    const struct {
        enum object_kind kind;
        const char *file;
    } objects[] = {{OBJECT_MACHINES, "machine.json"},
                   {OBJECT_INSTANCES, "instance.json"},
                   {OBJECT_EVENTS, "events.json"}};
    const struct kube_call probe = {.path = "/version"};
    struct error next;
    int rc;

    /* An outage of the API server is waited for once, not for every file. */
    k->away = (node > 0 && k->away) ||
              (kube_call(k->kube, &probe, NULL, NULL, &next) < 0 &&
               next.kind == ERROR_TRANSIENT);
    if (k->away)
        return error_set(err, ERROR_TRANSIENT, "the API server is unreachable");
    rc = evidence_collect_console(k, node, dir, err);
    evidence_collect_screen(k, node, dir);
    for (size_t i = 0; i < ARRAY_LEN(objects); i++)
        if (evidence_collect_object(k, objects[i].kind, name, dir,
                                    objects[i].file, rc == 0 ? err : &next) < 0)
            rc = -1;
    return rc;
}

json_t *
evidence_facts(struct provider *p)
{
    const struct kubevirt *k = p->state;
    const struct kube_call call = {.path = "/version"};
    const struct kube_call virt_api = {
        .path = "/apis/subresources.kubevirt.io/v1/version",
        .timeout_ns = EVIDENCE_REQUEST_NS};
    json_auto_t *kubernetes = NULL, *kubevirt = NULL;
    struct error ignored;

    if (k->kube != NULL &&
        kube_call(k->kube, &call, &kubernetes, NULL, &ignored) == 0)
        kube_call(k->kube, &virt_api, &kubevirt, NULL, &ignored);
    return json_pack("{s:s, s:s, s:s, s:I}", "kubernetes",
                     object_text(kubernetes, "gitVersion"), "kubevirt",
                     object_text(kubevirt, "gitVersion"), "namespace",
                     k->space == NULL ? "" : k->space, MACHINE_BOOT_FACT,
                     (json_int_t)(k->boot_ns / NS_PER_MS));
}
