/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the sources are copied to RUNTIME/shared-disk/NAME, from which
 * mke2fs makes the disk.  The directories then stay, empty: by them any process
 * knows what the disk has.  A list of the sources' sizes and times tells a new
 * build.
 *
 * Failure modes: without the disk's contents, deploys copy them to each node.
 */
#include "config.h"

#include "nodes/shared-disk.h"

#include <string.h>

#include "base/arena.h"
#include "base/collections.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/log.h"
#include "base/output.h"
#include "base/process.h"
#include "nodes/guest-files.h"
#include "vm-images/restore-wire.h"

constexpr int64_t SHARED_MAKE_NS = 600 * NS_PER_S;

/*
 * The arguments are the staging directory, and for each source its name, its
 * path and Ordeal's output below it.  All files become root's, as in a copy;
 * mke2fs gives out the inodes from 12 on.
 */
static const char shared_script[] =
    "set -e; umask 022; PATH=$PATH:/usr/sbin:/sbin; stage=$1; shift\n"
    "each() {\n"
    "    act=$1; shift\n"
    "    while [ $# != 0 ]; do $act \"$1\" \"$2\" \"$3\"; shift 3; done\n"
    "}\n"
    "list() (\n"
    "    format='%P %s %T@ %i %m\\n'; echo \"$1\"\n"
    "    [ -d \"$2\" ] || exec find -H \"$2\" -printf \"$format\"\n"
    "    cd \"$2\"; find . -path \"./${3:-.}\" -prune -o ! -type d -printf "
    "\"$format\"\n"
    ")\n"
    "pack() {\n"
    "    if [ -d \"$2\" ]; then tar -C \"$2\" -cf - ${3:+\"--exclude=./$3\"} "
    ".\n"
    "    else tar -C \"$(dirname \"$2\")\" -chf - \"./$(basename \"$2\")\"; "
    "fi\n"
    "}\n"
    "copy() {\n"
    "    mkdir -p \"$stage/$1\"\n"
    "    { pack \"$@\" || : >\"$stage.failed\"; } | tar -C \"$stage/$1\" -xpof "
    "-\n"
    "    find \"$stage/$1\" -type d ! -perm -u+w -exec chmod u+w {} +\n"
    "    [ ! -e \"$stage.failed\" ]\n"
    "}\n"
    "each list \"$@\" >\"$stage.new\"\n"
    "! cmp -s \"$stage.new\" \"$stage.list\" || exit 0\n"
    "rm -rf \"$stage\" \"$stage.list\" \"$stage.img\" \"$stage.failed\"\n"
    "mkdir \"$stage\"; each copy \"$@\"\n"
    "set -- $(find \"$stage\" -printf '%s\\n' |\n"
    "    awk '{ n += int($1 / 4096) + 2 } END { print NR + 12, n }')\n"
    ": >\"$stage.img\"\n"
    "mke2fs -qF -t ext4 -b 4096 -I 256 -N $(($1 + 1024)) -m 0 -d \"$stage\" "
    "\\\n"
    "    -O none,extent,filetype,sparse_super,dir_index,large_file \\\n"
    "    \"$stage.img\" $(($2 + $2 / 8 + 1024))\n"
    "[ $(id -u):$(id -g) = 0:0 ] ||\n"
    "    seq 12 $1 | sed 's/.*/sif <&> uid 0\\nsif <&> gid 0/' |\n"
    "    debugfs -w -f - \"$stage.img\" >/dev/null\n"
    "find \"$stage\" -mindepth 2 -delete\n"
    "mv \"$stage.new\" \"$stage.list\"\n";

static char *
shared_name(const char *kind, const char *from)
{
    return xasprintf("%s-%.16s", kind, digest_of(from, strlen(from)).hex);
}

void
shared_disk_add(json_t *sources, const char *kind, const char *from)
{
    CLEANUP_FREE char *name = shared_name(kind, from);

    json_object_set_new(sources, name, json_string_nocheck(from));
}

char *
shared_disk_find(const struct cluster *c, const char *kind, const char *from)
{
    CLEANUP_FREE char *name = shared_name(kind, from);
    CLEANUP_FREE char *mark =
        xasprintf("%s/shared-disk/%s", c->runtime_dir, name);

    return path_exists(mark) ? xasprintf(GUEST_SHARED_DIR "/%s", name) : NULL;
}

char *
shared_disk_path(const struct cluster *c)
{
    return xasprintf("%s/shared-disk.img", c->runtime_dir);
}

int
shared_disk_update(const struct cluster *c, const json_t *sources,
                   struct error *err)
{
    CLEANUP_FREE char *stage = xasprintf("%s/shared-disk", c->runtime_dir);
    CLEANUP_FREE char *list = xasprintf("%s.list", stage);
    CLEANUP_FREE char *disk = shared_disk_path(c);
    const char *const first[] = {"sh", "-c", shared_script, "share", stage};
    CLEANUP(strings_release) struct strings argv = {0};
    struct error why = {0};
    const char *name;
    json_t *from;

    for (size_t i = 0; i < ARRAY_LEN(first); i++)
        strings_append(&argv, first[i]);
    json_object_foreach ((json_t *)sources, name, from) {
        CLEANUP_FREE char *output = output_below(json_string_value(from));

        strings_append(&argv, name);
        strings_append(&argv, json_string_value(from));
        strings_append(&argv, output ?: "");
    }
    if (process_must((const char *const *)argv.items, SHARED_MAKE_NS, &why) ==
        0)
        return 0;
    log_warning("provider",
                "the guests' shared disk: %s, continuing with a copy for each",
                why.text);
    unlink(list);
    unlink(disk);
    return dir_remove(stage, err) < 0 ? -1 : guest_make_disk(disk, 1, err);
}
