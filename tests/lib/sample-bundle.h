/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A finished bundle of a run that never was: clients that write and read, a
 * fault in the middle that a new primary follows, and a stale read if wanted.
 * Every name in it that comes from a user is one that HTML would stumble over.
 */
#ifndef ORDEAL_TESTS_SAMPLE_BUNDLE_H
#define ORDEAL_TESTS_SAMPLE_BUNDLE_H

#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/history.h"
#include "tests/lib/virtual-clock.h"

#define SAMPLE_CLIENTS 8u
#define SAMPLE_INTERVAL_NS (NS_PER_MS / 2) /* between two attempts */
#define SAMPLE_NASTY "</script><script>alert(1)</script>"
/* The read that shows too little, in a sample with a violation. */
#define SAMPLE_STALE_EVENT 40u

/* A virtual clock begins at the zero of the run. */
#define SAMPLE_ZERO_NS (INT64_C(1000) * NS_PER_S)

static inline void
sample_note(struct history_writer *w, int64_t time_ns, const char *function,
            const char *key, const char *text)
{
    struct arena a;
    struct error err = {0};
    struct event e = {.kind = EVENT_NOTE,
                      .time_ns = time_ns,
                      .process = HISTORY_PROCESS_NONE,
                      .function = function};

    arena_init(&a);
    fields_set_string(&a, &e.fields, key, text);
    if (strcmp(function, "view") == 0)
        fields_set_int(&a, &e.fields, "term", 1);
    history_append(w, &e, HISTORY_BUFFERED, &err);
    arena_release(&a);
}

/* The i-th attempt: mostly ok, slower and in doubt while the fault lasts. */
static inline void
sample_attempt(struct history_writer *w, uint64_t i, uint64_t count)
{
    bool harmed = i > count / 3 && i < count / 2;
    int64_t start_ns = SAMPLE_ZERO_NS + (int64_t)(i + 2) * SAMPLE_INTERVAL_NS;
    struct error err = {0};
    struct arena a;
    struct event e = {
        .kind = EVENT_INVOKE,
        .time_ns = start_ns,
        .process = (uint32_t)(i % SAMPLE_CLIENTS),
        .attempt = 1,
        .function = i % 2 == 0 ? "write" : "read",
        .node = i % 3 == 0 ? "n1" : "n2",
    };

    arena_init(&a);
    fields_set_string(&a, &e.fields, "key", SAMPLE_NASTY);
    if (i % 2 == 0)
        fields_set_int(&a, &e.fields, "value", (int64_t)i);
    history_append(w, &e, HISTORY_BUFFERED, &err);
    e.fields.count = 0;
    e.time_ns = start_ns + SAMPLE_INTERVAL_NS / 4 +
                (int64_t)(i * 7919 % 997) * SAMPLE_INTERVAL_NS / 4000;
    e.kind = !harmed ? EVENT_OK : i % 5 == 0 ? EVENT_FAIL : EVENT_UNKNOWN;
    e.error = harmed ? "timeout" : NULL;
    if (!harmed)
        fields_set_int(&a, &e.fields, "value", (int64_t)(i - i % 2));
    history_append(w, &e, HISTORY_BUFFERED, &err);
    arena_release(&a);
}

static inline int
sample_history(const char *path, uint64_t count, struct error *err)
{
    struct clock_virtual clock;
    json_t *meta = json_pack("{s:s, s:s, s:I}", "system", SAMPLE_NASTY, "model",
                             "register", "zero_ns", (json_int_t)SAMPLE_ZERO_NS);
    struct history_writer *w;

    clock_virtual_init(&clock, SAMPLE_ZERO_NS);
    w = history_writer_open(path, meta, &clock.clock, err);
    json_decref(meta);
    if (w == NULL)
        return -1;
    sample_note(w, SAMPLE_ZERO_NS, "phase", "name", "load");
    sample_note(w, SAMPLE_ZERO_NS + 1, "view", "primary", "n1");
    for (uint64_t i = 0; i < count; i++)
        sample_attempt(w, i, count);
    return history_seal(w, err);
}

static inline json_t *
sample_checkers(bool violation)
{
    return violation
               ? json_pack("[{s:s, s:s, s:i, s:{s:s, s:[i, i]}}]", "checker",
                           "stale_read", "verdict", "invalid", "count", 1,
                           "witness", "text", "it reads " SAMPLE_NASTY,
                           "events", SAMPLE_STALE_EVENT, SAMPLE_STALE_EVENT + 1)
               : json_pack("[{s:s, s:s, s:i}]", "checker", "stale_read",
                           "verdict", "valid", "count", 0);
}

static inline json_t *
sample_faults(int64_t end_ns)
{
    return json_pack("[{s:i, s:s, s:[s], s:b, s:I, s:I, s:s, s:s}]", "id", 1,
                     "fault", "partition", "nodes", "n2", "primary", 1,
                     "injected_ns", (json_int_t)(end_ns / 3), "healed_ns",
                     (json_int_t)(end_ns / 2), "effect", "confirmed", "heal",
                     "confirmed");
}

/* Below 'runs'; the bundle's directory, to free, or NULL. */
static inline char *
sample_bundle(const char *runs, uint64_t attempts, bool violation,
              struct error *err)
{
    struct bundle *b = bundle_new(runs, "sample", NS_PER_S, err);
    char *path = b == NULL ? NULL : bundle_path(b, BUNDLE_HISTORY, err);
    int64_t end_ns = (int64_t)attempts * SAMPLE_INTERVAL_NS;
    struct report_phase load = {.name = "load", .duration_ns = end_ns};
    struct report_reason reason = {.status = STATUS_VIOLATION,
                                   .text = "stale_read"};
    const char *notes[] = {SAMPLE_NASTY};
    json_t *checkers = sample_checkers(violation);
    json_t *faults = sample_faults(end_ns);
    CLEANUP(faults_release) struct bundle_faults ran = {0};
    struct run_report report = {.scenario = "sample",
                                .system = SAMPLE_NASTY,
                                .phases = &load,
                                .phase_count = 1,
                                .reasons = &reason,
                                .reason_count = violation,
                                .notes = notes,
                                .note_count = 1,
                                .checkers = checkers,
                                .faults = &ran};
    char *ret = NULL;

    schema_load(&bundle_faults_schema, faults, &ran);
    if (path != NULL && sample_history(path, attempts, err) == 0 &&
        bundle_finish(b, &report, err) == 0)
        ret = xstrdup(bundle_dir(b));
    json_decref(checkers);
    json_decref(faults);
    free(path);
    bundle_free(b);
    return ret;
}

#endif
