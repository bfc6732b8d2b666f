/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <string.h>

#include "base/buf.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "nemesis/fault/fault.h"
#include "nemesis/plan/fault-names.h"

static struct fault_names fault_names_known;

static void
fault_names_add(const char *name, const char *fault)
{
    strings_add(&DICT_PUT(fault_names_known, name)->faults, fault);
}

static void
fault_names_add_kind(const struct presets *p, const char *name,
                     const struct kind *kind)
{
    json_auto_t *variants = presets_all_variants(p, kind);
    struct fault_name *own = DICT_PUT(fault_names_known, name);
    json_t *entry;
    size_t i;

    LIST_ADD(own->kinds, kind);
    json_array_foreach (variants, i, entry)
        strings_add(&own->faults, json_get_text(entry, "fault"));
}

static void
fault_names_index(void)
{
    const struct presets *p = presets_get(&(struct error){0});

    if (p == NULL)
        return;
    fault_names_add("actions", "action");
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++)
        fault_names_add((*f)->name, (*f)->name);
    FOR_EACH (class, p->classes)
        FOR_EACH (turn, class->turns)
            fault_names_add(class->name, json_get_text(turn->entry, "fault"));
    FOR_EACH (kind, p->kinds) {
        fault_names_add_kind(p, kind->name, kind);
        if (!string_is(kind->class, kind->name))
            fault_names_add_kind(p, kind->class, kind);
    }
}

const struct fault_names *
fault_names_all(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, fault_names_index);
    return &fault_names_known;
}

const struct fault_name *
fault_names_resolve(const char *word)
{
    return DICT_GET(*fault_names_all(), word);
}

bool
fault_names_include(const char *word, const char *fault)
{
    const struct fault_name *name = fault_names_resolve(word);

    return name != NULL && strings_have(&name->faults, fault);
}

const char *
fault_names_class(const char *fault)
{
    const char *class = fault_class(fault);

    return strcmp(class, "other") == 0 ? fault : class;
}

static const char *
fault_names_synonym(const struct preset_synonyms *all, const char *word,
                    enum fault_names_command command)
{
    const struct texts *own =
        command == FAULT_NAMES_RUN ? &all->run : &all->suite;
    const struct named_text *found = DICT_GET(*own, word);

    if (found == NULL)
        found = DICT_GET(all->common, word);
    return found != NULL ? found->text : word;
}

char *
fault_names_translate(const char *list, enum fault_names_command command)
{
    const struct presets *p = presets_get(&(struct error){0});
    CLEANUP(buf_release) struct buf ours = {.max = SIZE_MAX / 2};
    CLEANUP_FREE char *copy = xstrdup(list);

    for (char *rest = copy, *word; (word = strsep(&rest, ", ")) != NULL;)
        buf_printf(&ours, "%s%s",
                   p == NULL ? word
                             : fault_names_synonym(&p->synonyms, word, command),
                   rest == NULL ? "" : ",");
    return xstrdup(buf_text(&ours));
}

struct suggestion
fault_names_suggest(const char *word)
{
    const struct fault_names *all = fault_names_all();
    struct suggestion s = {.word = word, .guesses = "faults", .parts = true};

    if (fault_names_resolve(word) == NULL)
        FOR_EACH (name, *all)
            suggest_consider(&s, name->name);
    return s;
}
