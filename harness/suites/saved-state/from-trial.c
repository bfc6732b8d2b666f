/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the crash state behind a finding of a live trial. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/checkers.h"
#include "analyzer/result.h"
#include "artifacts/bundle.h"
#include "base/file.h"
#include "devices/datafs/disk-log.h"
#include "harness/suites/saved-state/saved-internal.h"

/* Returns the last crash of one of the nodes that began before the time. */
static const struct saved_fault *
live_last_crash(const struct saved *s, node_set nodes, int64_t before_ns)
{
    const struct saved_fault *last = NULL;

    FOR_EACH (f, s->faults)
        if (f->is_crash && (f->nodes & nodes) != 0 &&
            faults_began_ns(f->ran) < before_ns)
            last = f;
    return last;
}

/* Returns when the node's next boot had recorded what it found. */
static int64_t
live_boot_end_ns(const char *log, int64_t after_ns)
{
    struct disk_reader *in = disk_reader_open(log);
    int64_t end_ns = 0;
    bool booted = false;
    struct disk_event e;

    while (in != NULL && end_ns == 0 && disk_reader_next(in, &e)) {
        booted |= e.kind == DISK_BOOT && e.time_ns > after_ns;
        if (booted && e.kind == DISK_SYNC && e.file == 0)
            end_ns = e.time_ns;
    }
    if (in != NULL)
        disk_reader_close(in);
    return end_ns;
}

/* Returns the policy of the fault on a node, and adds its list to 'losses'. */
static enum cut_policy
live_read_cut(struct saved *s, const struct saved_fault *f, unsigned node,
              struct buf *losses)
{
    const char *path =
        arena_printf(&s->arena, "%s/nodes/n%u/cut-%lld.txt",
                     s->recording->bundle, node + 1, f->cuts[node] - 1LL);
    CLEANUP_FREE char *list =
        file_read(path, COLLECT_FILE_BYTES_MAX, NULL, &(struct error){0});
    enum cut_policy policy = f->cuts[node] == 0 ? CUT_KEEP : CUT_DROP;
    char name[16], *rest = list;

    if (list != NULL &&
        sscanf(strsep(&rest, "\n"), "local-cut %*d %*s policy=%15s", name) == 1)
        cut_policy_parse(name, &policy);
    while (losses != NULL && rest != NULL && *rest != '\0')
        buf_printf(losses, "n%u: %s\n", node + 1, strsep(&rest, "\n"));
    return policy;
}

static struct crash
live_crash_of(struct saved *s, const struct saved_fault *f, unsigned node)
{
    return (struct crash){.log = recording_log(s->recording, node),
                          .at_ns = f->ran->proved_ns,
                          .policy = live_read_cut(s, f, node, NULL)};
}

/* The previous crash belongs to the story if the last one hit its recovery, or
 * the file that it left. */
static int
live_add_previous(struct saved *s, const struct saved_fault *last,
                  struct error *err)
{
    const struct saved_fault *f = live_last_crash(
        s, (node_set)1 << s->story.node, faults_began_ns(last->ran));
    struct crash_state earlier = {.crash_count = 1};

    if (f == NULL || !f->at_file)
        return 0;
    earlier.crashes[0] = live_crash_of(s, f, s->story.node);
    if (crash_state_describe(&earlier, err) < 0)
        return -1;
    if (f->ran->proved_healed_ns < faults_began_ns(last->ran) &&
        !saved_share_file(&earlier.crashes[0], &s->story.crashes[0]))
        return 0;
    s->story.crashes[s->story.crash_count++] = s->story.crashes[0];
    s->story.crashes[0] = earlier.crashes[0];
    s->story.all_nodes = f->nodes == node_set_all(s->recording->node_count);
    s->episode_ns = faults_began_ns(f->ran) - 1;
    return 0;
}

/* After a power cut, the state is what the 'nodes' found when they booted. */
static int
live_take_crash(struct saved *s, const struct saved_fault *f, node_set nodes,
                struct error *err)
{
    struct recording *r = s->recording;
    struct crash *remade = &s->state.crashes[0];

    s->story.node = node_set_at(nodes & f->nodes, 0);
    s->story.crashes[s->story.crash_count++] =
        live_crash_of(s, f, s->story.node);
    if (crash_state_describe(&s->story, err) < 0)
        return -1;
    s->state = s->story;
    s->story.all_nodes = f->nodes == node_set_all(r->node_count);
    s->episode_ns = faults_began_ns(f->ran) - 1;
    remade->policy = CUT_KEEP;
    buf_init(&s->losses.list, SAVED_TEXT_BYTES_MAX);
    for (unsigned i = 0; i < r->node_count; i++) {
        int64_t booted_ns;

        if (!node_set_has(nodes, i) || f->cuts[i] == 0)
            continue;
        booted_ns =
            live_boot_end_ns(recording_log(r, i), faults_began_ns(f->ran));
        remade->at_ns = MAX(remade->at_ns, booted_ns);
        live_read_cut(s, f, i, &s->losses.list);
    }
    return live_add_previous(s, f, err);
}

static bool
live_is(const struct result_finding *finding, enum checker_kind kind)
{
    return checker_is(finding->checker, kind);
}

/* A restart may fail for another reason than the trial did. */
static bool
live_is_repeated(struct saved *s, const struct result_finding *finding)
{
    return live_is(finding, CHECKER_CRASH)
               ? saved_exit_is_logged(s, s->recording->bundle)
               : s->failure.symptom != SAVED_EXIT &&
                     s->failure.outcome.result == CRASH_VIOLATION;
}

static int
live_keep(struct recording *r, const struct result_finding *finding,
          struct error *err)
{
    CLEANUP(saved_release) struct saved s = {.recording = r};
    int64_t time_ns = finding->time_ns.value ?: r->last_ns;
    node_set nodes = node_set_all(r->node_count);
    const struct saved_fault *crash;

    for (unsigned i = 0; i < r->node_count; i++)
        if (live_is(finding, CHECKER_CRASH) &&
            strings_have(&finding->nodes, arena_printf(&s.arena, "n%u", i + 1)))
            nodes = (node_set)1 << i;
    saved_load_faults(&s);
    crash = live_last_crash(&s, nodes, time_ns);
    if (crash == NULL)
        return 0;
    if (live_take_crash(&s, crash, nodes, err) < 0 ||
        saved_restart(&s, &s.state, CRASH_CLUSTER, &s.failure, err) < 0)
        return -1;
    if (!live_is_repeated(&s, finding))
        return 0;
    return saved_publish(&s, r->bundle, err);
}

/* Returns the first crash, or else the first finding about data, or NULL. */
static const struct result_finding *
live_choose_finding(const struct workload_result *result)
{
    const struct result_finding *chosen = NULL;

    FOR_EACH (finding, result->findings) {
        if (live_is(finding, CHECKER_CRASH))
            return finding;
        if (chosen == NULL && live_is(finding, CHECKER_DATA))
            chosen = finding;
    }
    return chosen;
}

int
saved_state_keep_trial(const char *bundle, struct error *err)
{
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    json_auto_t *kept = state_record_load(bundle);
    CLEANUP(result_free_p)
    struct workload_result *result = manifest_result(&manifest);
    const struct result_finding *finding = live_choose_finding(result);
    CLEANUP_FREE char *log = xasprintf("%s/nodes/n1/disk.log", bundle);
    CLEANUP(recording_close_p) struct recording *r = NULL;
    bool withheld = strings_have(&manifest.withheld, "nodes/n1/disk.log");

    if (kept != NULL || finding == NULL || (!path_exists(log) && !withheld))
        return 0;
    r = recording_open(bundle, NULL, err);
    return r == NULL ? -1 : live_keep(r, finding, err);
}
