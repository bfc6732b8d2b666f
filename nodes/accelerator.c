/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two probes.  The quick one gives QEMU a ROM of a few instructions, which
 * write one letter to the serial port and end the machine.  The other boots the
 * guest kernel without a root file system: it panics and wants to reboot.  QEMU
 * ends with 0 after each.  Their result is kept in the cache for one boot of
 * the host, one QEMU and one guest kernel.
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
#include "base/json-get.h"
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
    bool afresh; /* the cache does not count */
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

/* Returns what the result depends on, or NULL if no probe would run. */
static char *
probe_describe(const char *kernel)
{
    struct error none = {0};
    const struct architecture *a = architecture_of_guests(&none);
    CLEANUP_FREE char *qemu = a == NULL ? NULL : process_find_program(a->qemu);
    CLEANUP_FREE char *boot =
        file_read("/proc/sys/kernel/random/boot_id", 64, NULL, &none);
    struct stat program, image;

    if (qemu == NULL || boot == NULL || stat(qemu, &program) < 0 ||
        stat(kernel, &image) < 0 || accelerator_check_device(&none) < 0)
        return NULL;
    return xasprintf("%.36s %s %lld %lld", boot, a->name,
                     (long long)program.st_mtime, (long long)image.st_size);
}

/* A busy host may have caused a refusal, so a demand for KVM tries again. */
static bool
probe_recall(const char *path, const char *subject)
{
    json_auto_t *known = json_load_file(path, 0, NULL);
    bool kvm = json_get_bool(known, "kvm");

    if (probe.afresh || !json_get_is(known, "of", subject) ||
        (!kvm && accelerator_requires_kvm()))
        return false;
    probe.answer = kvm ? ACCELERATOR_KVM : ACCELERATOR_TCG;
    snprintf(probe.reason, sizeof(probe.reason),
             "%.200s (remembered; 'ordeal doctor' tests it again)",
             json_get_text(known, "reason"));
    return true;
}

static void
probe_remember(const char *path, const char *subject)
{
    json_auto_t *known =
        json_pack("{s:s, s:b, s:s}", "of", subject, "kvm",
                  probe.answer == ACCELERATOR_KVM, "reason", probe.reason);
    CLEANUP_FREE char *text = json_dumps(known, 0);
    CLEANUP_FREE char *dir = cache_path("");
    struct error read_only = {0};

    if (text != NULL && dir_make(dir, 0755, &read_only) == 0)
        file_write_atomic(path, text, strlen(text), 0644, &read_only);
}

static void
probe_rom_once(void)
{
    if (!probe.rom_done)
        probe_run(NULL, PROBE_TIMEOUT_NS);
    probe.rom_done = true;
}

static void
probe_image(const char *image_dir)
{
    CLEANUP_FREE char *kernel = xasprintf("%s/vmlinuz", image_dir);
    CLEANUP_FREE char *subject = probe_describe(kernel);
    CLEANUP_FREE char *path = cache_path("accelerator.json");

    if (subject == NULL || !probe_recall(path, subject)) {
        probe_rom_once();
        if (probe.answer == ACCELERATOR_KVM)
            probe_run(kernel, PROBE_KERNEL_TIMEOUT_NS);
        if (subject != NULL)
            probe_remember(path, subject);
    }
    probe.rom_done = probe.kernel_done = true;
}

void
accelerator_forget(void)
{
    pthread_mutex_lock(&probe.mutex);
    probe.afresh = true;
    pthread_mutex_unlock(&probe.mutex);
}

enum accelerator
accelerator_choose(const char *image_dir, char *ret_reason, size_t size)
{
    enum accelerator answer;

    pthread_mutex_lock(&probe.mutex);
    if (image_dir != NULL && !probe.kernel_done)
        probe_image(image_dir);
    probe_rom_once();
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
