/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "vm-images/service-output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"

#define OUTPUT_DRAIN_MS 1000

/* Output that a full or failing disk refuses is dropped. */
static void
output_copy(const char *log, int from, int done)
{
    static char bytes[1 << 16];
    int to;
    ssize_t n;

    setsid();
    prctl(PR_SET_NAME, "ordeal-output");
    dup2(from, STDIN_FILENO);
    dup2(done, STDOUT_FILENO);
    closefrom(STDERR_FILENO);
    to = open("/proc/self/oom_score_adj", O_WRONLY);
    (void)!write(to, "-1000", 5);
    close(to);
    to = open(log, O_WRONLY | O_CREAT | O_APPEND, 0644);
    while ((n = read(STDIN_FILENO, bytes, sizeof(bytes))) > 0)
        file_write_all(to, bytes, (size_t)n);
    close(to);
    _exit(0);
}

int
service_output_open(const char *log, struct service_output *ret, pid_t *ret_pid)
{
    int data[2], done[2], status = 0;
    pid_t middle;

    if (pipe2(data, O_CLOEXEC) < 0 || pipe2(done, O_CLOEXEC) < 0 ||
        (middle = fork()) < 0)
        return -1;
    if (middle == 0) {
        pid_t copier = fork();

        if (copier == 0)
            output_copy(log, data[0], done[1]);
        *ret_pid = copier;
        _exit(copier < 0 ? errno : 0);
    }
    close(data[0]);
    close(done[1]);
    waitpid(middle, &status, 0);
    /* A daemon that has changed its user may still open /dev/stderr. */
    fchmod(data[1], 0622);
    *ret = (struct service_output){.write_fd = data[1], .done_fd = done[0]};
    errno = WEXITSTATUS(status);
    return errno == 0 ? 0 : -1;
}

void
service_output_drain(int done_fd)
{
    poll(&(struct pollfd){.fd = done_fd}, 1, OUTPUT_DRAIN_MS);
}
