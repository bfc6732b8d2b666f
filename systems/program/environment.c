/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/secrets/description.h"
#include "base/secrets/list.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "remote/batch.h"
#include "systems/compose/compose.h"
#include "systems/knobs.h"
#include "systems/own.h"
#include "systems/program/containers.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/session.h"
#include "systems/service.h"

#define ENVIRONMENT_SAVED "secrets.json" /* in the runtime directory */
#define ENVIRONMENT_SECRETS_BYTES_MAX (256u << 10)

/* Returns the value of a secret, or NULL if it is none or is not set. */
static const char *
environment_secret(const json_t *value)
{
    const char *variable = json_get_string(value, "secret");

    return variable == NULL ? NULL : getenv(variable);
}

static bool
environment_has_secrets(const json_t *params)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(params, "env"), name, value) {
        if (json_object_get(value, "secret") != NULL)
            return true;
    }
    return false;
}

/* ---- check ---- */

static bool
environment_is_name(const char *name)
{
    for (const char *c = name; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && *c != '_')
            return false;
    return name[0] != '\0' && !isdigit((unsigned char)name[0]);
}

/* Puts the secret of a "file" into this process's environment. */
static int
environment_read_secret(const json_t *params, const json_t *value,
                        struct error *err)
{
    const char *file = json_get_text(value, "file");
    const char *variable = json_get_text(value, "secret");
    const char *old = environment_secret(value);
    CLEANUP_FREE char *path = xasprintf(
        "%s/%s",
        file[0] == '/' ? "" : json_get_string_or(params, "directory", "."),
        file + (file[0] == '/'));
    CLEANUP_FREE char *secret = NULL;

    /* A copy of the description may come without the file. */
    if (file[0] == '\0' || (old != NULL && !path_exists(path)))
        return 0;
    secret = compose_read_secret(path, variable, err);
    if (secret != NULL && (old == NULL || strcmp(old, secret) != 0))
        setenv(variable, secret, 1);
    return secret == NULL ? -1 : 0;
}

int
environment_check_secret(const json_t *params, const json_t *value,
                         struct error *err)
{
    const char *variable = json_get_text(value, "secret"), *secret;

    if (keys_check(value, AT_SECRET, err) < 0)
        return error_wrap(err, "a map is {secret: VARIABLE}, and text that "
                               "begins with { needs quotes");
    if (!environment_is_name(variable))
        return error_key(err, "secret",
                         "'secret' must be the name of a variable in ordeal's "
                         "environment, without $");
    if (environment_read_secret(params, value, err) < 0)
        return -1;
    secret = environment_secret(value);
    if (secret == NULL)
        return error_set(err, ERROR_CONFIG,
                         "$%s is not set in ordeal's environment", variable);
    if (strlen(secret) < REDACT_SECRET_MIN && !json_object_get(value, "file"))
        return error_set(err, ERROR_CONFIG,
                         "$%s is shorter than %d characters, so it cannot be "
                         "told from other text in logs",
                         variable, REDACT_SECRET_MIN);
    return 0;
}

int
environment_check(const json_t *params, struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    struct cluster none = {0};
    struct words_place place = program_place(&none, 0, params);
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(params, "env"), name, value) {
        /* No shell stands between Ordeal and a container: "discovery.type". */
        if (!environment_is_name(name) &&
            (!containers_exist(params) || name[0] == '\0' ||
             strchr(name, '=') != NULL || json_object_get(value, "secret"))) {
            error_key(err, name, "env: '%.80s' is no name of a variable", name);
            return error_at(err, "env");
        }
        if (json_is_array(value) || json_is_real(value)) {
            error_key(err, name, "env: '%s' must be text in quotes", name);
            return error_at(err, "env");
        }
        if (json_is_object(value) && !json_object_get(value, "each") &&
            environment_check_secret(params, value, err) < 0) {
            error_wrap(err, "env: %s", name);
            error_at(err, name);
            return error_at(err, "env");
        }
    }
    words_place_any(&place, &none);
    return environment_begin(&text, params, &place, err) < 0
               ? error_at(err, "env")
               : 0;
}

/* ---- secrets ---- */

static void
environment_hide_all(json_t *secrets)
{
    const char *name;
    json_t *secret;

    json_object_foreach (secrets, name, secret)
        secrets_add_declared(json_string_value(secret) ?: "");
}

/* Returns {NAME: SECRET} of those that are set. */
static json_t *
environment_secrets(const json_t *params)
{
    json_t *secrets = json_object(), *value;
    const char *name;

    json_object_foreach (json_object_get(params, "env"), name, value) {
        if (environment_secret(value) != NULL)
            json_object_set_new(secrets, name,
                                json_string_nocheck(environment_secret(value)));
    }
    return secrets;
}

/* Adds each reference among the values of the map, and of maps in it. */
static void
environment_find_secrets(json_t *map, json_t *found)
{
    const char *name;
    json_t *value;

    json_object_foreach (map, name, value) {
        if (json_get_string(value, "secret") != NULL)
            json_array_append(found, value);
        else
            environment_find_secrets(value, found);
    }
}

static json_t *
environment_references(const json_t *params)
{
    json_auto_t *of_protocol = keys_protocol_secrets(params);
    json_t *found = json_array(), *role;
    const char *name;

    environment_find_secrets(json_object_get(params, "env"), found);
    json_array_extend(found, of_protocol);
    json_object_foreach (json_object_get(params, ROLES_KEY), name, role)
        environment_find_secrets(json_object_get(role, "env"), found);
    return found;
}

/* Returns {VARIABLE: SECRET} of all roles: two may give a NAME two values. */
static json_t *
environment_all_secrets(const json_t *params)
{
    json_auto_t *references = environment_references(params);
    json_t *secrets = json_object(), *value;
    struct error ignored = {0}; /* environment_check() reports it */
    size_t i;

    json_array_foreach (references, i, value) {
        environment_read_secret(params, value, &ignored);
        if (environment_secret(value) != NULL)
            json_object_set_new(secrets, json_get_text(value, "secret"),
                                json_string_nocheck(environment_secret(value)));
    }
    return secrets;
}

static const char *
environment_option(const json_t *protocol, const char *name)
{
    return environment_secret(json_object_get(protocol, name))
               ?: json_get_text(protocol, name);
}

/* Declared requests send it, and servers log their requests. An API key may
 * be the user name, without a password. */
static void
environment_hide_login(const json_t *protocol)
{
    if (json_object_get(protocol, "requests") != NULL)
        secrets_add_login(environment_option(protocol, "user"),
                          environment_option(protocol, "password"));
}

void
environment_hide(const json_t *params)
{
    json_auto_t *secrets = environment_all_secrets(params);
    static const char *const named[] = {ROLES_KEY, "services", OWN_KEY,
                                        KNOBS_KEY, ACTIONS_KEY};
    const char *name;
    json_t *unused;

    redact_keep(json_get_text(params, "directory"));
    for (size_t i = 0; i < ARRAY_LEN(named); i++)
        json_object_foreach (json_object_get(params, named[i]), name, unused)
            redact_keep(name);
    environment_hide_all(secrets);
    secrets_add_description(params);
    secrets_add_files(params);
    environment_hide_login(json_object_get(params, PROTOCOL_KEY));
}

void
environment_hide_saved(const struct cluster *c)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" ENVIRONMENT_SAVED, c->runtime_dir);
    CLEANUP_FREE char *described =
        xasprintf("%s/" SYSTEM_PARAMS_FILE, c->runtime_dir);
    json_auto_t *secrets = json_load_file(path, 0, NULL);
    json_auto_t *params = json_load_file(described, 0, NULL);

    environment_hide(params);
    environment_hide_all(secrets);
    session_hide_saved(c);
}

/* 'ordeal recover' collects logs, and may lack the driver's environment. */
static int
environment_save(const struct cluster *c, const json_t *params,
                 struct error *err)
{
    json_auto_t *secrets = environment_all_secrets(params);
    CLEANUP_FREE char *path =
        xasprintf("%s/" ENVIRONMENT_SAVED, c->runtime_dir);
    CLEANUP_FREE char *text = json_dumps(secrets, JSON_COMPACT);

    if (json_object_size(secrets) == 0)
        return 0;
    return text == NULL
               ? error_key(err, "env", "env: a secret is not UTF-8")
               : file_write_atomic(path, text, strlen(text), 0600, err);
}

/* ---- on a node ---- */

void
environment_quote(struct buf *out, const char *text)
{
    for (const char *at = text; (at = strstr(at, ENVIRONMENT_REFERENCE));) {
        CLEANUP_FREE char *before = xasprintf("%.*s", (int)(at - text), text);
        CLEANUP_FREE char *name = NULL;

        at += strlen(ENVIRONMENT_REFERENCE);
        name = xasprintf("%.*s", (int)strcspn(at, "}"), at);
        if (!environment_is_name(name) || at[strlen(name)] != '}')
            continue;
        text_shell(out, before);
        buf_printf(out, "\"$%s\"", name);
        text = at + strlen(name) + 1;
    }
    text_shell(out, text);
}

static void
environment_export(struct buf *out, const char *name, const char *value,
                   void (*quote)(struct buf *, const char *))
{
    buf_printf(out, "export %s=", name);
    quote(out, value);
    buf_puts(out, "\n");
}

/* "10.77.0.11 n1 db-1 db postgres" */
const char *
environment_hosts_line(const struct system *s, const struct node *n,
                       struct arena *a)
{
    const struct role *r = layout_role(&s->layout, n->index);
    const char *line = arena_printf(a, "%s %s", node_address(n), n->name);
    const char *role;
    json_t *keys, *alias;
    size_t i;

    if (r == NULL)
        return line;
    json_object_foreach (json_object_get(s->params, ROLES_KEY), role, keys) {
        if (json_array_has(json_object_get(keys, "aliases"), n->name))
            line = node_address(n);
    }
    line = arena_printf(a, "%s %s-%u", line, r->name, role_number(r, n->index));
    if (role_number(r, n->index) == 1)
        line = arena_printf(a, "%s %s", line, r->name);
    json_array_foreach (json_get_path(s->params, ROLES_KEY, r->name, "aliases"),
                        i, alias) {
        const char *name = json_string_value(alias);
        int len = (int)strcspn(name, "{");

        if (name[len] != '\0')
            line = arena_printf(a, "%s %.*s%u", line, len, name,
                                role_number(r, n->index));
        else if (role_number(r, n->index) == 1)
            line = arena_printf(a, "%s %s", line, name);
    }
    return line;
}

/* Where ports are forwarded, an address does not tell the nodes apart. */
char *
environment_host_names(const struct system *s, const struct cluster *c,
                       int from)
{
    struct buf text = {.max = SIZE_MAX / 2};
    CLEANUP(arena_release) struct arena a = {0};

    for (unsigned i = 0; i < c->node_count; i++) {
        const struct system *part = system_at(s, i);
        struct dial_way way = {0};

        if (part->port_count > 0 &&
            dial_find_way(c->dialer, i, part->ports[0], from, &way) &&
            way.port == part->ports[0])
            buf_printf(
                &text, "%s%s\n", way.address,
                strchr(environment_hosts_line(s, &c->nodes[i], &a), ' '));
    }
    return buf_take(&text);
}

int
environment_put(const struct system_node *n, bool install, struct error *err)
{
    /* The host may be called n1 too. A node whose /etc/hosts is read-only does
     * without the names. */
    static const char script[] =
        "exec 3>&2 2>/dev/null\n"
        "new=$(sed -E '/" ENVIRONMENT_HOSTS_MARK "$/d; :a; "
        "s/[ \t]n[0-9]{1,2}([ \t]|$)/\\1/; ta' /etc/hosts; "
        "printf '%s" ENVIRONMENT_HOSTS_MARK "\\n' \"$@\")\n"
        "[ \"$new\" = \"$(cat /etc/hosts)\" ] || "
        "printf '%s\\n' \"$new\" >/etc/hosts\n"
        "exec 2>&3\n"
        "[ -d /run/ordeal ] || mkdir /run/ordeal\n"
        "umask 077; cat >" ENVIRONMENT_SECRETS_FILE;
    const struct cluster *c = n->cluster;
    json_auto_t *secrets = environment_secrets(n->system->params);
    const char *argv[5 + NODE_COUNT_MAX] = {"sh", "-c", script, "environment"};
    CLEANUP(buf_release)
    struct buf text = {.max = ENVIRONMENT_SECRETS_BYTES_MAX};
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(exec_result_release) struct exec_result result;
    bool any = json_object_size(secrets) > 0;
    const char *name;
    json_t *secret;

    exec_result_init(&result);
    /* A machine with packages keeps its /etc over a reboot. */
    if (!install && !any && c->shared_dir[0] == '\0' &&
        n->system->packages != NULL)
        return 0;
    if (n->index == 0 && environment_save(c, n->system->params, err) < 0)
        return -1;
    json_object_foreach (secrets, name, secret)
        environment_export(&text, name, json_string_value(secret), text_shell);
    for (unsigned i = 0; i < c->node_count; i++)
        argv[4 + i] = environment_hosts_line(n->system, &c->nodes[i], &a);
    if (text.truncated)
        return error_key(err, "env", "env: the secrets exceed %u KiB",
                         ENVIRONMENT_SECRETS_BYTES_MAX >> 10);
    if (batch_run(n->remote, argv, buf_text(&text), "env"))
        return 0;
    if (remote_exec(n->remote, argv,
                    &(struct exec_options){.input = buf_text(&text),
                                           .input_len = text.len},
                    &result, err) < 0)
        return -1;
    return result.status == 0 ? 0
                              : error_set(err, ERROR_ENVIRONMENT, "env: %.300s",
                                          buf_text(&result.err));
}

int
environment_fill(struct buf *out, const char *name, const json_t *value,
                 const struct words_place *place, struct error *err)
{
    CLEANUP_FREE char *where = xasprintf("env: '%s'", name);

    if (json_is_integer(value))
        buf_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    else if (json_is_boolean(value))
        buf_puts(out, json_is_true(value) ? "true" : "false");
    else if (!json_is_null(value) &&
             words_fill_command(out, value, place, where, err) < 0)
        return error_at(err, name);
    return 0;
}

/* An image's search paths would break the node's own programs. */
static bool
environment_is_for_shell(const json_t *params, const char *name)
{
    return environment_is_name(name) &&
           (!container_is(params) ||
            (strcmp(name, "PATH") != 0 && strncmp(name, "LD_", 3) != 0));
}

int
environment_begin(struct buf *out, const json_t *params,
                  const struct words_place *place, struct error *err)
{
    const char *name;
    json_t *value;

    if (environment_has_secrets(params))
        buf_puts(out, ". " ENVIRONMENT_SECRETS_FILE "\n");
    json_object_foreach (json_object_get(params, "env"), name, value) {
        CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};

        if (json_object_get(value, "secret") != NULL)
            continue;
        if (environment_fill(&text, name, value, place, err) < 0)
            return -1;
        if (environment_is_for_shell(params, name))
            environment_export(out, name, buf_text(&text), environment_quote);
    }
    if (containers_exist(params))
        buf_puts(out, "PATH=$PATH:" PROGRAM_SCRIPTS "\n");
    buf_puts(out, program_find_binary(params));
    return out->truncated ? error_key(err, "env", "'env' is too long") : 0;
}

json_t *
environment_exported_secrets(const json_t *params)
{
    json_t *all = json_object(), *role;
    const char *name;

    json_object_foreach (json_object_get(params, ROLES_KEY), name, role)
        json_object_update_new(all, environment_secrets(role));
    json_object_update_new(all, environment_secrets(params));
    return all;
}

static void
environment_export_secrets(struct buf *out, const json_t *keys)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(keys, "env"), name, value) {
        if (json_get_string(value, "secret") != NULL)
            buf_printf(out, "export %s=\"$%s\"\n", name,
                       json_get_string(value, "secret"));
    }
}

char *
environment_command(const json_t *params, const char *command)
{
    struct buf out = {.max = SIZE_MAX / 2};
    const char *name;
    json_t *role;

    json_object_foreach (json_object_get(params, ROLES_KEY), name, role)
        environment_export_secrets(&out, role);
    environment_export_secrets(&out, params);
    buf_puts(&out, command);
    return buf_take(&out);
}
