/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two probes.  The quick one gives QEMU a ROM of a few instructions, which
 * write one letter to the serial port and end the machine.  The other boots the
 * guest kernel without a root file system: it panics and wants to reboot.  QEMU
 * ends with 0 after each.
 *
 * Failure modes: no QEMU, no KVM, KVM that cannot make a machine with the
 * host's CPU (QEMU ends with 1 or a signal and says why), KVM whose kernels
 * hang (the time runs out).
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "nodes/accelerator.h"
#include "vm-images/architecture.h"

#define PROBE_TIMEOUT_NS (3 * NS_PER_S)
#define PROBE_KERNEL_TIMEOUT_NS (6 * NS_PER_S)
/* With nothing to fall back on, a busy host gets its time. */
#define PROBE_REQUIRED_TIMEOUT_NS (60 * NS_PER_S)
#define PROBE_DEVICE "/dev/kvm"
#define PROBE_REQUIRE "ORDEAL_REQUIRE_KVM"
#define PROBE_OUTPUT_BYTES_MAX (256 << 10)
#define PROBE_WORDS_MAX 32

/* Process-wide: the machine's answer does not change between clusters. */
static struct {
    pthread_mutex_t mutex;
    bool rom_done, kernel_done;
    enum accelerator answer;
    char reason[256];
} probe = {.mutex = PTHREAD_MUTEX_INITIALIZER};

void
accelerator_require_kvm(void)
{
    setenv(PROBE_REQUIRE, "1", 1);
}

bool
accelerator_requires_kvm(void)
{
    const char *value = getenv(PROBE_REQUIRE) ?: "";

    return value[0] != '\0' && strcmp(value, "0") != 0;
}

int
accelerator_check_device(struct error *err)
{
    CLEANUP_CLOSE int fd = open(PROBE_DEVICE, O_RDWR | O_CLOEXEC);

    if (fd >= 0)
        return 0;
    return error_errno(err, ERROR_ENVIRONMENT, errno,
                       PROBE_DEVICE " cannot be opened");
}

char *
accelerator_fix(void)
{
    const struct group *group;
    struct stat st;

    if (stat(PROBE_DEVICE, &st) < 0 || access(PROBE_DEVICE, R_OK | W_OK) == 0)
        return xstrdup("enable virtualisation in the firmware, or nested "
                       "virtualisation for a virtual host; a container needs "
                       "--device " PROBE_DEVICE);
    group = getgrgid(st.st_gid);
    if (st.st_gid == 0 || group == NULL || (st.st_mode & S_IWGRP) == 0)
        return xstrdup("sudo setfacl -m u:$USER:rw " PROBE_DEVICE);
    return xasprintf("sudo usermod -aG %s $USER, and log in again",
                     group->gr_name);
}

/* A ROM without a name in the file system; QEMU opens it through /proc. */
static int
probe_rom(const struct architecture *a, struct error *err)
{
    unsigned char *rom =
        xcalloc(1, ARCHITECTURE_ROM_BYTES + ARCHITECTURE_PROBE_BYTES);
    int fd = memfd_create("ordeal-probe", MFD_CLOEXEC);

    memcpy(rom + a->probe_offset, a->probe, sizeof(a->probe));
    if (fd < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "memfd");
    } else if (file_write_all(fd, rom, ARCHITECTURE_ROM_BYTES) < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "memfd: write");
        close(fd);
        fd = -1;
    }
    free(rom);
    return fd;
}

static void
probe_words(const struct architecture *a, const char *accelerator,
            const char *const image[static 4],
            const char *ret[static PROBE_WORDS_MAX])
{
    const char *cpu =
        strcmp(accelerator, "kvm") == 0 ? "host" : a->emulated_cpu;
    /* Where KVM hangs the probe would outlive a driver that is killed. */
    const char *const common[] = {"setpriv",     "--pdeathsig",
                                  "KILL",        a->qemu,
                                  "-accel",      accelerator,
                                  "-machine",    a->board,
                                  "-cpu",        cpu,
                                  "-m",          "256",
                                  "-nodefaults", "-no-user-config",
                                  "-no-reboot",  "-display",
                                  "none",        "-serial",
                                  "stdio",       NULL};
    size_t count = 0;

    for (size_t i = 0; common[i] != NULL; i++)
        ret[count++] = common[i];
    for (size_t i = 0; i < 4 && image[i] != NULL; i++)
        ret[count++] = image[i];
    assert(count < PROBE_WORDS_MAX);
    ret[count] = NULL;
}

static bool
probe_passed(const char *kernel, const struct process_result *result)
{
    return result->status == 0 &&
           strstr(buf_text(&result->out),
                  kernel == NULL ? "K" : "Kernel panic") != NULL;
}

int
accelerator_try(const struct architecture *a, const char *accelerator,
                const char *kernel, int64_t timeout_ns, struct error *err)
{
    CLEANUP_CLOSE int fd = probe_rom(a, err);
    CLEANUP_FREE char *rom = xasprintf("/proc/%d/fd/%d", (int)getpid(), fd);
    CLEANUP_FREE char *words =
        xasprintf("console=%s quiet panic=-1 no_timer_check", a->console);
    const char *const image[4] = {kernel == NULL ? "-bios" : "-kernel",
                                  kernel == NULL ? rom : kernel,
                                  kernel == NULL ? NULL : "-append", words};
    CLEANUP(process_result_release) struct process_result result;
    struct process_options o = {.output_max = PROBE_OUTPUT_BYTES_MAX};
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + timeout_ns;
    const char *argv[PROBE_WORDS_MAX], *text;

    process_result_init(&result);
    if (fd < 0)
        return -1;
    probe_words(a, accelerator, image, argv);
    if (process_run(argv, &o, deadline_ns, &result, err) < 0)
        return err->kind == ERROR_TRANSIENT
                   ? error_set(err, ERROR_ENVIRONMENT,
                               "%s hangs: it did not %s within %.0f s",
                               accelerator,
                               kernel == NULL ? "run an instruction"
                                              : "boot the guest kernel",
                               (double)timeout_ns / NS_PER_S)
                   : -1;
    if (probe_passed(kernel, &result))
        return 0;
    text = buf_text(&result.err);
    return error_set(err, ERROR_ENVIRONMENT, "QEMU with %s fails: %.*s",
                     accelerator, (int)strcspn(text, "\n"), text);
}

/* Called with the mutex held. */
static void
probe_run(const char *kernel, int64_t timeout_ns)
{
    int64_t start = clock_now_ns(clock_monotonic());
    struct error err = {0};
    const struct architecture *a = architecture_of_guests(&err);

    if (accelerator_requires_kvm())
        timeout_ns = PROBE_REQUIRED_TIMEOUT_NS;
    if (a != NULL && accelerator_check_device(&err) == 0 &&
        accelerator_try(a, "kvm", kernel, timeout_ns, &err) == 0) {
        probe.answer = ACCELERATOR_KVM;
        snprintf(probe.reason, sizeof(probe.reason), "KVM %s in %.1f s",
                 kernel == NULL ? "ran a virtual CPU"
                                : "booted the guest kernel",
                 (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S);
    } else {
        probe.answer = ACCELERATOR_TCG;
        snprintf(probe.reason, sizeof(probe.reason),
                 "emulation (TCG), because %.200s", err.text);
    }
}

enum accelerator
accelerator_choose(const char *image_dir, char *ret_reason, size_t size)
{
    enum accelerator answer;

    pthread_mutex_lock(&probe.mutex);
    if (!probe.rom_done)
        probe_run(NULL, PROBE_TIMEOUT_NS);
    probe.rom_done = true;
    if (image_dir != NULL && !probe.kernel_done) {
        CLEANUP_FREE char *kernel = xasprintf("%s/vmlinuz", image_dir);

        if (probe.answer == ACCELERATOR_KVM)
            probe_run(kernel, PROBE_KERNEL_TIMEOUT_NS);
        probe.kernel_done = true;
    }
    answer = probe.answer;
    if (ret_reason != NULL)
        snprintf(ret_reason, size, "%s", probe.reason);
    pthread_mutex_unlock(&probe.mutex);
    return answer;
}

enum accelerator
provider_probe_accelerator(char *ret_reason, size_t size)
{
    return accelerator_choose(NULL, ret_reason, size);
}
