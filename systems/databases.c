/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/collections.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/log.h"
#include "base/params.h"
#include "base/yaml.h"
#include "systems/databases.h"
#include "systems/layout.h"
#include "systems/migrations.h"

#define DATABASE_LOG_COLUMNS 100
#define DATABASE_LOG_BYTES_MAX 400

static json_t *databases;

static void
databases_load(void)
{
    struct error err = {0};
    const char *name, *key;
    json_t *entry, *value;

    databases = yaml_load_data("systems/databases.yaml", &err);
    if (databases == NULL)
        log_warning("system", "%s", err.text);
    json_object_foreach (databases, name, entry) {
        json_object_foreach (json_object_get(entry, "role"), key, value) {
            CLEANUP_FREE char *command =
                xasprintf("%s%s", json_get_text(entry, "prelude"),
                          json_string_value(value) ?: "");

            if (key_row(AT_ROLE, key)->type == KEY_COMMAND)
                json_string_set(value, command);
        }
    }
}

static json_t *
databases_table(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, databases_load);
    return databases;
}

json_t *
database_of(const json_t *role)
{
    const char *name = json_get_string(role, "database");

    return name == NULL ? NULL : json_object_get(databases_table(), name);
}

static int
database_node_count(const json_t *role)
{
    return 1 + json_get_bool(role, "standby");
}

/* Returns the key's value, which becomes 'fallback' if it is missing. Takes
 * 'fallback'. */
static json_t *
database_default(json_t *map, const char *key, json_t *fallback)
{
    if (json_object_get(map, key) == NULL)
        json_object_set(map, key, fallback);
    json_decref(fallback);
    return json_object_get(map, key);
}

static void
database_add_defaults(json_t *params, json_t *role)
{
    json_auto_t *entry = json_deep_copy(database_of(role));
    json_t *packages = database_default(params, "packages", json_array());
    const char *place = json_get_string(entry, "migrations");

    if (!json_array_has(packages, json_get_text(entry, "package")))
        json_array_append(packages, json_object_get(entry, "package"));
    json_object_update_missing(params, json_object_get(entry, "system"));
    if (json_object_get(entry, "env") != NULL)
        json_object_update_missing(
            database_default(params, "env", json_object()),
            json_object_get(entry, "env"));
    json_object_update_missing(role, json_object_get(entry, "role"));
    database_default(role, "clients", json_false());
    database_default(role, "count", json_integer(database_node_count(role)));
    if (place != NULL && json_get_string(role, "migrations") != NULL)
        json_object_set(database_default(role, "files", json_object()), place,
                        json_object_get(role, "migrations"));
}

void
databases_add_defaults(json_t *params)
{
    json_t *roles = json_object_get(params, ROLES_KEY), *role;
    json_auto_t *first = json_array();
    const char *name;

    json_object_foreach (roles, name, role) {
        if (database_of(role) == NULL)
            continue;
        database_add_defaults(params, role);
        if (json_object_get(role, "after") == NULL)
            json_array_append_new(first, json_string(name));
    }
    json_object_foreach (roles, name, role) {
        if (database_of(role) == NULL && json_array_size(first) > 0)
            database_default(role, "after", json_copy(first));
    }
}

/* Such a command may be the application's migration tool. The top-level "init"
 * runs on the first node. */
static bool
database_runs_users_command(const json_t *params, const json_t *role)
{
    FOR_EACH_KEY (k, AT_ROLE) {
        const json_t *command = json_object_get(role, k->name);

        if ((k->type & KEY_COMMAND) != 0 && command != NULL &&
            !json_equal(command,
                        json_get_path(database_of(role), "role", k->name)))
            return true;
    }
    return json_object_get(params, "init") != NULL;
}

void
database_narrow_to_role(json_t *params, const json_t *role)
{
    if (database_of(role) == NULL)
        return;
    FOR_EACH_KEY (k, AT_TOP) {
        if ((k->places & AT_ROLE) == 0 || string_is(k->name, "env") ||
            string_is(k->name, "tolerates"))
            continue;
        if ((string_is(k->name, "binary") || string_is(k->name, "files")) &&
            database_runs_users_command(params, role))
            continue;
        json_object_del(params, k->name);
    }
}

static int
database_check_name(const json_t *role, struct error *err)
{
    CLEANUP_FREE const char **names =
        xcalloc(json_object_size(databases_table()) + 1, sizeof(*names));
    unsigned count = 0, ignored;
    const char *name;
    json_t *unused;

    json_object_foreach (databases_table(), name, unused)
        names[count++] = name;
    return params_choice(role, "database", names, &ignored, err);
}

static char *
database_path(const json_t *params, const char *given)
{
    return xasprintf(
        "%s/%s",
        given[0] == '/' ? "" : json_get_string_or(params, "directory", "."),
        given);
}

static int
database_check_migrations(const json_t *params, const json_t *role,
                          struct error *err)
{
    const char *given = json_get_string(role, "migrations");
    CLEANUP(migrations_release) struct migrations all = {0};
    CLEANUP_FREE char *path = NULL;
    struct error why = {0};

    if (given == NULL)
        return 0;
    if (json_object_get(database_of(role), "migrations") == NULL)
        return error_key(err, "migrations",
                         "'migrations' needs 'database: postgres'; other roles "
                         "take a command as 'init'");
    path = database_path(params, given);
    if (!path_exists(path))
        return error_key(
            err, "migrations",
            "'migrations': there is no file or directory '%.200s'; the command "
            "of a migration tool goes into 'init'",
            given);
    if (migrations_read(path, &all, &why) < 0)
        return error_key(err, "migrations", "'migrations': %s", why.text);
    return 0;
}

static void
database_log_migrations(const struct migrations *all, const char *path,
                        bool down)
{
    CLEANUP(buf_release) struct buf names = {.max = DATABASE_LOG_BYTES_MAX};
    const char *verb = down ? "skipped as down migrations" : "applied in order";

    for (size_t i = 0; i < all->count; i++) {
        const struct migration *m = all->items[i];

        if (m->is_down == down)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
                       *m->name ? m->name : basename(path));
        if (names.len > (i + 1 < all->count ? DATABASE_LOG_COLUMNS : 0)) {
            log_info("migrations", "%s: %s", verb, buf_text(&names));
            buf_reset(&names);
        }
    }
}

char *
database_plan_migrations(const json_t *params, const json_t *role,
                         bool announce, struct error *err)
{
    const char *place = json_get_text(database_of(role), "migrations");
    CLEANUP_FREE char *path = database_path(
        params, json_get_text(json_object_get(role, "files"), place));
    CLEANUP(migrations_release) struct migrations all = {0};
    CLEANUP(buf_release) struct buf plan = {.max = SIZE_MAX / 2};

    if (migrations_read(path, &all, err) < 0)
        return NULL;
    FOR_EACH (m, all)
        if (!m->is_down)
            buf_printf(&plan, "%u %u %s%s%s\n", m->first_line, m->last_line,
                       place, *m->name ? "/" : "", m->name);
    if (announce) {
        database_log_migrations(&all, path, false);
        database_log_migrations(&all, path, true);
    }
    return buf_take(&plan);
}

int
database_check(const json_t *params, const json_t *role, struct error *err)
{
    bool is_database = json_object_get(role, "database") != NULL;

    if (is_database && database_check_name(role, err) < 0)
        return -1;
    if (!is_database && json_object_get(role, "standby") != NULL)
        return error_key(err, "standby", "'standby' needs a 'database'");
    if (is_database && json_get_string(role, "image") != NULL)
        return error_key(err, "image",
                         "a 'database' runs from its Debian package; remove "
                         "'image' or 'database'");
    if (is_database && json_get_int(role, "count") != database_node_count(role))
        return error_key(err, "count",
                         "a 'database' has one node, or two with 'standby: "
                         "true'; remove 'count'");
    return database_check_migrations(params, role, err);
}
