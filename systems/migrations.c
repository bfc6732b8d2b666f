/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "systems/migrations.h"

#define DIGITS "0123456789"
#define NUMBER_WIDTH 24
#define TIMESTAMP_DIGITS_MIN 8
#define MIGRATIONS_ORDER_MAX 65536
#define MIGRATIONS_ADVICE "run your tool with 'init' instead"

/* These are extended globs, which ignore case. */
#define DOWN "@(down|downgrade|undo|revert|rollback|teardown)"
#define NO_WORDS "*([![:alnum:]])"
#define PROSE_UP "@(up migration*|up" NO_WORDS ")"
#define PROSE_DOWN "down migration?(s)" NO_WORDS "?([(]*[)])" NO_WORDS
/* What a heading has beside DOWN, as in "+mig Down" or "Rollback script". */
#define HEADING_WORD                                                           \
    "@([+@]*|+([0-9])|migrat@(e|ion|ions)|script|sql|section|begin|start|"     \
    "name|changes)"
#define FLYWAY "[vub][0-9]*([0-9._])__*"
#define NUMBERED "?([vm])[0-9]*"
#define CODE "*.@(js|cjs|mjs|ts|go|py|rb|java|kt|rs|php|cs|exs)"
#define CALLBACK                                                               \
    "@(before|after)@(each|migrate|clean|undo|info|valid|base|rep)*"

static bool
matches(const char *glob, const char *text)
{
    return fnmatch(glob, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

void
migrations_release(struct migrations *all)
{
    FOR_EACH (m, *all) {
        free(m->name);
        free(m->order);
        free(m->version);
        free(m);
    }
    list_release(&all->list);
}

/* ---- the files ---- */

/* Returns why a file shows that only its tool can build the schema, or NULL. */
static const char *
migrations_find_obstacle(const char *name)
{
    if (matches(NUMBERED CODE, name))
        return "is not SQL";
    if (matches("@(sqitch.plan|*changelog*.@(xml|yaml|yml|json))", name))
        return "decides the order of the migrations";
    if (matches("b[0-9]*__*.sql", name))
        return "is a baseline, which replaces other migrations";
    if (matches(CALLBACK ".sql", name) &&
        !matches("@(before|after)migrate?(__*).sql", name))
        return "is a callback of Flyway";
    return strchr(name, '\n') != NULL ? "has a line break in its name" : NULL;
}

static int
migrations_walk(const char *dir, struct migrations *all, struct error *err)
{
    CLEANUP_FREE char *root = xasprintf("%s/.", dir);
    FTS *walk =
        fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    int result = 0;

    if (walk == NULL)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", dir);
    for (FTSENT *f; result == 0 && (f = fts_read(walk)) != NULL;) {
        const char *name = f->fts_path + strlen(root) + (f->fts_level > 0),
                   *why;

        if (f->fts_info == FTS_DNR)
            result = error_errno(err, ERROR_CONFIG, f->fts_errno, "'%s'", name);
        else if (f->fts_level == 0)
            continue;
        else if (matches("@(.*|node_modules|__pycache__)", f->fts_name))
            fts_set(walk, f, FTS_SKIP);
        else if (f->fts_info == FTS_D || f->fts_info == FTS_DP)
            continue;
        else if ((why = f->fts_info == FTS_SL && matches("*.sql", name)
                            ? "is a symbolic link"
                            : migrations_find_obstacle(f->fts_name)) != NULL)
            result = error_set(err, ERROR_CONFIG,
                               "'%.200s' %s; " MIGRATIONS_ADVICE, name, why);
        else if (f->fts_info == FTS_F && matches("*.sql", name))
            LIST_NEW(*all)->name = xstrdup(name);
    }
    fts_close(walk);
    return result;
}

/* ---- their order ---- */

/* Appends the text with its numbers padded, so that 2 sorts before 10. */
static void
order_put(struct buf *out, const char *text, size_t len)
{
    for (size_t at = 0, run; at < len; at += run) {
        run = strspn(text + at, DIGITS);
        for (size_t i = run; run > 0 && i < NUMBER_WIDTH; i++)
            buf_puts(out, "0");
        run = run ?: 1;
        buf_append(out, text + at, run);
    }
}

/* Appends the version with which a name begins, and returns the rest. V1_1 and
 * V1.1 are equal, and follow V1. */
static const char *
order_put_version(struct buf *out, const char *name)
{
    if (!matches(NUMBERED, name))
        return name;
    if (!isdigit((unsigned char)*name))
        buf_append(out, name++, 1);
    for (;; name++) {
        size_t len = strspn(name, DIGITS);

        order_put(out, name, len);
        name += len;
        if (!matches("[._-][0-9]*", name))
            return name;
    }
}

/* A file has the versions of its folders too, as in Prisma's 2024_init/up.sql.
 * Flyway ignores folders. */
static void
migration_place(struct migration *m)
{
    CLEANUP(buf_release) struct buf order = {.max = MIGRATIONS_ORDER_MAX};
    CLEANUP(buf_release) struct buf version = {.max = MIGRATIONS_ORDER_MAX};
    const char *file = basename(m->name);
    bool is_flyway = matches("@(" FLYWAY "|r__*|" CALLBACK ")", file);

    buf_puts(&order, matches("beforemigrate*", file)  ? "0"
                     : matches("r__*", file)          ? "2"
                     : matches("aftermigrate*", file) ? "3"
                                                      : "1");
    for (const char *at = is_flyway ? file : m->name; *at != '\0';) {
        size_t start = order.len;

        at = order_put_version(&order, at);
        if (order.len > start) {
            buf_puts(&order, "\1");
            buf_puts(&version, buf_text(&order) + start);
        }
        order_put(&order, at, strcspn(at, "/"));
        buf_puts(&order, "\1");
        at += strcspn(at, "/");
        at += strspn(at, "/");
    }
    m->order = buf_take(&order);
    m->version = version.len > 0 ? buf_take(&version) : NULL;
}

static bool
migration_has_timestamp(const struct migration *m)
{
    const char *at = m->name + strcspn(m->name, DIGITS);
    size_t digits = 0;

    for (size_t len = strspn(at, DIGITS "._-"); len-- > 0;)
        digits += isdigit((unsigned char)at[len]) != 0;
    return digits >= TIMESTAMP_DIGITS_MIN;
}

/* Returns another up migration with its version, or NULL. */
static const struct migration *
migrations_find_twin(const struct migrations *all, const struct migration *m)
{
    FOR_EACH (other, *all)
        if (other != m && !other->is_down &&
            string_is(other->version, m->version))
            return other;
    return NULL;
}

/* Folders that number their files separately run one after the other. */
static bool
migrations_are_one_series(const struct migrations *all)
{
    FOR_EACH (m, *all)
        if (!m->is_down &&
            (m->version == NULL || migrations_find_twin(all, m) != NULL ||
             migration_has_timestamp(m) !=
                 migration_has_timestamp(all->items[0])))
            return false;
    return true;
}

static void
migrations_order_by_version(struct migrations *all)
{
    FOR_EACH (m, *all)
        if (m->version != NULL)
            string_set(&m->order, m->version);
}

static int
migration_compare(const void *a, const void *b)
{
    const struct migration *x = *(struct migration *const *)a;
    const struct migration *y = *(struct migration *const *)b;

    return strcmp(x->order, y->order) ?: strcmp(x->name, y->name);
}

/* ---- down migrations ---- */

/* "1_users-down.sql" is one only beside "1_users-up.sql". */
static bool
migrations_have_up_of(const struct migrations *all, const char *name)
{
    CLEANUP_FREE char *up = NULL;

    if (!matches("*[-_]down.sql", name))
        return false;
    up =
        xasprintf("%.*sup.sql", (int)(strlen(name) - strlen("down.sql")), name);
    FOR_EACH (m, *all)
        if (strcasecmp(m->name, up) == 0)
            return true;
    return false;
}

static bool
migration_is_named_down(const struct migrations *all, const char *name)
{
    return matches("?(*/)" DOWN "?(s)/*", name) ||
           matches("@(u[0-9]*__*|?(*.)" DOWN "?(.*).sql)", basename(name)) ||
           migrations_have_up_of(all, name);
}

/* "003_revert_index.sql" is an up migration, unless it has a twin. */
static int
migration_check_name(const struct migrations *all, const struct migration *m,
                     struct error *err)
{
    const char *file = basename(m->name);
    bool is_flyway = matches(FLYWAY, file);
    const struct migration *twin = migrations_find_twin(all, m);

    if (is_flyway && twin != NULL)
        return error_set(err, ERROR_CONFIG,
                         "'%.150s' and '%.150s' have the same version", m->name,
                         twin->name);
    if (is_flyway || matches("@(r__*|?(*.)@(up|do).*)", file) ||
        !(matches("*[-_ ]" DOWN ".sql", file) ||
          ((twin != NULL || m->version == NULL) &&
           matches("?(*[!a-z])" DOWN "[!a-z]*", file))))
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "'%.200s' looks like a down migration; end its name with "
                     ".down.sql or .up.sql, or " MIGRATIONS_ADVICE,
                     m->name);
}

/* The comments that mark sections. A tool reads only its own, so those of the
 * first row that a file has are its only ones. Others are mere headings. */
static const struct markers {
    const char *up, *down;
    bool is_prose; /* people write these too */
} markers[] = {
    {"+goose+( )up*", "+goose+( )down*", false},
    {"+migrate+( )up*", "+migrate+( )down*", false}, /* sql-migrate */
    {"migrate:up*", "migrate:down*", false},         /* dbmate */
    {"!ups*", "!downs*", false},                     /* Play */
    {"", "create above / drop below*", false},       /* tern */
    {"", "//*( )@undo*", false},                     /* MyBatis */
    {PROSE_UP, PROSE_DOWN, true},                    /* node-pg-migrate */
    {PROSE_UP, "down" NO_WORDS, true},
};

enum line_kind {
    LINE_BLANK,
    LINE_COMMENT,
    LINE_OLD_SQL, /* in a comment */
    LINE_SQL,
    LINE_UP,
    LINE_DOWN,
    LINE_MAYBE_DOWN, /* no SQL may follow it */
    LINE_DOUBT       /* the same, until SQL in a comment */
};

static const char *
line_trim(const char *line)
{
    if (strncmp(line, "\xef\xbb\xbf", 3) == 0)
        line += 3;
    return line + strspn(line, " \t\r\n");
}

/* Where a line begins, as psql reads the file. */
struct sql_lexer {
    unsigned comments; /* the depth of block comments */
    char closer[80];   /* of the quoted text that is open, or "" */
    bool escapes;      /* a backslash escapes in that text */
    bool copies;       /* the lines are the data of COPY */
};

static bool
is_identifier(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (c & 0x80) != 0;
}

/* Returns the length of the SQL token at 'p', and notes a quote that it opens.
 */
static size_t
sql_lexer_token(struct sql_lexer *x, const char *p)
{
    size_t len = 1;

    x->escapes = (*p == 'e' || *p == 'E') && p[1] == '\'';
    if (x->escapes || *p == '\'' || *p == '"') {
        snprintf(x->closer, sizeof(x->closer), "%c", p[x->escapes]);
        return 1 + (size_t)x->escapes;
    }
    if (*p != '$' && !is_identifier(*p))
        return 1;
    while (is_identifier(p[len]) || (p[len] == '$' && *p != '$'))
        len++;
    if (*p == '$' && p[len] == '$' && ++len < sizeof(x->closer))
        snprintf(x->closer, sizeof(x->closer), "%.*s", (int)len, p);
    return len;
}

/* Passes a line. Returns whether it has more than comments. */
static bool
sql_lexer_pass(struct sql_lexer *x, const char *line)
{
    bool has_sql = x->copies || *x->closer != '\0';

    if (x->copies || (!has_sql && x->comments == 0 &&
                      (matches("#?([[:space:]]*)", line) || *line == '\\'))) {
        x->copies = x->copies ? strncmp(line, "\\.", 2) != 0
                              : matches("\\\\copy *from stdin*", line);
        return has_sql || *line != '#' /* a comment of Play */;
    }
    for (const char *p = line; *p != '\0';) {
        size_t len = strlen(x->closer);

        if (len > 0 && x->escapes && p[1] != '\0' &&
            (*p == '\\' || strncmp(p, "\'\'", 2) == 0)) {
            p += 2;
        } else if (len > 0 && strncmp(p, x->closer, len) == 0) {
            p += len;
            *x->closer = '\0';
        } else if (len == 0 && strncmp(p, "/*", 2) == 0) {
            x->comments++;
            p += 2;
        } else if (x->comments > 0 && strncmp(p, "*/", 2) == 0) {
            x->comments--;
            p += 2;
        } else if (len > 0 || x->comments > 0 || isspace((unsigned char)*p)) {
            p++;
        } else if (strncmp(p, "--", 2) == 0) {
            break;
        } else {
            x->copies |= p == line && matches("copy *from stdin*", p);
            p += sql_lexer_token(x, p);
            has_sql = true;
        }
    }
    return has_sql;
}

/* Passes a line, and returns the words of a comment, or NULL for SQL. Only a
 * comment of one line, outside of any other, can be a marker. */
static const char *
line_comment(struct sql_lexer *x, const char *line, bool *ret_can_mark)
{
    line = line_trim(line);
    *ret_can_mark = x->comments == 0 && matches("@(--|# -)*", line);
    return sql_lexer_pass(x, line) ? NULL : line + strspn(line, "-# \t");
}

/* Returns whether the words only announce a down section, in any decoration. */
static bool
words_are_down_heading(const char *words)
{
    bool found = false;

    for (const char *p = words; *p != '\0' && !(found && *p == '(');) {
        size_t len = (*p == '+' || *p == '@') && is_identifier(p[1]);
        CLEANUP_FREE char *word = NULL;

        while (isalnum((unsigned char)p[len]))
            len++;
        word = xasprintf("%.*s", (int)len, p);
        p += len ?: 1;
        if (matches("?([+@])down", word) && matches("@(:| - )*", p))
            return true;
        if (matches("?([+@])" DOWN, word))
            found = true;
        else if (len > 0 && !matches(HEADING_WORD, word))
            return false;
    }
    return found;
}

/* Returns the row of a file, or NULL, and rewinds it. */
static const struct markers *
markers_find(FILE *in)
{
    const struct markers *const none = markers + ARRAY_LEN(markers);
    const struct markers *found = none;
    CLEANUP_FREE char *line = NULL;
    struct sql_lexer lexer = {0};
    size_t size = 0;
    bool can_mark;

    while (getline(&line, &size, in) > 0) {
        const char *words = line_comment(&lexer, line, &can_mark) ?: "";

        for (const struct markers *m = markers;
             can_mark && *words != '\0' && m < found; m++)
            if (matches(m->down, words) ||
                (!m->is_prose && matches(m->up, words)))
                found = m;
    }
    rewind(in);
    return found == none ? NULL : found;
}

static enum line_kind
line_classify(struct sql_lexer *lexer, const char *line,
              const struct markers *m, bool after_up)
{
    bool can_mark;
    const char *words = line_comment(lexer, line, &can_mark);

    if (words == NULL)
        return LINE_SQL;
    if (!matches("*[[:alnum:]]*", words))
        return LINE_BLANK;
    if (can_mark && matches(m == NULL ? PROSE_UP : m->up, words))
        return LINE_UP;
    if (can_mark && m != NULL && matches(m->down, words) &&
        (!m->is_prose || after_up || matches(PROSE_DOWN, words)))
        return LINE_DOWN;
    if (m != NULL && !m->is_prose)
        return LINE_COMMENT;
    if (can_mark && matches("down migration*", words))
        return LINE_MAYBE_DOWN;
    if (m != NULL && after_up)
        return LINE_COMMENT;
    if (words_are_down_heading(words))
        return after_up && can_mark ? LINE_MAYBE_DOWN : LINE_DOUBT;
    return strchr(words, ';') != NULL ? LINE_OLD_SQL : LINE_COMMENT;
}

/* Reads a file line by line. */
struct sections {
    unsigned line, first, last; /* 'last' is 0 until a down marker follows */
    bool has_up, has_sql, is_down, maybe_down, has_down_sql;
    bool doubted; /* the next SQL would be that of a down heading */
};

/* Returns false if the file has no single up section that is certain. */
static bool
sections_add(struct sections *s, enum line_kind kind)
{
    bool doubted = s->doubted;

    s->line++;
    if (kind != LINE_BLANK && (kind != LINE_COMMENT || !s->has_sql))
        s->doubted = kind == LINE_DOUBT;
    if (kind == LINE_SQL)
        *(s->is_down ? &s->has_down_sql : &s->has_sql) = true;
    if (kind == LINE_DOWN && !s->has_down_sql)
        s->maybe_down = false;
    if ((kind == LINE_DOWN || kind == LINE_MAYBE_DOWN) && !s->is_down) {
        s->is_down = true;
        s->maybe_down = kind == LINE_MAYBE_DOWN;
        s->last = s->line;
    }
    if (kind != LINE_UP)
        return kind != LINE_SQL || !doubted || s->is_down;
    if (s->has_sql)
        return !s->is_down;
    *s = (struct sections){.line = s->line, .first = s->line, .has_up = true};
    return true;
}

/* Returns why the sections of a file with this line cannot be told, or NULL. */
static const char *
line_find_obstacle(const char *line, size_t len)
{
    const char *cr = strchr(line, '\r');

    if (strlen(line) < len)
        return "has NUL bytes, as UTF-16 does; save it as UTF-8";
    if (cr != NULL && cr[strspn(cr, "\r\n")] != '\0' &&
        (strstr(line, "--") != NULL || strstr(line, "/*") != NULL))
        return "has lines that end with CR alone; end them with LF";
    return NULL;
}

static int
migration_read_sections(const char *root, struct migration *m,
                        struct error *err)
{
    CLEANUP_FREE char *path =
        xasprintf("%s%s%s", root, *m->name ? "/" : "", m->name);
    CLEANUP_FREE char *line = NULL;
    FILE *in = fopen(path, "re");
    const struct markers *own;
    const char *name = *m->name ? m->name : basename(root), *why = NULL;
    struct sql_lexer lexer = {0};
    struct sections s = {0};
    ssize_t len;
    bool certain = true;
    size_t size = 0;

    if (in == NULL)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    own = markers_find(in);
    while (certain && (len = getline(&line, &size, in)) > 0 &&
           (why = line_find_obstacle(line, (size_t)len)) == NULL)
        certain = sections_add(&s, line_classify(&lexer, line, own, s.has_up));
    fclose(in);
    if (why != NULL)
        return error_set(err, ERROR_CONFIG, "'%.200s' %s", name, why);
    m->first_line = s.first + 1;
    m->last_line = s.last > 0 ? s.last - 1 : s.line;
    if (certain &&
        (!s.has_down_sql || (!s.maybe_down && (s.has_sql || s.has_up))))
        return 0;
    return error_set(
        err, ERROR_CONFIG,
        "'%.200s', line %u: this may be a down migration; mark one "
        "section with '-- migrate:up' and one with '-- "
        "migrate:down', or " MIGRATIONS_ADVICE,
        name, certain ? s.last : s.line);
}

static int
migrations_check(const char *path, struct migrations *all, struct error *err)
{
    bool any = false;

    FOR_EACH (m, *all) {
        if (m->is_down)
            continue;
        if (migration_check_name(all, m, err) < 0 ||
            migration_read_sections(path, m, err) < 0)
            return -1;
        any = true;
    }
    return any ? 0
               : error_set(err, ERROR_CONFIG,
                           "there is no .sql file with an up migration; the "
                           "command of a migration tool goes into 'init'");
}

int
migrations_read(const char *path, struct migrations *ret, struct error *err)
{
    CLEANUP(migrations_release) struct migrations all = {0};
    struct stat st;

    if (stat(path, &st) < 0 || !S_ISDIR(st.st_mode))
        LIST_NEW(all)->name = xstrdup("");
    else if (migrations_walk(path, &all, err) < 0)
        return -1;
    FOR_EACH (m, all) {
        migration_place(m);
        m->is_down =
            migration_is_named_down(&all, *m->name ? m->name : basename(path));
    }
    if (migrations_are_one_series(&all))
        migrations_order_by_version(&all);
    list_sort(&all.list, migration_compare);
    if (migrations_check(path, &all, err) < 0)
        return -1;
    *ret = all;
    all = (struct migrations){0};
    return 0;
}
