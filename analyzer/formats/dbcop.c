/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dbcop's history.bincode, which PolySI and others take, too.  Numbers have 8
 * bytes, little-endian; a list and a text begin with their length:
 *
 *   id nodes variables transactions events  info start end  [session ...]
 *   session: [transaction ...]   transaction: [event ...] success:1
 *   event: write:1 variable value success:1
 *
 * An event that failed in a transaction that did not is told as a failed
 * transaction of its own: a read that saw it is an anomaly.
 */
#include "config.h"

#include <endian.h>
#include <string.h>

#include "analyzer/formats/sessions.h"

#define DBCOP_PARAMS_BYTES 40
#define DBCOP_TEXT_MAX 4096
#define DBCOP_EVENT_BYTES 18

static uint64_t
dbcop_u64(const char *bytes)
{
    uint64_t n;

    memcpy(&n, bytes, sizeof(n));
    return le64toh(n);
}

/* "2022-03-01T12:00:00.5+08:00", which every file has twice. */
static bool
dbcop_is_time(const char *text, size_t len)
{
    return len >= 19 && text[4] == '-' && text[7] == '-' && text[10] == 'T' &&
           text[13] == ':' && text[16] == ':';
}

static unsigned
dbcop_sniff(const char *bytes, size_t len, const char *path)
{
    size_t at = DBCOP_PARAMS_BYTES;
    uint64_t text;

    if (len < at + 8)
        return 0;
    text = dbcop_u64(bytes + at);
    if (text > DBCOP_TEXT_MAX || len < at + 8 + text + 8 + 19)
        return 0;
    at += 8 + text;
    return dbcop_u64(bytes + at) < 64 && dbcop_is_time(bytes + at + 8, 19) ? 95
                                                                           : 0;
}

static int
dbcop_number(struct input *in, uint64_t max, uint64_t *ret, struct error *err)
{
    const char *bytes;
    int got = session_bytes(in, 8, &bytes, err);

    if (got <= 0)
        return got < 0 ? -1
                       : error_set(err, ERROR_CONFIG, "%s: it is cut short",
                                   input_path(in));
    *ret = dbcop_u64(bytes);
    input_skip(in, 8);
    return *ret <= max
               ? 0
               : error_set(err, ERROR_CONFIG, "%s: damaged: a length of %llu",
                           input_path(in), (unsigned long long)*ret);
}

static int
dbcop_skip(struct input *in, size_t len, struct error *err)
{
    const char *bytes;
    int got = len == 0 ? 1 : session_bytes(in, len, &bytes, err);

    if (got == 1)
        input_skip(in, len);
    return got == 1  ? 0
           : got < 0 ? -1
                     : error_set(err, ERROR_CONFIG, "%s: it is cut short",
                                 input_path(in));
}

static int
dbcop_head(struct input *in, struct error *err)
{
    uint64_t len;

    if (dbcop_skip(in, DBCOP_PARAMS_BYTES, err) < 0)
        return -1;
    for (int i = 0; i < 3; i++)
        if (dbcop_number(in, DBCOP_TEXT_MAX, &len, err) < 0 ||
            dbcop_skip(in, len, err) < 0)
            return -1;
    return 0;
}

/* One transaction; 'failed' takes what failed alone. */
static int
dbcop_txn(struct input *in, struct session_txn *t, struct session_txn *failed,
          int64_t session, uint64_t number, struct error *err)
{
    uint64_t events;
    const char *bytes;
    bool success;

    if (dbcop_number(in, SESSION_OPS_MAX, &events, err) < 0)
        return -1;
    if (session_bytes(in, events * DBCOP_EVENT_BYTES + 1, &bytes, err) <= 0)
        return error_set(err, ERROR_CONFIG, "%s: it is cut short",
                         input_path(in));
    success = bytes[events * DBCOP_EVENT_BYTES] != 0;
    for (uint64_t i = 0; i < events; i++, bytes += DBCOP_EVENT_BYTES) {
        bool write = bytes[0] != 0, done = bytes[17] != 0;

        if (done || !success)
            session_op(t, write, (int64_t)dbcop_u64(bytes + 1),
                       (int64_t)dbcop_u64(bytes + 9));
        else if (write)
            session_op(failed, write, (int64_t)dbcop_u64(bytes + 1),
                       (int64_t)dbcop_u64(bytes + 9));
    }
    input_skip(in, events * DBCOP_EVENT_BYTES + 1);
    return session_end(failed, session, false, number, err) < 0
               ? -1
               : session_end(t, session, success, number, err);
}

static int
dbcop_read(struct input *in, struct record_file *ret, record_sink *sink,
           void *arg, struct error *err)
{
    struct session_txn t = {.sink = sink, .arg = arg}, failed = t;
    uint64_t sessions = 0, count, number = 0;
    int status = dbcop_head(in, err);
    const char *rest;

    ret->model = SESSIONS_MODEL;
    ret->from_empty = true;
    if (status == 0)
        status = dbcop_number(in, INT32_MAX, &sessions, err);
    for (uint64_t s = 0; status == 0 && s < sessions; s++) {
        status = dbcop_number(in, INT32_MAX, &count, err);
        for (uint64_t i = 0; status == 0 && i < count; i++)
            status = dbcop_txn(in, &t, &failed, (int64_t)s, ++number, err);
    }
    if (status == 0 && (status = session_bytes(in, 1, &rest, err)) > 0)
        status =
            error_set(err, ERROR_CONFIG,
                      "%s: something follows the last session", input_path(in));
    session_release(&t);
    session_release(&failed);
    return status;
}

const struct format_ops format_dbcop = {
    .name = "dbcop",
    .description = "transactions of dbcop and PolySI: history.bincode",
    .sniff = dbcop_sniff,
    .read = dbcop_read,
    .untimed = true,
};
