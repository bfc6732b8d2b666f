/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The engine of declared requests on a transport that asks the test for each
 * response (follow-ups.py). An empty line begins the next client.
 *
 *   <- {"send": PATH, "method", "to", "headers": {NAME: VALUE}, "body"}
 *   -> {"status", "headers": [[NAME, VALUE]], "body"} or {"error", "definite"}
 *
 * A request's body is in ISO 8859-1, and a response's is a list of bytes.
 */
#include "config.h"

#include <stdio.h>

#include "base/json-get.h"
#include "systems/requests/engine.h"
#include "systems/requests/text.h"

static void
scripted_tell(const struct transport_request *r)
{
    json_auto_t *headers = json_object(), *message = NULL;
    SCOPED_BUF(body);

    for (size_t i = 0; i < r->header_count; i++)
        json_object_set_new(headers, r->headers[i].name,
                            json_string(r->headers[i].value));
    text_put_from_latin1(&body, r->body ?: "", r->body_len);
    message = json_pack(
        "{s:s, s:s, s:s, s:O, s:o?}", "send", r->path, "method", r->method,
        "to", r->to.node, "headers", headers, "body",
        r->body == NULL ? NULL : json_stringn(buf_text(&body), body.len));
    json_dumpf(message, stdout, JSON_ENSURE_ASCII);
    puts("");
    fflush(stdout);
}

static int
scripted_send(void *state, const struct transport_request *request,
              struct transport_response *ret, struct trouble *t)
{
    CLEANUP_FREE char *line = NULL;
    json_auto_t *reply = NULL;
    json_t *one;
    size_t i;

    scripted_tell(request);
    if (getline(&line, &(size_t){0}, stdin) > 0)
        reply = json_loads(line, 0, NULL);
    if (json_get_int(reply, "status") == 0)
        return trouble_set(t,
                           json_get_bool(reply, "definite") ? TROUBLE_FAILED
                                                            : TROUBLE_UNKNOWN,
                           "%s", json_get_text(reply, "error"));
    ret->code = ret->status = (int)json_get_int(reply, "status");
    json_array_foreach (json_object_get(reply, "headers"), i, one)
        transport_add_header(ret, json_string_value(json_array_get(one, 0)),
                             json_string_value(json_array_get(one, 1)));
    json_array_foreach (json_object_get(reply, "body"), i, one)
        buf_append(&ret->body, &(char){(char)json_integer_value(one)}, 1);
    return 0;
}

int
main(void)
{
    struct transport_ops scripted = transport_http_ops;

    scripted.send = scripted_send;
    while (engine_serve(&scripted) == 0 && ungetc(getchar(), stdin) != EOF)
        continue;
    return 0;
}
