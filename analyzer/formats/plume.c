/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plume's and PolySI's text: a line for each read and write, those of one
 * transaction together; transaction -1 is one that failed.
 *
 *   w(KEY,VALUE,SESSION,TRANSACTION)
 */
#include "config.h"

#include <string.h>

#include "analyzer/formats/sessions.h"
#include "base/map.h"

struct plume_line {
    bool write;
    int64_t numbers[4]; /* key, value, session, transaction */
};

static bool
plume_parse(const char *line, size_t len, struct plume_line *ret)
{
    const char *at = line + 2, *end = line + len;

    while (end > line && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    if (end - line < 9 || line[1] != '(' || end[-1] != ')' ||
        ((line[0] | 32) != 'r' && (line[0] | 32) != 'w'))
        return false;
    ret->write = (line[0] | 32) == 'w';
    for (int i = 0; i < 4; i++) {
        const char *stop;
        uint64_t n = 0;

        while (*at == ' ')
            at++;
        for (stop = at; *stop >= '0' && *stop <= '9' && stop - at < 18; stop++)
            n = 10 * n + (uint64_t)(*stop - '0');
        ret->numbers[i] = (int64_t)n;
        /* Signs, and numbers that may overflow. */
        if (stop == at || (i == 3 ? stop != end - 1 : *stop != ',')) {
            stop = i == 3 ? end - 1 : memchr(at, ',', (size_t)(end - at));
            if (stop == NULL ||
                !parse_integer(at, (size_t)(stop - at), &ret->numbers[i]))
                return false;
        }
        at = stop + 1;
    }
    return true;
}

static unsigned
plume_sniff(const char *bytes, size_t len, const char *path)
{
    while (len > 0 && strchr(" \t\r\n", *bytes) != NULL) {
        bytes++;
        len--;
    }
    const char *newline = memchr(bytes, '\n', len);
    size_t n = newline == NULL ? len : (size_t)(newline - bytes);
    struct plume_line ignored;

    if (n > 0 && bytes[n - 1] == '\r')
        n--;
    return n > 2 && plume_parse(bytes, n, &ignored) ? 90 : 0;
}

/* A transaction that ended does not go on. */
static int
plume_begin(struct input *in, struct map *ended, const struct plume_line *l,
            uint64_t number, struct error *err)
{
    uint32_t *place =
        map_put(ended, (struct id128){.lo = (uint64_t)l->numbers[3],
                                      .hi = (uint64_t)l->numbers[2] + 1});

    if (*place != MAP_NONE)
        return input_error(in, number, err,
                           "transaction %lld goes on behind another: sort the "
                           "lines by session and transaction",
                           (long long)l->numbers[3]);
    *place = 0;
    return 0;
}

static int
plume_read(struct input *in, struct record_file *ret, record_sink *sink,
           void *arg, struct error *err)
{
    struct session_txn t = {.sink = sink, .arg = arg};
    struct plume_line l, last = {.numbers = {0, 0, -1, -1}};
    struct map ended = {0};
    uint64_t number, first = 0;
    size_t len;
    char *line;
    int status;

    ret->model = SESSIONS_MODEL;
    ret->from_empty = true;
    while ((status = input_line(in, &line, &len, &number, err)) > 0) {
        if (len == strspn(line, " \t"))
            continue;
        if (!plume_parse(line, len, &l))
            status = input_error(in, number, err,
                                 "expected r(KEY,VALUE,SESSION,TRANSACTION) "
                                 "or w(...)");
        else if (l.numbers[2] != last.numbers[2] ||
                 l.numbers[3] != last.numbers[3] || l.numbers[3] == -1) {
            status = session_end(&t, last.numbers[2], last.numbers[3] != -1,
                                 first, err);
            if (status == 0 && l.numbers[3] != -1)
                status = plume_begin(in, &ended, &l, number, err);
            first = number;
        }
        if (status < 0)
            break;
        last = l;
        if (!session_op(&t, l.write, l.numbers[0], l.numbers[1])) {
            status = input_error(in, number, err, "too long a transaction");
            break;
        }
    }
    if (status == 0)
        status =
            session_end(&t, last.numbers[2], last.numbers[3] != -1, first, err);
    session_release(&t);
    map_release(&ended);
    return status;
}

const struct format_ops format_plume = {
    .name = "plume",
    .description = "transactions of Plume and PolySI: w(key,value,session,txn)",
    .sniff = plume_sniff,
    .read = plume_read,
    .untimed = true,
};
