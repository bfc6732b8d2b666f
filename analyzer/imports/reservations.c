/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The model "reservations": finds the resource and the holder of each record.
 * The rules are in checkers/pools/.
 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "analyzer/formats/token.h"
#include "analyzer/imports/import.h"
#include "base/clock.h"

#define RESOURCES "resource resource-id seat seat-id slot item room"
#define HOLDERS "holder holder-id owner customer customer-id user user-id"
#define RESERVATION_IDS "reservation reservation-id booking booking-id"
#define SUCCESSES                                                              \
    "ok success done created granted reserved booked confirmed released "      \
    "cancelled canceled"

enum { RESERVE, CONFIRM, RELEASE, READ };

static const struct import_function reservations_functions[] = {
    [RESERVE] = {"reserve", "reserve book hold claim", true},
    [CONFIRM] = {"confirm", "confirm", false},
    [RELEASE] = {"release", "release cancel free expire", false},
    [READ] = {"read", NAMES_READ, false},
    {0},
};

enum fact {
    FACT_HOLDER,      /* by resource and process: of its last reserve */
    FACT_ID_RESOURCE, /* by the id of a reservation */
    FACT_ID_HOLDER,   /* by resource and that id */
    FACT_KEY_HOLDER,  /* by operation id */
    FACT_ASKED,       /* by resource and holder: it has tried to reserve it */
    FACT_PART,  /* by process and field: how its reserve names the resource */
    FACT_TTL,   /* the shortest one, in ms */
    FACT_WHOLE, /* it is not an export that lacks refusals and reads */
};

static const struct tree *
pair_item(const struct tree *t, unsigned i)
{
    return t->kind == TREE_LIST && t->count == 2 ? &t->items[i] : NULL;
}

/* An empty cell says nothing. */
static const struct tree *
reservations_given(const struct import *im, const struct record *r,
                   const char *names)
{
    const struct tree *field = import_field(im, r, names);

    return tree_is_nil(field) ? NULL : field;
}

/* Notes how an invocation names its resource. Returns whether a response has
 * another value in one of those fields. */
static bool
reservations_track_resource(struct import *im, const struct record *r,
                            uint32_t process)
{
    char names[] = "key " RESOURCES, *rest = names;

    for (char *name; (name = strsep(&rest, " ")) != NULL;) {
        uint32_t part = import_label(im, import_field(im, r, name));
        uint32_t *asked =
            import_fact(im, FACT_PART, process, (uint32_t)(name - names));

        if (r->type == RECORD_INVOKE)
            *asked = part;
        else if (part != VALUE_NIL && *asked != VALUE_NIL && part != *asked)
            return true;
    }
    return false;
}

/* Several fields may name the resource together, as a room and a seat do.
 * *ret_rest is the part of the value that may name the holder, or NULL. */
static uint32_t
reservations_resource(struct import *im, const struct record *r,
                      const struct tree **ret_rest)
{
    struct tree parts[sizeof(RESOURCES) / 4 + 2];
    struct tree all = {.kind = TREE_LIST, .items = parts};
    char names[] = RESOURCES, *rest = names;

    *ret_rest = r->value->kind == TREE_MAP ? NULL : r->value;
    if (!tree_is_nil(r->key))
        parts[all.count++] = *r->key;
    for (char *name; (name = strsep(&rest, " ")) != NULL;) {
        const struct tree *part = import_field(im, r, name);

        if (!tree_is_nil(part))
            parts[all.count++] = *part;
    }
    if (all.count == 0) {
        if (tree_is_nil(*ret_rest))
            return VALUE_NIL;
        parts[all.count++] = *(pair_item(r->value, 0) ?: r->value);
        *ret_rest = pair_item(r->value, 1);
    }
    if (r->object != 0)
        parts[all.count++] =
            (struct tree){.kind = TREE_INT, .integer = r->object};
    return import_label(im, all.count == 1 ? parts : &all);
}

static int
reservations_ttl(struct import *im, const struct record *r, struct event *e,
                 struct error *err)
{
    const struct tree *seconds = reservations_given(im, r, "ttl-s");
    const struct tree *ttl = seconds ?: import_field(im, r, "ttl-ms ttl");
    double unit_ms = seconds != NULL ? 1000 : 1, ms = -1;
    int64_t n;

    if (tree_is_nil(ttl))
        return 0;
    if (tree_whole(ttl, &n))
        ms = unit_ms * (double)n;
    else if (ttl->kind == TREE_REAL)
        ms = unit_ms * ttl->real;
    else if (tree_is_text(ttl) && duration_parse(ttl->text, &n))
        ms = (double)n / (double)NS_PER_MS;
    if (!(ms >= 0))
        return error_set(
            err, ERROR_CONFIG,
            "the TTL is neither a number nor a duration such as \"5s\"");
    if (ms > 0 && r->time_ns < 0)
        return error_set(err, ERROR_CONFIG,
                         "a reserve with a TTL needs 'time', in nanoseconds");
    n = (int64_t)ceil(MIN(ms, INT32_MAX));
    if (n > 0 && n < import_recall(im, FACT_TTL, 0, 0))
        *import_fact(im, FACT_TTL, 0, 0) = (uint32_t)n;
    fields_set_int(&im->arena, &e->fields, "ttl_ms", n);
    return 0;
}

static const struct tree *
reservations_id(const struct import *im, const struct record *r)
{
    return import_field(im, r, RESERVATION_IDS) ?: tree_get(r->value, "id");
}

/* Returns the process; for a retry, that of the first attempt. */
static uint32_t
reservations_default_holder(struct import *im, const struct import_attempt *a,
                            const struct record *r)
{
    uint32_t *first =
        import_fact(im, FACT_KEY_HOLDER, (uint32_t)a->operation.hi,
                    (uint32_t)a->operation.lo);

    if (*first == VALUE_NIL || id128_is_zero(a->operation))
        *first = values_int(im->table->labels, r->process);
    return *first;
}

static int
reservations_invoke(struct import *im, struct import_attempt *a,
                    const struct record *r, struct event *e, struct error *err)
{
    bool reserves = a->function == &reservations_functions[RESERVE];
    uint32_t id = import_label(im, reservations_id(im, r));
    const struct tree *rest;

    a->object = reservations_resource(im, r, &rest);
    a->holder = import_label(im, reservations_given(im, r, HOLDERS)
                                     ?: tree_get(r->value, "client") ?: rest);
    /* A read has no id, and keeps the value that its response may echo. */
    a->id = a->function == &reservations_functions[READ]
                ? import_label(im, r->value)
                : id;
    if (a->object == VALUE_NIL)
        a->object = *import_fact(im, FACT_ID_RESOURCE, id, 0);
    if (a->object == VALUE_NIL)
        return error_set(err, ERROR_CONFIG,
                         "'%.40s' needs the field 'resource'", r->function);
    if (a->holder == VALUE_NIL)
        a->holder = *import_fact(im, FACT_ID_HOLDER, a->object, id);
    if (a->holder == VALUE_NIL)
        a->holder = reserves
                        ? reservations_default_holder(im, a, r)
                        : *import_fact(im, FACT_HOLDER, a->object, e->process);
    fields_set_int(&im->arena, &e->fields, "resource", a->object);
    fields_set_int(&im->arena, &e->fields, "holder", a->holder);
    if (!reserves)
        return 0;
    *import_fact(im, FACT_HOLDER, a->object, e->process) = a->holder;
    *import_fact(im, FACT_ASKED, a->object, a->holder) = true;
    reservations_track_resource(im, r, e->process);
    a->expires = import_field(im, r, "ttl-s ttl-ms ttl") != NULL;
    return reservations_ttl(im, r, e, err);
}

static void
reservations_read(struct import *im, const struct import_attempt *a,
                  const struct record *r, struct event *e)
{
    const struct tree *v = r->value, *holder = import_field(im, r, HOLDERS);
    uint32_t plain = import_label(im, pair_item(v, 1) ?: v);

    /* Beside an empty holder, the value may also be an echo or a status. */
    if (tree_is_nil(holder) && plain != a->id &&
        import_recall(im, FACT_ASKED, a->object, plain) == true)
        holder = NULL;
    if (holder == NULL && v->kind == TREE_MAP)
        holder = tree_get(v, "client") ?: tree_get(v, "value");
    else if (holder == NULL)
        holder = pair_item(v, 1) ?: v;
    if (holder == NULL || (holder->kind == TREE_BOOL && holder->truth)) {
        names_add(im->file.unjudged.names, "answer");
        e->kind = EVENT_UNKNOWN;
    } else if (holder->kind > TREE_BOOL && !tree_is(holder, "") &&
               !(tree_is_text(holder) &&
                 names_have("free available none", holder->text))) {
        fields_set_int(&im->arena, &e->fields, "value",
                       import_label(im, holder));
    }
}

static int
reservations_grant(struct import *im, const struct import_attempt *a,
                   const struct record *r, struct event *e, struct error *err)
{
    const struct tree *v = r->value,
                      *token = import_field(im, r, IMPORT_TOKENS);
    const struct tree *named = import_field(im, r, HOLDERS);
    const struct tree *id = reservations_id(im, r) ?: tree_get(v, "value");
    char text[128];
    uint32_t label;
    int64_t n;

    if (!a->expires && !tree_is_nil(import_field(im, r, "ttl-s ttl-ms ttl")))
        return error_set(err, ERROR_CONFIG,
                         "the TTL must be in the invocation, too");
    if (!tree_is_nil(named) && import_label(im, named) != a->holder)
        return error_set(
            err, ERROR_CONFIG,
            "the response names another holder than its invocation "
            "on line %llu; record a refusal as 'fail'",
            (unsigned long long)a->line);
    if (reservations_track_resource(im, r, e->process))
        return error_set(
            err, ERROR_CONFIG,
            "the response names another resource than its invocation on line "
            "%llu; record the granted one in both",
            (unsigned long long)a->line);
    if (token != NULL && tree_whole(token, &n))
        fields_set_int(&im->arena, &e->fields, "token", n);
    else if (token != NULL && tree_is_text(token) &&
             token_parse(token->text, token->count) != TOKEN_OPAQUE)
        fields_set_string(&im->arena, &e->fields, "token", token->text);
    else if (!tree_is_nil(token))
        names_add(im->file.unjudged.names, "token");
    if (id == NULL && (v->kind == TREE_INT || v->kind == TREE_STRING))
        id = v;
    label = tree_is_nil(id) ? a->id : import_label(im, id);
    if (label == VALUE_NIL)
        return 0;
    *import_fact(im, FACT_ID_RESOURCE, label, 0) = a->object;
    *import_fact(im, FACT_ID_HOLDER, a->object, label) = a->holder;
    fields_set_string(
        &im->arena, &e->fields, "value",
        values_to_text(im->table->labels, label, &(size_t){0})
            ?: values_print(im->table->labels, label, text, sizeof(text)));
    return 0;
}

/* A failed reserve shows that the resource was defended, unless its error may
 * mean that it never arrived. */
static bool
reservations_is_defence(const struct record *r)
{
    return r->type == RECORD_FAIL && !r->attempt_only &&
           (tree_is_nil(r->error) ||
            (r->error->kind == TREE_INT && r->error->integer == 409) ||
            (tree_is_text(r->error) &&
             names_have(IMPORT_REFUSALS " held reserved", r->error->text)));
}

/* Returns whether an 'ok' has a word that may be an id, or may be a refusal. */
static bool
reservations_is_unclear(struct import *im, const struct import_attempt *a,
                        const struct record *r)
{
    const struct tree *word = import_status(r);

    if (!tree_is_text(word) || word->count < 2 ||
        strpbrk(word->text, "0123456789") != NULL ||
        names_have(SUCCESSES, word->text) ||
        names_listed(im->ignore, "answer") ||
        import_label(im, word) == a->object ||
        import_label(im, word) == a->holder)
        return false;
    unjudged_doubt(&im->file.unjudged, DOUBT_OUTCOME, r->line,
                   "the response '%.40s' may be a refusal; if so, record it as "
                   "'fail'; if not: --ignore answer",
                   word->text);
    return true;
}

static int
reservations_translate(struct import *im, struct import_attempt *a,
                       const struct record *r, struct event *e,
                       struct error *err)
{
    ptrdiff_t f = a->function - reservations_functions;
    bool refused = r->type == RECORD_OK && f != READ && import_is_refusal(r);
    char id[ID128_TEXT_SIZE];

    if (refused || f == READ || r->attempt == 0 ||
        strlen(record_id(r, id) ?: "") != ID128_TEXT_SIZE - 1)
        *import_fact(im, FACT_WHOLE, 0, 0) = true;
    if (r->type == RECORD_INVOKE)
        return reservations_invoke(im, a, r, e, err);
    if (f == READ) {
        if (r->type == RECORD_OK)
            reservations_read(im, a, r, e);
        return 0;
    }
    /* A service need not remember the key of a request that it has refused. */
    bool only_attempt =
        (refused || (f == RESERVE && reservations_is_defence(r))) &&
        import_retire_key(im, a);

    if (refused || only_attempt) {
        e->kind = f == RELEASE && only_attempt ? EVENT_FAIL : EVENT_OK;
        fields_set_string(&im->arena, &e->fields, "code", "refused");
        return 0;
    }
    if (r->type != RECORD_FAIL && a->holder == VALUE_NIL)
        return error_set(
            err, ERROR_CONFIG,
            "'%.40s' needs the field 'holder', because its process "
            "has not reserved the resource",
            r->function);
    if (r->type == RECORD_OK && reservations_is_unclear(im, a, r) &&
        im->lenient)
        e->kind = EVENT_UNKNOWN;
    return f == RESERVE && e->kind == EVENT_OK
               ? reservations_grant(im, a, r, e, err)
               : 0;
}

/* No service responds within a microsecond. The unit does not matter if no TTL
 * could pass even in seconds. */
static bool
reservations_doubts_unit(const struct import *im)
{
    const struct table *t = im->table;
    int64_t span = t->last_ns - t->first_ns;
    uint32_t ttl_ms = import_recall(im, FACT_TTL, 0, 0);

    return ttl_ms != MAP_NONE &&
           span < MAX(NS_PER_MS, t->event_count * NS_PER_US) &&
           span * 1000 >= ttl_ms / 2;
}

static int
reservations_finish(struct import *im, struct error *err)
{
    if (reservations_doubts_unit(im))
        unjudged_doubt(&im->file.unjudged, DOUBT_HISTORY, im->table->lines[0],
                       "the times are too close together for nanoseconds, "
                       "which a TTL needs");
    if (im->table->event_count > 0 &&
        *import_fact(im, FACT_WHOLE, 0, 0) == MAP_NONE)
        unjudged_doubt(&im->file.unjudged, DOUBT_HISTORY, im->table->lines[0],
                       "older releases export refusals as grants; export the "
                       "bundle again");
    return 0;
}

const struct import_model import_reservations = {
    .name = "reservations",
    .description = "resources that clients name; each has one holder at a time",
    .meta =
        "{\"model\": \"reservations\", \"retries\": {\"for\": \"forever\"}}",
    .functions = reservations_functions,
    .fields = RESOURCES " " HOLDERS " " RESERVATION_IDS " " IMPORT_TOKENS
                        " ttl ttl-ms ttl-s",
    .checkers = "double_allocation stale_read",
    .translate = reservations_translate,
    .finish = reservations_finish,
};
