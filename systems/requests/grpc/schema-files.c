/* SPDX-License-Identifier: Apache-2.0 */
/* Descriptor sets, and .proto files, which protoc turns into such sets. */
#include "config.h"

#include <pthread.h>

#include "base/arena.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/process.h"
#include "systems/requests/grpc/schemas.h"

constexpr int64_t SCHEMA_PROTOC_NS = 120 * NS_PER_S;

/* A run has many clients, and protoc should run once. */
static struct {
    pthread_mutex_t lock;
    struct schema_loaded {
        struct digest source;
        struct proto_schema *schema;
        struct schema_loaded *next;
    } * first;
} schemas = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Returns an option that is a path, or a list of them, as a list. */
static const json_t *
schema_paths(struct mempool *p, const json_t *options, const char *key)
{
    const json_t *given = json_object_get(options, key);

    return json_is_string(given) ? mempool_json(p, json_pack("[O]", given))
                                 : given;
}

static int
schema_read(struct mempool *p, const char *directory, const json_t *name,
            struct span *ret, struct error *err)
{
    const char *path = json_string_value(name) ?: "";

    if (path[0] != '/')
        path = mempool_printf(p, "%s/%s", directory, path);
    ret->text = mempool_add(
        p, file_read(path, TRANSPORT_BODY_BYTES_MAX, &ret->len, err), free);
    if (ret->text != NULL)
        return 0;
    err->kind = ERROR_CONFIG;
    return -1;
}

/* Imports are sought in 'imports', beside the file, and beside the description.
 */
static int
schema_compile(struct mempool *p, const struct transport_setting *setting,
               const char *name, struct span *ret, struct error *err)
{
    const json_t *imports = schema_paths(p, setting->options, "imports");
    const char **argv =
        mempool_alloc(p, json_array_size(imports) + 7, sizeof(*argv));
    const char *path = mempool_printf(p, name[0] == '/' ? "%s" : "./%s", name);
    CLEANUP(process_result_release) struct process_result r;
    size_t count = 0, i;
    json_t *import;

    process_result_init(&r);
    argv[count++] = mempool_add(p, process_find_program("protoc"), free);
    if (argv[0] == NULL)
        return error_set(err, ERROR_ENVIRONMENT,
                         "'%s' needs protoc; install protobuf-compiler, or "
                         "give a descriptor set",
                         name);
    argv[count++] = "--include_imports";
    argv[count++] = "--descriptor_set_out=/dev/stdout";
    json_array_foreach (imports, i, import)
        argv[count++] = mempool_printf(p, "--proto_path=%s",
                                       json_string_value(import) ?: ".");
    argv[count++] = mempool_printf(p, "--proto_path=%.*s",
                                   (int)(strrchr(path, '/') - path + 1), path);
    argv[count++] = "--proto_path=.";
    argv[count] = path;
    if (process_run(
            argv,
            &(struct process_options){.directory = setting->directory,
                                      .output_max = TRANSPORT_BODY_BYTES_MAX},
            clock_now_ns(clock_monotonic()) + SCHEMA_PROTOC_NS, &r, err) < 0)
        return -1;
    if (r.status != 0)
        return error_set(err, ERROR_CONFIG, "protoc: %.300s%s",
                         text_one_line(p, proto_span(&r.err)),
                         strstr(buf_text(&r.err), "google/protobuf/")
                             ? " (the well-known types are in libprotobuf-dev)"
                         : strstr(buf_text(&r.err), "File not found")
                             ? " (list its directory under 'imports')"
                             : "");
    ret->len = r.out.len;
    ret->text = mempool_take(p, &r.out);
    return 0;
}

static struct proto_schema *
schema_build(struct mempool *p, const struct transport_setting *setting,
             const json_t *names, struct span *contents, struct error *err)
{
    struct proto_schema *s = proto_schema_new();

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        if ((pattern_finds(PATTERN("\\.proto\\z"), name) &&
             schema_compile(p, setting, name, &contents[i], err) < 0) ||
            (!proto_schema_add_set(s, contents[i]) &&
             error_set(err, ERROR_CONFIG,
                       "'%s' is neither a .proto file nor a descriptor set "
                       "(protoc --include_imports -o FILE)",
                       name) < 0)) {
            proto_schema_free(s);
            return NULL;
        }
    }
    proto_schema_finish(s);
    return s;
}

const struct proto_schema *
grpc_load_schema(const struct transport_setting *setting, struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const json_t *names = schema_paths(&p, setting->options, "schema");
    struct span *contents =
        mempool_alloc(&p, json_array_size(names), sizeof(*contents));
    struct schema_loaded *one;
    struct proto_schema *s;
    struct digest source;
    SCOPED_BUF(all);

    buf_puts(&all, setting->directory);
    text_put_json(&all, names);
    text_put_json(&all, json_object_get(setting->options, "imports"));
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (schema_read(&p, setting->directory, json_array_get(names, i),
                        &contents[i], err) < 0) {
            error_wrap_key(err, "schema");
            return NULL;
        }
        buf_append(&all, contents[i].text, contents[i].len);
    }
    source = digest_of(all.data, all.len);
    pthread_mutex_lock(&schemas.lock);
    for (one = schemas.first; one && strcmp(one->source.hex, source.hex) != 0;)
        one = one->next;
    s = one ? one->schema : schema_build(&p, setting, names, contents, err);
    if (one == NULL && s != NULL) {
        one = xcalloc(1, sizeof(*one));
        *one = (struct schema_loaded){source, s, schemas.first};
        schemas.first = one;
    }
    pthread_mutex_unlock(&schemas.lock);
    if (s == NULL)
        error_wrap_key(err, "schema");
    return s;
}
