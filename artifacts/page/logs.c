/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nodes.log has the lines of all nodes with the time at which each arrived.  A
 * bundle without it has logs without times, whose last lines are shown as what
 * they are.
 */
#include "config.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/page/timeline.h"
#include "base/file.h"
#include "base/log-template.h"
#include "base/map.h"
#include "base/text/redact.h"

#define LOGS_DAEMON "daemon.log"
#define LOGS_OWN_SERVICE "ordeal-" /* the prefix of Ordeal's services */
#define LOGS_LAST_LINES 8u
#define LOGS_FILE_BYTES_MAX (65u << 20)

/* Secrets go first: no one recognizes them once they are cut or escaped. */
static char *
logs_read(const char *dir, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct error ignored = {0};
    size_t len;
    char *text = file_read(path, LOGS_FILE_BYTES_MAX, &len, &ignored);

    if (text != NULL)
        redact(text, len);
    return text;
}

static uint32_t
logs_template(struct map *templates, const char *node, const char *words)
{
    char template[LOG_TEMPLATE_MAX];
    struct id128 key = {0};

    for (; *node != '\0'; node++)
        key.hi = key.hi * 1000003 + (uint8_t)*node;
    for (const char *t = log_template(words, strlen(words), template);
         *t != '\0'; t++)
        key.lo = key.lo * 1000003 + (uint8_t)*t;
    return map_intern(templates, key);
}

/* "    4.217310s  n2   replica.log      words" */
static void
logs_add_line(struct timeline *t, struct map *templates, char *line)
{
    double seconds = strtod(line, &line);
    const char *node, *file;
    struct moment *m;

    if (*line != 's' || !(seconds >= 0 && seconds < 1e9) ||
        (node = strtok_r(line + 1, " ", &line)) == NULL ||
        (file = strtok_r(NULL, " ", &line)) == NULL)
        return;
    line += strspn(line, " ");
    m = timeline_add(t, MOMENT_LOG, (int64_t)(seconds * 1e9), node, line);
    /* This keeps the order within a microsecond. */
    if (t->count > 1 && llabs(m[-1].time_ns - m->time_ns) < 1000)
        m->time_ns = MAX(m->time_ns, m[-1].time_ns + 1);
    m->file = file;
    m->template = logs_template(templates, node, line);
    if (strncmp(file, "console", strlen("console")) == 0 &&
        strstr(line, ": started, pid ") != NULL &&
        strstr(line, "service " LOGS_OWN_SERVICE) == NULL)
        m->kind = MOMENT_PROCESS;
}

/* In the nodes.log of an older release, the main service's log is daemon.log.
 * Returns its name in the bundle, if that has such a file. */
static const char *
logs_daemon_name(struct timeline *t)
{
    const char *name =
        arena_printf(&t->arena, "%s.log", t->page->manifest->system ?: "");

    return path_exists(
               arena_printf(&t->arena, "%s/nodes/n1/%s", t->page->dir, name))
               ? name
               : LOGS_DAEMON;
}

void
timeline_add_logs(struct timeline *t)
{
    const struct recall *r = t->page->recall;
    int64_t load_ns = r->count > 0 ? recall_attempt(r, 0).start_ns : INT64_MAX;
    CLEANUP(map_release) struct map templates = {0};
    CLEANUP_FREE uint32_t *counts = NULL;
    const char *daemon = logs_daemon_name(t);
    size_t first = t->count;

    t->logs = logs_read(t->page->dir, BUNDLE_LOGS);
    for (char *rest = t->logs; rest != NULL;)
        logs_add_line(t, &templates, strsep(&rest, "\n"));
    counts = xcalloc(templates.count + 1, sizeof(*counts));
    for (size_t i = first; i < t->count; i++)
        counts[t->moments[i].template]++;
    for (size_t i = first; i < t->count; i++) {
        struct moment *m = &t->moments[i];

        if (strcmp(m->file, LOGS_DAEMON) == 0)
            m->file = daemon;
        /* The lines of the first start are all rare, and explain nothing. */
        if (m->time_ns < load_ns && load_ns <= t->anchors_ns[0]) {
            m->far = true;
            m->cost += TIMELINE_NEAR_S;
        }
        if (m->kind == MOMENT_LOG)
            m->cost *= counts[m->template];
    }
}

static int
logs_is_log(const struct dirent *entry)
{
    size_t len = strlen(entry->d_name);

    return len > 4 && strcmp(entry->d_name + len - 4, ".log") == 0 &&
           strcmp(entry->d_name, "console.log") != 0;
}

void
page_logs_untimed(struct doc *line, const struct page *p, const char *node)
{
    CLEANUP_FREE char *dir = xasprintf("%s/nodes/%s", p->dir, node);
    struct dirent **entries;
    int count = strchr(node, '/') != NULL
                    ? -1
                    : scandir(dir, &entries, logs_is_log, versionsort);

    if (count <= 0)
        buf_puts(&line->text, "no log of it is in the bundle");
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *text = logs_read(dir, entries[i]->d_name);
        size_t at = text == NULL ? 0 : strlen(text), len = at;

        for (unsigned lines = 0;
             at > 0 && len - at < LOGS_LAST_LINES * PAGE_WORDS_MAX; at--)
            if (text[at - 1] == '\n' && ++lines > LOGS_LAST_LINES)
                break;
        doc_add(doc_add(line, DOC_PARAGRAPH, NULL), DOC_DIM,
                "the end of %s, whose lines have no times", entries[i]->d_name);
        doc_add(line, DOC_LINES, "%s", text == NULL ? "" : text + at);
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
}
