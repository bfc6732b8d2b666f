/* SPDX-License-Identifier: Apache-2.0 */
/*
 * null: harms nothing and says so.  The control of a schedule, and the form to
 * copy for a new fault: what it does to its targets is nothing, so both proofs
 * hold at once.
 */
#include "config.h"

#include "nemesis/fault/registry.h"

static int
null_inject(struct fault *f, struct error *err)
{
    return 0;
}

static int
null_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
           struct error *err)
{
    *ret = PROOF_CONFIRMED;
    return 0;
}

static int
null_heal(struct fault *f, struct error *err)
{
    return 0;
}

const struct fault_ops fault_null_ops = {
    .name = "null",
    .description = "nothing, for control runs",
    .inject = null_inject,
    .prove = null_prove,
    .heal = null_heal,
};
