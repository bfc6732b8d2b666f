/* SPDX-License-Identifier: Apache-2.0 */
/* The list of secrets. It only grows, so each test has values of its own. */
#include "config.h"

#include <openssl/evp.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/secrets/description.h"
#include "base/secrets/list.h"
#include "base/secrets/seal.h"
#include "base/text/redact.h"
#include "base/text/terminal.h"
#include "tests/lib/tap.h"

static bool
is_masked(const char *text)
{
    CLEANUP_FREE char *copy = xstrdup(text);

    return redact(copy, strlen(copy));
}

static void
test_parts_of_a_declared_value(void)
{
    static const char *const cases[][2] = {
        {"postgres://app:first%2Fpw-1@db/app", "first/pw-1"},
        {"host=db password=second-pw-2 port=1", "second-pw-2"},
        {"Server=db;Password=third-pw-3;Pooling=true", "third-pw-3"},
        {"app:fourth-pw-4", "fourth-pw-4"},
        {"app:fifth-pw-5@tcp(db)/app", "fifth-pw-5"},
        {"{\"a\": [{\"id\": \"sixth\\u002dId-66\"}]}", "sixth-Id-66"},
        {"user=x\n{\"token\":\"seventh 7\"}\nx", "seventh 7"},
        {"port 1\nrequirepass eighth-pw\n", "eighth-pw"},
        {"db:5432:app:app:ninth-pw-9\n", "ninth-pw-9"},
        {"machine h login me password tenth-pw\n", "tenth-pw"},
        {"user app on >eleventh-pw ~* +@all", "eleventh-pw"},
        {"\"app\" \"twelfth-pw\"\n", "twelfth-pw"},
        {"https://h/hooks/T1/a1b2c3d4e5f6a7b8", "a1b2c3d4e5f6a7b8"},
        {"<a><password>next-pw-14</password></a>", "next-pw-14"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CHECK(!is_masked(cases[i][1]));
        secrets_add_declared(cases[i][0]);
        CHECK_STR(is_masked(cases[i][1]) ? "" : cases[i][1], "");
    }
}

static void
test_values_of_a_private_file(void)
{
    static const char *const secret[] = {
        "Zx81-licence",         "two words 1",  "quo\"ted-pw",
        "/k3J9x+Qm2LpW7vB4nRt", "kept-by-name", "12345678901",
        "Sp ac/ed+k3y&9",       "839201847561", "abcd efgh ijkl mnop"};
    static const char *const ordinary[] = {"8080",
                                           "true",
                                           "production",
                                           "127.0.0.1",
                                           "localhost:6379",
                                           "/var/lib/shop",
                                           "eu-central-1",
                                           "Europe/Berlin",
                                           "READ_COMMITTED",
                                           "30000000ms",
                                           "My Little Shop",
                                           "https://api.example.org/v1",
                                           "order-events",
                                           "Topic-2024-open",
                                           "1073741824",
                                           "2147483647",
                                           "-Xmx512m -Dshop.mode=2"};
    CLEANUP(buf_release) struct buf text = {.max = 4096};

    buf_puts(&text, "\xef\xbb\xbfLICENCE=Zx81-licence # ours\r\n"
                    "export DB_PW = 'two words 1'\r\n"
                    "PASSWORD=\"quo\\\"ted-pw\"\nSEED=/k3J9x+Qm2LpW7vB4nRt\n"
                    "API_TOKEN=kept-by-name\nPIN_PASSWORD=12345678901\n"
                    "SEAL='Sp ac/ed+k3y&9'\nACCOUNT=839201847561\n"
                    "MAIL=abcd efgh ijkl mnop\n");
    for (size_t i = 0; i < ARRAY_LEN(ordinary); i++)
        buf_printf(&text, "SETTING=%s\n", ordinary[i]);
    secrets_add_values(buf_text(&text), "path: /Topic-2024-open");
    for (size_t i = 0; i < ARRAY_LEN(secret); i++)
        CHECK_STR(is_masked(secret[i]) ? "" : secret[i], "");
    for (size_t i = 0; i < ARRAY_LEN(ordinary); i++)
        CHECK_STR(is_masked(ordinary[i]) ? ordinary[i] : "", "");
}

static void
test_a_word_is_masked_only_as_a_credential(void)
{
    char text[] = "user=rabbit password=rabbit {\\\"pwd\\\":\\\"rabbit\\\"} "
                  "rabbit token=rabbits";

    secrets_add_found("rabbit");
    CHECK(redact(text, strlen(text)));
    CHECK_STR(text, "user=rabbit password=****** {\\\"pwd\\\":\\\"******\\\"} "
                    "rabbit token=rabbits");
    CHECK(is_masked("Basic YXBwOnJhYmJpdA=="));
}

static void
test_base64_at_any_place(void)
{
    unsigned seed = 1;

    for (int round = 0; round < 300; round++) {
        char plain[40] = "", secret[32] = "", encoded[64];
        int len = 8 + rand_r(&seed) % 20, before = round % 3;

        for (int i = 0; i < len; i++)
            secret[i] = (char)('+' + rand_r(&seed) % 84);
        secrets_add_found(secret);
        snprintf(plain, sizeof(plain), "%.*s%s%.*s", before, "ab", secret,
                 rand_r(&seed) % 3, "yz");
        EVP_EncodeBlock((unsigned char *)encoded, (unsigned char *)plain,
                        (int)strlen(plain));
        for (char *at = encoded; round % 2 && (at = strpbrk(at, "+/"));)
            *at = *at == '+' ? '-' : '_';
        CHECK(redact(encoded, strlen(encoded)));
        CHECK(strspn(encoded + before + (before > 0), "*") >=
              (size_t)len * 4 / 3 - 1);
    }
}

static void
test_a_description_gets_stars_and_back(void)
{
    json_auto_t *given = json_loads(
        "{\"env\": {\"DB_PASSWORD\": 123456, \"A\": {\"secret\": \"API_KEY\"},"
        "\"TOKEN\": \"{node}\", \"URL\": \"x://u:pw@h\"}, "
        "\"command\": [\"rm *\", \"--password\", \"a b\"], "
        "\"result\": {\"token\": \"body\"}}",
        0, NULL);
    json_auto_t *masked = secrets_mask_description(given);
    json_auto_t *twice = secrets_mask_description(masked);
    CLEANUP_FREE char *text = json_dumps(masked, JSON_COMPACT);

    CHECK_STR(text, "{\"env\":{\"DB_PASSWORD\":\"******\",\"A\":{\"secret\":"
                    "\"API_KEY\"},\"TOKEN\":\"{node}\",\"URL\":\"x://u:**@h\"},"
                    "\"command\":[\"rm *\",\"--password\",\"***\"],"
                    "\"result\":{\"token\":\"body\"}}");
    CHECK(json_equal(masked, twice));
    secrets_unmask(masked, given);
    CHECK(json_equal(masked, given));
}

static void
test_passwords_in_commands(void)
{
    static const char *const cases[][2] = {
        {"curl -fsS -u admin:Curl-pw-1 n1", "Curl-pw-1"},
        {"curl n1 \\\n --user 'admin:Curl pw;2'", "Curl pw;2"},
        {"sh -c 'mysql -uroot -pMysql-pw-3'; echo 'x'", "Mysql-pw-3"},
        {"/usr/bin/mysqladmin -p\"Mysql pw-4\" ping", "Mysql pw-4"},
        {"redis-cli -p 6379 -a Redis-pw-5 ping", "Redis-pw-5"},
        {"printf 'a 1\\nmasterauth Redis-pw-6\\nport 1\\n'", "Redis-pw-6"},
        {"echo app:Login-pw-7 | sudo chpasswd", "Login-pw-7"},
        {"echo \"app:Login-pw-8\"|chpasswd", "Login-pw-8"},
        {"serve --token 'Two words-9'", "Two words-9"},
    };
    static const char *const harmless[] = {
        "mkdir -p x; sort -u a:b; ls -a dir; docker run -u 1000:1000 image",
        "mysql -P3306 -p db; mkdir -pv x",
        "find /var/lib/mysql -print",
        "curl n1 | sort -u a:b; curl -u \"$USER:$PW\"; curl -u app:{pw}",
        "redis-cli ping && ls -a dir; redis-cli -a \"$PW\"",
        "echo host:name >file; chpasswd <users",
        "# set requirepass before you start"};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *given = json_pack("{s:s}", "start", cases[i][0]);
        json_auto_t *masked = secrets_mask_description(given);
        CLEANUP_FREE char *expected = xstrdup(cases[i][0]);

        memset(strstr(expected, cases[i][1]), '*', strlen(cases[i][1]));
        CHECK_STR(json_string_value(json_object_get(masked, "start")),
                  expected);
        CHECK(secrets_add_description(given));
        CHECK_STR(is_masked(cases[i][1]) ? "" : cases[i][1], "");
    }
    for (size_t i = 0; i < ARRAY_LEN(harmless); i++) {
        json_auto_t *given = json_pack("{s:s}", "start", harmless[i]);

        CHECK_STR(secrets_add_description(given) ? harmless[i] : "", "");
    }
}

static void
test_a_knob_that_fills_a_password(void)
{
    json_auto_t *given = json_pack(
        "{s:s, s:{s:[ss], s:[s]}}", "start", "db --password={a} --mode={b}",
        "knobs", "a", "Knob-pw-1", "Knob-pw-2", "b", "Knob-mode-3");
    json_auto_t *masked = secrets_mask_description(given);
    CLEANUP_FREE char *text =
        json_dumps(json_object_get(masked, "knobs"), JSON_COMPACT);

    CHECK_STR(text,
              "{\"a\":[\"*********\",\"*********\"],\"b\":[\"Knob-mode-3\"]}");
    CHECK(secrets_add_description(given));
    CHECK(is_masked("Knob-pw-2") && !is_masked("Knob-mode-3"));
    secrets_unmask(masked, given);
    CHECK(json_equal(masked, given));
}

static void
test_a_seal_opens_only_with_its_key(void)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/seal.XXXXXX", getenv("TMPDIR") ?: "/tmp");
    CLEANUP_FREE char *path = xasprintf("%s/log", mkdtemp(dir));
    CLEANUP_FREE char *copy = xasprintf("%s/copy", dir), *restored = NULL;
    static const char *const stages[] = {"one and two", "*** and two",
                                         "*** and ***"};
    struct error err = {0};

    setenv("ORDEAL_CACHE_DIR", dir, 1);
    for (size_t i = 0; i < ARRAY_LEN(stages); i++) {
        CHECK(i == 0 || seal_write(path, stages[i], 11, &err) == 0);
        CHECK(file_write_atomic(path, stages[i], 11, 0600, &err) == 0);
    }
    CHECK(seal_restore(path, copy, &err) == copy);
    restored = file_read(copy, 100, NULL, &err);
    CHECK_STR(restored, stages[0]);
    setenv("ORDEAL_CACHE_DIR", copy, 1);
    CHECK(seal_restore(path, copy, &err) == NULL);
    CHECK(strstr(err.text, "record the run again") != NULL);
    CHECK(dir_remove(dir, &(struct error){0}) == 0);
}

/* Whatever surrounds it, a password on a line of its own is listed. */
static void
test_any_text_is_taken_apart(void)
{
    static const char *const parts[] = {
        "://", ":",  "@",  "=", "\"", "'",        " ",    "\n", "{", "}",
        "%",   "%4", "\\", "#", ";",  "password", "\xc3", "-",  "x", "user "};
    unsigned seed = 1;

    for (int round = 0; round < 2000; round++) {
        CLEANUP(buf_release) struct buf text = {.max = 1000};
        CLEANUP_FREE char *secret = xasprintf("Pw-%08x", rand_r(&seed));

        for (int side = 0; side < 2; side++) {
            for (int n = rand_r(&seed) % 8; n > 0; n--)
                buf_puts(&text,
                         parts[(size_t)rand_r(&seed) % ARRAY_LEN(parts)]);
            if (side == 0)
                buf_printf(&text, "\nPASSWORD=%s\n", secret);
        }
        secrets_add_values(buf_text(&text), "");
        CHECK_STR(is_masked(secret) ? "" : buf_text(&text), "");
    }
}

/* Returns what the filter of standard output makes of the text. */
static char *
filter_output(const char *text)
{
    CLEANUP_CLOSE int saved = dup(STDOUT_FILENO);
    CLEANUP_CLOSE int file = memfd_create("output", 0);
    char *written = xcalloc(1, strlen(text) + 1);

    terminal_filter(true);
    dup2(file, STDOUT_FILENO);
    for (const char *c = text; *c != '\0'; c++)
        putchar(*c);
    terminal_filter(false);
    dup2(saved, STDOUT_FILENO);
    CHECK(pread(file, written, strlen(text), 0) > 0);
    return written;
}

static void
test_a_full_buffer_cuts_no_secret(void)
{
    secrets_add_declared("Cut-in-two");
    for (int before = BUFSIZ - 16; before <= BUFSIZ; before++) {
        CLEANUP_FREE char *text =
            xasprintf("%*sCut-in-two\xc2\x9b!", before, "\n");
        CLEANUP_FREE char *written = filter_output(text);

        CHECK_STR(written + before, "**********!");
    }
}

int
main(void)
{
    RUN(test_parts_of_a_declared_value);
    RUN(test_values_of_a_private_file);
    RUN(test_a_word_is_masked_only_as_a_credential);
    RUN(test_base64_at_any_place);
    RUN(test_a_description_gets_stars_and_back);
    RUN(test_passwords_in_commands);
    RUN(test_a_knob_that_fills_a_password);
    RUN(test_a_seal_opens_only_with_its_key);
    RUN(test_a_full_buffer_cuts_no_secret);
    RUN(test_any_text_is_taken_apart);
    return tap_done();
}
