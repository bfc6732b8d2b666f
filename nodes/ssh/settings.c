/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <libgen.h>
#include <pthread.h>
#include <string.h>

#include "base/arena.h"
#include "base/collections.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/yaml.h"
#include "nodes/provider.h"
#include "nodes/ssh/settings.h"

#define SSH_UDP_PORT 14790
#define SSH_DISK_MIB 1024
#define SSH_LEASE_NS (900 * NS_PER_S)
#define SSH_LEASE_MIN_NS (5 * NS_PER_S)
#define SSH_LEASE_MAX_NS (7 * 86400 * NS_PER_S)

/* ssh must not take it for an option, nor a ProxyCommand for shell syntax. */
static bool
ssh_is_destination(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr("._-@:/[]", *c) == NULL)
            return false;
    return text[0] != '\0' && text[0] != '-';
}

static int
ssh_parse_host(struct ssh_settings *s, const json_t *entry, struct error *err)
{
    static const char *const keys[] = {"host", "address", NULL};
    const char *host = json_string_value(entry), *address = NULL;
    struct in6_addr binary;

    if (json_is_object(entry) &&
        (params_check_keys(entry, keys, err) < 0 ||
         params_string(entry, "host", &host, err) < 0 ||
         params_string(entry, "address", &address, err) < 0))
        return -1;
    if (host == NULL || !ssh_is_destination(host))
        return error_set(err, ERROR_CONFIG,
                         "entry %u must be a destination of ssh, such as db1, "
                         "admin@db1 or ssh://db1:2222",
                         s->host_count + 1);
    if (address != NULL && inet_pton(AF_INET, address, &binary) != 1 &&
        inet_pton(AF_INET6, address, &binary) != 1)
        return error_set(err, ERROR_CONFIG,
                         "%s: 'address' must be an IPv4 or IPv6 address", host);
    for (unsigned i = 0; i < s->host_count; i++)
        if (strcmp(s->hosts[i], host) == 0)
            return error_set(err, ERROR_CONFIG,
                             "%s is listed twice; a host runs one node", host);
    s->addresses[s->host_count] = address;
    s->hosts[s->host_count++] = host;
    return 0;
}

static int
ssh_parse_hosts(struct ssh_settings *s, const json_t *list, struct error *err)
{
    if (json_array_size(list) == 0 || json_array_size(list) > NODE_COUNT_MAX)
        return error_set(err, ERROR_CONFIG,
                         "'hosts' must be a list of 1 to %d machines: "
                         "hosts: [db1, db2, db3]",
                         NODE_COUNT_MAX);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (ssh_parse_host(s, json_array_get(list, i), err) < 0)
            return error_wrap(err, "hosts");
    return 0;
}

/* The classes of faults that reach beyond a node's namespaces. */
static const struct {
    const char *class, *effect;
} ssh_host_wide[] = {
    {"clock", "changes the clock of the whole host"},
    {"pressure", "starves all processes of the host"},
    {"power", "switches the whole host off"},
};

/* Returns what the class does to a host, or NULL if it affects only a node. */
static const char *
ssh_host_effect(const char *class)
{
    for (size_t i = 0; i < ARRAY_LEN(ssh_host_wide); i++)
        if (string_is(class, ssh_host_wide[i].class))
            return ssh_host_wide[i].effect;
    return NULL;
}

static int
ssh_parse_allow(struct ssh_settings *s, const json_t *list, struct error *err)
{
    bool valid = list == NULL || json_is_array(list);

    for (size_t i = 0; i < json_array_size(list); i++)
        valid &=
            ssh_host_effect(json_string_value(json_array_get(list, i))) != NULL;
    s->allow = list;
    return valid ? 0
                 : error_set(err, ERROR_CONFIG,
                             "'allow' must be a list of clock, pressure and "
                             "power");
}

static bool
ssh_is_fault_or_class(const char *word)
{
    for (const struct fault_kind *k = fault_kinds(); k->name != NULL; k++)
        if (string_is(word, k->name) || string_is(word, k->class))
            return true;
    return false;
}

/* A misspelt entry would deny nothing. */
static int
ssh_parse_deny(struct ssh_settings *s, const json_t *list, struct error *err)
{
    if (list != NULL && !json_is_array(list))
        return error_set(err, ERROR_CONFIG,
                         "'deny' must be a list of faults, such as [netem]");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *word = json_string_value(json_array_get(list, i));

        if (!ssh_is_fault_or_class(word))
            return error_set(err, ERROR_CONFIG,
                             "deny: '%.64s' is no fault or class; see 'ordeal "
                             "fault list'",
                             word ?: "");
    }
    s->deny = list;
    return 0;
}

static int
ssh_parse_values(struct ssh_settings *s, const json_t *json, struct error *err)
{
    static const char *const keys[] = {
        "hosts",    "data_disk_mib", "ssh_config", "known_hosts", "directory",
        "data",     "allow",         "lease",      "udp_port",    "power_off",
        "power_on", "deny",          NULL};
    static const char *const kinds[] = {"image", "directory", NULL};
    unsigned data = 0;

    if (params_check_keys(json, keys, err) < 0 ||
        ssh_parse_hosts(s, json_object_get(json, "hosts"), err) < 0 ||
        ssh_parse_allow(s, json_object_get(json, "allow"), err) < 0 ||
        ssh_parse_deny(s, json_object_get(json, "deny"), err) < 0 ||
        params_string(json, "ssh_config", &s->ssh_config, err) < 0 ||
        params_string(json, "known_hosts", &s->known_hosts, err) < 0 ||
        params_string(json, "directory", &s->directory, err) < 0 ||
        params_string(json, "power_off", &s->power_off, err) < 0 ||
        params_string(json, "power_on", &s->power_on, err) < 0 ||
        params_choice(json, "data", kinds, &data, err) < 0 ||
        params_whole(json, "data_disk_mib", 16, 1u << 20, &s->disk_mib, err) <
            0 ||
        params_duration(json, "lease", &s->lease_ns, err) < 0 ||
        params_whole(json, "udp_port", 1, UINT16_MAX, &s->udp_port, err) < 0)
        return -1;
    s->data_image = data == 0;
    return 0;
}

int
ssh_settings_parse(struct ssh_settings *ret, json_t *json, struct error *err)
{
    struct ssh_settings s = {.directory = "/var/lib",
                             .udp_port = SSH_UDP_PORT,
                             .disk_mib = SSH_DISK_MIB,
                             .lease_ns = SSH_LEASE_NS};

    if (!json_is_object(json))
        return error_set(err, ERROR_CONFIG,
                         "it must be a map, such as hosts: [db1, db2, db3]");
    if (ssh_parse_values(&s, json, err) < 0)
        return -1;
    if (s.directory[0] != '/')
        return error_set(err, ERROR_CONFIG, "'directory' must be absolute");
    if ((s.power_off == NULL) != (s.power_on == NULL))
        return error_set(err, ERROR_CONFIG,
                         "'power_off' and 'power_on' must be set together");
    if (s.lease_ns < SSH_LEASE_MIN_NS || s.lease_ns > SSH_LEASE_MAX_NS)
        return error_set(err, ERROR_CONFIG, "'lease' must be 5s to 168h");
    s.json = json_incref(json);
    *ret = s;
    return 0;
}

/* Makes a path absolute: 'ordeal recover' may run in another directory. */
static int
ssh_resolve(json_t *json, const char *key, const char *file, struct error *err)
{
    const char *path = json_get_string(json, key), *home = getenv("HOME");
    CLEANUP_FREE char *copy = xstrdup(file), *joined = NULL, *real = NULL;

    if (path == NULL)
        return 0;
    joined = path[0] == '/' ? xstrdup(path)
             : strncmp(path, "~/", 2) == 0 && home != NULL
                 ? xasprintf("%s%s", home, path + 1)
                 : xasprintf("%s/%s", dirname(copy), path);
    real = realpath(joined, NULL);
    if (real == NULL)
        return error_errno(err, ERROR_CONFIG, errno, "%s: '%s'", key, joined);
    return json_object_set_new(json, key, json_string(real)) == 0
               ? 0
               : error_set(err, ERROR_CONFIG, "%s: the path is not UTF-8", key);
}

static int
ssh_read_file(struct ssh_settings *ret, struct error *err)
{
    const char *file = getenv("ORDEAL_SSH");
    json_auto_t *json = NULL;

    if (file == NULL || file[0] == '\0')
        return error_set(err, ERROR_CONFIG,
                         "no hosts; set ORDEAL_SSH to a YAML file with "
                         "'hosts: [db1, db2, db3]' (docs/MACHINES.md)");
    json = yaml_load_file(file, err);
    if (json == NULL)
        return error_wrap(err, "ORDEAL_SSH");
    if (ssh_resolve(json, "ssh_config", file, err) < 0 ||
        ssh_resolve(json, "known_hosts", file, err) < 0 ||
        ssh_settings_parse(ret, json, err) < 0)
        return error_wrap(err, "%s", file);
    return 0;
}

/* A process reads the file once.  Else an edit could permit a fault on nodes
 * that were not made for it, such as disk-fill on the host's own disk. */
int
ssh_settings_load(struct ssh_settings *ret, struct error *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct ssh_settings first;
    int result = 0;

    pthread_mutex_lock(&lock);
    if (first.json == NULL)
        result = ssh_read_file(&first, err);
    if (result == 0) {
        *ret = first;
        json_incref(ret->json);
    }
    pthread_mutex_unlock(&lock);
    return result;
}

void
ssh_settings_release(struct ssh_settings *s)
{
    json_decref(s->json);
    *s = (struct ssh_settings){0};
}

static const char *
ssh_refusal(const struct ssh_settings *s, const char *fault, unsigned traits)
{
    if (json_array_has(s->deny, fault) ||
        json_array_has(s->deny, fault_class(fault)))
        return "is listed under 'deny' in $ORDEAL_SSH";
    if (strcmp(fault, "vm-stop") == 0 || strcmp(fault, "vm-kill") == 0)
        return s->power_off != NULL
                   ? NULL
                   : "switches a host off; set 'power_off' and 'power_on' in "
                     "$ORDEAL_SSH";
    if ((traits & NODE_MACHINE) != 0)
        return "needs control of a machine's hypervisor, disk or cable, which "
               "provider 'ssh' does not have";
    if ((strcmp(fault, "disk-fill") == 0 || strcmp(fault, "fs-freeze") == 0) &&
        !s->data_image)
        return "would hit a file system of the host; it needs 'data: image' in "
               "$ORDEAL_SSH";
    return NULL;
}

int
ssh_settings_permit(const char *fault, unsigned traits, struct error *err)
{
    CLEANUP(ssh_settings_release) struct ssh_settings s = {0};
    const char *class = fault_class(fault), *refusal;

    if (ssh_settings_load(&s, err) < 0)
        return error_wrap(err, "provider 'ssh'");
    refusal = ssh_refusal(&s, fault, traits);
    if (refusal != NULL)
        return error_set(err, ERROR_CONFIG, "fault '%s' %s", fault, refusal);
    if (ssh_host_effect(class) != NULL && !json_array_has(s.allow, class))
        return error_set(err, ERROR_CONFIG,
                         "fault '%s' %s; to permit that, add '%s' to 'allow' "
                         "in $ORDEAL_SSH",
                         fault, ssh_host_effect(class), class);
    return 0;
}
