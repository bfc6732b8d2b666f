/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The requests of a gRPC schema as JSON schemas, for systems/api:
 *
 *   {"methods": {NAME: {"input": SCHEMA, "streams": BOOL}},
 *    "types": {NAME: SCHEMA}}
 *
 * "x-oneof" numbers the oneof of a property, and "x-numbered" marks a map whose
 * keys are integers. Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_DESCRIBE_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_DESCRIBE_H

#include "systems/requests/grpc/descriptors.h"

/* A request with this key gets the description of the server's schema as its
 * response. */
#define GRPC_DESCRIBE_KEY "describe"

[[nodiscard]] json_t *proto_describe(const struct proto_schema *s);
/* The same for the files of the protocol's option 'schema'. */
[[nodiscard]] json_t *grpc_describe_files(const json_t *options,
                                          const char *directory,
                                          struct error *err);

#endif
