/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds one image in a source, which has one of three forms:
 *
 *   manifest.json is a list   'docker save', of any version
 *   manifest.json is a map    skopeo's "dir:", with blobs beside it
 *   index.json                an OCI layout; indexes may be nested
 *
 * Recent versions of 'docker save' also write an index.json, but some leave
 * layers or images out of it.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "systems/oci/source.h"

#define MANIFEST_DEPTH_MAX 4
#define MANIFEST_BLOBS "blobs/sha256/"

#if defined(__x86_64__)
#define MANIFEST_ARCHITECTURE "amd64"
#elif defined(__aarch64__)
#define MANIFEST_ARCHITECTURE "arm64"
#else
#define MANIFEST_ARCHITECTURE "unsupported"
#endif

static bool
manifest_fits_host(const json_t *platform)
{
    return strcmp(json_get_string_or(platform, "os", "linux"), "linux") == 0 &&
           strcmp(json_get_string_or(platform, "architecture",
                                     MANIFEST_ARCHITECTURE),
                  MANIFEST_ARCHITECTURE) == 0;
}

/* ---- one of several images ---- */

/* Whether it needs more than the architecture's baseline: "amd64/v3". */
static bool
manifest_is_extended(const json_t *entry)
{
    const char *variant =
        json_get_string_or(json_object_get(entry, "platform"), "variant", "v1");

    return strcmp(variant, "v1") != 0 && strcmp(variant, "v8") != 0;
}

static json_t *
manifest_names(const json_t *entry)
{
    const json_t *notes = json_object_get(entry, "annotations");
    json_t *tags = json_object_get(entry, "RepoTags");

    return json_is_array(tags)
               ? json_incref(tags)
               : json_pack("[s*, s*]",
                           json_get_string(notes, "io.containerd.image.name"),
                           json_get_string(
                               notes, "org.opencontainers.image.ref.name"));
}

/* Returns 2 if the entry has that name, 1 if a name ends with it, else 0. */
static int
manifest_match(const json_t *entry, const char *tag, struct buf *all)
{
    json_auto_t *names = manifest_names(entry);
    CLEANUP_FREE char *latest = xasprintf("%s:latest", tag);
    const char *const wanted[] = {tag, latest};
    int best = 0;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        for (size_t w = 0; name != NULL && w < ARRAY_LEN(wanted); w++) {
            size_t len = strlen(name), end = strlen(wanted[w]);

            if (strcmp(name, wanted[w]) == 0)
                best = 2;
            else if (best == 0 && len > end &&
                     strchr("/:", name[len - end - 1]) != NULL &&
                     strcmp(name + len - end, wanted[w]) == 0)
                best = 1;
        }
        if (name != NULL)
            buf_printf(all, "%s%s", all->len == 0 ? "" : ", ", name);
    }
    return best;
}

static const json_t *
manifest_identity(const json_t *entry)
{
    const json_t *digest = json_object_get(entry, "digest");

    return digest != NULL ? digest : json_object_get(entry, "Config");
}

/* Entries without names are variants of one image: the first that fits wins. */
static const json_t *
manifest_select(const json_t *list, const char *tag, struct error *err)
{
    CLEANUP(buf_release) struct buf all = {.max = 300};
    const json_t *found = NULL;
    bool several = false, fits = false;
    int best = tag == NULL ? 0 : 1;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        int match;

        if (!manifest_fits_host(json_object_get(entry, "platform")))
            continue;
        fits = true;
        match = manifest_match(entry, tag == NULL ? "" : tag, &all);
        if ((tag != NULL && match < best) ||
            (found != NULL && match == best && manifest_is_extended(entry)))
            continue;
        if (found == NULL || (tag != NULL && match > best) ||
            (manifest_is_extended(found) && !manifest_is_extended(entry))) {
            found = entry;
            best = match;
            several = false;
        }
        several |=
            !json_equal(manifest_identity(found), manifest_identity(entry));
    }
    if (found != NULL && (!several || all.len == 0))
        return found;
    if (!fits)
        error_set(err, ERROR_CONFIG,
                  "it has no image for linux/" MANIFEST_ARCHITECTURE);
    else
        error_set(err, ERROR_CONFIG, "%s; write PATH:NAME with one of: %s",
                  found == NULL ? "it has no image of that name"
                                : "it has several images",
                  buf_text(&all));
    return NULL;
}

/* ---- blobs ---- */

static char *
manifest_blob_name(const char *prefix, const json_t *descriptor,
                   struct error *err)
{
    const char *digest = json_get_text(descriptor, "digest");

    if (oci_digest_hex(digest) != NULL)
        return xasprintf("%s%s", prefix, oci_digest_hex(digest));
    error_set(err, ERROR_CONFIG, "'%.80s' is no SHA-256 digest", digest);
    return NULL;
}

static json_t *
manifest_load_blob(const struct oci_source *s, const char *prefix,
                   const json_t *descriptor,
                   char ret_digest[static OCI_DIGEST_SIZE], struct error *err)
{
    CLEANUP_FREE char *name = manifest_blob_name(prefix, descriptor, err);
    json_auto_t *json =
        name == NULL ? NULL : oci_source_json(s, name, ret_digest, err);

    if (json == NULL || json_get_is(descriptor, "digest", ret_digest))
        return TAKE(json);
    error_set(err, ERROR_CONFIG, "'%s' is damaged: its digest differs", name);
    return NULL;
}

/* 'files' has the names of the layers. */
static json_t *
manifest_result(const json_t *config, const char *id, const char *digest,
                const json_t *files, struct error *err)
{
    const json_t *ids = json_get_path(config, "rootfs", "diff_ids");
    json_t *settings = json_object_get(config, "config");
    json_auto_t *layers = json_array();

    for (size_t i = 0; i < json_array_size(files); i++)
        json_array_append_new(
            layers,
            json_pack("{s:s, s:s}", "file",
                      json_string_value(json_array_get(files, i)), "diff_id",
                      json_string_value(json_array_get(ids, i))));
    if (!manifest_fits_host(config))
        error_set(err, ERROR_CONFIG,
                  "it is for %.20s/%.20s, and this host is "
                  "linux/" MANIFEST_ARCHITECTURE,
                  json_get_text(config, "os"),
                  json_get_text(config, "architecture"));
    else if (json_array_size(files) > OCI_LAYERS_MAX)
        error_set(err, ERROR_CONFIG, "it has more than %d layers",
                  OCI_LAYERS_MAX);
    else if (json_array_size(files) == 0 ||
             json_array_size(layers) != json_array_size(files) ||
             json_array_size(layers) != json_array_size(ids))
        error_set(err, ERROR_CONFIG,
                  "its manifest lists %zu layers, and its configuration %zu",
                  json_array_size(files), json_array_size(ids));
    else
        return json_pack(
            "{s:s, s:s*, s:o, s:O}", "id", id, "digest", digest, "config",
            json_is_object(settings) ? json_incref(settings) : json_object(),
            "layers", layers);
    return NULL;
}

/* ---- the three forms ---- */

static json_t *
manifest_read_image(const struct oci_source *s, const char *prefix,
                    const json_t *manifest, const char *digest,
                    struct error *err)
{
    const json_t *layers = json_object_get(manifest, "layers");
    char id[OCI_DIGEST_SIZE];
    json_auto_t *files = json_array();
    json_auto_t *config = manifest_load_blob(
        s, prefix, json_object_get(manifest, "config"), id, err);

    if (config == NULL)
        return NULL;
    for (size_t i = 0; i < json_array_size(layers); i++) {
        CLEANUP_FREE char *name =
            manifest_blob_name(prefix, json_array_get(layers, i), err);

        if (name == NULL)
            return NULL;
        json_array_append_new(files, json_string(name));
    }
    return manifest_result(config, id, digest, files, err);
}

static json_t *
manifest_read_index(const struct oci_source *s, const json_t *index,
                    const char *tag, unsigned depth, struct error *err)
{
    const json_t *entry =
        manifest_select(json_object_get(index, "manifests"), tag, err);
    char digest[OCI_DIGEST_SIZE];
    json_auto_t *json = entry == NULL ? NULL
                                      : manifest_load_blob(s, MANIFEST_BLOBS,
                                                           entry, digest, err);

    if (json == NULL)
        return NULL;
    return json_object_get(json, "manifests") != NULL &&
                   depth < MANIFEST_DEPTH_MAX
               ? manifest_read_index(s, json, NULL, depth + 1, err)
               : manifest_read_image(s, MANIFEST_BLOBS, json, digest, err);
}

static json_t *
manifest_read_saved(const struct oci_source *s, const json_t *list,
                    const char *tag, struct error *err)
{
    const json_t *entry = manifest_select(list, tag, err);
    char id[OCI_DIGEST_SIZE];
    json_auto_t *config =
        entry == NULL
            ? NULL
            : oci_source_json(s, json_get_text(entry, "Config"), id, err);

    return config == NULL
               ? NULL
               : manifest_result(config, id, NULL,
                                 json_object_get(entry, "Layers"), err);
}

json_t *
oci_read_manifest(const struct oci_source *s, const char *tag,
                  struct error *err)
{
    bool saved = oci_source_has(s, "manifest.json");
    char digest[OCI_DIGEST_SIZE];
    json_auto_t *top = NULL;

    if (!saved && !oci_source_has(s, "index.json")) {
        error_set(err, ERROR_CONFIG,
                  "it has neither index.json nor manifest.json; use an OCI "
                  "layout, or 'docker save' instead of 'docker export'");
        return NULL;
    }
    top =
        oci_source_json(s, saved ? "manifest.json" : "index.json", digest, err);
    if (top == NULL)
        return NULL;
    if (!saved)
        return manifest_read_index(s, top, tag, 0, err);
    return json_is_array(top) ? manifest_read_saved(s, top, tag, err)
                              : manifest_read_image(s, "", top, digest, err);
}
