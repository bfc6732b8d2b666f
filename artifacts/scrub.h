/* SPDX-License-Identifier: Apache-2.0 */
/* Removes secrets from the files of a bundle. */
#ifndef ORDEAL_ARTIFACTS_SCRUB_H
#define ORDEAL_ARTIFACTS_SCRUB_H

#include <jansson.h>

#include "base/error.h"

/* Learns the private keys in the files (base/text/redact.h). */
int scrub_learn(const char *dir, struct error *err);

/*
 * Overwrites known secrets, and credentials in URLs. A copy of a node's disk or
 * memory cannot be edited, so it is removed, and its relative path is added to
 * 'withheld'. A file with a whole private key is left to manifest_scan(), which
 * withholds it.
 */
int scrub_bundle(const char *dir, json_t *withheld, struct error *err);

/* Returns whether a gzip file holds a private key or what a function of
 * redact.h finds. */
bool scrub_archive_has_secret(const char *path, bool (*find)(char *, size_t));

#endif
