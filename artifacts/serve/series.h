/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A campaign is one gate or one hunt. A series is the campaigns of one system,
 * suite, provider and choice of knobs. A part, or a gate with --only, has its
 * own series until a whole campaign follows.
 *
 * Threads: that of the index.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_SERIES_H
#define ORDEAL_ARTIFACTS_SERVE_SERIES_H

#include "artifacts/serve/index.h"
#include "base/collections.h"

#define SERIES_CAMPAIGNS_MAX 14

struct campaign {
    char *path; /* below the served directory */
    bool hunt;
    json_t *state; /* NULL: it is unreadable */
};

/* Loads the campaign KINDs/NAME, or else the one whose path is 'name'. Returns
 * false if the index has neither. 'dir' is the served directory. */
bool campaign_load(struct campaign *s, struct runs_index *x, int dir,
                   const char *kind, const char *name);
void campaign_release(struct campaign *s);

bool campaign_is_part(const struct campaign *s);

/* Returns its status, "running", "unfinished", "interrupted" or "damaged". */
const char *campaign_status(const struct campaign *s);
/* Returns its status for a page, where a hunt never "passed". */
const char *campaign_result(const struct campaign *s);

enum build_match { BUILD_UNKNOWN, BUILD_SAME, BUILD_OTHER };
enum build_match campaign_compare_builds(const struct campaign *a,
                                         const struct campaign *b);

struct series {
    struct campaign campaigns[SERIES_CAMPAIGNS_MAX]; /* the newest first */
    size_t count;
};

/* Fills a zeroed series with a campaign and those before it. The arguments and
 * the result are those of campaign_load(). */
bool series_load(struct series *s, struct runs_index *x, int dir,
                 const char *kind, const char *name);
void series_release(struct series *s);

#endif
