/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the secrets that a description refers to. Threads: any. */
#ifndef ORDEAL_BASE_SECRETS_REFERENCES_H
#define ORDEAL_BASE_SECRETS_REFERENCES_H

#include <jansson.h>

#define KEYS_SECRET_IN_TEXT "${secret:"

/* A request's body may have a field "secret" too. */
bool secrets_is_reference(const json_t *value);

/* Returns a list of each {secret: VARIABLE} below "protocol", and of a new one
 * for each ${secret:NAME} there that no "env" declares. */
json_t *keys_protocol_secrets(const json_t *params);

#endif
