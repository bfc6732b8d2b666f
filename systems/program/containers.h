/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Services that run from a container image (docs/SYSTEM.md).
 *
 * 'keys' is the map that has the service's "image", and 'params' the
 * description of its node. Each function does nothing for a service without an
 * image.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_CONTAINERS_H
#define ORDEAL_SYSTEMS_PROGRAM_CONTAINERS_H

#include "systems/system.h"
#include "systems/words.h"

/* In a bundle, nodes/NODE/SERVICE CONTAINER_RECORD has "image", "id", "digest",
 * "user", "volumes" and "outside", the files written outside the volumes.
 * "previous_id" is that of the previous release's image. */
#define CONTAINER_RECORD ".image.json"

/* container-keys.c */
bool container_is(const json_t *keys);
/* Returns whether any service of the node has an image. */
bool containers_exist(const json_t *params);
int container_check(const json_t *params, const json_t *keys,
                    struct error *err);
/* Returns the words of "entrypoint" or "command", filled in. */
json_t *container_words(const json_t *keys, const char *key,
                        const struct words_place *place, struct error *err);
/* Returns {PATH IN THE IMAGE: {"from", "read_only"}}: "volumes", and those of
 * the image's 'config' (may be NULL). */
json_t *container_volumes(const json_t *keys, const json_t *config,
                          const char *service, const struct words_place *place,
                          struct error *err);
/* Returns the number of "SIGINT", "INT" or "2"; 0: it is no signal. */
int container_signal(const char *name);

/*
 * containers.c. Pulls and unpacks all images; with 'pull' also those that the
 * cache has. *ret_mib is the disk space that they take on a machine.
 */
int containers_fetch(const struct system *s, bool pull, bool (*given_up)(void),
                     unsigned *ret_mib, struct error *err);

/* For program_list_shared(), after the fetch: those of one role or release. */
void containers_list_shared(const struct system *s, json_t *sources);

/* Returns the id of an image that needs no pull, or NULL. The caller frees. */
char *container_image_id(const struct system *s, const char *reference);

/* These work on the service that n selects. */
int container_install(const struct system_node *n, struct error *err);
/* Before a start on a node that began with the data of another cluster. */
int container_restore(const struct system_node *n, struct error *err);
/* Returns the signal that asks the service to stop. */
int container_stop_signal(const struct system_node *n);

/* Writes the records of all services of the node into 'dir'. */
void containers_collect(const struct system_node *n, const char *dir);

/* Returns the records of a bundle, each with its "node" and "service". */
json_t *containers_read_records(const char *bundle);

#endif
