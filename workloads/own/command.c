/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A test command as the workload. Each operation "test" is one run of it on a
 * client host, and the result is its exit status with the end of its output.
 * The checker test_command makes the verdict from these.
 *
 * Failure modes: a run that hangs, is killed or cannot start has an unknown
 * outcome, and breaks the workload.
 */
#include "config.h"

#include <inttypes.h>

#include "base/file.h"
#include "base/params.h"
#include "base/program/talk.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "base/text/utf8.h"
#include "systems/oci/oci.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "workloads/own/own.h"
#include "workloads/plain.h"

#define COMMAND_TIMEOUT_NS (600 * NS_PER_S)
#define COMMAND_OUTPUT_MAX 4096 /* in the history */
#define COMMAND_EARLIER_MAX 32768
#define COMMAND_EARLIER_LINE_MAX 400
#define COMMAND_LOGS_MAX 8 /* of runs that did not pass */

struct command {
    struct own own;
    uint64_t seed;
    int64_t run_count;
    atomic_uint log_count;
};

struct command_client {
    struct client base;
    struct command *workload;
    const struct system *system;
    const struct cluster *cluster;
    uint64_t id;
    struct oci_image image; /* zeroed: the command runs on this host */
};

/* ---- the command line ---- */

static int
command_fill(const struct system *s, const json_t *declaration,
             struct words_place place, struct buf *ret, struct error *err)
{
    place.client_port = s->port_count == 0 ? 0 : s->ports[0];
    return words_fill_command(ret, json_object_get(declaration, "command"),
                              &place, "'command'", err);
}

int
own_command_check(const struct system *s, const json_t *declaration,
                  struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    struct cluster none = {0};
    struct words_place place = program_place(&none, 0, s->params);

    if (json_get_string(declaration, "image") != NULL &&
        oci_check(json_get_string(declaration, "image"),
                  json_get_string_or(declaration, "directory",
                                     json_get_string(s->params, "directory")),
                  err) < 0)
        return error_wrap_key(err, "image");
    words_place_any(&place, &none);
    if (command_fill(s, declaration, place, &text, err) < 0)
        return error_at(err, "command");
    if (buf_text(&text)[strspn(buf_text(&text), " \n")] == '\0')
        return error_key(err, "command", "'command' is empty");
    return 0;
}

static void
command_enter_image(const struct command_client *c, const char *command,
                    struct buf *out)
{
    CLEANUP_FREE char *program = protocol_python("oci/in-image.py", "");
    const char *name;
    json_t *value;

    buf_puts(out, program);
    text_shell(out, c->image.root);
    buf_puts(out, " ");
    text_shell(out, command);
    json_object_foreach (json_object_get(c->system->params, "env"), name, value)
        if (json_object_get(value, "secret") != NULL)
            buf_printf(out, " %s", name);
}

/* Writes the script of one run. *ret is the way to its node. */
static int
command_script(const struct command_client *c, const struct operation *op,
               unsigned node, struct buf *out, struct dial_way *ret,
               struct error *err)
{
    const struct cluster *cluster = c->cluster;
    node_set nodes = layout_clients(&c->system->layout, cluster->node_count);
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    const char *comma = "";

    buf_puts(out, "exec 2>&1 </dev/null\nexport ORDEAL_ENDPOINTS=");
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct dial_way way = {0};

        if (!node_set_has(nodes, i) ||
            !dial_find_way(cluster->dialer, i,
                           system_at(c->system, i)->ports[0],
                           cluster_client_host(cluster, c->id), &way))
            continue;
        buf_printf(out, "%s%s:%d", comma, way.address, way.port);
        if (comma[0] == '\0' || i == node)
            *ret = way;
        comma = ",";
    }
    if (comma[0] == '\0')
        return error_set(err, ERROR_ENVIRONMENT,
                         "no node has an address that it can reach");
    buf_printf(out,
               " ORDEAL_HOST=%s ORDEAL_PORT=%d ORDEAL_RUN=%" PRId64
               " ORDEAL_RUN_SEED=%" PRIu64 "\n",
               ret->address, ret->port, fields_number(&op->args, "run"),
               (c->workload->seed + (uint64_t)fields_number(&op->args, "run")) %
                   INT32_MAX);
    if (command_fill(c->system, c->workload->own.base.own,
                     program_place(cluster, node, c->system->params), &text,
                     err) < 0)
        return -1;
    if (c->image.root == NULL)
        buf_puts(out, buf_text(&text));
    else
        command_enter_image(c, buf_text(&text), out);
    return 0;
}

/* ---- one run ---- */

static bool
command_is_inconclusive(const struct command *w, int status)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(w->own.base.own, "inconclusive"), i,
                        item) {
        if (json_integer_value(item) == status)
            return true;
    }
    return false;
}

/* Keeps the output of the last run that passed, and of the first others. */
static void
command_save(const struct command_client *c, const struct operation *op,
             bool passed, const struct buf *output)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR, c->cluster->runtime_dir);
    CLEANUP_FREE char *path = passed
                                  ? xasprintf("%s/test-passed.log", dir)
                                  : xasprintf("%s/test-%" PRId64 ".log", dir,
                                              fields_number(&op->args, "run"));
    FILE *file = passed || c->workload->log_count++ < COMMAND_LOGS_MAX
                     ? fopen(path, "we")
                     : NULL;

    if (file == NULL)
        return; /* a full disk costs the log, not the run */
    fwrite(buf_text(output), 1, output->len, file);
    fclose(file);
}

/* Returns the end of the output as UTF-8 without control characters. */
static char *
command_tail(struct arena *a, const struct buf *output, size_t max)
{
    size_t len = output->len < max ? output->len : max;
    char *text = arena_alloc(a, len + 1);
    json_auto_t *valid = NULL;

    memcpy(text, buf_text(output) + output->len - len, len);
    len = terminal_strip(text, len);
    for (; len > 0 && utf8_continues(text[0]); len--)
        text++;
    while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == ' '))
        len--;
    valid = json_stringn(text, len);
    for (size_t i = 0; i < len; i++)
        if (text[i] == '\0' || (valid == NULL && (text[i] & 0x80) != 0))
            text[i] = '?';
    text[len] = '\0';
    return text;
}

/* Keeps the lines before the tail that may report a failure. The checker knows
 * the test frameworks, and decides. */
static void
command_keep_earlier(struct arena *a, const struct talk *talk,
                     struct fields *fields)
{
    const struct buf *output = &talk->read;
    static const char *const signs[] = {"FAIL", "not ok ", "ERROR: test",
                                        "panic: "};
    CLEANUP(buf_release) struct buf kept = {.max = 2 * COMMAND_EARLIER_MAX};
    const char *at = buf_text(output), *end = at + output->len;

    while (end - at > COMMAND_OUTPUT_MAX && kept.len < COMMAND_EARLIER_MAX) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        size_t len = (size_t)((newline == NULL ? end : newline) - at);
        size_t most = utf8_cut(at, len, COMMAND_EARLIER_LINE_MAX);
        bool keep = memmem(at, most, "ERROR", 5) != NULL &&
                    memmem(at, most, ".py::", 5) != NULL;

        for (size_t i = 0; i < ARRAY_LEN(signs); i++)
            keep |= memmem(at, most, signs[i], strlen(signs[i])) != NULL;
        if (keep)
            buf_printf(&kept, "%.*s\n", (int)most, at);
        at += len + (newline != NULL);
    }
    if (kept.len > 0)
        fields_set_string(a, fields, "earlier",
                          command_tail(a, &kept, kept.len));
    if (kept.len >= COMMAND_EARLIER_MAX || talk->cut)
        fields_set_bool(a, fields, "earlier_cut", true);
}

static void
command_conclude(struct command_client *c, const struct operation *op,
                 const struct talk *talk, int status, int64_t timeout_ns,
                 struct arena *a, struct attempt_result *ret)
{
    const char *tail = command_tail(a, &talk->read, COMMAND_OUTPUT_MAX);
    const char *line = strrchr(tail, '\n');
    char what[TALK_ENDING_MAX];

    if (status == TALK_CANCELLED) {
        ret->error = "interrupted";
        return;
    }
    if (status >= 0)
        fields_set_int(a, &ret->fields, "exit", status);
    if (command_is_inconclusive(c->workload, status)) {
        ret->kind = EVENT_FAIL;
        ret->error = "inconclusive";
        ret->again = true;
        return;
    }
    command_save(c, op, status == 0, &talk->read);
    if (status != 0) {
        fields_set_string(a, &ret->fields, "output", tail);
        command_keep_earlier(a, talk, &ret->fields);
    }
    if (!talk_ended_badly(status, timeout_ns, what)) {
        ret->kind = EVENT_OK;
        return;
    }
    ret->error = status == TALK_TIMED_OUT ? "timeout" : "died";
    own_break(&c->workload->own,
              "run %" PRId64 " of the test command %s%s%.200s",
              fields_number(&op->args, "run"), what,
              tail[0] == '\0' ? "" : "; its last line: ",
              line == NULL ? tail : line + 1);
}

static void
command_invoke(struct client *base, const struct operation *op, unsigned node,
               int64_t load_timeout_ns, struct arena *a,
               struct attempt_result *ret)
{
    struct command_client *c = (struct command_client *)base;
    struct own *o = &c->workload->own;
    int64_t timeout_ns = o->base.attempt_timeout_ns;
    CLEANUP(buf_release) struct buf script = {.max = 2 * WORDS_COMMAND_MAX};
    CLEANUP_FREE char *hosts = environment_host_names(
        c->system, c->cluster, cluster_client_host(c->cluster, c->id));
    CLEANUP(talk_release) struct talk talk;
    CLEANUP_FREE char *text = NULL;
    struct dial_way way = {0};
    struct error err = {0};
    int status;

    (void)load_timeout_ns; /* other phases ask for shorter ones */
    *ret = (struct attempt_result){.kind = EVENT_UNKNOWN, .redirect = -1};
    talk_init(&talk, NULL, &err);
    talk.hosts = hosts;
    /* A run may take long, and the user wants the end. */
    if (signals_came()) {
        ret->kind = EVENT_FAIL;
        ret->error = "interrupted";
        return;
    }
    if (command_script(c, op, node, &script, &way, &err) == 0)
        text = environment_command(o->system_params, buf_text(&script));
    if (text == NULL ||
        talk_start(&talk, (const char *const[]){"sh", "-c", text, NULL},
                   own_directory(o), way.network, &err) < 0) {
        ret->error = "not_started";
        own_break(o, "the test command did not start: %s", err.text);
        return;
    }
    status = talk_wait(&talk, timeout_ns, &o->base.aborted);
    if (status != 0)
        buf_puts(&talk.read, talk.said); /* the leash's own errors */
    redact(talk.read.data, talk.read.len);
    command_conclude(c, op, &talk, status, timeout_ns, a, ret);
}

static void
command_client_free(struct client *base)
{
    struct command_client *c = (struct command_client *)base;

    oci_release(&c->image);
    free(c);
}

static struct client *
command_client_new(struct workload *w, const struct system *s,
                   uint64_t client_id, struct error *err)
{
    static const struct client_ops ops = {.invoke = command_invoke,
                                          .free = command_client_free};
    CLEANUP_FREE char *dir =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR, w->cluster->runtime_dir);
    const struct oci_request request = {
        .reference = json_get_string(w->own, "image"),
        .directory = own_directory((struct own *)w),
        .given_up = signals_came};
    struct oci_image image = {0};
    struct command_client *c;

    if (dir_make(dir, 0700, err) < 0 ||
        (request.reference != NULL && oci_open(&request, &image, err) < 0))
        return NULL;
    c = xcalloc(1, sizeof(*c));
    *c = (struct command_client){.base.ops = &ops,
                                 .workload = (struct command *)w,
                                 .system = s,
                                 .cluster = w->cluster,
                                 .id = client_id,
                                 .image = image};
    return &c->base;
}

/* ---- the workload ---- */

static void
command_next(struct workload *w, unsigned client, struct arena *a,
             struct workload_step *ret)
{
    struct command *c = (struct command *)w;
    json_auto_t *operation =
        json_pack("{s:s, s:{s:I}}", "function", "test", "args", "run",
                  (json_int_t)++c->run_count);

    own_step(&c->own, client, operation, a, ret);
}

static void
command_free(struct workload *w)
{
    own_release((struct own *)w);
    free(w);
}

struct workload *
own_command_new(const struct own_spec *spec, struct error *err)
{
    static const struct workload_ops ops = {.setup = plain_no_setup,
                                            .next = command_next,
                                            .done = plain_done,
                                            .client_new = command_client_new,
                                            .free = command_free};
    struct command *c = xcalloc(1, sizeof(*c));
    struct workload *w = &c->own.base;

    own_init(&c->own, spec, &ops);
    c->seed = spec->seed;
    w->clients_max = 1;
    w->attempt_timeout_ns = COMMAND_TIMEOUT_NS;
    w->give_up_ns = 1; /* a run is never retried */
    if (params_whole(w->own, "parallel", 1, CLIENT_COUNT_MAX, &w->clients_max,
                     err) == 0 &&
        params_duration(w->own, "timeout", &w->attempt_timeout_ns, err) == 0 &&
        generator_params(spec->name, c->own.params, NULL, 0, NULL, 0, err) == 0)
        return w;
    command_free(w);
    return NULL;
}
