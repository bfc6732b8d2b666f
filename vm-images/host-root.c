/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file tree of a node on a user's machine: the host's directories
 * read-only, and its own /data, /dev, /proc, /root, /run and /tmp.  The tree is
 * built in a tmpfs, so the host needs no mount point.
 *
 * Failure modes: a step that fails ends the process, and with it all mounts.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "vm-images/host.h"
#include "vm-images/init.h"

#define TREE "root" /* in the host's directory */
#define TREE_MOUNT_NS (60 * NS_PER_S)

static void
tree_mount(const char *type, const char *target, const char *options)
{
    mkdir(target, 0755);
    host_need(mount(type, target, type, 0, options), target);
}

static void
tree_bind(const char *from, const char *target)
{
    struct stat st;

    host_need(stat(from, &st), from);
    if (S_ISDIR(st.st_mode))
        mkdir(target, 0755);
    else
        mknod(target, S_IFREG | 0644, 0);
    host_need(mount(from, target, NULL, MS_BIND | MS_REC, NULL), from);
}

static void
tree_protect(const char *target, unsigned flags)
{
    /* struct mount_attr with MOUNT_ATTR_RDONLY, which glibc 2.35 lacks. */
    uint64_t attr[4] = {1};

    host_need((int)syscall(SYS_mount_setattr, AT_FDCWD, target, flags, attr,
                           sizeof(attr)),
              "mount_setattr (Linux 5.12 or later)");
}

static void
tree_add_host_entry(const char *name)
{
    static const char *const own[] = {".",    "..",  "data", "dev",
                                      "proc", "run", "root", "tmp"};
    CLEANUP_FREE char *from = xasprintf("/%s", name);
    CLEANUP_FREE char *target = xasprintf(TREE "/%s", name);
    char link[PATH_MAX] = "";
    struct stat st;

    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (strcmp(name, own[i]) == 0)
            return;
    if (readlink(from, link, sizeof(link) - 1) > 0) {
        host_need(symlink(link, target), from);
    } else if (stat(from, &st) == 0 && S_ISDIR(st.st_mode)) {
        tree_bind(from, target);
        tree_protect(target, AT_RECURSIVE);
    }
}

static void
tree_add_devices(void)
{
    static const char *const devices[] = {"null",   "zero",    "full",
                                          "random", "urandom", "tty"};
    static const char *const links[][2] = {
        {"/proc/self/fd", TREE "/dev/fd"},
        {"/proc/self/fd/0", TREE "/dev/stdin"},
        {"/proc/self/fd/1", TREE "/dev/stdout"},
        {"/proc/self/fd/2", TREE "/dev/stderr"},
        {"pts/ptmx", TREE "/dev/ptmx"}};

    tree_mount("tmpfs", TREE "/dev", "mode=755");
    for (size_t i = 0; i < ARRAY_LEN(devices); i++) {
        CLEANUP_FREE char *target = xasprintf(TREE "/dev/%s", devices[i]);

        tree_bind(target + strlen(TREE), target);
    }
    for (size_t i = 0; i < ARRAY_LEN(links); i++)
        host_need(symlink(links[i][0], links[i][1]), links[i][1]);
    tree_mount("devpts", TREE "/dev/pts", "newinstance,ptmxmode=666");
    tree_mount("tmpfs", TREE "/dev/shm", NULL);
}

/* The kernel's settings are the host's, except those of the network. */
static void
tree_add_proc(void)
{
    tree_mount("proc", TREE "/proc", NULL);
    tree_bind("/proc/sys", TREE "/proc/sys");
    tree_protect(TREE "/proc/sys", AT_RECURSIVE);
    tree_bind("/proc/sys/net", TREE "/proc/sys/net");
}

static void
tree_add_data(void)
{
    static const char *const loop[] = {"mount",    "-n",         "-t",
                                       "ext4",     "-o",         "loop",
                                       "disk.img", TREE "/data", NULL};
    struct error err = {0};

    mkdir(TREE "/data", 0755);
    if (!path_exists("disk.img")) {
        tree_bind("data", TREE "/data");
    } else if (process_must(loop, TREE_MOUNT_NS, &err) < 0) {
        fprintf(stderr,
                "no loop device for /data; set 'data: directory' (%.*s)\n",
                (int)strcspn(err.text, "\n"), err.text);
        _exit(1);
    }
    /* A frozen or full /data must not block the supervisor's messages. */
    tree_bind("console", TREE INIT_CONSOLE_COPY);
}

/* As in a guest, changes lie in /data/root.  Where the kernel refuses the
 * overlay, the directory stays read-only, as on a local node. */
static void
tree_make_writable(const char *name)
{
    CLEANUP_FREE char *target = xasprintf(TREE "/%s", name);
    CLEANUP_FREE char *upper = xasprintf(TREE "/data/root/%s", name);
    CLEANUP_FREE char *work = xasprintf("%s.work", upper);
    CLEANUP_FREE char *options =
        xasprintf("lowerdir=/%s,upperdir=%s,workdir=%s", name, upper, work);
    struct error ignored = {0};

    if (dir_make(upper, 0755, &ignored) == 0 &&
        dir_make(work, 0755, &ignored) == 0)
        mount("overlay", target, "overlay", 0, options);
}

void
host_make_root(void)
{
    DIR *root = opendir("/");
    const struct dirent *entry;

    host_need(root == NULL ? -1 : 0, "/");
    host_need(mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL), "/");
    tree_mount("tmpfs", TREE, "mode=755");
    /* Else the tree would contain itself, below one of the host's entries. */
    host_need(mount(NULL, TREE, NULL, MS_UNBINDABLE, NULL), TREE);
    while ((entry = readdir(root)) != NULL)
        tree_add_host_entry(entry->d_name);
    closedir(root);
    tree_add_devices();
    tree_add_proc();
    tree_add_data();
    tree_make_writable("etc");
    tree_make_writable("var");
    tree_bind("hosts", TREE "/etc/hosts");
    tree_mount("tmpfs", TREE "/tmp", NULL);
    tree_mount("tmpfs", TREE "/root", "mode=700");
    tree_mount("tmpfs", TREE "/run", "mode=755");
    mkdir(TREE INIT_RUN_DIR, 0700);
    mkdir(TREE INIT_RUN_DIR "/bin", 0755);
    tree_bind("svc", TREE INIT_RUN_DIR "/bin/svc");
    host_need(chdir(TREE), TREE);
    host_need((int)syscall(SYS_pivot_root, ".", "."), "pivot_root");
    host_need(umount2(".", MNT_DETACH), "unmount the host's root");
    host_need(chdir("/"), "/");
    host_need(mount(NULL, "/", NULL, MS_PRIVATE, NULL), "/");
    tree_protect("/", 0);
}
