/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client that is a program of the user's: one attempt is one line to it, and
 * its answer says what is certain (docs/CLIENTS.md).
 *
 *   -> {"protocol":1, ...}                 <- {"protocol":1}      once
 *   -> {"id":7,"function":"read", ...}     <- {"id":7,"outcome":"ok", ...}
 *
 * The shipped protocol clients speak the same lines, from workers.h's
 * processes. Declared requests need no process: their engine (declared.h) gets
 * the same messages as values, in this thread.
 *
 * Failure modes: a program that is silent past the deadline, ends, or answers
 * anything that the protocol does not allow costs this attempt, which is then
 * unknown: it is killed, and the next attempt starts another one.  A program
 * that does not start has sent nothing: that attempt failed.
 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/program/any-json.h"
#include "base/program/exchange.h"
#include "base/program/remembers.h"
#include "base/program/talk.h"
#include "base/text/redact.h"
#include "base/text/utf8.h"
#include "systems/api/api.h"
#include "systems/api/call.h"
#include "systems/functions.h"
#include "systems/own.h"
#include "systems/program/declared.h"
#include "systems/program/environment.h"
#include "systems/program/padding.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "systems/program/session.h"
#include "systems/program/workers.h"

/* An interpreter on a busy host takes its time. */
#define PROGRAM_START_TIMEOUT_NS (20 * NS_PER_S)
/* A client keeps the attempt's timeout itself; only one that hangs does not. */
#define PROGRAM_GRACE_NS (1 * NS_PER_S)
/* Libraries print notices when they are loaded, before the greeting. */
#define PROGRAM_NOTICES_MAX 100
#define PROGRAM_ERROR_MAX 64       /* of the name of an error */
#define PROGRAM_HTTP_ERROR_MAX 160 /* with the message of a web server */
#define PROGRAM_REQUEST_MAX 1024
/* Well below what the engine passes on, so that its cut splits no secret. */
#define PROGRAM_RESPONSE_MAX 240
#define PROGRAM_EXCHANGE_MAX 8192

/* Attempts of all clients. A read that is not a snapshot must overlap none. */
static struct {
    atomic_ulong begun, ended;
} program_mutations;

struct program_client {
    struct client base;
    const struct cluster *cluster;
    /* NULL: its nodes cannot move, or this is a status program. */
    const struct system *system;
    unsigned address_changes; /* the cluster's count when 'hosts' was made */
    json_t *params;
    struct layout layout;
    const char *capability;
    const json_t *own; /* the workload, if the user has named its functions */
    bool sends_calls;  /* of systems/api */
    char *session;     /* its directory */
    bool eventual;     /* the promise */
    bool retried;      /* an operation may be sent again after it took effect */
    uint64_t client_id;
    int from; /* dial()'s */
    struct talk talk;
    bool shipped;            /* the program is not a user's */
    struct workers *workers; /* of a shipped one in Python */
    struct worker *worker;
    struct declared_client *declared; /* runs instead of a program */
    char *hosts;                      /* talk.hosts */
    struct dial_way way; /* to the node named first, when it was started */
    bool greeted;        /* the program that runs has answered its first line */
    struct buf answer;
    uint64_t asked;
};

/* ---- the program ---- */

static void
program_end(struct program_client *pc)
{
    declared_close(TAKE(pc->declared));
    if (pc->worker != NULL)
        workers_end_client(pc->workers, TAKE(pc->worker), &pc->talk);
    else
        talk_end(&pc->talk);
}

static void
program_update_hosts(struct program_client *pc, const struct system *s)
{
    free(pc->hosts);
    pc->address_changes = pc->cluster->address_changes;
    pc->talk.hosts = pc->hosts =
        environment_host_names(s, pc->cluster, pc->from);
}

/* Where the program finds the node; false: nowhere now. */
static bool
program_way(const struct program_client *pc, unsigned node,
            struct dial_way *ret)
{
    const struct role *r = layout_role(&pc->layout, node);
    uint16_t port = r == NULL ? program_port(pc->params) : r->port;

    *ret = (struct dial_way){0};
    return port != 0 &&
           dial_find_way(pc->cluster->dialer, node, port, pc->from, ret);
}

/* The first node to which it sends operations. */
static unsigned
program_first_node(const struct layout *l, const struct cluster *c)
{
    return node_set_at(layout_clients(l, c->node_count), 0);
}

/* Adds "role" and "ports", as the program reaches them, to a node's entry. */
static json_t *
program_add_role(const struct program_client *pc, unsigned node, json_t *entry)
{
    const struct role *r = layout_role(&pc->layout, node);
    json_t *ports, *reached, *port;
    size_t i;

    if (r == NULL)
        return entry;
    ports = json_get_path(pc->params, ROLES_KEY, r->name, "ports");
    if (ports == NULL)
        ports = json_object_get(pc->params, "ports");
    reached = json_array();
    json_array_foreach (ports, i, port) {
        struct dial_way way = {0};

        dial_find_way(pc->cluster->dialer, node,
                      (uint16_t)json_integer_value(port), pc->from, &way);
        json_array_append_new(reached, json_integer(way.port));
    }
    json_object_set_new(entry, "role", json_string(r->name));
    json_object_set_new(entry, "ports", reached);
    return entry;
}

/* Those that it can reach; the driver's own asks about one. */
static json_t *
program_nodes(const struct program_client *pc, unsigned first)
{
    json_t *nodes = json_array();

    for (unsigned i = 0; i < pc->cluster->node_count; i++) {
        struct dial_way way;

        if ((pc->from != DIAL_FROM_DRIVER || i == first) &&
            program_way(pc, i, &way))
            json_array_append_new(
                nodes, program_add_role(pc, i,
                                        json_pack("{s:s, s:s, s:i}", "node",
                                                  pc->cluster->nodes[i].name,
                                                  "host", way.address, "port",
                                                  (int)way.port)));
    }
    return nodes;
}

static json_t *
program_greeting(const struct program_client *pc, json_t *nodes)
{
    json_t *greeting =
        json_pack("{s:i, s:I, s:s?, s:o}", "protocol", PROGRAM_PROTOCOL,
                  "client", (json_int_t)pc->client_id, "capability",
                  pc->capability, "nodes", nodes);
    node_set servers = layout_clients(&pc->layout, pc->cluster->node_count);

    if (protocol_name(pc->params) == NULL)
        return greeting;
    json_object_set_new(greeting, "options", protocol_options(pc->params));
    if (pc->own == NULL)
        json_object_set_new(
            greeting, "functions",
            json_deep_copy(json_object_get(functions_stock(), pc->capability)));
    json_object_set_new(greeting, "hosts", json_string(pc->hosts));
    json_object_set_new(greeting, "session", json_string(pc->session));
    /* Without a model or a checker, nothing expects to see a write. */
    if (pc->eventual || (pc->own != NULL && own_model(pc->own) == NULL &&
                         json_object_get(pc->own, "checker") == NULL))
        json_object_set_new(greeting, "eventual", json_true());
    if (pc->retried)
        json_object_set_new(greeting, "retried", json_true());
    json_object_set_new(greeting, "servers",
                        json_integer(node_set_count(servers)));
    return greeting;
}

json_t *
program_greeting_for(const struct system *s, const struct cluster *c,
                     const char *capability, json_t *nodes)
{
    const struct program_client pc = {
        .cluster = c,
        .params = s->params,
        .layout = s->layout,
        .capability = capability,
        .own = own_declaration(s->params, capability)};

    return program_greeting(&pc, nodes);
}

/* One line there, one back.  Takes 'question'. */
static enum talk_outcome
program_talk(struct program_client *pc, json_t *question, int64_t timeout_ns)
{
    CLEANUP_FREE char *text = json_dumps(question, JSON_COMPACT);
    CLEANUP_FREE char *line = xasprintf("%s\n", text);

    json_decref(question);
    return talk_ask(&pc->talk, line,
                    clock_now_ns(clock_monotonic()) + timeout_ns, &pc->answer);
}

/* "it wrote 'hello'", or how else it failed to answer. */
static void
program_complaint(const struct program_client *pc, enum talk_outcome outcome,
                  char ret[static 200])
{
    static const char *const words[] = {[TALK_ANSWERED] = "wrote",
                                        [TALK_SILENT] = "does not answer",
                                        [TALK_ENDED] = "ended",
                                        [TALK_TOO_LONG] =
                                            "wrote a line without end"};

    if (outcome == TALK_ANSWERED)
        snprintf(ret, 200, "it wrote '%.150s'", buf_text(&pc->answer));
    else
        snprintf(ret, 200, "it %s", words[outcome]);
}

static int
program_greet(struct program_client *pc, unsigned node, struct error *err)
{
    int64_t deadline_ns =
        clock_now_ns(clock_monotonic()) + PROGRAM_START_TIMEOUT_NS;
    enum talk_outcome outcome =
        program_talk(pc, program_greeting(pc, program_nodes(pc, node)),
                     PROGRAM_START_TIMEOUT_NS);
    json_auto_t *json = NULL;
    char what[200];

    program_complaint(pc, outcome, what);
    for (unsigned i = 0; outcome == TALK_ANSWERED && i < PROGRAM_NOTICES_MAX;
         i++) {
        json = json_loadb(buf_text(&pc->answer), pc->answer.len,
                          JSON_REJECT_DUPLICATES, NULL);
        if (json_is_object(json))
            break;
        json_decref(TAKE(json));
        outcome = talk_ask(&pc->talk, "", deadline_ns, &pc->answer);
    }
    pc->greeted = json_get_int(json, "protocol") == PROGRAM_PROTOCOL;
    if (pc->greeted)
        return 0;
    if (json != NULL)
        program_complaint(pc, outcome, what);
    program_end(pc);
    talk_note(&pc->talk, "no {\"protocol\":1} came: %s", what);
    return error_set(err, ERROR_ENVIRONMENT,
                     "the client program should answer the first line with "
                     "{\"protocol\":%d}, but %s%s%s",
                     PROGRAM_PROTOCOL, what,
                     talk_last_line(&pc->talk)[0] == '\0' ? "" : "; it said: ",
                     talk_last_line(&pc->talk));
}

/* One that still runs is fine. */
static int
program_launch(struct program_client *pc, unsigned node, struct error *err)
{
    CLEANUP_FREE char *command = NULL;
    const char *directory = json_get_string(pc->params, "directory");
    /* Some SDKs truncate the file, so each program gets its own. */
    static const char script[] =
        "export ANTITHESIS_SDK_LOCAL_OUTPUT=\"$1/" SYSTEM_CLIENTS_DIR
        "/" PROGRAM_ASSERTIONS "$$\"; exec sh -c \"$2\"";

    if (program_client_runs(&pc->base))
        return 0;
    if (!program_way(pc, node, &pc->way))
        return error_set(
            err, ERROR_ENVIRONMENT,
            "%s has no address that a program on this host can reach",
            pc->cluster->nodes[node].name);
    pc->greeted = declared_applies(pc->params);
    if (pc->greeted) {
        json_auto_t *greeting = program_greeting(pc, program_nodes(pc, node));

        pc->declared =
            declared_open(pc->params, pc->cluster, pc->from, greeting, err);
        return pc->declared == NULL ? -1 : 0;
    }
    if (pc->workers != NULL) {
        /* A status must not wait for the load's clients. */
        pc->worker =
            workers_start_client(pc->workers, pc->way.network,
                                 pc->capability == NULL, &pc->talk, err);
        return pc->worker == NULL ? -1 : 0;
    }
    command =
        environment_command(pc->params, json_get_text(pc->params, "client"));
    return talk_start(&pc->talk,
                      (const char *const[]){"sh", "-c", script, "sh",
                                            pc->cluster->runtime_dir, command,
                                            NULL},
                      directory, pc->way.network, err);
}

static int
program_start(struct program_client *pc, unsigned node, struct error *err)
{
    if (program_launch(pc, node, err) < 0)
        return -1;
    return pc->greeted ? 0 : program_greet(pc, node, err);
}

/* ---- an attempt ---- */

static json_t *
program_question(struct program_client *pc, const struct operation *op,
                 unsigned node, const struct dial_way *way, int64_t timeout_ns)
{
    json_t *question = json_pack(
        "{s:I, s:s, s:o, s:s, s:s, s:i, s:I}", "id", (json_int_t)++pc->asked,
        "function", op->function, "args",
        pc->own == NULL ? padding_expand(op, pc->base.value_bytes)
                        : any_json_from_fields(&op->args),
        "node", pc->cluster->nodes[node].name, "host", way->address, "port",
        (int)way->port, "timeout_ms", (json_int_t)(timeout_ns / NS_PER_MS));
    const struct role *r = layout_role(&pc->layout, node);
    char id[ID128_TEXT_SIZE];

    if (r != NULL)
        json_object_set_new(question, "role", json_string(r->name));
    if (pc->base.hangs_up && pc->shipped)
        json_object_set_new(question, "hang_up", json_true());
    if (pc->base.write_at_ns > 0 && pc->shipped)
        json_object_set_new(question, "write_at_ns",
                            json_integer(pc->base.write_at_ns));
    if (pc->base.value_bytes > 0)
        json_object_set_new(question, "padded", json_true());
    if (!id128_is_zero(op->id)) {
        id128_format(op->id, id);
        json_object_set_new(question, "operation", json_string(id));
    }
    if (pc->sends_calls) {
        json_auto_t *call = api_call_from_fields(&op->args);

        call_put_question(pc->params, call, question);
    }
    return question;
}

/* Returns the node with that name, host name or address, or -1. A port may
 * follow. */
static int
program_find_node(const struct program_client *pc, const char *text)
{
    char name[NODE_NAME_MAX];
    const struct role *r;

    if (text == NULL)
        return -1;
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(text, ":"), text);
    for (unsigned i = 0; i < pc->cluster->node_count; i++)
        if (strcmp(pc->cluster->nodes[i].name, name) == 0 ||
            strcmp(node_address(&pc->cluster->nodes[i]), name) == 0)
            return (int)i;
    r = layout_find(&pc->layout, name, strlen(name));
    if (r != NULL)
        return (int)node_set_at(r->nodes, 0);
    for (unsigned i = 0; i < pc->cluster->node_count; i++) {
        struct dial_way way;
        char forwarded[sizeof(way.address) + 8];

        if (!program_way(pc, i, &way))
            continue;
        snprintf(forwarded, sizeof(forwarded), "%s:%d", way.address, way.port);
        if (strcmp(forwarded, text) == 0)
            return (int)i;
    }
    return layout_host(&pc->layout, name);
}

/* Sets the field "shard" to its text. NULL, or what is wrong with it. */
static const char *
program_take_shard(const json_t *shard, struct arena *a, struct fields *ret)
{
    const char *text =
        json_is_integer(shard)
            ? arena_printf(a, "%lld", (long long)json_integer_value(shard))
            : json_string_value(shard);
    bool good = text != NULL && strlen(text) < SYSTEM_SHARD_SIZE;

    if (shard == NULL || json_is_null(shard))
        return NULL;
    for (const char *c = text; good && *c != '\0'; c++)
        good = !iscntrl((unsigned char)*c);
    if (!good)
        return "its 'shard' must be a number, or a line of at most 47 bytes";
    fields_set_string(a, ret, "shard", arena_strdup(a, text));
    return NULL;
}

/* Takes "served_by" and "shard". NULL, or what is wrong with them. */
static const char *
program_take_server(const struct program_client *pc, const json_t *json,
                    struct arena *a, struct attempt_result *ret)
{
    const json_t *name = json_object_get(json, "served_by");
    int node = program_find_node(pc, json_string_value(name));
    char shard[SYSTEM_SHARD_SIZE];

    if (pc->capability == NULL) /* a status */
        return program_take_shard(json_get_path(json, "result", "shard"), a,
                                  &ret->fields);
    if (node < 0 && name != NULL && !json_is_null(name))
        return "its 'served_by' must be the name or the address of a node";
    if (node >= 0) {
        ret->served_by = &pc->cluster->nodes[node];
        program_last_shard(pc->cluster, (unsigned)node, shard);
        if (shard[0] != '\0')
            fields_set_string(a, &ret->fields, "shard", arena_strdup(a, shard));
    }
    return program_take_shard(json_object_get(json, "shard"), a, &ret->fields);
}

/* [term, index], or an index. */
static bool
program_take_position(const json_t *json, struct position *ret)
{
    const json_t *index = json_is_array(json) ? json_array_get(json, 1) : json;
    const json_t *term = json_array_get(json, 0);

    if (json == NULL)
        return true;
    *ret = (struct position){.known = true,
                             .term = (uint64_t)json_integer_value(term),
                             .index = (uint64_t)json_integer_value(index)};
    return json_is_integer(index) && json_integer_value(index) >= 0 &&
           json_integer_value(term) >= 0 &&
           (!json_is_array(json) ||
            (json_array_size(json) == 2 && json_is_integer(term)));
}

static bool
program_take_outcome(const json_t *json, enum event_kind *ret)
{
    const char *outcome = json_get_string(json, "outcome");

    return outcome != NULL && event_kind_parse(outcome, ret) &&
           (*ret == EVENT_OK || *ret == EVENT_FAIL || *ret == EVENT_UNKNOWN);
}

/* Cuts at a character boundary. It redacts first, because the beginning of a
 * secret is not recognized. */
static char *
program_shorten(struct arena *a, const char *text, size_t max)
{
    char *copy = arena_strndup(a, text, strnlen(text, max + 2 * REDACT_WINDOW));

    redact_value(copy, strlen(copy));
    copy[utf8_cut(copy, strlen(copy), max)] = '\0';
    return copy;
}

/* Returns the lines for a list of requests, each with its response if one came.
 */
static const char *
program_format_exchange(const json_t *exchange, struct arena *a)
{
    CLEANUP(buf_release) struct buf out = {.max = PROGRAM_EXCHANGE_MAX};
    json_t *record, *part;
    size_t i, is_response;

    json_array_foreach (exchange, i, record) {
        json_array_foreach (record, is_response, part) {
            size_t max =
                is_response ? PROGRAM_RESPONSE_MAX : PROGRAM_REQUEST_MAX;
            char *line = program_shorten(a, json_string_value(part) ?: "", max);

            for (char *c = line; (c = strpbrk(c, "\r\n\t\x1e")) != NULL;)
                *c = ' ';
            buf_puts(&out, is_response ? EXCHANGE_RESPONSE : i > 0 ? "\n" : "");
            buf_puts(&out, line);
            buf_puts(&out, json_string_length(part) > max ? "..." : "");
        }
    }
    return arena_strdup(a, buf_text(&out));
}

static void
program_record_exchange(const json_t *json, struct arena *a,
                        struct attempt_result *ret)
{
    const json_t *exchange = json_object_get(json, "exchange");
    const json_t *captures = json_object_get(json, "captures");
    const char *request = json_get_string(json, "request");

    ret->http_status = (int)json_get_int(json, "http_status");
    ret->misread = json_get_bool(json, "misread");
    ret->transient = ret->misread && json_get_bool(json, "transient");
    if (exchange != NULL || request != NULL)
        fields_set_string(
            a, &ret->fields, EXCHANGE_TEXT,
            exchange != NULL
                ? program_format_exchange(exchange, a)
                : program_shorten(a, request, PROGRAM_REQUEST_MAX));
    if (json_is_object(captures)) {
        CLEANUP_FREE char *text = json_dumps(captures, JSON_COMPACT);

        fields_set_string(a, &ret->fields, EXCHANGE_CAPTURES,
                          arena_strdup(a, text));
    }
}

/* NULL, or what is wrong with it. */
static const char *
program_take_answer(const struct program_client *pc, const json_t *json,
                    struct arena *a, struct attempt_result *ret)
{
    enum { SHIPPED_ONLY = 8 }; /* the first keys are not for users' programs */
    static const char *const known[] = {
        "http_status", "misread",  "secrets",   "captures", "snapshot",
        "transient",   "vanished", "exchange",  "id",       "outcome",
        "result",      "error",    "again",     "redirect", "position",
        "term",        "request",  "served_by", "shard",    "violation",
        "duplicate",   NULL};
    const json_t *result = json_object_get(json, "result");
    const json_t *again = json_object_get(json, "again");
    const char *error = json_get_string(json, "error");
    struct error err = {0};

    if (!json_is_object(json))
        return "it is not a JSON object";
    if (params_check_keys(json, known + (pc->shipped ? 0 : SHIPPED_ONLY),
                          &err) < 0)
        return arena_strdup(a, err.text);
    if ((uint64_t)json_get_int(json, "id") != pc->asked)
        return "its 'id' differs from the question's";
    if (!program_take_outcome(json, &ret->kind))
        return "its 'outcome' must be 'ok', 'fail' or 'unknown'";
    if (pc->sends_calls)
        call_shorten_result((json_t *)result);
    if ((pc->own != NULL || pc->sends_calls) &&
        any_json_to_fields(a, result, &ret->fields, &err) < 0)
        return arena_printf(a, "its 'result': %s", err.text);
    if (pc->own == NULL && !pc->sends_calls && result != NULL &&
        (!json_is_object(result) ||
         fields_from_json(a, result, &ret->fields, &err) < 0))
        return err.text[0] == '\0' ? "its 'result' is not an object"
                                   : arena_strdup(a, err.text);
    if (!program_take_position(json_object_get(json, "position"),
                               &ret->position))
        return "its 'position' must be a number, or [term, number]";
    ret->term = (uint64_t)json_get_int(json, "term");
    ret->redirect = program_find_node(pc, json_get_string(json, "redirect"));
    ret->vanished = json_get_bool(json, "vanished");
    ret->forbidden = json_get_bool(json, "violation");
    if (json_object_get(json, "violation") != NULL &&
        (!json_is_boolean(json_object_get(json, "violation")) ||
         (ret->forbidden && (ret->kind == EVENT_OK || error == NULL))))
        return "its 'violation' must be true or false, and needs 'fail' or "
               "'unknown' with an 'error'";
    ret->duplicate = json_get_bool(json, "duplicate");
    if (ret->duplicate && ret->kind == EVENT_FAIL)
        return "a 'duplicate' has the outcome 'ok' or 'unknown'";
    if (ret->duplicate && ret->kind != EVENT_OK)
        error = REMEMBERS_DUPLICATE;
    /* The error of a doubtful success names the sign of trouble. */
    if (ret->kind == EVENT_OK && !json_get_bool(json, "misread"))
        return NULL;
    ret->again = again == NULL || json_is_true(again);
    ret->error = error == NULL ? "unnamed"
                               : program_shorten(a, error,
                                                 declared_applies(pc->params)
                                                     ? PROGRAM_HTTP_ERROR_MAX
                                                     : PROGRAM_ERROR_MAX);
    return NULL;
}

static void
program_doubt(struct program_client *pc, enum talk_outcome outcome,
              const json_t *json, const char *why, struct attempt_result *ret)
{
    static const char *const names[] = {[TALK_ANSWERED] = "client_nonsense",
                                        [TALK_SILENT] = "client_silent",
                                        [TALK_ENDED] = "client_ended",
                                        [TALK_TOO_LONG] = "client_nonsense"};
    char what[200];

    if (pc->declared != NULL) {
        CLEANUP_FREE char *text =
            json_dumps(json_object_get(json, "result"), JSON_COMPACT);

        buf_reset(&pc->answer);
        buf_puts(&pc->answer, text ?: "");
    }
    redact(pc->answer.data, pc->answer.len);
    program_complaint(pc, outcome, what);
    program_end(pc);
    talk_note(&pc->talk, "question %" PRIu64 " has no answer: %s%s%s",
              pc->asked, what, why == NULL ? "" : ": ", why == NULL ? "" : why);
    *ret = (struct attempt_result){.kind = EVENT_UNKNOWN,
                                   .error = names[outcome],
                                   .complaint = why,
                                   .redirect = -1};
}

/* Sets *ret_answer, which is NULL if the line is not JSON. Takes 'question'. */
static enum talk_outcome
program_ask(struct program_client *pc, json_t *question, int64_t timeout_ns,
            json_t **ret_answer, json_error_t *syntax)
{
    enum talk_outcome outcome = TALK_ANSWERED;

    if (pc->declared != NULL) {
        *ret_answer = declared_answer(pc->declared, question);
        json_decref(question);
        return outcome;
    }
    outcome = program_talk(pc, question, timeout_ns);
    /* A large value may come back with holes, which the checkers must see. */
    if (outcome == TALK_ANSWERED)
        *ret_answer = json_loadb(
            buf_text(&pc->answer), pc->answer.len,
            JSON_REJECT_DUPLICATES |
                (pc->base.value_bytes > 0 || pc->sends_calls ? JSON_ALLOW_NUL
                                                             : 0),
            syntax);
    return outcome;
}

static void
program_attempt(struct client *c, const struct operation *op, unsigned node,
                int64_t timeout_ns, struct arena *a, struct attempt_result *ret)
{
    struct program_client *pc = (struct program_client *)c;
    enum talk_outcome outcome;
    struct error err = {0};
    struct dial_way way;
    const char *why = NULL;
    unsigned long ended = program_mutations.ended;
    json_auto_t *json = NULL;
    json_error_t syntax;

    *ret = (struct attempt_result){.kind = EVENT_FAIL,
                                   .error = "client_not_started",
                                   .again = true,
                                   .redirect = -1};
    if (program_start(pc, node, &err) < 0 || !program_way(pc, node, &way))
        return;
    if (c->value_bytes > 0 || pc->sends_calls)
        pc->answer.max = pc->talk.read.max = PADDING_LINE_BYTES_MAX;
    program_mutations.begun += op->mutation;
    outcome = program_ask(
        pc, program_question(pc, op, node, &way, timeout_ns),
        (timeout_ns > c->usual_timeout_ns ? timeout_ns : c->usual_timeout_ns) +
            PROGRAM_GRACE_NS,
        &json, &syntax);
    program_mutations.ended += op->mutation;
    *ret = (struct attempt_result){.redirect = -1};
    if (outcome == TALK_ANSWERED) {
        padding_collapse(op, c->value_bytes, json_object_get(json, "result"));
        session_hide(pc->cluster, json_object_get(json, "secrets"));
        why = json == NULL &&
                      json_error_code(&syntax) == json_error_numeric_overflow
                  ? "a number does not fit in 64 bits with a sign; send it as "
                    "a string"
                  : program_take_answer(pc, json, a, ret);
        if (why == NULL && ret->kind == EVENT_OK)
            why = program_take_code(pc->capability, pc->own, op, a, ret);
        if (why == NULL && ret->kind == EVENT_OK)
            why = pc->own != NULL
                      ? program_check_own_value(pc->own, op, &ret->fields)
                      : program_take_value(pc->capability, op, a, &ret->fields);
        if (why == NULL)
            why = program_take_server(pc, json, a, ret);
        if (why == NULL) {
            if (json_is_false(json_object_get(json, "snapshot")) &&
                program_mutations.begun != ended)
                *ret = (struct attempt_result){.kind = EVENT_FAIL,
                                               .error = "pages_conflict",
                                               .again = true,
                                               .redirect = -1};
            program_record_exchange(json, a, ret);
            return;
        }
    }
    program_doubt(pc, outcome, json, why, ret);
}

/* A program learns names and addresses when it starts. It may have a session,
 * so after a move it is replaced only when an attempt gets no result. */
static void
program_invoke(struct client *c, const struct operation *op, unsigned node,
               int64_t timeout_ns, struct arena *a, struct attempt_result *ret)
{
    struct program_client *pc = (struct program_client *)c;

    program_attempt(c, op, node, timeout_ns, a, ret);
    if (pc->system == NULL ||
        pc->address_changes == pc->cluster->address_changes ||
        (ret->kind != EVENT_UNKNOWN && !ret->again))
        return;
    program_end(pc);
    program_update_hosts(pc, pc->system);
}

/* Some languages take seconds to start, which are not the system's. */
static void
program_prepare(struct client *c)
{
    struct program_client *pc = (struct program_client *)c;
    struct error err = {0};

    program_start(pc, program_first_node(&pc->layout, pc->cluster), &err);
}

static bool
program_renumber(struct client *c, uint64_t client_id)
{
    struct program_client *pc = (struct program_client *)c;
    CLEANUP_FREE char *protocol =
        json_dumps(json_object_get(pc->params, PROTOCOL_KEY), JSON_ENCODE_ANY);

    if (protocol != NULL && strstr(protocol, "{client") == NULL)
        return false;
    program_end(pc);
    pc->client_id = client_id;
    program_prepare(c);
    return true;
}

static void
program_free(struct client *c)
{
    struct program_client *pc = (struct program_client *)c;

    program_end(pc);
    workers_put(pc->workers);
    talk_release(&pc->talk);
    buf_release(&pc->answer);
    json_decref(pc->params);
    free(pc->hosts);
    free(pc->session);
    free(pc);
}

static const struct client_ops program_client_ops = {
    .prepare = program_prepare,
    .invoke = program_invoke,
    .renumber = program_renumber,
    .free = program_free,
};

/*
 * The first client's program has answered when this succeeds: one that cannot
 * work is told of before the load.  The others start all at once, meanwhile.
 */
static struct client *
program_open(const struct system *s, const struct cluster *c,
             const char *capability, uint64_t id, int from, unsigned node,
             const char *log, struct error *err)
{
    struct program_client *pc = xcalloc(1, sizeof(*pc));
    CLEANUP_FREE char *dir = session_directory(c);
    CLEANUP_FREE char *path =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR "/%s.log", c->runtime_dir, log);

    pc->base.ops = &program_client_ops;
    pc->cluster = c;
    pc->layout = s->layout;
    pc->capability = capability;
    if (own_has_functions(own_declaration(s->params, capability)))
        pc->own = own_declaration(s->params, capability);
    pc->sends_calls =
        pc->own == NULL && strcmp(capability ?: "", API_CAPABILITY) == 0;
    pc->client_id = id;
    pc->from = from;
    buf_init(&pc->answer, TALK_LINE_BYTES_MAX);
    if (dir_make(dir, 0700, err) < 0 || talk_init(&pc->talk, path, err) < 0) {
        free(pc);
        return NULL;
    }
    pc->session = TAKE(dir);
    pc->eventual = s->promises.eventual;
    pc->retried = s->promises.remembers || s->promises.retries != NULL;
    /* A status program lives as long as the cluster, not the instance. */
    pc->params = json_incref(s->params);
    if (capability != NULL && s->addresses != NULL)
        pc->system = s;
    program_update_hosts(pc, s);
    pc->shipped = protocol_name(pc->params) != NULL;
    pc->workers = protocol_workers(pc->params);
    if ((id == 0 ? program_start : program_launch)(pc, node, err) == 0)
        return &pc->base;
    program_free(&pc->base);
    return NULL;
}

struct client *
program_client_new(const struct system *s, const struct cluster *c,
                   const char *capability, uint64_t client_id,
                   struct error *err)
{
    char log[32];

    snprintf(log, sizeof(log), "client-%" PRIu64, client_id);
    return program_open(s, c, capability, client_id,
                        cluster_client_host(c, client_id),
                        program_first_node(&s->layout, c), log, err);
}

struct client *
program_status_client_new(const struct system *s, const struct cluster *c,
                          unsigned node, struct error *err)
{
    CLEANUP_FREE char *log =
        xasprintf(PROGRAM_STATUS "-%s", c->nodes[node].name);

    return program_open(s, c, NULL, 0, DIAL_FROM_DRIVER, node, log, err);
}

json_t *
program_client_call(struct client *c, const json_t *call, unsigned node,
                    int64_t timeout_ns)
{
    struct program_client *pc = (struct program_client *)c;
    json_t *question, *answer = NULL;
    struct dial_way way;

    if (program_start(pc, node, &(struct error){0}) < 0 ||
        !program_way(pc, node, &way))
        return NULL;
    pc->answer.max = pc->talk.read.max = PADDING_LINE_BYTES_MAX;
    question =
        program_question(pc, &(struct operation){.function = API_FUNCTION},
                         node, &way, timeout_ns);
    call_put_question(pc->params, call, question);
    if (program_ask(pc, question, timeout_ns + PROGRAM_GRACE_NS, &answer,
                    NULL) != TALK_ANSWERED)
        program_end(pc);
    session_hide(pc->cluster, json_object_get(answer, "secrets"));
    return answer;
}

bool
program_client_runs(const struct client *c)
{
    const struct program_client *pc = (const struct program_client *)c;

    return pc->talk.pid != 0 || pc->declared != NULL;
}

bool
program_client_reaches(const struct client *c, unsigned node)
{
    const struct program_client *pc = (const struct program_client *)c;
    struct dial_way way;

    return program_way(pc, node, &way) && way.network == pc->way.network &&
           way.port == pc->way.port &&
           strcmp(way.address, pc->way.address) == 0;
}
