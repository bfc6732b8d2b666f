/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "analyzer/result.h"
#include "artifacts/serve/index-row.h"
#include "base/json-get.h"

static constexpr size_t ROW_TEXT_BYTES_MAX = 64 << 20;

static const char row_add_run[] = {
#embed "index-add.sql"
    , 0};

static const char row_add_checker[] =
    "INSERT OR IGNORE INTO checker VALUES(:run, :checker, :verdict, :reason)";

/* A parameter that is not bound is NULL. */
static void
row_text(sqlite3_stmt *s, const char *name, const char *text)
{
    sqlite3_bind_text(s, sqlite3_bind_parameter_index(s, name), text, -1,
                      SQLITE_TRANSIENT);
}

static void
row_int(sqlite3_stmt *s, const char *name, int64_t value)
{
    sqlite3_bind_int64(s, sqlite3_bind_parameter_index(s, name), value);
}

/* SQLite stores a NAN as NULL. */
static void
row_real(sqlite3_stmt *s, const char *name, double value)
{
    sqlite3_bind_double(s, sqlite3_bind_parameter_index(s, name), value);
}

/* The manifest.json of another program has no scenario. */
static const char *
row_status(const struct manifest *m)
{
    if (m->scenario == NULL || m->ordeal == NULL)
        return "foreign";
    return string_is(m->status_name, run_status_name(m->status))
               ? m->status_name
               : "damaged";
}

static void
row_bind_joined(sqlite3_stmt *s, const char *name, const struct strings *texts,
                const char *between)
{
    CLEANUP(buf_release) struct buf all = {.max = ROW_TEXT_BYTES_MAX};

    for (size_t i = 0; i < texts->count; i++)
        buf_printf(&all, "%s%s", i == 0 ? "" : between, texts->items[i]);
    if (texts->count > 0)
        row_text(s, name, buf_text(&all));
}

static void
row_bind_reason(sqlite3_stmt *s, const struct manifest *m,
                const struct workload_result *r)
{
    const char *headline = json_get_string(m->analysis.diagnosis, "headline");
    CLEANUP(strings_release) struct strings invalid = {0};

    FOR_EACH (c, r->checkers)
        if (c->verdict == CHECKED_INVALID)
            strings_append(&invalid, c->checker);
    if (headline != NULL)
        row_text(s, ":reason", headline);
    else if (invalid.count > 0)
        row_bind_joined(s, ":reason", &invalid, ", ");
    else if (m->reasons.count > 0)
        row_text(s, ":reason", m->reasons.items[0]->text);
}

static int
row_compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void
row_bind_knobs(sqlite3_stmt *s, const struct manifest *m)
{
    CLEANUP(strings_release) struct strings knobs = {0};

    for (size_t i = 0; i + 1 < m->options.count; i += 2)
        if (string_is(m->options.items[i], "--knob"))
            strings_append(&knobs, m->options.items[i + 1]);
    list_sort(&knobs.list, row_compare_texts);
    row_bind_joined(s, ":knobs", &knobs, " ");
}

/* Adds the names and sentences in a part of an analysis, at any depth. */
static void
row_find_words(json_t *part, struct strings *words)
{
    static const char *const keys[] = {"anomaly", "headline", "signature",
                                       "checker", "text",     "fault"};
    const char *key;
    json_t *value;
    size_t i;

    json_array_foreach (part, i, value)
        row_find_words(value, words);
    json_object_foreach (part, key, value) {
        for (i = 0; json_is_string(value) && i < ARRAY_LEN(keys); i++)
            if (string_is(key, keys[i]))
                strings_append(words, json_string_value(value));
        row_find_words(value, words);
    }
}

static void
row_bind_words(sqlite3_stmt *s, const struct manifest *m,
               const struct workload_result *r)
{
    CLEANUP(strings_release) struct strings words = {0};

    row_find_words(m->analysis.diagnosis, &words);
    row_find_words(m->analysis.findings, &words);
    row_find_words(m->analysis.suspects, &words);
    FOR_EACH (reason, m->reasons)
        strings_append(&words, reason->text);
    FOR_EACH (fault, m->faults)
        strings_add(&words, fault->fault);
    FOR_EACH (p, r->properties)
        if (p->state == PROPERTY_VIOLATED && p->text != NULL)
            strings_append(&words, p->text);
    row_bind_joined(s, ":words", &words, "\n");
}

/* The sums are reals, which a damaged count cannot overflow. */
static void
row_bind_counts(sqlite3_stmt *s, const struct manifest *m)
{
    double ok = 0, fail = 0, unknown = 0, bytes = 0;
    int64_t load_ns = 0;

    FOR_EACH (phase, m->phases)
        if (string_is(phase->phase, "load") && phase->duration_ns > load_ns)
            load_ns = phase->duration_ns;
    FOR_EACH (a, m->attempts) {
        row_real(s, ":ok", ok += (double)a->ok);
        row_real(s, ":failed", fail += (double)a->fail);
        row_real(s, ":unknown", unknown += (double)a->unknown);
    }
    if (m->attempts.count > 0 && load_ns > 0)
        row_real(s, ":rate", ok * 1e9 / (double)load_ns);
    if (m->ambiguous.present)
        row_int(s, ":doubtful", m->ambiguous.value);
    if (m->resolved.present)
        row_int(s, ":resolved", m->resolved.value);
    FOR_EACH (file, m->files)
        bytes += (double)file->size;
    if (m->files.count == 0)
        return;
    row_real(s, ":bytes", bytes);
    row_int(s, ":files", (int64_t)m->files.count);
}

static void
row_bind_figures(sqlite3_stmt *s, const struct manifest *m,
                 const struct workload_result *r)
{
    double recovery_s = NAN;

    FOR_EACH (c, r->checkers) {
        const json_t *seconds = json_object_get(c->details, "recovery_seconds");

        if (c->verdict == CHECKED_VALID && json_is_number(seconds))
            recovery_s = fmax(recovery_s, json_number_value(seconds));
    }
    row_real(s, ":recovery", recovery_s);
    row_int(s, ":measured", m->figures != NULL && r->service != NULL);
    if (m->figures != NULL && json_is_number(m->figures->throughput))
        row_real(s, ":throughput", json_number_value(m->figures->throughput));
    if (r->service != NULL) {
        const struct result_outage *worst = r->service->outages.count == 0
                                                ? NULL
                                                : r->service->outages.items[0];

        row_real(s, ":outage",
                 worst == NULL ? 0
                               : (double)(worst->to_ns - worst->from_ns) / 1e9);
    }
}

static bool
row_add_checkers(sqlite3 *db, const struct workload_result *r)
{
    int64_t run = sqlite3_last_insert_rowid(db);
    sqlite3_stmt *s = NULL;
    bool ok =
        sqlite3_prepare_v2(db, row_add_checker, -1, &s, NULL) == SQLITE_OK;

    FOR_EACH (c, r->checkers) {
        if (!ok || c->checker[0] == '\0')
            continue;
        row_int(s, ":run", run);
        row_text(s, ":checker", c->checker);
        row_text(s, ":verdict", checked_names[c->verdict]);
        row_text(s, ":reason",
                 c->reason != NULL && c->reason[0] != '\0' ? c->reason
                 : c->witness != NULL                      ? c->witness->text
                                                           : NULL);
        ok = sqlite3_step(s) == SQLITE_DONE;
        sqlite3_reset(s);
    }
    sqlite3_finalize(s);
    return ok;
}

bool
index_row_add(sqlite3 *db, const char *path, const char *stamp,
              const struct manifest *m)
{
    const char *const texts[][2] = {{":path", path},
                                    {":stamp", stamp},
                                    {":status", row_status(m)},
                                    {":scenario", m->scenario},
                                    {":system", m->system},
                                    {":workload", m->workload},
                                    {":provider", m->provider},
                                    {":bug", m->bug},
                                    {":seed", m->seed},
                                    {":started", m->started_at},
                                    {":ended", m->ended_at}};
    CLEANUP(result_free_p) struct workload_result *r = manifest_result(m);
    sqlite3_stmt *s = NULL;
    bool ok;

    if (sqlite3_prepare_v2(db, row_add_run, -1, &s, NULL) != SQLITE_OK)
        return false;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        row_text(s, texts[i][0], texts[i][1]);
    row_int(s, ":deterministic", manifest_is_deterministic(m));
    row_bind_reason(s, m, r);
    row_bind_knobs(s, m);
    row_bind_words(s, m, r);
    row_bind_counts(s, m);
    row_bind_figures(s, m, r);
    ok = sqlite3_step(s) == SQLITE_DONE;
    sqlite3_finalize(s);
    return ok && row_add_checkers(db, r);
}
