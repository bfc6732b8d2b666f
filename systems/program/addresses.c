/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows a change of addresses in the files that Ordeal has written to a node:
 * hosts files and commands. They are edited and not written anew, so the node
 * keeps its release and its knobs. The system's own files stay as they are.
 */
#include "config.h"

#include <string.h>

#include "systems/program/environment.h"
#include "systems/program/program.h"

#define ADDRESSES_TEXT_MAX (64u << 10)

/*
 * $1 is a program for sed. A hosts file may be a mount point, and resolvers
 * must never see it empty, so it is padded and overwritten. Only these files
 * are flushed: a later power cut must still lose what the daemon has not
 * flushed.
 */
static const char addresses_edit[] =
    "cd " PROGRAM_SCRIPTS "\n"
    "for file in /etc/hosts *.hosts; do\n"
    "    [ -w $file ] || continue\n"
    "    text=$(busybox sed \"$1\" $file) size=$(wc -c <$file)\n"
    "    while text=\"$text\n\"; [ ${#text} -lt $size ]; do :; done\n"
    "    printf %s \"$text\" 1<>$file\n"
    "    sync $file\n"
    "done\n"
    "busybox sed -i \"$1\" ./*.sh\n"
    "sync ./*.sh .\n";

/* Each address goes through a placeholder, since two may be swapped. */
static int
addresses_replace(const struct system_node *n, const char *const old[],
                  struct error *err)
{
    const struct cluster *c = n->cluster;
    CLEANUP(buf_release) struct buf sed = {.max = ADDRESSES_TEXT_MAX};

    for (unsigned i = 0; i < c->node_count; i++) {
        buf_puts(&sed, "s/");
        for (const char *at = old[i]; *at != '\0'; at++)
            buf_printf(&sed, *at == '.' ? "\\%c" : "%c", *at);
        buf_printf(&sed, "\\([^0-9]\\|$\\)/@ordeal-n%u@\\1/g;", i + 1);
    }
    for (unsigned i = 0; i < c->node_count; i++)
        buf_printf(&sed, "s/@ordeal-n%u@/%s/g;", i + 1,
                   node_address(&c->nodes[i]));
    return remote_run(n->remote,
                      (const char *const[]){"sh", "-ec", addresses_edit,
                                            "addresses", buf_text(&sed), NULL},
                      err);
}

/* After a boot, a node may have no names until its daemon starts. */
static int
addresses_names_are_current(const struct system_node *n, struct error *err)
{
    static const char *const argv[] = {
        "sed", "-n", "s/" ENVIRONMENT_HOSTS_MARK "$//p", "/etc/hosts", NULL};
    CLEANUP(buf_release) struct buf lines = {.max = ADDRESSES_TEXT_MAX};
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(exec_result_release) struct exec_result found;

    exec_result_init(&found);
    if (remote_exec(n->remote, argv, NULL, &found, err) < 0)
        return -1;
    for (unsigned i = 0; i < n->cluster->node_count; i++)
        buf_printf(
            &lines, "%s\n",
            environment_hosts_line(n->system, &n->cluster->nodes[i], &a));
    return found.status == 0 &&
           (found.out.len == 0 ||
            strcmp(buf_text(&found.out), buf_text(&lines)) == 0);
}

const struct system_address_ops program_address_ops = {
    .replace = addresses_replace,
    .names_are_current = addresses_names_are_current,
};
