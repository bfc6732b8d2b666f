/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Says in what two replicas differ whose digests do, at the end of a trial. The
 * system's "dump" shows that best. Without one, the workload's reads may.
 *
 * Failure modes: the digests alone are the violation, so a dump or a read that
 * fails only leaves the note "state_diff" out.
 */
#include "config.h"

#include "base/json-get.h"
#include "base/log-template.h"
#include "base/signals.h"
#include "deployment/digests.h"
#include "harness/trial/trial-divergence.h"
#include "harness/trial/trial-internal.h"
#include "systems/program/program.h"

constexpr size_t DIVERGENCE_LINES_SHOWN = 4; /* of each node */
constexpr int DIVERGENCE_LINE_MAX = 200;
constexpr int64_t DIVERGENCE_READS_NS = 10 * NS_PER_S;

/* Counts the lines of 'text' in 'lines', each by 'step'. */
static void
divergence_count_lines(const char *text, int step, struct counts *lines)
{
    CLEANUP_FREE char *copy = result_text(text);

    for (char *rest = copy, *line; (line = strsep(&rest, "\n")) != nullptr;)
        if (line[0] != '\0')
            counts_add(lines, line, step);
}

static void
divergence_dump(struct trial *t, unsigned node, int step, struct counts *lines,
                struct error *err)
{
    const struct system_node n = system_node(trial_system(t), trial_cluster(t),
                                             node, t->deployment->remotes);
    CLEANUP_FREE char *file =
        xasprintf("nodes/%s/dump.txt", trial_cluster(t)->nodes[node].name);
    CLEANUP_FREE char *text = program_dump(&n, err);

    if (text == nullptr)
        return;
    divergence_count_lines(text, step, lines);
    if (t->records.bundle != nullptr)
        bundle_add(t->records.bundle, file, text, strlen(text), err);
}

/* An item of a list is a line, so that their order does not count. */
static void
divergence_count_answer(const struct operation *op, const struct fields *answer,
                        int step, struct counts *lines)
{
    json_auto_t *args = fields_to_json(&op->args),
                *all = fields_to_json(answer);
    json_t *value = json_object_get(all, "value"), *item;
    json_auto_t *items =
        json_is_array(value) ? json_incref(value) : json_pack("[O?]", value);
    CLEANUP_FREE char *asked = nullptr;
    size_t i;

    json_object_del(args, "claim");
    asked = json_dumps(args, JSON_COMPACT);
    json_array_foreach (items, i, item) {
        CLEANUP_FREE char *text =
            json_dumps(item, JSON_COMPACT | JSON_ENCODE_ANY);
        CLEANUP_FREE char *line =
            xasprintf("%s %s: %s", op->function, asked, text);

        counts_add(lines, line, step);
    }
}

static void
divergence_read(struct trial *t, const unsigned nodes[static 2],
                struct counts *lines)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + DIVERGENCE_READS_NS;
    CLEANUP(arena_release) struct arena a = {};
    struct workload *w = t->workload;
    struct workload_step step;

    for (unsigned cursor = 0;
         w->ops->sweep != nullptr && w->ops->sweep(w, &cursor, &a, &step) &&
         !step.op.mutation && !string_is(step.op.function, "drain") &&
         clock_now_ns(clock_monotonic()) < until_ns;) {
        CLEANUP(counts_release) struct counts pair = {};

        for (unsigned i = 0; i < 2; i++) {
            struct load_answer answer;

            if (load_ask(t->load, &step.op, (int)nodes[i], &answer,
                         &(struct error){}) < 0 ||
                answer.result.kind != EVENT_OK)
                return;
            divergence_count_answer(&step.op, &answer.result.fields,
                                    i == 0 ? 1 : -1, &pair);
        }
        counts_add_all(lines, &pair);
    }
}

/* Adds the lines that only one side has. Returns the first of them, or NULL. */
static const char *
divergence_note_side(struct note *note, const char *key,
                     const struct counts *lines, int sign)
{
    CLEANUP(buf_release) struct buf text = {.max = VALUE_STRING_MAX};
    const char *first = nullptr;
    size_t count = 0;

    FOR_EACH (line, *lines) {
        if (line->value * sign <= 0 || count++ >= DIVERGENCE_LINES_SHOWN)
            continue;
        buf_printf(&text, "%s%.*s", first == nullptr ? "" : " | ",
                   DIVERGENCE_LINE_MAX, line->name);
        first = first ?: line->name;
    }
    if (count > DIVERGENCE_LINES_SHOWN)
        buf_printf(&text, " | and %zu more", count - DIVERGENCE_LINES_SHOWN);
    note_text(note, key, buf_text(&text));
    return first;
}

static void
divergence_note(struct trial *t, const unsigned nodes[static 2],
                const struct counts *lines, bool dumped)
{
    const struct node *all = trial_cluster(t)->nodes;
    struct note note = {.name = "state_diff", .node = all[nodes[0]].name};
    const char *here = divergence_note_side(&note, "only_here", lines, 1);
    const char *there = divergence_note_side(&note, "only_there", lines, -1);
    const char *line = here ?: there;
    char word[LOG_TEMPLATE_MAX];

    if (line == nullptr) {
        arena_release(&note.arena);
        return;
    }
    note_text(&note, "other", all[nodes[1]].name);
    line += strspn(line, " \t");
    if (dumped)
        note_text(&note, "kind",
                  log_template(line, strcspn(line, " \t:=/,"), word));
    note_record(&note, t->records.history);
}

void
trial_diff_replicas(struct trial *t)
{
    CLEANUP(counts_release) struct counts lines = {};
    bool dumps = json_object_get(trial_system(t)->params, "dump") != nullptr;
    struct error err = {};
    unsigned nodes[2];

    if (!t->verdict.serves || signals_came() ||
        trial_system(t)->status == nullptr ||
        !digests_find_divergence(trial_system(t), trial_cluster(t), nodes))
        return;
    for (unsigned i = 0; dumps && i < 2 && err.kind == ERROR_NONE; i++)
        divergence_dump(t, nodes[i], i == 0 ? 1 : -1, &lines, &err);
    if (!dumps)
        divergence_read(t, nodes, &lines);
    if (err.kind == ERROR_NONE)
        divergence_note(t, nodes, &lines, dumps);
    else
        trial_remark(t, "'dump': %s", err.text);
}
