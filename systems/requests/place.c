/* SPDX-License-Identifier: Apache-2.0 */
/* The places and conditions of response.h. */
#include "config.h"

#include "base/json-get.h"
#include "systems/requests/response.h"

bool
place_is_valid(const char *place)
{
    return place != NULL &&
           (place[0] == '/' || strcmp(place, "body") == 0 ||
            ((text_begins(place, "header:") || text_begins(place, "cookie:")) &&
             strchr(place, ':')[1] != '\0'));
}

bool
place_has_value(const json_t *found)
{
    return found != NULL && !json_is_null(found) &&
           !(json_is_string(found) && json_string_length(found) == 0);
}

bool
place_is_empty(const json_t *found)
{
    return !json_is_true(found) && json_number_value(found) == 0 &&
           json_string_length(found) == 0 && json_array_size(found) == 0 &&
           json_object_size(found) == 0;
}

bool
place_is_false(const json_t *found)
{
    const char *text = json_string_value(found);

    return place_is_empty(found) ||
           (text != NULL && strlen(text) == json_string_length(found) &&
            (strcasecmp(text, "false") == 0 || strcmp(text, "0") == 0));
}

/* ---- pointers ---- */

static json_t *
place_member(struct mempool *p, const json_t *map, struct span step)
{
    char *key = mempool_alloc(p, step.len + 1, 1), *to = key;

    for (const char *c = step.text; c < step.text + step.len; c++)
        *to++ =
            *c == '~' && (c[1] == '0' || c[1] == '1') ? "~/"[*++c - '0'] : *c;
    return json_object_get(map, key);
}

static json_t *
place_item(const json_t *list, struct span step)
{
    bool from_end = step.text[0] == '-';
    struct span digits = {step.text + from_end, step.len - from_end};
    size_t index, size = json_array_size(list);

    if (!text_is_digits(digits))
        return NULL;
    index = strtoull(digits.text, NULL, 10);
    if (index > size)
        return NULL;
    return json_array_get(list, from_end && index > 0 ? size - index : index);
}

static json_t *place_follow(struct mempool *p, json_t *document,
                            const char *path);

/* Returns the list of what the rest of the path finds in each item. */
static json_t *
place_follow_each(struct mempool *p, json_t *items, const char *rest)
{
    json_t *found = mempool_json(p, json_array()), *item;
    const char *key;
    size_t i;

    json_array_foreach (items, i, item) {
        CLEANUP(mempool_release) struct mempool own = {0};

        if (json_array_append(found, place_follow(&own, item, rest)) < 0)
            return NULL;
    }
    json_object_foreach (items, key, item) {
        CLEANUP(mempool_release) struct mempool own = {0};

        if (json_array_append(found, place_follow(&own, item, rest)) < 0)
            return NULL;
    }
    return found;
}

/* RFC 6901, with * for each item of a list or a map, and -1 for the last. */
static json_t *
place_follow(struct mempool *p, json_t *document, const char *path)
{
    while (*path == '/' && document != NULL) {
        struct span step = {path + 1, strcspn(path + 1, "/")};

        path = step.text + step.len;
        if (!json_is_array(document) && !json_is_object(document))
            return NULL;
        if (text_equal(step, text_span("*")) && !json_object_get(document, "*"))
            return place_follow_each(p, document, path);
        document = json_is_array(document) ? place_item(document, step)
                                           : place_member(p, document, step);
    }
    return document;
}

/* ---- places ---- */

static json_t *
place_document(struct response *r)
{
    if (!r->parsed)
        r->document = text_parse_json(
            &r->pool, (struct span){buf_text(&r->got.body), r->got.body.len});
    r->parsed = true;
    return r->document;
}

static json_t *
place_body(struct response *r)
{
    SCOPED_BUF(valid);
    struct span text;

    if (r->text != NULL)
        return r->text;
    text_put_valid(&valid, buf_text(&r->got.body), r->got.body.len);
    text = text_trim((struct span){buf_text(&valid), valid.len});
    return r->text = mempool_string(&r->pool, text.text, text.len);
}

json_t *
place_find(struct response *r, const char *place)
{
    struct span text;
    const char *name;

    if (place[0] == '/')
        return place_follow(&r->pool, place_document(r), place[1] ? place : "");
    if (strchr(place, ':') == NULL)
        return place_body(r);
    text = text_trim(text_span(strchr(place, ':') + 1));
    name = mempool_copy(&r->pool, text.text, text.len);
    if (text_begins(place, "header:"))
        return json_array_get(response_headers(r, name), 0);
    text = text_unquote(&r->pool,
                        text_span(json_get_text(response_cookies(r), name)));
    return text.len == 0 ? NULL : mempool_string(&r->pool, text.text, text.len);
}

bool
place_lacks_json(struct response *r, const char *place)
{
    return place[0] == '/' && place_document(r) == NULL;
}

json_t *
place_cut(struct response *r, const struct capture *c)
{
    json_t *found = place_find(r, c->place);
    struct span text;

    if (c->match == NULL || found == NULL || json_is_null(found))
        return found;
    text = text_of(&r->pool, found);
    return pattern_extract(&r->pool, c->match, text.text, text.len);
}

/* ---- conditions ---- */

int
condition_parse(struct mempool *p, const struct transport_ops *ops,
                const char *key, const json_t *given, struct condition *ret,
                struct error *err)
{
    struct condition c = {.code = CONDITION_ANY_STATUS,
                          .places = mempool_merge(p, given, NULL),
                          .is_bare = place_is_valid(json_string_value(given))};
    const json_t *status = json_is_object(given)
                               ? json_object_get(given, "status")
                           : c.is_bare ? NULL
                                       : given;
    bool good = status != NULL ? ops->parse_status(status, &c.code)
                               : !place_is_empty(given);
    const char *place;
    json_t *wanted;

    json_object_del(c.places, "status");
    if (c.is_bare)
        json_object_set_nocheck(c.places, json_string_value(given),
                                json_true());
    json_object_foreach (c.places, place, wanted)
        good &= place_is_valid(place);
    if (!good)
        return error_key(
            err, key, "'%s' must list %s%s", key, ops->conditions_hint,
            ops->status_name != NULL && json_is_string(status)
                ? mempool_printf(p, ", not '%.40s'", json_string_value(status))
                : "");
    *ret = c;
    return 0;
}

static bool
condition_finds(struct response *r, const char *place, const json_t *found,
                const json_t *wanted)
{
    struct span text = text_of(&r->pool, found),
                part = text_of(&r->pool, wanted);

    return strcmp(place, "body") == 0
               ? memmem(text.text, text.len, part.text, part.len) != NULL
               : text_equal(text, part);
}

static bool
condition_accepts(const struct condition *c, struct response *r,
                  const char *place, const json_t *found)
{
    return found != NULL &&
           (c->is_bare ? !place_is_false(found)
                       : condition_finds(r, place, found,
                                         json_object_get(c->places, place)));
}

/* Returns whether one of the items that the path's stars stand for fits. */
static bool
condition_accepts_item(const struct condition *c, struct response *r,
                       const char *place, json_t *document, const char *path)
{
    const char *star = strstr(path, "/*"), *key;
    json_t *items, *item;
    size_t i;

    while (star != NULL && star[2] != '/' && star[2] != '\0')
        star = strstr(star + 2, "/*");
    if (star == NULL)
        return condition_accepts(c, r, place,
                                 place_follow(&r->pool, document, path));
    items = place_follow(&r->pool, document,
                         mempool_copy(&r->pool, path, (size_t)(star - path)));
    json_array_foreach (items, i, item)
        if (condition_accepts_item(c, r, place, item, star + 2))
            return true;
    json_object_foreach (items, key, item)
        if (condition_accepts_item(c, r, place, item, star + 2))
            return true;
    return false;
}

bool
condition_holds(const struct condition *c, struct response *r)
{
    const char *place;
    json_t *wanted;

    if (c->code != CONDITION_ANY_STATUS && c->code != r->got.code)
        return false;
    json_object_foreach (c->places, place, wanted) {
        bool by_item =
            place[0] == '/' && place[1] != '\0' && !json_is_array(wanted);

        if (by_item
                ? !condition_accepts_item(c, r, place, place_document(r), place)
                : !condition_accepts(c, r, place, place_find(r, place)))
            return false;
    }
    return true;
}
