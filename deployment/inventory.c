/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/issue/issue.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/secrets/recognize.h"
#include "deployment/inputs.h"
#include "deployment/inventory.h"
#include "systems/program/containers.h"
#include "systems/program/program.h"

#define INVENTORY_NODE_TIMEOUT_NS (10 * NS_PER_S)
#define INVENTORY_BYTES_MAX (8u << 20)
#define INVENTORY_VERSION_MAX 200

static void
inventory_save(const char *dir, const char *name, const char *text, size_t len)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct error err = {0};

    if (len > 0 && file_write_atomic(path, text, len, 0644, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
}

void
inventory_hash(const json_t *params, const char *bundle)
{
    CLEANUP(arena_release) struct arena a = {0};
    const struct input_hashes hashes = inputs_hash(params, &a);

    inventory_save(bundle, ISSUE_HASHES, hashes.named, strlen(hashes.named));
    inventory_save(bundle, INPUTS_FILE, hashes.all, strlen(hashes.all));
}

/* Saves the standard output of a script on the node. A command line may have a
 * password that was never declared. */
static void
inventory_ask(const struct system_node *n, const char *script, const char *word,
              const char *dir, const char *name)
{
    const char *const argv[] = {"sh", "-c", script, "inventory", word, NULL};
    const struct exec_options o = {.timeout_ns = INVENTORY_NODE_TIMEOUT_NS,
                                   .output_max = INVENTORY_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;
    struct error err = {0};

    exec_result_init(&result);
    if (remote_exec(n->remote, argv, &o, &result, &err) < 0) {
        log_warning("collect", "%s: %s, continuing", name, err.text);
        return;
    }
    secrets_mask_settings(result.out.data, result.out.len);
    inventory_save(dir, name, buf_text(&result.out), result.out.len);
}

void
inventory_collect(const struct system_node *n, const char *dir)
{
    static const char commands[] =
        "for file in " PROGRAM_SCRIPTS "/*.sh* \"$1\"; do\n"
        "    [ ! -s \"$file\" ] || tail -v -n +1 \"$file\"\n"
        "done";
    static const char configuration[] =
        "find /data -maxdepth 4 -name '*binary' -prune -o -type f -size +0 "
        "-size -64k \\( -name '*.conf' -o -name '*.cnf' -o -name '*.cfg' "
        "-o -name '*.config' -o -name '*.ini' -o -name '*.properties' "
        "-o -name '*.toml' -o -name '*.yaml' -o -name '*.yml' \\) "
        "-exec sha256sum {} + | sort -k 2";
    static const char version[] =
        "script=" PROGRAM_SCRIPTS "/version.sh\n"
        "[ ! -e $script ] || sh $script 2>&1 </dev/null\n"
        "[ -z \"$1\" ] || dpkg-query -W -f '${Package} ${Version}\\n' $1";
    const struct system *s = n->system;
    /* A description's words only run its start.sh. */
    bool described = json_object_get(s->params, "client") != NULL;
    CLEANUP(buf_release) struct buf packages = {.max = INVENTORY_BYTES_MAX};

    inventory_ask(n, commands,
                  described || s->service_count == 0 ? ""
                                                     : s->services[0].words,
                  dir, ISSUE_COMMANDS);
    inventory_ask(n, configuration, "", dir, ISSUE_CONFIGURATION);
    for (const char *const *p = s->packages;
         n->index == 0 && p != NULL && *p != NULL; p++)
        buf_printf(&packages, " %s", *p);
    if ((s->role == NULL ? n->index : role_number(s->role, n->index) - 1) ==
            0 &&
        (packages.len > 0 || json_object_get(s->params, "version") != NULL))
        inventory_ask(n, version, buf_text(&packages), dir, "version.txt");
}

/* The images also stand for a version that no command reports. */
static void
inventory_add_images(const char *bundle, json_t *facts)
{
    json_auto_t *records = containers_read_records(bundle);
    CLEANUP(buf_release) struct buf all = {.max = INVENTORY_BYTES_MAX};
    json_t *record;
    size_t i;

    json_array_foreach (records, i, record) {
        const char *previous = json_get_string(record, "previous_id");
        CLEANUP_FREE char *one =
            xasprintf("%s %s%s%s", json_get_text(record, "image"),
                      json_get_text(record, "id"),
                      previous == NULL ? "" : ", previous ", previous ?: "");

        if (strstr(buf_text(&all), one) == NULL)
            buf_printf(&all, "%s%s", all.len > 0 ? "; " : "", one);
    }
    if (all.len == 0)
        return;
    json_object_set_new(facts, "system_images", json_string(all.data));
    json_object_set_new(facts, "system_version", json_string(all.data));
}

void
inventory_facts(const char *bundle, json_t *facts)
{
    CLEANUP_FREE char *hashes = issue_read(bundle, ISSUE_HASHES);
    CLEANUP(buf_release) struct buf line = {.max = INVENTORY_VERSION_MAX};
    const struct digest digest = digest_of(hashes, strlen(hashes));

    inventory_add_images(bundle, facts);
    /* The first node of each role has one. */
    for (unsigned i = 1; i <= NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *path = xasprintf("nodes/n%u/version.txt", i);
        CLEANUP_FREE char *version = issue_read(bundle, path);
        char *save = NULL;

        for (char *part = strtok_r(version, "\r\n", &save); part != NULL;
             part = strtok_r(NULL, "\r\n", &save))
            if (i == 1 || strstr(buf_text(&line), part) == NULL)
                buf_printf(&line, "%s%s", line.len > 0 ? "; " : "", part);
    }
    if (line.len > 0)
        json_object_set_new(facts, "system_version",
                            json_string(buf_text(&line)));
    if (hashes[0] != '\0')
        json_object_set_new(facts, "system_sha256", json_string(digest.hex));
}
