/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: bubblewrap (bwrap) makes the namespaces and the root, and becomes
 * ordeal-node, which connects its network to a switch port of this process.
 *
 * There are two of them, one inside the other. The outer one only makes the
 * host's files read-only and hides the runtime directories. The kernel locks
 * these mounts for the user namespace of the inner one, so that root in the
 * node can neither remount nor unmount them (mount_namespaces(7)).
 *
 * Failure modes: what bwrap or ordeal-node refuses stands at the end of the
 * console, and becomes the error.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/harm.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/own-processes.h"
#include "base/process.h"
#include "base/self.h"
#include "devices/wallclock/wallclock.h"
#include "nodes/guest-files.h"
#include "nodes/local-node.h"
#include "nodes/provider.h"
#include "remote/local.h"

#define LOCAL_NODE_WORDS_MAX 1024
#define LOCAL_NODE_PREFIX_BITS 24
#define LOCAL_NODE_MTU 1500
#define LOCAL_NODE_HOSTS_BYTES_MAX (16 << 20)
#define LOCAL_NODE_PROGRAMS "/run/ordeal/bin"
#define LOCAL_NODE_KEPT_DIR "/run/ordeal/kept"

/* ---- the command line ---- */

struct words {
    struct arena arena;
    const char *list[LOCAL_NODE_WORDS_MAX];
    size_t count;
};

static void
words_add(struct words *w, const char *const words[])
{
    for (size_t i = 0; words[i] != NULL; i++) {
        assert(w->count < LOCAL_NODE_WORDS_MAX - 1);
        w->list[w->count++] = words[i];
    }
}

#define WORDS(w, ...) words_add((w), (const char *const[]){__VA_ARGS__, NULL})

/* What the node has of its own. */
static bool
local_node_replaces(const char *name)
{
    static const char *const own[] = {".",    "..",  "data", "dev",
                                      "proc", "run", "root", "tmp"};

    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (strcmp(name, own[i]) == 0)
            return true;
    return false;
}

/* One entry of this host's root; what we may not enter is left out. */
static void
local_node_add_entry(struct words *w, const char *path)
{
    char target[256];
    struct stat st;
    ssize_t len;

    if (lstat(path, &st) < 0)
        return;
    if (S_ISLNK(st.st_mode)) {
        len = readlink(path, target, sizeof(target));
        if (len > 0 && (size_t)len < sizeof(target))
            WORDS(w, "--symlink", arena_strndup(&w->arena, target, (size_t)len),
                  path);
    } else if (S_ISDIR(st.st_mode) && access(path, X_OK) == 0) {
        WORDS(w, "--ro-bind", path, path);
    }
}

static int
local_node_add_root(struct words *w, struct error *err)
{
    DIR *root = opendir("/");
    struct dirent *entry;

    if (root == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'/'");
    /* With room for the rest of the words. */
    while (w->count < LOCAL_NODE_WORDS_MAX / 4 &&
           (entry = readdir(root)) != NULL)
        if (!local_node_replaces(entry->d_name))
            local_node_add_entry(w,
                                 arena_printf(&w->arena, "/%s", entry->d_name));
    closedir(root);
    return 0;
}

/* The words of both sandboxes. */
struct sandbox {
    struct words outer, inner;
};

/* Shows the host's 'from' to the node as 'to'. */
static void
local_node_share(struct sandbox *s, const char *how, const char *from,
                 const char *to)
{
    WORDS(&s->outer, how, arena_strdup(&s->outer.arena, from), to);
    WORDS(&s->inner, how, to, to);
}

static void
local_node_share_program(struct sandbox *s, const char *name, const char *to)
{
    CLEANUP_FREE char *found = self_find_node_program(name);

    local_node_share(s, "--ro-bind", found, to);
}

static int
local_node_add_clock(struct sandbox *s, const struct local_node_config *c,
                     struct error *err)
{
    static const char right[sizeof(struct wallclock)];
    CLEANUP_FREE char *file = xasprintf("%s/wallclock", c->dir);
    CLEANUP_FREE char *tree = self_build_tree();
    CLEANUP_FREE char *library =
        tree == NULL ? self_installed(ORDEAL_PKGLIBDIR "/ordeal-wallclock.so")
                     : xasprintf("%s/ordeal-wallclock.so", tree);

    local_node_share(s, "--bind", file, WALLCLOCK_FILE);
    local_node_share(s, "--ro-bind", library, WALLCLOCK_LIBRARY);
    WORDS(&s->inner, "--setenv", "LD_PRELOAD", WALLCLOCK_LIBRARY);
    /* Else a daemon with AddressSanitizer refuses any preloaded library. */
    WORDS(&s->inner, "--setenv", "ASAN_OPTIONS", "verify_asan_link_order=0");
    return file_write_atomic(file, right, sizeof(right), 0644, err);
}

/* The node gets a copy of /etc/hosts that it can write. */
static int
local_node_add_hosts(struct sandbox *s, const struct local_node_config *c,
                     struct error *err)
{
    CLEANUP_FREE char *copy = xasprintf("%s/hosts", c->dir);
    CLEANUP_FREE char *real = realpath("/etc/hosts", NULL), *text = NULL;
    struct error unreadable = {0};
    size_t len = 0;

    if (real != NULL)
        text = file_read(real, LOCAL_NODE_HOSTS_BYTES_MAX, &len, &unreadable);
    if (text == NULL)
        return 0;
    local_node_share(s, "--bind", copy, arena_strdup(&s->outer.arena, real));
    return file_write_atomic(copy, text, len, 0644, err);
}

/* Covers the directory that has the runtime directories of all clusters. */
static int
local_node_hide_clusters(struct words *w, const struct local_node_config *c,
                         struct error *err)
{
    CLEANUP_FREE char *path =
        realpath(arena_printf(&w->arena, "%s/../..", c->dir), NULL);

    if (path == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", c->dir);
    WORDS(w, "--tmpfs", arena_strdup(&w->arena, path));
    return 0;
}

char *
local_node_libraries(void)
{
    return self_installed(ORDEAL_PKGLIBDIR);
}

/* Leaves the whole command line in s->outer. */
static int
local_node_words(struct sandbox *s, const struct local_node_config *c,
                 struct error *err)
{
    struct words *outer = &s->outer, *inner = &s->inner;
    CLEANUP_FREE char *bwrap = process_find_program("bwrap");
    CLEANUP_FREE char *harm = self_find_program("ordeal-harm");
    CLEANUP_FREE char *bundled = self_installed(ORDEAL_PKGLIBDIR "/bundled");

    WORDS(outer, "bwrap", "--unshare-user", "--uid", "0", "--gid", "0",
          "--cap-add", "ALL", "--chdir", "/");
    WORDS(inner, "/run/bwrap", "--unshare-user", "--uid", "0", "--gid", "0",
          "--unshare-net", "--unshare-pid", "--unshare-ipc", "--unshare-uts",
          "--hostname", c->name, "--cap-add", "ALL", "--as-pid-1");
    WORDS(inner, "--clearenv", "--setenv", "PATH",
          LOCAL_NODE_PROGRAMS ":" REMOTE_LOCAL_PATH, "--setenv", "HOME",
          "/root", "--chdir", "/");
    if (local_node_add_root(outer, err) < 0 ||
        local_node_add_root(inner, err) < 0 ||
        local_node_hide_clusters(outer, c, err) < 0)
        return -1;
    WORDS(outer, "--dev-bind", "/dev", "/dev", "--bind", "/proc", "/proc",
          "--dir", "/tmp", "--ro-bind",
          arena_strdup(&outer->arena, bwrap == NULL ? "bwrap" : bwrap),
          "/run/bwrap");
    WORDS(inner, "--dev", "/dev", "--proc", "/proc", "--tmpfs", "/run",
          "--tmpfs", "/tmp", "--tmpfs", "/root");
    local_node_share(s, "--bind",
                     arena_printf(&outer->arena, "%s/data", c->dir), "/data");
    local_node_share(s, "--bind",
                     arena_printf(&outer->arena, "%s/kept", c->dir),
                     LOCAL_NODE_KEPT_DIR);
    if (c->data_socket != 0)
        WORDS(inner, "--dev-bind", "/dev/fuse", "/dev/fuse");
    if (local_node_add_hosts(s, c, err) < 0 ||
        (c->clock && local_node_add_clock(s, c, err) < 0))
        return -1;
    local_node_share_program(s, "ordeal-svc", LOCAL_NODE_PROGRAMS "/svc");
    local_node_share_program(s, "ordeal-node",
                             LOCAL_NODE_PROGRAMS "/ordeal-node");
    /* Other nodes get a copy at its first use after each boot. */
    local_node_share(s, "--ro-bind-try", harm, HARM_DIR "/ordeal-harm");
    /* A tarball's libraries, for the copy of ordeal-replica in /data. */
    local_node_share(s, "--ro-bind-try", bundled, "/run/ordeal/lib");
    local_node_share(s, "--ro-bind", c->shared_dir, NODE_SHARED_DIR);
    WORDS(inner, "--remount-ro", "/", "--", LOCAL_NODE_PROGRAMS "/ordeal-node");
    WORDS(outer, "--");
    words_add(outer, inner->list);
    return 0;
}

/* ---- the network ---- */

/* All that the kernel will talk to: other nodes, and hosts of clients. */
static void
local_node_add_neighbours(struct namespace_port_config *p,
                          const struct local_node_config *c)
{
    char text[GUEST_ADDRESS_SIZE];

    for (unsigned i = 0; i < c->node_count + c->client_host_count; i++) {
        struct namespace_neighbour *n = &p->neighbours[p->neighbour_count];

        if (i == c->index)
            continue;
        if (i < c->node_count) {
            snprintf(text, sizeof(text), "%.15s", node_address(&c->nodes[i]));
            guest_mac(true, i, n->mac);
        } else {
            guest_client_address(i - c->node_count, text);
            guest_client_mac(i - c->node_count, n->mac);
        }
        inet_pton(AF_INET, text, &n->address);
        p->neighbour_count++;
    }
}

/* ---- start and end ---- */

#define LOCAL_NODE_UNRESTRICT                                                  \
    "sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"

/* What forbids namespaces on hosts of one kind or another.  Value NULL: any. */
static const struct {
    const char *path, *value, *fix;
} local_node_limits[] = {
    {"/proc/sys/kernel/unprivileged_userns_clone", "0\n",
     "sysctl -w kernel.unprivileged_userns_clone=1"},
    {"/proc/sys/user/max_user_namespaces", "0\n",
     "sysctl -w user.max_user_namespaces=10000"},
    {"/etc/apparmor.d/bwrap-userns-restrict", NULL,
     "load Ordeal's AppArmor profile (docs/INSTALL.md), "
     "or " LOCAL_NODE_UNRESTRICT
     " && sudo apparmor_parser -R /etc/apparmor.d/bwrap-userns-restrict"},
    {"/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1\n",
     "load Ordeal's AppArmor profile (docs/INSTALL.md), "
     "or " LOCAL_NODE_UNRESTRICT},
};

static const char *
local_node_fix(const struct error *err, const char *what)
{
    if (err->code == ENOENT)
        return "install bubblewrap";
    if (strstr(what, "Can't find source path") != NULL)
        return "restore that file; if it is Ordeal's, install Ordeal again";
    for (size_t i = 0; i < ARRAY_LEN(local_node_limits); i++) {
        struct error ignored;
        const char *path = local_node_limits[i].path;
        const char *forbids = local_node_limits[i].value;
        CLEANUP_FREE char *value = file_read(path, 64, NULL, &ignored);

        if (forbids == NULL ? path_exists(path)
                            : value != NULL && strcmp(value, forbids) == 0)
            return local_node_limits[i].fix;
    }
    return "allow this user to make namespaces; in a container, start that "
           "with --privileged";
}

/* What failed said why in the last line that was printed since 'from'. */
static void
local_node_explain(const char *console, size_t from, struct error *err)
{
    const struct error first = *err;
    const char *what = first.text;
    struct error ignored;
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(console, LOCAL_NODE_CONSOLE_BYTES_MAX, &len, &ignored);

    while (text != NULL && len > from && text[len - 1] == '\n')
        text[--len] = '\0';
    if (text != NULL && len > from) {
        what = strrchr(text + from, '\n');
        what = what == NULL ? text + from : what + 1;
    }
    if (strncmp(what, "init: ready", 11) == 0)
        error_set(err, ERROR_ENVIRONMENT,
                  "%.300s, though the node has started: this host is very busy",
                  first.text);
    else
        error_set(err, ERROR_ENVIRONMENT, "%.300s; fix: %s", what,
                  local_node_fix(&first, what));
}

struct namespace_port *
local_node_start(const struct local_node_config *c, struct error *err)
{
    CLEANUP_FREE char *console = xasprintf("%s/" LOCAL_NODE_CONSOLE, c->dir);
    CLEANUP_FREE char *data = xasprintf("%s/data", c->dir);
    CLEANUP_FREE char *kept = xasprintf("%s/kept", c->dir);
    CLEANUP_FREE char *owner = xasprintf("the init of %s", c->name);
    struct sandbox *s = xcalloc(1, sizeof(*s));
    struct namespace_port_config p = {.command = s->outer.list,
                                      .owner = owner,
                                      .log = console,
                                      .extra = c->data_socket,
                                      .interface = "cluster",
                                      .prefix_bits = LOCAL_NODE_PREFIX_BITS,
                                      .mtu = LOCAL_NODE_MTU,
                                      .address_count = 1};
    struct namespace_port *node = NULL;
    struct stat st = {0};

    (void)!stat(console, &st);
    guest_mac(true, c->index, p.mac);
    inet_pton(AF_INET, node_address(&c->nodes[c->index]), &p.addresses[0]);
    local_node_add_neighbours(&p, c);
    if (dir_make(data, 0755, err) == 0 && dir_make(kept, 0755, err) == 0 &&
        local_node_words(s, c, err) == 0) {
        node = namespace_port_new(&p, err);
        if (node == NULL)
            local_node_explain(console, (size_t)st.st_size, err);
    }
    if (node != NULL &&
        local_note_process(c->dir, namespace_port_pid(node), err) < 0) {
        local_node_kill(node);
        node = NULL;
    }
    arena_release(&s->outer.arena);
    arena_release(&s->inner.arena);
    free(s);
    return node;
}

void
local_node_kill(struct namespace_port *node)
{
    if (node == NULL)
        return;
    own_process_release(namespace_port_pid(node));
    kill(namespace_port_pid(node), SIGKILL);
    namespace_port_free(node);
}
