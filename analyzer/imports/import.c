/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Pairs invocations with their completions, and gives both the operation id.
 * One record is one event, so the ranks of a model's calls are event numbers.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/imports/import.h"
#include "base/array.h"
#include "base/cleanup.h"

/* The cell of a key has its attempts up to two, and above them how often it has
 * been retired. */
#define KEY_ATTEMPTS 3u

const struct import_model *const import_models[] = {
    &import_reservations, &import_fencing, &import_fencing_storage,
    &import_none, NULL};

const struct import_model *
import_model_find(const char *name)
{
    for (size_t i = 0; name != NULL && import_models[i] != NULL; i++)
        if (strcmp(import_models[i]->name, name) == 0)
            return import_models[i];
    return NULL;
}

static const struct import_function *
import_function_find(const struct import_model *m, const char *word)
{
    for (const struct import_function *f = m->functions; f->name != NULL; f++)
        if (names_have(f->words, word))
            return f;
    return NULL;
}

/* ---- guessing ---- */

struct candidate {
    const struct import_model *model;
    uint32_t missing; /* a bit for each needed function */
};

static int
candidate_add(void *arg, const struct record *r, struct error *err)
{
    struct candidate *c = arg;
    const struct import_function *f =
        import_function_find(c->model, r->function);

    if (f != NULL)
        c->missing &= ~(1u << (f - c->model->functions));
    return f == NULL && r->type == RECORD_INVOKE
               ? error_set(err, ERROR_CONFIG, "another model")
               : 0;
}

const struct import_model *
import_model_guess(const char *path, const char *from,
                   struct record_reading reading)
{
    for (size_t i = 0; import_models[i] != NULL; i++) {
        struct candidate c = {.model = import_models[i]};
        const struct import_function *all = c.model->functions;
        struct record_file file = {.reading = reading};
        const struct format_ops *format;
        struct error ignored;

        for (unsigned f = 0; all != NULL && all[f].name != NULL; f++)
            c.missing |= (uint32_t)all[f].needed << f;
        if (all != NULL &&
            format_read(path, from, &format, &file, candidate_add, &c,
                        &ignored) == 0 &&
            c.missing == 0)
            return c.model;
    }
    return NULL;
}

/* ---- for translators ---- */

static const struct tree *
import_field_of(const struct import *im, const struct tree *map,
                const char *names)
{
    if (map == NULL || map->kind != TREE_MAP)
        return NULL;
    for (; *names != '\0'; names += *names == ' ') {
        for (const struct tree *key = map->items;
             key < map->items + 2 * map->count; key += 2)
            if (tree_is_text(key) && names_alike(names, key->text) &&
                !names_listed(im->ignore, key->text))
                return key + 1;
        names += strcspn(names, " ");
    }
    return NULL;
}

/* The reader unfolds a value that has a key, and leaves out its other fields.
 */
const struct tree *
import_field(const struct import *im, const struct record *r, const char *names)
{
    const struct tree *written =
        r->map == NULL ? NULL : tree_get(r->map, "value");
    const struct tree *found = import_field_of(im, r->value, names);

    if (found == NULL && written != r->value)
        found = import_field_of(im, written, names);
    return found ?: import_field_of(im, r->map, names);
}

uint32_t
import_label(struct import *im, const struct tree *t)
{
    return t == NULL ? VALUE_NIL : values_number(im->table->labels, t);
}

uint32_t *
import_fact(struct import *im, unsigned kind, uint32_t a, uint32_t b)
{
    static_assert(MAP_NONE == VALUE_NIL, "no fact is no label");
    return map_put(&im->facts, (struct id128){kind, (uint64_t)a << 32 | b});
}

uint32_t
import_recall(const struct import *im, unsigned kind, uint32_t a, uint32_t b)
{
    return map_get(&im->facts, (struct id128){kind, (uint64_t)a << 32 | b});
}

const struct tree *
import_status(const struct record *r)
{
    static const char *const names[] = {"error", "code", "status", "result"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const struct tree *said = tree_get(r->value, names[i]);

        if (said != NULL &&
            (said->kind == TREE_INT || (tree_is_text(said) && said->count > 0)))
            return said;
    }
    return r->value;
}

bool
import_is_refusal(const struct record *r)
{
    const struct tree *v = import_status(r);

    if (v != r->value && v->kind == TREE_INT)
        return v->integer >= 400 && v->integer < 500;
    return tree_is_text(v)
               ? names_have(IMPORT_REFUSALS, v->text)
               : tree_denies(v) && tree_is_nil(tree_get(v, "error"));
}

bool
import_retire_key(struct import *im, const struct import_attempt *a)
{
    uint32_t *cell;

    if (id128_is_zero(a->operation))
        return true;
    cell = map_put(&im->keys, map_key(a->operation.lo));
    if ((*cell & KEY_ATTEMPTS) > 1)
        return false;
    *cell = (*cell | KEY_ATTEMPTS) + 1;
    return true;
}

/* ---- reading ---- */

static struct id128
import_operation(struct import *im, const struct record *r)
{
    char text[ID128_TEXT_SIZE];
    const char *id = r->unremembered ? NULL : record_id(r, text);
    uint32_t label, *cell;

    if (id == NULL)
        return (struct id128){0};
    im->keyed = true;
    label = values_text(im->table->labels, id, strlen(id));
    cell = map_put(&im->keys, map_key(label));
    *cell = *cell == MAP_NONE ? 1 : *cell + ((*cell & KEY_ATTEMPTS) < 2);
    return (struct id128){*cell | KEY_ATTEMPTS, label};
}

/* Lists the fields in the value that the model does not read. */
static void
import_list_unknown(struct import *im, struct record *r)
{
    const struct tree *v = r->value;

    for (uint32_t i = 0; v->kind == TREE_MAP && i < v->count; i++) {
        const struct tree *key = &v->items[2 * i];

        if (!tree_is_text(key) || tree_is(key + 1, "ok") ||
            names_have("value val id client", key->text) ||
            names_listed(im->file.reading.ignore, key->text))
            continue;
        unjudged_field(&im->file.unjudged, key, im->file.reading.split, r);
        if (r->type == RECORD_INVOKE)
            names_add(im->qualifiers, key->text);
    }
}

static int
import_translate(struct import *im, uint32_t process, struct record r,
                 struct error *err)
{
    static const enum event_kind kinds[] = {EVENT_INVOKE, EVENT_OK, EVENT_FAIL,
                                            EVENT_UNKNOWN};
    struct import_attempt *a = &im->attempts[process];
    const struct import_model *m = im->model;
    struct table *t = im->table;

    if (r.type == RECORD_INVOKE)
        *a = (struct import_attempt){.line = r.line,
                                     .operation = import_operation(im, &r)};
    if (r.type == RECORD_INVOKE && m->functions != NULL &&
        (a->function = import_function_find(m, r.function)) == NULL)
        return error_set(err, ERROR_CONFIG,
                         "model '%s' has no function '%.40s'", m->name,
                         r.function);
    if (m->fields != NULL && !import_is_refusal(&r)) {
        import_list_unknown(im, &r);
        if (r.type == RECORD_OK && tree_denies(r.value)) /* as "timeout" does */
            r.type = RECORD_INFO;
    }
    a->open = r.type == RECORD_INVOKE;
    a->unsure |= r.unsure;
    if (im->lenient && a->unsure && r.type == RECORD_OK)
        r.type = RECORD_INFO;
    struct event e = {.index = t->event_count,
                      .time_ns = MAX(r.time_ns, t->last_ns),
                      .process = process,
                      .kind = kinds[r.type],
                      .operation = a->operation,
                      .function =
                          a->function == NULL ? r.function : a->function->name};

    arena_reset(&im->arena);
    if (m->translate(im, a, &r, &e, err) < 0)
        return -1;
    ARRAY_GROW(t->lines, t->event_count, im->line_cap, 1024);
    t->lines[t->event_count] = calls_line(r.line);
    im->changed |= e.kind == EVENT_OK && r.type == RECORD_OK &&
                   !names_have(NAMES_READ, e.function) &&
                   !import_is_refusal(&r);
    table_add(t, &e);
    return t->cut == NULL ? 0 : error_set(err, ERROR_CONFIG, "%s", t->cut);
}

/* Some models take responses without invocations, or dequeues within a drain.
 */
static int
import_pair(struct import *im, uint32_t process, const struct record *r,
            struct error *err)
{
    const struct import_attempt *a = &im->attempts[process];
    struct record missing = *r;

    if (a->open != (r->type == RECORD_INVOKE))
        return 0;
    missing.type = a->open ? RECORD_INFO : RECORD_INVOKE;
    missing.value = &(struct tree){0};
    im->padded = true;
    if (im->validated)
        return import_translate(im, process, missing, err);
    if (a->open)
        return error_set(err, ERROR_CONFIG,
                         "process %lld invokes '%.40s' before its call of line "
                         "%llu has completed",
                         (long long)r->process, r->function,
                         (unsigned long long)a->line);
    return error_set(err, ERROR_CONFIG,
                     "process %lld completes '%.40s' without having invoked it",
                     (long long)r->process, r->function);
}

static int
import_add(void *arg, const struct record *r, struct error *err)
{
    struct import *im = arg;
    uint32_t known = im->processes.count;
    uint32_t process =
        map_intern(&im->processes, map_key((uint64_t)r->process));

    if (process == known) {
        ARRAY_GROW(im->attempts, process, im->attempt_cap, 64);
        im->attempts[process] = (struct import_attempt){0};
    }
    if (import_pair(im, process, r, err) < 0 ||
        import_translate(im, process, *r, err) < 0)
        return error_wrap(err, "%llu", (unsigned long long)r->line);
    return 0;
}

const char **
import_list_known(const struct import_model *m, const char *const *ignore)
{
    const char *fields = m->fields ?: "", **all;
    size_t count = 0;

    while (ignore != NULL && ignore[count] != NULL)
        count++;
    all = xcalloc(count + strlen(fields) + 1, sizeof(*all));
    for (size_t i = 0; i < count; i++)
        all[i] = ignore[i];
    for (; *fields != '\0'; fields += *fields == ' ') {
        all[count++] = fields;
        fields += strcspn(fields, " ");
    }
    return all;
}

int
import_read(struct import *im, const char *path, const char *from,
            struct error *err)
{
    json_auto_t *meta = json_loads(im->model->meta, 0, NULL);
    const char *key = im->file.reading.idempotency_key;
    CLEANUP_FREE const char **known = NULL;
    int status;

    json_object_set_new(meta, PROMISES_IMPORTED, json_true());
    im->table = table_new(meta);
    im->table->labels = values_new();
    arena_init(&im->arena);
    im->ignore = im->file.reading.ignore;
    im->file.reading.ignore = known = import_list_known(im->model, im->ignore);
    status =
        format_read(path, from, &im->format, &im->file, import_add, im, err);
    im->file.reading.ignore = im->ignore;
    if (status < 0)
        return -1;
    if (key != NULL && !im->keyed)
        return error_set(err, ERROR_CONFIG,
                         "%s: --idempotency-key: no invocation of a mutation "
                         "has the field '%s'",
                         path, key);
    table_finish(im->table, true, 0, NULL);
    if (im->model->finish != NULL && im->model->finish(im, err) < 0)
        return error_wrap(err, "%s", path);
    return 0;
}

void
import_release(struct import *im)
{
    if (im->table != NULL)
        arena_release(&im->arena);
    table_free(im->table);
    calls_free(im->calls);
    map_release(&im->facts);
    map_release(&im->processes);
    map_release(&im->keys);
    free(im->attempts);
}
