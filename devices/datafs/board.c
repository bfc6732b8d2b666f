/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/arena.h"
#include "devices/datafs/board.h"

#define BOARD_FILE "board"
/* Random names in one directory must not fill the table. */
#define BOARD_SIBLINGS_MAX 24
/* After so many calls a class is routine, and no context for other calls. */
#define BOARD_RARE_MAX 64
/* So many names are random if each differs from the last in so many places. */
#define BOARD_RANDOM_NAMES 3
#define BOARD_RANDOM_LETTERS 5
#define BOARD_POINT_FILE_MAX 70
#define BOARD_TEARS " (multi-sector)"
#define BOARD_AFTER " after "

/* ---- the file ---- */

static int
board_file(const char *dir, int flags)
{
    CLEANUP_FREE char *path = NULL;

    if (dir == NULL || dir[0] == '\0')
        return -1;
    path = xasprintf("%s/" BOARD_FILE, dir);
    return open(path, flags | O_RDWR | O_CLOEXEC, 0600);
}

struct board *
board_open(const char *dir, struct error *err)
{
    CLEANUP_CLOSE int fd = board_file(dir, 0);
    struct board *b = MAP_FAILED;
    struct stat st;

    if (fd >= 0 && fstat(fd, &st) == 0 && st.st_size == sizeof(*b))
        b = mmap(NULL, sizeof(*b), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (b != MAP_FAILED)
        return b;
    error_set(err, ERROR_ENVIRONMENT,
              "file operations are visible only on local nodes with FUSE");
    return NULL;
}

void
board_close(struct board *b)
{
    if (b != NULL)
        munmap(b, sizeof(*b));
}

int
board_create(const char *dir, struct error *err)
{
    CLEANUP_CLOSE int fd = board_file(dir, O_CREAT | O_EXCL);
    CLEANUP(board_close_p) struct board *b = NULL;
    pthread_mutexattr_t shared;
    int code = fd < 0 ? errno : posix_fallocate(fd, 0, sizeof(*b));

    if (code == EEXIST)
        return 0;
    if (code != 0)
        return error_errno(err, ERROR_ENVIRONMENT, code, "'%s/" BOARD_FILE "'",
                           dir);
    b = board_open(dir, err);
    if (b == NULL)
        return -1;
    pthread_mutexattr_init(&shared);
    pthread_mutexattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&shared, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&b->lock, &shared);
    pthread_mutexattr_destroy(&shared);
    return 0;
}

void
board_lock(struct board *b)
{
    if (pthread_mutex_lock(&b->lock) == EOWNERDEAD)
        pthread_mutex_consistent(&b->lock);
}

void
board_unlock(struct board *b)
{
    pthread_mutex_unlock(&b->lock);
}

/* A condition variable would break when one of its waiters is killed. */
void
board_wait(struct board *b, uint32_t seen, int64_t timeout_ns)
{
    const struct timespec timeout = {timeout_ns / NS_PER_S,
                                     timeout_ns % NS_PER_S};

    syscall(SYS_futex, &b->changes, FUTEX_WAIT, seen, &timeout, NULL, 0);
}

void
board_wake(struct board *b)
{
    b->changes++;
    syscall(SYS_futex, &b->changes, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

/* ---- phases ---- */

/* Status queries are frequent, so this avoids a mapping. */
static int
board_read_phase(const char *dir)
{
    CLEANUP_CLOSE int fd = board_file(dir, 0);
    int phase;

    return fd >= 0 && pread(fd, &phase, sizeof(phase), 0) == sizeof(phase)
               ? phase
               : BOARD_INSTALLING;
}

static void
board_write_phase(const char *dir, int phase)
{
    struct error none = {0};
    CLEANUP(board_close_p) struct board *b = board_open(dir, &none);

    if (b == NULL)
        return;
    board_lock(b);
    if (phase == BOARD_SERVING) {
        b->serving_ns = clock_wall_ns();
        b->restarted_ns = INT64_MAX;
    } else if (b->phase == BOARD_SERVING) {
        b->restarted_ns = clock_wall_ns();
    }
    b->phase = phase;
    board_unlock(b);
}

void
board_set_context(const char *dir, const char *preceding)
{
    struct error none = {0};
    CLEANUP(board_close_p) struct board *b = board_open(dir, &none);

    if (b == NULL)
        return;
    board_lock(b);
    snprintf(b->preceding, sizeof(b->preceding), "%s", preceding);
    b->context++;
    board_unlock(b);
}

int64_t
board_last_use_ns(const char *dir, int64_t since_ns)
{
    struct error none = {0};
    CLEANUP(board_close_p) struct board *b = board_open(dir, &none);
    int64_t last_ns = 0;

    if (b == NULL)
        return 0;
    board_lock(b);
    for (unsigned i = 0; i < b->class_count; i++)
        if (b->classes[i].first_ns >= since_ns)
            last_ns = MAX(last_ns, b->classes[i].last_ns);
    board_unlock(b);
    return last_ns;
}

void
board_note_start(const char *dir)
{
    board_set_context(dir, "the start");
    board_write_phase(dir, board_read_phase(dir) <= BOARD_FIRST_START
                               ? BOARD_FIRST_START
                               : BOARD_RESTART);
}

void
board_note_operator(const char *dir, bool begins)
{
    struct error none = {0};
    CLEANUP(board_close_p) struct board *b = board_open(dir, &none);

    if (b != NULL)
        b->operators += begins ? 1 : -1;
}

bool
board_is_starting(const char *dir)
{
    int phase = board_read_phase(dir);

    return phase == BOARD_FIRST_START || phase == BOARD_RESTART;
}

void
board_note_serving(const char *dir)
{
    if (board_is_starting(dir))
        board_write_phase(dir, BOARD_SERVING);
}

/* ---- rules ---- */

int
board_add_rule(struct board *b, const struct board_rule *rule,
               struct error *err)
{
    int slot = 0;

    board_lock(b);
    while (slot < BOARD_RULES_MAX && b->rules[slot].action != BOARD_NONE)
        slot++;
    if (slot < BOARD_RULES_MAX) {
        b->rules[slot] = *rule;
        b->rules[slot].serial = ++b->serial;
        b->rule_count++;
    }
    board_unlock(b);
    if (slot < BOARD_RULES_MAX)
        return slot;
    return error_set(err, ERROR_CONFIG,
                     "a node takes at most %d triggers and faults on file "
                     "operations and log lines",
                     BOARD_RULES_MAX);
}

struct board_rule
board_get_rule(struct board *b, int slot)
{
    struct board_rule rule;

    board_lock(b);
    rule = b->rules[slot];
    board_unlock(b);
    return rule;
}

void
board_release(struct board *b, uint64_t call)
{
    board_lock(b);
    for (size_t slot = 0; slot < BOARD_RULES_MAX; slot++)
        if (b->rules[slot].holding == call)
            b->rules[slot].holding = 0;
    board_unlock(b);
    board_wake(b);
}

struct board_rule
board_remove_rule(struct board *b, int slot)
{
    struct board_rule rule;

    board_lock(b);
    rule = b->rules[slot];
    b->rules[slot] = (struct board_rule){.action = BOARD_NONE};
    b->rule_count -= rule.action != BOARD_NONE;
    board_unlock(b);
    board_wake(b);
    return rule;
}

/* ---- classes ---- */

static size_t
board_directory_length(const char *file)
{
    const char *slash = strrchr(file, '/');

    return slash == NULL ? 0 : (size_t)(slash - file) + 1;
}

/* Returns NULL if the table is full. May change 'file' to a wider glob. */
static struct board_class *
board_find_class(struct board *b, enum file_operation operation,
                 char file[static FILE_PATTERN_MAX])
{
    size_t len = board_directory_length(file);
    struct board_class *c = b->classes;
    unsigned siblings = 0;

    for (; c < b->classes + b->class_count; c++) {
        if (c->operation != operation || memcmp(c->file, file, len) != 0)
            continue;
        if (strcmp(c->file, file) == 0)
            return c;
        siblings += board_directory_length(c->file) == len;
    }
    if (siblings >= BOARD_SIBLINGS_MAX && strcmp(file + len, "*") != 0) {
        snprintf(file + len, FILE_PATTERN_MAX - len, "*");
        return board_find_class(b, operation, file);
    }
    if (b->class_count == BOARD_CLASSES_MAX)
        return NULL;
    *c = (struct board_class){.operation = operation};
    snprintf(c->file, sizeof(c->file), "%s", file);
    b->class_count++;
    return c;
}

static const char *
board_extension(const char *path)
{
    const char *name = path + board_directory_length(path),
               *dot = strrchr(name, '.');

    return dot == NULL || dot == name || strlen(dot) > BOARD_RANDOM_LETTERS
               ? ""
               : dot;
}

static bool
board_is_kin(const char *a, const char *b)
{
    size_t len = board_directory_length(a);

    return strlen(a) == strlen(b) && len == board_directory_length(b) &&
           memcmp(a, b, len) == 0 &&
           strcmp(board_extension(a), board_extension(b)) == 0;
}

/* Whether the name is one of a family of random ones. */
static bool
board_is_random(struct board *b, enum file_operation operation,
                const char *path, const char *mask)
{
    struct board_family *f = b->families;
    unsigned unlike = 0;

    while (f < b->families + BOARD_FAMILIES_MAX && f->last[0] != '\0' &&
           !board_is_kin(f->last, path))
        f++;
    if (f == b->families + BOARD_FAMILIES_MAX ||
        strlen(path) >= sizeof(f->last))
        return false;
    if (operation == FILE_CREATE && f->count < BOARD_RANDOM_NAMES) {
        for (size_t i = 0; f->last[i] != '\0'; i++)
            unlike += f->last[i] != path[i];
        /* A fixed or numbered name comes back, and has its class. */
        for (unsigned i = 0; i < b->class_count; i++)
            unlike *= strcmp(b->classes[i].file, mask) != 0;
        f->count += f->last[0] == '\0' || unlike >= BOARD_RANDOM_LETTERS;
        snprintf(f->last, sizeof(f->last), "%s", path);
    }
    return f->count == BOARD_RANDOM_NAMES;
}

const char *
board_context_of(const char *name)
{
    const char *after = strstr(name, BOARD_AFTER);

    return after == NULL ? name + strlen(name) : after + 1;
}

/* A flush that is done cannot tear, so its size makes no other point. */
char *
board_name_done(const char *name)
{
    const char *context = strstr(name, BOARD_AFTER) ?: name + strlen(name);
    const char *end = strstr(name, BOARD_TEARS) ?: context;

    return xasprintf("%.*s (done)%s", (int)(end - name), name, context);
}

static struct board_point
board_reach(struct board *b, struct board_class *c, bool multi_sector)
{
    bool tears = multi_sector && c->operation == FILE_FSYNC;
    size_t len = strlen(c->file);
    char own[sizeof(b->preceding)];
    struct board_point p;

    if (c->context != b->context)
        c->occurrences[0] = c->occurrences[1] = 0;
    c->context = b->context;
    p.occurrence = ++c->occurrences[tears];
    snprintf(own, sizeof(own), "%.9s %.*s%s",
             file_operation_names[c->operation], BOARD_POINT_FILE_MAX,
             c->file +
                 (len > BOARD_POINT_FILE_MAX ? len - BOARD_POINT_FILE_MAX : 0),
             tears ? BOARD_TEARS : "");
    snprintf(p.name, sizeof(p.name), "%.95s%s%.95s", own,
             b->preceding[0] == '\0' ? "" : BOARD_AFTER, b->preceding);
    if (c->operation != FILE_WRITE && c->operation != FILE_FSYNC &&
        c->counts[BOARD_SERVING] <= BOARD_RARE_MAX) {
        memcpy(b->preceding, own, sizeof(own));
        b->context++;
    }
    return p;
}

struct board_point
board_count(struct board *b, enum file_operation operation, const char *path,
            bool multi_sector)
{
    /* Most calls are on the file of the last one. */
    static thread_local char last[PATH_MAX], mask[FILE_PATTERN_MAX];
    char file[FILE_PATTERN_MAX];
    struct board_class *c;

    if (strcmp(path, last) != 0) {
        file_mask(path, mask);
        snprintf(last, sizeof(last), "%s", path);
    }
    memcpy(file, mask, sizeof(file));
    if (board_is_random(b, operation, path, file)) {
        size_t len = board_directory_length(file);

        snprintf(file + len, sizeof(file) - len, "*%s", board_extension(path));
    }
    c = board_find_class(b, operation, file);
    if (c == NULL)
        return (struct board_point){.occurrence = 0};
    c->last_ns = clock_now_ns(clock_monotonic());
    if (c->first_ns == 0)
        c->first_ns = c->last_ns;
    c->counts[b->phase]++;
    c->multi_sector += multi_sector;
    return board_reach(b, c, multi_sector);
}

json_t *
board_classes(struct board *b, int64_t zero_ns)
{
    json_t *classes = json_array();

    board_lock(b);
    for (const struct board_class *c = b->classes;
         c < b->classes + b->class_count; c++) {
        json_int_t first = (json_int_t)c->counts[BOARD_FIRST_START];
        json_int_t restart = (json_int_t)c->counts[BOARD_RESTART];

        json_array_append_new(
            classes,
            json_pack(
                "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I}", "operation",
                file_operation_names[c->operation], "file", c->file, "count",
                first + restart + (json_int_t)c->counts[BOARD_SERVING],
                "first_ms", (json_int_t)((c->first_ns - zero_ns) / NS_PER_MS),
                "last_ms", (json_int_t)((c->last_ns - zero_ns) / NS_PER_MS),
                "first_start", first, "restart", restart, "multi_sector",
                (json_int_t)c->multi_sector));
    }
    board_unlock(b);
    return classes;
}
