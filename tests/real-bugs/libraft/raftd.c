/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 256 registers on libraft 0.15, served over HTTP.
 *
 *   raftd ID NODES DIRECTORY RAFT_PORT HTTP_PORT
 *
 * Node i, counted from 1, has the address 10.77.0.(10 + i).
 * Settings in the environment: ELT, HB, THR, TRAIL, PREVOTE, SEG, RETRY, BIND,
 * JOIN, RECOVER, CLOSE and AUTORECOV.  NOGUARD, NOBARRIER, NOCLAMP and
 * NOFAILSTOP each switch off a guard against a bug of the library.
 */
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <microhttpd.h>
#include <pthread.h>
#include <raft.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOG(...)                                                               \
    do {                                                                       \
        struct timespec t_;                                                    \
        clock_gettime(CLOCK_REALTIME, &t_);                                    \
        fprintf(stderr, "%ld.%03ld n%d ", (long)t_.tv_sec % 100000,            \
                t_.tv_nsec / 1000000, self_id);                                \
        fprintf(stderr, __VA_ARGS__);                                          \
        fputc('\n', stderr);                                                   \
    } while (0)

static int
number(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

static int
env(const char *k, int d)
{
    const char *v = getenv(k);
    return v ? number(v) : d;
}

static int self_id, closing;
static uv_loop_t loop;
static struct raft r;
static struct raft_io io;
static struct raft_fsm fsm;
static struct raft_uv_transport tr;

/* The state machine. */

/* The payload of a log entry. */
struct cmd {
    uint64_t cas, key;
    int64_t value, expected;
};

static struct state {
    uint64_t magic, applied, ncmd;
    int64_t counter;
    uint64_t chain;
    int64_t kv[256]; /* value + 1; 0: none */
} st = {.magic = 42};

struct result {
    uint64_t lsn;
    int64_t val;
    int dup;
};

static int
fsm_apply(struct raft_fsm *f, const struct raft_buffer *b, void **res)
{
    /* cb runs synchronously right after */
    static struct result out;
    const struct cmd *c = b->base;
    /* last_applied is bumped AFTER apply */
    uint64_t idx = raft_last_applied(&r) + 1;
    (void)f;
    if (idx <= st.applied) {
        LOG("FSM ORDER idx %lu <= %lu", (unsigned long)idx,
            (unsigned long)st.applied);
        _exit(70);
    }
    int64_t *cell = &st.kv[c->key % 256];
    /* dup: the comparison failed */
    out = (struct result){idx, *cell - 1, c->cas && *cell != c->expected + 1};
    if (!out.dup)
        *cell = c->value + 1;
    st.chain = (st.chain * 1000003 + idx) * 1000003 + (uint64_t)c->value;
    /* only a digest: no snapshot is taken here */
    if (st.ncmd % 50 == 49)
        LOG("taking snapshot %lu, checksum %016lx", (unsigned long)st.ncmd + 1,
            (unsigned long)st.chain);
    st.applied = idx;
    st.ncmd++;
    *res = &out;
    return 0;
}

static int
fsm_snapshot(struct raft_fsm *f, struct raft_buffer *bufs[], unsigned *n)
{
    (void)f;
    *bufs = raft_malloc(sizeof **bufs);
    *n = 1;
    (*bufs)[0].len = sizeof st;
    (*bufs)[0].base = raft_malloc(sizeof st);
    memcpy((*bufs)[0].base, &st, sizeof st);
    LOG("SNAPSHOT st.applied=%lu raft_last_applied=%llu",
        (unsigned long)st.applied, raft_last_applied(&r));
    return 0;
}

static int
fsm_restore(struct raft_fsm *f, struct raft_buffer *b)
{
    (void)f;
    if (b->len != sizeof st)
        return RAFT_MALFORMED;
    memcpy(&st, b->base, sizeof st);
    /* ownership moves to the fsm on success */
    raft_free(b->base);
    LOG("RESTORE st.applied=%lu raft_last_applied=%llu",
        (unsigned long)st.applied, raft_last_applied(&r));
    return 0;
}

/* Guards around raft_io: commits by term, and a stop at any I/O error. */

static struct raft_io orig;
static raft_io_recv_cb real_recv;
static raft_io_tick_cb real_tick;
static unsigned long long led_term;
static int was = -1;
static unsigned long long was_leader;
static int barrier_inflight;
static struct raft_barrier eb;
static unsigned long long eb_term;
static unsigned long n_dropped;

static void
die(const char *what, int rv)
{
    LOG("FATAL %s: %d %s | io: %s", what, rv, raft_strerror(rv), io.errmsg);
    _exit(75);
}

static unsigned long long sync_clamp, async_term;
static int in_sync, in_async;
static unsigned long n_clamped, n_swallowed;

struct wapp {
    struct raft_io_append req;
    struct raft_io_append *user;
    raft_io_append_cb cb;
    unsigned long long term;
};

static void
wapp_cb(struct raft_io_append *q, int status)
{
    struct wapp *w = q->data;
    if (status && !closing) {
        if (env("NOFAILSTOP", 0))
            LOG("append cb status %d %s", status, raft_strerror(status));
        else
            die("append", status);
    }
    in_async = 1;
    async_term = w->term;
    w->cb(w->user, status);
    in_async = 0;
    free(w);
}

static int
wrap_append(struct raft_io *i, struct raft_io_append *req,
            const struct raft_entry e[], unsigned n, raft_io_append_cb cb)
{
    struct wapp *w = malloc(sizeof *w);
    w->user = req;
    w->cb = cb;
    w->req.data = w;
    req->cb = cb;
    w->term = r.current_term;
    int rv = orig.append(i, &w->req, e, n, wapp_cb);
    if (rv) {
        free(w);
        if (!closing && !env("NOFAILSTOP", 0))
            die("append(sync)", rv);
    }
    return rv;
}

static void
eb_cb(struct raft_barrier *b, int s)
{
    barrier_inflight = 0;
    LOG("election barrier idx %llu status %d", b->index, s);
    if (s == 0)
        led_term = eb_term;
}

/* 0.15 has no state callback: poll after every input. */
static void
observe(void)
{
    raft_id id = 0;
    const char *a = NULL;
    int s = raft_state(&r);
    raft_leader(&r, &id, &a);
    if (s != was || id != was_leader)
        LOG("state %d->%d leader %llu term %llu last %llu commit %llu applied "
            "%llu errmsg '%s'",
            was, s, id, r.current_term, raft_last_index(&r), r.commit_index,
            raft_last_applied(&r), r.errmsg);
    was = s;
    was_leader = id;
    if (s == RAFT_UNAVAILABLE && !closing)
        die("raft became unavailable", 0);
    if (s == RAFT_LEADER && !env("NOBARRIER", 0) && !r.transfer &&
        !barrier_inflight && eb_term != r.current_term) {
        int rv;
        eb_term = r.current_term;
        barrier_inflight = 1;
        if ((rv = raft_barrier(&r, &eb, eb_cb))) {
            barrier_inflight = 0;
            eb_term = 0;
            LOG("election barrier refused %d", rv);
        }
    }
}

/* Figure-8 guard: until an entry of this term is stored locally, a leader of
 * 0.15 would count replicas of old-term entries and commit them.  Positive
 * results can be dropped: messages may always be lost. */
static int
term_not_open(void)
{
    return r.state == RAFT_LEADER &&
           !(r.last_stored >= eb.index && eb_term == r.current_term);
}

static void
wrap_recv(struct raft_io *i, struct raft_message *m)
{
    if (m->type == RAFT_IO_APPEND_ENTRIES_RESULT && !env("NOGUARD", 0) &&
        m->append_entries_result.rejected == 0 &&
        m->append_entries_result.term == r.current_term && term_not_open()) {
        n_dropped++;
        return;
    }
    if (m->type == RAFT_IO_APPEND_ENTRIES) {
        in_sync = 1;
        sync_clamp =
            m->append_entries.prev_log_index + m->append_entries.n_entries;
    }
    real_recv(i, m);
    in_sync = 0;
    observe();
}

/* A 0.15 follower answers with its last stored index even if the tail beyond
 * prev+n is stale: the leader would count a false match.  Clamp it; swallow
 * late answers of an older term; no votes on unstored entries. */
static int
wrap_send(struct raft_io *i, struct raft_io_send *q,
          const struct raft_message *m, raft_io_send_cb cb)
{
    struct raft_message c = *m;
    if (!env("NOCLAMP", 0)) {
        if (m->type == RAFT_IO_APPEND_ENTRIES_RESULT &&
            m->append_entries_result.rejected == 0) {
            if (in_sync &&
                c.append_entries_result.last_log_index > sync_clamp) {
                c.append_entries_result.last_log_index = sync_clamp;
                n_clamped++;
            }
            if (in_async && async_term != r.current_term) {
                n_swallowed++;
                return RAFT_NOCONNECTION;
            }
        }
        if (m->type == RAFT_IO_REQUEST_VOTE &&
            r.last_stored < raft_last_index(&r)) {
            n_swallowed++;
            return RAFT_NOCONNECTION;
        }
    }
    return orig.send(i, q, &c, cb);
}

static void
wrap_tick(struct raft_io *i)
{
    real_tick(i);
    observe();
}

static int
wrap_start(struct raft_io *i, unsigned ms, raft_io_tick_cb t, raft_io_recv_cb c)
{
    real_recv = c;
    real_tick = t;
    return orig.start(i, ms, wrap_tick, wrap_recv);
}

static int
wrap_truncate(struct raft_io *i, raft_index x)
{
    int rv = orig.truncate(i, x);
    LOG("TRUNCATE from %llu rv %d", x, rv);
    if (rv)
        die("truncate", rv);
    return rv;
}

/* Jobs, which the HTTP thread hands to the loop. */

enum { OP_ADD, OP_READ, OP_LOCAL, OP_STATUS, OP_MEMBER, OP_TRANSFER, OP_STOP };

struct job {
    struct job *next;
    int op, code;
    struct cmd c;
    char sub;
    unsigned long long id;
    char addr[64];
    struct MHD_Connection *conn;
    char out[512];
    int done;

    union {
        struct raft_apply a;
        struct raft_barrier b;
        struct raft_change m;
        struct raft_transfer t;
    } rq;
};

static pthread_mutex_t mu = PTHREAD_MUTEX_INITIALIZER;
static struct job *head, **tail = &head;
static uv_async_t async;
static int accepting = 1;

/* The job may be freed as soon as its connection resumes. */
static void
finish(struct job *j, int code)
{
    j->code = code;
    j->done = 1;
    MHD_resume_connection(j->conn);
}

static void
add_cb(struct raft_apply *q, int status, void *res)
{
    struct job *j = q->data;
    struct result *o = res;
    if (status == 0) {
        if (!o->dup && o->lsn != q->index) {
            LOG("LSN MISMATCH %lu %llu", (unsigned long)o->lsn, q->index);
            _exit(71);
        }
        snprintf(j->out, sizeof j->out,
                 "{\"lsn\":%lu,\"val\":%ld,\"dup\":%d}\n",
                 (unsigned long)o->lsn, (long)o->val, o->dup);
        finish(j, 200);
    } else {
        snprintf(j->out, sizeof j->out,
                 "{\"err\":\"%s\",\"status\":%d,\"outcome\":\"unknown\","
                 "\"idx\":%llu}\n",
                 raft_strerror(status), status, q->index);
        finish(j, 504);
    }
}

static void
read_cb(struct raft_barrier *q, int status)
{
    struct job *j = q->data;
    snprintf(j->out, sizeof j->out, "{\"val\":%ld,\"at\":%llu,\"status\":%d}\n",
             (long)st.kv[j->c.key % 256] - 1, q->index, status);
    finish(j, status ? 503 : 200);
}

static void
change_cb(struct raft_change *q, int status)
{
    struct job *j = q->data;
    snprintf(j->out, sizeof j->out, "{\"status\":%d,\"err\":\"%s\"}\n", status,
             raft_strerror(status));
    finish(j, status ? 503 : 200);
}

static void
transfer_cb(struct raft_transfer *q)
{
    struct job *j = q->data;
    raft_id id;
    const char *a;
    raft_leader(&r, &id, &a);
    snprintf(j->out, sizeof j->out, "{\"leader\":%llu}\n", id);
    finish(j, 200);
}

static void
stop_cb(struct raft *x)
{
    (void)x;
    LOG("raft closed");
    raft_uv_close(&io);
    raft_uv_tcp_close(&tr);
    uv_close((uv_handle_t *)&async, NULL);
}

static uv_signal_t sig;

static void
stop(void)
{
    if (closing)
        return;
    /* Under load, raft_close() frees memory twice. */
    if (!env("CLOSE", 0)) {
        LOG("exit");
        _exit(0);
    }
    closing = 1;
    uv_close((uv_handle_t *)&sig, NULL);
    raft_close(&r, stop_cb);
}

static void
on_sig(uv_signal_t *s, int n)
{
    (void)s;
    (void)n;
    stop();
}

static void
report_status(struct job *j, raft_id lid)
{
    int n =
        snprintf(j->out, sizeof j->out,
                 "{\"id\":%d,\"state\":%d,\"leader\":%llu,\"term\":%llu,"
                 "\"last\":%llu,\"commit\":%llu,\"applied\":%llu,\"stored\":"
                 "%llu,\"val\":%ld,\"ncmd\":%lu,\"snap\":%llu,\"dropped\":%lu,"
                 "\"clamped\":%lu,\"swallowed\":%lu,\"conf\":\"",
                 self_id, raft_state(&r), lid, r.current_term,
                 raft_last_index(&r), r.commit_index, raft_last_applied(&r),
                 r.last_stored, (long)st.counter, (unsigned long)st.ncmd,
                 r.log.snapshot.last_index, n_dropped, n_clamped, n_swallowed);
    for (unsigned i = 0; i < r.configuration.n; i++)
        n += snprintf(j->out + n, sizeof j->out - n, "%llu@%s/%d ",
                      r.configuration.servers[i].id,
                      r.configuration.servers[i].address,
                      r.configuration.servers[i].role);
    snprintf(j->out + n, sizeof j->out - n, "\"}\n");
    finish(j, 200);
}

static void
run_job(struct job *j)
{
    int rv = 0;
    raft_id lid = 0;
    const char *la = NULL;
    raft_leader(&r, &lid, &la);
    switch (j->op) {
    case OP_ADD: {
        if (closing) {
            rv = RAFT_SHUTDOWN;
            break;
        }
        struct raft_buffer b = {.len = sizeof(struct cmd),
                                .base = raft_malloc(sizeof(struct cmd))};
        memcpy(b.base, &j->c, sizeof j->c);
        j->rq.a.data = j;
        rv = raft_apply(&r, &j->rq.a, &b, 1, add_cb);
        if (rv)
            raft_free(b.base);
        break;
    }
    case OP_READ:
        if (closing) {
            rv = RAFT_SHUTDOWN;
            break;
        }
        j->rq.b.data = j;
        rv = raft_barrier(&r, &j->rq.b, read_cb);
        break;
    case OP_MEMBER:
        j->rq.m.data = j;
        rv = j->sub == 'a'   ? raft_add(&r, &j->rq.m, j->id, j->addr, change_cb)
             : j->sub == 'r' ? raft_remove(&r, &j->rq.m, j->id, change_cb)
                             : raft_assign(&r, &j->rq.m, j->id,
                                           j->sub == 'v'   ? RAFT_VOTER
                                           : j->sub == 's' ? RAFT_STANDBY
                                                           : RAFT_SPARE,
                                           change_cb);
        break;
    case OP_TRANSFER:
        j->rq.t.data = j;
        rv = raft_transfer(&r, &j->rq.t, j->id, transfer_cb);
        break;
    case OP_STOP:
        stop();
        snprintf(j->out, sizeof j->out, "{}\n");
        finish(j, 200);
        return;
    case OP_LOCAL:
        snprintf(j->out, sizeof j->out, "{\"val\":%ld,\"applied\":%llu}\n",
                 (long)st.counter, raft_last_applied(&r));
        finish(j, 200);
        return;
    default:
        report_status(j, lid);
        return;
    }
    if (rv) {
        snprintf(j->out, sizeof j->out,
                 "{\"err\":\"%s\",\"rv\":%d,\"outcome\":\"not-appended\","
                 "\"leader\":%llu}\n",
                 raft_strerror(rv), rv, lid);
        finish(j, 421);
    }
}

static void
on_async(uv_async_t *a)
{
    (void)a;
    pthread_mutex_lock(&mu);
    struct job *j = head;
    head = NULL;
    tail = &head;
    pthread_mutex_unlock(&mu);
    /* Read next first: finish() hands the job back. */
    while (j) {
        struct job *n = j->next;
        run_job(j);
        j = n;
    }
    observe();
}

static int first;

static uint64_t
arg(struct MHD_Connection *c, const char *k)
{
    const char *v = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, k);
    return v ? strtoull(v, NULL, 10) : 0;
}

static enum MHD_Result
handler(void *cls, struct MHD_Connection *c, const char *url,
        const char *method, const char *ver, const char *up, size_t *upn,
        void **ctx)
{
    (void)cls;
    (void)ver;
    (void)up;
    (void)method;
    struct job *j;
    if (*ctx == NULL) { /* headers only: no reply yet */
        *ctx = &first;
        return MHD_YES;
    }
    if (*upn) { /* swallow the body */
        *upn = 0;
        return MHD_YES;
    }
    if (*ctx == &first) {
        j = calloc(1, sizeof *j);
        *ctx = j;
        j->conn = c;
        j->op = !strcmp(url, "/add")        ? OP_ADD
                : !strcmp(url, "/read")     ? OP_READ
                : !strcmp(url, "/local")    ? OP_LOCAL
                : !strcmp(url, "/member")   ? OP_MEMBER
                : !strcmp(url, "/transfer") ? OP_TRANSFER
                : !strcmp(url, "/stop")     ? OP_STOP
                                            : OP_STATUS;
        j->c = (struct cmd){arg(c, "c"), arg(c, "s"), (int64_t)arg(c, "d"),
                            (int64_t)arg(c, "e")};
        j->id = arg(c, "id");
        const char *v =
            MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "op");
        j->sub = v ? *v : 0;
        v = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "addr");
        snprintf(j->addr, sizeof j->addr, "%s", v ? v : "");
        pthread_mutex_lock(&mu);
        if (!accepting) {
            pthread_mutex_unlock(&mu);
            return MHD_NO;
        }
        /* BEFORE it becomes visible to the loop */
        MHD_suspend_connection(c);
        *tail = j;
        tail = &j->next;
        uv_async_send(&async);
        pthread_mutex_unlock(&mu);
        return MHD_YES;
    }
    j = *ctx;
    if (!j->done)
        return MHD_YES;
    struct MHD_Response *rs = MHD_create_response_from_buffer(
        strlen(j->out), j->out, MHD_RESPMEM_MUST_COPY);
    enum MHD_Result ok = MHD_queue_response(c, j->code, rs);
    MHD_destroy_response(rs);
    return ok;
}

static void
completed(void *cls, struct MHD_Connection *c, void **ctx,
          enum MHD_RequestTerminationCode t)
{
    (void)cls;
    (void)c;
    (void)t;
    struct job *j = *ctx;
    if (j && (void *)j != (void *)&first && j->conn == c)
        free(j);
    *ctx = NULL;
}

static void
open_io(const char *dir)
{
    int rv;

    uv_loop_init(&loop);
    raft_uv_tcp_init(&tr, &loop);
    if (getenv("BIND"))
        raft_uv_tcp_set_bind_address(&tr, getenv("BIND"));
    if ((rv = raft_uv_init(&io, &loop, dir, &tr)))
        die("raft_uv_init", rv);
    raft_uv_set_connect_retry_delay(&io, env("RETRY", 100));
    if (getenv("SEG"))
        raft_uv_set_segment_size(&io, env("SEG", 8 << 20));
    raft_uv_set_auto_recovery(&io, env("AUTORECOV", 0));
    orig = io;
    io.append = wrap_append;
    io.send = wrap_send;
    io.start = wrap_start;
    io.truncate = wrap_truncate;
}

static void
tune(void)
{
    raft_set_election_timeout(&r, env("ELT", 500));
    raft_set_heartbeat_timeout(&r, env("HB", 50));
    raft_set_pre_vote(&r, env("PREVOTE", 1));
    raft_set_snapshot_threshold(&r, env("THR", 1024));
    raft_set_snapshot_trailing(&r, env("TRAIL", 2048));
    raft_set_install_snapshot_timeout(&r, 5000);
}

/* Serves until raft is closed, and returns the exit status. */
static int
serve(int port)
{
    int rv;
    struct MHD_Daemon *d = MHD_start_daemon(
        MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME |
            MHD_USE_ERROR_LOG,
        port, NULL, NULL, handler, NULL, MHD_OPTION_NOTIFY_COMPLETED, completed,
        NULL, MHD_OPTION_LISTENING_ADDRESS_REUSE, 1u,
        MHD_OPTION_CONNECTION_LIMIT, 512u, MHD_OPTION_END);
    if (!d) {
        LOG("mhd failed");
        return 68;
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    /* No job may stay suspended when the daemon stops. */
    pthread_mutex_lock(&mu);
    accepting = 0;
    struct job *j = head;
    head = NULL;
    pthread_mutex_unlock(&mu);
    while (j) {
        struct job *n = j->next;
        snprintf(j->out, sizeof j->out,
                 "{\"err\":\"stopping\",\"outcome\":\"not-appended\"}\n");
        finish(j, 503);
        j = n;
    }
    MHD_stop_daemon(d);
    rv = uv_loop_close(&loop);
    LOG("loop close %d", rv);
    return 0;
}

int
main(int ac, char **av)
{
    if (ac < 6)
        return 2;
    setvbuf(stderr, NULL, _IOLBF, 0);
    signal(SIGPIPE, SIG_IGN);
    self_id = number(av[1]);
    int np = number(av[2]), rb = number(av[4]), hb = number(av[5]), rv;
    char me[64];
    const char *dir = av[3];
    mkdir(dir, 0755);
    snprintf(me, sizeof me, "10.77.0.%d:%d", 10 + self_id, rb);
    open_io(dir);
    fsm = (struct raft_fsm){.version = 1,
                            .apply = fsm_apply,
                            .snapshot = fsm_snapshot,
                            .restore = fsm_restore};
    if ((rv = raft_init(&r, &io, &fsm, self_id, me))) {
        LOG("raft_init rv %d %s | r.errmsg %s | io %s", rv, raft_strerror(rv),
            r.errmsg, io.errmsg);
        return 66;
    }
    tune();
    struct raft_configuration conf;
    raft_configuration_init(&conf);
    for (int i = 1; i <= np; i++) {
        char a[64];
        snprintf(a, sizeof a, "10.77.0.%d:%d", 10 + i, rb);
        raft_configuration_add(&conf, i, a, RAFT_VOTER);
    }
    if (!getenv("JOIN")) {
        rv = raft_bootstrap(&r, &conf);
        if (rv && rv != RAFT_CANTBOOTSTRAP)
            die("bootstrap", rv);
        LOG("bootstrap rv %d", rv);
    }
    if (getenv("RECOVER")) {
        rv = raft_recover(&r, &conf);
        LOG("recover rv %d %s", rv, io.errmsg);
        return rv;
    }
    raft_configuration_close(&conf);
    uv_async_init(&loop, &async, on_async);
    uv_signal_init(&loop, &sig);
    uv_signal_start(&sig, on_sig, SIGTERM);
    if ((rv = raft_start(&r))) {
        LOG("raft_start rv %d %s | r.errmsg %s | io %s", rv, raft_strerror(rv),
            r.errmsg, io.errmsg);
        return 67;
    }
    LOG("started term %llu last %llu snap %llu applied %llu", r.current_term,
        raft_last_index(&r), r.log.snapshot.last_index, raft_last_applied(&r));
    return serve(hb);
}
