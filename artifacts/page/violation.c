/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows a violation so that it can be understood without another file: the
 * wrong response, the expected one, the fault and the node to blame, and what
 * the nodes logged. The diagnosis chooses the finding that comes first.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/page/page.h"
#include "artifacts/report.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define FINDINGS_MAX 8u
#define FINDING_EVENTS_MAX 256u
#define WORDS_MAX 400u
#define MOMENTS_MAX 16u

const json_t *
page_core_entry(const struct page_finding *f, const struct ladder_operation *o)
{
    const json_t *entry;
    size_t i;

    json_array_foreach ((json_t *)f->core, i, entry) {
        const json_t *event =
            json_object_get(entry, f->modeled ? "line" : "event");

        for (unsigned k = 0; k < o->count; k++)
            if (event != NULL &&
                (json_int_t)o->attempts[k].from == json_integer_value(event))
                return entry;
    }
    return NULL;
}

const struct ladder_attempt *
page_attempt(const struct page_finding *f, const struct ladder_operation *o)
{
    const struct ladder_attempt *first = NULL;

    for (const struct ladder_attempt *a = o->attempts;
         a < o->attempts + o->count; a++) {
        if ((int64_t)a->from == json_get_int(f->diagnosis, "event"))
            return a;
        if (first == NULL && a->outcome == RECALL_OK)
            first = a;
    }
    return first != NULL ? first : &o->attempts[o->count - 1];
}

int64_t
page_client(const struct page_finding *f, const struct ladder_operation *o)
{
    const json_t *call = f->modeled ? page_core_entry(f, o) : NULL;

    if (call != NULL)
        return diagnosis_client(call);
    return o->client < 0 ? (int64_t)o->process : o->client;
}

void
page_operation_words(struct buf *out, const struct page_finding *f,
                     const struct ladder_operation *o)
{
    const json_t *entry = page_core_entry(f, o);
    const struct ladder_attempt *last = page_attempt(f, o);

    if (entry != NULL) {
        buf_puts(out, json_get_string_or(entry, "text", o->function));
        return;
    }
    buf_printf(out, "%s %s", o->function, o->asked);
    if (last->answer[0] != '\0')
        buf_printf(out, ": %s", last->answer);
}

bool
page_fault_covers(const json_t *fault, int64_t from_ns, int64_t to_ns)
{
    const json_t *injected = json_object_get(fault, "injected_ns");
    const json_t *healed = json_object_get(fault, "healed_ns");

    return json_is_integer(injected) && json_integer_value(injected) <= to_ns &&
           (!json_is_integer(healed) || json_integer_value(healed) >= from_ns);
}

/* ---- the operations of a finding ---- */

static size_t
finding_events(const struct page_finding *f, uint64_t *events)
{
    static const char *const keys[] = {"line", "end_line", "event"};
    const json_t *item;
    size_t count = 0, i;

    json_array_foreach ((json_t *)f->core, i, item) {
        for (size_t k = 0; k < ARRAY_LEN(keys); k++)
            if (count < FINDING_EVENTS_MAX &&
                json_object_get(item, keys[k]) != NULL)
                events[count++] = (uint64_t)json_get_int(item, keys[k]);
    }
    if (f->core != NULL)
        return count;
    json_array_foreach (json_get_path(f->checker, "witness", "events"), i,
                        item) {
        if (count < FINDING_EVENTS_MAX)
            events[count++] = (uint64_t)json_integer_value(item);
    }
    return count;
}

/* With 'steps', a loss is shown by those instead of the checker's witness. */
static void
finding_make(struct page *p, const json_t *checker, bool steps,
             struct page_finding *ret)
{
    const json_t *core = json_object_get(p->analysis, "core");
    uint64_t events[FINDING_EVENTS_MAX];
    const struct ladder *l;

    *ret = (struct page_finding){
        .checker = checker,
        .diagnosis =
            diagnosis_of(p->diagnosis, json_get_text(checker, "checker"))};
    ret->core = steps ? json_object_get(ret->diagnosis, "steps") : NULL;
    ret->modeled = ret->core == NULL &&
                   diagnosis_has_core(p->analysis, checker) &&
                   json_array_size(core) <= LADDER_OPERATIONS_MAX;
    if (ret->modeled)
        ret->core = core;
    l = ret->ladder =
        ladder_new(p->recall, p->history, events, finding_events(ret, events));
    ret->subject = l->count == 0 ? 0 : l->count - 1;
    for (unsigned i = 0; i < l->count; i++)
        if ((int64_t)page_attempt(ret, l->operations[i])->from ==
            json_get_int(ret->diagnosis, "event"))
            ret->subject = i;
}

/* ---- the first screen ---- */

static void
violation_row(struct page *p, const char *id, const char *name)
{
    buf_printf(p->out, "<dt>%s</dt><dd id=\"%s\">", name, id);
}

static void
violation_what(struct page *p, const struct page_finding *f)
{
    const struct ladder_operation *o = f->ladder->operations[f->subject];
    const struct ladder_attempt *a = page_attempt(f, o);
    CLEANUP(buf_release) struct buf words = {.max = WORDS_MAX};

    page_operation_words(&words, f, o);
    violation_row(p, "wrong", "observed");
    buf_puts(p->out, "<strong>");
    text_xml(p->out, buf_text(&words));
    buf_printf(p->out,
               "</strong><br><span class=\"dim\">#%u below, client %" PRId64
               ", ",
               f->subject + 1, page_client(f, o));
    page_time(p->out, a->from_ns);
    buf_puts(p->out, " to ");
    page_time(p->out, a->to_ns);
    buf_printf(p->out, ", event %" PRIu64, a->from);
    if (a->to != RECALL_NONE)
        buf_printf(p->out, " to %" PRIu64, a->to);
    buf_puts(p->out, "</span></dd>\n");
}

static void
violation_steps(struct page *p, const struct page_finding *f)
{
    const json_t *step;
    size_t i;

    violation_row(p, "wrong", "one of them");
    json_array_foreach ((json_t *)f->core, i, step) {
        buf_puts(p->out, "<span class=\"dim when\">");
        page_time(p->out, json_get_int(step, "time_ns"));
        buf_puts(p->out, "</span> ");
        text_xml(p->out, json_get_text(step, "text"));
        buf_puts(p->out, "<br>");
    }
    buf_puts(p->out, "</dd>\n");
}

static void
violation_why(struct page *p, const struct page_finding *f)
{
    const char *due = f->modeled ? json_get_string(p->analysis, "due") : NULL;

    violation_row(p, "due", due != NULL ? "expected" : "proof");
    if (due != NULL) {
        buf_puts(p->out, "<strong>");
        text_xml(p->out, due);
        buf_puts(p->out, "</strong><br>");
    }
    text_xml(p->out, json_get_text(f->diagnosis, "witness"));
    buf_puts(p->out, "</dd>\n");
}

static void
violation_fault_words(struct page *p, const json_t *fault)
{
    CLEANUP_FREE char *place = faults_place(fault);
    const json_t *nodes = json_object_get(fault, "nodes"), *node;
    const json_t *healed = json_object_get(fault, "healed_ns");
    size_t i;

    buf_puts(p->out, "<strong>");
    text_xml(p->out, json_get_string_or(fault, "fault", "?"));
    buf_puts(p->out, "</strong> on");
    json_array_foreach ((json_t *)nodes, i, node) {
        buf_puts(p->out, i == 0 ? " " : ", ");
        text_xml(p->out, json_is_string(node) ? json_string_value(node) : "?");
    }
    text_xml(p->out, place);
    if (json_get_bool(fault, "primary"))
        buf_puts(p->out, ", the primary then");
    buf_puts(p->out, ", from ");
    page_time(p->out, json_get_int(fault, "injected_ns"));
    if (json_is_integer(healed)) {
        buf_puts(p->out, " to ");
        page_time(p->out, json_integer_value(healed));
    }
    buf_puts(p->out, " (effect ");
    text_xml(p->out, json_get_string_or(fault, "effect", "not proven"));
    buf_puts(p->out, ")");
}

static void
violation_cause(struct page *p, const json_t *diagnosis)
{
    const json_t *fault = json_object_get(diagnosis, "fault");
    const char *node = json_get_string(diagnosis, "node");
    const struct recall_view *view = NULL;

    violation_row(p, "fault", "fault");
    if (json_is_object(fault))
        violation_fault_words(p, fault);
    else
        buf_puts(p->out, "<strong>none</strong> until then");
    buf_puts(p->out, "</dd>\n");
    if (node == NULL)
        return;
    for (size_t i = 0; i < p->recall->view_count; i++)
        if (p->recall->views[i].time_ns <= json_get_int(diagnosis, "time_ns"))
            view = &p->recall->views[i];
    violation_row(p, "node", "node");
    buf_puts(p->out, "<strong>");
    text_xml(p->out, node);
    buf_puts(p->out, "</strong>");
    if (view != NULL && strcmp(view->primary, "none") != 0) {
        buf_puts(p->out, "; the primary was ");
        text_xml(p->out, view->primary);
        if (view->term > 0)
            buf_printf(p->out, ", in term %" PRId64, view->term);
        buf_puts(p->out, ", since ");
        page_time(p->out, view->time_ns);
    }
    buf_puts(p->out, "</dd>\n");
}

/* Shows the logs of the node to blame and of the node that showed it. An outage
 * without such a node gets those of the last primary, or else of a node that
 * its fault hit. */
static void
violation_logs(struct page *p, const struct page_finding *f)
{
    const char *node = json_get_text(f->diagnosis, "node"), *other = "";
    int64_t moments[MOMENTS_MAX] = {json_get_int(f->diagnosis, "time_ns")};
    const json_t *healed = json_get_path(f->diagnosis, "fault", "healed_ns");
    const json_t *hit = json_array_get(
                     json_get_path(f->diagnosis, "fault", "nodes"), 0),
                 *step;
    size_t count = 1, i;

    json_array_foreach (json_object_get(f->diagnosis, "steps"), i, step) {
        if (count + 1 < MOMENTS_MAX && json_object_get(step, "event") != NULL)
            moments[count++] = json_get_int(step, "time_ns");
    }
    if (f->ladder->count > 0)
        other = page_attempt(f, f->ladder->operations[f->subject])->node;
    for (i = 0;
         node[0] == '\0' && f->ladder->count == 0 && i < p->recall->role_count;
         i++)
        if (p->recall->roles[i].primary &&
            p->recall->roles[i].time_ns <= moments[0])
            other = p->recall->nodes.names[p->recall->roles[i].node];
    if (f->ladder->count == 0 && json_is_integer(healed))
        moments[count++] = json_integer_value(healed);
    if (node[0] == '\0' && other[0] == '\0' && json_is_string(hit))
        other = json_string_value(hit);
    if (node[0] == '\0' && other[0] == '\0')
        return;
    violation_row(p, "logged", "log");
    if (node[0] != '\0')
        page_logs(p, node, moments, count);
    if (other[0] != '\0' && strcmp(other, node) != 0)
        page_logs(p, other, moments, count);
    buf_puts(p->out, "</dd>\n");
}

static void
violation_quote(struct page *p, const json_t *checker)
{
    CLEANUP(buf_release) struct buf quote = {.max = PAGE_BYTES_MAX};

    report_quote(checker, "", &quote);
    if (quote.len == 0)
        return;
    buf_puts(p->out, "<pre tabindex=\"0\">");
    text_xml(p->out, buf_text(&quote));
    buf_puts(p->out, "</pre>\n");
}

static void
violation_card(struct page *p, const struct page_finding *f)
{
    buf_puts(p->out, "<dl class=\"card\">\n");
    if (f->core != NULL && !f->modeled)
        violation_steps(p, f);
    else if (f->ladder->count > 0)
        violation_what(p, f);
    if (f->core == NULL || f->modeled)
        violation_why(p, f);
    if (json_object_get(f->checker, "crashes") != NULL) {
        violation_row(p, "stack", "stack");
        violation_quote(p, f->checker);
        buf_puts(p->out, "</dd>\n");
    }
    violation_cause(p, f->diagnosis);
    violation_logs(p, f);
    buf_puts(p->out, "</dl>\n");
}

/* ---- the operations as a table ---- */

static void
attempts_row(struct page *p, const struct ladder_attempt *a)
{
    static const char *const words[] = {"\xe2\x9c\x93 ok", "\xe2\x9c\x97 fail",
                                        "? unknown", "? never answered"};

    buf_puts(p->out, "<td>");
    text_xml(p->out, a->node);
    buf_puts(p->out, "</td><td class=\"n\">");
    page_time(p->out, a->from_ns);
    buf_puts(p->out, "</td><td class=\"n\">");
    if (a->to != RECALL_NONE)
        buf_printf(p->out, "%.1f ms", (double)(a->to_ns - a->from_ns) / 1e6);
    buf_printf(p->out, "</td><td>%s ", words[a->outcome]);
    text_xml(p->out, a->error);
    buf_puts(p->out, "</td><td class=\"w\">");
    text_xml(p->out, a->answer);
    buf_printf(p->out, "</td><td class=\"n\">%" PRIu64, a->from);
    if (a->to != RECALL_NONE)
        buf_printf(p->out, " to %" PRIu64, a->to);
    buf_puts(p->out, "</td></tr>\n");
}

static void
attempts_table(struct page *p, const struct page_finding *f)
{
    const struct ladder *l = f->ladder;

    buf_puts(p->out,
             "<details><summary>Every attempt of these operations</summary>"
             "<table><thead><tr><th>operation</th><th>attempt</th><th>node"
             "</th><th>from</th><th>took</th><th>outcome</th><th>answer</th>"
             "<th>events</th></tr></thead><tbody>\n");
    for (unsigned i = 0; i < l->count; i++) {
        const struct ladder_operation *o = l->operations[i];

        for (unsigned k = 0; k < o->count; k++) {
            buf_puts(p->out, "<tr><td class=\"w\">");
            if (k == 0) {
                buf_printf(p->out, "#%u %s ", i + 1, o->function);
                text_xml(p->out, o->asked);
            }
            buf_printf(p->out, "</td><td class=\"n\">%u</td>",
                       k + 1 + (k > 0 ? o->left_out : 0));
            attempts_row(p, &o->attempts[k]);
        }
    }
    buf_puts(p->out, "</tbody></table></details>\n");
}

static void
because_table(struct page *p, const struct page_finding *f)
{
    const json_t *edges = json_object_get(p->analysis, "because"), *edge;
    size_t i;

    if (!f->modeled || json_array_size(edges) == 0)
        return;
    buf_puts(p->out, "<details><summary>Why this order</summary><ul>\n");
    json_array_foreach ((json_t *)edges, i, edge) {
        buf_puts(p->out, "<li>");
        text_xml(p->out, json_get_text(edge, "text"));
        buf_puts(p->out, "</li>\n");
    }
    buf_puts(p->out, "</ul></details>\n");
}

static void
finding_body(struct page *p, const struct page_finding *f)
{
    page_picture(p, f);
    if (f->ladder->left_out > 0)
        buf_printf(p->out, "<p class=\"dim\">The last %u of %u operations.</p>",
                   f->ladder->count, f->ladder->count + f->ladder->left_out);
    if (f->ladder->count > 0)
        attempts_table(p, f);
    because_table(p, f);
}

/* The checker's own witness of a leading loss is its proof. */
static void
finding_other(struct page *p, const json_t *checker)
{
    struct page_finding f;

    finding_make(p, checker, false, &f);
    buf_puts(p->out, "<details class=\"finding\"><summary>");
    text_xml(p->out, f.diagnosis == p->diagnosis
                         ? "The checker's proof"
                         : json_get_text(f.diagnosis, "headline"));
    buf_puts(p->out, "</summary>\n<p>");
    text_xml(p->out, json_get_text(f.diagnosis, "witness"));
    buf_puts(p->out, "</p>\n");
    violation_quote(p, checker);
    finding_body(p, &f);
    buf_puts(p->out, "</details>\n");
    ladder_free_p(&f.ladder);
}

void
page_violation(struct page *p)
{
    const json_t *checkers = json_object_get(p->manifest, "checkers"), *checker;
    const char *leading = json_get_text(p->diagnosis, "checker");
    struct page_finding f;
    unsigned count = 0;
    size_t i;

    json_array_foreach ((json_t *)checkers, i, checker) {
        if (p->diagnosis == NULL || !json_get_is(checker, "checker", leading))
            continue;
        finding_make(p, checker, true, &f);
        buf_puts(p->out, "<section id=\"violation\">\n");
        violation_card(p, &f);
        finding_body(p, &f);
        page_anomalies(p);
        if (f.core != NULL && !f.modeled)
            finding_other(p, checker);
        buf_puts(p->out, "</section>\n");
        ladder_free_p(&f.ladder);
    }
    json_array_foreach ((json_t *)checkers, i, checker) {
        if (!json_get_is(checker, "verdict", "invalid") ||
            json_get_is(checker, "checker", leading) || count == FINDINGS_MAX)
            continue;
        buf_puts(p->out, count++ == 0 ? "<h2>What else was found</h2>\n" : "");
        finding_other(p, checker);
    }
}
