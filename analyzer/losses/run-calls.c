/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/losses/run-calls.h"
#include "analyzer/table/outline.h"
#include "base/value-text.h"

struct reading {
    const struct recall *recall;
    struct calls *calls;
    struct parse parse;
    struct typed typed;
    struct map sent; /* by operation id: an attempt that did not fail */
    struct run_call *by_attempt;
    bool failed;
};

static void
reading_add_attempt(struct reading *r, const struct event *e, uint32_t attempt)
{
    const char *claim = fields_text(&e->fields, "claim");
    uint32_t *earlier;

    r->by_attempt[attempt] = (struct run_call){
        .attempt = attempt,
        .origin = attempt,
        .weak = claim[0] != '\0' && strcmp(claim, "linearizable") != 0};
    if (id128_is_zero(e->operation) ||
        r->recall->attempts[attempt].outcome == RECALL_FAIL)
        return;
    earlier = map_put(&r->sent, e->operation);
    if (*earlier != MAP_NONE) {
        r->by_attempt[*earlier].retried = r->by_attempt[attempt].retried = true;
        r->by_attempt[attempt].origin = r->by_attempt[*earlier].origin;
    }
    r->by_attempt[r->by_attempt[attempt].origin].effective |=
        !r->recall->table->attempts.outline[attempt].refused;
    *earlier = attempt;
}

static void
reading_visit(void *arg, const struct event *e, uint32_t attempt)
{
    struct reading *r = arg;
    struct error ignored = {0}; /* the model's check has reported it */
    struct record record;
    enum typed_status is;

    if (r->failed || attempt == TABLE_NONE)
        return;
    if (e->kind == EVENT_INVOKE)
        reading_add_attempt(r, e, attempt);
    is = ordeal_record(&r->parse, e, &r->typed, &record);
    r->failed =
        is == TYPED_ERROR ||
        (is == TYPED_RECORD && calls_add(r->calls, &record, &ignored) < 0);
}

void
run_calls_init(struct run_calls *all, const struct loss_search *q)
{
    const struct calls_options options = {.model =
                                              model_find(q->recall->model)};
    const struct table *t = q->recall->table;
    struct reading r = {.recall = q->recall};
    CLEANUP_FREE uint32_t *after = NULL;
    struct record_file file = {0};
    struct error ignored = {0};

    *all = (struct run_calls){.q = q};
    if (options.model == NULL || options.model->access == NULL ||
        (r.calls = calls_new(&options, &ignored)) == NULL)
        return;
    r.by_attempt = xcalloc(q->recall->count + 1, sizeof(*r.by_attempt));
    parse_init(&r.parse);
    parse_begin(&r.parse, "", 0, true);
    typed_meta(t->meta, &r.typed, &file);
    r.calls->from_empty = file.from_empty;
    r.calls->binary = true;
    outline_visit(t, q->history, reading_visit, &r);
    if (!r.failed && calls_finish(r.calls, &ignored) == 0) {
        const struct calls *c = all->calls = TAKE(r.calls);

        after = outline_attempts_by_event(t);
        all->of = xcalloc(c->count + 1ul, sizeof(*all->of));
        for (uint32_t i = 0; i < c->count; i++) {
            uint32_t event = c->complete[i] == CALL_OPEN
                                 ? call_begin_event(c, i)
                                 : call_end_event(c, i);

            all->of[i] = r.by_attempt[after[event] - 1];
            all->of[i].effective = r.by_attempt[all->of[i].origin].effective;
        }
    }
    calls_free(r.calls);
    parse_release(&r.parse);
    map_release(&r.sent);
    free(r.by_attempt);
}

void
run_calls_release(struct run_calls *r)
{
    calls_free(r->calls);
    free(r->of);
}

const char *
run_calls_text(const struct run_calls *r, uint32_t value)
{
    CLEANUP(buf_release) struct buf text = {.max = LOSSES_VALUE_MAX};
    struct value v = {.type = VALUE_STRING};
    char other[LOSSES_VALUE_MAX];

    v.string.text = value_to_text(r->calls, value, &v.string.len);
    if (v.string.text != NULL) {
        v.string.text =
            arena_printf(r->q->arena, "%.*s", (int)v.string.len, v.string.text);
        value_text(&text, &v);
    } else {
        buf_puts(&text, value_print(r->calls,
                                    value == VALUE_ABSENT ? VALUE_NIL : value,
                                    other, sizeof(other)));
    }
    return arena_strdup(r->q->arena, buf_text(&text));
}
