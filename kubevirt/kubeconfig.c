/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: all files of the list are read; the context is looked for in
 * them, then its cluster and its user, each in the first file that has it.
 *
 * Failure modes: a file of $KUBECONFIG that is not there is skipped, as kubectl
 * does it, one that was named is an error.  What we cannot do (impersonation,
 * the old auth-provider) is refused: silence would act as somebody else.
 */
#include "config.h"

#include <openssl/evp.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "kubevirt/kubeconfig.h"

#define KUBECONFIG_FILE_BYTES_MAX (8u << 20)

struct kubeconfig_file {
    char *path, *dir;
    json_t *root;
};

struct kubeconfig_files {
    struct kubeconfig_file files[KUBECONFIG_FILES_MAX];
    unsigned count;
};

static void
kubeconfig_files_release(struct kubeconfig_files *f)
{
    for (unsigned i = 0; i < f->count; i++) {
        free(f->files[i].path);
        free(f->files[i].dir);
        json_decref(f->files[i].root);
    }
    f->count = 0;
}

/* ---- files ---- */

/* kubectl takes a file without content for one without contexts. */
static bool
kubeconfig_is_blank(const char *text)
{
    if (strncmp(text, "\xef\xbb\xbf", 3) == 0)
        text += 3;
    for (; *text != '\0'; text += strcspn(text, "\n"), text += *text != '\0') {
        text += strspn(text, " \t\r");
        if (strchr("#\n", *text) == NULL && strncmp(text, "---", 3) != 0)
            return false;
    }
    return true;
}

static int
kubeconfig_read(struct kubeconfig_files *f, const char *path, struct error *err)
{
    struct kubeconfig_file *file = &f->files[f->count];
    const char *slash = strrchr(path, '/');
    size_t len = 0;
    CLEANUP_FREE char *text = NULL;

    if (f->count == KUBECONFIG_FILES_MAX)
        return error_set(err, ERROR_CONFIG, "KUBECONFIG: more than %d files",
                         KUBECONFIG_FILES_MAX);
    text = file_read(path, KUBECONFIG_FILE_BYTES_MAX, &len, err);
    if (text == NULL)
        return -1;
    if (kubeconfig_is_blank(text))
        file->root = json_object();
    else
        file->root = yaml_load_text(path, text, len, err);
    if (file->root == NULL)
        return -1;
    file->path = xstrdup(path);
    file->dir = slash == NULL ? xstrdup(".")
                              : xasprintf("%.*s", (int)(slash - path), path);
    f->count++;
    if (!json_is_object(file->root))
        return error_set(err, ERROR_CONFIG, "'%s' is not a kubeconfig", path);
    return 0;
}

static int
kubeconfig_read_list(struct kubeconfig_files *f, const char *list,
                     struct error *err)
{
    while (*list != '\0') {
        size_t len = strcspn(list, ":");
        CLEANUP_FREE char *path = xasprintf("%.*s", (int)len, list);

        if (len > 0 && path_exists(path) && kubeconfig_read(f, path, err) < 0)
            return -1;
        list += len + (list[len] == ':');
    }
    return 0;
}

/* ---- what stands in them ---- */

/* NULL for what is absent or empty. */
static int
kubeconfig_text(const json_t *object, const char *key, const char **ret,
                struct error *err)
{
    const json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_null(value) && !json_is_string(value))
        return error_set(err, ERROR_CONFIG, "%s must be text: put it in quotes",
                         key);
    *ret = json_string_value(value);
    if (*ret != NULL && **ret == '\0')
        *ret = NULL;
    return 0;
}

static int
kubeconfig_copy(const json_t *object, const char *key, char **ret,
                struct error *err)
{
    const char *text;

    if (kubeconfig_text(object, key, &text, err) < 0)
        return -1;
    *ret = text == NULL ? NULL : xstrdup(text);
    return 0;
}

/* The object 'kind' of the first entry with that name, and its file. */
static const json_t *
kubeconfig_find(const struct kubeconfig_files *f, const char *list,
                const char *kind, const char *name,
                const struct kubeconfig_file **ret_file)
{
    for (unsigned i = 0; i < f->count; i++) {
        const json_t *entries = json_object_get(f->files[i].root, list), *entry;
        size_t k;

        json_array_foreach (entries, k, entry) {
            if (!json_get_is(entry, "name", name))
                continue;
            *ret_file = &f->files[i];
            return json_object_get(entry, kind);
        }
    }
    return NULL;
}

static void
kubeconfig_list_names(const struct kubeconfig_files *f, const char *list,
                      struct buf *out)
{
    for (unsigned i = 0; i < f->count; i++) {
        const json_t *entries = json_object_get(f->files[i].root, list), *entry;
        size_t k;

        json_array_foreach (entries, k, entry) {
            const char *name = json_get_string(entry, "name");

            if (name != NULL)
                buf_printf(out, "%s%s", out->len == 0 ? "" : ", ", name);
        }
    }
}

static char *
kubeconfig_path(const struct kubeconfig_file *file, const char *path)
{
    return path[0] == '/' ? xstrdup(path) : xasprintf("%s/%s", file->dir, path);
}

static char *
kubeconfig_decode(const char *text)
{
    size_t len = strlen(text);
    CLEANUP_FREE unsigned char *data = xcalloc(1, len + 1);
    EVP_ENCODE_CTX *ctx = EVP_ENCODE_CTX_new();
    int n = 0, rest = 0;
    bool good;

    if (ctx == NULL)
        arena_out_of_memory(len);
    EVP_DecodeInit(ctx);
    good = EVP_DecodeUpdate(ctx, data, &n, (const unsigned char *)text,
                            (int)len) >= 0 &&
           EVP_DecodeFinal(ctx, data + n, &rest) == 1 && n + rest > 0 &&
           memchr(data, '\0', (size_t)(n + rest)) == NULL;
    EVP_ENCODE_CTX_free(ctx);
    if (!good)
        return NULL;
    data[n + rest] = '\0';
    return (char *)TAKE(data);
}

/* 'KEY-data' in base64, which wins, or the file that 'KEY' names. */
static int
kubeconfig_pem(const struct kubeconfig_file *file, const json_t *object,
               const char *key, char **ret, struct error *err)
{
    CLEANUP_FREE char *data_key = xasprintf("%s-data", key), *path = NULL;
    const char *data, *name;
    size_t len;

    if (kubeconfig_text(object, data_key, &data, err) < 0 ||
        kubeconfig_text(object, key, &name, err) < 0)
        return -1;
    if (data == NULL && name == NULL)
        return 0;
    if (data == NULL) {
        path = kubeconfig_path(file, name);
        *ret = file_read(path, KUBECONFIG_FILE_BYTES_MAX, &len, err);
        return *ret == NULL ? error_wrap(err, "%s", key) : 0;
    }
    *ret = kubeconfig_decode(data);
    return *ret != NULL
               ? 0
               : error_set(err, ERROR_CONFIG, "%s is not base64", data_key);
}

/* ---- cluster ---- */

static int
kubeconfig_take_server(struct kubeconfig *c, const char *server,
                       struct error *err)
{
    size_t len = server == NULL ? 0 : strlen(server);

    if (len == 0)
        return error_set(err, ERROR_CONFIG, "no server");
    while (len > 0 && server[len - 1] == '/')
        len--;
    c->server = strstr(server, "://") != NULL
                    ? xasprintf("%.*s", (int)len, server)
                    : xasprintf("https://%.*s", (int)len, server);
    if (strncmp(c->server, "https://", 8) == 0 ||
        strncmp(c->server, "http://", 7) == 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "server: '%.200s' is not an http or https address",
                     server);
}

#define KUBECONFIG_EXEC_EXTENSION "client.authentication.k8s.io/exec"

static json_t *
kubeconfig_exec_config(const json_t *cluster)
{
    const json_t *one = json_array_find(json_object_get(cluster, "extensions"),
                                        "name", KUBECONFIG_EXEC_EXTENSION);

    return json_incref(json_object_get(one, "extension"));
}

static int
kubeconfig_take_cluster(struct kubeconfig *c,
                        const struct kubeconfig_file *file,
                        const json_t *cluster, struct error *err)
{
    const char *server;

    c->insecure = json_get_bool(cluster, "insecure-skip-tls-verify");
    c->exec_config = kubeconfig_exec_config(cluster);
    if (kubeconfig_text(cluster, "server", &server, err) < 0 ||
        kubeconfig_take_server(c, server, err) < 0 ||
        kubeconfig_copy(cluster, "tls-server-name", &c->server_name, err) < 0 ||
        kubeconfig_copy(cluster, "proxy-url", &c->proxy, err) < 0 ||
        kubeconfig_pem(file, cluster, "certificate-authority", &c->ca_pem,
                       err) < 0)
        return -1;
    return 0;
}

/* ---- user ---- */

static int
kubeconfig_take_exec(struct kubeconfig *c, const struct kubeconfig_file *file,
                     const json_t *exec, struct error *err)
{
    const char *command, *mode;

    if (!json_is_object(exec))
        return 0;
    if (kubeconfig_text(exec, "command", &command, err) < 0 ||
        kubeconfig_text(exec, "interactiveMode", &mode, err) < 0)
        return error_wrap(err, "exec");
    if (command == NULL)
        return error_set(err, ERROR_CONFIG, "exec: no command");
    if (mode != NULL && strcmp(mode, "Always") == 0)
        return error_set(
            err, ERROR_CONFIG,
            "exec: '%.100s' must run in a terminal (interactiveMode: Always), "
            "which Ordeal does not give it",
            command);
    c->exec = json_deep_copy(exec);
    if (strchr(command, '/') != NULL) {
        CLEANUP_FREE char *path = kubeconfig_path(file, command);

        json_object_set_new(c->exec, "command", json_string(path));
    }
    return 0;
}

static int
kubeconfig_take_user(struct kubeconfig *c, const struct kubeconfig_file *file,
                     const json_t *user, struct error *err)
{
    static const char *const refused[] = {"auth-provider", "as", "as-uid",
                                          "as-groups", "as-user-extra"};
    const char *token_file;

    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        if (json_object_get(user, refused[i]) != NULL)
            return error_set(err, ERROR_CONFIG,
                             "%s is not supported: use a token, a certificate "
                             "or exec",
                             refused[i]);
    if (kubeconfig_pem(file, user, "client-certificate", &c->certificate_pem,
                       err) < 0 ||
        kubeconfig_pem(file, user, "client-key", &c->key_pem, err) < 0 ||
        kubeconfig_copy(user, "token", &c->token, err) < 0 ||
        kubeconfig_text(user, "tokenFile", &token_file, err) < 0 ||
        kubeconfig_copy(user, "username", &c->user, err) < 0 ||
        kubeconfig_copy(user, "password", &c->password, err) < 0 ||
        kubeconfig_take_exec(c, file, json_object_get(user, "exec"), err) < 0)
        return -1;
    if (token_file != NULL)
        c->token_file = kubeconfig_path(file, token_file);
    if ((c->certificate_pem == NULL) != (c->key_pem == NULL))
        return error_set(
            err, ERROR_CONFIG,
            "client-certificate and client-key must be given together");
    return 0;
}

/* ---- the context ---- */

static int
kubeconfig_take_context(struct kubeconfig *c, const struct kubeconfig_files *f,
                        const char *name, struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = 300};
    const struct kubeconfig_file *file = NULL, *other = NULL;
    const json_t *context =
                     kubeconfig_find(f, "contexts", "context", name, &file),
                 *cluster = NULL, *user = NULL;
    const char *cluster_name, *user_name, *space;

    kubeconfig_list_names(f, "contexts", &names);
    if (!json_is_object(context))
        return error_set(err, ERROR_CONFIG,
                         "kubeconfig: no context '%.100s'; there are: %s", name,
                         names.len == 0 ? "none" : buf_text(&names));
    c->origin = xasprintf("context '%s' of '%s'", name, file->path);
    c->context = xstrdup(name);
    if (kubeconfig_text(context, "cluster", &cluster_name, err) < 0 ||
        kubeconfig_text(context, "user", &user_name, err) < 0 ||
        kubeconfig_text(context, "namespace", &space, err) < 0)
        return error_wrap(err, "%s", c->origin);
    c->name_space = xstrdup(space == NULL ? "default" : space);
    if (cluster_name != NULL)
        cluster =
            kubeconfig_find(f, "clusters", "cluster", cluster_name, &other);
    if (!json_is_object(cluster))
        return error_set(err, ERROR_CONFIG, "%s: no cluster '%.100s'",
                         c->origin, cluster_name == NULL ? "" : cluster_name);
    if (kubeconfig_take_cluster(c, other, cluster, err) < 0)
        return error_wrap(err, "'%s': cluster '%s'", other->path, cluster_name);
    if (user_name == NULL)
        return 0;
    user = kubeconfig_find(f, "users", "user", user_name, &other);
    if (other == NULL || user == NULL)
        return error_set(err, ERROR_CONFIG, "%s: no user '%.100s'", c->origin,
                         user_name);
    if (kubeconfig_take_user(c, other, user, err) < 0)
        return error_wrap(err, "'%s': user '%s'", other->path, user_name);
    return 0;
}

static int
kubeconfig_choose(struct kubeconfig *c, const struct kubeconfig_files *f,
                  const char *context, struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = 300};

    for (unsigned i = 0; context == NULL && i < f->count; i++)
        if (kubeconfig_text(f->files[i].root, "current-context", &context,
                            err) < 0)
            return error_wrap(err, "'%s'", f->files[i].path);
    if (context != NULL)
        return kubeconfig_take_context(c, f, context, err);
    kubeconfig_list_names(f, "contexts", &names);
    return error_set(err, ERROR_CONFIG,
                     "'%s': no current-context; choose one of: %s",
                     f->files[0].path,
                     names.len == 0 ? "(there is none)" : buf_text(&names));
}

/* ---- in a pod ---- */

int
kubeconfig_load_pod(struct kubeconfig *ret, const char *dir, struct error *err)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"),
               *port = getenv("KUBERNETES_SERVICE_PORT");
    CLEANUP_FREE char *ca = xasprintf("%s/ca.crt", dir);
    CLEANUP_FREE char *space = xasprintf("%s/namespace", dir);
    struct kubeconfig c = {0};
    size_t len = 0;
    bool ipv6;

    if (host == NULL || port == NULL || !path_exists(ca))
        return error_set(err, ERROR_CONFIG,
                         "no Kubernetes cluster is configured: there is "
                         "neither a file of KUBECONFIG nor ~/.kube/config, and "
                         "this is no pod with a service account");
    ipv6 = strchr(host, ':') != NULL;
    c.ca_pem = file_read(ca, KUBECONFIG_FILE_BYTES_MAX, &len, err);
    c.name_space = file_read(space, 256, &len, err);
    if (c.ca_pem == NULL || c.name_space == NULL) {
        kubeconfig_release(&c);
        return error_wrap(err, "service account");
    }
    c.name_space[strcspn(c.name_space, " \r\n")] = '\0';
    c.origin = xasprintf("the service account in '%s'", dir);
    c.server =
        xasprintf(ipv6 ? "https://[%s]:%s" : "https://%s:%s", host, port);
    c.token_file = xasprintf("%s/token", dir);
    *ret = c;
    return 0;
}

/* ---- all of it ---- */

static int
kubeconfig_read_all(struct kubeconfig_files *f, const char *path,
                    struct error *err)
{
    const char *list = getenv("KUBECONFIG"), *home = getenv("HOME");
    CLEANUP_FREE char *own = NULL;

    if (path != NULL)
        return kubeconfig_read(f, path, err);
    if (list != NULL && list[0] != '\0')
        return kubeconfig_read_list(f, list, err);
    if (home == NULL)
        return 0;
    own = xasprintf("%s/.kube/config", home);
    return path_exists(own) ? kubeconfig_read(f, own, err) : 0;
}

static int
kubeconfig_load_files(struct kubeconfig *ret, const struct kubeconfig_files *f,
                      const char *context, struct error *err)
{
    struct kubeconfig c = {0};

    if (f->count == 0)
        return kubeconfig_load_pod(ret, KUBECONFIG_POD_DIR, err);
    if (kubeconfig_choose(&c, f, context, err) < 0) {
        kubeconfig_release(&c);
        return -1;
    }
    c.files = json_array();
    for (unsigned i = 0; i < f->count; i++) {
        CLEANUP_FREE char *here =
            f->files[i].path[0] == '/' ? NULL : getcwd(NULL, 0);

        json_array_append_new(c.files,
                              json_sprintf("%s%s%s", here ? here : "",
                                           here ? "/" : "", f->files[i].path));
    }
    *ret = c;
    return 0;
}

int
kubeconfig_load(struct kubeconfig *ret, const char *path, const char *context,
                struct error *err)
{
    CLEANUP(kubeconfig_files_release)
    struct kubeconfig_files files = {.count = 0};

    if (kubeconfig_read_all(&files, path, err) < 0)
        return -1;
    return kubeconfig_load_files(ret, &files, context, err);
}

json_t *
kubeconfig_remember(const struct kubeconfig *c)
{
    return json_pack("{s:s, s:O*, s:s*}", "server", c->server, "files",
                     c->files, "context", c->context);
}

int
kubeconfig_load_again(struct kubeconfig *ret, const json_t *remembered,
                      struct error *err)
{
    CLEANUP(kubeconfig_files_release)
    struct kubeconfig_files files = {.count = 0};
    const char *context = json_get_string(remembered, "context");
    const char *server = json_get_string(remembered, "server");
    struct kubeconfig c;
    const json_t *path;
    size_t i;

    json_array_foreach (json_object_get(remembered, "files"), i, path)
        if (path_exists(json_string_value(path)) &&
            kubeconfig_read(&files, json_string_value(path), err) < 0)
            return -1;
    if (kubeconfig_load_files(&c, &files, context, err) < 0)
        return -1;
    if (server != NULL && strcmp(server, c.server) == 0) {
        *ret = c;
        return 0;
    }
    error_set(err, ERROR_ENVIRONMENT,
              "it was made at '%.150s', and %s leads to '%.150s'",
              server == NULL ? "" : server, c.origin, c.server);
    kubeconfig_release(&c);
    return -1;
}

static void
kubeconfig_wipe(char *secret)
{
    if (secret != NULL)
        explicit_bzero(secret, strlen(secret));
    free(secret);
}

void
kubeconfig_release(struct kubeconfig *c)
{
    free(c->origin);
    free(c->server);
    free(c->server_name);
    free(c->proxy);
    free(c->ca_pem);
    free(c->name_space);
    free(c->certificate_pem);
    kubeconfig_wipe(c->key_pem);
    kubeconfig_wipe(c->token);
    free(c->token_file);
    free(c->user);
    kubeconfig_wipe(c->password);
    json_decref(c->exec);
    json_decref(c->exec_config);
    json_decref(c->files);
    free(c->context);
    *c = (struct kubeconfig){0};
}
