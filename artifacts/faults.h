/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of a run, as its manifest lists them and as the lines of its
 * faults.jsonl (base/faults/fault-log.h) add up to them.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_FAULTS_H
#define ORDEAL_ARTIFACTS_FAULTS_H

#include "base/buf.h"
#include "base/faults/fault-log.h"

/* A fault that got past the journal. Members have the names of their keys, and
 * times count from the start of the run. */
struct bundle_fault {
    int64_t id;
    char *fault; /* its kind; never NULL */
    struct strings nodes;
    bool primary;                 /* it hit one */
    char *service, *role, *shard; /* or NULL */
    struct optional_int begun_ns; /* older releases have none */
    struct optional_int injected_ns, healed_ns;
    /* The effect is confirmed only if the proofs after the injection and before
     * the heal both are. */
    enum fault_result effect, heal;

    /* Only the lines have these. A time of 0 stands for never. */
    int64_t proved_ns, proved_before_heal_ns, proved_healed_ns;
    json_t *evidence; /* of the proof at 'proved_ns', or NULL */
    bool self_healed;
    char *held;

    /* Only plan.json has these, which trial_bundle_load() reads. */
    char *label;
    json_t *params;
};

struct bundle_faults {
    LIST_OF(struct bundle_fault);
};

/* Of a fault's entry in a manifest or a diagnosis, and of a list of them. */
extern const struct schema bundle_fault_schema, bundle_faults_schema;

/* A bundle without the file has no lines. */
[[nodiscard]] struct fault_lines faults_load_lines(const char *bundle_dir);
[[nodiscard]] struct bundle_faults faults_fold(const struct fault_lines *lines);
/* Does both. */
[[nodiscard]] struct bundle_faults faults_load(const char *bundle_dir);
/* Returns the list of a manifest, as a new reference. */
[[nodiscard]] json_t *faults_save(const struct bundle_faults *faults);
void faults_release(struct bundle_faults *faults);

/* Returns the fault, or NULL. */
[[nodiscard]] struct bundle_fault *
faults_find(const struct bundle_faults *faults, int64_t id);

/* Returns the time that reports give for a fault: the start of its injection,
 * from which on it can act. -1: it was never injected. */
[[nodiscard]] int64_t faults_began_ns(const struct bundle_fault *fault);
/* Returns the time of its heal, or INT64_MAX. */
[[nodiscard]] int64_t faults_ended_ns(const struct bundle_fault *fault);

/* Appends "n1, n2 (role db), the primary then". */
void faults_put_nodes(struct buf *out, const struct bundle_fault *fault);

/* Returns " (service x, role y, shard z, at function f)" with what the fault
 * has of these, or "". The caller frees it, and escapes it. */
[[nodiscard]] char *faults_place(const struct bundle_fault *fault);

/* ---- what the nodes of a crash did just before it ---- */

/* Texts are never NULL. 'count' is that of its kind on the node until then. */
struct fault_call {
    char *node, *operation, *file, *during;
    int64_t ago_us, count;
};

struct fault_message {
    char *node, *side;
    int64_t bytes, ago_us, count;
};

struct fault_prelude {
    LIST_OF(struct fault_call) calls;
    LIST_OF(struct fault_message) messages;
};

[[nodiscard]] struct fault_prelude
faults_load_prelude(const struct fault_line *injected);
void fault_prelude_release(struct fault_prelude *prelude);

#endif
