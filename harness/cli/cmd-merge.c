/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal merge': one result from the parts of a hunt or a gate. */
#include "config.h"

#include "base/clock.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/program/python.h"
#include "harness/cli/commands.h"
#include "harness/suites/gate/gate.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/hunt/hunt.h"

static int
merge_judge_gate(const struct gate_options *o, const char *dir,
                 enum run_status *ret, struct error *err)
{
    static const char *const problems[] = {
        "missing", "unfinished", "no-verdict", "doubled",
        "damaged", "foreign",    "other-build"};
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *file =
        json_load_file(arena_printf(&a, "%s/" GATE_FILE, dir), 0, NULL);
    json_t *notes = json_get_path(file, "parts", "notes"), *note;
    struct gate_state *state = gate_state_load(dir, err);
    size_t i;

    if (state == NULL)
        return -1;
    state->merged.incomplete =
        json_is_true(json_get_path(file, "parts", "incomplete"));
    state->merged.notes = arena_alloc(&a, (json_array_size(notes) + 1) *
                                              sizeof(struct part_note));
    json_array_foreach (notes, i, note) {
        struct part_note *n = &state->merged.notes[state->merged.note_count++];

        while (n->problem < PART_IGNORED &&
               !json_get_is(note, "problem", problems[n->problem]))
            n->problem++;
        n->text = json_get_text(note, "text");
        n->directory = json_get_string(note, "directory");
    }
    return gate_judge_merge(o, dir, state, ret, err);
}

/* A merge of gates also has one of their hunts, whose trials it counts itself.
 */
static int
merge_judge(const json_t *dirs, bool as_json, enum run_status *ret,
            struct error *err)
{
    const char *dir = json_get_string(dirs, "gate");
    const struct gate_options gate = {.runner = command_globals.runner,

                                      .as_json = as_json};
    const struct hunt_options hunt = {.runner = command_globals.runner,
                                      .dir = json_get_string(dirs, "hunt"),
                                      .as_json = as_json && dir == NULL,
                                      .silent = dir != NULL};

    if (hunt.dir != NULL && hunt_judge_merge(&hunt, ret, err) < 0)
        return -1;
    return dir == NULL ? 0 : merge_judge_gate(&gate, dir, ret, err);
}

static int
merge_main(const struct command *self, int argc, char **argv)
{
    const char *known_file = NULL, *output = NULL;
    bool strict = false, as_json = false;
    const struct option_spec specs[] = {
        {"known", 0, OPTION_STRING, &known_file, "FILE",
         "accepted findings (default: those that every part accepted)"},
        {"strict", 0, OPTION_FLAG, &strict, NULL,
         "suspects that are not known fail the merge, too"},
        {"output", 'o', OPTION_STRING, &output, "DIR",
         "where the result goes (default: runs, or $ORDEAL_OUTPUT)"},
        {"format", 0, OPTION_FORMAT, &as_json, "text|json",
         "how to print the result"},
    };
    CLEANUP(known_release) struct known known = {0};
    json_auto_t *request = NULL, *dirs = NULL;
    enum run_status status = STATUS_INTERNAL;
    struct error err = {0};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count == 0)
        return usage_error(self, "give the directories that hold the parts");
    if (known_load(&known, known_file, NULL, clock_wall_ns(), &err) < 0)
        return command_failed(self, &err);
    request = json_pack("{s:[], s:s, s:b, s:O*, s:o*}", "dirs", "output",
                        output_directory(output), "strict", strict, "known",
                        known.file, "known_file", json_string(known_file));
    for (int i = 0; i < count; i++)
        if (json_array_append_new(json_object_get(request, "dirs"),
                                  json_string(argv[i])) < 0)
            json_decref(TAKE(request));
    dirs = python_call("harness/suites/merge/merge.py", request, NULL, &err);
    if (dirs == NULL || merge_judge(dirs, as_json, &status, &err) < 0)
        return command_failed(self, &err);
    return run_status_exit(status);
}

const struct command command_merge = {
    .name = "merge",
    .synopsis = "DIR... [options]",
    .summary = "join the parts of a hunt or a gate into one verdict",
    .details =
        "Searches the directories, at any depth, for results of 'hunt --part' "
        "or\n"
        "'gate --part'. A violation in any part is a violation. A missing, "
        "unfinished or\ndamaged part makes the result 'insufficient' "
        "(docs/CI.md).",
    .run = merge_main,
};
