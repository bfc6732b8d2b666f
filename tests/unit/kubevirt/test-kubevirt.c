/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parts of the provider kubevirt that need no cluster: settings, quotas, and
 * the addresses of images.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "kubevirt/container.h"
#include "kubevirt/kubevirt.h"
#include "tests/lib/scripted-http.h"
#include "tests/lib/tap.h"

static struct error err;
static struct scripted server;
static char dir[] = "/tmp/ordeal-parts-XXXXXX";

static char *
put(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", dir, name);

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
    return path;
}

/* ---- settings ---- */

static int
read_settings(struct settings *s, const char *params)
{
    json_t *json = json_loads(params, 0, NULL);
    int rc = settings_read(s, json, &err);

    json_decref(json);
    return rc;
}

static void
test_a_file_has_what_a_scenario_leaves_out(void)
{
    CLEANUP_FREE char *path =
        put("kubevirt.yaml", "namespace: lab\nimage: r.example/a:1\n"
                             "memory_mib: 512\ntransport: direct\n");
    struct settings s;

    setenv("ORDEAL_KUBEVIRT", path, 1);
    CHECK_OK(read_settings(&s, "{\"memory_mib\": 256, \"disk\": \"scratch\"}"),
             &err);
    unsetenv("ORDEAL_KUBEVIRT");
    CHECK_STR(s.name_space, "lab");
    CHECK_STR(s.image, "r.example/a:1");
    CHECK_INT(s.size.memory_mib, 256);
    CHECK_INT(s.way, WAY_DIRECT);
    CHECK_INT(s.disk, DISK_SCRATCH);
    settings_release(&s);
}

static void
test_settings_that_are_wrong_are_named(void)
{
    static const struct {
        const char *params, *says;
    } cases[] = {{"{\"namespaces\": \"x\"}", "unknown key 'namespaces'"},
                 {"{\"namespace\": \"\"}", "namespace: empty"},
                 {"{\"transport\": \"ssh\"}", "transport"},
                 {"{\"transport\": \"command\"}", "command: a list of words"},
                 {"{\"command\": [\"nc\"]}", "command: a list of words"},
                 {"{\"labels\": [\"a\"]}", "labels: a map"},
                 {"{\"labels\": {\"ordeal.run\": \"x\"}}", "Ordeal sets"},
                 {"{\"node_selector\": {\"kvm\": true}}", "kvm: put the"},
                 {"{\"tolerations\": {}}", "tolerations: a list"},
                 {"{\"tolerations\": [\"kvm\"]}", "tolerations: a list"},
                 {"{\"tolerations\": [{\"efect\": 1}]}", "'efect'"},
                 {"{\"tolerations\": [{\"effect\": \"No\"}]}", "NoSchedule"},
                 {"{\"tolerations\": [{\"operator\": \"In\"}]}", "Exists"},
                 {"{\"tolerations\": [{\"value\": \"a\"}]}", "need a 'key'"},
                 {"{\"labels\": {\"team\": \"a b\"}}", "team: a label's"},
                 {"{\"labels\": {\"a/b/c\": \"\"}}", "a/b/c: a label's"},
                 {"{\"disk\": 5}", "disk"}};
    struct settings s;

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CHECK(read_settings(&s, cases[i].params) < 0);
        CHECK_INT(err.kind, ERROR_CONFIG);
        if (strstr(err.text, cases[i].says) == NULL)
            CHECK_STR(err.text, cases[i].says);
    }
    CHECK(read_settings(&s, "{\"node_selector\": {\"k8s.io/Kvm_1\": \"\"}, "
                            "\"tolerations\": [{\"operator\": \"Exists\", "
                            "\"effect\": \"\"}]}") == 0);
    settings_release(&s);
}

/* ---- quotas ---- */

#define QUOTA(hard, used)                                                      \
    "200 {\"items\":[{\"metadata\":{\"name\":\"q\"},\"status\":{\"hard\":{"    \
    "\"pods\":\"10\",\"requests.memory\":\"" hard "\"},\"used\":{\"pods\":"    \
    "\"7\",\"requests.memory\":\"" used "\"}}}]}"

static void
test_quotas(void)
{
    static const struct scripted_exchange script[] = {
        {"GET /api/v1/namespaces/lab/resourcequotas", QUOTA("2Gi", "512Mi")},
        {"GET", QUOTA("2Gi", "1.5Gi")},
        {"GET", QUOTA("2000M", "0")},
        {"GET", "403 {\"reason\":\"Forbidden\"}"},
        {"GET /readyz", "200 ok"},
        {"GET", "403 {\"reason\":\"Forbidden\"}"},
    };
    struct kubeconfig c = {0};
    struct kubevirt k = {.space = xstrdup("lab"),
                         .settings.size = {.memory_mib = 192}};

    scripted_start(&server, script, ARRAY_LEN(script));
    c.server = xasprintf("http://127.0.0.1:%u", server.port);
    k.kube = kube_open_config(&c, &err);
    CHECK_OK(access_check_quota(&k, 3, &err), &err);
    CHECK(access_check_quota(&k, 3, &err) < 0);
    CHECK_STR(err.text, "quota 'q': requests.memory: 1.5Gi of 2Gi are used, "
                        "and this run needs 1485.86Mi");
    CHECK(access_check_quota(&k, 4, &err) < 0);
    CHECK(strstr(err.text, "pods: 7 of 10 are used") != NULL);
    CHECK(access_check_quota(&k, 9, &err) < 0);
    CHECK(strstr(err.text, "status 403") != NULL);
    kube_close(k.kube);
    free(k.space);
    CHECK_STR(scripted_stop(&server), "");
}

/* ---- the image ---- */

static void
test_names_that_are_no_places(void)
{
    static const char *const names[] = {
        "",           "ordeal",        "lab/ordeal",
        "r.example/", "r.example/Lab", "https://r.example/x"};
    char *name = NULL;

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const struct container_push push = {.dir = dir, .reference = names[i]};

        CHECK(container_push(&push, &name, &err) < 0);
        CHECK(strstr(err.text, "not the address of an image") != NULL);
    }
}

int
main(void)
{
    if (mkdtemp(dir) == NULL)
        return 99;
    RUN(test_a_file_has_what_a_scenario_leaves_out);
    RUN(test_settings_that_are_wrong_are_named);
    RUN(test_quotas);
    RUN(test_names_that_are_no_places);
    dir_remove(dir, &err);
    return tap_done();
}
