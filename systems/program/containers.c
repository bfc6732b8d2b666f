/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the node gets the image's tree, ordeal-enter, and a script for
 * each service that has all of its settings. The script runs its arguments in
 * the container, or else the entrypoint; "in-SERVICE" and "in-image" are links
 * to it. Local nodes share one copy of a tree.
 *
 * A record of what was installed stays in the runtime directory, so a stop and
 * the bundle do not depend on the image's file or on a node that is off.
 */
#include "config.h"

#include <glob.h>
#include <signal.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/self.h"
#include "base/text/quote.h"
#include "nodes/shared-disk.h"
#include "systems/kubelet/pod.h"
#include "systems/oci/enter.h"
#include "systems/oci/oci.h"
#include "systems/oci/source.h"
#include "systems/program/containers.h"
#include "systems/program/environment.h"
#include "systems/program/pods.h"
#include "systems/program/previous.h"
#include "systems/program/program.h"
#include "systems/service.h"

#define CONTAINER_ENTER PROGRAM_SCRIPTS "/" ENTER_PROGRAM
#define CONTAINER_HOSTS PROGRAM_SCRIPTS "/%s.hosts"
#define CONTAINER_PATH                                                         \
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define CONTAINER_SCRIPT_BYTES_MAX (1u << 20)
#define CONTAINER_OUTSIDE_MAX 1000
#define CONTAINER_HOSTS_LINE_MAX 500 /* musl reads no more */

struct container {
    const struct system_node *n;
    const char *name;
    const json_t *params, *keys, *config;
    struct words_place place;
    struct oci_image image;
    struct oci_user user;
    json_t *words, *volumes;
    struct buf hostname;
    char *tree; /* on the node */
};

static void
container_release(struct container *c)
{
    oci_release(&c->image);
    json_decref(c->words);
    json_decref(c->volumes);
    buf_release(&c->hostname);
    free(c->tree);
}

static const json_t *
container_keys(const struct system_node *n)
{
    return program_service_keys(n->system, service_selected(n));
}

static int
container_open_image(const struct system *s, const json_t *keys, bool pull,
                     bool (*given_up)(void), struct oci_image *ret,
                     struct error *err)
{
    const struct oci_request request = {
        .reference = json_get_text(keys, "image"),
        .directory = json_get_string(s->params, "directory"),
        .pull = pull,
        .given_up = given_up};

    return oci_open(&request, ret, err);
}

char *
container_image_id(const struct system *s, const char *reference)
{
    const struct oci_request request = {
        .reference = reference,
        .directory = json_get_string(s->params, "directory"),
        .offline = true};
    CLEANUP(oci_release) struct oci_image image = {0};
    struct error absent = {0};

    if (reference == NULL || oci_open(&request, &image, &absent) < 0)
        return NULL;
    return xstrdup(json_get_text(image.facts, "id"));
}

/* 'sizes' maps the references so far to their bytes. */
static int
containers_fetch_part(const struct system *s, bool pull, bool (*given_up)(void),
                      json_t *sizes, unsigned *sum_mib, struct error *err)
{
    int64_t bytes = 0;

    for (unsigned i = 0; i < s->service_count; i++) {
        const json_t *keys = program_service_keys(s, &s->services[i]);
        const char *name = json_get_string(keys, "image");
        CLEANUP(oci_release) struct oci_image image = {0};

        if (name != NULL && json_object_get(sizes, name) == NULL) {
            if (container_open_image(s, keys, pull, given_up, &image, err) < 0)
                return -1;
            if (pull)
                log_info("image", "%s is %s", name,
                         json_get_text(image.facts, "id"));
            json_object_set(sizes, name, json_object_get(image.facts, "bytes"));
        }
        bytes += name == NULL ? 0 : json_get_int(sizes, name);
    }
    bytes += bytes / 4; /* for the file system */
    *sum_mib += (unsigned)(bytes >> 20);
    return 0;
}

int
containers_fetch(const struct system *s, bool pull, bool (*given_up)(void),
                 unsigned *ret_mib, struct error *err)
{
    json_auto_t *sizes = json_object();

    *ret_mib = 0;
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const struct system *part = system_at(s, i);
        CLEANUP(previous_close) struct system previous = previous_open(part);
        unsigned mib = 0;

        if (containers_fetch_part(part, pull, given_up, sizes, &mib, err) < 0 ||
            (part->releases != NULL &&
             containers_fetch_part(&previous, pull, given_up, sizes, &mib,
                                   err) < 0))
            return -1;
        if (mib > *ret_mib)
            *ret_mib = mib;
    }
    return 0;
}

void
containers_list_shared(const struct system *s, json_t *sources)
{
    for (unsigned i = 0; i < s->service_count; i++) {
        const json_t *keys = program_service_keys(s, &s->services[i]);
        CLEANUP(oci_release) struct oci_image image = {0};

        if (container_is(keys) &&
            container_open_image(s, keys, false, NULL, &image,
                                 &(struct error){0}) == 0)
            shared_disk_add(sources, "image", image.root);
    }
}

/* ---- the settings ---- */

static bool
container_has(const struct container *c, const char *key)
{
    const json_t *value = json_object_get(c->keys, key);

    return value != NULL && !json_is_null(value);
}

/* An "entrypoint" also discards the image's CMD. */
static int
container_find_words(struct container *c, struct error *err)
{
    json_auto_t *command = container_words(c->keys, "command", &c->place, err);

    if (command == NULL ||
        !(c->words = container_words(c->keys, "entrypoint", &c->place, err)))
        return -1;
    if (!container_has(c, "entrypoint")) {
        json_array_extend(c->words, json_object_get(c->config, "Entrypoint"));
        if (!container_has(c, "command"))
            json_array_extend(command, json_object_get(c->config, "Cmd"));
    }
    json_array_extend(c->words, command);
    if (json_string_length(json_array_get(c->words, 0)) == 0)
        json_array_remove(c->words, 0);
    if (json_array_size(c->words) == 0 && !container_has(c, "start"))
        return error_set(err, ERROR_CONFIG,
                         "the image has no entrypoint; set 'command'");
    return 0;
}

static int
container_find_user(struct container *c, struct error *err)
{
    const json_t *user = json_object_get(c->keys, "user");
    CLEANUP_FREE char *number = json_dumps(user, JSON_ENCODE_ANY);
    const char *path = CONTAINER_PATH;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(c->config, "Env"), i, item) {
        if (json_is_string(item) &&
            strncmp(json_string_value(item), "PATH=", 5) == 0)
            path = json_string_value(item) + 5;
    }
    return oci_choose_user(
        &c->image, json_is_string(user) ? json_string_value(user) : number,
        c->words, path, &c->user, err);
}

static int
container_open(struct container *c, const struct system_node *n,
               struct error *err)
{
    const json_t *hostname;

    *c = (struct container){.n = n,
                            .name = service_selected(n)->name,
                            .params = n->system->params,
                            .keys = container_keys(n),
                            .hostname = {.max = WORDS_WORD_MAX}};
    c->place = program_place(n->cluster, n->index, c->params);
    hostname = json_object_get(c->keys, "hostname");
    if (hostname == NULL)
        buf_puts(&c->hostname, service_node(n)->name);
    else if (words_fill_command(&c->hostname, hostname, &c->place, "'hostname'",
                                err) < 0)
        return -1;
    if (container_open_image(n->system, c->keys, false, n->remote->given_up,
                             &c->image, err) < 0)
        return -1;
    c->config = json_object_get(c->image.facts, "config");
    c->volumes = container_volumes(c->keys, c->config, c->name, &c->place, err);
    return c->volumes == NULL || container_find_words(c, err) < 0
               ? -1
               : container_find_user(c, err);
}

/* ---- the script ---- */

static void container_option(struct buf *out, const char *option,
                             const char *fmt, ...) PRINTF_LIKE(3, 4);

static void
container_option(struct buf *out, const char *option, const char *fmt, ...)
{
    CLEANUP_FREE char *value = NULL;
    va_list args;

    va_start(args, fmt);
    if (vasprintf(&value, fmt, args) < 0)
        arena_out_of_memory(0);
    va_end(args);
    buf_printf(out, " \\\n    --%s ", option);
    environment_quote(out, value);
}

/* A secret is passed by its name alone. */
static int
container_write_env(const struct container *c, struct buf *out,
                    struct error *err)
{
    json_auto_t *env = json_object();
    const char *name;
    json_t *value;
    size_t i;

    json_object_update(env, json_object_get(c->params, "env"));
    json_object_update(env, json_object_get(c->keys, "env"));
    container_option(out, "env", "PATH=" CONTAINER_PATH);
    container_option(out, "env", "HOME=%s", c->user.home);
    container_option(out, "env", "HOSTNAME=%s", buf_text(&c->hostname));
    json_array_foreach (json_object_get(c->config, "Env"), i, value) {
        if (json_is_string(value) && strchr(json_string_value(value), '='))
            container_option(out, "env", "%s", json_string_value(value));
    }
    json_object_foreach (env, name, value) {
        CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};

        if (json_is_null(value) && c->keys != c->params &&
            json_object_get(json_object_get(c->keys, "env"), name) != NULL)
            continue; /* the service does without a variable of its node */
        if (json_object_get(value, "secret") != NULL)
            container_option(out, "env", "%s", name);
        else if (environment_fill(&text, name, value, &c->place, err) < 0)
            return -1;
        else
            container_option(out, "env", "%s=%s", name, buf_text(&text));
    }
    return 0;
}

static int
container_write_script(const struct container *c, struct buf *out,
                       struct error *err)
{
    const char *path;
    json_t *item;
    size_t i;

    buf_puts(out,
             "#!/bin/sh\n[ ! -e " ENVIRONMENT_SECRETS_FILE
             " ] || . " ENVIRONMENT_SECRETS_FILE "\n[ $# != 0 ] || set --");
    json_array_foreach (c->words, i, item) {
        buf_puts(out, " ");
        environment_quote(out,
                          json_is_string(item) ? json_string_value(item) : "");
    }
    buf_puts(out, "\nexec " CONTAINER_ENTER);
    container_option(out, "tree", "%s", c->tree);
    /* Another image needs another overlay. */
    container_option(out, "name", "%s%s", c->name,
                     c->n->system->is_previous ? ".previous" : "");
    container_option(out, "user", "%u:%u", c->user.uid, c->user.gid);
    container_option(out, "hostname", "%s", buf_text(&c->hostname));
    container_option(
        out, "dir", "%s",
        json_get_string_or(c->keys, "working_dir",
                           json_get_text(c->config, "WorkingDir")));
    if (json_object_get(c->volumes, "/etc/hosts") == NULL)
        container_option(out, "volume", CONTAINER_HOSTS ":/etc/hosts", c->name);
    json_object_foreach (c->volumes, path, item)
        container_option(
            out, json_get_bool(item, "read_only") ? "read-only" : "volume",
            "%s:%s", json_get_text(item, "from"), path);
    if (container_write_env(c, out, err) < 0)
        return -1;
    buf_puts(out, " -- \"$@\"\n");
    return out->truncated
               ? error_set(err, ERROR_CONFIG, "its settings exceed %u KiB",
                           CONTAINER_SCRIPT_BYTES_MAX >> 10)
               : 0;
}

/* ---- install ---- */

static int
container_put_tree(struct container *c, struct error *err)
{
    const char *id = oci_digest_hex(json_get_text(c->image.facts, "id"));
    CLEANUP_FREE char *name = xasprintf("image-%s", id);
    bool local = c->n->cluster->shared_dir[0] != '\0';
    const char *test[] = {"test", "-e", NULL, NULL};
    struct error absent = {0};

    c->tree = shared_disk_find(c->n->cluster, "image", c->image.root);
    if (c->tree != NULL)
        return 0;
    c->tree = local ? xasprintf(NODE_SHARED_DIR "/%s", name)
                    : xasprintf(PROGRAM_SCRIPTS "/trees/%s", name);
    if (local)
        return program_share(c->n->cluster, c->image.root, name, err);
    test[2] = c->tree;
    return remote_run(c->n->remote, test, &absent) == 0
               ? 0
               : program_send(c->n, c->image.root, c->tree, err);
}

/* Adds "ADDRESS NAME...", on several lines if it is long. A name on two lines
 * would resolve twice, so it leaves out those of the line 'earlier'. */
static void
container_add_hosts(struct buf *out, const char *line, const char *earlier)
{
    CLEANUP_FREE char *copy = xstrdup(line);
    char *rest = copy;
    const char *address = strsep(&rest, " ");
    size_t start = out->len;

    buf_puts(out, address);
    for (const char *name; (name = strsep(&rest, " ")) != NULL;) {
        CLEANUP_FREE char *word = xasprintf(" %s ", name);

        if (strstr(earlier, word) != NULL)
            continue;
        if (out->len - start + strlen(name) > CONTAINER_HOSTS_LINE_MAX) {
            start = out->len;
            buf_printf(out, "\n%s", address);
        }
        buf_printf(out, " %s", name);
    }
    buf_puts(out, "\n");
}

/* Returns the line of "hostname", with a blank at its end. 'hostname -f' prints
 * its first name, so an alias HOSTNAME.DOMAIN goes there. */
static char *
container_own_hosts(const struct container *c)
{
    const char *host = buf_text(&c->hostname);
    const char *address = node_address(service_node(c->n));
    json_t *aliases =
        json_get_path(c->params, ROLES_KEY, c->n->system->name, "aliases");
    size_t i;
    json_t *alias;

    if (!container_has(c, "hostname"))
        return xstrdup("");
    json_array_foreach (aliases, i, alias) {
        const char *name = json_string_value(alias);

        if (strncmp(name, host, c->hostname.len) == 0 &&
            name[c->hostname.len] == '.' && strchr(name, '{') == NULL)
            return xasprintf("%s %s %s ", address, name, host);
    }
    return xasprintf("%s %s ", address, host);
}

static int
container_put_hosts(const struct container *c, struct error *err)
{
    const struct cluster *cluster = c->n->cluster;
    CLEANUP(buf_release) struct buf text = {.max = CONTAINER_SCRIPT_BYTES_MAX};
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP_FREE char *path = xasprintf(CONTAINER_HOSTS, c->name);
    CLEANUP_FREE char *own = container_own_hosts(c);

    buf_puts(&text, "127.0.0.1 localhost\n::1 localhost\n");
    if (own[0] != '\0')
        buf_printf(&text, "%.*s\n", (int)strlen(own) - 1, own);
    for (unsigned i = 0; i < cluster->node_count; i++)
        container_add_hosts(
            &text, environment_hosts_line(c->n->system, &cluster->nodes[i], &a),
            i == c->n->index ? own : "");
    return service_put_text(c->n, buf_text(&text), path, err);
}

static int
container_put_script(const struct container *c, struct error *err)
{
    /* The main service is installed first. */
    static const char link[] = "cd " PROGRAM_SCRIPTS " &&\n"
                               "chmod 755 $1.image.sh &&\n"
                               "ln -sf $1.image.sh in-$1 &&\n"
                               "{ [ -e in-image ] || ln -s in-$1 in-image; }\n"
                               "sync .";
    const char *const argv[] = {"sh", "-c", link, "link", c->name, NULL};
    CLEANUP(buf_release) struct buf text = {.max = CONTAINER_SCRIPT_BYTES_MAX};
    CLEANUP_FREE char *path =
        xasprintf(PROGRAM_SCRIPTS "/%s.image.sh", c->name);
    CLEANUP_FREE char *enter = self_find_program(ENTER_PROGRAM);

    if (container_write_script(c, &text, err) < 0 ||
        remote_put(c->n->remote, enter, CONTAINER_ENTER, 0755, err) < 0 ||
        service_put_text(c->n, buf_text(&text), path, err) < 0)
        return -1;
    return remote_run(c->n->remote, argv, err);
}

static char *
container_record_path(const struct system_node *n)
{
    return xasprintf("%s/%s.%s" CONTAINER_RECORD, n->cluster->runtime_dir,
                     service_node(n)->name, service_selected(n)->name);
}

static json_t *
container_load_record(const struct system_node *n)
{
    CLEANUP_FREE char *path = container_record_path(n);

    return container_is(container_keys(n)) ? json_load_file(path, 0, NULL)
                                           : NULL;
}

static int
container_save(const char *path, const json_t *record, struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(record, JSON_INDENT(2));

    return file_write_atomic(path, text, strlen(text), 0644, err);
}

static int
container_save_record(const struct container *c, struct error *err)
{
    CLEANUP_FREE char *path = container_record_path(c->n);
    int signo = container_signal(json_get_string_or(
        c->keys, "stop_signal", json_get_text(c->config, "StopSignal")));
    json_auto_t *record =
        json_pack("{s:s, s:s, s:s*, s:{s:I, s:I, s:s}, s:i, s:O}", "image",
                  json_get_text(c->keys, "image"), "id",
                  json_get_text(c->image.facts, "id"), "digest",
                  json_get_string(c->image.facts, "digest"), "user", "uid",
                  (json_int_t)c->user.uid, "gid", (json_int_t)c->user.gid,
                  "why", c->user.why, "stop_signal",
                  signo == 0 ? SIGTERM : signo, "volumes", c->volumes);

    return container_save(path, record, err);
}

static int
container_put_kubelet(const struct system_node *n, struct error *err)
{
    CLEANUP_FREE char *path = self_find_program(KUBELET_PROGRAM);

    return remote_put(n->remote, path, PROGRAM_SCRIPTS "/" KUBELET_PROGRAM,
                      0755, err);
}

int
container_install(const struct system_node *n, struct error *err)
{
    CLEANUP(container_release) struct container c = {0};

    if (pods_is_kubelet(n->system, service_selected(n)))
        return container_put_kubelet(n, err);
    if (!container_is(container_keys(n)))
        return 0;
    if (container_open(&c, n, err) < 0 || container_put_tree(&c, err) < 0 ||
        container_put_hosts(&c, err) < 0 || container_put_script(&c, err) < 0)
        return error_wrap(err, "service '%s'", c.name);
    return container_save_record(&c, err);
}

int
container_restore(const struct system_node *n, struct error *err)
{
    CLEANUP_FREE char *path = container_record_path(n);

    return path_exists(path) || !container_is(container_keys(n))
               ? 0
               : container_install(n, err);
}

int
container_stop_signal(const struct system_node *n)
{
    json_auto_t *record = container_load_record(n);

    return record == NULL ? SIGTERM : (int)json_get_int(record, "stop_signal");
}

/* ---- the bundle ---- */

/* Pid files, sockets and the JVM's counters are no data. */
static bool
container_is_transient(const char *path)
{
    return strncmp(path, "/run/", 5) == 0 ||
           strncmp(path, "/var/run/", 9) == 0 ||
           strstr(path, "/hsperfdata_") != NULL;
}

static int
container_collect(const struct system_node *n, const char *dir,
                  struct error *err)
{
    const char *name = service_selected(n)->name;
    const char *const argv[] = {CONTAINER_ENTER, "--changes", name, NULL};
    CLEANUP_FREE char *to = xasprintf("%s/%s" CONTAINER_RECORD, dir, name);
    CLEANUP(exec_result_release) struct exec_result list;
    json_auto_t *record = container_load_record(n), *outside = json_array();
    struct error off = {0};

    exec_result_init(&list);
    if (record == NULL)
        return 0;
    CLEANUP_FREE char *previous = container_image_id(
        n->system, json_string_value(json_get_path(
                       program_service_keys(n->system, service_selected(n)),
                       RELEASE_KEY, "image")));

    if (previous != NULL)
        json_object_set_new(record, "previous_id", json_string(previous));
    if (remote_exec(n->remote, argv, NULL, &list, &off) == 0)
        json_object_set(record, "outside", outside);
    for (size_t at = 0;
         at < list.out.len && json_array_size(outside) < CONTAINER_OUTSIDE_MAX;
         at += strlen(list.out.data + at) + 1)
        if (!container_is_transient(list.out.data + at))
            json_array_append_new(outside, json_string(list.out.data + at));
    return container_save(to, record, err);
}

void
containers_collect(const struct system_node *n, const char *dir)
{
    struct system_node one = *n;
    struct error err = {0};

    for (unsigned i = 0; i < n->system->service_count; i++) {
        one.service = &n->system->services[i];
        if (container_collect(&one, dir, &err) < 0)
            log_warning("collect", "%s, continuing", err.text);
    }
}

json_t *
containers_read_records(const char *bundle)
{
    json_t *records = json_array();
    glob_t found = {0};

    dir_glob(bundle, "nodes/*/*" CONTAINER_RECORD, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        json_t *record = json_load_file(found.gl_pathv[i], 0, NULL);
        const char *node =
            found.gl_pathv[i] + strlen(bundle) + strlen("/nodes/");
        const char *service = strrchr(found.gl_pathv[i], '/') + 1;

        json_object_set_new(record, "node",
                            json_stringn(node, strcspn(node, "/")));
        json_object_set_new(record, "service",
                            json_stringn(service, strcspn(service, ".")));
        json_array_append_new(records, record);
    }
    globfree(&found);
    return records;
}
