/* SPDX-License-Identifier: Apache-2.0 */
/* Directories as migration tools leave them. */
#include "config.h"

#include <ftw.h>
#include <libgen.h>
#include <string.h>

#include "base/buf.h"
#include "base/file.h"
#include "systems/migrations.h"
#include "tests/lib/tap.h"

static int
remove_entry(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    return remove(path);
}

/* Returns the files that are applied, with 'lines' as "NAME:FIRST-LAST", or
 * else the error. Each of the 'names' gets the text. */
static const char *
plan_of(const char *names, const char *text, bool lines, struct arena *a)
{
    CLEANUP(migrations_release) struct migrations all = {0};
    CLEANUP(buf_release) struct buf out = {.max = 4096};
    char dir[] = "/tmp/ordeal-migrations-XXXXXX",
         *rest = arena_strdup(a, names);
    struct error err = {0};

    CHECK(mkdtemp(dir) != NULL);
    for (char *name; (name = strsep(&rest, " ")) != NULL;) {
        const char *path = arena_printf(a, "%s/%s", dir, name);

        CHECK_OK(dir_make(dirname(arena_strdup(a, path)), 0700, &err), &err);
        CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
    }
    if (migrations_read(dir, &all, &err) < 0)
        buf_puts(&out, err.text);
    FOR_EACH (m, all) {
        if (!m->is_down)
            buf_printf(&out, "%s%s", out.len > 0 ? " " : "", m->name);
        if (lines)
            buf_printf(&out, ":%u-%u", m->first_line, m->last_line);
    }
    nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    return arena_strdup(a, buf_text(&out));
}

static void
test_order(void)
{
    /* The files that run, in their order; and those that do not. */
    static const char *const cases[][2] = {
        {"001.do.accounts.sql 002.do.unique.sql", "002.undo.unique.sql"},
        {"tables/V1__accounts.sql data/V2__seed.sql a/R__views.sql",
         "U2__seed.sql"},
        {"beforeMigrate.sql 9/V1__a.sql V1_1__b.sql V1.2__c.sql "
         "1/V10__undo.sql "
         "R__a.sql afterMigrate.sql",
         "README.md"},
        {"tables/1_a.sql data/2_b.sql tables/10_c.sql", "._1_a.sql"},
        {"2_a.up.sql 10_scale_down.up.sql", "2_a.down.sql"},
        {"2024-01-09-1200_a/up.sql 2024-01-10-0900_b/up.sql",
         "2024-01-09-1200_a/down.sql"},
        {"20240101_a/migration.sql 20240202_b/migration.sql",
         "migration_lock.toml"},
        {"sqls/20240101-a-up.sql", "sqls/20240101-a-down.sql"},
        {"0001.a.sql 0002_revert_a.sql", "0001.a.rollback.sql"},
        {"up/1_a.sql", "down/1_a.sql"},
        {"schema/1_a.sql schema/2_b.sql seeds/1_a.sql", "node_modules/1.js"},
        {"migrations/20240101120000_a.sql seeds/1_a.sql",
         "meta/0000_snapshot.json"},
        {"v2/5_a.sql v10/1_a.sql", ".git/1.sql"},
        {"01_a.sql 01_b.sql countdown.sql", "undo.sql"},
    };
    CLEANUP(arena_release) struct arena a = {0};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        CHECK_STR(plan_of(arena_printf(&a, "%s %s", cases[i][1], cases[i][0]),
                          "SELECT 1;\n", false, &a),
                  cases[i][0]);
}

static void
test_refusals_name_the_file(void)
{
    static const char *const cases[][2] = {
        {"1_a.sql", "2_b.js"},
        {"deploy/a.sql", "sqitch.plan"},
        {"a.sql", "db.changelog-master.xml"},
        {"V1__a.sql", "B2__all.sql"},
        {"V1__a.sql", "afterEachMigrate.sql"},
        {"V1__a.sql", "old/V01__b.sql"},
        {"1_a.sql", "1_undo_a.sql"},
        {"1_a.sql", "2_a_rollback.sql"},
        {"schema.sql", "rollback_schema.sql"},
    };
    CLEANUP(arena_release) struct arena a = {0};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        CHECK(
            strstr(plan_of(arena_printf(&a, "%s %s", cases[i][0], cases[i][1]),
                           "SELECT 1;\n", false, &a),
                   arena_printf(&a, "'%s'", cases[i][1])) != NULL);
    CHECK(strstr(plan_of("1.down.sql", "", false, &a), "no .sql file") != NULL);
}

static void
test_sections(void)
{
    static const char *const cases[][2] = {
        {"a;\nb;", "1.sql:1-2"},
        {"\xef\xbb\xbf-- +goose Up\r\na;\r\n-- +goose Down\r\nb;\r\n",
         "1.sql:2-2"},
        {"-- migrate:down\nb;\n-- migrate:up transaction:false\na;\n",
         "1.sql:4-4"},
        {"a;\n-- Down Migration\nb;\n", "1.sql:1-1"},
        {"# --- !Ups\na;\n# --- !Downs\nb;\n", "1.sql:2-2"},
        {"a;\n---- create above / drop below ----\nb;\n", "1.sql:1-1"},
        {"a;\n-- //@UNDO\nb;\n", "1.sql:1-1"},
        {"-- Up\na;\n-- Down\nb;\n", "1.sql:2-2"},
        {"a;\n--rollback DROP TABLE a;\nb;\n-- Rollback:\n-- DROP b;\nc;\n",
         "1.sql:1-6"},
        {"-- +goose Up\n-- Rollback:\n--   safe\na;\n-- +goose Down\nb;\n",
         "1.sql:2-4"},
        {"-- migrate:up\na;\n-- Undo\nb;\n-- Down migration\nc;\n-- Up\nd;\n",
         "1.sql:2-8"},
        {"-- +migrate Up\n-- Up\na;\n-- +goosed\n-- Down\nb;\n"
         "-- +migrate Down\n-- Up\nc;\n",
         "1.sql:2-6"},
        {"a;\n-- Revert\nb;\n---- create above / drop below ----\nc;\n",
         "1.sql:1-3"},
        {"-- Up Migration\na;\n-- Down\nb;\n-- Down Migration\nc;\n",
         "1.sql:2-4"},
        {"-- Up\na;\n-- Rollback:\nb;\n-- Down\nc;\n", "1.sql:2-4"},
        {"-- Up\na;\n-- Rollback:\n-- safe\nb;\n", "'1.sql', line 3"},
        {"a;\n-- Down migration: see 1.down.sql\nb;\n", "'1.sql', line 2"},
        {"a;\n-- ROLLBACK\n\nb;\n", "'1.sql', line 4"},
        {"-- Down migration: none\na;\n", "'1.sql', line 1"},
        {"-- up\na;\n-- down\nb;\n-- up\nc;\n", "'1.sql', line 5"},
        {"-- Up Migration\na;\n-- Down migration is lossy\nb;\n"
         "-- Down Migration\nc;\n",
         "'1.sql', line 3"},
        {"-- Up Migration\na;\n-- Down migration is lossy\n"
         "-- Down Migration\nc;\n",
         "1.sql:2-2"},
        {"-- Up\na;\n-- DOWN Migration (Rollback)\nb;\n", "1.sql:2-2"},
        {"a;\n/* /* */\n-- Down Migration\nb;\n*/\nc;\n", "1.sql:1-6"},
        {"DO $f$ $$\n-- Down migration\n$f$;\n-- migrate:down\nb;\n",
         "1.sql:1-3"},
        {"a '\n-- +goose Down\n';\n", "1.sql:1-3"},
        {"a$b$ E'x''\\'', '\\', \"'\", $1; -- it's\n-- +goose Down\nb;\n",
         "1.sql:1-1"},
        {"COPY a FROM stdin;\nO'Hara\n\\.\n-- +goose Down\nb;\n", "1.sql:1-3"},
        {"# it's\n# --- !Ups\na;\n# --- !Downs\nb;\n", "1.sql:3-3"},
        {"a;\n-- Undo history\nb;\n-- Downloads\nc;\n", "1.sql:1-5"},
        {"-- +goose Up\ra;\r-- +goose Down\rb;\r",
         "'1.sql' has lines that end"},
    };
    CLEANUP(arena_release) struct arena a = {0};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        CHECK_STR(arena_strndup(&a, plan_of("1.sql", cases[i][0], true, &a),
                                strlen(cases[i][1])),
                  cases[i][1]);
}

static void
test_down_headings_are_refused(void)
{
    static const char *const headings[] = {
        "-- ==== DOWN ====",
        "-- @down {",
        "-- ==== DOWNGRADE ====",
        "-- DOWN (rollback)",
        "-- Rollback script",
        "/* Down */",
        "-- migrate down",
        "-- 1 down",
        "-- +mig Down",
        "--:down",
        "--- BEGIN DOWN",
        "-- name: down",
        "-- Down: the old schema",
        "-- ====\n-- Down\n-- ====",
        "/*\n * Rollback\n */",
        "-- Down\n-- Removes the table",
    };
    CLEANUP(arena_release) struct arena a = {0};

    for (size_t i = 0; i < ARRAY_LEN(headings); i++) {
        const char *text = arena_printf(&a, "a;\n%s\nb;\n", headings[i]);
        const char *plan = plan_of("1.sql", text, true, &a);

        CHECK_STR(strstr(plan, "may be a down") ? "refused" : text, "refused");
    }
}

int
main(void)
{
    RUN(test_order);
    RUN(test_refusals_name_the_file);
    RUN(test_sections);
    RUN(test_down_headings_are_refused);
    return tap_done();
}
