/* SPDX-License-Identifier: Apache-2.0 */
/* What an import refuses, drops or changes. No key goes unnamed. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "systems/compose/import.h"

#define NOTES_TEXT_MAX 400

/* 'keys' has a blank on each side of each key. Without a fate they are read. */
struct notes_rule {
    const char *keys, *fate, *reason;
};

static const struct notes_rule notes_service[] = {
    {" image entrypoint command environment env_file user working_dir hostname "
     "container_name stop_signal volumes secrets configs ports expose "
     "depends_on links networks healthcheck deploy scale profiles extends "
     "build ",
     NULL, NULL},
    {" privileged cap_add devices device_cgroup_rules gpus runtime "
     "use_api_socket ",
     IMPORT_REFUSED, "a container has no privileges and no devices"},
    {" network_mode pid ipc uts cgroup userns_mode volumes_from "
     "external_links ",
     IMPORT_REFUSED, "each service is a node, and shares nothing with others"},
    {" extra_hosts dns dns_search dns_opt domainname mac_address ",
     IMPORT_REFUSED, "nodes resolve and reach only one another"},
    {" post_start pre_stop ", IMPORT_REFUSED,
     "write it as 'setup' or 'stop', with in-image"},
    {" restart stop_grace_period init ", IMPORT_DROPPED,
     "Ordeal starts and stops the daemons, and reports an exit"},
    {" mem_limit mem_reservation memswap_limit mem_swappiness cpus cpu_count "
     "cpu_shares cpu_quota cpu_period cpuset pids_limit shm_size ulimits "
     "sysctls blkio_config oom_kill_disable oom_score_adj cgroup_parent ",
     IMPORT_DROPPED,
     "the node's settings apply; 'memory_mib' and 'vcpus' size machines"},
    {" logging ", IMPORT_DROPPED, "the bundle has each service's output"},
    {" platform pull_policy ", IMPORT_DROPPED,
     "images are pulled once, for this host's architecture"},
    {NULL, IMPORT_DROPPED, "Ordeal has no such setting"},
};

static const struct notes_rule notes_deploy[] = {
    {" replicas ", NULL, NULL},
    {NULL, IMPORT_DROPPED, "Ordeal places, sizes and restarts the nodes"},
};

static const struct notes_rule notes_network[] = {
    {" aliases ", NULL, NULL},
    {" ipv4_address ipv6_address ", IMPORT_REFUSED,
     "nodes have other addresses; use host names or {ROLE.address}"},
    {NULL, IMPORT_DROPPED, "all nodes share one network"},
};

static const struct notes_rule notes_mount[] = {
    {" type source target read_only ", NULL, NULL},
    {NULL, IMPORT_DROPPED, "a mount has no options but read_only"},
};

static const struct notes_rule notes_volume[] = {
    {NULL, IMPORT_DROPPED, "each run begins with new volumes"},
};

static const struct notes_rule notes_top[] = {
    {" name version services volumes secrets configs include ", NULL, NULL},
    {" networks ", IMPORT_DROPPED, "all nodes share one network"},
    {NULL, IMPORT_DROPPED, "Ordeal has no such setting"},
};

void
import_note(struct import *m, const char *fate, const char *service,
            const char *fmt, ...)
{
    json_t *notes = json_object_get(m->notes, fate);
    char text[NOTES_TEXT_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    if (json_object_get(notes, text) == NULL)
        json_object_set_new_nocheck(notes, text, json_object());
    if (service != NULL)
        json_object_set_new(json_object_get(notes, text), service, json_true());
}

static void
notes_check_map(struct import *m, const char *service, const char *prefix,
                json_t *map, const struct notes_rule *rules)
{
    const char *key;
    json_t *value;

    json_object_foreach (map, key, value) {
        const char *word = arena_printf(&m->arena, " %s ", key);
        const struct notes_rule *r = rules;
        bool off = json_is_null(value) || json_string_is(value, "false") ||
                   json_string_is(value, "bridge");

        while (r->keys != NULL && strstr(r->keys, word) == NULL)
            r++;
        if (r->fate != NULL && strncmp(key, "x-", 2) != 0)
            import_note(m, off ? IMPORT_DROPPED : r->fate, service, "%s%s: %s",
                        prefix, key, r->reason);
    }
}

static void
notes_check_service(struct import *m, const char *name, json_t *service)
{
    const char *key;
    json_t *item;
    size_t i;

    notes_check_map(m, name, "", service, notes_service);
    notes_check_map(m, name, "deploy.", json_object_get(service, "deploy"),
                    notes_deploy);
    json_object_foreach (json_object_get(service, "networks"), key, item)
        notes_check_map(m, name, "networks.", item, notes_network);
    json_object_foreach (json_object_get(service, "volumes"), key, item)
        notes_check_map(m, name, "volumes.", item, notes_mount);
    json_array_foreach (json_object_get(service, "secrets"), i, item)
        notes_check_map(m, name, "secrets.", item, notes_mount);
    json_array_foreach (json_object_get(service, "configs"), i, item)
        notes_check_map(m, name, "configs.", item, notes_mount);
}

void
import_note_unread(struct import *m)
{
    const char *name;
    json_t *item;

    notes_check_map(m, NULL, "", m->project, notes_top);
    json_object_foreach (json_object_get(m->project, "volumes"), name, item)
        notes_check_map(m, name, "volumes.", item, notes_volume);
    json_object_foreach (m->services, name, item)
        notes_check_service(m, name, item);
}

/* Notes go to a terminal and into comments, which several characters end. */
static void
notes_put_ascii(struct buf *out, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        buf_append(out, text[i] >= ' ' && text[i] <= '~' ? &text[i] : "?", 1);
}

/* "dropped restart (a, b): REASON" */
static void
notes_print_one(struct buf *out, const char *fate, const char *text,
                json_t *services)
{
    const char *reason = strstr(text, ": "), *name, *before = " (";
    json_t *unused;

    reason = reason == NULL ? text + strlen(text) : reason;
    buf_printf(out, "%s ", fate);
    notes_put_ascii(out, text, (size_t)(reason - text));
    json_object_foreach (services, name, unused) {
        buf_puts(out, before);
        notes_put_ascii(out, name, strlen(name));
        before = ", ";
    }
    buf_puts(out, json_object_size(services) > 0 ? ")" : "");
    notes_put_ascii(out, reason, strlen(reason));
    buf_puts(out, "\n");
}

void
import_print_notes(const struct import *m, struct compose_result *ret)
{
    const char *fate, *text;
    json_t *notes, *services;

    json_object_foreach (m->notes, fate, notes) {
        json_object_foreach (notes, text, services)
            notes_print_one(&ret->notes, fate, text, services);
    }
    ret->refused_count =
        (unsigned)json_object_size(json_object_get(m->notes, IMPORT_REFUSED));
}
