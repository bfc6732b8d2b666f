/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The histories that an operand of 'ordeal check' stands for:
 *
 *   a file                      itself
 *   a bundle, a run of Jepsen   the history in it
 *   a report of etcd's tests    the operations of its clients, joined
 *   a store                     the history of each run below it
 *   a tar or zip archive        the same of what is in it; any packing that
 *                               formats/input.h reads
 *
 * Our own histories are read by their place, so that packed ones are unpacked
 * as well.  What comes from an archive is unpacked to a file without a name,
 * one at a time, so that nothing is left behind whoever is killed.
 *
 * Threads: none of its own.
 */
#ifndef ORDEAL_ANALYZER_CLI_SOURCES_H
#define ORDEAL_ANALYZER_CLI_SOURCES_H

#include "analyzer/formats/format.h"

struct source {
    const char *name;  /* for people */
    const char *path;  /* to be read; a bundle is its directory */
    bool empty;        /* a run's file that is too short to have a format */
    const char *lines; /* if files were joined: which lines are from which */
    struct run_settings run;
};

struct sources {
    /* Judges one history; its result is the sink's own business. */
    void (*sink)(void *arg, const struct source *s);
    void *arg;
    bool any_format;          /* the format is named, and is not detected */
    struct read_limit *limit; /* started for each history, and for a listing */
};

/* A history is read more than once: for its model, its verdict and its core.
 * What can be read only once becomes a file in the place of its descriptor. */
int sources_spool(const char *path, struct read_limit *limit,
                  struct error *err);

/* Calls the sink for each history.  -1: there is none, the archive is damaged,
 * or the limit was reached; those before that were delivered. */
int sources_each(const struct sources *all, const char *operand,
                 struct error *err);

/* Fills in what *ret lacks from a regular file and the other files of its run.
 * 'limit' may be NULL. */
void sources_settings(const char *path, struct read_limit *limit,
                      struct run_settings *ret);

#endif
