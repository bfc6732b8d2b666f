/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a token of the kubeconfig, or one read from its file; else what
 * the program of 'exec' printed, until shortly before it expires.
 *
 * Failure modes: a program that is not there, fails, takes too long or prints
 * something else is an error with its own first words; what it printed on
 * standard output is never shown.
 */
#include "config.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "kubevirt/credentials.h"

#define CREDENTIALS_TOKEN_BYTES_MAX (64u << 10)
#define CREDENTIALS_EXEC_TIMEOUT_NS (60 * NS_PER_S)
#define CREDENTIALS_EXEC_BYTES_MAX (1u << 20)
/* A request that is under way should not outlive its credentials. */
#define CREDENTIALS_EARLY_NS (15 * NS_PER_S)

extern char **environ;

void
credentials_release(struct credentials *c)
{
    char *const secrets[] = {c->header, c->key_pem};

    for (size_t i = 0; i < ARRAY_LEN(secrets); i++)
        if (secrets[i] != NULL)
            explicit_bzero(secrets[i], strlen(secrets[i]));
    free(c->header);
    free(c->certificate_pem);
    free(c->key_pem);
    *c = (struct credentials){0};
}

void
credentials_init(struct credential_source *s, const struct kubeconfig *c)
{
    *s = (struct credential_source){.config = c};
    pthread_mutex_init(&s->lock, NULL);
}

void
credentials_end(struct credential_source *s)
{
    credentials_release(&s->printed);
    pthread_mutex_destroy(&s->lock);
}

bool
credentials_time(const char *text, int64_t *ret_wall_ns)
{
    struct tm tm = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    int hours, minutes, used = 0;
    int64_t wall_s;
    char sign;

    if (rest == NULL)
        return false;
    if (*rest == '.')
        rest += 1 + strspn(rest + 1, "0123456789");
    wall_s = timegm(&tm);
    if (strcmp(rest, "Z") != 0 && strcmp(rest, "z") != 0) {
        if (sscanf(rest, "%c%2d:%2d%n", &sign, &hours, &minutes, &used) != 3 ||
            rest[used] != '\0' || strchr("+-", sign) == NULL)
            return false;
        wall_s -= (sign == '+' ? 1 : -1) * (hours * 60 + minutes) * 60;
    }
    /* Some write the year 9999 for "never", which has no nanoseconds. */
    if (wall_s > INT64_MAX / NS_PER_S)
        *ret_wall_ns = INT64_MAX;
    else
        *ret_wall_ns = wall_s < 0 ? 0 : wall_s * NS_PER_S;
    return true;
}

static void
credentials_set(struct credentials *ret, const char *token,
                const char *certificate, const char *key)
{
    ret->header =
        token == NULL ? NULL : xasprintf("Authorization: Bearer %s", token);
    ret->certificate_pem = xstrdup_or_null(certificate);
    ret->key_pem = xstrdup_or_null(key);
}

/* ---- a program ---- */

static bool
credentials_is_set(const char *const *environment, size_t count,
                   const char *entry)
{
    size_t len = strcspn(entry, "=") + 1;

    for (size_t i = 0; i < count; i++)
        if (strncmp(environment[i], entry, len) == 0)
            return true;
    return false;
}

/* The cluster, for programs that log in to it by its address. */
static json_t *
credentials_cluster(const struct kubeconfig *c)
{
    json_t *ret = json_pack("{s:s, s:s*, s:s*, s:b, s:O*}", "server", c->server,
                            "tls-server-name", c->server_name, "proxy-url",
                            c->proxy, "insecure-skip-tls-verify", c->insecure,
                            "config", c->exec_config);
    size_t len = c->ca_pem == NULL ? 0 : strlen(c->ca_pem);
    CLEANUP_FREE char *code = xcalloc(1, len / 3 * 4 + 5);

    EVP_EncodeBlock((unsigned char *)code, (unsigned char *)c->ca_pem,
                    (int)len);
    if (len > 0)
        json_object_set_new(ret, "certificate-authority-data",
                            json_string(code));
    return ret;
}

/* KUBERNETES_EXEC_INFO, as client.authentication.k8s.io has it. */
static char *
credentials_exec_info(const struct kubeconfig *c)
{
    const char *version = json_get_string(c->exec, "apiVersion");
    json_t *info =
        json_pack("{s:s, s:s, s:{s:b}}", "apiVersion",
                  version == NULL ? "client.authentication.k8s.io/v1" : version,
                  "kind", "ExecCredential", "spec", "interactive", false);
    char *text;

    if (json_get_bool(c->exec, "provideClusterInfo"))
        json_object_set_new(json_object_get(info, "spec"), "cluster",
                            credentials_cluster(c));
    text = json_dumps(info, JSON_COMPACT);
    json_decref(info);
    return text;
}

/* What the kubeconfig adds, what the program is to know, and ours. */
static const char **
credentials_environment(const struct kubeconfig *c, struct arena *a)
{
    const json_t *added = json_object_get(c->exec, "env"), *entry;
    CLEANUP_FREE char *info = credentials_exec_info(c);
    size_t count = 0, n = 0, own, i;
    const char **ret;

    while (environ[count] != NULL)
        count++;
    ret = arena_alloc(a, (count + json_array_size(added) + 2) * sizeof(*ret));
    json_array_foreach (added, i, entry) {
        const char *name = json_get_string(entry, "name");
        const char *value = json_get_string(entry, "value");

        if (name != NULL)
            ret[n++] = arena_printf(a, "%s=%s", name, value ? value : "");
    }
    ret[n++] = arena_printf(a, "KUBERNETES_EXEC_INFO=%s", info);
    own = n;
    for (size_t k = 0; k < count; k++)
        if (!credentials_is_set(ret, own, environ[k]))
            ret[n++] = environ[k];
    return ret;
}

static const char **
credentials_command(const json_t *exec, struct arena *a)
{
    const json_t *args = json_object_get(exec, "args"), *word;
    const char **ret =
        arena_alloc(a, (json_array_size(args) + 2) * sizeof(*ret));
    size_t n = 0, i;

    ret[n++] = json_get_string(exec, "command");
    json_array_foreach (args, i, word)
        if (json_is_string(word))
            ret[n++] = json_string_value(word);
    return ret;
}

static int
credentials_understand(struct credential_source *s, const char *text,
                       struct error *err)
{
    json_t *answer = json_loads(text, 0, NULL);
    const json_t *status = json_object_get(answer, "status");
    const char *token = json_get_string(status, "token");
    const char *certificate = json_get_string(status, "clientCertificateData");
    const char *key = json_get_string(status, "clientKeyData");
    const char *until = json_get_string(status, "expirationTimestamp");
    int rc = 0;

    if (token == NULL && (certificate == NULL || key == NULL))
        rc = error_set(err, ERROR_ENVIRONMENT,
                       "its output is not an ExecCredential with a token, or "
                       "with a certificate and its key");
    else if (until == NULL)
        s->expires_wall_ns = INT64_MAX;
    else if (!credentials_time(until, &s->expires_wall_ns))
        rc = error_set(err, ERROR_ENVIRONMENT,
                       "expirationTimestamp '%.40s' is not a time", until);
    if (rc == 0)
        credentials_set(&s->printed, token, certificate, key);
    json_decref(answer);
    return rc;
}

static int
credentials_run(struct credential_source *s, struct error *err)
{
    const json_t *exec = s->config->exec;
    const char *hint = json_get_string(exec, "installHint");
    struct process_options o = {.output_max = CREDENTIALS_EXEC_BYTES_MAX};
    CLEANUP(process_result_release) struct process_result result;
    CLEANUP(arena_release) struct arena a;
    const char **argv;
    int rc;

    arena_init(&a);
    process_result_init(&result);
    argv = credentials_command(exec, &a);
    o.environment = credentials_environment(s->config, &a);
    rc = process_run(
        argv, &o, clock_now_ns(clock_monotonic()) + CREDENTIALS_EXEC_TIMEOUT_NS,
        &result, err);
    if (rc < 0 && hint != NULL)
        error_set(err, ERROR_ENVIRONMENT, "cannot be started: %.300s", hint);
    else if (rc == 0 && result.status != 0)
        rc = error_set(err, ERROR_ENVIRONMENT, "exit status %d: %.300s",
                       result.status, buf_text(&result.err));
    else if (rc == 0)
        rc = credentials_understand(s, buf_text(&result.out), err);
    if (result.out.data != NULL)
        explicit_bzero(result.out.data, result.out.len);
    return rc < 0 ? error_wrap(err, "credentials by '%s'", argv[0]) : 0;
}

static int
credentials_from_program(struct credential_source *s, bool refused,
                         struct credentials *ret, struct error *err)
{
    int rc = 0;

    pthread_mutex_lock(&s->lock);
    if (refused ||
        s->expires_wall_ns - CREDENTIALS_EARLY_NS < clock_wall_ns()) {
        credentials_release(&s->printed);
        s->expires_wall_ns = 0;
        rc = credentials_run(s, err);
    }
    if (rc == 0)
        *ret = (struct credentials){
            .header = xstrdup_or_null(s->printed.header),
            .certificate_pem = xstrdup_or_null(s->printed.certificate_pem),
            .key_pem = xstrdup_or_null(s->printed.key_pem)};
    pthread_mutex_unlock(&s->lock);
    return rc;
}

/* ---- all kinds ---- */

static char *
credentials_basic(const char *user, const char *password)
{
    CLEANUP_FREE char *text =
        xasprintf("%s:%s", user, password == NULL ? "" : password);
    size_t len = strlen(text);
    CLEANUP_FREE char *code = xcalloc(1, len / 3 * 4 + 5);

    EVP_EncodeBlock((unsigned char *)code, (unsigned char *)text, (int)len);
    explicit_bzero(text, len);
    return xasprintf("Authorization: Basic %s", code);
}

/* A file wins over 'token', which some programs leave there as it was. */
static int
credentials_token(const struct kubeconfig *c, char **ret, struct error *err)
{
    size_t len;

    if (c->token_file == NULL) {
        *ret = xstrdup_or_null(c->token);
        return 0;
    }
    *ret = file_read(c->token_file, CREDENTIALS_TOKEN_BYTES_MAX, &len, err);
    if (*ret == NULL)
        return error_wrap(err, "token");
    (*ret)[strcspn(*ret, " \r\n")] = '\0';
    return 0;
}

int
credentials_get(struct credential_source *s, bool refused,
                struct credentials *ret, struct error *err)
{
    const struct kubeconfig *c = s->config;
    CLEANUP_FREE char *token = NULL;

    if (credentials_token(c, &token, err) < 0)
        return -1;
    if (token == NULL && c->certificate_pem == NULL && c->user == NULL &&
        c->exec != NULL)
        return credentials_from_program(s, refused, ret, err);
    *ret = (struct credentials){0};
    credentials_set(ret, token, c->certificate_pem, c->key_pem);
    if (token == NULL && c->user != NULL)
        ret->header = credentials_basic(c->user, c->password);
    if (token != NULL)
        explicit_bzero(token, strlen(token));
    return 0;
}
