/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/resource.h>

#include "base/text/phrases.h"
#include "base/text/word-set.h"
#include "deployment/note.h"
#include "deployment/unsupported.h"
#include "devices/datafs/board.h"
#include "vm-images/serve.h"

#define UNSUPPORTED_APART_NS NS_PER_S
/* A daemon that lived longer after the call did not exit because of it. */
#define UNSUPPORTED_EXIT_NS (5 * NS_PER_S)

static void
unsupported_record(const struct node *n, bool at_exit,
                   struct history_writer *history)
{
    struct error none = {0};
    CLEANUP(board_close_p)
    struct board *b = board_open(n->endpoint.directory, &none);
    struct note note = {.name = "unsupported", .node = n->name};
    int64_t since_ns = clock_now_ns(clock_monotonic()) - UNSUPPORTED_EXIT_NS;

    if (b == NULL ||
        (at_exit && (b->refused_ns == 0 || b->refused_ns < since_ns)))
        return;
    board_lock(b);
    if (b->refused[0] != '\0')
        note_text(&note, "call", arena_strdup(&note.arena, b->refused));
    board_unlock(b);
    if (at_exit) {
        b->refusal_fatal = true;
        note_bool(&note, "last", true);
    }
    note_record(&note, history);
}

static bool
unsupported_is_limited(int resource)
{
    struct rlimit limit;

    return getrlimit(resource, &limit) == 0 &&
           (resource == RLIMIT_NOFILE ? limit.rlim_max < SERVE_OPEN_FILES
                                      : limit.rlim_cur != RLIM_INFINITY);
}

static bool
unsupported_lacks_inotify(void)
{
    CLEANUP_CLOSE int fd = inotify_init1(IN_CLOEXEC);

    return fd < 0;
}

/* Returns the inherited limit that can cause this error and that a virtual
 * machine does not have, or NULL. */
static const char *
unsupported_find_limit(const char *line)
{
    switch (text_names_limit(line)) {
    case LIMIT_FILES:
        if (strcasestr(line, "inotify") != NULL || unsupported_lacks_inotify())
            return "max_user_instances of inotify";
        return unsupported_is_limited(RLIMIT_NOFILE) ? "ulimit -n" : NULL;
    case LIMIT_MEMORY:
        if (unsupported_is_limited(RLIMIT_AS))
            return "ulimit -v";
        return unsupported_is_limited(RLIMIT_DATA) ? "ulimit -d" : NULL;
    case LIMIT_FILE_SIZE:
        return unsupported_is_limited(RLIMIT_FSIZE) ? "ulimit -f" : NULL;
    default:
        return NULL;
    }
}

static void
unsupported_record_limit(const struct node *n, const char *limit, bool at_exit,
                         struct history_writer *history)
{
    struct note note = {.name = "unsupported", .node = n->name};

    note_text(&note, "limit", limit);
    if (at_exit)
        note_bool(&note, "last", true);
    note_record(&note, history);
}

static struct word_set unsupported_cues;

static void
unsupported_add_cues(void)
{
    static const char *const parts[] = {"sup", "too ", "memory", "bad_alloc",
                                        NULL};

    word_set_add(&unsupported_cues, parts, 1);
}

/* A fast test, since every line of every log comes here. */
static bool
unsupported_may_match(const char *line)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, unsupported_add_cues);
    return word_set_find(&unsupported_cues, line) != 0;
}

void
unsupported_check_line(const struct node *n, const char *line, int64_t *due_ns,
                       struct history_writer *history)
{
    const char *limit;

    if (!unsupported_may_match(line) ||
        clock_now_ns(clock_monotonic()) < *due_ns)
        return;
    limit = unsupported_find_limit(line);
    if (limit != NULL)
        unsupported_record_limit(n, limit, false, history);
    else if (text_names_unsupported(line))
        unsupported_record(n, false, history);
    else
        return;
    *due_ns = clock_now_ns(clock_monotonic()) + UNSUPPORTED_APART_NS;
}

void
unsupported_check_exit(const struct node *n, const struct fields *ended,
                       struct history_writer *history)
{
    /* A shell turns its child's signal into a status. */
    int64_t signo =
        fields_number(ended, "signal") ?: fields_number(ended, "status") - 128;

    if (signo == SIGXFSZ && unsupported_is_limited(RLIMIT_FSIZE))
        unsupported_record_limit(n, "ulimit -f", true, history);
    else if (signo == SIGXCPU && unsupported_is_limited(RLIMIT_CPU))
        unsupported_record_limit(n, "ulimit -t", true, history);
    else
        unsupported_record(n, true, history);
}
