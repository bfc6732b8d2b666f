/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster network is VXLAN between the hosts.  Its device exists only in
 * the node's network namespace, so faults cannot reach the host's interfaces,
 * its firewall or the SSH session.
 *
 * Failure modes: the last line that a script prints to standard error becomes
 * the error.
 */
#include "config.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/text/quote.h"
#include "nodes/ssh/host.h"
#include "vm-images/architecture.h"
#include "vm-images/host-wire.h"

#define SSH_SCRIPT_NS (300 * NS_PER_S)
#define SSH_TEXT_MAX (64u << 10)
#define SSH_PROGRAM_BYTES_MAX (16u << 20)
#define SSH_WORDS_MAX 48

/* sudo drops the variable that has the host's address. */
static const char ssh_as_root[] =
    "set -- env \"SSH_CONNECTION=$SSH_CONNECTION\" \"$@\"\n"
    "[ \"$(id -u)\" != 0 ] || exec \"$@\"\n"
    "command -v sudo >/dev/null && exec sudo -n \"$@\"\n"
    "echo 'sudo: not installed' >&2; exit 1\n";

/* Every script has $d, the directory, and $token. */
static const char ssh_prelude[] =
    "PATH=$PATH:/usr/sbin:/sbin; export LC_ALL=C; umask 022\n"
    "fail() { echo \"$*\" >&2; exit 1; }\n"
    "owns() {\n"
    "  [ -O \"$d\" ] && [ \"$(head -n 1 \"$d/owner\")\" = \"$token\" ]\n"
    "} 2>/dev/null\n"
    "own() { owns || fail \"the node is gone: $d is not this run's\"; }\n"
    "busy() {\n"
    "  fail \"in use by $(tail -n 1 \"$d/owner\" || echo another run); if that"
    " driver is dead, run 'ordeal recover' there, or here:"
    " $d/ordeal-host stop; rm -r $d\"\n"
    "}\n";

/* $tools and $packages are what it must have. */
static const char ssh_probe[] =
    "[ ! -e \"$d\" ] || busy\n"
    "[ -d \"${d%/*}/\" ] || fail \"it has no directory ${d%/*}\"\n"
    "for t in $tools; do\n"
    "  command -v \"${t%:*}\" >/dev/null ||\n"
    "    lacks=\"$lacks ${t%:*}\" fix=\"$fix ${t#*:}\"\n"
    "done\n"
    "! command -v dpkg-query >/dev/null || for p in $packages; do\n"
    "  [ \"$(dpkg-query -W -f '${db:Status-Status}' \"$p\")\" = installed ] "
    "||\n"
    "    lacks=\"$lacks $p\" fix=\"$fix $p\"\n"
    "done\n"
    "[ -z \"$lacks\" ] ||\n"
    "  fail \"it lacks$lacks; fix on Debian or Ubuntu: apt-get install$fix\"\n"
    "netem=1; modprobe -n sch_netem >/dev/null 2>&1 ||\n"
    "  grep -qs sch_netem \"/lib/modules/$(uname -r)\"/modules.dep \\\n"
    "    \"/lib/modules/$(uname -r)\"/modules.builtin || netem=0\n"
    "set -- $SSH_CONNECTION\n"
    "echo; echo \"ordeal-probe $netem $(uname -m) $(uname -r) ${3:-unknown}"
    " $(getconf GNU_LIBC_VERSION || echo an unknown C library)\"\n";

/* Standard input has ordeal-host ($first bytes) and svc ($both in all). */
static const char ssh_install[] =
    "mkdir -m 700 \"$d\" || { [ ! -e \"$d\" ] || busy; exit 1; }\n"
    "trap '\"$d/ordeal-host\" stop >/dev/null 2>&1; rm -rf \"$d\"' EXIT\n"
    "set -e; cd \"$d\"\n"
    "printf '%s\\n' \"$token\" \"$owner\" >owner\n"
    "cat >programs\n"
    "[ \"$(wc -c <programs)\" -eq \"$both\" ]\n"
    "head -c \"$first\" programs >ordeal-host\n"
    "tail -c \"+$((first + 1))\" programs >svc\n"
    "chmod 755 ordeal-host svc; rm programs\n"
    "./ordeal-host stop ||\n"
    "  fail \"programs cannot run in $d (noexec?); set another 'directory'\"\n"
    "[ -z \"$clock\" ] || : >clock\n";

/* $disk_mib is 0 for a plain directory. */
static const char ssh_wipe[] =
    "rm -rf data disk.img; : >console; cat /etc/hosts >hosts\n"
    "if [ \"$disk_mib\" = 0 ]; then mkdir data; else\n"
    "  fallocate -l \"${disk_mib}M\" disk.img ||\n"
    "    fail \"cannot allocate $disk_mib MiB in $d\"\n"
    "  mke2fs -q -F -t ext4 -m 0 -E nodiscard disk.img\n"
    "fi\n"
    "sync -f .\n";

/* $network configures the node from inside. */
static const char ssh_start[] =
    "pid=$(\"$d/ordeal-host\" start \"$node\" \"$lease_s\")\n"
    "ip link add ordeal0 netns \"$pid\" type vxlan external dstport \"$port\""
    " nolearning udp6zerocsumrx ||\n"
    "  fail \"no VXLAN device: the kernel lacks it, or UDP port $port is in use"
    " ('udp_port')\"\n"
    "./ordeal-host enter \"$network\"\n"
    "trap - EXIT\n";

static const char ssh_enter_directory[] = "own; set -e; cd \"$d\"\n";

/* ---- ssh ---- */

static void
ssh_set(struct buf *script, const char *name, const char *value)
{
    buf_printf(script, "%s=", name);
    text_shell(script, value);
    buf_puts(script, "\n");
}

static void
ssh_begin(struct buf *script, const struct ssh_hosts *h)
{
    const char *parent = h->settings.directory;
    CLEANUP_FREE char *dir =
        xasprintf("%s%s" HOST_DIRECTORY, parent,
                  parent[strlen(parent) - 1] == '/' ? "" : "/");

    buf_init(script, SSH_TEXT_MAX);
    ssh_set(script, "d", dir);
    ssh_set(script, "token", h->token);
    buf_puts(script, ssh_prelude);
}

/* Options on the command line win over the user's configuration.  They do not
 * reach a jump host's ssh, whose prompts fail through SSH_ASKPASS. */
static const char **
ssh_words(struct arena *a, const struct ssh_hosts *h, unsigned node,
          const struct buf *script, bool terminal)
{
    static const char *const fixed[] = {"env",
                                        "SSH_ASKPASS=/bin/false",
                                        "SSH_ASKPASS_REQUIRE=force",
                                        "ssh",
                                        "-oBatchMode=yes",
                                        "-oStrictHostKeyChecking=yes",
                                        "-oUpdateHostKeys=no",
                                        "-oNoHostAuthenticationForLocalhost=no",
                                        "-oForwardAgent=no",
                                        "-oForwardX11=no",
                                        "-oClearAllForwardings=yes",
                                        "-oControlMaster=no",
                                        "-oControlPath=none",
                                        "-oRemoteCommand=none",
                                        "-oConnectTimeout=20",
                                        "-oServerAliveInterval=5",
                                        "-oServerAliveCountMax=6",
                                        "-oLogLevel=ERROR"};
    const char **words = arena_alloc(a, SSH_WORDS_MAX * sizeof(*words));
    CLEANUP(buf_release) struct buf command = {.max = 4 * SSH_TEXT_MAX};
    const struct ssh_settings *s = &h->settings;
    size_t n = ARRAY_LEN(fixed);

    memcpy(words, fixed, sizeof(fixed));
    words[n++] = terminal ? "-t" : "-T";
    if (s->ssh_config != NULL)
        words[n++] = arena_printf(a, "-F%s", s->ssh_config);
    if (s->known_hosts != NULL)
        words[n++] =
            arena_printf(a, "-oUserKnownHostsFile=\"%s\"", s->known_hosts);
    buf_puts(&command, "exec sh -c ");
    text_shell(&command, ssh_as_root);
    buf_puts(&command, " ordeal /bin/sh -c ");
    text_shell(&command, buf_text(script));
    words[n++] = "--";
    words[n++] = s->hosts[node];
    words[n++] = arena_strdup(a, buf_text(&command));
    words[n] = NULL;
    return words;
}

int
ssh_host_explain(int status, const char *text, struct error *err)
{
    static const struct {
        const char *symptom, *advice;
    } known[] = {
        {"HOST IDENTIFICATION HAS CHANGED",
         "its host key differs from the one in known_hosts"},
        {"Host key verification failed",
         "its host key, or that of its jump host, is not in known_hosts; "
         "verify the key and add it"},
        {"Permission denied (",
         "the login must work without a prompt: use ssh-agent or IdentityFile"},
        {"sudo: ", "the user must be root, or have sudo without a password"},
    };
    const char *end = text + strlen(text), *last;

    while (end > text && (end[-1] == '\n' || end[-1] == '\r'))
        end--;
    for (last = end; last > text && last[-1] != '\n';)
        last--;
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (strstr(status == SSH_FAILED ? text : last, known[i].symptom))
            return error_set(err, ERROR_ENVIRONMENT, "%s (%.*s)",
                             known[i].advice, (int)(end - last), last);
    if (last == end)
        return error_set(
            err, status == SSH_FAILED ? ERROR_TRANSIENT : ERROR_ENVIRONMENT,
            "ssh ended with status %d", status);
    /* A proxy's reason precedes the line of ssh itself. */
    if (status == SSH_FAILED)
        return error_set(err, ERROR_TRANSIENT, "%.*s",
                         (int)strcspn(text, "\r\n"), text);
    return error_set(err, ERROR_ENVIRONMENT, "%.*s", (int)(end - last), last);
}

/* 'input' and 'ret_out' may be NULL. */
static int
ssh_run(const struct ssh_hosts *h, unsigned node, const struct buf *script,
        const struct buf *input, struct buf *ret_out, struct error *err)
{
    const struct process_options o = {
        .input = input == NULL ? NULL : input->data,
        .input_len = input == NULL ? 0 : input->len,
        .output_max = SSH_TEXT_MAX,
        .given_up = h->given_up};
    CLEANUP(process_result_release) struct process_result result;
    CLEANUP(arena_release) struct arena a = {0};

    process_result_init(&result);
    if (process_run(ssh_words(&a, h, node, script, false), &o,
                    clock_now_ns(clock_monotonic()) + SSH_SCRIPT_NS, &result,
                    err) < 0)
        return error_set(err, err->kind, "ssh timed out or was interrupted");
    if (result.status != 0)
        return ssh_host_explain(result.status, buf_text(&result.err), err);
    if (ret_out != NULL)
        buf_puts(ret_out, buf_text(&result.out));
    return 0;
}

const char **
ssh_host_command(struct arena *a, const struct ssh_hosts *h, unsigned node,
                 const char *verb, const char *argument, bool terminal)
{
    CLEANUP(buf_release) struct buf script;

    ssh_begin(&script, h);
    script.max = 4 * SSH_TEXT_MAX;
    buf_printf(&script, "own; exec \"$d/ordeal-host\" %s ", verb);
    text_shell(&script, argument);
    return ssh_words(a, h, node, &script, terminal);
}

bool
ssh_host_answers(const struct ssh_hosts *h, unsigned node, int64_t timeout_ns)
{
    const struct process_options o = {.output_max = SSH_TEXT_MAX,
                                      .given_up = h->given_up};
    CLEANUP(process_result_release) struct process_result result;
    CLEANUP(arena_release) struct arena a = {0};
    const struct buf nothing = {0};
    struct error timeout = {0};

    process_result_init(&result);
    return process_run(ssh_words(&a, h, node, &nothing, false), &o,
                       clock_now_ns(clock_monotonic()) + timeout_ns, &result,
                       &timeout) == 0 &&
           result.status != SSH_FAILED;
}

/* ---- the probe ---- */

static int
ssh_take_probe(struct ssh_hosts *h, unsigned node, const char *text,
               struct error *err)
{
    const struct architecture *a = architecture_of_guests(err);
    const char *line = strstr(text, "\nordeal-probe ");
    const char *given = h->settings.addresses[node];
    unsigned major = 0, minor = 0, netem = 0;
    char machine[32], seen[64];

    if (a == NULL)
        return -1;
    if (line == NULL ||
        sscanf(line, " ordeal-probe %u %31s %79s %63s %31[^\n]", &netem,
               machine, h->kernels[node], seen, h->libcs[node]) != 5)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the login did not run the command; is there a "
                         "ForceCommand, or no POSIX shell?");
    if (strcmp(machine, a->machine) != 0)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "its architecture is %s, but Ordeal's programs are for "
            "%s; see ORDEAL_GUEST_ARCH in docs/MACHINES.md",
            machine, a->machine);
    if (sscanf(h->kernels[node], "%u.%u", &major, &minor) != 2 || major < 5 ||
        (major == 5 && minor < 12))
        return error_set(err, ERROR_ENVIRONMENT,
                         "its kernel is %s; Linux 5.12 or later is needed",
                         h->kernels[node]);
    h->has_netem[node] = netem != 0;
    snprintf(h->addresses[node], sizeof(h->addresses[node]), "%.45s",
             given != NULL ? given : seen);
    return 0;
}

int
ssh_host_probe(struct ssh_hosts *h, unsigned node, const char *const *packages,
               struct error *err)
{
    CLEANUP(buf_release) struct buf script, list = {.max = SSH_TEXT_MAX};
    CLEANUP(buf_release) struct buf out = {.max = SSH_TEXT_MAX};

    ssh_begin(&script, h);
    buf_printf(&script,
               "lacks= fix= tools='busybox:busybox ip:iproute2 "
               "/sbin/tc:iproute2 nft:nftables%s'\n",
               h->settings.data_image ? " mke2fs:e2fsprogs" : "");
    for (size_t i = 0; packages != NULL && packages[i] != NULL; i++)
        buf_printf(&list, " %s", packages[i]);
    ssh_set(&script, "packages", buf_text(&list));
    buf_puts(&script, ssh_probe);
    return ssh_run(h, node, &script, NULL, &out, err) < 0
               ? -1
               : ssh_take_probe(h, node, buf_text(&out), err);
}

/* ---- the node ---- */

/* The token in it keeps out stray frames of another cluster. */
static void
ssh_put_mac(struct buf *out, const struct ssh_hosts *h, unsigned node)
{
    buf_printf(out, "02:%.2s:%.2s:%.2s:%.2s:%02x", h->token, h->token + 2,
               h->token + 4, h->token + 6, node);
}

/* The MTU leaves space for the headers in the tunnels of clouds and VPNs. */
static void
ssh_put_network(struct buf *out, const struct ssh_hosts *h, unsigned node)
{
    const struct node *nodes = h->cluster->nodes;

    buf_puts(out, "ip -batch - <<END\nlink set lo up\n"
                  "link set ordeal0 name cluster mtu 1280 address ");
    ssh_put_mac(out, h, node);
    buf_printf(out, "\naddress add %s/24 dev cluster\nlink set cluster up\n",
               nodes[node].cluster_address);
    for (unsigned i = 0; i < h->cluster->node_count; i++) {
        if (i == node)
            continue;
        buf_printf(out, "neighbour add %s dev cluster nud permanent lladdr ",
                   nodes[i].cluster_address);
        ssh_put_mac(out, h, i);
        buf_printf(out, "\nroute add %s/32 encap %s id 77 dst %s dev cluster\n",
                   nodes[i].cluster_address,
                   strchr(h->addresses[i], ':') == NULL ? "ip" : "ip6",
                   h->addresses[i]);
    }
    buf_puts(out, "END\n");
}

static void
ssh_begin_node(struct buf *script, const struct ssh_hosts *h, unsigned node)
{
    CLEANUP(buf_release) struct buf network = {.max = SSH_TEXT_MAX};
    const struct ssh_settings *s = &h->settings;

    ssh_begin(script, h);
    ssh_put_network(&network, h, node);
    ssh_set(script, "network", buf_text(&network));
    buf_printf(script, "node=n%u port=%u disk_mib=%u lease_s=%" PRId64 "\n",
               node + 1, s->udp_port, s->data_image ? s->disk_mib : 0,
               s->lease_ns / NS_PER_S);
}

static int
ssh_add_program(struct buf *out, const char *name, struct error *err)
{
    const struct architecture *a = architecture_of_guests(err);
    CLEANUP_FREE char *path = a == NULL ? NULL : architecture_program(a, name);
    size_t len = 0;
    CLEANUP_FREE char *bytes =
        a == NULL ? NULL : file_read(path, SSH_PROGRAM_BYTES_MAX, &len, err);

    if (bytes == NULL)
        return -1;
    buf_append(out, bytes, len);
    return 0;
}

int
ssh_host_install(const struct ssh_hosts *h, unsigned node, struct error *err)
{
    CLEANUP(buf_release) struct buf programs = {.max = SIZE_MAX / 2};
    CLEANUP(buf_release) struct buf script;
    CLEANUP_FREE char *owner = NULL;
    char driver[256] = "";

    ssh_begin_node(&script, h, node);
    if (ssh_add_program(&programs, "ordeal-host", err) < 0)
        return -1;
    buf_printf(&script, "first=%zu\n", programs.len);
    if (ssh_add_program(&programs, "ordeal-svc", err) < 0)
        return -1;
    gethostname(driver, sizeof(driver) - 1);
    owner = xasprintf("run %s (pid %d on %s)", h->cluster->run_id,
                      (int)getpid(), driver);
    ssh_set(&script, "owner", owner);
    buf_printf(&script, "both=%zu clock=%s\n%s%s%s", programs.len,
               json_array_has(h->settings.allow, "clock") ? "yes" : "",
               ssh_install, ssh_wipe, ssh_start);
    return ssh_run(h, node, &script, &programs, NULL, err);
}

int
ssh_host_reset(const struct ssh_hosts *h, unsigned node, struct error *err)
{
    CLEANUP(buf_release) struct buf script;

    ssh_begin_node(&script, h, node);
    buf_printf(&script, "%s./ordeal-host stop\n%s%s", ssh_enter_directory,
               ssh_wipe, ssh_start);
    return ssh_run(h, node, &script, NULL, NULL, err);
}

int
ssh_host_resume(const struct ssh_hosts *h, unsigned node, struct error *err)
{
    CLEANUP(buf_release) struct buf script;

    ssh_begin_node(&script, h, node);
    buf_printf(&script,
               "%s! ./ordeal-host enter 'ip link show cluster' || exit 0\n"
               "./ordeal-host stop\n%s",
               ssh_enter_directory, ssh_start);
    return ssh_run(h, node, &script, NULL, NULL, err);
}

int
ssh_host_remove(const struct ssh_hosts *h, unsigned node, struct error *err)
{
    CLEANUP(buf_release) struct buf script;

    ssh_begin(&script, h);
    /* The owner goes last, so that an interrupted removal can be repeated. */
    buf_puts(
        &script,
        "owns || exit 0\n"
        "[ ! -e \"$d/lock\" ] || \"$d/ordeal-host\" stop || exit\n"
        "rm -rf \"$d/lock\" \"$d/data\" \"$d/disk.img\" && rm -rf \"$d\"\n");
    return ssh_run(h, node, &script, NULL, NULL, err);
}
