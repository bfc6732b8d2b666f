/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a command has to say on a stream.  A write that fails (a full disk, a
 * reader that went away) stays with the stream, and print_finish() tells it
 * once: 'main' asks for standard output, so that no command has to and none
 * ends with 0 when its answer got lost.
 */
#ifndef ORDEAL_BASE_PRINT_H
#define ORDEAL_BASE_PRINT_H

#include <jansson.h>
#include <stdio.h>

#include "base/error.h"

/* The value, indented, and a newline. */
void print_json(FILE *out, const json_t *json);

/* The value on one line. */
void print_json_line(FILE *out, const json_t *json);

/* Whether all that was written has arrived.  ENVIRONMENT: no; it is told now,
 * and the next call says so only if more is lost. */
int print_finish(FILE *out, struct error *err);

#endif
