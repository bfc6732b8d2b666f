/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/process.h"
#include "base/text/quote.h"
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

struct strings
git_ask(const char *dir, const char *const argv[], const char *input)
{
    const struct process_options o = {.directory = dir,
                                      .input = input,
                                      .input_len = strlen(input ?: ""),
                                      .output_max = GIT_OUTPUT_MAX};
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + GIT_TIMEOUT_NS;
    CLEANUP(process_result_release) struct process_result result;

    process_result_init(&result);
    if (dir == NULL ||
        process_run(argv, &o, deadline_ns, &result, &(struct error){0}) < 0 ||
        result.status != 0)
        return (struct strings){0};
    return git_split_lines(buf_text(&result.out));
}
