/* SPDX-License-Identifier: Apache-2.0 */
/* Where the schema of "protocol: grpc" comes from. */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_SCHEMAS_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_SCHEMAS_H

#include "systems/requests/grpc/call.h"
#include "systems/requests/grpc/descriptors.h"

/* Reads the files of the option 'schema', of which there may be none. All
 * threads share the result, which lasts as long as the process. */
const struct proto_schema *
grpc_load_schema(const struct transport_setting *setting, struct error *err);

/* Asks the request's server for a new schema, with the request's metadata and
 * within its deadline. Any trouble is a failure of that request. */
struct proto_schema *grpc_reflect(struct channel *channel,
                                  const struct transport_request *request,
                                  struct trouble *t);

#endif
