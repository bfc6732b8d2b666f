/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a map against the rows of its place, and says what they allow. */
#include "config.h"

#include <inttypes.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/params.h"
#include "base/suggest.h"
#include "base/text/quantity.h"

/* Users move keys between these places. */
#define KEYS_ALIKE (AT_TOP | AT_ROLE | AT_SERVICE)
#define KEYS_OF_HTTP (AT_REQUEST | AT_LOGIN | AT_SETUP_REQUEST)

/* ---- phrases ---- */

static void
key_put_alternatives(const json_t *phrases, struct buf *out)
{
    size_t count = json_array_size(phrases);

    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            buf_puts(out, i + 1 < count ? ", " : " or ");
        buf_puts(out, json_string_value(json_array_get(phrases, i)));
    }
}

void
key_describe_places(unsigned places, struct buf *out)
{
    json_auto_t *phrases = json_array();

    for (const struct key_place *p = key_places; p->name != NULL; p++)
        if ((places & p->place) != 0)
            json_array_append_new(phrases, json_string(p->phrase));
    key_put_alternatives(phrases, out);
}

static json_t *
key_phrase_range(const struct key *k, const char *noun, const char *unit)
{
    if (k->max == 0)
        return k->min == 0 ? json_string(noun)
                           : json_sprintf("%s of at least %" PRId64 "%s", noun,
                                          k->min, unit);
    if (k->min == 0 && unit[0] != '\0')
        return json_sprintf("%s above 0 and up to %" PRId64 "%s", noun, k->max,
                            unit);
    return json_sprintf("%s from %" PRId64 "%s to %" PRId64 "%s", noun, k->min,
                        unit, k->max, unit);
}

static void
key_describe_item(const struct key *k, struct buf *out)
{
    static const struct {
        unsigned type;
        const char *noun, *unit;
    } types[] = {{KEY_FLAG, "true", NULL},
                 {KEY_FLAG, "false", NULL},
                 {KEY_TEXT, "text", NULL},
                 {KEY_WHOLE, "a whole number", ""},
                 {KEY_REAL, "a number", NULL},
                 {KEY_DURATION, "a duration", "s"},
                 {KEY_PATH, "a path", NULL},
                 {KEY_IMAGE, "the path or name of an image", NULL},
                 {KEY_COMMAND, "a command", NULL},
                 {KEY_ARRAY, "a list", NULL},
                 {KEY_MAP, "a map", NULL}};
    json_auto_t *phrases = json_array();

    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        if ((k->type & types[i].type) != 0)
            json_array_append_new(
                phrases,
                types[i].unit == NULL
                    ? json_string(types[i].noun)
                    : key_phrase_range(k, types[i].noun, types[i].unit));
    for (size_t i = 0; (k->type & KEY_WORD) != 0 && k->words[i] != NULL; i++)
        json_array_append_new(phrases, json_sprintf("'%s'", k->words[i]));
    key_put_alternatives(phrases, out);
}

void
key_describe_type(const struct key *k, struct buf *out)
{
    if (k->shape == KEY_LIST || k->shape == KEY_NAMED) {
        buf_puts(out, k->shape == KEY_LIST ? "a list of " : "a map of ");
        if (k->count_max > 0)
            buf_printf(out, "at most %u ", k->count_max);
        buf_puts(out,
                 k->shape == KEY_LIST ? "values, each " : "names, each with ");
    }
    key_describe_item(k, out);
    if (k->shape == KEY_ONE_OR_LIST)
        buf_puts(out, " or a list of maps");
    if (k->example != NULL)
        buf_printf(out, ", for example %s", k->example);
}

/* 'value' is the key's value, or its wrong item. */
static int
key_refuse(const struct key *k, const json_t *value, struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};

    key_describe_type(k, &text);
    if ((k->type & KEY_WHOLE) != 0)
        buf_puts(&text, quantity_advice(value));
    else if ((k->type & KEY_TEXT) != 0 && json_is_number(value))
        buf_puts(&text, "; write it in quotes");
    if ((k->type & KEY_WORD) != 0 && json_is_string(value)) {
        struct suggestion close = suggest(json_string_value(value), k->words);

        buf_printf(&text, ", not '%.40s'%s", close.word, close.text);
    }
    return error_set(err, ERROR_CONFIG, "'%s' must be %s", k->name,
                     buf_text(&text));
}

/* ---- values ---- */

static bool
key_accepts_text(const struct key *k, const char *text)
{
    int64_t ns;

    if (text[0] == '\0')
        return (k->type & KEY_EMPTY) != 0;
    for (size_t i = 0; (k->type & KEY_WORD) != 0 && k->words[i] != NULL; i++)
        if (strcmp(k->words[i], text) == 0)
            return true;
    if ((k->type & KEY_DURATION) != 0 && duration_parse(text, &ns))
        return ns > 0 && ns >= k->min * NS_PER_S &&
               (k->max == 0 || ns <= k->max * NS_PER_S);
    return (k->type & (KEY_TEXT | KEY_PATH | KEY_IMAGE)) != 0;
}

/* A command is checked by filling in its templates, which needs a system. */
static bool
key_accepts(const struct key *k, const json_t *value)
{
    static const unsigned types[] = {
        [JSON_OBJECT] = KEY_MAP,   [JSON_ARRAY] = KEY_ARRAY,
        [JSON_INTEGER] = KEY_REAL, [JSON_REAL] = KEY_REAL,
        [JSON_TRUE] = KEY_FLAG,    [JSON_FALSE] = KEY_FLAG,
        [JSON_NULL] = KEY_NULL};
    int64_t n;

    if ((k->type & (KEY_COMMAND | types[json_typeof(value)])) != 0)
        return true;
    if ((k->type & KEY_WHOLE) != 0 && quantity_whole(k->name, value, &n))
        return n >= k->min && (k->max == 0 || n <= k->max);
    return json_is_string(value) &&
           key_accepts_text(k, json_string_value(value));
}

/* 'name' is that of an item of a map, or NULL. */
static int
key_check_item(const struct key *k, const char *name, const json_t *value,
               struct error *err)
{
    unsigned place = key_nested_place(k, value);

    if (!key_accepts(k, value))
        return key_refuse(k, value, err);
    if (place == 0 || keys_check(value, place, err) == 0)
        return 0;
    if (name != NULL)
        error_wrap(err, "%.64s", name);
    return error_wrap(err, "%s", k->name);
}

/* Checks the names of keys in a map, or in a list of maps. The code that reads
 * it refuses anything else. */
static int
key_check_inner(const struct key *k, const json_t *item, struct error *err)
{
    for (size_t i = 0; i < json_array_size(item); i++)
        if (key_check_inner(k, json_array_get(item, i), err) < 0)
            return error_at_index(err, i);
    return json_is_object(item) ? keys_check(item, k->nested, err) : 0;
}

static int
key_check_inner_maps(const struct key *k, const char *outer, json_t *maps,
                     struct error *err)
{
    const char *name;
    json_t *item;

    json_object_foreach (maps, name, item) {
        if (key_check_inner(k, item, err) < 0) {
            error_wrap_key(err, name);
            return error_wrap(err, "%s: %.64s", k->name, outer);
        }
    }
    return 0;
}

static int
key_check_value(const struct key *k, json_t *value, struct error *err)
{
    size_t count = json_array_size(value) + json_object_size(value), i;
    enum key_shape shape = key_shape_of(k, value);
    const char *name;
    json_t *item;

    if (shape == KEY_ONE)
        return key_check_item(k, NULL, value, err);
    if (json_typeof(value) != (shape == KEY_LIST ? JSON_ARRAY : JSON_OBJECT) ||
        (k->count_max > 0 && count > k->count_max))
        return key_refuse(k, NULL, err);
    if ((k->flags & KEY_OWN_ITEM_CHECK) != 0)
        return 0;
    json_array_foreach (value, i, item) {
        if (key_check_item(k, NULL, item, err) < 0)
            return error_at_index(err, i);
    }
    json_object_foreach (value, name, item) {
        if ((shape == KEY_NAMED_TWICE ? key_check_inner_maps(k, name, item, err)
                                      : key_check_item(k, name, item, err)) < 0)
            return error_at(err, name);
    }
    return 0;
}

int
keys_check_one(const json_t *map, unsigned place, const char *name,
               struct error *err)
{
    const struct key *k = key_row(place, name);
    json_t *value = json_object_get(map, name);

    return value != NULL && key_check_value(k, value, err) < 0
               ? error_at(err, name)
               : 0;
}

/* ---- maps ---- */

static int
keys_refuse_name(const json_t *map, unsigned place, const char *name,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};
    bool alike = (place & KEYS_ALIKE) != 0;
    /* params_check_keys() explains a no-break space. */
    bool guessable = (alike || (place & KEYS_OF_HTTP) != 0) &&
                     strstr(name, "\u00a0") == NULL;
    const struct key *elsewhere =
        key_find(KEYS_ALIKE, name) ?: key_find(AT_PROTOCOL, name);
    struct suggestion close = {.word = name,
                               .guesses = alike ? "keys" : "request keys"};
    CLEANUP_FREE const char **names = NULL;
    size_t count = 0;

    if (elsewhere != NULL && alike) {
        key_describe_places(elsewhere->places, &text);
        return error_key(err, name, "'%s' belongs %s", name, buf_text(&text));
    }
    FOR_EACH_KEY (k, place)
        count++;
    names = xcalloc(count + 1, sizeof(*names));
    count = 0;
    FOR_EACH_KEY (k, place) {
        names[count++] = k->name;
        if (guessable)
            suggest_consider(&close, k->name);
    }
    if (close.text[0] != '\0')
        return error_key(err, name, "unknown key '%s'%s", name, close.text);
    /* These places have too many keys for a message. */
    if ((place & (AT_TOP | AT_ROLE)) != 0 && guessable)
        return error_key(
            err, name,
            "unknown key '%.64s'; docs/reference/KEYS.md lists the keys", name);
    return params_check_keys(map, names, err);
}

static int
keys_refuse_without_image(const char *name, struct error *err)
{
    struct suggestion advice = {.word = name, .guesses = "keys"};

    suggest_consider(&advice, "");
    return error_key(err, name, "'%s' needs an 'image'%s", name, advice.text);
}

int
keys_check(const json_t *map, unsigned place, struct error *err)
{
    const json_t *image = json_object_get(map, "image");
    const char *name;
    json_t *value;

    json_object_foreach ((json_t *)map, name, value) {
        if (key_find(place, name) == NULL)
            return keys_refuse_name(map, place, name, err);
    }
    FOR_EACH_KEY (k, place) {
        bool of_image = (k->flags & KEY_OF_IMAGE) != 0;
        bool given = json_object_get(map, k->name) != NULL;

        if (!given && (k->flags & KEY_REQUIRED) != 0)
            return error_key(err, k->name, "'%s' is missing", k->name);
        if (given && of_image && image == NULL)
            return keys_refuse_without_image(k->name, err);
        if ((k->flags & KEY_OWN_CHECK) == 0 &&
            !(of_image && json_is_null(image)) &&
            keys_check_one(map, place, k->name, err) < 0)
            return -1;
    }
    return 0;
}
