/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the line of a YAML file that an error message is about. */
#ifndef ORDEAL_HARNESS_SCENARIO_YAML_LINE_H
#define ORDEAL_HARNESS_SCENARIO_YAML_LINE_H

#include "base/error.h"

/*
 * Messages name keys and values from the outside in: "nemesis: faults[1]: fault
 * 'kill': unknown key 'x'". Returns the line of the innermost one that the file
 * has, or 0.
 */
unsigned yaml_line_of(const char *path, const char *message);

/* Puts "PATH:LINE: " before the error, or "PATH: ". Returns -1. */
int yaml_locate_error(const char *path, struct error *err);

#endif
