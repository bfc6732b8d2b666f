/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Certificates: docs/dev/FORMATS.md.  Orders are written as they go, so
 * that one of ten million calls needs no more memory than it has already.
 *
 * Failure modes: the history cannot be read again, or the file not be written.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "analyzer/calls/txn-level.h"
#include "analyzer/calls/txn.h"
#include "analyzer/explain/explain.h"
#include "analyzer/explain/words.h"
#include "base/digester.h"

#define CERTIFICATE_VERSION 1
/* Where the order has starts and commits. */
#define CERTIFICATE_VERSION_SNAPSHOTS 2
/* Where reads have sources. */
#define CERTIFICATE_VERSION_SOURCES 3
#define READ_BYTES 65536
/* So that lines of an order are fit for an editor. */
#define NUMBERS_A_LINE 20

/* Of the file's bytes as they are, packed or not. */
static int
file_digest(const char *path, struct digest *ret, uint64_t *ret_bytes,
            struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    CLEANUP_FREE unsigned char *bytes = xcalloc(1, READ_BYTES);
    CLEANUP(digester_free_p) struct digester *d = digester_new();
    ssize_t n;

    if (fd < 0)
        return error_errno(err, ERROR_CONFIG, errno, "%s", path);
    *ret_bytes = 0;
    while ((n = read(fd, bytes, READ_BYTES)) != 0) {
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return error_errno(err, ERROR_CONFIG, errno, "%s", path);
        digester_add(d, bytes, (size_t)n);
        *ret_bytes += (uint64_t)n;
    }
    *ret = digester_finish(d);
    return 0;
}

static void
put_string(FILE *out, const char *text)
{
    json_t *s = json_string(text);
    char *dumped = s == NULL ? NULL : json_dumps(s, JSON_ENCODE_ANY);

    /* What is no UTF-8 is no part of a proof. */
    fputs(dumped == NULL ? "\"\"" : dumped, out);
    free(dumped);
    json_decref(s);
}

/* Whether each call's first invocation has a line of its own. */
static bool
lines_name_calls(const struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++)
        if (c->line[i] == 0 || (i > 0 && c->line[i] <= c->line[i - 1]))
            return false;
    return true;
}

static void
put_numbers(FILE *out, const struct calls *c, bool lines, const char *name,
            const uint32_t *calls, uint32_t count)
{
    fprintf(out, ",\n \"%s\": [", name);
    for (uint32_t i = 0; i < count; i++) {
        const char *before = i == 0                    ? ""
                             : i % NUMBERS_A_LINE == 0 ? ",\n  "
                                                       : ",";

        fprintf(out, "%s%" PRIu32, before,
                lines ? c->line[calls[i]] : c->invoke[calls[i]]);
    }
    fputs("]", out);
}

/* Of transactions what failed is no call, and what is open need not have
 * happened: those who saw it prove that. */
static bool
core_is_firm(const struct calls *c, const struct decision *d, uint32_t i)
{
    return words_firm(d, i) && c->complete[d->core[i]] != CALL_OPEN;
}

static bool
core_is_call(const struct calls *c, uint32_t call)
{
    return !model_has_transactions(c->model) || c->function[call] != TXN_FAILED;
}

/* Whether the edges are a cycle, each behind the one before. */
static bool
core_goes_round(const struct decision *d)
{
    for (uint32_t i = 0; i < d->edge_count; i++)
        if (d->edges[i].to != d->edges[(i + 1) % d->edge_count].from)
            return false;
    return d->edge_count > 1;
}

static void
put_core(FILE *out, const struct calls *c, bool lines, const struct decision *d)
{
    uint32_t *part = xcalloc((size_t)d->core_count + 1, sizeof(*part));

    for (int firm = 1; firm >= 0; firm--) {
        uint32_t n = 0;

        for (uint32_t i = 0; i < d->core_count; i++)
            if (core_is_firm(c, d, i) == firm && core_is_call(c, d->core[i]))
                part[n++] = d->core[i];
        put_numbers(out, c, lines, firm ? "contradict" : "context", part, n);
    }
    free(part);
    if (c->model->step != NULL || !core_goes_round(d))
        return;
    fputs(",\n \"cycle\": [", out);
    for (uint32_t i = 0; i < d->edge_count; i++) {
        const struct edge *e = &d->edges[i];

        fprintf(out, "%s[%" PRIu32 ",%" PRIu32 ",\"%s\"]", i == 0 ? "" : ",",
                lines ? c->line[e->from] : c->invoke[e->from],
                lines ? c->line[e->to] : c->invoke[e->to],
                edge_kind_name(e->kind));
    }
    fputs("]", out);
}

static void
put_sources(FILE *out, const struct calls *c, bool lines,
            const struct decision *d)
{
    const uint32_t *names = lines ? c->line : c->invoke;

    for (uint32_t i = 0; i < d->source_count; i++)
        fprintf(out, "%s[%" PRIu32 ",%" PRIu32 "]%s",
                i == 0                    ? ",\n \"sources\": ["
                : i % NUMBERS_A_LINE == 0 ? ",\n  "
                                          : ",",
                names[d->sources[i].reader], names[d->sources[i].writer],
                i + 1 == d->source_count ? "]" : "");
}

static void
put_verdict(FILE *out, const struct calls *c, const struct check_result *r)
{
    const struct decision *d = &r->decision;
    bool lines = lines_name_calls(c);

    fprintf(out, ",\n \"names\": \"%s\",\n \"verdict\": \"%s\"",
            lines ? "line" : "event", verdict_name(r->verdict));
    if (r->verdict == VERDICT_UNKNOWN) {
        fputs(",\n \"reason\": ", out);
        put_string(out, d->reason);
    } else if (r->verdict == VERDICT_VALID) {
        if (r->order != NULL)
            put_numbers(out, c, lines, "order", r->order, r->order_count);
        put_sources(out, c, lines, d);
    } else {
        fputs(",\n \"headline\": ", out);
        put_string(out, d->headline);
        if (c->contradiction != NULL)
            fprintf(out, ",\n \"answers\": [%" PRIu32 ",%" PRIu32 "]",
                    c->contradiction_lines[0], c->contradiction_lines[1]);
        else
            put_core(out, c, lines, d);
    }
}

static int
certificate_version(const struct calls *c, const struct check_result *r)
{
    if (r->decision.source_count > 0)
        return CERTIFICATE_VERSION_SOURCES;
    return r->order != NULL && model_has_transactions(c->model) &&
                   txn_level_has_snapshots(txn_level_of(c->model))
               ? CERTIFICATE_VERSION_SNAPSHOTS
               : CERTIFICATE_VERSION;
}

static int
put_head(FILE *out, int version, const char *history, const char *model,
         struct error *err)
{
    struct digest sum = {0};
    uint64_t bytes = 0;

    if (file_digest(history, &sum, &bytes, err) < 0)
        return error_wrap(err, "certificate");
    fprintf(out,
            "{\"ordeal-certificate\": %d,\n \"history\": {\"sha256\": \"%s\", "
            "\"bytes\": %" PRIu64 "},\n \"model\": ",
            version, sum.hex, bytes);
    put_string(out, model);
    return 0;
}

static int
put_end(FILE *out, struct error *err)
{
    fputs("}\n", out);
    if (fflush(out) != 0 || ferror(out))
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "certificate: it cannot be written");
    return 0;
}

int
explain_certificate(const struct calls *c, const struct check_result *r,
                    const char *history, FILE *out, struct error *err)
{
    char initial[512];

    if (put_head(out, certificate_version(c, r), history, c->model->name, err) <
        0)
        return -1;
    fprintf(out, ",\n \"semantics\": \"%s\"", c->strict ? "strict" : "knossos");
    /* Models that take none keep notes of their own there. */
    if (c->initial != VALUE_ABSENT && c->model->initial != NULL) {
        fputs(",\n \"initial\": ", out);
        put_string(out, value_print(c, c->initial, initial, sizeof(initial)));
    }
    if (c->reading.by_time)
        fputs(",\n \"by-time\": true", out);
    if (c->reading.version_order != NULL) {
        fputs(",\n \"version-order\": ", out);
        put_string(out, c->reading.version_order);
    }
    if (c->reading.idempotency_key != NULL) {
        fputs(",\n \"idempotency-key\": ", out);
        put_string(out, c->reading.idempotency_key);
    }
    if (c->reading.literal)
        fputs(",\n \"literal\": true", out);
    if (c->unjudged.names[0] != '\0') {
        fputs(",\n \"unjudged\": ", out);
        put_string(out, c->unjudged.names);
    }
    if (c->overdrafts)
        fputs(",\n \"negative-balances\": true", out);
    put_verdict(out, c, r);
    return put_end(out, err);
}

int
explain_checker_certificate(const char *model, enum verdict verdict,
                            const char *anomaly, const char *history,
                            const char *path, struct error *err)
{
    FILE *out = fopen(path, "we");
    int rc;

    if (out == NULL)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    rc = put_head(out, CERTIFICATE_VERSION, history, model, err);
    if (rc == 0) {
        fprintf(out, ",\n \"verdict\": \"%s\"", verdict_name(verdict));
        if (verdict == VERDICT_INVALID) {
            fputs(",\n \"anomaly\": ", out);
            put_string(out, anomaly ?: "");
        }
        rc = put_end(out, err);
    }
    fclose(out);
    return rc;
}
