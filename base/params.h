/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading JSON objects that people wrote (schedules, parameters of faults and
 * providers):
 * unknown keys and wrong types are ERROR_CONFIG and name the key.
 */
#ifndef ORDEAL_BASE_PARAMS_H
#define ORDEAL_BASE_PARAMS_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"

/* 'keys' is NULL-terminated; every key of 'object' must be in it. */
int params_check_keys(const json_t *object, const char *const keys[],
                      struct error *err);

/* Each leaves *ret as it is when the key is absent. */
int params_duration(const json_t *object, const char *key, int64_t *ret_ns,
                    struct error *err);
int params_number(const json_t *object, const char *key, double min, double max,
                  double *ret, struct error *err);
int params_whole(const json_t *object, const char *key, unsigned min,
                 unsigned max, unsigned *ret, struct error *err);
/* Borrowed from the object. */
int params_string(const json_t *object, const char *key, const char **ret,
                  struct error *err);
/* *ret is the place of the word in 'words' (NULL-terminated). */
int params_choice(const json_t *object, const char *key,
                  const char *const words[], unsigned *ret, struct error *err);
/* The same for the value of an option, which is NULL if it was not given. */
int params_word(const char *key, const char *text, const char *const words[],
                unsigned *ret, struct error *err);

#endif
