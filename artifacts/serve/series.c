/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "artifacts/hunt/report.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/series.h"
#include "base/json-get.h"

/* ---- campaigns ---- */

static json_t *
campaign_read(int dir, const char *path, const char *kind)
{
    CLEANUP_FREE char *name = xasprintf("%s/%s.json", path, kind);
    int fd = files_open(dir, name);
    FILE *in = fd < 0 ? NULL : fdopen(fd, "r");
    json_t *state;

    if (in == NULL)
        return NULL;
    state = json_loadf(in, 0, NULL);
    fclose(in);
    return state;
}

bool
campaign_load(struct campaign *s, struct runs_index *x, int dir,
              const char *kind, const char *name)
{
    const char *texts[] = {kind, name};
    sqlite3_stmt *row =
        runs_index_prepare(x,
                           "SELECT path FROM campaign WHERE kind = ?1"
                           " AND path IN (?1 || 's/' || ?2, ?2)",
                           texts, 2);

    *s = (struct campaign){.hunt = string_is(kind, "hunt")};
    if (sqlite3_step(row) == SQLITE_ROW) {
        s->path = xstrdup(runs_index_text(row, 0));
        s->state = campaign_read(dir, s->path, kind);
    }
    sqlite3_finalize(row);
    return s->path != NULL;
}

void
campaign_release(struct campaign *s)
{
    free(s->path);
    json_decref(s->state);
}

bool
campaign_is_part(const struct campaign *s)
{
    return json_get_int(json_object_get(s->state, "part"), "count") > 1;
}

const char *
campaign_status(const struct campaign *s)
{
    if (s->hunt && s->state != NULL)
        return hunt_report_status(s->state);
    /* The file of a gate that was killed says the same. */
    if (json_get_is(s->state, "state", "running"))
        return "unfinished";
    return json_get_string_or(s->state, "status",
                              json_get_string_or(s->state, "state", "damaged"));
}

const char *
campaign_result(const struct campaign *s)
{
    const char *status = campaign_status(s);

    return s->hunt && string_is(status, "passed") ? "finished" : status;
}

/* A suite whose scenarios name the system has the fingerprint in its rows. */
static const char *
campaign_fingerprint(const struct campaign *s)
{
    const json_t *row = json_array_get(json_object_get(s->state, "rows"), 0);

    return json_get_string_or(s->state, "fingerprint",
                              json_get_text(row, "fingerprint"));
}

/* A fingerprint is "DEFINITION-FILES-INPUTS". Older releases wrote no inputs,
 * which alone are the same in every checkout. */
static const char *
fingerprint_inputs(const char *fingerprint)
{
    const char *last = strrchr(fingerprint, '-');

    return last == strchr(fingerprint, '-') ? "" : last + 1;
}

enum build_match
campaign_compare_builds(const struct campaign *a, const struct campaign *b)
{
    const char *x = campaign_fingerprint(a);
    const char *y = campaign_fingerprint(b);

    if (*x == '\0' || *y == '\0')
        return BUILD_UNKNOWN;
    if (*fingerprint_inputs(x) != '\0' && *fingerprint_inputs(y) != '\0') {
        x = fingerprint_inputs(x);
        y = fingerprint_inputs(y);
    }
    return strncmp(x, y, MIN(strlen(x), strlen(y))) == 0 ? BUILD_SAME
                                                         : BUILD_OTHER;
}

/* ---- series ---- */

bool
series_load(struct series *s, struct runs_index *x, int dir, const char *kind,
            const char *name)
{
    sqlite3_stmt *row;

    if (!campaign_load(&s->campaigns[s->count++], x, dir, kind, name))
        return false;
    name = s->campaigns[0].path;
    row = runs_index_prepare(
        x,
        "SELECT b.path, a.part != 0 AND b.part = 0"
        " FROM campaign AS a JOIN campaign AS b"
        " USING (kind, system, suite, provider, bug, knobs) WHERE a.path = ?1"
        " AND (b.part IN (0, a.part) OR (a.part = 0 AND b.failed))"
        " AND (b.created, b.stamp) < (a.created, a.stamp)"
        " ORDER BY b.created DESC, b.stamp DESC",
        &name, 1);
    while (s->count < SERIES_CAMPAIGNS_MAX && sqlite3_step(row) == SQLITE_ROW &&
           sqlite3_column_int(row, 1) == 0)
        s->count += campaign_load(&s->campaigns[s->count], x, dir, kind,
                                  runs_index_text(row, 0));
    sqlite3_finalize(row);
    return true;
}

void
series_release(struct series *s)
{
    for (size_t i = 0; i < s->count; i++)
        campaign_release(&s->campaigns[i]);
}
