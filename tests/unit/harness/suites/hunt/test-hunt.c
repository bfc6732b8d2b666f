/* SPDX-License-Identifier: Apache-2.0 */
/* What a hunt draws, learns and aims at, without a node. */
#include "config.h"

#include <math.h>

#include "artifacts/bundle.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/tally.h"
#include "harness/run/parts.h"
#include "harness/run/walk.h"
#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "nemesis/fault/fault.h"
#include "tests/lib/tap.h"

#define DRAWS 60

static char dir[] = "/tmp/ordeal-test-hunt-XXXXXX";

struct fixture {
    struct hunt h;
    struct error err;
};

static void
setup(struct fixture *f, const char *system, const char *provider,
      const char *nemesis)
{
    const struct target target = {.system = system, .provider = provider};
    struct swarm_options *options = &f->h.state.options.swarm;

    *f = (struct fixture){.h.state.options.strategy = HUNT_AIMED,
                          .h.pool.lock_fd = -1};
    string_set(&options->nemesis, nemesis);
    rng_init(&f->h.rng, 7);
    CHECK_OK(subject_open(&f->h.subject, &target, &f->err), &f->err);
    CHECK_OK(swarm_open(&f->h.swarm, &f->h.subject, options, &f->err), &f->err);
    pairs_attach(&f->h.swarm, &f->h.state.pairs, &f->h.state.sizes, false);
}

static void
teardown(struct fixture *f)
{
    hunt_close(&f->h);
}

static struct draft *
draw(struct fixture *f, enum swarm_sort sort)
{
    return swarm_draw(&f->h.swarm, sort, &f->h.rng, &f->err);
}

/* Returns {FAULT: count} of DRAWS trials, each of which 'run' must accept. */
static json_t *
draw_many(struct fixture *f)
{
    json_t *counts = json_object(), *entry;
    size_t k;

    for (unsigned i = 0; i < DRAWS; i++) {
        CLEANUP_DRAFT struct draft *draft = draw(f, SWARM_INDEPENDENT);
        struct scenario *s =
            draft == NULL
                ? NULL
                : scenario_from_json("draft", draft->scenario, &f->err);

        CHECK_OK(s == NULL ? -1 : parts_check(s, &f->err), &f->err);
        scenario_free(s);
        json_array_foreach (draft_faults(draft), k, entry) {
            const char *name = json_get_text(entry, "fault");

            if (fault_find(name) != NULL) /* not a control */
                tally_add(counts, name, 1);
            CHECK(strcmp(name, "member-replace") != 0 ||
                  json_get_int(json_get_path(draft->scenario, "nemesis"),
                               "max_concurrent") == 1);
            CHECK(!json_get_is(entry, "links", "clients") ||
                  !string_is(draft->family, "lock"));
        }
    }
    return counts;
}

static void
test_draws_stay_within_the_promises(void)
{
    static const char *const cases[][2] = {{"replica", "libvirt"},
                                           {"etcd", "local"},
                                           {"etcd", "kubevirt"},
                                           {"rabbitmq", "local"}};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *counts = NULL;
        struct fixture f;
        const char *name;
        json_t *count;

        setup(&f, cases[i][0], cases[i][1], NULL);
        counts = draw_many(&f);
        CHECK(json_object_size(counts) >= 5);
        json_object_foreach (counts, name, count)
            CHECK(!fault_find(name)->breaks_durability ||
                  strcmp(name, "member-replace") == 0);
        teardown(&f);
    }
}

static void
test_nemesis_selects_classes_and_kinds(void)
{
    json_auto_t *counts = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "pause, corruption,action:compact");
    counts = draw_many(&f);
    CHECK(json_get_int(counts, "pause") > 0 &&
          json_get_int(counts, "action") > 0);
    CHECK(json_get_int(counts, "file-flip") > 0);
    CHECK(json_get_int(counts, "thread-stall") > 0);
    CHECK_INT(json_object_size(counts), 5);
    teardown(&f);
}

static void
test_changes_of_membership_never_overlap(void)
{
    json_auto_t *counts = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "membership,delay,power");
    counts = draw_many(&f);
    CHECK(json_get_int(counts, "member-replace") > 0);
    teardown(&f);
}

static void
test_every_workload_gets_its_share(void)
{
    struct fixture f;

    setup(&f, "etcd", "local", "kill");
    for (unsigned i = 0; i < 100; i++) {
        CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_INDEPENDENT);

        swarm_record(&f.h.swarm, draft, false);
    }
    FOR_EACH (name, f.h.swarm.families) {
        CLEANUP_FREE char *feature = xasprintf("workload %s", name);
        CLEANUP_DRAFT struct draft *control =
            swarm_draw_control(&f.h.swarm, name, &f.h.rng);

        CHECK(swarm_trials(&f.h.swarm, feature) >= 2);
        CHECK_OK(kinds_check(&f.h.swarm.kinds, control->scenario, &f.err),
                 &f.err);
    }
    CHECK(swarm_trials(&f.h.swarm, "workload set") >
          swarm_trials(&f.h.swarm, "workload unique_ids"));
    teardown(&f);
}

static void
test_times_follow_the_failover(void)
{
    int64_t sums[2] = {0, 0};

    for (unsigned slow = 0; slow < 2; slow++) {
        struct fixture f;

        setup(&f, "etcd", "local", "kill");
        f.h.swarm.calibration.scale_ns = (slow ? 10 : 1) * NS_PER_S;
        f.h.swarm.calibration.start_ns = 0;
        for (unsigned i = 0; i < DRAWS; i++) {
            CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_INDEPENDENT);

            const json_t *first = json_array_get(draft_faults(draft), 0);

            sums[slow] += atoll(json_get_text(first, "duration"));
        }
        teardown(&f);
    }
    CHECK(sums[1] > 5 * sums[0]);
}

static void
test_what_causes_findings_is_drawn_less(void)
{
    CLEANUP_DRAFT struct draft *guilty = xcalloc(1, sizeof(*guilty));
    json_auto_t *counts = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "kill,pause");
    draft_add_feature(guilty, "kind", "kill");
    for (unsigned i = 0; i < 5; i++)
        swarm_record(&f.h.swarm, guilty, true);
    counts = draw_many(&f);
    CHECK(json_get_int(counts, "pause") > 5 * json_get_int(counts, "kill"));
    teardown(&f);
}

/* A step that cannot be planned is left out, so a typo would go unnoticed. */
static void
check_steps_are_planned(const char *provider, const char *except)
{
    struct fixture f;
    json_t *step;
    size_t i;

    setup(&f, "nats", provider, NULL);
    FOR_EACH (row, f.h.swarm.tables.sequences) {
        for (unsigned k = 0; k < 8 && strcmp(row->name, except) != 0; k++) {
            CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_LISTED);
            const json_t *steps = row->steps;

            json_array_clear(draft_faults(draft));
            draft_set_window(draft, 3600000);
            swarm_add_steps(&f.h.swarm, draft, steps, 1000, &f.h.rng);
            CHECK_INT(json_array_size(draft_faults(draft)),
                      json_array_size(steps));
            json_array_foreach (steps, i, step)
                CHECK((json_object_get(step, "until") == NULL) ==
                      (json_object_get(json_array_get(draft_faults(draft), i),
                                       "until") == NULL));
        }
    }
    teardown(&f);
}

static void
test_every_step_of_a_sequence_is_planned(void)
{
    check_steps_are_planned("local", "");
    check_steps_are_planned("libvirt", "torn-writes"); /* no file triggers */
}

static void
test_sequences_take_turns_without_a_primary_too(void)
{
    static const char *const systems[] = {"etcd", "rabbitmq"};

    for (size_t i = 0; i < ARRAY_LEN(systems); i++) {
        struct fixture f;

        setup(&f, systems[i], "local", NULL);
        counts_add(&f.h.state.sizes, "5", 1);
        for (size_t k = 0; k < 2 * f.h.swarm.tables.sequences.count; k++) {
            CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_LISTED);

            CHECK(json_array_size(draft_faults(draft)) > 0);
            swarm_record(&f.h.swarm, draft, false);
        }
        FOR_EACH (row, f.h.swarm.tables.sequences) {
            CLEANUP_FREE char *feature = xasprintf("sequence %s", row->name);

            CHECK(swarm_trials(&f.h.swarm, feature) > 0);
        }
        teardown(&f);
    }
}

/* As above, a step of a move that cannot be planned would go unnoticed. */
static void
test_moves_compose_to_a_depth_of_five(void)
{
    json_auto_t *seen = json_object();
    struct fixture f;
    json_t *entry;
    size_t k;

    setup(&f, "nats", "local", NULL);
    for (unsigned i = 0; i < DRAWS; i++) {
        CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_COMPOSED);

        CHECK(draft != NULL);
        json_array_foreach (draft_faults(draft), k, entry) {
            const char *label = json_get_text(entry, "label");

            json_object_setn_new(seen, label, strcspn(label, "-"), json_true());
            json_object_set(seen, json_get_text(entry, "target"), json_true());
            json_object_set(seen, json_get_text(entry, "rate"), json_true());
            json_object_set(seen, json_get_text(entry, "links"), json_true());
        }
    }
    CHECK(json_get_bool(seen, "move5") && !json_get_bool(seen, "move6"));
    CHECK(json_get_bool(seen, "other-primary") &&
          json_get_bool(seen, "other-backup"));
    CHECK(json_get_bool(seen, "none") && json_get_bool(seen, "max"));
    CHECK(json_get_bool(seen, "clients"));
    teardown(&f);
}

/* An episode that cannot be planned is left out. */
static void
test_etcd_has_every_episode(void)
{
    static const char *const names[] = {
        "first-start",    "roll-over/1000",
        "restart",        "short-absence",
        "election",       "long-absence/8000",
        "partition",      "power-loss",
        "action-compact", "idle-action-defragment",
        "member-change",  "handover"};
    struct walk_spec spec = {
        .node_count = 3, .workload = "register", .failover_ns = NS_PER_S};
    json_auto_t *three = NULL, *one = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", NULL);
    spec.system = f.h.subject.system;
    three = walk_episodes(&spec, &f.err);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        CHECK(json_object_get(three, names[i]) != NULL);
    spec.node_count = 1;
    one = walk_episodes(&spec, &f.err);
    CHECK(json_object_get(one, "restart") != NULL);
    CHECK(json_object_get(one, "election") == NULL);
    teardown(&f);
}

static void
test_a_walk_is_adopted_only_with_its_faults(void)
{
    CLEANUP_DRAFT struct draft *old = NULL, *again = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "crash,power");
    old = swarm_draw_walk(&f.h.swarm, false, &f.h.rng);
    old->leg = xstrdup("restart 0");
    json_object_set_new(old->scenario, "nemesis",
                        json_pack("{s:[{s:s, s:s, s:s}]}", "faults", "fault",
                                  "power-cut", "at", "0s", "duration", "1ms"));
    again = swarm_adopt(&f.h.swarm, old);
    CHECK(again != NULL);
    teardown(&f);
    setup(&f, "etcd", "local", "crash");
    CHECK(swarm_adopt(&f.h.swarm, old) == NULL);
    CHECK(swarm_adopt(&f.h.swarm, again) == NULL);
    teardown(&f);
}

/* Loads the directory as a bundle whose window is 1 s to 9 s. */
static void
load_bundle(struct trial_bundle *b)
{
    json_auto_t *manifest = json_pack(
        "{s:[{s:s, s:I, s:I}]}", "phases", "phase", "load", "start_ns",
        (json_int_t)NS_PER_S, "duration_ns", (json_int_t)(8 * NS_PER_S));
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);

    CHECK_INT(json_dump_file(manifest, path, 0), 0);
    CHECK(trial_bundle_load(b, dir));
}

static const struct source_turn an_hour = {.left_ns = 3600 * NS_PER_S,
                                           .window_max_ms = 3600000};

/* Ends a leg of the walk with this point. Returns the next leg. */
static struct draft *
walk_leg(struct hunt *h, struct draft *draft, const char *name,
         const char *operation, const char *result)
{
    CLEANUP_DRAFT struct draft *ended = draft;
    struct hunt_trial t = {.draft = ended};
    json_auto_t *file =
        json_pack("{s:{s:s}, s:{s:{s:s, s:s, s:s}}}", "episodes",
                  draft->episode, "finished", "points", name, "operation",
                  operation, "node", "n1", "result", result);
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_CRASH_POINTS, dir);

    CHECK_INT(json_dump_file(file, path, 0), 0);
    load_bundle(&t.bundle);
    source_walk.learn(h, NULL, &t);
    trial_bundle_release(&t.bundle);
    return source_walk.next(h, NULL, &an_hour);
}

static bool
skips(const struct draft *draft, const char *word)
{
    return json_array_has(json_get_path(draft->scenario, "skip_crash_points"),
                          word);
}

static void
test_the_walk_begins_with_what_needs_live_peers(void)
{
    CLEANUP_DRAFT struct draft *draft = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "kill,isolate");
    f.h.swarm.can_walk = true; /* also without FUSE */
    draft = source_walk.next(&f.h, NULL, &an_hour);
    CHECK_STR(draft->episode, "handover");
    draft = walk_leg(&f.h, draft, "restart: write a", "write a", "survived");
    CHECK_INT(json_get_int(draft_knobs(draft), "snapshot-count"), 10);
    draft = walk_leg(&f.h, draft, "restart: write b", "write b", "failed");
    CHECK(skips(draft, "restart: write a") && !skips(draft, "write a"));
    CHECK(skips(draft, "write b"));
    walk_summarize(&f.h.catalogue.walk, &f.h.state.crash_points);
    CHECK_INT(f.h.state.crash_points.survived, 1);
    CHECK_INT(DICT_GET(f.h.state.crash_points.episodes, "restart")->failed, 1);
    /* The next hunt may test a build with a fix. */
    walk_inherit(&f.h.catalogue.walk, &f.h.state.part);
    draft = walk_leg(&f.h, draft, "restart: write a", "write a", "survived");
    CHECK(!skips(draft, "write b"));
    teardown(&f);
}

static void
test_a_point_is_survived_only_with_both_outcomes(void)
{
    static const char *const names[] = {"restart: fsync a",
                                        "restart: fsync b (done)",
                                        "restart: fsync a (done)"};
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_CRASH_POINTS, dir);
    struct fixture f;

    setup(&f, "etcd", "local", "kill");
    for (int i = 0; i < 3; i++) {
        CLEANUP(trial_bundle_release) struct trial_bundle b = {0};
        json_auto_t *file =
            json_pack("{s:{s:{s:s, s:s, s:s}}}", "points", names[i], "pair",
                      names[i == 1 ? 1 : 2], "node", "n1", "result", "partial");

        CHECK_INT(json_dump_file(file, path, 0), 0);
        load_bundle(&b);
        walk_learn(&f.h.catalogue.walk, NULL, &b);
        walk_summarize(&f.h.catalogue.walk, &f.h.state.crash_points);
        CHECK_INT(f.h.state.crash_points.survived, i == 2 ? 2 : 0);
        CHECK_INT(f.h.state.crash_points.partial, i == 1 ? 2 : 1);
    }
    teardown(&f);
}

static unsigned
count_controls(const char *system)
{
    unsigned count = 0;
    struct fixture f;

    setup(&f, system, "local", "kill");
    CHECK(f.h.swarm.families.count > 4);
    for (unsigned i = 0; i < 20; i++) {
        CLEANUP_DRAFT struct draft *draft = sources_next(&f.h, INT64_MAX);

        count += json_array_size(draft_faults(draft)) == 0;
    }
    teardown(&f);
    return count;
}

static void
test_workloads_share_a_control_if_they_can(void)
{
    CHECK_INT(count_controls("etcd"), 2); /* "api" shares none */
    CHECK_INT(count_controls("replica"), 3);
}

/* Several kinds have the same fault, and differ only in its parameters. */
static void
test_each_kind_is_recognized_from_its_fault(void)
{
    for (unsigned local = 0; local < 2; local++) {
        struct fixture f;

        setup(&f, "etcd", local ? "local" : "kubevirt", NULL);
        FOR_EACH (kind, f.h.swarm.kinds.enabled) {
            CLEANUP_DRAFT struct draft *draft =
                swarm_draw_walk(&f.h.swarm, false, &f.h.rng);
            CLEANUP(setting_release) struct setting set = {0};

            for (unsigned i = 0; i < 10; i++)
                json_array_append_new(
                    draft_faults(draft),
                    template_fill(&f.h.swarm.kinds,
                                  kinds_get(&f.h.swarm.kinds, kind)->entry,
                                  &f.h.rng));
            set = pairs_planned(&f.h.swarm, draft);
            CHECK_INT(setting_count(&set, PAIR_FAULT), 1);
            CHECK_STR(setting_get(&set, PAIR_FAULT)->value, kind);
        }
        teardown(&f);
    }
}

static void
test_the_last_untried_pair_comes_next(void)
{
    static const char *const pairs[][2] = {
        {"workload queue", "knob max-wals=1"},
        {"nodes 7", "fault pause"},
        {"fault kill", "clients patient"}};

    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        CLEANUP(setting_release) struct setting set = {0};
        CLEANUP_DRAFT struct draft *draft = NULL;
        struct pair_value *first, *second;
        struct fixture f;

        setup(&f, "etcd", "local", "kill,pause");
        counts_add(&f.h.state.sizes, "7", 1);
        first = DICT_GET(f.h.state.pairs.values, pairs[i][0]);
        second = DICT_GET(f.h.state.pairs.values, pairs[i][1]);
        FOR_EACH (a, f.h.state.pairs.values)
            FOR_EACH (b, f.h.state.pairs.values)
                if (a->index < b->index && (a != first || b != second))
                    pair_cover(a, b);
        draft = hunt_next_pair(&f.h, INT64_MAX);
        set = pairs_planned(&f.h.swarm, draft);
        CHECK(setting_has(&set, first) && setting_has(&set, second));
        teardown(&f);
    }
}

static void
test_a_long_draft_does_not_end_the_hunt(void)
{
    CLEANUP_DRAFT struct draft *fits = NULL;
    struct fixture f;

    setup(&f, "etcd", "local", "kill");
    draft_set_window(LIST_ADD(f.h.retries, draw(&f, SWARM_INDEPENDENT)),
                     1000000);
    fits = sources_next(&f.h, 500 * NS_PER_S);
    CHECK(fits != NULL);
    CHECK(draft_window_ms(fits) < 500000);
    CHECK(sources_next(&f.h, NS_PER_S) == NULL);
    teardown(&f);
}

/* Fills all lanes for many ticks, with as many trials of the source as its
 * share allows. Returns its percentage of their time. */
static long
percent_of_greedy(struct hunt *h, const struct source *s, unsigned lanes)
{
    constexpr unsigned ticks = 1000;
    struct ledger_trial trial = {.purpose = PURPOSE_SEARCH};
    struct draft own = {.origin = s}, other = {.origin = &source_retry};
    unsigned had = 0;

    h->pool.allowed = lanes;
    for (unsigned tick = 0; tick < ticks; tick++) {
        for (unsigned i = 0; i < lanes; i++) {
            h->pool.lanes[i].ctx = source_has_lane(h, s, false) ? &own : &other;
            h->pool.lanes[i].trial = &trial;
        }
        had += source_running(h, s).drafts;
        sources_tick(h);
        for (unsigned i = 0; i < lanes; i++)
            h->pool.lanes[i].trial = NULL;
    }
    return lround(100.0 * had / (ticks * lanes));
}

static void
test_a_source_gets_its_share_of_any_number_of_lanes(void)
{
    for (unsigned lanes = 1; lanes <= 7; lanes += 2) {
        struct fixture f;
        long sweeps;

        setup(&f, "etcd", "local", "kill");
        CHECK_INT(percent_of_greedy(&f.h, &source_walk, lanes),
                  lround(100 * SHARE_WALK));
        /* The others have left their time unused, and may make up for it. */
        CHECK(source_is_behind(&f.h, &source_search));
        CHECK(!hunt_in_phase(&f.h, PHASE_BEHIND_IN_SWEEPS));
        f.h.state.trial_count = 10;
        strings_add(&f.h.state.crash_states.episodes, "restart");
        CHECK(hunt_in_phase(&f.h, PHASE_BEHIND_IN_SWEEPS));
        /* The unused time of later sweeps expires, also a part of a tick. */
        sweeps = percent_of_greedy(&f.h, &source_sweeps, lanes);
        CHECK(sweeps > 0 && sweeps <= lround(100 * SHARE_LATER_SWEEPS));
        CHECK_INT(percent_of_greedy(&f.h, &source_control, lanes), 100);
        teardown(&f);
    }
}

/* Learns a trial with these lines of nodes.log. */
static unsigned
learn(struct fixture *f, const struct draft *draft, const char *lines)
{
    CLEANUP(trial_bundle_release) struct trial_bundle b = {0};
    CLEANUP_FREE char *path = xasprintf("%s/nodes.log", dir);

    CHECK_OK(file_write_atomic(path, lines, strlen(lines), 0644, &f->err),
             &f->err);
    load_bundle(&b);
    return catalogue_learn(&f->h.catalogue, draft, &b, &f->h.rng);
}

static void
test_rare_events_come_first_with_their_plan(void)
{
    static const char common[] =
        "    0.500000s  n1   db.log   listening on 7000\n"
        "    2.000000s  n1   db.log   snapshot 100 taken\n"
        "    2.500000s  n2   db.log   snapshot 200 taken\n"
        "    3.000000s  n2   console.log   init: ready\n";
    CLEANUP_DRAFT struct draft *parent = NULL, *aimed = NULL;
    const json_t *first;
    struct fixture f;

    setup(&f, "etcd", "local", "kill");
    for (unsigned i = 0; i < 20; i++) {
        CLEANUP_DRAFT struct draft *draft = draw(&f, SWARM_INDEPENDENT);

        CHECK_INT(learn(&f, draft, common), i == 0);
    }
    parent = draw(&f, SWARM_INDEPENDENT);
    for (unsigned i = 0; i < 2; i++)
        learn(&f, parent, "    4.000000s  n3   db.log   truncating to 17\n");
    aimed = catalogue_aim(&f.h.catalogue, &f.h.swarm, &f.h.rng);
    first = json_array_get(draft_faults(aimed),
                           json_array_size(draft_faults(parent)));
    CHECK_STR(json_get_text(json_object_get(first, "on"), "log"),
              "truncating to #");
    CHECK(json_equal(json_get_path(aimed->scenario, "workload"),
                     json_get_path(parent->scenario, "workload")));
    CHECK(f.h.catalogue.plans.count == 2);
    catalogue_summarize(&f.h.catalogue, &f.h.state.events);
    CHECK_INT(f.h.state.events.seen, 2);
    teardown(&f);

    /* A later hunt without that fault must not take the plan. */
    setup(&f, "etcd", "local", "pause");
    CHECK(swarm_adopt(&f.h.swarm, aimed) == NULL);
    teardown(&f);
}

static void
test_log_noise_is_no_event(void)
{
    CLEANUP(buf_release) struct buf log = {.max = 65536};
    CLEANUP_DRAFT struct draft *draft = NULL;
    const struct strings *events;
    struct fixture f;

    setup(&f, "etcd", "local", "kill");
    catalogue_attach(&f.h.catalogue, &f.h.swarm);
    draft = draw(&f, SWARM_INDEPENDENT);
    buf_puts(&log, "    0.500000s  n1   db.log           os.arch=amd64\n");
    for (int second = 0; second < 9; second++)
        buf_printf(&log, "    %d.600000s  n1   db.log           status asked\n",
                   second);
    buf_puts(&log,
             "    8.700000s  n1   db.log           changed state 2->3\n"
             "    8.700000s  n1   db.log           changed state 3->1\n"
             "    8.800000s  n1   db.log            at Peer.run(Peer.java:7)\n"
             "    8.800000s  n1   db.log           Caused by: Timeout\n");
    learn(&f, draft, buf_text(&log));
    catalogue_summarize(&f.h.catalogue, &f.h.state.events);
    events = &f.h.state.events.never_hit;
    CHECK_INT(events->count, 2);
    CHECK(strings_have(events, "log: changed state 2->3"));
    teardown(&f);
}

int
main(void)
{
    struct error ignored = {0};

    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_draws_stay_within_the_promises);
    RUN(test_nemesis_selects_classes_and_kinds);
    RUN(test_changes_of_membership_never_overlap);
    RUN(test_every_workload_gets_its_share);
    RUN(test_times_follow_the_failover);
    RUN(test_what_causes_findings_is_drawn_less);
    RUN(test_every_step_of_a_sequence_is_planned);
    RUN(test_sequences_take_turns_without_a_primary_too);
    RUN(test_moves_compose_to_a_depth_of_five);
    RUN(test_etcd_has_every_episode);
    RUN(test_the_walk_begins_with_what_needs_live_peers);
    RUN(test_a_point_is_survived_only_with_both_outcomes);
    RUN(test_workloads_share_a_control_if_they_can);
    RUN(test_each_kind_is_recognized_from_its_fault);
    RUN(test_the_last_untried_pair_comes_next);
    RUN(test_a_long_draft_does_not_end_the_hunt);
    RUN(test_a_source_gets_its_share_of_any_number_of_lanes);
    RUN(test_rare_events_come_first_with_their_plan);
    RUN(test_a_walk_is_adopted_only_with_its_faults);
    RUN(test_log_noise_is_no_event);
    dir_remove(dir, &ignored);
    return tap_done();
}
