/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recognizes a mutation's response that declines in words which no workload
 * reads, such as {"granted": false}. It must not count as a grant.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_PROGRAM_DENIALS_H
#define ORDEAL_BASE_PROGRAM_DENIALS_H

/* Each looks at one member of the response to this function. */
[[nodiscard]] bool denial_is_flag(const char *function, const char *name,
                                  bool value);
[[nodiscard]] bool denial_is_word(const char *name, const char *value);

/* Returns false if no member of this JSON text can be one. */
[[nodiscard]] bool denial_may_be_in(const char *text);

#endif
