/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a call as a line for a shell. Secrets reach the tools through standard
 * input or the environment, never as arguments.
 *
 * A linked value becomes a mark in the request, which survives any encoding.
 * When a word is quoted, its marks become commands that read a kept response.
 */
#include "config.h"

#include <ctype.h>

#include "base/secrets/references.h"
#include "base/text/quote.h"
#include "base/text/redact.h"
#include "systems/api/call.h"
#include "systems/api/grammar.h"
#include "systems/program/protocol.h"

#define LINE_MARK "ordeallink"

struct line {
    struct mempool pool;
    const json_t *options, *links, *args;
    const char *prefix, *address;
    struct buf *out;
};

static void
line_put_variable(const struct line *l, int64_t n)
{
    buf_puts(l->out, "r_");
    for (const char *c = l->prefix; *c != '\0'; c++)
        buf_append(l->out, isalnum((unsigned char)*c) ? c : "_", 1);
    buf_printf(l->out, "_%s%lld", n < 0 ? "o" : "", llabs(n));
}

static void
line_put_link(struct line *l, const json_t *link)
{
    json_t *place =
        mempool_json(&l->pool, json_copy(json_object_get(link, "place")));

    json_array_remove(place, 0);
    buf_puts(l->out, "\"$(printf %s \"$");
    line_put_variable(l, json_get_int(link, "from"));
    if (json_array_size(place) == 0) {
        buf_puts(l->out, "\" | tr -d '\"')\"");
        return;
    }
    buf_puts(l->out, "\" | jq -r ");
    text_shell(l->out, mempool_printf(&l->pool, "getpath(%s)",
                                      text_of(&l->pool, place).text));
    buf_puts(l->out, ")\"");
}

/* The line stays one line, so a line break comes from the shell's IFS. */
static void
line_put_text(struct line *l, const char *text, size_t len)
{
    char *rest = mempool_copy(&l->pool, text, len);

    if (strchr(rest, '\n') == NULL) {
        text_shell_word(l->out, rest);
        return;
    }
    for (const char *glue = ""; rest != NULL; glue = "\"${IFS#??}\"") {
        buf_puts(l->out, glue);
        text_shell(l->out, strsep(&rest, "\n"));
    }
}

/* Appends a space and one word. An integer's mark loses its JSON quotes. */
static void
line_put_word(struct line *l, const char *word)
{
    const char *rest = word;

    buf_puts(l->out, " ");
    for (struct match m = {0}; pattern_next(
             PATTERN("(?|\"" LINE_MARK "(\\d+)i\"|" LINE_MARK "(\\d+)[is])"),
             word, strlen(word), &m);
         rest = word + m.end) {
        if (m.group[0].text > rest)
            line_put_text(l, rest, (size_t)(m.group[0].text - rest));
        line_put_link(
            l, json_array_get(l->links, strtoull(m.group[1].text, NULL, 10)));
    }
    if (*rest != '\0' || rest == word)
        line_put_text(l, rest, strlen(rest));
}

static void
line_put_headers(struct line *l)
{
    const char *name;
    json_t *value;

    json_object_foreach (json_object_get(l->args, "headers"), name, value) {
        buf_puts(l->out, " -H");
        line_put_word(l, mempool_printf(&l->pool, "%s: %s", name,
                                        json_string_value(value)));
    }
}

/* ---- secrets ---- */

static const char *
line_variable_name(struct line *l, const char *name)
{
    char *variable = mempool_printf(&l->pool, "API_%s", name);

    for (char *c = variable; *c != '\0'; c++)
        *c = isalnum((unsigned char)*c) ? (char)toupper(*c) : '_';
    return variable;
}

/* Returns the variable for an option or a header that may be secret. */
static const char *
line_secret(struct line *l, const json_t *value, const char *name)
{
    const char *declared = json_get_text(value, "secret");

    return pattern_finds(PATTERN("^(?!\\d)\\w+\\z"), declared)
               ? declared
               : line_variable_name(l, name);
}

static bool
line_has_option(const struct line *l, const char *name)
{
    const json_t *value = json_object_get(l->options, name);

    return json_is_object(value) || json_string_length(value) > 0;
}

/* Returns a shared header for double quotes, with ${VARIABLE} for secrets and
 * for what a login captures. NULL: this call goes without it. */
static const char *
line_shared_header(struct line *l, const char *name, const json_t *value)
{
    const char *text = text_of(&l->pool, value).text;
    const char *key = json_get_string(l->args, "operation");
    const char *whole = mempool_printf(&l->pool, "%s: %s", name, text);
    SCOPED_BUF(out);

    if (strstr(text, "{operation") != NULL && key == NULL)
        return NULL;
    if (secrets_is_reference(value) ||
        (strchr(text, '{') == NULL &&
         pattern_finds(PATTERN("(?i)auth|cookie|api.?key|token|secret|passw"),
                       name)))
        whole = mempool_printf(&l->pool, "%s: ${secret:%s}", name,
                               line_secret(l, value, name));
    for (struct match m = {0}; pattern_next(
             PATTERN("\\$\\{secret:(\\w+)\\}|\\{([\\w-]+)(?:\\|\\w+)?\\}"
                     "|([$`\"\\\\])|[ -~]"),
             whole, strlen(whole), &m);) {
        const char *slot =
            m.group[2].text == NULL
                ? NULL
                : mempool_copy(&l->pool, m.group[2].text, m.group[2].len);

        if (m.group[1].text != NULL)
            buf_printf(&out, "${%.*s}", (int)m.group[1].len, m.group[1].text);
        else if (slot != NULL && strcmp(slot, "operation") == 0)
            text_put_quoted(&out, key, strlen(key), "");
        else if (slot != NULL)
            buf_printf(&out, "${%s}", line_variable_name(l, slot));
        else
            buf_printf(&out, "%s%c", m.group[3].text ? "\\" : "",
                       m.group[0].text[0]);
    }
    redact(out.data, out.len);
    return mempool_take(&l->pool, &out);
}

/* Returns the list of the protocol's headers, each for double quotes. */
static json_t *
line_shared_headers(struct line *l)
{
    json_t *all = mempool_json(&l->pool, json_array()), *value;
    const char *name, *header;

    json_object_foreach (json_object_get(l->options, "headers"), name, value)
        if ((header = line_shared_header(l, name, value)) != NULL)
            json_array_append_new(all, json_string(header));
    if (line_has_option(l, "user"))
        json_array_append_new(
            all, json_string(json_get_is(l->options, "name", "etcd")
                                 ? "Authorization: ${API_TOKEN}"
                                 : "Authorization: Basic ${API_BASIC_BASE64}"));
    return all;
}

/* 'flags' are the tool's options for the files ca, cert and key. */
static bool
line_put_tls(struct line *l, const char *const flags[static 3])
{
    static const char *const keys[] = {"ca", "cert", "key"};
    const json_t *tls = json_object_get(l->options, "tls");

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (json_object_get(tls, keys[i]) != NULL)
            buf_printf(l->out, " %s \"$%s_FILE\"", flags[i],
                       line_variable_name(l, keys[i]));
    return json_is_object(tls) || json_is_true(tls);
}

/* ---- the tools ---- */

static void
line_put_curl(struct line *l)
{
    const char *method = json_get_text(l->args, "method");
    json_t *shared = line_shared_headers(l), *header;
    bool has_tls;
    size_t i;

    buf_puts(l->out, json_array_size(shared) > 0 ? "printf '%s\\n'" : "");
    json_array_foreach (shared, i, header)
        buf_printf(l->out, " \"%s\"", json_string_value(header));
    buf_puts(l->out, i > 0 ? " | curl -sSg -H @-" : "curl -sSg");
    has_tls = line_put_tls(l, (const char *[]){"--cacert", "--cert", "--key"});
    if (json_get_bool(l->options, "http2"))
        buf_puts(l->out, has_tls ? " --http2" : " --http2-prior-knowledge");
    buf_puts(l->out, strcmp(method, "HEAD") == 0 ? " -I" : " -X");
    if (strcmp(method, "HEAD") != 0)
        line_put_word(l, method);
    line_put_headers(l);
    if (json_get_string(l->args, "body") != NULL) {
        buf_puts(l->out, " --data-raw");
        line_put_word(l, json_get_text(l->args, "body"));
    }
    buf_printf(l->out, " \"http%s://%s\"", has_tls ? "s" : "", l->address);
    i = l->out->len;
    line_put_word(l, json_get_text(l->args, "path"));
    if (!l->out->truncated) /* the path continues the word */
        memmove(l->out->data + i, l->out->data + i + 1, l->out->len-- - i);
}

/* Passes each path of an option, relative to the description. */
static void
line_put_files(struct line *l, const char *option, const char *flag)
{
    const json_t *given = json_object_get(l->options, option);

    for (size_t i = 0; i < (json_array_size(given) ?: json_is_string(given));
         i++) {
        const char *path =
            json_string_value(json_array_get(given, i) ?: given) ?: "";
        const char *slash = strrchr(path, '/');

        buf_puts(l->out, flag
                             ?: pattern_finds(PATTERN("\\.proto\\z"), path)
                                ? " -proto"
                                : " -protoset");
        line_put_word(l, path[0] == '/' && flag == NULL ? slash + 1 : path);
    }
}

static void
line_put_grpcurl(struct line *l)
{
    json_t *shared = line_shared_headers(l), *header;
    size_t i;

    json_array_foreach (shared, i, header)
        buf_printf(l->out, "H%zu=\"%s\" ", i,
                   strchr(json_string_value(header), ':') + 2);
    buf_puts(l->out, i > 0 ? "grpcurl -expand-headers" : "grpcurl");
    json_array_foreach (shared, i, header) {
        const char *text = json_string_value(header);

        buf_puts(l->out, " -H");
        line_put_word(l, mempool_printf(&l->pool, "%.*s: ${H%zu}",
                                        (int)strcspn(text, ":"), text, i));
    }
    if (!line_put_tls(l, (const char *[]){"-cacert", "-cert", "-key"}))
        buf_puts(l->out, " -plaintext");
    line_put_files(l, "imports", " -import-path");
    line_put_files(l, "schema", NULL);
    line_put_headers(l);
    buf_puts(l->out, " -emit-defaults -d");
    line_put_word(l, text_of(&l->pool, json_object_get(l->args, "json")).text);
    buf_printf(l->out, " \"%s\"", l->address);
    line_put_word(l, json_get_text(l->args, "method"));
}

static void
line_put_environment(struct line *l, const char *variable, const char *option)
{
    if (line_has_option(l, option))
        buf_printf(l->out, "%s=\"$%s\" ", variable,
                   line_secret(l, json_object_get(l->options, option), option));
}

static void
line_put_redis_cli(struct line *l)
{
    json_t *word;
    size_t i;

    line_put_environment(l, "REDISCLI_AUTH", "password");
    buf_printf(l->out, "redis-cli -u \"redis://%s\" --json", l->address);
    if (line_has_option(l, "user"))
        buf_printf(l->out, " --user \"$%s\"",
                   line_secret(l, json_object_get(l->options, "user"), "user"));
    if (line_put_tls(l, (const char *[]){"--cacert", "--cert", "--key"}))
        buf_puts(l->out, " --tls");
    if (json_get_is(l->options, "topology", "cluster"))
        buf_puts(l->out, " -c");
    json_array_foreach (json_object_get(l->args, "command"), i, word)
        line_put_word(l, json_string_value(word));
}

static void
line_put_nats(struct line *l)
{
    const char *subject = json_get_text(l->args, "subject");
    const char *ack = json_get_text(l->args, "ack");
    struct match m = {0};

    line_put_environment(l, "NATS_USER",
                         line_has_option(l, "user") ? "user" : "token");
    line_put_environment(l, "NATS_PASSWORD", "password");
    buf_printf(l->out, "nats -s \"nats://%s\"", l->address);
    line_put_tls(l, (const char *[]){"--tlsca", "--tlscert", "--tlskey"});
    if (ack[0] != '\0' &&
        pattern_next(PATTERN("\\.MSG\\.NEXT\\.([^.]+)\\.([^.]+)\\z"), subject,
                     strlen(subject), &m)) {
        buf_printf(l->out, " consumer next --raw --%s",
                   text_begins(ack, "-NAK")    ? "nak"
                   : text_begins(ack, "+TERM") ? "term"
                   : text_begins(ack, "+ACK")  ? "ack"
                                               : "no-ack");
        for (size_t i = 1; i <= 2; i++)
            line_put_word(
                l, mempool_copy(&l->pool, m.group[i].text, m.group[i].len));
        return;
    }
    buf_puts(l->out, " request --raw");
    line_put_headers(l);
    buf_puts(l->out, " --");
    line_put_word(l, subject);
    line_put_word(l, json_get_text(l->args, "body"));
}

/* ---- links ---- */

/* Returns whether the script can read the link's value from a response. */
static bool
line_reads(const json_t *reader, const json_t *link, const json_t *source)
{
    return json_equal(json_object_get(reader, "prefix"),
                      json_object_get(source, "prefix")) &&
           json_equal(json_object_get(link, "from"),
                      json_object_get(source, "n")) &&
           json_string_is(json_array_get(json_object_get(link, "place"), 0),
                          "body");
}

static bool
line_is_kept(const json_t *call, const json_t *calls)
{
    json_t *other, *link;
    size_t i, k;

    json_array_foreach (calls, i, other)
        json_array_foreach (json_object_get(other, "links"), k, link)
            if (line_reads(other, link, call))
                return true;
    return false;
}

static json_t *
line_marked_request(const json_t *call, const json_t *calls)
{
    json_t *request = json_deep_copy(json_object_get(call, "request"));
    json_t *other, *link;
    size_t i, k;

    json_array_foreach (json_object_get(call, "links"), k, link)
        json_array_foreach (calls, i, other)
            if (line_reads(call, link, other))
                call_replace_at(
                    request, json_object_get(link, "at"),
                    json_sprintf(LINE_MARK "%zu%c", k,
                                 json_is_integer(json_object_get(link, "value"))
                                     ? 'i'
                                     : 's'));
    return request;
}

void
api_call_line(const struct system *s, const json_t *call, const json_t *calls,
              const char *address, struct buf *out)
{
    json_auto_t *request = line_marked_request(call, calls);
    json_auto_t *args = call_arguments(request);
    struct line l = {.options = json_object_get(s->params, PROTOCOL_KEY),
                     .links = json_object_get(call, "links"),
                     .args = args,
                     .prefix = json_get_text(call, "prefix"),
                     .address = address,
                     .out = out};
    bool is_kept = line_is_kept(call, calls);

    if (is_kept) {
        line_put_variable(&l, json_get_int(call, "n"));
        buf_puts(out, "=$(");
    }
    if (json_object_get(args, "command") != NULL)
        line_put_redis_cli(&l);
    else if (json_object_get(args, "subject") != NULL)
        line_put_nats(&l);
    else if (json_object_get(args, "path") != NULL)
        line_put_curl(&l);
    else
        line_put_grpcurl(&l);
    buf_puts(out, is_kept ? ")" : "");
    mempool_release(&l.pool);
}
