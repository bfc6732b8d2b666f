/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "artifacts/phases.h"

static const struct phase_words {
    const char *name, *label, *activity;
} phase_table[] = {
    {"provision", "starting nodes", "starting the nodes"},
    {"reset", "resetting nodes", "resetting the nodes"},
    {"deploy", "starting daemons",
     "installing the system, and waiting until it serves"},
    {"verify", "health check", "checking the cluster before the load"},
    {"by hand", "session", ""},
    {"heal", "healing", "healing the faults, and waiting for recovery"},
    {"sweep", "final reads", "doing the final reads"},
    {"progress", "final write", "waiting for a write to succeed"},
    {"resolve", "final retries", "retrying indeterminate operations"},
    {"sweep2", "final reads", "repeating the final reads"},
    {"collect", "collecting logs", "collecting the nodes' logs"},
    {"seal", "saving history", "saving the history"},
    {"analyse", "checking history", "checking the history"},
    {"warm-restart", "timing a restart", "timing a restart"},
    {"report", "writing report", "writing the report"},
    {NULL, NULL, ""},
};

static const struct phase_words *
phase_find(const char *name)
{
    const struct phase_words *p = phase_table;

    while (p->name != NULL && strcmp(p->name, name) != 0)
        p++;
    return p;
}

const char *
phase_label(const char *name)
{
    return phase_find(name)->label ?: name;
}

const char *
phase_activity(const char *name)
{
    return phase_find(name)->activity;
}
