/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The previous release of a described system: the same system, with the keys of
 * "previous" over its own.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_PREVIOUS_H
#define ORDEAL_SYSTEMS_PROGRAM_PREVIOUS_H

#include "systems/release.h"

/* Sets s->releases if the node has a previous release. */
void previous_describe(struct system *s);

/* Call it before a role's keys go over 'params'. A role that has its own value
 * of a key does not inherit the previous value from the top level. */
void previous_narrow_to_role(json_t *params, const json_t *role);

/* Checks a whole system or a part, after its other keys. */
int previous_check(const struct system *s, struct error *err);

/* Returns a system that owns its parameters, and borrows the rest from 's'. */
struct system previous_open(const struct system *s);
void previous_close(struct system *previous);

/* Gives the previous release and its first data to a node that has the
 * candidate's programs. */
int previous_install(const struct system_node *n, struct error *err);

#endif
