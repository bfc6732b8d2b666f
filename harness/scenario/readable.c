/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "harness/scenario/readable.h"

#define READABLE_LINE_MAX 140
#define READABLE_NAME_MAX 56
#define READABLE_KINDS_MAX 3

/* Finds the entries of a schedule, and the links of their triggers. */
static void
readable_collect(json_t *value, json_t *entries, json_t *links)
{
    const char *key;
    json_t *item;
    size_t i;

    if (json_get_string(value, "fault") != NULL)
        json_array_append(entries, value);
    json_array_foreach (value, i, item)
        readable_collect(item, entries, links);
    json_object_foreach (value, key, item)
        readable_collect(item,
                         strcmp(key, "on") == 0 || strcmp(key, "until") == 0
                             ? links
                             : entries,
                         links);
}

/* Appends the text as lowercase words between hyphens. */
static void
readable_put_words(struct buf *out, const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c))
            continue;
        if (out->len > 0 && (c == text || !isalnum((unsigned char)c[-1])))
            buf_puts(out, "-");
        buf_printf(out, "%c", tolower((unsigned char)*c));
    }
}

/* 'names' has each label that is taken as a key. */
static json_t *
readable_label(const json_t *entry, json_t *names)
{
    CLEANUP(buf_release) struct buf name = {.max = READABLE_NAME_MAX};
    json_t *label;

    readable_put_words(&name, json_get_text(entry, "fault"));
    readable_put_words(&name, json_get_string_or(entry, "target", "one"));
    label = json_string(buf_text(&name));
    for (int n = 2; json_object_get(names, json_string_value(label)); n++) {
        json_decref(label);
        label = json_sprintf("%s-%d", buf_text(&name), n);
    }
    json_object_set(names, json_string_value(label), json_true());
    return label;
}

static void
readable_relabel(json_t *entries, json_t *links)
{
    json_auto_t *names = json_object(), *renamed = json_object();
    json_t *item;
    size_t i;

    json_array_foreach (links, i, item)
        json_object_set(names, json_get_text(item, "fault"), json_true());
    json_array_foreach (entries, i, item) {
        if (json_object_get(names, json_get_text(item, "label")) == NULL)
            json_object_del(item, "label");
    }
    json_array_foreach (entries, i, item) {
        const char *old = json_get_text(item, "label");

        if (strpbrk(old, "0123456789") != NULL &&
            json_object_get(renamed, old) == NULL)
            json_object_set_new(renamed, old, readable_label(item, names));
        json_object_set(item, "label", json_object_get(renamed, old));
    }
    json_array_foreach (links, i, item)
        json_object_set(item, "fault",
                        json_object_get(renamed, json_get_text(item, "fault")));
}

/* "stale-read-after-pause-and-kill" */
static json_t *
readable_id(const char *anomaly, const json_t *entries)
{
    CLEANUP(buf_release) struct buf id = {.max = READABLE_NAME_MAX};
    json_auto_t *kinds = json_object();
    const char *kind, *word = "after";
    json_t *item;
    size_t i;

    readable_put_words(&id, anomaly);
    json_array_foreach (entries, i, item)
        json_object_set(kinds, json_get_text(item, "fault"), item);
    json_object_del(kinds, "load");
    json_object_del(kinds, "end-window");
    json_object_foreach (kinds, kind, item) {
        if (json_object_size(kinds) > READABLE_KINDS_MAX ||
            id.len + strlen(kind) + sizeof("-after-") > READABLE_NAME_MAX)
            break;
        readable_put_words(&id, word);
        readable_put_words(&id, kind);
        word = "and";
    }
    return id.len == 0 ? NULL : json_string(buf_text(&id));
}

static bool
readable_fits_line(const json_t *value)
{
    CLEANUP_FREE char *dump = json_dumps(value, JSON_COMPACT);

    for (size_t i = 0; i < json_array_size(value); i++)
        if (json_get_string(json_array_get(value, i), "ask") != NULL)
            return false;
    return json_get_string(value, "fault") != NULL ||
           json_get_string(value, "ask") != NULL ||
           (strlen(dump) <= READABLE_LINE_MAX &&
            strstr(dump, "\"fault\":") == NULL &&
            json_object_get(value, "id") == NULL);
}

bool
readable_scenario(const json_t *scenario, const char *anomaly,
                  const char *story, struct buf *out)
{
    json_auto_t *copy = json_deep_copy(scenario);
    json_auto_t *entries = json_array(), *links = json_array();

    readable_collect(json_object_get(copy, "nemesis"), entries, links);
    readable_relabel(entries, links);
    if (anomaly != NULL)
        json_object_set_new(copy, "id", readable_id(anomaly, entries));
    while (*story != '\0') {
        size_t len = strcspn(story, "\n");
        size_t from = out->len;

        buf_puts(out, len == 0 ? "#" : "# ");
        text_plain(out, story, len);
        /* YAML has further line breaks and forbidden characters in Unicode. */
        for (; from < out->len; from++)
            if ((unsigned char)out->data[from] > '~')
                out->data[from] = '?';
        buf_puts(out, "\n");
        story += len + (story[len] == '\n');
    }
    return yaml_write(copy, readable_fits_line, out);
}
