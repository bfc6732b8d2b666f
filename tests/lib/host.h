/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Skips for C tests.  A test skips only if tests/lib/probe finds that the host
 * lacks something; every failure of Ordeal after that is a failure of the test.
 *
 *   if (!host_has("local-nodes", "all")) return tap_done();
 *   RUN_IF("fuse", test_power_cut);
 */
#ifndef ORDEAL_TESTS_HOST_H
#define ORDEAL_TESTS_HOST_H

#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lib/tap.h"

/* Ends a test whose fixture cannot be set up, as a failure. */
[[noreturn]] static inline void
bail_out(const char *reason)
{
    printf("Bail out! %s\n", reason);
    exit(1);
}

/*
 * Returns whether the host meets 'needs', which are separated by spaces.  If it
 * does not, the point 'name' is reported as skipped.
 */
static inline bool
host_has(const char *needs, const char *name)
{
    char reason[256] = "";
    int out[2], status = -1;
    pid_t pid;

    if (pipe(out) < 0 || (pid = fork()) < 0)
        bail_out("cannot start tests/lib/probe");
    if (pid == 0) {
        dup2(out[1], STDOUT_FILENO);
        execl("/bin/sh", "sh", "-c",
              "exec \"${ORDEAL_SRCDIR:-.}/tests/lib/probe\" $0", needs,
              (char *)NULL);
        _exit(127);
    }
    close(out[1]);
    waitpid(pid, &status, 0);
    if (status != 0 && (WEXITSTATUS(status) != 77 ||
                        read(out[0], reason, sizeof(reason) - 1) <= 0))
        bail_out("tests/lib/probe failed");
    close(out[0]);
    if (status != 0)
        printf("ok %d - %s # SKIP %s", ++tap_count, name, reason);
    return status == 0;
}

#define RUN_IF(needs, test)                                                    \
    do {                                                                       \
        if (host_has(needs, #test))                                            \
            RUN(test);                                                         \
    } while (0)

#endif
