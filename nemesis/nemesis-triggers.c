/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: an event moves each cursor that waits for it to the next link of
 * its chain.  The last link starts the trigger's next fault, or ends the fault
 * whose "until" it is.  All of this runs in the thread that reports the event.
 *
 * Failure modes: events beyond what may be pending at once are counted, and
 * start nothing.
 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"

/* One distinct "on" or "until" of the plan. */
struct nemesis_chain {
    const json_t *json;
    struct trigger trigger;
    struct trigger_wait waits[TRIGGER_CHAIN_MAX];
    bool armed[TRIGGER_CHAIN_MAX];
    bool ends_faults, first_start;
};

/* An event, and what it has started so far. */
struct firing {
    const struct trigger_event *event;
    const struct trigger_call *call; /* NULL: it did not come by a wait */
    int64_t now_ns;
    struct nemesis_hold *hold;
};

/* ---- cursors ---- */

static node_set
cursor_nodes(struct nemesis *n, const struct nemesis_cursor *c,
             const struct trigger_link *l)
{
    struct target_view view;

    if (l->where == TRIGGER_AT_NODES)
        return l->nodes;
    if (l->where == TRIGGER_AT_EVENT)
        return c->previous;
    if (l->where == TRIGGER_AT_OTHERS)
        return ~c->previous;
    view_get(n->world.view, &view);
    if (l->where == TRIGGER_AT_BACKUPS)
        return view.backups;
    return view.primaries;
}

/* As strstr(), but "term" is not found in "determined". */
static const char *
cursor_find(const char *line, const char *prefix)
{
    size_t len = strlen(prefix);
    const char *at = line;

    for (; (at = strstr(at, prefix)) != NULL; at++)
        if (!(at > line && isalpha((unsigned char)at[-1]) &&
              isalpha((unsigned char)at[0])) &&
            !(isalpha((unsigned char)at[len - 1]) &&
              isalpha((unsigned char)at[len])))
            break;
    return at;
}

/* Copies the word that follows 'prefix' in the line. False: there is none. */
static bool
cursor_word(const char *line, const char *prefix,
            char ret[static NEMESIS_CAUSE_MAX])
{
    const char *at = cursor_find(line, prefix);
    int len = 0;

    if (at == NULL)
        return false;
    at += strlen(prefix);
    at += strspn(at, " \t=:\"'");
    while (isalnum((unsigned char)at[len]) ||
           (at[len] != '\0' && strchr("._-", at[len]) != NULL &&
            isalnum((unsigned char)at[len + 1])))
        len++;
    if (len > 0)
        snprintf(ret, NEMESIS_CAUSE_MAX, "%.*s", len, at);
    return len > 0;
}

/* Returns whether a log line counts under "same" and "capture". Copies the
 * word of "capture". */
static bool
cursor_correlate(const struct nemesis_cursor *c, const json_t *spec,
                 const char *line, char ret[static NEMESIS_CAUSE_MAX])
{
    const char *same = json_get_string(spec, "same");
    const char *capture = json_get_string(spec, "capture");
    char word[NEMESIS_CAUSE_MAX];

    if (same != NULL &&
        (!cursor_word(line, same, word) || strcmp(word, c->captured) != 0))
        return false;
    return capture == NULL || cursor_word(line, capture, ret);
}

/* Returns the path of a file operation, or of the one at which a fault began;
 * else "". */
static const char *
cursor_file_of(const struct nemesis *n, const struct trigger_event *e)
{
    if (e->source == &trigger_source_file)
        return e->name + strcspn(e->name, " ");
    return e->trigger == 0 ? "" : n->triggers[e->trigger - 1].file;
}

/* Returns the last link if the event completes the chain, else NULL. */
static const struct trigger_link *
cursor_advance(struct nemesis *n, struct nemesis_cursor *c,
               const struct firing *f)
{
    const struct trigger *t = &c->chain->trigger;
    const struct trigger_link *l = &t->links[c->link];
    const struct trigger_wait *w = &c->chain->waits[c->link];
    char word[NEMESIS_CAUSE_MAX] = "";
    const char *file = cursor_file_of(n, f->event);

    if (l->source != f->event->source || f->now_ns < c->from_ns)
        return NULL;
    if (f->call != NULL ? f->call->wait != w
                        : !w->passive || !l->source->matches(l->spec, f->event))
        return NULL;
    if (l->where != TRIGGER_ANYWHERE &&
        (cursor_nodes(n, c, l) & f->event->nodes) == 0)
        return NULL;
    if (json_get_bool(l->spec, "same_file") && strcmp(file, c->file) != 0)
        return NULL;
    if (!cursor_correlate(c, l->spec, f->event->name, word) ||
        ++c->seen < l->nth || (c->seen - l->nth) % l->every != 0)
        return NULL;
    if (word[0] != '\0')
        memcpy(c->captured, word, sizeof(word));
    if (file[0] != '\0')
        snprintf(c->file, sizeof(c->file), "%s", file);
    c->from_ns = f->now_ns + l->cooldown_ns;
    if (t->count == 1)
        return l;
    c->previous = f->event->nodes;
    c->seen = 0;
    c->link = (c->link + 1) % t->count;
    c->from_ns += l->after_ns;
    return c->link == 0 ? l : NULL;
}

/* ---- events ---- */

static void
firing_copy_ascii(char ret[static NEMESIS_CAUSE_MAX], const char *text)
{
    snprintf(ret, NEMESIS_CAUSE_MAX, "%s", text);
    for (; *ret != '\0'; ret++)
        if (*ret < ' ' || *ret > '~')
            *ret = '?';
}

/* A log line may hold secrets, so the pattern stands for it. */
static void
firing_describe(const struct nemesis *n, const struct firing *f,
                const struct trigger_link *l,
                char ret[static NEMESIS_CAUSE_MAX])
{
    CLEANUP(buf_release) struct buf text = {.max = NEMESIS_CAUSE_MAX - 1};
    const struct trigger_event *e = f->event;

    if (e->source == &trigger_source_event)
        buf_printf(&text, "%s %s", e->detail, e->name);
    else if (e->source == &trigger_source_log)
        buf_printf(&text, "log '%.120s'", json_get_text(l->spec, "log"));
    else
        buf_printf(&text, "%s%s%s", e->name, e->detail == NULL ? "" : " ",
                   e->detail == NULL ? "" : e->detail);
    if (e->nodes != 0)
        buf_printf(&text, " at %s",
                   n->world.cluster->nodes[__builtin_ctz(e->nodes)].name);
    if (e->source == &trigger_source_event)
        buf_printf(&text, " by process %" PRIu32, e->process);
    firing_copy_ascii(ret, buf_text(&text));
}

/* The trigger's next fault is due. */
static void
firing_start(struct nemesis *n, struct nemesis_trigger *t,
             const struct trigger_link *l, struct firing *f)
{
    struct nemesis_pending *shot = &n->shots[n->shot_count];

    if (n->shot_count == NEMESIS_PENDING_MAX) {
        n->shots_lost++;
        return;
    }
    n->shot_count++;
    *shot = (struct nemesis_pending){
        .entry = &n->options.plan->entries[t->entries[t->fired++]],
        .due_ns = f->now_ns + l->after_ns,
        .event_nodes = f->event->nodes,
    };
    firing_describe(n, f, l, shot->cause);
    memcpy(t->file, t->cursor.file, sizeof(t->file));
    n->woken = true;
    /* With a delay the fault is meant to come after the call. */
    if (f->call == NULL || l->source->release == NULL || l->after_ns > 0)
        return;
    if (f->hold == NULL) {
        f->hold = xcalloc(1, sizeof(*f->hold));
        f->hold->call = *f->call;
        f->hold->until_ns = f->now_ns + TRIGGER_HOLD_MAX_NS;
        if (l->source == &trigger_source_function)
            firing_copy_ascii(f->hold->function, f->event->name);
    }
    f->hold->users++;
    shot->hold = f->hold;
    if (l->source == &trigger_source_crash_point && f->hold->users == 1)
        nemesis_walk_claim(n, f->call->node, f->event->name, shot->entry);
}

/* Whether it has faults left, and its time is not over. */
static bool
triggers_is_open(const struct nemesis *n, const struct nemesis_trigger *t,
                 int64_t now_ns)
{
    return t->fired < t->entry_count &&
           now_ns - n->start_ns <
               n->options.plan->entries[t->entries[0]].until_ns;
}

/* Whether its time has come. One that begins with a request is meant for a
 * system that serves, so it also waits for the workers. */
static bool
triggers_has_begun(const struct nemesis *n, const struct nemesis_trigger *t,
                   int64_t now_ns)
{
    const struct plan_entry *e = &n->options.plan->entries[t->entries[0]];

    if (atomic_load(&n->awaits_workers) &&
        t->cursor.chain->trigger.links[0].source == &trigger_source_event)
        return false;
    return now_ns - n->start_ns >= e->at_ns || t->cursor.chain->first_start;
}

/* With 'lock' held. */
static void
firing_spread(struct nemesis *n, struct firing *f)
{
    const struct trigger_link *l;

    f->now_ns = nemesis_now_ns(n);
    for (unsigned i = 0; i < n->trigger_count; i++) {
        struct nemesis_trigger *t = &n->triggers[i];

        if (triggers_is_open(n, t, f->now_ns) &&
            triggers_has_begun(n, t, f->now_ns) &&
            (l = cursor_advance(n, &t->cursor, f)) != NULL)
            firing_start(n, t, l, f);
    }
    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *a = n->active[i];

        if (a->until.chain != NULL && a->until_ns == 0 &&
            (l = cursor_advance(n, &a->until, f)) != NULL) {
            a->until_ns = f->now_ns + l->after_ns;
            n->woken = true;
        }
    }
    if (n->woken)
        pthread_cond_signal(&n->wake);
}

void
nemesis_note_event(struct nemesis *n, const struct trigger_event *e)
{
    if (!atomic_load(&n->armed) || !nemesis_listens(n, e->source))
        return;
    pthread_mutex_lock(&n->lock);
    if (atomic_load(&n->armed))
        firing_spread(n, &(struct firing){.event = e});
    pthread_mutex_unlock(&n->lock);
}

static bool
triggers_need(const struct nemesis *n, const struct trigger_wait *w,
              int64_t now_ns)
{
    for (size_t i = 0; i < n->chain_count; i++) {
        const struct nemesis_chain *c = n->chains[i];

        if (w < c->waits || w >= c->waits + TRIGGER_CHAIN_MAX)
            continue;
        for (unsigned k = 0; k < n->trigger_count; k++)
            if (n->triggers[k].cursor.chain == c &&
                triggers_is_open(n, &n->triggers[k], now_ns))
                return true;
        return c->ends_faults;
    }
    return false;
}

static enum trigger_answer
triggers_fire(struct trigger_wait *w, unsigned node, const char *cause,
              uint64_t call)
{
    struct nemesis *n = w->ctx;
    bool walks = w->source == &trigger_source_crash_point;
    struct trigger_event e = {
        .source = w->source, .nodes = (node_set)1 << node, .name = cause};
    const struct trigger_call held = {.wait = w, .node = node, .call = call};
    struct firing f = {.event = &e, .call = &held};
    enum trigger_answer answer = TRIGGER_PASS;

    pthread_mutex_lock(&n->lock);
    if (atomic_load(&n->armed) && walks)
        e.name = nemesis_walk_offer(n, w->spec, node, cause);
    if (atomic_load(&n->armed) && e.name != NULL) {
        firing_spread(n, &f);
        if (f.hold != NULL)
            answer = TRIGGER_HOLD;
        else if (!walks && !triggers_need(n, w, f.now_ns))
            answer = TRIGGER_DONE;
    }
    pthread_mutex_unlock(&n->lock);
    return answer;
}

void
nemesis_let_go(struct nemesis *n, struct nemesis_hold **hold, bool killed)
{
    struct nemesis_hold *h = TAKE(*hold);
    bool last;

    if (h == NULL)
        return;
    pthread_mutex_lock(&n->lock);
    h->killed |= killed;
    last = --h->users == 0;
    pthread_mutex_unlock(&n->lock);
    if (!last)
        return;
    h->call.wait->source->release(h->call.wait, h->call.node, h->call.call,
                                  h->killed);
    free(h);
}

/* Returns the cursor for which the next event of this wait would count, or
 * NULL. */
static const struct nemesis_cursor *
triggers_await(const struct nemesis *n, const struct trigger_wait *w)
{
    int64_t now_ns = nemesis_now_ns(n);

    for (unsigned i = 0; i < n->trigger_count; i++) {
        const struct nemesis_trigger *t = &n->triggers[i];

        if (triggers_is_open(n, t, now_ns) &&
            triggers_has_begun(n, t, now_ns) &&
            &t->cursor.chain->waits[t->cursor.link] == w &&
            now_ns >= t->cursor.from_ns)
            return n->active_count < n->options.plan->concurrent_max
                       ? &t->cursor
                       : NULL;
    }
    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_cursor *c = &n->active[i]->until;

        if (c->chain != NULL && &c->chain->waits[c->link] == w)
            return c;
    }
    return NULL;
}

static node_set
triggers_find_awaited(struct trigger_wait *w)
{
    struct nemesis *n = w->ctx;
    const struct nemesis_cursor *c;
    node_set nodes = 0;

    pthread_mutex_lock(&n->lock);
    if (atomic_load(&n->armed) && (c = triggers_await(n, w)) != NULL) {
        const struct trigger_link *l = &c->chain->trigger.links[c->link];

        nodes =
            l->where == TRIGGER_ANYWHERE ? ~(node_set)0 : cursor_nodes(n, c, l);
    }
    pthread_mutex_unlock(&n->lock);
    return nodes;
}

static void
triggers_show(struct nemesis *n, const struct event *event, unsigned node)
{
    for (size_t i = 0; i < n->chain_count; i++)
        for (unsigned k = 0; k < n->chains[i]->trigger.count; k++) {
            struct trigger_wait *w = &n->chains[i]->waits[k];

            if (w->source->observe == NULL)
                continue;
            pthread_mutex_lock(&n->lock);
            if (atomic_load(&n->armed) && n->chains[i]->armed[k])
                w->source->observe(w, event, node,
                                   triggers_await(n, w) != NULL);
            pthread_mutex_unlock(&n->lock);
        }
}

void
nemesis_note_history(struct nemesis *n, const struct event *event)
{
    const struct cluster *c = n->world.cluster;
    struct trigger_event e = {.source = &trigger_source_event,
                              .name = event->function,
                              .process = event->process};

    if (n->chain_count == 0 || event->kind > EVENT_UNKNOWN)
        return;
    n->acknowledged += event->kind == EVENT_OK;
    e.detail = trigger_outcomes[event->kind];
    for (unsigned i = 0; event->node != NULL && i < c->node_count; i++)
        if (strcmp(c->nodes[i].name, event->node) == 0)
            e.nodes = (node_set)1 << i;
    if (e.nodes != 0)
        triggers_show(n, event, node_set_at(e.nodes, 0));
    nemesis_note_event(n, &e);
}

void
nemesis_note_log(struct nemesis *n, unsigned node, const char *line)
{
    nemesis_note_event(n, &(struct trigger_event){.source = &trigger_source_log,
                                                  .nodes = (node_set)1 << node,
                                                  .name = line});
}

void
nemesis_note_status(void *ctx, unsigned node, const char *change)
{
    struct nemesis *n = ctx;
    struct trigger_event e = {.source = &trigger_source_status,
                              .nodes = (node_set)1 << node,
                              .name = change};

    if (change == NULL || nemesis_operator_caused(n, node, change)) {
        nemesis_wake(n);
        return;
    }
    nemesis_note_event(n, &e);
    if (strcmp(change, "primary") != 0 ||
        watch_event(n->world.system, TRIGGER_NEW_PRIMARY) >= 0)
        return;
    e.source = &trigger_source_system;
    e.name = TRIGGER_NEW_PRIMARY;
    nemesis_note_event(n, &e);
}

/* ---- the triggers of a plan ---- */

/* Returns its place in trigger_sources(); NULL gives their number. */
static size_t
triggers_number_source(const struct trigger_source *s)
{
    size_t i = 0;

    while (trigger_sources()[i] != s)
        i++;
    return i;
}

static struct nemesis_chain *
triggers_chain(struct nemesis *n, const json_t *json)
{
    struct nemesis_chain *c;

    for (size_t i = 0; i < n->chain_count; i++)
        if (json_equal(n->chains[i]->json, json))
            return n->chains[i];
    c = xcalloc(1, sizeof(*c));
    c->json = json;
    c->trigger = trigger_of(json);
    c->first_start = trigger_awaits_first_start(json);
    for (unsigned i = 0; i < c->trigger.count; i++) {
        const struct trigger_link *l = &c->trigger.links[i];

        c->waits[i] = (struct trigger_wait){
            .source = l->source,
            .world = &n->world,
            .spec = l->spec,
            .history = n->options.history,
            .passive = l->source->arm == NULL,
            .fire = triggers_fire,
            .awaited = triggers_find_awaited,
            .ctx = n,
            .shared = &n->shared[triggers_number_source(l->source)]};
    }
    n->chains = xrealloc(n->chains, (n->chain_count + 1) * sizeof(c));
    return n->chains[n->chain_count++] = c;
}

void
nemesis_triggers_init(struct nemesis *n)
{
    const struct plan *plan = n->options.plan;

    n->shared = xcalloc(triggers_number_source(NULL), sizeof(*n->shared));
    n->trigger_count = plan->trigger_count;
    n->triggers = xcalloc(n->trigger_count + 1, sizeof(*n->triggers));
    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];
        struct nemesis_trigger *t;

        if (e->until != NULL)
            triggers_chain(n, e->until)->ends_faults = true;
        if (e->on == NULL)
            continue;
        t = &n->triggers[e->trigger - 1];
        if (t->entry_count == 0)
            t->cursor.chain = triggers_chain(n, e->on);
        t->entries =
            xrealloc(t->entries, (t->entry_count + 1) * sizeof(*t->entries));
        t->entries[t->entry_count++] = i;
    }
}

void
nemesis_triggers_release(struct nemesis *n)
{
    for (unsigned i = 0; i < n->trigger_count; i++)
        free(n->triggers[i].entries);
    free(n->triggers);
    for (size_t i = 0; i < n->chain_count; i++)
        free(n->chains[i]);
    free(n->chains);
    for (size_t i = 0; n->shared != NULL && trigger_sources()[i] != NULL; i++)
        if (n->shared[i] != NULL)
            trigger_sources()[i]->free_shared(n->shared[i]);
    free(n->shared);
    message_log_free(n->messages);
}

int
nemesis_triggers_arm(struct nemesis *n, struct error *err)
{
    n->messages = message_log_start(&n->world);
    for (size_t i = 0; i < n->chain_count; i++) {
        struct nemesis_chain *c = n->chains[i];

        for (unsigned k = 0; k < c->trigger.count; k++) {
            struct trigger_wait *w = &c->waits[k];

            if (!w->passive && w->source->arm(w, err) < 0) {
                nemesis_triggers_disarm(n);
                return error_wrap(err, "trigger '%s'", w->source->keys[0]);
            }
            c->armed[k] = !w->passive;
        }
    }
    return 0;
}

void
nemesis_triggers_disarm(struct nemesis *n)
{
    message_log_stop(n->messages);
    for (size_t i = 0; i < n->chain_count; i++) {
        struct nemesis_chain *c = n->chains[i];

        for (unsigned k = 0; k < c->trigger.count; k++) {
            if (c->armed[k] && c->waits[k].source->disarm != NULL)
                c->waits[k].source->disarm(&c->waits[k]);
            c->armed[k] = false;
        }
    }
}

bool
nemesis_listens(const struct nemesis *n, const struct trigger_source *s)
{
    for (size_t i = 0; i < n->chain_count; i++)
        for (unsigned k = 0; k < n->chains[i]->trigger.count; k++)
            if (n->chains[i]->trigger.links[k].source == s)
                return true;
    return false;
}

bool
nemesis_triggers_wait(struct nemesis *n)
{
    bool waits;

    pthread_mutex_lock(&n->lock);
    waits = n->shot_count > 0;
    for (unsigned i = 0; i < n->trigger_count; i++)
        waits |= triggers_is_open(n, &n->triggers[i], nemesis_now_ns(n));
    pthread_mutex_unlock(&n->lock);
    return waits;
}

bool
nemesis_triggers_await(struct nemesis *n, const struct trigger_source *s)
{
    int64_t now_ns = nemesis_now_ns(n);
    bool awaits = false;

    pthread_mutex_lock(&n->lock);
    for (unsigned i = 0; i < n->trigger_count; i++) {
        const struct nemesis_trigger *t = &n->triggers[i];

        awaits |= triggers_is_open(n, t, now_ns) &&
                  triggers_has_begun(n, t, now_ns) &&
                  t->cursor.chain->trigger.links[t->cursor.link].source == s;
    }
    pthread_mutex_unlock(&n->lock);
    return awaits;
}

bool
nemesis_has_events(const struct nemesis *n)
{
    for (size_t i = 0; i < n->chain_count; i++)
        if (json_object_get(n->chains[i]->json, TRIGGER_EVIDENCE) == NULL)
            return true;
    return n->trigger_count > 0;
}

void
nemesis_await_until(struct nemesis *n, struct nemesis_active *a)
{
    if (a->entry->until == NULL)
        return;
    pthread_mutex_lock(&n->lock);
    a->until.chain = triggers_chain(n, a->entry->until);
    a->until.previous = a->fault.targets;
    pthread_mutex_unlock(&n->lock);
}
