/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a run's report. Each appends its blocks to 'd'. */
#ifndef ORDEAL_ARTIFACTS_RUN_SECTIONS_H
#define ORDEAL_ARTIFACTS_RUN_SECTIONS_H

#include "artifacts/page/page.h"

/* ---- verdict.c: what a terminal shows too ---- */

bool verdict_is_canary(const struct page *p);
void verdict_add_title(struct doc *root, const struct page *p);
/* What was found, the next command, and the promises that were broken. */
void verdict_add_story(struct doc *root, const struct page *p);
void verdict_add_held(struct doc *root, const struct page *p);
void verdict_add_reasons(struct doc *root, const struct page *p);
/* What a terminal has in place of the pictures. */
void verdict_add_proof(struct doc *root, const struct page *p);
void verdict_add_hints(struct doc *d, const struct page *p);
void verdict_add_evidence(struct doc *root, const struct page *p);

/* ---- next.c: commands and links ---- */

/* Adds the one command that helps most after a violation. */
void next_add_first(struct doc *root, const struct page *p);
void next_add_section(struct doc *root, const struct page *p);
void next_add_parent(struct doc *root, const struct page *p);

/* ---- details.c ---- */

void details_add_gaps(struct doc *list, const struct page *p);
void details_add_errors(struct doc *d, const struct page *p);
void details_add_all(struct doc *root, const struct page *p);

#endif
