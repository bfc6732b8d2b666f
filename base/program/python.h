/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ordeal's own Python programs, by their paths in the source tree. They use
 * only the standard library.
 *
 * A called program imports caller.py, and talks in lines of JSON:
 *
 *   we       {"result": REQUEST}
 *   program  {"ask": NAME, ...}      any number of questions, each answered by
 *   we       {"result": ...} or {"error": TEXT, "usage": BOOL}
 *   program  {"result": ...} or {"error": TEXT, "usage": BOOL}
 *
 * "usage" stands for ERROR_CONFIG. The program's error may have a "path", the
 * keys that lead to the mistake. The program bounds its own time, and dies with
 * the thread that called it.
 */
#ifndef ORDEAL_BASE_PROGRAM_PYTHON_H
#define ORDEAL_BASE_PROGRAM_PYTHON_H

#include <jansson.h>

#include "base/error.h"

/* No module comes from the working directory or $PYTHONPATH, no bytecode is
 * left beside the programs, and the locale does not matter. */
#define PYTHON_OPTIONS "-IBXutf8"

/* Returns the interpreter, which the caller frees. The error says how to get
 * one. */
char *python_find(struct error *err);

/* Returns N of the Python 3.N that python_find() has returned. */
int python_minor_version(void);

/* Both return a new reference, or NULL with an error. */
typedef json_t *python_answer(json_t *question, struct error *err);
/* 'request' is NULL if json_pack() refused one of its strings. */
json_t *python_call(const char *program, json_t *request, python_answer *answer,
                    struct error *err);

#endif
