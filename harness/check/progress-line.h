/* SPDX-License-Identifier: Apache-2.0 */
/* Shows how far a long check is, if standard error is a terminal. */
#ifndef ORDEAL_ANALYZER_CLI_PROGRESS_LINE_H
#define ORDEAL_ANALYZER_CLI_PROGRESS_LINE_H

#include <pthread.h>

#include "analyzer/progress.h"

struct progress_line {
    struct check_progress progress;
    pthread_t thread;
    int stop_fd; /* -1: nothing is shown */
};

void progress_line_start(struct progress_line *line);

/* Erases the line. */
void progress_line_stop(struct progress_line *line);

#endif
