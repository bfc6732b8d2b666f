/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/self.h"

char *
self_program(void)
{
    char path[PATH_MAX];
    ssize_t len = readlink("/proc/self/exe", path, sizeof(path) - 1);

    path[len < 0 ? 0 : len] = '\0';
    return xstrdup(path);
}

/* The directory of this executable; "" when nobody knows. */
static char *
self_directory(void)
{
    char *path = self_program(), *slash = strrchr(path, '/');

    if (slash != NULL)
        *slash = '\0';
    return path;
}

char *
self_build_tree(void)
{
    CLEANUP_FREE char *dir = self_directory();
    CLEANUP_FREE char *mark = xasprintf("%s/config.status", dir);

    return path_exists(mark) ? TAKE(dir) : NULL;
}

char *
self_source(const char *path)
{
    CLEANUP_FREE char *build = self_build_tree();
    CLEANUP_FREE char *top = NULL;
    struct error err = {0};

    if (build == NULL)
        return NULL;
    /* configure writes it. */
    CLEANUP_FREE char *file = xasprintf("%s/source-dir", build);
    top = file_read(file, PATH_MAX, NULL, &err);
    return xasprintf("%s/%s", top == NULL ? build : top, path);
}

/* What BINDIR and 'path' share, "/usr" as a rule, may stand elsewhere now. */
char *
self_installed(const char *path)
{
    static const char bindir[] = ORDEAL_BINDIR;
    CLEANUP_FREE char *dir = self_directory();
    size_t len = strlen(dir), common = 0, end;

    for (size_t i = 0; path[i] != '\0' && path[i] == bindir[i]; i++)
        if (path[i] == '/')
            common = i;
    end = strlen(&bindir[common]);
    if (len >= end && strcmp(dir + len - end, &bindir[common]) == 0) {
        CLEANUP_FREE char *moved =
            xasprintf("%.*s%s", (int)(len - end), dir, path + common);

        if (path_exists(moved))
            return TAKE(moved);
    }
    return xstrdup(path);
}

char *
self_find_program(const char *name)
{
    CLEANUP_FREE char *build = self_build_tree();
    CLEANUP_FREE char *helper = xasprintf("%s/%s", ORDEAL_LIBEXECDIR, name);
    CLEANUP_FREE char *program = xasprintf("%s/%s", ORDEAL_BINDIR, name);
    CLEANUP_FREE char *found = NULL;

    if (build != NULL)
        return xasprintf("%s/%s", build, name);
    found = self_installed(helper);
    return path_exists(found) ? TAKE(found) : self_installed(program);
}

char *
self_find_node_program(const char *name)
{
    CLEANUP_FREE char *build = self_build_tree();
    CLEANUP_FREE char *installed = xasprintf("%s/%s", ORDEAL_LIBEXECDIR, name);

    return build != NULL ? xasprintf("%s/vm-images/%s", build, name)
                         : self_installed(installed);
}
