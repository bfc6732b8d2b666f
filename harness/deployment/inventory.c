/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/issue/issue.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "harness/deployment/inventory.h"
#include "systems/program/containers.h"
#include "systems/program/program.h"

#define INVENTORY_HASH_TIMEOUT_NS (120 * NS_PER_S)
#define INVENTORY_NODE_TIMEOUT_NS (10 * NS_PER_S)
#define INVENTORY_BYTES_MAX (8u << 20)
#define INVENTORY_VERSION_MAX 200

static void
inventory_save(const char *dir, const char *name, const struct buf *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct error err = {0};

    if (text->len > 0 &&
        file_write_atomic(path, buf_text(text), text->len, 0644, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
}

static void
inventory_add_path(struct buf *list, const char *path)
{
    if (path != NULL)
        buf_printf(list, "%s%s\n", path[0] == '/' ? "" : "./", path);
}

/* Returns the commands of the client and of the system's own workloads. */
static char *
inventory_commands(const json_t *params)
{
    CLEANUP(buf_release) struct buf all = {.max = 65536};
    const char *name;
    json_t *one;

    buf_puts(&all, json_get_text(params, "client"));
    json_object_foreach (json_object_get(params, "workloads"), name, one)
        buf_printf(&all, " %s %s %s", json_get_text(one, "generator"),
                   json_get_text(one, "checker"),
                   json_get_text(one, "command"));
    return xstrdup(buf_text(&all));
}

static void
inventory_add_paths(struct buf *list, const json_t *keys)
{
    const char *name;
    json_t *value;

    inventory_add_path(list, json_get_string(keys, "binary"));
    inventory_add_path(list, json_get_string(keys, SYSTEM_OTHER_PROGRAM));
    json_object_foreach (json_object_get(keys, "files"), name, value)
        inventory_add_path(list, json_string_value(value));
    json_object_foreach (json_object_get(keys, ROLES_KEY), name, value)
        inventory_add_paths(list, value);
}

void
inventory_hash(const json_t *params, const char *bundle)
{
    /* $1 has the commands of programs: their words may name files. */
    static const char script[] =
        "set -f\n"
        "{ while IFS= read -r path; do\n"
        "      find -H \"$path\" -name __pycache__ -prune -o -type f -print0\n"
        "  done\n"
        "  for word in $1; do\n"
        "      case $word in /*) continue ;; esac\n"
        "      [ ! -f \"$word\" ] || printf './%s\\0' \"${word#./}\"\n"
        "  done\n"
        "} | LC_ALL=C sort -zu | xargs -0r sha256sum";
    CLEANUP_FREE char *commands = inventory_commands(params);
    const char *const argv[] = {"sh", "-c", script, "hash", commands, NULL};
    CLEANUP(buf_release) struct buf list = {.max = INVENTORY_BYTES_MAX};
    CLEANUP(process_result_release) struct process_result result;
    struct error err = {0};

    process_result_init(&result);
    inventory_add_paths(&list, params);
    if (list.len == 0 && argv[4][0] == '\0')
        return;
    if (process_run(argv,
                    &(struct process_options){
                        .input = buf_text(&list),
                        .input_len = list.len,
                        .directory = json_get_string(params, "directory"),
                        .output_max = INVENTORY_BYTES_MAX},
                    clock_now_ns(clock_monotonic()) + INVENTORY_HASH_TIMEOUT_NS,
                    &result, &err) < 0)
        log_warning("collect", "hashes of the system: %s, continuing",
                    err.text);
    else
        inventory_save(bundle, ISSUE_HASHES, &result.out);
}

/* Saves the standard output of a script on the node. */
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
    if (remote_exec(n->remote, argv, &o, &result, &err) < 0)
        log_warning("collect", "%s: %s, continuing", name, err.text);
    else
        inventory_save(dir, name, &result.out);
}

void
inventory_collect(const struct system_node *n, const char *dir)
{
    /* Passwords in these files may be secrets that were never declared. */
    static const char configuration[] =
        "find /data -maxdepth 4 -name '*binary' -prune -o -type f -size +0 "
        "-size -64k \\( -path '" PROGRAM_SCRIPTS "/*.sh*' -o -path \"$1\" "
        "-o -name '*.conf' -o -name '*.cnf' -o -name '*.cfg' "
        "-o -name '*.config' -o -name '*.ini' -o -name '*.properties' "
        "-o -name '*.toml' -o -name '*.yaml' -o -name '*.yml' \\) "
        "-exec tail -v -n +1 {} + | sed -E '/^==> /!s/"
        "((pass|passw(or)?d|secret|token|[_-]key)[\"'\\'']?[ =:]+)"
        "(\"[^\"]*\"|'\\''[^'\\'']*'\\''|[^ ]+)/\\1***/Ig'";
    static const char version[] =
        "script=" PROGRAM_SCRIPTS "/version.sh\n"
        "[ ! -e $script ] || sh $script 2>&1 </dev/null\n"
        "[ -z \"$1\" ] || dpkg-query -W -f '${Package} ${Version}\\n' $1";
    const struct system *s = n->system;
    /* A description's words only run its start.sh. */
    bool described = json_object_get(s->params, "client") != NULL;
    CLEANUP(buf_release) struct buf packages = {.max = INVENTORY_BYTES_MAX};

    inventory_ask(n, configuration,
                  described || s->service_count == 0 ? ""
                                                     : s->services[0].words,
                  dir, "configuration.txt");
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
        CLEANUP_FREE char *one =
            xasprintf("%s %s", json_get_text(record, "image"),
                      json_get_text(record, "id"));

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
    unsigned char digest[SHA256_DIGEST_LENGTH];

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
    if (hashes[0] == '\0')
        return;
    buf_reset(&line);
    SHA256((const unsigned char *)hashes, strlen(hashes), digest);
    for (size_t i = 0; i < sizeof(digest); i++)
        buf_printf(&line, "%02x", digest[i]);
    json_object_set_new(facts, "system_sha256", json_string(buf_text(&line)));
}
