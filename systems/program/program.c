/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system that a file describes (docs/SYSTEM.md): packages,
 * files and commands for a shell on the nodes, and a program for the clients
 * here.
 *
 * svc runs a shell with the "start" of each service.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/activity.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "base/program/remembers.h"
#include "base/text/quantity.h"
#include "devices/wallclock/wallclock.h"
#include "remote/batch.h"
#include "remote/local.h"
#include "systems/downstream/links.h"
#include "systems/interlock.h"
#include "systems/knobs.h"
#include "systems/program/containers.h"
#include "systems/program/environment.h"
#include "systems/program/previous.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/program/small-files.h"
#include "systems/service.h"
#include "systems/words.h"

#define PROGRAM_INSTALL_FILE PROGRAM_SCRIPTS "/install.sh"
#define PROGRAM_SETUP_FILE PROGRAM_SCRIPTS "/setup.sh"
#define PROGRAM_SETUP_BEGUN PROGRAM_SETUP_FILE ".begun"
#define PROGRAM_COMMAND_TIMEOUT_NS (600 * NS_PER_S)

/* ---- install ---- */

int
program_put_command(const struct system_node *n, const json_t *map,
                    const char *key, const char *path, struct error *err)
{
    const json_t *params = n->system->params;
    const json_t *command = json_object_get(map, key);
    const struct words_place place =
        program_place(n->cluster, n->index, params);
    CLEANUP(buf_release) struct buf text;

    buf_init(&text, WORDS_COMMAND_MAX);
    if (command == NULL)
        return 0;
    if (environment_begin(&text, params, &place, err) < 0 ||
        words_fill_command(&text, command, &place, key, err) < 0)
        return -1;
    return service_put_text(n, buf_text(&text), path, err);
}

static int
program_exec_as(const struct system_node *n, const char *what, const char *log,
                const char *script, const char *path, struct error *err)
{
    static const char logged[] =
        "log=" PROGRAM_LOGS "/$1.log\n"
        "sh -c \"$2\" \"$1\" \"$3\" "
        ">>$log 2>&1 </dev/null\n"
        "status=$?\n"
        "[ -s $log ] || rm $log\n"
        "[ $status != 0 ] || exit 0\n"
        "[ ! -e $log ] || printf %s \"$(tail -c 300 $log)\" >&2\n"
        "exit $status\n";
    const struct exec_options options = {.timeout_ns =
                                             PROGRAM_COMMAND_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    const char *const argv[] = {"sh", "-c",   logged, "sh",
                                log,  script, path,   NULL};
    ACTIVITY("%s runs the command '%s'", n->cluster->nodes[n->index].name,
             what);
    const char *said;

    exec_result_init(&result);
    if (remote_exec(n->remote, argv, &options, &result, err) < 0)
        return error_wrap(err, "%s", what);
    if (result.status == 0)
        return 0;
    said = buf_text(&result.err);
    return error_set(err, ERROR_ENVIRONMENT,
                     "the command '%s' ended with %d%s%s", what, result.status,
                     said[0] == '\0' ? "" : ": ", said);
}

int
program_exec(const struct system_node *n, const char *what, const char *script,
             const char *path, struct error *err)
{
    return program_exec_as(n, what, what, script, path, err);
}

int
program_run_as(const struct system_node *n, const char *what, const char *log,
               const char *path, struct error *err)
{
    return program_exec_as(n, what, log, "exec sh -e \"$1\"", path, err);
}

int
program_run(const struct system_node *n, const char *what, const char *path,
            struct error *err)
{
    return program_run_as(n, what, what, path, err);
}

int
program_make_data(const struct system_node *n, const json_t *params,
                  struct error *err)
{
    if (program_put_prepared(n, params, err) < 0)
        return -1;
    if (json_object_get(params, "install") == NULL)
        return 0;
    return program_run(n, "install", PROGRAM_INSTALL_FILE, err);
}

static bool
program_is_main(const struct system_node *n)
{
    return service_selected(n) == &n->system->services[0];
}

char *
program_command_file(const struct system_node *n, const char *key)
{
    return program_is_main(n)
               ? xasprintf(PROGRAM_SCRIPTS "/%s.sh", key)
               : xasprintf(PROGRAM_SCRIPTS "/%s.%s.sh", n->service->name, key);
}

static int
program_each_service(const struct system_node *n,
                     int (*act)(const struct system_node *n, struct error *err),
                     struct error *err)
{
    struct system_node one = *n;

    for (unsigned i = 0; i < n->system->service_count; i++) {
        one.service = &n->system->services[i];
        if (service_runs_on(one.service, n->index) &&
            one.service->process == NULL && act(&one, err) < 0)
            return -1;
    }
    return 0;
}

static int
program_put_service_commands(const struct system_node *n, struct error *err)
{
    const json_t *keys = program_service_keys(n->system, n->service);
    CLEANUP_FREE char *start = program_command_file(n, "start");
    CLEANUP_FREE char *stop = program_command_file(n, "stop");
    json_auto_t *image = json_pack(
        "{s:s+}", "start", "exec " PROGRAM_SCRIPTS "/in-", n->service->name);

    if (container_install(n, err) < 0 ||
        program_put_command(n, json_object_get(keys, "start") ? keys : image,
                            "start", start, err) < 0)
        return -1;
    return program_put_command(n, keys, "stop", stop, err);
}

int
program_put_commands(const struct system_node *n, struct error *err)
{
    const json_t *params = n->system->params;

    if ((program_has_binary(params) && program_choose(n, false, err) < 0) ||
        program_put_command(n, params, "install", PROGRAM_INSTALL_FILE, err) <
            0)
        return -1;
    return program_each_service(n, program_put_service_commands, err);
}

/* Only the commands are flushed: a later power cut must still lose the data
 * that the daemon has not flushed. */
static int
program_change_knobs(const struct system_node *n, const json_t *knobs,
                     struct error *err)
{
    static const char *const flush[] = {
        "sh", "-c", "cd " PROGRAM_SCRIPTS " && sync ./* .", NULL};
    json_auto_t *params = knobs_apply(json_deep_copy(n->system->params), knobs);
    struct system changed = *n->system;
    struct system_node node = *n;

    changed.params = params;
    node.system = &changed;
    if (program_each_service(&node, program_put_service_commands, err) < 0)
        return -1;
    return remote_run(n->remote, flush, err);
}

static int
program_install_service(const struct system_node *n, struct error *err)
{
    CLEANUP_FREE char *start = program_command_file(n, "start");
    CLEANUP(buf_release) struct buf words = {.max = SERVICE_WORDS_BYTES_MAX};
    const struct buf none = {0};

    /* A shell that is given its command as a word becomes the last one. */
    buf_printf(&words,
               "sh\n-c\nexport " WALLCLOCK_SERVICE
               "=%d; exec sh -c \"$(cat %s)\"\n",
               (int)(n->service - n->system->services), start);
    return service_install(n, n->service, &words, &none, err);
}

/* Returns where a local node notes its last program_restore(), or NULL. */
static char *
program_restored_link(const struct system_node *n)
{
    return n->cluster->shared_dir[0] == '\0'
               ? NULL
               : xasprintf("%s/restored", service_node(n)->endpoint.directory);
}

static int
program_install(const struct system_node *n, const struct system_options *o,
                struct error *err)
{
    static const char *const dirs[] = {PROGRAM_SCRIPTS, "/data/log",
                                       PROGRAM_DATA, NULL};
    const json_t *params = n->system->params;
    bool previous = o->previous && n->system->releases != NULL;
    CLEANUP_FREE char *restored = program_restored_link(n);

    if (restored != NULL)
        unlink(restored);
    if (o->bug != NULL)
        return error_set(err, ERROR_CONFIG, "it has no planted bugs ('%s')",
                         o->bug);
    if (service_make_dirs(n, dirs, err) < 0 ||
        environment_put(n, true, err) < 0 ||
        (!previous && program_put_files(n, params, err) < 0) ||
        program_put_binary(n, params, err) < 0 ||
        program_put_commands(n, err) < 0 ||
        program_put_command(n, params, "version", PROGRAM_SCRIPTS "/version.sh",
                            err) < 0 ||
        program_put_command(n, params, "setup", PROGRAM_SETUP_FILE, err) < 0 ||
        program_each_service(n, program_install_service, err) < 0)
        return -1;
    return previous ? previous_install(n, err)
                    : program_make_data(n, params, err);
}

/* ---- the daemon ---- */

/*
 * It may wait for what a daemon that has ended never does.  On an emulated
 * machine each program that a loop starts costs a tenth of a second, so there
 * the setup yields to the daemon, also as a session (sched(7), "autogroup").
 */
static int
program_run_setup(const struct system_node *n, const char *path,
                  struct error *err)
{
    static const char rest[] =
        "setsid sh -c 'echo $2 2>/dev/null >/proc/self/autogroup\n"
        "    busybox renice -n $2 -p $$\n"
        "    exec sh -e \"$1\"' setup \"$1\" $nice & setup=$!\n"
        "while sleep $((nice / 2 + 1)); do\n"
        "    for name in $services; do svc status $name; done |\n"
        "        grep -q '\"state\":\"exited\"' || continue\n"
        "    kill -9 -$setup\n"
        "done & watch=$!\n"
        "wait $setup 2>/dev/null\n"
        "status=$?\n"
        "kill $watch\n"
        "exit $status\n";
    bool local = n->cluster->shared_dir[0] != '\0';
    CLEANUP(buf_release) struct buf script = {.max = WORDS_COMMAND_MAX};

    buf_printf(&script, "nice=%d services='", local ? 0 : 10);
    for (unsigned i = 0; i < n->system->service_count; i++)
        buf_printf(&script, " %s", n->system->services[i].name);
    buf_printf(&script, "'\n%s", rest);
    return program_exec(n, "setup", buf_text(&script), path, err);
}

/* Runs the setup if its file has the name 'from'. The name tells its state. */
static int
program_setup(const struct system_node *n, const char *from, struct error *err)
{
    const char *const test[] = {"test", "-e", from, NULL};
    const char *const begin[] = {"mv", from, PROGRAM_SETUP_BEGUN, NULL};
    const char *const end[] = {"mv", PROGRAM_SETUP_BEGUN,
                               PROGRAM_SETUP_FILE ".done", NULL};
    CLEANUP(exec_result_release) struct exec_result there;

    exec_result_init(&there);
    if (json_object_get(n->system->params, "setup") == NULL)
        return 0;
    if (remote_exec(n->remote, test, NULL, &there, err) < 0)
        return -1;
    if (there.status != 0)
        return 0;
    if (strcmp(from, PROGRAM_SETUP_BEGUN) != 0 &&
        remote_run(n->remote, begin, err) < 0)
        return -1;
    for (unsigned i = 0; program_run_setup(n, PROGRAM_SETUP_BEGUN, err) < 0;
         i++) {
        char exited[SYSTEM_MISSING_MAX];

        if (!system_find_exited(n, exited))
            return -1;
        if (!json_get_bool(n->system->params, "restart") ||
            i == SYSTEM_RESTARTS_MAX)
            return error_wrap(err, "%s", exited);
        *err = (struct error){0};
        if (service_start_selected(n, err) < 0)
            return -1;
    }
    return remote_run(n->remote, end, err);
}

static int
program_resume_setup(const struct system_node *n, struct error *err)
{
    const char *const test[] = {"test", "-e", n->system->services[0].new_file,
                                NULL};
    CLEANUP(exec_result_release) struct exec_result is_new;

    exec_result_init(&is_new);
    if (n->system->role == NULL)
        return program_setup(n, PROGRAM_SETUP_BEGUN, err);
    if (remote_exec(n->remote, test, NULL, &is_new, err) < 0)
        return -1;
    return is_new.status == 0 ? system_start_down(n, err)
                              : program_setup(n, PROGRAM_SETUP_BEGUN, err);
}

/* The marker survives a power cut, so that no later start repeats the command.
 */
static int
program_init(const struct system_node *n, bool of_cluster, struct error *err)
{
    static const char once[] = "[ ! -e \"$1.done\" ] || exit 0\n"
                               "sh -e \"$1\" && : >\"$1.done\" &&\n"
                               "sync \"$1.done\" " PROGRAM_SCRIPTS;
    const json_t *params = n->system->params;
    const char *path = of_cluster ? PROGRAM_SCRIPTS "/init.sh"
                                  : PROGRAM_SCRIPTS "/role-init.sh";

    if (program_put_command(
            n,
            of_cluster ? params
                       : json_get_path(params, ROLES_KEY, n->system->name),
            "init", path, err) < 0)
        return -1;
    return program_exec(n, "init", once, path, err);
}

/* Describes all that decides what a local node needs before a start: its boot,
 * its release, and the addresses. Returns NULL for other nodes. */
static char *
program_describe_boot(const struct system_node *n)
{
    struct buf text = {.max = SIZE_MAX / 2};
    uint64_t ticks;
    pid_t first;

    if (n->cluster->shared_dir[0] == '\0' ||
        !local_find_process(service_node(n)->endpoint.directory, &first) ||
        !process_start_ticks(first, &ticks))
        return NULL;
    buf_printf(&text, "%d %" PRIu64 " %d", (int)first, ticks,
               n->system->is_previous);
    for (unsigned i = 0; i < n->cluster->node_count; i++)
        buf_printf(&text, " %s", node_address(&n->cluster->nodes[i]));
    return buf_take(&text);
}

/* A link holds the description, because it is written at once without a flush.
 */
int
program_restore(const struct system_node *n, struct error *err)
{
    CLEANUP_FREE char *boot = program_describe_boot(n);
    CLEANUP_FREE char *link = program_restored_link(n);
    char noted[PATH_MAX] = "";
    bool restored = boot != NULL && readlink(link, noted, PATH_MAX - 1) > 0 &&
                    strcmp(noted, boot) == 0;

    /* The node may have begun with the data of another cluster. */
    if ((n->cluster->shared_dir[0] != '\0' && !restored &&
         program_put_binary(n, n->system->params, err) < 0) ||
        container_restore(n, err) < 0 || downstream_start_relay(n, err) < 0 ||
        (!restored && environment_put(n, false, err) < 0))
        return -1;
    if (boot != NULL && !restored) {
        unlink(link);
        (void)!symlink(boot, link);
    }
    return 0;
}

static int
program_start(const struct system_node *n, struct error *err)
{
    int result;

    if (node_set_has(interlock_fenced(n->cluster), n->index))
        return 0;
    batch_begin(n->remote);
    result = program_restore(n, err) < 0 ? -1 : service_start_selected(n, err);
    if (batch_end(n->remote, result, err) < 0)
        return -1;
    /* Only the first start finds the file, so no fault waits for it. */
    return program_is_main(n) ? program_setup(n, PROGRAM_SETUP_FILE, err) : 0;
}

static int
program_stop(const struct system_node *n, int64_t timeout_ns, struct error *err)
{
    const json_t *keys = program_service_keys(n->system, service_selected(n));
    CLEANUP_FREE char *path = program_command_file(n, "stop");
    int64_t end_ns = clock_now_ns(clock_monotonic()) + timeout_ns;

    if (json_object_get(keys, "stop") != NULL &&
        program_run(n, "stop", path, err) < 0)
        return -1;
    if (system_grace_ns(n->system) > 0)
        timeout_ns =
            MAX(end_ns - clock_now_ns(clock_monotonic()), SYSTEM_GRACE_NS_MIN);
    return service_stop_with(n, service_selected(n), container_stop_signal(n),
                             timeout_ns, err);
}

static bool
program_is_service_log(const struct system *s, const char *path)
{
    for (unsigned i = 0; i < s->service_count; i++)
        if (strcmp(s->services[i].log, path) == 0)
            return true;
    return false;
}

/* What others logged there that 'start' began beside the daemon. */
static int
program_collect_others(const struct system_node *n, const char *dir,
                       struct error *err)
{
    static const char *const list[] = {"ls", PROGRAM_LOGS, NULL};
    CLEANUP(exec_result_release) struct exec_result names;
    json_auto_t *wanted = json_object();
    const char *name;
    json_t *unused;

    exec_result_init(&names);
    if (remote_exec(n->remote, list, NULL, &names, err) < 0)
        return -1;
    for (char *rest = names.out.data; (name = strsep(&rest, "\n")) != NULL;) {
        CLEANUP_FREE char *from = xasprintf(PROGRAM_LOGS "/%s", name);

        if (name[0] != '\0' && !program_is_service_log(n->system, from))
            json_object_set_new_nocheck(wanted, name, json_null());
    }
    small_files_get(n->remote, PROGRAM_LOGS, wanted, dir);
    json_object_foreach (wanted, name, unused) {
        CLEANUP_FREE char *from = xasprintf(PROGRAM_LOGS "/%s", name);
        CLEANUP_FREE char *to = xasprintf("%s/%s", dir, name);

        if (service_get_log(n, from, to, err) < 0)
            return -1;
    }
    return 0;
}

static int
program_collect(const struct system_node *n, const char *dir, struct error *err)
{
    struct error later = {0};
    int result = 0;

    containers_collect(n, dir);
    /* A service that never started has no log; the others' logs say why. */
    for (unsigned i = 0; i < n->system->service_count; i++) {
        const struct service *s = &n->system->services[i];

        if (service_runs_on(s, n->index) && s->process == NULL &&
            service_collect(n, s, dir, result == 0 ? err : &later) < 0)
            result = -1;
    }
    return result < 0 ? -1 : program_collect_others(n, dir, err);
}

/* ---- as a system ---- */

int
program_reset(const struct cluster *c, struct error *err)
{
    CLEANUP_FREE char *logs =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR, c->runtime_dir);

    program_end_status(c);
    return dir_remove(logs, err);
}

/* How daemons answer SIGTERM beside 0: NATS for example, and all in Java. 130
 * is the same after an image's STOPSIGNAL SIGINT. */
static const int program_stopped[] = {1, 130, 143, 0};

static const struct system_ops program_ops = {
    .check = program_check,
    .install = program_install,
    .start = program_start,
    .stop = program_stop,
    .ready = program_ready,
    .client_new = program_client_new,
    .collect = program_collect,
    .reset = program_reset,
    .resume_setup = program_resume_setup,
    .init = program_init,
    .serves = program_serves,
};

const char *const *
program_list(struct system *s, const json_t *list)
{
    const char **ret =
        arena_alloc(&s->arena, (json_array_size(list) + 1) * sizeof(*ret));
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)list, i, item)
        ret[i] = json_is_string(item) ? json_string_value(item) : "";
    ret[json_array_size(list)] = NULL;
    return ret;
}

static unsigned
program_number(const json_t *params, const char *key)
{
    return (unsigned)json_get_int(params, key);
}

static bool
program_promise(const json_t *params, const char *promise)
{
    const json_t *list = json_object_get(params, "promises");
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)list, i, item) {
        if (json_is_string(item) &&
            strcmp(json_string_value(item), promise) == 0)
            return true;
    }
    return false;
}

/* With a window for each client, a client program may number its requests. */
static void
program_describe_retries(struct system *s)
{
    const json_t *stated = json_object_get(s->params, REMEMBERS_KEY);
    struct error checked_later = {0};
    struct remembers *r;

    if (stated == NULL && !program_promise(s->params, REMEMBERS_KEY))
        return;
    r = arena_alloc(&s->arena, sizeof(*r));
    remembers_read(stated, r, &checked_later);
    s->promises.remembers = true;
    s->promises.retries = r;
    s->promises.stateless_keys =
        r->requests_per_client == 0 || protocol_name(s->params) != NULL;
}

void
program_describe(struct system *s, const char *name)
{
    const json_t *params = s->params;
    const json_t *packages = json_object_get(params, "packages");
    const json_t *isolation = json_object_get(params, "isolation");
    struct system_exits *exits = arena_alloc(&s->arena, sizeof(*exits));
    unsigned nodes = program_number(params, "nodes");

    layout_read(params, &s->layout);
    s->ops = &program_ops;
    s->name = arena_strdup(&s->arena, name);
    s->capabilities = program_list(s, json_object_get(params, "capabilities"));
    if (json_array_size(packages) > 0)
        s->packages = program_list(s, packages);
    s->peer_port = program_peer_port(params);
    if (nodes > 0 && nodes <= NODE_COUNT_MAX)
        s->node_counts = UINT64_C(1) << nodes;
    s->size = (struct node_size){
        .memory_mib = program_number(params, "memory_mib"),
        .vcpus = program_number(params, "vcpus"),
        .data_disk_mib = program_number(params, "data_disk_mib")};
    if (!quantity_duration(json_object_get(params, "recovery_s"),
                           &s->recovery_ns))
        s->recovery_ns = program_number(params, "recovery_s") * NS_PER_S;
    s->deletes = json_get_bool(params, "deletes");
    s->value_bytes_max = protocol_value_bytes_max(params);
    s->promises = (struct system_promises){
        .tokens = json_get_string(params, "tokens"),
        .positions = program_promise(params, "positions"),
        .one_primary = program_promise(params, "one_primary"),
        .at_least_once = program_promise(params, "at_least_once"),
        .independent_workloads =
            program_promise(params, "independent_workloads"),
        .eventual = program_promise(params, "eventual")};
    program_describe_retries(s);
    if (isolation != NULL)
        s->promises.isolation =
            json_is_string(isolation) ? json_string_value(isolation) : "";
    s->process = &service_process_ops;
    s->addresses = &program_address_ops;
    s->change_knobs = program_change_knobs;
    if (json_get_bool(params, "status"))
        s->status = &program_status_ops;
    if (json_object_get(params, SYSTEM_OTHER_PROGRAM) != NULL) {
        s->choose_program = program_choose;
        s->which_program = program_which;
    }
    if (json_object_size(json_object_get(params, ACTIONS_KEY)) > 0)
        s->act = program_act;
    *exits = (struct system_exits){.stopped = program_stopped};
    s->exits = exits;
    program_describe_members(s, exits);
    program_describe_failover(s);
    program_describe_services(s);
    previous_describe(s);
    if (s->role == NULL && s->layout.role_count > 0)
        program_describe_roles(s);
}
