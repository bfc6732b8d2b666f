/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <regex.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/yaml.h"
#include "kubevirt/objects.h"
#include "kubevirt/settings.h"

static int
settings_copy(const json_t *params, const char *key, char **ret,
              struct error *err)
{
    const char *text = NULL;

    if (params_string(params, key, &text, err) < 0)
        return -1;
    if (text != NULL && text[0] == '\0')
        return error_key(err, key, "%s: empty", key);
    *ret = text == NULL ? NULL : xstrdup(text);
    return 0;
}

static int
settings_read_command(struct settings *s, const json_t *params,
                      struct error *err)
{
    const json_t *words = json_object_get(params, "command"), *word;
    size_t i;

    json_array_foreach (words, i, word)
        if (!json_is_string(word))
            words = NULL;
    if ((s->way == WAY_COMMAND) != (json_array_size(words) > 0))
        return error_key(err, "command",
                         "command: a list of words, with 'transport: command' "
                         "and only there");
    s->command = s->way == WAY_COMMAND ? json_deep_copy(words) : NULL;
    return 0;
}

/* Systemd, cloud-init and what they start. */
#define SETTINGS_CLOUD_MEMORY_MIB 1024
#define SETTINGS_CLOUD_DISK_MIB 5120

static int
settings_read_cloud(struct settings *s, const json_t *params, struct error *err)
{
    json_t *cloud = json_object_get(params, "cloud_image");

    if (cloud == NULL)
        return 0;
    if (!json_is_object(cloud) && json_string_length(cloud) == 0)
        return error_key(err, "cloud_image",
                         "cloud_image: the name of a container disk, or the "
                         "source of a DataVolume");
    if (s->image != NULL)
        return error_key(err, "image",
                         "'image' and 'cloud_image': only one of them");
    s->cloud = json_incref(cloud);
    if (json_object_get(params, "memory_mib") == NULL)
        s->size.memory_mib = SETTINGS_CLOUD_MEMORY_MIB;
    s->root_disk_mib = SETTINGS_CLOUD_DISK_MIB;
    return params_whole(params, "root_disk_mib", 1024, 1u << 20,
                        &s->root_disk_mib, err);
}

/* What 'ordeal kubevirt capture' writes. */
static int
settings_read_machines(struct settings *s, const json_t *params,
                       struct error *err)
{
    static const char *const keys[] = {"name", "host_key", NULL};
    json_t *machines = json_object_get(params, "machines"), *machine;
    size_t i;

    if (machines == NULL)
        return 0;
    if (json_array_size(machines) == 0)
        return error_key(err, "machines", "machines: a list of them");
    json_array_foreach (machines, i, machine) {
        if (params_check_keys(machine, keys, err) < 0)
            return error_wrap_key(err, "machines");
        for (size_t k = 0; keys[k] != NULL; k++)
            if (json_string_length(json_object_get(machine, keys[k])) == 0)
                return error_key(err, "machines",
                                 "machines: one has no '%s': 'ordeal kubevirt "
                                 "capture' writes them",
                                 keys[k]);
    }
    s->machines = json_incref(machines);
    if (s->name_space == NULL || s->user == NULL || s->key == NULL)
        return error_key(err, "machines",
                         "machines: 'namespace', 'user' and 'key' go with "
                         "them");
    if (s->way == WAY_SERVICE || s->image != NULL || s->cloud != NULL)
        return error_key(err, "machines",
                         "machines: they are used as they are, without "
                         "'image', 'cloud_image' and 'transport: service'");
    return 0;
}

/* A job would learn of these slips from the API server, but only at night. */
static bool
settings_is_label(const char *name, const char *value)
{
#define LABEL_WORD "[[:alnum:]]([[:alnum:]_.-]{0,61}[[:alnum:]])?"
    CLEANUP_FREE char *label = xasprintf("%s=%s", name, value);
    regex_t syntax;
    bool fits;

    if (regcomp(&syntax,
                "^([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?" LABEL_WORD "=(" LABEL_WORD
                ")?$",
                REG_EXTENDED | REG_NOSUB) != 0)
        return true;
    fits = regexec(&syntax, label, 0, NULL, 0) == 0;
    regfree(&syntax);
    return fits;
#undef LABEL_WORD
}

static int
settings_read_labels(const json_t *params, const char *key, json_t **ret,
                     struct error *err)
{
    json_t *labels = json_object_get(params, key), *value;
    const char *name;

    if (labels != NULL && !json_is_object(labels))
        return error_key(err, key, "%s: a map of labels, as in {pool: kvm}",
                         key);
    json_object_foreach (labels, name, value) {
        if (!json_is_string(value))
            return error_key(err, key, "%s: %s: put the value in quotes", key,
                             name);
        if (!settings_is_label(name, json_string_value(value)))
            return error_key(err, key,
                             "%s: %s: a label's name and value have at most 63 "
                             "letters, digits, '-', '_' and '.', and begin and "
                             "end with a letter or digit",
                             key, name);
    }
    *ret = json_incref(labels);
    return 0;
}

static int
settings_check_toleration(const json_t *one, struct error *err)
{
    static const char *const keys[] = {"key",    "operator",          "value",
                                       "effect", "tolerationSeconds", NULL};
    static const char *const operators[] = {"Equal", "Exists", "Lt", "Gt",
                                            NULL};
    static const char *const effects[] = {"NoSchedule", "PreferNoSchedule",
                                          "NoExecute", NULL};
    const char *key = "", *value = "";
    unsigned test = 0, effect = 0;

    if (params_check_keys(one, keys, err) < 0 ||
        params_string(one, "key", &key, err) < 0 ||
        params_string(one, "value", &value, err) < 0 ||
        params_choice(one, "operator", operators, &test, err) < 0 ||
        (json_get_text(one, "effect")[0] != '\0' &&
         params_choice(one, "effect", effects, &effect, err) < 0))
        return -1;
    if (test == 1 ? value[0] != '\0' : key[0] == '\0')
        return error_set(err, ERROR_CONFIG,
                         "'operator: Exists' takes no 'value', and the others "
                         "need a 'key'");
    return 0;
}

static int
settings_read_placement(struct settings *s, const json_t *params,
                        struct error *err)
{
    json_t *all = json_object_get(params, "tolerations"), *one;
    bool maps = all == NULL || json_is_array(all);
    size_t i;

    json_array_foreach (all, i, one) {
        maps &= json_is_object(one);
        if (maps && settings_check_toleration(one, err) < 0)
            return error_wrap_key(err, "tolerations");
    }
    if (!maps)
        return error_key(err, "tolerations",
                         "tolerations: a list as in a pod, such as "
                         "[{key: kvm, operator: Exists}]");
    s->tolerations = json_incref(all);
    if (json_get_path(params, "labels", LABEL_RUN) != NULL ||
        json_get_path(params, "labels", LABEL_NODE) != NULL)
        return error_key(err, "labels",
                         "labels: Ordeal sets " LABEL_RUN " and " LABEL_NODE);
    return settings_read_labels(params, "labels", &s->labels, err) < 0
               ? -1
               : settings_read_labels(params, "node_selector",
                                      &s->node_selector, err);
}

static int
settings_fill(struct settings *s, const json_t *params, struct error *err)
{
    static const char *const keys[] = {
        NODE_SIZE_KEYS,  "kubeconfig",  "context",
        "namespace",     "image",       "disk",
        "storage_class", "transport",   "command",
        "service",       "cloud_image", "root_disk_mib",
        "cordon",        "machines",    "user",
        "key",           "volume_mode", "labels",
        "node_selector", "tolerations", NULL};
    static const char *const ways[] = {"portforward", "direct", "command",
                                       "service", NULL};
    static const char *const services[] = {"NodePort", "LoadBalancer", NULL};
    static const char *const disks[] = {"claim", "scratch", "shared", NULL};
    static const char *const modes[] = {"Filesystem", "Block", NULL};
    unsigned way = WAY_PORTFORWARD, disk = DISK_CLAIM, service = 0, mode = 0;

    if (params_check_keys(params, keys, err) < 0 ||
        provider_node_size(params, &s->size, err) < 0 ||
        settings_copy(params, "kubeconfig", &s->kubeconfig, err) < 0 ||
        settings_copy(params, "context", &s->context, err) < 0 ||
        settings_copy(params, "namespace", &s->name_space, err) < 0 ||
        settings_copy(params, "image", &s->image, err) < 0 ||
        settings_copy(params, "storage_class", &s->storage_class, err) < 0 ||
        settings_copy(params, "user", &s->user, err) < 0 ||
        settings_copy(params, "key", &s->key, err) < 0 ||
        params_choice(params, "disk", disks, &disk, err) < 0 ||
        params_choice(params, "volume_mode", modes, &mode, err) < 0 ||
        params_choice(params, "transport", ways, &way, err) < 0 ||
        params_choice(params, "service", services, &service, err) < 0)
        return -1;
    if (json_object_get(params, "cordon") != NULL &&
        !json_is_boolean(json_object_get(params, "cordon")))
        return error_key(err, "cordon", "cordon: true or false");
    s->cordon = json_get_bool(params, "cordon");
    s->balanced = service == 1;
    s->block = mode == 1;
    s->disk = disk;
    s->way = way;
    return settings_read_cloud(s, params, err) < 0 ||
                   settings_read_placement(s, params, err) < 0 ||
                   settings_read_machines(s, params, err) < 0
               ? -1
               : settings_read_command(s, params, err);
}

json_t *
settings_merge(const json_t *params, struct error *err)
{
    const char *file = getenv("ORDEAL_KUBEVIRT") ?: "";
    json_auto_t *all =
        file[0] == '\0' ? json_object() : yaml_load_file(file, err);

    if (json_is_object(all)) {
        json_object_update(all, (json_t *)params);
        return TAKE(all);
    }
    if (all != NULL)
        error_set(err, ERROR_CONFIG, "%s: not a map", file);
    error_wrap(err, "ORDEAL_KUBEVIRT");
    return NULL;
}

int
settings_read(struct settings *ret, const json_t *params, struct error *err)
{
    json_auto_t *merged = settings_merge(params, err);
    struct settings s = {0};
    int rc;

    if (merged == NULL)
        return -1;
    s.architecture = architecture_of_guests(err);
    rc = s.architecture == NULL ? -1 : settings_fill(&s, merged, err);
    if (rc < 0)
        settings_release(&s);
    else
        *ret = s;
    return rc;
}

void
settings_release(struct settings *s)
{
    free(s->kubeconfig);
    free(s->context);
    free(s->name_space);
    free(s->image);
    free(s->storage_class);
    free(s->user);
    free(s->key);
    json_decref(s->command);
    json_decref(s->cloud);
    json_decref(s->machines);
    json_decref(s->labels);
    json_decref(s->node_selector);
    json_decref(s->tolerations);
    *s = (struct settings){0};
}
