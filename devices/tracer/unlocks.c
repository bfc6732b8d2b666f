/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the instructions that follow the release of a lock, without decoding
 * the code. A call counts only if its 32-bit distance leads exactly to an
 * unlock, which other bytes do not by chance.
 *
 * Go inlines an unlock as an atomic addition, and calls only its slow path. So
 * the additions count in a function that has such a call.
 */
#include "config.h"

#include <string.h>

#include "base/map.h"
#include "devices/tracer/table.h"

constexpr uint32_t UNLOCKS_MAX = 64; /* of one function */

enum unlock_target : uint32_t { UNLOCK_WHOLE, UNLOCK_SLOW_PATH };

static uint32_t
unlocks_classify(const char *name)
{
    static const char *const whole[] = {
        "pthread_mutex_unlock",
        "__pthread_mutex_unlock",
        "pthread_rwlock_unlock",
        "pthread_spin_unlock",
        "mtx_unlock",
        "std::mutex::unlock",
        "std::lock_guard<*>::~lock_guard",
        "std::unique_lock<*>::unlock",
        "std::unique_lock<*>::~unique_lock",
        "drop_*<std::sync::*mutex::MutexGuard<*",
        "drop_*<std::sync::*rwlock::RwLock*Guard<*",
        "sync.(*Mutex).Unlock",
        "sync.(*RWMutex).Unlock",
        "sync.(*RWMutex).RUnlock"};
    const struct function f = {.name = name};

    if (strstr(name, "lock") == NULL && strstr(name, "Guard<") == NULL)
        return MAP_NONE;
    if (strstr(name, "Error<") != NULL)
        return MAP_NONE;
    for (size_t i = 0; i < ARRAY_LEN(whole); i++)
        if (function_matches(&f, whole[i]))
            return UNLOCK_WHOLE;
    return function_matches(&f, "sync.(*Mutex).unlockSlow") ||
                   function_matches(&f, "sync.(*RWMutex).rUnlockSlow")
               ? UNLOCK_SLOW_PATH
               : MAP_NONE;
}

static uint64_t
unlocks_follow(const uint8_t *distance, uint64_t next)
{
    int32_t n;

    memcpy(&n, distance, sizeof(n));
    return next + (uint64_t)(int64_t)n;
}

/* Adds the slots of the global offset table that lead to an unlock. */
static void
unlocks_add_slots(struct map *targets, struct executable *e, const char *name)
{
    const Elf64_Shdr *s = executable_section(e, name);
    const Elf64_Shdr *table = executable_section(e, ".dynsym");
    const Elf64_Shdr *texts = executable_section(e, ".dynstr");
    const Elf64_Rela *all = executable_load(e, s);
    const Elf64_Sym *symbols = executable_load(e, table);
    const char *names = executable_load(e, texts);

    if (all == NULL || symbols == NULL || names == NULL)
        return;
    for (const Elf64_Rela *r = all; r < all + s->sh_size / sizeof(*r); r++) {
        uint64_t i = ELF64_R_SYM(r->r_info);

        if (ELF64_R_TYPE(r->r_info) == R_X86_64_RELATIVE
                ? map_get(targets, map_key((uint64_t)r->r_addend)) ==
                      UNLOCK_WHOLE
                : i < table->sh_size / sizeof(*symbols) &&
                      symbols[i].st_name < texts->sh_size &&
                      unlocks_classify(names + symbols[i].st_name) ==
                          UNLOCK_WHOLE)
            *map_put(targets, map_key(r->r_offset)) = UNLOCK_WHOLE;
    }
}

/* Adds the stubs that jump through such a slot. Each begins at a multiple of 8,
 * with the jump or with endbr64. */
static void
unlocks_add_stubs(struct map *targets, struct executable *e, const char *name)
{
    const Elf64_Shdr *s = executable_section(e, name);
    const uint8_t *code = executable_load(e, s);

    for (uint64_t i = 0; code != NULL && i + 6 <= s->sh_size; i++)
        if (code[i] == 0xff && code[i + 1] == 0x25 &&
            map_get(targets, map_key(unlocks_follow(code + i + 2,
                                                    s->sh_addr + i + 6))) ==
                UNLOCK_WHOLE)
            *map_put(targets, map_key(s->sh_addr + i / 8 * 8)) = UNLOCK_WHOLE;
}

/* Returns the length of a call at 'code', and sets what it calls. */
static size_t
unlocks_read_call(const struct map *targets, const uint8_t *code, size_t left,
                  uint64_t address, uint32_t *ret)
{
    size_t len = code[0] == 0xe8                                  ? 5
                 : left > 1 && code[0] == 0xff && code[1] == 0x15 ? 6
                                                                  : 0;

    *ret =
        len == 0 || len >= left
            ? MAP_NONE
            : map_get(targets,
                      map_key(unlocks_follow(code + len - 4, address + len)));
    return len;
}

/* Returns the length of "lock xadd" of 32 bits at 'code', or 0. */
static size_t
unlocks_read_addition(const uint8_t *code, size_t left)
{
    size_t len = left > 1 && (code[1] & 0xf8) == 0x40 ? 2 : 1;
    unsigned mode, base;

    if (left <= len + 8 || code[0] != 0xf0 || code[len] != 0x0f ||
        code[len + 1] != 0xc1)
        return 0;
    mode = code[len + 2] >> 6;
    base = code[len + 2] & 7;
    len += 3;
    if (base == 4)
        base = code[len++] & 7;
    return mode == 3   ? 0
           : mode == 1 ? len + 1
                       : len + (mode == 2 || base == 5 ? sizeof(int32_t) : 0);
}

static void
unlocks_scan(struct function_table *t, struct function *f,
             const struct map *targets, const uint8_t *code)
{
    uint64_t found[UNLOCKS_MAX];
    bool inlines = false;
    uint32_t target;

    for (size_t i = 0; i < f->size; i++) {
        unlocks_read_call(targets, code + i, f->size - i, f->address + i,
                          &target);
        inlines |= target == UNLOCK_SLOW_PATH;
    }
    for (size_t i = 0; i < f->size && f->unlock_count < UNLOCKS_MAX; i++) {
        size_t len = unlocks_read_call(targets, code + i, f->size - i,
                                       f->address + i, &target);

        if (target != UNLOCK_WHOLE)
            len = inlines ? unlocks_read_addition(code + i, f->size - i) : 0;
        if (len > 0)
            found[f->unlock_count++] = f->address + i + len;
    }
    if (f->unlock_count > 0)
        f->unlocks =
            memcpy(arena_alloc(&t->arena, f->unlock_count * sizeof(*found)),
                   found, f->unlock_count * sizeof(*found));
}

/* Rust's drop(guard) is an unlock, but only its code may show the type. */
static bool
unlocks_is_drop(const struct function *f)
{
    return strcmp(f->name, "core::mem::drop") == 0 ||
           function_matches(f, "core::mem::drop::<*");
}

static void
unlocks_scan_all(struct function_table *t, struct executable *e,
                 struct map *targets, bool drops)
{
    const Elf64_Shdr *s = NULL;
    const uint8_t *code = NULL;

    for (struct function *f = t->items; f < t->items + t->count; f++) {
        if (drops ? !unlocks_is_drop(f) : f->origin == FUNCTION_STANDARD)
            continue;
        if (s == NULL || f->address - s->sh_addr >= s->sh_size) {
            s = executable_code_at(e, f->address);
            code = executable_load(e, s);
        }
        if (code != NULL && f->unlock_count == 0)
            unlocks_scan(t, f, targets, code + (f->address - s->sh_addr));
        if (drops && f->unlock_count > 0)
            *map_put(targets, map_key(f->address)) = UNLOCK_WHOLE;
    }
}

void
function_table_find_unlocks(struct function_table *t, struct executable *e)
{
    CLEANUP(map_release) struct map targets = {0};

    for (const struct function *f = t->items; f < t->items + t->count; f++)
        if (unlocks_classify(f->name) != MAP_NONE)
            *map_put(&targets, map_key(f->address)) = unlocks_classify(f->name);
    unlocks_add_slots(&targets, e, ".rela.plt");
    unlocks_add_slots(&targets, e, ".rela.dyn");
    unlocks_add_stubs(&targets, e, ".plt");
    unlocks_add_stubs(&targets, e, ".plt.sec");
    unlocks_add_stubs(&targets, e, ".plt.got");
    if (targets.count == 0)
        return;
    unlocks_scan_all(t, e, &targets, true);
    unlocks_scan_all(t, e, &targets, false);
}
