/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a network plugin does: each pod lets in what the NetworkPolicies that
 * select it allow, by nftables in its own namespace, before masquerade.
 *
 * Of selectors it knows matchLabels and 'In', of peers podSelector.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/process.h"
#include "tests/kubevirt/sim.h"

#define POLICY_NFT_NS (10 * NS_PER_S)

static bool
policy_selects(const json_t *selector, const json_t *pod)
{
    const json_t *labels = sim_at(pod, "metadata.labels"), *expression;
    const char *key;
    json_t *value;
    size_t i, j;

    json_object_foreach (json_object_get(selector, "matchLabels"), key, value)
        if (!json_equal(value, json_object_get(labels, key)))
            return false;
    json_array_foreach (json_object_get(selector, "matchExpressions"), i,
                        expression) {
        const json_t *has =
            json_object_get(labels, sim_text(expression, "key"));
        bool in = false;

        json_array_foreach (json_object_get(expression, "values"), j, value)
            in = in || json_equal(value, has);
        if (!in)
            return false;
    }
    return true;
}

/* The addresses of those that a rule lets in: " ip saddr { ... }". */
static bool
policy_sources(const json_t *rule, const char *space, const json_t *pods,
               struct buf *out)
{
    const json_t *from = json_object_get(rule, "from"), *peer, *pod;
    unsigned count = 0;
    size_t i, j;

    if (from == NULL)
        return true;
    json_array_foreach (json_object_get(pods, "items"), i, pod)
        json_array_foreach (from, j, peer)
            if (strcmp(sim_text(pod, "metadata.namespace"), space) == 0 &&
                sim_text(pod, "status.podIP")[0] != '\0' &&
                policy_selects(json_object_get(peer, "podSelector"), pod)) {
                buf_printf(out, "%s%s", count++ == 0 ? " ip saddr { " : ", ",
                           sim_text(pod, "status.podIP"));
                break;
            }
    buf_puts(out, count == 0 ? "" : " }");
    return count > 0;
}

static void
policy_add_rule(const json_t *rule, const char *space, const json_t *pods,
                struct buf *out)
{
    CLEANUP(buf_release) struct buf from = {.max = 64 << 10};
    const json_t *port;
    size_t i;

    if (!policy_sources(rule, space, pods, &from))
        return;
    if (json_object_get(rule, "ports") == NULL)
        buf_printf(out, "iifname \"eth0\"%s accept\n", buf_text(&from));
    json_array_foreach (json_object_get(rule, "ports"), i, port) {
        const json_t *number = json_object_get(port, "port");
        bool udp = strcmp(sim_text(port, "protocol"), "UDP") == 0;

        buf_printf(out, "iifname \"eth0\"%s meta l4proto %s", buf_text(&from),
                   udp ? "udp" : "tcp");
        if (number != NULL)
            buf_printf(out, " %s dport %d", udp ? "udp" : "tcp",
                       (int)json_integer_value(number));
        buf_puts(out, " accept\n");
    }
}

/* The whole table of one pod; NULL: no policy selects it. */
static char *
policy_text(const json_t *policies, const json_t *pods, const json_t *pod)
{
    const char *space = sim_text(pod, "metadata.namespace");
    const json_t *policy, *rule;
    struct buf out;
    bool any = false;
    size_t i, j;

    buf_init(&out, 1 << 20);
    buf_puts(&out, "add table ip plugin\ndelete table ip plugin\n"
                   "table ip plugin {\nchain pod {\n"
                   "type filter hook prerouting priority -150\n"
                   "ct state established,related accept\n");
    json_array_foreach (json_object_get(policies, "items"), i, policy) {
        if (strcmp(sim_text(policy, "metadata.namespace"), space) != 0 ||
            !policy_selects(sim_at(policy, "spec.podSelector"), pod))
            continue;
        any = true;
        json_array_foreach (sim_at(policy, "spec.ingress"), j, rule)
            policy_add_rule(rule, space, pods, &out);
    }
    buf_puts(&out, "iifname \"eth0\" drop\n}\n}\n");
    if (any)
        return buf_take(&out);
    buf_release(&out);
    return NULL;
}

/* Its launcher begins in our namespace. */
static bool
policy_has_pod(const struct guest *g)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/ns/net", (int)g->pid);
    struct stat own, pod;

    return stat("/proc/self/ns/net", &own) == 0 && stat(path, &pod) == 0 &&
           own.st_ino != pod.st_ino;
}

/* Takes 'text'. */
static void
policy_apply(struct guest *g, char *text)
{
    static const char none[] = "add table ip plugin\ndelete table ip plugin\n";
    CLEANUP_FREE char *net = xasprintf("--net=/proc/%d/ns/net", (int)g->pid);
    const char *const argv[] = {"nsenter", net, "nft", "-f", "-", NULL};
    const struct process_options o = {.input = text == NULL ? none : text,
                                      .input_len =
                                          strlen(text == NULL ? none : text),
                                      .output_max = 4096};
    struct process_result result;
    struct error err = {0};

    process_result_init(&result);
    if (process_run(argv, &o, clock_now_ns(clock_monotonic()) + POLICY_NFT_NS,
                    &result, &err) == 0 &&
        result.status == 0) {
        free(g->policy);
        g->policy = text;
    } else {
        fprintf(stderr, "%s: policy: %s%s\n", g->name, err.text,
                buf_text(&result.err));
        free(text);
    }
    process_result_release(&result);
}

void
policy_round(struct sim *s, const json_t *pods)
{
    json_t *policies =
        control_list(s, "/apis/networking.k8s.io/v1/networkpolicies");
    const json_t *pod;
    size_t i;

    if (policies == NULL)
        return;
    for (struct guest *g = s->guests; g < s->guests + SIM_GUESTS_MAX; g++) {
        if (g->uid[0] == '\0' || !guest_runs(g) || !policy_has_pod(g))
            continue;
        json_array_foreach (json_object_get(pods, "items"), i, pod) {
            char *text;

            if (strcmp(sim_text(pod, "metadata.name"), g->pod) != 0)
                continue;
            text = policy_text(policies, pods, pod);
            if ((text == NULL) != (g->policy == NULL) ||
                (text != NULL && strcmp(g->policy, text) != 0))
                policy_apply(g, text);
            else
                free(text);
        }
    }
    json_decref(policies);
}
