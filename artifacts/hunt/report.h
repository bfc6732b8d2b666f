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

#include "artifacts/doc/doc.h"

#define HUNT_KIND "hunts" /* below the output directory */
#define HUNT_FILE "hunt.json"
#define HUNT_LABEL_WIDTH 11
#define HUNT_REPORT_BYTES_MAX (16u << 20)

/* Returns the status, "running" or "interrupted". A hunt whose process is gone
 * is interrupted. */
const char *hunt_report_status(const json_t *hunt);

/* Returns the number of findings that are not known ones. */
unsigned hunt_report_new_count(const json_t *hunt);

/* "2 findings in 412 trials", without a newline. */
void hunt_report_headline(const json_t *hunt, struct buf *out);

/* One line of progress. 'shrinking' is a finding's number, or 0. */
void hunt_report_line(const json_t *hunt, int64_t shrinking, struct buf *out);

/* Returns the report. 'dir' is where the hunt is now, and 'layout' that of the
 * terminal, if one is to show it. */
struct doc *hunt_report_new(const json_t *hunt, const char *dir,
                            struct doc_layout layout);
void hunt_report_junit(const json_t *hunt, struct buf *out);

/* Returns the first finding that is not known, or NULL. 'hunt' may be NULL. */
const json_t *hunt_report_lead(const json_t *hunt);
/* Appends what happened, without a full stop. */
void hunt_report_put_sentence(const json_t *hunt, struct buf *out);

/* Returns the path of a finding's bundle, or NULL. The caller frees. */
char *hunt_report_bundle(const char *dir, const json_t *finding);

/* Each adds to a report. A card for each finding, the new ones first: */
void hunt_report_add_findings(struct doc *parent, const json_t *hunt,
                              const char *dir);
/* the commands for one finding, and its facts; */
void hunt_report_add_steps(struct doc *parent, const json_t *finding,
                           const char *dir);
void hunt_report_add_facts(struct doc *parent, const json_t *hunt,
                           const json_t *finding);
/* links to the main files of a bundle, which may be NULL; */
void hunt_report_link_files(struct doc *parent, const char *bundle);
/* why there may be no verdict, what was covered, and what was not. */
void hunt_report_add_problems(struct doc *parent, const json_t *hunt);
void hunt_report_add_coverage(struct doc *parent, const json_t *hunt);
void hunt_report_add_untested(struct doc *parent, const json_t *hunt);

/* Returns {SIGNATURE: the path of its bundle}. New reference. */
json_t *hunt_report_suspect_bundles(const json_t *hunt);

/* Adds a bundle for each signature that has none yet. */
void hunt_report_list_witnesses(const json_t *hunt, const char *dir,
                                struct texts *bundles);

#endif
