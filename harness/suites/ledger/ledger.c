/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger's file, and which of a trial's records counts. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/parse.h"
#include "harness/suites/ledger/ledger.h"

#define LEDGER_KEY "ordeal-ledger"
/* In a merge, one record stands for a part's passed trials. */
#define LEDGER_ALIKE_MAX 1000000
/* A line has its id, purpose and state within so many bytes. */
#define LEDGER_HEAD_BYTES 96

const struct ledger_trial *
ledger_find(const struct ledger *l, const char *id)
{
    const json_t *place = json_object_get(l->places, id);

    return place == NULL ? NULL : l->trials[json_integer_value(place)];
}

static size_t
ledger_violations(const struct ledger_trial *t)
{
    size_t count = 0;

    for (size_t i = 0; i < t->finding_count; i++)
        count += !t->findings[i].excused;
    return count;
}

/* Two processes may each have ended a copy of one trial. */
static bool
ledger_supersedes(const struct ledger_trial *a, const struct ledger_trial *b)
{
    if (ledger_violations(a) != ledger_violations(b))
        return ledger_violations(a) > ledger_violations(b);
    if (a->state != b->state)
        return a->state > b->state;
    return a->status != b->status ? a->status > b->status
                                  : a->ended_ns > b->ended_ns;
}

/* Gives all builds with the same inputs one copy of their hashes. Returns
 * whether the ledger already had it. */
static bool
ledger_share_hashes(struct ledger *l, struct build *b)
{
    const char *inputs = b->parts[BUILD_INPUTS];
    const char *shared =
        inputs == NULL ? NULL : json_get_string(l->hashes, inputs);

    if (l->hashes == NULL)
        l->hashes = json_object();
    if (shared != NULL)
        b->hashes = shared;
    else if (inputs != NULL && b->hashes != NULL)
        json_object_set_new(l->hashes, inputs, json_string(b->hashes));
    return shared != NULL;
}

static void
ledger_add(struct ledger *l, struct ledger_trial *t)
{
    const json_t *place = json_object_get(l->places, t->id);

    ledger_share_hashes(l, &t->build);
    if (place != NULL) {
        if (ledger_supersedes(t, l->trials[json_integer_value(place)]))
            l->trials[json_integer_value(place)] = t;
        return;
    }
    if (l->places == NULL)
        l->places = json_object();
    json_object_set_new(l->places, t->id, json_integer((json_int_t)l->count));
    for (int64_t i = 0; i == 0 || (i < t->alike && i < LEDGER_ALIKE_MAX); i++) {
        ARRAY_GROW(l->trials, l->count, l->cap, 64);
        l->trials[l->count++] = t;
    }
}

enum ledger_line { LINE_READ, LINE_DAMAGED, LINE_LATER_FORMAT };

/* A NUL follows the line. */
static enum ledger_line
ledger_read_line(struct ledger *l, struct parse *parser, const char *line,
                 size_t len)
{
    const struct tree *format;
    struct ledger_trial *t;
    struct tree record;
    enum parsed parsed;

    parse_begin(parser, line, len, true);
    parsed = json_value(parser, &record);
    if (parsed != PARSED)
        return parsed == PARSED_END ? LINE_READ : LINE_DAMAGED;
    format = tree_get(&record, LEDGER_KEY);
    if (format != NULL && format->kind == TREE_INT &&
        format->integer > LEDGER_FORMAT)
        return LINE_LATER_FORMAT;
    json_space(parser);
    if (parser->p != parser->end ||
        (t = ledger_trial_from_tree(&l->arena, &record)) == NULL)
        return LINE_DAMAGED;
    ledger_add(l, t);
    return LINE_READ;
}

int
ledger_join(struct ledger *l, const char *path, struct error *err)
{
    CLEANUP(parse_release) struct parse parser;
    CLEANUP_FREE char *line = NULL;
    size_t cap = 0, number = 0;
    int result = 0;
    ssize_t len;
    FILE *in;

    parse_init(&parser);
    if ((in = fopen(path, "re")) == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    while (result == 0 && (len = getline(&line, &cap, in)) > 0) {
        enum ledger_line outcome =
            ledger_read_line(l, &parser, line, (size_t)len);

        number++;
        if (outcome == LINE_LATER_FORMAT)
            result = error_set(err, ERROR_CONFIG,
                               "%s:%zu: written by a later release of Ordeal",
                               path, number);
        else if (outcome == LINE_DAMAGED)
            log_warning("ledger", "%s:%zu: a damaged record, continuing", path,
                        number);
    }
    if (result == 0 && ferror(in))
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    fclose(in);
    return result;
}

/* Returns whether the line is the first record of a trial that the ledger has.
 * It looks only at the start of a line that ledger_format() wrote. */
static bool
ledger_is_superseded_start(const struct ledger *l, const char *line, size_t len)
{
    static const char head[] = "{\"" LEDGER_KEY "\":1,\"id\":\"";
    static const char started[] = "\",\"state\":\"started\"";
    char id[LEDGER_HEAD_BYTES] = "";

    if (len < LEDGER_HEAD_BYTES || memcmp(line, head, strlen(head)) != 0 ||
        memmem(line, LEDGER_HEAD_BYTES, started, strlen(started)) == NULL)
        return false;
    memcpy(id, line + strlen(head), LEDGER_HEAD_BYTES - strlen(head));
    *strchrnul(id, '"') = '\0';
    return ledger_find(l, id) != NULL;
}

static int
ledger_compare_age(const void *a, const void *b)
{
    const struct ledger_trial *const *x = a, *const *y = b;

    return ledger_trial_is_newer(*x, *y) - ledger_trial_is_newer(*y, *x);
}

/* First records hold the scenarios, and so most of the bytes. Reading from the
 * end, they need no parsing. */
void
ledger_scan(struct ledger *l, char *text, size_t len)
{
    CLEANUP(parse_release) struct parse parser;

    parse_init(&parser);
    while (len > 0) {
        char *newline = memrchr(text, '\n', len);
        const char *line = newline == NULL ? text : newline + 1;
        size_t line_len = (size_t)(text + len - line);

        text[len] = '\0';
        if (!ledger_is_superseded_start(l, line, line_len))
            ledger_read_line(l, &parser, line, line_len);
        len -= line_len + (newline != NULL);
    }
    if (l->count > 0)
        qsort(l->trials, l->count, sizeof(*l->trials), ledger_compare_age);
    for (size_t i = 0; i < l->count; i++) {
        json_integer_set(json_object_get(l->places, l->trials[i]->id),
                         (json_int_t)i);
        ledger_share_hashes(l, (struct build *)&l->trials[i]->build);
    }
}

int
ledger_open(struct ledger *l, const char *dir, struct error *err)
{
    CLEANUP_CLOSE int fd = -1;

    l->path = xasprintf("%s/" LEDGER_FILE, dir);
    fd = open(l->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", l->path);
    return dir_sync(dir, err) < 0 ? -1 : ledger_join(l, l->path, err);
}

/* A line that a crash or a full disk tore is ended first. */
static int
ledger_write(const char *path, const char *record, struct error *err)
{
    CLEANUP_CLOSE int fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC);
    off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
    char last = '\n';
    bool torn =
        size > 0 && (pread(fd, &last, 1, size - 1) != 1 || last != '\n');
    CLEANUP_FREE char *line = xasprintf("%s%s\n", torn ? "\n" : "", record);

    if (fd < 0 || file_write_all(fd, line, strlen(line)) < 0 ||
        fdatasync(fd) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    return 0;
}

char *
ledger_format(struct ledger *l, const struct ledger_trial *t,
              const json_t *definition)
{
    json_auto_t *record = json_pack("{s:i}", LEDGER_KEY, LEDGER_FORMAT);
    struct ledger_trial brief = *t;

    if (ledger_share_hashes(l, &brief.build))
        brief.build.hashes = NULL;
    json_object_update_new(record, ledger_trial_to_json(&brief));
    json_object_set(record, "definition", (json_t *)definition);
    return json_dumps(record, JSON_COMPACT | JSON_REAL_PRECISION(15));
}

int
ledger_append(struct ledger *l, const struct ledger_trial *t,
              const json_t *definition, struct error *err)
{
    CLEANUP_FREE char *line = ledger_format(l, t, definition);
    CLEANUP(parse_release) struct parse parser;

    parse_init(&parser);
    if (line == NULL ||
        ledger_read_line(l, &parser, line, strlen(line)) != LINE_READ)
        return error_set(err, ERROR_BUG, "an incomplete record of a trial");
    return l->path == NULL ? 0 : ledger_write(l->path, line, err);
}

void
ledger_release(struct ledger *l)
{
    free(l->trials);
    json_decref(l->places);
    json_decref(l->hashes);
    arena_release(&l->arena);
    free(l->path);
    *l = (struct ledger){0};
}
