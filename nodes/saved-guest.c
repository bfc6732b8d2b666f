/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: libvirt saves a guest as a header, its description and QEMU's
 * stream.  It refuses to restore that under another name, UUID or MAC address,
 * so each node gets a file with its own description before the same stream.
 * The header is part of libvirt's ABI (src/qemu/qemu_saveimage.h).
 *
 * Failure modes: the guest that is saved has all its files in the cluster's
 * runtime directory, so that 'recover' ends it like a node.
 */
#include "config.h"

#include "nodes/saved-guest.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/utsname.h>

#include "base/activity.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/log.h"
#include "base/process.h"
#include "devices/fabric/switch.h"
#include "nodes/guest-files.h"
#include "nodes/libvirt-connection.h"
#include "nodes/saved-cache.h"

#define SAVED_MAGIC "LibvirtQemudSave"
constexpr uint32_t SAVED_VERSION = 2;

constexpr int64_t SAVED_BOOT_NS = 240 * NS_PER_S; /* emulated, on a busy host */
constexpr int64_t SAVED_ALIVE_NS = 60 * NS_PER_S;
/* A fault may stall the data disk.  The wait for SSH then takes over. */
constexpr int64_t SAVED_READY_NS = 10 * NS_PER_S;
constexpr int SAVED_POLL_MS = 200;
constexpr size_t SAVED_TEXT_BYTES_MAX = 16 << 20;

struct saved_header {
    char magic[16];
    uint32_t version, text_len, was_running, format, cookie_offset, unused[14];
};

/* ---- the line to init ---- */

/* QEMU connects while it starts. */
static int
saved_listen(const char *path, struct error *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    unlink(path);
    if (fd >= 0 &&
        bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
        listen(fd, 1) == 0)
        return fd;
    error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    if (fd >= 0)
        close(fd);
    return -1;
}

static int
saved_accept(int listener, struct error *err)
{
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

    return fd >= 0 ? fd
                   : error_errno(err, ERROR_ENVIRONMENT, errno,
                                 "QEMU has not connected");
}

struct saved_wait {
    enum restore_word word;
    int64_t timeout_ns;
    bool (*given_up)(void);
    const char *console; /* NULL: it is not watched */
};

/* An init that knows no saved guests boots to its end. */
static bool
saved_boot_has_ended(const char *console)
{
    CLEANUP_FREE char *text =
        file_read(console, SAVED_TEXT_BYTES_MAX, NULL, &(struct error){0});

    return text != NULL && (strstr(text, "init: ready") != NULL ||
                            strstr(text, "Kernel panic") != NULL);
}

/* Waits for a word, and tells the time meanwhile. */
static int
saved_await(int fd, const struct saved_wait *w, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + w->timeout_ns;

    while (clock_now_ns(clock) < deadline_ns) {
        enum restore_word word;
        int64_t wall_ns;

        if (w->given_up != NULL && w->given_up())
            return error_set(err, ERROR_TRANSIENT, "given up");
        if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, SAVED_POLL_MS) <= 0) {
            if (w->console != NULL && saved_boot_has_ended(w->console))
                return error_set(err, ERROR_ENVIRONMENT,
                                 "the guest's boot did not stop for it");
            continue;
        }
        if (read(fd, &word, sizeof(word)) != sizeof(word))
            return error_set(err, ERROR_ENVIRONMENT, "QEMU has ended");
        if (word == w->word)
            return 0;
        if (word != RESTORE_TIME)
            return error_set(err, ERROR_ENVIRONMENT, "the guest's init failed");
        wall_ns = clock_wall_ns();
        send(fd, &wall_ns, sizeof(wall_ns), MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    return error_set(err, ERROR_ENVIRONMENT, "the guest's init is silent");
}

/* ---- the key ---- */

static void
saved_describe_file(struct buf *out, const char *path)
{
    struct stat st = {0};

    if (path != NULL)
        stat(path, &st);
    buf_printf(out, "%llu %lld %lld.%ld\n", (unsigned long long)st.st_ino,
               (long long)st.st_size, (long long)st.st_mtim.tv_sec,
               st.st_mtim.tv_nsec);
}

/* Only the first processor, and nothing that varies, such as its frequency. */
static void
saved_describe_cpu(struct buf *out)
{
    static const char *const keys[] = {"model", "microcode", "flags",
                                       "Features", "CPU"};
    CLEANUP_FREE char *text = file_read("/proc/cpuinfo", SAVED_TEXT_BYTES_MAX,
                                        NULL, &(struct error){0});
    const char *line;

    for (char *rest = text;
         (line = strsep(&rest, "\n")) != NULL && line[0] != '\0';)
        for (size_t i = 0; i < ARRAY_LEN(keys); i++)
            if (strncmp(line, keys[i], strlen(keys[i])) == 0)
                buf_printf(out, "%s\n", line);
}

/* The devices of a node, without anything of a run. */
static struct domain_spec
saved_spec(const struct domain_spec *like)
{
    return (struct domain_spec){.architecture = like->architecture,
                                .name = "",
                                .node = RESTORE_NO_NODE,
                                .accelerator = like->accelerator,
                                .memory_mib = like->memory_mib,
                                .vcpus = like->vcpus,
                                .image_dir = "",
                                .config_path = "",
                                .data_path = "",
                                .shared_path = "",
                                .console_path = "",
                                .init_socket = ""};
}

static struct digest
saved_key(virConnectPtr conn, const struct domain_spec *like)
{
    static const char *const files[] = {"vmlinuz", "initrd", "root.img"};
    const struct domain_spec spec = saved_spec(like);
    CLEANUP_FREE char *xml = domain_xml(&spec);
    CLEANUP_FREE char *qemu = process_find_program(like->architecture->qemu);
    CLEANUP(buf_release) struct buf text = {.max = SAVED_TEXT_BYTES_MAX};
    unsigned long version = 0;
    struct utsname host = {0};

    virConnectGetLibVersion(conn, &version);
    uname(&host);
    buf_printf(&text, "%s%lu %s\n", xml, version, host.release);
    saved_describe_cpu(&text);
    saved_describe_file(&text, qemu);
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", like->image_dir, files[i]);

        saved_describe_file(&text, path);
    }
    return digest_of(text.data, text.len);
}

/* ---- saving ---- */

/* Reads libvirt's file, and drops the description, which names this run. */
static int
saved_read(const char *path, struct saved_guest *ret, struct error *err)
{
    struct saved_header h = {0};
    size_t len = 0;
    CLEANUP_FREE char *data = file_read(path, SAVED_BYTES_MAX, &len, err);

    if (data == NULL)
        return -1;
    if (len > sizeof(h))
        memcpy(&h, data, sizeof(h));
    if (memcmp(h.magic, SAVED_MAGIC, sizeof(h.magic)) != 0 ||
        h.version != SAVED_VERSION || h.text_len >= len - sizeof(h))
        return error_set(err, ERROR_ENVIRONMENT,
                         "libvirt has saved it in an unknown format");
    ret->len = len - h.text_len;
    memmove(data + sizeof(h), data + sizeof(h) + h.text_len,
            ret->len - sizeof(h));
    ret->data = TAKE(data);
    return 0;
}

static int
saved_boot(virConnectPtr conn, const struct domain_spec *spec, const char *path,
           bool (*given_up)(void), struct error *err)
{
    const struct saved_wait wait = {RESTORE_WAITING, SAVED_BOOT_NS, given_up,
                                    spec->console_path};
    CLEANUP_FREE char *xml = domain_xml(spec);
    CLEANUP_CLOSE int listener = saved_listen(spec->init_socket, err);
    CLEANUP_CLOSE int line = -1;
    virDomainPtr domain;
    int result = 0;

    if (listener < 0)
        return -1;
    domain = virDomainCreateXML(conn, xml, 0);
    if (domain == NULL)
        return libvirt_fail(err, "starting the virtual machine");
    line = saved_accept(listener, err);
    if (line < 0 || saved_await(line, &wait, err) < 0)
        result = -1;
    else if (virDomainSave(domain, path) < 0)
        result = libvirt_fail(err, "saving the virtual machine");
    if (result < 0)
        virDomainDestroy(domain);
    virDomainFree(domain);
    return result;
}

static int
saved_make(virConnectPtr conn, const struct domain_spec *like, const char *dir,
           bool (*given_up)(void), struct saved_guest *ret, struct error *err)
{
    ACTIVITY("booting a guest to save it");
    CLEANUP(arena_release) struct arena a = {0};
    struct domain_spec spec = saved_spec(like);
    const char *path = arena_printf(&a, "%s/guest.saved", dir);
    CLEANUP_CLOSE int ours = port_reserve(SOCK_DGRAM, &spec.switch_port, err);
    CLEANUP_CLOSE int qemus = port_reserve(SOCK_DGRAM, &spec.qemu_port, err);

    spec.name = arena_printf(&a, "%s-saved", like->name);
    spec.image_dir = like->image_dir;
    spec.config_path = spec.shared_path = arena_printf(&a, "%s/empty.img", dir);
    spec.data_path = arena_printf(&a, "%s/data.img", dir);
    spec.console_path = arena_printf(&a, "%s/console.log", dir);
    spec.init_socket = arena_printf(&a, "%s/init.sock", dir);
    if (ours < 0 || qemus < 0 || dir_make(dir, 0700, err) < 0 ||
        guest_make_disk(spec.config_path, 1, err) < 0 ||
        guest_make_disk(spec.data_path, 1, err) < 0 ||
        saved_boot(conn, &spec, path, given_up, err) < 0)
        return -1;
    return saved_read(path, ret, err);
}

int
saved_guest_provide(virConnectPtr conn, const struct domain_spec *like,
                    const char *runtime_dir, bool (*given_up)(void),
                    struct saved_guest *ret, struct error *err)
{
    CLEANUP_FREE char *dir = xasprintf("%s/saving", runtime_dir);
    struct saved_guest g = {.key = saved_key(conn, like)};
    CLEANUP_CLOSE int lock = -1;
    struct error later = {0};
    int result = 0;

    g.data = saved_cache_load(&g.key, &g.len);
    if (g.data == NULL) {
        lock = saved_cache_lock(given_up);
        g.data = saved_cache_load(&g.key, &g.len);
    }
    if (g.data == NULL) {
        log_info("provider", "booting a guest of this image once, to save it");
        result = saved_make(conn, like, dir, given_up, &g, err);
        dir_remove(dir, &later);
        if (result == 0 && lock >= 0 &&
            saved_cache_store(&g.key, g.data, g.len, &later) < 0)
            log_warning("provider", "%s, continuing", later.text);
    }
    if (result == 0)
        *ret = g;
    return result;
}

void
saved_guest_release(struct saved_guest *g)
{
    free(TAKE(g->data));
}

/* ---- a node ---- */

/* libvirt adds the UUID, the controllers and the addresses of the devices. */
static int
saved_node_describe(virConnectPtr conn, const struct domain_spec *spec,
                    struct saved_node *n, struct error *err)
{
    CLEANUP_FREE char *xml = domain_xml(spec);
    virDomainPtr domain = virDomainDefineXML(conn, xml);
    int result = 0;

    if (domain == NULL)
        return libvirt_fail(err, "describing the virtual machine");
    n->xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE);
    if (n->xml == NULL ||
        virDomainGetUUIDString(domain, n->identity.uuid) < 0 ||
        virDomainUndefine(domain) < 0)
        result = libvirt_fail(err, "describing the virtual machine");
    virDomainFree(domain);
    return result;
}

static int
saved_node_write(const struct saved_guest *g, const struct saved_node *n,
                 struct error *err)
{
    CLEANUP_CLOSE int fd =
        open(n->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct saved_header h;

    memcpy(&h, g->data, sizeof(h));
    h.text_len = (uint32_t)strlen(n->xml) + 1;
    h.cookie_offset = 0;
    if (fd < 0 || file_write_all(fd, &h, sizeof(h)) < 0 ||
        file_write_all(fd, n->xml, h.text_len) < 0 ||
        file_write_all(fd, g->data + sizeof(h), g->len - sizeof(h)) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", n->path);
    return 0;
}

int
saved_node_prepare(virConnectPtr conn, const struct saved_guest *g,
                   const struct domain_spec *spec, struct saved_node *ret,
                   struct error *err)
{
    struct saved_node n = {.key = g->key,
                           .name = xstrdup(spec->name),
                           .socket = xstrdup(spec->init_socket),
                           .path = xasprintf("%s.saved", spec->data_path)};

    guest_mac(false, spec->index, n.identity.macs[0]);
    guest_mac(true, spec->index, n.identity.macs[1]);
    if (saved_node_describe(conn, spec, &n, err) < 0 ||
        saved_node_write(g, &n, err) < 0) {
        saved_node_release(&n);
        return -1;
    }
    *ret = n;
    return 0;
}

static int
saved_node_wake(const struct saved_node *n, int listener,
                bool (*given_up)(void), struct error *err)
{
    const struct saved_wait alive = {RESTORE_ALIVE, SAVED_ALIVE_NS, given_up,
                                     NULL};
    const struct saved_wait ready = {RESTORE_READY, SAVED_READY_NS, given_up,
                                     NULL};
    CLEANUP_CLOSE int line = saved_accept(listener, err);
    struct restore_identity id = n->identity;

    if (line < 0)
        return -1;
    if (getrandom(id.seed, sizeof(id.seed), 0) != sizeof(id.seed) ||
        send(line, &id, sizeof(id), MSG_NOSIGNAL) != sizeof(id))
        return error_errno(err, ERROR_ENVIRONMENT, errno, "its identity");
    if (saved_await(line, &alive, err) < 0)
        return -1;
    log_debug("provider", "%s is alive", n->name);
    saved_await(line, &ready, &(struct error){0});
    log_debug("provider", "%s is ready", n->name);
    return 0;
}

static virDomainPtr
saved_node_restore(virConnectPtr conn, const struct saved_node *n,
                   bool (*given_up)(void), struct error *err)
{
    CLEANUP_CLOSE int listener = saved_listen(n->socket, err);
    virDomainPtr domain;

    if (listener < 0)
        return NULL;
    if (virDomainRestoreFlags(conn, n->path, NULL, VIR_DOMAIN_SAVE_RUNNING) <
            0 ||
        (domain = virDomainLookupByName(conn, n->name)) == NULL) {
        libvirt_fail(err, "restoring the virtual machine");
        return NULL;
    }
    log_debug("provider", "%s is loaded", n->name);
    if (saved_node_wake(n, listener, given_up, err) == 0)
        return domain;
    virDomainDestroy(domain);
    virDomainFree(domain);
    return NULL;
}

static virDomainPtr
saved_node_boot(virConnectPtr conn, const struct saved_node *n,
                struct error *err)
{
    CLEANUP_CLOSE int listener = saved_listen(n->socket, err);
    virDomainPtr domain;

    if (listener < 0)
        return NULL;
    domain = virDomainCreateXML(conn, n->xml, 0);
    if (domain == NULL)
        libvirt_fail(err, "starting the virtual machine");
    return domain;
}

virDomainPtr
saved_node_start(virConnectPtr conn, struct saved_node *n,
                 bool (*given_up)(void), struct error *err)
{
    struct error why = {0};
    virDomainPtr domain;

    if (n->path == NULL)
        return saved_node_boot(conn, n, err);
    domain = saved_node_restore(conn, n, given_up, &why);
    if (domain != NULL)
        return domain;
    if (why.kind == ERROR_TRANSIENT) {
        *err = why;
        return NULL;
    }
    log_warning("provider", "%s: %s, continuing with a boot", n->name,
                why.text);
    saved_cache_discard(&n->key);
    free(TAKE(n->path));
    return saved_node_boot(conn, n, err);
}

void
saved_node_release(struct saved_node *n)
{
    free(n->name);
    free(n->xml);
    free(n->socket);
    free(n->path);
    *n = (struct saved_node){0};
}
