/* SPDX-License-Identifier: Apache-2.0 */
/* The disk logs of a finished bundle, as files. */
#include "config.h"

#include <string.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "harness/suites/crash-states/crash-state.h"

#define RECORDING_LOGS "nodes/*/disk.log"

int64_t
recording_bytes(const char *bundle)
{
    CLEANUP(globfree) glob_t logs;
    int64_t bytes = 0;
    struct stat st;

    dir_glob(bundle, RECORDING_LOGS, &logs);
    for (size_t i = 0; i < logs.gl_pathc; i++)
        bytes += stat(logs.gl_pathv[i], &st) == 0 ? st.st_size : 0;
    return bytes;
}

/* The logs go first, so that the manifest fits on a full disk. */
void
recording_delete(const char *bundle)
{
    CLEANUP(globfree) glob_t logs;

    dir_glob(bundle, RECORDING_LOGS, &logs);
    for (size_t i = 0; i < logs.gl_pathc; i++)
        unlink(logs.gl_pathv[i]);
    (void)manifest_unlist(bundle, RECORDING_LOGS, &(struct error){0});
}
