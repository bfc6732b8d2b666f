/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A counter whose replicas agree in the end: while it runs a read may show
 * anything, but once all is quiet it shows the sum of what was added.  A
 * guarantee over the whole history, so exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

static enum decoded
pn_counter_decode(struct calls *c, const struct record *invoke,
                  const struct record *end, struct call *ret, struct error *err)
{
    enum decoded decoded = model_counter.decode(c, invoke, end, ret, err);

    if (decoded == DECODED_ERROR || decoded == DECODED_DROP) {
        return decoded;
    }
    if (ret->function == COUNTER_READ) {
        ret->function = PN_COUNTER_READ;
        ret->b = invoke->final || end->final;
    } else {
        ret->function = PN_COUNTER_ADD;
        ret->result = VALUE_ABSENT;
    }
    return decoded;
}

static void
pn_counter_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    bool read = c->function[call] == PN_COUNTER_READ;

    buf_puts(out, read ? c->b[call] ? "final read" : "read" : "add");
    model_words_key(c, call, out);
    if (!read) {
        buf_puts(out, " ");
        model_words_value(c, c->a[call], out);
    }
    model_words_result(c, call, out);
}

static const char *const pn_counter_functions[] = {
    [PN_COUNTER_ADD] = "add", [PN_COUNTER_READ] = "read", NULL};
static const char *const pn_counter_aliases[] = {"g-counter",
                                                 "eventual-counter", NULL};

static const struct engine_ops *const pn_counter_exact[] = {&engine_pn_counter,
                                                            NULL};

const struct model_ops model_pn_counter = {
    .name = "pn-counter",
    .description = "a counter whose replicas agree in the end",
    .aliases = pn_counter_aliases,
    .functions = pn_counter_functions,
    .mute = 1u << PN_COUNTER_ADD,
    .pairs = true,
    .decode = pn_counter_decode,
    .access = access_pn_counter,
    .initial = model_initial_int,
    .describe = pn_counter_describe,
    .exact = pn_counter_exact,
};
