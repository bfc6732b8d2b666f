/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wording of suspects, and of the setting that would excuse a finding. A
 * list is the "suspects" of a manifest, a gate or a hunt, and may be NULL.
 */
#ifndef ORDEAL_ARTIFACTS_SUSPECTS_H
#define ORDEAL_ARTIFACTS_SUSPECTS_H

#include <jansson.h>

#include "artifacts/doc/doc.h"

/* Adds a section, and returns it. Terminals get only the first few. */
struct doc *suspects_report(struct doc *parent, const json_t *list);

/* The first few, for a terminal. Their texts begin in column 'indent'. */
void suspects_text(struct buf *out, const json_t *list, int indent);

/* Appends "; 2 suspects" for a last line, if the state has any. */
void suspects_put_count(struct buf *out, const json_t *state);

/* Returns what to do if a finding with this "setting" is intended, or NULL. */
const char *suspects_setting_hint(const char *setting);

/* The kind of a suspect from a check that the user did not ask for. */
#define SUSPECT_OPTIONAL "optional"
/* The kind of a finding that the host may explain. */
#define SUSPECT_EXCUSED "excused"
/* Returns how many of them --strict counts: all of another kind. */
size_t suspects_count_strict(const json_t *list);

#endif
