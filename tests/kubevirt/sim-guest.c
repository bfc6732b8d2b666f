/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: each volume becomes a file, each disk of the instance a virtio
 * disk with its serial, and QEMU starts in the namespace of a new pod.
 *
 * A container image is the guest's that the project built, or, where a machine
 * brings no kernel, the cloud image of $CLOUD_IMAGE: a directory with a
 * root.img whose kernel this starts, in the place of firmware and boot loader.
 * A Secret is an ISO 9660 image, as KubeVirt makes it.  Disks of claims outlive
 * instances.  There is no guest agent.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "tests/kubevirt/sim.h"

#define GUEST_DISK_SECRET_MAX (4 << 20)

char *
guest_file(struct sim *s, const struct guest *g, const char *name)
{
    return xasprintf("%s/guests/%s/%s", s->dir, g->uid, name);
}

/* "512Mi" in bytes; 0 when it is no size. */
static off_t
guest_size(const char *text)
{
    static const char units[] = "KMGT";
    char *end;
    off_t size = (off_t)strtoll(text, &end, 10);
    const char *unit = *end == '\0' ? NULL : strchr(units, *end);

    for (const char *u = units; unit != NULL && u <= unit; u++)
        size *= end[1] == 'i' ? 1024 : 1000;
    return *end != '\0' && unit == NULL ? 0 : size;
}

static int
guest_make_blank(const char *path, const char *size, struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (guest_size(size) == 0)
        return error_set(err, ERROR_CONFIG, "'%s' is no size", size);
    if (fd < 0 || ftruncate(fd, guest_size(size)) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "make '%s'", path);
    return 0;
}

/* cloud-init's disk has names of its own. */
static const char *
guest_file_name(const char *name)
{
    return strcmp(name, "userdata") == 0 ? "user-data" : name;
}

static int
guest_write_secret(const char *dir, const json_t *secret, struct error *err)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(secret, "data"), name, value) {
        size_t len = json_string_length(value);
        CLEANUP_FREE char *path =
            xasprintf("%s/%s", dir, guest_file_name(name));
        CLEANUP_FREE unsigned char *data = xcalloc(1, len / 4 * 3 + 1);
        int n = EVP_DecodeBlock(
            data, (const unsigned char *)json_string_value(value), (int)len);

        for (size_t i = len; n > 0 && i > 0; i--)
            if (json_string_value(value)[i - 1] == '=')
                n--;
            else
                break;
        if (n < 0 || file_write_atomic(path, data, (size_t)n, 0600, err) < 0)
            return -1;
    }
    return 0;
}

/* What cloud-init knows this instance by. */
static int
guest_write_meta(const struct guest *g, const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/meta-data", dir);
    CLEANUP_FREE char *text =
        xasprintf("{\"instance-id\": \"%s\", \"local-hostname\": \"%s\"}\n",
                  g->name, g->name);

    return file_write_atomic(path, text, strlen(text), 0600, err);
}

/* A disk of the files of a Secret, made with the words that KubeVirt uses. */
static int
guest_make_secret(struct sim *s, const struct guest *g, const char *name,
                  bool cloud, const char *path, struct error *err)
{
    CLEANUP_FREE char *from =
        xasprintf("/api/v1/namespaces/%s/secrets/%s", g->space, name);
    CLEANUP_FREE char *dir = xasprintf("%s.files", path);
    const char *const argv[] = {"xorriso",
                                "-as",
                                "mkisofs",
                                "-quiet",
                                "-output",
                                path,
                                "-volid",
                                cloud ? "cidata" : "cfgdata",
                                "-joliet",
                                "-rock",
                                "-partition_cyl_align",
                                "on",
                                dir,
                                NULL};
    const struct process_options options = {.output_max = 4096};
    struct process_result result;
    json_t *secret = NULL;
    int status;

    if (kube_call(s->kube, &(struct kube_call){.path = from}, &secret, NULL,
                  err) < 0)
        return -1;
    status = dir_make(dir, 0700, err) < 0 ||
                     guest_write_secret(dir, secret, err) < 0 ||
                     (cloud && guest_write_meta(g, dir, err) < 0)
                 ? -1
                 : 0;
    json_decref(secret);
    if (status < 0)
        return -1;
    process_result_init(&result);
    status = process_run(argv, &options,
                         clock_now_ns(clock_monotonic()) + 60 * NS_PER_S,
                         &result, err);
    if (status == 0 && result.status != 0)
        status = error_set(err, ERROR_ENVIRONMENT, "xorriso: %s",
                           buf_text(&result.err));
    process_result_release(&result);
    return status;
}

/* A volume has exactly the requested size, of which ext4 leaves about 230 MiB
 * of 256, and 487 of 512.  KubeVirt needs 90 % and 128 KiB. */
static int
guest_check_space(const json_t *claim, struct error *err)
{
    off_t size = guest_size(sim_text(claim, "spec.resources.requests.storage"));

    if (strcmp(sim_text(claim, "spec.volumeMode"), "Block") == 0 ||
        size - (26 << 20) >= size / 10 * 9 + (128 << 10))
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "unable to create disk.img, not enough space");
}

/* The file of a claim: the same for each instance that uses it. */
static char *
guest_make_claim(struct sim *s, struct guest *g, const char *name,
                 struct error *err)
{
    CLEANUP_FREE char *from = xasprintf(
        "/api/v1/namespaces/%s/persistentvolumeclaims/%s", g->space, name);
    json_t *claim = NULL;
    char *path = NULL;

    if (kube_call(s->kube, &(struct kube_call){.path = from}, &claim, NULL,
                  err) < 0)
        return NULL;
    path = xasprintf("%s/claims/%s", s->dir, sim_text(claim, "metadata.uid"));
    if (strcmp(json_string_value(
                   json_array_get(sim_at(claim, "spec.accessModes"), 0)),
               "ReadWriteMany") != 0)
        g->migratable = false;
    if (!path_exists(path) &&
        (guest_check_space(claim, err) < 0 ||
         guest_make_blank(path,
                          sim_text(claim, "spec.resources.requests.storage"),
                          err) < 0))
        free(TAKE(path));
    json_decref(claim);
    return path;
}

/* The file behind a volume; *ret_kept: what is written there stays. */
static char *
guest_make_volume(struct sim *s, struct guest *g, const json_t *volume,
                  bool *ret_kept, struct error *err)
{
    const char *name = sim_text(volume, "name");
    const char *claim = sim_text(volume, "persistentVolumeClaim.claimName");
    const char *secret = sim_text(volume, "secret.secretName");
    const char *cloud = sim_text(volume, "cloudInitNoCloud.secretRef.name");
    const char *size = sim_text(volume, "emptyDisk.capacity");
    char *path = guest_file(s, g, name);

    *ret_kept = *claim != '\0' || *size != '\0';
    if (path_exists(path)) /* that of a machine which moves */
        return path;
    if (*claim != '\0') {
        free(path);
        return guest_make_claim(s, g, claim, err);
    }
    if (sim_at(volume, "containerDisk") != NULL) {
        free(path);
        return xasprintf("%s/root.img", g->cloud ? s->cloud : s->image);
    }
    if ((*secret != '\0' &&
         guest_make_secret(s, g, secret, false, path, err) == 0) ||
        (*cloud != '\0' &&
         guest_make_secret(s, g, cloud, true, path, err) == 0) ||
        (*size != '\0' && guest_make_blank(path, size, err) == 0))
        return path;
    if (*secret == '\0' && *cloud == '\0' && *size == '\0')
        error_set(err, ERROR_CONFIG, "volume '%s': kubevirt-sim has no such",
                  name);
    free(path);
    return NULL;
}

/* Two words, or one with option NULL. */
static void PRINTF_LIKE(3, 4)
    guest_option(json_t *words, const char *option, const char *fmt, ...)
{
    va_list values;

    if (option != NULL)
        json_array_append_new(words, json_string(option));
    va_start(values, fmt);
    json_array_append_new(words, json_vsprintf(fmt, values));
    va_end(values);
}

static int
guest_put_disk(struct sim *s, struct guest *g, const json_t *instance,
               const json_t *disk, json_t *words, struct error *err)
{
    const char *name = sim_text(disk, "name"), *serial;
    CLEANUP_FREE char *path = NULL;
    json_t *volume;
    bool kept;
    size_t i;

    json_array_foreach (sim_at(instance, "spec.volumes"), i, volume)
        if (strcmp(sim_text(volume, "name"), name) == 0) {
            path = guest_make_volume(s, g, volume, &kept, err);
            if (path == NULL)
                return -1;
            break;
        }
    if (path == NULL)
        return error_set(err, ERROR_CONFIG, "disk '%s' has no volume", name);
    /* By it the initrd that comes with the image knows its root. */
    serial = g->cloud && strcmp(path + strlen(path) - 8, "root.img") == 0
                 ? "ordeal-root"
                 : sim_text(disk, "serial");
    guest_option(words, "-drive", "file=%s,format=raw,if=none,id=%s%s", path,
                 name, kept ? "" : ",snapshot=on");
    guest_option(words, "-device", "virtio-blk-pci,drive=%s%s%s", name,
                 *serial == '\0' ? "" : ",serial=", serial);
    return 0;
}

/* The machine itself, but for its disks. */
static json_t *
guest_words(struct sim *s, const struct guest *g, const json_t *instance,
            const char *incoming)
{
    const json_t *domain = sim_at(instance, "spec.domain");
    const json_t *nic = json_array_get(sim_at(domain, "devices.interfaces"), 0);
    const char *mac = sim_text(nic, "macAddress");
    json_int_t cores = json_integer_value(sim_at(domain, "cpu.cores"));
    json_t *words =
        json_pack("[s, s, s, s]", "unshare", "--net", s->launcher, "pod");
    char address[INET_ADDRSTRLEN];

    inet_ntop(AF_INET, &g->address, address, sizeof(address));
    guest_option(words, NULL, "%d", (int)s->wire);
    guest_option(words, address, "qemu-system-x86_64");
    guest_option(words, "-nodefaults", "-no-user-config");
    guest_option(words, "-name", "%s", g->name);
    guest_option(words, "-display", "none");
    guest_option(words, "-machine", "q35");
    guest_option(words, "-accel", "%s", s->accelerator);
    guest_option(words, "-cpu", "max");
    /* As under libvirt: a spare CPU slot keeps TCG's memory barriers. */
    guest_option(words, "-smp", "%d%s", cores > 1 ? (int)cores : 1,
                 cores > 1 ? "" : ",maxcpus=2");
    guest_option(words, "-m", "%dM",
                 (int)(guest_size(sim_text(domain, "memory.guest")) >> 20));
    guest_option(words, "-kernel", "%s/vmlinuz",
                 g->cloud ? s->cloud : s->image);
    guest_option(words, "-initrd", "%s/initrd", g->cloud ? s->cloud : s->image);
    /* As under libvirt: emulation is much faster without ASLR. */
    guest_option(
        words, "-append", "%s%s",
        strcmp(s->accelerator, "kvm") == 0 ? "" : "norandmaps ",
        g->cloud ? "console=ttyS0 no_timer_check mitigations=off net.ifnames=0"
                 : sim_text(domain, "firmware.kernelBoot.kernelArgs"));
    guest_option(words, "-chardev",
                 "file,id=console,path=console.log,append=on");
    guest_option(words, "-serial", "chardev:console");
    guest_option(words, "-qmp", "unix:monitor-%u,server=on,wait=off",
                 g->number);
    if (incoming != NULL)
        guest_option(words, "-incoming", "%s", incoming);
    guest_option(words, "-netdev",
                 "tap,id=nic,ifname=tap0,script=no,downscript=no");
    guest_option(words, "-device", "virtio-net-pci,netdev=nic%s%s",
                 *mac == '\0' ? "" : ",mac=", mac);
    guest_option(words, "-device", "virtio-rng-pci");
    if (!json_is_false(sim_at(domain, "devices.autoattachGraphicsDevice")))
        guest_option(words, "-device", "VGA");
    return words;
}

static int
guest_launch(struct guest *g, const char *dir, const json_t *words,
             struct error *err)
{
    CLEANUP_FREE char *log = xasprintf("%s/launcher.log", dir);
    const char **argv = xcalloc(json_array_size(words) + 1, sizeof(*argv));
    posix_spawn_file_actions_t actions;
    json_t *word;
    size_t i;
    int code;

    json_array_foreach (words, i, word)
        argv[i] = json_string_value(word);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addchdir_np(&actions, dir);
    posix_spawn_file_actions_addopen(&actions, 1, log,
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_adddup2(&actions, 1, 2);
    code = process_launch(argv, NULL, &actions, &g->pid);
    posix_spawn_file_actions_destroy(&actions);
    free(argv);
    if (code != 0)
        return error_errno(err, ERROR_ENVIRONMENT, code, "unshare");
    return 0;
}

int
guest_start(struct sim *s, struct guest *g, const json_t *instance,
            const char *incoming, struct error *err)
{
    CLEANUP_FREE char *dir = guest_file(s, g, "");
    json_t *words, *disk;
    size_t i;
    int status;

    assert(g->pid == 0);
    g->migratable = true;
    g->cloud = s->cloud != NULL &&
               sim_at(instance, "spec.domain.firmware.kernelBoot") == NULL;
    words = guest_words(s, g, instance, incoming);
    if (incoming == NULL && guest_hold_boot(s, g))
        guest_option(words, NULL, "-S");
    status = dir_make(dir, 0700, err);
    json_array_foreach (sim_at(instance, "spec.domain.devices.disks"), i, disk)
        if (status == 0)
            status = guest_put_disk(s, g, instance, disk, words, err);
    if (status == 0)
        status = guest_launch(g, dir, words, err);
    json_decref(words);
    return status;
}

bool
guest_hold_boot(struct sim *s, struct guest *g)
{
    CLEANUP_FREE char *path = xasprintf("%s/boot-seconds", s->dir);
    CLEANUP_FREE char *mark = xasprintf("%s/boot-held", s->dir);
    CLEANUP_FREE char *text = file_read(path, 32, NULL, &(struct error){0});

    g->held_until_ns = text == NULL ? 0
                                    : clock_now_ns(clock_monotonic()) +
                                          strtol(text, NULL, 10) * NS_PER_S;
    if (text != NULL)
        file_write_atomic(mark, "", 0, 0600, &(struct error){0});
    return text != NULL;
}

void
guest_release_boot(struct sim *s, struct guest *g)
{
    if (g->held_until_ns != 0 &&
        clock_now_ns(clock_monotonic()) >= g->held_until_ns &&
        guest_ask(s, g, "cont", NULL, NULL, &(struct error){0}) == 0)
        g->held_until_ns = 0;
}

bool
guest_runs(struct guest *g)
{
    if (g->pid != 0 && waitpid(g->pid, NULL, WNOHANG) == g->pid)
        g->pid = 0;
    return g->pid != 0;
}

void
guest_kill(struct guest *g)
{
    if (!guest_runs(g))
        return;
    kill(g->pid, SIGKILL);
    waitpid(g->pid, NULL, 0);
    g->pid = 0;
}

void
guest_remove(struct sim *s, struct guest *g)
{
    CLEANUP_FREE char *dir = guest_file(s, g, "");
    struct error err;

    guest_kill(g);
    if (g->target != NULL)
        guest_kill(g->target);
    free(g->target);
    free(g->policy);
    if (dir_remove(dir, &err) < 0)
        fprintf(stderr, "%s\n", err.text);
    memset(g, 0, sizeof(*g));
}

/* ---- the monitor ---- */

/* The next line that is an answer; events are skipped. */
static json_t *
monitor_answer(FILE *f)
{
    char line[16 << 10];

    while (fgets(line, sizeof(line), f) != NULL) {
        json_t *answer = json_loads(line, 0, NULL);

        if (json_object_get(answer, "event") == NULL)
            return answer;
        json_decref(answer);
    }
    return NULL;
}

static int
monitor_say(FILE *f, json_t *command, json_t **ret, struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(command, 0);
    json_t *answer;
    int status = 0;

    dprintf(fileno(f), "%s\n", text);
    answer = monitor_answer(f);
    if (json_object_get(answer, "return") == NULL)
        status = error_set(err, ERROR_ENVIRONMENT, "QEMU: %s",
                           sim_text(answer, "error.desc"));
    else if (ret != NULL)
        *ret = json_incref(json_object_get(answer, "return"));
    json_decref(answer);
    json_decref(command);
    return status;
}

int
guest_ask(struct sim *s, struct guest *g, const char *command,
          json_t *arguments, json_t **ret, struct error *err)
{
    CLEANUP_FREE char *dir = guest_file(s, g, "");
    CLEANUP_CLOSE int at = open(dir, O_PATH | O_CLOEXEC);
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    const struct timeval patience = {.tv_sec = 10};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), status = -1;
    json_t *asked =
        json_pack("{s:s, s:o*}", "execute", command, "arguments", arguments);
    FILE *f;

    snprintf(name.sun_path, sizeof(name.sun_path),
             "/proc/self/fd/%d/monitor-%u", at, g->number);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    if (connect(fd, (struct sockaddr *)&name, sizeof(name)) < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "QEMU's monitor");
        json_decref(asked);
        close(fd);
        return -1;
    }
    f = fdopen(fd, "r");
    json_decref(monitor_answer(f)); /* its greeting */
    status = monitor_say(f, json_pack("{s:s}", "execute", "qmp_capabilities"),
                         NULL, err);
    if (status == 0)
        status = monitor_say(f, asked, ret, err);
    else
        json_decref(asked);
    fclose(f);
    return status;
}
