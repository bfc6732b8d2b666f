/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status.json has the phase, the counts and the nodes; faults.jsonl is folded
 * into the faults in force; its last steps and the last lines of nodes.log are
 * the last events.  A line that is half written is left for the next look.
 */
#include "config.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "artifacts/phases.h"
#include "artifacts/watch.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"

#define LOG_TAIL_BYTES (16u << 10)
#define WITNESS_LINES_MAX 5

static double
watch_seconds(const json_t *object, const char *key)
{
    return (double)json_get_int(object, key) / (double)NS_PER_S;
}

/* ---- faults ---- */

static void
watch_add_event(json_t *events, double seconds, const char *text)
{
    struct buf plain;

    buf_init(&plain, WATCH_BYTES_MAX);
    text_plain(&plain, text, strlen(text));
    json_array_append_new(events, json_pack("{s:f, s:s}", "seconds", seconds,
                                            "text", buf_text(&plain)));
    buf_release(&plain);
    if (json_array_size(events) > WATCH_EVENTS_MAX)
        json_array_remove(events, 0);
}

/* "fault 1 kill n2: proved, confirmed" */
static void
watch_tell_stage(json_t *events, const struct fault_line *line)
{
    CLEANUP(buf_release) struct buf text = {.max = WATCH_BYTES_MAX};

    if (line->fault == NULL || line->stage == FAULT_STAGE_PLANNED ||
        line->stage == FAULT_STAGE_JOURNALLED)
        return;
    buf_printf(&text, "fault %lld %s", (long long)line->id, line->fault);
    if (line->nodes != NULL)
        FOR_EACH (node, *line->nodes)
            buf_printf(&text, " %s", node);
    buf_printf(&text, ": %s", fault_stage_names[line->stage]);
    if (line->result != FAULT_RESULT_NONE)
        buf_printf(&text, ", %s", fault_result_names[line->result]);
    if (line->error != NULL && line->error[0] != '\0')
        buf_printf(&text, ": %s", line->error);
    for (char *c = text.data; *c != '\0'; c++)
        *c = *c == '_' ? ' ' : *c;
    watch_add_event(events, (double)line->time_ns / (double)NS_PER_S,
                    buf_text(&text));
}

/* A fault is active from its injection until its heal is proven. */
static void
watch_faults(const char *bundle, json_t *active, json_t *events)
{
    CLEANUP(fault_lines_release)
    struct fault_lines lines = faults_load_lines(bundle);
    CLEANUP(faults_release) struct bundle_faults faults = faults_fold(&lines);

    FOR_EACH (line, lines)
        watch_tell_stage(events, line);
    FOR_EACH (f, faults) {
        const char *proof =
            f->healed_ns.present
                ? fault_result_or(f->heal, "heal not proven yet")
                : fault_result_or(f->effect, "not proven yet");

        if (!f->injected_ns.present || f->self_healed ||
            f->heal == FAULT_RESULT_CONFIRMED)
            continue;
        json_array_append_new(
            active,
            json_pack("{s:I, s:s, s:f, s:s, s:o, s:b}", "id", (json_int_t)f->id,
                      "fault", f->fault, "since",
                      (double)f->injected_ns.value / (double)NS_PER_S, "proof",
                      proof, "nodes", strings_to_json(&f->nodes), "primary",
                      f->primary));
    }
}

/* ---- the nodes ---- */

/* "  4.217310s  n2   replica.log      text" */
static void
watch_logs(const char *bundle, json_t *events)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, bundle);
    FILE *in = fopen(path, "re");
    CLEANUP_FREE char *text = NULL;
    struct stat st;
    size_t cap = 0;

    if (in == NULL)
        return;
    if (fstat(fileno(in), &st) == 0 && st.st_size > LOG_TAIL_BYTES &&
        fseek(in, -(long)LOG_TAIL_BYTES, SEEK_END) == 0)
        (void)!getline(&text, &cap, in); /* the end of a line */
    while (getline(&text, &cap, in) > 0) {
        char *end, *newline = strchr(text, '\n');
        double seconds = strtod(text, &end);

        if (newline == NULL || end == text || *end != 's')
            continue;
        *newline = '\0';
        watch_add_event(events, seconds, end + 1 + strspn(end + 1, " "));
    }
    fclose(in);
}

static void
watch_nodes(json_t *look, const json_t *status)
{
    const json_t *seen = json_object_get(status, "nodes"), *node;
    json_t *nodes = json_array();
    json_int_t most = 0;
    size_t i;

    json_array_foreach ((json_t *)seen, i, node) {
        json_int_t commit = json_get_int(node, "commit");

        most = commit > most ? commit : most;
    }
    json_array_foreach ((json_t *)seen, i, node) {
        json_t *copy = json_copy((json_t *)node);
        json_int_t commit = json_get_int(node, "commit");

        if (!json_get_is(node, "role", "unreachable"))
            json_object_set_new(copy, "behind", json_integer(most - commit));
        json_array_append_new(nodes, copy);
    }
    json_object_set_new(look, "nodes", nodes);
    json_object_set(look, "nodes_without_status",
                    json_object_get(status, "nodes_without_status"));
}

/* ---- a look ---- */

static int
watch_compare_events(const void *a, const void *b)
{
    const json_t *const *x = a, *const *y = b;
    double s = json_get_number(*x, "seconds");
    double t = json_get_number(*y, "seconds");

    return s < t ? -1 : s > t;
}

/* The last of both, in order. */
static json_t *
watch_merge(json_t *steps, json_t *logs)
{
    json_t *all[2 * WATCH_EVENTS_MAX], *event, *ret = json_array();
    size_t i, count = 0;

    json_array_foreach (steps, i, event) {
        all[count++] = event;
    }
    json_array_foreach (logs, i, event) {
        all[count++] = event;
    }
    qsort(all, count, sizeof(all[0]), watch_compare_events);
    for (i = count > WATCH_EVENTS_MAX ? count - WATCH_EVENTS_MAX : 0; i < count;
         i++)
        json_array_append(ret, all[i]);
    json_decref(steps);
    json_decref(logs);
    return ret;
}

static void
watch_rate(json_t *look, const json_t *before)
{
    json_t *now = json_object_get(look, "attempts");
    json_t *then = json_object_get(before, "attempts");
    double seconds =
        json_get_number(look, "seconds") - json_get_number(before, "seconds");

    if (now == NULL || then == NULL)
        return;
    if (seconds <= 0) /* nothing new was written */
        json_object_set(now, "ok_per_second",
                        json_object_get(then, "ok_per_second"));
    else
        json_object_set_new(now, "ok_per_second",
                            json_real((double)(json_get_int(now, "ok") -
                                               json_get_int(then, "ok")) /
                                      seconds));
}

/* That of the manifest, or what the run is doing. */
static json_t *
watch_status(const char *bundle)
{
    static const char *const states[] = {
        [BUNDLE_FOREIGN] = "no run",
        [BUNDLE_RUNNING] = "running",
        [BUNDLE_ABANDONED] = "abandoned",
        [BUNDLE_FINISHED] = "damaged",
    };
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state = bundle_state(bundle, &phase);
    CLEANUP(manifest_release)
    struct manifest manifest =
        manifest_load(state == BUNDLE_FINISHED ? bundle : NULL);

    if (state == BUNDLE_FINISHED && !manifest.found)
        state = BUNDLE_ABANDONED;
    return json_string(manifest.status_name ?: states[state]);
}

json_t *
watch_look(const char *bundle, const json_t *before)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, bundle);
    json_t *status = json_load_file(path, 0, NULL);
    json_t *faults = json_array(), *steps = json_array(), *logs = json_array();
    json_t *name = json_string(bundle);
    json_t *look =
        json_pack("{s:o, s:s, s:s, s:o, s:s, s:f}", "bundle",
                  name == NULL ? json_string("(not UTF-8)") : name, "scenario",
                  json_get_text(status, "scenario"), "system",
                  json_get_text(status, "system"), "status",
                  watch_status(bundle), "phase", json_get_text(status, "phase"),
                  "seconds", watch_seconds(status, "time_ns"));

    if (json_object_get(status, "left_ns") != NULL)
        json_object_set_new(look, "left",
                            json_real(watch_seconds(status, "left_ns")));
    if (json_object_get(status, "attempts") != NULL)
        json_object_set_new(look, "attempts",
                            json_copy(json_object_get(status, "attempts")));
    json_object_set(look, "findings", json_object_get(status, "findings"));
    if (json_get_is(look, "status", "running")) /* the verdict settles them */
        json_object_set(look, "withheld", json_object_get(status, "withheld"));
    watch_rate(look, before);
    watch_nodes(look, status);
    watch_faults(bundle, faults, steps);
    watch_logs(bundle, logs);
    /* The logs of a session enter its bundle at the end. */
    if (json_array_size(logs) == 0 && json_get_is(look, "status", "running"))
        watch_logs(json_get_string_or(status, "runtime_dir", bundle), logs);
    json_object_set_new(look, "faults", faults);
    json_object_set_new(look, "events", watch_merge(steps, logs));
    json_decref(status);
    return look;
}

/* ---- text ---- */

/* The line, cut to the width; a character is a column here. */
static void
put_line(struct buf *out, unsigned width, const char *text)
{
    buf_append(out, text, utf8_span(text, width));
    buf_puts(out, "\n");
}

static void
put_names(struct buf *line, const json_t *nodes)
{
    const json_t *node;
    size_t i;

    json_array_foreach ((json_t *)nodes, i, node) {
        buf_printf(line, " %s", json_string_value(node));
    }
}

/* "load, 12 s left" */
static void
put_phase(struct buf *line, const json_t *look)
{
    const json_t *left = json_object_get(look, "left");

    buf_puts(line, phase_label(json_get_text(look, "phase")));
    if (left != NULL)
        buf_printf(line, ", %.0f s left", json_number_value(left));
}

static void
put_attempts(struct buf *line, const json_t *look)
{
    const json_t *attempts = json_object_get(look, "attempts");
    const json_t *rate = json_object_get(attempts, "ok_per_second");

    if (attempts == NULL)
        return;
    buf_printf(line, "ok %lld", (long long)json_get_int(attempts, "ok"));
    if (rate != NULL)
        buf_printf(line, " (%.0f/s)", json_number_value(rate));
    buf_printf(line, "  fail %lld  unknown %lld",
               (long long)json_get_int(attempts, "fail"),
               (long long)json_get_int(attempts, "unknown"));
}

/* Returns a line for each violation, and then for each withheld one. */
static json_t *
finding_lines(const json_t *look)
{
    json_t *lines = json_array(), *one;
    const char *checker;
    size_t i;

    json_array_foreach (json_object_get(look, "findings"), i, one)
        json_array_append_new(lines, json_sprintf("VIOLATION  %s: %s",
                                                  json_get_text(one, "anomaly"),
                                                  json_get_text(one, "text")));
    json_object_foreach (json_object_get(look, "withheld"), checker, one)
        json_array_append_new(lines,
                              json_sprintf("undecided  %s: %s", checker,
                                           json_string_value(one) ?: ""));
    return lines;
}

static void
put_finding(struct buf *line, const json_t *text)
{
    text_plain(line, json_string_value(text), json_string_length(text));
}

/* The first witness is wrapped at spaces, and each other gets one line. */
static void
put_findings(const json_t *look, unsigned width, struct buf *out)
{
    json_auto_t *findings = finding_lines(look);
    json_t *finding;
    size_t i;

    json_array_foreach (findings, i, finding) {
        CLEANUP(buf_release) struct buf text = {.max = WATCH_BYTES_MAX};
        unsigned left = i == 0 ? WITNESS_LINES_MAX : 1;
        char *rest, *space;

        put_finding(&text, finding);
        for (rest = text.data; --left > 0 && strlen(rest) > width &&
                               (space = memrchr(rest, ' ', width)) != NULL;
             rest = space + 1) {
            *space = '\0';
            put_line(out, width, rest);
        }
        put_line(out, width, rest);
    }
}

void
watch_render_line(const json_t *look, unsigned width, struct buf *out)
{
    const json_t *faults = json_object_get(look, "faults"), *fault;
    json_auto_t *findings = finding_lines(look);
    bool runs = json_get_is(look, "status", "running");
    struct buf line;
    size_t i;

    buf_init(&line, WATCH_BYTES_MAX);
    buf_printf(&line, "%-9s %s  ", json_get_text(look, "status"),
               json_get_text(look, "scenario"));
    if (runs)
        put_phase(&line, look);
    else
        buf_puts(&line, json_get_text(look, "bundle"));
    if (runs && json_object_get(look, "attempts") != NULL)
        buf_puts(&line, "  ");
    if (runs)
        put_attempts(&line, look);
    json_array_foreach ((json_t *)faults, i, fault) {
        buf_printf(&line, "%s%s", i == 0 ? "  " : ", ",
                   json_get_text(fault, "fault"));
        put_names(&line, json_object_get(fault, "nodes"));
    }
    for (i = 0; runs && i < json_array_size(findings); i++) {
        buf_puts(&line, "  ");
        put_finding(&line, json_array_get(findings, i));
    }
    put_line(out, width, buf_text(&line));
    buf_release(&line);
}

static void
put_nodes_without_status(const json_t *look, unsigned width, struct buf *out)
{
    const json_t *names = json_object_get(look, "nodes_without_status");
    CLEANUP(buf_release) struct buf line = {.max = WATCH_BYTES_MAX};

    if (json_array_size(names) == 0)
        return;
    buf_puts(&line, "nodes");
    put_names(&line, names);
    buf_puts(&line, " (the system reports no primary)");
    put_line(out, width, buf_text(&line));
}

static void
put_nodes(const json_t *look, unsigned width, struct buf *out)
{
    const json_t *nodes = json_object_get(look, "nodes"), *node;
    char line[256];
    size_t i;

    if (json_array_size(nodes) == 0)
        return;
    snprintf(line, sizeof(line), "%-10s %-12s %8s %12s %8s", "node", "role",
             "term", "commit", "behind");
    put_line(out, width, line);
    json_array_foreach ((json_t *)nodes, i, node) {
        const json_t *behind = json_object_get(node, "behind");

        snprintf(line, sizeof(line), "%-10s %-12s", json_get_text(node, "node"),
                 json_get_text(node, "role"));
        if (behind != NULL)
            snprintf(line + strlen(line), sizeof(line) - strlen(line),
                     " %8lld %12lld %8lld",
                     (long long)json_get_int(node, "term"),
                     (long long)json_get_int(node, "commit"),
                     (long long)json_integer_value(behind));
        put_line(out, width, line);
    }
}

static void
put_faults(const json_t *look, unsigned width, unsigned max, struct buf *out)
{
    const json_t *faults = json_object_get(look, "faults"), *fault;
    double now = json_get_number(look, "seconds");
    struct buf line;
    size_t i;

    put_line(out, width,
             json_array_size(faults) == 0 ? "no fault is active"
                                          : "active faults");
    json_array_foreach ((json_t *)faults, i, fault) {
        double since = json_get_number(fault, "since");

        if (i == max)
            break;
        buf_init(&line, WATCH_BYTES_MAX);
        buf_printf(&line, "  %lld %s", (long long)json_get_int(fault, "id"),
                   json_get_text(fault, "fault"));
        put_names(&line, json_object_get(fault, "nodes"));
        buf_printf(&line, "%s, for %.0f s: %s",
                   json_get_bool(fault, "primary") ? " (primary)" : "",
                   now > since ? now - since : 0,
                   json_get_text(fault, "proof"));
        put_line(out, width, buf_text(&line));
        buf_release(&line);
    }
}

static void
put_events(const json_t *look, unsigned width, unsigned max, struct buf *out)
{
    const json_t *events = json_object_get(look, "events"), *event;
    size_t count = json_array_size(events);
    struct buf line;

    for (size_t i = count > max ? count - max : 0; i < count; i++) {
        event = json_array_get(events, i);
        buf_init(&line, WATCH_BYTES_MAX);
        buf_printf(&line, "%8.2f s  %s", json_get_number(event, "seconds"),
                   json_get_text(event, "text"));
        put_line(out, width, buf_text(&line));
        buf_release(&line);
    }
}

static unsigned
count_lines(const struct buf *out, size_t from)
{
    unsigned ret = 0;

    for (size_t i = from; i < out->len; i++)
        ret += out->data[i] == '\n';
    return ret;
}

void
watch_render(const json_t *look, unsigned width, unsigned height,
             struct buf *out)
{
    size_t from = out->len;
    unsigned used;
    struct buf line;

    buf_init(&line, WATCH_BYTES_MAX);
    buf_printf(&line, "%s  %s on %s", json_get_text(look, "status"),
               json_get_text(look, "scenario"), json_get_text(look, "system"));
    put_line(out, width, buf_text(&line));
    buf_reset(&line);
    buf_printf(&line, "%.0f s  ", json_get_number(look, "seconds"));
    put_phase(&line, look);
    buf_puts(&line, "  ");
    put_attempts(&line, look);
    put_line(out, width, buf_text(&line));
    buf_release(&line);
    put_findings(look, width, out);
    put_line(out, width, "");
    put_nodes(look, width, out);
    put_nodes_without_status(look, width, out);
    put_faults(look, width, 4, out);
    put_line(out, width, "");
    used = count_lines(out, from);
    put_events(look, width, height > used ? height - used : 0, out);
}
