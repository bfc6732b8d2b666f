/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unexpected_exit: no process of a service crashes (notes "exit").
 *
 * Faults cause SIGKILL, SIGTERM and status 0. A fault also explains the
 * statuses in its field "may_exit", on the nodes that it hit, from then on.
 * Every other exit is the system's own: an assertion, a sanitizer, a refusal to
 * start. A starved host excuses only an exit that timing can cause, and a full
 * one only an exit that a failed write can cause.
 */
#include "config.h"

#include <math.h>
#include <signal.h>
#include <stdio.h>

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/unset-keys.h"
#include "base/json-get.h"
#include "base/text/phrases.h"

#define EXITS_NAMED_MAX 8 /* a witness is read by people */
/* Log lines and exits reach the driver by different routes. A report that is no
 * finding must be closer, since healthy nodes log such reports all the time. */
#define EXITS_FINDING_DISTANCE_S 30
#define EXITS_LOG_DISTANCE_S 5

/* Returns whether the exit's status is in a list of the note "services". */
static bool
exits_listed(const struct remark *services, const char *key,
             const struct remark *ended)
{
    const struct value *status = fields_get(&ended->fields, "status");

    return services != NULL && status != NULL &&
           fields_list_has(&services->fields, key, *status);
}

bool
exits_refused(const struct table *t, const char *node)
{
    const struct remark *services = table_last_note(t, "services");

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT, .node = node)
        if (exits_listed(services, "refusals", d->note))
            return true;
    return false;
}

static bool
exits_fault_explains(const struct table *t, const struct remark *ended)
{
    const struct value *status = fields_get(&ended->fields, "status");

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT_STATUS,
                          .node = t->names[ended->node],
                          .to = moment_of(t, ended->event))
        if (fields_list_has(&d->fault->begun.fields, "may_exit", *status))
            return true;
    return false;
}

static bool
exits_have_status(const json_t *statuses, const struct remark *ended)
{
    int64_t status;

    for (size_t i = 0; i < json_array_size(statuses); i++)
        if (fields_int(&ended->fields, "status", &status) &&
            json_integer_value(json_array_get(statuses, i)) == status)
            return true;
    return false;
}

/* Whether the process ended without a crash, whatever faults were active. */
static bool
exits_clean(const struct remark *services, const struct remark *ended)
{
    int64_t number;

    if (fields_flag(&ended->fields, "by_design"))
        return true;
    /* An image's STOPSIGNAL may come before its daemon has a handler. */
    if (fields_int(&ended->fields, "signal", &number))
        return number == SIGKILL || number == SIGTERM ||
               (fields_flag(&ended->fields, "stopping") &&
                (number == SIGINT || number == SIGQUIT));
    /* deaths.c checks this, and an end whose status is unknown. */
    if (fields_number(&ended->fields, "status") == 0)
        return true;
    return fields_flag(&ended->fields, "stopping") &&
           exits_listed(services, "stopped", ended);
}

static bool
exits_unexpected(const struct table *t, const struct remark *services,
                 const struct remark *r)
{
    if (exits_clean(services, r) || crash_is_provoked(t, r) ||
        exits_have_status(json_object_get(t->meta, "exits"), r) ||
        touched_excuses_worker(t, r))
        return false;
    /* If no client ever started, the system was set up wrong: that is infra. */
    return fields_get(&r->fields, "status") == NULL ||
           (t->attempts.count > 0 && !exits_fault_explains(t, r));
}

/* Whether the note "log" is a crash report whatever else has happened. */
static bool
exits_is_finding(const struct remark *log)
{
    return fields_flag(&log->fields, "finding") &&
           !fields_flag(&log->fields, "ends_process") &&
           !(fields_flag(&log->fields, "excusable") &&
             strcmp(fields_text(&log->fields, "kind"), "panic") != 0);
}

/* Returns the seconds between a note "log" and an exit; INFINITY: unrelated. */
static double
exits_distance(const struct remark *log, const struct remark *ended)
{
    double seconds = fabs(runtime_seconds(log->time_ns, ended->time_ns));

    return log->node == ended->node &&
                   seconds < (exits_is_finding(log) ? EXITS_FINDING_DISTANCE_S
                                                    : EXITS_LOG_DISTANCE_S)
               ? seconds
               : INFINITY;
}

/* Returns the crash report that is nearest to the exit, or NULL. */
static const struct remark *
exits_log(const struct table *t, const struct remark *ended)
{
    const struct remark *best = NULL;
    double nearest = INFINITY;

    FOR_EACH_NOTE (r, t, "log") {
        double seconds = exits_distance(r, ended);

        if (seconds < INFINITY && !fields_flag(&r->fields, "finding"))
            seconds += EXITS_LOG_DISTANCE_S;
        if (seconds < nearest) {
            nearest = seconds;
            best = r;
        }
    }
    return best;
}

bool
exits_cover(const struct table *t, const struct remark *log)
{
    const struct remark *services = table_last_note(t, "services");

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT) {
        const struct remark *r = d->note;

        /* No fault explains a sanitizer's report. */
        if (!exits_clean(services, r) && exits_distance(log, r) < INFINITY &&
            !touched_excuses_worker(t, r) &&
            (!crash_is_sanitizer(log) ||
             (exits_unexpected(t, services, r) && exits_log(t, r) == log)))
            return true;
    }
    return false;
}

/* Whether a fault kept the daemon from a store other than itself. */
static bool
exits_lacked_store(const struct table *t, const struct remark *ended)
{
    struct moment from = moment_before(ended), to = moment_of(t, ended->event);
    json_t *store;
    size_t at;

    json_array_foreach (json_object_get(t->meta, META_STORES), at, store) {
        if (!json_get_is(store, "service",
                         fields_text(&ended->fields, "service")) &&
            (DISTURBANCE_FIRST(t, REACH_STORE,
                               .node = json_get_text(store, "node"),
                               .from = from, .to = to) != NULL ||
             DISTURBANCE_FIRST(t, REACH_STORE, .traits = FAULT_PARTITIONS,
                               .from = from, .to = to) != NULL))
            return true;
    }
    return false;
}

json_t *
exits_list_dependent(const struct table *t)
{
    const struct remark *services = table_last_note(t, "services");
    bool seen[UINT8_MAX + 1] = {0}, crashed[UINT8_MAX + 1] = {0};
    json_auto_t *statuses = json_array();

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT) {
        const struct remark *r = d->note, *log;
        uint8_t status = (uint8_t)fields_number(&r->fields, "status");

        if (status == 0 || !exits_unexpected(t, services, r))
            continue;
        log = exits_log(t, r);
        seen[status] = true;
        crashed[status] |= (!exits_lacked_store(t, r) &&
                            fields_get(&r->fields, "process") == NULL) ||
                           crash_is_defect(log) ||
                           (log != NULL && touched_log_counts(t, log));
    }
    for (int status = 0; status <= UINT8_MAX; status++)
        if (seen[status] && !crashed[status])
            json_array_append_new(statuses, json_integer(status));
    return json_array_size(statuses) > 0 ? TAKE(statuses) : NULL;
}

bool
exits_left_down(const struct table *t, int64_t to_ns)
{
    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT)
        if (d->note->time_ns <= to_ns &&
            fields_get(&d->note->fields, "process") == NULL &&
            exits_have_status(json_object_get(t->meta, "exits"), d->note))
            return true;
    return false;
}

static bool
exits_alike(const struct remark *a, const struct remark *b)
{
    return fields_number(&a->fields, "signal") ==
               fields_number(&b->fields, "signal") &&
           fields_number(&a->fields, "status") ==
               fields_number(&b->fields, "status");
}

bool
exits_served(const struct table *t, const struct remark *from,
             const struct remark *to)
{
    const struct attempts *a = &t->attempts;

    for (uint32_t i = 0; i < a->count && a->invoke[i] < to->event; i++)
        if ((from == NULL || a->invoke[i] > from->event) &&
            a->outcome[i] == OUTCOME_OK && a->node[i] == to->node &&
            a->complete[i] < to->event)
            return true;
    return false;
}

/* Whether the start before or after this one ended alike, without serving. */
static bool
exits_recurs(const struct table *t, const struct remark *ended)
{
    const struct remark *last = NULL;

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT, .node = t->names[ended->node]) {
        const struct remark *r = d->note;

        if (!crash_ends_service(r, ended))
            continue;
        if (last != NULL && (last == ended || r == ended) &&
            exits_alike(last, r) && !exits_served(t, last, r))
            return true;
        last = r;
    }
    return false;
}

/* Whether a failed start logged a reason that no starvation can cause. */
static bool
exits_start_has_reason(const struct table *t, const struct remark *ended)
{
    const struct remark *start = crash_failed_start(t, ended);
    const char *text = start == NULL ? "" : fields_text(&start->fields, "text");

    return text_names_failure(text) &&
           (crash_is_defect(start) || !text_names_starvation(text));
}

/* Returns why the daemon ended, in its own words: "" for a bare signal, and
 * NULL if it gave no reason. */
static const char *
exits_reason(const struct table *t, const struct remark *ended,
             const struct remark *log)
{
    if (log != NULL)
        return fields_text(&log->fields, "text");
    if (exits_start_has_reason(t, ended))
        return fields_text(&crash_failed_start(t, ended)->fields, "text");
    return fields_get(&ended->fields, "signal") != NULL ? "" : NULL;
}

static bool
exits_excused(const struct table *t, const struct remark *ended,
              struct buf *why)
{
    const struct remark *log = exits_log(t, ended);
    const char *text = log == NULL ? "" : fields_text(&log->fields, "text");
    bool reported = log != NULL && (fields_flag(&log->fields, "finding") ||
                                    fields_flag(&log->fields, "uncaught"));
    int64_t signo = fields_number(&ended->fields, "signal");

    if (obstacles_explain_crash(t, ended, exits_reason(t, ended, log), why))
        return true;
    if (signo == SIGSEGV || signo == SIGFPE || signo == SIGILL ||
        signo == SIGSYS || signo == SIGTRAP || crash_is_defect(log))
        return false;
    if ((!reported || crash_blames_disk(log)) &&
        host_was_full(t, ended->time_ns, ended, why))
        return true;
    /* SIGBUS is how a write to a mapped file fails. No pause sends a signal, so
     * only the daemon's own words can blame one. A FATAL line gives the reason
     * of an exit, even without a crash report. */
    if (signo == SIGBUS || (signo != 0 && log == NULL) ||
        (log != NULL ? !text_names_starvation(text)
                     : exits_start_has_reason(t, ended)) ||
        (!text_names_timing(text) && exits_recurs(t, ended)))
        return false;
    return host_starved_exit(t, ended->time_ns, why);
}

bool
exits_host_explains(const struct table *t, int64_t to_ns, struct buf *why)
{
    const struct remark *services = table_last_note(t, "services");

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT) {
        const struct remark *r = d->note;

        if (r->time_ns <= to_ns && exits_unexpected(t, services, r) &&
            exits_excused(t, r, why)) {
            buf_printf(why, " when %s exited", t->names[r->node]);
            return true;
        }
    }
    return false;
}

bool
exits_last_is_own(const struct table *t, const char *node)
{
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    const struct disturbance *d = DISTURBANCE_LAST(t, REACH_EXIT, .node = node);

    return d != NULL &&
           exits_unexpected(t, table_last_note(t, "services"), d->note) &&
           !exits_excused(t, d->note, &why);
}

bool
exits_last_was_starved(const struct table *t, const char *node, struct buf *why)
{
    const struct disturbance *d = DISTURBANCE_LAST(t, REACH_EXIT, .node = node);

    return d != NULL && !exits_recurs(t, d->note) &&
           host_starved_exit(t, d->note->time_ns, why);
}

static void
exits_describe(const struct table *t, const struct remark *services,
               const struct remark *ended, const struct remark *log,
               struct buf *text)
{
    const struct fields *f = &ended->fields;
    const char *node = t->names[ended->node], *process;
    bool signalled = fields_get(f, "signal") != NULL;
    const struct remark *start = crash_failed_start(t, ended);

    buf_printf(text, "%s: service %s: pid %lld", node,
               fields_text(f, "service"), (long long)fields_number(f, "pid"));
    if (fields_string(f, "process", &process))
        buf_printf(text, " (%s)", process);
    buf_printf(text, " ended, %s %lld%s%s",
               signalled ? "signal" : "exit status",
               (long long)fields_number(f, signalled ? "signal" : "status"),
               fields_flag(f, "stopping") ? ", asked to stop" : "",
               exits_listed(services, "refusals", ended)
                   ? ", a refusal to start on its data"
                   : "");
    if (log != NULL) {
        buf_puts(text, ", near the log line ");
        crash_describe(log, text);
    } else if (start != NULL &&
               fields_text(&start->fields, "text")[0] != '\0') {
        buf_printf(text, ", %.1f s after its start, with the log line ",
                   (double)fields_number(&start->fields, "lived_ns") / 1e9);
        crash_describe(start, text);
    }
    buf_printf(text, " (see nodes/%s/console.log and its daemon's log)", node);
}

static void
exits_report(struct checker_run *run, const struct remark *services,
             const struct remark *ended)
{
    const struct remark *log = exits_log(run->table, ended);
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    struct finding *f = &run->finding;
    size_t len = strlen(f->text);

    exits_describe(run->table, services, ended, log, &text);
    crash_add(run, log, ended, buf_text(&text));
    if (!checker_violation(run, "%s", buf_text(&text))) {
        if (f->count > EXITS_NAMED_MAX || len + 2 + text.len >= sizeof(f->text))
            return;
        snprintf(f->text + len, sizeof(f->text) - len, "; %s", buf_text(&text));
    }
    witness_event(run, ended->event);
    witness_event(run, log == NULL ? TABLE_NONE : log->event);
}

static void
exits_excuse(struct checker_run *run, const struct remark *services,
             const struct remark *ended, const char *why)
{
    const struct remark *log = exits_log(run->table, ended);
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    exits_describe(run->table, services, ended, log, &text);
    crash_excuse(run, log, ended, buf_text(&text), why);
}

static void
unexpected_exit_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct remark *services = table_last_note(t, "services");
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    const struct remark *excused = NULL;

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT) {
        const struct remark *r = d->note;
        CLEANUP(buf_release) struct buf own = {.max = REASON_TEXT_MAX};

        if (checker_expired(run))
            break;
        if (!exits_unexpected(t, services, r))
            continue;
        if (!exits_excused(t, r, &own)) {
            exits_report(run, services, r);
            continue;
        }
        exits_excuse(run, services, r, buf_text(&own));
        if (excused == NULL)
            buf_puts(&why, buf_text(&own));
        excused = excused == NULL ? r : excused;
    }
    if (run->finding.verdict == VERDICT_INVALID)
        return;
    if (excused != NULL) {
        exits_report(run, services, excused);
        host_withdraw(run, buf_text(&why));
        return;
    }
    string_set(&run->finding.entry.reason, "");
    deaths_check(run);
    deaths_excuse(run);
    if (table_last_note(t, "console_lost") != NULL)
        checker_unknown(run, "a console could not be read");
}

const struct checker_ops checker_unexpected_exit_ops = {
    .name = "unexpected_exit",
    .description = "no process of a service crashes",
    .model = CHECKER_EVERY_MODEL,
    .note = "services",
    .expects = "No process exits unless it is stopped or killed.",
    .kind = CHECKER_CRASH,
    .property = {.id = "crash",
                 .text = "no crash",
                 .reason = "no operation succeeded",
                 .remedy = "look at the client's errors",
                 .flags = PROPERTY_OF_CLUSTER,
                 .count = opportunities_count_load},
    .anomalies = {{.id = "crash",
                   .signature = "crash",
                   .name = "crash",
                   .rank = RANK_CAUSE}},
    .check = unexpected_exit_check,
    .excuse = deaths_excuse,
};
