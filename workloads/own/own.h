/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the three kinds of users' workloads share
 * (docs/WORKLOADS.md):
 *
 *   declared.c   operations, weights and arguments in YAML
 *   generated.c  a program makes the operations
 *   command.c    each operation is one run of a test command
 *
 * All take a declaration that check.c has accepted. Here an operation is the
 * JSON object {"function", "args", "mutation", "pause_ms"}.
 *
 * Threads: the runner calls a workload under one lock.
 */
#ifndef ORDEAL_WORKLOADS_OWN_OWN_H
#define ORDEAL_WORKLOADS_OWN_OWN_H

#include "systems/own.h"
#include "workloads/generator.h"

#define OWN_NAME_MAX 32
#define OWN_STEPS_MAX 200000 /* of the setup, and of the final reads */

struct own_spec {
    const struct system *system;
    const char *name;
    const json_t *params;
    uint64_t seed;
    unsigned client_count;
};

/* The beginning of each kind's struct. */
struct own {
    struct workload base;
    struct workload_ops ops;
    char name[OWN_NAME_MAX + 1];
    json_t *system_params;
    json_t *params; /* the scenario's, over those of the declaration */
    unsigned client_count;
    json_t *setup, *final; /* lists of operations; NULL: not yet made */
    size_t set_up;
    struct rng rng[CLIENT_COUNT_MAX];
};

struct workload *declared_new(const struct own_spec *spec, struct error *err);
struct workload *generated_new(const struct own_spec *spec, struct error *err);
struct workload *own_command_new(const struct own_spec *spec,
                                 struct error *err);

/* 'ops' has the kind's functions. */
void own_init(struct own *o, const struct own_spec *spec,
              const struct workload_ops *ops);
void own_release(struct own *o);

/* Takes o->params. 'mix' may be NULL; 'readers' offers reader_percent. */
int own_take_params(struct own *o, struct generator_mix *mix, bool readers,
                    struct error *err);

/* Whether own_take_params() takes the key. */
bool own_knows_param(const char *key);

const char *own_description(const json_t *declaration);
/* Returns where the workload's programs run; NULL: where ordeal does. */
const char *own_directory(const struct own *o);

/* Ends the load, and makes the verdict unknown. The first reason stays. Any
 * thread may call it. */
void own_break(struct own *o, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Checks the name of a function, and the names of its arguments. */
int own_check_call(const char *function, const json_t *args, struct error *err);

/* Fills in the step. An invalid operation breaks the workload, and so does
 * NULL; then the step must not be sent, and the result is false. */
bool own_step(struct own *o, unsigned client, const json_t *operation,
              struct arena *a, struct workload_step *ret);

/* The next step of o->setup, and of o->final. */
bool own_setup_step(struct own *o, struct arena *a, struct workload_step *ret);
bool own_final_step(struct own *o, unsigned *cursor, struct arena *a,
                    struct workload_step *ret);

/* ---- arguments.c: the templates of "args" ---- */

struct arguments_draw {
    struct rng *rng;
    int64_t *unique;       /* the client's last unique value */
    const json_t *sources; /* from arguments_check() */
};

/* Checks a map of templates, and adds each "from" to 'sources'. 'listed': it is
 * for arguments_expand(). */
int arguments_check(const json_t *args, bool listed, json_t *sources,
                    struct error *err);

/* Returns new arguments, or NULL if a "from" has no value yet. */
json_t *arguments_draw(const json_t *args, const struct arguments_draw *d);

/* Returns all combinations, or NULL if they are more than OWN_STEPS_MAX. */
json_t *arguments_expand(const json_t *args, const json_t *sources);

/* Adds the values of a completed operation to the sources that name them. */
void arguments_remember(json_t *sources, const struct operation *op,
                        const struct attempt_result *r);

/* ---- declared.c, command.c ---- */

/* Checks "operations", "setup" and "final", and fills 'sources'. */
int declared_check(const json_t *declaration, json_t *sources,
                   struct error *err);
int own_command_check(const struct system *s, const json_t *declaration,
                      struct error *err);

#endif
