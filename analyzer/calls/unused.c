/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An unused part means nothing if it repeats what the other record of the call
 * says, or if it is always the same for its function.
 * Other parts are listed, and those that may change the outcome of their call
 * make it unsure.  Numbers that answer changes and rise with real time are
 * versions or offsets.  analyzer/formats/README.md has these rules.
 *
 * Memory: 24 bytes for each unused number that is an answer.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "analyzer/calls/decode.h"
#include "analyzer/calls/unused.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/values.h"
#include "base/compare.h"

/* Parts that must all be the same. */
struct series {
    uint64_t first; /* a hash */
    bool begun, differs;
};

struct version {
    int64_t number;
    uint32_t key, began, ended;
    uint8_t function;
};

struct unused {
    struct function_series {
        struct series values, answers;
        uint8_t no_item; /* a bit for each item of a pair that is not echoed */
        bool found;      /* an answer has echoed the first item */
        uint32_t number_line; /* of the first number that may mean something */
        uint32_t plain_line; /* of the first answer that may only acknowledge */
        uint32_t denial_line; /* of the first that may report a failure */
    } functions[UINT8_MAX + 1];
    struct series keys;
    struct version *versions;
    size_t version_count, version_cap;
};

/* Whether the series now has more than one value. */
static bool
series_add(struct series *s, const struct tree *t)
{
    uint64_t hash = tree_hash(t, 0);

    s->first = s->begun ? s->first : hash;
    s->begun = true;
    s->differs |= s->first != hash;
    return s->differs;
}

static bool
same(const struct tree *a, const struct tree *b)
{
    return a != NULL && tree_hash(a, 0) == tree_hash(b, 0);
}

/* Nil, or what people write in its place: "", _, -, ?, [nil nil]. */
static bool
is_blank(const struct tree *t)
{
    for (uint32_t i = 0; t->kind == TREE_LIST && i < t->count; i++)
        if (!is_blank(&t->items[i]))
            return false;
    return t->kind == TREE_NIL || t->kind == TREE_LIST || tree_is(t, "") ||
           tree_is(t, "_") || tree_is(t, "-") || tree_is(t, "?");
}

static bool
has_fields(const struct tree *t)
{
    for (uint32_t i = 0; t->kind == TREE_MAP && i < t->count; i++)
        if (!tree_is_text(&t->items[2 * i]))
            return false;
    return t->kind == TREE_MAP;
}

/* Letter for letter, as decode looks a field up. */
static bool
model_has_field(const struct model_ops *m, const struct tree *name)
{
    for (const char *at = m->fields; at != NULL && *at != '\0';
         at += *at == ' ') {
        size_t len = strcspn(at, " ");

        if (len == name->count && memcmp(at, name->text, len) == 0)
            return true;
        at += len;
    }
    return false;
}

/* It says who called, how long it waited, or which message it was. */
static bool
field_is_idle(const struct calls *c, const struct tree *name,
              const struct record *r)
{
    int64_t n;

    if (names_listed(c->reading.ignore, name->text))
        return true;
    /* In an argument these name a range or its keys, and no times. */
    return (!names_have("start end keys", name->text) &&
            names_have(NAMES_IDLE
                       " timeout timeout-ms request-id req-id msg-id "
                       "op-id seq nonce",
                       name->text)) ||
           (names_have(NAMES_PROCESS, name->text) && tree_whole(&name[1], &n) &&
            n == r->process);
}

/* Lists a part that may change the outcome of the call. */
static void
doubt_part(struct calls *c, struct record *invoke, uint64_t line,
           const char *part)
{
    calls_leave_out(c, part);
    invoke->unsure = true;
    unjudged_doubt(&c->unjudged, DOUBT_OUTCOME, line,
                   "model '%s' does not use the '%.40s' of '%.40s'; if it does "
                   "not matter: --ignore '%.40s'",
                   c->model->name, part, invoke->function, part);
}

/* Whether a field changes what the call means.  'r' is the invocation or its
 * answer. */
static bool
field_matters(const struct calls *c, const struct tree *name,
              const struct record *invoke, const struct record *r)
{
    bool known = model_has_field(c->model, name);

    if (r != invoke && (known || tree_is(name, "value"))) {
        const struct tree *asked =
            known ? tree_get(invoke->value, name->text) : invoke->value;

        return asked != NULL && !is_blank(asked) && !same(asked, &name[1]);
    }
    if (known)
        return false;
    if (name[1].kind == TREE_NIL) /* a read asks for this part */
        return r == invoke && names_have(NAMES_READ, r->function);
    return tree_is(&name[1], "shared") ||
           (tree_is(name, "shared") && !tree_denies(&name[1]));
}

/* Returns the only field that is not idle, if the model does not know it. */
static const struct tree *
look_fields(struct calls *c, struct record *invoke, const struct record *r)
{
    const struct tree *last = NULL;
    struct record marked = *r;
    uint32_t count = 0;

    for (uint32_t i = 0; i < r->value->count; i++) {
        const struct tree *name = &r->value->items[2 * i];

        if (field_is_idle(c, name, r))
            continue;
        if (field_matters(c, name, invoke, r))
            doubt_part(c, invoke, r->line, name->text);
        else if (!model_has_field(c->model, name) && name[1].kind != TREE_NIL &&
                 (r == invoke || !tree_is(name, "value")))
            unjudged_field(&c->unjudged, name, c->reading.split, &marked);
        last = name;
        count++;
    }
    invoke->unsure |= marked.unsure;
    if (r == invoke)
        invoke->object = marked.object;
    return count == 1 && !model_has_field(c->model, last) ? last : NULL;
}

/* Such a function may be answered with a sum, a size or the contents. */
static bool
function_adds(const struct calls *c, uint8_t function)
{
    const char *name = c->model->functions[function];

    return strcmp(name, "add") == 0 || strcmp(name, "append") == 0 ||
           strcmp(name, "enqueue") == 0 || strcmp(name, "push") == 0;
}

/* Whether another model is going to be tried on the function's answers. */
static bool
left_unread(const struct calls *c, uint8_t function)
{
    return c->unread.allowed && function_adds(c, function);
}

/* Whether an unused answer may say that its call had no effect. */
static bool
answer_denies(const struct record *ok)
{
    int64_t n;

    return tree_denies(ok->value) || ok->value->kind == TREE_KEYWORD ||
           names_have(NAMES_TRYING, ok->function) ||
           (tree_whole(ok->value, &n)
                ? n <= 0 || (n >= 400 && n < 600)
                : tree_is_text(ok->value) &&
                      strncasecmp(ok->value->text, "err", 3) == 0);
}

static void
leave_answer(struct calls *c, const struct function_series *f, uint64_t line,
             uint8_t function, bool rise)
{
    if (f->denial_line != 0 && !rise)
        unjudged_doubt(&c->unjudged, DOUBT_OUTCOME, f->denial_line,
                       "the answer of '%s' may report a failure; if it does "
                       "not: --ignore answer",
                       c->model->functions[function]);
    if (strcmp(c->model->functions[function], "write") == 0)
        unjudged_doubt(&c->unjudged, DOUBT_WRITTEN, line,
                       "the answer of a write may be the value that it wrote; "
                       "if it is not: --ignore answer");
    if (!left_unread(c, function))
        calls_leave_out(c, "answer");
    else if (c->unread.line == 0)
        c->unread = (struct unread){.allowed = true,
                                    .rise = rise,
                                    .function = function,
                                    .line = calls_line(line)};
}

static void
look_value(struct unused *u, struct calls *c, struct record *invoke,
           const struct record *ok, const struct call *call)
{
    struct series *values = &u->functions[call->function].values;
    const struct tree *value = invoke->value;

    /* Knossos copies the answer of a read into its invocation. */
    if (is_blank(value) ||
        (ok != NULL && same(value, ok->value) &&
         (call->used & USED_ANSWER) != 0 &&
         (value->kind != TREE_MAP || names_have(NAMES_READ, invoke->function))))
        return;
    const char *part = "value";

    if (has_fields(value)) {
        const struct tree *only = look_fields(c, invoke, invoke);

        if (only == NULL)
            return;
        part = only->text;
        value = only + 1;
    } else if (value->kind == TREE_MAP) {
        values->differs = true;
    }
    /* Even the first read may ask for a part of the state only. */
    invoke->unsure |= names_have(NAMES_READ, invoke->function);
    if (series_add(values, value))
        doubt_part(c, invoke, invoke->line, part);
}

static void
version_add(struct unused *u, struct version v)
{
    if (u->version_count == u->version_cap) {
        u->version_cap = 2 * u->version_cap + 64;
        u->versions = xrealloc(u->versions, u->version_cap * sizeof(v));
    }
    u->versions[u->version_count++] = v;
}

static void
look_answer(struct unused *u, struct calls *c, struct record *invoke,
            const struct record *ok, const struct call *call, uint32_t began)
{
    static const struct tree yes = {.kind = TREE_BOOL, .truth = true};
    struct function_series *f = &u->functions[call->function];
    const struct tree *answer = ok->value;
    int64_t n;

    if (is_blank(answer) || same(invoke->value, answer) ||
        same(invoke->key, answer)) {
        /* Beside other answers these may be the first states. */
        if (left_unread(c, call->function))
            series_add(&f->answers, answer);
        return;
    }
    if (tree_is_text(answer) && names_have("ok done success", answer->text))
        answer = &yes;
    if (has_fields(answer) && !tree_denies(answer)) {
        look_fields(c, invoke, ok);
        return;
    }
    bool differs = series_add(&f->answers, answer);
    bool number = tree_whole(answer, &n);
    /* A count of rows, an exit status and HTTP's 2xx only acknowledge. */
    bool plain =
        !differs && (number ? n == 0 || n == 1 || n / 10 == 20
                            : answer->kind < TREE_LIST && !tree_denies(answer));

    /* A compare-and-set may always answer its 'from', or always its 'to'.  Any
     * other number may be the value that it found, and no version. */
    for (uint32_t i = 0; i < 2; i++)
        f->no_item |=
            (uint8_t)(!same(tree_item(invoke->value, i), answer) << i);
    if (plain && f->plain_line == 0 && left_unread(c, call->function))
        f->plain_line = calls_line(ok->line);
    /* A compare-and-set that answers what it found has answered its 'from'. */
    bool compares = number && invoke->value->kind == TREE_LIST && n != 0;

    f->found |= same(tree_item(invoke->value, 0), answer);
    if (answer != &yes && answer_denies(ok)) {
        invoke->unsure = true;
        if (f->denial_line == 0 && (!compares || f->found))
            f->denial_line = calls_line(ok->line);
    }
    if (!number || invoke->value->kind == TREE_LIST) {
        if (!plain && f->no_item == 3)
            leave_answer(c, f, ok->line, call->function, false);
        return;
    }
    if (f->number_line == 0 && !plain)
        f->number_line = calls_line(ok->line);
    if (invoke->attempt <= 1) /* a retry may be answered the same again */
        version_add(u, (struct version){n, call->key, began, c->rank_count,
                                        call->function});
}

void
unused_look(struct unused **u, struct calls *c, struct record *invoke,
            const struct record *ok, const struct call *call, uint32_t began)
{
    if (*u == NULL)
        *u = xcalloc(1, sizeof(**u));
    const struct tree *key =
        invoke->key != NULL || ok == NULL ? invoke->key : ok->key;

    if (!names_listed(c->reading.ignore, "key") && key != NULL &&
        ((ok != NULL && ok->key != NULL && !is_blank(ok->key) &&
          !same(key, ok->key)) ||
         (!is_blank(key) &&
          ((call->used & USED_KEY) == 0 || invoke->key == NULL) &&
          series_add(&(*u)->keys, key))))
        doubt_part(c, invoke, (ok != NULL ? ok : invoke)->line, "key");
    if ((call->used & USED_VALUE) == 0 &&
        !names_listed(c->reading.ignore, "value"))
        look_value(*u, c, invoke, ok, call);
    if (ok != NULL && (call->used & USED_ANSWER) == 0 &&
        !names_listed(c->reading.ignore, "answer"))
        look_answer(*u, c, invoke, ok, call, began);
}

COMPARATOR(version_compare, struct version,
           ASC(function) || ASC(key) || ASC(number));

/* Whether a function has several numbers, which by key all differ and keep real
 * time. */
static bool
versions_rise(const struct unused *u, unsigned function)
{
    const struct version *before = NULL;
    uint32_t began = 0;
    bool several = false;

    for (size_t i = 0; i < u->version_count; i++) {
        const struct version *v = &u->versions[i];

        if (v->function != function)
            continue;
        if (before == NULL || before->key != v->key)
            began = 0;
        else if (before->number == v->number || v->ended <= began)
            return false;
        began = v->began > began ? v->began : began;
        several |= before != NULL && before->number != v->number;
        before = v;
    }
    return several;
}

static void
settle_answers(const struct unused *u, struct calls *c, uint8_t function)
{
    const struct function_series *f = &u->functions[function];
    uint32_t line = f->number_line != 0  ? f->number_line
                    : f->answers.differs ? f->plain_line
                                         : 0;

    if (line == 0)
        return;
    bool rise = f->number_line != 0 && versions_rise(u, function);

    if (rise && !left_unread(c, function))
        names_add(c->unjudged.names, "answer");
    if (rise)
        c->remark = "changes are answered with numbers that rise; these "
                    "are taken for versions or offsets, and not judged";
    if (!rise || left_unread(c, function))
        leave_answer(c, f, line, function, rise);
}

void
unused_settle(struct unused *u, struct calls *c)
{
    if (u == NULL)
        return;
    if (u->version_count > 0)
        qsort(u->versions, u->version_count, sizeof(*u->versions),
              version_compare);
    for (unsigned i = 0; i < ARRAY_LEN(u->functions); i++)
        settle_answers(u, c, (uint8_t)i);
}

void
unused_free(struct unused *u)
{
    if (u != NULL)
        free(u->versions);
    free(u);
}
