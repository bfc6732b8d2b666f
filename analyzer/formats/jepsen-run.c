/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A log prints the test map with objects that are not EDN, so its top-level
 * keys are found by their indentation:
 *
 *   ... jepsen.core: Command line:
 *   lein run test -w txn-rw-register --consistency-models read-committed
 *   ... jepsen.core: Running test:
 *   {:args []
 *    :workload :txn-rw-register
 *    :consistency-models (:read-committed)}
 *
 * The map comes first, because it also has the defaults.
 */
#include "config.h"

#include <stddef.h>
#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/jepsen-run.h"
#include "base/cleanup.h"

#define SETTING(name, flag, field)                                             \
    {                                                                          \
        name, flag, offsetof(struct run_settings, field),                      \
            sizeof(((struct run_settings *)NULL)->field)                       \
    }

/* The first row that a run has decides its field. */
static const struct setting {
    const char *name; /* the key of the map, and the long option */
    const char *flag; /* the short option, or NULL */
    size_t offset, size;
} settings[] = {
    SETTING("workload", " -w ", workload),
    SETTING("consistency-models", NULL, levels),
    SETTING("expected-consistency-model", NULL, levels),
    SETTING("isolation", NULL, levels),
    SETTING("total-amount", NULL, total),
};

/* Appends the words of the text to a field, between spaces. */
static void
setting_add(char *field, size_t size, const char *text, size_t len)
{
    for (size_t at = 0; at < len; at++) {
        size_t n = strspn(
            text + at,
            "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
        size_t used = strlen(field);

        n = n < len - at ? n : len - at;
        if (n > 0 && used + n + 1 < size &&
            (n != 3 || memcmp(text + at, "nil", 3) != 0))
            snprintf(field + used, size - used, "%s%.*s", used > 0 ? " " : "",
                     (int)n, text + at);
        at += n;
    }
}

static void
setting_add_tree(char *field, size_t size, const struct tree *t)
{
    if (tree_is_text(t))
        setting_add(field, size, t->text, t->count);
    else if (t->kind == TREE_INT)
        snprintf(field, size, "%lld", (long long)t->integer);
    for (uint32_t i = 0; t->kind == TREE_LIST && i < t->count; i++)
        setting_add_tree(field, size, &t->items[i]);
}

void
run_settings_from_test(struct run_settings *s, const struct tree *test)
{
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        const struct tree *value = tree_get(test, settings[i].name);
        char *field = (char *)s + settings[i].offset;

        if (value != NULL && *field == '\0')
            setting_add_tree(field, settings[i].size, value);
    }
}

static void
setting_from_map(char *field, const struct setting *s, const char *map)
{
    size_t len = strlen(s->name);

    for (const char *at = map; (at = strstr(at, s->name)) != NULL; at += len) {
        const char *value = at + len, *end = value;

        if (at - map < 3 ||
            (memcmp(at - 3, "\n :", 3) != 0 &&
             memcmp(at - 3, "\n{:", 3) != 0) ||
            (*value != ' ' && *value != '\r' && *value != '\n'))
            continue;
        /* The value ends at the next key, or with the map. */
        while (*(end += strcspn(end, "\n")) != '\0' && end[1] == ' ' &&
               (end[2] != ':' || end <= value + 1))
            end++;
        setting_add(field, s->size, value, (size_t)(end - value));
        return;
    }
}

static void
setting_from_command(char *field, const struct setting *s, const char *command)
{
    CLEANUP_FREE char *spaced = xasprintf(" --%s ", s->name);
    CLEANUP_FREE char *joined = xasprintf(" --%s=", s->name);
    const char *const forms[] = {spaced, joined, s->flag};

    for (size_t i = 0; i < ARRAY_LEN(forms) && *field == '\0'; i++) {
        const char *at = forms[i] == NULL ? NULL : strstr(command, forms[i]);

        if (at == NULL)
            continue;
        at += strlen(forms[i]);
        at += strspn(at, " ");
        setting_add(field, s->size, at, strcspn(at, " "));
    }
}

void
run_settings_from_log(struct run_settings *s, const char *text)
{
    const char *map = strstr(text, "Running test:");
    const char *line = strstr(text, "Command line:");
    CLEANUP_FREE char *command = NULL;

    if (line != NULL) {
        line += strlen("Command line:");
        line += strspn(line, " \r\n");
        command = xasprintf(" %.*s", (int)strcspn(line, "\r\n"), line);
    }
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        char *field = (char *)s + settings[i].offset;

        if (*field == '\0' && map != NULL)
            setting_from_map(field, &settings[i], map);
        if (*field == '\0' && command != NULL)
            setting_from_command(field, &settings[i], command);
    }
}

json_t *
run_settings_json(const struct run_settings *s)
{
    json_t *json = NULL;

    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        const char *field = (const char *)s + settings[i].offset;

        if (*field == '\0' ||
            (i > 0 && settings[i].offset == settings[i - 1].offset))
            continue;
        if (json == NULL)
            json = json_object();
        json_object_set_new(json, settings[i].name, json_string(field));
    }
    return json;
}

void
run_settings_from_json(struct run_settings *s, const json_t *json)
{
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        const char *text =
            json_string_value(json_object_get(json, settings[i].name));
        char *field = (char *)s + settings[i].offset;

        if (text != NULL && *field == '\0')
            setting_add(field, settings[i].size, text, strlen(text));
    }
}

void
run_settings_merge(struct run_settings *s, const struct run_settings *from)
{
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        char *field = (char *)s + settings[i].offset;

        if (*field == '\0')
            memcpy(field, (const char *)from + settings[i].offset,
                   settings[i].size);
    }
}

/* Formats know the settings before their first record. */
static int
settings_stop(void *arg, const struct record *r, struct error *err)
{
    return error_set(err, ERROR_CONFIG, "enough");
}

void
run_settings_from_file(struct run_settings *s, const char *path,
                       struct read_limit *limit)
{
    struct record_file file = {.reading.limit = limit};
    struct error ignored;
    CLEANUP(input_close_p) struct input *in = input_open(path, &ignored);
    const struct format_ops *format =
        in == NULL ? NULL : format_guess(in, &ignored);

    if (format != &format_porcupine_etcd && format != &format_jepsen_file &&
        format != &format_ordeal_jsonl && format != &format_ordeal)
        return;
    format_read(path, format->name, &format, &file, settings_stop, NULL,
                &ignored);
    run_settings_merge(s, &file.run);
}
