/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/arena.h"
#include "base/paths.h"
#include "base/self.h"

char *
paths_data(const char *relative)
{
    CLEANUP_FREE char *installed = xasprintf("%s/%s", ORDEAL_DATADIR, relative);
    char *source = self_source(relative);

    return source != NULL ? source : self_installed(installed);
}
