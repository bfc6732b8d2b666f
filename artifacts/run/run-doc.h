/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The report of a run, for its terminal, summary.md, report.html and 'ordeal
 * serve'. It begins with what happened and what to do next. Then come the
 * promises that were broken or have held, and what was not tested. Files add
 * the proof, the pictures and the details.
 *
 * Threads: independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_RUN_RUN_DOC_H
#define ORDEAL_ARTIFACTS_RUN_RUN_DOC_H

#include <jansson.h>

#include "artifacts/doc/doc.h"
#include "artifacts/page/figures.h"

#define RUN_INDENT 8 /* the width of labels on a terminal */
#define RUN_SUMMARY "summary.md"

struct run_source {
    const char *dir; /* of the bundle; what it lacks, the report lacks */
    /* The bundle's, or what it is going to be. */
    const struct manifest *manifest;
    const json_t *analysis; /* NULL: that of the bundle */
    const json_t *suspects; /* NULL: those of the manifest */
    /* How commands name the bundle. NULL suits a file inside it, which may be
     * moved: its commands have ".", and a page replaces that by its place. */
    const char *path;
    bool is_served; /* its page may link to what only a server has */
    /* The directory of its gate or hunt, and the state there; or NULL. */
    const char *parent;
    const json_t *parent_state;
    /* NULL builds the report for files. A terminal needs less of the bundle. */
    const struct doc_layout *terminal;
    bool verbose;
    bool brief; /* the terminal gets a pass in few lines */
};

/* The owner of a run adds what only it knows to the last three. */
struct run_doc {
    struct doc *root;
    struct run_figures figures; /* known only for files */
    struct doc *untested, *notes, *end;
};

struct run_doc run_doc_new(const struct run_source *source);
/* The same, with the gate or hunt that the bundle itself points to. */
struct run_doc run_doc_with_parent(struct run_source source);
void run_doc_release(struct run_doc *d);

/* Returns "violation: SCENARIO". The caller frees. */
char *run_title(const struct manifest *manifest);

/* Each writes a file that lies in 'dir'. The page needs no other file. */
void run_write_summary(struct buf *out, const struct run_doc *d,
                       const char *dir);
void run_write_page(struct buf *out, const struct run_doc *d,
                    const struct manifest *manifest, const char *dir);

#endif
