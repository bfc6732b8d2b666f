/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The trigger sources whose events reach the nemesis anyway: client attempts,
 * steps of faults, status changes, the system's own events, the episodes of a
 * crash walk, evidence, and log lines.
 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-stage.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "base/params.h"
#include "nemesis/fault/file-calls.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/view.h"
#include "nemesis/fault/watch.h"

#define SOURCE_TEXT_MAX 1024

static int
source_check_text(const json_t *spec, const char *key, struct error *err)
{
    const char *text = NULL;

    if (params_string(spec, key, &text, err) < 0)
        return -1;
    if (text != NULL && (text[0] == '\0' || strlen(text) > SOURCE_TEXT_MAX ||
                         strchr(text, '\n') != NULL))
        return error_key(err, key, "%s: must be one line of 1 to %d bytes", key,
                         SOURCE_TEXT_MAX);
    return 0;
}

static int
source_check_word(const json_t *spec, const char *key,
                  const char *const words[], struct error *err)
{
    unsigned ignored;

    return params_choice(spec, key, words, &ignored, err);
}

/* ---- event ---- */

const char *const trigger_outcomes[] = {"invoke", "ok", "fail", "unknown",
                                        NULL};

static int
source_event_check(const json_t *spec, struct error *err)
{
    double process;

    if (source_check_word(spec, "event", trigger_outcomes, err) < 0 ||
        params_number(spec, "process", 0, UINT32_MAX - 1, &process, err) < 0)
        return -1;
    return source_check_text(spec, "function", err);
}

static bool
source_event_matches(const json_t *spec, const struct trigger_event *e)
{
    return json_get_is(spec, "event", e->detail) &&
           (json_object_get(spec, "function") == NULL ||
            json_get_is(spec, "function", e->name)) &&
           (json_object_get(spec, "process") == NULL ||
            (uint32_t)json_get_number(spec, "process") == e->process);
}

const struct trigger_source trigger_source_event = {
    .keys = FAULT_KEYS("event", "function", "process"),
    .check = source_event_check,
    .matches = source_event_matches,
};

/* ---- fault ---- */

/* The plan checks the name, because it may be a label. */
static int
source_fault_check(const json_t *spec, struct error *err)
{
    const char *const steps[] = {
        fault_stage_names[FAULT_STAGE_JOURNALLED],
        fault_stage_names[FAULT_STAGE_INJECTED],
        fault_stage_names[FAULT_STAGE_PROVED],
        fault_stage_names[FAULT_STAGE_PROVED_BEFORE_HEAL],
        fault_stage_names[FAULT_STAGE_HEALED],
        fault_stage_names[FAULT_STAGE_PROVED_HEALED],
        fault_stage_names[FAULT_STAGE_SKIPPED],
        NULL};

    if (source_check_text(spec, "fault", err) < 0)
        return -1;
    return source_check_word(spec, "step", steps, err);
}

static bool
source_fault_matches(const json_t *spec, const struct trigger_event *e)
{
    return json_get_is(spec, "step", e->detail) &&
           (json_get_is(spec, "fault", e->name) ||
            json_get_is(spec, "fault", e->label));
}

const struct trigger_source trigger_source_fault = {
    .keys = FAULT_KEYS("fault", "step"),
    .check = source_fault_check,
    .matches = source_fault_matches,
};

/* ---- status and system ---- */

static bool
source_name_matches(const json_t *spec, const struct trigger_event *e)
{
    return json_get_is(spec, e->source->keys[0], e->name);
}

static int
source_status_check(const json_t *spec, struct error *err)
{
    return source_check_word(spec, "status", view_changes, err);
}

static int
source_status_check_system(const json_t *spec, const struct system *s,
                           struct error *err)
{
    if (s->status != NULL)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "system '%s' reports no status, so 'status: %s' never "
                     "fires; use a trigger with 'log'",
                     s->name, json_get_text(spec, "status"));
}

const struct trigger_source trigger_source_status = {
    .keys = FAULT_KEYS("status"),
    .check = source_status_check,
    .check_system = source_status_check_system,
    .matches = source_name_matches,
};

static int
source_system_check(const json_t *spec, struct error *err)
{
    return source_check_text(spec, "system", err);
}

static int
source_system_check_system(const json_t *spec, const struct system *s,
                           struct error *err)
{
    const char *name = json_get_text(spec, "system");

    if (watch_event(s, name) >= 0 ||
        (s->status != NULL && strcmp(name, TRIGGER_NEW_PRIMARY) == 0))
        return 0;
    return error_set(err, ERROR_CONFIG, "system '%s' does not report '%.64s'",
                     s->name, name);
}

const struct trigger_source trigger_source_system = {
    .keys = FAULT_KEYS("system"),
    .check = source_system_check,
    .check_system = source_system_check_system,
    .matches = source_name_matches,
};

/* ---- episode ---- */

static int
source_episode_check(const json_t *spec, struct error *err)
{
    static const char *const nodes[] = {"targets", "others", "all", NULL};
    static const char *const runs[] = {"each", "last", NULL};
    unsigned count;

    if (source_check_word(spec, "crash", nodes, err) < 0 ||
        source_check_word(spec, "aftermath", runs, err) < 0 ||
        params_whole(spec, "crashes", 1, UINT32_MAX, &count, err) < 0 ||
        params_whole(spec, "warm_up", 1, UINT32_MAX, &count, err) < 0 ||
        params_whole(spec, "repeats", 1, UINT32_MAX, &count, err) < 0)
        return -1;
    return source_check_text(spec, "episode", err);
}

const struct trigger_source trigger_source_episode = {
    .keys = FAULT_KEYS("episode", "crash", "crashes", "repeats", "warm_up",
                       "aftermath", "renames_first"),
    .check = source_episode_check,
    .matches = source_name_matches,
};

/* ---- evidence ---- */

static int
source_evidence_check(const json_t *spec, struct error *err)
{
    static const char *const events[] = {TRIGGER_EFFECT, TRIGGER_RECOVERY,
                                         NULL};

    return source_check_word(spec, TRIGGER_EVIDENCE, events, err);
}

const struct trigger_source trigger_source_evidence = {
    .keys = FAULT_KEYS(TRIGGER_EVIDENCE),
    .check = source_evidence_check,
    .matches = source_name_matches,
};

/* ---- log ---- */

static int
source_log_check(const json_t *spec, struct error *err)
{
    for (const char *const *key = trigger_source_log.keys; *key != NULL; key++)
        if (source_check_text(spec, *key, err) < 0)
            return -1;
    return 0;
}

static bool
source_log_matches(const json_t *spec, const struct trigger_event *e)
{
    const char *unwanted = json_get_string(spec, "not");
    size_t len = strlen(e->name);

    return log_line_matches(json_get_text(spec, "log"), e->name, len) &&
           (unwanted == NULL || !log_line_matches(unwanted, e->name, len));
}

const struct trigger_source trigger_source_log = {
    .keys = FAULT_KEYS("log", "not", "capture", "same"),
    .check = source_log_check,
    .matches = source_log_matches,
    .arm = file_calls_arm_log,
    .release = file_calls_release,
    .disarm = file_calls_disarm,
};
