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
#include "artifacts/page/story.h"
#include "artifacts/page/timeline.h"
#include "artifacts/report.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define FINDINGS_MAX 8u
#define FINDING_EVENTS_MAX 256u
#define CARD_LOG_LINES 9u
#define CARD_FAULT_LINES 3u
#define TIMELINE_HTML                                                          \
    "<div id=\"timeline\"><noscript><p>The timeline needs JavaScript.</p>"     \
    "</noscript></div>\n"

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

bool
page_is_proof(const struct page_finding *f, const struct ladder_operation *o)
{
    const json_t *flag = json_object_get(page_core_entry(f, o), "contradicts");

    return !json_is_false(flag);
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

    if (entry != NULL)
        buf_puts(out, json_get_string_or(entry, "text", o->function));
    else
        buf_printf(out, "%s %s%s%s", o->function, o->asked,
                   last->answer[0] != '\0' ? ": " : "", last->answer);
    buf_puts(out, last->position);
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

void
page_find_lead(struct page *p)
{
    const char *name = json_get_string(p->diagnosis, "checker");
    json_t *lead = json_array_find(json_object_get(p->manifest, "checkers"),
                                   "checker", name);

    finding_make(p, lead, true, &p->lead);
}

static json_t *
finding_attempts(const struct ladder_operation *o)
{
    json_t *ret = json_array();

    for (const struct ladder_attempt *a = o->attempts;
         a < o->attempts + o->count; a++)
        json_array_append_new(
            ret,
            json_pack("[I, I, i, o, o, o, s, I, I]", (json_int_t)a->from_ns,
                      (json_int_t)a->to_ns, (int)a->outcome,
                      page_string(a->node), page_string(a->error),
                      page_string(a->answer), a->position, (json_int_t)a->from,
                      (json_int_t)a->to));
    return ret;
}

/* timeline.js draws the operations, and lists their attempts in the element.
 * It names the columns of these rows. */
static void
finding_draw(struct page *p, const struct page_finding *f)
{
    json_t *all = json_array();

    for (unsigned i = 0; i < f->ladder->count; i++) {
        const struct ladder_operation *o = f->ladder->operations[i];
        CLEANUP(buf_release) struct buf words = {.max = PAGE_WORDS_MAX};

        page_operation_words(&words, f, o);
        json_array_append_new(
            all, json_pack("[I, i, o, o, o, b, b, i, o]",
                           (json_int_t)page_client(f, o),
                           (int)page_transaction(f, o),
                           page_string(buf_text(&words)),
                           page_string(o->function), page_string(o->asked),
                           i == f->subject, page_is_proof(f, o),
                           (int)o->left_out, finding_attempts(o)));
    }
    buf_puts(p->out, "<div class=\"attempts\"></div>\n");
    json_array_append_new(
        p->findings,
        json_pack("[o, O?]", all, json_object_get(f->diagnosis, "time_ns")));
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
    CLEANUP(buf_release) struct buf words = {.max = PAGE_WORDS_MAX};

    page_operation_words(&words, f, o);
    violation_row(p, "wrong", "observed");
    page_put(p, "<strong>", buf_text(&words), "");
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
        page_put(p, "</span> ", json_get_text(step, "text"), "");
        for (unsigned k = 0; k < f->ladder->count; k++)
            if (page_core_entry(f, f->ladder->operations[k]) == step)
                buf_puts(p->out,
                         page_attempt(f, f->ladder->operations[k])->position);
        buf_puts(p->out, "<br>");
    }
    buf_puts(p->out, "</dd>\n");
}

static void
violation_why(struct page *p, const struct page_finding *f)
{
    const char *due = f->modeled ? json_get_string(p->analysis, "due") : NULL;

    violation_row(p, "due", due != NULL ? "expected" : "proof");
    if (due != NULL)
        page_put(p, "<strong>", due, "</strong><br>");
    page_put(p, "", json_get_text(f->diagnosis, "witness"), "</dd>\n");
}

static void
violation_fault_words(struct page *p, const json_t *fault)
{
    CLEANUP_FREE char *place = faults_place(fault);
    const json_t *nodes = json_object_get(fault, "nodes"), *node;
    const json_t *healed = json_object_get(fault, "healed_ns");
    size_t i;

    page_put(p, "<strong>", json_get_string_or(fault, "fault", "?"),
             "</strong> on");
    json_array_foreach ((json_t *)nodes, i, node) {
        page_put(p, i == 0 ? " " : ", ",
                 json_is_string(node) ? json_string_value(node) : "?", "");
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
    page_put(p, " (effect ", json_get_string_or(fault, "effect", "not proven"),
             ")");
}

static void
violation_list_faults(struct page *p, const json_t *diagnosis)
{
    const json_t *last = json_object_get(diagnosis, "fault"), *fault;
    int64_t total = json_get_int(diagnosis, "possible_faults");
    size_t i, count = 0;

    violation_row(p, "fault",
                  json_is_object(last) ? "first seen after" : "fault");
    if (total > CARD_FAULT_LINES)
        buf_printf(p->out, "<details><summary>%" PRId64 " faults</summary>",
                   total);
    json_array_foreach (json_object_get(p->manifest, "faults"), i, fault) {
        if (!diagnosis_lists_fault(diagnosis, fault))
            continue;
        buf_puts(p->out, count++ > 0 ? "<br>" : "");
        violation_fault_words(p, fault);
    }
    if (!json_is_object(last))
        buf_puts(p->out, "<strong>none</strong> that can have caused it");
    else if (count == 0)
        violation_fault_words(p, last);
    if (total > CARD_FAULT_LINES)
        buf_puts(p->out, "</details>");
    buf_puts(p->out, "</dd>\n");
}

static void
violation_cause(struct page *p, const json_t *diagnosis)
{
    const char *node = json_get_string(diagnosis, "node");
    const struct recall_view *view = NULL;

    if (json_is_integer(json_object_get(diagnosis, "agreed_position"))) {
        violation_row(p, "agreed", "agreed");
        buf_printf(p->out, "last at position <strong>%" PRId64 "</strong></dd>",
                   json_get_int(diagnosis, "agreed_position"));
    }
    violation_list_faults(p, diagnosis);
    if (node == NULL)
        return;
    for (size_t i = 0; i < p->recall->view_count; i++)
        if (p->recall->views[i].time_ns <= json_get_int(diagnosis, "time_ns"))
            view = &p->recall->views[i];
    violation_row(p, "node", "node");
    page_put(p, "<strong>", node, "</strong>");
    if (view != NULL && strcmp(view->primary, "none") != 0) {
        page_put(p, "; the primary was ", view->primary, "");
        if (view->term > 0)
            buf_printf(p->out, ", in term %" PRId64, view->term);
        buf_puts(p->out, ", since ");
        page_time(p->out, view->time_ns);
    }
    buf_puts(p->out, "</dd>\n");
}

static void
violation_faults(struct page *p)
{
    CLEANUP(buf_release) struct buf lines = {.max = PAGE_BYTES_MAX};

    timeline_text(p->timeline, MOMENT_FAULT, CARD_FAULT_LINES, &lines);
    if (lines.len == 0)
        return;
    violation_row(p, "near", "nearest faults");
    page_put_pre(p, buf_text(&lines));
    buf_puts(p->out, "</dd>\n");
}

static void
violation_logs(struct page *p, const struct page_finding *f)
{
    CLEANUP(buf_release) struct buf lines = {.max = PAGE_BYTES_MAX};
    const char *node = json_get_string(f->diagnosis, "node");

    timeline_text(p->timeline, MOMENT_LOG, CARD_LOG_LINES, &lines);
    violation_row(p, "logged", "log");
    if (lines.len > 0)
        page_put_pre(p, buf_text(&lines));
    else if (p->timeline->logs == NULL && node != NULL)
        page_logs_untimed(p, node);
    else
        buf_puts(p->out, "no lines until then");
    buf_puts(p->out, "</dd>\n");
}

/* Several checkers may report one crash; its stack is shown once. */
static void
violation_quote(struct page *p, const json_t *checker)
{
    CLEANUP(buf_release) struct buf quote = {.max = PAGE_BYTES_MAX};
    const json_t *lines = json_object_get(
        json_array_get(json_object_get(checker, "crashes"), 0), "quote");

    report_quote(checker, "", &quote);
    if (quote.len > 0 && !json_equal(lines, p->quote))
        page_put_pre(p, buf_text(&quote));
    p->quote = p->quote ?: lines;
}

static void
violation_card(struct page *p, const struct page_finding *f)
{
    page_story(p, f->diagnosis);
    buf_puts(p->out, "<dl class=\"card\">\n");
    if (page_has_story(f->diagnosis))
        violation_why(p, f);
    else if (f->core != NULL && !f->modeled)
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
    violation_faults(p);
    violation_logs(p, f);
    buf_puts(p->out, "</dl>\n");
}

/* ---- below the first screen ---- */

static void
because_table(struct page *p, const struct page_finding *f)
{
    const json_t *edges = json_object_get(p->analysis, "because"), *edge;
    size_t i;

    if (!f->modeled || json_array_size(edges) == 0)
        return;
    buf_puts(p->out, "<details><summary>Why this order</summary><ul>\n");
    json_array_foreach ((json_t *)edges, i, edge) {
        page_put(p, "<li>", json_get_text(edge, "text"), "</li>\n");
    }
    buf_puts(p->out, "</ul></details>\n");
}

static void
finding_body(struct page *p, const struct page_finding *f)
{
    CLEANUP(buf_release) struct buf exchange = {.max = p->out->max};

    finding_draw(p, f);
    if (f->ladder->left_out > 0)
        buf_printf(p->out, "<p class=\"dim\">The last %u of %u operations.</p>",
                   f->ladder->count, f->ladder->count + f->ladder->left_out);
    because_table(p, f);
    diagnosis_put_exchange(f->diagnosis, "", &exchange);
    if (exchange.len > 0)
        page_put(p,
                 "<details><summary>What the clients sent and "
                 "received</summary><pre>",
                 buf_text(&exchange), "</pre></details>\n");
}

/* The checker's own witness of a leading loss is its proof. */
static void
finding_other(struct page *p, const json_t *checker)
{
    struct page_finding f;

    if (json_object_get(checker, "workload") != NULL) {
        page_put(p, "<p>Workload ", json_get_text(checker, "workload"), ": ");
        page_put(p, "", diagnosis_witness(checker), "</p>\n");
        return;
    }
    finding_make(p, checker, false, &f);
    page_put(p, "<details class=\"finding\"><summary>",
             f.diagnosis != p->diagnosis
                 ? json_get_text(f.diagnosis, "headline")
             : json_object_get(f.diagnosis, "witness_events") == NULL
                 ? "The checker's proof"
                 : "A further violation, with other operations",
             "");
    page_put(p, "</summary>\n<p>", diagnosis_witness(checker), "</p>\n");
    violation_quote(p, checker);
    page_story(p, f.diagnosis);
    finding_body(p, &f);
    buf_puts(p->out, "</details>\n");
    ladder_free_p(&f.ladder);
}

void
page_violation(struct page *p)
{
    const json_t *checkers = json_object_get(p->manifest, "checkers"), *checker;
    const char *leading = json_get_text(p->diagnosis, "checker");
    const struct page_finding *f = &p->lead;
    unsigned count = 0;
    size_t i;

    if (f->checker == NULL) {
        buf_puts(p->out, "<h2>Timeline</h2>\n" TIMELINE_HTML);
    } else {
        buf_puts(p->out, "<section id=\"violation\">\n");
        violation_card(p, f);
        buf_puts(p->out, TIMELINE_HTML);
        finding_body(p, f);
        page_anomalies(p);
        if (f->core != NULL && !f->modeled && !page_has_story(f->diagnosis))
            finding_other(p, f->checker);
        buf_puts(p->out, "</section>\n");
    }
    json_array_foreach ((json_t *)checkers, i, checker) {
        if (!json_get_is(checker, "verdict", "invalid") ||
            json_get_is(checker, "checker", leading) || count == FINDINGS_MAX)
            continue;
        buf_puts(p->out, count++ == 0 ? "<h2>What else was found</h2>\n" : "");
        finding_other(p, checker);
    }
}
