/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the small file systems in memory are mounted.  Where the image
 * has Debian packages, /run gets the directories that these expect there (the
 * image's own /run, which the mount hides, has them), and /etc and /var become
 * overlays with their changes on the data disk. Otherwise only /etc/hosts
 * becomes writable, in memory.
 *
 * Failure modes: each is said on the console, and the rest goes on.  Without a
 * data disk /etc and /var stay read-only.
 */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/file.h"
#include "vm-images/init.h"
#include "vm-images/restore-wire.h"

/* Only a root with Debian packages has it (vm-images/with-packages.sh). */
#define PACKAGES_FILE "/usr/lib/ordeal/packages"

#define CHANGES_DIR "/data/root"
#define AGENT_DIR "/run/ordeal-harm" /* agent/harm.h */
#define AGENT_PROGRAM GUEST_SHARED_DIR "/" GUEST_SHARED_AGENT "/ordeal-harm"

void
root_mount(const char *source, const char *target, const char *type,
           unsigned long flags, const char *options)
{
    if (mount(source, target, type, flags, options) < 0)
        init_say("mount of '%s': %s", target, strerror(errno));
}

/* The directories that 'below' has, one level of them, into /run. */
static void
run_fill(int below)
{
    DIR *dir = fdopendir(below);
    struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        char path[sizeof("/run/") + sizeof(entry->d_name)];
        struct stat st;

        if (entry->d_name[0] == '.' ||
            fstatat(below, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
            !S_ISDIR(st.st_mode))
            continue;
        snprintf(path, sizeof(path), "/run/%s", entry->d_name);
        if (mkdir(path, 0700) < 0 || chown(path, st.st_uid, st.st_gid) < 0 ||
            chmod(path, st.st_mode & 07777) < 0)
            init_say("'%s': %s, continuing", path, strerror(errno));
    }
    if (dir != NULL)
        closedir(dir);
}

void
root_prepare(void)
{
    /* As under Docker; a container's user cannot raise the hard limit. */
    const struct rlimit files = {.rlim_cur = 65536, .rlim_max = 524288};
    int run = open("/run", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    umask(022);
    setrlimit(RLIMIT_NOFILE, &files);
    clearenv();
    setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin", 1);
    setenv("HOME", "/root", 1);
    root_mount("run", "/run", "tmpfs", MS_NOSUID | MS_NODEV,
               "mode=0755,size=16m");
    root_mount("tmp", "/tmp", "tmpfs", MS_NOSUID | MS_NODEV,
               "mode=1777,size=64m");
    root_mount("root", "/root", "tmpfs", MS_NOSUID | MS_NODEV,
               "mode=0700,size=16m");
    mkdir("/dev/pts", 0755);
    mkdir("/dev/shm", 01777);
    root_mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
               "mode=0620,ptmxmode=0666");
    root_mount("shm", "/dev/shm", "tmpfs", MS_NOSUID | MS_NODEV,
               "mode=1777,size=64m");
    if (run >= 0)
        run_fill(run);
    mkdir(INIT_RUN_DIR, 0700);
    mkdir("/root/.ssh", 0700);
}

void
root_mount_shared(void)
{
    char disk[DISK_NAME_MAX];

    if (disk_find("ordeal-shared", 0, disk, &(struct error){0}) < 0)
        return;
    mkdir(GUEST_SHARED_DIR, 0755);
    root_mount(disk, GUEST_SHARED_DIR, "ext4", MS_RDONLY | MS_NODEV, NULL);
    if (path_exists(AGENT_PROGRAM) && mkdir(AGENT_DIR, 0755) == 0)
        (void)!symlink(AGENT_PROGRAM, AGENT_DIR "/ordeal-harm");
}

/* One directory of the root: its changes go below CHANGES_DIR. */
static int
changes_mount(const char *dir)
{
    char options[256];

    mkdir(CHANGES_DIR, 0755);
    for (unsigned i = 0; i < 2; i++) {
        char path[64];

        snprintf(path, sizeof(path), CHANGES_DIR "%s%s", dir,
                 i == 0 ? "" : ".work");
        mkdir(path, 0755);
    }
    snprintf(options, sizeof(options),
             "lowerdir=%s,upperdir=" CHANGES_DIR "%s,workdir=" CHANGES_DIR
             "%s.work",
             dir, dir, dir);
    return mount("changes", dir, "overlay", MS_NODEV, options);
}

static void
hosts_make_writable(void)
{
    static const char text[] = "127.0.0.1 localhost\n";
    CLEANUP_CLOSE int fd =
        open("/run/hosts", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

    if (fd < 0 || file_write_all(fd, text, strlen(text)) < 0)
        init_say("'/etc/hosts' stays read-only: %s, continuing",
                 strerror(errno));
    else
        root_mount("/run/hosts", "/etc/hosts", NULL, MS_BIND, NULL);
}

void
root_make_writable(void)
{
    static const char *const dirs[] = {"/etc", "/var"};

    if (!path_exists(PACKAGES_FILE)) {
        hosts_make_writable();
        return;
    }
    for (unsigned i = 0; i < ARRAY_LEN(dirs); i++)
        if (changes_mount(dirs[i]) < 0)
            init_say("'%s' stays read-only: %s, continuing", dirs[i],
                     strerror(errno));
}

const char *const *
root_unmount_command(void)
{
    static const char *const all[] = {"/bin/umount", "/etc", "/var", "/data",
                                      NULL};
    static const char *const base[] = {"/bin/umount", "/data", NULL};

    return path_exists(PACKAGES_FILE) ? all : base;
}
