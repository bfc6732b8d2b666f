/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/orphans.h"
#include "base/process.h"
#include "base/self.h"
#include "devices/fabric/namespace-port.h"
#include "devices/platter/platter.h"
#include "nodes/accelerator.h"
#include "nodes/client-hosts.h"
#include "nodes/cluster.h"
#include "nodes/host-limits.h"
#include "nodes/libvirt-host.h"
#include "nodes/runtime-dir.h"
#include "vm-images/architecture.h"
#include "vm-images/image.h"

static void
libvirt_report_no_kvm(struct diagnosis *ret, const char *prefix,
                      const char *why)
{
    CLEANUP_FREE char *fix = accelerator_fix();

    diagnosis_fail(ret, fix, "KVM is required, but %s%s", prefix, why);
}

static void
libvirt_check_qemu(struct provider *p, struct diagnosis *ret)
{
    struct error err = {0};
    const struct architecture *a = architecture_of_guests(&err);
    CLEANUP_FREE char *file = a == NULL ? NULL : process_find_program(a->qemu);
    CLEANUP_FREE char *cure =
        a == NULL ? NULL
                  : xasprintf("%s install %s", host_package_manager(),
                              a->qemu_package);

    if (file != NULL && accelerator_requires_kvm() &&
        accelerator_check_device(&err) < 0)
        libvirt_report_no_kvm(ret, "", err.text);
    else if (file != NULL)
        diagnosis_ok(ret, "%s", file);
    else if (a != NULL)
        diagnosis_fail(ret, cure, "no %s in PATH", a->qemu);
    else
        diagnosis_fail(ret, "unset ORDEAL_GUEST_ARCH", "%s", err.text);
}

/* Each data disk is served by nbdkit with Ordeal's plugin. */
static void
libvirt_check_nbdkit(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_FREE char *file = process_find_program("nbdkit");
    struct error err = {0};
    CLEANUP_FREE char *plugin = platter_plugin_path(&err);
    CLEANUP_FREE char *fix =
        xasprintf("%s install nbdkit", host_package_manager());

    if (file == NULL)
        diagnosis_fail(ret, fix, "no nbdkit in PATH");
    else if (plugin == NULL)
        diagnosis_fail(ret, "./bootstrap image", "%s", err.text);
    else
        diagnosis_ok(ret, "%s with %s", file, plugin);
}

const char *
libvirt_find_user(void)
{
    const char *name =
        access("/etc/debian_version", F_OK) != 0 && getpwnam("qemu") != NULL
            ? "qemu"
            : LIBVIRT_USER;

    return getpwnam(name) == NULL ? NULL : name;
}

/* libvirt's QEMU driver looks its user up before it reads its configuration. */
static void
libvirt_check_user(struct provider *p, struct diagnosis *ret)
{
    if (geteuid() != 0)
        diagnosis_ok(ret, "not root: no user is needed");
    else if (libvirt_find_user() == NULL)
        diagnosis_fail(ret, "useradd --system --user-group " LIBVIRT_USER,
                       "root, and no user " LIBVIRT_USER
                       ", which libvirt looks for");
    else
        diagnosis_ok(ret, "root, and %s exists", libvirt_find_user());
}

static void
libvirt_check_base_image(struct provider *p, struct diagnosis *ret)
{
    struct error err = {0};
    CLEANUP_FREE char *dir = NULL;

    if (image_path(&dir, &err) < 0)
        diagnosis_fail(ret, "ordeal image build", "%s", err.text);
    else
        diagnosis_ok(ret, "%s", dir);
}

static void
libvirt_check_accelerator(struct provider *p, struct diagnosis *ret)
{
    char reason[256] = "";
    CLEANUP_FREE char *image = NULL, *fix = accelerator_fix();
    struct error none;
    enum accelerator found;

    /* Without an image yet a few instructions decide, not the guest's kernel.
     */
    if (image_path(&image, &none) < 0)
        image = NULL;
    accelerator_forget();
    found = accelerator_choose(image, reason, sizeof(reason));
    diagnosis_ok(ret, "%s%s", reason,
                 found == ACCELERATOR_KVM ? "" : ": works, slower");
    if (found != ACCELERATOR_KVM && accelerator_requires_kvm())
        libvirt_report_no_kvm(ret, "this host offers only ", reason);
    else if (accelerator_check_device(&none) < 0 && none.code == EACCES)
        diagnosis_advise(ret, fix);
}

/* Runs work without, and say so: it is never a failure. */
static void
libvirt_check_clients(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_FREE char *program = self_find_program(NAMESPACE_PROGRAM);
    struct error err = {0};
    struct client_hosts *hosts = client_hosts_new(program, 1, 1, &err);

    if (hosts != NULL)
        diagnosis_ok(ret, "in the cluster network, by user namespaces");
    else
        diagnosis_ok(ret, "as the driver, past the cluster network: %s",
                     err.text);
    client_hosts_free(hosts);
}

const struct provider_check libvirt_checks[] = {
    {"qemu", true, libvirt_check_qemu},
    {"nbdkit", true, libvirt_check_nbdkit},
    {"user", true, libvirt_check_user},
    {"guest image", true, libvirt_check_base_image},
    {"accelerator", false, libvirt_check_accelerator},
    {"network", false, host_check_socket_buffers},
    {"clients", false, libvirt_check_clients},
    {NULL, false, NULL},
};

static int
libvirt_recover_dir(const char *dir, struct error *err)
{
    int64_t deadline_ns =
        clock_now_ns(clock_monotonic()) + LIBVIRT_END_TIMEOUT_NS;
    int left = runtime_dir_is_left(dir, err), count;

    if (left <= 0)
        return left;
    count = orphans_end(ORPHANS_QEMU, dir, deadline_ns, err);
    if (count < 0)
        return -1;
    if (count > 0)
        log_info("provider", "ended %d virtual machines of '%s'", count, dir);
    if (platter_recover(dir, deadline_ns, err) < 0)
        return -1;
    return runtime_dir_remove(dir, err);
}

/*
 * The embedded root of the dead driver goes too; another run of that driver
 * cannot need it, since all its runs died with it.
 */
int
libvirt_recover(const char *runtime_dir, struct error *err)
{
    CLEANUP(cluster_file_release) struct cluster_file file = {0};
    struct error ignored;
    const char *root = NULL;

    if (cluster_load(runtime_dir, &file, &ignored) == 0)
        root = json_get_string(file.saved, "root");
    if (libvirt_recover_dir(runtime_dir, err) < 0)
        return -1;
    return root == NULL || root[0] == '\0' ? 0 : libvirt_recover_dir(root, err);
}
