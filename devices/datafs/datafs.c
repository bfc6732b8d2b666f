/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: start ordeal-datafs over DIR/data and an empty DIR/undo. At a
 * power cut it undoes there what was not flushed.
 *
 * Failure modes: the process ends before its node: the node's programs get
 * errors from their disk, and the next order to it fails.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/own-processes.h"
#include "base/process.h"
#include "base/self.h"
#include "devices/datafs/board.h"
#include "devices/datafs/datafs.h"
#include "devices/datafs/wire.h"

#define DATAFS_PROGRAM "ordeal-datafs"
#define DATAFS_LOG "datafs.log"
#define DATAFS_UNDO "undo"
#define DATAFS_CHECK_TIMEOUT_NS (10 * NS_PER_S)
#define DATAFS_REPLY_TIMEOUT_S 60 /* a cut rewrites what is unflushed */
#define DATAFS_FD_MIN 10          /* above those that the program is given */

int
datafs_check(struct error *err)
{
    /* A plan asks for each of its faults. */
    static atomic_bool works;
    CLEANUP_FREE char *program =
        works ? NULL : self_find_program(DATAFS_PROGRAM);
    CLEANUP(process_result_release) struct process_result result;
    const char *const argv[] = {program, "--try", NULL};
    const struct process_options o = {.output_max = 256};

    process_result_init(&result);
    if (program == NULL)
        return 0;
    if (process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + DATAFS_CHECK_TIMEOUT_NS,
                    &result, err) < 0)
        return -1;
    works = result.status == 0;
    return works
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "%s", buf_text(&result.err));
}

/* ---- the process ---- */

static int
datafs_launch(struct datafs *d, const struct datafs_record *record, int theirs,
              struct error *err)
{
    CLEANUP_FREE char *program = self_find_program(DATAFS_PROGRAM);
    CLEANUP_FREE char *data = xasprintf("%s/" DATAFS_DATA, d->dir);
    CLEANUP_FREE char *undo = xasprintf("%s/" DATAFS_UNDO, d->dir);
    CLEANUP_FREE char *log = xasprintf("%s/" DATAFS_LOG, d->dir);
    CLEANUP_FREE char *zero = xasprintf("%" PRId64, record->zero_ns);
    const char *const argv[] = {
        program, d->dir,       data,
        undo,    record->path, record->path == NULL ? NULL : zero,
        NULL};
    posix_spawn_file_actions_t actions;
    int rc;

    /* A boot that ended without a cut leaves its links there. */
    if (dir_remove(undo, err) < 0 || dir_make(undo, 0700, err) < 0 ||
        board_create(d->dir, err) < 0 ||
        (d->board = board_open(d->dir, err)) == NULL)
        return -1;
    d->board->power_off = false;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions, 1, log,
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_adddup2(&actions, 1, 2);
    posix_spawn_file_actions_adddup2(&actions, theirs, DATAFS_WIRE_FD);
    rc = process_launch(argv, NULL, &actions, &d->pid);
    posix_spawn_file_actions_destroy(&actions);
    if (rc == 0) {
        own_process_add(d->pid, OWN_NEEDED, "the file system of %s",
                        basename(d->dir));
        return 0;
    }
    d->pid = 0;
    return error_errno(err, ERROR_ENVIRONMENT, rc, "'%s'", program);
}

int
datafs_start(struct datafs *ret, const char *dir,
             const struct datafs_record *record, int *ret_node_socket,
             struct error *err)
{
    const struct timeval timeout = {.tv_sec = DATAFS_REPLY_TIMEOUT_S};
    int pair[2], theirs, rc;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socketpair");
    *ret = (struct datafs){.socket = pair[0], .dir = xstrdup(dir)};
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    /* The node may send its mount before the process is ready, and only a
     * socket with this option learns the sender. */
    setsockopt(pair[1], SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int));
    theirs = fcntl(pair[1], F_DUPFD_CLOEXEC, DATAFS_FD_MIN);
    close(pair[1]);
    rc = datafs_launch(ret, record, theirs, err);
    close(theirs);
    if (rc == 0) {
        *ret_node_socket = fcntl(pair[0], F_DUPFD_CLOEXEC, DATAFS_FD_MIN);
        return 0;
    }
    datafs_stop(ret);
    return -1;
}

void
datafs_stop(struct datafs *d)
{
    if (d->dir == NULL)
        return;
    own_process_release(d->pid);
    close(d->socket);
    if (d->pid > 0) {
        kill(d->pid, SIGKILL);
        waitpid(d->pid, NULL, 0);
    }
    board_close(d->board);
    free(d->dir);
    *d = (struct datafs){0};
}

/* ---- orders ---- */

static int
datafs_order(struct datafs *d, const struct datafs_request *r,
             struct datafs_reply *ret, struct error *err)
{
    if (d->dir == NULL)
        return error_set(err, ERROR_ENVIRONMENT, "the node's data are off");
    if (send(d->socket, r, sizeof(*r), MSG_NOSIGNAL) != (ssize_t)sizeof(*r) ||
        recv(d->socket, ret, sizeof(*ret), 0) != (ssize_t)sizeof(*ret)) {
        error_set(err, ERROR_ENVIRONMENT,
                  "the file system of %s does not answer", basename(d->dir));
        own_failure_report(err->text);
        return -1;
    }
    return ret->code == 0 ? 0
                          : error_errno(err, ERROR_ENVIRONMENT, ret->code,
                                        "'%s/" DATAFS_DATA "'", d->dir);
}

int
datafs_slow_flushes(struct datafs *d, int64_t latency_ns, struct error *err)
{
    const struct datafs_request r = {.order = DATAFS_LATENCY,
                                     .latency_ns = latency_ns};
    struct datafs_reply reply;

    return datafs_order(d, &r, &reply, err);
}

void
datafs_power_off(struct datafs *d)
{
    own_process_release(d->pid);
    if (d->board != NULL)
        d->board->power_off = true;
}

/* Begins the list with the cut's parameters. */
static int
datafs_begin_list(const struct datafs *d, const struct cut_spec *spec,
                  const char *path, struct error *err)
{
    CLEANUP_CLOSE int fd =
        open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

    if (fd >= 0 &&
        dprintf(fd,
                "local-cut 1 disk_model=%s policy=%s seed=%" PRIu64
                " percent=%u unit=%u%s\n",
                DISK_MODEL_NAMES[d->board->model],
                cut_policy_name(spec->policy), spec->seed, spec->percent,
                spec->unit_bytes,
                d->board->sees_sync_calls ? "" : " sync_calls=unseen") > 0)
        return 0;
    return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
}

int
datafs_cut(struct datafs *d, const struct cut_spec *spec, const char *list,
           struct cut_result *ret, struct error *err)
{
    struct datafs_request r = {.order = DATAFS_CUT,
                               .policy = (int32_t)spec->policy,
                               .seed = spec->seed,
                               .percent = spec->percent,
                               .unit_bytes = spec->unit_bytes};
    struct datafs_reply reply;

    snprintf(r.list, sizeof(r.list), "%s", list);
    if ((d->dir != NULL && datafs_begin_list(d, spec, list, err) < 0) ||
        datafs_order(d, &r, &reply, err) < 0)
        return -1;
    if (!d->board->sees_sync_calls && reply.cut.lost + reply.cut.torn > 0)
        d->board->lost_unseen = true;
    datafs_stop(d);
    *ret = reply.cut;
    return 0;
}
