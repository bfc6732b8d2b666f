/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "systems/release.h"

/* The file exists while the node has the previous release. */
#define RELEASE_MARKER "/data/opt/.previous-release"

struct release_promises
release_promises(const struct system *s)
{
    struct release_promises all = {true, ROLLBACK_ALWAYS};

    if (s->releases == NULL)
        return (struct release_promises){false, ROLLBACK_NEVER};
    for (unsigned i = 0; i < MAX(s->layout.role_count, 1); i++) {
        const struct system *part = s->parts == NULL ? s : &s->parts[i];
        const json_t *keys = json_object_get(part->params, RELEASE_KEY);

        if (part->releases == NULL)
            continue;
        all.rolling &= !json_is_false(json_object_get(keys, "rolling"));
        if (json_get_is(keys, "rollback", "mixed"))
            all.rollback = MIN(all.rollback, ROLLBACK_MIXED);
        else if (!json_get_bool(keys, "rollback"))
            all.rollback = ROLLBACK_NEVER;
    }
    return all;
}

bool
release_declares(const struct system *s, const char *class)
{
    return s->releases != NULL && (strcmp(class, RELEASE_CLASS_UPGRADE) == 0 ||
                                   strcmp(class, RELEASE_CLASS_ROLLBACK) == 0);
}

node_set
release_nodes(const struct system *s, unsigned node_count)
{
    node_set nodes = 0;

    for (unsigned i = 0; i < node_count; i++)
        if (system_at(s, i)->releases != NULL)
            nodes |= (node_set)1 << i;
    return nodes;
}

int
release_test(const struct system_node *n, const char *script,
             const char *argument, struct error *err)
{
    const char *const argv[] = {"sh", "-c", script, "sh", argument, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (remote_exec(n->remote, argv, NULL, &result, err) < 0)
        return -1;
    return result.status == 0;
}

int
release_choose(const struct system_node *n, enum release r, struct error *err)
{
    const char *script = r == RELEASE_PREVIOUS
                             ? ": >" RELEASE_MARKER " && sync $1"
                             : "rm -f " RELEASE_MARKER " && sync $1";
    /* On a local node, a plain sync would flush the host. */
    const char *flushed = n->cluster->shared_dir[0] != '\0' ? "/data" : "";
    const char *const argv[] = {"sh", "-c", script, "mark", flushed, NULL};

    if (n->system->releases->choose(n, r, err) < 0)
        return -1;
    return remote_run(n->remote, argv, err);
}

int
release_get_chosen(const struct system_node *n, enum release *ret,
                   struct error *err)
{
    int marked = release_test(n, "test -e \"$1\"", RELEASE_MARKER, err);

    if (marked < 0)
        return -1;
    *ret = marked ? RELEASE_PREVIOUS : RELEASE_CANDIDATE;
    return 0;
}

int
release_verify(const struct system_node *n, enum release r, struct error *err)
{
    int runs = n->system->releases->runs(n, r, err);

    if (runs != 0)
        return runs < 0 ? -1 : 0;
    return error_set(
        err, ERROR_CONFIG,
        "no process on %s uses the 'binary' of the %s; 'start' must run it "
        "from the PATH or from /data/opt/binary%s",
        n->cluster->nodes[n->index].name,
        r == RELEASE_PREVIOUS ? "previous release" : "candidate",
        n->system->role == NULL ? ""
                                : ", or '" RELEASE_KEY
                                  "' must move into the roles that run it");
}
