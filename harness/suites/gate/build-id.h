/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which build a program is: the build id that the linker wrote into it (a note
 * NT_GNU_BUILD_ID, a digest of what was linked; System V gABI, "Note Section",
 * and the documentation of ld, --build-id).  Installing and stripping keep it.
 */
#ifndef ORDEAL_HARNESS_GATE_BUILD_ID_H
#define ORDEAL_HARNESS_GATE_BUILD_ID_H

#include "base/error.h"

/* In hex; the caller frees.  ENVIRONMENT: no program, or one without it. */
char *build_id_of(const char *path, struct error *err);

#endif
