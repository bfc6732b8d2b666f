/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nodes/NODE/resources.csv has a row for each sample of each service.
 * resources.js plots the largest sample of each interval.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_RESOURCES_H
#define ORDEAL_ARTIFACTS_PAGE_RESOURCES_H

#include <stdint.h>

#include "base/buf.h"

#define RESOURCES_FILE "resources.csv"
#define RESOURCES_HEADER                                                       \
    "time_s,service,pid,processes,memory_bytes,descriptors,disk_bytes"

/* Appends the samples of the bundle in 'dir' as a JSON object whose size does
 * not grow with the run. Rows that are damaged are left out. */
void page_resources(const char *dir, int64_t end_ns, struct buf *out);

#endif
