/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rarest lines that a node logged around some moments.  nodes.log has the
 * lines of all nodes with the time at which each arrived; a bundle without it
 * has logs without times, whose last lines are shown as what they are.
 */
#include "config.h"

#include <dirent.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/page/page.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/file.h"
#include "base/log-template.h"
#include "base/map.h"
#include "base/text/quote.h"

#define LOGS_LINES_MAX 8u
#define LOGS_NEAR_S 5.0
#define LOGS_LINE_BYTES_MAX 400u
#define LOGS_FILE_BYTES_MAX (64u << 20)

/* The last lines that were kept. */
struct logs {
    char *lines[LOGS_LINES_MAX];
    unsigned count; /* of all */
};

static void
logs_keep(struct logs *l, const char *line)
{
    char **slot = &l->lines[l->count++ % LOGS_LINES_MAX];

    free(*slot);
    *slot = xasprintf("%.*s", (int)LOGS_LINE_BYTES_MAX, line);
    (*slot)[strcspn(*slot, "\n")] = '\0';
}

static void
logs_put(struct page *p, struct logs *l)
{
    unsigned first = l->count > LOGS_LINES_MAX ? l->count - LOGS_LINES_MAX : 0;

    buf_puts(p->out, "<pre tabindex=\"0\">");
    for (unsigned i = first; i < l->count; i++) {
        text_xml(p->out, l->lines[i % LOGS_LINES_MAX]);
        buf_puts(p->out, "\n");
    }
    buf_puts(p->out, "</pre>");
    for (unsigned i = 0; i < LOGS_LINES_MAX; i++)
        free(l->lines[i]);
}

/* A line near the moments. Of each template only the nearest is kept. */
struct candidate {
    char *line; /* NULL: none is near */
    int64_t time_ns;
    double distance_s;
    unsigned count; /* of its template in the whole log */
};

struct candidates {
    struct map templates;
    struct candidate *items;
    size_t cap;
};

/* "    4.217310s  n2   replica.log  words": returns the words if the line is
 * this node's, or NULL. */
static const char *
logs_parse(const char *line, const char *node, int64_t *ret_ns)
{
    size_t len = strlen(node);
    char *end;

    *ret_ns = (int64_t)(strtod(line, &end) * 1e9);
    if (*end != 's')
        return NULL;
    end += 1 + strspn(end + 1, " ");
    return strncmp(end, node, len) == 0 && end[len] == ' ' ? end + len : NULL;
}

static void
logs_consider(struct candidates *all, const char *line, const char *words,
              int64_t time_ns, double distance_s)
{
    char template[LOG_TEMPLATE_MAX];
    uint32_t count = all->templates.count, at;
    uint64_t hash = 0;
    struct candidate *c;

    for (const char *t = log_template(words, strlen(words), template);
         *t != '\0'; t++)
        hash = hash * 1000003 + (uint8_t)*t;
    at = map_intern(&all->templates, map_key(hash));
    ARRAY_GROW(all->items, count, all->cap, 64);
    c = &all->items[at];
    if (at == count)
        *c = (struct candidate){.distance_s = LOGS_NEAR_S};
    c->count++;
    if (distance_s >= c->distance_s)
        return;
    free(c->line);
    c->line = xasprintf("%.*s", (int)LOGS_LINE_BYTES_MAX, line);
    c->time_ns = time_ns;
    c->distance_s = distance_s;
}

/* Rare and near lines come first. */
static int
logs_compare_interest(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    double of_x = x->count * (1 + x->distance_s),
           of_y = y->count * (1 + y->distance_s);

    if ((x->line == NULL) != (y->line == NULL))
        return x->line == NULL ? 1 : -1;
    return (of_x > of_y) - (of_x < of_y);
}

static int
logs_compare_time(const void *a, const void *b)
{
    return compare_i64(&((const struct candidate *)a)->time_ns,
                       &((const struct candidate *)b)->time_ns);
}

static void
logs_put_best(struct page *p, const char *node, struct candidate *items,
              size_t count)
{
    struct logs kept = {.count = 0};
    size_t best = 0;

    qsort(items, count, sizeof(*items), logs_compare_interest);
    while (best < count && best < LOGS_LINES_MAX && items[best].line != NULL)
        best++;
    qsort(items, best, sizeof(*items), logs_compare_time);
    for (size_t i = 0; i < best; i++)
        logs_keep(&kept, items[i].line);
    if (best > 0) {
        logs_put(p, &kept);
        return;
    }
    buf_puts(p->out, "<div>");
    text_xml(p->out, node);
    buf_puts(p->out, " logged nothing around then</div>");
}

/* Returns false if nodes.log has no line of the node. */
static bool
logs_timed(struct page *p, const char *node, const int64_t *moments_ns,
           size_t count)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, p->dir),
                      *line = NULL;
    FILE *in = fopen(path, "re");
    struct candidates all = {.cap = 0};
    size_t cap = 0;
    /* The lines of the first start are all rare, and explain nothing later. */
    int64_t load_ns = p->recall->count > 0
                          ? recall_attempt(p->recall, 0).start_ns
                          : INT64_MAX;

    if (in == NULL)
        return false;
    while (getline(&line, &cap, in) > 0) {
        int64_t time_ns;
        const char *words = logs_parse(line, node, &time_ns);
        double distance_s = LOGS_NEAR_S;

        for (size_t i = 0; i < count; i++)
            distance_s =
                fmin(distance_s,
                     fabs((double)time_ns - (double)moments_ns[i]) / 1e9);
        if (time_ns < load_ns && load_ns <= moments_ns[0])
            distance_s = LOGS_NEAR_S;
        if (words != NULL)
            logs_consider(&all, line, words, time_ns, distance_s);
    }
    fclose(in);
    if (all.items == NULL)
        return false;
    logs_put_best(p, node, all.items, all.templates.count);
    for (uint32_t i = 0; i < all.templates.count; i++)
        free(all.items[i].line);
    free(all.items);
    map_release(&all.templates);
    return true;
}

static int
logs_is_log(const struct dirent *entry)
{
    size_t len = strlen(entry->d_name);

    return len > 4 && strcmp(entry->d_name + len - 4, ".log") == 0 &&
           strcmp(entry->d_name, "console.log") != 0;
}

static void
logs_untimed(struct page *p, const char *node)
{
    CLEANUP_FREE char *dir = xasprintf("%s/nodes/%s", p->dir, node);
    struct dirent **entries;
    int count = strchr(node, '/') != NULL
                    ? -1
                    : scandir(dir, &entries, logs_is_log, versionsort);

    if (count <= 0)
        buf_puts(p->out, "no log of it is in the bundle");
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, entries[i]->d_name);
        struct error ignored;
        CLEANUP_FREE char *text =
            file_read(path, LOGS_FILE_BYTES_MAX, NULL, &ignored);
        struct logs kept = {.count = 0};

        for (char *at = text; at != NULL && *at != '\0';
             at += strcspn(at, "\n"), at += *at == '\n')
            logs_keep(&kept, at);
        buf_puts(p->out, "<span class=\"dim\">the end of ");
        text_xml(p->out, entries[i]->d_name);
        buf_puts(p->out, ", whose lines have no times</span>");
        logs_put(p, &kept);
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
}

void
page_logs(struct page *p, const char *node, const int64_t *moments_ns,
          size_t count)
{
    if (!logs_timed(p, node, moments_ns, count))
        logs_untimed(p, node);
}
