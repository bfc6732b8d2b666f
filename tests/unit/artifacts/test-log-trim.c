/* SPDX-License-Identifier: Apache-2.0 */
/* A trimmed log keeps the lines around findings, and accounts for the rest. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/log-trim.h"
#include "base/arena.h"
#include "base/clock.h"
#include "tests/lib/tap.h"

#define LINES 40000 /* one a second */
#define LINE_BYTES 1000
#define MAX_BYTES (16 << 20)

static char path[] = "/tmp/ordeal-log-trim-XXXXXX";
static bool kept[LINES];

static void
write_log(void)
{
    FILE *out = fopen(path, "we");

    for (int i = 0; i < LINES; i++)
        fprintf(out, "%12.6fs  n1   db.log           %0*d\n", (double)i,
                LINE_BYTES - 38, i);
    CHECK(fclose(out) == 0);
}

/* Each line is whole and in order, or a mark before the next counts it. */
static void
read_log(int64_t max_bytes)
{
    FILE *in = fopen(path, "re");
    CLEANUP_FREE char *line = NULL;
    int64_t next = 0, bytes, size = 0;
    size_t cap = 0;
    ssize_t len;

    memset(kept, 0, sizeof(kept));
    for (; (len = getline(&line, &cap, in)) > 0; size += len) {
        if (sscanf(line, "[ordeal: %" SCNd64, &bytes) == 1) {
            CHECK_INT(strtol(strstr(line, "from") + 4, NULL, 10), next);
            next += bytes / LINE_BYTES;
            CHECK_INT(strtol(strstr(line, " to ") + 4, NULL, 10), next);
            continue;
        }
        CHECK_INT(len, LINE_BYTES);
        CHECK_INT(strtol(line, NULL, 10), next);
        kept[next++] = true;
    }
    fclose(in);
    CHECK_INT(next, LINES);
    CHECK(size <= max_bytes && size > max_bytes * 3 / 4);
    CHECK(kept[0] && kept[LINES - 1]);
}

static void
test_findings_and_their_steps_keep_their_lines(void)
{
    json_auto_t *analysis =
        json_pack("{s:[{s:I}, {s:n}], s:{s:[{s:I}]}}", "findings", "time_ns",
                  (json_int_t)(25000 * NS_PER_S), "time_ns", "diagnosis",
                  "steps", "time_ns", (json_int_t)(12000 * NS_PER_S));
    struct error err = {0};

    write_log();
    CHECK(log_trim(path, MAX_BYTES, analysis, &err) > 0);
    read_log(MAX_BYTES);
    CHECK(kept[24000] && kept[25000] && kept[25500] && kept[12000]);
    CHECK(!kept[18000] && !kept[30000]);
}

static void
test_a_second_trim_keeps_the_marks_of_the_first(void)
{
    struct error err = {0};

    write_log();
    CHECK_INT(log_trim(path, LINES * LINE_BYTES, NULL, &err), 0);
    CHECK(log_trim(path, 2 * MAX_BYTES, NULL, &err) > 0);
    CHECK(log_trim(path, MAX_BYTES, NULL, &err) > 0);
    read_log(MAX_BYTES);
}

int
main(void)
{
    close(mkstemp(path));
    RUN(test_findings_and_their_steps_keep_their_lines);
    RUN(test_a_second_trim_keeps_the_marks_of_the_first);
    unlink(path);
    return tap_done();
}
