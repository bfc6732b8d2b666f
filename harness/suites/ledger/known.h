/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Known findings: bugs that a system's owners have accepted, in a YAML list
 * beside the system (docs/CI.md).
 *
 *   - signature: "set-full: lost"    or a list; '*' matches any text
 *     link: https://example.org/issues/17
 *     exact: true                    optional: '*' is a character
 *     faults: [power-cut]            optional: only after these
 *     expires: 2027-03-31            optional: its last day, in UTC
 *     note: asynchronous replication
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_KNOWN_H
#define ORDEAL_HARNESS_LEDGER_KNOWN_H

#include "harness/suites/ledger/ledger.h"

#define KNOWN_FILE "known-findings.yaml"

struct known_entry {
    json_t *signatures; /* a list of patterns */
    json_t *faults; /* {NAME: its kinds, as keys}; a trial needs one of each */
    const char *link, *expires;
    bool expired, exact;
    struct strings
        returned; /* signatures that came back after it was written */
};

/* Zeroed: nothing is known. */
struct known {
    struct known_entry *entries;
    size_t count;
    json_t *file; /* owns the texts */
};

/* How well an entry fits a finding, from worst to best. */
enum known_fit {
    KNOWN_NEW,          /* no signature matches */
    KNOWN_OTHER_FAULTS, /* a fault that the entry needs came later or never */
    KNOWN_OUTDATED,     /* the bug was fixed, and has returned */
    KNOWN_EXPIRED,
    KNOWN_ACCEPTED,
};

struct known_match {
    enum known_fit fit;
    const struct known_entry *entry; /* NULL with KNOWN_NEW */
    const char *pattern; /* if it matches only the former signature; or NULL */
};

/* The file of a system as --system names it. It need not exist; a system that
 * ships has its file in the working directory. The caller frees. */
char *known_path(const char *system);

/*
 * Loads 'file' (from --known), which must exist; without it that of the system
 * (may be NULL), if there is one. Entries expire as of 'wall_ns'. CONFIG
 * errors.
 */
int known_load(struct known *k, const char *file, const char *system,
               int64_t wall_ns, struct error *err);
/* Fills an empty struct from the content of such a file, which it takes. */
int known_from_json(struct known *k, json_t *list, const char *path,
                    int64_t wall_ns, struct error *err);
void known_release(struct known *k);

/* Returns whether a file (may be NULL) has the entry, whatever its link and
 * note. */
bool known_file_has(const json_t *file, json_t *entry);

/* Returns the entry that fits a finding of the trial best. */
struct known_match known_find(const struct known *k,
                              const struct ledger_trial *t,
                              const struct ledger_finding *f);

/* Returns whether one of the entry's signatures matches. */
bool known_names(const struct known_entry *e, const struct ledger_finding *f);

#endif
