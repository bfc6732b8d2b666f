/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal runs' lists what 'ordeal serve' shows, from the same index; 'ordeal
 * prune' removes runs that say nothing new.
 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/serve/prune.h"
#include "artifacts/serve/view.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/print.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/cli/commands.h"
#include "harness/suites/tracking/open-findings.h"

#define RUNS_LINE_MAX (1u << 20)

/* An index that is up to date; NULL and err. */
static struct runs_index *
runs_open(const char *dir, struct error *err)
{
    struct runs_index *x = runs_index_open(output_directory(dir), err);

    if (x != NULL && runs_index_refresh(x, err) == 0)
        return x;
    runs_index_free(x);
    return NULL;
}

static void
runs_print_line(const char *status, const char *started, const char *dir,
                const char *path, const char *more)
{
    struct buf out;

    buf_init(&out, RUNS_LINE_MAX);
    buf_printf(&out, "%-12s ", status);
    view_time(&out, started);
    buf_printf(&out, "%*s", started[0] == '\0' ? 18 : 2, "");
    text_plain(&out, dir, strlen(dir));
    buf_puts(&out, "/");
    text_plain(&out, path, strlen(path));
    buf_puts(&out, *more == '\0' ? "" : "  ");
    text_plain(&out, more, strlen(more));
    terminal_printf(stdout, 13, "%s\n", buf_text(&out));
    buf_release(&out);
}

/* ---- runs ---- */

static json_t *
runs_row_json(sqlite3_stmt *row)
{
    json_t *ret = json_object(), *value;

    for (int i = 0; i < sqlite3_column_count(row); i++) {
        switch (sqlite3_column_type(row, i)) {
        case SQLITE_INTEGER:
            value = json_integer(sqlite3_column_int64(row, i));
            break;
        case SQLITE_FLOAT:
            value = json_real(sqlite3_column_double(row, i));
            break;
        case SQLITE_NULL:
            value = json_null();
            break;
        default:
            value = json_string(runs_index_text(row, i));
        }
        json_object_set_new(ret, sqlite3_column_name(row, i),
                            value == NULL ? json_string("(not UTF-8)") : value);
    }
    return ret;
}

static void
runs_list(struct runs_index *x, const char *dir, const struct query *q,
          uint64_t limit, bool as_json)
{
    const char *texts[FILTER_TEXTS];
    json_t *all = json_array();
    sqlite3_stmt *row;
    uint64_t count = 0;

    filter_texts(q, texts);
    row = runs_index_prepare(
        x,
        "SELECT path, status, scenario, system, workload, provider, bug, seed,"
        " started, ended, reason, phase, fault, ok, failed, unknown, doubtful,"
        " resolved, rate, recovery, bytes, canary FROM run WHERE " FILTER_SQL
        " ORDER BY started DESC, path DESC",
        texts, FILTER_TEXTS);
    while (sqlite3_step(row) == SQLITE_ROW) {
        const char *canary = runs_index_text(row, 21);

        if (limit > 0 && ++count > limit)
            continue;
        if (as_json)
            json_array_append_new(all, runs_row_json(row));
        else
            runs_print_line(
                *canary != '\0' ? "canary" : runs_index_text(row, 1),
                runs_index_text(row, 8), dir, runs_index_text(row, 0),
                *canary != '\0' ? canary : runs_index_text(row, 10));
    }
    sqlite3_finalize(row);
    if (as_json)
        print_json(stdout, all);
    else if (count > limit)
        printf("and %" PRIu64 " older ones: --limit 0 shows all\n",
               count - limit);
    json_decref(all);
}

static int
runs_main(const struct command *self, int argc, char **argv)
{
    uint64_t limit = 50;
    bool as_json = false;
    struct query q = {.items = {{"scenario", NULL},
                                {"status", NULL},
                                {"system", NULL},
                                {"checker", NULL},
                                {"night", NULL},
                                {"text", NULL}},
                      .count = FILTER_TEXTS};
    const struct option_spec specs[] = {
        {"scenario", 0, OPTION_STRING, &q.items[0].value, "PATTERN",
         "only runs of matching scenarios ('*-clock')"},
        {"status", 0, OPTION_STRING, &q.items[1].value, "STATUS",
         "only with this status; 'failed': all that did not pass"},
        {"system", 0, OPTION_STRING, &q.items[2].value, "NAME",
         "only runs of this system"},
        {"checker", 0, OPTION_STRING, &q.items[3].value, "NAME",
         "only where this checker found something"},
        {"night", 0, OPTION_STRING, &q.items[4].value, "YYYY-MM-DD",
         "only of that day (UTC)"},
        {"text", 0, OPTION_STRING, &q.items[5].value, "TEXT",
         "only with this text in path, reason, seed or bug"},
        {"limit", 0, OPTION_UINT, &limit, "NUMBER",
         "at most this many, the newest (default: 50); 0: all"},
        {"format", 0, OPTION_FORMAT, &as_json, "text|json", "how to print"},
    };
    struct error err = {0};
    struct runs_index *x;
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (count > 1)
        return usage_error(self, "one directory, please");
    x = runs_open(count == 1 ? argv[0] : NULL, &err);
    if (x == NULL && count == 1 && err.kind == ERROR_CONFIG)
        return usage_error(
            self, "%s; to select runs, use --system, --status or --limit",
            err.text);
    if (x == NULL)
        return command_failed(self, &err);
    runs_list(x, output_directory(count == 1 ? argv[0] : NULL), &q, limit,
              as_json);
    runs_index_free(x);
    return 0;
}

const struct command command_runs = {
    .name = "runs",
    .synopsis = "[DIR] [options]",
    .summary = "list runs, newest first",
    .details = "Those below DIR (default: runs, or $ORDEAL_OUTPUT). 'ordeal "
               "serve' shows the same\nin a browser, with trends.",
    .run = runs_main,
};

/* ---- prune ---- */

/* "20G", "1.5T": powers of 1000. */
static bool
prune_parse_size(const char *text, int64_t *ret)
{
    static const char units[] = "KMGT";
    char *end;
    double value = strtod(text, &end);
    const char *unit =
        *end == '\0' ? NULL : strchr(units, toupper((unsigned char)*end));

    if (end == text || !(value > 0) || (*end != '\0' && unit == NULL) ||
        (unit != NULL && end[1] != '\0' && strcmp(end + 1, "B") != 0))
        return false;
    for (const char *u = units; unit != NULL && u <= unit; u++)
        value *= 1000;
    if (value >= 9e18)
        return false;
    *ret = (int64_t)value;
    return *ret > 0;
}

/* What the plan comes to, after its lines. */
static void
prune_sum(const json_t *plan, int64_t bytes_left, unsigned open_count,
          const struct prune_options *o, bool removed)
{
    int64_t bytes = 0;
    unsigned failed = 0;
    const json_t *run;
    struct buf out;
    size_t i;

    json_array_foreach ((json_t *)plan, i, run) {
        bytes += json_get_int(run, "bytes");
        failed += !json_get_is(run, "status", "passed") &&
                  !json_get_is(run, "status", PRUNE_CANARY);
    }
    buf_init(&out, RUNS_LINE_MAX);
    buf_printf(&out, "%zu %s %s, ", i, i == 1 ? "run" : "runs",
               removed ? "removed" : "would go");
    view_bytes(&out, bytes);
    if (failed > 0)
        buf_printf(&out, "; %u of them DID NOT PASS", failed);
    buf_puts(&out, "; what stays has ");
    view_bytes(&out, bytes_left);
    if (o->bytes_max > 0 && bytes_left > o->bytes_max)
        buf_puts(&out, o->failures
                           ? ", which is more than --size"
                           : ", which is more than --size: runs that did not "
                             "pass go only with --failures");
    if (open_count > 0)
        buf_printf(&out, "\n%u %s for open findings", open_count,
                   open_count == 1 ? "run stays" : "runs stay");
    if (!removed && i > 0)
        buf_puts(&out, "\nNothing is removed yet: --yes does it");
    puts(buf_text(&out));
    buf_release(&out);
}

/* Each run has its line, when it is gone or would go. */
static int
prune_apply(struct runs_index *x, const json_t *plan, const char *dir, bool yes,
            struct error *err)
{
    const json_t *run;
    size_t i;

    if (yes && prune_clean(x, err) < 0)
        return -1;
    json_array_foreach ((json_t *)plan, i, run) {
        const char *path = json_get_string(run, "path");
        bool canary = json_get_is(run, "status", PRUNE_CANARY);

        if (yes && prune_remove(x, path, err) < 0)
            return -1;
        runs_print_line(canary ? "canary" : json_get_string(run, "status"),
                        json_get_string(run, "started"), dir, path,
                        canary ? PRUNE_CANARY : "");
    }
    return 0;
}

static int
prune_main(const struct command *self, int argc, char **argv)
{
    CLEANUP(open_findings_release) struct open_findings open = {0};
    struct prune_options o = {.keep = 20,
                              .shows_open_finding = open_findings_in_bundle,
                              .ctx = &open};
    const char *size = NULL, *dir;
    bool yes = false;
    const struct option_spec specs[] = {
        {"keep", 0, OPTION_UINT, &o.keep, "NUMBER",
         "newest passes of each scenario that stay (default: 20); of older "
         "ones one a week"},
        {"size", 0, OPTION_STRING, &size, "SIZE",
         "keep all runs below this size ('20G'): the oldest passes go first"},
        {"failures", 0, OPTION_FLAG, &o.failures, NULL,
         "let --size remove runs that did not pass, too"},
        {"yes", 0, OPTION_FLAG, &yes, NULL,
         "remove them; without it they are only listed"},
    };
    struct error err = {0};
    int64_t bytes_left;
    unsigned open_count;
    int count, status;
    struct runs_index *x;
    json_t *plan;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (count > 1)
        return usage_error(self, "one directory, please");
    if (size != NULL && !prune_parse_size(size, &o.bytes_max))
        return usage_error(
            self, "--size: '%s' is not a size such as 500M or 20G", size);
    dir = output_directory(count == 1 ? argv[0] : NULL);
    x = runs_open(dir, &err);
    if (x == NULL)
        return command_failed(self, &err);
    plan = prune_plan(x, &o, &bytes_left, &open_count);
    status = prune_apply(x, plan, dir, yes, &err);
    if (status == 0)
        prune_sum(plan, bytes_left, open_count, &o, yes);
    json_decref(plan);
    runs_index_free(x);
    return status < 0 ? command_failed(self, &err) : 0;
}

const struct command command_prune = {
    .name = "prune",
    .synopsis = "[DIR] [options]",
    .summary = "remove old runs that passed",
    .details =
        "Lists the runs that it would remove; --yes removes them. Runs that "
        "did not pass stay,\nunless --failures and --size ask for them. "
        "Unfinished runs, those that show an open\nfinding, and the newest "
        "pass of each scenario always stay.\n"
        "A gate's detected canaries go before any pass.",
    .run = prune_main,
};
