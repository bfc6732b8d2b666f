/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdint.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/paths.h"
#include "base/self.h"

char *
paths_data(const char *relative)
{
    CLEANUP_FREE char *installed = xasprintf("%s/%s", ORDEAL_DATADIR, relative);
    char *source = self_source(relative);

    return source != NULL ? source : self_installed(installed);
}

char *
path_between(const char *from, const char *to)
{
    CLEANUP_FREE char *top = realpath(from, NULL), *end = realpath(to, NULL);
    struct buf path = {.max = SIZE_MAX / 2};
    size_t len;

    if (top == NULL || end == NULL)
        return NULL;
    for (len = strcmp(top, "/") == 0 ? 0 : strlen(top);
         strncmp(top, end, len) != 0 ||
         (end[len] != '/' && end[len] != '\0');) {
        len = (size_t)((char *)memrchr(top, '/', len) - top);
        buf_puts(&path, "../");
    }
    buf_puts(&path, end[len] == '\0' ? "." : end + len + 1);
    return buf_take(&path);
}

char *
path_from(const char *dir, const char *path)
{
    CLEANUP_FREE char *near = path_between(dir, path);

    if (near != NULL && strncmp(near, "..", 2) != 0 && near[0] != '-')
        return TAKE(near);
    return realpath(path, NULL) ?: xstrdup(path);
}
