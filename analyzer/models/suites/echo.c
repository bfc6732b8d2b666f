/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maelstrom's echo workload: each response repeats the text of its request,
 * alone or in the field 'echo'.  The model is stateless.
 */
#include "config.h"

#include "analyzer/calls/decode.h"
#include "analyzer/models/registry.h"

static enum decoded
echo_decode(struct calls *c, const struct record *invoke,
            const struct record *end, struct call *ret, struct error *err)
{
    const struct tree *echo;

    if (!model_named_function(c, invoke, NULL, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    ret->used = USED_VALUE | USED_ANSWER;
    if (model_ended(end) != ENDED_OK) {
        return DECODED_DROP;
    }
    ret->a = model_value_or_nil(c, invoke->value);
    ret->result = model_value_or_nil(c, end->value);
    echo = tree_get(end->value, "echo");
    if (echo != NULL && ret->result != ret->a) {
        ret->result = model_value_or_nil(c, echo);
    }
    return DECODED_CALL;
}

static bool
echo_step(const struct calls *c, uint32_t call, const struct model_state *in,
          struct model_state *out)
{
    model_state_copy(out, in);
    return c->complete[call] == CALL_OPEN || c->result[call] == c->a[call];
}

static bool
echo_pure(const struct calls *c, uint32_t call)
{
    return true;
}

static void
echo_describe_state(const struct calls *c, const struct model_state *s,
                    struct buf *out)
{
    buf_puts(out, "each response must repeat its request");
}

static const char *const echo_functions[] = {"echo", NULL};

const struct model_ops model_echo = {
    .name = "echo",
    .description = "each response repeats its request",
    .functions = echo_functions,
    .decode = echo_decode,
    .init = model_init_empty,
    .step = echo_step,
    .pure = echo_pure,
    .describe_state = echo_describe_state,
};
