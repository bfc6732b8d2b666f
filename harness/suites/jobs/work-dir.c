/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "harness/suites/jobs/work-dir.h"

int
work_dir_lock(const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/lock", dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    int code;

    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    code = errno;
    close(fd);
    if (code == EWOULDBLOCK)
        return error_set(err, ERROR_CONFIG,
                         "%s: another process is at work on it", dir);
    return error_errno(err, ERROR_ENVIRONMENT, code, "%s: lock", path);
}

char *
work_dir_new(const char *output, const char *kind, const char *name,
             int64_t wall_ns)
{
    char utc[21], compact[17];
    size_t k = 0;

    clock_format_utc(wall_ns, utc);
    for (size_t i = 0; utc[i] != '\0'; i++)
        if (utc[i] != '-' && utc[i] != ':')
            compact[k++] = utc[i];
    compact[k] = '\0';
    return xasprintf("%s/%s/%s-%s-%04x", output, kind, name, compact,
                     (unsigned)(rng_fresh_seed() & 0xffff));
}

char *
work_dir_last(const char *output, const char *kind, const char *file)
{
    CLEANUP_FREE char *pattern = xasprintf("%s/*/%s", kind, file);
    char *best = NULL, best_time[21] = "";
    glob_t found;

    if (dir_glob(output, pattern, &found) < 0)
        return NULL;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        json_t *state = json_load_file(found.gl_pathv[i], 0, NULL);
        const char *now = json_get_string(state, "state");
        const char *started = json_get_string(state, "started_at");

        if (now != NULL && strcmp(now, "finished") != 0 && started != NULL &&
            strcmp(started, best_time) >= 0) {
            snprintf(best_time, sizeof(best_time), "%s", started);
            free(best);
            best = xstrdup(found.gl_pathv[i]);
            *strrchr(best, '/') = '\0';
        }
        json_decref(state);
    }
    globfree(&found);
    return best;
}
