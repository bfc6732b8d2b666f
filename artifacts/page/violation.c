/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows a violation so that it can be understood without another file: the
 * wrong response, the expected one, the fault and the node to blame, and what
 * the nodes logged. The diagnosis chooses the finding that comes first.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/table/table.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/page/timeline.h"
#include "artifacts/report.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"

#define FINDINGS_MAX 8u
#define FINDING_EVENTS_MAX 256u
#define CARD_LOG_LINES 6u
#define CARD_FAULT_LINES 3u
#define LISTED_EVENTS_MAX 32u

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

const char *
page_step_position(const struct page_finding *f, const json_t *step)
{
    for (unsigned i = 0; i < f->ladder->count; i++)
        if (page_core_entry(f, f->ladder->operations[i]) == step)
            return page_attempt(f, f->ladder->operations[i])->position;
    return "";
}

bool
page_fault_covers(const struct bundle_fault *fault, int64_t from_ns,
                  int64_t to_ns)
{
    int64_t began_ns = faults_began_ns(fault);

    return began_ns >= 0 && began_ns <= to_ns &&
           faults_ended_ns(fault) >= from_ns;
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

/* Returns the index of the operation with the diagnosis's event, or else of the
 * one whose success completes the proof. */
static unsigned
finding_subject(const struct page_finding *f)
{
    const struct ladder *l = f->ladder;
    unsigned subject = l->count == 0 ? 0 : l->count - 1;
    int64_t last_ns = -1;

    for (unsigned i = 0; i < l->count; i++) {
        const struct ladder_attempt *a = page_attempt(f, l->operations[i]);

        if (!f->further &&
            (int64_t)a->from == json_get_int(f->diagnosis, "event"))
            return i;
        if (a->outcome == RECALL_OK && a->to_ns > last_ns &&
            page_is_proof(f, l->operations[i])) {
            last_ns = a->to_ns;
            subject = i;
        }
    }
    return subject;
}

/* The diagnosis has the time at which the harm was done: that of a lost write's
 * acknowledgement, or the start of a stall. The proof comes later. */
static int64_t
finding_proven_ns(const struct page *p, const struct page_finding *f)
{
    const json_t *time = json_object_get(f->diagnosis, "time_ns");
    const json_t *event = json_object_get(f->diagnosis, "event");
    int64_t ns = json_is_integer(time) ? json_integer_value(time) : -1;
    uint64_t index = (uint64_t)json_integer_value(event);

    if (f->ladder->count > 0) {
        const struct ladder_attempt *a =
            page_attempt(f, f->ladder->operations[f->subject]);

        if (f->further)
            return a->to_ns;
        if (a->from == index && a->to != RECALL_NONE)
            return MAX(ns, a->to_ns);
    }
    if (json_is_integer(event) && index < p->recall->table->event_count)
        return MAX(ns, recall_time(p->recall, (uint32_t)index));
    return ns;
}

/* With 'steps', a loss is shown by those instead of the checker's witness. */
static void
finding_make(struct page *p, const json_t *checker, bool steps,
             struct page_finding *ret)
{
    const json_t *core = json_object_get(p->analysis, "core");
    uint64_t events[FINDING_EVENTS_MAX];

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
    ret->further =
        !steps && json_object_get(ret->diagnosis, "witness_events") != NULL;
    ret->ladder =
        ladder_new(p->recall, p->history, events, finding_events(ret, events));
    ret->subject = finding_subject(ret);
    ret->proven_ns = finding_proven_ns(p, ret);
}

void
page_find_lead(struct page *p)
{
    const char *name = json_get_string(p->diagnosis, "checker");
    json_t *lead =
        json_array_find(p->manifest->analysis.checkers, "checker", name);

    finding_make(p, lead, true, &p->lead);
}

static json_t *
finding_attempts(const struct page *p, const struct ladder_operation *o)
{
    json_t *ret = json_array();

    for (const struct ladder_attempt *a = o->attempts;
         a < o->attempts + o->count; a++) {
        json_array_append_new(p->linked, json_integer((json_int_t)a->from));
        if (a->to != RECALL_NONE)
            json_array_append_new(p->linked, json_integer((json_int_t)a->to));
        json_array_append_new(
            ret,
            json_pack("[I, I, i, o, o, o, s, I, I]", (json_int_t)a->from_ns,
                      (json_int_t)a->to_ns, (int)a->outcome,
                      page_string(a->node), page_string(a->error),
                      page_string(a->answer), a->position, (json_int_t)a->from,
                      (json_int_t)a->to));
    }
    return ret;
}

/* timeline.js draws the operations, and lists their attempts in the element.
 * It names the columns of these rows. */
static void
finding_draw(struct doc *d, struct page *p, const struct page_finding *f)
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
                           (int)o->left_out, finding_attempts(p, o)));
    }
    doc_add(d, DOC_FIGURE, "<div class=\"attempts\"></div>");
    json_array_append_new(
        p->findings,
        json_pack("[o, o?]", all,
                  f->proven_ns < 0 ? NULL : json_integer(f->proven_ns)));
}

/* ---- the first screen ---- */

static struct doc *
violation_row(struct doc *d, const char *id, const char *name)
{
    return doc_mark(doc_fact(d, name, NULL), id, NULL);
}

static void
violation_what(struct doc *d, const struct page *p)
{
    const struct page_finding *f = &p->lead;
    const struct ladder_operation *o = f->ladder->operations[f->subject];
    const struct ladder_attempt *a = page_attempt(f, o);
    struct doc *row = violation_row(d, "wrong", "observed");
    struct buf *words;

    page_operation_words(doc_buf(row, DOC_STRONG), f, o);
    row = doc_add(row, DOC_DIM, " (#%u, client %" PRId64 ", ", f->subject + 1,
                  page_client(f, o));
    words = &row->text;
    page_time(words, a->from_ns);
    buf_puts(words, " to ");
    page_time(words, a->to_ns);
    buf_puts(words, "; request in event ");
    page_link_event(row, p, a->from);
    if (a->to != RECALL_NONE) {
        doc_add(row, DOC_PLAIN, ", response in ");
        page_link_event(row, p, a->to);
    }
    doc_add(row, DOC_PLAIN, ")");
}

/* Markdown has the witness among the reasons. */
static void
violation_why(struct doc *d, const struct page *p)
{
    const char *due =
        p->lead.modeled ? json_get_string(p->analysis, "due") : NULL;
    struct doc *row =
        violation_row(d, "due", due != NULL ? "expected" : "proof");

    doc_add(row, DOC_STRONG, "%s", due ?: "");
    doc_only(doc_add(row, DOC_PARAGRAPH, "%s",
                     json_get_text(p->diagnosis, "witness")),
             DOC_PAGE);
}

static void
violation_add_fault(struct doc *d, const struct bundle_fault *fault)
{
    struct doc *line = doc_item(d, NULL, NULL);
    struct buf *words;

    doc_add(line, DOC_STRONG, "%s", fault->fault);
    words = &doc_add(line, DOC_PLAIN, " on ")->text;
    faults_put_nodes(words, fault);
    buf_puts(words, ", from ");
    page_time(words, faults_began_ns(fault));
    if (fault->healed_ns.present) {
        buf_puts(words, " to ");
        page_time(words, fault->healed_ns.value);
    }
    buf_printf(words, " (effect %s)",
               fault_result_or(fault->effect, "not proven"));
}

static void
violation_list_faults(struct doc *d, const struct page *p)
{
    int64_t total = json_get_int(p->diagnosis, "possible_faults");
    struct doc *list = violation_row(
        d, "fault", p->blamed != NULL ? "first seen after" : "fault");

    if (total > CARD_FAULT_LINES)
        list = doc_add(list, DOC_FOLD, "%" PRId64 " faults", total);
    FOR_EACH (fault, p->manifest->faults)
        if (diagnosis_lists_fault(p->diagnosis, fault))
            violation_add_fault(list, fault);
    if (p->blamed == NULL)
        buf_puts(&list->text, "none that can have caused it");
    else if (list->parts.count == 0)
        violation_add_fault(list, p->blamed);
}

static void
violation_node(struct doc *d, const struct page *p)
{
    const char *node = json_get_string(p->diagnosis, "node");
    const struct recall_view *view = NULL;
    struct doc *row = violation_row(d, "node", "node");
    CLEANUP_FREE char *log = xasprintf("%s/nodes/%s/%s.log", p->dir, node ?: "",
                                       p->manifest->system ?: "");
    struct buf *words;

    if (node == NULL)
        return;
    for (size_t i = 0; i < p->recall->view_count; i++)
        if (p->recall->views[i].time_ns <=
            json_get_int(p->diagnosis, "time_ns"))
            view = &p->recall->views[i];
    doc_add(path_exists(log) ? doc_link(row, log, NULL) : row, DOC_STRONG, "%s",
            node);
    if (view == NULL || strcmp(view->primary, "none") == 0)
        return;
    words =
        &doc_add(row, DOC_PLAIN, "; the primary was %s", view->primary)->text;
    if (view->term > 0)
        buf_printf(words, ", in term %" PRId64, view->term);
    buf_puts(words, ", since ");
    page_time(words, view->time_ns);
}

static void
violation_logs(struct doc *d, const struct page *p)
{
    const char *node = json_get_string(p->diagnosis, "node");
    struct doc *row = doc_only(violation_row(d, "logged", "log"), DOC_PAGE);
    struct buf *lines = doc_buf(row, DOC_LINES);

    timeline_text(p->timeline, MOMENT_LOG, CARD_LOG_LINES, lines);
    if (lines->len > 0)
        return;
    if (p->timeline->logs == NULL && node != NULL)
        page_logs_untimed(row, p, node);
    else
        buf_puts(&row->text, "no lines until then");
}

/* Several checkers may report one crash; its stack is shown once. Markdown has
 * it among the reasons. */
static void
violation_quote(struct doc *d, struct page *p, const json_t *checker)
{
    const json_t *lines = json_object_get(
        json_array_get(json_object_get(checker, "crashes"), 0), "quote");

    if (!json_equal(lines, p->quote))
        report_quote(checker, "",
                     &doc_only(doc_add(d, DOC_LINES, NULL), DOC_PAGE)->text);
    p->quote = p->quote ?: lines;
}

void
page_lead(struct doc *d, struct page *p)
{
    const json_t *agreed = json_object_get(p->diagnosis, "agreed_position");
    const struct page_finding *f = &p->lead;
    bool has_steps = f->core != NULL && !f->modeled;

    if (!has_steps && f->ladder->count > 0)
        violation_what(d, p);
    if (!has_steps || page_has_story(p->diagnosis))
        violation_why(d, p);
    violation_quote(violation_row(d, "stack", "stack"), p, f->checker);
    if (json_is_integer(agreed))
        buf_printf(&violation_row(d, "agreed", "agreed")->text,
                   "last at position %lld", json_integer_value(agreed));
    violation_list_faults(d, p);
    violation_node(d, p);
    timeline_text(
        p->timeline, MOMENT_FAULT, CARD_FAULT_LINES,
        doc_buf(violation_row(d, "near", "nearest faults"), DOC_LINES));
    violation_logs(d, p);
}

/* ---- below the first screen ---- */

/* Markdown lists the operations that a page draws. */
static void
finding_list(struct doc *d, const struct page_finding *f)
{
    struct doc *list = doc_only(doc_add(d, DOC_SECTION, NULL), DOC_MARKDOWN);

    if (!f->modeled)
        return;
    doc_add(list, DOC_PARAGRAPH, "No order explains these calls:");
    for (unsigned i = 0; i < f->ladder->count; i++) {
        const struct ladder_operation *o = f->ladder->operations[i];
        struct buf *line = &doc_item(list, NULL, "#%u client %" PRId64 ": ",
                                     i + 1, page_client(f, o))
                                ->text;

        page_operation_words(line, f, o);
        buf_printf(line, " (event %" PRIu64 "%s)", page_attempt(f, o)->from,
                   page_is_proof(f, o) ? "" : ", only context");
    }
}

static void
finding_body(struct doc *d, struct page *p, const struct page_finding *f)
{
    const json_t *edges = json_object_get(p->analysis, "because"), *edge;
    struct doc *because;
    size_t i;

    finding_draw(d, p, f);
    finding_list(d, f);
    if (f->ladder->left_out > 0)
        doc_add(doc_add(d, DOC_PARAGRAPH, NULL), DOC_DIM,
                "The last %u of %u operations.", f->ladder->count,
                f->ladder->count + f->ladder->left_out);
    because = doc_add(d, DOC_FOLD, "Why this order");
    json_array_foreach (f->modeled ? edges : NULL, i, edge)
        doc_item(because, NULL, "%s", json_get_text(edge, "text"));
    if (f == &p->lead || f->diagnosis != p->diagnosis)
        diagnosis_put_exchange(
            f->diagnosis, "",
            doc_buf(doc_add(d, DOC_FOLD, "What the clients sent and received"),
                    DOC_LINES));
}

static void
finding_add_events(struct doc *d, const struct page *p, const json_t *events)
{
    struct doc *line = doc_add(doc_add(d, DOC_PARAGRAPH, NULL), DOC_DIM, NULL);
    size_t count = json_array_size(events);

    for (size_t i = 0; i < count && i < LISTED_EVENTS_MAX; i++) {
        doc_add(line, DOC_PLAIN, "%s ", i == 0 ? "Events of the history:" : "");
        page_link_event(
            line, p, (uint64_t)json_integer_value(json_array_get(events, i)));
    }
    doc_add(line, DOC_PLAIN, count > LISTED_EVENTS_MAX ? " ..." : NULL);
}

/* Each finding has its own witness, to which other reports link. */
static void
finding_add_all(struct doc *d, const struct page *p)
{
    struct doc *s = doc_add(d, DOC_SECTION, "The witness of each finding");
    const json_t *one;
    size_t i;

    json_array_foreach (p->manifest->analysis.findings, i, one) {
        const char *signature = json_get_text(one, "signature");
        CLEANUP_FREE char *id = page_witness_id(signature);
        struct doc *item = doc_mark(doc_item(s, NULL, NULL), id, "witness");

        doc_add(item, DOC_CODE, "%s", signature);
        if (json_get_string(one, "workload") != NULL)
            doc_add(item, DOC_DIM, " in the workload %s",
                    json_get_text(one, "workload"));
        doc_add(item, DOC_PARAGRAPH, "%s", json_get_text(one, "text"));
        finding_add_events(item, p, json_object_get(one, "events"));
    }
    doc_only(s, DOC_PAGE);
}

/* The checker's own witness of a leading loss is its proof. */
static void
finding_other(struct doc *d, struct page *p, const json_t *checker)
{
    struct page_finding f;

    if (json_object_get(checker, "workload") != NULL) {
        doc_add(d, DOC_PARAGRAPH, "Workload %s: %s",
                json_get_text(checker, "workload"), diagnosis_witness(checker));
        return;
    }
    finding_make(p, checker, checker != p->lead.checker, &f);
    d = doc_add(d, DOC_FOLD, "%s",
                f.diagnosis != p->diagnosis
                    ? json_get_text(f.diagnosis, "headline")
                : f.further ? "A further violation, with other operations"
                            : "The checker's proof");
    doc_add(d, DOC_PARAGRAPH, "%s", diagnosis_witness(checker));
    finding_add_events(d, p, json_get_path(checker, "witness", "events"));
    violation_quote(d, p, checker);
    page_story(d, p, f.diagnosis);
    finding_body(d, p, &f);
    ladder_free_p(&f.ladder);
}

void
page_findings(struct doc *d, struct page *p)
{
    const json_t *checkers = p->manifest->analysis.checkers, *checker;
    const struct page_finding *f = &p->lead;
    struct doc *others;
    size_t i;

    doc_add(f->checker == NULL ? doc_add(d, DOC_SECTION, "Timeline") : d,
            DOC_FIGURE,
            "<div id=\"timeline\"><noscript><p>The timeline needs JavaScript."
            "</p></noscript></div>");
    if (f->checker != NULL)
        finding_body(d, p, f);
    if (f->core != NULL && !f->modeled && !page_has_story(f->diagnosis))
        finding_other(d, p, f->checker);
    page_anomalies(d, p);
    others = doc_add(d, DOC_SECTION, "What else was found");
    json_array_foreach (checkers, i, checker)
        if (json_get_is(checker, "verdict", "invalid") &&
            checker != f->checker && others->parts.count < FINDINGS_MAX)
            finding_other(others, p, checker);
    finding_add_all(d, p);
}
