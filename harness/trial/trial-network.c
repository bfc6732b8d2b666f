/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a run does about the wire of its cluster: rules that its links always
 * have, captures, looks at what was lost without an order, and all of it in
 * the bundle.  A run without Ordeal's switch does none of it.
 *
 * Failure modes: a rule or capture that cannot be had fails the run before its
 * load; a look that fails is left out, since the next one counts the same.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "deployment/loss.h"
#include "deployment/note.h"
#include "devices/fabric/switch.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/fault.h"
#include "nodes/runtime-dir.h"

/* One in so many: the kernel's table of sockets is read each time. */
#define TRIAL_LOSS_LOOK_NS NS_PER_S

struct trial_network {
    struct fabric_switch *fabric;
    struct loss *loss;
    int64_t poll_ns; /* when the next sample is due */
    unsigned rule;   /* of the scenario's 'links'; 0: none */
    json_t *before;  /* the switch's counters when the trial began */
    uint64_t requests_before;
    int64_t requests; /* of this trial; -1 until they are collected */
};

static json_t *trial_counters_json(struct trial *t, struct fabric_switch *sw);

static unsigned
trial_stations(struct trial *t)
{
    return trial_cluster(t)->node_count + trial_cluster(t)->client_host_count;
}

/* Returns the requests of all client hosts to all nodes so far. */
static uint64_t
trial_count_requests(struct trial *t, struct fabric_switch *sw)
{
    unsigned node_count = trial_cluster(t)->node_count;
    uint64_t count = 0;

    for (unsigned from = node_count; from < trial_stations(t); from++) {
        for (unsigned to = 0; to < node_count; to++) {
            struct switch_link_stats link;

            switch_link_stats(sw, from, to, &link);
            count += link.requests;
        }
    }
    return count;
}

int64_t
trial_network_requests(const struct trial *t)
{
    return t->network == NULL ? -1 : t->network->requests;
}

/* ---- before the load ---- */

/* On every link, as the scenario says; faults put theirs behind. */
static int
trial_put_links(struct trial *t, struct fabric_switch *sw, struct error *err)
{
    const struct scenario_links *l = &t->spec.scenario->links;
    const struct link_rule rule = {
        .delay_ns = l->delay_ns,
        .jitter_ns = l->jitter_ns,
        .distribution = l->jitter_ns > 0 ? LINK_UNIFORM : LINK_CONSTANT,
        .rate_bits = l->rate_bits,
        .queue_ns = l->queue_ns};
    struct link_set links = link_set_all(trial_stations(t));

    if (l->rate_bits == 0 && l->delay_ns == 0)
        return 0;
    return switch_rule_add(sw, &links, &rule, &t->network->rule, err);
}

static int
trial_start_captures(struct trial *t, struct fabric_switch *sw,
                     struct error *err)
{
    unsigned count = t->spec.scenario->capture == CAPTURE_NONE ? 0
                     : t->spec.scenario->capture == CAPTURE_NODES
                         ? trial_cluster(t)->node_count
                         : trial_stations(t);

    for (unsigned i = 0; i < count; i++) {
        CLEANUP_FREE char *relative = NULL, *path = NULL;
        struct pcap_options o = {.bytes_max = PCAP_BYTES_MAX,
                                 .offset_ns = -t->since.zero_ns};
        char name[STATION_NAME_MAX];

        station_name(i, trial_cluster(t)->node_count, name);
        relative = xasprintf("net/%s.pcap", name);
        path = bundle_path(t->records.bundle, relative, err);
        o.path = path;
        if (path == NULL || switch_capture_start(sw, i, &o, err) < 0)
            return error_wrap(err, "capture of %s", name);
    }
    return 0;
}

int
trial_network_open(struct trial *t, struct error *err)
{
    const struct cluster *c = trial_cluster(t);
    struct fabric_switch *sw = provider_fabric(&t->deployment->provider);

    if (c->no_client_hosts[0] != '\0')
        trial_remark(t,
                     "clients had no hosts in the cluster network: a connect "
                     "proved nothing, and no fault cut their links (%s)",
                     c->no_client_hosts);
    if (sw == NULL)
        return 0;
    t->network = xcalloc(1, sizeof(*t->network));
    t->network->fabric = sw;
    t->network->loss = loss_new(trial_stations(t));
    t->network->before = trial_counters_json(t, sw);
    t->network->requests_before = trial_count_requests(t, sw);
    t->network->requests = -1;
    switch_set_seed(sw, t->spec.seed);
    if (trial_put_links(t, sw, err) < 0 || trial_start_captures(t, sw, err) < 0)
        return error_wrap(err, "cluster network");
    return 0;
}

/* ---- what was lost ---- */

static void
trial_count_loss(struct trial *t, struct fabric_switch *sw,
                 struct loss_counts ret[static STATION_COUNT_MAX])
{
    for (unsigned to = 0; to < trial_stations(t); to++) {
        struct switch_port_stats port;

        switch_stats(sw, to, &port);
        ret[to] =
            (struct loss_counts){.frames = port.frames_in + port.frames_out,
                                 .switch_drops = port.switch_drops,
                                 .station_drops = port.station_drops};
        for (unsigned from = 0; from < trial_stations(t); from++) {
            struct switch_link_stats link;

            if (from == to)
                continue;
            switch_link_stats(sw, from, to, &link);
            ret[to].queue_full += link.queue_full;
            ret[to].unsent += link.unsent;
        }
    }
}

static void
trial_look_at_loss(struct trial *t, struct fabric_switch *sw)
{
    struct loss_counts counts[STATION_COUNT_MAX] = {0};
    struct error err;

    if (switch_read_drops(sw, &err) < 0) {
        log_debug("run", "%s, continuing", err.text);
        return;
    }
    trial_count_loss(t, sw, counts);
    loss_look(t->network->loss, clock_now_ns(&t->since.clock), counts);
}

void
trial_network_poll(struct trial *t)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (t->network == NULL || now_ns < t->network->poll_ns)
        return;
    t->network->poll_ns = now_ns + TRIAL_LOSS_LOOK_NS;
    trial_look_at_loss(t, t->network->fabric);
}

/* Of a fault of the network, the hosts of clients as well. */
static uint64_t
trial_fault_stations(const struct trial *t, const struct bundle_fault *fault)
{
    const struct fault_ops *ops = fault_find(fault->fault);
    const struct cluster *c = trial_cluster(t);
    uint64_t stations = 0;

    for (unsigned k = 0; k < c->node_count; k++)
        if (strings_have(&fault->nodes, c->nodes[k].name))
            stations |= UINT64_C(1) << k;
    if (ops != NULL && ops->nodes & NODE_SWITCHED)
        for (unsigned k = 0; k < trial_cluster(t)->client_host_count; k++)
            stations |= UINT64_C(1) << (c->node_count + k);
    return stations;
}

/* To be freed. */
static struct loss_fault *
trial_loss_faults(struct trial *t, size_t *ret_count)
{
    CLEANUP(faults_release)
    struct bundle_faults faults = faults_fold(&t->records.faults.lines);
    struct loss_fault *all = xcalloc(faults.count + 1, sizeof(*all));

    *ret_count = 0;
    FOR_EACH (f, faults)
        all[(*ret_count)++] =
            (struct loss_fault){.id = f->id,
                                .from_ns = f->injected_ns.value,
                                .to_ns = faults_ended_ns(f),
                                .stations = trial_fault_stations(t, f)};
    return all;
}

/* ---- into the bundle ---- */

static json_t *
trial_link_json(const struct switch_link_stats *s)
{
    return json_pack(
        "{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "seen",
        (json_int_t)s->seen, "seen_bytes", (json_int_t)s->seen_bytes, "passed",
        (json_int_t)s->passed, "passed_bytes", (json_int_t)s->passed_bytes,
        "taken", (json_int_t)s->taken, "duplicated", (json_int_t)s->duplicated,
        "corrupted", (json_int_t)s->corrupted, "delayed",
        (json_int_t)s->delayed, "purged", (json_int_t)s->purged, "queue_full",
        (json_int_t)s->queue_full, "unsent", (json_int_t)s->unsent, "waiting",
        (json_int_t)s->waiting);
}

static json_t *
trial_port_json(const struct switch_port_stats *s)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}",
                     "frames_in", (json_int_t)s->frames_in, "frames_out",
                     (json_int_t)s->frames_out, "refused",
                     (json_int_t)s->refused, "failed", (json_int_t)s->failed,
                     "malformed", (json_int_t)s->malformed, "foreign",
                     (json_int_t)s->foreign, "unknown", (json_int_t)s->unknown,
                     "switch_drops", (json_int_t)s->switch_drops,
                     "station_drops", (json_int_t)s->station_drops);
}

static json_t *
trial_counters_json(struct trial *t, struct fabric_switch *sw)
{
    json_t *ports = json_object(), *links = json_object();

    for (unsigned from = 0; from < trial_stations(t); from++) {
        struct switch_port_stats port;
        char name[STATION_NAME_MAX];

        switch_stats(sw, from, &port);
        station_name(from, trial_cluster(t)->node_count, name);
        json_object_set_new(ports, name, trial_port_json(&port));
        for (unsigned to = 0; to < trial_stations(t); to++) {
            struct switch_link_stats link;
            char other[STATION_NAME_MAX], pair[40];

            switch_link_stats(sw, from, to, &link);
            if (from == to || link.seen == 0)
                continue;
            station_name(to, trial_cluster(t)->node_count, other);
            snprintf(pair, sizeof(pair), "%s>%s", name, other);
            json_object_set_new(links, pair, trial_link_json(&link));
        }
    }
    return json_pack("{s:o, s:o}", "ports", ports, "links", links);
}

/* The switch counts on over all trials of its deployment. */
static void
trial_subtract(json_t *counters, const json_t *before)
{
    const char *key;
    json_t *value;

    json_object_foreach (counters, key, value) {
        if (json_is_object(value))
            trial_subtract(value, json_object_get(before, key));
        else if (strcmp(key, "waiting") != 0)
            json_integer_set(value, json_integer_value(value) -
                                        json_get_int(before, key));
    }
}

/* What the captures have, and what they had no room for. */
static json_t *
trial_end_captures(struct trial *t, struct fabric_switch *sw)
{
    json_t *captures = json_object();

    for (unsigned i = 0;
         t->spec.scenario->capture != CAPTURE_NONE && i < trial_stations(t);
         i++) {
        struct pcap_stats stats = {0};
        struct error err;
        char name[STATION_NAME_MAX];

        station_name(i, trial_cluster(t)->node_count, name);
        if (switch_capture_stop(sw, i, &stats, &err) < 0)
            trial_remark(t, "capture of %s: %s", name, err.text);
        if (stats.frames + stats.skipped > 0)
            json_object_set_new(captures, name,
                                json_pack("{s:I, s:I, s:I}", "frames",
                                          (json_int_t)stats.frames, "bytes",
                                          (json_int_t)stats.bytes, "skipped",
                                          (json_int_t)stats.skipped));
    }
    return captures;
}

/* One line for people whatever was lost; infra when it was too much. */
static json_t *
trial_judge_loss(struct trial *t)
{
    json_t *intervals;
    uint64_t lost = 0;
    size_t count;
    struct loss_fault *faults = trial_loss_faults(t, &count);
    char worst[256] = "";

    if (!loss_judge(t->network->loss, faults, count,
                    trial_cluster(t)->node_count, &lost, &intervals, worst,
                    sizeof(worst)))
        trial_mark(t, STATUS_INFRA, "%s (net/links.json)", worst);
    else if (lost > 0)
        trial_remark(t,
                     "the cluster network lost %llu frames that no fault "
                     "explains: few enough for TCP to hide (net/links.json)",
                     (unsigned long long)lost);
    free(faults);
    return intervals;
}

/* The note keeps the analyzer from blaming the system for an outage. */
static void
trial_note_dial_failure(struct trial *t, const char *why)
{
    struct note note = {.name = "dial_failed"};

    trial_mark(t, STATUS_INFRA, "attempts failed on the side of Ordeal: %s",
               why);
    if (t->records.history == NULL)
        return;
    note_text(&note, "text", why);
    note_record(&note, t->records.history);
}

void
trial_network_collect(struct trial *t)
{
    struct dialer *dialer = trial_cluster(t)->dialer;
    struct fabric_switch *sw = t->network == NULL ? NULL : t->network->fabric;
    struct error err;
    json_t *all;

    if (runtime_dir_check(t->deployment->runtime_dir, &err) < 0 ||
        (dialer != NULL && dial_check(dialer, &err) < 0))
        trial_note_dial_failure(t, err.text);
    if (sw == NULL)
        return;
    if (trial_cluster(t)->client_host_count > 0)
        t->network->requests = (int64_t)(trial_count_requests(t, sw) -
                                         t->network->requests_before);
    trial_look_at_loss(t, sw);
    all = trial_counters_json(t, sw);
    trial_subtract(all, t->network->before);
    json_object_set_new(all, "captures", trial_end_captures(t, sw));
    json_object_set_new(all, "lost", trial_judge_loss(t));
    if (bundle_add_json(t->records.bundle, "net/links.json", all, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
    json_decref(all);
}

void
trial_network_close(struct trial *t)
{
    struct trial_network *n = TAKE(t->network);

    if (n == NULL)
        return;
    if (n->rule != 0)
        switch_rule_remove(n->fabric, n->rule, SWITCH_PURGE);
    loss_free(n->loss);
    json_decref(n->before);
    free(n);
}
