/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/host/version.h"
#include "base/paths.h"
#include "base/program/python.h"
#include "base/self.h"
#include "base/signals.h"
#include "harness/nodes/provider/local-node.h"
#include "harness/run/guest.h"

#define GUEST_PROGRAM "harness/replay/main.py"

static json_t *
guest_complete(const char *verb, json_t *request)
{
    CLEANUP_FREE char *program = self_program(), *data = paths_data(".");
    CLEANUP_FREE char *agent = self_find_node_program("ordeal-replay-agent");
    CLEANUP_FREE char *libraries = local_node_libraries();

    return json_pack("{s:o, s:s, s:{s:s, s:s, s:s, s:s, s:s}}", "request",
                     request, "verb", verb, "places", "program", program,
                     "data", data, "agent", agent, "libraries", libraries,
                     "version", ordeal_version);
}

static json_t *
guest_count_signals(json_t *question, struct error *err)
{
    (void)question;
    (void)err;
    return json_integer(signals_count());
}

json_t *
guest_call(const char *verb, json_t *request, struct error *err)
{
    json_auto_t *whole = guest_complete(verb, request);

    return python_call(GUEST_PROGRAM, whole, guest_count_signals, err);
}

void
guest_become(const char *verb, json_t *request, struct error *err)
{
    json_auto_t *whole = guest_complete(verb, request);
    CLEANUP_FREE char *text = json_dumps(whole, JSON_COMPACT);
    CLEANUP_FREE char *python = python_find(err);
    CLEANUP_FREE char *path = paths_data(GUEST_PROGRAM);

    if (text == NULL)
        error_set(err, ERROR_CONFIG, "a path or an option is not UTF-8");
    else if (python != NULL &&
             execl(python, python, PYTHON_OPTIONS, path, text, NULL) < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", python);
}
