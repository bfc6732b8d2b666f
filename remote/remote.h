/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A remote runs programs on a node and moves files there and back.
 *
 *   remote_open -> exec / put / get ... (reconnects by itself) -> remote_close
 *
 * The SSH implementation keeps one libssh2 session; it checks the pinned host
 * key before it authenticates.  A session that broke (reboot, reset) is opened
 * anew by the next call, within that call's deadline; a program whose
 * connection broke after it was sent is never sent twice: that call fails with
 * ERROR_TRANSIENT and the caller decides.
 *
 * Threads: one remote, one thread at a time.  Open one per node and thread.
 */
#ifndef ORDEAL_REMOTE_REMOTE_H
#define ORDEAL_REMOTE_REMOTE_H

#include <sys/types.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/dial.h"
#include "base/error.h"

/* How to reach a node.  Strings are borrowed for the life of the remote. */
struct endpoint {
    const char *node; /* "n1", for messages */
    /* Of an SSH server: */
    struct dialer *dialer;
    unsigned index; /* dial()'s node */
    uint16_t port;
    const char *user;
    const char *private_key_path; /* OpenSSH format, ed25519, mode 0600 */
    const char *host_key;         /* "ssh-ed25519 AAAA...", pinned */
    const char *directory;        /* of remote_local_ops: the node's */
};

struct exec_options {
    const char *input; /* standard input, NULL: none */
    size_t input_len;
    int64_t timeout_ns; /* 0: REMOTE_EXEC_TIMEOUT_NS */
    size_t output_max;  /* per stream; 0: EXEC_OUTPUT_BYTES_MAX */
};

#define REMOTE_EXEC_TIMEOUT_NS (30 * NS_PER_S)
#define REMOTE_CONNECT_TIMEOUT_NS (1 * NS_PER_S)    /* per connect attempt */
#define REMOTE_TRANSFER_TIMEOUT_NS (120 * NS_PER_S) /* put and get, whole */
#define REMOTE_PUT_BYTES_MAX (256u << 20)

struct exec_result {
    int status;      /* exit status, -1 when ended by a signal */
    char signal[16]; /* "KILL", "" when it exited */
    struct buf out, err;
};

void exec_result_init(struct exec_result *r);
void exec_result_release(struct exec_result *r);

struct remote;

struct remote_ops {
    const char *name;
    bool distant; /* each call is a round trip, which batch.h saves */
    int (*open)(struct remote *r, int64_t deadline_ns, struct error *err);
    int (*exec)(struct remote *r, const char *const argv[],
                const struct exec_options *options, struct exec_result *ret,
                struct error *err);
    int (*put)(struct remote *r, const char *local, const char *path,
               mode_t mode, struct error *err);
    int (*get)(struct remote *r, const char *path, const char *local,
               size_t max_bytes, struct error *err);
    void (*close)(struct remote *r);
    /* remote_become(); NULL: ssh(1) can do it. */
    int (*become)(struct remote *r, const char *command, struct error *err);
};

struct remote {
    const struct remote_ops *ops;
    struct endpoint endpoint;
    struct clock *clock;
    /* Asked from time to time while the node is waited for: true ends the call,
     * as a deadline does.  NULL: never. */
    bool (*given_up)(void);
    struct remote_batch *batch; /* NULL: none is open */
    void *state;
};

extern const struct remote_ops remote_ssh_ops;
extern const struct remote_ops remote_local_ops; /* provider "local" */

/* Does not connect yet.  remote_close() releases. */
void remote_init(struct remote *r, const struct remote_ops *ops,
                 const struct endpoint *endpoint, struct clock *clock);
void remote_close(struct remote *r);

/* Connects and authenticates, retrying until the absolute deadline. */
int remote_open(struct remote *r, int64_t deadline_ns, struct error *err);

/*
 * The same with a node that is starting; asks 'given_up' (NULL: none; it says
 * why) from time to time.  What is sent before the node listens may be lost, so
 * the first connections get little time; each of the next gets more, for a busy
 * host may take long over every step of one.
 */
int remote_await(struct remote *r, int64_t deadline_ns,
                 bool (*given_up)(void *ctx, struct error *err), void *ctx,
                 struct error *err);

/*
 * Runs argv (NULL-terminated) without a shell's interpretation: every word is
 * quoted.  0 when the program ran, whatever its exit status.
 */
int remote_exec(struct remote *r, const char *const argv[],
                const struct exec_options *options, struct exec_result *ret,
                struct error *err);

/* remote_exec, and an error (with the first line of stderr) unless exit 0. */
int remote_run(struct remote *r, const char *const argv[], struct error *err);

/*
 * Whole files, absolute node paths.  The target appears under its name only
 * when it is whole (temporary name, synced, renamed), in either direction;
 * directories are not made.  A file above max_bytes (or REMOTE_PUT_BYTES_MAX)
 * is ERROR_CONFIG and leaves nothing behind.
 */
int remote_put(struct remote *r, const char *local, const char *path,
               mode_t mode, struct error *err);
int remote_get(struct remote *r, const char *path, const char *local,
               size_t max_bytes, struct error *err);

/*
 * This process becomes the node's shell, with its own streams; it runs
 * 'command', or reads commands when that is "".  Returns on failure alone.
 */
int remote_become(struct remote *r, const char *command, struct error *err);

/*
 * The key that an SSH server shows, as a line for endpoint.host_key: for a
 * machine that another made, when it is seen first.  The caller frees.
 */
int remote_learn_host_key(const struct endpoint *e, struct clock *clock,
                          int64_t deadline_ns, char **ret, struct error *err);

#endif
