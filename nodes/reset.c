/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reset of machines. The driver leaves the script /data/reset and reboots
 * the guest, whose init runs the script before anything else uses /data. So no
 * process can write while the data are deleted, and the script's absence proves
 * both the reboot and the deletion. Ordeal's own init spares the kernel's boot
 * where it can (vm-images/init-renew.c).
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "nodes/addresses.h"

#define RESET_TIMEOUT_NS (180 * NS_PER_S) /* emulated guests, busy host */
#define RESET_POLL_NS (200 * NS_PER_MS)
#define RESET_PROBE_NS (10 * NS_PER_S)
#define RESET_MARK "ordeal: the node was reset"

/* /data/boot is the provider's. */
static const char reset_request[] = "set -e\n"
                                    "cat >/data/reset <<'END'\n"
                                    "cd /data || exit\n"
                                    "for f in * .[!.]* ..?*; do\n"
                                    "  case $f in boot | reset | lost+found) "
                                    ";; *) rm -rf -- \"$f\" || exit ;; esac\n"
                                    "done\n"
                                    "echo '" RESET_MARK "' >/dev/console\n"
                                    "rm reset && sync\n"
                                    "END\n"
                                    "sync\n"
                                    "setsid sh -c 'sleep 1; reboot || busybox "
                                    "reboot' </dev/null >/dev/null 2>&1 &\n";

struct reset_wait {
    struct provider *provider;
    unsigned node;
    bool (*cancelled)(void);
    bool done;
};

/* A connection of its own each time: the previous one may have died with its
 * boot. */
static bool
reset_is_over(void *ctx)
{
    static const char *const argv[] = {
        "sh", "-c", "svc status >/dev/null && [ ! -e /data/reset ]", NULL};
    const struct exec_options options = {.timeout_ns = RESET_PROBE_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct reset_wait *w = ctx;
    struct error ignored = {0};
    struct remote remote;

    exec_result_init(&result);
    provider_remote(w->provider, w->node, &remote);
    remote.given_up = w->cancelled ?: remote.given_up;
    w->done =
        remote_await(&remote, clock_now_ns(remote.clock) + 3 * RESET_PROBE_NS,
                     NULL, NULL, &ignored) == 0 &&
        remote_exec(&remote, argv, &options, &result, &ignored) == 0 &&
        result.status == 0;
    remote_close(&remote);
    return w->done || (w->cancelled != NULL && w->cancelled());
}

int
provider_reset_by_reboot(struct provider *p, bool (*cancelled)(void),
                         struct error *err)
{
    static const char *const argv[] = {"sh", "-c", reset_request, NULL};
    const struct cluster *c = &p->cluster;
    int64_t deadline_ns = clock_now_ns(p->clock) + RESET_TIMEOUT_NS;

    for (unsigned i = 0; i < c->node_count; i++) {
        struct remote remote;
        int result;

        provider_remote(p, i, &remote);
        remote.given_up = cancelled ?: remote.given_up;
        result = remote_run(&remote, argv, err);
        remote_close(&remote);
        if (result < 0)
            return error_wrap(err, "node %s", c->nodes[i].name);
    }
    for (unsigned i = 0; i < c->node_count; i++) {
        struct reset_wait wait = {p, i, cancelled, false};

        clock_poll(p->clock, deadline_ns, RESET_POLL_NS, reset_is_over, &wait);
        if (!wait.done)
            return error_set(err, ERROR_ENVIRONMENT,
                             "node %s did not come back with an empty /data",
                             c->nodes[i].name);
    }
    return 0;
}

int
provider_reset(struct provider *p, bool (*cancelled)(void), struct error *err)
{
    if (addresses_restore(p, err) < 0)
        return -1;
    return p->ops->reset != NULL ? p->ops->reset(p, cancelled, err)
                                 : provider_reset_by_reboot(p, cancelled, err);
}

size_t
provider_console_start(const char *text, size_t len)
{
    size_t start = 0;
    const char *at;

    while ((at = memmem(text + start, len - start, RESET_MARK,
                        strlen(RESET_MARK))) != NULL)
        start = (size_t)(at - text) + strlen(RESET_MARK);
    while (start > 0 && start < len &&
           (text[start] == '\r' || text[start] == '\n'))
        start++;
    return start;
}

int
provider_trim_console(const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    struct error absent = {0};
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, COLLECT_FILE_BYTES_MAX, &len, &absent);
    size_t start = text == NULL ? 0 : provider_console_start(text, len);

    return start == 0
               ? 0
               : file_write_atomic(path, text + start, len - start, 0644, err);
}
