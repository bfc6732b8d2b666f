/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What may follow on a command line of ordeal: for 'ordeal shell', and for
 * other shells by 'ordeal shell --complete' (harness/cli/completion.bash).
 */
#ifndef ORDEAL_HARNESS_CLI_COMPLETE_H
#define ORDEAL_HARNESS_CLI_COMPLETE_H

#include <jansson.h>

/*
 * The words that can stand where 'begun' does, behind 'words' (without
 * "ordeal"): a new array of strings.  One that ends with '=' wants its value
 * without a blank.
 */
json_t *complete(char *const *words, int count, const char *begun);

#endif
