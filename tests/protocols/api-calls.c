/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api-calls DESCRIPTION MIXES [SEED]
 *
 * Loads the API of a description whose server listens on its port of 127.0.0.1,
 * and sends so many mixes through the protocol's client. It prints a line of
 * JSON for each operation, and then one for each call with its response.
 */
#include "config.h"

#include <stdio.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "nodes/cluster.h"
#include "systems/api/api.h"

struct sender {
    struct system *system;
    struct client *client;
    struct api_memory *memory;
};

static bool
way(struct dialer *d, unsigned node, uint16_t port, int from,
    struct dial_way *ret)
{
    *ret = (struct dial_way){.address = "127.0.0.1", .port = port};
    return true;
}

static int
dial_loopback(struct dialer *d, unsigned node, uint16_t port, int from,
              int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    return dial_connect(
        socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0),
        &(struct sockaddr_in){.sin_family = AF_INET,
                              .sin_port = htons(port),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK)},
        timeout_ns, ret, err);
}

static void
print(json_t *line)
{
    json_dumpf(line, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(line);
}

static json_t *
send_call(struct sender *s, json_t *call)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct attempt_result r;
    struct operation op;
    json_t *response;

    if (api_call_to_operation(&a, call, &op, &(struct error){0}) < 0)
        abort();
    s->client->ops->invoke(s->client, &op, 0, 20 * NS_PER_S, &a, &r);
    response = api_read_response(&r.fields);
    api_learn(s->memory, call, response);
    return json_pack("{s:O, s:s, s:s*, s:b, s:o*}", "call", call, "outcome",
                     event_kind_name(r.kind), "error", r.error, "forbidden",
                     r.forbidden, "response", response);
}

static void
send_mix(struct sender *s, const struct api_mix *mix)
{
    json_auto_t *calls = json_array(), *lines = json_array(), *reads = NULL;
    json_t *call;
    size_t i;

    for (unsigned n = 0; n < API_MIX_CALLS; n++) {
        json_auto_t *drawn = api_draw(mix, n);

        json_array_append_new(calls, call = api_bind(s->memory, drawn));
        json_array_append_new(lines, send_call(s, call));
    }
    reads = api_observers(mix, s->memory);
    json_array_foreach (reads, i, call)
        json_array_append_new(lines, send_call(s, call));
    json_array_extend(calls, reads);
    json_array_foreach (calls, i, call) {
        CLEANUP(buf_release) struct buf shell = {.max = 1 << 20};

        api_call_line(s->system, call, calls, "$n1", &shell);
        json_object_set_new(json_array_get(lines, i), "shell",
                            json_string(buf_text(&shell)));
        print(json_incref(json_array_get(lines, i)));
    }
}

static int
run(struct sender *s, struct cluster *c, unsigned mixes, uint64_t seed,
    struct error *err)
{
    CLEANUP(api_free_p) struct api *api = NULL;

    if (system_check(s->system, err) < 0 ||
        (api = api_load(s->system, c, err)) == NULL)
        return -1;
    for (size_t i = 0; i < api_operation_count(api); i++) {
        const struct api_operation *op = api_operation_at(api, i);

        print(json_pack("{s:s, s:s, s:b, s:b, s:s*}", "operation", op->name,
                        "family", op->family, "mutation", op->mutation, "keyed",
                        op->keyed, "left_out", op->left_out));
    }
    if (mixes > 0 &&
        !(s->client = system_client_new(s->system, c, API_CAPABILITY, 0, err)))
        return -1;
    for (unsigned i = 0; i < mixes; i++) {
        CLEANUP_FREE char *prefix = xasprintf("api%05u", (unsigned)seed + i);
        struct api_mix *mix = api_mix_new(api, seed + i, prefix);

        send_mix(s, mix);
        api_mix_free(mix);
    }
    if (s->client != NULL)
        s->client->ops->free(s->client);
    return 0;
}

int
main(int argc, char **argv)
{
    static struct dialer dialer = {.dial = dial_loopback, .way = way};
    static struct cluster c = {.node_count = 1,
                               .dialer = &dialer,
                               .nodes[0].name = "n1",
                               .runtime_dir = "run.XXXXXX"};
    struct error err = {0};
    json_auto_t *params = argc < 3 ? NULL : yaml_load_file(argv[1], &err);
    struct sender s = {.memory = api_memory_new()};

    if (params != NULL && mkdtemp(c.runtime_dir) != NULL) {
        json_object_set_new(params, "client", json_string(""));
        if ((s.system = system_new("served", params, &err)) != NULL)
            run(&s, &c, (unsigned)strtoul(argv[2], NULL, 10),
                argc > 3 ? strtoull(argv[3], NULL, 10) : 1, &err);
        cluster_release(&c);
        dir_remove(c.runtime_dir, &(struct error){0});
    }
    system_free(s.system);
    api_memory_free(s.memory);
    fprintf(stderr, "%s%s", err.text, err.text[0] == '\0' ? "" : "\n");
    return params == NULL || err.kind != ERROR_NONE;
}
