/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two faults in force on one node: each is proven by its own doing, and the end
 * of one is not the end of the other.
 *
 *   inject a, inject b; end b   -> b is healed and no longer proven, a is
 *   end a                       -> a is healed
 *
 * Once b ends by its heal, once by the undo that a dead driver left.
 */
#ifndef ORDEAL_TESTS_FAULT_PAIRS_H
#define ORDEAL_TESTS_FAULT_PAIRS_H

#include "nemesis/fault/fault.h"
#include "nemesis/fault/others.h"
#include "tests/lib/tap.h"

struct pair_fault {
    const char *name, *params;
};

struct pair {
    const struct pair_fault *fault;
    struct fault f;
    json_t *params, *undo;
    struct error err;
};

static void
pair_begin(struct pair *p, const struct pair_fault *fault,
           const struct fault_world *w, node_set targets)
{
    *p = (struct pair){.fault = fault};
    p->params = json_loads(fault->params, 0, NULL);
    CHECK(p->params != NULL);
    fault_init(&p->f, fault_find(fault->name), w, p->params);
    p->f.targets = targets;
    p->f.seed = 7;
    CHECK_OK(fault_setup(&p->f, &p->err), &p->err);
    p->undo = fault_undo_record(&p->f);
    fault_journalled(&p->f);
    CHECK_OK(fault_inject(&p->f, &p->err), &p->err);
}

static void
pair_end(struct pair *p)
{
    fault_release(&p->f);
    json_decref(p->undo);
    json_decref(p->params);
}

/* Whether the proof is 'wanted', or, with 'not', anything else. */
static void
pair_expect(struct pair *p, const struct pair *other, enum fault_phase phase,
            bool not, enum proof wanted)
{
    enum proof proof = fault_prove(&p->f, phase);

    if ((proof == wanted) == not ) {
        char *evidence = json_dumps(p->f.evidence, JSON_COMPACT);

        printf("# %s %s beside %s %s, %s: %s %.900s\n", p->fault->name,
               p->fault->params, other->fault->name, other->fault->params,
               phase == FAULT_EFFECT ? "effect" : "healed", proof_name(proof),
               evidence);
        free(evidence);
    }
    CHECK((proof == wanted) != not );
}

static void
pair_check(const struct fault_world *w, node_set targets,
           const struct pair_fault *first, const struct pair_fault *second,
           bool by_undo)
{
    struct pair a, b;

    pair_begin(&a, first, w, targets);
    pair_expect(&a, &a, FAULT_EFFECT, false, PROOF_CONFIRMED);
    pair_begin(&b, second, w, targets);
    pair_expect(&b, &a, FAULT_EFFECT, false, PROOF_CONFIRMED);
    pair_expect(&a, &b, FAULT_EFFECT, false, PROOF_CONFIRMED);
    if (by_undo)
        CHECK_OK(fault_undo(w, b.undo, &b.err), &b.err);
    else
        CHECK_OK(fault_heal(&b.f, &b.err), &b.err);
    pair_expect(&b, &a, FAULT_HEALED, false, PROOF_CONFIRMED);
    pair_expect(&b, &a, FAULT_EFFECT, true, PROOF_CONFIRMED);
    pair_expect(&a, &b, FAULT_EFFECT, false, PROOF_CONFIRMED);
    CHECK_OK(fault_heal(&a.f, &a.err), &a.err);
    pair_expect(&a, &b, FAULT_HEALED, false, PROOF_CONFIRMED);
    pair_end(&b);
    pair_end(&a);
}

/*
 * Two that take the same thing of a node are never in force on one.  Whoever
 * undoes what a dead driver left undoes all of it: also that the daemon is
 * down.
 */
UNUSED static bool
pair_may_be(const struct pair_fault *a, const struct pair_fault *b,
            bool by_undo)
{
    const struct fault_ops *x = fault_find(a->name), *y = fault_find(b->name);

    return x != y && (x->takes & y->takes) == 0 &&
           !(by_undo && (x->hides & FAULT_HOLDS_DAEMON));
}

#endif
