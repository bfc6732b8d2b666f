/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a request, and where the registry answers 401 the same again with
 * a token from the place that it names.
 *
 * Failure modes: each status that was not expected is an error with the
 * registry's own words.
 */
#include "config.h"

#include <assert.h>
#include <jansson.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "kubevirt/registry-login.h"
#include "kubevirt/registry.h"
#include "kubevirt/transport.h"

#define REGISTRY_ANSWER_BYTES_MAX (1u << 20)
#define REGISTRY_TIMEOUT_S 1800L

struct registry {
    CURL *easy;
    char *host, *name, *tag, *full_name, *base;
    char *basic;         /* "Authorization: Basic ...", of a login */
    char *authority;     /* a file; NULL: what this machine trusts */
    bool unsure;         /* whether it has TLS: this host's registries */
    char *authorization; /* what is sent now; NULL: nothing */
    long status;         /* of the last answer, and: */
    struct buf body;
    char *location, *challenge;
};

/* ---- open ---- */

static bool
registry_is_local(const char *reference)
{
    return strncmp(reference, "localhost", 9) == 0 ||
           strncmp(reference, "127.", 4) == 0;
}

struct registry *
registry_open(const char *reference, const char *tag, bool plain_http,
              struct error *err)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789._-/";
    size_t host = strcspn(reference, "/");
    const char *name = reference + host + (reference[host] == '/');
    size_t name_len = strspn(name, allowed);
    struct registry *r;
    bool local = registry_is_local(reference);

    /* Without a dot or a port the first word would be a name of Docker's. */
    if (name_len == 0 || name[0] == '/' ||
        strchr(":", name[name_len]) == NULL ||
        (!local && strcspn(reference, ".:") >= host)) {
        error_set(err, ERROR_CONFIG,
                  "'%.200s' is not the address of an image: "
                  "HOST[:PORT]/NAME[:TAG], with a name in lower case",
                  reference);
        return NULL;
    }
    r = xcalloc(1, sizeof(*r));
    r->easy = curl_easy_init();
    if (r->easy == NULL)
        arena_out_of_memory(0);
    r->host = xasprintf("%.*s", (int)host, reference);
    r->name = xasprintf("%.*s", (int)name_len, name);
    r->full_name = xasprintf("%s/%s", r->host, r->name);
    r->tag = xstrdup(name[name_len] == ':' ? name + name_len + 1 : tag);
    r->base = xasprintf("%s://%s/v2/%s", plain_http || local ? "http" : "https",
                        registry_api_host(r->host), r->name);
    r->unsure = local && !plain_http;
    r->basic = registry_login(r->host);
    r->authority = registry_authority(r->host);
    buf_init(&r->body, REGISTRY_ANSWER_BYTES_MAX);
    return r;
}

void
registry_close(struct registry *r)
{
    if (r == NULL)
        return;
    curl_easy_cleanup(r->easy);
    free(r->host);
    free(r->name);
    free(r->full_name);
    free(r->tag);
    free(r->base);
    free(r->basic);
    free(r->authority);
    free(r->authorization);
    free(r->location);
    free(r->challenge);
    buf_release(&r->body);
    free(r);
}

const char *
registry_name(const struct registry *r)
{
    return r->full_name;
}

/* ---- requests ---- */

struct registry_request {
    const char *method, *url, *type;
    const struct registry_blob *blob; /* NULL: no body */
};

static size_t
registry_on_body(char *data, size_t size, size_t count, void *ctx)
{
    buf_append(ctx, data, size * count);
    return size * count;
}

/* Keeps the first Location and WWW-Authenticate of an answer. */
static size_t
registry_on_header(char *data, size_t size, size_t count, void *ctx)
{
    struct registry *r = ctx;
    CLEANUP_FREE char *line = xasprintf("%.*s", (int)(size * count), data);
    char **to = strncasecmp(line, "Location:", 9) == 0 ? &r->location
                : strncasecmp(line, "WWW-Authenticate:", 17) == 0
                    ? &r->challenge
                    : NULL;

    if (to != NULL && *to == NULL)
        sscanf(line, "%*[^:]: %m[^\r\n]", to);
    return size * count;
}

/* A refused option would be our mistake, and shows as a failed request. */
static void
registry_set(struct registry *r, const struct registry_request *q,
             struct curl_slist *headers)
{
    curl_easy_reset(r->easy);
    curl_easy_setopt(r->easy, CURLOPT_URL, q->url);
    curl_easy_setopt(r->easy, CURLOPT_PROTOCOLS_STR, TRANSPORT_PROTOCOLS);
    curl_easy_setopt(r->easy, CURLOPT_CUSTOMREQUEST, q->method);
    curl_easy_setopt(r->easy, CURLOPT_NOBODY,
                     strcmp(q->method, "HEAD") == 0 ? 1L : 0L);
    curl_easy_setopt(r->easy, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(r->easy, CURLOPT_WRITEFUNCTION, registry_on_body);
    curl_easy_setopt(r->easy, CURLOPT_WRITEDATA, &r->body);
    curl_easy_setopt(r->easy, CURLOPT_HEADERFUNCTION, registry_on_header);
    curl_easy_setopt(r->easy, CURLOPT_HEADERDATA, r);
    curl_easy_setopt(r->easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(r->easy, CURLOPT_TIMEOUT, REGISTRY_TIMEOUT_S);
    if (registry_is_local(r->host))
        curl_easy_setopt(r->easy, CURLOPT_PROXY, "");
    if (r->authority != NULL)
        curl_easy_setopt(r->easy, CURLOPT_CAINFO, r->authority);
    if (q->blob != NULL && q->blob->file != NULL) {
        rewind(q->blob->file);
        curl_easy_setopt(r->easy, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(r->easy, CURLOPT_READDATA, q->blob->file);
        curl_easy_setopt(r->easy, CURLOPT_INFILESIZE_LARGE,
                         (curl_off_t)q->blob->len);
    } else if (q->blob != NULL) {
        curl_easy_setopt(r->easy, CURLOPT_POSTFIELDSIZE, q->blob->len);
        curl_easy_setopt(r->easy, CURLOPT_POSTFIELDS, q->blob->text);
    }
}

static int
registry_send(struct registry *r, const struct registry_request *q,
              struct error *err)
{
    CLEANUP_FREE char *type =
        xasprintf("Content-Type: %s",
                  q->type == NULL ? "application/octet-stream" : q->type);
    struct curl_slist *headers = curl_slist_append(NULL, "Expect:");
    CURLcode code;

    if (q->blob != NULL)
        headers = curl_slist_append(headers, type);
    if (r->authorization != NULL)
        headers = curl_slist_append(headers, r->authorization);
    buf_reset(&r->body);
    free(TAKE(r->location));
    free(TAKE(r->challenge));
    registry_set(r, q, headers);
    code = curl_easy_perform(r->easy);
    curl_slist_free_all(headers);
    if (code != CURLE_OK)
        return error_set(err, ERROR_ENVIRONMENT, "registry '%s': %s", r->host,
                         curl_easy_strerror(code));
    curl_easy_getinfo(r->easy, CURLINFO_RESPONSE_CODE, &r->status);
    return 0;
}

/* ---- who we are ---- */

/* KEY="VALUE" of a challenge; "" when it is not there.  The caller frees. */
static char *
registry_part(const char *challenge, const char *key)
{
    CLEANUP_FREE char *begin = xasprintf("%s=\"", key);
    const char *value = strstr(challenge, begin);

    if (value == NULL)
        return xstrdup("");
    value += strlen(begin);
    return xasprintf("%.*s", (int)strcspn(value, "\""), value);
}

static int
registry_get_token(struct registry *r, struct error *err)
{
    CLEANUP_FREE char *realm = registry_part(r->challenge, "realm");
    CLEANUP_FREE char *service = registry_part(r->challenge, "service");
    char *service_code = curl_easy_escape(r->easy, service, 0);
    CLEANUP_FREE char *url = xasprintf(
        "%s%sservice=%s&scope=repository:%s:pull,push", realm,
        strchr(realm, '?') == NULL ? "?" : "&", service_code, r->name);
    const struct registry_request q = {.method = "GET", .url = url};
    const char *token;
    json_t *answer;

    curl_free(service_code);
    free(r->authorization);
    r->authorization = r->basic == NULL ? NULL : xstrdup(r->basic);
    if (registry_send(r, &q, err) < 0)
        return -1;
    answer = json_loads(buf_text(&r->body), 0, NULL);
    token = json_get_string(answer, "token");
    if (token == NULL)
        token = json_get_string(answer, "access_token");
    free(r->authorization);
    r->authorization =
        token == NULL ? NULL : xasprintf("Authorization: Bearer %s", token);
    json_decref(answer);
    return 0;
}

static int
registry_call(struct registry *r, const struct registry_request *q,
              struct error *err)
{
    if (registry_send(r, q, err) < 0)
        return -1;
    if (r->status != 401 || r->challenge == NULL)
        return 0;
    if (strncmp(r->challenge, "Bearer ", 7) == 0) {
        if (registry_get_token(r, err) < 0)
            return -1;
    } else {
        free(r->authorization);
        r->authorization = r->basic == NULL ? NULL : xstrdup(r->basic);
    }
    return registry_send(r, q, err);
}

static int
registry_refused(const struct registry *r, const char *what, struct error *err)
{
    return error_set(
        err, ERROR_ENVIRONMENT, "registry '%s': %s: status %ld: %.200s%s",
        r->host, what, r->status, buf_text(&r->body),
        r->status == 401 && r->basic == NULL
            ? " (log in to it with 'docker login' or 'podman login')"
            : "");
}

static int
registry_greet(struct registry *r, struct error *err)
{
    CLEANUP_FREE char *url =
        xasprintf("%.*s", (int)(strlen(r->base) - strlen(r->name)), r->base);
    const struct registry_request q = {.method = "GET", .url = url};

    return registry_call(r, &q, err);
}

/* A registry of this host may have no TLS.  One that has it answers 400 to a
 * request without, or ends the connection: no secret was in that request. */
int
registry_check(struct registry *r, struct error *err)
{
    int rc = registry_greet(r, err);

    if (r->unsure && (rc < 0 || r->status == 400)) {
        free(r->base);
        r->base = xasprintf("https://%s/v2/%s", r->host, r->name);
        rc = registry_greet(r, err);
    }
    if (rc == 0 && r->status != 200)
        return registry_refused(r, "is it a registry?", err);
    return rc;
}

/* ---- content ---- */

int
registry_put_blob(struct registry *r, const struct registry_blob *b,
                  struct error *err)
{
    static const struct registry_blob nothing = {.text = ""};
    CLEANUP_FREE char *there = xasprintf("%s/blobs/%s", r->base, b->digest);
    CLEANUP_FREE char *begin = xasprintf("%s/blobs/uploads/", r->base);
    struct registry_request q = {.method = "HEAD", .url = there};
    CLEANUP_FREE char *to = NULL;
    const char *host = strstr(r->base, "://") + 3;

    if (registry_call(r, &q, err) < 0)
        return -1;
    if (r->status == 200)
        return 0;
    q = (struct registry_request){
        .method = "POST", .url = begin, .blob = &nothing};
    if (registry_call(r, &q, err) < 0)
        return -1;
    if (r->status != 202 || r->location == NULL)
        return registry_refused(r, "begin of an upload", err);
    to = xasprintf(
        "%.*s%s%sdigest=%s",
        r->location[0] == '/' ? (int)(host + strcspn(host, "/") - r->base) : 0,
        r->base, r->location, strchr(r->location, '?') == NULL ? "?" : "&",
        b->digest);
    /* Some have another host for uploads, which knows us by the address. */
    if (strncmp(to, r->base, (size_t)(host + strcspn(host, "/") - r->base)) !=
        0) {
        free(r->authorization);
        r->authorization = NULL;
    }
    q = (struct registry_request){.method = "PUT", .url = to, .blob = b};
    if (registry_call(r, &q, err) < 0)
        return -1;
    return r->status == 201 ? 0 : registry_refused(r, "upload", err);
}

int
registry_put_manifest(struct registry *r, const char *type, const char *text,
                      struct error *err)
{
    CLEANUP_FREE char *url = xasprintf("%s/manifests/%s", r->base, r->tag);
    const struct registry_blob blob = {.text = text, .len = (long)strlen(text)};
    const struct registry_request q = {
        .method = "PUT", .url = url, .type = type, .blob = &blob};

    if (registry_call(r, &q, err) < 0)
        return -1;
    return r->status == 201 ? 0 : registry_refused(r, "manifest", err);
}
