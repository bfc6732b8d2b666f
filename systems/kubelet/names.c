/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes what follows from the states of the pods: the containers' /etc/hosts,
 * the records of dnsmasq, and the rules that keep this pod from unready ones.
 *
 * /etc/hosts is a mount point, so it is overwritten in place. Each line keeps
 * its place and its length, so a resolver that reads meanwhile misses no name.
 */
#include "config.h"

#include <err.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/kubelet/kubelet.h"

#define NAMES_SETTINGS KUBELET_DIR "/dnsmasq.conf"
#define NAMES_TABLE "ip kubelet"

constexpr size_t NAMES_BYTES_MAX = 16 << 20;

static unsigned
names_find_word(const char *word, const char *const words[static 3])
{
    for (unsigned i = 0; word != nullptr && i < 3; i++)
        if (strcmp(word, words[i]) == 0)
            return i;
    errx(1, "the file of names has '%s' for '%s' or the like", word ?: "",
         words[0]);
}

void
names_load(struct names *n, const char *path, struct peers *p)
{
    static const char *const kinds[] = {"host", "service", "srv"};
    static const char *const needs[] = {"always", "exists", "ready"};
    struct error failure = {};
    char *rest = file_read(path, NAMES_BYTES_MAX, nullptr, &failure);
    size_t lines = 1;

    if (rest == nullptr)
        errx(1, "%s", failure.text);
    for (const char *at = rest; *at != '\0'; at++)
        lines += *at == '\n';
    n->all = xcalloc(lines, sizeof(*n->all));
    for (char *line; (line = strsep(&rest, "\n")) != nullptr && *line;) {
        struct name *one = &n->all[n->count++];
        char *roles;

        one->kind = (enum name_kind)names_find_word(strsep(&line, " "), kinds);
        one->needs = (enum pod_state)(
            POD_ABSENT + names_find_word(strsep(&line, " "), needs));
        roles = strsep(&line, " ");
        one->text = line ?: "";
        while (roles != nullptr && one->pod_count < ARRAY_LEN(one->pods))
            one->pods[one->pod_count++] = peers_get(p, strsep(&roles, ","));
    }
}

/* ---- /etc/hosts ---- */

/* A name on two lines would resolve twice. */
static void
names_put_without(struct buf *out, const char *names, const char *own)
{
    CLEANUP_FREE char *copy = xstrdup(names);
    CLEANUP_FREE char *known = xasprintf(" %s ", own);

    for (char *rest = copy, *name; (name = strsep(&rest, " ")) != nullptr;) {
        CLEANUP_FREE char *word = xasprintf(" %s ", name);

        if (strstr(known, word) == nullptr)
            buf_printf(out, " %s", name);
    }
    buf_puts(out, "\n");
}

/* A cluster IP always resolves, so a Service without ready pods has them all.
 * Its first address changes with 'turn', which spreads the connections. */
static void
names_put_hosts(struct buf *out, const struct names *n, const struct name *one,
                const struct peer *self, uint64_t turn)
{
    const struct peer *chosen[NODE_COUNT_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < one->pod_count; i++)
        if (one->pods[i]->state >= one->needs)
            chosen[count++] = one->pods[i];
    if (count == 0 && one->kind == NAME_SERVICE)
        for (; count < one->pod_count; count++)
            chosen[count] = one->pods[count];
    for (unsigned i = 0; i < one->pod_count; i++) {
        uint64_t at = i + (one->kind == NAME_SERVICE ? turn : 0);

        buf_printf(out, "%-*s", INET_ADDRSTRLEN - 1,
                   i < count ? chosen[at % count]->address : "#");
        names_put_without(out, one->text, one->pods[i] == self ? n->own : "");
    }
}

/* Takes the text. Returns whether it differs from the one in effect. */
static bool
names_replace(char **current, struct buf *text)
{
    bool changed = *current == nullptr || strcmp(*current, buf_text(text)) != 0;

    free(*current);
    *current = xstrdup(buf_text(text));
    buf_release(text);
    return changed;
}

static void
names_update_hosts(struct names *n, const struct peers *p, uint64_t turn)
{
    struct buf text = {.max = NAMES_BYTES_MAX};
    CLEANUP_CLOSE int fd = -1;

    buf_printf(&text, "127.0.0.1 localhost\n::1 localhost\n%-*s %s\n%s\n",
               INET_ADDRSTRLEN - 1, p->all[0].address, n->own, n->aliases);
    for (const struct name *one = n->all; one < n->all + n->count; one++)
        if (one->kind != NAME_SRV)
            names_put_hosts(&text, n, one, &p->all[0], turn);
    if (!names_replace(&n->hosts, &text))
        return;
    fd = open(KUBELET_HOSTS, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0 || file_write_all(fd, n->hosts, strlen(n->hosts)) < 0 ||
        ftruncate(fd, (off_t)strlen(n->hosts)) < 0)
        err(1, KUBELET_HOSTS);
}

/* ---- dnsmasq, and the rules ---- */

static pid_t
names_spawn(const char *const argv[])
{
    pid_t pid = fork();

    if (pid < 0)
        err(1, "%s", argv[0]);
    if (pid > 0)
        return pid;
    execvp(argv[0], (char *const *)argv);
    warn("%s", argv[0]);
    _exit(127);
}

/* dnsmasq reads SRV records only when it starts. The comments have all that
 * decides the hosts file, so that it also starts anew for those. */
static void
names_update_server(struct names *n, const struct peers *p)
{
    static const char *const argv[] = {"dnsmasq", "--no-daemon",
                                       "--conf-file=" NAMES_SETTINGS, nullptr};
    struct buf text = {.max = NAMES_BYTES_MAX};
    struct error failure = {};

    if (n->server != 0 && waitpid(n->server, nullptr, WNOHANG) != 0)
        errx(1, "dnsmasq has ended");
    buf_printf(&text,
               "no-resolv\nno-hosts\naddn-hosts=" KUBELET_HOSTS "\n"
               "listen-address=127.0.0.1\nbind-interfaces\nlocal=/#/\n"
               "local-ttl=5\nlog-facility=/dev/null\n%s\n",
               n->dns);
    for (const struct peer *one = p->all; one < p->all + p->count; one++)
        buf_printf(&text, "# %s %s %c\n", one->role, one->address, one->state);
    for (const struct name *one = n->all; one < n->all + n->count; one++) {
        bool any = false;

        for (unsigned i = 0; i < one->pod_count; i++)
            any |= one->pods[i]->state >= one->needs;
        if (one->kind == NAME_SRV && any)
            buf_printf(&text, "srv-host=%s\n", one->text);
    }
    if (!names_replace(&n->records, &text))
        return;
    if (file_write_atomic(NAMES_SETTINGS, n->records, strlen(n->records), 0644,
                          &failure) < 0)
        return; /* the pod has been deleted */
    if (n->server != 0 && kill(n->server, SIGKILL) == 0)
        waitpid(n->server, nullptr, 0);
    n->server = names_spawn(argv);
}

/* As with kube-proxy, a connection that is open stays so. */
static void
names_update_rules(struct names *n, const struct peers *p)
{
    struct buf text = {.max = NAMES_BYTES_MAX};
    bool any = false;
    int status = 0;

    buf_puts(&text, "add table " NAMES_TABLE "; delete table " NAMES_TABLE "; "
                    "add table " NAMES_TABLE "; add chain " NAMES_TABLE
                    " out { type filter hook output priority 0; }");
    for (const struct peer *one = p->all; one < p->all + p->count; one++) {
        any |= one->guarded != nullptr;
        if (one->guarded != nullptr && one->state != POD_READY)
            buf_printf(&text,
                       "; add rule " NAMES_TABLE " out ip daddr %s tcp dport "
                       "{ %s } tcp flags syn reject with tcp reset",
                       one->address, one->guarded);
    }
    if (names_replace(&n->rules, &text) && any &&
        (waitpid(names_spawn((const char *const[]){"nft", n->rules, nullptr}),
                 &status, 0) < 0 ||
         status != 0))
        errx(1, "nft cannot keep this pod from unready ones");
}

void
names_update(struct names *n, const struct peers *p, int64_t now_ns)
{
    struct buf states = {.max = NAMES_BYTES_MAX};
    uint64_t turn = (uint64_t)((now_ns - p->begun_ns) / NS_PER_S);

    buf_printf(&states, "%llu", (unsigned long long)turn);
    for (const struct peer *one = p->all; one < p->all + p->count; one++)
        buf_printf(&states, " %s%c", one->address, one->state);
    if (!names_replace(&n->states, &states))
        return;
    names_update_rules(n, p);
    names_update_hosts(n, p, turn);
    if (n->dns != nullptr)
        names_update_server(n, p);
}
