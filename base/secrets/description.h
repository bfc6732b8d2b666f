/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The credentials that a description of a system has as plain text. What Ordeal
 * stores has stars for them, and gets them back from the user's own files.
 * Those of a shipped system are public.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_SECRETS_DESCRIPTION_H
#define ORDEAL_BASE_SECRETS_DESCRIPTION_H

#include <jansson.h>

/* Lists them. Returns whether there is one. */
bool secrets_add_description(const json_t *params);

/* Returns a copy with stars for them. It does not depend on the list. */
[[nodiscard]] json_t *secrets_mask_description(const json_t *params);

/* Replaces each text with stars by the one of 'original' that it was made from.
 */
void secrets_unmask(json_t *stored, const json_t *original);

bool secrets_is_shipped(const json_t *params);

#endif
