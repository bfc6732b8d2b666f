/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal replay': its options. harness/replay does the work. */
#include "config.h"

#include "base/arena.h"
#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/run/guest.h"
#include "systems/program/environment.h"

/* Puts the secrets that the system reads from files into our environment. */
static void
replay_read_secrets(const char *bundle)
{
    CLEANUP_FREE char *path = xasprintf("%s/system.json", bundle);
    json_auto_t *params = json_load_file(path, 0, NULL);

    environment_hide(params);
}

static int
replay_main(const struct command *self, int argc, char **argv)
{
    const char *until = NULL, *exec = NULL, *node = NULL, *gdb = NULL;
    const char *core = NULL, *output = NULL;
    struct option_list copy = {0};
    json_t *copies;
    bool shell = false, quiet = false, as_json = false;
    const struct option_spec specs[] = {
        {"until", 0, OPTION_STRING, &until, "MOMENT",
         "freeze the run there: 3.7s, an event's number, or violation-200ms "
         "(default with the next options: violation)"},
        {"exec", 0, OPTION_STRING, &exec, "COMMAND",
         "run this in the frozen guest, and exit with its status"},
        {"shell", 0, OPTION_FLAG, &shell, NULL, "a shell in the frozen guest"},
        {"node", 0, OPTION_STRING, &node, "NODE",
         "--exec and --shell run on this node"},
        {"gdb", 0, OPTION_STRING, &gdb, "NODE[:PROCESS]",
         "open the node's daemon in this host's gdb"},
        {"core", 0, OPTION_STRING, &core, "NODE[:PROCESS]",
         "write a core file of it, with its program and libraries"},
        {"copy", 0, OPTION_LIST, &copy, "NODE:PATH",
         "copy a file or directory of the node"},
        {"output", 'o', OPTION_STRING, &output, "DIR",
         "where cores and copies go (default: at-TIME)"},
        {"quiet", 'q', OPTION_FLAG, &quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &as_json, "text|json",
         "how to print the comparison"},
    };
    struct error err = {0};
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (output_latest(NULL, argv, count) != 1)
        return usage_error(self, "which bundle? Name exactly one");
    replay_read_secrets(argv[0]);
    copies = json_array();
    for (unsigned i = 0; i < copy.count; i++)
        json_array_append_new(copies, json_string(copy.items[i]));
    guest_become("replay",
                 json_pack("{s:s, s:s?, s:s?, s:b, s:s?, s:s?, s:s?, s:o, "
                           "s:s?, s:b, s:b}",
                           "bundle", argv[0], "until", until, "exec", exec,
                           "shell", shell, "node", node, "gdb", gdb, "core",
                           core, "copy", copies, "output", output, "quiet",
                           quiet, "json", as_json),
                 &err);
    return command_failed(self, &err);
}

const struct command command_replay = {
    .name = "replay",
    .synopsis = "[BUNDLE] [options]",
    .summary = "repeat a deterministic run exactly, or look inside it",
    .details =
        "BUNDLE is from 'ordeal pin' or 'ordeal run --provider deterministic' "
        "(default:\nruns/latest). The exit status is 0 if every file comes out "
        "the same, and 2 if one\ndiffers. With --until, the run stops at that "
        "moment instead (docs/HUNT.md):\n\n"
        "    ordeal replay --until violation-200ms --gdb n2\n"
        "    ordeal replay --until 3.7s --node n1 --exec 'ls -l /data'",
    .run = replay_main,
};
