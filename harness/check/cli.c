/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command 'ordeal check': options in, one judgement per operand out, the
 * worst verdict as exit status.
 */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/report.h"
#include "analyzer/formats/formats.h"
#include "analyzer/formats/ordeal/export.h"
#include "analyzer/imports/import.h"
#include "analyzer/judge/findings.h"
#include "analyzer/judge/judge-model.h"
#include "analyzer/properties.h"
#include "artifacts/held.h"
#include "base/json-get.h"
#include "base/map.h"
#include "base/options.h"
#include "base/output.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "harness/check/bundle-look.h"
#include "harness/check/join.h"
#include "harness/check/progress-line.h"
#include "harness/check/sources.h"

#define CLI_EXIT_UNKNOWN 2
#define CLI_EXIT_USAGE 64
#define CLI_EXIT_DIFFERS 65
#define CLI_JOBS_MAX 256

struct cli {
    struct analyzer_options options;
    struct option_list checkers, ignored;
    const char *semantics, *memory, *jobs;
    bool json, join, list, list_models, list_formats;
    struct read_limit limit;
    int status;         /* the worst so far */
    struct join joined; /* with --join */
    unsigned judged;
    struct map only_processes; /* of the histories that have one client */
};

static const struct command cli_command = {
    .name = "check",
    .synopsis = "[HISTORY|BUNDLE...] [options]",
    .summary = "check a history or a bundle offline",
    .details =
        "Reads histories of our runs, Jepsen, Maelstrom, Knossos, Elle,\n"
        "Porcupine, etcd's robustness tests, LiMo or AllocDB.  Each operand "
        "is a\n"
        "file, the directory of a "
        "run, a whole store of runs, or a tar or zip\n"
        "archive of these; gzip and zstd are unpacked, '-' is standard input.\n"
        "Without an operand it reads standard input, or on a terminal the "
        "latest bundle.\n"
        "A model checks every history; those of the allocator go through "
        "domain\n"
        "checkers as well.\n"
        "\n"
        "examples:\n"
        "  ordeal check runs/latest\n"
        "  ordeal check --cluster default      (that of 'ordeal up', so far)\n"
        "  ordeal check store/latest --model list-append       (Jepsen's)\n"
        "  ordeal check etcd.log --certificate c.json && ordeal-verify c.json "
        "etcd.log\n"
        "\n"
        "exit status: 0 valid, 1 invalid, 2 unknown, 64 bad usage, 65 a "
        "bundle\n"
        "whose files are not those that the run wrote; of several histories "
        "the\n"
        "worst (invalid, then 65, 64, unknown)",
};

static void
cli_list(bool json)
{
    json_t *all = json_array();

    for (unsigned i = 0; checker_registry[i] != NULL; i++) {
        const struct checker_ops *c = checker_registry[i];

        if (!json)
            printf("%-22s %s%s\n", c->name, c->description,
                   c->runs_only ? " (runs only)" : "");
        json_array_append_new(
            all, json_pack("{s:s, s:s, s:b}", "checker", c->name, "description",
                           c->description, "runs_only", c->runs_only));
    }
    if (json) {
        print_json(stdout, all);
    }
    json_decref(all);
}

/* A name and a line about it, or an object in the array. */
static void
cli_list_entry(json_t *all, const char *kind, const char *name,
               const char *description)
{
    if (all == NULL)
        printf("%-22s %s\n", name, description);
    else
        json_array_append_new(all, json_pack("{s:s, s:s}", kind, name,
                                             "description", description));
}

static void
cli_list_registry(const struct cli *cli)
{
    json_t *all = cli->json ? json_array() : NULL;

    for (unsigned i = 0; cli->list_models && model_registry[i] != NULL; i++)
        cli_list_entry(all, "model", model_registry[i]->name,
                       model_registry[i]->description);
    for (unsigned i = 0; cli->list_models && import_models[i] != NULL; i++)
        cli_list_entry(all, "model", import_models[i]->name,
                       import_models[i]->description);
    for (unsigned i = 0; cli->list_formats && format_registry[i] != NULL; i++)
        cli_list_entry(all, "format", format_registry[i]->name,
                       format_registry[i]->description);
    if (all != NULL) {
        print_json(stdout, all);
    }
    json_decref(all);
}

/* "4G", "512M", "65536". */
static bool
cli_bytes(const char *value, size_t *ret)
{
    static const char units[] = "KMG";
    char *end;
    unsigned long long n;
    const char *unit;
    unsigned shift;

    errno = 0;
    n = strtoull(value, &end, 10);
    unit = *end == '\0' ? NULL : strchr(units, *end);
    shift = unit == NULL ? 0 : 10 * (unsigned)(unit - units + 1);
    *ret = (size_t)n << shift;
    return value[0] != '-' && errno == 0 && n > 0 && n <= SIZE_MAX >> shift &&
           (*end == '\0' || (unit != NULL && end[1] == '\0'));
}

/* Checks the values that the option parser takes as text; 0 or 64. */
static int
cli_apply(struct cli *cli)
{
    struct analyzer_options *o = &cli->options;
    size_t jobs = 0;

    for (const char **name = cli->checkers.items; *name != NULL; name++)
        if (checker_find(*name) == NULL)
            return usage_error(&cli_command,
                               "there is no checker '%s' (--list shows all)",
                               *name);
    /* Copied from an error or from a history it may have its colon. */
    for (const char **name = cli->ignored.items; *name != NULL; name++)
        *name += **name == ':';
    if (o->version_order != NULL)
        o->version_order += *o->version_order == ':';
    if (o->idempotency_key != NULL)
        o->idempotency_key += *o->idempotency_key == ':';
    o->checkers = cli->checkers.count > 0 ? cli->checkers.items : NULL;
    o->ignore = cli->ignored.count > 0 ? cli->ignored.items : NULL;
    o->knossos = strcmp(cli->semantics, "knossos") == 0;
    if (!o->knossos && strcmp(cli->semantics, "strict") != 0)
        return usage_error(&cli_command,
                           "--semantics is strict or knossos, not '%s'",
                           cli->semantics);
    if (cli->memory != NULL && !cli_bytes(cli->memory, &o->memory_bytes))
        return usage_error(&cli_command, "invalid size: %s", cli->memory);
    if (cli->jobs != NULL &&
        (!cli_bytes(cli->jobs, &jobs) || jobs > CLI_JOBS_MAX))
        return usage_error(&cli_command, "--jobs is from 1 to %d, not '%s'",
                           CLI_JOBS_MAX, cli->jobs);
    o->jobs = (unsigned)jobs;
    if (o->deadline_ns == 0)
        return usage_error(&cli_command, "--deadline must be above zero");
    if (o->deadline_ns < 0)
        o->deadline_ns = ANALYZER_DEADLINE_DEFAULT_NS; /* it was not given */
    o->program_timeout_ns = o->deadline_ns;
    cli->limit = (struct read_limit){.duration_ns = o->deadline_ns,
                                     .memory_bytes = o->memory_bytes > 0
                                                         ? o->memory_bytes
                                                         : CHECK_MEMORY_DEFAULT,
                                     .file_bytes = o->memory_bytes};
    o->limit = &cli->limit;
    o->brief = !cli->json && !terminal_is_verbose();
    o->columns = cli->json ? 0 : terminal_columns(STDOUT_FILENO);
    return 0;
}

/* As options_parse. */
static enum options_outcome
cli_parse(struct cli *cli, int argc, char **argv, int *ret_count,
          int *ret_status)
{
    struct analyzer_options *o = &cli->options;
    const struct option_spec specs[] = {
        {"checker", 'c', OPTION_LIST, &cli->checkers, "NAME",
         "only this checker (may be repeated)"},
        {"program", 0, OPTION_STRING, &o->program, "COMMAND",
         "also run this checker program on the history of a run; without it "
         "no program runs"},
        {"from", 0, OPTION_STRING, &o->from, "FORMAT",
         "format of the file (default: detected)"},
        {"model", 'm', OPTION_STRING, &o->model, "MODEL",
         "data type to check against (default: detected)"},
        {"semantics", 0, OPTION_STRING, &cli->semantics, "WHICH",
         "meaning of 'fail': strict (a refused compare-and-set was observed; "
         "default) or knossos (it tells nothing)"},
        {"initial", 0, OPTION_STRING, &o->initial, "VALUE",
         "what the state begins with (default: the model's)"},
        {"version-order", 0, OPTION_STRING, &o->version_order, "FIELD",
         "the field with each transaction's commit timestamp or revision, "
         "which orders the writes to a key"},
        {"idempotency-key", 0, OPTION_STRING, &o->idempotency_key, "FIELD",
         "the field that the retries of an operation share; each operation "
         "must "
         "be executed once"},
        {"negative-balances", 0, OPTION_FLAG, &o->overdrafts, NULL,
         "a bank whose accounts may be overdrawn"},
        {"ignore", 0, OPTION_LIST, &cli->ignored, "FIELD",
         "a field, or an unused key, value or answer, that does not matter "
         "(may be repeated)"},
        {"join", 0, OPTION_FLAG, &cli->join, NULL,
         "the files are one history, ordered by their times (one file for each "
         "client)"},
        {"deadline", 'd', OPTION_DURATION, &o->deadline_ns, "DURATION",
         "for each history, reading included; what is not decided by then is "
         "unknown (default 120s)"},
        {"memory", 0, OPTION_STRING, &cli->memory, "BYTES",
         "cap of reading and of the engines, with K, M or G (default 4G)"},
        {"jobs", 'j', OPTION_STRING, &cli->jobs, "N",
         "threads (default: one per processor)"},
        {"certificate", 0, OPTION_STRING, &o->certificate, "FILE",
         "write what proves the verdict (ordeal-verify)"},
        {"core", 0, OPTION_STRING, &o->core, "FILE",
         "write the contradiction alone as a history (.jsonl, .edn or .json)"},
        {"html", 0, OPTION_STRING, &o->html, "FILE",
         "write the explanation as one HTML file"},
        {"format", 0, OPTION_FORMAT, &cli->json, "text|json",
         "how to print the result (default text)"},
        {"list", 'l', OPTION_FLAG, &cli->list, NULL, "list the checkers"},
        {"list-models", 0, OPTION_FLAG, &cli->list_models, NULL,
         "list the models"},
        {"list-formats", 0, OPTION_FLAG, &cli->list_formats, NULL,
         "list the formats"},
    };

    return options_parse(&cli_command, specs, ARRAY_LEN(specs), false, argc,
                         argv, ret_count, ret_status);
}

/* A violation is never masked; a history that cannot be read is no verdict,
 * and what a changed bundle says is worth little. */
static int
cli_worst(int a, int b)
{
    static const int order[] = {1, CLI_EXIT_DIFFERS, CLI_EXIT_USAGE,
                                CLI_EXIT_UNKNOWN};

    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        if (a == order[i] || b == order[i])
            return order[i];
    return 0;
}

static void
cli_print_properties(const json_t *saved, FILE *out)
{
    const json_t *properties = json_object_get(saved, "properties");
    CLEANUP(buf_release) struct buf text = {.max = PROPERTIES_TEXT_MAX};

    buf_puts(&text, "  held: ");
    held_put_claims(&text, properties, "\n  held: ");
    buf_puts(&text, "\n");
    held_put_untested(&text, properties, terminal_is_verbose(),
                      "  not tested: ");
    fputs(buf_text(&text), out);
}

static void
cli_print(const struct cli *cli, const struct source *s,
          const struct bundle_look *look, const struct analysis *a)
{
    const struct workload_result *result = a->whole;
    json_auto_t *saved = analysis_save(a);
    CLEANUP_FREE char *text = NULL;
    size_t len;
    FILE *out;

    if (cli->json) {
        json_object_set(saved, "bundle", look->found);
        json_object_set_new(saved, "history", json_string(s->name));
        if (s->lines != NULL)
            json_object_set_new(saved, "joined_lines", json_string(s->lines));
        print_json(stdout, saved);
        return;
    }
    out = open_memstream(&text, &len);
    if (out == NULL)
        arena_out_of_memory(0);
    if (result->evidence != NULL) {
        report_print(a, s->name, out);
        judge_model_print_how(result, out);
    } else {
        judge_model_print(result, s->name, out);
    }
    bundle_look_print(look, out);
    if (result_verdict(result) == VERDICT_VALID)
        cli_print_properties(saved, out);
    if (s->lines != NULL && result_verdict(result) != VERDICT_VALID)
        fprintf(out, "\nlines: %s\n", s->lines);
    fclose(out);
    terminal_print(stdout, text, strlen("INVALID  "));
}

/* A history that could not be read within the limits is undecided. */
static void
cli_print_unread(const struct cli *cli, const char *name)
{
    CLEANUP(analysis_free_p)
    struct analysis *a = analysis_undecided(cli->limit.reached);
    json_auto_t *saved = analysis_save(a);

    if (!cli->json) {
        printf("unknown: %s\n  %s\n", name, cli->limit.reached);
        return;
    }
    json_object_set_new(saved, "history", json_string(name));
    print_json(stdout, saved);
}

/* What is read from another place than people know it by has its name in
 * errors, too. */
static void
cli_fail(struct cli *cli, const struct source *s, const struct error *err)
{
    size_t len = strlen(s->path);
    bool begins = strncmp(err->text, s->path, len) == 0;

    if (cli->limit.reached != NULL) {
        cli_print_unread(cli, s->name);
        cli->status = cli_worst(cli->status, CLI_EXIT_UNKNOWN);
        return;
    }
    fprintf(stderr, "ordeal check: %s%s\n", begins ? s->name : "",
            err->text + (begins ? len : 0));
    if (s->lines != NULL)
        fprintf(stderr, "lines: %s\n", s->lines);
    cli->status = cli_worst(cli->status, CLI_EXIT_USAGE);
}

/* A binary history without its seal may lack the events that show a violation.
 * JSONL needs no seal, and a run that is under way has none yet. */
static void
cli_expect_seal(const struct source *s, const struct bundle_look *look,
                struct workload_result *result)
{
    const json_t *evidence = result->evidence;
    CLEANUP(input_close_p) struct input *in = NULL;
    struct error ignored;

    if (evidence == NULL || json_get_bool(evidence, "sealed") ||
        result_verdict(result) != VERDICT_VALID ||
        json_get_is(look->found, "state", "running"))
        return;
    in = input_open(s->path, &ignored);
    if (json_get_bool(evidence, "exported") ||
        (in != NULL && format_guess(in, &ignored) == &format_ordeal))
        string_set(&result->reason, UNSEALED_REASON);
}

/* The export of a run is checked as that run, unless it has been edited or an
 * option asks for another reading of its op maps. */
static int
cli_analyze(const struct source *s, struct analyzer_options o,
            struct analysis **ret, struct error *err)
{
    CLEANUP(export_release) struct run_export export = {0};
    CLEANUP(analysis_free_p) struct analysis *certified = NULL;

    if (!o.joined && o.idempotency_key == NULL && o.version_order == NULL &&
        export_restore(&export, s->path, o.limit, err) < 0)
        return -1;
    if (export.file == NULL ||
        (o.model != NULL && strcmp(o.model, export.model) != 0))
        return analyzer_run(s->path, &o, ret, err);
    o.model = export.model;
    if (export.edited_line != 0) {
        fprintf(stderr,
                "ordeal check: %s:%llu differs from the run's event, so the "
                "file is checked like any other history\n",
                s->name, (unsigned long long)export.edited_line);
        return analyzer_run(s->path, &o, ret, err);
    }
    /* A certificate is about the bytes of the given file. */
    if (o.certificate != NULL && analyzer_run(s->path, &o, &certified, err) < 0)
        return -1;
    o.from = o.model = o.certificate = NULL;
    return analyzer_run(export.path, &o, ret, err);
}

static void
cli_conclude(struct cli *cli, const struct source *s,
             const struct bundle_look *look, struct analysis *a)
{
    const struct model_result *m = a->whole->by_model;

    if (cli->options.checkers == NULL)
        bundle_look_add(look, a->whole);
    findings_add(a->whole, NULL);
    cli_expect_seal(s, look, a->whole);
    cli->status = cli_worst(cli->status, result_exit_status(a->whole));
    cli_print(cli, s, look, a);
    if (m != NULL && m->only_process.present)
        map_intern(&cli->only_processes,
                   map_key((uint64_t)m->only_process.value));
}

static void
cli_check_source(void *arg, const struct source *s)
{
    struct cli *cli = arg;
    struct analyzer_options options = cli->options;
    struct progress_line line;
    struct bundle_look look;
    CLEANUP(analysis_free_p) struct analysis *a = NULL;
    struct error err = {0};

    options.name = s->name;
    options.run = &s->run;
    options.joined = s->lines != NULL;
    if (s->empty && options.from == NULL)
        options.from = format_jepsen_edn.name;
    bundle_look_init(&look, s->path);
    bundle_look_warn(&look, s->name, stderr);
    options.recorded = look.recorded;
    progress_line_start(&line);
    options.progress = &line.progress;
    int status = cli_analyze(s, options, &a, &err);
    progress_line_stop(&line);
    if (status < 0)
        cli_fail(cli, s, &err);
    else
        cli_conclude(cli, s, &look, a);
    if (bundle_look_differences(&look) > 0)
        cli->status = cli_worst(cli->status, CLI_EXIT_DIFFERS);
    cli->judged++;
    bundle_look_release(&look);
}

static void
cli_join_source(void *arg, const struct source *s)
{
    struct cli *cli = arg;
    struct error err = {0};

    if (join_add(&cli->joined, s->name, s->path, &cli->limit, &err) < 0)
        cli_fail(cli, s, &err);
}

/* A history that lacks one of its files gets no verdict. */
static void
cli_check_joined(struct cli *cli)
{
    read_limit_start(&cli->limit);
    if (cli->status == 0)
        cli_check_source(
            cli, &(struct source){.name = "the joined files",
                                  .path = cli->joined.path,
                                  .lines = buf_text(&cli->joined.lines)});
    join_release(&cli->joined);
}

static void
cli_suggest_join(const struct cli *cli)
{
    if (cli->judged > 1 && cli->only_processes.count == cli->judged)
        fprintf(cli->json ? stderr : stdout,
                "\nEach file has the operations of a different client, and was "
                "checked alone.\nIf they are one history, use --join.\n");
}

static void
cli_check(struct cli *cli, const char *given)
{
    const char *path = strcmp(given, "-") == 0 ? "/dev/stdin" : given;
    const struct sources sources = {.sink = cli->join ? cli_join_source
                                                      : cli_check_source,
                                    .arg = cli,
                                    .any_format = cli->options.from != NULL,
                                    .limit = &cli->limit};
    struct error err = {0};

    read_limit_start(&cli->limit);
    if (sources_spool(path, &cli->limit, &err) < 0 ||
        sources_each(&sources, path, &err) < 0)
        cli_fail(cli, &(struct source){.name = path, .path = path}, &err);
}

/* SIGTERM and Ctrl-C end the check with the evidence there is; the second
 * one ends the process. */
static atomic_bool cli_stop;

static void
cli_signal(int signo)
{
    (void)signo;
    atomic_store(&cli_stop, true);
}

static void
cli_catch_signals(struct cli *cli)
{
    struct sigaction action = {.sa_handler = cli_signal,
                               .sa_flags = (int)SA_RESETHAND};

    cli->options.stop = cli->limit.stop = &cli_stop;
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
}

/* A script whose variable or pipe is empty must not get the verdict of another
 * history. Returns the number of operands, or 0 after a message. */
static int
cli_choose_operands(struct cli *cli, char **argv, int count)
{
    static char standard_input[] = "-";
    struct error err = {0};
    struct stat st;

    for (int i = 0; i < count; i++)
        if (argv[i][0] == '\0') {
            usage_error(&cli_command, "operand %d is empty", i + 1);
            return 0;
        }
    if (count > 0 || isatty(STDIN_FILENO)) {
        if ((count = output_latest(NULL, argv, count)) == 0)
            usage_error(&cli_command, "which history?");
        return count;
    }
    read_limit_start(&cli->limit);
    if (sources_spool("/dev/stdin", &cli->limit, &err) < 0) {
        cli_fail(cli, &(struct source){.name = "-", .path = "-"}, &err);
        return 0;
    }
    if (fstat(STDIN_FILENO, &st) < 0 || st.st_size == 0) {
        usage_error(&cli_command, "which history? Standard input is empty; "
                                  "name a file, 'latest' or a --cluster");
        return 0;
    }
    argv[0] = standard_input;
    return 1;
}

int
analyzer_cli(int argc, char **argv)
{
    struct cli cli = {.semantics = "strict", .options.deadline_ns = -1};
    int status = 0, count;

    if (cli_parse(&cli, argc, argv, &count, &status) != OPTIONS_OK ||
        (status = cli_apply(&cli)) != 0)
        return status;
    if (cli.list)
        cli_list(cli.json);
    if (cli.list_models || cli.list_formats)
        cli_list_registry(&cli);
    if (cli.list || cli.list_models || cli.list_formats)
        return 0;
    if ((count = cli_choose_operands(&cli, argv, count)) == 0)
        return cli.status ?: CLI_EXIT_USAGE;
    cli_catch_signals(&cli);
    for (int i = 0; i < count; i++)
        cli_check(&cli, argv[i]);
    if (cli.join)
        cli_check_joined(&cli);
    cli_suggest_join(&cli);
    map_release(&cli.only_processes);
    return cli.status;
}
