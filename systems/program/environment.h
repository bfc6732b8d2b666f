/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the commands of a description find around them: the variables of "env",
 * and node names that resolve.
 *
 * A secret, "NAME: {secret: VARIABLE}", comes from the driver's environment, or
 * from its "file". It reaches a node on standard input, and stays in a file in
 * its memory.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_ENVIRONMENT_H
#define ORDEAL_SYSTEMS_PROGRAM_ENVIRONMENT_H

#include "base/secrets/references.h"
#include "systems/system.h"
#include "systems/words.h"

#define ENVIRONMENT_SECRETS_FILE "/run/ordeal/secrets" /* on a node */
#define ENVIRONMENT_HOSTS_MARK " # ordeal" /* ends its lines of /etc/hosts */
#define ENVIRONMENT_REFERENCE KEYS_SECRET_IN_TEXT

int environment_check(const json_t *params, struct error *err);

/* Of a reference to a secret. */
int environment_check_secret(const json_t *params, const json_t *value,
                             struct error *err);

/* Fills the list of secrets (base/secrets/list.h) with those of a system. */
void environment_hide(const json_t *params);
/* The same in another process, for the secrets that the cluster has got. */
void environment_hide_saved(const struct cluster *c);

/* Gives the node its secrets and names, before an install or a start. */
int environment_put(const struct system_node *n, bool install,
                    struct error *err);

/* Returns the node's line of /etc/hosts. */
const char *environment_hosts_line(const struct system *s, const struct node *n,
                                   struct arena *a);

/* Returns the lines of /etc/hosts for a program on that host of clients. */
char *environment_host_names(const struct system *s, const struct cluster *c,
                             int from);

/* Adds the text as a word for a shell, which expands its ${secret:NAME}. */
void environment_quote(struct buf *out, const char *text);

/* Adds the value of a variable that is no secret. */
int environment_fill(struct buf *out, const char *name, const json_t *value,
                     const struct words_place *place, struct error *err);

/* Adds the lines with which each command on a node begins. */
int environment_begin(struct buf *out, const json_t *params,
                      const struct words_place *place, struct error *err);

/* Returns the secrets of all "env" by their names there; a new object. */
json_t *environment_exported_secrets(const json_t *params);

/* Returns the script for a program on this host, which gets the secrets. */
char *environment_command(const json_t *params, const char *command);

#endif
