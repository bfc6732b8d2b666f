/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"
#include "base/program/exchange.h"
#include "deployment/note.h"
#include "harness/load/load-internal.h"

/* An impatient attempt is not meant to see the end of its job. A refused login
 * or setup request hides nothing. */
static bool
misreads_counts(const struct delivery *p)
{
    const struct attempt_result *r = &p->result;

    return r->misread && p->windowed && !(r->transient && p->timeout_ns > 0) &&
           (r->kind == EVENT_UNKNOWN || r->http_status < 300);
}

static bool
misreads_fault_explains(const struct delivery *p, uint64_t faults_ended)
{
    struct load *l = p->by->load;

    return load_faults_active(l) ||
           load_faults_ended(l) > (p->result.transient ? 0 : faults_ended);
}

static void
misreads_drop_result(struct delivery *p)
{
    static const char *const kept[] = {EXCHANGE_TEXT, EXCHANGE_CAPTURES};
    struct attempt_result *r = &p->result;
    struct fields exchange = {0};

    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        const struct value *v = fields_get(&r->fields, kept[i]);

        if (v != NULL)
            fields_set(&p->by->arena, &exchange, kept[i], *v);
    }
    r->kind = EVENT_UNKNOWN;
    r->fields = exchange;
    r->position.known = false;
}

static void
misreads_note_doubt(const struct delivery *p)
{
    struct note note = {.name = "doubt"};

    note_text(&note, "function", p->op->function);
    note_text(&note, "text", p->result.error);
    note_record(&note, p->by->load->o.history);
}

void
misreads_settle_doubt(struct delivery *p, uint64_t faults_ended)
{
    struct load *l = p->by->load;
    struct misreads *m = &l->misreads;
    struct attempt_result *r = &p->result;
    const char *function = p->op->function;
    bool explained, first;
    uint64_t bit;

    if (r->kind != EVENT_OK || !r->misread)
        return;
    bit = UINT64_C(1) << bytes_hash(function, strlen(function), r->transient) %
                             64;
    explained = misreads_fault_explains(p, faults_ended);
    pthread_mutex_lock(&l->lock);
    first = (m->usual & bit) == 0;
    if (!first || !explained) {
        m->usual |= bit;
        if (m->doubted++ == 0)
            snprintf(m->doubt, sizeof(m->doubt), "'%s': %s", function,
                     r->error);
    }
    pthread_mutex_unlock(&l->lock);
    if (first && explained) {
        misreads_drop_result(p);
        return;
    }
    if (first && l->o.tamper == NULL) /* a canary's lies must be found */
        misreads_note_doubt(p);
    r->error = NULL;
    r->misread = r->transient = r->again = false;
}

void
misreads_observe(const struct delivery *p, uint64_t faults_ended)
{
    struct load *l = p->by->load;
    struct misreads *m = &l->misreads;
    bool transient = p->result.transient, explained, first_unexplained;

    if (!misreads_counts(p))
        return;
    explained = misreads_fault_explains(p, faults_ended);
    pthread_mutex_lock(&l->lock);
    first_unexplained = !explained && m->unexplained++ == 0;
    if (m->count++ == 0 || first_unexplained)
        snprintf(m->example, sizeof(m->example), "'%s': %s", p->op->function,
                 p->result.error);
    m->early_reads +=
        !explained && !transient && faults_ended == 0 && !p->op->mutation;
    pthread_mutex_unlock(&l->lock);
    if (first_unexplained)
        log_warning("load", "a response to '%s' was not understood: %s",
                    p->op->function, p->result.error);
}

struct misreads
misreads_of(struct load *l)
{
    struct misreads copy = {0};

    if (l == NULL)
        return copy;
    pthread_mutex_lock(&l->lock);
    copy = l->misreads;
    pthread_mutex_unlock(&l->lock);
    return copy;
}
