/* SPDX-License-Identifier: Apache-2.0 */
/* The list of providers; clusters that another process made, by the provider
 * that their files name. */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "nodes/cluster.h"
#include "nodes/provider.h"

static const struct provider_ops *const providers[] = {
    &provider_deterministic_ops, &provider_kubevirt_ops, &provider_libvirt_ops,
    &provider_local_ops,         &provider_ssh_ops,
};

const struct provider_ops *
provider_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(providers); i++)
        if (strcmp(providers[i]->name, name) == 0)
            return providers[i];
    return NULL;
}

const struct provider_ops *
provider_need(const char *name, struct error *err)
{
    const struct provider_ops *found = provider_find(name);
    CLEANUP(buf_release) struct buf names = {.max = 256};

    for (size_t i = 0; i < ARRAY_LEN(providers); i++)
        buf_printf(&names, "%s%s", i == 0 ? "" : ", ", providers[i]->name);
    if (found == NULL)
        error_key(err, "provider", "no provider '%s'; there are: %s", name,
                  buf_text(&names));
    return found;
}

int
provider_attach(struct provider *p, const char *path, struct clock *clock,
                struct error *err)
{
    struct cluster_file file = {0};
    int rc;

    if (cluster_load(path, &file, err) < 0)
        return -1;
    memset(p, 0, sizeof(*p));
    p->ops = provider_find(file.provider);
    p->clock = clock;
    p->cluster = file.cluster;
    rc = p->ops == NULL ? error_set(err, ERROR_CONFIG, "%s: no provider '%s'",
                                    path, file.provider)
                        : p->ops->attach(p, file.saved, err);
    json_decref(file.saved);
    if (rc < 0) {
        cluster_release(&p->cluster);
        return -1;
    }
    assert(p->cluster.dialer != NULL);
    cluster_may_keep(&p->cluster);
    return 0;
}

int
provider_recover(const char *runtime_dir, struct error *err)
{
    const struct provider_ops *ops = &provider_libvirt_ops;
    CLEANUP(cluster_file_release) struct cluster_file file = {0};
    struct error ignored;

    if (cluster_load(runtime_dir, &file, &ignored) == 0) {
        ops = provider_find(file.provider);
        if (ops == NULL)
            return error_set(err, ERROR_CONFIG, "'%s': unknown provider '%s'",
                             runtime_dir, file.provider);
    }
    return ops->recover(runtime_dir, err);
}
