/* SPDX-License-Identifier: Apache-2.0 */
/* hunt.json through its schema, whole and damaged. */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static char dir[] = "/tmp/ordeal-test-hunt-state-XXXXXX";

/* It has each kind of field. Apostrophes stand for quotes. */
static const char example[] =
    "{'ordeal-hunt': 1, 'seed': '7', 'state': 'finished', 'strict': true,"
    " 'options': {'system': 'kv', 'strategy': 'aimed', 'nodes': 3},"
    " 'sizes': {'5': false, '1': true}, 'knobs': {'n': {'10': 0, '20': 4}},"
    " 'lanes': {'mean': 1.5}, 'variants': {'\\u00e4': 'variants/b'},"
    " 'ledger': {'read': 2, 'open': ['a']}, 'status': 'violation',"
    " 'pairs': {'values': {"
    "   'nodes 3': {'dimension': 'nodes', 'value': '3', 'with': 'x'},"
    "   'fault kill': {'dimension': 'fault', 'value': 'kill', 'with': ''}}},"
    " 'gaps': [{'gap': 'primary', 'text': 'none'}],"
    " 'findings': [{'number': 2, 'signatures': ['a: b'], 'needs': [],"
    "   'pinned': false, 'draft': {'scenario': {'x': [-1, 0.1, null]}}}]}";

static json_t *
parse_example(void)
{
    CLEANUP_FREE char *text = xstrdup(example);

    for (char *c = text; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    return json_loads(text, 0, NULL);
}

static json_t *
load_and_save(const json_t *json, enum schema_result *ret)
{
    CLEANUP_FREE char *path = xasprintf("%s/" HUNT_FILE, dir);
    CLEANUP(hunt_state_release) struct hunt_state s = {0};

    CHECK_INT(json_dump_file(json, path, 0), 0);
    *ret = hunt_state_load(&s, dir);
    return hunt_state_to_json(&s);
}

/* Returns whether 'whole' is 'part', with perhaps more keys. */
static bool
includes(const json_t *whole, json_t *part)
{
    bool ok = whole != NULL && json_typeof(whole) == json_typeof(part) &&
              json_array_size(whole) == json_array_size(part);
    const char *key;
    json_t *item;
    size_t i;

    if (!json_is_object(part) && !json_is_array(part))
        return json_equal(whole, part);
    json_object_foreach (part, key, item)
        ok &= includes(json_object_get(whole, key), item);
    json_array_foreach (part, i, item)
        ok &= includes(json_array_get(whole, i), item);
    return ok;
}

static void
test_every_value_is_kept(void)
{
    enum schema_result result;
    json_auto_t *json = parse_example(), *saved = load_and_save(json, &result);

    CHECK_INT(result, SCHEMA_WHOLE);
    CHECK(includes(saved, json));
}

static void
test_a_wrong_value_costs_no_other(void)
{
    json_auto_t *json = parse_example(), *saved = NULL;
    enum schema_result result;

    json_object_set_new(json, "trial_count", json_integer(-1));
    saved = load_and_save(json, &result);
    CHECK_INT(result, SCHEMA_DAMAGED);
    json_object_set_new(json, "trial_count", json_integer(0));
    CHECK(includes(saved, json));
}

/* Returns a copy in which some values are replaced by one of 'odd'. */
static json_t *
damage(json_t *json, const json_t *odd, struct rng *rng)
{
    json_t *copy, *item;
    const char *key;
    size_t i;

    if (rng_chance(rng, 0.08))
        return json_incref(
            json_array_get(odd, rng_below(rng, json_array_size(odd))));
    copy = json_copy(json);
    json_object_foreach (json, key, item)
        json_object_set_new(copy, key, damage(item, odd, rng));
    json_array_foreach (json, i, item)
        json_array_set_new(copy, i, damage(item, odd, rng));
    return copy;
}

static void
test_a_damaged_state_is_saved_whole(void)
{
    json_auto_t *json = parse_example();
    json_auto_t *odd = json_pack("[n, b, i, I, f, s, [], [n], {}, {s:[]}]",
                                 true, -1, (json_int_t)INT64_MAX, 0.5, "", "1");
    struct rng rng;

    rng_init(&rng, test_seed());
    for (uint64_t n = test_trials(300); n > 0; n--) {
        json_auto_t *damaged = damage(json, odd, &rng), *once = NULL,
                    *twice = NULL;
        enum schema_result first, second;

        if (!json_is_object(damaged))
            continue;
        once = load_and_save(damaged, &first);
        twice = load_and_save(once, &second);
        CHECK_INT(second, first == SCHEMA_UNREADABLE ? first : SCHEMA_WHOLE);
        CHECK(json_equal(once, twice));
    }
}

int
main(void)
{
    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_every_value_is_kept);
    RUN(test_a_wrong_value_costs_no_other);
    RUN(test_a_damaged_state_is_saved_whole);
    dir_remove(dir, &(struct error){0});
    return tap_done();
}
