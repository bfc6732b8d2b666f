/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares a system's previous release with its candidate, on this host.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_SAME_RELEASES_H
#define ORDEAL_HARNESS_DEPLOYMENT_SAME_RELEASES_H

#include "systems/system.h"

/* Returns whether both releases have the same programs, images, files and
 * settings on all nodes. Images that were never pulled are compared by name.
 * Variables that nothing mentions make no difference. */
bool releases_are_identical(const struct system *s);

#endif
