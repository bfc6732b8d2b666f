/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal logs': what one daemon wrote, from its node; or what all nodes say,
 * from the file that the holder of the cluster writes
 * (deployment/node-logs.h).
 */
#include "config.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/status.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/redact.h"
#include "harness/cli/commands.h"
#include "nodes/cluster.h"
#include "systems/program/environment.h"
#include "systems/system.h"

#define LOGS_TIMEOUT_NS (120 * NS_PER_S)
#define LOGS_WHOLE_BYTES_MAX 60000000
#define LOGS_POLL_NS (250 * NS_PER_MS)

struct logs_wish {
    char **nodes; /* none: all */
    int node_count;
    double from_s; /* on the clock of the lines */
    double read_s; /* of the last line so far */
};

static bool
logs_wanted(struct logs_wish *w, const char *line)
{
    double at_s = 0;
    char node[32] = "";

    /* A line without a time marks a gap. */
    if (sscanf(line, " %lfs %31s", &at_s, node) != 2)
        return w->read_s >= w->from_s;
    w->read_s = at_s;
    if (at_s < w->from_s)
        return false;
    for (int i = 0; i < w->node_count; i++)
        if (strcmp(w->nodes[i], node) == 0)
            return true;
    return w->node_count == 0;
}

/* Prints the whole lines before the offset 'end'. A server may log a token
 * before its response makes it a secret, so the file has some in clear. */
static void
logs_print_new(FILE *in, off_t end, const struct cluster *c,
               struct logs_wish *w)
{
    CLEANUP_FREE char *line = NULL;
    size_t size = 0;
    ssize_t len;

    if (ftello(in) < end)
        environment_hide_saved(c);
    while (ftello(in) < end && (len = getline(&line, &size, in)) > 0) {
        if (line[len - 1] != '\n') {
            fseeko(in, -len, SEEK_CUR);
            break;
        }
        if (!logs_wanted(w, line))
            continue;
        redact(line, (size_t)len);
        fwrite(line, 1, (size_t)len, stdout);
    }
    clearerr(in);
    fflush(stdout);
}

/* A trim replaces the file. Returns the one to go on with. */
static FILE *
logs_follow_trim(FILE *in, const char *path, const struct cluster *c,
                 struct logs_wish *w)
{
    struct stat st;
    FILE *trimmed;

    if (fstat(fileno(in), &st) < 0 || st.st_nlink > 0 ||
        (trimmed = fopen(path, "re")) == NULL)
        return in;
    logs_print_new(in, st.st_size, c, w);
    fclose(in);
    w->from_s = nextafter(w->read_s, INFINITY);
    return trimmed;
}

/* 'follow': until the cluster ends, or the reader of our output does. */
static int
logs_merged(const struct cluster *c, struct logs_wish *w, int64_t since_ns,
            bool follow, struct error *err)
{
    json_auto_t *state = command_state(c->runtime_dir, err);
    const char *path = json_get_string(state, "logs");
    bool held = follow;
    FILE *in;

    if (state == NULL)
        return -1;
    in = fopen(path, "re");
    if (in == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    if (since_ns > 0)
        w->from_s = json_get_number(state, "seconds") -
                    (double)since_ns / (double)NS_PER_S;
    do {
        struct stat st = {0};
        int pid;

        held =
            held && runtime_dir_owner(c->runtime_dir, &pid) && !ferror(stdout);
        in = logs_follow_trim(in, path, c, w);
        fstat(fileno(in), &st);
        if (held) /* the response with a token may still be on its way */
            clock_sleep_ns(clock_monotonic(), LOGS_POLL_NS);
        logs_print_new(in, st.st_size, c, w);
    } while (held);
    fclose(in);
    return 0;
}

static int
logs_whole(struct provider *p, const struct node *node, struct error *err)
{
    CLEANUP_FREE char *script =
        xasprintf("cat " SYSTEM_LOGS " | tail -c %d", LOGS_WHOLE_BYTES_MAX);
    const char *const argv[] = {"sh", "-c", script, NULL};
    const struct exec_options o = {.output_max = COLLECT_FILE_BYTES_MAX,
                                   .timeout_ns = LOGS_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct remote remote;
    int status;

    exec_result_init(&result);
    environment_hide_saved(&p->cluster);
    provider_remote(p, node->index, &remote);
    status = remote_exec(&remote, argv, &o, &result, err);
    remote_close(&remote);
    redact(result.out.data, result.out.len);
    fwrite(buf_text(&result.out), 1, result.out.len, stdout);
    fputs(buf_text(&result.err), stderr);
    if (result.out.len == LOGS_WHOLE_BYTES_MAX)
        fprintf(stderr,
                "ordeal logs: these are only the last %d MB; 'ordeal ssh %s' "
                "reaches the files\n",
                LOGS_WHOLE_BYTES_MAX / 1000000, node->name);
    return status;
}

static int
logs_main(const struct command *self, int argc, char **argv)
{
    const char *name = NULL;
    int64_t since_ns = 0;
    bool follow = false;
    const struct option_spec specs[] = {
        {"follow", 'f', OPTION_FLAG, &follow, NULL,
         "follow the logs until the cluster ends"},
        {"since", 's', OPTION_DURATION, &since_ns, "DURATION",
         "only what came within this time, as 30s"},
        COMMAND_CLUSTER_OPTION(&name),
    };
    struct logs_wish w = {.nodes = argv};
    struct provider provider;
    struct error err = {0};
    int exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv,
                      &w.node_count, &exit_status) != OPTIONS_OK)
        return exit_status;
    if (command_attach(name, &provider, &err) < 0)
        return command_failed(self, &err);
    exit_status = 0;
    for (int i = 0; i < w.node_count && exit_status == 0; i++)
        if (cluster_node(&provider.cluster, argv[i]) == NULL)
            exit_status = usage_error(self, "no node '%s'", argv[i]);
    if (exit_status == 0 &&
        (w.node_count == 1 && !follow && since_ns == 0
             ? logs_whole(&provider, cluster_node(&provider.cluster, argv[0]),
                          &err)
             : logs_merged(&provider.cluster, &w, since_ns, follow, &err)) < 0)
        exit_status = command_failed(self, &err);
    provider_close(&provider);
    return exit_status;
}

const struct command command_logs = {
    .name = "logs",
    .synopsis = "[NODE...] [options]",
    .summary = "the logs of all nodes, in order of arrival",
    .details =
        "For one node, without --follow and --since, its daemon's whole log. "
        "Otherwise the lines\nof all nodes, or of those named, each with its "
        "time on this host's clock since the\ncluster was made.",
    .run = logs_main,
};
