/* SPDX-License-Identifier: Apache-2.0 */
/* What the index (index.h) keeps of a finished run. */
#ifndef ORDEAL_ARTIFACTS_SERVE_INDEX_ROW_H
#define ORDEAL_ARTIFACTS_SERVE_INDEX_ROW_H

#include <sqlite3.h>

#include "artifacts/manifest.h"

/* Inserts its rows of 'run' and 'checker'. 'stamp' begins with the time at
 * which the manifest was written. Returns false if SQLite has an error. */
[[nodiscard]] bool index_row_add(sqlite3 *db, const char *path,
                                 const char *stamp, const struct manifest *m);

#endif
