/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/process.h"
#include "base/text/quote.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/ledger/git.h"

#define GIT_TIMEOUT_NS (30 * NS_PER_S)
#define GIT_OUTPUT_MAX (64u << 20) /* the ids of a million commits */

struct strings
git_split_lines(const char *text)
{
    struct strings lines = {0};

    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        CLEANUP(buf_release) struct buf line = {.max = SIZE_MAX / 2};

        len = strcspn(text, "\n");
        text_plain(&line, text, len);
        strings_append(&lines, buf_text(&line));
    }
    return lines;
}

/* Returns whether git has run to its end. */
static bool
git_run(const char *dir, const char *const argv[], const char *input,
        struct process_result *ret)
{
    const struct process_options o = {.directory = dir,
                                      .input = input,
                                      .input_len = strlen(input ?: ""),
                                      .output_max = GIT_OUTPUT_MAX};
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + GIT_TIMEOUT_NS;

    process_result_init(ret);
    return dir != NULL &&
           process_run(argv, &o, deadline_ns, ret, &(struct error){0}) == 0;
}

struct strings
git_ask(const char *dir, const char *const argv[], const char *input)
{
    CLEANUP(process_result_release) struct process_result result;

    if (!git_run(dir, argv, input, &result) || result.status != 0)
        return (struct strings){0};
    return git_split_lines(buf_text(&result.out));
}

int
git_check(const char *dir, struct error *err)
{
    CLEANUP(process_result_release) struct process_result result;
    json_auto_t *path = dir == NULL ? NULL : json_string(dir);
    CLEANUP_FREE char *top = system_paths_find_repository(path);
    CLEANUP(strings_release) struct strings lines = {0};
    CLEANUP(buf_release) struct buf text = {.max = SIZE_MAX / 2};

    if (!git_run(top, GIT("rev-parse", "--git-dir"), NULL, &result) ||
        result.status == 0)
        return 0;
    lines = git_split_lines(buf_text(&result.err));
    FOR_EACH (line, lines)
        if (line[0] != '\0')
            buf_printf(&text, " %s", line + strspn(line, " \t"));
    return error_set(err, ERROR_ENVIRONMENT, "git refuses the checkout:%s",
                     buf_text(&text));
}
