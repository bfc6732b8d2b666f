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

#include "artifacts/bundle.h"
#include "base/log-template.h"
#include "base/tally.h"
#include "harness/suites/hunt/catalogue.h"
#include "nemesis/fault/fault.h"

/* A log that floods is read up to here. */
#define EVENTS_LINES_MAX 200000
#define EVENTS_TEMPLATE_MIN 6
#define EVENTS_FILE_WIDTH 16 /* of that column in BUNDLE_LOGS */
/* An echo comes in so many of the window's seconds. */
#define EVENTS_ECHO_SHARE 0.8
#define EVENTS_ECHO_SECONDS_MIN 3

/* Returns when the first fault began; with 'node', the first that may have
 * restarted its daemon. */
static double
events_first_fault_s(const json_t *manifest, const char *node)
{
    double first_s = INFINITY;
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(manifest, "faults"), i, fault) {
        const struct fault_ops *ops = fault_find(json_get_text(fault, "fault"));

        if (ops != NULL && json_object_get(fault, "begun_ns") != NULL &&
            (node == NULL ||
             ((ops->takes & (FAULT_TAKES_PROCESS | FAULT_TAKES_POWER)) != 0 &&
              json_array_has(json_object_get(fault, "nodes"), node))))
            first_s = fmin(first_s, json_get_number(fault, "begun_ns") / 1e9);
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

/* Returns {TEMPLATE: {"early", "count", "running", "calm", "seconds"}}: its
 * lines before the window, in it, of those on a node that was never restarted
 * and before any fault, and in how many seconds it came. */
static json_t *
events_count(FILE *file, const json_t *manifest, double from_s, double to_s)
{
    double restart_s[NODE_COUNT_MAX],
        fault_s = events_first_fault_s(manifest, NULL);
    json_t *templates = json_object();
    CLEANUP_FREE char *line = NULL;
    char template[LOG_TEMPLATE_MAX];
    size_t size = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *node = xasprintf("n%u", i + 1);

        restart_s[i] = events_first_fault_s(manifest, node);
    }
    for (unsigned n = 0;
         n < EVENTS_LINES_MAX && getline(&line, &size, file) > 0; n++) {
        unsigned node;
        double at_s;
        const char *text = events_parse(line, &at_s, &node);
        json_t *t;

        if (text == NULL || at_s > to_s ||
            strlen(log_event_template(text, strlen(text), template)) <
                EVENTS_TEMPLATE_MIN)
            continue;
        t = tally_row(templates, template);
        tally_add(t, at_s < from_s ? "early" : "count", 1);
        if (at_s < from_s)
            continue;
        tally_add(t, "running", at_s < restart_s[node]);
        tally_add(t, "calm", at_s < fault_s);
        tally_add(t, "seconds", json_get_int(t, "second") <= (int64_t)at_s);
        json_object_set_new(t, "second", json_integer((json_int_t)at_s + 1));
    }
    return templates;
}

void
catalogue_read_logs(json_t *seen, const char *bundle, const json_t *manifest,
                    double from_s, double to_s)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, bundle);
    FILE *file = fopen(path, "re");
    json_auto_t *templates = NULL;
    const char *template;
    json_t *t;

    if (file == NULL)
        return;
    templates = events_count(file, manifest, from_s, to_s);
    fclose(file);
    json_object_foreach (templates, template, t) {
        CLEANUP_FREE char *key = xasprintf("log: %s", template);
        bool early = json_get_int(t, "early") > 0,
             calm = json_get_int(t, "calm") > 0;
        bool echo = early && calm &&
                    json_get_number(t, "seconds") >=
                        fmax(EVENTS_ECHO_SECONDS_MIN,
                             EVENTS_ECHO_SHARE * (to_s - from_s));

        if (json_get_int(t, early ? "running" : "count") > 0)
            json_object_set_new(seen, key,
                                json_pack("{s:{s:s}, s:O, s:b, s:b}", "on",
                                          "log", template, "count",
                                          json_object_get(t, "count"),
                                          "routine", calm, "echo", echo));
    }
}
