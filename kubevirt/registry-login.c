/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <jansson.h>
#include <openssl/evp.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "kubevirt/registry-login.h"

#define LOGIN_FILE_BYTES_MAX (1u << 20)
#define LOGIN_PROGRAM_NS (60 * NS_PER_S)
#define LOGIN_PLACES 3
#define LOGIN_HUB_API "registry-1.docker.io"

/* $VARIABLE, or HOME/OTHERWISE where that is given, and the name in it. */
static char *
login_place(const char *variable, const char *otherwise, const char *name)
{
    const char *dir = getenv(variable), *home = getenv("HOME");

    if (dir != NULL && dir[0] != '\0')
        return xasprintf("%s%s", dir, name);
    return otherwise == NULL || home == NULL
               ? NULL
               : xasprintf("%s/%s%s", home, otherwise, name);
}

static json_t *
login_read(const char *path)
{
    struct error ignored;
    size_t len = 0;
    char *text = path != NULL && path_exists(path)
                     ? file_read(path, LOGIN_FILE_BYTES_MAX, &len, &ignored)
                     : NULL;
    json_t *config = text == NULL ? NULL : json_loadb(text, len, 0, NULL);

    if (text != NULL)
        explicit_bzero(text, len);
    free(text);
    return config;
}

static char *
login_header(const char *user, const char *password)
{
    CLEANUP_FREE char *text = xasprintf("%s:%s", user, password);
    size_t len = strlen(text);
    CLEANUP_FREE char *code = xcalloc(1, len / 3 * 4 + 5);

    EVP_EncodeBlock((unsigned char *)code, (unsigned char *)text, (int)len);
    explicit_bzero(text, len);
    return xasprintf("Authorization: Basic %s", code);
}

/* docker-credential-HELPER reads the host and prints the password. */
static char *
login_ask(const char *helper, const char *host)
{
    CLEANUP_FREE char *program = xasprintf("docker-credential-%s", helper);
    const char *const argv[] = {program, "get", NULL};
    const struct process_options o = {
        .input = host, .input_len = strlen(host), .output_max = 1u << 16};
    CLEANUP(process_result_release) struct process_result r;
    const char *user, *password;
    struct error err;
    char *ret = NULL;
    json_t *answer;

    process_result_init(&r);
    if (process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + LOGIN_PROGRAM_NS, &r,
                    &err) < 0) {
        log_warning("image", "%s: %s, continuing", program, err.text);
        return NULL;
    }
    answer = json_loads(buf_text(&r.out), 0, NULL);
    user = json_get_string(answer, "Username");
    password = json_get_string(answer, "Secret");
    if (r.status == 0 && user != NULL && password != NULL)
        ret = login_header(user, password);
    json_decref(answer);
    if (r.out.data != NULL)
        explicit_bzero(r.out.data, r.out.len);
    return ret;
}

const char *
registry_api_host(const char *host)
{
    return strcmp(host, "docker.io") == 0 ||
                   strcmp(host, "index.docker.io") == 0
               ? LOGIN_HUB_API
               : host;
}

/* Docker files its login to Docker Hub under a URL, and Podman under a name. */
static char *
login_in(const json_t *config, const char *host)
{
    bool hub = strcmp(registry_api_host(host), LOGIN_HUB_API) == 0;
    CLEANUP_FREE char *url = xasprintf("https://%s", host);
    const char *const keys[] = {hub ? "https://index.docker.io/v1/" : host,
                                hub ? "docker.io" : url, host};
    const char *store = json_get_string(config, "credsStore");

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *auth =
            json_get_string(json_get_path(config, "auths", keys[i]), "auth");
        const char *helper =
            json_get_string(json_object_get(config, "credHelpers"), keys[i]);

        if (auth != NULL)
            return xasprintf("Authorization: Basic %s", auth);
        if (helper != NULL)
            return login_ask(helper, keys[i]);
    }
    return store == NULL ? NULL : login_ask(store, keys[0]);
}

char *
registry_login(const char *host)
{
    char *const places[LOGIN_PLACES] = {
        login_place("REGISTRY_AUTH_FILE", NULL, ""),
        login_place("DOCKER_CONFIG", ".docker", "/config.json"),
        login_place("XDG_RUNTIME_DIR", NULL, "/containers/auth.json")};
    char *ret = NULL;

    for (size_t i = 0; i < LOGIN_PLACES; i++) {
        json_t *config = ret == NULL ? login_read(places[i]) : NULL;

        if (config != NULL)
            ret = login_in(config, host);
        json_decref(config);
        free(places[i]);
    }
    return ret;
}

char *
registry_authority(const char *host)
{
    char *const dirs[LOGIN_PLACES] = {
        login_place("XDG_CONFIG_HOME", ".config", "/containers"),
        xstrdup("/etc/containers"), xstrdup("/etc/docker")};
    char *ret = NULL;

    for (size_t i = 0; i < LOGIN_PLACES; i++) {
        char *path = dirs[i] == NULL || ret != NULL
                         ? NULL
                         : xasprintf("%s/certs.d/%s/ca.crt", dirs[i], host);

        if (path != NULL && path_exists(path))
            ret = TAKE(path);
        free(path);
        free(dirs[i]);
    }
    return ret;
}
