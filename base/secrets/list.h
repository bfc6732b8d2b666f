/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fills this process's one list of secrets, which base/text/redact.h applies to
 * every output. A secret is listed with its base64 and its escaped forms.
 *
 * A value of fewer than 8 bytes, or a plain word such as "postgres", occurs by
 * chance. Unless it was declared, it is masked only where it stands as a
 * credential.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_SECRETS_LIST_H
#define ORDEAL_BASE_SECRETS_LIST_H

#include <jansson.h>

/* Lists a value that the user has declared, and the credentials in it. */
void secrets_add_declared(const char *value);

/* Lists a token or a cookie that a server has issued. */
void secrets_add_issued(const char *value);

/* Lists a credential that was never declared. */
void secrets_add_found(const char *value);

/* Lists the base64 of "user:password", which a Basic header has. */
void secrets_add_login(const char *user, const char *password);

/* parts.c. Lists the credentials in any text, by their names or places. */
void secrets_add_credentials(const char *text);

/* For a text that exists to hold secrets: also lists each value that is no
 * ordinary setting, unless the text 'open' has it. */
void secrets_add_values(const char *text, const char *open);

/* files.c. Lists what the private files and the configuration of a system hold.
 * It reads each file once in a process. */
void secrets_add_files(const json_t *params);

#endif
