/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a suite as YAML for people to edit. */
#ifndef ORDEAL_HARNESS_GATE_SUITE_FILE_H
#define ORDEAL_HARNESS_GATE_SUITE_FILE_H

#include <jansson.h>

#include "base/error.h"

/* 'comment' is one line. CONFIG: the file exists, and may have been edited. */
int suite_file_write(const char *path, const json_t *suite, const char *comment,
                     struct error *err);

#endif
