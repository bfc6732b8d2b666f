/* SPDX-License-Identifier: Apache-2.0 */
/* Triggers, overlap and timing of faults, on a fake cluster. */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "tests/lib/nemesis-fixture.h"

#define WINDOW_NS (60 * NS_PER_S)
#define PATIENCE_NS (30 * NS_PER_S)

/* The tests write JSON with ' for ". */
static char *
quoted(const char *text)
{
    char *copy = strdup(text);

    for (char *c = copy; *c != '\0'; c++)
        *c = *c == '\'' ? '"' : *c;
    return copy;
}

static void
setup(struct nemesis_fixture *f, const char *schedule)
{
    CLEANUP_FREE char *json = quoted(schedule);

    fixture_setup(f, json, 3, WINDOW_NS);
}

static struct nemesis_summary
summary(struct nemesis_fixture *f)
{
    struct nemesis_summary s;

    nemesis_summary(f->nemesis, &s);
    return s;
}

/* Returns "+kill@n1 -kill@n1 ...": the injects and heals in their order. */
static char *
story(struct nemesis_fixture *f)
{
    FILE *in = fopen(f->faults_path, "re");
    struct buf text = {.max = 4096};
    char line[8192], *ret;

    CHECK(in != NULL);
    while (fgets(line, sizeof(line), in) != NULL) {
        json_auto_t *step = json_loads(line, 0, NULL);
        bool injected = json_get_is(step, "stage", "injected");
        json_t *nodes = json_object_get(step, "nodes");

        if (!injected && !json_get_is(step, "stage", "healed"))
            continue;
        buf_printf(&text, "%s%c%s", text.len == 0 ? "" : " ",
                   injected ? '+' : '-', json_get_text(step, "fault"));
        for (size_t i = 0; i < json_array_size(nodes); i++)
            buf_printf(&text, "@%s",
                       json_string_value(json_array_get(nodes, i)));
    }
    fclose(in);
    ret = strdup(buf_text(&text));
    buf_release(&text);
    return ret;
}

static void
finish(struct nemesis_fixture *f, const char *expected)
{
    CLEANUP_FREE char *text = NULL;

    CHECK_OK(nemesis_heal_all(f->nemesis, 0, &f->err), &f->err);
    text = story(f);
    CHECK_STR(text, expected);
    CHECK_INT(fixture_pending(f), 0);
    CHECK(fake_is_clean(f->fake));
    fixture_teardown(f);
}

static void
run(struct nemesis_fixture *f, const char *schedule)
{
    setup(f, schedule);
    fixture_open(f);
    nemesis_run(f->nemesis);
}

/* ---- log lines ---- */

static void
test_a_pattern_matches_the_line_or_its_template(void)
{
    static const char line[] = "12:00:01 INFO n2 became leader [term 17] *";
    static const struct {
        const char *pattern;
        bool matches;
    } cases[] = {{"became leader", true},
                 {"n2 * [term 17]", true},
                 {"# became leader [term #]", true},
                 {"*", true},
                 {"leader * became", false},
                 {"term 18", false},
                 {"b.came", false}};
    char template[LOG_TEMPLATE_MAX];

    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        CHECK_INT(log_line_matches(cases[i].pattern, line, strlen(line)),
                  cases[i].matches);
    CHECK(log_line_matches(log_template(line, strlen(line), template), line,
                           strlen(line)));
}

/* Whenever a node is harmed, n1, n2 and n3 log a line each. */
static void
log_on_each_node(void *ctx)
{
    struct nemesis_fixture *f = ctx;

    for (unsigned i = 0; i < 3; i++)
        nemesis_note_log(f->nemesis, i, "voted for n9 in term 4");
}

static void
run_with_logs(struct nemesis_fixture *f, const char *faults)
{
    CLEANUP_FREE char *schedule =
        xasprintf("{'start_after':'0s','max_concurrent':3,"
                  "'budget':{'nodes_down':'all'},'faults':[%s]}",
                  faults);

    setup(f, schedule);
    f->fake->before_harm = log_on_each_node;
    fixture_open(f);
    nemesis_run(f->nemesis);
}

static void
test_nth_counts_the_matching_lines(void)
{
    struct nemesis_fixture f;

    run_with_logs(&f, "{'fault':'kill','target':'n1','at':'1s'},"
                      "{'fault':'null','target':'event','duration':'1s',"
                      "'on':{'log':'voted for # in','nth':2,'limit':2}}");
    finish(&f, "+kill@n1 +null@n2 +null@n3 -null@n2 -null@n3 -kill@n1");
}

/* The lines of the first kill come before its heal, and so do not count. */
static void
test_a_chain_waits_for_one_event_after_the_other(void)
{
    struct nemesis_fixture f;

    run_with_logs(&f,
                  "{'fault':'kill','label':'a','target':'n2','at':'1s'},"
                  "{'fault':'kill','target':'n3','at':'9s','duration':'5s'},"
                  "{'fault':'null','target':'event','on':["
                  "{'fault':'a','step':'healed'},"
                  "{'log':'voted','node':'event'}]}");
    finish(&f, "+kill@n2 -kill@n2 +kill@n3 +null@n2 -null@n2 -kill@n3");
}

static void
test_until_ends_a_fault_before_its_limit(void)
{
    struct nemesis_fixture f;

    run(&f, "{'max_concurrent':3,'budget':{'nodes_down':2},'faults':["
            "{'fault':'pause','target':'n1','at':'1s','until':{'fault':'null',"
            "'node':'others','after':'1s'}},"
            "{'fault':'kill','target':'n2','at':'2s','duration':'1s',"
            "'until':{'log':'never'}},"
            "{'fault':'null','target':'n3','at':'9s','duration':'5s'}]}");
    CHECK_INT(summary(&f).confirmed, 3);
    finish(&f, "+pause@n1 +kill@n2 -kill@n2 +null@n3 -pause@n1 -null@n3");
}

static const char *const *script;

/* At the first harm, n1, n2, n3, n1, ... log the lines of the script. */
static void
log_script(void *ctx)
{
    struct nemesis_fixture *f = ctx;

    for (unsigned i = 0; *script != NULL; i++)
        nemesis_note_log(f->nemesis, i % 3, *script++);
}

static void
test_not_capture_and_same_choose_lines(void)
{
    static const struct {
        const char *on, *lines[5], *story;
    } cases[] = {
        {"{'log':'vote','not':'pre-vote'}",
         {"pre-vote for n3", "vote for n3"},
         "+null@n2 -null@n2 "},
        {"[{'log':'vote','capture':'term'},{'log':'leads','same':'t='}]",
         {"vote in term 12.", "leads t=1", "leads t=\"12\""},
         "+null@n3 -null@n3 "},
        {"[{'log':'vote','capture':'term'},{'log':'leads','same':'term'}]",
         {"vote determined, term 7", "leads, determined, term 8",
          "leads term 7"},
         "+null@n3 -null@n3 "},
        /* A line that 'nth' passes over captures nothing. */
        {"[{'log':'a','capture':'id'},"
         "{'log':'b','same':'id','capture':'to','nth':2}]",
         {"a id 1", "b id 1 to 2", "b id 1 to 3"},
         "+null@n3 -null@n3 "},
        {"[{'log':'a','capture':'id'},{'log':'b','same':'id'}]",
         {"a", "b", "a id 1", "b id 11"},
         ""},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *schedule = xasprintf(
            "{'start_after':'0s','max_concurrent':2,'share_nodes':"
            "[['kill','null']],'faults':["
            "{'fault':'kill','target':'n1','at':'1s'},"
            "{'fault':'null','target':'event','duration':'1s','on':%s}]}",
            cases[i].on);
        CLEANUP_FREE char *expected =
            xasprintf("+kill@n1 %s-kill@n1", cases[i].story);
        struct nemesis_fixture f;

        setup(&f, schedule);
        script = cases[i].lines;
        f.fake->before_harm = log_script;
        fixture_open(&f);
        nemesis_run(f.nemesis);
        finish(&f, expected);
    }
}

static void
test_a_cooldown_ignores_events(void)
{
    struct nemesis_fixture f;

    run(&f,
        "{'start_after':'0s','max_concurrent':2,'faults':["
        "{'fault':'null','target':'n1','at':['1s','4s','7s'],'duration':'2s'},"
        "{'fault':'kill','target':'n2','duration':'1s',"
        "'on':{'fault':'null','cooldown':'5s','limit':3}}]}");
    finish(&f, "+null@n1 +kill@n2 -kill@n2 -null@n1 +null@n1 -null@n1 "
               "+null@n1 +kill@n2 -kill@n2 -null@n1");
}

/* ---- controls ---- */

static char steered[64];

static void
note_rate(void *ctx, double rate)
{
    size_t len = strlen(steered);

    snprintf(steered + len, sizeof(steered) - len, "%g ", rate);
}

static void
test_a_control_is_no_fault(void)
{
    struct nemesis_fixture f;

    setup(&f,
          "{'faults':["
          "{'fault':'kill','target':'n1','at':'1s','duration':'9s'},"
          "{'fault':'load','rate':'none','at':'2s'},"
          "{'fault':'load','rate':'max','at':'5s'},"
          "{'fault':'load','rate':2.5,'on':{'fault':'kill','step':'healed'}},"
          "{'fault':'end-window','on':{'log':'never'}}]}");
    f.fake->world.set_rate = note_rate;
    fixture_open(&f);
    nemesis_run(f.nemesis);
    CHECK_STR(steered, "0 nan inf nan 2.5 nan ");
    CHECK_INT(summary(&f).planned, 1);
    CHECK_INT(summary(&f).injected, 1);
    CHECK_INT(summary(&f).confirmed, 1);
    CHECK_INT(summary(&f).skipped, 0);
    finish(&f, "+kill@n1 -kill@n1");
}

/* ---- skipped faults ---- */

static void
test_a_required_fault_must_be_injected_once(void)
{
    static const struct {
        const char *faults, *says;
    } cases[] = {
        {"{'fault':'kill','on':{'log':'x'}}", "its event did not come"},
        {"{'fault':'kill','on':{'log':'x'},'optional':true}", NULL},
        {"{'fault':'kill','target':'former-primary','at':'1s','wait':'0s'}",
         "the primary has not changed yet"},
        {"{'fault':'kill','target':'former-primary'}", NULL},
        {"{'fault':'null','at':'5s'},"
         "{'fault':'kill','on':{'fault':'null','limit':3}}",
         NULL},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *text = xasprintf("{'faults':[%s]}", cases[i].faults);
        struct nemesis_fixture f;

        run(&f, text);
        CHECK(summary(&f).skipped > 0);
        CHECK_INT(nemesis_check_required(f.nemesis, true, &f.err),
                  cases[i].says == NULL ? 0 : -1);
        CHECK(cases[i].says == NULL || strstr(f.err.text, cases[i].says));
        fixture_teardown(&f);
    }
}

/* ---- overlap and targets ---- */

static void
test_a_node_under_two_faults_is_down_once(void)
{
    struct nemesis_fixture f;

    run(&f, "{'max_concurrent':2,'budget':{'nodes_down':'all'},"
            "'share_nodes':[['partition','kill']],'faults':["
            "{'fault':'partition','target':'n1','at':'1s','duration':'20s'},"
            "{'fault':'kill','target':'all','at':'2s'}]}");
    finish(&f, "+partition@n1 +kill@n1@n2@n3 -kill@n1@n2@n3 -partition@n1");
}

static void
test_targets_from_the_past_of_the_run(void)
{
    struct nemesis_fixture f;

    setup(&f, "{'max_concurrent':2,'budget':{'nodes_down':2},'faults':["
              "{'fault':'kill','target':'primary','at':'1s','duration':'4s'},"
              "{'fault':'kill','target':['n3'],'at':'2s','duration':'1s'},"
              "{'fault':'null','target':'last-returned','at':'7s'},"
              "{'fault':'pause','target':'former-primary','at':'10s'},"
              "{'fault':'stop','target':'furthest-behind','at':'14s'}]}");
    f.fake->nodes[2].lag = 5;
    fixture_open(&f);
    nemesis_run(f.nemesis);
    finish(&f, "+kill@n1 +kill@n3 -kill@n3 -kill@n1 +null@n1 -null@n1 "
               "+pause@n1 -pause@n1 +stop@n3 -stop@n3");
}

/* n1 is the primary. */
static void
test_targets_beside_the_event(void)
{
    static const struct {
        const char *first, *target, *hits;
    } cases[] = {
        {"'n2'", "others", "@n1@n3"},     {"['n1','n2']", "others", "@n3"},
        {"'all'", "others", NULL},        {"'n2'", "other-backup", "@n3"},
        {"'n2'", "other-primary", "@n1"}, {"'n1'", "other-primary", NULL}};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *schedule =
            xasprintf("{'budget':{'nodes_down':'all'},'faults':["
                      "{'fault':'null','target':%s,'at':'4s'},{'fault':'kill',"
                      "'target':'%s','on':{'fault':'null','step':'healed'}}]}",
                      cases[i].first, cases[i].target);
        CLEANUP_FREE char *text = NULL;
        struct nemesis_fixture f;
        const char *heal;

        run(&f, schedule);
        text = story(&f);
        heal = strstr(text, "-kill");
        CHECK_STR(heal == NULL ? "skipped" : heal + strlen("-kill"),
                  cases[i].hits == NULL ? "skipped" : cases[i].hits);
        fixture_teardown(&f);
    }
}

static void
test_only_what_a_majority_needs_is_healed_first(void)
{
    struct nemesis_fixture f;
    node_set majority = 0;

    run(&f, "{'max_concurrent':3,'budget':{'nodes_down':'all'},"
            "'share_nodes':[['partition','pause']],'faults':["
            "{'fault':'partition','target':'n2','at':'1s','duration':'end'},"
            "{'fault':'pause','target':'n2','at':'2s','duration':'end'},"
            "{'fault':'kill','target':'n3','at':'3s','duration':'end'}]}");
    CHECK_INT(summary(&f).under_way, 3);
    CHECK_OK(nemesis_heal_majority(f.nemesis, 0, &majority, &f.err), &f.err);
    CHECK_INT(majority, 5);
    CHECK_INT(summary(&f).under_way, 2);
    finish(&f, "+partition@n2 +pause@n2 +kill@n3 -kill@n3 -partition@n2 "
               "-pause@n2");
}

/* ---- with threads ---- */

static bool
all_are_over(void *ctx)
{
    struct nemesis_summary s = summary(ctx);

    return s.confirmed + s.inconclusive + s.mismatch + s.skipped == s.planned;
}

static void
run_threads(struct nemesis_fixture *f)
{
    struct clock *clock = clock_monotonic();

    f->fake->world.clock = clock;
    f->fake->before_harm = NULL;
    fixture_open(f);
    CHECK_OK(nemesis_start(f->nemesis, &f->err), &f->err);
    CHECK(clock_poll(clock, clock_now_ns(clock) + PATIENCE_NS, NS_PER_MS,
                     all_are_over, f));
}

static struct nemesis_fixture *slow_fixture;

static bool
two_are_confirmed(void *ctx)
{
    return summary(ctx).confirmed >= 2;
}

/* It returns only when two other faults have come and gone. */
static int
slow_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
           struct error *err)
{
    struct clock *clock = f->world->clock;

    *ret = clock_poll(clock, clock_now_ns(clock) + PATIENCE_NS / 2, NS_PER_MS,
                      two_are_confirmed, slow_fixture)
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static void
test_no_fault_waits_for_the_proof_of_another(void)
{
    struct fault_ops slow = *fault_find("null");
    struct nemesis_fixture f;

    setup(&f, "{'max_concurrent':2,'faults':["
              "{'fault':'null','target':'n1','at':'0s','duration':'10ms'},"
              "{'fault':'pause','target':'n2','at':['20ms','40ms'],"
              "'duration':'10ms'}]}");
    slow.prove = slow_prove;
    slow_fixture = &f;
    f.plan.entries[0].ops = &slow;
    run_threads(&f);
    nemesis_stop(f.nemesis);
    CHECK_INT(summary(&f).confirmed, 3);
    fixture_teardown(&f);
}

static void
test_a_new_primary_starts_and_ends_faults(void)
{
    struct nemesis_fixture f;

    setup(&f, "{'start_after':'0s','max_concurrent':2,'faults':["
              "{'fault':'kill','target':'primary','at':'0s',"
              "'until':{'fault':'null','step':'healed'}},"
              "{'fault':'null','target':'event','duration':'300ms',"
              "'on':{'system':'new-primary'}},"
              "{'fault':'pause','target':'former-primary','duration':'1ms',"
              "'on':{'status':'reachable','node':'n1'}}]}");
    CHECK_OK(nemesis_check(&f.fake->world, &f.plan, &f.err), &f.err);
    run_threads(&f);
    nemesis_stop(f.nemesis);
    finish(&f, "+kill@n1 +null@n2 -null@n2 -kill@n1 +pause@n1 -pause@n1");
}

/* The daemon never responds, so the proof of the first heal would take 20 s. */
static void
test_a_daemon_can_be_killed_while_it_recovers(void)
{
    struct nemesis_fixture f;

    setup(&f, "{'start_after':'0s','faults':["
              "{'fault':'kill','target':'n2','at':'0s','duration':'1ms'},"
              "{'fault':'kill','target':'event','duration':'1ms','wait':'10s',"
              "'on':{'fault':'kill','step':'healed'}}]}");
    f.fake->nodes[1].mute = true;
    run_threads(&f);
    f.fake->nodes[1].mute = false;
    nemesis_stop(f.nemesis);
    finish(&f, "+kill@n2 -kill@n2 +kill@n2 -kill@n2");
}

/* ---- plans ---- */

static void
test_a_plan_keeps_and_prints_all_keys(void)
{
    json_auto_t *json = NULL, *again = NULL;
    CLEANUP_FREE char *text = NULL;
    struct nemesis_fixture f;
    struct plan plan;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    setup(&f, "{'max_concurrent':3,'budget':{'nodes_down':2},'faults':["
              "{'fault':'kill','label':'k','target':'n1','at':'1s',"
              "'duration':'end'},"
              "{'fault':'pause','target':'n1','at':'2s','duration':'50ms'},"
              "{'fault':'stop','wait':'0s','until':{'status':'term'},"
              "'on':[{'fault':'k'},{'log':'a b','nth':2}]}]}");
    json = plan_to_json(&f.plan);
    CHECK_OK(plan_from_json(json, &plan, &f.err), &f.err);
    again = plan_to_json(&plan);
    CHECK(json_equal(json, again));
    plan_print(&plan, out);
    fclose(out);
    CHECK_STR(
        text,
        "   1  at    1.0 s  kill n1 to the end [k]\n"
        "   2  at    2.0 s  pause n1 for 50 ms; waits until fault 1 frees "
        "its nodes\n"
        "   3  from  3.0 s  stop one until status term, on fault k "
        "injected, then number 2 of log \"a b\"\n");
    plan_release(&plan);
    fixture_teardown(&f);
}

/* A long fault overlaps many short ones, but never two at once. */
static void
test_overlap_is_counted_at_each_moment(void)
{
    struct nemesis_fixture f;

    setup(&f, "{'max_concurrent':2,'faults':["
              "{'fault':'kill','at':['2s','5s','8s']},"
              "{'fault':'clock-bump','at':'1s','duration':'20s'}]}");
    CHECK_INT(f.plan.entry_count, 4);
    fixture_teardown(&f);
}

static void
test_bad_triggers_say_what_is_wrong(void)
{
    static const struct {
        const char *keys, *says;
    } cases[] = {
        {"'on':[]", "on: a chain has 1 to 8 triggers"},
        {"'on':'log'", "on: not an object"},
        {"'on':{'log':''}", "log: must be one line"},
        {"'on':{'status':'leader'}", "status: 'leader' is not one of primary"},
        {"'on':[{'log':'a','limit':2},{'log':'b'}]", "1: unknown key 'limit'"},
        {"'on':{'log':'a','node':'event'}", "refers to a previous event"},
        {"'on':{'log':'a','nth':0}", "nth: not a whole number"},
        {"'until':{'log':'a','limit':2}", "until: unknown key 'limit'"},
        {"'until':{'fault':'cut'}", "no fault 'cut', and no such label"},
        {"'on':{'log':'a','not':''}", "not: must be one line"},
        {"'on':{'log':'a','capture':'x','same':'x'}", "no earlier trigger"},
        {"'on':{'status':'term','not':'a'}", "unknown key 'not'"},
        {"'on':{'log':'a','cooldown':5}", "cooldown: not a duration"},
        {"'target':'others'", "'others' is for faults with 'on' only"},
        {"'fault':'lod'", "did you mean 'load'"},
        {"'fault':'load'", "rate: must be"},
        {"'fault':'load','rate':0", "rate: must be"},
        {"'fault':'load','rate':5,'target':'n2'", "takes no target"},
        {"'fault':'end-window','rate':5", "'rate'"},
        {"'label':'pause'", "label: must have"},
        {"'optional':'yes'", "optional must be true or false"},
        {"'wait':5", "wait: not a duration"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *text =
            xasprintf("{'faults':[{'fault':'kill',%s}]}", cases[i].keys);
        CLEANUP_FREE char *schedule = quoted(text);
        json_auto_t *json = json_loads(schedule, 0, NULL);
        struct error err = {0};
        struct plan plan;

        CHECK_INT(plan_build_for(NULL, json, 1, WINDOW_NS, 3, &plan, &err), -1);
        printf("# %s\n", err.text);
        CHECK(strstr(err.text, cases[i].says) != NULL);
    }
}

static bool serves, hurries;

static bool
has_served(void *ctx, bool first, int64_t worth_ns)
{
    return serves && worth_ns == 0;
}

static bool
may_hurry(void *ctx)
{
    return hurries;
}

static void
run_on_evidence(struct nemesis_fixture *f, const char *faults)
{
    CLEANUP_FREE char *schedule = xasprintf(
        "{'start_after':'0s','budget':{'nodes_down':'all'},'faults':[%s]}",
        faults);

    setup(f, schedule);
    f->has_served = has_served;
    f->may_hurry = may_hurry;
    fixture_open(f);
    nemesis_run(f->nemesis);
}

/* Returns for how many eighths of its duration a kill has lasted. */
static int64_t
kill_until_effect(const char *target)
{
    CLEANUP_FREE char *kill =
        xasprintf("{'fault':'kill','target':'%s','at':'0s','duration':'40s',"
                  "'until':{'evidence':'effect'}}",
                  target);
    struct nemesis_fixture f;
    int64_t ns;

    run_on_evidence(&f, kill);
    CHECK_INT(summary(&f).confirmed, 1);
    ns = f.fake->clock.now_ns;
    fixture_teardown(&f);
    return ns / (5 * NS_PER_S);
}

static void
test_a_fault_ends_at_its_effect(void)
{
    serves = hurries = true;
    CHECK_INT(kill_until_effect("all"), 2);
    CHECK_INT(kill_until_effect("primary"), 4);
    CHECK_INT(kill_until_effect("one-backup"), 8);
    serves = false;
    CHECK_INT(kill_until_effect("primary"), 8);
    hurries = false;
    CHECK_INT(kill_until_effect("all"), 8);
}

static char *
fill_a_gap(void)
{
    struct nemesis_fixture f;
    char *text;

    run_on_evidence(
        &f, "{'fault':'kill','target':'n1','at':'0s','duration':'1s'},"
            "{'fault':'kill','target':'n1','at':'5500ms','duration':'end'},"
            "{'fault':'kill','target':'n2','duration':'500ms','optional':true,"
            "'on':{'evidence':'recovery','nth':1,'every':2,'limit':9}},"
            "{'fault':'pause','target':'n3','duration':'500ms','optional':true,"
            "'on':{'evidence':'recovery','nth':2,'every':2,'limit':9}}");
    text = story(&f);
    CHECK_OK(nemesis_heal_all(f.nemesis, 2 * WINDOW_NS, &f.err), &f.err);
    fixture_teardown(&f);
    return text;
}

static void
test_short_faults_fill_a_gap_while_the_system_serves(void)
{
    CLEANUP_FREE char *filled = NULL, *stalled = NULL, *busy = NULL;

    serves = hurries = true;
    CHECK_STR(filled = fill_a_gap(), "+kill@n1 -kill@n1 +kill@n2 -kill@n2 "
                                     "+pause@n3 -pause@n3 +kill@n2 -kill@n2 "
                                     "+pause@n3 -pause@n3 +kill@n1");
    serves = false;
    CHECK_STR(stalled = fill_a_gap(), "+kill@n1 -kill@n1 +kill@n1");
    serves = true;
    hurries = false;
    CHECK_STR(busy = fill_a_gap(), stalled);
}

int
main(void)
{
    RUN(test_a_pattern_matches_the_line_or_its_template);
    RUN(test_nth_counts_the_matching_lines);
    RUN(test_a_chain_waits_for_one_event_after_the_other);
    RUN(test_until_ends_a_fault_before_its_limit);
    RUN(test_not_capture_and_same_choose_lines);
    RUN(test_a_cooldown_ignores_events);
    RUN(test_a_control_is_no_fault);
    RUN(test_a_required_fault_must_be_injected_once);
    RUN(test_a_node_under_two_faults_is_down_once);
    RUN(test_targets_from_the_past_of_the_run);
    RUN(test_targets_beside_the_event);
    RUN(test_only_what_a_majority_needs_is_healed_first);
    RUN(test_no_fault_waits_for_the_proof_of_another);
    RUN(test_a_new_primary_starts_and_ends_faults);
    RUN(test_a_daemon_can_be_killed_while_it_recovers);
    RUN(test_a_plan_keeps_and_prints_all_keys);
    RUN(test_overlap_is_counted_at_each_moment);
    RUN(test_bad_triggers_say_what_is_wrong);
    RUN(test_a_fault_ends_at_its_effect);
    RUN(test_short_faults_fill_a_gap_while_the_system_serves);
    return tap_done();
}
