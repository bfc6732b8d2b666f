/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz-executable [PROGRAM]: damages a program (by default this one) and its
 * saved table. Whatever is read must have rising addresses within its code.
 */
#include "config.h"

#include <string.h>
#include <sys/mman.h>

#include "base/file.h"
#include "base/rng.h"
#include "devices/tracer/table.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

constexpr int FUZZ_ROUNDS = 150;

/* Returns an offset in the headers, or near the start of a section. */
static uint64_t
fuzz_draw_place(struct rng *rng, const struct executable *e)
{
    const Elf64_Shdr *s = &e->sections[rng_below(rng, e->section_count)];
    uint64_t headers = e->section_count * sizeof(*s);

    return rng_chance(rng, 0.02)  ? rng_below(rng, sizeof(Elf64_Ehdr))
           : rng_chance(rng, 0.3) ? e->size - 1 - rng_below(rng, headers)
           : rng_chance(rng, 0.5)
               ? s->sh_offset + rng_below(rng, 96)
               : s->sh_offset + rng_below(rng, s->sh_size + 1);
}

static bool
fuzz_is_sound(int fd)
{
    CLEANUP(executable_release) struct executable e;
    bool sound = true;

    executable_read(fd, &e);
    for (size_t i = 0; i < e.count; i++)
        sound &=
            executable_code_at(&e, e.functions[i].address) != NULL &&
            (i == 0 || e.functions[i - 1].address < e.functions[i].address);
    return sound;
}

static const char *fuzz_program = "/proc/self/exe";

static void
test_damaged_programs(void)
{
    CLEANUP(executable_release) struct executable whole;
    CLEANUP_CLOSE int fd = memfd_create("program", 0);
    CLEANUP_FREE char *path = xasprintf("/proc/self/fd/%d", fd);
    size_t len = 0;
    CLEANUP_FREE char *bytes =
        file_read(fuzz_program, 1 << 28, &len, &(struct error){0});
    struct rng rng;

    rng_init(&rng, test_seed());
    CHECK(file_write_all(fd, bytes, len) == 0);
    executable_read(fd, &whole);
    for (int round = 0; whole.section_count > 0 && round < FUZZ_ROUNDS;
         round++) {
        struct function_table t;

        CHECK(pwrite(fd, bytes, len, 0) == (ssize_t)len);
        for (int i = 0; i < 8; i++)
            CHECK(pwrite(fd, &(uint8_t){(uint8_t)rng_u64(&rng)}, 1,
                         (off_t)(fuzz_draw_place(&rng, &whole) % len)) == 1);
        CHECK(fuzz_is_sound(fd));
        function_table_read(path, "program", &t);
        function_table_release(&t);
    }
}

static void
test_damaged_tables(void)
{
    static const char whole[] = "ordeal-functions-1\t7\t2\tserver\n"
                                "10\t8\t0\t3\tmain\ta.c\t/a.c\n"
                                "20\t8\t1\t9\tput\tb.c\t\t22\t26\n";
    CLEANUP_CLOSE int fd = memfd_create("table", 0);
    CLEANUP_FREE char *path = xasprintf("/proc/self/fd/%d", fd);
    struct function_table t;

    for (size_t len = 0; len < sizeof(whole); len++) {
        CHECK(pwrite(fd, whole, len, 0) == (ssize_t)len);
        CHECK(function_table_load(path, &t) == (len == strlen(whole)));
        CHECK(t.count == 0 || t.items[1].unlocks[1] == 0x26);
        function_table_release(&t);
    }
    for (size_t i = 0; i < 4 * strlen(whole); i++) {
        CHECK(pwrite(fd, whole, strlen(whole), 0) > 0);
        CHECK(pwrite(fd, &"\t\nf"[i % 4], 1, (off_t)(i / 4)) == 1);
        CHECK(function_table_load(path, &t) || t.count == 0);
        function_table_release(&t);
    }
}

static void
test_patterns(void)
{
    const struct function go = {.name = "example.com/raft.(*Raft).run"};
    const struct function rust = {.name = "store::log::append"};

    CHECK(function_matches(&go, go.name));
    CHECK(function_matches(&go, "raft.(*Raft).run"));
    CHECK(function_matches(&go, "raft.*"));
    CHECK(!function_matches(&go, "raft.(*ft).run"));
    CHECK(!function_matches(&go, "aft.*"));
    CHECK(function_matches(&rust, "append"));
    CHECK(!function_matches(&rust, "log"));
}

int
main(int argc, char **argv)
{
    fuzz_program = argc > 1 ? argv[1] : fuzz_program;
    RUN(test_damaged_programs);
    RUN(test_damaged_tables);
    RUN(test_patterns);
    return tap_done();
}
