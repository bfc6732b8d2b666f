/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares declared requests with the functions of their workloads. A slip is
 * fatal if no correct server could pass the workload, or if a pass would mean
 * nothing.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_SLIPS_H
#define ORDEAL_SYSTEMS_REQUESTS_SLIPS_H

#include "systems/requests/transport.h"

/*
 * 'description' has the keys of a system.yaml, and 'stock' the functions of
 * functions.yaml. Returns a new list of {workload, text, path, fatal, unsent}:
 * the keys that lead to each slip, and the argument that a request leaves out.
 * Requests that cannot be read at all are an ERROR_CONFIG.
 */
[[nodiscard]] json_t *request_slips(const struct transport_ops *transport,
                                    const json_t *description,
                                    const json_t *stock, struct error *err);

#endif
