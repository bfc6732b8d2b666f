/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator that AllocDB needs.  Its daemons elect no primary, and a replica
 * that has missed a write never catches up: both wait for somebody who stops
 * them and copies files.  This one does it when
 *
 *   - the primary's daemon has ended, or has held a write without a quorum for
 *     KEEPER_STUCK_NS: another node becomes primary;
 *   - a replica is faulted, in another view, or has been behind for as long
 *     without getting on: the primary stays.
 *
 * In both cases alike, with the lock held so that nobody starts a daemon
 * meanwhile:
 *
 *   SIGKILL all -> the best log (highest view, then most entries, the prepared
 *   ones too) -> to all, with the next view and its primary -> start all
 *
 * Any write that was acknowledged is on two of three nodes, and two logs are
 * read or nothing is done: it is in the best one.  Daemons that somebody else
 * ended stay down; what they have missed they learn when they are started
 * (allocdb_catch_up) and then brought up here.  A stopped daemon (SIGSTOP) is
 * waited for.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "devices/datafs/board.h"
#include "systems/allocdb/allocdb.h"
#include "systems/allocdb/codec.h"

#define KEEPER_INTERVAL_NS (250 * NS_PER_MS)
#define KEEPER_ASK_NS (400 * NS_PER_MS)
#define KEEPER_STUCK_NS (2 * NS_PER_S)
/* A replica that is cut off stays behind: not for this alone, all the time. */
#define KEEPER_PAUSE_NS (4 * NS_PER_S)
#define KEEPER_LOG_BYTES_MAX COLLECT_FILE_BYTES_MAX
#define KEEPER_PREPARED_EMPTY_BYTES 13

/* What is kept between two looks. */
enum keeper_seen {
    SEEN_COMMIT,  /* the primary's */
    SEEN_HELD_NS, /* since when it holds a write with that; 0: it does not */
    SEEN_ACTED_NS,
    SEEN_LOWEST,    /* commit of the replica that is furthest behind */
    SEEN_LOWEST_NS, /* since when that is so */
    SEEN_OUTDATED,  /* the nodes that did not get the files of this view */
    SEEN_COUNT
};

/* ---- what all agree on ---- */

bool
allocdb_view_read(const struct cluster *c, struct allocdb_view *ret)
{
    CLEANUP_FREE char *path = xasprintf("%s/allocdb.view", c->runtime_dir);
    struct error ignored = {0};
    CLEANUP_FREE char *text = file_read(path, 64, NULL, &ignored);

    return text != NULL &&
           sscanf(text, "%" SCNu64 " %u", &ret->number, &ret->primary) == 2 &&
           ret->primary < c->node_count;
}

int
allocdb_view_write(const struct cluster *c, struct allocdb_view view,
                   struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/allocdb.view", c->runtime_dir);
    CLEANUP_FREE char *text =
        xasprintf("%" PRIu64 " %u\n", view.number, view.primary);

    return file_write_atomic(path, text, strlen(text), 0600, err);
}

int
allocdb_lock(const struct cluster *c, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/allocdb.lock", c->runtime_dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    while (fd >= 0 && flock(fd, LOCK_EX) < 0) {
        if (errno == EINTR)
            continue;
        close(fd);
        fd = -1;
    }
    return fd >= 0 ? fd
                   : error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
}

/* ---- files of a replica ---- */

/* Empty when there is none. */
static int
keeper_get(const struct system_node *n, const char *path, struct buf *ret,
           struct error *err)
{
    const char *const argv[] = {"cat", path, NULL};
    const struct exec_options options = {.output_max = KEEPER_LOG_BYTES_MAX};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (remote_exec(n->remote, argv, &options, &result, err) < 0)
        return -1;
    if (result.out.truncated)
        return error_set(err, ERROR_ENVIRONMENT, "%s: more than %u bytes", path,
                         KEEPER_LOG_BYTES_MAX);
    buf_reset(ret);
    if (result.status == 0)
        buf_append(ret, result.out.data, result.out.len);
    return 0;
}

static int
keeper_put(const struct system_node *n, const struct buf *data,
           const char *path, struct error *err)
{
    CLEANUP_FREE char *local =
        xasprintf("%s/%s.keep", n->cluster->runtime_dir, service_node(n)->name);
    int result = file_write_atomic(local, buf_text(data), data->len, 0600, err);

    if (result == 0)
        result = remote_put(n->remote, local, path, 0644, err);
    unlink(local);
    return result;
}

/* What it has prepared is of an earlier view, or in the log already. */
static int
keeper_put_metadata(const struct system_node *n,
                    const struct allocdb_metadata *m, struct error *err)
{
    const char *const remove[] = {"rm", "-f", ALLOCDB_PREPARED, NULL};
    CLEANUP(buf_release) struct buf bytes;

    buf_init(&bytes, 256);
    allocdb_encode_metadata(&bytes, m);
    if (remote_run(n->remote, remove, err) < 0 ||
        keeper_put(n, &bytes, ALLOCDB_METADATA, err) < 0)
        return -1;
    return service_flush(n, err);
}

int
allocdb_catch_up(const struct system_node *n, struct error *err)
{
    struct allocdb_metadata m = {.replica = n->index + 1};
    struct allocdb_view view;
    CLEANUP(buf_release) struct buf bytes;
    int result;

    buf_init(&bytes, 4096);
    if (!allocdb_view_read(n->cluster, &view) || view.number == 1)
        return 0;
    if (keeper_get(n, ALLOCDB_METADATA, &bytes, err) < 0)
        return -1;
    if (bytes.len > 0 && !allocdb_decode_metadata(bytes.data, bytes.len, &m))
        return 0; /* it will say so itself */
    if (m.view >= view.number)
        return 0;
    m.view = view.number;
    m.normal_view = (struct allocdb_number){true, view.number};
    m.role = ALLOCDB_BACKUP;
    board_note_operator(service_node(n)->endpoint.directory, true);
    result = keeper_put_metadata(n, &m, err);
    board_note_operator(service_node(n)->endpoint.directory, false);
    return result;
}

/* ---- the best log ---- */

struct keeper_log {
    struct buf wal;
    uint64_t view, last;
};

static int
keeper_read_log(const struct system_node *n, struct keeper_log *ret,
                struct error *err)
{
    struct allocdb_metadata m = {0};
    CLEANUP(buf_release) struct buf bytes;
    size_t whole;

    buf_init(&bytes, KEEPER_LOG_BYTES_MAX);
    if (keeper_get(n, ALLOCDB_METADATA, &bytes, err) < 0)
        return -1;
    if (bytes.len > 0 && !allocdb_decode_metadata(bytes.data, bytes.len, &m))
        return error_set(err, ERROR_ENVIRONMENT, "its metadata is damaged");
    if (keeper_get(n, ALLOCDB_WAL, &bytes, err) < 0)
        return -1;
    if (!allocdb_wal_look(bytes.data, bytes.len, &whole, &ret->last))
        return error_set(err, ERROR_ENVIRONMENT, "its log is damaged");
    buf_reset(&ret->wal);
    if (whole > 0)
        buf_append(&ret->wal, bytes.data, whole);
    if (keeper_get(n, ALLOCDB_PREPARED, &bytes, err) < 0)
        return -1;
    if (bytes.len > 0 &&
        !allocdb_wal_add_prepared(&ret->wal, bytes.data, bytes.len, &ret->last))
        return error_set(err, ERROR_ENVIRONMENT,
                         "what it has prepared does not follow its log");
    ret->view = m.view;
    return 0;
}

/* Of at least two nodes: one of them has each acknowledged write. */
static int
keeper_find_log(const struct system_node nodes[], struct keeper_log *best,
                struct error *err)
{
    unsigned count = 0;

    for (unsigned i = 0; i < ALLOCDB_NODES; i++) {
        struct keeper_log log = {0};

        buf_init(&log.wal, KEEPER_LOG_BYTES_MAX);
        if (keeper_read_log(&nodes[i], &log, err) < 0) {
            error_wrap(err, "%s", service_node(&nodes[i])->name);
        } else if (count++ == 0 || log.view > best->view ||
                   (log.view == best->view && log.last > best->last)) {
            buf_release(&best->wal);
            *best = log;
            continue;
        }
        buf_release(&log.wal);
    }
    return count >= 2 ? 0 : -1;
}

/* ---- a new view ---- */

static int
keeper_rewrite(const struct system_node *n, const struct keeper_log *log,
               struct allocdb_view view, struct error *err)
{
    const struct allocdb_metadata m = {
        .replica = n->index + 1,
        .view = view.number,
        .role = n->index == view.primary ? ALLOCDB_PRIMARY : ALLOCDB_BACKUP,
        .commit = {log->last > 0, log->last},
        .normal_view = {true, view.number}};

    if (keeper_put(n, &log->wal, ALLOCDB_WAL, err) < 0)
        return -1;
    return keeper_put_metadata(n, &m, err);
}

/* The daemons in 'run' have ended; they are started again whatever fails. */
static int
keeper_form(struct system_node nodes[], unsigned run, struct allocdb_view view,
            struct error *err)
{
    struct keeper_log log = {0};
    struct error late = {0};
    int result;

    buf_init(&log.wal, KEEPER_LOG_BYTES_MAX);
    result = keeper_find_log(nodes, &log, err);
    /* Before the first file: a view that begins badly is followed by another.
     */
    if (result == 0)
        result = allocdb_view_write(nodes[0].cluster, view, err);
    for (unsigned i = 0; i < ALLOCDB_NODES && result == 0; i++)
        if (run >> i & 1)
            result = keeper_rewrite(&nodes[i], &log, view, err);
    /* The primary last: who is not there yet would miss its first write. */
    for (unsigned k = 1; k <= ALLOCDB_NODES; k++) {
        unsigned i = (view.primary + k) % ALLOCDB_NODES;

        if ((run >> i & 1) &&
            service_start(&nodes[i], &allocdb_service, &late) < 0 &&
            result == 0) {
            *err = late;
            result = -1;
        }
    }
    buf_release(&log.wal);
    return result;
}

/* Which daemons run; false: too few, or one is stopped and will go on. */
static bool
keeper_may_act(struct system_node nodes[], unsigned *ret_run)
{
    unsigned count = 0;

    *ret_run = 0;
    for (unsigned i = 0; i < ALLOCDB_NODES; i++) {
        struct process_id process = {0};
        struct error ignored = {0};

        if (service_process(&nodes[i], &allocdb_service, &process, &ignored) <
                0 ||
            process.pid == 0)
            continue;
        if (process.stopped)
            return false;
        *ret_run |= 1u << i;
        count++;
    }
    return count >= 2;
}

/* A replica that missed a view is due for new files anyway, and the operator
 * has changed its metadata. Any other that is faulted has failed its recovery.
 */
static void
keeper_report_repairs(const struct keeper_site *k,
                      const struct allocdb_status status[], node_set run)
{
    const uint64_t *seen = k->memory;

    for (unsigned i = 0; i < ALLOCDB_NODES; i++) {
        CLEANUP_FREE char *why =
            xasprintf("it is faulted: %s", status[i].fault);

        if (status[i].faulted &&
            node_set_has(run & ~(node_set)seen[SEEN_OUTDATED], i))
            k->report(k, KEEPER_REPAIR, i, why);
    }
}

/* Keeps the primary, or moves on to the next that runs. */
static int
keeper_change_view(const struct keeper_site *k, struct system_node nodes[],
                   node_set run, struct allocdb_view view, bool move,
                   struct error *err)
{
    uint64_t *seen = k->memory;
    unsigned former = view.primary;

    view.number++;
    view.primary = node_set_from(run, (former + move) % ALLOCDB_NODES);
    seen[SEEN_OUTDATED] = node_set_all(ALLOCDB_NODES);
    for (unsigned i = 0; i < ALLOCDB_NODES; i++)
        if (node_set_has(run, i) && keeper_kill(&nodes[i], err) < 0)
            return -1;
    if (keeper_form(nodes, run, view, err) < 0)
        return -1;
    seen[SEEN_OUTDATED] &= ~run;
    if (view.primary != former)
        k->report(k, KEEPER_PROMOTE, view.primary, "");
    for (unsigned i = 0; i < ALLOCDB_NODES; i++)
        if (node_set_has(run, i) && i != view.primary)
            k->report(k, KEEPER_REJOIN, i, "");
    return 0;
}

/* ---- looking ---- */

static bool
keeper_holds_write(const struct system_node *n)
{
    struct error ignored = {0};
    CLEANUP(buf_release) struct buf prepared;

    buf_init(&prepared, KEEPER_LOG_BYTES_MAX);
    return keeper_get(n, ALLOCDB_PREPARED, &prepared, &ignored) == 0 &&
           prepared.len > KEEPER_PREPARED_EMPTY_BYTES;
}

/* It has ended, or holds a write that it cannot commit. */
static bool
keeper_is_lost(const struct system_node *n, const struct allocdb_status *s,
               uint64_t seen[], int64_t now_ns,
               char why[static SYSTEM_MISSING_MAX])
{
    bool changed = seen[SEEN_COMMIT] != s->common.commit_index;
    struct process_id process = {.pid = 1};
    struct error ignored = {0};

    snprintf(why, SYSTEM_MISSING_MAX, "%s %s", service_node(n)->name,
             s->common.role == ROLE_UNKNOWN ? "has ended" : "cannot commit");
    if (s->common.role == ROLE_UNKNOWN)
        return service_process(n, &allocdb_service, &process, &ignored) == 0 &&
               process.pid == 0;
    seen[SEEN_COMMIT] = s->common.commit_index;
    if (changed || s->common.role != ROLE_PRIMARY || !keeper_holds_write(n))
        seen[SEEN_HELD_NS] = 0;
    else if (seen[SEEN_HELD_NS] == 0)
        seen[SEEN_HELD_NS] = (uint64_t)now_ns;
    return seen[SEEN_HELD_NS] != 0 &&
           now_ns - (int64_t)seen[SEEN_HELD_NS] >= KEEPER_STUCK_NS;
}

/* A replica that answers and will never serve as it is. */
static bool
keeper_is_left_behind(const struct system_node *n,
                      const struct allocdb_status *s, struct allocdb_view view,
                      uint64_t commit, char why[static SYSTEM_MISSING_MAX])
{
    const char *name = service_node(n)->name;

    if (s->common.role == ROLE_UNKNOWN)
        return false;
    if (s->faulted)
        snprintf(why, SYSTEM_MISSING_MAX, "%s is faulted (%.100s)", name,
                 s->fault);
    else if (s->common.term != view.number)
        snprintf(why, SYSTEM_MISSING_MAX, "%s is in view %" PRIu64, name,
                 s->common.term);
    else
        snprintf(why, SYSTEM_MISSING_MAX, "%s has missed writes", name);
    return s->faulted || s->common.term != view.number ||
           s->common.commit_index < commit;
}

/* Some replica stands behind.  One that gets on has only heard late of what is
 * committed; what it was not given to prepare it never gets. */
static bool
keeper_one_stands(const struct allocdb_status status[], uint64_t commit,
                  uint64_t seen[], int64_t now_ns)
{
    uint64_t lowest = commit;

    for (unsigned i = 0; i < ALLOCDB_NODES; i++)
        if (status[i].common.role != ROLE_UNKNOWN &&
            status[i].common.commit_index < lowest)
            lowest = status[i].common.commit_index;
    if (lowest == commit || lowest != seen[SEEN_LOWEST] ||
        seen[SEEN_LOWEST_NS] == 0) {
        seen[SEEN_LOWEST] = lowest;
        seen[SEEN_LOWEST_NS] = (uint64_t)now_ns;
    }
    return now_ns - (int64_t)seen[SEEN_LOWEST_NS] >= KEEPER_STUCK_NS;
}

static int
keeper_tend(const struct keeper_site *k, struct error *err)
{
    const struct cluster *c = k->cluster;
    const struct fault_survey faults = interlock_survey(c);
    struct system_node nodes[ALLOCDB_NODES];
    struct allocdb_status status[ALLOCDB_NODES];
    uint64_t *seen = k->memory, commit = seen[SEEN_COMMIT];
    int64_t now_ns = clock_now_ns(clock_monotonic());
    char why[SYSTEM_MISSING_MAX];
    struct allocdb_view view;
    CLEANUP_CLOSE int lock = -1;
    bool lost, act;
    unsigned run;
    int result = -1;

    /* Nodes that start on recorded disks have had no installation. */
    if (!allocdb_view_read(c, &view))
        return allocdb_view_write(c, (struct allocdb_view){.number = 1}, err);
    for (unsigned i = 0; i < ALLOCDB_NODES; i++) {
        nodes[i] = keeper_node(k, i);
        allocdb_ask(c, i, KEEPER_ASK_NS, &status[i]);
    }
    if (!keeper_one_stands(status, commit, seen, now_ns))
        commit = 0;
    lost = act = keeper_is_lost(&nodes[view.primary], &status[view.primary],
                                seen, now_ns, why);
    if (now_ns - (int64_t)seen[SEEN_ACTED_NS] > KEEPER_PAUSE_NS)
        for (unsigned i = 0; !act && i < ALLOCDB_NODES; i++)
            act =
                keeper_is_left_behind(&nodes[i], &status[i], view, commit, why);
    if (!act || !keeper_may_act(nodes, &run) || (run & faults.impaired) != 0 ||
        !interlock_begin(c, &faults))
        return 0;
    seen[SEEN_HELD_NS] = 0;
    seen[SEEN_ACTED_NS] = (uint64_t)now_ns;
    lock = allocdb_lock(c, err);
    if (lock >= 0) {
        keeper_report_repairs(k, status, run);
        k->report(k, KEEPER_FENCE, view.primary, why);
        result = keeper_change_view(k, nodes, run, view, lost, err);
    }
    interlock_end(c);
    return result;
}

/* Its daemon does one thing after the other, and a write takes a quarter of a
 * second. */
const struct system_keeper_ops allocdb_keeper_ops = {
    .interval_ns = KEEPER_INTERVAL_NS,
    .attempt_timeout_ns = 10 * NS_PER_S,
    .give_up_ns = 60 * NS_PER_S,
    .operations_a_minute = 200,
    .memory_size = SEEN_COUNT * sizeof(uint64_t),
    .tend = keeper_tend,
};
