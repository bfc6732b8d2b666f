/* SPDX-License-Identifier: Apache-2.0 */
/* The table of functions.yaml. Results are read-only. Threads: any. */
#ifndef ORDEAL_SYSTEMS_FUNCTIONS_H
#define ORDEAL_SYSTEMS_FUNCTIONS_H

#include <jansson.h>

/* Returns the functions of the workloads for any system, by workload. */
json_t *functions_stock(void);

/* Returns the functions of a capability by name, or NULL. */
json_t *functions_of(const char *capability);

/* Returns whether later requests get this field of a grant's result. Other
 * names already mean something to the driver or to a checker. */
bool functions_carry(const char *field);

#endif
