/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every two faults that may be in force on one node at once, on pretended
 * guests: neither proves nor ends the other.  Those of disks are paired in
 * tests/faults/test-fault-disk.c, those of the switch in
 * tests/faults/test-fault-fabric.c.
 */
#include "config.h"

#include "base/arena.h"
#include "tests/lib/fake-remote.h"
#include "tests/lib/fault-pairs.h"

static const struct pair_fault faults[] = {
    {"kill", "{}"},
    {"stop", "{}"},
    {"crash-point", "{\"point\":\"soon\"}"},
    {"pause", "{}"},
    {"member-replace", "{}"},
    {"upgrade", "{}"},
    {"release-upgrade", "{}"},
    {"release-rollback", "{}"},
    {"command", "{\"act\":\"do\",\"proof\":\"done\",\"heal\":\"undo\"}"},
    {"partition", "{}"},
    {"partition", "{\"shape\":\"one_way\"}"},
    {"netem", "{\"delay\":\"200ms\"}"},
    {"netem", "{\"loss\":0.5}"},
    {"clock-bump", "{\"step\":60000}"},
    {"clock-strobe", "{\"step\":5000}"},
    {"clock-drift", "{\"ppm\":80000}"},
    {"clock-freeze", "{}"},
    {"disk-fill", "{\"reserve\":1024}"},
    {"fs-freeze", "{}"},
    {"file-truncate", "{}"},
    {"file-flip", "{\"heal\":\"restore\"}"},
    {"file-rollback", "{\"age\":\"100ms\"}"},
    {"cpu-pressure", "{}"},
    {"memory-pressure", "{}"},
    {"thread-stall", "{}"},
};

static void
test_neither_of_two_proves_or_ends_the_other(void)
{
    struct others others = {.count = 0};
    struct fake *fake = fake_new(3);
    unsigned count = 0;

    fake->world.others = &others;
    for (size_t a = 0; a < ARRAY_LEN(faults); a++)
        for (size_t b = 0; b < ARRAY_LEN(faults); b++)
            for (int by_undo = 0; by_undo < 2; by_undo++) {
                if (!pair_may_be(&faults[a], &faults[b], by_undo))
                    continue;
                pair_check(&fake->world, 2, &faults[a], &faults[b], by_undo);
                CHECK(fake_is_clean(fake));
                CHECK_INT(others.count, 0);
                count++;
            }
    CHECK(count > 300);
    CHECK_INT(fake->unknown_count, 0);
    fake_free(fake);
}

/* The only daemon that may start has no quorum, so it does not answer. */
static void
test_a_heal_does_not_wait_for_daemons_that_another_fault_holds(void)
{
    struct others others = {.count = 0};
    struct fake *fake = fake_new(3);
    struct pair backups, all;
    int64_t healed_ns;

    fake->world.others = &others;
    pair_begin(&backups, &faults[0], &fake->world, 6);
    /* Unlike a power cut, a kill needs daemons that run. */
    fake->nodes[1].running = fake->nodes[2].running = true;
    fake->nodes[1].gone_ns = fake->nodes[2].gone_ns = 0;
    pair_begin(&all, &faults[0], &fake->world, 7);
    CHECK_OK(fault_heal(&all.f, &all.err), &all.err);
    fake->nodes[0].mute = true;
    healed_ns = fake->clock.now_ns;
    CHECK_INT(fault_prove(&all.f, FAULT_HEALED), PROOF_CONFIRMED);
    CHECK(fake->clock.now_ns - healed_ns < FAULT_HEAL_TIMEOUT_NS);
    pair_end(&all);
    pair_end(&backups);
    fake_free(fake);
}

static void
test_disk_fill_heals_while_another_fault_keeps_the_disk_read_only(void)
{
    static const struct pair_fault
        command = {"command",
                   "{\"act\":\"do\",\"proof\":\"done\",\"heal\":\"undo\"}"},
        fill = {"disk-fill", "{}"};
    struct others others = {.count = 0};
    struct fake *fake = fake_new(3);
    struct pair a, b;

    fake->world.others = &others;
    pair_begin(&a, &command, &fake->world, 1);
    pair_begin(&b, &fill, &fake->world, 1);
    CHECK_OK(fault_heal(&b.f, &b.err), &b.err);
    fake->nodes[0].read_only = true;
    pair_expect(&b, &a, FAULT_HEALED, false, PROOF_CONFIRMED);
    pair_end(&b);
    pair_end(&a);
    fake_free(fake);
}

/* All that the fakes can play and that does harm are in the table. */
static void
test_every_fault_is_paired(void)
{
    const struct fault_ops *const *all = fault_all();
    struct fake *fake = fake_new(3);

    for (size_t i = 0; all[i] != NULL; i++) {
        size_t row = 0;

        while (row < ARRAY_LEN(faults) &&
               strcmp(faults[row].name, all[i]->name) != 0)
            row++;
        CHECK(row < ARRAY_LEN(faults) || strcmp(all[i]->name, "null") == 0 ||
              !fault_available(all[i], &fake->world));
    }
    fake_free(fake);
}

int
main(void)
{
    RUN(test_neither_of_two_proves_or_ends_the_other);
    RUN(test_a_heal_does_not_wait_for_daemons_that_another_fault_holds);
    RUN(test_disk_fill_heals_while_another_fault_keeps_the_disk_read_only);
    RUN(test_every_fault_is_paired);
    return tap_done();
}
