/* SPDX-License-Identifier: Apache-2.0 */
/* What the writers of a report share. */
#ifndef ORDEAL_ARTIFACTS_DOC_WRITER_H
#define ORDEAL_ARTIFACTS_DOC_WRITER_H

#include "artifacts/doc/doc.h"

struct doc_list {
    LIST_OF(const struct doc);
};

static inline void
doc_list_release(struct doc_list *l)
{
    list_release(&l->list);
}

/* Each returns those parts that the medium shows and that are not empty. */
struct doc_list doc_spans(const struct doc *d, enum doc_medium medium);
struct doc_list doc_blocks(const struct doc *d, enum doc_medium medium);

/* Returns the node's line without markup and control characters. The caller
 * frees. */
char *doc_line(const struct doc *d, enum doc_medium medium);

/* The cells of a table, without its empty rows and columns. */
struct doc_grid {
    const struct doc **cells; /* row after row; none is NULL */
    struct doc_list rows;
    size_t columns;
};

struct doc_grid doc_grid(const struct doc *table, enum doc_medium medium);
void doc_grid_release(struct doc_grid *g);

/* Returns the address of a link, or NULL. The caller frees. */
char *doc_url(const struct doc *link, const struct doc_place *place);

#endif
