/* SPDX-License-Identifier: Apache-2.0 */
/* Kubeconfigs as people and tools write them, and what is wrong with others. */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "kubevirt/credentials.h"
#include "tests/lib/tap.h"

static struct error err;
static char dir[] = "/tmp/ordeal-kubeconfig-XXXXXX";

static char *
put(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", dir, name);

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0700, &err), &err);
    return path;
}

static void
load(struct kubeconfig *c, const char *text, const char *context)
{
    CLEANUP_FREE char *path = put("config", text);

    err = (struct error){0};
    CHECK_OK(kubeconfig_load(c, path, context, &err), &err);
}

#define CLUSTER "{name: lab, cluster: {server: 'https://10.0.0.1:6443/'}}"
#define HEAD "apiVersion: v1\nkind: Config\ncurrent-context: a\n"
#define CONTEXT "contexts: [{name: a, context: {cluster: lab, user: me}}]\n"
#define CLUSTERS "clusters: [" CLUSTER "]\n"

/* As kubeadm writes it: long base64 in one line, certificates, no token. */
static void
test_certificates_in_the_file(void)
{
    struct kubeconfig c;

    load(&c,
         "apiVersion: v1\r\nclusters:\r\n- cluster:\r\n"
         "    certificate-authority-data: LS0tQ0EtLS0K\r\n"
         "    server: https://lab.example:6443\r\n  name: kubernetes\r\n"
         "contexts:\r\n- context:\r\n    cluster: kubernetes\r\n"
         "    user: kubernetes-admin\r\n"
         "  name: kubernetes-admin@kubernetes\r\n"
         "current-context: kubernetes-admin@kubernetes\r\nkind: Config\r\n"
         "preferences: {}\r\nusers:\r\n- name: kubernetes-admin\r\n  user:\r\n"
         "    client-certificate-data: >-\r\n      Q0VS\r\n      VA==\r\n"
         "    client-key-data: S0VZ\r\n",
         NULL);
    CHECK_STR(c.server, "https://lab.example:6443");
    CHECK_STR(c.ca_pem, "---CA---\n");
    CHECK_STR(c.certificate_pem, "CERT");
    CHECK_STR(c.key_pem, "KEY");
    CHECK_STR(c.name_space, "default");
    CHECK(!c.insecure && c.token == NULL && c.proxy == NULL);
    kubeconfig_release(&c);
}

/* Of several files the first that has a name wins, and paths are relative to
 * the file that has them; one that is not there, or is empty, has no names. */
static void
test_a_list_of_files(void)
{
    CLEANUP_FREE char *a = put("a", "\xef\xbb\xbf"
                                    "current-context: b\n"
                                    "clusters:\n- name: lab\n"
                                    "  cluster: {server: 'http://one/prefix/',"
                                    " proxy-url: 'http://proxy:1',"
                                    " tls-server-name: other}\n");
    CLEANUP_FREE char *b =
        put("b", HEAD CONTEXT
            "clusters: [{name: lab, cluster: {server: 'https://two'}}]\n"
            "users: [{name: me, user: {tokenFile: token}}]\n");
    CLEANUP_FREE char *c_path =
        put("c", "contexts:\n- name: b\n  context: {cluster: lab, user: me, "
                 "namespace: lab-7}\n");
    CLEANUP_FREE char *blank = put("blank", "\n# nothing yet\n");
    CLEANUP_FREE char *list =
        xasprintf(":%s:%s/none:%s:%s:%s", blank, dir, a, b, c_path);
    CLEANUP_FREE char *token = xasprintf("%s/token", dir);
    struct kubeconfig c;

    setenv("KUBECONFIG", list, 1);
    CHECK_OK(kubeconfig_load(&c, NULL, NULL, &err), &err);
    CHECK_STR(c.server, "http://one/prefix");
    CHECK_STR(c.proxy, "http://proxy:1");
    CHECK_STR(c.server_name, "other");
    CHECK_STR(c.token_file, token);
    CHECK_STR(c.name_space, "lab-7");
    CHECK(strstr(c.origin, "context 'b'") != NULL);
    kubeconfig_release(&c);
    CHECK_OK(kubeconfig_load(&c, NULL, "a", &err), &err);
    CHECK_STR(c.name_space, "default");
    kubeconfig_release(&c);
    unsetenv("KUBECONFIG");
}

/* By a process that has another $KUBECONFIG and another choice in it. */
static void
test_a_cluster_is_found_again(void)
{
#define TWO_USERS                                                              \
    "users: [{name: me, user: {token: x}}]\nclusters: [" CLUSTER               \
    ", {name: other, cluster: {server: 'https://other'}}]\n"
    static const char text[] =
        HEAD "contexts: [{name: a, context: {cluster: lab, user: me}}, "
             "{name: b, context: {cluster: other, user: me}}]\n" TWO_USERS;
    CLEANUP_FREE char *path = put("again", text), *other = xstrdup(text);
    json_t *remembered;
    struct kubeconfig c;

    setenv("KUBECONFIG", path, 1);
    CHECK_OK(kubeconfig_load(&c, NULL, NULL, &err), &err);
    remembered = kubeconfig_remember(&c);
    kubeconfig_release(&c);
    unsetenv("KUBECONFIG");
    *strstr(other, "current-context: a") = 'C'; /* no such key any more */
    free(put("again", other));
    CHECK_OK(kubeconfig_load_again(&c, remembered, &err), &err);
    CHECK_STR(c.server, "https://10.0.0.1:6443");
    kubeconfig_release(&c);
    memcpy(strstr(other, "10.0.0.1"), "10.0.0.2", 8);
    free(put("again", other));
    CHECK(kubeconfig_load_again(&c, remembered, &err) < 0);
    CHECK(strstr(err.text, "made at 'https://10.0.0.1:6443', and context 'a'"));
    CHECK(strstr(err.text, "leads to 'https://10.0.0.2:6443'") != NULL);
    json_decref(remembered);
}

/* What the message must name. */
static void
test_what_is_wrong_is_named(void)
{
    static const struct {
        const char *text, *says;
    } cases[] = {
        {"[1]", "not a kubeconfig"},
        {"a: b: c", ":1:"},
        {CLUSTERS CONTEXT, "no current-context; choose one of: a"},
        {"current-context: z\n" CONTEXT, "no context 'z'; there are: a"},
        {HEAD CONTEXT, "no cluster 'lab'"},
        {HEAD CONTEXT CLUSTERS, "no user 'me'"},
        {HEAD CONTEXT CLUSTERS "users: [{name: me, user: {token: 123}}]",
         "token must be text: put it in quotes"},
        {HEAD CONTEXT CLUSTERS
         "users: [{name: me, user: {client-certificate-data: '*'}}]",
         "client-certificate-data is not base64"},
        {HEAD CONTEXT CLUSTERS
         "users: [{name: me, user: {client-certificate-data: 'QQ=='}}]",
         "must be given together"},
        {HEAD CONTEXT CLUSTERS
         "users: [{name: me, user: {client-certificate: gone.pem}}]",
         "gone.pem"},
        {HEAD CONTEXT CLUSTERS "users: [{name: me, user: {as: root}}]",
         "as is not supported"},
        {HEAD CONTEXT CLUSTERS
         "users: [{name: me, user: {exec: {command: x, interactiveMode: "
         "Always}}}]",
         "must run in a terminal"},
        {HEAD CONTEXT "clusters: [{name: lab, cluster: {server: 'ftp://x'}}]",
         "not an http or https address"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *path = put("config", cases[i].text);
        struct kubeconfig c;

        err = (struct error){0};
        CHECK(kubeconfig_load(&c, path, NULL, &err) < 0);
        if (strstr(err.text, cases[i].says) == NULL)
            CHECK_STR(err.text, cases[i].says);
    }
}

static void
test_a_pod_has_a_service_account(void)
{
    struct credential_source s;
    struct credentials now;
    struct kubeconfig c;

    unsetenv("KUBERNETES_SERVICE_HOST");
    CHECK(kubeconfig_load_pod(&c, dir, &err) < 0);
    CHECK(strstr(err.text, "no Kubernetes cluster is configured") != NULL);
    setenv("KUBERNETES_SERVICE_HOST", "fd00::1", 1);
    setenv("KUBERNETES_SERVICE_PORT", "443", 1);
    free(put("ca.crt", "CA"));
    free(put("namespace", "lab\n"));
    free(put("token", "one\n"));
    CHECK_OK(kubeconfig_load_pod(&c, dir, &err), &err);
    CHECK_STR(c.server, "https://[fd00::1]:443");
    CHECK_STR(c.name_space, "lab");
    credentials_init(&s, &c);
    CHECK_OK(credentials_get(&s, false, &now, &err), &err);
    CHECK_STR(now.header, "Authorization: Bearer one");
    credentials_release(&now);
    free(put("token", "two")); /* the kubelet rotates it */
    CHECK_OK(credentials_get(&s, false, &now, &err), &err);
    CHECK_STR(now.header, "Authorization: Bearer two");
    credentials_release(&now);
    credentials_end(&s);
    kubeconfig_release(&c);
}

/* A program is asked once, until its credentials expire or are refused. */
static void
test_a_program_gives_credentials(void)
{
    UNUSED CLEANUP_FREE char *program =
        put("login", "#!/bin/sh\necho x >>\"$COUNT\"\n"
                     "case $KUBERNETES_EXEC_INFO in *ExecCredential*"
                     "10.0.0.1:6443*audience*lab*) ;; *) exit 3;; esac\n"
                     "echo '{\"kind\":\"ExecCredential\",\"status\":{\"token\":"
                     "\"'$1-$(wc -l <\"$COUNT\")'\",\"expirationTimestamp\":"
                     "\"'$UNTIL'\"}}'\n");
    CLEANUP_FREE char *count = xasprintf("%s/count", dir);
    CLEANUP_FREE char *text = xasprintf(
        HEAD CONTEXT
        "clusters:\n- name: lab\n  cluster:\n"
        "    server: https://10.0.0.1:6443\n    extensions:\n"
        "    - name: client.authentication.k8s.io/exec\n"
        "      extension: {audience: lab}\n"
        "users:\n- name: me\n  user:\n    exec:\n      command: ./login\n"
        "      provideClusterInfo: true\n"
        "      apiVersion: client.authentication.k8s.io/v1beta1\n"
        "      args: [t]\n      env:\n      - {name: COUNT, value: '%s'}\n"
        "      - {name: UNTIL, value: '2100-01-01T00:00:00+01:00'}\n",
        count);
    static const char *const expected[] = {"t-1", "t-1", "t-2"};
    struct credential_source s;
    struct credentials now;
    struct kubeconfig c;

    setenv("UNTIL", "ours", 1);
    load(&c, text, NULL);
    credentials_init(&s, &c);
    for (size_t i = 0; i < ARRAY_LEN(expected); i++) {
        CHECK_OK(credentials_get(&s, i == 2, &now, &err), &err);
        CHECK_STR(now.header + strlen("Authorization: Bearer "), expected[i]);
        credentials_release(&now);
    }
    free(put("login", "#!/bin/sh\necho 'no session: log in' >&2; exit 1\n"));
    CHECK(credentials_get(&s, true, &now, &err) < 0);
    CHECK(strstr(err.text, "no session: log in") != NULL);
    credentials_end(&s);
    kubeconfig_release(&c);
}

/* Credentials that expire in a moment are no help to a request. */
static void
test_a_program_is_asked_again_in_time(void)
{
    static const char *const expected[] = {"1", "2", "3"};
    UNUSED CLEANUP_FREE char *program =
        put("soon", "#!/bin/sh\necho x >>\"$0.count\"\n"
                    "echo '{\"status\":{\"token\":\"'$(wc -l <\"$0.count\")'\","
                    "\"expirationTimestamp\":\"'$(date -u -d '5 seconds' "
                    "+%Y-%m-%dT%H:%M:%SZ)'\"}}'\n");
    struct credential_source s;
    struct credentials now;
    struct kubeconfig c;

    load(&c,
         HEAD CONTEXT CLUSTERS "users: [{name: me, user: {exec: {command: "
                               "./soon}}}]\n",
         NULL);
    credentials_init(&s, &c);
    for (size_t i = 0; i < ARRAY_LEN(expected); i++) {
        CHECK_OK(credentials_get(&s, false, &now, &err), &err);
        CHECK_STR(now.header + strlen("Authorization: Bearer "), expected[i]);
        credentials_release(&now);
    }
    credentials_end(&s);
    kubeconfig_release(&c);
}

/* A mounted token rotates in its file. */
static void
test_a_token_is_read_for_each_request(void)
{
    struct credential_source s;
    struct credentials now;
    struct kubeconfig c;

    load(&c,
         HEAD CONTEXT CLUSTERS
         "users: [{name: me, user: {token: old, tokenFile: rotates}}]\n",
         NULL);
    credentials_init(&s, &c);
    for (char n[] = "1\n"; n[0] < '4'; n[0]++) {
        free(put("rotates", n));
        CHECK_OK(credentials_get(&s, false, &now, &err), &err);
        CHECK(now.header != NULL && strchr(now.header, n[0]) != NULL);
        credentials_release(&now);
    }
    credentials_end(&s);
    kubeconfig_release(&c);
}

static void
test_times(void)
{
    static const struct {
        const char *text;
        int64_t s;
    } times[] = {{"1970-01-01T00:00:10Z", 10},
                 {"1970-01-01T00:00:10.123456Z", 10},
                 {"1970-01-01T02:00:10+02:00", 10},
                 {"1969-12-31T23:30:10-00:30", 10}};
    int64_t ns;

    for (size_t i = 0; i < ARRAY_LEN(times); i++) {
        CHECK(credentials_time(times[i].text, &ns));
        CHECK_INT(ns, times[i].s * NS_PER_S);
    }
    CHECK(credentials_time("9999-12-31T23:59:59Z", &ns));
    CHECK_INT(ns, INT64_MAX);
    CHECK(!credentials_time("tomorrow", &ns));
    CHECK(!credentials_time("1970-01-01T00:00:10", &ns));
    CHECK(!credentials_time("1970-01-01T00:00:10+2", &ns));
}

int
main(void)
{
    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_certificates_in_the_file);
    RUN(test_a_list_of_files);
    RUN(test_a_cluster_is_found_again);
    RUN(test_what_is_wrong_is_named);
    RUN(test_a_pod_has_a_service_account);
    RUN(test_a_program_gives_credentials);
    RUN(test_a_program_is_asked_again_in_time);
    RUN(test_a_token_is_read_for_each_request);
    RUN(test_times);
    dir_remove(dir, &err);
    return tap_done();
}
