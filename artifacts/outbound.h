/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one rule for which of a user's files may leave this host: in an image, a
 * saved state or an archive (artifacts/README.md).
 */
#ifndef ORDEAL_ARTIFACTS_OUTBOUND_H
#define ORDEAL_ARTIFACTS_OUTBOUND_H

#include <jansson.h>
#include <sys/stat.h>

#include "base/collections.h"
#include "base/error.h"

enum outbound_fate {
    OUTBOUND_LEAVES,
    /* A script with credentials. A masked copy may leave. */
    OUTBOUND_MASKED,
    /* The system may need it, but it travels only as a secret does. */
    OUTBOUND_PRIVATE,
    OUTBOUND_STAYS,
};

struct outbound_entry {
    enum outbound_fate fate;
    const char *reason; /* a few words; NULL if it leaves */
    mode_t mode;
    bool is_configuration;
    bool follow; /* a link, whose target is a program that may be asked for */
    char path[];
};

/* A directory comes before its entries. One that stays has none. */
struct outbound_list {
    LIST_OF(struct outbound_entry);
};

/*
 * Appends the file or tree at the real path of 'path', which the system with
 * these parameters names or needs. Ordeal's own output is not listed. The
 * system's secrets must be known to redact.h. Release 'list' also on failure.
 */
int outbound_list(const json_t *params, const char *path,
                  struct outbound_list *list, struct error *err);
void outbound_release(struct outbound_list *list);

/* Makes the copy of a file that is OUTBOUND_MASKED. Returns whether it differs.
 */
bool outbound_mask(const char *path, char *data, size_t len);

/* Adds the lines by which a copy of a private file is known: those with
 * credentials, or else all. */
void outbound_private_lines(const char *path, struct strings *lines);

#endif
