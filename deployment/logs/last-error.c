/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/arena.h"
#include "base/text/phrases.h"
#include "deployment/logs/last-error.h"
#include "deployment/logs/syntax.h"

/* A longer line that announces an exit also gives the reason. */
#define LAST_ERROR_FAREWELL_MAX 32

enum last_rank { RANK_NONE, RANK_LAST_LINE, RANK_FAILURE, RANK_ERROR };

void
last_lines_add(struct last_lines *l, const char *line)
{
    /* The frames of a stack are indented. */
    if (*log_trim(line) != '\0' && line[0] != '\t')
        *(char *)mempcpy(l->ring[l->count++ % LAST_ERROR_LINES_MAX], line,
                         strnlen(line, LAST_ERROR_LINE_MAX - 1)) = '\0';
}

static bool
last_is_farewell(const char *message)
{
    static const char *const words[] = {"exit",  "abort", "shut", "terminat",
                                        "stopp", "bye ",  NULL};

    return strlen(message) <= LAST_ERROR_FAREWELL_MAX &&
           text_has_phrase(message, words);
}

static enum last_rank
last_rank_line(const char *line, const char *message, bool is_last)
{
    enum log_level level = log_level_of(line);

    if (level == LOG_LEVEL_ERROR)
        return RANK_ERROR;
    if (level != LOG_LEVEL_INFO && text_names_failure(message))
        return RANK_FAILURE;
    return level == LOG_LEVEL_NONE && is_last ? RANK_LAST_LINE : RANK_NONE;
}

void
last_error_of(const struct last_lines *l, char ret[static LOG_SCAN_LINE_MAX])
{
    enum last_rank best = RANK_NONE;
    bool is_last = true;

    ret[0] = '\0';
    for (uint64_t i = l->count;
         i > l->first && l->count - i < LAST_ERROR_LINES_MAX; i--) {
        const char *line = l->ring[(i - 1) % LAST_ERROR_LINES_MAX];
        char message[LOG_SCAN_LINE_MAX];
        enum last_rank rank;

        log_message_of(line, message);
        if (last_is_farewell(message))
            continue;
        rank = last_rank_line(line, message, is_last);
        is_last = false;
        if (rank > best) {
            best = rank;
            log_copy(ret, message);
        }
    }
}

static void
last_keep_report(void *ctx, const struct log_report *report)
{
    struct log_report *kept = ctx;

    if (strcmp(report->kind, "error") != 0 && report->finding >= kept->finding)
        *kept = *report;
}

void
last_error_of_log(const char *log, char ret[static LOG_SCAN_LINE_MAX])
{
    CLEANUP_FREE struct last_lines *lines = xcalloc(1, sizeof(*lines));
    CLEANUP_FREE char *copy = xstrdup(log);
    struct crash_rules *rules = crash_rules_new(NULL, &(struct error){0});
    struct log_report report = {0};
    struct log_scan *scan = log_scan_new(rules, last_keep_report, &report);

    for (char *rest = copy; rest != NULL;) {
        const char *line = strsep(&rest, "\n");

        last_lines_add(lines, line);
        log_scan_line(scan, line, 0);
    }
    log_scan_free(scan);
    crash_rules_free(rules);
    if (report.text[0] != '\0')
        log_copy(ret, report.text);
    else
        last_error_of(lines, ret);
}
