/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cache of unpacked images:
 *
 *   ID/root, ID/image.json   an image, by the digest of its configuration
 *   KEY.json                 the image that an archive or a reference has
 *   new/                     the work of the process that holds the lock
 *
 * Happy path: a record or a layout leads to a tree that is there. Otherwise the
 * image is pulled and unpacked in new/, flushed, and renamed.
 *
 * Failure modes: the next holder of the lock removes what a killed process left
 * in new/. A tree leaves the cache through new/ too, so none is ever partial.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/activity.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "systems/oci/oci.h"
#include "systems/oci/source.h"

#define CACHE_PAUSE_S_MAX 4
#define CACHE_TIMEOUT_NS (1800 * NS_PER_S)
#define CACHE_KEPT "10" /* images, beside all that were used within a day */

struct cache_job {
    const struct oci_request *request;
    struct arena arena;
    const char *dir;
    const char *path, *tag; /* path NULL: in a registry */
    const char *record;     /* NULL: a layout, which is cheap to read */
    struct oci_work work;
    int lock;
};

static void
cache_job_release(struct cache_job *j)
{
    cleanup_close_p(&j->lock);
    json_decref(j->work.owners);
    arena_release(&j->arena);
}

/* ---- references ---- */

static char *
cache_join(const char *directory, const char *path, size_t len)
{
    return path[0] == '/' || directory == NULL
               ? xasprintf("%.*s", (int)len, path)
               : xasprintf("%s/%.*s", directory, (int)len, path);
}

size_t
oci_path_length(const char *reference, const char *directory)
{
    size_t len = strcspn(reference, ":");
    CLEANUP_FREE char *whole =
        cache_join(directory, reference, strlen(reference));
    CLEANUP_FREE char *first = cache_join(directory, reference, len);
    CLEANUP_FREE char *layout = xasprintf("%s/oci-layout", first);
    const char *end = reference + len;

    if (reference[0] == '/' || reference[0] == '.')
        return path_exists(whole) ? strlen(reference) : len;
    for (const char *const *suffix =
             (const char *const[]){".tar", ".tgz", ".gz", ".xz", ".zst", NULL};
         *suffix != NULL; suffix++)
        if (len > strlen(*suffix) &&
            strncmp(end - strlen(*suffix), *suffix, strlen(*suffix)) == 0)
            return len;
    return path_exists(layout) ? len : 0;
}

int
oci_check(const char *reference, const char *directory, struct error *err)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ._-/:@[]";
    size_t len = oci_path_length(reference, directory);
    CLEANUP_FREE char *path = cache_join(directory, reference, len);

    if (len > 0)
        return path_exists(path)
                   ? 0
                   : error_set(err, ERROR_CONFIG, "there is no '%s'", path);
    if (reference[0] == '\0' || strstr(reference, "//") != NULL ||
        strspn(reference, allowed) != strlen(reference))
        return error_set(err, ERROR_CONFIG,
                         "'%.200s' is neither a path that begins with ./ or / "
                         "nor a name such as postgres:16",
                         reference);
    return 0;
}

static void
cache_locate(struct cache_job *j)
{
    const char *reference = j->request->reference, *key = reference;
    size_t len = oci_path_length(reference, j->request->directory);
    CLEANUP_FREE char *path = cache_join(j->request->directory, reference, len);
    char digest[OCI_DIGEST_SIZE];
    struct stat st;

    if (len > 0) {
        j->path = arena_strdup(&j->arena, path);
        j->tag = reference[len] == '\0' ? NULL : reference + len + 1;
        if (stat(path, &st) < 0 || S_ISDIR(st.st_mode))
            return;
        /* A deterministic run's guest has the tree, and an empty archive. */
        if (st.st_size > 0)
            key =
                arena_printf(&j->arena, "%ju %ju %jd %jd.%ld %s",
                             (uintmax_t)st.st_dev, (uintmax_t)st.st_ino,
                             (intmax_t)st.st_size, (intmax_t)st.st_ctim.tv_sec,
                             st.st_ctim.tv_nsec, reference + len);
    }
    oci_digest(key, strlen(key), digest);
    j->record =
        arena_printf(&j->arena, "%s/%s.json", j->dir, oci_digest_hex(digest));
}

/* ---- registries ---- */

/* Docker also speaks plain HTTP to a registry on this host. */
static bool
cache_is_loopback(const char *reference)
{
    size_t len = strcspn(reference, ":/");

    return len == 9 && strchr(reference, '/') != NULL &&
           (strncmp(reference, "localhost", len) == 0 ||
            strncmp(reference, "127.0.0.1", len) == 0);
}

/* skopeo refuses NAME:TAG@DIGEST, in which Docker ignores the tag. */
static const char *
cache_registry_name(struct arena *a, const char *reference)
{
    size_t len = strcspn(reference, "@");
    const char *colon = memrchr(reference, ':', len);
    bool tagged = reference[len] == '@' && colon != NULL &&
                  memchr(colon, '/', (size_t)(reference + len - colon)) == NULL;

    return arena_printf(a, "docker://%.*s%s",
                        (int)(tagged ? (size_t)(colon - reference) : len),
                        reference, reference + len);
}

/* "dir:" keeps the manifest as the registry has it, and so its digest. */
static int
cache_pull(struct cache_job *j, struct error *err)
{
    const char *reference = j->request->reference;
    const char *argv[8] = {"skopeo", "copy", "--quiet", "--retry-times=3",
                           cache_registry_name(&j->arena, reference)};
    const struct process_options o = {.output_max = 65536,
                                      .given_up = j->request->given_up};
    CLEANUP_FREE char *skopeo = process_find_program("skopeo");
    CLEANUP(process_result_release) struct process_result result;
    const char *said;

    process_result_init(&result);
    if (skopeo == NULL)
        return error_set(err, ERROR_ENVIRONMENT,
                         "pulling needs skopeo: apt-get install skopeo, or "
                         "name a file that 'docker save' wrote");
    j->path = arena_printf(&j->arena, "%s/pulled", j->work.scratch);
    argv[5] = arena_printf(&j->arena, "dir:%s", j->path);
    argv[6] = cache_is_loopback(reference) ? "--src-tls-verify=false" : NULL;
    ACTIVITY("pulling %s", reference);
    log_info("image", "pulling %s", reference);
    /* The skopeo of Debian 12 does not retry after an error of the server. */
    for (int64_t pause_s = 1;; pause_s *= 2) {
        if (process_run(argv, &o,
                        clock_now_ns(clock_monotonic()) + CACHE_TIMEOUT_NS,
                        &result, err) < 0)
            return -1;
        if (result.status == 0 || pause_s > CACHE_PAUSE_S_MAX ||
            strstr(buf_text(&result.err), "unexpected HTTP status: 5") == NULL)
            break;
        process_result_release(&result);
        process_result_init(&result);
        clock_sleep_ns(clock_monotonic(), pause_s * NS_PER_S);
    }
    said = strstr(buf_text(&result.err), "msg=");
    said = said == NULL ? buf_text(&result.err) : said + strlen("msg=");
    return result.status == 0
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "skopeo: %.*s",
                           (int)strcspn(said, "\n"), said);
}

/* ---- trees ---- */

/* 'found' has "id" and "digest". */
static bool
cache_find(struct cache_job *j, const json_t *found, struct oci_image *ret)
{
    const char *hex = oci_digest_hex(json_get_string(found, "id"));
    const char *dir =
        arena_printf(&j->arena, "%s/%s", j->dir, hex == NULL ? "none" : hex);
    json_t *facts =
        json_load_file(arena_printf(&j->arena, "%s/image.json", dir), 0, NULL);

    if (facts == NULL)
        return false;
    json_object_set(facts, "digest", json_object_get(found, "digest"));
    utimensat(AT_FDCWD, dir, NULL, 0); /* what was used last is kept longest */
    if (j->record != NULL)
        utimensat(AT_FDCWD, j->record, NULL, 0);
    *ret = (struct oci_image){xasprintf("%s/root", dir), facts};
    return true;
}

static bool
cache_find_recorded(struct cache_job *j, struct oci_image *ret)
{
    json_auto_t *found =
        j->record == NULL || (j->request->pull && j->path == NULL)
            ? NULL
            : json_load_file(j->record, 0, NULL);

    return cache_find(j, found, ret);
}

static int
cache_save(const char *path, json_t *json, struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_COMPACT);

    json_decref(json);
    return file_write_atomic(path, text, strlen(text), 0600, err);
}

static int
cache_apply_layer(struct cache_job *j, const struct oci_source *s,
                  const json_t *layer, int root, struct error *err)
{
    char digest[OCI_DIGEST_SIZE];
    CLEANUP_CLOSE int tar = oci_source_decompress(
        s, json_get_text(layer, "file"), &j->work, digest, err);

    if (tar < 0)
        return -1;
    if (!json_get_is(layer, "diff_id", digest))
        return error_set(err, ERROR_CONFIG,
                         "it is damaged: its digest differs");
    return oci_apply_layer(tar, root, &j->work, err);
}

static int
cache_unpack(struct cache_job *j, const struct oci_source *s,
             const json_t *manifest, struct error *err)
{
    const char *id = json_get_text(manifest, "id"), *volume;
    const char *dir = arena_printf(&j->arena, "%s/image", j->work.scratch);
    const char *path = arena_printf(&j->arena, "%s/root", dir);
    const char *to =
        arena_printf(&j->arena, "%s/%s", j->dir, oci_digest_hex(id));
    json_t *config = json_object_get(manifest, "config"), *item;
    CLEANUP_CLOSE int root = -1;
    size_t i;
    ACTIVITY("unpacking %s", j->request->reference);

    log_info("image", "unpacking %s (%.19s)", j->request->reference, id);
    json_object_foreach (json_object_get(config, "Volumes"), volume, item) {
        CLEANUP_FREE char *name = oci_clean_name(volume);

        json_object_set_new(j->work.owners, name, json_integer(0));
    }
    if (dir_make(path, 0755, err) < 0)
        return -1;
    root = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    json_array_foreach (json_object_get(manifest, "layers"), i, item) {
        if (cache_apply_layer(j, s, item, root, err) < 0)
            return error_wrap(err, "layer %zu", i + 1);
    }
    if (cache_save(arena_printf(&j->arena, "%s/image.json", dir),
                   json_pack("{s:s, s:O, s:O, s:I}", "id", id, "config", config,
                             "owners", j->work.owners, "bytes",
                             (json_int_t)(OCI_BYTES_MAX - j->work.bytes_left)),
                   err) < 0 ||
        dir_remove(to, err) < 0)
        return -1;
    return syncfs(root) < 0 || rename(dir, to) < 0
               ? error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", to)
               : 0;
}

/* Nodes have copies of their trees, so a running cluster does not mind. */
static int
cache_prune(const struct cache_job *j, struct error *err)
{
    static const char script[] =
        "cd \"$1\" || exit\n"
        "find . -maxdepth 1 -name '*.json' -mtime +90 -delete\n"
        "ls -t | grep -Ex '[0-9a-f]{64}' | sed 1," CACHE_KEPT "d |\n"
        "    xargs -I ID find ID -maxdepth 0 -mtime +0 -exec mv {} new ';'";
    const char *const argv[] = {"sh", "-c", script, "prune", j->dir, NULL};

    return process_must(argv, CACHE_TIMEOUT_NS, err);
}

/* Without the lock it only looks. Returns 1 if it found the image. */
static int
cache_read(struct cache_job *j, struct oci_image *ret, struct error *err)
{
    CLEANUP(oci_source_close) struct oci_source s = {.fd = -1};
    json_auto_t *manifest = NULL;

    if ((j->path == NULL && cache_pull(j, err) < 0) ||
        oci_source_open(&s, j->path, &j->work, err) < 0 ||
        (manifest = oci_read_manifest(&s, j->tag, err)) == NULL)
        return -1;
    if (j->record != NULL &&
        cache_save(j->record, json_incref(manifest), err) < 0)
        return -1;
    if (cache_find(j, manifest, ret))
        return 1;
    if (j->lock < 0)
        return 0;
    if (cache_unpack(j, &s, manifest, err) < 0 || cache_prune(j, err) < 0)
        return -1;
    return cache_find(j, manifest, ret)
               ? 1
               : error_set(err, ERROR_ENVIRONMENT, "cannot read '%s'", j->dir);
}

static bool
cache_try_lock(void *ctx)
{
    const struct cache_job *j = ctx;

    return flock(j->lock, LOCK_EX | LOCK_NB) == 0 ||
           (j->work.given_up != NULL && j->work.given_up());
}

static int
cache_fill(struct cache_job *j, struct oci_image *ret, struct error *err)
{
    /* Through links, a layer can nest deeper than dir_remove() reaches. */
    const char *const clear[] = {"rm", "-rf", "--", j->work.scratch, NULL};
    struct clock *clock = clock_monotonic();
    struct error ignored = {0};
    int result;

    if (dir_make(j->dir, 0700, err) < 0)
        return error_wrap(err, "the cache (ORDEAL_CACHE_DIR names another)");
    j->lock = open(j->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (j->lock < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", j->dir);
    clock_poll(clock, clock_now_ns(clock) + CACHE_TIMEOUT_NS, 100 * NS_PER_MS,
               cache_try_lock, j);
    if (flock(j->lock, LOCK_EX | LOCK_NB) < 0)
        return error_set(err, ERROR_TRANSIENT,
                         "gave up waiting for the lock on '%s'", j->dir);
    if (cache_find_recorded(j, ret))
        return 1;
    if (process_must(clear, CACHE_TIMEOUT_NS, err) < 0 ||
        dir_make(j->work.scratch, 0700, err) < 0)
        return -1;
    result = cache_read(j, ret, err);
    process_must(clear, CACHE_TIMEOUT_NS, &ignored);
    return result;
}

int
oci_open(const struct oci_request *r, struct oci_image *ret, struct error *err)
{
    ACTIVITY("getting a container image");
    CLEANUP_FREE char *dir = cache_path("containers");
    CLEANUP(cache_job_release)
    struct cache_job j = {.request = r,
                          .dir = dir,
                          .lock = -1,
                          .work = {.given_up = r->given_up,
                                   .bytes_left = OCI_BYTES_MAX,
                                   .entries_left = OCI_ENTRIES_MAX,
                                   .owners = json_object()}};
    int found = oci_check(r->reference, r->directory, err);

    j.work.scratch = arena_printf(&j.arena, "%s/new", dir);
    if (found == 0) {
        cache_locate(&j);
        found = j.record == NULL ? cache_read(&j, ret, err)
                                 : cache_find_recorded(&j, ret);
    }
    if (found == 0 && r->offline && j.path == NULL)
        found = error_set(err, ERROR_ENVIRONMENT, "it is not in the cache");
    if (found == 0)
        found = cache_fill(&j, ret, err);
    return found < 0 ? error_wrap(err, "image '%.120s'", r->reference) : 0;
}

void
oci_release(struct oci_image *image)
{
    free(image->root);
    json_decref(image->facts);
    *image = (struct oci_image){0};
}
