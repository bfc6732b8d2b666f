/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The controls of a schedule. 'load' changes the clients' rate for its
 * duration, and 'end-window' ends the window early.
 */
#include "config.h"

#include <math.h>

#include "base/json-get.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"

#define CONTROL_RATE_MIN 0.001

static int
control_load_setup(struct fault *f, struct error *err)
{
    static const struct {
        const char *word;
        double rate;
    } words[] = {{"usual", NAN},
                 {"none", 0},
                 {"max", INFINITY},
                 {"burst", CONTROL_RATE_BURST},
                 {"backlog", CONTROL_RATE_BACKLOG}};
    const json_t *given = json_object_get(f->params, "rate");
    double *rate = f->state;

    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        *rate = words[i].rate;
        if (json_string_is(given, words[i].word))
            return 0;
    }
    *rate = json_number_value(given);
    if (*rate >= CONTROL_RATE_MIN)
        return 0;
    return error_key(err, "rate",
                     "rate: must be 'usual', 'none', 'max', 'burst', 'backlog' "
                     "or a positive "
                     "number of operations per second");
}

static int
control_load_inject(struct fault *f, struct error *err)
{
    f->world->set_rate(f->world->ctx, *(double *)f->state);
    return 0;
}

static int
control_load_heal(struct fault *f, struct error *err)
{
    f->world->set_rate(f->world->ctx, NAN);
    return 0;
}

/* Idempotent, so it is the heal too. */
static int
control_end_window(struct fault *f, struct error *err)
{
    f->world->end_window(f->world->ctx);
    return 0;
}

static int
control_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    *ret = PROOF_CONFIRMED;
    return 0;
}

static const struct fault_parameter control_load_parameters[] = {
    {"rate", PARAMETER_OWN,
     .help = "The clients' operations per second, or 'none', 'max', 'usual', "
             "'burst' or 'backlog'."},
    {0},
};

const struct fault_ops control_load_ops = {
    .name = "load",
    .description = "clients fall silent, burst or change their rate (a "
                   "control, for scenario files)",
    .control = true,
    .exclusive = true,
    .parameters = control_load_parameters,
    .state_size = sizeof(double),
    .setup = control_load_setup,
    .inject = control_load_inject,
    .prove = control_prove,
    .heal = control_load_heal,
};

const struct fault_ops control_end_window_ops = {
    .name = "end-window",
    .description = "the window ends early (a control, for scenario files)",
    .control = true,
    .inject = control_end_window,
    .prove = control_prove,
    .heal = control_end_window,
};
