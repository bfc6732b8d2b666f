/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "harness/suites/campaign/roles.h"

struct gap_roles
subject_roles(const struct subject *s)
{
    const struct layout *l = &s->system->layout;
    struct gap_roles roles = {0};

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (!r->helper && roles.count < ARRAY_LEN(roles.names))
            snprintf(roles.names[roles.count++], sizeof(roles.names[0]),
                     "%.63s", r->name);
    if (roles.count == 1)
        return (struct gap_roles){0};
    return roles;
}
