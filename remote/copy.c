/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "remote/copy.h"

#define COPY_PIECE_BYTES ((size_t)16 << 20)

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

/* Appends to the temporary file 'part'. A 'mode' marks the last piece. */
static int
copy_put_piece(struct remote *r, const struct exec_options *o, const char *part,
               bool is_first, const char *mode, const char *path,
               struct error *err)
{
    static const char script[] =
        "{ [ -z \"$2\" ] || : >\"$1\"; } && cat >>\"$1\" &&\n"
        "{ [ -z \"$3\" ] ||\n"
        "{ chmod \"$3\" \"$1\" && sync \"$1\" && mv -fT \"$1\" \"$4\"; }; } "
        "||\n"
        "{ rm -f \"$1\"; exit 1; }\n";
    const char *const argv[] = {"sh",         "-c", script,
                                "ordeal-put", part, is_first ? "first" : "",
                                mode,         path, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    /* A local node has that program, which saves starting four others. */
    return copy_run(r, r->ops == &remote_local_ops ? argv + 3 : argv, o,
                    &result, err);
}

/* All nodes get their files at once, so none is held in memory as a whole. */
int
copy_put(struct remote *r, const char *local, const char *path, mode_t mode,
         struct error *err)
{
    CLEANUP_CLOSE int fd = open(local, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    CLEANUP_FREE char *octal = xasprintf("%o", mode), *piece = NULL;
    CLEANUP_FREE char *part = xasprintf("%s.tmp.%d", path, (int)gettid());
    struct exec_options o = {.timeout_ns = REMOTE_TRANSFER_TIMEOUT_NS,
                             .output_max = 1024};
    struct stat st;
    size_t size, sent = 0;

    if (fd < 0 || fstat(fd, &st) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", local);
    if (!S_ISREG(st.st_mode) || st.st_size > REMOTE_PUT_BYTES_MAX)
        return error_set(err, ERROR_CONFIG,
                         "'%s' is not a file of at most %u bytes", local,
                         REMOTE_PUT_BYTES_MAX);
    size = (size_t)st.st_size;
    o.input = piece = xrealloc(NULL, MIN(size, COPY_PIECE_BYTES) + 1);
    do {
        ssize_t n = read(fd, piece, MIN(size - sent, COPY_PIECE_BYTES));

        if (n < 0 || (n == 0 && size > 0))
            return error_set(err, ERROR_ENVIRONMENT, "%s: %s", local,
                             n < 0 ? strerror(errno) : "it has shrunk");
        o.input_len = (size_t)n;
        if (copy_put_piece(r, &o, part, sent == 0,
                           sent + o.input_len == size ? octal : "", path,
                           err) < 0)
            return -1;
        sent += o.input_len;
    } while (sent < size);
    return 0;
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
