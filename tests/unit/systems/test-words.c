/* SPDX-License-Identifier: Apache-2.0 */
/* What a run fills into the commands of a user's system file. */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "systems/words.h"
#include "tests/lib/tap.h"

/* The command that the JSON stands for on the second of three nodes; NULL: it
 * is refused. */
static char *
fill(const char *json, struct error *err)
{
    struct cluster cluster = {.node_count = 3, .run_id = "r1"};
    const struct words_place place = {.cluster = &cluster,
                                      .node = 1,
                                      .data = "/data/db",
                                      .client_port = 7000,
                                      .peer_port = 7001};
    json_auto_t *command = json_loads(json, JSON_DECODE_ANY, NULL);
    CLEANUP(buf_release) struct buf out;

    CHECK(command != NULL);
    for (unsigned i = 0; i < 3; i++) {
        struct node *n = &cluster.nodes[i];

        snprintf(n->name, sizeof(n->name), "n%u", i + 1);
        snprintf(n->cluster_address, sizeof(n->cluster_address), "10.0.0.%u",
                 i + 1);
    }
    buf_init(&out, WORDS_COMMAND_MAX);
    return words_fill_command(&out, command, &place, "start", err) < 0
               ? NULL
               : xstrdup(buf_text(&out));
}

static void
check_fill(const char *json, const char *expected)
{
    struct error err = {0};
    CLEANUP_FREE char *text = fill(json, &err);

    CHECK_STR(text == NULL ? err.text : text, expected);
}

static void
test_names(void)
{
    check_fill("\"exec db {node} {address}:{client_port} of {node_count}\"",
               "exec db n2 10.0.0.2:7000 of 3");
    check_fill("\"a=${a} { b; } {{node}\"", "a=${a} { b; } {node}");
}

static void
test_each_node(void)
{
    check_fill("[\"MEMBERS=\", {\"each\": \"{node}\", \"by\": \",\"}, \"db\"]",
               "MEMBERS=n1,n2,n3 db");
    check_fill("[\"db --key=\", {\"each\": \"-p {node}\"}]",
               "db --key= -p n1 -p n2 -p n3");
    check_fill("[\"test $x !=\", {\"each\": \"{node}\", \"by\": \",\"}]",
               "test $x != n1,n2,n3");
    check_fill("[\"db\", {\"each\": \"--peer {node}\"}]",
               "db --peer n1 --peer n2 --peer n3");
    check_fill("[\"--all\", {\"each\": \"{node}={address}\", \"by\": \",\"}]",
               "--all n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3");
}

static void
test_typing_errors(void)
{
    struct error err = {0};

    CHECK(fill("\"{adress}\"", &err) == NULL);
    CHECK(strstr(err.text, "{adress}") != NULL);
    CHECK(fill("{\"each\": \"{node}\", \"bye\": \",\"}", &err) == NULL);
    CHECK(strstr(err.text, "'bye'") != NULL);
}

int
main(void)
{
    RUN(test_names);
    RUN(test_each_node);
    RUN(test_typing_errors);
    return tap_done();
}
