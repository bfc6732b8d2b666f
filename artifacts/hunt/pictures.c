/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/hunt/pictures.h"
#include "artifacts/page/figures.h"
#include "artifacts/page/html.h"
#include "base/collections.h"
#include "base/json-get.h"

/* These are in the units of the SVG, which are about a pixel. */
#define PICTURE_WIDTH 960
#define PICTURE_PHONE_WIDTH 380
#define PICTURE_LEFT 56.0
#define PICTURE_MARGIN 30.0 /* right of an axis */
#define PICTURE_TICK 70     /* the least distance of labels on an axis */
#define PICTURE_ROW 24.0
#define PICTURE_LETTER 7.0
#define CURVE_HEIGHT 96.0
#define BARS_LEFT 190.0
#define BARS_WIDTH 540.0

#define TIMELINE_FAULTS_MAX 40u /* the last ones before the violation */
#define PICTURE_END "</svg></div>\n"

struct axis {
    double from_s, to_s;
    int width; /* of its picture */
};

static void
picture_begin(struct buf *out, const char *name, int width, double height)
{
    buf_printf(out,
               "<div class=\"scroll%s\" tabindex=\"0\" role=\"group\" "
               "aria-label=\"%s\"><svg class=\"picture\" viewBox=\"0 0 %d "
               "%.0f\">\n",
               width == PICTURE_PHONE_WIDTH ? " phone" : "", name, width,
               height);
}

/* 'y' is the top of the text's row. */
static void
picture_text(struct buf *out, double x, double y, const char *anchor,
             const char *class, const char *text)
{
    buf_printf(out,
               "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\" class=\"%s\">",
               x, y + 16, anchor, class);
    html_put(out, "", text, "</text>\n");
}

static void
picture_bar(struct buf *out, double x, double y, double width,
            const char *class, const char *title)
{
    buf_printf(out,
               "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"18\" "
               "class=\"%s\">",
               x, y + 3, MAX(width, 2), class);
    html_put(out, "<title>", title, "</title></rect>\n");
}

static void
picture_line(struct buf *out, double x, double bottom, const char *class)
{
    buf_printf(out,
               "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%.0f\" y2=\"%.0f\" "
               "class=\"%s\"/>\n",
               x, x, PICTURE_ROW, bottom, class);
}

static double
axis_x(struct axis a, double seconds)
{
    double share = (seconds - a.from_s) / MAX(a.to_s - a.from_s, 1e-3);

    return PICTURE_LEFT +
           MAX(0, MIN(1, share)) * (a.width - PICTURE_MARGIN - PICTURE_LEFT);
}

static void
axis_draw(struct buf *out, struct axis a, double bottom)
{
    static const double steps_s[] = {0.1, 0.5, 1,   2,    5,    10,    30,   60,
                                     120, 300, 600, 1800, 3600, 14400, 86400};
    const unsigned ticks_max = MIN(10, (unsigned)a.width / PICTURE_TICK);
    double step = steps_s[0], at;
    char text[48];

    for (size_t i = 1;
         i < ARRAY_LEN(steps_s) && a.to_s - a.from_s > ticks_max * step; i++)
        step = steps_s[i];
    at = (double)(int64_t)(a.from_s / step + 0.999) * step;
    for (unsigned i = 0; i <= ticks_max && at <= a.to_s; i++, at += step) {
        snprintf(text, sizeof(text), "%g %s",
                 at / (step >= 3600 ? 3600
                       : step >= 60 ? 60
                                    : 1),
                 step >= 3600 ? "h"
                 : step >= 60 ? "min"
                              : "s");
        picture_line(out, axis_x(a, at), bottom + 3, "grid");
        picture_text(out, axis_x(a, at), bottom, "middle", "axis", text);
    }
}

/* ---- crash points by episode ---- */

static const struct {
    const char *key, *words;
} point_results[] = {{"failed", "failed"},
                     {"survived", "survived"},
                     {"earlier", "survived in an earlier hunt"},
                     {"undecided", "undecided"},
                     {"unvisited", "not visited"}};

static double
episode_total(const json_t *episode)
{
    double total = 0;

    for (size_t i = 0; i < ARRAY_LEN(point_results); i++)
        total += json_get_number(episode, point_results[i].key);
    return total;
}

static void
episode_draw(struct buf *out, const json_t *episode, double y, double scale)
{
    CLEANUP(buf_release) struct buf text = {.max = 256};
    int64_t failed = json_get_int(episode, "failed");
    double x = BARS_LEFT;

    for (size_t i = 0; i < ARRAY_LEN(point_results); i++) {
        double count = json_get_number(episode, point_results[i].key);

        buf_printf(&text, "%.0f %s", count, point_results[i].words);
        if (count > 0)
            picture_bar(out, x, y, count * scale, point_results[i].key,
                        buf_text(&text));
        buf_reset(&text);
        x += count * scale;
    }
    buf_printf(&text, "%.0f of %.0f survived",
               json_get_number(episode, "survived") +
                   json_get_number(episode, "earlier"),
               episode_total(episode));
    if (failed > 0)
        buf_printf(&text, ", %" PRId64 " failed", failed);
    else if (json_get_int(episode, "unvisited") > 0)
        buf_printf(&text, ", %" PRId64 " not visited",
                   json_get_int(episode, "unvisited"));
    picture_text(out, x + 8, y, "start", failed > 0 ? "failed" : "axis",
                 buf_text(&text));
}

void
hunt_draw_crash_points(const json_t *hunt, struct buf *out)
{
    json_t *episodes = json_get_path(hunt, "crash_points", "episodes"),
           *episode;
    double most = 0, y = 0, x = BARS_LEFT;
    const char *name;

    json_object_foreach (episodes, name, episode)
        most = MAX(most, episode_total(episode));
    if (most < 1)
        return;
    buf_puts(out,
             "<h2>Crash points by situation</h2>\n<p class=\"dim\">A crash "
             "point is a type of file operation. The hunt crashes a node "
             "there, and the node must recover.</p>\n");
    picture_begin(out, "crash points", PICTURE_WIDTH,
                  (double)(json_object_size(episodes) + 2) * PICTURE_ROW);
    json_object_foreach (episodes, name, episode) {
        picture_text(out, BARS_LEFT - 8, y, "end", "", name);
        episode_draw(out, episode, y, BARS_WIDTH / most);
        y += PICTURE_ROW;
    }
    for (size_t i = 0; i < ARRAY_LEN(point_results); i++) {
        const char *words = point_results[i].words;

        picture_bar(out, x, y + 14, 18, point_results[i].key, words);
        picture_text(out, x + 24, y + 14, "start", "axis", words);
        x += 40 + PICTURE_LETTER * (double)strlen(words);
    }
    buf_puts(out, PICTURE_END);
}

/* ---- coverage over time ---- */

static void
curve_mark_findings(struct buf *out, const json_t *hunt, struct axis a)
{
    const json_t *finding;
    double free_x = 0;
    char text[32];
    size_t i;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        double x = axis_x(a, json_get_number(finding, "found_ms") / 1e3);

        picture_line(out, x, PICTURE_ROW + CURVE_HEIGHT, "failed");
        if (x < free_x)
            continue;
        snprintf(text, sizeof(text), "#%" PRId64,
                 json_get_int(finding, "number"));
        picture_text(out, x, 0, "middle", "failed", text);
        free_x = x + 4 * PICTURE_LETTER;
    }
}

static void
curve_draw(struct buf *out, const json_t *hunt, const char *key,
           const char *name)
{
    const json_t *samples = json_object_get(hunt, "coverage"), *sample;
    struct axis a = {0, json_get_number(hunt, "spent_ms") / 1e3, PICTURE_WIDTH};
    double most = 0, bottom = PICTURE_ROW + CURVE_HEIGHT;
    char text[32];
    size_t i;

    json_array_foreach (samples, i, sample)
        most = MAX(most, json_get_number(sample, key));
    if (most < 1)
        return;
    buf_printf(out, "<h3>%s</h3>\n", name);
    picture_begin(out, name, a.width, bottom + PICTURE_ROW);
    axis_draw(out, a, bottom);
    snprintf(text, sizeof(text), "%.0f", most);
    picture_text(out, PICTURE_LEFT - 8, PICTURE_ROW - 12, "end", "", text);
    picture_text(out, PICTURE_LEFT - 8, bottom - 14, "end", "axis", "0");
    buf_printf(out, "<path d=\"M%.0f %.0f", PICTURE_LEFT, bottom);
    json_array_foreach (samples, i, sample)
        buf_printf(out, "H%.1fV%.1f",
                   axis_x(a, json_get_number(sample, "spent_ms") / 1e3),
                   bottom - CURVE_HEIGHT * json_get_number(sample, key) / most);
    buf_printf(out, "H%.0f\"/>\n", a.width - PICTURE_MARGIN);
    curve_mark_findings(out, hunt, a);
    buf_puts(out, PICTURE_END);
}

void
hunt_draw_coverage(const json_t *hunt, struct buf *out)
{
    /* The parts of a merge have no common clock. */
    if (json_array_size(json_object_get(hunt, "coverage")) == 0 ||
        json_object_get(hunt, "parts") != NULL)
        return;
    buf_puts(out, "<h2>Coverage over time</h2>\n<p class=\"dim\">While a curve "
                  "still rises, a longer hunt reaches more. A vertical line "
                  "marks the first sight of a finding.");
    buf_puts(
        out,
        json_get_string(hunt, "continues") != NULL
            ? " Events and crash points include those of earlier hunts.</p>\n"
            : "</p>\n");
    curve_draw(out, hunt, "events",
               "Events seen: types of log line and file operation");
    curve_draw(out, hunt, "crash_points", "Crash points visited");
    curve_draw(out, hunt, "fault_kinds", "Kinds of fault confirmed");
}

/* ---- the timeline of a finding ---- */

struct finding_timeline {
    double now_s; /* of a run that has not ended, or 0 */
    const json_t *diagnosis;
    const json_t *proof; /* has the time and the node of the mark */
    LIST_OF(const struct bundle_fault) faults;
    struct strings nodes;
    struct axis axis;
};

static double
timeline_seconds(const json_t *object, const char *key, double otherwise)
{
    return json_is_integer(json_object_get(object, key))
               ? json_get_number(object, key) / 1e9
               : otherwise;
}

static double
timeline_began_s(const struct bundle_fault *fault)
{
    return (double)faults_began_ns(fault) / 1e9;
}

/* The time of a lost write is its acknowledgement, before its cause. The last
 * response among its steps proves it. */
static const json_t *
timeline_find_proof(const json_t *diagnosis)
{
    const json_t *proof = diagnosis, *step;
    size_t i;

    json_array_foreach (json_object_get(diagnosis, "steps"), i, step)
        if (json_object_get(step, "event") != NULL &&
            json_get_int(step, "time_ns") > json_get_int(proof, "time_ns"))
            proof = step;
    return proof;
}

static int
timeline_compare_nodes(const void *a, const void *b)
{
    return strverscmp(*(char *const *)a, *(char *const *)b);
}

/* Chooses the faults, nodes and times that lead up to the violation. */
static void
timeline_select(struct finding_timeline *t, const struct manifest *manifest)
{
    struct phase_span load = figures_phase(manifest, "load");
    double end_s =
        timeline_seconds(t->proof, "time_ns", (double)load.to_ns / 1e9);
    double from_s = MIN((double)load.from_ns / 1e9, MAX(end_s - 1, 0));

    /* The losses of earlier releases have no steps. */
    FOR_EACH (item, manifest->faults)
        if (item->id == diagnosis_fault_id(t->diagnosis))
            end_s = MAX(end_s, timeline_began_s(item));
    FOR_EACH (item, manifest->faults) {
        double at_s = timeline_began_s(item);

        if (at_s < 0 || at_s > end_s + (end_s - from_s) / 8)
            continue;
        LIST_ADD(t->faults, item);
        from_s = MIN(from_s, at_s);
        if (t->faults.count > TIMELINE_FAULTS_MAX)
            from_s = timeline_began_s(list_remove(&t->faults.list, 0));
    }
    FOR_EACH (fault, t->faults)
        strings_add_all(&t->nodes, &fault->nodes);
    if (*json_get_text(t->proof, "node") != '\0')
        strings_add(&t->nodes, json_get_text(t->proof, "node"));
    list_sort(&t->nodes.list, timeline_compare_nodes);
    t->axis =
        (struct axis){.from_s = from_s, .to_s = end_s + (end_s - from_s) / 8};
}

/* Draws a node's faults from 'y' on, and returns the top of the next row. A
 * fault whose bar or name would cover another one gets a further row. */
static double
timeline_draw_node(struct buf *out, const struct finding_timeline *t,
                   const char *node, double y)
{
    double free_x[TIMELINE_FAULTS_MAX + 1] = {0};
    unsigned rows = 1;

    picture_text(out, PICTURE_LEFT - 8, y, "end", "", node);
    picture_bar(out, PICTURE_LEFT, y,
                t->axis.width - PICTURE_MARGIN - PICTURE_LEFT, "lane", node);
    FOR_EACH (fault, t->faults) {
        const char *name = fault->fault;
        double began_x = axis_x(t->axis, timeline_began_s(fault));
        double x = axis_x(
            t->axis, MIN((double)fault->injected_ns.value / 1e9, t->axis.to_s));
        double end_x =
            axis_x(t->axis, fault->healed_ns.present
                                ? (double)fault->healed_ns.value / 1e9
                                : t->now_s ?: t->axis.to_s);
        double width = 8 + PICTURE_LETTER * (double)strlen(name);
        double name_x = end_x - x >= width ? x : end_x;
        bool blamed = diagnosis_lists_fault(t->diagnosis, fault);
        unsigned row = 0;

        if (!strings_have(&fault->nodes, node))
            continue;
        if (name_x + width > t->axis.width)
            name_x = x - width;
        while (free_x[row] > MIN(began_x, name_x))
            row++;
        free_x[row] = MAX(end_x, name_x + width);
        rows = MAX(rows, row + 1);
        if (x > began_x)
            buf_printf(
                out,
                "<path class=\"injecting\" d=\"M%.1f %.1fv8m0 -4H%.1f\"/>\n",
                began_x, y + row * PICTURE_ROW + 8, x);
        picture_bar(out, x, y + row * PICTURE_ROW, end_x - x,
                    blamed ? "blamed" : "fault", name);
        picture_text(out, name_x + 4, y + row * PICTURE_ROW, "start", "", name);
    }
    return y + rows * PICTURE_ROW;
}

static void
timeline_draw_violation(struct buf *out, const struct finding_timeline *t,
                        double bottom)
{
    const char *node = json_get_text(t->proof, "node");
    double at_s = timeline_seconds(t->proof, "time_ns", -1);
    CLEANUP_FREE char *text =
        xasprintf("%s%s%s at %.1f s", json_get_text(t->diagnosis, "anomaly"),
                  *node == '\0' ? "" : " on ", node, at_s);
    double x = axis_x(t->axis, at_s);

    if (at_s < 0)
        return;
    picture_line(out, x, bottom, "failed");
    picture_text(out, x, 0, x < t->axis.width / 2.0 ? "start" : "end", "failed",
                 text);
}

static void
timeline_draw(struct buf *out, struct finding_timeline *t, int width)
{
    CLEANUP(buf_release) struct buf lanes = {.max = out->max};
    double y = PICTURE_ROW;

    t->axis.width = width;
    FOR_EACH (node, t->nodes)
        y = timeline_draw_node(&lanes, t, node, y);
    picture_begin(out, "timeline", width, y + PICTURE_ROW);
    axis_draw(out, t->axis, y);
    buf_puts(out, buf_text(&lanes));
    timeline_draw_violation(out, t, y);
    if (t->now_s > 0) {
        picture_line(out, axis_x(t->axis, t->now_s), y, "now");
        picture_text(out, axis_x(t->axis, t->now_s), 0, "end", "axis", "now");
    }
    buf_puts(out, PICTURE_END);
}

/* The page's style chooses between two widths. */
void
picture_draw_finding(const struct manifest *manifest, const char *signature,
                     const char *checker, const char *caption, struct buf *out)
{
    const json_t *lead =
        json_array_find(manifest->analysis.findings, "signature", signature);
    struct finding_timeline t = {
        .diagnosis =
            diagnosis_of_finding(manifest->analysis.diagnosis, lead, checker)};

    if (t.diagnosis == NULL)
        t.diagnosis = lead;
    t.proof = timeline_find_proof(t.diagnosis);
    timeline_select(&t, manifest);
    if (t.nodes.count > 0) {
        timeline_draw(out, &t, PICTURE_WIDTH);
        timeline_draw(out, &t, PICTURE_PHONE_WIDTH);
        buf_printf(out, "<p class=\"dim\">%s%s</p>\n",
                   t.faults.count == 0 ? "No fault came before the violation."
                                       : caption,
                   json_array_size(json_object_get(t.diagnosis, "faults")) > 0
                       ? " Faults within the witness have a bold border."
                       : "");
    }
    list_release(&t.faults.list);
    strings_release(&t.nodes);
}

void
picture_draw_live(const struct bundle_faults *faults,
                  const struct strings *nodes, double now_s, double end_s,
                  struct buf *out)
{
    struct finding_timeline t = {.now_s = now_s, .axis.to_s = MAX(end_s, 1)};

    strings_add_all(&t.nodes, nodes);
    FOR_EACH (fault, *faults) {
        if (!fault->injected_ns.present)
            continue;
        LIST_ADD(t.faults, fault);
        strings_add_all(&t.nodes, &fault->nodes);
        if (t.faults.count > TIMELINE_FAULTS_MAX)
            t.axis.from_s = timeline_began_s(list_remove(&t.faults.list, 0));
    }
    list_sort(&t.nodes.list, timeline_compare_nodes);
    if (t.nodes.count > 0 && t.axis.from_s < t.axis.to_s) {
        timeline_draw(out, &t, PICTURE_WIDTH);
        timeline_draw(out, &t, PICTURE_PHONE_WIDTH);
    }
    list_release(&t.faults.list);
    strings_release(&t.nodes);
}
