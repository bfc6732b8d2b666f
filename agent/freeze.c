/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file system that takes no writes and says nothing: the kernel's own freeze,
 * which snapshots use.  It lies in the kernel alone, so that any process can
 * end it; and a holder never writes there.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <time.h>

#include "agent/harm.h"

#define FREEZE_PROBE_NAME ".ordeal-write"
#define FREEZE_PROBE_LOOKS 100
#define FREEZE_LOOK_NS (10 * 1000000)

static int
freeze_prepare(struct harm *h, struct error *err)
{
    (void)h, (void)err;
    return 0;
}

static int
freeze_order(const char *path, unsigned long order, int fine, struct error *err)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), code;

    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    code = ioctl(fd, order, 0) == 0 ? 0 : errno;
    close(fd);
    if (code == 0 || code == fine)
        return 0;
    return error_errno(err, ERROR_ENVIRONMENT, code, "'%s': %s", path,
                       order == FIFREEZE ? "freeze" : "thaw");
}

static int
freeze_act(struct harm *h, struct error *err)
{
    return freeze_order(h->note.path, FIFREEZE, 0, err);
}

/* EINVAL: it is not frozen. */
static int
freeze_undo(const struct harm_note *note, struct error *err)
{
    return freeze_order(note->path, FITHAW, EINVAL, err);
}

const struct harm_kind harm_freeze = {
    .name = "freeze",
    .has_path = true,
    .prepare = freeze_prepare,
    .act = freeze_act,
    .undo = freeze_undo,
};

/* What it cannot write it writes when it can, and then ends. */
[[noreturn]] static void
freeze_write(const char *dir)
{
    char path[HARM_PATH_MAX];
    int null = open("/dev/null", O_RDWR | O_CLOEXEC), fd;

    for (int i = 0; i <= 2; i++)
        dup2(null, i);
    snprintf(path, sizeof(path), "%s/" FREEZE_PROBE_NAME, dir);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, dir, 1) != 1 || fsync(fd) < 0)
        _exit(1);
    unlink(path);
    _exit(0);
}

int
harm_probe_write(const char *dir, struct error *err)
{
    const struct timespec pause = {.tv_nsec = FREEZE_LOOK_NS};
    int status = -1;
    pid_t pid;

    fflush(stdout);
    pid = fork();
    if (pid < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "fork");
    if (pid == 0)
        freeze_write(dir);
    for (int i = 0;
         i < FREEZE_PROBE_LOOKS && waitpid(pid, &status, WNOHANG) != pid; i++)
        nanosleep(&pause, NULL);
    printf("{\"write\":\"%s\"}\n", status == -1  ? "waits"
                                   : status == 0 ? "done"
                                                 : "failed");
    return 0;
}
