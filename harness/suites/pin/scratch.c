/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <libgen.h>
#include <string.h>
#include <sys/utsname.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/log.h"
#include "base/process.h"
#include "harness/suites/pin/scratch.h"

#define SCRATCH_COPY_TIMEOUT_NS (600 * NS_PER_S)

const char *
scratch_keep(const char *bundle, const char *home, const char *output,
             struct arena *a, struct error *err)
{
    size_t scratch_len = strlen(dirname(dirname(arena_strdup(a, bundle))));
    const char *to =
        home != NULL ? home
                     : arena_printf(a, "%s%s", output, bundle + scratch_len);
    const char *const move[] = {"mv", "-T", "--", bundle, to, NULL};

    if (dir_make(dirname(arena_strdup(a, to)), 0755, err) < 0 ||
        dir_remove(to, err) < 0)
        return NULL;
    /* A hunt may lie on another file system than the output. */
    if (rename(bundle, to) < 0 &&
        process_must(move, SCRATCH_COPY_TIMEOUT_NS, err) < 0)
        return NULL;
    return to;
}

static int
scratch_clear(const char *dir, const char *output, struct arena *a,
              struct error *err)
{
    CLEANUP(globfree) glob_t found = {0};

    dir_glob(dir, "*/*/" BUNDLE_MANIFEST, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *bundle = dirname(found.gl_pathv[i]);
        CLEANUP(manifest_release)
        struct manifest manifest = manifest_load(bundle);

        if (manifest.status != STATUS_VIOLATION)
            continue;
        bundle = scratch_keep(bundle, NULL, output, a, err);
        if (bundle == NULL)
            return -1;
        log_info("pin", "an unfinished pin found a violation: %s", bundle);
    }
    return dir_remove(dir, err);
}

void
scratch_remove(const char *dir, const char *output)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct error err = {0};

    if (scratch_clear(dir, output, &a, &err) < 0)
        log_warning("pin", "%s, continuing", err.text);
}

const char *
scratch_prepare(const char *output, struct arena *a)
{
    CLEANUP(globfree) glob_t found = {0};
    struct utsname host = {0};
    const char *prefix;

    uname(&host);
    prefix = arena_printf(a, ".pin-%s-", host.nodename);
    dir_glob(output, arena_printf(a, "%s[0-9]*", prefix), &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *dir = found.gl_pathv[i];
        int pid = (int)strtol(strrchr(dir, '/') + 1 + strlen(prefix), NULL, 10);
        uint64_t ticks;

        if (pid == getpid() || !process_start_ticks(pid, &ticks))
            scratch_remove(dir, output);
    }
    return arena_printf(a, "%s/%s%d", output, prefix, (int)getpid());
}

const char *
scratch_relative(const char *path, const char *dir, struct arena *a)
{
    CLEANUP_FREE char *whole = realpath(path, NULL), *top = realpath(dir, NULL);
    size_t len;

    if (whole == NULL || top == NULL)
        return path;
    len = strlen(top);
    return arena_strdup(a, strncmp(whole, top, len) == 0 && whole[len] == '/'
                               ? whole + len + 1
                               : whole);
}

int
scratch_link_latest(const char *bundle, const char *output, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *link = arena_printf(&a, "%s/latest", output);
    const char *temp = arena_printf(&a, "%s/.latest.%d", output, (int)getpid());

    unlink(temp);
    if (symlink(scratch_relative(bundle, output, &a), temp) < 0 ||
        rename(temp, link) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", link);
    return 0;
}
