/* SPDX-License-Identifier: Apache-2.0 */
/* Composes the script from the parts in restart.sh, and tries it. */
#include "config.h"

#include <sys/param.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/process.h"
#include "base/self.h"
#include "base/signals.h"
#include "base/text/quote.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "nodes/guest-files.h"
#include "remote/local.h"
#include "systems/program/declared.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/session.h"
#include "workloads/catalog.h"

#define SCRIPT_TIMEOUT_MIN_S 30
#define SCRIPT_SETUP_S 60
#define SCRIPT_REQUEST_MS 2000
#define SCRIPT_REPRODUCED 1
/* With these a shell reports a missing program or library. */
#define SCRIPT_CANNOT_RUN 126
#define SCRIPT_NOT_FOUND 127

struct script {
    struct saved *saved;
    const struct system *system;
    const char *parts;
    struct cluster cluster; /* names and addresses */
    int64_t timeout_s;
    struct buf *out;
    size_t settings_end; /* in 'out' */
};

static void
script_put_part(struct script *c, const char *name)
{
    CLEANUP_FREE char *mark = xasprintf("#@ %s\n", name);
    const char *from = strstr(c->parts, mark), *end;

    from = from == NULL ? "" : from + strlen(mark);
    end = strstr(from, "#@ ") ?: from;
    buf_append(c->out, from, (size_t)(end - from));
}

static void
script_put_word(struct script *c, const char *before, const char *word,
                const char *after)
{
    buf_puts(c->out, before);
    text_shell(c->out, word);
    buf_puts(c->out, after);
}

/* Takes the JSON. */
static void
script_put_json(struct script *c, const char *before, json_t *json)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_COMPACT);

    script_put_word(c, before, text ?: "", "");
    json_decref(json);
}

/* ---- the sandbox and its nodes ---- */

static void
script_put_sandbox(struct script *c)
{
    CLEANUP(buf_release) struct buf summary = {.max = SAVED_TEXT_BYTES_MAX};

    saved_summarize(c->saved, &summary);
    buf_puts(c->out, "#!/bin/sh\n");
    for (char *rest = summary.data; rest != NULL && *rest != '\0';)
        buf_printf(c->out, "# %s\n", strsep(&rest, "\n"));
    script_put_part(c, "head");
    buf_printf(c->out, "TIMEOUT=${TIMEOUT:-%lld}\n", (long long)c->timeout_s);
    FOR_EACH (p, c->saved->programs) {
        buf_printf(c->out, "[ \"${%s-}\" ] || %s=", p->variable, p->variable);
        script_put_word(c, "", p->path, "\n");
    }
    c->settings_end = c->out->len;
    script_put_part(c, "sandbox");
    FOR_EACH (p, c->saved->programs) {
        const char *v = p->variable;

        buf_printf(c->out,
                   "    %s=$(realpath -e \"$%s\") || finish 2 'UNCLEAR: set "
                   "%s'\n    set -- \"$@\" --ro-bind \"$%s\" ",
                   v, v, v, v);
        if (p->name[0] == '\0')
            buf_printf(c->out, "\"$%s\"\n", v);
        else
            script_put_word(c, "", p->name, "\n");
    }
    script_put_part(c, "enter");
    script_put_part(c, node_set_count(c->saved->nodes) == 1 ? "loopback"
                                                            : "switch");
    script_put_part(c, "wait");
}

static void
script_put_secrets(struct script *c)
{
    CLEANUP(strings_release) struct strings passed = {0};
    const char *name;
    json_t *value;

    SAVED_EACH_NODE (c->saved, node) {
        json_t *env =
            json_object_get(system_at(c->system, node)->params, "env");

        json_object_foreach (env, name, value) {
            if (json_get_string(value, "secret") == NULL ||
                !strings_add(&passed, name))
                continue;
            if (passed.count == 1)
                script_put_part(c, "secret");
            script_put_word(c, "pass_secret ", name, " ");
            script_put_word(c, "", json_get_text(value, "secret"), "\n");
        }
    }
}

/* A described system has a shell command, and a built-in one a word a line. */
static int
script_put_start(struct script *c, const struct system_node *n,
                 struct error *err)
{
    struct arena *a = &c->saved->arena;
    CLEANUP_FREE char *file = json_object_get(c->system->params, "client")
                                  ? program_command_file(n, "start")
                                  : NULL;
    CLEANUP_FREE char *text =
        file_read(arena_printf(a, "%s/n%u%s", c->saved->disks, n->index + 1,
                               file ?: n->service->words),
                  SAVED_TEXT_BYTES_MAX, NULL, err);
    const char *end = "END";

    if (text == NULL)
        return -1;
    while (strstr(text, end) != NULL)
        end = arena_printf(a, "%s_", end);
    buf_printf(c->out, "\nstart n%u ", n->index + 1);
    text_shell(c->out, n->service->name);
    buf_printf(c->out, " <<'%s'\n%s", end, file == NULL ? "exec" : text);
    for (char *rest = text; file == NULL && rest != NULL && *rest != '\0';) {
        const char *word = strsep(&rest, "\n");

        script_put_word(c, word[0] == '-' ? " \\\n    " : " ", word, "");
    }
    buf_printf(c->out, "\n%s\n", end);
    return 0;
}

static int
script_put_nodes(struct script *c, struct error *err)
{
    char client[GUEST_ADDRESS_SIZE];

    guest_client_address(0, client);
    buf_puts(c->out,
             "\n# ---- the failure ----\n\nnode_path=" REMOTE_LOCAL_PATH "\n");
    if (node_set_count(c->saved->nodes) > 1)
        buf_printf(c->out, "ip address add %s/24 dev switch\n", client);
    for (unsigned i = 0; i < c->cluster.node_count; i++) {
        const struct node *n = &c->cluster.nodes[i];
        const char *line =
            environment_hosts_line(c->system, n, &c->saved->arena);

        buf_printf(c->out, "add_node %s %s ", n->name, n->cluster_address);
        script_put_word(c, "", line + strcspn(line, " ") + 1, "\n");
    }
    SAVED_EACH_NODE (c->saved, node) {
        struct system_node n = {.index = node,
                                .system = system_at(c->system, node)};

        /* The main service starts last. */
        for (unsigned i = 1; i <= n.system->service_count; i++) {
            n.service = &n.system->services[i % n.system->service_count];
            if (service_runs_on(n.service, node) &&
                n.service->process == NULL && script_put_start(c, &n, err) < 0)
                return -1;
        }
    }
    buf_puts(c->out, "\n");
    return 0;
}

/* ---- the check ---- */

/* Returns how the client protocol names a node (docs/CLIENTS.md). */
static json_t *
script_name_node(const struct script *c, unsigned node)
{
    const struct system *part = system_at(c->system, node);

    return json_pack(
        "{s:s, s:s, s:i, s:s*, s:O*}", "node", c->cluster.nodes[node].name,
        "host", c->cluster.nodes[node].cluster_address, "port",
        part->port_count == 0 ? 0 : part->ports[0], "role",
        part->role == NULL ? NULL : part->role->name, "ports",
        part->role == NULL ? NULL : json_object_get(part->params, "ports"));
}

static const char *
script_client_command(const struct script *c)
{
    const json_t *params = c->system->params;

    if (protocol_name(params) == NULL)
        return json_get_text(params, "client");
    return arena_printf(&c->saved->arena, "%s %s",
                        declared_applies(params)
                            ? "exec \"$REQUESTS_CLIENT\""
                            : "PATH=/usr/bin:$PATH exec python3 -BXutf8 "
                              "/saved/protocols/client.py",
                        protocol_name(params));
}

static void
script_put_client(struct script *c)
{
    const json_t *params = c->system->params;
    const char *name = c->saved->recording->scenario->workload;
    const struct workload_ops *workload = workload_find(name);
    const char *capability = workload == NULL ? name : workload->capability;
    CLEANUP_FREE char *command =
        environment_command(params, script_client_command(c));
    json_auto_t *captures =
        session_load_captures(c->system, c->saved->recording->bundle,
                              c->saved->state.crashes[0].at_ns);
    json_t *nodes = json_array(), *greeting;

    SAVED_EACH_NODE (c->saved, node) {
        if (system_at(c->system, node)->port_count > 0)
            json_array_append_new(nodes, script_name_node(c, node));
    }
    if (declared_applies(params)) {
        CLEANUP_FREE char *installed = self_find_program(DECLARED_PROGRAM);

        script_put_word(c, "installed_client=", installed, "\n");
        script_put_part(c, "requests");
    }
    script_put_word(c, "client=", command, "\n");
    greeting = program_greeting_for(c->system, &c->cluster, capability, nodes);
    if (json_object_size(captures) > 0)
        json_object_set(greeting, "prepared", captures);
    script_put_json(c, "greeting=", greeting);
    buf_printf(c->out, "\nunordered=%d\n",
               string_is(capability, "set") || string_is(capability, "bank") ||
                   string_is(capability, "queue"));
}

/* A client may keep large values in another place. */
static bool
script_is_padded(const struct script *c)
{
    const struct scenario *s = c->saved->recording->scenario;
    struct workload *w =
        workload_own(c->system, s->workload) != NULL
            ? NULL
            : workload_new(c->system, s->workload, s->workload_params, 0, 1,
                           &(struct error){0});
    bool padded = w != NULL && w->value_bytes > 0;

    if (w != NULL)
        w->ops->free(w);
    return padded;
}

static void
script_put_request(struct script *c, const char *function, const char *args,
                   unsigned node)
{
    json_t *request =
        json_pack("{s:i, s:s, s:o, s:i}", "id", 1, "function", function, "args",
                  json_loads(args, 0, NULL), "timeout_ms", SCRIPT_REQUEST_MS);

    if (script_is_padded(c))
        json_object_set_new(request, "padded", json_true());
    json_object_update_new(request, script_name_node(c, node));
    script_put_json(c, " \\\n    ", request);
}

/* Another node may be primary now, so any may answer, unless replicas may lag.
 */
static void
script_put_reads(struct script *c)
{
    const struct saved_failure *f = &c->saved->failure;
    unsigned count = c->cluster.node_count;
    node_set servers = layout_clients(&c->system->layout, count);

    for (const struct saved_read *r = f->reads; r < f->reads + f->read_count;
         r++) {
        unsigned first = 0;

        while (first + 1 < count &&
               strcmp(c->cluster.nodes[first].name, r->node) != 0)
            first++;
        buf_puts(c->out, "ask");
        for (unsigned i = 0; i < (c->system->promises.eventual ? 1 : count);
             i++)
            if (node_set_has(servers, (first + i) % count))
                script_put_request(c, r->function, r->args,
                                   (first + i) % count);
        script_put_word(c, "\nexpect_result ", r->fields, "\n");
    }
    script_put_part(c, "read-verdict");
}

static void
script_put_digests(struct script *c)
{
    buf_puts(c->out, "while :; do\n");
    SAVED_EACH_NODE (c->saved, node) {
        if (system_at(c->system, node)->status == NULL)
            continue;
        buf_puts(c->out, "    ask");
        script_put_request(c, PROGRAM_STATUS, "{}", node);
        script_put_word(c, "\n    compare_digest ",
                        system_group(c->system, node) ?: "", "\n");
    }
    buf_puts(c->out, "done\n");
}

static int
script_write(struct script *c, enum saved_symptom symptom, struct error *err)
{
    static const char *const functions[] = {[SAVED_EXIT] = "exit",
                                            [SAVED_WRONG_READ] = "read",
                                            [SAVED_DIVERGENCE] = "digest",
                                            [SAVED_OTHER] = "end"};
    const struct saved_failure *f = &c->saved->failure;

    buf_reset(c->out);
    script_put_sandbox(c);
    if (saved_needs_client(c->saved))
        script_put_part(c, "client");
    script_put_part(c, functions[symptom]);
    script_put_secrets(c);
    if (script_put_nodes(c, err) < 0)
        return -1;
    if (saved_needs_client(c->saved))
        script_put_client(c);
    if (symptom == SAVED_EXIT) {
        buf_printf(c->out, "expect_exit n%u ", f->node + 1);
        text_shell(c->out, f->service);
        buf_printf(c->out, " %d ", f->status);
        script_put_word(c, "", f->needle, "\n");
    } else if (symptom == SAVED_WRONG_READ) {
        script_put_reads(c);
    } else if (symptom == SAVED_DIVERGENCE) {
        script_put_digests(c);
    } else {
        script_put_part(c, "shell");
    }
    saved_put_stand_ins(c->saved, c->out, c->settings_end);
    return saved_write(c->saved, STATE_SCRIPT, c->out, 0755, err);
}

/* ---- trying it ---- */

/* A history adds fields of its own, which the script must not expect. They are
 * those that the client's result lacks; but a missing value means null. */
static void
script_learn_results(struct saved *s, char *output)
{
    struct saved_read *r = s->failure.reads;

    while (output != NULL && r < s->failure.reads + s->failure.read_count) {
        json_auto_t *response = json_loads(strsep(&output, "\n"), 0, NULL);
        json_auto_t *fields = json_loads(r->fields, 0, NULL);
        json_t *result = json_object_get(response, "result"), *value;
        CLEANUP_FREE char *text = NULL;
        const char *key;
        void *next;

        if (response == NULL)
            continue;
        json_object_foreach_safe(fields, next, key, value)
        {
            if (strcmp(key, "value") != 0 &&
                json_object_get(result, key) == NULL)
                json_object_del(fields, key);
        }
        text = json_dumps(fields, JSON_COMPACT);
        r->fields = arena_strdup(&s->arena, text ?: r->fields);
        r++;
    }
}

static int
script_try(struct script *c, enum saved_symptom symptom, struct error *err)
{
    struct saved *s = c->saved;
    CLEANUP(strings_release) struct strings argv = {0};
    CLEANUP(process_result_release) struct process_result result;
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) +
                          (c->timeout_s + SCRIPT_SETUP_S) * NS_PER_S;

    process_result_init(&result);
    if (script_write(c, symptom, err) < 0)
        return -1;
    strings_append(&argv, "env");
    strings_append(&argv, "TIMEOUT=");
    FOR_EACH (p, s->programs)
        strings_append(&argv, arena_printf(&s->arena, "%s=", p->variable));
    strings_append(&argv, "sh");
    strings_append(&argv, STATE_SCRIPT);
    s->script_shows =
        process_run(
            (const char *const *)argv.items,
            &(struct process_options){.directory = s->dir,
                                      .output_max = SAVED_TEXT_BYTES_MAX,
                                      .given_up = signals_came},
            deadline_ns, &result, &(struct error){0}) == 0 &&
        result.status == SCRIPT_REPRODUCED;
    /* The recording of a live trial stays, so a later save can do better. */
    if (!s->script_shows && !s->is_swept && signals_came())
        return error_set(err, ERROR_ENVIRONMENT, "interrupted");
    if (result.out.len > 0) {
        char *text =
            arena_strndup(&s->arena, result.out.data, result.out.len - 1);

        s->script_verdict =
            strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text;
    }
    script_learn_results(s, result.out.data);
    return 0;
}

/* Without a message, only an unusual status tells a failure from bad setup. */
static bool
script_can_check(const struct saved_failure *f)
{
    if (f->symptom != SAVED_EXIT)
        return f->symptom != SAVED_OTHER;
    return f->status != SCRIPT_CANNOT_RUN && f->status != SCRIPT_NOT_FOUND &&
           (f->needle[0] != '\0' || f->status > 2);
}

int
saved_write_script(struct saved *s, struct error *err)
{
    CLEANUP_FREE char *path =
        paths_data("harness/suites/saved-state/" STATE_SCRIPT);
    CLEANUP_FREE char *parts = file_read(path, SAVED_TEXT_BYTES_MAX, NULL, err);
    CLEANUP(buf_release) struct buf out = {.max = SAVED_TEXT_BYTES_MAX};
    enum saved_symptom symptom = s->failure.symptom;
    struct script c = {.saved = s,
                       .system = s->recording->system,
                       .parts = parts,
                       .cluster.node_count = s->recording->node_count,
                       .out = &out};

    if (parts == NULL)
        return -1;
    c.timeout_s = MAX(SCRIPT_TIMEOUT_MIN_S, c.system->recovery_ns / NS_PER_S);
    for (unsigned i = 0; i < c.cluster.node_count; i++) {
        c.cluster.nodes[i].index = i;
        snprintf(c.cluster.nodes[i].name, NODE_NAME_MAX, "n%u", i + 1);
        guest_address(i, c.cluster.nodes[i].cluster_address);
    }
    /* A withheld file may cause the very same error. */
    if (!script_can_check(&s->failure) || s->withheld.count > 0)
        return script_write(&c, SAVED_OTHER, err);
    if (script_try(&c, symptom, err) < 0)
        return -1;
    return symptom == SAVED_WRONG_READ && !s->script_shows
               ? script_try(&c, symptom, err)
               : 0;
}
