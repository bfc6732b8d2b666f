/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What happened on all nodes of a run, as one list of moments:
 *
 *   notes, faults, nodes.log, operations --> moments, by cost
 *       --> as many as fit the page, which timeline.js draws
 *       --> a few lines before the violation, for the terminal and the issue
 *
 * A moment's cost is its distance in seconds from the nearest step of the
 * violation, or else from the worst outages and the end of the run.  A log
 * line's is multiplied by how often its node logged that template, so rare
 * lines come first.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_TIMELINE_H
#define ORDEAL_ARTIFACTS_PAGE_TIMELINE_H

#include "artifacts/page/page.h"

#define TIMELINE_LINES_MAX 20u
#define TIMELINE_ANCHORS_MAX 16u
/* An excerpt prefers events within so many seconds of the violation. */
#define TIMELINE_NEAR_S 5.0

enum moment_kind {
    MOMENT_WITNESS, /* an operation of the leading finding */
    MOMENT_FAULT,
    MOMENT_PRIMARY, /* a node is first seen as the primary of a term */
    MOMENT_ROLE,    /* any other change of its role or term */
    MOMENT_SAMPLE,  /* a status without such a change */
    MOMENT_PROCESS, /* a daemon started or exited */
    MOMENT_DIGEST,
    MOMENT_LOG,
    MOMENT_CLIENT, /* any attempt near the violation */
    MOMENT_KIND_COUNT,
};

struct moment {
    int64_t time_ns;
    double cost; /* negative: it is the violation */
    const char *node, *text;
    const char *file; /* of a log line */
    json_t *more;     /* what timeline.js needs to draw it, or NULL */
    uint32_t template;
    uint8_t kind;
    bool far;
};

struct timeline {
    const struct page *page;
    int64_t anchors_ns[TIMELINE_ANCHORS_MAX];
    unsigned anchor_count;
    int64_t until_ns; /* when the violation was complete */
    struct moment *moments;
    size_t count, cap;
    char *logs; /* the text of nodes.log, or NULL */
    struct arena arena;
};

/* 'clients' adds MOMENT_CLIENT, which takes a pass over the history. */
void timeline_init(struct timeline *t, const struct page *p, bool clients);
void timeline_release(struct timeline *t);

/* Borrows the texts. The result is valid until the next call. */
struct moment *timeline_add(struct timeline *t, enum moment_kind kind,
                            int64_t time_ns, const char *node,
                            const char *text);

int timeline_compare_cost(const void *a, const void *b);

/* fault-moments.c: adds the faults that were injected. */
void timeline_add_faults(struct timeline *t);

/* logs.c: adds the lines of nodes.log. */
void timeline_add_logs(struct timeline *t);

/* excerpt.c: appends the moments as a JSON object of bounded size. */
void timeline_json(const struct timeline *t, struct buf *out);
/* excerpt.c: appends at most 'lines' lines of plain text up to the violation,
 * with something of each node. 'only' is a kind, or MOMENT_KIND_COUNT. */
void timeline_text(const struct timeline *t, enum moment_kind only,
                   unsigned lines, struct buf *out);

#endif
