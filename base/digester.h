/* SPDX-License-Identifier: Apache-2.0 */
/* The digest of bytes that come in pieces. */
#ifndef ORDEAL_BASE_DIGESTER_H
#define ORDEAL_BASE_DIGESTER_H

#include "base/digest.h"

struct digester;

struct digester *digester_new(void);
void digester_add(struct digester *d, const void *data, size_t len);
/* Nothing can be added afterwards. */
struct digest digester_finish(struct digester *d);
void digester_free_p(struct digester **d);

#endif
