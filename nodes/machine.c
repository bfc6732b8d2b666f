/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wrappers around struct machine_ops: they know what was asked for, name
 * the node in errors, and nothing else.
 */
#include "config.h"

#include <assert.h>

#include "nodes/machine.h"

const char *
machine_state_name(enum machine_state state)
{
    switch (state) {
    case MACHINE_OFF:
        return "off";
    case MACHINE_RUNNING:
        return "running";
    case MACHINE_PAUSED:
        return "paused";
    }
    return "?";
}

bool
machine_can(struct provider *p, enum machine_act act)
{
    const struct machine_ops *ops = p == NULL ? NULL : p->ops->machine;

    if (ops == NULL || (ops->allows != NULL && !ops->allows(p, act)))
        return false;
    switch (act) {
    case MACHINE_LOOK:
        return ops->look != NULL;
    case MACHINE_KILL:
        return ops->kill != NULL;
    case MACHINE_RESET:
        return ops->reset != NULL;
    case MACHINE_PAUSE:
        return ops->pause != NULL && ops->resume != NULL;
    case MACHINE_THROTTLE:
        return ops->throttle != NULL && ops->stopped != NULL;
    case MACHINE_BALLOON:
        return ops->balloon != NULL;
    case MACHINE_CONSOLE:
        return ops->console != NULL;
    case MACHINE_MEMORY:
        return ops->memory != NULL;
    case MACHINE_NMI:
        return ops->nmi != NULL && ops->console != NULL;
    case MACHINE_LINK:
        return ops->link != NULL;
    case MACHINE_PLATTER:
        return ops->platter != NULL &&
               (ops->allows != NULL || ops->platter(p, 0) != NULL);
    case MACHINE_CUT:
        return ops->loses != NULL && ops->loses(p);
    case MACHINE_CYCLE:
        return true;
    case MACHINE_BLANK:
        return ops->blank != NULL;
    case MACHINE_MIGRATE:
    case MACHINE_SHARE_DISK:
        return ops->migrate != NULL;
    case MACHINE_EVICT:
        return ops->evict != NULL;
    case MACHINE_UNPLUG:
        return ops->plug != NULL;
    case MACHINE_WALL:
        return ops->wall != NULL;
    case MACHINE_WIPE:
        return p->ops->host_count == NULL;
    }
    return false;
}

/* Wraps the error of one operation on one node. */
static int
machine_result(int rc, unsigned node, const char *what, struct error *err)
{
    return rc == 0 ? 0 : error_wrap(err, "node n%u: %s", node + 1, what);
}

int
machine_look(struct provider *p, unsigned node, struct machine_view *ret,
             struct error *err)
{
    assert(machine_can(p, MACHINE_LOOK) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->look(p, node, ret, err), node,
                          "look", err);
}

bool
machine_is_off(struct provider *p, unsigned node)
{
    const struct machine_ops *ops = p->ops->machine;

    return ops != NULL && ops->is_off != NULL && ops->is_off(p, node);
}

int
machine_kill(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_KILL) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->kill(p, node, err), node, "kill",
                          err);
}

int
machine_reset(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_RESET) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->reset(p, node, err), node, "reset",
                          err);
}

int
machine_pause(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_PAUSE) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->pause(p, node, err), node, "pause",
                          err);
}

int
machine_resume(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_PAUSE) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->resume(p, node, err), node, "resume",
                          err);
}

int
machine_throttle(struct provider *p, unsigned node, unsigned percent,
                 struct error *err)
{
    assert(machine_can(p, MACHINE_THROTTLE) && node < NODE_COUNT_MAX);
    assert(percent >= 1 && percent <= 100);
    return machine_result(p->ops->machine->throttle(p, node, percent, err),
                          node, "throttle", err);
}

int
machine_stopped(struct provider *p, unsigned node, int *ret_percent,
                struct error *err)
{
    assert(machine_can(p, MACHINE_THROTTLE) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->stopped(p, node, ret_percent, err),
                          node, "look", err);
}

int
machine_balloon(struct provider *p, unsigned node, unsigned mib,
                struct error *err)
{
    assert(machine_can(p, MACHINE_BALLOON) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->balloon(p, node, mib, err), node,
                          "balloon", err);
}

int
machine_memory(struct provider *p, unsigned node, const char *path,
               struct error *err)
{
    assert(machine_can(p, MACHINE_MEMORY) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->memory(p, node, path, err), node,
                          "memory", err);
}

int
machine_nmi(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_NMI) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->nmi(p, node, err), node, "NMI", err);
}

char *
machine_console(struct provider *p, unsigned node, size_t *ret_len,
                struct error *err)
{
    char *text;

    assert(machine_can(p, MACHINE_CONSOLE) && node < NODE_COUNT_MAX);
    text = p->ops->machine->console(p, node, ret_len, err);
    if (text == NULL)
        error_wrap(err, "node n%u: console", node + 1);
    return text;
}

int
machine_link(struct provider *p, unsigned node, bool up, struct error *err)
{
    assert(machine_can(p, MACHINE_LINK) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->link(p, node, up, err), node, "link",
                          err);
}

int
machine_blank(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_BLANK) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->blank(p, node, err), node,
                          "empty disk", err);
}

int
machine_migrate(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_MIGRATE) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->migrate(p, node, err), node,
                          "migrate", err);
}

int
machine_evict(struct provider *p, unsigned node, struct error *err)
{
    assert(machine_can(p, MACHINE_EVICT) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->evict(p, node, err), node, "evict",
                          err);
}

int
machine_plug(struct provider *p, unsigned node, bool in, struct error *err)
{
    assert(machine_can(p, MACHINE_UNPLUG) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->plug(p, node, in, err), node,
                          in ? "plug" : "unplug", err);
}

int
machine_wall(struct provider *p, unsigned node, uint32_t peers,
             struct error *err)
{
    assert(machine_can(p, MACHINE_WALL) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->wall(p, node, peers, err), node,
                          "network policy", err);
}

int
machine_cut(struct provider *p, unsigned node, const struct cut_spec *spec,
            struct cut_result *ret, struct error *err)
{
    assert(machine_can(p, MACHINE_CUT) && node < NODE_COUNT_MAX);
    return machine_result(p->ops->machine->cut(p, node, spec, ret, err), node,
                          "power cut", err);
}

int
machine_slow_flushes(struct provider *p, unsigned node, int64_t latency_ns,
                     struct error *err)
{
    assert(machine_can(p, MACHINE_CUT) && node < NODE_COUNT_MAX);
    return machine_result(
        p->ops->machine->slow_flushes(p, node, latency_ns, err), node,
        "slow flushes", err);
}

const struct platter *
machine_platter(struct provider *p, unsigned node)
{
    assert(machine_can(p, MACHINE_PLATTER) && node < NODE_COUNT_MAX);
    return p->ops->machine->platter(p, node);
}

const char *
machine_disk(struct provider *p, unsigned node)
{
    assert(machine_can(p, MACHINE_PLATTER) && node < NODE_COUNT_MAX);
    return p->ops->machine->disk(p, node);
}
