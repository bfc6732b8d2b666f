/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the nemesis records (history, faults.jsonl) and shows of itself.
 *
 * Failure modes: a record that cannot be written ends the injecting; healing
 * goes on.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/faults/fault-timeline.h"
#include "base/faults/fault-traits.h"
#include "base/log.h"
#include "nemesis/fault/file-calls.h"
#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"
#include "systems/knobs.h"

/* ---- what others see ---- */

void
nemesis_count(struct nemesis *n, unsigned *counter)
{
    pthread_mutex_lock(&n->lock);
    (*counter)++;
    pthread_mutex_unlock(&n->lock);
}

void
nemesis_flag(struct nemesis *n, bool *flag, const struct error *err)
{
    bool first;

    pthread_mutex_lock(&n->lock);
    first = !*flag;
    *flag = true;
    pthread_mutex_unlock(&n->lock);
    atomic_store(&n->stopping, true);
    nemesis_wake(n);
    if (first)
        log_warning("nemesis", "%s, no more faults, continuing", err->text);
}

void
nemesis_show(struct nemesis *n)
{
    const struct cluster *c = n->options.world->cluster;
    CLEANUP(buf_release) struct buf text = {.max = NEMESIS_CURRENT_MAX - 1};
    unsigned count = 0;

    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_active *a = n->active[i];

        if (!a->begun || a->gone || a->entry->ops->control)
            continue;
        buf_printf(&text, "%s%s%" PRIu64 " %s", count++ == 0 ? "" : ", ",
                   a->ending ? "healing " : "", a->entry->id,
                   a->entry->ops->name);
        for (unsigned node = 0; node < c->node_count; node++)
            if (a->fault.targets >> node & 1)
                buf_printf(&text, " %s", c->nodes[node].name);
        buf_puts(&text, a->primary ? " (primary)" : "");
    }
    pthread_mutex_lock(&n->lock);
    snprintf(n->current, sizeof(n->current), "%s", buf_text(&text));
    n->summary.under_way = count;
    pthread_mutex_unlock(&n->lock);
}

void
nemesis_current(struct nemesis *n, char ret[static NEMESIS_CURRENT_MAX])
{
    pthread_mutex_lock(&n->lock);
    memcpy(ret, n->current, NEMESIS_CURRENT_MAX);
    pthread_mutex_unlock(&n->lock);
}

void
nemesis_summary(struct nemesis *n, struct nemesis_summary *ret)
{
    pthread_mutex_lock(&n->lock);
    *ret = n->summary;
    pthread_mutex_unlock(&n->lock);
}

static bool
nemesis_was_injected(const struct nemesis *n, const struct plan_entry *e)
{
    const struct plan *plan = n->options.plan;

    for (size_t i = 0; e->on != NULL && i < plan->entry_count; i++)
        if (plan->entries[i].trigger == e->trigger && n->outcomes[i].injected)
            return true;
    return n->outcomes[e - plan->entries].injected;
}

int
nemesis_check_required(const struct nemesis *n, bool all, struct error *err)
{
    const struct plan *plan = n->options.plan;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        if ((all ? e->required : e->essential) &&
            n->outcomes[i].why_not != NULL && !nemesis_was_injected(n, e))
            return error_set(err, ERROR_ENVIRONMENT,
                             "fault %" PRIu64
                             " (%s) was never injected: %.200s%s",
                             e->id, e->ops->name, n->outcomes[i].why_not,
                             e->essential ? ""
                                          : "; mark it 'optional: true' if the "
                                            "run may pass without it");
    }
    return 0;
}

int
nemesis_check_injected(const struct nemesis *n, struct error *err)
{
    const struct plan *plan = n->options.plan;

    for (size_t i = 0; i < plan->entry_count; i++)
        if (n->outcomes[i].failed)
            return error_set(err, ERROR_ENVIRONMENT,
                             "fault %" PRIu64 " was not injected: %.400s",
                             plan->entries[i].id, n->outcomes[i].why_not);
    return 0;
}

int
nemesis_check_starved(const struct nemesis *n, struct error *err)
{
    const struct plan *plan = n->options.plan;

    for (size_t i = 0; i < plan->entry_count; i++)
        if (n->outcomes[i].starved)
            return error_set(err, ERROR_ENVIRONMENT,
                             "the host was starved, so fault %" PRIu64
                             " (%s) was not injected: %.300s",
                             plan->entries[i].id, plan->entries[i].ops->name,
                             n->outcomes[i].why_not);
    return 0;
}

json_t *
nemesis_summary_to_json(const struct nemesis_summary *s)
{
    return json_pack(
        "{s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:b, s:b}", "planned",
        (int)s->planned, "skipped", (int)s->skipped, "injected",
        (int)s->injected, "confirmed", (int)s->confirmed, "mismatch",
        (int)s->mismatch, "inconclusive", (int)s->inconclusive, "primary_hits",
        (int)s->primary_hits, "not_healed", (int)s->under_way, "self_healed",
        (int)s->self_healed, "journal_failed", (int)s->journal_failed,
        "record_failed", (int)s->record_failed);
}

/* ---- the record ---- */

/* Appends a name to a list, if it is new and fits. */
static void
nemesis_list_name(char list[static NEMESIS_CAUSE_MAX], json_t *seen,
                  const char *name)
{
    size_t len = strlen(list);

    if (name[0] == '\0' || json_object_get(seen, name) != NULL ||
        len + 2 + strlen(name) >= NEMESIS_CAUSE_MAX)
        return;
    json_object_set_new(seen, name, json_null());
    if (len > 0) {
        list[len++] = ',';
        list[len++] = ' ';
    }
    memcpy(list + len, name, strlen(name) + 1);
}

void
nemesis_name_parts(struct nemesis *n, struct nemesis_active *a)
{
    json_auto_t *roles = json_object(), *shards = json_object();
    struct target_view view;

    view_get(n->world.view, &view);
    for (node_set left = a->fault.targets; left != 0; left &= left - 1) {
        unsigned i = node_set_at(left, 0);
        const struct role *r = layout_role(&n->world.system->layout, i);

        nemesis_list_name(a->roles, roles, r == NULL ? "" : r->name);
        nemesis_list_name(a->shards, shards, view.shard_names[i]);
    }
}

static void
nemesis_record_nodes(struct nemesis *n, struct arena *a, struct fields *fields,
                     const struct nemesis_active *active)
{
    const struct cluster *c = n->options.world->cluster;
    struct value *names = arena_alloc(a, c->node_count * sizeof(*names));
    CLEANUP_FREE char *knobs =
        json_dumps(json_object_get(active->entry->params, KNOBS_KEY), 0);
    size_t count = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        if (!(active->fault.targets >> i & 1))
            continue;
        names[count].type = VALUE_STRING;
        names[count].string.text = c->nodes[i].name;
        names[count++].string.len = strlen(c->nodes[i].name);
    }
    fields_set_list(a, fields, "nodes", names, count);
    fields_set_bool(a, fields, "primary", active->primary);
    if (active->roles[0] != '\0')
        fields_set_string(a, fields, "role", active->roles);
    if (active->shards[0] != '\0')
        fields_set_string(a, fields, "shard", active->shards);
    if (plan_service(active->entry) != NULL)
        fields_set_string(a, fields, FAULT_SERVICE,
                          plan_service(active->entry));
    if (knobs != NULL)
        fields_set_string(a, fields, KNOBS_KEY, knobs);
}

/* Records the exit statuses that the fault explains on its nodes. */
static void
nemesis_record_may_exit(struct arena *a, struct fields *fields,
                        const struct fault *f)
{
    const struct system *system = f->world->system;
    const struct system_exits none = {0};
    const struct system_exits exits =
        system->exits == NULL ? none : *system->exits;
    const int at_point[] = {
        system->crash == NULL ? 0 : system->crash->exit_status, 0};
    const struct {
        unsigned flag;
        const int *statuses;
    } kinds[] = {{FAULT_EXIT_WRITE_FAILED, exits.write_failed},
                 {FAULT_EXIT_DAMAGED, exits.damaged},
                 {FAULT_EXIT_REMOVED, exits.removed},
                 {FAULT_EXIT_AT_POINT, at_point}};
    struct value *items = arena_alloc(a, NEMESIS_STATUS_COUNT * sizeof(*items));
    size_t count = 0;

    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const int *s =
            f->ops->may_exit & kinds[i].flag ? kinds[i].statuses : NULL;

        for (; s != NULL && *s != 0 && count < NEMESIS_STATUS_COUNT; s++)
            items[count++] = (struct value){.type = VALUE_INT, .integer = *s};
    }
    if (count > 0)
        fields_set_list(a, fields, "may_exit", items, count);
    if (f->ops->may_exit & FAULT_EXIT_ANY)
        fields_set_bool(a, fields, "may_crash", true);
}

/* Checkers read only the history, so it gets the sum of what the evidence says
 * about each node's files. */
static void
nemesis_record_coverage(struct arena *a, struct fields *fields,
                        json_t *evidence)
{
    json_auto_t *escaped = json_object();
    struct value *paths;
    int64_t covered = 0, logs = 0;
    bool known = false;
    const char *key;
    json_t *node, *path;
    size_t i, count = 0;

    json_object_foreach (evidence, key, node) {
        known |= json_object_get(node, "covered_files") != NULL;
        covered += json_integer_value(json_object_get(node, "covered_files"));
        if (json_is_true(json_object_get(node, "keeps_data")))
            fields_set_bool(a, fields, "keeps_data", true);
        logs += json_is_true(json_object_get(node, "covers_logs"));
        json_array_foreach (json_object_get(node, "escaped_files"), i, path)
            json_object_set(escaped, json_string_value(path), path);
    }
    if (known)
        fields_set_int(a, fields, "covered_files", covered);
    if (logs > 0)
        fields_set_int(a, fields, "covered_logs", logs);
    if (json_object_size(escaped) == 0)
        return;
    paths = arena_alloc(a, json_object_size(escaped) * sizeof(*paths));
    json_object_foreach (escaped, key, path) {
        paths[count].type = VALUE_STRING;
        paths[count].string.text = json_string_value(path);
        paths[count++].string.len = json_string_length(path);
    }
    fields_set_list(a, fields, "escaped_files", paths, count);
}

/* *ret_time_ns: the moment on the history's clock. */
static int
nemesis_record_history(struct nemesis *n, const struct nemesis_step *s,
                       int64_t *ret_time_ns, struct error *err)
{
    CLEANUP(arena_release) struct arena a;
    struct event event = {.process = HISTORY_PROCESS_NONE,
                          .kind = EVENT_FAULT,
                          .function = s->entry->ops->name};

    arena_init(&a);
    if (n->options.history == NULL) {
        *ret_time_ns = nemesis_now_ns(n);
        return 0;
    }
    fields_set_int(&a, &event.fields, "id", (int64_t)s->entry->id);
    fault_stage_set(&a, &event.fields, s->stage);
    if (s->active != NULL)
        nemesis_record_nodes(n, &a, &event.fields, s->active);
    if (s->active != NULL && s->stage == FAULT_STAGE_JOURNALLED) {
        const struct nemesis_hold *hold = s->active->hold;

        nemesis_record_may_exit(&a, &event.fields, &s->active->fault);
        if (s->active->fault.step_ms != 0)
            fields_set_int(&a, &event.fields, FAULT_STEP_MS,
                           s->active->fault.step_ms);
        if (hold != NULL && hold->call.wait->source->held_flag != NULL)
            fields_set_bool(&a, &event.fields,
                            hold->call.wait->source->held_flag, true);
    }
    if (s->result != FAULT_RESULT_NONE)
        fields_set_string(&a, &event.fields, "result",
                          fault_result_names[s->result]);
    if (s->active != NULL && s->stage == FAULT_STAGE_PROVED)
        nemesis_record_coverage(&a, &event.fields, s->active->fault.evidence);
    if (s->active != NULL && s->active->ending &&
        s->result != FAULT_RESULT_NONE)
        fields_set_int(&a, &event.fields, "proven_ms",
                       s->active->proven_ns / NS_PER_MS);
    if (s->cause != NULL)
        fields_set_string(&a, &event.fields, "cause", s->cause);
    if (s->error != NULL)
        fields_set_string(&a, &event.fields, "error", s->error);
    if (history_append(n->options.history, &event, HISTORY_BUFFERED, err) < 0)
        return -1;
    *ret_time_ns = event.time_ns;
    return 0;
}

/* The line borrows its texts. */
static int
nemesis_record_line(struct nemesis *n, const struct nemesis_step *s,
                    int64_t time_ns, struct error *err)
{
    const struct cluster *c = n->options.world->cluster;
    const struct nemesis_active *a = s->active;
    CLEANUP(strings_release) struct strings nodes = {0};
    json_auto_t *calls = NULL, *messages = NULL;
    struct fault_line line = {.time_ns = time_ns,
                              .id = (int64_t)s->entry->id,
                              .fault = (char *)s->entry->ops->name,
                              .stage = s->stage,
                              .result = s->result,
                              .cause = (char *)s->cause,
                              .error = (char *)s->error};

    if (a == NULL) {
        line.target = (char *)s->entry->target;
        line.params = s->entry->params;
        return fault_log_append(n->options.faults, &line, err);
    }
    for (unsigned i = 0; i < c->node_count; i++)
        if (a->fault.targets >> i & 1)
            strings_append(&nodes, c->nodes[i].name);
    line.nodes = &nodes;
    line.primary = a->primary;
    line.role = a->roles[0] == '\0' ? NULL : (char *)a->roles;
    line.shard = a->shards[0] == '\0' ? NULL : (char *)a->shards;
    line.held = a->held_at[0] == '\0' ? NULL : (char *)a->held_at;
    line.service = (char *)plan_service(s->entry);
    if (s->result != FAULT_RESULT_NONE)
        line.evidence = a->fault.evidence;
    if (s->result != FAULT_RESULT_NONE && a->ending)
        line.proven_ms = optional_int_of(a->proven_ns / NS_PER_MS);
    if (s->stage == FAULT_STAGE_INJECTED && n->entry_count > 0)
        line.late_us =
            optional_int_of((nemesis_now_ns(n) - a->start_ns) / NS_PER_US);
    if (s->stage == FAULT_STAGE_INJECTED && a->injected &&
        fault_has(line.fault, FAULT_CRASHES)) {
        line.last_calls = calls =
            file_calls_last(n->options.world, a->fault.targets);
        line.last_messages = messages =
            message_log_last(n->messages, a->fault.targets, a->inject_ns);
    }
    return fault_log_append(n->options.faults, &line, err);
}

/* Notes whether an entry was injected, and if not, why. */
static void
nemesis_record_outcome(struct nemesis *n, const struct nemesis_step *s)
{
    struct nemesis_outcome *o;

    if (s->stage != FAULT_STAGE_INJECTED && s->stage != FAULT_STAGE_SKIPPED)
        return;
    if (n->entry_count == 0) {
        if (s->error != NULL)
            snprintf(n->hand_error, sizeof(n->hand_error), "%s", s->error);
        return;
    }
    o = &n->outcomes[s->entry - n->options.plan->entries];
    o->injected = s->error == NULL;
    o->failed = !o->injected && s->stage == FAULT_STAGE_INJECTED;
    o->starved = o->failed ? s->active->starved
                           : !o->injected && nemesis_was_starved(n, n->began);
    o->why_not = o->injected ? NULL : xstrdup(s->error);
}

/* A step of one fault may start or end another, unless it failed. */
static void
nemesis_record_event(struct nemesis *n, const struct nemesis_step *s)
{
    const struct trigger_event e = {
        .source = &trigger_source_fault,
        .nodes = s->active == NULL ? 0 : s->active->fault.targets,
        .name = s->entry->ops->name,
        .label = s->entry->label,
        .trigger = s->entry->trigger,
        .detail = fault_stage_names[s->stage]};

    if (s->error == NULL || s->active == NULL)
        nemesis_note_event(n, &e);
}

/* A control leaves only notes, so that no reader takes it for a fault. It holds
 * all the time between them: its end is noted at the last step before it. */
static int
nemesis_record_control(struct nemesis *n, const struct nemesis_step *s,
                       struct error *err)
{
    bool ends = s->stage == FAULT_STAGE_PROVED_BEFORE_HEAL;
    CLEANUP(arena_release) struct arena a = {0};
    struct event note = {.process = HISTORY_PROCESS_NONE,
                         .kind = EVENT_NOTE,
                         .function = "control"};

    if (n->options.history == NULL ||
        (!ends && s->stage != FAULT_STAGE_INJECTED))
        return 0;
    fields_set_int(&a, &note.fields, "id", (int64_t)s->entry->id);
    fields_set_string(&a, &note.fields, "name", s->entry->ops->name);
    fault_stage_set(&a, &note.fields, ends ? FAULT_STAGE_HEALED : s->stage);
    return history_append(n->options.history, &note, HISTORY_BUFFERED, err);
}

void
nemesis_record(struct nemesis *n, const struct nemesis_step *s)
{
    struct error err = {0};
    int64_t time_ns;

    if (s->entry->ops->control
            ? nemesis_record_control(n, s, &err) < 0
            : nemesis_record_history(n, s, &time_ns, &err) < 0 ||
                  (n->options.faults != NULL &&
                   nemesis_record_line(n, s, time_ns, &err) < 0)) {
        nemesis_flag(n, &n->summary.record_failed, &err);
    }
    nemesis_record_outcome(n, s);
    nemesis_walk_step(n, s);
    nemesis_record_event(n, s);
    if (n->options.stepped != NULL)
        n->options.stepped(n->options.ctx, s->stage);
    log_debug("nemesis", "fault %" PRIu64 " %s: %s%s%s%s%s", s->entry->id,
              s->entry->ops->name, fault_stage_names[s->stage],
              s->result == FAULT_RESULT_NONE ? "" : " ",
              fault_result_names[s->result], s->error == NULL ? "" : ": ",
              s->error == NULL ? "" : s->error);
}

void
nemesis_step(struct nemesis *n, const struct nemesis_active *a,
             enum fault_stage stage, enum fault_result result,
             const char *error)
{
    nemesis_record(n, &(struct nemesis_step){.entry = a->entry,
                                             .stage = stage,
                                             .active = a,
                                             .result = result,
                                             .error = error});
}

void
nemesis_mark(struct nemesis *n, const struct plan_entry *e,
             const struct nemesis_active *a, const char *what,
             const char *reason)
{
    const struct cluster *c = n->options.world->cluster;
    CLEANUP(buf_release) struct buf text = {.max = 512};

    if (n->options.marked == NULL || (a != NULL && e->ops->control))
        return;
    buf_printf(&text, "%" PRIu64 " %s", e->id, e->ops->name);
    if (plan_service(e) != NULL)
        buf_printf(&text, " %s on", plan_service(e));
    for (unsigned i = 0; a != NULL && i < c->node_count; i++)
        if (a->fault.targets >> i & 1)
            buf_printf(&text, " %s", c->nodes[i].name);
    if (a == NULL && !e->ops->control)
        buf_printf(&text, " %s", e->target);
    if (a != NULL && a->roles[0] != '\0')
        buf_printf(&text, " of %s", a->roles);
    if (a != NULL && a->shards[0] != '\0')
        buf_printf(&text, " in shard %s", a->shards);
    buf_printf(&text, "%s: %s%s%s", a != NULL && a->primary ? " (primary)" : "",
               what, reason == NULL ? "" : ": ", reason == NULL ? "" : reason);
    n->options.marked(n->options.ctx, buf_text(&text));
}

void
nemesis_skip(struct nemesis *n, const struct plan_entry *e, const char *reason)
{
    if (!e->ops->control)
        nemesis_count(n, &n->summary.skipped);
    /* An optional trigger may have many entries to spare. */
    if (e->on == NULL || e->required)
        nemesis_mark(n, e, NULL, "skipped", reason);
    nemesis_record(n, &(struct nemesis_step){.entry = e,
                                             .stage = FAULT_STAGE_SKIPPED,
                                             .error = reason});
}
