/* SPDX-License-Identifier: Apache-2.0 */
/* What the clients of a witness sent and received, so that a reader can rule
 * out a wrong description of the system. */
#include "config.h"

#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"
#include "base/program/exchange.h"
#include "base/text/quote.h"

/* The last attempts of a witness hold its contradiction. */
#define EXCHANGE_ATTEMPTS_MAX 6

struct exchange_search {
    const struct inquiry *q;
    const struct map *events;
    json_t *found;
};

static void
exchange_visit(void *arg, const struct event *e, uint32_t attempt)
{
    const struct exchange_search *s = arg;
    CLEANUP_FREE char *copy = NULL;
    struct recall_attempt a;
    const char *text;
    json_t *lines;

    if (attempt == TABLE_NONE || e->kind == EVENT_INVOKE ||
        !fields_string(&e->fields, EXCHANGE_TEXT, &text))
        return;
    a = recall_attempt(s->q->recall, attempt);
    if (map_get(s->events, map_key(a.from)) == MAP_NONE &&
        map_get(s->events, map_key(a.to)) == MAP_NONE)
        return;
    lines = json_array();
    copy = xstrdup(text);
    for (char *rest = copy; rest != NULL;)
        json_array_append_new(lines, diagnosis_line(strsep(&rest, "\n")));
    if (json_array_size(s->found) == EXCHANGE_ATTEMPTS_MAX)
        json_array_remove(s->found, 0);
    json_array_append_new(s->found,
                          json_pack("{s:I, s:I, s:s?, s:o}", "event",
                                    (json_int_t)a.from, "time_ns",
                                    (json_int_t)a.start_ns, "node",
                                    inquiry_node(s->q, &a), "lines", lines));
}

json_t *
diagnosis_find_exchange(const struct inquiry *q, const struct diagnosis *d)
{
    struct map events = {0};
    struct exchange_search s = {q, &events, json_array()};
    const json_t *step;
    size_t i;

    /* The steps of a loss may be about other operations than the checker's. */
    for (i = 0; d->own_events == NULL && i < d->events.count; i++)
        *map_put(&events, d->events.keys[i]) = 1;
    json_array_foreach (d->steps, i, step)
        if (json_object_get(step, "event") != NULL)
            *map_put(&events, map_key((uint64_t)json_get_int(step, "event"))) =
                1;
    if (events.count > 0)
        outline_visit(q->recall->table, q->history, exchange_visit, &s);
    map_release(&events);
    if (json_array_size(s.found) == 0)
        json_decref(TAKE(s.found));
    return s.found;
}

void
diagnosis_put_exchange(const json_t *diagnosis, const char *prefix,
                       struct buf *out)
{
    const json_t *attempt, *line;
    size_t i, k;

    json_array_foreach (json_object_get(diagnosis, "exchange"), i, attempt) {
        CLEANUP_FREE char *label = xasprintf(
            "%.3f s %s: ", (double)json_get_int(attempt, "time_ns") / 1e9,
            json_get_text(attempt, "node"));

        json_array_foreach (json_object_get(attempt, "lines"), k, line) {
            buf_puts(out, prefix);
            text_plain(out, label, strlen(label));
            text_plain(out, json_string_value(line) ?: "",
                       json_string_length(line));
            buf_puts(out, "\n");
            memset(label, ' ', strlen(label));
        }
    }
}
