/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Renders a hunt from its hunt.json (docs/schemas/hunt.json), finished or not.
 * Every string in it is treated as untrusted text.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_HUNT_REPORT_H
#define ORDEAL_ARTIFACTS_HUNT_REPORT_H

#include <jansson.h>

#include "base/buf.h"

#define HUNT_KIND "hunts" /* below the output directory */
#define HUNT_FILE "hunt.json"
#define HUNT_REPORT_BYTES_MAX (16u << 20)

/* Returns the status, "running" or "interrupted". A hunt whose process is gone
 * is interrupted. */
const char *hunt_report_status(const json_t *hunt);

/* Returns the number of findings that are not known ones. */
unsigned hunt_report_new_count(const json_t *hunt);

/* "2 findings in 412 trials", without a newline. */
void hunt_report_headline(const json_t *hunt, struct buf *out);

/* Returns [[label, text], ...]: what was covered, or the facts of a finding. */
json_t *hunt_report_coverage(const json_t *hunt);
json_t *hunt_report_finding(const json_t *hunt, const json_t *finding);

/* One line of progress. 'shrinking' is a finding's number, or 0. */
void hunt_report_line(const json_t *hunt, int64_t shrinking, struct buf *out);
void hunt_report_text(const json_t *hunt, struct buf *out);
/* Prints that text. A terminal gets one screen of it, except with --verbose. */
void hunt_report_print(const json_t *hunt);
void hunt_report_junit(const json_t *hunt, struct buf *out);

/* Loads the manifest of a finding of the hunt in 'dir', or returns NULL. */
json_t *hunt_report_manifest(const char *dir, const json_t *finding);

struct hunt_location {
    const char *dir;            /* where the hunt is now */
    const char *before, *after; /* around the path in a link to a bundle */
};

/* Appends a section for each finding, the new ones first. */
void hunt_report_findings(const json_t *hunt, const struct hunt_location *at,
                          struct buf *out);
/* Appends the page's content. */
void hunt_report_body(const json_t *hunt, const struct hunt_location *at,
                      struct buf *out);
/* A whole page that opens from the hunt's directory. */
void hunt_report_html(const json_t *hunt, struct buf *out);

/* Returns {SIGNATURE: the path of its bundle}. New reference. */
json_t *hunt_report_suspect_bundles(const json_t *hunt);

#endif
