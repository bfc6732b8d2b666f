/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "harness/suites/rows/providers/list.h"

int
provider_list_parse(const char *names, struct provider_list *ret,
                    struct error *err)
{
    bool is_list = names != NULL && strchr(names, ',') != NULL;
    CLEANUP_FREE char *copy = xstrdup(is_list ? names : "");
    struct provider_list list = {0};

    for (char *rest = copy, *name;
         (name = strtok_r(rest, ", ", &rest)) != NULL;) {
        const struct provider_ops *ops = provider_need(name, err);

        if (ops == NULL)
            return -1;
        for (size_t i = 0; i < list.count; i++)
            if (list.items[i] == ops)
                return error_set(err, ERROR_CONFIG,
                                 "provider '%s' is named twice", name);
        if (provider_needs_guest(ops) || list.count == PROVIDER_LIST_MAX)
            return error_set(
                err, ERROR_CONFIG,
                "provider '%s' cannot share a gate with the others", name);
        list.items[list.count++] = ops;
    }
    *ret = list;
    return 0;
}

struct provider_list
provider_list_of(const char *names)
{
    struct provider_list list = {0};

    provider_list_parse(names, &list, &(struct error){0});
    return list;
}

struct target
provider_list_narrow(struct target target, const char *name)
{
    const struct provider_list list = provider_list_of(target.provider);

    if (list.count == 0)
        return target;
    target.provider = name ?: list.items[0]->name;
    if (strcmp(target.provider, TARGET_LOCAL) == 0)
        target.uri = NULL;
    return target;
}

const char *
provider_list_hunter(const struct provider_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        if ((list->items[i]->traits & NODE_FILES) != 0)
            return list->items[i]->name;
    return list->count == 0 ? NULL : list->items[0]->name;
}

const char *
provider_list_assign(const struct provider_list *list, struct part *part)
{
    int of_first = part->count - (int)list->count + 1;
    int further = part->index - of_first;

    if (list->count == 0 || of_first < 1)
        return NULL;
    if (further <= 0) {
        part->count = of_first;
        return list->items[0]->name;
    }
    part->index = part->count = 1;
    return list->items[further]->name;
}
