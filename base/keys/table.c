/* SPDX-License-Identifier: Apache-2.0 */
/* After a change, 'make -C build schema' rewrites docs/schemas/system.json. */
#include "config.h"

#include "base/keys/keys.h"
#include "base/limits.h"
#include "base/program/remembers.h"

#define AT_NODE (AT_TOP | AT_ROLE)
#define AT_DAEMON (AT_NODE | AT_SERVICE)
#define AT_ANY_DAEMON (AT_DAEMON | AT_PREVIOUS | AT_PREVIOUS_SERVICE)
#define AT_FUNCTIONS (AT_DECLARED_WORKLOAD | AT_GENERATED_WORKLOAD)
#define AT_OWN_WORKLOAD (AT_FUNCTIONS | AT_TEST_COMMAND)
#define AT_SESSION (AT_LOGIN | AT_SETUP_REQUEST)
#define AT_HTTP (AT_REQUEST | AT_SESSION)

#define KEY_SECRET_TEXT (KEY_TEXT | KEY_EMPTY | KEY_MAP)
#define KEY_RESPONSES (KEY_WHOLE | KEY_TEXT | KEY_MAP | KEY_ARRAY)
#define KEY_ANY                                                                \
    (KEY_FLAG | KEY_REAL | KEY_TEXT | KEY_EMPTY | KEY_MAP | KEY_ARRAY |        \
     KEY_NULL)

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The engine checks these values (systems/requests/request.c). */
#define HTTP_VALUE(type) (type), .flags = KEY_OWN_CHECK
#define HTTP_PLACE                                                             \
    HTTP_VALUE(KEY_TEXT), .words = WORDS("/id", "body", "header:ETag")
#define HTTP_RESPONSES HTTP_VALUE(KEY_RESPONSES)
#define HTTP_FIELDS HTTP_VALUE(KEY_ANY), .shape = KEY_NAMED, .nested = AT_SECRET

#define CALL_PLACE                                                             \
    KEY_TEXT, .words = WORDS("/id", "header:X-Id", "query:id", "path:2", "body")

const struct key_place key_places[] = {
    {AT_TOP, "system", "at the top level", NULL},
    {AT_ROLE, "role", "in a role", NULL},
    {AT_SERVICE, "daemon", "in a service", NULL},
    {AT_PROCESS, "process", "in a service with 'process'", "process"},
    {AT_PREVIOUS, "previous", "in 'previous'", NULL},
    {AT_PREVIOUS_SERVICE, "previous_daemon", "in a service's 'previous'", NULL},
    {AT_MEMBERS, "members", "in 'members'", NULL},
    {AT_FAILOVER, "failover", "in 'failover'", NULL},
    {AT_ACTION, "action", "in an action", NULL},
    {AT_REMEMBERS, "remembers", "in 'remembers'", NULL},
    {AT_DOWNSTREAM, "downstream", "in 'downstream'", NULL},
    {AT_API, "api", "in 'api'", NULL},
    {AT_API_OPERATION, "api_operation", "in an operation of 'api'", NULL},
    {AT_PROTOCOL, "protocol", "in 'protocol'", NULL},
    {AT_TLS, "tls", "in 'tls'", NULL},
    {AT_REQUEST, "request", "in a request", NULL},
    {AT_LOGIN, "login", "in 'login'", NULL},
    {AT_SETUP_REQUEST, "setup_request", "in the protocol's 'setup'", NULL},
    {AT_NEXT, "next", "in 'next'", NULL},
    {AT_POLL, "poll", "in 'poll'", NULL},
    {AT_STOCK_WORKLOAD, "stock_workload", "in a stock workload", NULL},
    {AT_DECLARED_WORKLOAD, "workload", "in a workload with 'operations'", NULL},
    {AT_GENERATED_WORKLOAD, "generated_workload",
     "in a workload with 'generator'", "generator"},
    {AT_TEST_COMMAND, "test_command", "in a workload with 'command'",
     "command"},
    {AT_OPERATION, "operation", "in an operation", NULL},
    {AT_STEP, "step", "in a step of 'setup' or 'final'", NULL},
    {AT_ARGUMENT, "drawn", "in an argument", NULL},
    {AT_EACH, "each", "in a part of a command", "each"},
    {AT_SECRET, "secret", "in a secret", "secret"},
    {0},
};

const struct key key_table[] = {
    /* ---- the top level ---- */
    {"name", AT_TOP, KEY_TEXT, .flags = KEY_OWN_CHECK,
     .help = "The system's name: lowercase letters, digits and '-'. Or the "
             "name or path of another system, which this file changes."},
    {"description", AT_TOP, KEY_TEXT, .flags = KEY_OWN_CHECK,
     .help = "One line for 'ordeal list'."},
    {"client", AT_TOP, KEY_TEXT | KEY_EMPTY, .build = KEY_BUILD_PROGRAM,
     .flags = KEY_OWN_CHECK,
     .help = "The command that runs the client program, on this host and in "
             "this directory."},
    {"protocol", AT_TOP, KEY_TEXT | KEY_MAP, .nested = AT_PROTOCOL,
     .flags = KEY_OWN_CHECK,
     .help = "One of Ordeal's clients instead of 'client': a name, or a map "
             "with 'name' and options."},
    {"capabilities", AT_TOP, KEY_TEXT, .shape = KEY_LIST,
     .count_max = SYSTEM_LIST_MAX, .example = "[register]",
     .help = "The stock workloads that the system can serve."},
    {"workloads", AT_TOP, KEY_MAP, .shape = KEY_NAMED, .count_max = 64,
     .nested = AT_OWN_WORKLOAD, .flags = KEY_OWN_ITEM_CHECK,
     .help = "Your own workloads, checkers and test commands, by name."},
    {"deletes", AT_TOP, KEY_FLAG,
     .help =
         "true: the client offers 'delete' in the workloads register and kv."},
    {"tokens", AT_TOP, KEY_WORD, .words = WORDS("fencing", "handles"),
     .help = "What the 'token' of a lock, lease, slot or reservation is. "
             "fencing: it "
             "rises with each grant. handles: it only names its grant."},
    {"max_clock_skew", AT_TOP, KEY_DURATION | KEY_WORD,
     .words = WORDS("unlimited"), .min = 1, .max = 86400,
     .help = "How far clocks may step without ending a lease, a reservation or "
             "a slot before its TTL: 1s or more, or 'unlimited'. Without it, a "
             "TTL promises nothing after a clock fault."},
    {"value_bytes_max", AT_TOP, KEY_WHOLE, .min = 0, .max = 1000000,
     .help = "The longest text that the client can store in the workloads "
             "register and kv. Hunts then write large values. A protocol other "
             "than http has a default, and 0 turns them off."},
    {"remembers", AT_TOP, KEY_MAP, .nested = AT_REMEMBERS,
     .example = "{for: 24h}",
     .help = "Which idempotency keys the system keeps."},
    {"downstream", AT_TOP, KEY_MAP, .nested = AT_DOWNSTREAM,
     .example = "{job: /order_id}",
     .help = "An HTTP service that Ordeal plays, such as a payment provider. "
             "Nodes call it at {downstream.url}."},
    {"api", AT_TOP, KEY_MAP, .nested = AT_API,
     .example = "{deny: ['DELETE *']}",
     .help = "Which operations the workload 'api' draws, and their values."},
    {"promises", AT_TOP, KEY_WORD, .shape = KEY_LIST,
     .count_max = SYSTEM_LIST_MAX,
     .words = WORDS("remembers", "positions", "one_primary", "at_least_once",
                    "eventual", "independent_workloads"),
     .help = "remembers: operations are idempotent. positions: writes return a "
             "log position. one_primary: one node serves. at_least_once: a "
             "queue may redeliver. eventual: eventual consistency. "
             "independent_workloads: each workload has its own data."},
    {"isolation", AT_TOP, KEY_TEXT,
     .words = WORDS("strict-serializable", "serializable", "snapshot-isolation",
                    "repeatable-read", "prefix", "causal", "read-atomic",
                    "read-committed", "read-uncommitted"),
     .help = "The isolation level that transactions claim (default: "
             "strict-serializable)."},
    {"failover", AT_TOP, KEY_FLAG | KEY_MAP, .nested = AT_FAILOVER,
     .help = "For a system without elections: the commands 'promote' and "
             "'rejoin', with which Ordeal fails it over. false: by design no "
             "node takes over from a primary that is gone."},
    {"recovery_s", AT_TOP, KEY_WHOLE, .min = 1, .max = 600, .fallback = "45",
     .help = "The seconds that nodes may take to accept a write after the last "
             "heal. The first start may take as long, and in a run at least "
             "120 s. While it is unset, a run waits for 135 s, and a recovery "
             "that needs more than 45 makes it 'unknown'."},
    {"max_outage", AT_TOP, KEY_DURATION | KEY_MAP,
     .example = "5s or {crash: 3s, partition: 10s}",
     .help = "The longest time without service that a gate accepts after a "
             "fault, for all fault classes or for the named ones."},
    {"nodes", AT_TOP, KEY_WHOLE, .min = 1, .max = NODE_COUNT_MAX,
     .help = "The only number of nodes on which the system runs; 1 for a "
             "server without peers."},
    {"packages", AT_TOP, KEY_TEXT, .shape = KEY_LIST,
     .count_max = SYSTEM_LIST_MAX,
     .help = "Debian packages that nodes need. Local nodes use those of this "
             "host."},
    {"build", AT_TOP, KEY_TEXT, .build = KEY_BUILD_NOTHING,
     .help = "The shell command that makes the program from its sources, on "
             "this host and in the directory of system.yaml. 'ordeal bisect' "
             "runs it for each commit, and a printed retest begins with it."},
    {"uses", AT_TOP, KEY_TEXT, .shape = KEY_LIST, .count_max = SYSTEM_LIST_MAX,
     .build = KEY_BUILD_USED,
     .help = "Further paths of this host that belong to the build, and Debian "
             "packages that the guest of a deterministic run needs."},
    {"roles", AT_TOP, KEY_MAP, .shape = KEY_NAMED, .nested = AT_ROLE,
     .flags = KEY_OWN_ITEM_CHECK,
     .help =
         "Groups of nodes with their own count, programs and ports, by name."},
    {"knobs", AT_TOP, KEY_TEXT | KEY_EMPTY | KEY_REAL | KEY_FLAG | KEY_ARRAY,
     .shape = KEY_NAMED, .build = KEY_BUILD_NOTHING, .flags = KEY_OWN_CHECK,
     .help = "Settings that trials vary, each with its values; the first is "
             "the default. Commands use them as {NAME}."},
    {"init", AT_TOP, KEY_COMMAND,
     .help = "A command that runs once, on the first node, when all nodes "
             "accept connections."},
    {"timeouts", AT_TOP, KEY_TEXT, .shape = KEY_LIST, .flags = KEY_OWN_CHECK,
     .help = "The knobs whose last value is a short timeout, which hunts on "
             "local nodes use."},
    {"changeable", AT_TOP, KEY_TEXT, .shape = KEY_LIST, .count_max = 64,
     .help = "The knobs that may get another value when a node restarts on its "
             "data, also on one node at a time. Hunts then change them."},
    {"dump", AT_TOP, KEY_COMMAND,
     .help = "Prints a node's state, a line for each object. If digests "
             "differ, the finding shows the lines that do."},
    {"fatal", AT_TOP, KEY_TEXT, .shape = KEY_LIST, .flags = KEY_OWN_CHECK,
     .help = "Regular expressions: a log line that matches is a finding."},
    {"ignore", AT_TOP, KEY_TEXT, .shape = KEY_LIST, .flags = KEY_OWN_CHECK,
     .help = "Regular expressions: a crash report with a matching line is "
             "ignored."},
    {"untested", AT_TOP, KEY_TEXT, .shape = KEY_LIST,
     .build = KEY_BUILD_NOTHING,
     .help = "How this description differs from production. Verdicts list each "
             "line as not tested. An import sets it."},
    {"exits", AT_TOP, KEY_WHOLE | KEY_TEXT, .shape = KEY_LIST,
     .flags = KEY_OWN_CHECK,
     .help = "Exit statuses and signals with which the daemon ends by design."},
    {"directory", AT_TOP, KEY_TEXT, .build = KEY_BUILD_NOTHING,
     .flags = KEY_OWN_CHECK,
     .help = "Where the system's files are. Ordeal sets it to this file's "
             "directory."},
    {"secrets_in", AT_TOP, KEY_PATH, .build = KEY_BUILD_CREDENTIAL,
     .help = "In a scenario that Ordeal has saved: your file with the "
             "passwords for which it has stars."},
    {"memory_mib", AT_TOP, KEY_WHOLE, .min = 64, .max = 65536,
     .fallback = "192", .help = "The memory of a virtual machine, in MiB."},
    {"vcpus", AT_TOP, KEY_WHOLE, .min = 1, .max = 64, .fallback = "1",
     .help = "The CPUs of a virtual machine."},
    {"data_disk_mib", AT_TOP, KEY_WHOLE, .min = 16, .max = 65536,
     .fallback = "256", .help = "The size of a node's data disk, in MiB."},

    /* ---- a node: a role inherits these, and may replace them ---- */
    {"binary", AT_NODE | AT_PREVIOUS, KEY_PATH, .build = KEY_BUILD_COPIED,
     .help = "Your program, or the directory of a release. Nodes have it first "
             "in their PATH."},
    {"other_binary", AT_NODE, KEY_PATH, .build = KEY_BUILD_COPIED,
     .help = "Another version of 'binary', for the fault 'upgrade'."},
    {"files", AT_NODE | AT_PREVIOUS, KEY_PATH | KEY_EMPTY, .shape = KEY_NAMED,
     .build = KEY_BUILD_COPIED, .example = "{/data/opt/my.conf: my.conf}",
     .flags = KEY_MERGED,
     .help = "Path on each node: file or directory beside this file. /data/opt "
             "is the place for them."},
    {"prepare", AT_NODE | AT_PREVIOUS, KEY_COMMAND,
     .help =
         "A command that fills {data} once for all nodes of a role, as "
         "'initdb' does. The data are cached until the command or your "
         "programs change. The first node also needs room for their archive."},
    {"install", AT_NODE | AT_PREVIOUS, KEY_COMMAND,
     .help = "A command that runs once on each node, before its first start."},
    {"setup", AT_NODE, KEY_COMMAND,
     .help = "A command that runs once on each node, right after its first "
             "start. The daemon may not answer yet. If 'restart' brings the "
             "daemon back meanwhile, the command begins again."},
    {"version", AT_NODE, KEY_COMMAND,
     .help = "A command that prints the system's version for the bundle. It "
             "runs on the first node after the run, for at most 10 s."},
    {"restart", AT_NODE, KEY_FLAG,
     .help =
         "true: a daemon that exits before all nodes serve is started again."},
    {"grace_period", AT_NODE, KEY_DURATION, .min = 1, .max = 120,
     .help = "The time from the command 'stop' to SIGKILL, instead of a "
             "fault's timeout. With it, address-change is a default fault, and "
             "stops the node gracefully."},
    {"peer_port", AT_NODE, KEY_WHOLE, .min = 1, .max = 65535,
     .flags = KEY_OWN_CHECK,
     .help = "The port between nodes (default: the first of 'ports')."},
    {"status", AT_NODE, KEY_FLAG | KEY_WORD, .words = WORDS("serves"),
     .help = "true: the client answers the function 'status'. serves: the "
             "same, but it names no primary."},
    {"services", AT_NODE, KEY_MAP, .shape = KEY_NAMED,
     .count_max = SYSTEM_SERVICES_MAX - 1, .nested = AT_SERVICE | AT_PROCESS,
     .flags = KEY_OWN_ITEM_CHECK,
     .help = "Further daemons on the nodes, by name."},
    {"members", AT_NODE, KEY_MAP, .nested = AT_MEMBERS,
     .help = "The commands with which the fault 'member-replace' removes and "
             "adds a member."},
    {"actions", AT_NODE, KEY_COMMAND | KEY_MAP, .shape = KEY_NAMED,
     .count_max = SYSTEM_LIST_MAX, .nested = AT_ACTION | AT_EACH,
     .flags = KEY_MERGED,
     .help = "Maintenance that must do no harm, by name: a command, or a map "
             "with 'run'."},
    {"tolerates", AT_NODE, KEY_TEXT, .shape = KEY_LIST, .flags = KEY_OWN_CHECK,
     .help = "The fault classes that the promises survive (default: all that "
             "the system can have, but 'address', and 'disk' on local nodes)."},

    /* ---- a daemon: the main service of a node, or a further one ---- */
    {"start", AT_ANY_DAEMON, KEY_COMMAND,
     .help = "The command that runs the daemon in the foreground. Begin the "
             "last command with 'exec'."},
    {"stop", AT_DAEMON, KEY_COMMAND,
     .help = "A command that runs before the daemon gets SIGTERM. The daemon "
             "may then exit with 0, 1, 130 or 143."},
    {"ports", AT_DAEMON, KEY_WHOLE, .shape = KEY_LIST, .min = 1, .max = 65535,
     .count_max = NODE_PORT_COUNT_MAX, .example = "[7000]",
     .help = "The ports that clients use, the main one first."},
    {"data", AT_DAEMON, KEY_TEXT, .shape = KEY_LIST,
     .count_max = SYSTEM_LIST_MAX,
     .help =
         "Files below {data} that file faults may damage, as shell patterns."},
    {"env", AT_ANY_DAEMON,
     KEY_TEXT | KEY_EMPTY | KEY_REAL | KEY_FLAG | KEY_NULL | KEY_MAP,
     .shape = KEY_NAMED, .nested = AT_EACH | AT_SECRET,
     .flags = KEY_MERGED | KEY_OWN_ITEM_CHECK,
     .help = "Environment variables of all commands. A value takes templates, "
             "or is {secret: VARIABLE}."},
    {"image", AT_ANY_DAEMON, KEY_IMAGE | KEY_NULL,
     .help = "A container image to run: an archive, an OCI layout, or a name "
             "in a registry."},
    {"entrypoint", AT_ANY_DAEMON,
     KEY_COMMAND | KEY_WHOLE | KEY_ARRAY | KEY_NULL,
     .flags = KEY_OF_IMAGE | KEY_OWN_CHECK,
     .help = "Replaces the image's ENTRYPOINT, and discards its CMD."},
    {"command", AT_ANY_DAEMON, KEY_COMMAND | KEY_WHOLE | KEY_ARRAY | KEY_NULL,
     .flags = KEY_OF_IMAGE | KEY_OWN_CHECK,
     .help = "Replaces the image's CMD."},
    {"user", AT_DAEMON, KEY_TEXT | KEY_WHOLE, .flags = KEY_OF_IMAGE,
     .help = "The container's USER or USER:GROUP."},
    {"volumes", AT_DAEMON, KEY_TEXT | KEY_ARRAY | KEY_MAP, .shape = KEY_LIST,
     .nested = AT_EACH, .flags = KEY_OF_IMAGE,
     .help = "Mounts of the container: /PATH, NAME:/PATH or "
             "/ON/THE/NODE:/PATH, with or without :ro."},
    {"working_dir", AT_DAEMON, KEY_TEXT, .flags = KEY_OF_IMAGE,
     .help = "Replaces the image's WORKDIR."},
    {"hostname", AT_DAEMON, KEY_COMMAND, .flags = KEY_OF_IMAGE | KEY_OWN_CHECK,
     .help = "The container's host name (default: the node's name)."},
    {"stop_signal", AT_DAEMON, KEY_TEXT, .example = "SIGINT",
     .flags = KEY_OF_IMAGE, .help = "Replaces the image's STOPSIGNAL."},

    /* ---- the place of a role in the cluster ---- */
    {"count", AT_ROLE, KEY_WHOLE, .min = 1, .max = NODE_COUNT_MAX,
     .fallback = "1", .help = "The role's number of nodes."},
    {"after", AT_ROLE, KEY_TEXT, .shape = KEY_LIST,
     .help = "Roles that must serve before this one starts."},
    {"clients", AT_ROLE, KEY_FLAG,
     .help = "true: operations go to these nodes. If no role says so, they go "
             "to all roles with 'ports', except helpers and those with false."},
    {"helper", AT_ROLE, KEY_FLAG,
     .help = "true: no fault hits these nodes or their links. They may hold "
             "data, so durability is then not tested."},
    {"job", AT_ROLE, KEY_FLAG,
     .help =
         "true: a helper that runs its image or its 'setup' once, to its end."},
    {"aliases", AT_ROLE, KEY_TEXT, .shape = KEY_LIST,
     .count_max = SYSTEM_LIST_MAX,
     .help = "Further host names of its first node. 'pg{role_number}' names "
             "all its nodes: pg1, pg2, and so on. Roles may share a name."},
    {"group", AT_ROLE, KEY_TEXT,
     .help = "Roles with the same group replicate one another, and have one "
             "primary. An HTTP 'status' with a 'digest' goes to all of them "
             "that have ports."},
    {"init", AT_ROLE, KEY_COMMAND,
     .help = "A command that runs once, on the role's first node, when its "
             "nodes accept connections."},
    {"database", AT_ROLE, KEY_TEXT, .flags = KEY_OWN_CHECK,
     .help = "Instead of 'start': Ordeal runs 'postgres' or 'redis' from its "
             "Debian package. Other roles reach it at {ROLE.url}."},
    {"migrations", AT_ROLE, KEY_PATH, .build = KEY_BUILD_COPIED,
     .help = "With 'database: postgres': an SQL file, or a directory of them. "
             "A migration tool's command goes into 'init'."},
    {"standby", AT_ROLE, KEY_FLAG,
     .help = "With 'database': true adds a node with an asynchronous, "
             "read-only standby at {ROLE.standby_url}. It is never promoted."},

    /* ---- further services ---- */
    {"nodes", AT_SERVICE | AT_PROCESS, KEY_TEXT, .shape = KEY_LIST,
     .example = "[n1, n2]",
     .help = "The nodes on which it runs (default: all)."},
    {"hit_by_default", AT_SERVICE, KEY_FLAG,
     .help = "true: kill, stop and pause without a 'service' hit it too."},
    {"kubelet", AT_SERVICE, KEY_FLAG,
     .help = "true: it runs ordeal-kubelet, and clients send the node nothing "
             "while its pod is not ready. An import of manifests sets it."},
    {"process", AT_PROCESS, KEY_TEXT,
     .help = "Instead of 'start': the name of a process that the main service "
             "starts, as 'ps -o comm' shows it."},

    /* ---- the previous release ---- */
    {"previous", AT_NODE, KEY_MAP, .nested = AT_PREVIOUS, .flags = KEY_MERGED,
     .example = "{binary: releases/1.4/mydb}",
     .help = "The release that upgrades start from: the keys in which it "
             "differs from the candidate."},
    {"previous", AT_SERVICE, KEY_MAP, .nested = AT_PREVIOUS_SERVICE,
     .example = "{image: 'proxy:1.4'}",
     .help = "The keys in which this service differs in the previous release."},
    {"rolling", AT_PREVIOUS, KEY_FLAG, .fallback = "true",
     .help = "false: the releases cannot run side by side, so an upgrade needs "
             "a full stop."},
    {"rollback", AT_PREVIOUS, KEY_FLAG | KEY_WORD, .words = WORDS("mixed"),
     .help = "true: nodes can go back to the previous release. mixed: only "
             "until the last node is upgraded."},

    /* ---- members ---- */
    {"list", AT_MEMBERS, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help = "Prints the name or address of each member."},
    {"remove", AT_MEMBERS, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help = "Removes {member}; runs on a remaining member."},
    {"add", AT_MEMBERS, KEY_COMMAND,
     .help = "Adds {member}; runs on a remaining member."},
    {"join", AT_MEMBERS, KEY_COMMAND,
     .help = "Prepares the first start of the new member; runs on it."},
    {"stop_first", AT_MEMBERS, KEY_FLAG,
     .help = "true: the daemon stops before 'remove'."},
    {"start_first", AT_MEMBERS, KEY_FLAG,
     .help = "true: the daemon starts before 'add'."},
    {"exits", AT_MEMBERS, KEY_WHOLE, .shape = KEY_LIST, .min = 1, .max = 255,
     .count_max = SYSTEM_LIST_MAX,
     .help = "Exit statuses with which a removed daemon may end."},

    {"promote", AT_FAILOVER, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help =
         "Makes this running standby the primary, also for its later starts."},
    {"rejoin", AT_FAILOVER, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help = "Makes this stopped node a standby of {primary} at "
             "{primary_address}."},
    {"position", AT_FAILOVER, KEY_COMMAND,
     .help = "Prints this node's log position as a whole number (default: the "
             "'commit' of its status)."},

    /* ---- actions ---- */
    {"run", AT_ACTION, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help = "The command. It exits with 0 if the action took place."},
    {"target", AT_ACTION, KEY_WORD,
     .words = WORDS("one", "primary", "one-backup", "all"), .fallback = "one",
     .help = "Where a hunt runs it."},
    {"timeout", AT_ACTION, KEY_DURATION, .min = 1, .max = 600,
     .fallback = "30s", .help = "The time limit of the command."},
    {"except", AT_ACTION, KEY_TEXT, .shape = KEY_LIST,
     .flags = KEY_OWN_ITEM_CHECK,
     .help = "Workloads with which a hunt does not run it."},

    /* ---- remembers ---- */
    {"for", AT_REMEMBERS, KEY_DURATION | KEY_WORD, .words = WORDS("forever"),
     .example = "24h",
     .help = "How long a key is kept: a duration, or forever."},
    {"requests", AT_REMEMBERS, KEY_WHOLE, .min = 1, .max = 1000000000,
     .help = "The number of most recent mutations whose keys are kept."},
    {"requests_per_client", AT_REMEMBERS, KEY_WHOLE, .min = 1,
     .max = 1000000000,
     .help = "The number of each client's most recent mutations whose keys are "
             "kept."},
    {"same", AT_REMEMBERS, KEY_TEXT, .shape = KEY_LIST,
     .count_max = REMEMBERS_LIST_MAX, .example = "[value]",
     .help = "The result fields that a retry must repeat."},
    {"functions", AT_REMEMBERS, KEY_TEXT, .shape = KEY_LIST,
     .count_max = REMEMBERS_LIST_MAX, .example = "[add]",
     .help = "The mutations that are deduplicated."},
    {"reuse", AT_REMEMBERS, KEY_WORD, .words = WORDS("refused", "replayed"),
     .help = "What a key with different arguments gets."},

    /* ---- downstream ---- */
    {"job", AT_DOWNSTREAM, CALL_PLACE, .fallback = "/job",
     .help = "Where a call names its job."},
    {"step", AT_DOWNSTREAM, CALL_PLACE,
     .help = "Where a call names its step of the job (default: its method and "
             "path)."},
    {"key", AT_DOWNSTREAM, CALL_PLACE, .fallback = "header:Idempotency-Key",
     .help = "Where a call has its idempotency key."},
    {"compare", AT_DOWNSTREAM, KEY_TEXT, .shape = KEY_LIST, .count_max = 24,
     .example = "[/amount]",
     .help = "Where a call has the parameters that a retry with its key must "
             "not change (default: the body's fields, except those about the "
             "attempt)."},
    {"lookups", AT_DOWNSTREAM, KEY_TEXT, .shape = KEY_LIST, .count_max = 24,
     .example = "['/payouts/{job}']",
     .help = "The GET requests by which workers ask whether a job has taken "
             "effect. They get its response, or 404."},
    {"lane", AT_DOWNSTREAM, CALL_PLACE,
     .help = "Where a call names the serial queue or lock that its job holds."},
    {"tick", AT_DOWNSTREAM, CALL_PLACE,
     .help = "Where the call of a scheduled job names its tick."},
    {"from", AT_DOWNSTREAM, KEY_TEXT, .shape = KEY_LIST, .count_max = 24,
     .example = "[order.id]",
     .help = "The mutations that submit jobs, each with the argument or result "
             "field that names its job (default: [submit.job])."},
    {"steps", AT_DOWNSTREAM, KEY_WHOLE, .min = 1, .max = 1000, .fallback = "1",
     .help = "How many different steps each job must complete."},
    {"promise", AT_DOWNSTREAM, KEY_WORD, .fallback = "at_least_once",
     .words = WORDS("at_least_once", "at_most_once", "exactly_once"),
     .help = "How often each step of an accepted job takes effect: "
             "'at_least_once', 'at_most_once' or 'exactly_once'."},
    {"repeats_after", AT_DOWNSTREAM, KEY_WORD, .shape = KEY_LIST,
     .count_max = 4, .example = "[crash, lost_response]",
     .words = WORDS("crash", "pause", "lost_response", "slow_call"),
     .help = "Under 'at_least_once': what may make a job run twice. A crash "
             "always may. While it is unset, a repeat that only a slow call "
             "explains makes the run 'unknown'."},
    {"lease", AT_DOWNSTREAM, KEY_DURATION, .fallback = "30s",
     .help = "How long the system takes to redeliver the job of a silent "
             "worker. Short leases make short runs. While it is unset, a run "
             "waits for the default, and is 'unknown' if another value would "
             "make an anomaly legal."},
    {"resume", AT_DOWNSTREAM, KEY_DURATION | KEY_WORD, .words = WORDS("0s"),
     .help = "How long workers may be away after a fault has ended, if the "
             "system does not keep the jobs that it accepts meanwhile."},
    {"concurrency", AT_DOWNSTREAM, KEY_WHOLE, .min = 1, .max = 1000,
     .fallback = "1", .help = "How many jobs of one lane may run at once."},
    {"rebalances", AT_DOWNSTREAM, KEY_FLAG,
     .help = "The end or start of a worker may redeliver the jobs of other "
             "workers, as in a consumer group."},
    {"prefetch", AT_DOWNSTREAM, KEY_FLAG,
     .help = "Whether workers fetch jobs ahead without renewing their leases, "
             "so that a job that has waited may run twice without any fault."},
    {"dead_letters", AT_DOWNSTREAM, KEY_FLAG,
     .help = "Whether the system may give up on a job after a failed call or a "
             "fault. With false, each job without an effect is lost."},
    {"exclusive", AT_DOWNSTREAM, KEY_FLAG,
     .help = "Whether a job must have one worker at a time, even if their "
             "calls have one idempotency key."},
    {"every", AT_DOWNSTREAM, KEY_DURATION,
     .help = "With 'tick': the time between two ticks."},
    {"status", AT_DOWNSTREAM, KEY_WHOLE, .min = 200, .max = 299,
     .fallback = "200", .help = "The HTTP status of a successful call."},
    {"response", AT_DOWNSTREAM, KEY_TEXT | KEY_EMPTY | KEY_MAP | KEY_ARRAY,
     .help = "The body of a successful call, as JSON or as text (default: a "
             "map with the 'id'). {id} is the number of the effect, and {job} "
             "is the job."},
    {"latency", AT_DOWNSTREAM, KEY_DURATION, .max = 60, .fallback = "50ms",
     .help = "How long a call takes without a fault. Workers overlap only if "
             "their calls do, so emulated machines need about 400ms."},

    /* ---- api ---- */
    {"allow", AT_API, KEY_TEXT, .shape = KEY_LIST, .example = "['POST /reset']",
     .help = "Operations that are drawn although Ordeal would leave them out. "
             "In these lists, * matches any text."},
    {"deny", AT_API, KEY_TEXT, .shape = KEY_LIST, .example = "['* /admin/*']",
     .help = "Operations that are never drawn. It overrides 'allow'."},
    {"reads", AT_API, KEY_TEXT, .shape = KEY_LIST,
     .example = "['POST /report']",
     .help = "Operations that change nothing, whatever their names suggest."},
    {"mutations", AT_API, KEY_TEXT, .shape = KEY_LIST,
     .example = "['GET /ticket']",
     .help = "Operations that change something, whatever their names suggest."},
    {"volatile", AT_API, KEY_TEXT, .shape = KEY_LIST,
     .example = "['* served_at']",
     .help = "'OPERATION FIELD': fields of responses that may differ between "
             "replicas, or after a restart."},
    {"values", AT_API,
     KEY_FLAG | KEY_REAL | KEY_TEXT | KEY_EMPTY | KEY_MAP | KEY_ARRAY,
     .shape = KEY_NAMED, .example = "{currency: [EUR, USD]}",
     .help = "What is drawn for the fields or placeholders of a name: a list "
             "of choices."},
    {"idempotency_key", AT_API, KEY_TEXT,
     .help = "The field or header by which the system deduplicates mutations "
             "(default: one whose name says so)."},
    {"base_path", AT_API, KEY_TEXT | KEY_EMPTY,
     .help = "What precedes the paths of 'openapi' (default: its 'basePath', "
             "or the path of its first server)."},
    {"fail", AT_API, KEY_RESPONSES,
     .help = "HTTP or gRPC responses that mean that nothing happened and that "
             "another node may serve, such as 'not leader'."},
    {"operations", AT_API, KEY_MAP, .shape = KEY_NAMED,
     .nested = AT_API_OPERATION,
     .help = "Operations by name, beside those of a schema or in their place."},
    {"path", AT_API_OPERATION, KEY_TEXT,
     .help = "HTTP: the path, with placeholders for 'values'."},
    {"method", AT_API_OPERATION, KEY_TEXT,
     .help = "The method of gRPC, or of HTTP (default: POST with a body, "
             "otherwise GET)."},
    {"query", AT_API_OPERATION, KEY_MAP,
     .help = "HTTP: the query's fields. A name that ends with ? is optional."},
    {"headers", AT_API_OPERATION, KEY_MAP,
     .help = "Its headers. {operation} is an idempotency key."},
    {"json", AT_API_OPERATION, KEY_ANY,
     .help = "Its body or message, as JSON."},
    {"form", AT_API_OPERATION, KEY_MAP, .help = "HTTP: its body, as a form."},
    {"body", AT_API_OPERATION, KEY_TEXT | KEY_EMPTY,
     .help = "Its body, as text."},
    {"command", AT_API_OPERATION, KEY_ARRAY,
     .help = "Redis: the words of the command."},
    {"unordered", AT_API_OPERATION, KEY_FLAG,
     .help = "Redis: the order of the response's items means nothing."},
    {"subject", AT_API_OPERATION, KEY_TEXT,
     .help = "NATS: the subject of the request."},
    {"ack", AT_API_OPERATION, KEY_TEXT | KEY_EMPTY,
     .help = "NATS: the reply to a message that the request delivers, such as "
             "+ACK."},
    {"mutation", AT_API_OPERATION, KEY_FLAG,
     .help = "false: it only reads (default: true, except for GET and HEAD)."},
    {"area", AT_API_OPERATION, KEY_TEXT,
     .help = "Operations of one area act on the same objects, and are drawn "
             "together. Those of '*' join any area."},
    {"creates", AT_API_OPERATION, KEY_FLAG,
     .help = "true: it runs before the others of its area."},
    {"deletes", AT_API_OPERATION, KEY_FLAG,
     .help = "true: it removes an object, and is drawn less often."},
    {"weight", AT_API_OPERATION, KEY_WHOLE, .min = 1, .max = 100,
     .help =
         "Its share of the calls. Above 2, it is in every mix of its area."},
    {"left_out", AT_API_OPERATION, KEY_TEXT,
     .help = "Why it is drawn only if 'allow' names it."},

    /* ---- options: protocols.yaml has each protocol's, with defaults ---- */
    {"name", AT_PROTOCOL, KEY_TEXT,
     .help =
         "The protocol. A file that changes another system may leave it out."},
    {"tls", AT_PROTOCOL, KEY_FLAG | KEY_MAP, .nested = AT_TLS,
     .help = "true, or a map with the files 'ca', 'cert' and 'key', and the "
             "'name' that certificates must have."},
    {"user", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The user name."},
    {"password", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The password; may be {secret: VARIABLE}."},
    {"database", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The database."},
    {"prefix", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The prefix of the client's tables."},
    {"isolation", AT_PROTOCOL, KEY_TEXT,
     .help = "The level that transactions ask for, and are checked at."},
    {"topology", AT_PROTOCOL, KEY_TEXT,
     .help = "Which nodes get operations: single-primary; multi-primary "
             "(postgres, mysql), cluster (redis) or routers (mongodb)."},
    {"append", AT_PROTOCOL, KEY_TEXT,
     .help =
         "read-modify-write: a transaction reads a list and writes it back."},
    {"wait", AT_PROTOCOL, KEY_WHOLE,
     .help = "The replicas that WAIT must confirm after each write."},
    {"shard_slots", AT_PROTOCOL, KEY_ARRAY,
     .help = "Slots that never migrate, which then name the shards."},
    {"auth_database", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The database that has the user."},
    {"write_concern", AT_PROTOCOL, KEY_SECRET_TEXT | KEY_WHOLE,
     .nested = AT_SECRET, .help = "majority, a number or a tag."},
    {"read_concern", AT_PROTOCOL, KEY_TEXT,
     .help = "The read concern. The check stays the same."},
    {"access_key", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "Without it, requests are unsigned."},
    {"secret_key", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The secret key; may be {secret: VARIABLE}."},
    {"bucket", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The bucket, which the client creates."},
    {"region", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The region in signatures."},
    {"token", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The authentication token; may be {secret: VARIABLE}."},
    {"stream", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The JetStream stream."},
    {"create", AT_PROTOCOL, KEY_FLAG,
     .help = "false: the stream exists already."},
    {"cas", AT_PROTOCOL, KEY_FLAG,
     .help = "false: the server has no conditional PUT (default: true)."},
    {"sync", AT_PROTOCOL, KEY_FLAG,
     .help = "A sync before each read (default: true)."},
    {"vhost", AT_PROTOCOL, KEY_SECRET_TEXT, .nested = AT_SECRET,
     .help = "The virtual host."},
    {"queue_type", AT_PROTOCOL, KEY_TEXT,
     .help = "The type of the client's queues."},
    {"headers", AT_PROTOCOL, KEY_SECRET_TEXT | KEY_REAL | KEY_FLAG,
     .shape = KEY_NAMED, .nested = AT_SECRET, .flags = KEY_OWN_ITEM_CHECK,
     .help = "Headers of all requests; values may be {secret: VARIABLE}."},
    {"deduplicate", AT_PROTOCOL, KEY_FLAG,
     .help = "true: writes carry the server's kind of idempotency key, and "
             "Ordeal retries them."},
    {"duplicate", AT_PROTOCOL | AT_REQUEST, KEY_RESPONSES,
     .flags = KEY_OWN_CHECK,
     .help =
         "The responses that mean that a request was executed before. "
         "List statuses, or a place that is set in a replayed response. If the "
         "first result is missing or was an error, the outcome is 'unknown'."},
    {"in_progress", AT_PROTOCOL | AT_REQUEST, KEY_RESPONSES,
     .flags = KEY_OWN_CHECK,
     .help = "The responses that mean that the first request with this "
             "key is still in progress. Ordeal retries."},
    {"reused", AT_PROTOCOL | AT_REQUEST, KEY_RESPONSES, .flags = KEY_OWN_CHECK,
     .help = "The responses that mean that the key was used with other "
             "arguments."},
    {"http2", AT_PROTOCOL, KEY_FLAG,
     .help = "true: requests use HTTP/2. With 'tls', the server may choose "
             "HTTP/1.1 instead."},
    {"openapi", AT_PROTOCOL, KEY_PATH | KEY_MAP, .build = KEY_BUILD_USED,
     .help = "The OpenAPI file from which the workload 'api' draws, or {path: "
             "/openapi.json} if the nodes serve it."},
    {"schema", AT_PROTOCOL, KEY_PATH, .shape = KEY_ONE_OR_LIST,
     .build = KEY_BUILD_USED,
     .help = "The .proto files or descriptor sets of a gRPC service (default: "
             "server reflection)."},
    {"imports", AT_PROTOCOL, KEY_PATH, .shape = KEY_ONE_OR_LIST,
     .build = KEY_BUILD_USED,
     .help = "The directories with the files that those of 'schema' import."},
    {"requests", AT_PROTOCOL, KEY_MAP, .shape = KEY_NAMED_TWICE,
     .nested = AT_REQUEST,
     .help = "For each workload, the request of each function, or a list "
             "of them."},
    {"status", AT_PROTOCOL, KEY_MAP, .shape = KEY_ONE_OR_NAMED,
     .nested = AT_REQUEST, .example = "{path: /health}",
     .help = "The request of the function 'status', or one for each role."},
    {"login", AT_PROTOCOL, KEY_MAP, .shape = KEY_ONE_OR_LIST,
     .nested = AT_LOGIN,
     .help = "The requests that log in. All workloads use their cookies "
             "and captures."},
    {"expired", AT_PROTOCOL, HTTP_RESPONSES,
     .help = "The responses after which the client logs in again "
             "(default: 401, or UNAUTHENTICATED)."},
    {"setup", AT_PROTOCOL, KEY_MAP, .shape = KEY_ONE_OR_LIST,
     .nested = AT_SETUP_REQUEST,
     .help = "Requests that run once, and capture ids for the other "
             "requests."},
    {"ca", AT_TLS, KEY_PATH, .build = KEY_BUILD_CREDENTIAL,
     .flags = KEY_OWN_CHECK,
     .help = "The certificates of the authorities that the client trusts."},
    {"cert", AT_TLS, KEY_PATH, .build = KEY_BUILD_CREDENTIAL,
     .flags = KEY_OWN_CHECK, .help = "The client's certificate."},
    {"key", AT_TLS, KEY_PATH, .build = KEY_BUILD_CREDENTIAL,
     .flags = KEY_OWN_CHECK, .help = "The client's private key."},
    {"name", AT_TLS, KEY_TEXT, .flags = KEY_OWN_CHECK,
     .help = "The name that the servers' certificates must have."},

    /* ---- HTTP requests ---- */
    {"path", AT_HTTP | AT_POLL, HTTP_VALUE(KEY_TEXT),
     .help = "The request's path, with placeholders such as {key}. A "
             "placeholder at its start is a captured URL."},
    {"method", AT_HTTP, HTTP_VALUE(KEY_TEXT),
     .words = WORDS("GET", "POST", "PUT", "PATCH", "DELETE"),
     .help = "The HTTP method (default: GET, or POST with a body), or the gRPC "
             "method, such as package.Service/Method."},
    {"headers", AT_HTTP, HTTP_FIELDS,
     .help = "The headers or gRPC metadata of this request. Those of all "
             "requests go in the "
             "protocol's 'headers'."},
    {"query", AT_HTTP, HTTP_FIELDS,
     .help = "The query parameters, which Ordeal escapes. A nested map becomes "
             "'metadata[order]=7'."},
    {"form", AT_HTTP, HTTP_FIELDS,
     .help = "The body, as the fields of a URL-encoded form. Maps nest as in "
             "'query'."},
    {"json", AT_HTTP, HTTP_VALUE(KEY_ANY),
     .help = "The body or the gRPC message, as JSON. A placeholder that stands "
             "alone "
             "keeps its type; '{value|text}' sends a number as a string."},
    {"body", AT_HTTP, HTTP_VALUE(KEY_TEXT | KEY_EMPTY),
     .help = "The body, as text."},
    {"ok", AT_HTTP, HTTP_RESPONSES,
     .help = "The responses that mean success (default: any 2xx, or OK)."},
    {"fail", AT_REQUEST | AT_POLL, HTTP_RESPONSES,
     .help = "The responses that certainly mean that nothing happened. If one "
             "has a Location header, that host is taken as the primary. "
             "Redirects are not followed."},
    {"absent", AT_REQUEST, HTTP_RESPONSES,
     .help = "The responses for a missing key. The word 'missing' matches a "
             "response with nothing at 'value'."},
    {"mismatch", AT_REQUEST | AT_POLL, HTTP_RESPONSES,
     .help = "The responses to a compare-and-set that did not swap. The word "
             "'missing' matches a response with nothing at 'succeeded'."},
    {"refused", AT_REQUEST | AT_POLL, HTTP_RESPONSES,
     .help = "The responses with which the service declines a request, as when "
             "a seat or a lock is taken. Nothing has happened. In your own "
             "workload, their outcome is 'ok', with the result "
             "'{code: refused}'."},
    {"value", AT_REQUEST, HTTP_PLACE,
     .help = "The place of the result: a JSON pointer, body, or header:NAME."},
    {"decode", AT_REQUEST, HTTP_VALUE(KEY_WORD), .words = WORDS("base64"),
     .help = "'base64' decodes the result."},
    {"match", AT_REQUEST, HTTP_VALUE(KEY_TEXT),
     .help = "A regular expression whose one group extracts the value from the "
             "result."},
    {"result", AT_REQUEST, HTTP_PLACE, .shape = KEY_NAMED,
     .help = "The places of further result fields, by name."},
    {"succeeded", AT_REQUEST, HTTP_PLACE,
     .help = "The place of a boolean, a count, the word 'ok', or an id that "
             "only a success has. False means a mismatch for a 'cas', a "
             "refusal in 'reservations', and otherwise the outcome 'unknown'."},
    {"version", AT_REQUEST, HTTP_PLACE,
     .help = "In 'read': the place of the key's version, which conditional "
             "writes send as {version}."},
    {"position", AT_REQUEST, HTTP_PLACE,
     .help = "The place of the write's log position."},
    {"term", AT_REQUEST, HTTP_PLACE, .help = "The place of the leader's term."},
    {"role", AT_REQUEST, HTTP_PLACE,
     .help = "In 'status': the place of the node's role."},
    {"primary", AT_REQUEST, HTTP_PLACE,
     .help =
         "In 'status': the place of a boolean that is true on the primary."},
    {"commit", AT_REQUEST, HTTP_PLACE,
     .help = "In 'status': the place of the commit position."},
    {"digest", AT_REQUEST, HTTP_PLACE,
     .help = "In 'status': the place of a hash of the node's state at "
             "'commit'. Different digests at one position are a replica "
             "divergence."},
    {"applied", AT_REQUEST, HTTP_PLACE,
     .help = "In 'status': the place of the position at which 'digest' was "
             "computed, if it differs from 'commit'."},
    {"next", AT_REQUEST, KEY_FLAG | KEY_TEXT | KEY_MAP, .nested = AT_NEXT,
     .words = WORDS("header:Link", "/next"),
     .help = "How to get the next page: the place of its URL, or a map. false: "
             "there is only one page."},
    {"poll", AT_REQUEST, KEY_TEXT | KEY_MAP, .nested = AT_POLL,
     .words = WORDS("header:Location"),
     .help = "How to wait for the result after a 202: the place of the URL to "
             "poll, or a map."},
    {"effect", AT_REQUEST, HTTP_VALUE(KEY_FLAG),
     .help = "In a list of requests: true marks the one that takes effect "
             "(default: the last)."},
    {"captures", AT_HTTP | AT_POLL, HTTP_VALUE(KEY_TEXT | KEY_MAP),
     .words = WORDS("/id", "body", "header:Location"), .shape = KEY_NAMED,
     .help = "Places in the response, by name. Later requests send their "
             "values as {NAME}. {value: PLACE, match: REGEX} takes only the "
             "expression's one group."},
    {"each", AT_SETUP_REQUEST, HTTP_VALUE(KEY_TEXT),
     .words = WORDS("key", "resource"),
     .help = "The request runs once for each value of this argument."},
    {"url", AT_NEXT | AT_POLL, HTTP_PLACE,
     .help = "The place of the URL to follow."},
    {"cursor", AT_NEXT, HTTP_PLACE,
     .help = "The place of the cursor, which the request sends as {cursor}."},
    {"offset", AT_NEXT, HTTP_VALUE(KEY_WHOLE),
     .help = "The offset of the first item. The request sends {offset}."},
    {"page", AT_NEXT, HTTP_VALUE(KEY_WHOLE),
     .help = "The number of the first page. The request sends {page}."},
    {"while", AT_NEXT, HTTP_RESPONSES,
     .help = "The responses that have a next page."},
    {"until", AT_POLL, HTTP_RESPONSES,
     .help = "The responses that mean that the operation has succeeded."},
    {"method", AT_POLL, HTTP_VALUE(KEY_TEXT),
     .help = "The gRPC method that polls."},
    {"json", AT_POLL, HTTP_VALUE(KEY_ANY),
     .help = "The message of that method."},
    {"until", AT_REQUEST, HTTP_RESPONSES,
     .help = "The messages after which Ordeal ends a gRPC stream. Their values "
             "may have placeholders."},
    {"messages", AT_REQUEST, HTTP_VALUE(KEY_WHOLE),
     .help = "The number of messages after which Ordeal ends a gRPC stream."},

    /* ---- workloads ---- */
    {"description", AT_OWN_WORKLOAD, KEY_TEXT,
     .help = "The promise that it tests."},
    {"operations", AT_DECLARED_WORKLOAD, KEY_MAP | KEY_NULL, .shape = KEY_NAMED,
     .nested = AT_OPERATION,
     .help = "The functions that clients call, by name."},
    {"setup", AT_DECLARED_WORKLOAD, KEY_MAP, .shape = KEY_LIST,
     .nested = AT_STEP, .example = "[{function: open}]",
     .help = "With 'operations': what runs before the load."},
    {"final", AT_DECLARED_WORKLOAD, KEY_MAP, .shape = KEY_LIST,
     .nested = AT_STEP, .example = "[{function: read}]",
     .help = "With 'operations': the final reads."},
    {"generator", AT_GENERATED_WORKLOAD, KEY_TEXT, .build = KEY_BUILD_PROGRAM,
     .help = "Instead of 'operations': the command of a generator program."},
    {"command", AT_TEST_COMMAND, KEY_COMMAND, .build = KEY_BUILD_TEST,
     .help = "Instead of 'operations': a test command, which runs again and "
             "again under faults."},
    {"checker", AT_FUNCTIONS | AT_STOCK_WORKLOAD, KEY_TEXT,
     .build = KEY_BUILD_PROGRAM,
     .help = "The command of a checker program, which reads the history."},
    {"model", AT_FUNCTIONS, KEY_TEXT,
     .help = "A stock model that checks the history, or none."},
    {"params", AT_FUNCTIONS | AT_STOCK_WORKLOAD, KEY_MAP,
     .help = "Defaults of the workload's parameters."},
    {"canary", AT_FUNCTIONS, KEY_MAP | KEY_FLAG, .flags = KEY_OWN_CHECK,
     .help = "How a gate breaks the promise to test the checker: a 'tamper', "
             "or false for no canary."},
    {"timeout", AT_OWN_WORKLOAD | AT_STOCK_WORKLOAD, KEY_DURATION, .min = 0,
     .max = 86400,
     .help =
         "The time limit of the checker (default: 120s), of the command "
         "(default: 10m), or of one response of the generator (at most 20s)."},
    {"parallel", AT_TEST_COMMAND, KEY_WHOLE, .min = 1, .max = CLIENT_COUNT_MAX,
     .help = "With 'command': how many runs at a time."},
    {"inconclusive", AT_TEST_COMMAND, KEY_WHOLE, .shape = KEY_LIST, .min = 1,
     .max = 255,
     .help = "With 'command': exit statuses that mean that the cluster was "
             "unavailable."},
    {"image", AT_TEST_COMMAND, KEY_IMAGE,
     .help = "With 'command': the container image in which it runs."},
    {"directory", AT_OWN_WORKLOAD | AT_STOCK_WORKLOAD, KEY_TEXT,
     .build = KEY_BUILD_NOTHING,
     .help = "Where its programs run (default: beside this file)."},
    {"weight", AT_OPERATION, KEY_WHOLE, .min = 0, .max = 1000, .fallback = "1",
     .help = "Its share of the mix."},
    {"mutation", AT_OPERATION, KEY_FLAG, .help = "false: it only reads."},
    {"args", AT_OPERATION, KEY_ANY, .shape = KEY_NAMED, .nested = AT_ARGUMENT,
     .flags = KEY_OWN_ITEM_CHECK,
     .help = "Its arguments: constants, or maps that say how they are drawn."},
    {"function", AT_STEP, KEY_TEXT, .flags = KEY_REQUIRED,
     .help = "The function that the client gets."},
    {"args", AT_STEP, KEY_ANY, .shape = KEY_NAMED, .nested = AT_ARGUMENT,
     .flags = KEY_OWN_ITEM_CHECK,
     .help = "Its arguments. Each combination of their values runs."},
    {"range", AT_ARGUMENT, KEY_REAL, .shape = KEY_LIST, .flags = KEY_OWN_CHECK,
     .help = "[LOW, HIGH]: one of these integers."},
    {"choice", AT_ARGUMENT, KEY_ANY, .shape = KEY_LIST, .nested = AT_ARGUMENT,
     .flags = KEY_OWN_CHECK, .help = "One of these values."},
    {"unique", AT_ARGUMENT, KEY_FLAG, .flags = KEY_OWN_CHECK,
     .help = "An integer that no other operation gets."},
    {"from", AT_ARGUMENT, KEY_TEXT, .flags = KEY_OWN_CHECK,
     .help = "FUNCTION.KEY: an argument or result of an earlier operation."},
    {"map", AT_ARGUMENT, KEY_ANY, .shape = KEY_NAMED, .nested = AT_ARGUMENT,
     .flags = KEY_OWN_ITEM_CHECK, .help = "A map of arguments."},
    {"prefix", AT_ARGUMENT, KEY_TEXT | KEY_EMPTY,
     .help = "Beside 'range' or 'unique': makes the integer a string with this "
             "prefix."},

    /* ---- templates and secrets ---- */
    {"each", AT_EACH, KEY_COMMAND, .flags = KEY_REQUIRED,
     .help = "Text that is repeated for every node, with that node's {node} "
             "and {address}."},
    {"by", AT_EACH, KEY_TEXT | KEY_EMPTY,
     .help = "What joins the parts (default: a space)."},
    {"role", AT_EACH, KEY_TEXT | KEY_ARRAY,
     .help = "Only the nodes of this role, or of these roles."},
    {"secret", AT_SECRET, KEY_TEXT, .flags = KEY_OWN_CHECK | KEY_REQUIRED,
     .help = "The variable in Ordeal's environment that has the value."},
    {"file", AT_SECRET, KEY_PATH, .build = KEY_BUILD_CREDENTIAL,
     .flags = KEY_OWN_CHECK,
     .help = "The file that has it instead, such as .env."},
    {0},
};
