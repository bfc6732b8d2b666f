/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <sys/stat.h>
#include <time.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/limits.h"
#include "base/params.h"
#include "base/yaml.h"
#include "harness/ledger/known.h"

char *
known_path(const char *system)
{
    const char *slash = strrchr(system, '/');
    struct stat st;

    if (slash == NULL)
        return strstr(system, ".yaml") != NULL
                   ? xstrdup(KNOWN_FILE)
                   : xasprintf("%s-" KNOWN_FILE, system);
    if (slash[1] != '\0' && stat(system, &st) == 0 && S_ISDIR(st.st_mode))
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

static int
known_check(const json_t *entry, struct error *err)
{
    static const char *const keys[] = {"signature", "link", "expires", "note",
                                       NULL};
    const char *signature = json_get_text(entry, "signature");

    if (!json_is_object(entry))
        return error_set(err, ERROR_CONFIG,
                         "must be a map with 'signature' and 'link'");
    if (params_check_keys(entry, keys, err) < 0)
        return -1;
    if (signature[strspn(signature, "*: ")] == '\0')
        return error_set(err, ERROR_CONFIG,
                         "'signature' must be the quoted signature of a "
                         "finding, such as \"set-full: lost\"");
    if (json_get_text(entry, "link")[0] == '\0')
        return error_set(err, ERROR_CONFIG,
                         "'link' must be a string that says where the finding "
                         "is tracked, such as the URL of an issue");
    if (json_object_get(entry, "expires") != NULL &&
        !known_is_date(json_get_string(entry, "expires")))
        return error_set(err, ERROR_CONFIG,
                         "'expires' must be a date such as 2027-03-31");
    return 0;
}

/* A file is left with comments only when its last finding is fixed. */
static json_t *
known_read(const char *path, struct error *err)
{
    size_t len;
    CLEANUP_FREE char *text = file_read(path, SCENARIO_BYTES_MAX, &len, err);
    struct error why = {0};
    json_t *list;

    if (text == NULL) {
        err->kind = ERROR_CONFIG;
        return NULL;
    }
    list = yaml_load_text(path, text, len, &why);
    if (json_is_null(list) || strstr(why.text, "the file is empty") != NULL)
        return json_array();
    if (list == NULL)
        error_set(err, ERROR_CONFIG, "%s%s", why.text,
                  strstr(why.text, "mapping values") == NULL
                      ? ""
                      : " (a signature needs quotes)");
    return list;
}

json_t *
known_load(const char *file, const char *system, struct error *err)
{
    CLEANUP_FREE char *beside = system == NULL ? NULL : known_path(system);
    const char *path = file == NULL ? beside : file;
    json_auto_t *list = NULL;
    json_t *entry;
    size_t i;

    if (file == NULL && (beside == NULL || !path_exists(beside)))
        return json_array();
    list = known_read(path, err);
    if (list == NULL)
        return NULL;
    if (!json_is_array(list)) {
        error_set(err, ERROR_CONFIG,
                  "%s: must be a list; begin each finding with '- signature:'",
                  path);
        return NULL;
    }
    json_array_foreach (list, i, entry) {
        if (known_check(entry, err) < 0) {
            error_wrap(err, "%s: finding %zu", path, i + 1);
            return NULL;
        }
    }
    return TAKE(list);
}

bool
known_matches(const json_t *entry, const char *signature)
{
    CLEANUP(buf_release) struct buf pattern = {.max = SCENARIO_BYTES_MAX};

    for (const char *c = json_get_text(entry, "signature"); *c != '\0'; c++)
        buf_printf(&pattern, "%s%c", strchr("?[\\", *c) == NULL ? "" : "\\",
                   *c);
    return fnmatch(buf_text(&pattern), signature, 0) == 0;
}

bool
known_expired(const json_t *entry, int64_t wall_ns)
{
    const char *last = json_get_string(entry, "expires");
    char now[21];

    clock_format_utc(wall_ns, now);
    return last != NULL && strncmp(now, last, strlen(last)) > 0;
}

json_t *
known_find(const json_t *known, const char *signature, int64_t wall_ns)
{
    json_t *entry;
    size_t i;

    json_array_foreach ((json_t *)known, i, entry) {
        if (known_matches(entry, signature) && !known_expired(entry, wall_ns))
            return entry;
    }
    return NULL;
}
