/* SPDX-License-Identifier: Apache-2.0 */
/* The requests that follow an operation's first: 'poll' and 'next'. */
#include "config.h"

#include <sys/param.h>

#include "systems/requests/engine-internal.h"
#include "systems/requests/signs.h"

constexpr unsigned FOLLOW_PAGES_MAX = 1000;
constexpr unsigned FOLLOW_EMPTY_PAGES_MAX = 50;
constexpr unsigned FOLLOW_REDIRECTS_MAX = 10;
constexpr int64_t FOLLOW_POLL_FIRST_NS = 10 * NS_PER_MS;
constexpr int64_t FOLLOW_POLL_LONGEST_NS = 200 * NS_PER_MS;
/* A job may be stored only after its 202 was sent. */
constexpr int64_t FOLLOW_JOB_APPEARS_NS = 500 * NS_PER_MS;

/* The failure of a later request says nothing about the first one. */
static struct response *
follow_send(struct engine *e, const struct request *r, const json_t *values,
            const char *url)
{
    struct response *response =
        login_send(e, r, perform_without_key(e, values), url);

    if (response == NULL)
        trouble_after_effect(&e->trouble);
    return response;
}

static const char *
follow_quote(struct engine *e, const char *place)
{
    return text_one_line(&e->now.pool, text_span(place));
}

/* ---- polling ---- */

/* A response about a job, and how it was reached. */
struct follow_state {
    struct response *response;
    bool is_new;    /* the job may not be stored yet */
    bool is_result; /* a 303 led to it */
};

static enum meaning
follow_declared(const struct poll *poll, struct response *r)
{
    REQUEST_EACH (rule, poll->rules)
        if ((rule->when.code != CONDITION_ANY_STATUS || r->got.status < 300) &&
            condition_holds(&rule->when, r))
            return rule->meaning;
    return MEANING_NONE;
}

/* Returns how many places of the conditions with that meaning it has. */
static size_t
follow_count_places(const struct rules *rules, enum meaning m,
                    struct response *r, size_t *ret_all)
{
    size_t count = 0;
    const char *place;
    json_t *unused;

    REQUEST_EACH (rule, *rules) {
        json_object_foreach (rule->meaning == m ? rule->when.places : NULL,
                             place, unused) {
            count += place_find(r, place) != NULL;
            ++*ret_all;
        }
    }
    return count;
}

/* Returns the meaning of a job's state, MEANING_NONE while it runs, or -1. The
 * result behind a 303 is a success, unless it has a place of 'until'. */
static int
follow_outcome(struct engine *e, const struct poll *poll, struct follow_state s)
{
    struct response *r = s.response;
    enum meaning declared = follow_declared(poll, r);
    int status = r->got.status;
    const char *place;

    if (declared == MEANING_FAIL)
        return trouble_set(&e->trouble, TROUBLE_FAILED | TROUBLE_FINAL,
                           "job_failed: %s", response_message(r));
    if (declared != MEANING_NONE)
        return declared == MEANING_UNTIL ? MEANING_OK : declared;
    if (s.is_result && status == 200 &&
        follow_count_places(&poll->rules, MEANING_UNTIL, r, &(size_t){0}) == 0)
        return MEANING_OK;
    if (status == 202 || status == 429 || status >= 500 ||
        (s.is_new && status == 404))
        return MEANING_NONE;
    if (status >= 300)
        return trouble_set(&e->trouble, TROUBLE_MISREAD,
                           "poll: an accepted job never ended: %s",
                           response_error(r, ""));
    if (names_has(poll->declared, "until"))
        return MEANING_NONE;
    if ((place = signs_of_unfinished(r)) == NULL)
        return MEANING_OK;
    return trouble_set(
        &e->trouble, TROUBLE_MISREAD,
        "poll: the job has not succeeded according to %s (declare "
        "'until' and 'fail' under 'poll')",
        follow_quote(e, place));
}

/* Gets the response after any redirects. */
static int
follow_poll_once(struct engine *e, const struct poll *poll,
                 const json_t *values, const char *url, struct follow_state *s)
{
    s->is_result = false;
    for (unsigned i = 0; i <= FOLLOW_REDIRECTS_MAX; i++) {
        struct response *r = s->response =
            follow_send(e, poll->request, values, url);
        enum meaning declared;
        int status;

        if (r == NULL)
            return -1;
        declared = follow_declared(poll, r);
        status = r->got.status;
        if (!((status >= 301 && status <= 303) || status == 307 ||
              status == 308) ||
            response_header(r, "location") == NULL ||
            (declared != MEANING_NONE &&
             (declared != MEANING_UNTIL || status != 303)))
            return 0;
        url = transmit_resolve(e, response_header(r, "location"));
        s->is_result |= status == 303;
        response_clear(r);
    }
    return trouble_set(&e->trouble, TROUBLE_OVER_LIMIT,
                       "a poll has more than %u redirects",
                       FOLLOW_REDIRECTS_MAX);
}

/* Adds what names the job to the values. Returns as follow_outcome() does. */
static int
follow_find_job(struct engine *e, const struct poll *poll, struct response *r,
                json_t *values)
{
    REQUEST_EACH (c, poll->captures) {
        json_t *found = place_cut(r, c);

        if (place_has_value(found))
            json_object_set(values, c->name, found);
        else if (r->got.status != 202 && text_begins(c->place, "header:") &&
                 signs_of_unfinished(r) == NULL)
            return MEANING_OK; /* the server did it at once */
        else
            return trouble_set(
                &e->trouble, TROUBLE_MISREAD,
                "poll: no %s in the response (list it under 'until' "
                "if the work is done)",
                c->place);
    }
    return MEANING_NONE;
}

int
follow_job(struct engine *e, const struct poll *poll, json_t *values,
           struct reply *reply)
{
    struct clock *clock = clock_monotonic();
    struct follow_state s = {.response = reply->response};
    int64_t appears_ns = clock_now_ns(clock) + FOLLOW_JOB_APPEARS_NS;
    int outcome = follow_outcome(e, poll, s);
    const char *url = NULL;

    values = mempool_merge(&e->now.pool, values, NULL);
    outcome = outcome ?: follow_find_job(e, poll, s.response, values);
    if (outcome == MEANING_NONE && poll->has_url)
        url = transmit_resolve(
            e, text_of(&e->now.pool, json_object_get(values, "url")).text);
    for (int64_t pause_ns = FOLLOW_POLL_FIRST_NS; outcome == MEANING_NONE;
         pause_ns = MIN(pause_ns * 3 / 2, FOLLOW_POLL_LONGEST_NS)) {
        if (engine_left_ns(e) <= 2 * pause_ns)
            return trouble_set(
                &e->trouble,
                s.response->got.status >= 429
                    ? TROUBLE_UNKNOWN
                    : TROUBLE_MISREAD | TROUBLE_TRANSIENT,
                "poll: the job did not end in time (check 'until', or "
                "raise 'attempt_timeout_ms'): %s",
                response_message(s.response));
        if (s.response != reply->response)
            response_clear(s.response);
        clock_sleep_ns(clock, pause_ns);
        if (follow_poll_once(e, poll, values, url, &s) < 0)
            return -1;
        s.is_new = clock_now_ns(clock) < appears_ns;
        outcome = follow_outcome(e, poll, s);
    }
    if (outcome < 0)
        return -1;
    *reply = (struct reply){(enum meaning)outcome, s.response};
    return 0;
}

/* ---- pages ---- */

struct follow_list {
    const struct request *request;
    json_t *whole;
    json_t *earlier, *visited; /* the identities of items; positions */
    size_t page_count, item_count, empty_count /* in a row */;
};

/* The list ends for lack of a place, which the description may have misspelt.
 */
static json_t *
follow_doubt_end(struct engine *e, const struct follow_list *l,
                 struct response *r)
{
    const struct pages *pages = l->request->pages;
    const char *wanted = NULL, *place;

    REQUEST_EACH (rule, pages->conditions)
        wanted =
            wanted ?: json_object_iter_key(json_object_iter(rule->when.places));
    wanted = wanted ?: pages->place;
    if ((place = signs_of_other_spelling(r, wanted)) != NULL)
        return ENGINE_STOP(e, TROUBLE_MISREAD,
                           "next: no %s in the response; did you mean %s?",
                           wanted, follow_quote(e, place));
    place = json_string_value(
        json_array_get(signs_of_more_pages(r, l->item_count), 0));
    return place == NULL
               ? json_null()
               : ENGINE_STOP(
                     e, TROUBLE_MISREAD,
                     "next: no %s in the response, but %s shows a further page",
                     wanted, follow_quote(e, place));
}

/* Returns the URL, cursor, offset or number of the next page, or null. */
static json_t *
follow_next_position(struct engine *e, const struct follow_list *l,
                     struct response *r)
{
    const struct pages *pages = l->request->pages;
    const struct rules *conditions = &pages->conditions;
    json_t *position;
    size_t all = 0;

    if (conditions->count > 0 && !rules_hold(conditions, MEANING_WHILE, r)) {
        size_t found = follow_count_places(conditions, MEANING_WHILE, r, &all);

        return found == all ? json_null() : follow_doubt_end(e, l, r);
    }
    if (pages->place == NULL) {
        uint64_t done =
            strcmp(pages->kind, "offset") == 0 ? l->item_count : l->page_count;

        return l->empty_count > 0
                   ? json_null()
                   : mempool_json(
                         &r->pool,
                         json_integer(
                             (json_int_t)((uint64_t)pages->first + done)));
    }
    position = pattern_finds(PATTERN("(?i)^header: *link *$"), pages->place)
                   ? response_next_link(r)
                   : place_find(r, pages->place);
    if (!place_is_empty(position))
        return position;
    if (conditions->count > 0)
        return ENGINE_STOP(e, TROUBLE_MISREAD, "next: no %s in the response",
                           pages->place);
    return position != NULL ? json_null() : follow_doubt_end(e, l, r);
}

/* An insertion into a list that grows can push an item onto the next page,
 * where it is dropped. Two items with one value are a duplicate of the server's
 * if they have different ids. */
static void
follow_add_new_items(struct follow_list *l, struct response *r,
                     const json_t *items)
{
    const char *place = json_get_text(l->request->declared, "value");
    const char *star = strstr(place, "/*");
    const json_t *ids =
        star == NULL
            ? NULL
            : place_find(r, mempool_printf(&r->pool, "%.*s/*/id",
                                           (int)(star - place), place));
    json_t *here = mempool_json(&r->pool, json_object()), *item;
    SCOPED_BUF(identity);
    size_t i;

    json_array_foreach (items, i, item) {
        buf_reset(&identity);
        text_put_json(&identity, item);
        buf_puts(&identity, " ");
        text_put_json(&identity, json_array_get(ids, i));
        if (!names_has(l->earlier, identity.data))
            json_array_append(l->whole, item);
        names_add(here, identity.data);
    }
    json_object_update(l->earlier, here);
}

static int
follow_add_page(struct engine *e, struct follow_list *l, struct response *r)
{
    const json_t *result =
        interpret(e, l->request, (struct reply){MEANING_OK, r});
    json_t *items = json_object_get(result, "value");

    if (result == NULL)
        return -1;
    if (!json_is_array(items) && !place_is_empty(items))
        return trouble_set(&e->trouble, TROUBLE_MISREAD,
                           "next: %s is not a list",
                           json_get_text(l->request->declared, "value"));
    if (names_has(e->now.stock, "grows"))
        follow_add_new_items(l, r, items);
    else
        json_array_extend(l->whole, items);
    l->page_count++;
    l->item_count += json_array_size(items);
    l->empty_count = json_array_size(items) == 0 ? l->empty_count + 1 : 0;
    return 0;
}

/* Returns 1 and replaces the response with the next page, or 0 at the end. */
static int
follow_turn_page(struct engine *e, struct follow_list *l, json_t *values,
                 struct response **page)
{
    const struct pages *pages = l->request->pages;
    const struct buf *before = &(*page)->got.body;
    json_t *position = follow_next_position(e, l, *page);
    const char *text = text_of(&(*page)->pool, position).text;
    struct response *r;

    if (position == NULL)
        return -1;
    if (json_is_null(position) ||
        (l->empty_count > 0 && names_has(l->visited, text)))
        return 0;
    if (l->empty_count >= FOLLOW_EMPTY_PAGES_MAX)
        return trouble_set(
            &e->trouble, TROUBLE_MISREAD,
            "next: %u empty pages in a row (declare the end of the "
            "list, as in 'while: %s')",
            FOLLOW_EMPTY_PAGES_MAX,
            json_get_text(l->request->declared, "value"));
    names_add(l->visited, text);
    r = strcmp(pages->kind, "url") == 0
            ? follow_send(e, pages->request, values, transmit_resolve(e, text))
            : follow_send(
                  e, l->request,
                  mempool_with(&e->now.pool, values, pages->kind, position),
                  NULL);
    if (r == NULL)
        return -1;
    if (r->got.status == 404 && strcmp(pages->kind, "page") == 0 &&
        pages->conditions.count == 0) {
        l->page_count++;
        return 0;
    }
    if (request_meaning(l->request, r, false) != MEANING_OK)
        return trouble_set(&e->trouble, TROUBLE_UNKNOWN, "next: %s",
                           response_error(r, ""));
    if (l->empty_count == 0 &&
        text_equal((struct span){buf_text(before), before->len},
                   (struct span){buf_text(&r->got.body), r->got.body.len}))
        return trouble_set(
            &e->trouble, TROUBLE_MISREAD,
            "next: the same page came twice; does the server get the %s?",
            pages->kind);
    if (l->page_count > 1)
        response_clear(*page);
    *page = r;
    return 1;
}

json_t *
follow_pages(struct engine *e, const struct request *r, json_t *values,
             struct response *first, size_t *ret_count)
{
    struct mempool *p = &e->now.pool;
    struct follow_list l = {.request = r,
                            .whole = mempool_json(p, json_array()),
                            .earlier = mempool_json(p, json_object()),
                            .visited = mempool_json(p, json_object())};

    for (struct response *page = first; l.page_count < FOLLOW_PAGES_MAX;) {
        int more = follow_add_page(e, &l, page) < 0
                       ? -1
                       : follow_turn_page(e, &l, values, &page);

        if (more < 0)
            return NULL;
        if (more == 0) {
            *ret_count = l.page_count;
            return l.whole;
        }
    }
    return ENGINE_STOP(e, TROUBLE_OVER_LIMIT, "a list has more than %u pages",
                       FOLLOW_PAGES_MAX);
}
