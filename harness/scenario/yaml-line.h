/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the line of a YAML file that an error is about. */
#ifndef ORDEAL_HARNESS_SCENARIO_YAML_LINE_H
#define ORDEAL_HARNESS_SCENARIO_YAML_LINE_H

#include "base/error.h"

/*
 * Follows the error's path as far as the file has it, and returns that line, or
 * 0. A step that is not a key or index may be a name that the file has as a
 * value further down, such as that of a fault.
 */
unsigned yaml_line_of(const char *path, const struct error *err);

/* Puts "PATH:LINE: " before the error, or "PATH: ". A file that exists uses up
 * the error's path. Returns -1. */
int yaml_locate_error(const char *path, struct error *err);

#endif
