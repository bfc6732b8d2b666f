/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/arena.h"
#include "base/file.h"
#include "harness/nodes/remote/copy.h"

static int
copy_run(struct remote *r, const char *const argv[],
         const struct exec_options *o, struct exec_result *ret,
         struct error *err)
{
    ret->out.max = ret->err.max = o->output_max;
    if (r->ops->exec(r, argv, o, ret, err) < 0)
        return -1;
    return ret->status == 0
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "%s", buf_text(&ret->err));
}

int
copy_put(struct remote *r, const char *local, const char *path, mode_t mode,
         struct error *err)
{
    static const char script[] = "new=\"$1.tmp.$$\"\n"
                                 "cat >\"$new\" && chmod \"$2\" \"$new\" &&\n"
                                 "sync \"$new\" && mv -fT \"$new\" \"$1\" ||\n"
                                 "{ rm -f \"$new\"; exit 1; }\n";
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP_FREE char *octal = xasprintf("%o", mode);
    const char *const argv[] = {"sh", "-c", script, "put", path, octal, NULL};
    struct exec_options o = {.timeout_ns = REMOTE_TRANSFER_TIMEOUT_NS,
                             .output_max = 1024};
    CLEANUP_FREE char *data =
        file_read(local, REMOTE_PUT_BYTES_MAX, &o.input_len, err);

    exec_result_init(&result);
    o.input = data;
    return data == NULL ? -1 : copy_run(r, argv, &o, &result, err);
}

int
copy_get(struct remote *r, const char *path, const char *local,
         size_t max_bytes, struct error *err)
{
    static const char script[] = "[ ! -e \"$1\" ] || [ -f \"$1\" ] ||\n"
                                 "{ echo 'not a file' >&2; exit 1; }\n"
                                 "exec head -c \"$2\" -- \"$1\"\n";
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP_FREE char *count = xasprintf("%zu", max_bytes + 1);
    const char *const argv[] = {"sh", "-c", script, "get", path, count, NULL};
    const struct exec_options o = {.timeout_ns = REMOTE_TRANSFER_TIMEOUT_NS,
                                   .output_max = max_bytes};

    exec_result_init(&result);
    return copy_run(r, argv, &o, &result, err) < 0
               ? -1
               : copy_save(&result.out, local, err);
}

int
copy_save(const struct buf *data, const char *local, struct error *err)
{
    if (data->truncated)
        return error_set(err, ERROR_CONFIG, "larger than %zu bytes", data->max);
    return file_write_atomic(local, buf_text(data), data->len, 0600, err);
}
