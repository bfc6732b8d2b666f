/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/text/terminal.h"
#include "harness/check/progress-line.h"

#define LINE_ERASE "\r\033[K"
#define LINE_PERIOD_MS 500

static char *
progress_line_text(const struct check_progress *p, long long seconds)
{
    if (p->phase == CHECK_READING)
        return xasprintf("%lld s: reading the history", seconds);
    if (p->phase == CHECK_EXPLAINING)
        return xasprintf(
            "%lld s: invalid; shrinking the witness (Ctrl-C prints it now)",
            seconds);
    if (p->parts < 2)
        return xasprintf("%lld s: checking", seconds);
    return xasprintf("%lld s: checking; %u of %u keys decided, %u invalid",
                     seconds, p->decided, p->parts, p->invalid);
}

static void *
progress_line_main(void *arg)
{
    const struct progress_line *line = arg;
    struct pollfd stop = {.fd = line->stop_fd, .events = POLLIN};
    int64_t began_ns = clock_now_ns(clock_monotonic());
    bool shown = false;

    for (; poll(&stop, 1, LINE_PERIOD_MS) <= 0; shown = true) {
        CLEANUP_FREE char *text = progress_line_text(
            &line->progress,
            (clock_now_ns(clock_monotonic()) - began_ns) / NS_PER_S);
        CLEANUP_FREE char *fitting =
            terminal_cut(text, terminal_columns(STDERR_FILENO));

        terminal_control(LINE_ERASE);
        fputs(fitting, stderr);
        fflush(stderr);
    }
    if (shown)
        terminal_control(LINE_ERASE);
    return NULL;
}

void
progress_line_start(struct progress_line *line)
{
    *line = (struct progress_line){
        .stop_fd = isatty(STDERR_FILENO) ? eventfd(0, EFD_CLOEXEC) : -1};
    if (line->stop_fd >= 0 &&
        pthread_create(&line->thread, NULL, progress_line_main, line) != 0) {
        close(line->stop_fd);
        line->stop_fd = -1;
    }
}

void
progress_line_stop(struct progress_line *line)
{
    if (line->stop_fd < 0)
        return;
    eventfd_write(line->stop_fd, 1);
    pthread_join(line->thread, NULL);
    close(line->stop_fd);
}
