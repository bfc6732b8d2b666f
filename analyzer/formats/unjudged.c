/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdarg.h>
#include <string.h>

#include "analyzer/formats/format.h"
#include "analyzer/formats/values.h"

/* These fields describe where, when or how a call was made. */
static const char unjudged_context[] = NAMES_PROCESS
    " endpoint endpoints url addr ip peer replica leader coordinator region "
    "zone dc datacenter connection conn phase stage step round fault nemesis "
    "term view epoch lease token fence ttl owner holder from to " NAMES_VERSION
    " code status size length len bytes level isolation consistency retry "
    "retried run test seed";
/* A call may have had no effect if one of these is false, or true. */
static const char unjudged_affirming[] = NAMES_SUCCESS
    " committed written wrote stored saved accepted acked "
    "acknowledged done changed inserted added updated deleted "
    "removed created granted locked won found exists matched result";
static const char unjudged_denying[] =
    "rejected refused denied aborted failed timeout timed-out conflict stale "
    "dirty rolled-back create-if-not-exists if-not-exists if-absent if-exists "
    "nx xx";

void
unjudged_doubt(struct unjudged *u, enum doubt doubt, uint64_t line,
               const char *fmt, ...)
{
    char *why = u->why[doubt];
    va_list ap;
    int len;

    if (why[0] != '\0')
        return;
    len = snprintf(why, UNJUDGED_WHY_SIZE,
                   "line %llu: ", (unsigned long long)line);
    va_start(ap, fmt);
    vsnprintf(why + len, UNJUDGED_WHY_SIZE - (size_t)len, fmt, ap);
    va_end(ap);
    /* The text goes into JSON and terminals, and may be cut in a character. */
    for (; *why != '\0'; why++)
        *why = *why >= ' ' && *why <= '~' ? *why : '_';
}

bool
unjudged_has_doubt(const struct unjudged *u)
{
    for (unsigned i = 0; i < DOUBT_COUNT; i++)
        if (u->why[i][0] != '\0')
            return true;
    return false;
}

static void
unjudged_add_all(char to[static NAMES_LIST_SIZE],
                 const char from[static NAMES_LIST_SIZE])
{
    char copy[NAMES_LIST_SIZE], *rest = copy, *name;

    memcpy(copy, from, sizeof(copy));
    while ((name = strsep(&rest, " ")) != NULL)
        names_add(to, name);
}

void
unjudged_merge(struct unjudged *to, const struct unjudged *from)
{
    unjudged_add_all(to->names, from->names);
    unjudged_add_all(to->objects, from->objects);
    for (unsigned i = 0; i < DOUBT_COUNT; i++)
        if (to->why[i][0] == '\0')
            memcpy(to->why[i], from->why[i], UNJUDGED_WHY_SIZE);
}

/* Whether the field has had several values, and the first one twice. */
static bool
unjudged_recurs(struct unjudged *u, const char *name, uint64_t hash)
{
    struct unjudged_field *f = u->fields;

    while (f < u->fields + UNJUDGED_FIELDS_MAX && f->name[0] != '\0' &&
           strcmp(f->name, name) != 0)
        f++;
    if (f == u->fields + UNJUDGED_FIELDS_MAX)
        return false;
    if (f->name[0] == '\0') {
        snprintf(f->name, sizeof(f->name), "%.39s", name);
        f->first = hash;
        return false;
    }
    *(f->first == hash ? &f->again : &f->other) = true;
    return f->again && f->other;
}

static bool
unjudged_changes_outcome(const struct tree *name, const struct record *r)
{
    const struct tree *value = name + 1;
    int64_t code;

    if (value->kind == TREE_BOOL)
        return names_have(value->truth ? unjudged_denying : unjudged_affirming,
                          name->text);
    return r->type == RECORD_OK && !names_have(NAMES_READ, r->function) &&
           names_have("status code result outcome", name->text) &&
           (tree_whole(value, &code) ? code >= 400 && code < 600
                                     : tree_denies(value));
}

void
unjudged_field(struct unjudged *u, const struct tree *name, const char *split,
               struct record *r)
{
    bool invoke = r->type == RECORD_INVOKE;
    bool no_answer = r->type == RECORD_OK && r->value->kind == TREE_NIL &&
                     r->valueless && names_have(NAMES_READ, r->function);
    char word[NAMES_LIST_SIZE];

    word[0] = '\0';
    names_add(word, name->text);
    names_add(u->names, word);
    if (((invoke || r->type == RECORD_OK) &&
         unjudged_changes_outcome(name, r)) ||
        (no_answer && !names_have(unjudged_context, word))) {
        r->unsure = true;
        unjudged_doubt(u, DOUBT_OUTCOME, r->line,
                       "the field '%s' may change the outcome of '%.40s'; if "
                       "it does not: --ignore '%s'",
                       word, r->function, word);
    }
    if (!invoke || name[1].kind == TREE_BOOL)
        return;
    uint64_t hash = tree_hash(name + 1, 0);

    if (split != NULL && names_have(split, word))
        r->object += (uint32_t)tree_hash(name, hash);
    if (unjudged_recurs(u, word, hash) && !names_have(u->objects, word) &&
        !names_have(unjudged_context, word)) {
        names_add(u->objects, word);
        unjudged_doubt(u, DOUBT_OBJECT, r->line, "%s", word);
    }
}
