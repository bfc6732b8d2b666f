/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The YAML object is taken apart key by key; every key is consumed from a
 * working copy, and what is left at the end is an unknown key and an error.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/limits.h"
#include "base/output.h"
#include "base/paths.h"
#include "base/suggest.h"
#include "base/text/redact.h"
#include "base/yaml.h"
#include "harness/scenario/catalog.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/scenario-compose.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"
#include "harness/scenario/yaml-line.h"
#include "nodes/provider.h"
#include "systems/program/environment.h"

#define SCENARIO_CHANGES_MAX 8
#define SCENARIO_KEYS_MAX 40 /* of one map */
#define SCENARIO_RATE_BITS_MIN 1e6
#define SCENARIO_RATE_BITS_MAX 10e9
#define SCENARIO_QUEUE_NS (100 * NS_PER_MS) /* what switches have, or less */
#define SCENARIO_LINK_NS_MAX NS_PER_S

struct scenario_reader {
    const char *where;                       /* "" or "evidence: " */
    json_t *object;                          /* working copy */
    struct error *err;                       /* first failure sticks */
    const char *keys[SCENARIO_KEYS_MAX + 1]; /* those that were asked for */
    unsigned key_count;
};

static void
scenario_reader_fail(struct scenario_reader *r, const char *key,
                     const char *expected)
{
    if (r->err->kind == ERROR_NONE)
        error_key(r->err, key, "%s'%s' must be %s", r->where, key, expected);
}

/* The value of key, taken out of the object; NULL when absent. */
static json_t *
scenario_take(struct scenario_reader *r, const char *key)
{
    json_t *value = json_object_get(r->object, key);

    if (r->key_count < SCENARIO_KEYS_MAX)
        r->keys[r->key_count++] = key;
    json_incref(value);
    json_object_del(r->object, key);
    return value;
}

static char *
scenario_take_string(struct scenario_reader *r, const char *key,
                     const char *fallback)
{
    json_t *value = scenario_take(r, key);
    char *text = NULL;

    if (value == NULL)
        return fallback == NULL ? NULL : xstrdup(fallback);
    if (json_is_string(value))
        text = xstrdup(json_string_value(value));
    else
        scenario_reader_fail(r, key, "a string");
    json_decref(value);
    return text;
}

static uint64_t
scenario_take_uint(struct scenario_reader *r, const char *key,
                   uint64_t fallback, uint64_t min, uint64_t max)
{
    json_t *value = scenario_take(r, key);
    json_int_t n = json_integer_value(value);
    char expected[80];

    if (value == NULL)
        return fallback;
    if (!json_is_integer(value) || n < 0 || (uint64_t)n < min ||
        (uint64_t)n > max) {
        snprintf(expected, sizeof(expected),
                 "a whole number from %" PRIu64 " to %" PRIu64, min, max);
        scenario_reader_fail(r, key, expected);
    }
    json_decref(value);
    return (uint64_t)n;
}

static int64_t
scenario_take_duration(struct scenario_reader *r, const char *key,
                       int64_t fallback_ns)
{
    json_t *value = scenario_take(r, key);
    int64_t ns = fallback_ns;

    if (value == NULL)
        return fallback_ns;
    if (json_is_integer(value) && json_integer_value(value) > 0 &&
        json_integer_value(value) < 1000000)
        ns = json_integer_value(value) * NS_PER_S;
    else if (!json_is_string(value) ||
             !duration_parse(json_string_value(value), &ns) || ns <= 0)
        scenario_reader_fail(r, key, "a duration like 60s, 15m or 2h");
    json_decref(value);
    return ns;
}

static double
scenario_take_rate(struct scenario_reader *r, const char *key, double fallback)
{
    json_t *value = scenario_take(r, key);
    double rate = json_number_value(value);

    if (value == NULL)
        return fallback;
    if (!json_is_number(value) || rate < 0 || rate > 1e6)
        scenario_reader_fail(r, key, "a number of operations per second");
    json_decref(value);
    return rate;
}

/* What is left is unknown. A misspelt key explains a missing one. */
static void
scenario_reader_end(struct scenario_reader *r)
{
    const char *key = json_object_iter_key(json_object_iter(r->object));
    struct suggestion close = suggest(key == NULL ? "" : key, r->keys);

    if (key != NULL && (r->err->kind == ERROR_NONE || close.text[0] != '\0'))
        error_key(r->err, key, "%sunknown key '%.80s'%s", r->where, key,
                  close.text[0] != '\0'
                      ? close.text
                      : " (docs/reference/SCENARIO-KEYS.md lists the keys)");
}

/*
 * 'system: NAME' or 'system: {name: NAME, ...}': returns the name and leaves
 * the rest as parameters.
 */
static char *
scenario_take_named(struct scenario_reader *r, const char *key,
                    const char *fallback, json_t **ret_params)
{
    json_t *value = scenario_take(r, key);
    char *name = NULL;

    *ret_params = json_object();
    if (value == NULL) {
        if (fallback == NULL)
            scenario_reader_fail(r, key, "given");
        return fallback == NULL ? NULL : xstrdup(fallback);
    }
    if (json_is_string(value)) {
        name = xstrdup(json_string_value(value));
    } else if (json_is_object(value) &&
               json_is_string(json_object_get(value, "name"))) {
        name = xstrdup(json_get_string(value, "name"));
        json_object_update(*ret_params, value);
        json_object_del(*ret_params, "name");
    } else {
        scenario_reader_fail(r, key, "a name, or a map with a 'name'");
    }
    json_decref(value);
    return name;
}

/* Parameters of any provider, which checks them, with a place of their own. */
static void
scenario_take_node_size(struct scenario_reader *r, json_t *provider_params)
{
    static const char *const keys[] = {NODE_SIZE_KEYS};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        json_t *value = scenario_take(r, keys[i]);

        if (value != NULL)
            json_object_set_new(provider_params, keys[i], value);
    }
}

static enum disk_model
scenario_take_disk_model(struct scenario_reader *r)
{
    CLEANUP_FREE char *name = scenario_take_string(r, "disk_model", "ext4");

    for (int i = 0; name != NULL && DISK_MODEL_NAMES[i] != NULL; i++)
        if (strcmp(name, DISK_MODEL_NAMES[i]) == 0)
            return (enum disk_model)i;
    scenario_reader_fail(r, "disk_model", "ext4 or posix");
    return DISK_EXT4;
}

/* The schedule itself, or the name of one. */
static json_t *
scenario_take_schedule(struct scenario_reader *r)
{
    json_t *value = scenario_take(r, "nemesis"), *named;
    struct error err = {0};

    if (!json_is_string(value))
        return value;
    named = scenario_nemesis(json_string_value(value), &err);
    json_decref(value);
    if (named == NULL && r->err->kind == ERROR_NONE) {
        *r->err = err;
        error_at(r->err, "nemesis");
    }
    return named;
}

static void
scenario_read_evidence(struct scenario *s, json_t *object, struct error *err)
{
    struct scenario_reader r = {
        .where = "evidence: ", .object = object, .err = err};
    struct scenario_evidence *e = &s->evidence;

    if (object == NULL)
        return;
    if (!json_is_object(object)) {
        r.where = "";
        scenario_reader_fail(&r, "evidence", "a map");
        return;
    }
    e->operations = scenario_take_uint(&r, "operations", 0, 0, UINT32_MAX);
    e->window_operations =
        scenario_take_uint(&r, "window_operations", 0, 0, UINT32_MAX);
    e->faults = scenario_take_uint(&r, "faults", 0, 0, FAULT_PLAN_MAX);
    e->primary_hits =
        scenario_take_uint(&r, "primary_hits", 0, 0, FAULT_PLAN_MAX);
    e->unknown_attempts =
        scenario_take_uint(&r, "unknown_attempts", 0, 0, UINT32_MAX);
    e->leader_changes =
        scenario_take_uint(&r, "leader_changes", 0, 0, FAULT_PLAN_MAX);
    e->crash_points =
        scenario_take_uint(&r, "crash_points", 0, 0, FAULT_PLAN_MAX);
    scenario_reader_end(&r);
}

static bool
scenario_take_flag(struct scenario_reader *r, const char *key)
{
    json_auto_t *value = scenario_take(r, key);

    if (value != NULL && !json_is_boolean(value))
        scenario_reader_fail(r, key, "true or false");
    return json_is_true(value);
}

/* "capture: true" is that of nodes. */
static bool
scenario_take_liveness(struct scenario_reader *r)
{
    CLEANUP_FREE char *word = scenario_take_string(r, "liveness", "healed");
    bool quorum = word != NULL && strcmp(word, "quorum") == 0;

    if (word != NULL && !quorum && strcmp(word, "healed") != 0)
        scenario_reader_fail(r, "liveness", "healed or quorum");
    return quorum;
}

static enum scenario_capture
scenario_take_capture(struct scenario_reader *r)
{
    json_t *value = scenario_take(r, "capture");
    const char *word = json_string_value(value);
    enum scenario_capture capture = CAPTURE_NONE;

    if (json_is_true(value) || (word != NULL && strcmp(word, "nodes") == 0))
        capture = CAPTURE_NODES;
    else if (word != NULL && strcmp(word, "all") == 0)
        capture = CAPTURE_ALL;
    else if (value != NULL && !json_is_false(value))
        scenario_reader_fail(r, "capture", "true, false, nodes or all");
    json_decref(value);
    return capture;
}

/* The rate is only checked: a run does not depend on it. */
static void
scenario_take_failure_rate(struct scenario_reader *r)
{
    json_auto_t *value = scenario_take(r, "failure_rate");
    CLEANUP(failure_rate_release) struct failure_rate rate = {0};

    if (r->err->kind == ERROR_NONE)
        failure_rate_from_json(value, &rate, r->err);
}

/* Bits per second: a number, or "200mbit". */
static uint64_t
scenario_take_bits(struct scenario_reader *r, const char *key)
{
    static const struct {
        const char *unit;
        double bits;
    } units[] = {{"bit", 1}, {"kbit", 1e3}, {"mbit", 1e6}, {"gbit", 1e9}};
    json_t *value = scenario_take(r, key);
    const char *text = json_string_value(value);
    double bits = json_number_value(value);
    char *end = NULL;

    if (value == NULL)
        return 0;
    if (text != NULL) {
        double number = strtod(text, &end);

        for (size_t i = 0; i < ARRAY_LEN(units); i++)
            if (end != text && strcmp(end, units[i].unit) == 0)
                bits = number * units[i].bits;
    }
    if (!(bits >= SCENARIO_RATE_BITS_MIN && bits <= SCENARIO_RATE_BITS_MAX)) {
        scenario_reader_fail(r, key, "a rate from 1mbit to 10gbit");
        bits = 0;
    }
    json_decref(value);
    return (uint64_t)bits;
}

/* Longer would be a fault, and is one (net-delay). */
static int64_t
scenario_take_short(struct scenario_reader *r, const char *key,
                    int64_t fallback_ns)
{
    int64_t ns = scenario_take_duration(r, key, fallback_ns);

    if (ns > SCENARIO_LINK_NS_MAX)
        scenario_reader_fail(r, key, "at most 1s");
    return ns;
}

static void
scenario_read_links(struct scenario *s, json_t *object, struct error *err)
{
    struct scenario_reader r = {
        .where = "links: ", .object = object, .err = err};
    struct scenario_links *l = &s->links;

    if (object == NULL)
        return;
    if (!json_is_object(object)) {
        r.where = "";
        scenario_reader_fail(&r, "links", "a map");
        return;
    }
    l->rate_bits = scenario_take_bits(&r, "rate");
    l->queue_ns = scenario_take_short(&r, "queue",
                                      SCENARIO_QUEUE_NS * (l->rate_bits > 0));
    l->delay_ns = scenario_take_short(&r, "delay", 0);
    l->jitter_ns = scenario_take_short(&r, "jitter", 0);
    if (l->jitter_ns > l->delay_ns)
        scenario_reader_fail(&r, "jitter", "at most the delay");
    if (l->rate_bits == 0 && l->queue_ns > 0)
        scenario_reader_fail(&r, "queue", "that of a rate");
    scenario_reader_end(&r);
}

static void
scenario_read_load(const char *where, json_t *params, uint64_t *ret_clients,
                   double *ret_rate, struct error *err)
{
    struct scenario_reader r = {.where = where, .object = params, .err = err};

    *ret_clients = scenario_take_uint(&r, "clients", SCENARIO_CLIENTS_DEFAULT,
                                      1, CLIENT_COUNT_MAX);
    *ret_rate = scenario_take_rate(&r, "rate", 0);
}

static void
scenario_take_more_workloads(struct scenario_reader *r, struct scenario *s)
{
    json_auto_t *list = scenario_take(r, "more_workloads");
    json_t *item;
    size_t i;

    if (list != NULL && !json_is_array(list))
        scenario_reader_fail(r, MORE_WORKLOADS_KEY, "a list of workloads");
    s->more = xcalloc(json_array_size(list) + 1, sizeof(*s->more));
    json_array_foreach (list, i, item) {
        json_auto_t *one = json_pack("{s:O}", "workload", item);
        struct scenario_reader inner = {.where = MORE_WORKLOADS_KEY ": each ",
                                        .object = one,
                                        .err = r->err};
        struct scenario_workload *w = &s->more[s->more_count++];

        if (r->err->kind != ERROR_NONE)
            return;
        w->name = scenario_take_named(&inner, "workload", NULL, &w->params);
        scenario_read_load(MORE_WORKLOADS_KEY ": ", w->params, &w->client_count,
                           &w->rate, r->err);
        if (r->err->kind != ERROR_NONE) {
            error_at_index(r->err, i);
            error_at(r->err, MORE_WORKLOADS_KEY);
        }
    }
}

bool
scenario_is_file(const char *name)
{
    size_t len = strlen(name);

    return strchr(name, '/') != NULL ||
           (len > 5 && strcmp(name + len - 5, ".yaml") == 0);
}

/*
 * The file that describes the system: the user's, or one that ships; NULL: the
 * name is that of one in this program.
 */
static char *
scenario_system_file(const char *name)
{
    CLEANUP_FREE char *relative = xasprintf("systems/%s/system.yaml", name);
    CLEANUP_FREE char *ships = paths_data(relative);
    CLEANUP_FREE char *inside = xasprintf("%s/system.yaml", name);
    struct stat st;

    if (!scenario_is_file(name))
        return path_exists(ships) ? TAKE(ships) : NULL;
    return stat(name, &st) == 0 && S_ISDIR(st.st_mode) ? TAKE(inside)
                                                       : xstrdup(name);
}

/*
 * One with clients of its own (docs/CLIENTS.md) has a name of its
 * own, and what it names is beside its file.
 */
static int
scenario_read_program(json_t *params, const char *file, struct error *err)
{
    const char *name = json_get_string(params, "name");
    CLEANUP_FREE char *path = realpath(file, NULL);

    if (name == NULL || name[0] == '\0' || strlen(name) > 32 ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != strlen(name)) {
        error_key(err, "name",
                  "'name' must be given, of at most 32 small letters, digits "
                  "and -");
        return yaml_locate_error(file, err);
    }
    if (path != NULL)
        *strrchr(path, '/') = '\0';
    json_object_set_new(params, "directory",
                        json_string(path == NULL ? "." : path));
    return 0;
}

static const char *
scenario_protocol(const json_t *params)
{
    return json_get_string_or(json_object_get(params, "protocol"), "name",
                              json_get_string(params, "protocol"));
}

/* Whether a file with a "protocol" describes a system, and does not only change
 * the options of another. */
static bool
scenario_has_own_protocol(const json_t *params)
{
    CLEANUP_FREE char *other =
        scenario_system_file(json_get_text(params, "name"));

    return json_object_get(params, "protocol") != NULL &&
           (other == NULL ||
            (!scenario_is_file(json_get_text(params, "name")) &&
             scenario_protocol(params) != NULL &&
             (json_object_get(params, "start") != NULL ||
              json_object_get(params, "image") != NULL ||
              json_object_get(params, "roles") != NULL)));
}

static json_t *
scenario_load_system(const char *file, struct error *err)
{
    json_t *params;
    int result = 0;

    if (!path_exists(file)) {
        CLEANUP_FREE char *imports = cache_path("imports/");

        error_set(err, ERROR_CONFIG, "no file '%s'%s", file,
                  strncmp(file, imports, strlen(imports)) != 0
                      ? ""
                      : "; it was imported from a compose file, and 'ordeal "
                        "plan COMPOSE-FILE' imports it again");
        return NULL;
    }
    params = yaml_load_file(file, err);
    if (params == NULL)
        return NULL;
    if (!json_object_get(params, "client") && scenario_has_own_protocol(params))
        json_object_set_new(params, "client", json_string(""));
    if (!json_is_object(params))
        result = error_set(err, ERROR_CONFIG, "%s: a system is a map", file);
    else if (json_object_get(params, "client") != NULL)
        result = scenario_read_program(params, file, err);
    if (result == 0)
        return params;
    json_decref(params);
    return NULL;
}

/* The user's workloads join those of the system, and their programs run where
 * ordeal does. */
static void
scenario_add_workloads(json_t *params, json_t *own, const char *here)
{
    json_t *added = json_object_get(own, "workloads"), *one;
    const char *name;

    json_object_foreach (added, name, one) {
        if (json_object_get(one, "directory") == NULL)
            json_object_set_new(one, "directory", json_string(here));
    }
    json_object_update_missing(added, json_object_get(params, "workloads"));
}

/* Options that the user leaves out keep their values. A client program and a
 * protocol replace one another. */
static void
scenario_change_protocol(json_t *params, json_t *own)
{
    json_t *given = json_object_get(own, "protocol");
    const char *name = scenario_protocol(params),
               *wanted = scenario_protocol(own);

    if (json_object_get(own, "client") != NULL)
        json_object_del(params, "protocol");
    else if (given != NULL && json_object_get(params, "client") != NULL)
        json_object_set_new(params, "client", json_string(""));
    if (name == NULL || (wanted != NULL && strcmp(wanted, name) != 0))
        return;
    json_object_update_missing(given, json_object_get(params, "protocol"));
    json_object_set_new(given, "name", json_string(name));
}

/*
 * The user's keys over those of a system that ships.  A "binary" of theirs
 * stands for its packages, and is found from where ordeal runs.
 */
static void
scenario_change_system(json_t *params, json_t *own)
{
    CLEANUP_FREE char *here = get_current_dir_name();

    system_paths_make_absolute(own, here);
    if (json_object_get(own, "binary") != NULL)
        json_object_del(params, "packages");
    scenario_add_workloads(params, own, here);
    /* Knobs that the user leaves out keep their values. */
    json_object_update_missing(json_object_get(own, "knobs"),
                               json_object_get(params, "knobs"));
    scenario_change_protocol(params, own);
    json_object_update(params, own);
}

/* A description needs no client program if test commands are its workloads. */
static bool
scenario_describes_workloads(const json_t *params)
{
    return json_object_get(params, "workloads") != NULL &&
           (json_object_get(params, "ports") != NULL ||
            json_object_get(params, "roles") != NULL);
}

/* Takes 'params'. */
static json_t *
scenario_without_client(json_t *params, const char *file, struct error *err)
{
    if (!scenario_describes_workloads(params))
        return params;
    json_object_set_new(params, "client", json_string(""));
    if (scenario_read_program(params, file, err) == 0)
        return params;
    json_decref(params);
    return NULL;
}

/* A file may give another system other parameters: "name: nats", or
 * "name: ./kv". That one may change a third. */
static json_t *
scenario_load_changed(const char *file, unsigned depth, struct error *err)
{
    json_t *own = scenario_load_system(file, err);
    const char *name = json_get_string(own, "name");
    CLEANUP_FREE char *ships = NULL, *ships_as = NULL;
    json_t *params;

    if (name == NULL || json_object_get(own, "client") != NULL)
        return own;
    ships = scenario_system_file(name);
    if (ships == NULL)
        return scenario_without_client(own, file, err);
    if (depth == SCENARIO_CHANGES_MAX) {
        error_key(err, "name",
                  "'name': these files change one another in a cycle, or more "
                  "than %d in a row",
                  SCENARIO_CHANGES_MAX);
        yaml_locate_error(file, err);
        json_decref(own);
        return NULL;
    }
    params = scenario_load_changed(ships, depth + 1, err);
    ships_as = xstrdup(name);
    json_object_del(own, "name");
    if (params != NULL && json_get_string(own, "image") != NULL &&
        !scenario_is_file(ships_as) && json_object_get(own, "start") == NULL &&
        json_object_get(own, "roles") == NULL) {
        error_key(err, "image",
                  "'image': the commands of %s run on the node, not in an "
                  "image; give 'binary', or describe a system with 'image' and "
                  "'protocol' (docs/SYSTEM.md)",
                  ships_as);
        yaml_locate_error(file, err);
        json_decref(TAKE(params));
    }
    if (params != NULL)
        scenario_change_system(params, own);
    json_decref(own);
    return params;
}

/* What a file would say: JSON is YAML. */
static char *
scenario_write(const char *comment, const json_t *root)
{
    CLEANUP_FREE char *json = json_dumps(root, JSON_INDENT(2));

    return xasprintf("%s%s\n", comment, json);
}

/* Only its system tells which of the file's texts are declared secrets. */
static void
scenario_hide_declared(struct scenario *s)
{
    CLEANUP_FREE char *text = xstrdup(s->text ?: "");
    json_auto_t *root = NULL;

    environment_hide(s->system_params);
    if (!redact_declared(text, strlen(text)))
        return;
    root = yaml_load_file(s->path, &(struct error){0});
    if (!system_secrets_hide(root, s->path))
        return;
    free(s->text);
    s->text = scenario_write("", root);
    /* Plans then get the same stars. */
    scenario_secrets_restore(root, s->path, &(struct error){0});
}

int
scenario_use_system(struct scenario *s, const char *name, struct error *err)
{
    CLEANUP_FREE char *file = scenario_system_file(name);
    const char *own = name;
    json_t *params;

    if (file != NULL) {
        params = scenario_load_changed(file, 0, err);
        if (params == NULL)
            return -1;
        own = json_get_string(params, "name");
    } else {
        params = json_object();
    }
    free(s->system);
    s->system = xstrdup(own == NULL ? "custom" : own);
    json_object_del(params, "name");
    json_decref(s->system_params);
    s->system_params = params;
    free(s->system_path);
    s->system_path = TAKE(file);
    json_decref(s->declared_knobs);
    s->declared_knobs = json_deep_copy(json_object_get(params, "knobs"));
    scenario_hide_declared(s);
    return 0;
}

json_t *
scenario_build_params(const struct scenario *s)
{
    json_t *params = json_copy(s->system_params);

    json_object_del(params, "knobs");
    if (s->declared_knobs != NULL)
        json_object_set(params, "knobs", s->declared_knobs);
    return params;
}

void
scenario_use_provider(struct scenario *s, const char *name)
{
    static const char *const keys[] = {NODE_SIZE_KEYS};
    json_t *params = json_object();

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (json_object_get(s->provider_params, keys[i]) != NULL)
            json_object_set(params, keys[i],
                            json_object_get(s->provider_params, keys[i]));
    json_decref(s->provider_params);
    s->provider_params = params;
    free(s->provider);
    s->provider = xstrdup(name);
}

/* "system: ./mine.yaml" in the scenario's own file, or a map with that name. */
static void
scenario_read_system(struct scenario *s, struct error *err)
{
    CLEANUP_FREE char *file = scenario_system_file(s->system);
    json_t *own = json_incref(s->system_params);
    char *pin = file == NULL ? NULL : strstr(file, "/./");

    /* Messages name this file. */
    if (pin != NULL)
        memmove(pin, pin + 2, strlen(pin + 2) + 1);
    if (file != NULL && scenario_use_system(s, file, err) == 0)
        scenario_change_system(s->system_params, own);
    else if (file != NULL)
        error_wrap_key(err, "system");
    else if (json_object_get(own, "client") == NULL &&
             (scenario_protocol(own) != NULL ||
              scenario_describes_workloads(own)))
        json_object_set_new(own, "client", json_string(""));
    json_decref(own);
    scenario_hide_declared(s);
}

static int
scenario_read_maps(struct scenario *s, json_t *links, json_t *evidence,
                   struct error *err)
{
    scenario_read_links(s, links, err);
    if (err->kind != ERROR_NONE)
        return error_at(err, "links");
    scenario_read_evidence(s, evidence, err);
    if (err->kind != ERROR_NONE)
        return error_at(err, "evidence");
    scenario_read_load("workload: ", s->workload_params, &s->client_count,
                       &s->rate, err);
    return err->kind != ERROR_NONE ? error_at(err, "workload") : 0;
}

/* Call it while the object still has the keys that steps replace. */
static struct steps *
scenario_take_steps(struct scenario_reader *r)
{
    static const char *const others[] = {"nemesis", MORE_WORKLOADS_KEY};
    json_auto_t *list = scenario_take(r, "steps");

    for (size_t i = 0; list != NULL && i < ARRAY_LEN(others); i++)
        if (json_object_get(r->object, others[i]) != NULL)
            scenario_reader_fail(r, others[i], "left out beside 'steps'");
    return list == NULL || r->err->kind != ERROR_NONE
               ? NULL
               : steps_read(list, r->err);
}

static void
scenario_read(struct scenario *s, json_t *root, const char *file,
              struct error *err)
{
    struct scenario_reader r = {.where = "", .object = root, .err = err};
    json_auto_t *evidence = NULL, *links = NULL;

    s->id = scenario_take_string(&r, "id", NULL);
    if (s->id == NULL || s->id[0] == '\0' ||
        strspn(s->id, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                      "0123456789_-") != strlen(s->id))
        scenario_reader_fail(&r, "id", "given, of letters, digits, _ and -");
    else if (output_name_is_reserved(s->id))
        scenario_reader_fail(
            &r, "id", "another word: the output directory uses this one");
    if (err->kind == ERROR_NONE)
        scenario_secrets_restore(root, file, err);
    s->description = scenario_take_string(&r, "description", "");
    s->provider = scenario_take_named(&r, "provider", PROVIDER_DEFAULT,
                                      &s->provider_params);
    scenario_take_node_size(&r, s->provider_params);
    if (err->kind == ERROR_NONE)
        system_paths_resolve(json_object_get(root, "system"), file, err);
    s->named_system = json_deep_copy(json_object_get(root, "system"));
    if (err->kind == ERROR_NONE)
        system_secrets_restore(json_object_get(root, "system"), err);
    s->system = scenario_take_named(&r, "system", SCENARIO_SYSTEM_DEFAULT,
                                    &s->system_params);
    if (s->system != NULL && err->kind == ERROR_NONE)
        scenario_read_system(s, err);
    s->workload =
        scenario_take_named(&r, "workload", NULL, &s->workload_params);
    s->steps = scenario_take_steps(&r);
    scenario_take_more_workloads(&r, s);
    s->schedule = scenario_take_schedule(&r);
    s->names_node_count = json_object_get(root, "nodes") != NULL;
    s->node_count = scenario_take_uint(&r, "nodes", 3, 1, NODE_COUNT_MAX);
    s->window_ns = s->steps ? steps_duration_ns(s->steps) : 60 * NS_PER_S;
    s->window_ns = scenario_take_duration(&r, "window", s->window_ns);
    s->adaptive_rate = scenario_take_flag(&r, SCENARIO_ADAPTIVE_KEY);
    s->backpressure = scenario_take_flag(&r, "backpressure");
    s->await_restarts = scenario_take_flag(&r, "await_restarts");
    s->paced = scenario_take_flag(&r, SCENARIO_PACED_KEY);
    s->skip_crash_points = scenario_take(&r, "skip_crash_points");
    if (s->skip_crash_points != NULL && !json_is_array(s->skip_crash_points))
        scenario_reader_fail(&r, "skip_crash_points", "a list of names");
    s->tamper = scenario_take(&r, "tamper");
    s->checker = scenario_take_string(&r, "checker", NULL);
    s->expect = scenario_take_string(&r, "expect", NULL);
    s->failure = scenario_take_string(&r, "failure", NULL);
    scenario_take_failure_rate(&r);
    s->quorum_liveness = scenario_take_liveness(&r);
    s->capture = scenario_take_capture(&r);
    s->disk_model = scenario_take_disk_model(&r);
    links = scenario_take(&r, "links");
    evidence = scenario_take(&r, "evidence");
    scenario_reader_end(&r);
    if (err->kind != ERROR_NONE ||
        scenario_read_maps(s, links, evidence, err) < 0)
        scenario_locate_error(s, err);
}

int
scenario_locate_error(const struct scenario *s, struct error *err)
{
    if (s->path[0] == '\0' || (err->located && err->path_size == 0))
        return -1;
    return yaml_locate_error(s->path, err);
}

static char *
scenario_file(const char *dir, const char *name)
{
    if (scenario_is_file(name))
        return xstrdup(name);
    CLEANUP_FREE char *relative = xasprintf("%s/%s.yaml", dir, name);
    return paths_data(relative);
}

/* Reads the file at s->path into s->text. */
static json_t *
scenario_load_file(struct scenario *s, struct error *err)
{
    json_t *root;
    size_t len;

    s->text = file_read(s->path, SCENARIO_BYTES_MAX, &len, err);
    root = s->text == NULL ? NULL : yaml_load_text(s->path, s->text, len, err);
    if (system_secrets_hide(root, s->path)) {
        free(s->text);
        s->text = scenario_write("", root);
    }
    return root;
}

static json_t *
scenario_load_composed(struct scenario *s, const char *name, struct error *err)
{
    json_t *root = scenario_compose(name, err);

    s->path[0] = '\0';
    if (root != NULL)
        s->text = scenario_write("# SPDX-License-Identifier: Apache-2.0\n"
                                 "# Composed of a workload and a nemesis.\n",
                                 root);
    return root;
}

static void
scenario_refuse_name(const char *name, struct error *err)
{
    struct suggestion s = {.word = name};
    struct error ignored = {0};

    if (scenario_is_file(name)) {
        error_set(err, ERROR_CONFIG, "no file '%s'", name);
        return;
    }
    suggest_consider_all(&s, scenario_ids(&ignored));
    suggest_consider_all(&s, scenario_compose_all_ids());
    error_set(err, ERROR_CONFIG, "no scenario '%s' ('ordeal list scenarios')%s",
              name, s.text);
}

struct scenario *
scenario_load(const char *name, struct error *err)
{
    return scenario_load_for(name, NULL, err);
}

struct scenario *
scenario_load_for(const char *name, const char *system, struct error *err)
{
    struct scenario *s = xcalloc(1, sizeof(*s));
    struct error inner = {0};
    json_t *root = NULL;

    s->path = scenario_file("scenarios", name);
    root = path_exists(s->path) ? scenario_load_file(s, &inner)
                                : scenario_load_composed(s, name, &inner);
    if (system != NULL) {
        s->knobs = json_incref(json_get_path(root, "system", "knobs"));
        json_object_del(root, "system");
    }
    if (root == NULL && inner.kind == ERROR_NONE)
        scenario_refuse_name(name, &inner);
    else if (root != NULL && !json_is_object(root))
        error_set(&inner, ERROR_CONFIG, "%s: a scenario is a map", s->path);
    else if (root != NULL)
        scenario_read(s, root, s->path, &inner);
    json_decref(root);
    if (inner.kind == ERROR_NONE)
        return s;
    *err = inner;
    scenario_free(s);
    return NULL;
}

struct scenario *
scenario_from_json(const char *name, const json_t *root, struct error *err)
{
    struct scenario *s = xcalloc(1, sizeof(*s));
    json_auto_t *copy = json_deep_copy(root);
    struct error inner = {0};

    s->path = xstrdup(name == NULL ? "" : name);
    s->text = scenario_write("", root);
    scenario_read(s, copy, NULL, &inner);
    if (inner.kind == ERROR_NONE)
        return s;
    *err = inner;
    scenario_free(s);
    return NULL;
}

void
scenario_free(struct scenario *s)
{
    if (s == NULL)
        return;
    json_decref(s->declared_knobs);
    free(s->path);
    free(s->text);
    free(s->id);
    free(s->description);
    free(s->system);
    free(s->system_path);
    free(s->provider);
    free(s->workload);
    for (size_t i = 0; i < s->more_count; i++) {
        free(s->more[i].name);
        json_decref(s->more[i].params);
    }
    free(s->more);
    free(s->checker);
    free(s->expect);
    free(s->failure);
    json_decref(s->system_params);
    json_decref(s->named_system);
    json_decref(s->knobs);
    json_decref(s->provider_params);
    json_decref(s->workload_params);
    json_decref(s->schedule);
    steps_free(s->steps);
    json_decref(s->skip_crash_points);
    json_decref(s->untested_faults);
    json_decref(s->tamper);
    free(s);
}

json_t *
scenario_ids(struct error *err)
{
    json_t *ids = catalog_scenario_files();

    if (scenario_compose_ids(ids, err) < 0) {
        json_decref(ids);
        return NULL;
    }
    return ids;
}

static uint64_t
scenario_scale(uint64_t minimum, double factor)
{
    return (uint64_t)((double)minimum * factor);
}

/* Less one that the end of a short window cuts off. */
static uint64_t
scenario_scale_faults(uint64_t minimum, double factor)
{
    uint64_t scaled = scenario_scale(minimum, factor);

    return factor < 1 && scaled > 1 ? scaled - 1 : scaled;
}

static uint64_t
scenario_one_at_least(uint64_t minimum, uint64_t scaled)
{
    return minimum > 0 && scaled == 0 ? 1 : scaled;
}

struct scenario_evidence
scenario_evidence_for(const struct scenario *s, int64_t window_ns)
{
    double factor = (double)window_ns / (double)s->window_ns;
    struct scenario_evidence e = s->evidence;

    if (factor >= 1)
        factor = 1; /* more time is no excuse, and no extra demand */
    e.operations = scenario_one_at_least(e.operations,
                                         scenario_scale(e.operations, factor));
    e.window_operations = scenario_one_at_least(
        e.window_operations, scenario_scale(e.window_operations, factor));
    e.faults = scenario_one_at_least(e.faults,
                                     scenario_scale_faults(e.faults, factor));
    /* What faults lead to is a matter of chance where there is room for one
     * or two: none need be among them. */
    e.primary_hits = scenario_scale_faults(e.primary_hits, factor);
    e.leader_changes = scenario_scale_faults(e.leader_changes, factor);
    e.unknown_attempts = scenario_scale(e.unknown_attempts, factor);
    e.unknown_attempts -= factor < 1 && e.unknown_attempts > 0;
    return e;
}

json_t *
suite_load(const char *name, struct error *err)
{
    CLEANUP_FREE char *path = scenario_file("scenarios/suites", name);
    json_t *suite;

    if (!path_exists(path)) {
        struct suggestion s = {.word = name};

        suggest_consider_all(&s, catalog_suites());
        error_set(err, ERROR_CONFIG, "no suite '%s' ('ordeal list suites')%s",
                  name, s.text);
        return NULL;
    }
    suite = yaml_load_file(path, err);
    if (suite == NULL)
        return NULL;
    if (!json_is_array(json_object_get(suite, "runs"))) {
        error_set(err, ERROR_CONFIG, "%s: 'runs' must be a list", path);
        json_decref(suite);
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(json_object_get(suite, "runs")); i++)
        system_secrets_hide(
            json_object_get(json_array_get(json_object_get(suite, "runs"), i),
                            "scenario"),
            path);
    return suite;
}
