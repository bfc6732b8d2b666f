/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bundle's manifest.json (docs/schemas/manifest.json) of any release, as a
 * struct. report.c writes the file, and only manifest-load.c and manifest.c
 * know its keys besides.
 *
 * Members have the names of their keys. What is missing or damaged loads as
 * zero, except for a status, which loads as STATUS_INTERNAL. A manifest owns
 * what it points to.
 *
 * Threads: readers may share a manifest.
 */
#ifndef ORDEAL_ARTIFACTS_MANIFEST_H
#define ORDEAL_ARTIFACTS_MANIFEST_H

#include "artifacts/faults.h"
#include "artifacts/report.h"
#include "base/error.h"

struct workload_result;

struct manifest_reason {
    enum run_status status;
    char *text; /* never NULL */
    enum report_cause cause;
    char *name;
    bool has_cause; /* in the file; else the loader has inferred it */
};

struct manifest_phase {
    char *phase; /* never NULL */
    int64_t start_ns, duration_ns;
    char *problem;
};

struct manifest_attempts {
    const char *name; /* of their function */
    int64_t ok, fail, unknown, open;
};

struct manifest_evidence {
    char *name; /* never NULL */
    int64_t value, minimum;
    bool ok;
};

/* No text of these is NULL. */
struct manifest_claim {
    char *claim, *shown, *text;
};

struct manifest_untested_fault {
    char *fault, *reason, *remedy;
};

struct manifest_file {
    char *path;
    int64_t size;
};

struct manifest_workload {
    char *name; /* never NULL */
    char *verdict;
    int64_t window_operations;
};

struct manifest_figures {
    json_t *throughput; /* a number, or NULL */
};

struct manifest {
    bool found; /* else all the rest is missing */
    char *ordeal, *run, *scenario, *seed, *gate;
    char *system, *workload, *provider, *bug;
    char *started_at, *ended_at;
    struct strings options; /* each option, and then its value */

    enum run_status status;
    char *status_name; /* as the file has it, or NULL */
    LIST_OF(struct manifest_reason) reasons;
    LIST_OF(struct manifest_evidence) evidence;
    LIST_OF(struct manifest_claim) claims;
    struct strings notes;

    LIST_OF(struct manifest_phase) phases;
    struct bundle_faults faults;
    LIST_OF(struct manifest_untested_fault) untested_faults;
    struct strings untested; /* the system's key */
    DICT_OF(struct manifest_attempts) attempts;
    struct optional_int ambiguous, resolved;
    struct counts errors;
    struct counts sometimes; /* 1 for each assertion that was met, else 0 */
    /* The leading one comes first. A run with one workload may list none. */
    LIST_OF(struct manifest_workload) workloads;
    struct manifest_figures *figures; /* NULL unless the page was made again */
    json_t *host; /* facts, whose names the provider chooses */

    LIST_OF(struct manifest_file)
    files; /* none before the bundle is finished */
    struct strings withheld;

    /* Copies from analysis.json, in the saved form that diagnoses and reports
     * read from both files. Other code asks manifest_result(). */
    struct {
        json_t *checkers, *findings, *suspects, *routine, *properties;
        json_t *service, *diagnosis;
    } analysis;
};

/* ---- manifest-load.c ---- */

/* 'dir' may be NULL. Without a readable file, the manifest is not 'found'. */
[[nodiscard]] struct manifest manifest_load(const char *dir);
/* The same, but that is an error: CONFIG. */
[[nodiscard]] int manifest_require(const char *dir, struct manifest *ret,
                                   struct error *err);
/* Each argument may be NULL. */
[[nodiscard]] struct manifest manifest_from_text(const char *text);
[[nodiscard]] struct manifest manifest_from_json(const json_t *json);
/* Returns what the bundle of this report is going to have. */
[[nodiscard]] struct manifest manifest_from_report(const struct run_report *r);
void manifest_release(struct manifest *m);

/* Replaces the reasons, and the status by the worst of them. */
void manifest_set_reasons(struct manifest *m,
                          const struct report_reason *reasons, size_t count);

/* Returns its part of the analysis, which the caller frees. */
[[nodiscard]] struct workload_result *manifest_result(const struct manifest *m);
/* The same, with at least one finding for each invalid checker. Older releases
 * list none, so the history in 'dir' is checked again, unless that is NULL. */
[[nodiscard]] struct workload_result *
manifest_result_with_findings(const struct manifest *m, const char *dir);

/* Each returns the first of that name, or NULL. An option's has no dashes. */
[[nodiscard]] const char *manifest_option(const struct manifest *m,
                                          const char *name);
[[nodiscard]] const struct manifest_phase *
manifest_phase(const struct manifest *m, const char *name);
[[nodiscard]] const struct manifest_evidence *
manifest_evidence(const struct manifest *m, const char *name);

/* Returns the start of its first phase, or 0. */
[[nodiscard]] int64_t manifest_start_ns(const struct manifest *m);
[[nodiscard]] bool manifest_is_deterministic(const struct manifest *m);
/* Returns the name of its status, or "unfinished". */
[[nodiscard]] const char *manifest_status_word(const struct manifest *m);
/* Returns a reason that borrows its texts. */
[[nodiscard]] struct report_reason
manifest_reason(const struct manifest_reason *r);

/* For files that keep a copy of these items. */
extern const struct schema manifest_reason_schema, manifest_evidence_schema;

/* ---- manifest.c: the list of files ---- */

/*
 * Every regular file below 'dir' but the manifest, in byte order of the paths:
 * [{"path","size","sha256"}].  Files that hold a private key are removed when
 * 'withheld' is given, and their paths appended to it.  New reference; NULL
 * and err.
 */
json_t *manifest_scan(const char *dir, json_t *withheld, struct error *err);

/*
 * Compares a finished bundle with its manifest: every file is there, none is
 * changed, none was added.  A new array, by path:
 *   [{"path":"summary.md","what":"changed"}, ...]
 * A manifest that is missing or cannot be read is such a difference, too, and
 * *ret_json then NULL; else it is a new reference.  NULL and err: a file
 * cannot be read.
 */
json_t *manifest_differences(const char *dir, json_t **ret_json,
                             struct error *err);

/* Removes the paths that match from the list, and leaves all else as it is. */
[[nodiscard]] int manifest_unlist(const char *dir, const char *pattern,
                                  struct error *err);

#endif
