/* SPDX-License-Identifier: Apache-2.0 */
/* A jar has its cookies by domain, path and name. */
#include "config.h"

#include <curl/curl.h>
#include <time.h>

#include "base/json-get.h"
#include "systems/requests/cookies.h"
#include "systems/requests/text.h"

#define COOKIES_PATH_SAFE "%/;:@&=+$,!~*'()"
constexpr double COOKIES_NEVER = 1e18;

struct cookie {
    const char *name, *value; /* the value is NULL without a '=' */
    const char *domain, *path;
    double expires_s;
};

/* Splits "name = value" in place. */
static char *
cookies_split(char *pair, char **ret_value)
{
    char *parts[] = {strsep(&pair, "="), NULL};

    parts[1] = pair;
    for (size_t i = 0; i < ARRAY_LEN(parts) && parts[i] != NULL; i++) {
        struct span kept = text_trim(text_span(parts[i]));

        parts[i] += kept.text - parts[i];
        parts[i][kept.len] = '\0';
    }
    *ret_value = parts[1];
    return parts[0];
}

/* Returns false for a line that sets no cookie. */
static bool
cookies_parse(struct mempool *p, const char *line, struct cookie *ret)
{
    char *rest = mempool_printf(p, "%s", line), *value, *end;
    bool has_age = false, has_date = false;

    *ret = (struct cookie){.name = cookies_split(strsep(&rest, ";"), &value),
                           .expires_s = COOKIES_NEVER};
    ret->value = value;
    while (rest != NULL) {
        const char *key = cookies_split(strsep(&rest, ";"), &value);
        time_t date;

        if (strcasecmp(key, "max-age") == 0 && value != NULL) {
            ret->expires_s =
                (double)time(NULL) + (double)strtoll(value, &end, 10);
            has_age = true;
            if (end == value || *end != '\0')
                return false;
        } else if (strcasecmp(key, "expires") == 0 && value != NULL &&
                   !has_age && !has_date &&
                   (date = curl_getdate(value, NULL)) != -1) {
            ret->expires_s = (double)date;
            has_date = true;
        } else if (strcasecmp(key, "path") == 0) {
            ret->path = ret->path ?: value;
        } else if (strcasecmp(key, "domain") == 0 && value && !ret->domain) {
            ret->domain = text_lower(p, text_span(value + (value[0] == '.')));
        }
    }
    return ret->name[0] != '\0';
}

static json_t *
cookies_section(json_t *map, const char *key)
{
    if (json_object_get(map, key) == NULL)
        json_object_set_new_nocheck(map, key, json_object());
    return json_object_get(map, key);
}

void
cookies_add(json_t *jar, const char *line)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct cookie c;
    SCOPED_BUF(path);

    if (!cookies_parse(&p, line, &c))
        return;
    c.domain = c.domain ?: "";
    c.path = c.path != NULL && c.path[0] != '\0' ? c.path : "/";
    text_put_quoted(&path, c.path, strlen(c.path), COOKIES_PATH_SAFE);
    if (c.expires_s <= (double)time(NULL))
        json_object_del(json_get_path(jar, c.domain, path.data), c.name);
    else
        json_object_set_new_nocheck(
            cookies_section(cookies_section(jar, c.domain), path.data), c.name,
            json_pack("{s:s?, s:f}", "value", c.value, "expires", c.expires_s));
}

json_t *
cookies_from(struct mempool *p, const json_t *lines)
{
    json_t *jar = mempool_json(p, json_object()), *line;
    size_t i;

    json_array_foreach (lines, i, line)
        cookies_add(jar, json_string_value(line) ?: "");
    return jar;
}

/* Returns the cookies that have not expired, as {path, name, value}. */
static json_t *
cookies_list(struct mempool *p, const json_t *jar)
{
    json_t *list = mempool_json(p, json_array()), *paths, *names, *cookie;
    const char *domain, *path, *name;

    json_object_foreach ((json_t *)jar, domain, paths)
        json_object_foreach (paths, path, names)
            json_object_foreach (names, name, cookie)
                if (json_get_number(cookie, "expires") > (double)time(NULL))
                    json_array_append_new(
                        list,
                        json_pack("{s:s, s:s, s:O}", "path", path, "name", name,
                                  "value", json_object_get(cookie, "value")));
    return list;
}

json_t *
cookies_values(struct mempool *p, const json_t *jar)
{
    json_t *values = mempool_json(p, json_object()), *cookie;
    json_t *list = cookies_list(p, jar);
    size_t i;

    json_array_foreach (list, i, cookie)
        json_object_set_new(values, json_get_text(cookie, "name"),
                            json_string(json_get_text(cookie, "value")));
    return values;
}

static bool
cookies_path_matches(const char *path, const char *asked)
{
    size_t len = strlen(path);

    return strncmp(asked, path, len) == 0 &&
           (asked[len] == '\0' || asked[len] == '/' || path[len - 1] == '/');
}

/* Those with longer paths come first. */
void
cookies_put(struct buf *out, const json_t *jar, const char *target)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    json_t *list = cookies_list(&p, jar), *cookie;
    json_t *sent = mempool_json(&p, json_array());
    SCOPED_BUF(asked);
    size_t i;

    text_put_quoted(&asked, target, strcspn(target, "?#"), COOKIES_PATH_SAFE);
    json_array_foreach (list, i, cookie) {
        const char *path = json_get_text(cookie, "path");
        size_t at = json_array_size(sent);

        if (!cookies_path_matches(path, buf_text(&asked)))
            continue;
        while (at > 0 && strlen(json_get_text(json_array_get(sent, at - 1),
                                              "path")) < strlen(path))
            at--;
        json_array_insert(sent, at, cookie);
    }
    json_array_foreach (sent, i, cookie)
        buf_printf(out, "%s%s%s%s", out->len > 0 ? "; " : "",
                   json_get_text(cookie, "name"),
                   json_get_string(cookie, "value") ? "=" : "",
                   json_get_text(cookie, "value"));
}
