/* SPDX-License-Identifier: Apache-2.0 */
/* A name is looked up and written under a lock on the directory above, so that
 * of two commands at once only one gets it. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "deployment/clusters.h"

#define CLUSTERS_NAME_FILE "name"

static int
clusters_compare(const void *a, const void *b)
{
    return strcmp(((const struct named_cluster *)a)->name,
                  ((const struct named_cluster *)b)->name);
}

struct named_cluster *
clusters_list(size_t *ret_count)
{
    char(*dirs)[RUNTIME_DIR_SIZE] =
        xcalloc(RUNTIME_DIR_COUNT_MAX, RUNTIME_DIR_SIZE);
    size_t count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);
    struct named_cluster *all = xcalloc(count + 1, sizeof(*all));

    *ret_count = 0;
    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/" CLUSTERS_NAME_FILE, dirs[i]);
        struct named_cluster *c = &all[*ret_count];
        struct error ignored = {0};
        CLEANUP_FREE char *name =
            file_read(path, CLUSTER_NAME_MAX, NULL, &ignored);
        int pid;

        if (name == NULL || runtime_dir_is_aside(dirs[i]))
            continue;
        snprintf(c->name, sizeof(c->name), "%s", name);
        memcpy(c->dir, dirs[i], sizeof(c->dir));
        c->held = runtime_dir_owner(dirs[i], &pid);
        ++*ret_count;
    }
    free(dirs);
    qsort(all, *ret_count, sizeof(*all), clusters_compare);
    return all;
}

static size_t
clusters_named(const struct named_cluster *all, size_t count, const char *name,
               const struct named_cluster **ret)
{
    size_t found = 0;

    for (size_t i = 0; i < count; i++)
        if (strcmp(all[i].name, name) == 0) {
            *ret = &all[i];
            found++;
        }
    return found;
}

int
clusters_check_name(const char *name, struct error *err)
{
    size_t len = strlen(name), count;
    const struct named_cluster *found;
    struct named_cluster *all;
    bool taken;

    if (len == 0 || len > CLUSTER_NAME_MAX ||
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                     "0123456789._-") != len)
        return error_set(err, ERROR_CONFIG,
                         "a cluster's name has at most %d letters, digits, "
                         "'.', '_' and '-'",
                         CLUSTER_NAME_MAX);
    all = clusters_list(&count);
    taken = clusters_named(all, count, name, &found) > 0;
    free(all);
    return taken ? error_set(err, ERROR_CONFIG,
                             "cluster '%s' is up already; 'ordeal down' ends "
                             "it, and --name gives this one another name",
                             name)
                 : 0;
}

int
clusters_claim(const char *dir, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" CLUSTERS_NAME_FILE, dir);
    CLEANUP_FREE char *copy = xstrdup(dir);
    const char *above = dirname(copy);
    CLEANUP_CLOSE int lock = open(above, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (lock < 0 || flock(lock, LOCK_EX) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", above);
    if (clusters_check_name(name, err) < 0)
        return -1;
    return file_write_atomic(path, name, strlen(name), 0600, err);
}

/* Clusters of the same name, made with different TMPDIR, go by their
 * directories. */
static int
clusters_refuse(const char *wanted, const struct named_cluster *all,
                size_t count, struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = 1024};
    const struct named_cluster *found;

    for (size_t i = 0; i < count; i++) {
        bool alone = clusters_named(all, count, all[i].name, &found) == 1;
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ",
                   alone ? all[i].name : all[i].dir);
    }
    if (count == 0)
        return error_set(
            err, ERROR_CONFIG,
            "no cluster is up; 'ordeal up' makes one. 'ordeal "
            "runs' lists finished runs, runs/latest/nodes has "
            "the last one's logs, and 'ordeal list' prints what can run");
    if (wanted != NULL && clusters_named(all, count, wanted, &found) == 0)
        return error_set(err, ERROR_CONFIG, "no cluster '%s'; there is %s",
                         wanted, buf_text(&names));
    return error_set(err, ERROR_CONFIG,
                     "which cluster? --cluster names one of %s",
                     buf_text(&names));
}

int
clusters_choose(const char *wanted, char ret[static RUNTIME_DIR_SIZE],
                struct error *err)
{
    const char *environment = getenv("ORDEAL_CLUSTER");
    const struct named_cluster *found = NULL;
    struct named_cluster *all;
    size_t count;
    bool clear;
    int result = 0;

    if (wanted == NULL && environment != NULL && environment[0] != '\0')
        wanted = environment;
    if (wanted != NULL && strchr(wanted, '/') != NULL) {
        if (strlen(wanted) >= RUNTIME_DIR_SIZE)
            return error_set(err, ERROR_CONFIG,
                             "'%s' is not the directory of a cluster", wanted);
        snprintf(ret, RUNTIME_DIR_SIZE, "%s", wanted);
        return 0;
    }
    all = clusters_list(&count);
    if (wanted != NULL) {
        clear = clusters_named(all, count, wanted, &found) == 1;
    } else {
        found = all;
        clear = count == 1;
    }
    if (clear)
        memcpy(ret, found->dir, RUNTIME_DIR_SIZE);
    else
        result = clusters_refuse(wanted, all, count, err);
    free(all);
    return result;
}

static char *
clusters_absolute(const char *path)
{
    CLEANUP_FREE char *cwd = getcwd(NULL, 0);
    char *real = realpath(path, NULL);

    if (real != NULL)
        return real;
    return path[0] == '/' ? xstrdup(path) : xasprintf("%s/%s", cwd ?: "", path);
}

int
clusters_note_path(const char *dir, const char *note, const char *path,
                   struct error *err)
{
    CLEANUP_FREE char *file = xasprintf("%s/%s", dir, note);
    CLEANUP_FREE char *whole = clusters_absolute(path);

    return file_write_atomic(file, whole, strlen(whole), 0600, err);
}

char *
clusters_noted_path(const char *dir, const char *note)
{
    CLEANUP_FREE char *file = xasprintf("%s/%s", dir, note);
    struct error ignored = {0};

    return file_read(file, PATH_MAX, NULL, &ignored);
}

bool
clusters_has_output(const char *dir, const char *output)
{
    CLEANUP_FREE char *noted = clusters_noted_path(dir, CLUSTER_OUTPUT);
    CLEANUP_FREE char *whole = clusters_absolute(output);

    return noted != NULL && strcmp(noted, whole) == 0;
}
