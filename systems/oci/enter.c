/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the first command after a boot mounts an overlay of the image,
 * which the daemon and all later commands share. Each command then binds the
 * volumes in a mount namespace of its own, changes its user and root, and
 * executes the program. So the program is the process that svc started.
 *
 * Failure modes: where the disk cannot hold an overlay's upper layer, the
 * changes stay in memory. A volume that was being filled is filled again.
 */
#include "config.h"

#include <ftw.h>
#include <getopt.h>
#include <glob.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sched.h>
#include <stdarg.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "devices/wallclock/wallclock.h"
#include "systems/oci/enter.h"
#include "systems/oci/in-root.h"

#define ENTER_RUN_DIR "/run/ordeal/containers"
#define ENTER_DISK_DIR "/data/opt/.ordeal/changes"
#define ENTER_ASSERTIONS "/run/ordeal-assertions"
#define ENTER_CGROUP "/sys/fs/cgroup"
#define ENTER_PRELOAD "/etc/ld.so.preload"
#define ENTER_LOW_PORTS "/proc/sys/net/ipv4/ip_unprivileged_port_start"
#define ENTER_FAILED 125

struct enter_volume {
    char *from, *to;
    bool read_only;
};

struct enter {
    const char *tree, *name, *dir, *hostname;
    unsigned uid, gid;
    char **env;
    size_t env_count;
    struct enter_volume *volumes;
    size_t volume_count;
    struct arena arena;
    bool preloads; /* ENTER_PRELOAD is ours */
};

static void enter_need(bool done, const char *fmt, ...) PRINTF_LIKE(2, 3);

static void
enter_need(bool done, const char *fmt, ...)
{
    int code = errno;
    va_list args;

    if (done)
        return;
    fputs(ENTER_PROGRAM ": ", stderr);
    va_start(args, fmt);
    vfprintf(stderr, fmt, args);
    va_end(args);
    fprintf(stderr, ": %s\n", strerror(code));
    _exit(ENTER_FAILED);
}

static const char *
enter_make_dir(struct enter *e, const char *parent, const char *name)
{
    const char *path = arena_printf(&e->arena, "%s/%s", parent, name);
    struct error err = {0};

    enter_need(dir_make(path, 0755, &err) == 0, "mkdir '%s'", path);
    return path;
}

/* ---- the root ---- */

static const char *
enter_changes_dir(void)
{
    return path_exists(ENTER_KEPT_DIR) ? ENTER_KEPT_DIR : ENTER_DISK_DIR;
}

static bool
enter_mount_overlay(struct enter *e, const char *parent, const char *root)
{
    /* The first needs a kernel's root, and can rename the image's directories.
     * Without "volatile" each unmount would flush all of the host's disk. */
    const char *const variants[] = {"redirect_dir=on",
                                    strcmp(parent, ENTER_KEPT_DIR) == 0
                                        ? "userxattr,volatile"
                                        : "userxattr"};
    const char *dir = enter_make_dir(e, parent, e->name);
    const char *upper = enter_make_dir(e, dir, "upper");
    const char *work = enter_make_dir(e, dir, "work");
    struct error ignored = {0};

    for (size_t i = path_exists(ENTER_KEPT_DIR); i < ARRAY_LEN(variants); i++) {
        dir_remove(arena_printf(&e->arena, "%s/work", work), &ignored);
        if (mount("image", root, "overlay", 0,
                  arena_printf(&e->arena,
                               "lowerdir=%s,upperdir=%s,workdir=%s,%s", e->tree,
                               upper, work, variants[i])) == 0)
            return true;
    }
    return false;
}

static const char *
enter_mount_root(struct enter *e, const char *run)
{
    const char *root = enter_make_dir(e, run, "root");
    struct stat outer, inner;

    enter_need(stat(run, &outer) == 0 && stat(root, &inner) == 0, "'%s'", root);
    if (outer.st_dev != inner.st_dev ||
        enter_mount_overlay(e, enter_changes_dir(), root))
        return root;
    fputs(ENTER_PROGRAM ": the disk cannot hold an overlay, so a reboot loses "
                        "the files outside volumes\n",
          stderr);
    enter_need(enter_mount_overlay(e, ENTER_RUN_DIR, root),
               "mounting an overlay (needs Linux 5.11)");
    return root;
}

/* ---- volumes ---- */

/* As with Docker, a new volume begins with the image's files at its place. */
static void
enter_fill_volume(struct enter *e, int root, const struct enter_volume *v)
{
    static const char script[] =
        "rm -rf \"$1.new\" && mkdir -p \"$1.new\" &&\n"
        "cp -RPp ./. \"$1.new\" && chmod $2 \"$1.new\" && sync &&\n"
        "mv \"$1.new\" \"$1\" && sync";
    static const char *const env[] = {"PATH=/run/ordeal/bin:/usr/bin:/bin",
                                      NULL};
    CLEANUP_CLOSE int from = in_root_make_dir(root, v->to);
    struct stat st = {0};
    int status = 0;
    pid_t pid;

    enter_need(from >= 0 && fstat(from, &st) == 0, "volume '%s'", v->to);
    pid = fork();
    if (pid == 0) {
        if (fchdir(from) == 0)
            execle("/bin/sh", "sh", "-c", script, "volume", v->from,
                   arena_printf(&e->arena, "%o", st.st_mode & 01777), NULL,
                   env);
        _exit(ENTER_FAILED);
    }
    errno = EIO;
    enter_need(pid > 0 && waitpid(pid, &status, 0) == pid && status == 0,
               "filling the volume '%s'", v->to);
}

/* Opens the mount point, and makes it if it is missing. */
static int
enter_open_target(struct enter *e, int root, const char *to, bool directory)
{
    const char *last = strrchr(to, '/') + 1;
    CLEANUP_CLOSE int dir = in_root_make_dir(
        root,
        directory ? to : arena_strndup(&e->arena, to, (size_t)(last - to)));
    int fd = in_root_open(root, to, O_PATH, 0);

    if (fd >= 0 || dir < 0)
        return fd;
    unlinkat(dir, last, 0); /* a dangling link */
    return in_root_open(root, to, O_RDONLY | O_CREAT, 0);
}

/* A remount must keep the flags that the node's sandbox has locked. */
static int
enter_make_read_only(struct enter *e, int root, const char *to)
{
    CLEANUP_CLOSE int fd = in_root_open(root, to, O_PATH, 0);
    struct statvfs fs;

    if (fd < 0 || fstatvfs(fd, &fs) < 0)
        return -1;
    return mount(NULL, arena_printf(&e->arena, "/proc/self/fd/%d", fd), NULL,
                 MS_REMOUNT | MS_BIND | MS_RDONLY |
                     (fs.f_flag & (ST_NOSUID | ST_NODEV | ST_NOEXEC)),
                 NULL);
}

static void
enter_bind(struct enter *e, int root, const char *from, const char *to,
           bool read_only)
{
    CLEANUP_CLOSE int target = -1;
    struct stat st = {0};

    enter_need(stat(from, &st) == 0, "'%s'", from);
    target = enter_open_target(e, root, to, S_ISDIR(st.st_mode));
    enter_need(target >= 0 &&
                   mount(from,
                         arena_printf(&e->arena, "/proc/self/fd/%d", target),
                         NULL, MS_BIND | MS_REC, NULL) == 0 &&
                   (!read_only || enter_make_read_only(e, root, to) == 0),
               "mounting '%s' at '%s'", from, to);
}

/* A volume inside another one comes after it. */
static int
enter_compare_volumes(const void *a, const void *b)
{
    return strcmp(((const struct enter_volume *)a)->to,
                  ((const struct enter_volume *)b)->to);
}

static void
enter_bind_all(struct enter *e, int root)
{
    static const char *const shared[] = {"/dev", "/proc", "/sys",
                                         "/run/wallclock", ENTER_ASSERTIONS};

    qsort(e->volumes, e->volume_count, sizeof(*e->volumes),
          enter_compare_volumes);
    for (size_t i = 0; i < e->volume_count; i++)
        if (!path_exists(e->volumes[i].from))
            enter_fill_volume(e, root, &e->volumes[i]);
    for (size_t i = 0; i < ARRAY_LEN(shared); i++)
        if (path_exists(shared[i]))
            enter_bind(e, root, shared[i], shared[i], false);
    for (size_t i = 0; i < e->volume_count; i++)
        enter_bind(e, root, e->volumes[i].from, e->volumes[i].to,
                   e->volumes[i].read_only);
}

/* ---- the environment ---- */

static char **
enter_find_env(struct enter *e, const char *name, size_t len)
{
    size_t i = 0;

    while (i < e->env_count &&
           (strncmp(e->env[i], name, len) != 0 || e->env[i][len] != '='))
        i++;
    return &e->env[i];
}

static void
enter_set_env(struct enter *e, const char *word)
{
    size_t len = strcspn(word, "=");
    char **at = enter_find_env(e, word, len);

    if (word[len] == '\0' && getenv(word) == NULL)
        return;
    e->env_count += *at == NULL;
    *at = word[len] == '='
              ? arena_strdup(&e->arena, word)
              : arena_printf(&e->arena, "%s=%s", word, getenv(word));
}

/* Maps a file for the life of this program; NULL: there is none. */
static const char *
enter_map(const char *path, size_t *ret_len)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    void *data;

    if (fd < 0 || fstat(fd, &st) < 0)
        return NULL;
    *ret_len = (size_t)st.st_size;
    data = mmap(NULL, *ret_len, PROT_READ, MAP_PRIVATE, fd, 0);
    return data == MAP_FAILED ? NULL : data;
}

/* Returns whether the image's C library has each symbol version that the clock
 * library needs. With musl or an older glibc no program would start. */
static bool
enter_fits_clock(void)
{
    size_t own_len = 0, libc_len = 0;
    const char *own = enter_map(WALLCLOCK_LIBRARY, &own_len), *libc = NULL;
    glob_t found = {0};

    if (own == NULL)
        return false;
    glob("{,/usr}/lib{64,/*-linux-gnu,}/libc.so.6", GLOB_BRACE, NULL, &found);
    if (found.gl_pathc > 0)
        libc = enter_map(found.gl_pathv[0], &libc_len);
    globfree(&found);
    for (const char *at = own;
         libc != NULL && (at = memmem(at + 1, (size_t)(own + own_len - at - 1),
                                      "GLIBC_2.", 8)) != NULL;)
        if (memmem(libc, libc_len, at, strlen(at)) == NULL)
            return false;
    return libc != NULL;
}

static void
enter_preload_clock(struct enter *e)
{
    const char *others = *enter_find_env(e, "LD_PRELOAD", strlen("LD_PRELOAD"));

    if (getenv(WALLCLOCK_SERVICE) == NULL || !enter_fits_clock())
        return;
    if (e->preloads) {
        CLEANUP_CLOSE int fd = open(ENTER_PRELOAD, O_WRONLY | O_CLOEXEC);

        (void)!write(fd, WALLCLOCK_LIBRARY, strlen(WALLCLOCK_LIBRARY));
    }
    enter_set_env(e, WALLCLOCK_SERVICE);
    enter_set_env(e, "ASAN_OPTIONS");
    enter_set_env(e, arena_printf(&e->arena, "%s%s" WALLCLOCK_LIBRARY,
                                  others == NULL ? "LD_PRELOAD=" : others,
                                  others == NULL ? "" : ":"));
}

/* ---- --changes ---- */

static int
enter_list_file(const char *path, const struct stat *st, int type,
                struct FTW *ftw)
{
    if (type == FTW_F && S_ISREG(st->st_mode) && st->st_size > 0)
        printf("%s%c", path + 1, '\0');
    return 0;
}

static int
enter_list_changes(const char *name)
{
    const char *const parents[] = {ENTER_RUN_DIR, enter_changes_dir()};

    for (size_t i = 0; i < ARRAY_LEN(parents); i++)
        if (chdir(parents[i]) == 0 && chdir(name) == 0 && chdir("upper") == 0)
            nftw(".", enter_list_file, 16, FTW_PHYS);
    return 0;
}

/* ---- --forget ---- */

static int
enter_forget(const char *name)
{
    const char *const parents[] = {ENTER_RUN_DIR, enter_changes_dir()};
    CLEANUP_CLOSE int lock = open(ENTER_RUN_DIR, O_RDONLY | O_CLOEXEC);
    CLEANUP_FREE char *root = xasprintf(ENTER_RUN_DIR "/%s/root", name);
    struct error err = {0};

    enter_need(lock < 0 || flock(lock, LOCK_EX) == 0, "locking '%s'", root);
    umount2(root, MNT_DETACH); /* after a boot nothing is mounted */
    for (size_t i = 0; i < ARRAY_LEN(parents); i++) {
        CLEANUP_FREE char *upper = xasprintf("%s/%s/upper", parents[i], name);

        enter_need(dir_remove(upper, &err) == 0, "removing '%s'", upper);
    }
    return 0;
}

/* ---- main ---- */

static void
enter_name_pod(struct enter *e, char **argv)
{
    CLEANUP_FREE char *id = NULL;

    for (; *argv != NULL; argv++)
        for (const char *at; (at = strstr(*argv, ENTER_POD_MARK)) != NULL;) {
            id = id ?: file_read(ENTER_POD_FILE, 16, NULL, &(struct error){0});
            if (id == NULL || strchr(id, '@') != NULL)
                return;
            *argv = arena_printf(&e->arena, "%.*s%s%s", (int)(at - *argv),
                                 *argv, id, at + strlen(ENTER_POD_MARK));
        }
}

static void
enter_parse(struct enter *e, int argc, char **argv)
{
    static const struct option options[] = {
        {"tree", 1, NULL, 't'},     {"name", 1, NULL, 'n'},
        {"user", 1, NULL, 'u'},     {"dir", 1, NULL, 'd'},
        {"hostname", 1, NULL, 'h'}, {"env", 1, NULL, 'e'},
        {"volume", 1, NULL, 'v'},   {"read-only", 1, NULL, 'r'},
        {NULL, 0, NULL, 0}};
    bool good = true;

    e->env = xcalloc((size_t)argc + 8, sizeof(*e->env));
    e->volumes = xcalloc((size_t)argc, sizeof(*e->volumes));
    for (int c; (c = getopt_long(argc, argv, "+", options, NULL)) != -1;) {
        if (c == 't')
            e->tree = optarg;
        else if (c == 'n')
            e->name = optarg;
        else if (c == 'd')
            e->dir = optarg;
        else if (c == 'h')
            e->hostname = optarg;
        else if (c == 'e')
            enter_set_env(e, optarg);
        else if ((c == 'v' || c == 'r') && strstr(optarg, ":/") != NULL) {
            char *to = strstr(optarg, ":/");

            *to++ = '\0';
            e->volumes[e->volume_count++] =
                (struct enter_volume){optarg, to, c == 'r'};
        } else
            good &= c == 'u' && sscanf(optarg, "%u:%u", &e->uid, &e->gid) == 2;
    }
    errno = EINVAL;
    enter_need(good && e->tree != NULL && e->name != NULL && optind < argc,
               "its arguments");
}

/* As with Docker, every user may listen below port 1024. */
static void
enter_allow_low_ports(void)
{
    CLEANUP_CLOSE int fd = open(ENTER_LOW_PORTS, O_WRONLY | O_CLOEXEC);

    (void)!write(fd, "0", 1);
}

/* Docker's name of the interface. It fails if the node has an eth0 already. */
static void
enter_name_interface(void)
{
    CLEANUP_CLOSE int fd =
        socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    const struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
        struct rtattr list, name;
        char text[8];
    } request = {{sizeof(request), RTM_NEWLINKPROP, NLM_F_REQUEST, 0, 0},
                 {.ifi_index = (int)if_nametoindex("cluster")},
                 {RTA_LENGTH(RTA_LENGTH(8)), IFLA_PROP_LIST | NLA_F_NESTED},
                 {RTA_LENGTH(8), IFLA_ALT_IFNAME},
                 "eth0"};

    (void)!write(fd, &request, sizeof(request));
}

/* Covers the image's /etc/NAME with a file of this text. */
static void
enter_cover(struct enter *e, int root, const char *run, const char *name,
            const char *text)
{
    const char *path = arena_printf(&e->arena, "%s/%s", run, name);
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

    enter_need(fd >= 0 && write(fd, text, strlen(text)) >= 0, "'%s'", path);
    enter_bind(e, root, path, arena_printf(&e->arena, "/etc/%s", name), false);
}

static void
enter_container(struct enter *e)
{
    const char *run = enter_make_dir(e, ENTER_RUN_DIR, e->name), *path;
    CLEANUP_CLOSE int lock = open(ENTER_RUN_DIR, O_RDONLY | O_CLOEXEC);
    CLEANUP_CLOSE int root = -1, dir = -1, tmp = -1;
    struct stat st;

    enter_need(lock >= 0 && flock(lock, LOCK_EX) == 0, "locking '%s'", run);
    path = enter_mount_root(e, run);
    enter_need(unshare(CLONE_NEWNS | CLONE_NEWUTS) == 0 &&
                   mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0,
               "making a mount namespace");
    /* Runtimes look for their limits at the path in /proc/self/cgroup. */
    for (size_t i = 0; i < e->volume_count; i++)
        if (strcmp(e->volumes[i].to, ENTER_CGROUP) == 0)
            unshare(CLONE_NEWCGROUP);
    enter_need(e->hostname == NULL ||
                   sethostname(e->hostname, strlen(e->hostname)) == 0,
               "setting the host name");
    root = open(path, O_PATH | O_CLOEXEC);
    if (e->hostname != NULL)
        enter_cover(e, root, run, "hostname",
                    arena_printf(&e->arena, "%s\n", e->hostname));
    /* Entrypoints replace LD_PRELOAD; enter_preload_clock() fills the file. */
    e->preloads =
        getenv(WALLCLOCK_SERVICE) != NULL && path_exists(WALLCLOCK_LIBRARY) &&
        (stat(arena_printf(&e->arena, "%s" ENTER_PRELOAD, path), &st) < 0 ||
         st.st_size == 0);
    if (e->preloads)
        enter_cover(e, root, run, "ld.so.preload", "");
    enter_bind_all(e, root);
    enter_allow_low_ports();
    enter_name_interface();
    tmp = in_root_make_dir(root, "/tmp");
    dir = in_root_make_dir(root, e->dir);
    enter_need(dir >= 0, "the working directory '%s'", e->dir);
    enter_need(enter_become_user(e->uid, e->gid) == 0,
               "making a user namespace");
    enter_need(chroot(path) == 0 && fchdir(dir) == 0, "chroot");
}

int
main(int argc, char **argv)
{
    struct enter e = {.dir = "/"};
    int code;

    if (argc == 3 && strcmp(argv[1], "--changes") == 0)
        return enter_list_changes(argv[2]);
    if (argc == 3 && strcmp(argv[1], "--forget") == 0)
        return enter_forget(argv[2]);
    umask(022);
    enter_name_pod(&e, argv);
    enter_parse(&e, argc, argv);
    enter_container(&e);
    enter_set_env(&e, "ANTITHESIS_SDK_LOCAL_OUTPUT");
    enter_preload_clock(&e);
    environ = e.env;
    execvp(argv[optind], argv + optind);
    code = errno;
    fprintf(stderr, ENTER_PROGRAM ": cannot execute '%s' in the image: %s\n",
            argv[optind], strerror(code));
    return code == ENOENT ? 127 : 126;
}
