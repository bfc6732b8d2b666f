/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"

#define MEMBER_TEXT(m) MEMBER(m, .never_null = true)

#define SCHEMA_OF struct bundle_fault
const struct schema bundle_fault_schema =
    SCHEMA(MEMBER_INT(id), MEMBER_TEXT(fault), MEMBER(nodes), MEMBER(primary),
           MEMBER(service), MEMBER(role), MEMBER(shard), MEMBER(begun_ns),
           MEMBER(injected_ns), MEMBER_WORD(effect, fault_result_names),
           MEMBER(healed_ns), MEMBER_WORD(heal, fault_result_names));
#undef SCHEMA_OF

#define SCHEMA_OF struct bundle_faults
const struct schema bundle_faults_schema =
    SCHEMA(MEMBER_AT("", list, .kind = SCHEMA_LIST,
                     .schema = &bundle_fault_schema, .bare = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_call
static const struct schema call_schema =
    SCHEMA(MEMBER_TEXT(node), MEMBER_TEXT(operation), MEMBER_TEXT(file),
           MEMBER_TEXT(during), MEMBER_INT(ago_us), MEMBER_INT(count));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_message
static const struct schema message_schema =
    SCHEMA(MEMBER_TEXT(node), MEMBER_TEXT(side), MEMBER_INT(bytes),
           MEMBER_INT(ago_us), MEMBER_INT(count));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_prelude
static const struct schema prelude_schema = SCHEMA(
    MEMBER_LIST(calls, call_schema), MEMBER_LIST(messages, message_schema));
#undef SCHEMA_OF

/* ---- loading ---- */

struct fault_lines
faults_load_lines(const char *bundle_dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_FAULTS, bundle_dir);
    CLEANUP_FREE char *text = NULL;
    struct fault_lines lines = {0};
    FILE *in = fopen(path, "re");
    size_t cap = 0;

    if (in == NULL)
        return lines;
    while (getline(&text, &cap, in) > 0)
        fault_lines_parse(&lines, text);
    fclose(in);
    return lines;
}

static void
faults_fold_place(struct bundle_fault *f, const struct fault_line *line)
{
    string_set(&f->fault, line->fault ?: f->fault ?: "");
    string_set(&f->service, line->service ?: f->service);
    string_set(&f->role, line->role ?: f->role);
    string_set(&f->shard, line->shard ?: f->shard);
    string_set(&f->held, line->held ?: f->held);
    /* The undo journal does not know who was primary. */
    if (line->stage != FAULT_STAGE_RECOVERED)
        f->primary = line->primary;
    if (line->nodes == NULL)
        return;
    strings_release(&f->nodes);
    strings_add_all(&f->nodes, line->nodes);
}

static void
faults_fold_stage(struct bundle_fault *f, const struct fault_line *line)
{
    switch (line->stage) {
    case FAULT_STAGE_INJECTED:
        if (!f->injected_ns.present)
            f->injected_ns = optional_int_of(line->time_ns);
        break;
    case FAULT_STAGE_PROVED:
        f->proved_ns = line->time_ns;
        json_decref(f->evidence);
        f->evidence = json_incref(line->evidence);
        break;
    case FAULT_STAGE_PROVED_BEFORE_HEAL:
        f->proved_before_heal_ns = line->time_ns;
        break;
    case FAULT_STAGE_SELF_HEALED:
        f->self_healed = true;
        break;
    case FAULT_STAGE_HEALED:
        f->healed_ns = optional_int_of(line->time_ns);
        break;
    case FAULT_STAGE_PROVED_HEALED:
        f->proved_healed_ns = line->time_ns;
        break;
    default:
        break;
    }
    if (line->result == FAULT_RESULT_NONE)
        return;
    if (line->stage == FAULT_STAGE_PROVED_HEALED)
        f->heal = line->result;
    else if (line->stage == FAULT_STAGE_PROVED ||
             f->effect == FAULT_RESULT_CONFIRMED)
        f->effect = line->result;
}

struct bundle_faults
faults_fold(const struct fault_lines *lines)
{
    struct bundle_faults all = {0}, journalled = {0};

    FOR_EACH (line, *lines) {
        struct bundle_fault *f;

        if (line->stage < FAULT_STAGE_JOURNALLED)
            continue;
        f = faults_find(&all, line->id);
        if (f == NULL) {
            f = faults_find(&journalled, line->id) ?: LIST_NEW(journalled);
            f->id = line->id;
            if (!f->begun_ns.present && line->stage != FAULT_STAGE_INJECTED)
                f->begun_ns = optional_int_of(line->time_ns);
            if (line->stage == FAULT_STAGE_JOURNALLED)
                continue;
            for (size_t i = journalled.count; i-- > 0;)
                if (journalled.items[i] == f)
                    LIST_ADD(all, list_remove(&journalled.list, i));
        }
        faults_fold_place(f, line);
        faults_fold_stage(f, line);
    }
    faults_release(&journalled);
    return all;
}

struct bundle_faults
faults_load(const char *bundle_dir)
{
    CLEANUP(fault_lines_release)
    struct fault_lines lines = faults_load_lines(bundle_dir);

    return faults_fold(&lines);
}

json_t *
faults_save(const struct bundle_faults *faults)
{
    return schema_save(&bundle_faults_schema, faults);
}

void
faults_release(struct bundle_faults *faults)
{
    FOR_EACH (f, *faults) {
        free(f->label);
        free(f->held);
        json_decref(f->params);
        json_decref(f->evidence);
    }
    schema_release(&bundle_faults_schema, faults);
}

struct fault_prelude
faults_load_prelude(const struct fault_line *injected)
{
    json_auto_t *lists =
        json_pack("{s:O*, s:O*}", "calls", injected->last_calls, "messages",
                  injected->last_messages);
    struct fault_prelude prelude = {0};

    schema_load(&prelude_schema, lists, &prelude);
    return prelude;
}

void
fault_prelude_release(struct fault_prelude *prelude)
{
    schema_release(&prelude_schema, prelude);
}

/* ---- asking ---- */

/* The lines of a fault follow soon after its first one. */
struct bundle_fault *
faults_find(const struct bundle_faults *faults, int64_t id)
{
    for (size_t i = faults->count; i-- > 0;)
        if (faults->items[i]->id == id)
            return faults->items[i];
    return NULL;
}

int64_t
faults_began_ns(const struct bundle_fault *fault)
{
    return !fault->injected_ns.present ? -1
           : fault->begun_ns.present   ? fault->begun_ns.value
                                       : fault->injected_ns.value;
}

int64_t
faults_ended_ns(const struct bundle_fault *fault)
{
    return fault->healed_ns.present ? fault->healed_ns.value : INT64_MAX;
}

char *
faults_place(const struct bundle_fault *fault)
{
    const char *const parts[][2] = {{"service", fault->service},
                                    {"role", fault->role},
                                    {"shard", fault->shard},
                                    {"at", fault->held}};
    CLEANUP(buf_release) struct buf text = {.max = 1024};

    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        if (parts[i][1] != NULL)
            buf_printf(&text, "%s%s %.200s", text.len == 0 ? " (" : ", ",
                       parts[i][0], parts[i][1]);
    return xasprintf("%s%s", buf_text(&text), text.len == 0 ? "" : ")");
}

void
faults_put_nodes(struct buf *out, const struct bundle_fault *fault)
{
    CLEANUP_FREE char *place = faults_place(fault);

    for (size_t i = 0; i < fault->nodes.count; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", fault->nodes.items[i]);
    buf_printf(out, "%s%s", place, fault->primary ? ", the primary then" : "");
}
