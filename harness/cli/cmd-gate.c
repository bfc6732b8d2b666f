/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal gate': a whole suite over lanes. */
#include "config.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "base/activity.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/output.h"
#include "base/rng.h"
#include "base/self.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/run/default-seed.h"
#include "harness/run/parts.h"
#include "harness/suites/gate/claims.h"
#include "harness/suites/gate/gate.h"
#include "harness/suites/gate/test-results.h"
#include "harness/suites/hunt/hunt.h"
#include "harness/suites/ledger/known.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/matrix.h"
#include "harness/suites/rows/providers/subjects.h"
#include "nemesis/plan/fault-names.h"

#define GATE_SUITE "release-gate"

/* Zero, or the exit status for words that do not go together. */
static int
gate_check(const struct command *self, struct gate_options *o, char **argv,
           int count, const char *tests, const char *write_tests)
{
    struct suggestion s = {.word = argv[0], .guesses = "systems"};

    o->suite = adhoc_take_suite(&o->target, argv, count);
    if (count > 0 && o->target.system == NULL && !adhoc_is_suite(argv[0]) &&
        !adhoc_is_system(argv[0]))
        suggest_consider_all(&s, parts_system_names());
    if (s.text[0] != '\0')
        return usage_error(self, "no suite or system '%s'%s", s.word, s.text);
    if ((count > 1 && o->suite == NULL) || (count > 0 && o->resume != NULL))
        return usage_error(self, "give one suite, or one gate to resume");
    if (count == 0 && o->target.system == NULL && o->resume == NULL &&
        write_tests == NULL && !o->quiet)
        log_warning("gate", "no system given, so this tests the reference "
                            "replica; 'ordeal gate ./DIR' tests yours");
    if (o->suite == NULL)
        o->suite = count == 1 ? argv[0] : GATE_SUITE;
    if (write_tests != NULL && tests == NULL)
        return usage_error(
            self, "--write-tests needs --tests, the tree that was tested");
    if (o->only != NULL && o->resume != NULL)
        return usage_error(self, "--resume continues with its own rows: leave "
                                 "out the suite and --only");
    if (o->repeat < 1 || o->repeat > MATRIX_ROWS_MAX)
        return usage_error(self, "--repeat: from 1 to %d", MATRIX_ROWS_MAX);
    return target_check_resume(self, &o->target, o->resume);
}

/* Adds the subject's classes that the word names, or that have its faults.
 * Returns whether there is one. */
static bool
gate_add_classes(const struct subject *s, const char *word,
                 struct strings *classes)
{
    const struct subject_class *exact = DICT_GET(s->classes, word);
    const struct fault_name *name = fault_names_resolve(word);
    bool found = false;

    if (name == NULL)
        return false;
    FOR_EACH (class, s->classes)
        FOR_EACH (fault, name->faults)
            if ((exact == NULL || exact == class) && class->untested == NULL &&
                fault_names_include(class->name, fault)) {
                strings_add(classes, class->name);
                found = true;
            }
    return found;
}

/* Sets 'only' to the canaries, the classes of the named faults, and the rows
 * of the named trials. */
static int
gate_choose_classes(const struct command *self, struct gate_options *o,
                    const char *list, struct buf *only)
{
    CLEANUP(subjects_release) struct subjects all = {0};
    CLEANUP(strings_release) struct strings classes = {0};
    CLEANUP_FREE char *words = fault_names_translate(list, FAULT_NAMES_SUITE);
    struct error err = {0};

    if (o->only != NULL || !derive_applies(o->suite, &o->target))
        return usage_error(self, "--nemesis needs a derived suite, as in "
                                 "'ordeal gate ./kv', and no --only");
    if (subjects_open(&all, &o->target, &err) < 0)
        return command_failed(self, &err);
    for (char *rest = words, *word; (word = strsep(&rest, ",")) != NULL;) {
        bool found = strcmp(word, CLASS_COMBINED) == 0;

        if (found)
            strings_add(&classes, word);
        for (size_t i = 0; i < all.count; i++)
            found |= gate_add_classes(&all.items[i], word, &classes);
        if (!found && !subjects_find_trial(&all, word, &classes))
            return usage_error(self, "--nemesis: no row has '%s'%s", word,
                               fault_names_suggest(word).text);
    }
    buf_puts(only, "*-@(canary");
    FOR_EACH (class, classes)
        buf_printf(only, "|%s", class);
    buf_puts(only, ")");
    o->only = buf_text(only);
    o->nemesis = list;
    return 0;
}

static int
gate_run_hunt(const struct gate_hunt_order *order, struct error *err)
{
    const struct hunt_options o = {.runner = command_globals.runner,
                                   .target = order->target,
                                   .part = order->part,
                                   .resume = order->resume ? order->dir : NULL,
                                   .dir = order->dir,
                                   .output = order->output,
                                   .known = order->known,
                                   .strategy = HUNT_AIMED,
                                   .budget_ns = order->budget_ns,
                                   .lanes = order->lanes,
                                   .seed = default_seed("hunt") >> 16,
                                   .quiet = true,
                                   .silent = true};
    enum run_status ignored; /* the gate's verdict reads the ledger */

    return hunt_run(&o, &ignored, err);
}

/* Returns the output directory that holds the gate to resume, so that its
 * bundles stay together; or NULL. The caller frees. */
static char *
gate_find_output(const char *resume)
{
    CLEANUP_FREE char *dir = resume == NULL || getenv("ORDEAL_OUTPUT") != NULL
                                 ? NULL
                                 : realpath(resume, NULL);
    char *parent = dir == NULL ? NULL : dirname(dir);

    return parent != NULL && strcmp(basename(parent), "gates") == 0
               ? xstrdup(dirname(parent))
               : NULL;
}

static int
gate_start(const struct command *self, struct gate_options *o,
           const char *tests, const char *write_tests)
{
    enum run_status status = STATUS_INTERNAL;
    const char *commit = getenv("ORDEAL_COMMIT"); /* the build knows it */
    struct error err = {0};
    json_auto_t *results =
        tests == NULL ? NULL : claims_tests(tests, commit, &err);

    if (o->quiet)
        activity_show(false);
    o->tests = results;
    if ((tests != NULL && results == NULL) ||
        (write_tests != NULL ? test_results_write(write_tests, results, &err)
                             : gate_run(o, &status, &err)) < 0)
        return command_failed(self, &err);
    return write_tests != NULL ? 0 : run_status_exit(status);
}

static int
gate_main(const struct command *self, int argc, char **argv)
{
    CLEANUP_FREE char *tree = self_build_tree(), *home = NULL;
    const char *tests = tree, *write_tests = NULL, *lanes = NULL,
               *nemesis = NULL, *share = NULL;
    CLEANUP(buf_release) struct buf only = {.max = SIZE_MAX / 2};
    struct gate_options o = {.runner = command_globals.runner,
                             .lanes = GATE_LANES_DEFAULT,
                             .repeat = 1,
                             .seed = GATE_SEED_ANY,
                             .target = target_default(),
                             .hunt = gate_run_hunt};
    const struct option_spec specs[] = {
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "clusters at the same time; auto: as many as the host carries "
         "(default: auto for a derived suite on this host, else 1)"},
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "end within this time: shorten windows, then leave out rows"},
        {"known", 0, OPTION_STRING, &o.known, "FILE",
         "accepted findings (default: " KNOWN_FILE " beside the system)"},
        {"strict", 0, OPTION_FLAG, &o.strict, NULL,
         "suspects that are not known fail the gate, too"},
        {"stop-on-violation", 0, OPTION_FLAG, &o.stop, NULL,
         "end at the first violation that is not known; --resume goes on"},
        {"window", 'w', OPTION_DURATION, &o.window_ns, "DURATION",
         "of every run; shortened windows are no evidence for a release"},
        {"seed", 's', OPTION_UINT, &o.seed, "NUMBER",
         "fixes the seeds of all runs (default: the suite's, or fresh)"},
        {"repeat", 0, OPTION_UINT, &o.repeat, "NUMBER",
         "run the whole suite this many times, with other seeds each time "
         "(default: 1)"},
        {"only", 0, OPTION_STRING, &o.only, "PATTERN",
         "only runs of such scenarios ('*-clock'); decides no release"},
        {"nemesis", 0, OPTION_STRING, &nemesis, "NAME,...",
         "only the rows of these classes, or of those with these faults"},
        {"resume", 0, OPTION_STRING, &o.resume, "DIR|last",
         "continue an interrupted gate"},
        {"part", 0, OPTION_STRING, &share, "I/N",
         "run or continue this share of the rows, for 'ordeal merge'"},
        {"tests", 0, OPTION_STRING, &tests, "DIR|FILE",
         "results of tests, for the claims: a build tree, or "
         "the " TEST_RESULTS_FILE " of one (default: this program's tree)"},
        {"write-tests", 0, OPTION_STRING, &write_tests, "FILE",
         "only write the results of --tests to a file"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where bundles go (default: runs, or $ORDEAL_OUTPUT)"},
        {"metrics", 0, OPTION_STRING, &o.metrics, "FILE",
         "also write the metrics for Prometheus here"},
        {"claims", 0, OPTION_FLAG, &o.claims, NULL,
         "print each claim with what is not proven of it"},
        {"quiet", 'q', OPTION_FLAG, &o.quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the result"},
    };
    struct error err = {0};
    int count, status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.target, argc,
                             argv, &count, &status) != OPTIONS_OK ||
        (status = gate_check(self, &o, argv, count, tests, write_tests)) != 0 ||
        (nemesis != NULL &&
         (status = gate_choose_classes(self, &o, nemesis, &only)) != 0))
        return status;
    if ((lanes != NULL && lanes_parse(lanes, &o.lanes, &err) < 0) ||
        part_parse(share, &o.part, &err) < 0)
        return usage_error(self, "%s", err.text);
    home = gate_find_output(o.resume);
    o.output = output_choose(o.output ?: home);
    return gate_start(self, &o, tests, write_tests);
}

const struct command command_gate = {
    .name = "gate",
    .synopsis = "SYSTEM [SUITE] [--budget DURATION] [options]\n"
                "       ordeal gate [SUITE] [--system NAME|DIR] [options]",
    .summary = "run a suite of tests in parallel, with one exit status",
    .details =
        "The first form runs on local nodes, and its default SUITE is ci. The "
        "second\nruns on virtual machines, and its default SUITE is " GATE_SUITE
        ".\n\n"
        "SUITE is ci, smoke, nightly, " GATE_SUITE ", another "
        "that ships, or a file.\nFor a system these four are derived from "
        "what the system serves and promises:\neach workload under each class "
        "of faults, and canaries that must be detected.\n'ordeal plan SUITE' "
        "prints the rows. A run that ends as 'infra' is retried once.\nCtrl-C "
        "ends the runs under way; --resume last runs the missing rows.\nThe "
        "exit status is that of the worst row; a missing, blocked or shortened "
        "row makes\na release at best 'insufficient'.\n\nWith --provider A,B, "
        "provider B adds the rows whose faults A cannot inject.",
    .run = gate_main,
};
