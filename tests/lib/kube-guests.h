/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fake API server (tests/kubevirt/fake) with machines whose guests are sshds
 * of this host: each has the keys of its Secret, notes what it is told, and is
 * behind the fake's tunnel.
 */
#ifndef ORDEAL_TESTS_KUBE_GUESTS_H
#define ORDEAL_TESTS_KUBE_GUESTS_H

#include <openssl/evp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/process.h"
#include "kubevirt/kubevirt.h"
#include "nodes/guest-files.h"
#include "tests/lib/sshd.h"
#include "tests/lib/tap.h"

#define TAR_BLOCK 512

#define GUESTS_MAX 1024

static struct error err;
static char dir[] = "/tmp/ordeal-kubevirt-XXXXXX";
static char *kubeconfig;
static pid_t fake_pid;

struct guest {
    struct sshd sshd; /* .dir has what it was told, as file 'told' */
    char name[128];   /* NAMESPACE/NAME */
};

static struct {
    struct kube *kube;
    pthread_t thread;
    atomic_bool stopping;
    atomic_bool cut_off;       /* pings of new guests fail */
    atomic_bool no_forwarding; /* new guests prohibit TCP forwarding */
    struct guest guests[GUESTS_MAX];
    unsigned count;
} cluster;

/* ---- the fake ---- */

/* A line for it, as tests/kubevirt/fake --help has them. */
static void
order(const char *line)
{
    struct transport *t = kube_transport(cluster.kube);
    CURL *easy = curl_easy_init();
    FILE *answer = fopen("/dev/null", "we");
    struct transfer x = {0};

    CHECK_OK(transport_prepare(t, easy, "/fake", false, &x, &err), &err);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, x.headers);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, answer);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, line);
    CHECK_INT(curl_easy_perform(easy), CURLE_OK);
    transfer_release(&x);
    curl_easy_cleanup(easy);
    fclose(answer);
}

static const char *
complaints(void)
{
    const struct kube_call call = {.path = "/fake", .raw = true};
    static char text[16];
    json_t *answer = NULL;

    CHECK_OK(kube_call(cluster.kube, &call, &answer, NULL, &err), &err);
    snprintf(text, sizeof(text), "%s", json_string_value(answer));
    json_decref(answer);
    return text;
}

/* Its first line is the path of a kubeconfig. */
static const char *
fake_start(void)
{
    CLEANUP_FREE char *program =
        xasprintf("%s/tests/kubevirt/fake", getenv("ORDEAL_SRCDIR"));
    const char *const argv[] = {program, "--dir", dir, NULL};
    posix_spawn_file_actions_t actions;
    char line[256] = "";
    FILE *answer;
    int out[2];

    if (pipe2(out, O_CLOEXEC) < 0)
        return "no pipe";
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
    if (process_launch(argv, NULL, &actions, &fake_pid) != 0)
        return "cannot start tests/kubevirt/fake";
    posix_spawn_file_actions_destroy(&actions);
    close(out[1]);
    answer = fdopen(out[0], "r");
    if (answer == NULL || fgets(line, sizeof(line), answer) == NULL)
        return "tests/kubevirt/fake says nothing";
    fclose(answer);
    line[strcspn(line, "\n")] = '\0';
    kubeconfig = xstrdup(line);
    cluster.kube = kube_open(kubeconfig, NULL, &err);
    return cluster.kube == NULL ? err.text : NULL;
}

/* ---- guests ---- */

/* A file of the config archive; the caller frees. */
static char *
archive_file(const unsigned char *tar, size_t len, const char *name)
{
    for (size_t at = 0; at + TAR_BLOCK <= len && tar[at] != '\0';) {
        size_t size = strtoul((const char *)tar + at + 124, NULL, 8);

        if (strcmp((const char *)tar + at, name) == 0)
            return xasprintf("%.*s", (int)size,
                             (const char *)tar + at + TAR_BLOCK);
        at += TAR_BLOCK + (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
    }
    return xstrdup("");
}

/* Of a file of a Secret; the caller frees. */
static unsigned char *
secret_file(const json_t *secret, const char *name, size_t *ret_len)
{
    CLEANUP_FREE char *path = xasprintf("data/%s", name);
    const char *data = object_text(secret, path);
    unsigned char *content = xcalloc(1, strlen(data) / 4 * 3 + 4);

    *ret_len = strlen(data) / 4 * 3;
    EVP_DecodeBlock(content, (const unsigned char *)data, (int)strlen(data));
    return content;
}

/* By our own configuration, or by that of cloud-init. */
static void
guest_take_keys(struct guest *g, const json_t *secret)
{
    size_t len, cloud_len;
    CLEANUP_FREE unsigned char *tar = secret_file(secret, "config.tar", &len),
                               *text =
                                   secret_file(secret, "userdata", &cloud_len);
    const char *map = strchr((const char *)text, '{');
    json_t *cloud = map == NULL ? NULL : json_loads(map, 0, NULL);

    g->sshd.host.private_text =
        cloud == NULL ? archive_file(tar, len, "ssh_host_ed25519_key")
                      : xstrdup(object_text(cloud, "ssh_keys/ed25519_private"));
    g->sshd.user.public_line =
        cloud == NULL ? archive_file(tar, len, "authorized_keys")
                      : xstrdup(json_string_value(json_array_get(
                            json_object_get(cloud, "ssh_authorized_keys"), 0)));
    json_decref(cloud);
}

static void
guest_start(struct guest *g, const json_t *secret)
{
    CLEANUP_FREE char *line = NULL, *path = NULL;
    FILE *more;

    snprintf(g->sshd.dir, sizeof(g->sshd.dir), "/tmp/ordeal-sshd-XXXXXX");
    if (mkdtemp(g->sshd.dir) == NULL)
        abort();
    snprintf(g->name, sizeof(g->name), "%s/%s",
             object_text(secret, "metadata/namespace"),
             object_text(secret, "metadata/name"));
    g->sshd.port = sshd_free_port();
    guest_take_keys(g, secret);
    g->sshd.user.private_text = xstrdup("");
    sshd_write_config(&g->sshd);
    path = xasprintf("%s/config", g->sshd.dir);
    more = fopen(path, "ae");
    if (more == NULL)
        abort();
    /* A shell of some depth reads no ~/.bashrc, which may take seconds. */
    fprintf(more,
            "AllowTcpForwarding %s\n"
            "ForceCommand case $SSH_ORIGINAL_COMMAND in "
            "*SSH_CONNECTION*) echo $SSH_CONNECTION ;; "
            "*) %s >>%s/told ;; esac\nSetEnv SHLVL=3\n",
            cluster.no_forwarding ? "no" : "yes",
            cluster.cut_off ? "! grep 'busybox ping'" : "cat", g->sshd.dir);
    fclose(more);
    sshd_spawn(&g->sshd);
    line = xasprintf("forward %s:22=%u", g->name, g->sshd.port);
    order(line);
}

static void
guest_end(const json_t *secret)
{
    CLEANUP_FREE char *name =
        xasprintf("%s/%s", object_text(secret, "metadata/namespace"),
                  object_text(secret, "metadata/name"));

    for (unsigned i = 0; i < cluster.count; i++)
        if (strcmp(cluster.guests[i].name, name) == 0 &&
            cluster.guests[i].sshd.pid > 0) {
            kill(cluster.guests[i].sshd.pid, SIGKILL);
            waitpid(cluster.guests[i].sshd.pid, NULL, 0);
            cluster.guests[i].sshd.pid = 0;
        }
}

static int
guests_on_event(void *ctx, enum kube_event event, const json_t *secret,
                struct error *e)
{
    if (event == KUBE_EVENT_OBJECT && cluster.count < GUESTS_MAX)
        guest_start(&cluster.guests[cluster.count++], secret);
    else if (event == KUBE_EVENT_DELETED)
        guest_end(secret);
    return 0;
}

static bool
guests_stopping(void *ctx)
{
    return cluster.stopping;
}

static void *
guests_main(void *arg)
{
    const struct kube_watch w = {.path = "/api/v1/secrets",
                                 .selector = LABEL_RUN,
                                 .deadline_ns = INT64_MAX,
                                 .on_event = guests_on_event,
                                 .given_up = guests_stopping};
    struct error ignored;

    while (!cluster.stopping)
        kube_watch(cluster.kube, &w, &ignored);
    return NULL;
}

static inline char *
told(unsigned guest)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/told", cluster.guests[guest].sshd.dir);
    size_t len;
    char *text = file_read(path, 1 << 20, &len, &err);

    return text == NULL ? xstrdup("") : text;
}

/* Why there can be none, or NULL. */
static const char *
guests_begin(void)
{
    const char *why = "no thread";

    if (access(SSHD_PROGRAM, X_OK) < 0)
        return "no " SSHD_PROGRAM;
    if (geteuid() == 0)
        mkdir(SSHD_EMPTY_DIR, 0755);
    if (mkdtemp(dir) == NULL || (why = fake_start()) != NULL ||
        pthread_create(&cluster.thread, NULL, guests_main, NULL) != 0) {
        printf("Bail out! %s\n", why);
        exit(1);
    }
    return NULL;
}

static void
guests_end(void)
{
    cluster.stopping = true;
    pthread_join(cluster.thread, NULL);
    for (unsigned i = 0; i < cluster.count; i++)
        sshd_stop(&cluster.guests[i].sshd);
    kube_close(cluster.kube);
    kill(fake_pid, SIGTERM);
    waitpid(fake_pid, NULL, 0);
    dir_remove(dir, &err);
}

#endif
