/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal check' on histories as people have them: the cases of
 * tests/histories/answers.txt, and each again in other clothes.
 */
#include "config.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "analyzer/analyzer.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "tests/lib/tap.h"

#define WORDS_MAX 12

static char dir[] = "/tmp/ordeal-histories-XXXXXX";

struct history_case {
    const char *name, *text; /* 'text' is printed */
    char *words[WORDS_MAX];
    const char *bytes;
    size_t len;
    int status;
};

/* The exit status; 'out' is what was printed. */
static int
check(const char *path, char *const *options, struct buf *out)
{
    char *argv[WORDS_MAX + 3] = {(char *)(uintptr_t) "check",
                                 (char *)(uintptr_t)path};
    CLEANUP_FREE char *output = xasprintf("%s/output", dir);
    int argc = 2, status, saved[2] = {dup(1), dup(2)};
    int fd = open(output, O_RDWR | O_CREAT | O_TRUNC, 0600);
    struct error err;
    size_t len;
    char *text;

    for (int i = 0; options != NULL && options[i] != NULL; i++)
        argv[argc++] = options[i];
    fflush(NULL);
    dup2(fd, 1);
    dup2(fd, 2);
    close(fd);
    status = analyzer_cli(argc, argv);
    fflush(NULL);
    for (int i = 0; i < 2; i++) {
        dup2(saved[i], i + 1);
        close(saved[i]);
    }
    buf_init(out, 1 << 20);
    text = file_read(output, 1 << 20, &len, &err);
    buf_puts(out, text == NULL ? "" : text);
    free(text);
    return status;
}

static char *
write_file(const char *name, const void *bytes, size_t len)
{
    char *path = xasprintf("%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    CHECK(fd >= 0 && file_write_all(fd, bytes, len) == 0);
    close(fd);
    return path;
}

/* Ends the test unless the file gives the case's answer. */
static void
expect(const struct history_case *c, const char *path, const char *what)
{
    struct buf out;
    int status = check(path, c->words, &out);
    bool told = strstr(buf_text(&out), c->text) != NULL;

    if (status != c->status || !told)
        printf("# %s (%s): status %d, expected %d and \"%s\"\n%s\n", c->name,
               what, status, c->status, c->text, buf_text(&out));
    buf_release(&out);
    CHECK(status == c->status && told);
}

/* ---- the cases ---- */

/* == FILE STATUS "TEXT" OPTIONS... */
static void
parse_head(char *line, struct history_case *ret)
{
    char *save, *end, *word;
    unsigned n = 0;

    ret->name = line + strlen("== ");
    end = strchr(line + strlen("== "), ' ');
    CHECK(end != NULL);
    *end = '\0';
    ret->status = (int)strtol(end + 1, &end, 10);
    ret->text = end + 2;
    end = strchr(end + 2, '"');
    CHECK(end != NULL);
    *end = '\0';
    for (word = strtok_r(end + 1, " ", &save); word != NULL;
         word = strtok_r(NULL, " ", &save))
        ret->words[n++] = word;
    ret->words[n] = NULL;
}

/* The next case of the text, which is scribbled on; false: no more. */
static bool
next_case(char **at, struct history_case *ret)
{
    char *begin = strncmp(*at, "== ", 3) == 0 ? *at : strstr(*at, "\n== ");
    char *bytes, *end;

    if (begin == NULL)
        return false;
    begin += *begin == '\n';
    bytes = strchr(begin, '\n');
    CHECK(bytes != NULL);
    *bytes++ = '\0';
    end = strstr(bytes, "\n\n== ");
    ret->bytes = bytes;
    ret->len = end == NULL ? strlen(bytes) : (size_t)(end + 1 - bytes);
    parse_head(begin, ret);
    *at = bytes + ret->len;
    return true;
}

typedef void case_test(const struct history_case *c);

static void
each_case(case_test *test)
{
    const char *top = getenv("ORDEAL_SRCDIR");
    CLEANUP_FREE char *path =
        xasprintf("%s/tests/histories/answers.txt", top == NULL ? "." : top);
    CLEANUP_FREE char *text = NULL;
    struct history_case c;
    struct error err;
    unsigned count = 0;
    size_t len;
    char *at;

    text = file_read(path, 1 << 20, &len, &err);
    CHECK(text != NULL);
    at = text;
    while (next_case(&at, &c)) {
        test(&c);
        count++;
    }
    CHECK(count > 30);
}

static void
as_it_is(const struct history_case *c)
{
    CLEANUP_FREE char *path = write_file(c->name, c->bytes, c->len);

    expect(c, path, "as it is");
}

static void
test_answers(void)
{
    each_case(as_it_is);
}

/* ---- other clothes ---- */

/* UTF-16, the least significant byte first, with a mark. */
static void
in_utf16(const struct history_case *c)
{
    CLEANUP_FREE char *wide = xcalloc(2, c->len + 1);
    CLEANUP_FREE char *path = NULL;

    memcpy(wide, "\xff\xfe", 2);
    for (size_t i = 0; i < c->len; i++)
        wide[2 * i + 2] = c->bytes[i];
    path = write_file(c->name, wide, 2 * c->len + 2);
    expect(c, path, "UTF-16");
}

static void
with_line_ends(const struct history_case *c, const char *ends)
{
    CLEANUP_FREE char *path = NULL;
    struct buf b;

    buf_init(&b, 1 << 20);
    for (size_t i = 0; i < c->len; i++)
        if (c->bytes[i] == '\n')
            buf_puts(&b, ends);
        else
            buf_printf(&b, "%c", c->bytes[i]);
    path = write_file(c->name, buf_text(&b), b.len);
    buf_release(&b);
    expect(c, path, ends[1] == '\n' ? "CR LF" : "CR");
}

static void
with_mark(const struct history_case *c)
{
    CLEANUP_FREE char *text =
        xasprintf("\xef\xbb\xbf%.*s", (int)c->len, c->bytes);
    CLEANUP_FREE char *path = write_file(c->name, text, strlen(text));

    expect(c, path, "UTF-8 with a mark");
}

static void
in_other_clothes(const struct history_case *c)
{
    in_utf16(c);
    with_mark(c);
    with_line_ends(c, "\r\n");
    with_line_ends(c, "\r");
}

static void
test_encodings(void)
{
    each_case(in_other_clothes);
}

/* ---- runs, stores and archives ---- */

static const char good[] = "{:type :invoke, :f :write, :value 1, :process 0}\n"
                           "{:type :ok, :f :write, :value 1, :process 0}\n"
                           "{:type :invoke, :f :read, :value nil, :process 0}\n"
                           "{:type :ok, :f :read, :value 1, :process 0}\n";
static const char stale[] =
    "{:type :invoke, :f :write, :value 1, :process 0}\n"
    "{:type :ok, :f :write, :value 1, :process 0}\n"
    "{:type :invoke, :f :read, :value nil, :process 0}\n"
    "{:type :ok, :f :read, :value nil, :process 0}\n";

/* What a store of Jepsen has: two runs, their other files, a link. */
static const struct {
    const char *name, *text;
} store[] = {
    {"store/my test/1/history.edn", good},
    {"store/my test/1/history.txt", "not this one"},
    {"store/my test/1/independent/0/history.edn", "nor this one"},
    {"store/my test/1/results.edn", "{:valid? true}\n"},
    {"store/my test/2/history.edn", stale},
    {"store/my test/2/jepsen.log", "nor this one"},
};

/* Ends the test unless the operand gives this status, and has so many runs. */
static void
expect_runs(const char *operand, int status, unsigned runs)
{
    unsigned told = 0;
    struct buf out;
    int got = check(operand, NULL, &out);

    for (const char *at = buf_text(&out);
         (at = strstr(at, "history.edn\n")) != NULL; at++)
        told++;
    if (got != status || told != runs)
        printf("# %s: status %d, %u runs\n%s\n", operand, got, told,
               buf_text(&out));
    buf_release(&out);
    CHECK(got == status && told == runs);
}

static void
make_directories(const char *path)
{
    for (const char *p = strchr(path + 1, '/'); p != NULL;
         p = strchr(p + 1, '/')) {
        CLEANUP_FREE char *part = xasprintf("%.*s", (int)(p - path), path);

        mkdir(part, 0700);
    }
}

static void
test_stores(void)
{
    CLEANUP_FREE char *top = xasprintf("%s/store", dir);
    CLEANUP_FREE char *test = xasprintf("%s/store/my test", dir);
    CLEANUP_FREE char *latest = xasprintf("%s/latest", test);
    CLEANUP_FREE char *first = xasprintf("%s/1", test);

    for (size_t i = 0; i < ARRAY_LEN(store); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, store[i].name);

        make_directories(path);
        free(write_file(store[i].name, store[i].text, strlen(store[i].text)));
    }
    CHECK(symlink("2", latest) == 0);
    expect_runs(top, 1, 2);
    expect_runs(test, 1, 2);
    expect_runs(latest, 1, 1);
    expect_runs(first, 0, 1);
}

/* A member of a tar archive: a header and whole blocks. */
static void
put_tar(FILE *f, const char *name, const char *text)
{
    char header[512] = {0}, padding[512] = {0};
    size_t len = strlen(text);
    unsigned sum = 0;

    snprintf(header, 100, "%s", name);
    snprintf(header + 100, 8, "0000644");
    snprintf(header + 124, 12, "%011o", (unsigned)len);
    memset(header + 148, ' ', 8);
    header[156] = '0';
    memcpy(header + 257, "ustar\00000", 8);
    for (size_t i = 0; i < sizeof(header); i++)
        sum += (unsigned char)header[i];
    snprintf(header + 148, 8, "%06o", sum);
    fwrite(header, 1, sizeof(header), f);
    fwrite(text, 1, len, f);
    fwrite(padding, 1, (512 - len % 512) % 512, f);
}

static void
test_tar(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/run.tar", dir);
    CLEANUP_FREE char *packed = xasprintf("%s/run.tar.gz", dir);
    const char end[1024] = {0};
    FILE *f = fopen(path, "w");
    struct error err;
    gzFile gz;
    size_t len;
    char *all;

    CHECK(f != NULL);
    for (size_t i = 0; i < ARRAY_LEN(store); i++)
        put_tar(f, store[i].name, store[i].text);
    fwrite(end, 1, sizeof(end), f);
    CHECK(fclose(f) == 0);
    expect_runs(path, 1, 2);
    all = file_read(path, 1 << 20, &len, &err);
    gz = gzopen(packed, "w");
    CHECK(all != NULL && gz != NULL && gzwrite(gz, all, (unsigned)len) > 0);
    CHECK(gzclose(gz) == Z_OK);
    free(all);
    expect_runs(packed, 1, 2);
    /* Cut behind its first member, a valid run, it must not pass. */
    CHECK(truncate(path, 1024) == 0);
    expect_runs(path, 64, 0);
}

static void
put_little(FILE *f, uint32_t n, unsigned bytes)
{
    for (; bytes > 0; bytes--, n >>= 8)
        fputc((int)(n & 0xff), f);
}

/* The fields that both headers of a member of a zip archive have. */
static void
put_zip_fields(FILE *f, const char *name, const char *text, uint32_t packed,
               bool deflated)
{
    uint32_t len = (uint32_t)strlen(text);

    put_little(f, 20, 2);
    put_little(f, 0, 2);
    put_little(f, deflated ? 8 : 0, 2);
    put_little(f, 0, 4);
    put_little(f, (uint32_t)crc32(0, (const Bytef *)text, len), 4);
    put_little(f, packed, 4);
    put_little(f, len, 4);
    put_little(f, (uint32_t)strlen(name), 2);
    put_little(f, 0, 2);
}

/* Every other member is deflated. */
static void
test_zip(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/run.zip", dir);
    uint32_t at[ARRAY_LEN(store)], packed[ARRAY_LEN(store)], directory;
    FILE *f = fopen(path, "w");

    CHECK(f != NULL);
    for (size_t i = 0; i < ARRAY_LEN(store); i++) {
        unsigned char bytes[4096];
        z_stream z = {.next_in = (Bytef *)(uintptr_t)store[i].text,
                      .avail_in = (uInt)strlen(store[i].text),
                      .next_out = bytes,
                      .avail_out = sizeof(bytes)};

        CHECK(deflateInit2(&z, 9, Z_DEFLATED, -15, 8, 0) == Z_OK);
        CHECK(deflate(&z, Z_FINISH) == Z_STREAM_END);
        packed[i] = (uint32_t)(i % 2 == 0 ? z.total_out : z.total_in);
        deflateEnd(&z);
        at[i] = (uint32_t)ftell(f);
        fwrite("PK\3\4", 1, 4, f);
        put_zip_fields(f, store[i].name, store[i].text, packed[i], i % 2 == 0);
        fputs(store[i].name, f);
        fwrite(i % 2 == 0 ? (const void *)bytes : store[i].text, 1, packed[i],
               f);
    }
    directory = (uint32_t)ftell(f);
    for (size_t i = 0; i < ARRAY_LEN(store); i++) {
        fwrite("PK\1\2\24\0", 1, 6, f);
        put_zip_fields(f, store[i].name, store[i].text, packed[i], i % 2 == 0);
        put_little(f, 0, 2);
        put_little(f, 0, 4);
        put_little(f, 0, 4);
        put_little(f, at[i], 4);
        fputs(store[i].name, f);
    }
    at[0] = (uint32_t)ftell(f) - directory;
    fwrite("PK\5\6\0\0\0\0", 1, 8, f);
    put_little(f, ARRAY_LEN(store), 2);
    put_little(f, ARRAY_LEN(store), 2);
    put_little(f, at[0], 4);
    put_little(f, directory, 4);
    put_little(f, 0, 2);
    CHECK(fclose(f) == 0);
    expect_runs(path, 1, 2);
}

/* Written by Fressian's own library. */
static void
test_jepsen_files(void)
{
    const char *top = getenv("ORDEAL_SRCDIR");
    static const struct history_case cases[] = {
        {.name = "valid.jepsen", .status = 0, .text = "read as jepsen-file"},
        {.name = "stale-read.jepsen", .status = 1, .text = "was read as 1"},
        {.name = "old.fressian", .status = 1, .text = "was read as 1"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *path = xasprintf(
            "%s/tests/histories/%s", top == NULL ? "." : top, cases[i].name);

        expect(&cases[i], path, "as it is");
    }
}

int
main(void)
{
    struct error ignored;

    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_answers);
    RUN(test_encodings);
    RUN(test_stores);
    RUN(test_tar);
    RUN(test_zip);
    RUN(test_jepsen_files);
    dir_remove(dir, &ignored);
    return tap_done();
}
