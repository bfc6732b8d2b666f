/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger's file, and which of a trial's records counts. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/suites/ledger/ledger.h"

#define LEDGER_KEY "ordeal-ledger"
/* In a merge, one record stands for a part's passed trials. */
#define LEDGER_ALIKE_MAX 1000000

const struct ledger_trial *
ledger_find(const struct ledger *l, const char *id)
{
    const json_t *place = json_object_get(l->places, id);

    return place == NULL ? NULL : l->trials[json_integer_value(place)];
}

static size_t
ledger_violations(const struct ledger_trial *t)
{
    size_t count = 0;

    for (size_t i = 0; i < t->finding_count; i++)
        count += !t->findings[i].excused;
    return count;
}

/* Two processes may each have ended a copy of one trial. */
static bool
ledger_supersedes(const struct ledger_trial *a, const struct ledger_trial *b)
{
    if (ledger_violations(a) != ledger_violations(b))
        return ledger_violations(a) > ledger_violations(b);
    if (a->state != b->state)
        return a->state > b->state;
    return a->status != b->status ? a->status > b->status
                                  : a->ended_ns > b->ended_ns;
}

static bool
ledger_add(struct ledger *l, const json_t *record)
{
    const struct ledger_trial *t = ledger_trial_from_json(&l->arena, record);
    const struct ledger_trial *old = t == NULL ? NULL : ledger_find(l, t->id);
    int64_t alike = json_get_int(record, "alike");

    if (l->places == NULL)
        l->places = json_object();
    if (old != NULL && ledger_supersedes(t, old))
        l->trials[json_get_int(l->places, t->id)] = t;
    if (t == NULL || old != NULL)
        return t != NULL;
    json_object_set_new(l->places, t->id, json_integer((json_int_t)l->count));
    for (int64_t i = 0; i == 0 || (i < alike && i < LEDGER_ALIKE_MAX); i++) {
        ARRAY_GROW(l->trials, l->count, l->cap, 64);
        l->trials[l->count++] = t;
    }
    return true;
}

int
ledger_join(struct ledger *l, const char *path, struct error *err)
{
    CLEANUP_FREE char *line = NULL;
    FILE *in = fopen(path, "re");
    size_t cap = 0, number = 0;
    ssize_t len;
    int result = 0;

    if (in == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    while (result == 0 && (len = getline(&line, &cap, in)) > 0) {
        json_auto_t *record = json_loadb(line, (size_t)len, 0, NULL);

        number++;
        if (json_get_int(record, LEDGER_KEY) > LEDGER_FORMAT)
            result = error_set(err, ERROR_CONFIG,
                               "%s:%zu: written by a later release of Ordeal",
                               path, number);
        else if (!ledger_add(l, record) && line[strspn(line, " \r\n")] != '\0')
            log_warning("ledger", "%s:%zu: a damaged record, continuing", path,
                        number);
    }
    if (result == 0 && ferror(in))
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    fclose(in);
    return result;
}

int
ledger_open(struct ledger *l, const char *dir, struct error *err)
{
    CLEANUP_CLOSE int fd = -1;

    l->path = xasprintf("%s/" LEDGER_FILE, dir);
    fd = open(l->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", l->path);
    return dir_sync(dir, err) < 0 ? -1 : ledger_join(l, l->path, err);
}

/* A line that a crash or a full disk tore is ended first. */
static int
ledger_write(const char *path, const char *record, struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC);
    off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
    char last = '\n';
    bool torn =
        size > 0 && (pread(fd, &last, 1, size - 1) != 1 || last != '\n');
    CLEANUP_FREE char *line = xasprintf("%s%s\n", torn ? "\n" : "", record);

    if (fd < 0 || file_write_all(fd, line, strlen(line)) < 0 ||
        fdatasync(fd) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    return 0;
}

int
ledger_append(struct ledger *l, const struct ledger_trial *t,
              const json_t *definition, struct error *err)
{
    json_auto_t *record = json_pack("{s:i}", LEDGER_KEY, LEDGER_FORMAT);
    CLEANUP_FREE char *text = NULL;

    json_object_update_new(record, ledger_trial_to_json(t));
    json_object_set(record, "definition", (json_t *)definition);
    if (!ledger_add(l, record))
        return error_set(err, ERROR_BUG, "an incomplete record of a trial");
    if (l->path == NULL)
        return 0;
    text = json_dumps(record, JSON_COMPACT | JSON_REAL_PRECISION(15));
    return ledger_write(l->path, text, err);
}

void
ledger_release(struct ledger *l)
{
    free(l->trials);
    json_decref(l->places);
    arena_release(&l->arena);
    free(l->path);
    *l = (struct ledger){0};
}
