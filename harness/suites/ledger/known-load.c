/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/stat.h>
#include <time.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "harness/suites/ledger/known.h"
#include "nemesis/plan/fault-names.h"

char *
known_path(const char *system)
{
    const char *slash = strrchr(system, '/');
    struct stat st;

    if (slash == NULL)
        return strstr(system, ".yaml") != NULL
                   ? xstrdup(KNOWN_FILE)
                   : xasprintf("%s-" KNOWN_FILE, system);
    if (slash[1] != '\0' && strcmp(slash, "/.") != 0 &&
        stat(system, &st) == 0 && S_ISDIR(st.st_mode))
        return xasprintf("%s/" KNOWN_FILE, system);
    return xasprintf("%.*s/" KNOWN_FILE, (int)(slash - system), system);
}

/* Accepts only a day of the calendar, in a form that sorts as text. */
static bool
known_is_date(const char *text)
{
    struct tm tm = {0};
    char again[32];

    if (text == NULL || strptime(text, "%Y-%m-%d", &tm) == NULL)
        return false;
    timegm(&tm);
    strftime(again, sizeof(again), "%Y-%m-%d", &tm);
    return strlen(text) == 10 && strcmp(text, again) == 0;
}

/* Returns a list of what the key has: one value, or a list. */
static json_t *
known_list(const json_t *entry, const char *key)
{
    json_t *value = json_object_get(entry, key);

    return json_is_array(value) ? json_copy(value) : json_pack("[O*]", value);
}

static int
known_read_signatures(const json_t *entry, struct known_entry *e,
                      struct error *err)
{
    json_auto_t *more = known_list(entry, "signatures");
    bool ok = true;
    json_t *item;
    size_t i;

    e->signatures = known_list(entry, "signature");
    json_array_extend(e->signatures, more);
    json_array_foreach (e->signatures, i, item) {
        const char *text = json_string_value(item);

        ok &= text != NULL && text[strspn(text, "*: ")] != '\0';
    }
    if (ok && json_array_size(e->signatures) > 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "'signature' must be the quoted signature of a finding, "
                     "such as \"set-full: lost\", or a list of them");
}

/* Adds an item of 'faults': a name, or a list of which any one will do. */
static int
known_add_fault(json_t *item, struct known_entry *e, struct error *err)
{
    json_auto_t *words =
        json_array_size(item) > 0 ? json_incref(item) : json_pack("[O]", item);
    CLEANUP(buf_release) struct buf name = {.max = ERROR_TEXT_MAX};
    json_auto_t *kinds = json_object();

    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        const struct fault_name *found = fault_names_resolve(word);

        if (word == NULL)
            return error_set(err, ERROR_CONFIG,
                             "'faults' must list faults or their classes, such "
                             "as [kill, partition]");
        if (found == NULL)
            return error_set(err, ERROR_CONFIG,
                             "'faults': no fault or class '%.60s'%s", word,
                             fault_names_suggest(word).text);
        FOR_EACH (fault, found->faults)
            json_object_set_new(kinds, fault, json_true());
        buf_printf(&name, "%s%s", i == 0 ? "" : " or ", word);
    }
    return json_object_set(e->faults, buf_text(&name), kinds);
}

static int
known_read_faults(const json_t *entry, struct known_entry *e, struct error *err)
{
    json_auto_t *faults = known_list(entry, "faults");
    json_t *item;
    size_t i;

    e->faults = json_object();
    json_array_foreach (faults, i, item) {
        if (presets_get(err) == NULL || known_add_fault(item, e, err) < 0)
            return -1;
    }
    return 0;
}

static int
known_read_entry(const json_t *entry, int64_t wall_ns, struct known_entry *e,
                 struct error *err)
{
    static const char *const keys[] = {"signature", "signatures", "faults",
                                       "link",      "expires",    "note",
                                       "exact",     NULL};
    char now[21];

    if (!json_is_object(entry))
        return error_set(err, ERROR_CONFIG,
                         "must be a map with 'signature' and 'link'");
    if (params_check_keys(entry, keys, err) < 0 ||
        known_read_signatures(entry, e, err) < 0 ||
        known_read_faults(entry, e, err) < 0)
        return -1;
    if (json_object_get(entry, "exact") != NULL &&
        !json_is_boolean(json_object_get(entry, "exact")))
        return error_set(err, ERROR_CONFIG, "'exact' must be true or false");
    e->exact = json_get_bool(entry, "exact");
    e->link = json_get_text(entry, "link");
    e->expires = json_get_string(entry, "expires");
    if (e->link[0] == '\0')
        return error_set(err, ERROR_CONFIG,
                         "'link' must be a string that says where the finding "
                         "is tracked, such as the URL of an issue");
    if (json_object_get(entry, "expires") != NULL && !known_is_date(e->expires))
        return error_set(err, ERROR_CONFIG,
                         "'expires' must be a date such as 2027-03-31");
    clock_format_utc(wall_ns, now);
    e->expired =
        e->expires != NULL && strncmp(now, e->expires, strlen(e->expires)) > 0;
    return 0;
}

int
known_load(struct known *k, const char *file, const char *system,
           int64_t wall_ns, struct error *err)
{
    CLEANUP_FREE char *beside = system == NULL ? NULL : known_path(system);
    const char *path = file == NULL ? beside : file;
    json_t *list;

    known_release(k);
    if (file == NULL && (beside == NULL || !path_exists(beside)))
        return 0;
    /* A file is left with comments only when its last finding is fixed. */
    list = yaml_load_file_or_null(path, err);
    return list == NULL ? -1 : known_from_json(k, list, path, wall_ns, err);
}

int
known_from_json(struct known *k, json_t *list, const char *path,
                int64_t wall_ns, struct error *err)
{
    json_t *entry;
    size_t i;

    k->file = list;
    if (!json_is_array(k->file) && !json_is_null(k->file))
        return error_set(
            err, ERROR_CONFIG,
            "%s: must be a list; begin each finding with '- signature:'", path);
    k->entries = xcalloc(json_array_size(k->file) + 1, sizeof(*k->entries));
    json_array_foreach (k->file, i, entry) {
        if (known_read_entry(entry, wall_ns, &k->entries[k->count++], err) < 0)
            return error_wrap(err, "%s: finding %zu", path, i + 1);
    }
    return 0;
}

void
known_release(struct known *k)
{
    for (size_t i = 0; i < k->count; i++) {
        json_decref(k->entries[i].signatures);
        json_decref(k->entries[i].faults);
        strings_release(&k->entries[i].returned);
    }
    free(k->entries);
    json_decref(k->file);
    *k = (struct known){0};
}

static json_t *
known_terms(json_t *entry)
{
    json_t *terms = json_copy(entry);

    json_object_del(terms, "link");
    json_object_del(terms, "note");
    return terms;
}

bool
known_file_has(const json_t *file, json_t *entry)
{
    json_auto_t *wanted = known_terms(entry);

    for (size_t i = 0; i < json_array_size(file); i++) {
        json_auto_t *terms = known_terms(json_array_get(file, i));

        if (json_equal(terms, wanted))
            return true;
    }
    return false;
}
