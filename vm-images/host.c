/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of ordeal-host, and the way into a running node. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/file.h"
#include "remote/local.h"
#include "vm-images/host.h"

int
host_need(int result, const char *what)
{
    if (result >= 0)
        return result;
    fprintf(stderr, "%s: %s\n", what, strerror(errno));
    _exit(1);
}

/* Unlike a pid file, a lock cannot name a stranger after a reboot. */
int
host_find_node(void)
{
    CLEANUP_CLOSE int fd = open("lock", O_RDONLY | O_CLOEXEC);
    struct flock lock = {.l_type = F_WRLCK};

    if (fd < 0 || fcntl(fd, F_GETLK, &lock) < 0)
        return -1;
    errno = ESRCH;
    return lock.l_type == F_UNLCK ? -1
                                  : (int)syscall(SYS_pidfd_open, lock.l_pid, 0);
}

void
host_confine(void)
{
    if (!path_exists("clock"))
        host_need(prctl(PR_CAPBSET_DROP, CAP_SYS_TIME), "drop CAP_SYS_TIME");
    clearenv();
    setenv("PATH", "/run/ordeal/bin:" REMOTE_LOCAL_PATH, 1);
    setenv("HOME", "/root", 1);
    setenv("USER", "root", 1);
}

int
host_enter(void)
{
    CLEANUP_CLOSE int node = host_find_node();

    if (node < 0)
        return -1;
    host_confine();
    return setns(node, HOST_NAMESPACES);
}

static int
host_shell(const char *command)
{
    char term[64];
    int status = 0;
    pid_t pid;

    snprintf(term, sizeof(term), "%s",
             getenv("TERM") == NULL ? "dumb" : getenv("TERM"));
    host_need(host_enter(), "the node does not run");
    setenv("TERM", term, 1);
    pid = host_need(fork(), "fork");
    if (pid == 0) {
        execlp("sh", "sh", "-c",
               command[0] != '\0'
                   ? command
                   : "command -v bash >/dev/null && exec bash; exec sh",
               (char *)NULL);
        host_need(-1, "sh");
    }
    host_need(waitpid(pid, &status, 0), "wait");
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int
main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";
    CLEANUP_FREE char *self = strdup(argv[0]);
    struct rlimit files;

    umask(022);
    host_need(self == NULL ? -1 : chdir(dirname(self)), argv[0]);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    if (argc == 4 && strcmp(command, "start") == 0)
        return host_start(argv[2], (unsigned)strtoul(argv[3], NULL, 10));
    if (argc == 2 && strcmp(command, "stop") == 0)
        return host_stop();
    if (argc == 3 && strcmp(command, "link") == 0)
        return host_link(argv[2]);
    if (argc == 3 && strcmp(command, "enter") == 0)
        return host_shell(argv[2]);
    fprintf(stderr, "usage: ordeal-host start NAME LEASE_S | stop | "
                    "link ADDRESS | enter COMMAND\n");
    return 2;
}
