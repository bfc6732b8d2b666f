/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the guest image has the shared libraries that a system's programs
 * need. A release may hold programs that never run, so only these are refused:
 *
 *   - 'binary', if it is one file
 *   - a copied program that a command of the start names
 *   - one that a script among those runs with 'exec'
 *
 * Other programs get a warning. A library counts as present if the image, or
 * anything that is copied to nodes, has a file of its name.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LIBRARIES_H
#define ORDEAL_HARNESS_DEPLOYMENT_LIBRARIES_H

#include <jansson.h>

#include "base/error.h"

/* The error names the program, the library and its Debian package. */
int libraries_check(const json_t *params, const char *image_dir,
                    struct error *err);

#endif
