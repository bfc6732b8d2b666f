/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions on a simulated cluster: what they save is accepted, and means the
 * same nodes in a cluster whose elections end otherwise. */
#include "config.h"

#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/run/parts.h"
#include "harness/run/session/recorder.h"
#include "harness/run/session/saved.h"
#include "harness/trial/trial.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define HEAD "id: x\nprovider: local\nnodes: 5\n"
#define NODES 5

static const struct layout no_roles;

static json_t *
yaml(const char *text)
{
    struct error err = {0};
    json_t *json = yaml_load_text("", text, strlen(text), &err);

    CHECK_STR(err.text, "");
    return json;
}

/* The old primary goes on claiming its role. */
static void
elect(struct alias_view *v, unsigned node, uint64_t term)
{
    for (unsigned i = 0; i < NODES; i++)
        if (v->statuses[i].role == ROLE_UNKNOWN)
            v->statuses[i].role = ROLE_BACKUP;
    v->statuses[node].role = ROLE_PRIMARY;
    v->statuses[node].term = term;
}

/* ---- drawn sessions ---- */

struct subject {
    const char *scenario, *capability;
    const char *operations; /* [function, arguments, result] */
};

static const struct subject subjects[] = {
    {HEAD "workload: {name: reservation_contention, clients: 3}", "allocator",
     "[[reserve, {resource: 3, holder: 7, ttl: 20}, {lease: "
     "'#0123456789abcdef0123456789abcdef'}],"
     " [reserve, {resource: 4, holder: 7, ttl: 20}, {}],"
     " [reserve_bundle, {resources: [1, 2], holder: 1, ttl: 5}, {}],"
     " [revoke, {lease: 0123456789abcdef0123456789abcdef}, {}],"
     " [get_resource, {resource: 3, claim: any}, {}]]"},
    {HEAD "workload: kv\nsystem: {name: mine, client: x, capabilities: [kv], "
          "status: true,"
          " roles: {db: {count: 3, start: x, ports: [1]}, backup: {count: 2, "
          "start: x, ports: [2]}}}",
     "kv",
     "[[put, {key: 1, value: 'null'}, {}], [put, {key: 1, value: '007'}, {}],"
     " [append, {key: 2, value: \"a: [b, #c\\n\\e'\\u2028\"}, {}],"
     " [put, {key: 1, value: ''}, {}], [get, {key: 1}, {value: '007'}]]"},
};

static const char faults[] =
    "[[kill, {}], [pause, {}], [power-cut, {}], [partition, {}],"
    " [partition, {shape: one_way}], [net-drop, {peers: '[n1,n3]'}],"
    " [command, {act: 'echo \"a: b\" #', proof: 'true', heal: '1'}]]";

static json_t *
draw(struct rng *rng, const json_t *list)
{
    return json_array_get(list, rng_below(rng, json_array_size(list)));
}

static void
draw_ask(struct recorder *r, const struct subject *subject, struct rng *rng)
{
    json_auto_t *all = yaml(subject->operations);
    json_t *one = draw(rng, all);
    struct recorded_ask ask = {.capability = subject->capability,
                               .function =
                                   json_string_value(json_array_get(one, 0)),
                               .args = json_array_get(one, 1)};

    ask.result = rng_below(rng, 4) == 0 ? NULL : json_array_get(one, 2);
    ask.node = (unsigned)rng_below(rng, NODES);
    ask.addressed = rng_below(rng, 2);
    recorder_ask(r, &ask);
}

static void
draw_session(struct recorder *r, const struct subject *subject, struct rng *rng,
             uint64_t length)
{
    static const double rates[] = {STEP_LOAD_NONE, 0, 1e-7, 0.5, 50, 1e9};
    json_auto_t *kinds = yaml(faults);
    struct alias_view view = {.fault_count = 1};
    struct recorded_fault fault = {0};
    int64_t now_ns = 0;

    for (uint64_t term = 1; r->steps->count < length; term++) {
        uint64_t action = rng_below(rng, 6);
        json_t *kind = draw(rng, kinds);

        if (rng_below(rng, 3) == 0)
            elect(&view, (unsigned)rng_below(rng, NODES), term);
        now_ns += (int64_t)1 << rng_below(rng, 47);
        recorder_begin(r, now_ns);
        recorder_failover(r, aliases_follow(r->aliases, &view, ~0u));
        if (action == 0) {
            fault.id++;
            fault.name = json_string_value(json_array_get(kind, 0));
            fault.params = json_array_get(kind, 1);
            fault.nodes = view.faults[0] =
                1 + (node_set)rng_below(rng, node_set_all(NODES));
            recorder_fault(r, &fault);
        } else if (action == 1) {
            recorder_heal(r, 1 + rng_below(rng, fault.id + 1));
        } else if (action == 2) {
            recorder_load(r, rates[rng_below(rng, ARRAY_LEN(rates))]);
        } else {
            draw_ask(r, subject, rng);
        }
        recorder_end(r, now_ns);
    }
}

static void
check_same_steps(const struct steps *saved, const char *text)
{
    json_auto_t *root = yaml(text);
    struct error err = {0};
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json(NULL, root, &err);

    CHECK(s != NULL && parts_check(s, &err) == 0);
    for (size_t i = 0; s != NULL && i < saved->count; i++) {
        const struct step *a = saved->items[i], *b = s->steps->items[i];

        CHECK(a->kind == b->kind && a->fault == b->fault &&
              a->optional == b->optional);
        CHECK(llabs(a->after_ns - b->after_ns) < NS_PER_MS);
        CHECK(a->args == NULL || json_equal(a->args, b->args));
        CHECK_STR(b->nodes ?: "", a->nodes ?: "");
        CHECK(a->sources.count == b->sources.count);
        if (b->sources.count > 0)
            CHECK(a->sources.items[0]->step == b->sources.items[0]->step);
    }
}

static void
test_each_saved_session_is_accepted(void)
{
    for (uint64_t n = 0; n < test_trials(60); n++) {
        const struct subject *subject = &subjects[n % ARRAY_LEN(subjects)];
        json_auto_t *root = yaml(subject->scenario), *steps = NULL, *all = NULL;
        struct error err = {0};
        CLEANUP(scenario_free_p)
        struct scenario *s = scenario_from_json(NULL, root, &err);
        const struct trial_spec spec = {.scenario = s};
        struct layout layout = {0};
        CLEANUP(aliases_release)
        struct aliases a = {.layout = &layout, .node_count = NODES};
        CLEANUP(recorder_release) struct recorder r = {0};
        CLEANUP_FREE char *text = NULL;
        struct rng rng;

        rng_init(&rng, test_case_seed(n));
        layout_read(s->system_params, &layout);
        recorder_init(&r, &a);
        draw_session(&r, subject, &rng,
                     n < ARRAY_LEN(subjects) ? STEPS_MAX - 3
                                             : 1 + rng_below(&rng, 30));
        steps = recorder_write(&r, r.began_ns, &err);
        all = saved_scenario(&spec, steps, rng_below(&rng, 2));
        text = saved_text(all, "a\nb: c", NULL, &err);
        CHECK_STR(err.text, "");
        if (text != NULL)
            check_same_steps(r.steps, text);
    }
}

/* Each value of each key is replaced by each of these, and is then accepted or
 * refused with the step's number. */
static void
test_a_wrong_step_is_named(void)
{
    json_auto_t *values =
        yaml("[null, -1, 1e300, true, '', '[', '[]', ',', n0, n9, backup-9, "
             "primary of, '[primary]', load,"
             " [], [1], [[]], {}, {lease: 1}, {lease: [x, y]}]");
    json_auto_t *root = yaml(
        HEAD
        "workload: reservation_contention\nsteps:\n"
        "- {ask: reserve, args: {resource: 1, holder: 1, ttl: 1}, label: a}\n"
        "- {ask: revoke, from: {lease: [a, lease]}, node: backup-1}\n"
        "- {fault: net-drop, target: [primary, n2], peers: backup-2}\n"
        "- {failover: primary, optional: true}\n"
        "- {heal: net-drop, after: 1s}\n- {load: 5}\n");
    json_t *step, *good, *value;
    unsigned accepted = 0;
    const char *key;
    size_t i, k;

    json_array_foreach (json_object_get(root, STEPS_KEY), i, step) {
        json_object_foreach (step, key, good) {
            json_incref(good);
            json_array_foreach (values, k, value) {
                CLEANUP(scenario_free_p) struct scenario *s = NULL;
                struct error err = {0};

                json_object_set(step, key, value);
                s = scenario_from_json(NULL, root, &err);
                if (s != NULL && parts_check(s, &err) == 0)
                    accepted++;
                else
                    CHECK(err.kind == ERROR_CONFIG &&
                          strstr(err.text, "step ") == err.text);
            }
            json_object_set_new(step, key, good);
        }
    }
    /* '[primary]' as the target and as the peers, and 'optional: true'. */
    CHECK_INT(accepted, 3);
}

/* ---- aliases ---- */

static void
check_alias(struct aliases *a, const char *alias, const char *nodes)
{
    CLEANUP_FREE char *got = aliases_resolve(a, alias);

    CHECK_STR(got ?: "none", nodes);
}

static void
test_aliases_follow_failovers_with_and_without_terms(void)
{
    for (uint64_t rise = 0; rise < 2; rise++) {
        CLEANUP(aliases_release)
        struct aliases a = {.layout = &no_roles, .node_count = NODES};
        struct alias_view v = {0};
        CLEANUP_FREE char *names = NULL;

        check_alias(&a, "primary", "none");
        elect(&v, 1, rise);
        CHECK_INT(aliases_follow(&a, &v, ~0u), 0);
        check_alias(&a, "[primary, backup-1, backup-2]", "[n2,n1,n3]");
        v.faults[v.fault_count++] = 1 << 1;
        elect(&v, 2, 2 * rise);
        /* A replay sees the failover only at that step. */
        CHECK_INT(aliases_follow(&a, &v, 0), 0);
        check_alias(&a, "primary", "n2");
        CHECK_INT(aliases_follow(&a, &v, ~0u), 1 << 2);
        CHECK_INT(aliases_follow(&a, &v, ~0u), 0);
        check_alias(&a, "[former-primary,backup-1,backup-2]", "[n2,n1,n4]");
        v.faults[v.fault_count++] = 1 << 2;
        elect(&v, 4, 3 * rise);
        CHECK_INT(aliases_follow(&a, &v, ~0u), 1 << 4);
        names = aliases_name(&a, node_set_all(NODES));
        CHECK_STR(
            names,
            "[backup-1,former-primary-2,former-primary,backup-2,primary]");
    }
}

static void
test_an_election_without_a_fault_is_not_awaited(void)
{
    CLEANUP(aliases_release)
    struct aliases a = {.layout = &no_roles, .node_count = NODES};
    struct alias_view v = {0};
    CLEANUP_FREE char *names = NULL;

    for (unsigned i = 0; i < 2; i++) {
        elect(&v, i, i + 1);
        CHECK_INT(aliases_follow(&a, &v, ~0u), 0);
    }
    names = aliases_name(&a, 3);
    CHECK_STR(names, "[backup-1,primary]");
}

static void
test_a_fault_can_hit_a_primary_that_no_view_has_shown(void)
{
    CLEANUP(aliases_release)
    struct aliases a = {.layout = &no_roles, .node_count = NODES};
    struct alias_view v = {0};

    elect(&v, 1, 1);
    aliases_follow(&a, &v, ~0u);
    elect(&v, 0, 2);
    aliases_appoint(&a, 0);
    v.faults[v.fault_count++] = 1 << 0;
    elect(&v, 1, 3);
    CHECK_INT(aliases_follow(&a, &v, ~0u), 1 << 1);
    check_alias(&a, "former-primary", "n1");
}

static void
test_each_shard_has_its_aliases(void)
{
    CLEANUP(aliases_release)
    struct aliases a = {.layout = &no_roles, .node_count = NODES};
    struct alias_view v = {0};

    for (unsigned i = 0; i < NODES; i++)
        v.statuses[i].shard[0] = i < 2 ? 'a' : 'b';
    elect(&v, 1, 7);
    elect(&v, 2, 1);
    aliases_follow(&a, &v, ~0u);
    check_alias(&a, "[primary of shard a,backup-1 of shard b]", "[n2,n4]");
}

static void
test_a_token_comes_from_the_grant_of_its_lock(void)
{
    json_auto_t *args = yaml("[{lock: 1}, {lock: 2}, {lock: 1, token: 1}]");
    json_auto_t *granted = yaml("{token: 1}"), *steps = NULL;
    json_auto_t *expected = yaml(
        "{ask: release, args: {lock: 1}, from: {token: [acquire-1, token]}}");
    struct aliases a = {.layout = &no_roles, .node_count = NODES};
    CLEANUP(recorder_release) struct recorder r = {0};
    struct error err = {0};

    recorder_init(&r, &a);
    for (size_t i = 0; i < 3; i++) {
        const struct recorded_ask ask = {.capability = "lock",
                                         .function =
                                             i < 2 ? "acquire" : "release",
                                         .args = json_array_get(args, i),
                                         .result = granted};

        recorder_ask(&r, &ask);
        recorder_end(&r, 0);
    }
    steps = recorder_write(&r, 0, &err);
    CHECK(json_equal(json_array_get(steps, 2), expected));
}

static void
test_only_a_fault_excuses_the_step_that_showed_the_bug(void)
{
    struct layout layout = {0};
    CLEANUP(aliases_release)
    struct aliases a = {.layout = &layout, .node_count = NODES};
    CLEANUP(recorder_release) struct recorder r = {0};
    json_auto_t *result = yaml("{value: 1}");
    struct recorded_ask ask = {.capability = "slots",
                               .function = "allocate",
                               .result = result,
                               .violation = true};

    recorder_init(&r, &a);
    recorder_ask(&r, &ask);
    ask.faulted = 1u << 1;
    recorder_ask(&r, &ask);
    CHECK(!r.steps->items[0]->optional && r.steps->items[1]->optional);
}

static void
test_a_step_that_needs_a_wrong_grant_is_optional(void)
{
    struct layout layout = {0};
    CLEANUP(aliases_release)
    struct aliases a = {.layout = &layout, .node_count = NODES};
    CLEANUP(recorder_release) struct recorder r = {0};

    recorder_init(&r, &a);
    for (int i = 0; i < 4; i++) {
        json_auto_t *id =
            json_pack("{s:i}", i < 2 ? "value" : "reservation", i % 2);

        recorder_ask(&r, &(struct recorded_ask){.capability = "reservations",
                                                .function = i < 2 ? "reserve"
                                                                  : "confirm",
                                                .args = i < 2 ? NULL : id,
                                                .result = id,
                                                .violation = i == 1});
        CHECK(r.steps->items[i]->optional == (i == 3));
    }
}

int
main(void)
{
    RUN(test_each_saved_session_is_accepted);
    RUN(test_a_wrong_step_is_named);
    RUN(test_a_step_that_needs_a_wrong_grant_is_optional);
    RUN(test_aliases_follow_failovers_with_and_without_terms);
    RUN(test_an_election_without_a_fault_is_not_awaited);
    RUN(test_a_fault_can_hit_a_primary_that_no_view_has_shown);
    RUN(test_each_shard_has_its_aliases);
    RUN(test_a_token_comes_from_the_grant_of_its_lock);
    RUN(test_only_a_fault_excuses_the_step_that_showed_the_bug);
    return tap_done();
}
