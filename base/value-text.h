/* SPDX-License-Identifier: Apache-2.0 */
/* Values as people read them, the same wherever they do: 5, true, ok, "a b",
 * [1,2], an id that is a small number as that number. */
#ifndef ORDEAL_BASE_VALUE_TEXT_H
#define ORDEAL_BASE_VALUE_TEXT_H

#include "base/buf.h"
#include "base/value.h"

void value_text(struct buf *out, const struct value *v); /* appends */

#endif
