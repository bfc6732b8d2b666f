/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Machines that have an init of their own: a cloud image's, or those that were
 * there before.  They get what a guest of ours has (vm-images/README.md): svc,
 * /data, and /data/boot at each boot, by a service of systemd.
 *
 * Happy path: who may log in becomes root, copies two programs there, and a
 * script makes the rest.  Of a machine that was there before a second script
 * takes all of it away again.
 *
 * Failure modes: a machine that lacks a program, has a /data of its own, or is
 * used by another run, is refused with the name of it, and stays as it was.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/signals.h"
#include "kubevirt/kubevirt.h"

#define ADOPT_DIR "/usr/local/lib/ordeal"
#define ADOPT_PROGRAM_BYTES_MAX (16u << 20)
#define ADOPT_OPEN_NS (180 * NS_PER_S) /* cloud-init may still run */
#define ADOPT_EXEC_NS (300 * NS_PER_S) /* emulated guests, busy host */

/* Changes nothing. */
#define ADOPT_CHECK                                                            \
    "PATH=$PATH:/usr/sbin:/sbin\n"                                             \
    "lacks=\n"                                                                 \
    "for program in busybox ip nft systemctl tc; do\n"                         \
    "  command -v $program >/dev/null || lacks=\"$lacks $program\"\n"          \
    "done\n"                                                                   \
    "[ -z \"$lacks\" ] || { echo \"it lacks:$lacks\" >&2; exit 1; }\n"

/* cloud-init goes on when SSH answers, and keeps a slow machine too busy for
 * more sessions.  One that does not end in time is no reason to refuse the
 * machine. */
#define ADOPT_SETTLE                                                           \
    "for i in $(seq 240); do\n"                                                \
    "  [ -d /run/cloud-init ] && [ ! -e /run/cloud-init/disabled ] &&\n"       \
    "    [ ! -e /run/cloud-init/result.json ] || break\n"                      \
    "  sleep 1\n"                                                              \
    "done\n"

/* $1: the run, $2: the key with which it logs in as root, or "". */
static const char adopt_begin[] = ADOPT_CHECK ADOPT_SETTLE
    "user=$(cat " ADOPT_DIR "/run 2>/dev/null)\n"
    "[ \"$user\" != \"$1\" ] || exit 0\n"
    "[ -z \"$user\" ] || {\n"
    "  echo \"the run $user uses it: 'ordeal recover', where that was begun, "
    "ends that\" >&2\n"
    "  exit 1\n"
    "}\n"
    "[ -z \"$(ls -A /data 2>/dev/null)\" ] || {\n"
    "  echo \"'/data' has files of others\" >&2\n"
    "  exit 1\n"
    "}\n"
    "mkdir -p " ADOPT_DIR " /usr/local/bin && echo \"$1\" >" ADOPT_DIR "/run\n"
    "[ -e /data ] || { : >" ADOPT_DIR "/made && mkdir /data; } || exit 1\n"
    "[ -z \"$2\" ] || {\n"
    "  mkdir -p -m 700 /root/.ssh && echo \"$2 ordeal-$1\" "
    ">>/root/.ssh/authorized_keys\n"
    "}\n";

static const char adopt_finish[] =
    "set -e\n"
    "cat >" ADOPT_DIR "/start <<'END'\n"
    "#!/bin/sh\n"
    "disk=/dev/disk/by-id/virtio-ordeal-data\n"
    "udevadm settle\n"
    "if [ -e $disk ] && ! mountpoint -q /data; then\n"
    "  blkid $disk >/dev/null || mkfs.ext4 -q $disk\n"
    "  mount $disk /data\n"
    "fi\n"
    "[ ! -e /data/reset ] || sh /data/reset\n"
    "[ ! -e /data/boot ] || timeout 10 sh /data/boot\n"
    "exec " ADOPT_DIR "/ordeal-guest\n"
    "END\n"
    "cat >/etc/systemd/system/ordeal.service <<'END'\n"
    "[Unit]\n"
    "Description=Programs of a test by Ordeal\n"
    "After=network.target\n"
    "[Service]\n"
    "ExecStart=" ADOPT_DIR "/start\n"
    "LimitCORE=infinity\n"
    "TasksMax=infinity\n"
    "[Install]\n"
    "WantedBy=multi-user.target\n"
    "END\n"
    "chmod 755 " ADOPT_DIR "/*\n"
    "ln -sf " ADOPT_DIR "/ordeal-svc /usr/local/bin/svc\n"
    "systemctl daemon-reload\n"
    "systemctl -q enable --now ordeal.service\n"
    "sync\n"
    "for i in $(seq 300); do\n"
    "  ! /usr/local/bin/svc status >/dev/null 2>&1 || exit 0\n"
    "  sleep 0.1\n"
    "done\n"
    "systemctl status ordeal.service >&2\n"
    "exit 1\n";

/* $1: the run.  Of another's nothing is touched; a second time is fine. */
static const char adopt_undo[] =
    "PATH=$PATH:/usr/sbin:/sbin\n"
    "[ \"$(cat " ADOPT_DIR "/run 2>/dev/null)\" = \"$1\" ] || exit 0\n"
    "systemctl -q disable --now ordeal.service 2>/dev/null\n"
    "ip link del cluster 2>/dev/null\n"
    "rm -f /etc/systemd/system/ordeal.service /usr/local/bin/svc\n"
    "systemctl daemon-reload\n"
    "sed -i \"/ ordeal-$1\\$/d\" /root/.ssh/authorized_keys\n"
    "find /data -xdev -mindepth 1 -delete\n"
    "[ ! -e " ADOPT_DIR "/made ] || rmdir /data || exit 1\n"
    "rm -rf /run/ordeal " ADOPT_DIR "\n";

char *
adopt_cloud_config(const struct kubevirt *k, unsigned node)
{
    const struct ssh_key *host = &k->nodes[node].host_key;
    json_t *config = json_pack(
        "{s:s, s:b, s:b, s:[s], s:b, s:{s:s, s:s}}", "hostname",
        k->cluster->nodes[node].name, "manage_etc_hosts", true, "disable_root",
        false, "ssh_authorized_keys", k->key.public_line, "ssh_deletekeys",
        true, "ssh_keys", "ed25519_private", host->private_text,
        "ed25519_public", host->public_line);
    CLEANUP_FREE char *text = json_dumps(config, JSON_INDENT(1));

    json_decref(config);
    return xasprintf("#cloud-config\n%s\n", text); /* JSON is YAML */
}

/* Before it may stand what sudo and the login shell have to say. */
static const char *
adopt_last_line(const struct buf *text)
{
    char *last = (char *)buf_text(text), *end = last + strlen(last);

    while (end > last && end[-1] == '\n')
        *--end = '\0';
    end = strrchr(last, '\n');
    return end == NULL ? last : end + 1;
}

/* As root, by whom the machine lets in. */
static int
adopt_run(struct remote *r, const char *script, const char *const words[2],
          const char *input, size_t len, struct error *err)
{
    bool root = strcmp(r->endpoint.user, "root") == 0;
    const char *argv[] = {"sudo",   "-n",     "sh",     "-c", script,
                          "ordeal", words[0], words[1], NULL};
    const struct exec_options o = {
        .input = input, .input_len = len, .timeout_ns = ADOPT_EXEC_NS};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (remote_exec(r, argv + (root ? 2 : 0), &o, &result, err) < 0)
        return -1;
    if (result.status == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "'%s' there says: %.400s",
                     r->endpoint.user, adopt_last_line(&result.err));
}

static int
adopt_copy(struct remote *r, const struct architecture *a, const char *name,
           struct error *err)
{
    static const char script[] =
        "cat >" ADOPT_DIR "/\"$1\".new && "
        "mv " ADOPT_DIR "/\"$1\".new " ADOPT_DIR "/\"$1\"";
    CLEANUP_FREE char *path = architecture_program(a, name);
    const char *const words[2] = {name, ""};
    size_t len = 0;
    CLEANUP_FREE char *program =
        file_read(path, ADOPT_PROGRAM_BYTES_MAX, &len, err);

    return program == NULL ? -1
                           : adopt_run(r, script, words, program, len, err);
}

/* As the run's root, or as who is let in to a machine that was there before. */
static void
adopt_remote(struct kubevirt *k, unsigned node, struct remote *ret)
{
    struct endpoint way = k->cluster->nodes[node].endpoint;

    way.dialer = &k->dialer;
    way.index = node;
    if (k->settings.machines != NULL) {
        way.user = k->settings.user;
        way.private_key_path = k->settings.key;
    }
    remote_init(ret, &remote_ssh_ops, &way, k->provider->clock);
}

int
adopt_check(struct kubevirt *k, unsigned node, struct error *err)
{
    static const char *const words[2] = {"", ""};
    struct remote remote;
    int rc;

    adopt_remote(k, node, &remote);
    rc = adopt_run(&remote, ADOPT_CHECK, words, NULL, 0, err);
    remote_close(&remote);
    return rc < 0 ? error_wrap(err, "'%s'", k->nodes[node].name) : 0;
}

int
adopt_node(struct kubevirt *k, unsigned node, struct error *err)
{
    struct remote remote;
    const char *words[2] = {k->cluster->run_id, ""};
    int rc;

    adopt_remote(k, node, &remote);
    remote.given_up = signals_abandoned;
    if (strcmp(remote.endpoint.user, "root") != 0)
        words[1] = k->key.public_line;
    rc = remote_open(&remote, clock_now_ns(k->provider->clock) + ADOPT_OPEN_NS,
                     err);
    k->nodes[node].adopted = rc == 0; /* or half so */
    rc = rc < 0 || adopt_run(&remote, adopt_begin, words, NULL, 0, err) < 0 ||
                 adopt_copy(&remote, k->settings.architecture, "ordeal-guest",
                            err) < 0 ||
                 adopt_copy(&remote, k->settings.architecture, "ordeal-svc",
                            err) < 0 ||
                 adopt_run(&remote, adopt_finish, words, NULL, 0, err) < 0
             ? -1
             : 0;
    remote_close(&remote);
    return rc < 0 ? error_wrap(err, "n%u ('%s')", node + 1, k->nodes[node].name)
                  : 0;
}

int
adopt_release(struct kubevirt *k, unsigned node, struct error *err)
{
    const char *const words[2] = {k->cluster->run_id, ""};
    struct remote remote;
    int rc;

    adopt_remote(k, node, &remote);
    rc = adopt_run(&remote, adopt_undo, words, NULL, 0, err);
    remote_close(&remote);
    return rc < 0 ? error_wrap(err, "n%u ('%s')", node + 1, k->nodes[node].name)
                  : 0;
}
