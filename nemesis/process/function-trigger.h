/* SPDX-License-Identifier: Apache-2.0 */
/* What thread-stall asks about the thread that its trigger holds. */
#ifndef ORDEAL_NEMESIS_PROCESS_FUNCTION_TRIGGER_H
#define ORDEAL_NEMESIS_PROCESS_FUNCTION_TRIGGER_H

#include "nemesis/fault/source.h"

/* Returns the tracer's description, a new reference, or NULL. Its "thread" is 0
 * if none is held. The call's wait may have been disarmed. */
json_t *function_trigger_look(const struct fault_world *w,
                              const struct trigger_call *call,
                              struct error *err);

#endif
