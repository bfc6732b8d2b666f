/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator of a described system without elections ("failover"). When the
 * primary is down, or partitioned from all standbys:
 *
 *   fence the primary -> choose the standby with the highest position
 *     -> fence the other standbys -> "promote"
 *     -> for each fenced node that reaches the new primary: "rejoin" -> start
 *
 * It must lose no write that the system has replicated. So it needs an answer
 * from each standby that can hold one, and the best of them must have caught up
 * since the last rejoin. Otherwise it waits for the primary. It also waits for
 * a primary that runs and does not answer, since a failover would hide a hang.
 *
 * A standby that is down without a fault, or whose data a fault has destroyed,
 * is repaired by "rejoin".
 *
 * Failure modes: a failed command is tried again. A promotion may have worked
 * half, so the choice of the new primary is final.
 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/signals.h"
#include "systems/keeper.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/service.h"

#define FAILOVER_KEY "failover"
#define FAILOVER_INTERVAL_NS (250 * NS_PER_MS)
#define FAILOVER_ASK_NS (2 * NS_PER_S)
#define FAILOVER_COMMAND_S "60"
#define FAILOVER_EXEC_NS (70 * NS_PER_S)
#define FAILOVER_PROMOTION_NS (30 * NS_PER_S)
/* A shorter outage tests the primary's own recovery. */
#define FAILOVER_OUTAGE_NS NS_PER_S
/* A daemon that exits by design is restarted well within this time. */
#define FAILOVER_EXITED_NS (3 * NS_PER_S)
/* A fenced primary without a successor is started again. */
#define FAILOVER_RELEASE_NS (10 * NS_PER_S)

#define NODE(i) ((node_set)1 << (i))

struct failover_memory {
    node_set group; /* the primary and its standbys; 0: not known yet */
    unsigned primary;
    bool promoting;    /* "promote" has not succeeded there yet */
    bool has_commit;   /* a status has reported a position */
    node_set outdated; /* fenced by a failover: they have no later write */
    node_set broken;   /* fenced for a repair */
    node_set rivals;   /* fenced for good: "rejoin" has left them primaries */
    uint64_t floor;    /* the primary's position at the last rejoin */
    bool floor_missed;
    /* Since when each condition holds; 0: it does not. */
    int64_t lost_ns, fenced_ns, exited_ns[NODE_COUNT_MAX];
};

/* One look at the cluster. */
struct failover {
    const struct keeper_site *site;
    struct failover_memory *memory;
    struct fault_survey faults;
    node_set primaries, backups;
    node_set down;   /* the daemon certainly does not run */
    node_set exited; /* down for a while, and nobody is going to start it */
};

/* ---- commands ---- */

/* Their output is not in a *.log, so it has no suspects and fires no triggers.
 */
static int
failover_exec(const struct failover *f, unsigned node, const char *key,
              struct exec_result *ret, struct error *err)
{
    static const char logged[] =
        "out=/tmp/ordeal-operator.out\n"
        "timeout -s KILL $3 sh -ec \"$2\" >$out 2>&1 </dev/null\n"
        "status=$?\n"
        "[ $status != 137 ] || echo \"(the time limit is $3 s)\" >>$out\n"
        "{ echo \"$1: status $status\"; cat $out; } >>" PROGRAM_LOGS
        "/operator.txt\n"
        "printf %s \"$(tail -c 300 $out)\"\n"
        "exit $status\n";
    const struct exec_options options = {.timeout_ns = FAILOVER_EXEC_NS};
    const struct system_node n = keeper_node(f->site, node);
    const json_t *params = n.system->params;
    struct words_place place = program_place(n.cluster, node, params);
    CLEANUP(buf_release) struct buf text = {.max = WORDS_COMMAND_MAX};
    const char *argv[] = {
        "sh", "-c", logged, "sh", key, NULL, FAILOVER_COMMAND_S, NULL};

    place.primary = &n.cluster->nodes[f->memory->primary];
    if (environment_begin(&text, params, &place, err) < 0 ||
        words_fill_command(&text, json_get_path(params, FAILOVER_KEY, key),
                           &place, key, err) < 0)
        return -1;
    argv[5] = buf_text(&text);
    if (remote_exec(n.remote, argv, &options, ret, err) < 0)
        return error_wrap(err, "the command '%s' on %s", key,
                          service_node(&n)->name);
    if (ret->status == 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "the command '%s' ended with %d on %s%s%s", key,
                     ret->status, service_node(&n)->name,
                     ret->out.len == 0 ? "" : ": ", buf_text(&ret->out));
}

/* No power cut may undo what the operator did. */
static int
failover_run(const struct failover *f, unsigned node, const char *key,
             struct error *err)
{
    const struct system_node n = keeper_node(f->site, node);
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    return failover_exec(f, node, key, &result, err) < 0
               ? -1
               : service_flush(&n, err);
}

static struct system_status
failover_ask(const struct failover *f, unsigned node)
{
    struct system_status status = {0};

    system_ask(f->site->system, f->site->cluster, node, FAILOVER_ASK_NS,
               &status, &(struct error){0});
    f->memory->has_commit |= status.commit_index > 0;
    return status;
}

static bool
failover_has_position(const struct failover *f)
{
    return json_get_path(f->site->system->params, FAILOVER_KEY, "position") !=
           NULL;
}

/* The number is the last line, since warnings may precede it. */
static int
failover_read_position(const struct failover *f, unsigned node, uint64_t *ret,
                       struct error *err)
{
    const char *name = f->site->cluster->nodes[node].name, *line;
    CLEANUP(exec_result_release) struct exec_result result;
    uint64_t position;
    char *end;

    exec_result_init(&result);
    if (!failover_has_position(f)) {
        struct system_status status = failover_ask(f, node);

        if (status.role == ROLE_UNKNOWN)
            return error_set(err, ERROR_TRANSIENT, "%s does not answer", name);
        *ret = status.commit_index;
        return 0;
    }
    if (failover_exec(f, node, "position", &result, err) < 0)
        return -1;
    line = strrchr(buf_text(&result.out), '\n') ?: buf_text(&result.out);
    line += strspn(line, " \t\n");
    errno = 0;
    position = strtoull(line, &end, 10);
    if (!isdigit((unsigned char)line[0]) || errno != 0 ||
        end[strspn(end, " \t\r")] != '\0')
        return error_set(err, ERROR_CONFIG,
                         "the command 'position' must print a whole number, "
                         "but printed '%.80s' on %s",
                         line, name);
    *ret = position;
    return 0;
}

/* ---- looking ---- */

static bool
failover_has_lasted(int64_t *since_ns, bool holds, int64_t duration_ns)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    *since_ns = !holds ? 0 : *since_ns ?: now_ns;
    return holds && now_ns - *since_ns >= duration_ns;
}

static void
failover_look(struct failover *f, node_set nodes)
{
    const struct keeper_site *k = f->site;
    node_set fenced = interlock_fenced(k->cluster);
    node_set asked = nodes & ~fenced & ~f->faults.impaired;

    for (node_set left = asked; left != 0; left &= left - 1) {
        unsigned i = node_set_at(left, 0);
        enum node_role role = failover_ask(f, i).role;

        f->primaries |= role == ROLE_PRIMARY ? NODE(i) : 0;
        f->backups |= role == ROLE_BACKUP ? NODE(i) : 0;
        if (role == ROLE_BACKUP || role == ROLE_OTHER)
            k->cluster->interlock->joining &= ~NODE(i);
    }
    f->down = f->faults.off |
              system_exited_nodes(k->system, k->cluster, k->remotes,
                                  nodes & ~(fenced | f->faults.unreachable |
                                            f->primaries | f->backups));
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        if (failover_has_lasted(&f->memory->exited_ns[i],
                                node_set_has(f->down & asked, i),
                                FAILOVER_EXITED_NS))
            f->exited |= NODE(i);
}

/* Finds the first primary, and follows a switchover by one of the actions. */
static void
failover_find_primary(const struct failover *f)
{
    const struct cluster *c = f->site->cluster;
    struct failover_memory *m = f->memory;

    if (node_set_count(f->primaries) != 1 || m->promoting ||
        (m->group != 0 && !node_set_has(f->backups, m->primary)))
        return;
    m->primary = node_set_at(f->primaries, 0);
    c->interlock->joining &= ~f->primaries;
    m->group =
        layout_group(&f->site->system->layout, c->node_count, m->primary);
    c->interlock->guarded = m->group;
}

/* Returns the nodes that can have writes of this primary. */
static node_set
failover_standbys(const struct failover_memory *m)
{
    return m->group & ~m->outdated & ~NODE(m->primary);
}

/* Returns why a failover is needed and possible, or NULL. */
static const char *
failover_reason(const struct failover *f)
{
    const struct failover_memory *m = f->memory;
    node_set standbys = failover_standbys(m);

    if (m->promoting || standbys == 0 || (standbys & ~f->backups) != 0)
        return NULL;
    if (node_set_has((f->down & f->faults.impaired) | f->exited, m->primary))
        return "the primary is down";
    if (node_set_has(f->faults.impaired, m->primary))
        return NULL;
    if (node_set_has(interlock_fenced(f->site->cluster), m->primary))
        return "the primary is out of service";
    return (standbys & ~f->faults.cut[m->primary]) == 0
               ? "the primary is partitioned from its standbys"
               : NULL;
}

/* Returns the nodes that are due for "rejoin", and that no fault keeps from it.
 */
static node_set
failover_returning(const struct failover *f)
{
    const struct failover_memory *m = f->memory;

    if (m->promoting || !node_set_has(f->primaries, m->primary))
        return 0;
    return (interlock_fenced(f->site->cluster) | f->exited) &
           ~(NODE(m->primary) | f->faults.impaired | f->faults.cut[m->primary]);
}

/* ---- intervening ---- */

static int
failover_fence(const struct failover *f, unsigned node, struct error *err)
{
    const struct system_node n = keeper_node(f->site, node);

    n.cluster->interlock->fenced |= NODE(node);
    return node_set_has(f->faults.off, node) ? 0 : keeper_kill(&n, err);
}

static int
failover_release(const struct failover *f, unsigned node, struct error *err)
{
    const struct system_node n = keeper_node(f->site, node);

    n.cluster->interlock->fenced &= ~NODE(node);
    if (system_start_down(&n, err) == 0)
        return 0;
    n.cluster->interlock->fenced |= NODE(node);
    return -1;
}

/* Returns 1 with the best standby, or 0 if none has caught up. */
static int
failover_choose(const struct failover *f, unsigned *ret, struct error *err)
{
    struct failover_memory *m = f->memory;
    node_set standbys = failover_standbys(m);
    unsigned best = node_set_from(standbys, m->primary);
    uint64_t positions[NODE_COUNT_MAX] = {0};

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (node_set_has(standbys, i) &&
            failover_read_position(f, i, &positions[i], err) < 0)
            return -1;
    if (node_set_count(standbys) > 1 && !m->has_commit &&
        !failover_has_position(f))
        return error_set(err, ERROR_CONFIG,
                         "no status has a 'commit', so the best standby is not "
                         "known; add the command 'position' to 'failover'");
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (positions[i] > positions[best])
            best = i;
    m->floor_missed = positions[best] < m->floor;
    *ret = best;
    return m->floor_missed ? 0 : 1;
}

/* Positions are final only once the primary is fenced, hence the second choice.
 */
static int
failover_depose(struct failover *f, const char *why, struct error *err)
{
    struct failover_memory *m = f->memory;
    unsigned next = 0;
    int found =
        node_set_has(f->down, m->primary) ? 1 : failover_choose(f, &next, err);

    if (found <= 0)
        return found;
    f->primaries = 0;
    if (!node_set_has(f->down, m->primary) &&
        failover_fence(f, m->primary, err) < 0)
        return -1;
    found = failover_choose(f, &next, err);
    if (found <= 0)
        return found;
    f->site->report(f->site, KEEPER_FENCE, m->primary, why);
    m->primary = next;
    m->promoting = true;
    m->outdated = m->group & ~NODE(next);
    f->site->cluster->interlock->fenced |= m->outdated;
    return 0;
}

static bool
failover_is_promoted(void *ctx)
{
    const struct failover *f = ctx;

    return failover_ask(f, f->memory->primary).role == ROLE_PRIMARY;
}

static int
failover_promote(struct failover *f, struct error *err)
{
    struct failover_memory *m = f->memory;
    struct clock *clock = clock_monotonic();

    for (node_set left = m->outdated & ~f->faults.unreachable; left != 0;
         left &= left - 1)
        if (failover_fence(f, node_set_at(left, 0), err) < 0)
            return -1;
    if (failover_run(f, m->primary, "promote", err) < 0)
        return -1;
    if (!signals_poll(clock, clock_now_ns(clock) + FAILOVER_PROMOTION_NS,
                      FAILOVER_INTERVAL_NS, failover_is_promoted, f))
        return signals_overdue()
                   ? error_set(err, ERROR_TRANSIENT, "interrupted")
                   : error_set(err, ERROR_CONFIG,
                               "the status of %s is not 'primary' after the "
                               "command 'promote'",
                               f->site->cluster->nodes[m->primary].name);
    m->promoting = false;
    f->primaries = NODE(m->primary);
    f->site->report(f->site, KEEPER_PROMOTE, m->primary, "");
    return 0;
}

static int
failover_rejoin(const struct failover *f, unsigned node, struct error *err)
{
    const struct system_node n = keeper_node(f->site, node);
    struct failover_memory *m = f->memory;
    char why[SYSTEM_MISSING_MAX] = "a fault destroyed its data";

    if (!node_set_has(m->outdated | m->broken, node)) {
        if (node_set_has(f->exited, node) && !system_find_exited(&n, why))
            return 0;
        m->broken |= NODE(node);
        f->site->report(f->site, KEEPER_REPAIR, node, why);
    }
    if (failover_fence(f, node, err) < 0 || program_restore(&n, err) < 0 ||
        failover_run(f, node, "rejoin", err) < 0 ||
        failover_read_position(f, m->primary, &m->floor, err) < 0 ||
        failover_release(f, node, err) < 0)
        return -1;
    n.cluster->interlock->joining |= NODE(node);
    m->outdated &= ~NODE(node);
    m->broken &= ~NODE(node);
    m->exited_ns[node] = 0;
    f->site->report(f->site, KEEPER_REJOIN, node, "");
    return 0;
}

static bool
failover_may_promote(const struct failover *f)
{
    return f->memory->promoting &&
           node_set_has(f->primaries | f->backups, f->memory->primary);
}

/* 'why' is the reason for a failover, or NULL. */
static int
failover_intervene(struct failover *f, const char *why, struct error *err)
{
    int result = 0;

    if ((why != NULL && failover_depose(f, why, err) < 0) ||
        (failover_may_promote(f) && failover_promote(f, err) < 0))
        return -1;
    for (node_set left = failover_returning(f); left != 0; left &= left - 1)
        if (failover_rejoin(f, node_set_at(left, 0),
                            result == 0 ? err : &(struct error){0}) < 0)
            result = -1;
    return result;
}

/* The positions of some systems begin anew when their primary restarts. */
static int
failover_lower_floor(const struct failover *f, struct error *err)
{
    struct failover_memory *m = f->memory;
    uint64_t position = 0;

    if (!m->floor_missed || !node_set_has(f->primaries, m->primary))
        return 0;
    m->floor_missed = false;
    if (failover_read_position(f, m->primary, &position, err) < 0)
        return -1;
    m->floor = MIN(m->floor, position);
    return 0;
}

/* Another "rejoin" would only repeat the split brain, so the operator gives up.
 */
static int
failover_fence_rivals(const struct failover *f, struct error *err)
{
    const struct cluster *c = f->site->cluster;
    node_set rivals = f->memory->rivals;
    node_set running = rivals & ~interlock_fenced(c);

    if (running != 0 && interlock_begin(c, &f->faults)) {
        for (; running != 0; running &= running - 1)
            failover_fence(f, node_set_at(running, 0), &(struct error){0});
        interlock_end(c);
    }
    return error_set(err, ERROR_CONFIG,
                     "%s started as a second primary after the command "
                     "'rejoin', which must make it a standby",
                     c->nodes[node_set_at(rivals, 0)].name);
}

static int
failover_tend(const struct keeper_site *k, struct error *err)
{
    const struct cluster *c = k->cluster;
    struct failover_memory *m = k->memory;
    struct failover f = {.site = k, .memory = m, .faults = interlock_survey(c)};
    const char *why;
    bool releases;
    int result;

    if (f.faults.changing)
        return 0;
    failover_look(&f, m->group
                          ?: layout_targets(&k->system->layout, c->node_count));
    failover_find_primary(&f);
    if (m->group == 0 && f.primaries != 0)
        return error_set(
            err, ERROR_CONFIG,
            "'failover' needs one primary, but %u nodes report that role",
            node_set_count(f.primaries));
    if (m->group == 0)
        return 0;
    m->rivals |= f.primaries & c->interlock->joining;
    if (m->rivals != 0)
        return failover_fence_rivals(&f, err);
    why = failover_reason(&f);
    if (!failover_has_lasted(&m->lost_ns, why != NULL, FAILOVER_OUTAGE_NS))
        why = NULL;
    releases = failover_has_lasted(
        &m->fenced_ns,
        node_set_has(interlock_fenced(c) & ~f.faults.impaired, m->primary),
        FAILOVER_RELEASE_NS);
    if (why == NULL && !releases && !failover_may_promote(&f) &&
        failover_returning(&f) == 0)
        return failover_lower_floor(&f, err);
    if (!interlock_begin(c, &f.faults))
        return 0;
    m->lost_ns = 0;
    result = releases ? failover_release(&f, m->primary, err)
                      : failover_intervene(&f, why, err);
    interlock_end(c);
    return result;
}

/* ---- the description ---- */

void
program_describe_failover(struct system *s)
{
    static const struct system_keeper_ops ops = {
        .interval_ns = FAILOVER_INTERVAL_NS,
        .memory_size = sizeof(struct failover_memory),
        .tend = failover_tend};

    if (json_is_object(json_object_get(s->params, FAILOVER_KEY)))
        s->keeper = &ops;
}

int
program_check_failover(const struct system *s, struct error *err)
{
    if (s->keeper == NULL || s->role != NULL || s->status != NULL)
        return 0;
    return error_key(err, FAILOVER_KEY,
                     "'failover' needs 'status: true', to find the primary");
}
