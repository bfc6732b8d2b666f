/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "harness/load/mix.h"

void
mix_add(struct mix *m, const char *function)
{
    struct mix_function *all = m->functions;
    unsigned i = 0;

    m->total++;
    while (i < m->function_count &&
           strncmp(all[i].name, function, MIX_NAME_MAX - 1) != 0)
        i++;
    if (i == MIX_FUNCTIONS_MAX)
        return;
    if (i == m->function_count)
        snprintf(all[m->function_count++].name, MIX_NAME_MAX, "%s", function);
    for (all[i].count++; i > 0 && all[i].count > all[i - 1].count; i--) {
        struct mix_function rarer = all[i - 1];

        all[i - 1] = all[i];
        all[i] = rarer;
    }
}

void
mix_describe(const struct mix *m, struct buf *out)
{
    for (unsigned i = 0; i < m->function_count; i++)
        buf_printf(out, "%s%s %.3g %%", i == 0 ? "" : ", ",
                   m->functions[i].name,
                   (double)(1000 * m->functions[i].count / m->total) / 10);
}
