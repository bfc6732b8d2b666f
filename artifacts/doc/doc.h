/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The report of a run, a gate or a hunt, as a tree. Its content is stated once;
 * the writers of text, Markdown and HTML know only the kinds of node.
 *
 * A block has a line: its own text, and then its spans. Further blocks may lie
 * below it. Writers leave out what is empty: a fact without text, a section
 * without blocks, a table without rows, a column without values. All texts are
 * untrusted, and the writers quote them.
 *
 *   CLEANUP(doc_free_p) struct doc *d = doc_new();
 *   struct doc *s = doc_add(d, DOC_SECTION, "Next steps");
 *
 *   doc_add(doc_fact(s, "shrink", NULL), DOC_COMMAND, "ordeal shrink %s", dir);
 *   doc_link(doc_only(doc_fact(s, "log", NULL), DOC_FILES), path, "n1.log");
 *
 * Threads: one for each tree.
 */
#ifndef ORDEAL_ARTIFACTS_DOC_DOC_H
#define ORDEAL_ARTIFACTS_DOC_DOC_H

#include "base/buf.h"
#include "base/collections.h"
#include "base/error.h"

#define DOC_BYTES_MAX (SIZE_MAX / 2)

enum doc_kind {
    /* Blocks. */
    DOC_SECTION,   /* its line, if any, is a heading; terminals omit that */
    DOC_CARD,      /* one finding; terminals show the heading, too */
    DOC_FOLD,      /* files show only its line, until that is clicked */
    DOC_PARAGRAPH, /* plain sentences */
    DOC_FACT,      /* a label and a line */
    DOC_ITEM,      /* of a list; only terminals need its label */
    DOC_LINES,     /* its text keeps its line breaks and spaces */
    DOC_TABLE,     /* its line names it for screen readers */
    DOC_ROW,       /* the first one of a table has the titles */
    DOC_CELL,
    DOC_FIGURE, /* trusted HTML, for pages only */
    /* Spans. */
    DOC_PLAIN,
    DOC_STRONG,
    DOC_DIM,
    DOC_CODE,
    DOC_COMMAND, /* one line that works when pasted in the project's folder */
    DOC_TAG,     /* a state in a word or two, which pages colour */
    DOC_PATH,    /* in a command: a file that moves with the report */
    DOC_LINK,
};

enum doc_medium {
    DOC_SCREEN = 1,   /* a terminal, where all must fit one screen */
    DOC_LOG = 2,      /* a pipe, or a terminal with --verbose */
    DOC_MARKDOWN = 4, /* summary.md */
    DOC_PAGE = 8,     /* report.html and 'ordeal serve' */
    DOC_TEXT = DOC_SCREEN | DOC_LOG,
    DOC_FILES = DOC_MARKDOWN | DOC_PAGE,
    DOC_DETAIL = DOC_LOG | DOC_FILES,
    DOC_ALL = DOC_TEXT | DOC_FILES,
};

/* A node owns all that it points to. */
struct doc {
    enum doc_kind kind;
    unsigned media; /* that show it; at first all */
    struct buf text;
    LIST_OF(struct doc) parts;
    char *label;
    char *target;  /* a file; of a link also a URL, or NULL: this page */
    char *anchor;  /* of a link: an id in its target, or NULL */
    bool is_right; /* a cell of the first row: its column has numbers */
    /* Pages only; each may be NULL. */
    char *id, *class, *tooltip;
    /* How a block of the root gives way on a screen (struct glance_part). */
    unsigned weight;
    bool optional, whole;
    const char *rest_label; /* borrowed */
    /* A root that reports a pass is brief: it gets GLANCE_BRIEF_ROWS, even in a
     * pipe. */
    bool is_brief;
};

/* Returns a root: a section whose line is the report's title. */
struct doc *doc_new(void);
void doc_free_p(struct doc **d);

/* Each appends a node, and returns it. 'fmt' may be NULL. */
struct doc *doc_add(struct doc *parent, enum doc_kind kind, const char *fmt,
                    ...) PRINTF_LIKE(3, 4);
struct doc *doc_fact(struct doc *parent, const char *label, const char *fmt,
                     ...) PRINTF_LIKE(3, 4);
struct doc *doc_item(struct doc *parent, const char *label, const char *fmt,
                     ...) PRINTF_LIKE(3, 4);
/* It is plain text where the target is NULL or does not exist. */
struct doc *doc_link(struct doc *parent, const char *target, const char *fmt,
                     ...) PRINTF_LIKE(3, 4);
/* Appends the report's first sentence, which says what happened, and returns
 * its span. A screen shows it whole, so a long text is cut; an optional one,
 * only if all else fits. */
struct doc *doc_sentence(struct doc *root, const char *text, bool optional);
/* Appends a path to a command. A page replaces it by the file's present place,
 * so that the command also works in a copy. */
struct doc *doc_path(struct doc *command, const char *path);
/* Appends " --output DIR" to a command. Only a page needs it for the default.
 */
void doc_output(struct doc *command, const char *dir);
/* The same for the output directory of a gate or hunt, if that lies in one. */
void doc_output_of(struct doc *command, const char *campaign);
/* Moves all blocks but the first one that files show into a fold. */
void doc_fold_rest(struct doc *section, const char *title);
/* Appends a text from a user, which is a link if it is an http(s) URL. */
void doc_web_link(struct doc *parent, const char *text);
/* Appends a link to each of these files that 'dir' has. */
void doc_link_files(struct doc *parent, const char *dir,
                    const char *const names[], size_t count);
/* Appends an item for each line of the text. */
void doc_items(struct doc *parent, const char *label, const char *text);
/* 'titles' is like "class|>faults", where '>' marks a column of numbers. */
struct doc *doc_table(struct doc *parent, const char *name, const char *titles);
#define doc_row(table) doc_add(table, DOC_ROW, NULL)
#define doc_cell(row, ...) doc_add(row, DOC_CELL, __VA_ARGS__)
/* Returns the buffer of a new node, for functions that append to one. */
#define doc_buf(parent, kind) (&doc_add(parent, kind, NULL)->text)

/* Each returns the node that it has changed. */
struct doc *doc_only(struct doc *d, unsigned media);
struct doc *doc_weigh(struct doc *d, unsigned weight, bool optional);
struct doc *doc_mark(struct doc *d, const char *id, const char *class);

/* ---- writers ---- */

struct doc_layout {
    enum doc_medium medium; /* DOC_SCREEN or DOC_LOG */
    size_t width;           /* 0: lines are not wrapped */
    size_t indent;          /* the width of labels */
};

struct doc_layout doc_layout_of_stdout(size_t indent);
void doc_write_text(struct buf *out, const struct doc *root,
                    struct doc_layout layout);

/* Where a file is read. Its links are relative to 'dir', unless there is a
 * 'url': that returns a file's address or NULL, which the caller frees. */
struct doc_place {
    const char *dir;
    char *(*url)(void *ctx, const char *path);
    void *ctx;
};

void doc_write_markdown(struct buf *out, const struct doc *root,
                        const struct doc_place *place);
/* Writes what belongs into <main>. */
void doc_write_html(struct buf *out, const struct doc *root,
                    const struct doc_place *place);
/* Writes a whole page, which needs no other file. */
void doc_write_page(struct buf *out, const struct doc *root,
                    const struct doc_place *place);

/* Writes summary.md and report.html into the directory. */
int doc_save(const struct doc *root, const char *dir, struct error *err);

#endif
