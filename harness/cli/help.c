/* SPDX-License-Identifier: Apache-2.0 */
/* Help has no text of its own: it quotes the lists, the tables of keys,
 * parameters and words, the schema of scenarios and the manual. */
#include "config.h"

#include <ctype.h>
#include <dirent.h>
#include <fnmatch.h>
#include <string.h>

#include "analyzer/checkers.h"
#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/paths.h"
#include "harness/cli/commands.h"
#include "harness/cli/help.h"
#include "nemesis/fault/parameter.h"
#include "systems/functions.h"
#include "workloads/by-hand.h"
#include "workloads/workload.h"

#define HELP_BYTES_MAX (1u << 20)

static const char *const help_folders[] = {"", "reference/", NULL};

static json_t *
help_load(const char *relative)
{
    CLEANUP_FREE char *path = paths_data(relative);

    return json_load_file(path, 0, NULL);
}

/* Returns the path of docs/NAME in the sources or the installation, or NULL. */
static char *
help_locate_file(const char *name)
{
    CLEANUP_FREE char *data = paths_data(".");
    CLEANUP_FREE char *source = xasprintf("%s/docs/%s", data, name);
    CLEANUP_FREE char *installed =
        xasprintf("%s/../doc/" PACKAGE_TARNAME "/docs/%s", data, name);

    return realpath(installed, NULL) ?: realpath(source, NULL);
}

/* A page's name is unique, so a link with the wrong folder still finds it. */
static char *
help_locate(const char *page)
{
    char *path = NULL;

    for (size_t i = 0; path == NULL && help_folders[i] != NULL; i++) {
        CLEANUP_FREE char *name = xasprintf("%s%s.md", help_folders[i], page);

        path = help_locate_file(name);
    }
    return path;
}

/* Returns the name of the page for a word, or NULL. The caller frees. */
static char *
help_find_page(const char *word)
{
    json_auto_t *guesses = help_load("base/guesses.json");
    CLEANUP_FREE char *name = xasprintf("%.*s", (int)strcspn(word, "."), word);
    CLEANUP_FREE char *inner = xasprintf("dev/%s", name);
    CLEANUP_FREE char *inner_path = help_locate(inner);
    CLEANUP_FREE char *path = NULL;
    bool is_page = strcmp(word + strlen(name), ".md") == 0;
    const char *words;
    json_t *page;

    /* A page for developers is found only by its file name. */
    if (inner_path != NULL && strcmp(name, "README") != 0 && is_page)
        return TAKE(inner);
    json_object_foreach (json_object_get(guesses, "pages"), words, page) {
        CLEANUP_FREE char *pattern = xasprintf("@(%s)", words);

        if (fnmatch(pattern, is_page ? name : word,
                    FNM_EXTMATCH | FNM_CASEFOLD) == 0)
            return xstrdup(json_string_value(page));
    }
    /* "system.nodes" is a path of keys. */
    if (!is_page && strchr(word, '.') != NULL)
        return NULL;
    for (char *c = name; *c != '\0'; c++)
        *c = (char)toupper((unsigned char)*c);
    path = help_locate(name);
    return path == NULL ? NULL : TAKE(name);
}

/* Names the page for a word. An outline has the page's headings. */
static void
help_put_page(const char *word, bool outline, struct buf *out)
{
    CLEANUP_FREE char *page = help_find_page(word);
    CLEANUP_FREE char *path = page == NULL ? NULL : help_locate(page);
    CLEANUP_FREE char *text =
        path == NULL || !outline
            ? NULL
            : file_read(path, HELP_BYTES_MAX, NULL, &(struct error){0});

    if (path != NULL)
        buf_printf(out, "manual: %s\n", path);
    else if (page != NULL)
        buf_printf(out, "manual: %s.md\n", page);
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
        if (strncmp(line, "## ", 3) == 0)
            buf_printf(out, "  %s\n", line + 3);
}

/* Returns false if the system cannot be loaded. */
static bool
help_put_names(const char *kind, const char *system, struct buf *out)
{
    json_auto_t *rows = command_list_rows(kind, system);
    json_t *row;
    size_t i;

    if (rows == NULL)
        return false;
    buf_printf(out, "%s:", kind);
    json_array_foreach (rows, i, row)
        buf_printf(out, "%s %s", i == 0 ? "" : ",", json_get_text(row, "name"));
    buf_puts(out, i == 0 ? " none\n" : "\n");
    return true;
}

/* Describes the directory of a user's system or of a run. */
static void
help_put_directory(const char *word, struct buf *out)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s%s", strchr(word, '/') == NULL ? "./" : "", word);
    CLEANUP_FREE char *file = xasprintf("%s/system.yaml", dir);
    CLEANUP_FREE char *phase = NULL;

    if (bundle_state(dir, &phase) != BUNDLE_FOREIGN) {
        buf_printf(out,
                   "\n%s: the bundle of a run, for 'ordeal check', 'history', "
                   "'report', 'shrink' and 'pin'\n",
                   dir);
        help_put_page("bundle", false, out);
    } else if (path_exists(file)) {
        buf_printf(out,
                   "\n%s: a system, for 'ordeal run', 'hunt', 'gate', 'up' and "
                   "'system test'\n",
                   dir);
        if (!help_put_names("workloads", dir, out) ||
            !help_put_names("knobs", dir, out))
            buf_puts(out,
                     "It cannot be loaded; 'ordeal system test' says why.\n");
        help_put_page("system.yaml", false, out);
    }
}

static void
help_put_functions(const struct workload_ops *w, struct buf *out)
{
    for (size_t i = 0; w != NULL; i++) {
        CLEANUP_FREE char *args = NULL;
        const char *function = by_hand_function(w->capability, i, &args), *arg;
        json_t *from;

        if (function == NULL)
            return;
        if (i == 0)
            buf_puts(out, "functions, with their arguments:\n");
        buf_printf(out, "  %s%s%s\n", function, args[0] == '\0' ? "" : ": ",
                   args);
        json_object_foreach (
            json_get_path(functions_of(w->capability), function, "from"), arg,
            from)
            buf_printf(out, "    %s is the '%s' in the result of %s\n", arg,
                       json_string_value(json_array_get(from, 1)),
                       json_string_value(json_array_get(from, 0)));
    }
}

/* Quotes each description of a page that declares requests for the workload,
 * below its heading. */
static void
help_put_examples(const char *page, const char *workload, struct buf *out)
{
    CLEANUP_FREE char *path = help_locate(page);
    CLEANUP_FREE char *mark = xasprintf("  requests:\n    %s:\n", workload);
    CLEANUP_FREE char *text =
        path == NULL
            ? NULL
            : file_read(path, HELP_BYTES_MAX, NULL, &(struct error){0});
    const char *heading = "";
    size_t len = out->len;

    for (char *rest = text, *line, *end;
         (line = strsep(&rest, "\n")) != NULL;) {
        if (line[0] == '#')
            heading = line + strspn(line, "# ");
        if (strcmp(line, "```yaml") != 0 || rest == NULL ||
            (end = strstr(rest, "```")) == NULL)
            continue;
        *end = '\0';
        if (strstr(rest, mark) != NULL)
            buf_printf(out, "\n# %s\n%s", heading, rest);
        rest = end + 1;
    }
    if (out->len > len)
        buf_printf(out, "\nexamples from: %s\n", path);
}

static void
help_put_parameters(const struct fault_ops *ops, struct buf *out)
{
    char keys[320];

    fault_parameters(ops, keys, sizeof(keys));
    buf_printf(out, "parameters (%s:KEY=VALUE): target, duration%s%s\n",
               ops->name, keys[0] == '\0' ? "" : ", ", keys);
    FOR_EACH_PARAMETER (p, ops) {
        buf_printf(out, "  %s: ", p->name);
        parameter_describe(p, out);
        buf_puts(out, "\n");
    }
}

static void
help_put_row(const json_t *kind, const json_t *row, struct buf *out)
{
    const char *name = json_get_text(row, "name");

    buf_printf(out, "\n%s: %s\none of the %s (%s)\n", name,
               json_get_text(row, "description"), json_get_text(kind, "name"),
               json_get_text(kind, "description"));
    if (json_get_is(kind, "name", "faults") && fault_find(name) != NULL)
        help_put_parameters(fault_find(name), out);
    if (json_get_is(kind, "name", "workloads")) {
        help_put_functions(workload_find(name), out);
        help_put_examples("ALLOCATION", name, out);
        help_put_examples("JOBS", name, out);
    }
    if (json_get_is(kind, "name", "systems")) {
        help_put_names("workloads", name, out);
        help_put_names("knobs", name, out);
    }
    help_put_page(json_get_text(kind, "name"), false, out);
}

static void
help_put_listed(const json_t *kind, struct suggestion *topic, struct buf *out)
{
    json_auto_t *rows = command_list_rows(json_get_text(kind, "name"), NULL);
    json_t *row;
    size_t i;

    if (json_get_is(kind, "name", topic->word)) {
        buf_printf(out, "\n%s\n'ordeal list %s' prints them.\n",
                   json_get_text(kind, "description"), topic->word);
        help_put_page(topic->word, false, out);
    }
    json_array_foreach (rows, i, row) {
        suggest_consider(topic, json_get_text(row, "name"));
        if (json_get_is(row, "name", topic->word))
            help_put_row(kind, row, out);
    }
}

static void
help_put_system_key(const char *word, unsigned places, struct buf *out)
{
    FOR_EACH_KEY (k, places) {
        if (strcmp(k->name, word) != 0)
            continue;
        buf_printf(out, "\n%s, in a system.yaml: %s\nwhere: ", k->name,
                   k->help);
        key_describe_places(k->places, out);
        buf_puts(out, "\nvalue: ");
        key_describe_type(k, out);
        if (k->fallback != NULL)
            buf_printf(out, " (default: %s)", k->fallback);
        buf_puts(out, "\n");
    }
    if (key_find(places, word) != NULL)
        help_put_page("system.yaml", false, out);
}

static void
help_put_scenario_key(const char *word, struct buf *out)
{
    json_auto_t *schema = help_load("docs/schemas/scenario.json");
    const char *text = json_get_string(
        json_get_path(schema, "properties", word), "description");

    if (text == NULL)
        return;
    buf_printf(out, "\n%s, in a scenario.yaml: %s\n", word, text);
    help_put_page("scenario.yaml", false, out);
}

/* The maps within a scenario are the parts of its schema that have a title. */
static void
help_put_inner_keys(const char *word, json_t *part, struct buf *out)
{
    const char *name;
    json_t *inner;
    size_t i;

    json_array_foreach (part, i, inner)
        help_put_inner_keys(word, inner, out);
    json_object_foreach (part, name, inner) {
        const char *place = json_get_string(inner, "title");
        const char *text = json_get_string(
            json_get_path(inner, "properties", word), "description");

        if (place != NULL && text != NULL) {
            bool of_workload = strcmp(name, "workload") == 0;

            buf_printf(out, "\n%s, %s: %s\n", word, place, text);
            if (of_workload && strcmp(word, "name") != 0)
                buf_printf(out,
                           "in a system.yaml: workloads: {WORKLOAD: {params: "
                           "{%s: VALUE}}}\n",
                           word);
            help_put_page(of_workload ? "parameters" : "SCENARIO-KEYS.md",
                          false, out);
        }
        help_put_inner_keys(word, inner, out);
    }
}

/* Faults whose parameter means the same share a line. */
static void
help_put_fault_parameter(const char *word, struct buf *out)
{
    json_auto_t *meanings = json_object();
    const char *meaning;
    json_t *faults;

    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++) {
        CLEANUP(buf_release) struct buf text = {.max = HELP_BYTES_MAX};
        const struct fault_parameter *p = parameter_find(*f, word);
        const char *others;

        if (p == NULL)
            continue;
        parameter_describe(p, &text);
        others = json_get_string(meanings, buf_text(&text));
        json_object_set_new(meanings, buf_text(&text),
                            others == NULL
                                ? json_string((*f)->name)
                                : json_sprintf("%s, %s", others, (*f)->name));
    }
    json_object_foreach (meanings, meaning, faults)
        buf_printf(out, "\n%s, a parameter of %s: %s\n", word,
                   json_string_value(faults), meaning);
    if (json_object_size(meanings) > 0)
        help_put_page("faults", false, out);
}

/* Explains a word of verdicts, or the name of a checker or a model. */
static void
help_put_word(const char *word, struct buf *out)
{
    json_auto_t *words = help_load("base/words.json");
    CLEANUP_FREE char *spaced = xstrdup(word);
    const char *name;
    json_t *row;

    for (char *c = spaced; *c != '\0'; c++)
        *c = *c == '-' || *c == '_' ? ' ' : *c;
    json_object_foreach (words, name, row) {
        CLEANUP_FREE char *forms = xasprintf(
            "?(no )@(%s?(s)|%s)", name, json_get_string(row, "also") ?: name);

        if (fnmatch(forms, spaced, FNM_EXTMATCH | FNM_CASEFOLD) != 0)
            continue;
        buf_printf(out, "\n%s: %s\n", name, json_get_text(row, "means"));
        help_put_page(json_get_text(row, "page"), false, out);
    }
    if (checker_expects(word) != NULL) {
        buf_printf(out, "\n%s, a checker: %s\n", word, checker_expects(word));
        help_put_page("checker", false, out);
    }
}

/* These have too many short names for a guess at a command or an option. */
static void
help_put_details(const char *word, struct buf *out)
{
    json_auto_t *schema = help_load("docs/schemas/scenario.json");

    help_put_inner_keys(word, schema, out);
    help_put_fault_parameter(word, out);
}

/* 'places' are those of a system.yaml whose keys count. */
static char *
help_describe(struct suggestion *topic, unsigned places)
{
    CLEANUP(buf_release) struct buf out = {.max = HELP_BYTES_MAX};
    CLEANUP_FREE char *page = help_find_page(basename(topic->word));
    json_auto_t *kinds = command_list_rows(NULL, NULL);
    const char *dot = strrchr(topic->word, '.');
    json_t *kind;
    size_t i;

    help_put_directory(topic->word, &out);
    json_array_foreach (kinds, i, kind)
        help_put_listed(kind, topic, &out);
    if (places != AT_TOP)
        help_put_word(topic->word, &out);
    if (out.len == 0 && page != NULL) {
        buf_puts(&out, "\n");
        help_put_page(basename(topic->word), true, &out);
    }
    help_put_system_key(topic->word, places, &out);
    help_put_scenario_key(topic->word, &out);
    if (places != AT_TOP)
        help_put_details(topic->word, &out);
    /* A path such as "system.nodes" stands for its last key. */
    if (out.len == 0 && dot != NULL && dot[1] != '\0' &&
        strchr(topic->word, '/') == NULL)
        return help_describe(&(struct suggestion){.word = dot + 1}, places);
    /* Each meaning begins with an empty line. */
    return out.len == 0 ? NULL : xstrdup(buf_text(&out) + 1);
}

char *
help_explain(struct suggestion *topic)
{
    return help_describe(topic, ~0u);
}

/* Nested keys such as "add" would match too many guesses. */
void
help_suggest(struct suggestion *s, const char *word)
{
    CLEANUP_FREE char *help =
        help_describe(&(struct suggestion){.word = word}, AT_TOP);

    if (help != NULL)
        snprintf(s->text, sizeof(s->text), "; see 'ordeal help %.80s'", word);
}

static unsigned
help_count_mentions(const char *dir, const char *page, const char *word)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, page);
    CLEANUP_FREE char *text =
        file_read(path, HELP_BYTES_MAX, NULL, &(struct error){0});
    unsigned count = 0;

    for (const char *at = text;
         at != NULL && (at = strcasestr(at, word)) != NULL; at++)
        count += at == text || !isalnum((unsigned char)at[-1]);
    return count;
}

static int
help_is_page(const struct dirent *entry)
{
    return fnmatch("*.md", entry->d_name, 0) == 0;
}

void
help_suggest_page(struct suggestion *s, const char *word)
{
    unsigned most = 0;

    for (size_t f = 0; word[0] != '\0' && help_folders[f] != NULL; f++) {
        CLEANUP_FREE char *dir = help_locate_file(help_folders[f]);
        struct dirent **pages = NULL;
        int count =
            dir == NULL ? 0 : scandir(dir, &pages, help_is_page, alphasort);

        for (int i = 0; i < count; i++) {
            const char *page = pages[i]->d_name;
            unsigned mentions = help_count_mentions(dir, page, word);

            if (mentions > most) {
                most = mentions;
                snprintf(s->text, sizeof(s->text),
                         "; docs/%.10s%.30s mentions it", help_folders[f],
                         page);
            }
            free(pages[i]);
        }
        free(pages);
    }
}
