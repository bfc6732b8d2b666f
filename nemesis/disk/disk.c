/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A probe runs in the background of its guest, since a request that a disk does
 * not answer can be neither ended nor waited for; the script reports after a
 * time what has become of it.
 *
 * Failure modes: a probe that could not be started makes a proof inconclusive.
 * A file system that cannot be mounted anew (something keeps it busy) costs a
 * reset of the machine.
 */
#include "config.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "devices/platter/platter.h"
#include "nemesis/disk/disk.h"
#include "nemesis/fault/others.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nodes/machine.h"

#define DISK_ORDER_TIMEOUT_NS (10 * NS_PER_S)
/* A disk that was stalled has a queue to work off. */
#define DISK_HEALED_PROBE_NS (8 * NS_PER_S)

bool
disk_available(const struct fault_world *w)
{
    return machine_can(w->provider, MACHINE_PLATTER) &&
           machine_can(w->provider, MACHINE_RESET) && daemon_available(w);
}

int
disk_remember(struct fault *f, struct error *err)
{
    struct disk_fault *d = f->state;

    d->daemon.whole_node = true;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++)
        if (f->targets >> i & 1 && daemon_remember_node(f, i, err) < 0)
            return -1;
    return 0;
}

/* ---- orders ---- */

json_t *
disk_order(const struct fault_world *w, unsigned node, struct error *err,
           const char *order)
{
    json_t *reply = platter_command(
        machine_platter(w->provider, node),
        clock_now_ns(w->clock) + DISK_ORDER_TIMEOUT_NS, err, "%s", order);

    if (reply == NULL)
        error_wrap(err, "node '%s'", w->cluster->nodes[node].name);
    return reply;
}

int
disk_add_rule(const struct fault *f, unsigned node, const char *order,
              struct error *err)
{
    CLEANUP_FREE char *owned = xasprintf("%s owner=%s", order, f->ops->name);
    json_t *reply = disk_order(f->world, node, err, owned);

    json_decref(reply);
    return reply == NULL ? -1 : 0;
}

const json_t *
disk_rule(const struct fault *f, const json_t *stats)
{
    return json_array_find(json_object_get(stats, "rules"), "owner",
                           f->ops->name);
}

/* ---- probes ---- */

/*
 * $1 write or read, $2 how long to wait, in tenths of a second, $3 the block.
 * Answers "STATUS CENTISECONDS what dd said", or "- CENTISECONDS".
 */
static const struct guest_script disk_probe_script = {
    .name = "ordeal-disk-probe",
    .text =
        "b=" GUEST_BUSYBOX "; out=/run/ordeal-probe.$$; kind=$1; block=$3\n"
        "now() { read -r up idle </proc/uptime; echo \"${up%.*}${up#*.}\"; }\n"
        "for d in /sys/block/*; do\n"
        "    [ \"$($b cat \"$d/serial\" 2>/dev/null)\" = ordeal-data ] &&\n"
        "        dev=/dev/${d##*/}\n"
        "done\n"
        "start=$(now)\n"
        "{\n"
        "    if [ \"$kind\" = write ]; then\n"
        "        $b dd if=/dev/zero of=/data/.ordeal-probe bs=4096 count=1 \\\n"
        "            conv=notrunc,fsync\n"
        "    else\n"
        "        $b dd if=\"$dev\" of=/dev/null bs=4096 count=1 \\\n"
        "            skip=\"$block\" iflag=direct\n"
        "    fi\n"
        "    echo $? \"$(now)\" >\"$out.end\"\n"
        "} </dev/null >\"$out\" 2>&1 &\n"
        "left=$2\n"
        "while [ ! -s \"$out.end\" ] && [ $left -gt 0 ]; do\n"
        "    $b sleep 0.1; left=$((left - 1))\n"
        "done\n"
        "if [ -s \"$out.end\" ]; then\n"
        "    read -r status end <\"$out.end\"\n"
        "    echo \"$status $((end - start)) $($b head -n 1 \"$out\")\"\n"
        "    $b rm -f \"$out\" \"$out.end\"\n"
        "else\n"
        "    echo \"- $(($(now) - start))\"\n"
        "fi\n",
};

static bool
disk_parse_probe(char *line, struct disk_probe *ret)
{
    int used = 0;
    long centiseconds;

    line[strcspn(line, "\n")] = '\0';
    *ret = (struct disk_probe){.status = -1};
    if (sscanf(line, "- %ld", &centiseconds) == 1) {
        ret->took_ns = centiseconds * 10 * NS_PER_MS;
        return true;
    }
    if (sscanf(line, "%d %ld %n", &ret->status, &centiseconds, &used) < 2)
        return false;
    ret->finished = true;
    ret->took_ns = centiseconds * 10 * NS_PER_MS;
    if (ret->status != 0)
        snprintf(ret->message, sizeof(ret->message), "%s", line + used);
    return true;
}

int
disk_probe(const struct fault_world *w, unsigned node,
           enum disk_probe_kind kind, uint64_t offset, int64_t limit_ns,
           struct disk_probe *ret, struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;
    char limit[24], block[24];
    const char *const args[] = {kind == DISK_PROBE_WRITE ? "write" : "read",
                                limit, block, NULL};

    snprintf(limit, sizeof(limit), "%" PRId64, limit_ns / (100 * NS_PER_MS));
    snprintf(block, sizeof(block), "%" PRIu64, offset / DISK_BLOCK_BYTES);
    exec_result_init(&result);
    if (guest_script(&w->remotes[node], &disk_probe_script, args, &result,
                     err) < 0)
        return -1;
    if (result.status == 0 && result.out.len > 0 &&
        disk_parse_probe(result.out.data, ret))
        return 0;
    return error_set(err, ERROR_ENVIRONMENT, "node '%s': disk probe: %.200s",
                     w->cluster->nodes[node].name, buf_text(&result.err));
}

json_t *
disk_probe_to_json(const struct disk_probe *p)
{
    json_t *json = json_pack("{s:b, s:i}", "finished", p->finished, "ms",
                             (int)(p->took_ns / NS_PER_MS));

    if (p->finished)
        json_object_set_new(json, "status", json_integer(p->status));
    if (p->message[0] != '\0')
        json_object_set_new(json, "said", json_string(p->message));
    return json;
}

/* ---- heal ---- */

/* What ends a fault beside its rules, for it is none: flips are contents, and
 * what a lying disk confirmed is at risk until it is stable. */
static const struct {
    const char *fault, *order;
} disk_last_orders[] = {{"disk-corrupt", "unflip"},
                        {"disk-lying-flush", "sync"}};

/* Everything that this fault did to a disk, and nothing that another did. */
static int
disk_end(const struct platter *p, const char *fault, int64_t deadline_ns,
         struct error *err)
{
    json_t *reply =
        platter_command(p, deadline_ns, err, "clear owner=%s", fault);

    for (size_t i = 0; reply != NULL && i < ARRAY_LEN(disk_last_orders); i++) {
        if (strcmp(disk_last_orders[i].fault, fault) != 0)
            continue;
        json_decref(reply);
        reply = platter_command(p, deadline_ns, err, "%s",
                                disk_last_orders[i].order);
    }
    json_decref(reply);
    return reply == NULL ? -1 : 0;
}

/* Unmounts, checks, mounts; as init does it. */
static const struct guest_script disk_mount_script = {
    .name = "ordeal-disk-mount",
    .text = "b=" GUEST_BUSYBOX "\n"
            "for d in /sys/block/*; do\n"
            "    [ \"$($b cat \"$d/serial\" 2>/dev/null)\" = ordeal-data ] &&\n"
            "        dev=/dev/${d##*/}\n"
            "done\n"
            "$b umount /data || exit 1\n"
            "/sbin/e2fsck -p \"$dev\"\n"
            "$b mount -t ext4 -o noatime,nodev,noinit_itable \"$dev\" /data\n",
};

static int
disk_end_daemon(const struct fault_world *w, unsigned node, struct error *err)
{
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(w, node, SERVICE_SET_ALL, list);

    for (const struct daemon *d = list; d < list + count; d++) {
        struct process_id now = {0};

        if (daemon_look(d, &now, err) < 0 ||
            (now.pid != 0 &&
             w->system->process->signal(&d->n, SIGKILL, err) < 0))
            return -1;
    }
    return 0;
}

static int
disk_mount_anew(const struct fault_world *w, unsigned node, struct error *err)
{
    static const char *const none[] = {NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    char before[BOOT_ID_SIZE];

    exec_result_init(&result);
    if (disk_end_daemon(w, node, err) < 0 ||
        guest_script(&w->remotes[node], &disk_mount_script, none, &result,
                     err) < 0)
        return -1;
    if (result.status == 0)
        return 0;
    if (boot_id(w, node, before, err) < 0 ||
        machine_reset(w->provider, node, err) < 0)
        return -1;
    return boot_wait(w, node, before, err);
}

/* The file system took the write, or would have if another fault left room. */
static bool
disk_probe_is_good(const struct fault *f, unsigned node,
                   const struct disk_probe *p)
{
    bool full = strstr(p->message, "No space left") != NULL;

    return p->finished &&
           (p->status == 0 ||
            (full && (others_hide(f, FAULT_HIDES_ROOM) >> node & 1)));
}

/* The file system and the daemon, once nothing lets a write fail any more. */
static int
disk_mend(struct fault *f, unsigned node, struct error *err)
{
    const struct fault_world *w = f->world;
    struct disk_probe probe = {.finished = false};

    if (disk_probe(w, node, DISK_PROBE_WRITE, 0, DISK_HEALED_PROBE_NS, &probe,
                   err) < 0)
        return -1;
    if (!probe.finished)
        return error_set(err, ERROR_TRANSIENT, "node '%s': a write still waits",
                         w->cluster->nodes[node].name);
    /* Without room, the probe fails before it meets what failed writes have
     * left: a file system that turns read-only at its next change. */
    if (!disk_probe_is_good(f, node, &probe) ||
        (probe.status != 0 && (f->ops->may_exit & FAULT_EXIT_WRITE_FAILED))) {
        f->restarted[node] = true;
        if (disk_mount_anew(w, node, err) < 0)
            return -1;
    }
    if (!(others_hide(f, FAULT_HOLDS_FILL) >> node & 1) &&
        disk_fill_remove(w, node, err) < 0)
        return -1;
    return daemon_bring_back(f, 1u << node, err);
}

/* Whether another fault lets writes fail or wait: then the rest is its to mend.
 */
static bool
disk_is_blocked(const struct fault *f, unsigned node)
{
    return others_hide(f, FAULT_HIDES_DISK) >> node & 1;
}

static int
disk_heal_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct fault_world *w = f->world;

    if (disk_end(machine_platter(w->provider, node), f->ops->name,
                 clock_now_ns(w->clock) + DISK_ORDER_TIMEOUT_NS, err) < 0)
        return error_wrap(err, "node '%s'", w->cluster->nodes[node].name);
    return disk_is_blocked(f, node) ? 0 : disk_mend(f, node, err);
}

int
disk_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, disk_heal_node, f, err);
}

/* ---- proofs ---- */

static int
disk_look_healed(struct fault *f, unsigned node, enum proof *ret,
                 struct error *err)
{
    struct disk_probe probe = {.finished = false};
    json_t *stats = disk_order(f->world, node, err, "stats"), *of;
    bool flipped = strcmp(f->ops->name, "disk-corrupt") == 0 &&
                   json_get_int(stats, "flips_open") > 0;
    bool left = disk_rule(f, stats) != NULL || flipped;
    bool blocked = disk_is_blocked(f, node);

    json_decref(stats);
    if (stats == NULL || (!left && !blocked &&
                          disk_probe(f->world, node, DISK_PROBE_WRITE, 0,
                                     DISK_HEALED_PROBE_NS, &probe, err) < 0))
        return -1;
    of = json_object_get(f->evidence, f->world->cluster->nodes[node].name);
    json_object_set_new(of, "left_on_disk", json_boolean(left));
    if (!left && !blocked)
        json_object_set_new(of, "probe", disk_probe_to_json(&probe));
    *ret = !left && (blocked || disk_probe_is_good(f, node, &probe))
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

int
disk_prove_healed(struct fault *f, enum proof *ret, struct error *err)
{
    enum proof daemon = PROOF_INCONCLUSIVE, disk = PROOF_INCONCLUSIVE;

    if (daemon_prove_up(f, &daemon, err) < 0 ||
        fault_look_each(f, disk_look_healed, &disk, err) < 0)
        return -1;
    *ret = proof_merge(daemon, disk);
    return 0;
}

/* ---- undo ---- */

/*
 * A platter that is gone does nothing any more.  One that waits for its last
 * client still takes orders; one that does not answer in time may do harm yet.
 */
int
disk_undo(const struct fault_world *w, const json_t *record, node_set nodes,
          struct error *err)
{
    const char *fault = json_get_string(record, "fault");

    for (unsigned i = 0; i < w->cluster->node_count; i++) {
        CLEANUP_FREE char *control =
            xasprintf("%s/n%u-data.ctl", w->cluster->runtime_dir, i + 1);
        const struct platter p = {.control_path = control};

        if (nodes >> i & 1 &&
            disk_end(&p, fault, clock_now_ns(w->clock) + DISK_ORDER_TIMEOUT_NS,
                     err) < 0 &&
            !platter_is_gone(&p))
            return error_wrap(err, "node '%s'", w->cluster->nodes[i].name);
    }
    return 0;
}
