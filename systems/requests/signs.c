/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/program/denials.h"
#include "systems/requests/signs.h"

constexpr unsigned SIGNS_DEPTH_MAX = 4;
#define SIGNS_FAILED "error fail failed failure"
#define SIGNS_UNFINISHED                                                       \
    "accepted inprogress notstarted pending processing queued running "        \
    "started waiting " SIGNS_FAILED
#define SIGNS_DONE_FLAGS "complete completed done finished ready successful"
#define SIGNS_MORE_FLAGS                                                       \
    "hasmore hasnext hasnextpage istruncated more truncated"
#define SIGNS_TOTALS "totalcount totalelements totalitems totalresults"
#define SIGNS_PAGE_SIZES "limit offset page pagesize perpage skip"
#define SIGNS_CURSOR                                                           \
    PATTERN("^(?:(?:odata)?next(?:page)?(?:cursor|link|marker|token|ur[il])?|" \
            "continue|cursor|continuationtoken)$")

static unsigned
signs_depth(const char *place)
{
    unsigned depth = 0;

    for (; *place != '\0'; place++)
        depth += *place == '/';
    return depth;
}

/* Returns the new end of the list. */
static const struct field_sign **
signs_add_fields(struct mempool *p, json_t *map, const char *place,
                 const struct field_sign **end)
{
    const char *name;
    json_t *value;

    if (signs_depth(place) >= SIGNS_DEPTH_MAX)
        return end;
    json_object_foreach (map, name, value) {
        struct field_sign *f = mempool_alloc(p, 1, sizeof(*f));

        *f = (struct field_sign){.place =
                                     mempool_printf(p, "%s/%s", place, name),
                                 .letters = text_letters(p, name),
                                 .value = value};
        *end = f;
        end = signs_add_fields(p, value, f->place, &f->next);
    }
    return end;
}

const struct field_sign *
signs_fields(struct response *r)
{
    const struct field_sign *first = NULL;

    signs_add_fields(&r->pool, place_find(r, "/"), "", &first);
    return first;
}

static bool
signs_says(struct response *r, const struct field_sign *f, const char *words)
{
    return text_is_among(text_letters(&r->pool, json_string_value(f->value)),
                         words);
}

static bool
signs_is_error(struct response *r, const struct field_sign *f,
               const char *mutation)
{
    bool top = signs_depth(f->place) == 1;

    if (strcmp(f->letters, "usererrors") == 0 ||
        (top && text_is_among(f->letters, "error errors")))
        return !place_is_false(f->value) &&
               !signs_says(r, f, "ok none null success");
    if (top && text_is_among(f->letters, "ok success"))
        return json_is_false(f->value);
    if (!top || mutation == NULL)
        return false;
    if (strcmp(f->letters, "status") == 0 && signs_says(r, f, SIGNS_FAILED))
        return true;
    return *mutation != '\0' &&
           (json_is_boolean(f->value)
                ? denial_is_flag(mutation, f->letters, json_is_true(f->value))
                : denial_is_word(f->letters,
                                 json_string_value(f->value) ?: ""));
}

static void
signs_add(json_t *places, const char *place)
{
    json_array_append_new(places, json_string_nocheck(place));
}

json_t *
signs_of_errors(struct response *r, const char *mutation)
{
    const char *text = buf_text(&r->got.body);
    json_t *places;

    /* Most responses need not be parsed. */
    if (!strcasestr(text, "error") && !strcasestr(text, "fail") &&
        !(mutation != NULL && denial_may_be_in(text)) &&
        !(strstr(text, "false") &&
          (strcasestr(text, "\"ok\"") || strcasestr(text, "\"success\""))))
        return NULL;
    places = mempool_json(&r->pool, json_array());
    if (mutation != NULL && *mutation != '\0' &&
        json_is_false(place_find(r, "/")))
        signs_add(places, "/");
    SIGNS_EACH_FIELD (f, r)
        if (signs_is_error(r, f, mutation))
            signs_add(places, f->place);
    return places;
}

const char *
signs_of_unfinished(struct response *r)
{
    SIGNS_EACH_FIELD (f, r)
        if (text_is_among(f->letters, SIGNS_DONE_FLAGS)
                ? json_is_false(f->value)
                : text_is_among(f->letters, "state status") &&
                      signs_says(r, f, SIGNS_UNFINISHED))
            return f->place;
    return NULL;
}

const char *
signs_of_other_spelling(struct response *r, const char *wanted)
{
    const char *letters = text_letters(&r->pool, wanted);

    if (place_find(r, wanted) != NULL)
        return NULL;
    SIGNS_EACH_FIELD (f, r)
        if (strcmp(text_letters(&r->pool, f->place), letters) == 0)
            return f->place;
    return NULL;
}

static void
signs_add_page_headers(struct response *r, size_t count, json_t *places)
{
    static const char *const nexts[] = {
        "header:Next-Page", "header:X-Next-Page", "header:X-Next-Cursor"};
    static const char *const totals[] = {"header:X-Total-Count",
                                         "header:Content-Range"};

    if (response_next_link(r) != NULL)
        signs_add(places, "header:Link");
    for (size_t i = 0; i < ARRAY_LEN(nexts); i++)
        if (place_has_value(place_find(r, nexts[i])))
            signs_add(places, nexts[i]);
    for (size_t i = 0; i < ARRAY_LEN(totals); i++) {
        const char *total = json_string_value(place_find(r, totals[i])) ?: "";

        if (strchr(total, '/') != NULL)
            total = strrchr(total, '/') + 1;
        if (text_is_digits(text_span(total)) &&
            strtoull(total, NULL, 10) > count)
            signs_add(places, totals[i]);
    }
}

/* Some servers return a cursor on the last page too, so a flag decides. */
json_t *
signs_of_more_pages(struct response *r, size_t count)
{
    const struct field_sign *fields = signs_fields(r);
    json_t *places = mempool_json(&r->pool, json_array());
    bool has_flag = false, paged = false; /* a bare total may be a sum */

    for (const struct field_sign *f = fields; f != NULL; f = f->next) {
        paged |= text_is_among(f->letters, SIGNS_PAGE_SIZES);
        if (!text_is_among(f->letters, SIGNS_MORE_FLAGS))
            continue;
        has_flag = true;
        if (!place_is_false(f->value))
            signs_add(places, f->place);
    }
    if (has_flag)
        return places;
    signs_add_page_headers(r, count, places);
    for (const struct field_sign *f = fields; f != NULL; f = f->next) {
        bool is_total = text_is_among(f->letters, SIGNS_TOTALS) ||
                        (paged && text_is_among(f->letters, "total count"));
        bool is_number = json_is_integer(f->value) || json_is_true(f->value);

        if (is_total
                ? json_integer_value(f->value) > (json_int_t)count
                : count > 0 && !place_is_empty(f->value) &&
                      pattern_finds(SIGNS_CURSOR, f->letters) &&
                      (paged || !is_number || strcmp(f->letters, "next") != 0))
            signs_add(places, f->place);
    }
    return places;
}
