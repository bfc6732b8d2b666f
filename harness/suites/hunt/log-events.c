/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log lines of a trial that are worth a fault. These are not:
 *
 *  - continuation lines, such as the frames of a stack;
 *  - banners: lines of the first start that only restarted nodes repeat;
 *  - echoes of polls: lines that began before the load and never cease.
 */
#include "config.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "base/log-template.h"
#include "base/parse.h"
#include "harness/suites/hunt/catalogue.h"
#include "nemesis/fault/fault.h"

/* A log that floods is read up to here. */
#define EVENTS_LINES_MAX 200000
#define EVENTS_TEMPLATE_MIN 6
#define EVENTS_FILE_WIDTH 16 /* of that column in BUNDLE_LOGS */
/* An echo comes in so many of the window's seconds. */
#define EVENTS_ECHO_SHARE 0.8
#define EVENTS_ECHO_SECONDS_MIN 3

/* Where the lines of one template came. */
struct template_lines {
    const char *name;
    bool early;   /* before the window; the rest is about those in it */
    bool running; /* on a node that was never restarted */
    bool calm;    /* before any fault */
    int64_t count;
    int64_t seconds;     /* that had a line */
    int64_t next_second; /* the first that is not counted yet */
};

struct log_lines {
    DICT_OF(struct template_lines);
};

/* Returns when the first fault began; with 'node', the first that may have
 * restarted its daemon. */
static double
events_first_fault_s(const struct trial_bundle *b, const char *node)
{
    double first_s = INFINITY;

    FOR_EACH (f, b->manifest.faults) {
        const struct fault_ops *ops = fault_find(f->fault);

        if (ops != NULL && f->begun_ns.value > 0 &&
            (node == NULL ||
             ((ops->takes & (FAULT_TAKES_PROCESS | FAULT_TAKES_POWER)) != 0 &&
              strings_have(&f->nodes, node))))
            first_s = fmin(first_s, (double)f->begun_ns.value / 1e9);
    }
    return first_s;
}

/* Parses "   12.345678s  n1   FILE   TEXT". Returns the text, or NULL for a
 * continuation line and for the console, which has Ordeal's own lines. */
static const char *
events_parse(const char *line, double *ret_s, unsigned *ret_node)
{
    int file = 0, text = 0;
    char name[64], *rest;

    *ret_s = strtod(line, &rest);
    if (sscanf(rest, "s n%u %n%63s %n", ret_node, &file, name, &text) != 2 ||
        text == 0 || --*ret_node >= NODE_COUNT_MAX ||
        strcmp(name, "console.log") == 0)
        return NULL;
    /* Only a timestamp is padded. */
    if (text - file > 1 + fmax(EVENTS_FILE_WIDTH, (double)strlen(name)) &&
        !isdigit((unsigned char)rest[text]))
        return NULL;
    return strncmp(rest + text, "Caused by", strlen("Caused by")) == 0
               ? NULL
               : rest + text;
}

static struct log_lines
events_count(FILE *file, const struct trial_bundle *b, double from_s,
             double to_s)
{
    double restart_s[NODE_COUNT_MAX], fault_s = events_first_fault_s(b, NULL);
    struct log_lines templates = {0};
    CLEANUP_FREE char *line = NULL;
    char template[LOG_TEMPLATE_MAX];
    size_t size = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *node = xasprintf("n%u", i + 1);

        restart_s[i] = events_first_fault_s(b, node);
    }
    for (unsigned n = 0;
         n < EVENTS_LINES_MAX && getline(&line, &size, file) > 0; n++) {
        unsigned node;
        double at_s;
        const char *text = events_parse(line, &at_s, &node);
        struct template_lines *t;

        if (text == NULL || at_s > to_s ||
            strlen(log_event_template(text, strlen(text), template)) <
                EVENTS_TEMPLATE_MIN)
            continue;
        t = DICT_PUT(templates, template);
        t->early |= at_s < from_s;
        if (at_s < from_s)
            continue;
        t->count++;
        t->running |= at_s < restart_s[node];
        t->calm |= at_s < fault_s;
        t->seconds += t->next_second <= (int64_t)at_s;
        t->next_second = (int64_t)at_s + 1;
    }
    return templates;
}

void
system_events_read_logs(struct system_events *seen,
                        const struct trial_bundle *b, double from_s,
                        double to_s)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, b->dir);
    double echo_s =
        fmax(EVENTS_ECHO_SECONDS_MIN, EVENTS_ECHO_SHARE * (to_s - from_s));
    FILE *file = fopen(path, "re");
    struct log_lines templates;

    if (file == NULL)
        return;
    templates = events_count(file, b, from_s, to_s);
    fclose(file);
    FOR_EACH (t, templates) {
        CLEANUP_FREE char *name = xasprintf("log: %s", t->name);
        struct system_event *event;

        if ((t->early && !t->running) || !utf8_valid(name, strlen(name)))
            continue;
        event = DICT_PUT(*seen, name);
        event->on = json_pack("{s:s}", "log", t->name);
        event->count = t->count;
        event->routine = t->calm;
        event->echo = t->early && t->calm && (double)t->seconds >= echo_s;
    }
    dict_release(&templates.dict);
}
