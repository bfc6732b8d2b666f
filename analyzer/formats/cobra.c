/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cobra's logs, which Viper takes, too: a file for each session of clients, all
 * in one directory.  Numbers have 8 bytes, big-endian:
 *
 *   S txn   W write key value   R txn write key value   C txn
 *
 * A read names the write that it saw; two numbers stand for none.
 */
#include "config.h"

#include <dirent.h>
#include <endian.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/formats/sessions.h"
#include "base/cleanup.h"

#define COBRA_NUMBER 8

/* Numbers that follow the letter; 0: it is none. */
static unsigned
cobra_numbers(char letter)
{
    return letter == 'S' || letter == 'C' || letter == 'A' ? 1
           : letter == 'W'                                 ? 3
           : letter == 'R'                                 ? 4
                                                           : 0;
}

static uint64_t
cobra_u64(const char *bytes)
{
    uint64_t n;

    memcpy(&n, bytes, sizeof(n));
    return be64toh(n);
}

static unsigned
cobra_sniff(const char *bytes, size_t len, const char *path)
{
    size_t at = 0;
    unsigned records = 0;

    /* Letters stand where the numbers before them end. */
    while (at < len && records < 100 && cobra_numbers(bytes[at]) > 0 &&
           (records > 0 || bytes[0] == 'S')) {
        at += 1 + COBRA_NUMBER * (size_t)cobra_numbers(bytes[at]);
        records++;
    }
    return records >= 3 && (at >= len || records == 100) ? 90 : 0;
}

bool
cobra_is_session(const char *path)
{
    char bytes[512];
    FILE *file = fopen(path, "re");
    size_t len = file == NULL ? 0 : fread(bytes, 1, sizeof(bytes), file);

    if (file != NULL)
        fclose(file);
    return len > 0 && cobra_sniff(bytes, len, path) > 0;
}

static int64_t
cobra_seen(uint64_t write)
{
    return write == 0xdeadbeef || write == 0xbebeebee ? 0 : (int64_t)write;
}

static int
cobra_session(struct input *in, struct session_txn *t, int64_t session,
              struct error *err)
{
    uint64_t number = 0;
    const char *b;
    int got;

    while ((got = session_bytes(in, 1, &b, err)) > 0) {
        char letter = b[0];
        size_t len = 1 + COBRA_NUMBER * (size_t)cobra_numbers(letter);

        number++;
        if (len == 1)
            return error_set(err, ERROR_CONFIG,
                             "%s: record %llu is none of Cobra's",
                             input_path(in), (unsigned long long)number);
        if (session_bytes(in, len, &b, err) <= 0)
            return -1;
        if (letter == 'W')
            session_op(t, true, (int64_t)cobra_u64(b + 9),
                       (int64_t)cobra_u64(b + 1));
        else if (letter == 'R')
            session_op(t, false, (int64_t)cobra_u64(b + 17),
                       cobra_seen(cobra_u64(b + 9)));
        else if (letter != 'S' &&
                 session_end(t, session, letter == 'C', number, err) < 0)
            return -1;
        input_skip(in, len);
    }
    /* One that was not committed, or is not known to be, is left out. */
    t->count = 0;
    return got;
}

static int
cobra_is_log(const struct dirent *entry)
{
    size_t len = strlen(entry->d_name);

    return len > 4 && strcmp(entry->d_name + len - 4, ".log") == 0;
}

/* The session itself, and those beside it. */
static int
cobra_read(struct input *in, struct record_file *ret, record_sink *sink,
           void *arg, struct error *err)
{
    struct session_txn t = {.sink = sink, .arg = arg};
    const char *path = input_path(in), *slash = strrchr(path, '/');
    CLEANUP_FREE char *dir = slash == NULL
                                 ? xstrdup(".")
                                 : xasprintf("%.*s", (int)(slash - path), path);
    struct dirent **entries;
    int count =
        scandir(dir[0] == '\0' ? "/" : dir, &entries, cobra_is_log, alphasort);
    int status = cobra_session(in, &t, 0, err);

    ret->model = SESSIONS_MODEL;
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *other = xasprintf("%s/%s", dir, entries[i]->d_name);

        if (status == 0 &&
            strcmp(entries[i]->d_name, slash == NULL ? path : slash + 1) != 0 &&
            cobra_is_session(other)) {
            struct input *more = input_open(other, err);

            status = more == NULL ? -1 : cobra_session(more, &t, i + 1, err);
            input_close(more);
        }
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
    session_release(&t);
    return status;
}

const struct format_ops format_cobra = {
    .name = "cobra",
    .description = "transactions of Cobra and Viper: a log for each session",
    .sniff = cobra_sniff,
    .read = cobra_read,
    .untimed = true,
};
