/* SPDX-License-Identifier: Apache-2.0 */
/* Descriptions with roles, and the targets and budgets of their plans. */
#include "config.h"

#include <string.h>

#include "base/yaml.h"
#include "nemesis/fault/scope.h"
#include "nemesis/plan/budget.h"
#include "systems/knobs.h"
#include "tests/lib/tap.h"

#define TOP "client: c\ncapabilities: [register]\nstart: s\n"
/* n1-n3, n4-n9, n10, n11 */
#define STORE                                                                  \
    TOP "roles:\n"                                                             \
        "  master: {count: 3, ports: [1], status: true}\n"                     \
        "  volume: {count: 6, ports: [2], status: true, data: [x]}\n"          \
        "  filer: {ports: [3], clients: true, after: [volume]}\n"              \
        "  mail: {helper: true}\n"
#define MASTERS 0x007
#define VOLUMES 0x1f8
#define FILER 0x200
#define MAIL 0x400

static json_t *
parse(const char *text)
{
    struct error err = {0};
    json_t *json = yaml_load_text("test", text, strlen(text), &err);

    CHECK_OK(json == NULL ? -1 : 0, &err);
    return json;
}

static struct system *
describe(const char *text)
{
    json_auto_t *params = parse(text);
    struct error err = {0};

    return system_new("db", params, &err);
}

static void
check_says(int result, const struct error *err, const char *text)
{
    CHECK_INT(result, -1);
    if (strstr(err->text, text) == NULL)
        CHECK_STR(err->text, text);
}

static void
test_wrong_descriptions_are_refused(void)
{
    static const char *const rows[][2] = {
        {"roles: []", "must be a map"},
        {"roles: {a: 3}", "a: it must be a map"},
        {"roles: {A: {}}", "a name begins with a letter"},
        {"roles: {all: {}}", "reserved"},
        {"roles: {n2: {}}", "host name 'n2'"},
        {"roles: {a: {count: 2}, a-2: {}}", "host name 'a-2'"},
        {"roles: {a: {aliases: [b]}, b: {}}", "host name 'b'"},
        {"roles: {a: {aliases: ['x y']}}", "'aliases' must be"},
        {"roles: {a: {count: 0}}", "count"},
        {"roles: {a: {count: 30}, b: {count: 3}}", "33 nodes"},
        {"roles: {a: {cuont: 2}}", "did you mean 'count'"},
        {"roles: {a: {prots: [1]}}", "did you mean 'ports'"},
        {"roles: {a: {nodes: 2}}", "use 'count'"},
        {"roles: {a: {packages: [x]}}", "top level"},
        {"roles: {a: {timeouts: [x]}}", "top level"},
        {"ports: [1]\nknobs: {t: [9, 1]}\ntimeouts: t", "'timeouts' must be"},
        {"ports: [1]\nknobs: {t: [9, 1]}\ntimeouts: [u]", "'timeouts' must be"},
        {"nodes: 3\nroles: {a: {}}", "'nodes' differs"},
        {"roles: {api: {after: [apj]}}", "did you mean 'api'"},
        {"roles: {a: {after: [b]}, b: {after: [a]}}", "cycle"},
        {"roles: {a: {}}", "no role gets operations"},
        {"roles: {a: {status: true}}", "'status' needs 'ports'"},
        {"roles: {a: {ports: [1], helper: true, clients: true}}", "helper"},
        {"roles: {a: {start: '{a.2.address}'}}", "unknown {NAME}"},
        {"roles: {a: {start: '{a.}'}}", "unknown {NAME}"},
        {"roles: {a: {init: {each: x, role: b}}}", "no role 'b'"},
        {"ports: [1]\ninit: '{role}'", "unknown {NAME}"},
    };

    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        CLEANUP_FREE char *text = xasprintf(TOP "%s\n", rows[i][0]);
        CLEANUP(system_free_p) struct system *s = describe(text);
        struct error err = {0};

        check_says(system_check(s, &err), &err, rows[i][1]);
    }
}

static void
test_roles_inherit_and_fill_32_nodes(void)
{
    CLEANUP(system_free_p)
    struct system *s = describe(TOP "ports: [1]\n"
                                    "roles:\n"
                                    "  a: {count: 30, after: [b]}\n"
                                    "  b: {ports: [2], after: [c]}\n"
                                    "  c: {clients: false}\n");
    struct error err = {0};

    CHECK_OK(system_check(s, &err), &err);
    CHECK(s->node_counts == UINT64_C(1) << 32);
    CHECK_INT(layout_clients(&s->layout, 32), 0x7fffffff);
    CHECK_INT(s->layout.roles[0].after, 0xc0000000);
    CHECK_INT(system_at(s, 30)->ports[0], 2);
    CHECK_INT(system_at(s, 31)->ports[0], 1);
    CHECK_STR(system_at(s, 31)->services[0].name, "c");
    CHECK_INT(layout_host(&s->layout, "a-30"), 29);
}

static void
test_short_timeouts_are_the_last_values(void)
{
    CLEANUP(system_free_p)
    struct system *s = describe(STORE "knobs: {t: [9, 5, 1], u: [2, 3]}\n"
                                      "timeouts: [t]\n");
    json_auto_t *found = system_short_timeouts(s), *expected = parse("t: 1");
    struct error err = {0};

    CHECK_OK(system_check(s, &err), &err);
    CHECK(json_equal(found, expected));
}

static int
build(const char *schedule, struct plan *ret, struct error *err)
{
    CLEANUP(system_free_p) struct system *s = describe(STORE);
    json_auto_t *json = parse(schedule);

    return plan_build_for(s, json, 1, 60 * NS_PER_S, 11, ret, err) < 0
               ? -1
               : plan_check_system(ret, s, err);
}

static void
test_impossible_targets_are_refused(void)
{
    static const char *const rows[][2] = {
        {"kill, target: one of volum", "did you mean 'volume'"},
        {"kill, target: n1 of master", "take no 'of'"},
        {"kill, target: master-4", "nor like 'one of master'"},
        {"kill, target: mail", "helper 'mail'"},
        {"kill, target: n11", "helper n11"},
        {"kill, target: minority of filer", "means no node of 1"},
        {"kill, target: primary of filer", "roles that have: master, volume"},
        {"kill, target: filer, service: master", "the service 'master'"},
        {"kill, target: majority of master", "role or shard is 1"},
        {"file-flip, target: master-1", "roles that have: volume"},
    };

    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        CLEANUP_FREE char *text =
            xasprintf("faults: [{fault: %s}]", rows[i][0]);
        CLEANUP(plan_release) struct plan p = {0};
        struct error err = {0};

        check_says(build(text, &p, &err), &err, rows[i][1]);
    }
}

static void
test_a_plan_keeps_roles_and_budgets(void)
{
    CLEANUP(plan_release) struct plan p = {0};
    CLEANUP(plan_release) struct plan again = {0};
    json_auto_t *json = NULL, *second = NULL;
    struct error err = {0};

    CHECK_OK(build("budget: {roles: {master: {nodes_down: 2}}}\n"
                   "faults: [{fault: kill, target: [master-1, n2]}]",
                   &p, &err),
             &err);
    CHECK_INT(p.nodes_down_max, 4); /* the helper does not count */
    json = plan_to_json(&p);
    CHECK_OK(plan_from_json(json, &again, &err), &err);
    second = plan_to_json(&again);
    CHECK(json_equal(json, second));
    CHECK_INT(again.entries[0].spec.nodes, 3);
    json_object_set_new(json, "nodes", json_integer(9));
    check_says(plan_from_json(json, &again, &err), &err, "have 11 nodes");
}

/* The volumes are three shards of a primary and a backup. */
struct cluster_state {
    struct plan plan;
    struct target_view view;
    node_set down;
};

static bool
fits(const void *ctx, node_set nodes)
{
    const struct cluster_state *c = ctx;
    char why[96];

    return budget_allows(&c->plan, BUDGET_NODES_DOWN, c->view.shards, c->down,
                         nodes, why);
}

static void
state_init(struct cluster_state *c, const char *schedule)
{
    CLEANUP(system_free_p) struct system *s = describe(STORE);
    const struct cluster cluster = {.node_count = 11};
    struct system_status statuses[11] = {
        {.role = ROLE_PRIMARY, .term = 8}, /* deposed */
        {.role = ROLE_PRIMARY, .term = 9},
        {.role = ROLE_BACKUP, .term = 9},
        [9] = {.role = ROLE_OTHER},
        [10] = {.role = ROLE_OTHER}};
    struct error err = {0};

    for (unsigned i = 0; i < 6; i++)
        statuses[3 + i] = (struct system_status){
            .role = i % 2 == 0 ? ROLE_PRIMARY : ROLE_BACKUP,
            .term = 1,
            .shard = {(char)('a' + i / 2)}};
    *c = (struct cluster_state){.down = 0};
    CHECK_OK(build(schedule, &c->plan, &err), &err);
    target_view_fill(&(struct fault_world){.system = s, .cluster = &cluster},
                     statuses, &c->view);
}

/* Returns all nodes that the target means under many seeds. Each choice must
 * have 'count' nodes, and fit the budgets. */
static node_set
reach(const struct cluster_state *c, const char *target, unsigned count)
{
    struct target_spec spec;
    struct error err = {0};
    node_set all = 0, one;
    struct rng rng;

    CHECK_OK(scope_parse(target, &c->plan.layout, 11, &spec, &err), &err);
    for (uint64_t seed = 0; seed < 200; seed++) {
        const struct scope_choice choice = {.view = &c->view,
                                            .node_count = 11,
                                            .exclude = c->down,
                                            .limit = 4,
                                            .fits = fits,
                                            .ctx = c,
                                            .rng = &rng};

        rng_init(&rng, seed);
        if (!scope_resolve(&spec, &choice, &one) || !fits(c, one))
            continue;
        CHECK_INT(node_set_count(one), count);
        all |= one;
    }
    return all;
}

static void
test_targets_mean_roles_and_shards(void)
{
    struct cluster_state c;

    state_init(&c, "budget: {nodes_down: all}");
    CHECK_INT(reach(&c, "all", 10), MASTERS | VOLUMES | FILER);
    CHECK_INT(reach(&c, "one of volume", 1), VOLUMES);
    CHECK_INT(reach(&c, "majority of master", 2), MASTERS);
    CHECK_INT(reach(&c, "primary of master", 1), 0x002);
    CHECK_INT(reach(&c, "primary", 1), 0x0aa);
    CHECK_INT(reach(&c, "primary of any shard", 1), 0x0a8);
    CHECK_INT(reach(&c, "primary of each shard", 3), 0x0a8);
    CHECK_INT(reach(&c, "all of any shard", 2), VOLUMES);
    CHECK_INT(reach(&c, "backups of shard b", 1), 0x040);
    CHECK_INT(reach(&c, "one of shard z", 1), 0);
    c.view.event = 0x008; /* the primary of shard a */
    CHECK_INT(reach(&c, "others", 9), MASTERS | 0x1f0 | FILER);
    CHECK_INT(reach(&c, "others of volume", 5), 0x1f0);
    CHECK_INT(reach(&c, "others of shard a", 1), 0x010);
    CHECK_INT(reach(&c, "other-primary", 1), 0x0a2);
    CHECK_INT(reach(&c, "other-primary of shard a", 1), 0);
    c.view.event = 0x010;
    CHECK_INT(reach(&c, "other-backup of volume", 1), 0x140);
    plan_release(&c.plan);
}

static void
test_budgets_hold_for_each_role_and_shard(void)
{
    struct cluster_state c;

    state_init(&c, "{}");
    CHECK_INT(reach(&c, "minority", 4), MASTERS | VOLUMES | FILER);
    CHECK_INT(reach(&c, "all of any shard", 2), 0);
    c.down = 0x011 | MAIL; /* a master, and the backup of shard a */
    CHECK_INT(reach(&c, "one", 1), 0x1e0 | FILER);
    CHECK_INT(reach(&c, "primary", 1), 0x0a0);
    plan_release(&c.plan);

    state_init(&c, "budget: {each_shard: {nodes_down: none}, roles: "
                   "{volume: {nodes_down: 2}}}");
    CHECK_INT(reach(&c, "minority", 2), VOLUMES);
    CHECK_INT(reach(&c, "all of any shard", 2), VOLUMES);
    CHECK_INT(reach(&c, "primary of each shard", 3), 0);
    plan_release(&c.plan);
}

/* A node without a replica would lose the only copy. */
static void
test_durability_needs_a_majority_of_the_shard(void)
{
    struct cluster_state c;
    char why[96];

    state_init(&c, "budget: {nodes_down: all}");
    CHECK(budget_allows(&c.plan, BUDGET_DURABILITY, c.view.shards, 0, 1, why));
    CHECK(!budget_allows(&c.plan, BUDGET_DURABILITY, c.view.shards, 0, 8, why));
    CHECK(!budget_allows(&c.plan, BUDGET_DURABILITY, c.view.shards, 0, FILER,
                         why));
    plan_release(&c.plan);
}

int
main(void)
{
    RUN(test_wrong_descriptions_are_refused);
    RUN(test_roles_inherit_and_fill_32_nodes);
    RUN(test_short_timeouts_are_the_last_values);
    RUN(test_impossible_targets_are_refused);
    RUN(test_a_plan_keeps_roles_and_budgets);
    RUN(test_targets_mean_roles_and_shards);
    RUN(test_budgets_hold_for_each_role_and_shard);
    RUN(test_durability_needs_a_majority_of_the_shard);
    return tap_done();
}
