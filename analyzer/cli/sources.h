/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The histories that an operand of 'ordeal check' stands for:
 *
 *   a file                      itself
 *   a bundle, a run of Jepsen   the history in it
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

#include "harness/base/error.h"

struct source {
    const char *name; /* for people */
    const char *path; /* to be read; a bundle is its directory */
};

/* Judges one of them; its result is its own business. */
typedef void source_sink(void *arg, const struct source *s);

/* Calls 'sink' for each, by name.  -1: there is none, or the archive is
 * damaged; those before the damage were told. */
int sources_each(const char *operand, source_sink *sink, void *arg,
                 struct error *err);

#endif
