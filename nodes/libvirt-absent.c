/* SPDX-License-Identifier: Apache-2.0 */
/* The provider in a build without libvirt.  It opens, so that plans work. */
#include "config.h"

#include "nodes/libvirt-host.h"

#define ABSENT "this build has no libvirt"
#define ABSENT_FIX                                                             \
    "./bootstrap image in the source, or the Debian package ordeal-vm"

static void
absent_check(struct provider *p, struct diagnosis *ret)
{
    diagnosis_fail(ret, ABSENT_FIX, ABSENT);
}

static int
absent_open(struct provider *p, const json_t *params, struct error *err)
{
    return 0;
}

static int
absent_destroy(struct provider *p, struct error *err)
{
    return 0;
}

static int
absent_attach(struct provider *p, const json_t *saved, struct error *err)
{
    return error_set(err, ERROR_ENVIRONMENT,
                     ABSENT "; use --provider local, or " ABSENT_FIX);
}

static int
absent_create(struct provider *p, const struct cluster_spec *spec,
              struct error *err)
{
    return absent_attach(p, NULL, err);
}

const struct provider_ops provider_libvirt_ops = {
    .name = "libvirt",
    .description = "virtual machines; " ABSENT,
    .traits = LIBVIRT_TRAITS,
    .checks = (const struct provider_check[]){{"libvirt", true, absent_check},
                                              {NULL, false, NULL}},
    .open = absent_open,
    .create = absent_create,
    .attach = absent_attach,
    .destroy = absent_destroy,
    .recover = libvirt_recover,
};
