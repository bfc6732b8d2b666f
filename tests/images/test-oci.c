/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Layers and manifests. Random layers must leave all outside their tree alone,
 * and a mutated image must be refused or give the same files. Seeds are fixed.
 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/rng.h"
#include "systems/oci/oci.h"
#include "systems/oci/source.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

/* Types: f file, d directory, l symbolic link, h hard link, c device. */
struct entry {
    char type;
    const char *name, *text;
    size_t len; /* 0: that of the string */
};

#define ENTRIES(...) ((const struct entry[]){__VA_ARGS__, {0}})
#define E(type, name, text)                                                    \
    {                                                                          \
        type, name, text, 0                                                    \
    }

static char top[] = "/tmp/ordeal-oci.XXXXXX";
static struct arena arena;
static struct error err;

static struct entry
make_tar(const struct entry *entries)
{
    struct archive *a = archive_write_new();
    static char data[1 << 16];
    size_t used = 0;

    archive_write_set_format_gnutar(a);
    archive_write_set_bytes_per_block(a, 512);
    archive_write_open_memory(a, data, sizeof(data), &used);
    for (const struct entry *e = entries; e->type != '\0'; e++) {
        struct archive_entry *header = archive_entry_new();
        size_t len = e->type != 'f' ? 0 : e->len ? e->len : strlen(e->text);

        archive_entry_set_pathname(header, e->name);
        archive_entry_set_mode(header, e->type == 'd'   ? AE_IFDIR | 0500
                                       : e->type == 'l' ? AE_IFLNK
                                       : e->type == 'c' ? AE_IFCHR
                                                        : AE_IFREG | 04111);
        archive_entry_set_size(header, (la_int64_t)len);
        if (e->type == 'l')
            archive_entry_set_symlink(header, e->text);
        if (e->type == 'h')
            archive_entry_set_hardlink(header, e->text);
        archive_write_header(a, header);
        archive_write_data(a, e->text, len);
        archive_entry_free(header);
    }
    archive_write_free(a);
    return (struct entry){'f', NULL,
                          memcpy(arena_alloc(&arena, used), data, used), used};
}

static int
apply_within(const struct entry *entries, int64_t bytes, int64_t count)
{
    struct oci_work w = {.bytes_left = bytes, .entries_left = count};
    const struct entry tar = make_tar(entries);
    CLEANUP_CLOSE int fd = memfd_create("layer", 0), root = -1;

    mkdir("root", 0755);
    root = open("root", O_RDONLY);
    CHECK(file_write_all(fd, tar.text, tar.len) == 0);
    return oci_apply_layer(fd, root, &w, &err);
}

static int
apply(const struct entry *entries)
{
    return apply_within(entries, OCI_BYTES_MAX, OCI_ENTRIES_MAX);
}

static void
check_file(const char *path, const char *expected)
{
    CLEANUP_FREE char *text = file_read(path, 100, NULL, &err);

    CHECK_STR(text == NULL ? "absent" : text, expected);
}

static void
layers(void)
{
    struct stat st;

    CHECK_OK(apply(ENTRIES(E('d', "./ro/", 0), E('f', "ro/a", "1"),
                           E('f', "/old/deep/b", "2"), E('f', "gone/c", "3"),
                           E('l', "lib", "/ro"), E('l', "var", "ro"),
                           E('h', "hard", "ro/a"), E('c', "null", 0),
                           E('f', "._x", "4"), E('f', "dir/d", "5"))),
             &err);
    CHECK_OK(
        apply(ENTRIES(E('f', "old/new", "6"), E('f', "old/.wh..wh..opq", ""),
                      E('f', ".wh.gone", ""), E('f', "lib/e", "7"),
                      E('f', "ro/a", "8"), E('d', "var", 0),
                      E('f', "var/.wh..wh..opq", ""), E('f', "dir", "9"))),
        &err);
    check_file("root/old/new", "6");
    check_file("root/ro/e", "7");
    check_file("root/ro/a", "8");
    check_file("root/hard", "1");
    check_file("root/._x", "4");
    check_file("root/dir", "9");
    CHECK(!path_exists("root/old/deep") && !path_exists("root/gone") &&
          !path_exists("root/null") && !path_exists("root/var/a"));
    CHECK(stat("root/hard", &st) == 0 && (st.st_mode & 07777) == 0511);
    CHECK(apply(ENTRIES(E('f', "a/../../x", ""))) < 0);
    CHECK_STR(err.text, "'a/../../x': it leads outside the image");
    CHECK(apply_within(ENTRIES(E('f', "a", "1"), E('f', "b", "")), 1 << 20, 1) <
          0);
    CHECK(apply_within(ENTRIES(E('f', "a", "12")), 4097, 9) < 0);
}

static const char *
random_path(struct rng *r, bool target)
{
    static const char *const parts[] = {"a",
                                        "a",
                                        "b",
                                        "b",
                                        "..",
                                        ".",
                                        "outside",
                                        "file",
                                        ".wh.a",
                                        ".wh.file",
                                        ".wh...",
                                        ".wh..",
                                        ".wh..wh..opq",
                                        ".wh.outside"};
    const char *const starts[] = {"", "/", "../", "../outside/",
                                  arena_printf(&arena, "%s/outside/", top)};
    const char *path = starts[rng_below(r, target ? ARRAY_LEN(starts) : 2)];

    for (uint64_t n = rng_below(r, 3) + !target; n > 0; n--)
        path = arena_printf(&arena, "%s%s%s", path,
                            parts[rng_below(r, ARRAY_LEN(parts))],
                            n > 1 ? "/" : "");
    return path;
}

/* Any change of a file or of a directory's names changes its ctime. */
static void
layers_stay_inside(void)
{
    static const char *const watched[] = {".", "outside", "outside/file"};
    struct stat before[ARRAY_LEN(watched)], after;
    unsigned applied = 0;
    struct rng r;

    rng_init(&r, test_case_seed(1));
    mkdir("outside", 0755);
    CHECK_OK(file_write_atomic("outside/file", "x", 1, 0644, &err), &err);
    for (size_t i = 0; i < ARRAY_LEN(watched); i++)
        CHECK(lstat(watched[i], &before[i]) == 0);
    for (unsigned i = 0; i < 2000; i++) {
        struct entry entries[4] = {{0}};

        for (size_t e = 0; e < 3; e++)
            entries[e] = (struct entry){"ffdlllh"[rng_below(&r, 7)],
                                        random_path(&r, false),
                                        random_path(&r, true), 0};
        applied += apply(entries) == 0;
        arena_reset(&arena);
    }
    CHECK(applied > 300);
    for (size_t i = 0; i < ARRAY_LEN(watched); i++)
        CHECK(lstat(watched[i], &after) == 0 &&
              memcmp(&after.st_ctim, &before[i].st_ctim,
                     sizeof(after.st_ctim)) == 0);
}

/* ---- manifests ---- */

/* Names the entry by its digest, and returns that. */
static const char *
blob(struct entry *ret, const char *text, size_t len)
{
    char digest[OCI_DIGEST_SIZE];

    oci_digest(text, len == 0 ? strlen(text) : len, digest);
    *ret = (struct entry){
        'f', arena_printf(&arena, "blobs/sha256/%s", oci_digest_hex(digest)),
        text, len};
    return arena_strdup(&arena, digest);
}

/* An index of platforms below a name, or the same image as 'docker save' has
 * it. The second layer is empty. Only the baseline platform has its blobs. */
static struct entry
make_image(bool saved)
{
    const struct entry tar = make_tar(ENTRIES(E('f', "file", "contents")));
    struct entry e[8] = {{0}};
    const char *one = blob(&e[0], tar.text, tar.len), *two = blob(&e[1], "", 0);
    const char *config =
        blob(&e[2],
             arena_printf(&arena,
                          "{\"config\":{\"User\":\"u\"},\"rootfs\":"
                          "{\"diff_ids\":[\"%s\",\"%s\"]}}",
                          one, two),
             0);
    const char *manifest =
        blob(&e[3],
             arena_printf(&arena,
                          "{\"config\":{\"digest\":\"%s\"},\"layers\":"
                          "[{\"digest\":\"%s\"},{\"digest\":\"%s\"}]}",
                          config, one, two),
             0);
    const char *index =
        blob(&e[4],
             arena_printf(&arena,
                          "{\"manifests\":[{\"digest\":\"x\",\"platform\":"
                          "{\"os\":\"unknown\"}},{\"digest\":\"y\","
                          "\"platform\":{\"variant\":\"v4\"}},"
                          "{\"digest\":\"%s\"}]}",
                          manifest),
             0);

    e[5] = (struct entry)E('l', "d/layer.tar",
                           arena_printf(&arena, "../%s", e[0].name));
    e[6] =
        saved
            ? (struct entry)E(
                  'f', "manifest.json",
                  arena_printf(
                      &arena,
                      "[{\"Config\":\"other\",\"RepoTags\":[\"b:v1\"]},"
                      "{\"Config\":\"%s\",\"RepoTags\":[\"x/a:v1\"],\"Layers\":"
                      "[\"d/layer.tar\",\"%s\"]}]",
                      e[2].name, e[1].name))
            : (struct entry)E(
                  'f', "index.json",
                  arena_printf(
                      &arena,
                      "{\"manifests\":[{\"digest\":\"%s\",\"annotations\":"
                      "{\"io.containerd.image.name\":\"x/a:v1\"}}]}",
                      index));
    return make_tar(e);
}

static int
open_image(const struct entry *tar, const char *reference)
{
    CLEANUP(oci_release) struct oci_image image = {0};
    CLEANUP_CLOSE int fd = creat("i.tar", 0644);

    CHECK(file_write_all(fd, tar->text, tar->len) == 0);
    if (oci_open(&(struct oci_request){.reference = reference}, &image, &err) <
        0)
        return -1;
    check_file(arena_printf(&arena, "%s/file", image.root), "contents");
    return 0;
}

static void
manifests(void)
{
    const struct entry saved = make_image(true), layout = make_image(false);
    char *contents = memmem(layout.text, layout.len, "contents", 8);

    contents[0] ^= 1;
    CHECK(open_image(&layout, "i.tar") < 0);
    CHECK_STR(err.text,
              "image 'i.tar': layer 1: it is damaged: its digest differs");
    contents[0] ^= 1;
    CHECK_OK(open_image(&layout, "i.tar"), &err);
    CHECK_OK(open_image(&saved, "./i.tar:a:v1"), &err);
    CHECK(open_image(&saved, "i.tar:v1") < 0);
    CHECK_STR(err.text, "image 'i.tar:v1': it has several images; write "
                        "PATH:NAME with one of: b:v1, x/a:v1");
}

static int
read_layers(const char *data, size_t len)
{
    struct oci_work w = {".", NULL, 1 << 20, 100, NULL};
    CLEANUP(oci_source_close) struct oci_source s = {.fd = -1};
    CLEANUP_CLOSE int fd = memfd_create("image", 0), tar = -1;
    CLEANUP_CLOSE int root = open("root", O_RDONLY);
    json_auto_t *manifest = NULL;
    char path[32], digest[OCI_DIGEST_SIZE];

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    CHECK(file_write_all(fd, data, len) == 0);
    if (oci_source_open(&s, path, &w, &err) < 0 ||
        (manifest = oci_read_manifest(&s, "a:v1", &err)) == NULL)
        return -1;
    tar = oci_source_decompress(
        &s,
        json_get_text(json_array_get(json_object_get(manifest, "layers"), 0),
                      "file"),
        &w, digest, &err);
    return tar < 0 ? -1 : oci_apply_layer(tar, root, &w, &err);
}

static void
mutated_images(void)
{
    const struct entry images[] = {make_image(true), make_image(false)};
    unsigned refused = 0;
    struct rng r;

    rng_init(&r, test_case_seed(2));
    for (unsigned i = 0; i < 1500; i++) {
        const struct entry *image = &images[i % 2];
        CLEANUP_FREE char *data = xcalloc(1, image->len);
        size_t at;

        memcpy(data, image->text, image->len);
        do
            at = rng_below(&r, image->len);
        while (data[at] == '\0');
        data[at] = "\"[]{}/.:0\xff"[rng_below(&r, 10)];
        err = (struct error){0};
        if (read_layers(data, i % 10 == 0 ? at : image->len) == 0)
            continue;
        refused++;
        CHECK_INT(err.kind, ERROR_CONFIG);
    }
    CHECK(refused > 500 && refused < 1500);
}

/* ---- users ---- */

static void
check_user(const char *script, const char *wanted, const char *expected)
{
    json_auto_t *words = json_pack("[s, s, s]", "tini", "--", "entry");
    json_auto_t *facts = json_pack("{s:{s:i}}", "owners", "data", 33);
    char root[] = "root";
    const struct oci_image image = {root, facts};
    struct oci_user user;

    CHECK_OK(
        apply(ENTRIES(
            E('f', "bin/entry", script), E('f', "etc/group", "staff:x:50:\n"),
            E('f', "etc/passwd", "bin:x:2:2::/:\nredis:x:9:8::/data:\n"))),
        &err);
    CHECK_OK(oci_choose_user(&image, wanted, words, "/sbin:/bin", &user, &err),
             &err);
    CHECK_STR(arena_printf(&arena, "%u:%u", user.uid, user.gid), expected);
}

static void
users(void)
{
    check_user("#!/bin/sh\nexec gosu redis \"$0\"", NULL, "9:8");
    check_user("#!/bin/sh\nsetpriv \\\n --reuid=redis x", "root", "9:8");
    check_user("#!/bin/sh\nsu -s /bin/sh redis", NULL, "9:8");
    check_user("#!/bin/sh\n# gosu redis\nchown redis .", NULL, "33:0");
    check_user("#!/bin/sh", "root", "0:0");
    check_user("#!/bin/sh\ngosu redis", "1000:staff", "1000:50");
    check_user("#!/bin/sh", "9", "9:8");
}

int
main(void)
{
    if (mkdtemp(top) == NULL || chdir(top) < 0)
        return 99;
    setenv("ORDEAL_CACHE_DIR", top, 1);
    log_set_level(LOG_WARNING);
    RUN(layers);
    RUN(layers_stay_inside);
    RUN(manifests);
    RUN(mutated_images);
    RUN(users);
    arena_release(&arena);
    dir_remove(top, &err);
    return tap_done();
}
