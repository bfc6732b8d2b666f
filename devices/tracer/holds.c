/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the first thread that reaches a site of a hold stays stopped,
 * until the hold is released. Other threads pass.
 *
 * A stopped thread of Go would stop all others at the next garbage collection.
 * So the goroutine yields instead, again and again. Most Go functions have this
 * shape, and the call yields if the stack's limit asks for a preemption:
 *
 *   entry:  cmp limit, sp;  jbe yield;  ...
 *   yield:  save arguments;  call morestack;  load arguments
 *   back:   jmp entry
 *
 * A breakpoint at 'back' sends the held goroutine to 'yield' again.
 *
 * Failure modes: a hold whose driver is gone ends with its lease.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/ptrace.h>

#include "base/clock.h"
#include "devices/tracer/internal.h"

constexpr long GO_STACK_PREEMPT = -1314;
constexpr uint64_t GO_STACK_LIMIT_OFFSET = 16; /* in the runtime's struct g */
constexpr size_t GO_CHECK_BYTES = 48;
constexpr size_t GO_YIELD_BYTES = 400;
/* Between two yields, so that the loop takes little CPU time. */
constexpr int64_t GO_YIELD_NS = NS_PER_MS;

#define FOR_EACH_HOLD(h, tracer)                                               \
    for (struct hold *h = (tracer)->holds;                                     \
         h < (tracer)->holds + TRACER_HOLDS_MAX; h++)

/* ---- goroutines ---- */

/* Returns where a jump of 'size' bytes at 'address' leads. */
static uint64_t
holds_jump_target(const uint8_t *jump, uint64_t address, size_t size)
{
    int32_t distance = (int8_t)jump[1];

    if (size > 2)
        memcpy(&distance, jump + size - sizeof(distance), sizeof(distance));
    return address + size + (uint64_t)(int64_t)distance;
}

/* Fills 'yield' and 'back', if a function of that shape begins at 'entry'. */
static bool
holds_find_loop(struct hold *h, const struct thread *t, uint64_t entry)
{
    uint8_t code[GO_YIELD_BYTES];

    h->yield = h->back = 0;
    if (!breakpoints_read(t, entry, code, GO_CHECK_BYTES))
        return false;
    h->g_in_tls = code[0] == 0x64; /* before Go 1.17 */
    for (size_t i = 0; h->yield == 0 && i + 9 <= GO_CHECK_BYTES; i++) {
        const uint8_t *jump = code + i + 3;

        if (code[i] != 0x3b || code[i + 2] != GO_STACK_LIMIT_OFFSET)
            continue;
        if (jump[0] == 0x76)
            h->yield = holds_jump_target(jump, entry + i + 3, 2);
        else if (jump[0] == 0x0f && jump[1] == 0x86)
            h->yield = holds_jump_target(jump, entry + i + 3, 6);
    }
    if (h->yield == 0 || !breakpoints_read(t, h->yield, code, sizeof(code)))
        return false;
    /* The call has five bytes. */
    for (size_t i = 5; h->back == 0 && i + 5 <= sizeof(code); i++)
        if ((code[i] == 0xeb || code[i] == 0xe9) &&
            holds_jump_target(code + i, h->yield + i,
                              code[i] == 0xeb ? 2 : 5) == entry)
            h->back = h->yield + i;
    return h->back != 0;
}

static uint64_t
holds_read_goroutine(const struct hold *h, const struct thread *t)
{
    long tls = ptrace(PTRACE_PEEKUSER, t->id, TRACER_REGISTER(fs_base), 0L);

    return (uint64_t)(h->g_in_tls ? ptrace(PTRACE_PEEKDATA, t->id, tls - 8, 0L)
                                  : ptrace(PTRACE_PEEKUSER, t->id,
                                           TRACER_REGISTER(r14), 0L));
}

static void
holds_yield(const struct tracer *tr, const struct hold *h, struct thread *t)
{
    ptrace(PTRACE_POKEDATA, t->id, h->goroutine + GO_STACK_LIMIT_OFFSET,
           GO_STACK_PREEMPT);
    ptrace(PTRACE_POKEUSER, t->id, TRACER_REGISTER(rip), t->base + h->yield);
    t->parked_until_ns = tr->now_ns + GO_YIELD_NS;
}

bool
holds_pass_loop(struct tracer *tr, struct thread *t, uint64_t address)
{
    const struct hold *loop = NULL;

    FOR_EACH_HOLD (h, tr) {
        if (h->goroutine == 0 || h->process != t->process || h->back != address)
            continue;
        loop = h;
        if (holds_read_goroutine(h, t) == h->goroutine) {
            holds_yield(tr, h, t);
            return true;
        }
    }
    if (loop != NULL)
        ptrace(PTRACE_POKEUSER, t->id, TRACER_REGISTER(rip),
               t->base + loop->caught->address);
    return loop != NULL;
}

/* ---- catching ---- */

static struct hold *
holds_find(struct tracer *tr, const char *key)
{
    FOR_EACH_HOLD (h, tr)
        if (strcmp(h->key, key) == 0)
            return h;
    return NULL;
}

static bool
holds_is_holding(const struct tracer *tr, const struct hold *h)
{
    const struct thread *t =
        threads_find(tr, h->goroutine != 0 ? h->process : h->thread);

    return h->caught != NULL && t != NULL &&
           (h->goroutine != 0 || t->parked_until_ns == TRACER_NEVER);
}

static void
holds_reply(const struct tracer *tr, const struct hold *h, int client)
{
    if (h == NULL || h->caught == NULL)
        tracer_send(client, "{}");
    else
        tracer_send(client, "{\"site\":%td,\"thread\":%d,\"goroutine\":%s}",
                    h->caught - h->sites,
                    holds_is_holding(tr, h) ? (int)h->thread : 0,
                    h->goroutine != 0 ? "true" : "false");
}

static void
holds_reply_to_waiter(const struct tracer *tr, struct hold *h)
{
    if (h->waiter >= 0)
        holds_reply(tr, h, h->waiter);
    h->waiter = -1;
}

void
holds_offer(struct tracer *tr, struct thread *t, uint64_t address)
{
    FOR_EACH_HOLD (h, tr) {
        for (size_t i = 0; h->caught == NULL && i < h->count; i++) {
            if (h->sites[i].program != t->program->id ||
                h->sites[i].address != address)
                continue;
            h->caught = &h->sites[i];
            h->thread = t->id;
            h->process = t->process;
            t->parked_until_ns = TRACER_NEVER;
            if (t->program->kind == EXECUTABLE_GO &&
                holds_find_loop(h, t, address) && breakpoints_set(t, h->back)) {
                h->goroutine = holds_read_goroutine(h, t);
                holds_yield(tr, h, t);
            }
            holds_reply_to_waiter(tr, h);
            /* Another hold may wait for the next thread. */
            holds_arm(tr, t);
            return;
        }
    }
}

void
holds_arm(struct tracer *tr, struct thread *t)
{
    FOR_EACH_HOLD (h, tr)
        for (size_t i = 0; h->caught == NULL && i < h->count; i++)
            if (h->sites[i].program == t->program->id)
                breakpoints_set(t, h->sites[i].address);
}

static void
holds_parse_sites(struct hold *h, char *text)
{
    for (const char *word;
         h->count < TRACER_SITES_MAX && (word = strsep(&text, ",")) != NULL;) {
        struct hold_site *s = &h->sites[h->count];

        h->count +=
            sscanf(word, "%" SCNx64 ":%" SCNx64, &s->program, &s->address) == 2;
    }
}

void
holds_catch(struct tracer *tr, int client, char *words)
{
    const char *key = strsep(&words, " "), *ms = strsep(&words, " ");
    struct hold *h = holds_find(tr, key) ?: holds_find(tr, "");

    if (h == NULL || words == NULL || key[0] == '\0' ||
        strlen(key) >= sizeof(h->key)) {
        holds_reply(tr, NULL, client);
        return;
    }
    if (h->key[0] == '\0') {
        memcpy(h->key, key, strlen(key) + 1);
        holds_parse_sites(h, words);
        threads_each_process(tr, holds_arm);
    }
    h->lease_ns = tr->now_ns + TRACER_LEASE_NS;
    h->waiter = client;
    h->waiter_until_ns = tr->now_ns + strtol(ms, NULL, 10) * NS_PER_MS;
    if (h->caught != NULL)
        holds_reply_to_waiter(tr, h);
}

void
holds_describe(struct tracer *tr, int client, const char *key)
{
    struct hold *h = key[0] == '\0' ? NULL : holds_find(tr, key);

    if (h != NULL)
        h->lease_ns = tr->now_ns + TRACER_LEASE_NS;
    holds_reply(tr, h, client);
}

/* Its breakpoints go as threads reach them. */
static void
holds_end(struct tracer *tr, struct hold *h)
{
    if (h->goroutine == 0 && holds_is_holding(tr, h))
        threads_resume(tr, threads_find(tr, h->thread), 0);
    h->caught = NULL;
    holds_reply_to_waiter(tr, h);
    memset(h, 0, sizeof(*h));
}

void
holds_release(struct tracer *tr, const char *key)
{
    struct hold *h = key[0] == '\0' ? NULL : holds_find(tr, key);

    if (h != NULL)
        holds_end(tr, h);
}

void
holds_forget_client(struct tracer *tr, int client)
{
    FOR_EACH_HOLD (h, tr)
        if (h->waiter == client)
            h->waiter = -1;
}

int64_t
holds_tick(struct tracer *tr)
{
    int64_t next_ns = TRACER_NEVER;

    FOR_EACH_HOLD (h, tr) {
        if (h->key[0] != '\0' && h->lease_ns <= tr->now_ns)
            holds_end(tr, h);
        if (h->key[0] == '\0')
            continue;
        if (h->waiter_until_ns <= tr->now_ns)
            holds_reply_to_waiter(tr, h);
        next_ns =
            MIN(next_ns, h->waiter >= 0 ? h->waiter_until_ns : h->lease_ns);
    }
    return next_ns;
}
