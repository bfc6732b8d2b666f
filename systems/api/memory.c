/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers what responses gave, and fills it into links (api.h). Only the
 * response to a mutation teaches ids: a listing has the objects of other
 * workloads too. A link has these keys:
 *
 *   at, value             its place in the request, and what was drawn there
 *   field, noun, suffix   what it wants; "revision" and "any" widen that
 *   back                  how many newer values it skips
 *   from, place           the call that gave its value, and where
 */
#include "config.h"

#include <pthread.h>

#include "base/array.h"
#include "systems/api/call.h"
#include "systems/api/grammar.h"

constexpr size_t MEMORY_FACTS_MAX = 2000; /* of one prefix */
constexpr size_t MEMORY_VISITS_MAX = 400; /* of one response */
constexpr size_t MEMORY_VALUE_BYTES_MAX = 256;
constexpr size_t MEMORY_CHOICES_MAX = 16;

/* Around the object that a response is about. */
#define MEMORY_WRAPPERS "data result response item object metadata meta body"

struct fact {
    int64_t n;
    json_t *place, *value;
    const char *field;
    struct field_name name;
    json_t *links; /* of its call: they name what the object belongs to */
    bool is_gone;
    bool is_mentioned; /* it is of another object than the call's */
};

struct facts {
    struct fact *at;
    size_t count, cap;
};

struct api_memory {
    pthread_mutex_t lock;
    struct mempool pool;
    json_t *indexes; /* by prefix */
    struct facts *all;
    size_t count, cap;
};

struct api_memory *
api_memory_new(void)
{
    struct api_memory *m = xcalloc(1, sizeof(*m));

    pthread_mutex_init(&m->lock, NULL);
    m->indexes = mempool_json(&m->pool, json_object());
    return m;
}

void
api_memory_free(struct api_memory *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->count; i++)
        free(m->all[i].at);
    free(m->all);
    mempool_release(&m->pool);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static struct facts *
memory_facts(struct api_memory *m, const json_t *call)
{
    const char *prefix = json_get_text(call, "prefix");

    if (json_object_get(m->indexes, prefix) == NULL) {
        ARRAY_GROW(m->all, m->count, m->cap, 16);
        m->all[m->count] = (struct facts){0};
        json_object_set_new(m->indexes, prefix,
                            json_integer((json_int_t)m->count++));
    }
    return &m->all[json_get_int(m->indexes, prefix)];
}

/* ---- learning ---- */

struct learning {
    struct api_memory *memory;
    struct mempool scratch;
    struct facts *facts;
    const json_t *call;
    json_t *place, *links;
    size_t visits;
};

static void
memory_add(struct learning *l, const char *key, const char *noun, json_t *value)
{
    struct field_name name = names_read_field(&l->scratch, key);
    struct mempool *p = &l->memory->pool;
    bool names_object =
        name.role == FIELD_ID || name.role == FIELD_NAME ||
        text_is_among(key, "number code token") ||
        json_array_has(json_object_get(l->call, "learns"), key) ||
        strcmp(name.noun, noun) == 0;

    if ((name.role != FIELD_REVISION &&
         !(names_object && json_get_bool(l->call, "mutation"))) ||
        l->facts->count == MEMORY_FACTS_MAX ||
        !(json_is_integer(value) ||
          (json_string_length(value) > 0 &&
           json_string_length(value) <= MEMORY_VALUE_BYTES_MAX &&
           text_is_printable(text_of(p, value)))))
        return;
    /* In {"order": 7} and {"number": 7}, it is the order's id. */
    if (name.suffix[0] == '\0')
        name = (struct field_name){FIELD_OTHER, noun, ""};
    name.noun = mempool_printf(p, "%s", name.noun[0] ? name.noun : noun);
    name.suffix = mempool_printf(p, "%s", name.suffix);
    ARRAY_GROW(l->facts->at, l->facts->count, l->facts->cap, 16);
    l->facts->at[l->facts->count++] = (struct fact){
        .n = json_get_int(l->call, "n"),
        .place = mempool_json(p, json_deep_copy(l->place)),
        .value = mempool_json(p, json_deep_copy(value)),
        .field = text_letters(p, key),
        .name = name,
        .links = l->links,
        .is_mentioned = name.role != FIELD_REVISION &&
                        !json_get_is(l->call, "noun", name.noun) &&
                        json_array_size(l->place) > 2};
}

/* 'noun' is what the object that has 'key' stands for. */
static void
memory_visit(struct learning *l, const char *key, const char *noun,
             json_t *value)
{
    const char *inner;
    json_t *item;
    size_t i;

    if (l->visits++ >= MEMORY_VISITS_MAX || strlen(key) > API_NAME_BYTES_MAX)
        return;
    memory_add(l, key, noun, value);
    json_array_foreach (value, i, item) {
        json_array_append_new(l->place, json_integer((json_int_t)i));
        memory_visit(l, key, noun, item);
        json_array_remove(l->place, json_array_size(l->place) - 1);
    }
    if (json_is_object(value) && json_array_size(l->place) > 1 &&
        !text_is_among(text_letters(&l->scratch, key), MEMORY_WRAPPERS))
        noun = names_last_noun(&l->scratch, names_split(&l->scratch, key), "");
    /* Its own fields come first, since what it contains may be large. */
    for (int nested = 0; nested < 2; nested++) {
        json_object_foreach (value, inner, item) {
            if ((json_is_object(item) || json_is_array(item)) != nested)
                continue;
            json_array_append_new(l->place, json_string(inner));
            memory_visit(l, inner, noun, item);
            json_array_remove(l->place, json_array_size(l->place) - 1);
        }
    }
}

static void
memory_visit_response(struct learning *l, const json_t *response)
{
    const char *noun = json_get_text(l->call, "noun");
    const json_t *headers = json_object_get(response, "headers");
    const char *location = json_get_text(headers, "location");
    json_t *body = json_object_get(response, "body");

    l->place = mempool_json(&l->scratch, json_pack("[s]", "headers"));
    memory_add(l, "etag", noun, json_object_get(headers, "etag"));
    if (json_get_bool(l->call, "creates"))
        memory_add(l, "id", noun,
                   pattern_extract(&l->scratch,
                                   PATTERN("/([\\w.~-]+)/?(?:[?#]|\\z)"),
                                   location, strlen(location)));
    /* A body that is only a word is the id of what was created. */
    l->place = mempool_json(&l->scratch, json_pack("[s]", "body"));
    if (json_is_object(body) || json_is_array(body))
        memory_visit(l, "", noun, body);
    else if (json_get_bool(l->call, "creates") &&
             !pattern_finds(PATTERN("(?i)\\s|^(?:ok|created|success|true)\\z"),
                            json_string_value(body) ?: ""))
        memory_add(l, "id", noun, body);
}

/* Marks the object that the call deletes, or creates again. */
static void
memory_set_gone(struct facts *facts, const char *noun, const json_t *value,
                bool is_gone)
{
    CLEANUP(mempool_release) struct mempool p = {0};

    for (size_t i = 0; value != NULL && i < facts->count; i++)
        if (strcmp(facts->at[i].name.noun, noun) == 0 &&
            text_equal(text_of(&p, facts->at[i].value), text_of(&p, value)))
            facts->at[i].is_gone = is_gone;
}

void
api_learn(struct api_memory *m, const json_t *call, const json_t *response)
{
    struct learning l = {.memory = m, .call = call};
    const char *noun = json_get_text(call, "noun");
    json_t *link;
    size_t i, first;

    if (response == NULL || json_object_get(response, "error") != NULL)
        return;
    pthread_mutex_lock(&m->lock);
    l.facts = memory_facts(m, call);
    l.links =
        mempool_json(&m->pool, json_deep_copy(json_object_get(call, "links")));
    first = l.facts->count;
    memory_visit_response(&l, response);
    for (i = first; json_get_bool(call, "creates") && i < l.facts->count; i++)
        memory_set_gone(l.facts, noun, l.facts->at[i].value, false);
    json_array_foreach (json_get_bool(call, "deletes") ? l.links : NULL, i,
                        link)
        if (json_get_is(link, "noun", noun))
            memory_set_gone(l.facts, noun,
                            call_value_at(json_object_get(call, "request"),
                                          json_object_get(link, "at")),
                            true);
    pthread_mutex_unlock(&m->lock);
    mempool_release(&l.scratch);
}

/* ---- binding ---- */

static bool
memory_is_number(const json_t *value)
{
    return json_is_integer(value) ||
           pattern_finds(PATTERN("^[0-9]{1,19}\\z"),
                         json_string_value(value) ?: "");
}

/* A link such as {repo} or {index} does not say which field names its object.
 */
static unsigned
memory_score_unsaid(const json_t *link, const struct fact *f)
{
    bool wants_text = !memory_is_number(json_object_get(link, "value"));

    if (strcmp(f->name.suffix, "id") == 0)
        return wants_text && memory_is_number(f->value) ? 3 : 5;
    if (strcmp(f->field, "number") == 0 && json_get_is(link, "field", "index"))
        return 6;
    return strcmp(f->field, "fullname") == 0 ? 2 : 4;
}

/* Returns how well a fact fits a link; 0: not at all. A number is never taken
 * for an object of another kind, where it may be that of another workload. */
static unsigned
memory_score(const json_t *link, const struct fact *f)
{
    const char *suffix = json_get_text(link, "suffix");
    bool is_same = json_get_is(link, "field", f->field);

    if (json_get_bool(link, "revision") != (f->name.role == FIELD_REVISION) ||
        (json_is_integer(json_object_get(link, "value")) &&
         !memory_is_number(f->value)))
        return 0;
    if (f->name.role == FIELD_REVISION)
        return is_same ? 3 : strcmp(suffix, f->name.suffix) == 0 ? 2 : 1;
    if (!json_get_is(link, "noun", f->name.noun) && is_same &&
        suffix[0] == '\0')
        return 2;
    if (!json_get_is(link, "noun", f->name.noun))
        return json_get_bool(link, "any") &&
               strcmp(f->name.suffix, "id") == 0 && !memory_is_number(f->value);
    if (is_same || (suffix[0] != '\0' && strcmp(suffix, f->name.suffix) == 0))
        return 7;
    if (suffix[0] == '\0')
        return memory_score_unsaid(link, f);
    return strcmp(suffix, "id") == 0 ? 3 : 0;
}

/* An observer asks for deleted objects too, which must stay deleted. An object
 * that a response only mentions, such as its user, must not be changed. */
static bool
memory_may_use(const json_t *call, const struct fact *f)
{
    return (!f->is_gone || json_get_int(call, "n") < 0) &&
           !(f->is_mentioned && json_get_bool(call, "mutation") &&
             !json_get_bool(call, "creates") &&
             json_get_is(call, "noun", f->name.noun));
}

/* Returns the fact that a link has had before, in this trial or another. */
static const struct fact *
memory_recall(const struct facts *facts, const json_t *link)
{
    for (size_t i = 0; i < facts->count; i++)
        if (facts->at[i].n == json_get_int(link, "from") &&
            json_equal(facts->at[i].place, json_object_get(link, "place")))
            return &facts->at[i];
    return NULL;
}

/* Counts back among the best values, each as of the call that first gave it.
 * With 'beside', only those of that fact's response count. */
static const struct fact *
memory_choose(const struct facts *facts, const json_t *call, const json_t *link,
              const struct fact *beside)
{
    const struct fact *found[MEMORY_CHOICES_MAX];
    size_t count = 0;
    unsigned best = 1;

    for (size_t i = 0; i < facts->count; i++) {
        const struct fact *f = &facts->at[i];
        unsigned score =
            memory_may_use(call, f) && (beside == NULL || beside->n == f->n)
                ? memory_score(link, f)
                : 0;
        bool is_new = score >= best;

        count = score > best ? 0 : count;
        best = score > best ? score : best;
        for (size_t k = 0; is_new && k < count; k++)
            is_new = !json_equal(found[k]->value, f->value);
        if (is_new && count == MEMORY_CHOICES_MAX)
            memmove(found, found + 1, --count * sizeof(found[0]));
        if (is_new)
            found[count++] = f;
    }
    return count == 0 ? NULL
                      : found[count - 1 -
                              (uint64_t)json_get_int(link, "back") % count];
}

/* In /orders/{order}/items/{item}, the order is that of the item. */
static const struct fact *
memory_owner(const struct facts *facts, const json_t *call, const json_t *link,
             const struct fact *owned)
{
    const char *noun = json_get_text(link, "noun");
    const struct fact *f;

    if (owned == NULL || strcmp(owned->name.noun, noun) == 0)
        return NULL;
    f = memory_recall(facts, json_array_find(owned->links, "noun", noun));
    return f != NULL && memory_score(link, f) > 0
               ? f
               : memory_choose(facts, call, link, owned);
}

static json_t *
memory_convert(const json_t *value, const json_t *like)
{
    if (json_is_integer(like) && json_is_string(value))
        return json_integer(strtoll(json_string_value(value), NULL, 10));
    if (json_is_string(like) && json_is_integer(value))
        return json_sprintf("%lld", (long long)json_integer_value(value));
    return json_deep_copy(value);
}

json_t *
api_bind(struct api_memory *m, const json_t *call)
{
    json_t *bound = json_deep_copy(call);
    json_t *links = json_object_get(bound, "links");
    const struct fact *owned = NULL;
    const struct facts *facts;

    pthread_mutex_lock(&m->lock);
    facts = memory_facts(m, call);
    for (size_t i = json_array_size(links); i-- > 0;) {
        json_t *link = json_array_get(links, i);
        const json_t *at = json_object_get(link, "at");
        const json_t *drawn = json_object_get(link, "value");
        bool in_path = json_string_is(json_array_get(at, 0), "params");
        const struct fact *f = memory_recall(facts, link);

        f = f ?: memory_owner(facts, call, link, in_path ? owned : NULL);
        f = f ?: memory_choose(facts, call, link, NULL);
        json_object_del(link, "from");
        json_object_del(link, "place");
        call_replace_at(json_object_get(bound, "request"), at,
                        memory_convert(f == NULL ? drawn : f->value, drawn));
        if (f == NULL)
            continue;
        json_object_set_new(link, "from", json_integer(f->n));
        json_object_set_new(link, "place", json_deep_copy(f->place));
        owned = in_path && f->name.role != FIELD_REVISION ? f : owned;
    }
    pthread_mutex_unlock(&m->lock);
    return bound;
}
