/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "artifacts/outbound.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/host/version.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/program/python.h"
#include "base/self.h"
#include "base/signals.h"
#include "harness/run/guest.h"
#include "nodes/local-node.h"
#include "systems/program/environment.h"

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

/* A path need not be UTF-8. */
static json_t *
guest_quote_path(const char *path)
{
    CLEANUP(buf_release) struct buf text = {.max = 4 * PATH_MAX};

    for (const unsigned char *c = (const unsigned char *)path; *c != 0; c++)
        buf_printf(&text, *c == '%' || *c >= 0x80 ? "%%%02X" : "%c", *c);
    return json_string(buf_text(&text));
}

/* Returns [[PATH, FATE, REASON, FOLLOW], ...] for needs.py. A copy with masks
 * would not run, so such a file is private. */
static json_t *
guest_list_outbound(const json_t *question, struct error *err)
{
    static const char *const fates[] = {[OUTBOUND_LEAVES] = "leaves",
                                        [OUTBOUND_MASKED] = "private",
                                        [OUTBOUND_PRIVATE] = "private",
                                        [OUTBOUND_STAYS] = "stays"};
    const json_t *params = json_object_get(question, "params");
    CLEANUP(outbound_release) struct outbound_list list = {0};
    json_t *rows;

    environment_hide(params);
    if (outbound_list(params, json_get_text(question, "path"), &list, err) < 0)
        return NULL;
    rows = json_array();
    FOR_EACH (e, list)
        json_array_append_new(
            rows, json_pack("[o, s, s?, b]", guest_quote_path(e->path),
                            fates[e->fate], e->reason, e->follow));
    return rows;
}

static json_t *
guest_answer(json_t *question, struct error *err)
{
    return json_get_is(question, "ask", "outbound")
               ? guest_list_outbound(question, err)
               : json_integer(signals_count());
}

json_t *
guest_call(const char *verb, json_t *request, struct error *err)
{
    json_auto_t *whole = guest_complete(verb, request);

    return python_call(GUEST_PROGRAM, whole, guest_answer, err);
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
