/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate's report.html. It needs no other file: it has the decision, the
 * candidate, and each failure with its witness and its scenario. Its links to
 * bundles are relative, so they work in a copy of the output directory.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_PAGE_PAGE_H
#define ORDEAL_HARNESS_GATE_PAGE_PAGE_H

#include "base/buf.h"
#include "harness/suites/gate/state.h"

struct gate_page {
    struct buf *out;
    const struct gate_state *state;
    const struct ledger *ledger;
    const char *dir;
    const struct error *failure; /* what stopped the gate, or ERROR_NONE */
};

void gate_page_render(const struct gate_page *p);

void gate_page_put_commit(const struct gate_page *p);

/* Appends the build, and what changed since the last pass. */
void gate_page_put_candidate(const struct gate_page *p);

/* Appends a section for each failed row, and for each finding of the hunt. */
void gate_page_put_failures(const struct gate_page *p);

/* Appends 'text', as a link to the report in 'dir' (may be NULL) if that
 * exists. */
void gate_page_put_link(const struct gate_page *p, const char *dir,
                        const char *text);

#endif
