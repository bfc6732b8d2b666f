/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: sh reads the script from its standard input.  After each step it
 * prints a random mark on both streams, and the exit status on the first.  It
 * then becomes the program of the call that sent the batch.
 *
 * Failure modes: the script is one compound command, so nothing of it runs if
 * the connection cuts it short.  A missing mark means that the shell has died.
 */
#include "config.h"

#include "remote/batch.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/arena.h"
#include "base/collections.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/text/quote.h"

constexpr size_t BATCH_MARK_LEN = 32;
constexpr size_t BATCH_STATUS_LEN = 3;
constexpr mode_t BATCH_USUAL_MODE = 0644;

struct batch_step {
    char *what;
    struct exec_result *answer; /* NULL: the step must succeed */
};

struct remote_batch {
    unsigned depth;
    char mark[BATCH_MARK_LEN + 1];
    struct buf script;
    struct buf written; /* the quoted paths of files that need a sync */
    LIST_OF(struct batch_step) steps;
    bool failed;
    struct error failure;
};

void
batch_begin(struct remote *r)
{
    uint64_t chance[2] = {0};

    if (!r->ops->distant)
        return;
    if (r->batch == NULL) {
        r->batch = xcalloc(1, sizeof(*r->batch));
        r->batch->script.max = r->batch->written.max = SIZE_MAX / 2;
        (void)!getrandom(chance, sizeof(chance), 0);
        snprintf(r->batch->mark, sizeof(r->batch->mark),
                 "%016" PRIx64 "%016" PRIx64, chance[0], chance[1]);
    }
    r->batch->depth++;
}

static void
batch_clear(struct remote_batch *b)
{
    FOR_EACH (step, b->steps) {
        free(step->what);
        free(step);
    }
    list_release(&b->steps.list);
    b->steps.list = (struct list){0};
    buf_reset(&b->script);
    buf_reset(&b->written);
}

int
batch_end(struct remote *r, int result, struct error *err)
{
    struct remote_batch *b = r->batch;

    if (b == NULL)
        return result;
    if (result == 0 || b->failed)
        result = batch_send(r, err);
    batch_clear(b);
    if (--b->depth == 0) {
        buf_release(&b->script);
        buf_release(&b->written);
        free(TAKE(r->batch));
    }
    return result;
}

/* ---- steps ---- */

static void
batch_put_words(struct buf *out, const char *const argv[])
{
    for (size_t i = 0; argv[i] != NULL; i++) {
        buf_puts(out, " ");
        text_shell(out, argv[i]);
    }
}

static void
batch_close_step(struct remote_batch *b, const char *what,
                 struct exec_result *answer)
{
    *LIST_NEW(b->steps) = (struct batch_step){xstrdup(what), answer};
    buf_printf(&b->script, "\ns=$?; printf %s%%03d $s; printf %s >&2%s\n",
               b->mark, b->mark,
               answer == NULL ? "; [ $s = 0 ] || exit 1" : "");
}

bool
batch_run(struct remote *r, const char *const argv[], const char *input,
          const char *what)
{
    struct remote_batch *b = r->batch;

    if (b == NULL)
        return false;
    if (input != NULL) {
        batch_put_words(&b->script,
                        (const char *const[]){"printf", "%s", input, NULL});
        buf_puts(&b->script, " |");
    }
    batch_put_words(&b->script, argv);
    batch_close_step(b, what, NULL);
    return true;
}

/* A new file in the usual mode needs only builtins of the shell. */
bool
batch_write(struct remote *r, const char *text, const char *path, mode_t mode,
            const char *what)
{
    struct remote_batch *b = r->batch;

    if (b == NULL)
        return false;
    assert(path[0] == '/');
    buf_puts(&b->script, "f=");
    text_shell(&b->script, path);
    buf_printf(&b->script,
               "; umask %s\n"
               "{ [ ! -e \"$f\" ] && [ ! -L \"$f\" ] || rm -f \"$f\"; } &&\n"
               "printf %%s ",
               mode == BATCH_USUAL_MODE ? "022" : "077");
    text_shell(&b->script, text);
    buf_puts(&b->script, " >\"$f\"");
    if (mode != BATCH_USUAL_MODE)
        buf_printf(&b->script, " && umask 022 && chmod %o \"$f\"", mode);
    batch_close_step(b, what, NULL);
    batch_put_words(&b->written, (const char *const[]){path, NULL});
    return true;
}

bool
batch_ask(struct remote *r, const char *const argv[], struct exec_result *ret)
{
    if (r->batch == NULL)
        return false;
    batch_put_words(&r->batch->script, argv);
    batch_close_step(r->batch, argv[0], ret);
    return true;
}

/* ---- sending ---- */

/* What is left to read of one stream. */
struct batch_stream {
    const char *at, *end;
};

/* Moves the bytes before the next mark to 'out'. */
static bool
batch_take_output(const struct remote_batch *b, struct batch_stream *s,
                  struct buf *out)
{
    const char *mark =
        memmem(s->at, (size_t)(s->end - s->at), b->mark, BATCH_MARK_LEN);

    buf_append(out, s->at, (size_t)((mark ?: s->end) - s->at));
    s->at = mark == NULL ? s->end : mark + BATCH_MARK_LEN;
    return mark != NULL;
}

static int
batch_take_step(const struct remote_batch *b, const struct batch_step *step,
                struct batch_stream *out, struct batch_stream *errors,
                struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result own = {0};
    struct exec_result *result = step->answer != NULL ? step->answer : &own;
    char status[BATCH_STATUS_LEN + 1] = "";
    const char *said;
    bool whole;

    exec_result_init(&own);
    whole = batch_take_output(b, out, &result->out);
    whole &= batch_take_output(b, errors, &result->err);
    said = buf_text(&result->err);
    if (!whole || (size_t)(out->end - out->at) < BATCH_STATUS_LEN)
        return error_set(err, ERROR_ENVIRONMENT,
                         "%s: the node's shell has ended: %.300s", step->what,
                         said);
    memcpy(status, out->at, BATCH_STATUS_LEN);
    out->at += BATCH_STATUS_LEN;
    result->status = (int)strtol(status, NULL, 10);
    if (result->status == 0 || step->answer != NULL)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "%s: exit status %d: %.*s",
                     step->what, result->status, (int)strcspn(said, "\n"),
                     said);
}

static int
batch_take_all(const struct remote_batch *b, const struct exec_result *all,
               struct exec_result *ret, struct error *err)
{
    struct batch_stream out = {buf_text(&all->out),
                               buf_text(&all->out) + all->out.len};
    struct batch_stream errors = {buf_text(&all->err),
                                  buf_text(&all->err) + all->err.len};

    FOR_EACH (step, b->steps)
        if (batch_take_step(b, step, &out, &errors, err) < 0)
            return -1;
    ret->status = all->status;
    memcpy(ret->signal, all->signal, sizeof(ret->signal));
    buf_append(&ret->out, out.at, (size_t)(out.end - out.at));
    buf_append(&ret->err, errors.at, (size_t)(errors.end - errors.at));
    ret->out.truncated |= all->out.truncated;
    ret->err.truncated |= all->err.truncated;
    return 0;
}

/* 'argv' NULL: no program follows the steps. */
static int
batch_travel(struct remote *r, const char *const argv[], struct exec_options o,
             struct exec_result *ret, struct error *err)
{
    CLEANUP(buf_release) struct buf script = {.max = SIZE_MAX / 2};
    CLEANUP(exec_result_release) struct exec_result all;
    struct remote_batch *b = r->batch;

    if (b->written.len > 0) {
        buf_printf(&b->script, "sync%s", buf_text(&b->written));
        batch_close_step(b, "sync", NULL);
        o.timeout_ns += REMOTE_TRANSFER_TIMEOUT_NS;
    }
    buf_printf(&script, "{\n%s%s", buf_text(&b->script),
               argv == NULL ? ":" : "exec");
    if (argv != NULL)
        batch_put_words(&script, argv);
    buf_puts(&script, "\n} </dev/null\n");
    o.input = script.data;
    o.input_len = script.len;
    o.output_max += EXEC_OUTPUT_BYTES_MAX;
    exec_result_init(&all);
    all.out.max = all.err.max = o.output_max;
    log_debug("remote", "node '%s': a batch of %zu steps", r->endpoint.node,
              b->steps.count);
    b->failed = r->ops->exec(r, (const char *const[]){"sh", NULL}, &o, &all,
                             &b->failure) < 0 ||
                batch_take_all(b, &all, ret, &b->failure) < 0;
    if (b->failed && r->given_up != NULL && r->given_up())
        error_set(&b->failure, ERROR_TRANSIENT, "interrupted");
    if (b->failed)
        error_wrap(&b->failure, "node '%s'", r->endpoint.node);
    batch_clear(b);
    return batch_send(r, err);
}

int
batch_send(struct remote *r, struct error *err)
{
    const struct exec_options o = {.timeout_ns = REMOTE_EXEC_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result none;
    const struct remote_batch *b = r->batch;

    exec_result_init(&none);
    if (b != NULL && b->failed) {
        *err = b->failure;
        return -1;
    }
    return b == NULL || b->steps.count == 0
               ? 0
               : batch_travel(r, NULL, o, &none, err);
}

int
batch_exec(struct remote *r, const char *const argv[],
           const struct exec_options *o, struct exec_result *ret,
           struct error *err)
{
    const struct remote_batch *b = r->batch;

    if (b != NULL && !b->failed && b->steps.count > 0 && o->input == NULL)
        return batch_travel(r, argv, *o, ret, err);
    return batch_send(r, err) < 0 ? -1 : r->ops->exec(r, argv, o, ret, err);
}
