/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system that a file describes, with clients that are programs in any
 * language (docs/CLIENTS.md).
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_PROGRAM_H
#define ORDEAL_SYSTEMS_PROGRAM_PROGRAM_H

#include "systems/system.h"
#include "systems/words.h"

#define PROGRAM_DATA "/data/db"
/* Has the commands of a description, as files. */
#define PROGRAM_SCRIPTS "/data/opt/.ordeal"
#define PROGRAM_LOGS "/data/log"
/* In SYSTEM_CLIENTS_DIR: how the files of the Antithesis SDKs begin. */
#define PROGRAM_ASSERTIONS ".assertions-"
#define PROGRAM_PROTOCOL 1
/* Of which node's status a client is asked, instead of an operation. */
#define PROGRAM_STATUS "status"

/* Fills the instance from its parameters, which may be wrong: program_check()
 * reports that. */
void program_describe(struct system *s, const char *name);
/* The strings of a list, with NULL at the end; "" stands for any other item. */
const char *const *program_list(struct system *s, const json_t *list);

/* description.c.  A command is the value of 'key' in 'map', if it has one. */
int program_check(const struct system *s, struct error *err);
int program_check_command(const json_t *params, const json_t *map,
                          const char *key, unsigned at, struct error *err);
/* keys_check(), and the templates of the commands. */
int program_check_keys(const json_t *params, const json_t *map, unsigned place,
                       struct error *err);
/* The keys that all services have. */
int program_check_service(const json_t *params, const json_t *keys,
                          struct error *err);
/* Whether the client program answers PROGRAM_STATUS for these nodes. */
bool program_has_status(const struct system *s);
struct words_place program_place(const struct cluster *c, unsigned node,
                                 const json_t *params);

/* services.c.  The keys of a service are the map that has its "start". */
void program_describe_services(struct system *s);
int program_check_services(const struct system *s, struct error *err);
const json_t *program_service_keys(const struct system *s,
                                   const struct service *service);

/* Of a service or a role. 'taken': the caller has a reason to refuse it. */
int program_check_name(const char *name, bool taken, struct error *err);

/* roles.c */
void program_describe_roles(struct system *s);
int program_check_roles(const struct system *s, struct error *err);
/* Copies the top level or a role without the keys that roles inherit. Only a
 * part shows which of their values counts. */
json_t *program_copy_uninherited(const json_t *map, unsigned place);

/* serving.c: the callbacks of struct system_ops and struct system. */
bool program_serves(const struct system *s, const struct cluster *c,
                    unsigned node, enum system_readiness wanted,
                    int64_t timeout_ns,
                    char missing[static SYSTEM_MISSING_MAX]);
bool program_ready(const struct system *s, const struct cluster *c,
                   int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX]);
extern const struct system_status_ops program_status_ops;
extern const struct system_address_ops program_address_ops;

/* actions.c */
int program_check_actions(const struct system *s, struct error *err);
int program_act(const struct system_node *n, const char *name,
                struct error *err);
/* Returns what the command "dump" prints on the node; the caller frees. */
[[nodiscard]] char *program_dump(const struct system_node *n,
                                 struct error *err);

/* failover.c */
void program_describe_failover(struct system *s);
int program_check_failover(const struct system *s, struct error *err);

/* members.c */
int program_check_members(const json_t *params, struct error *err);
void program_describe_members(struct system *s, struct system_exits *exits);

/* Returns the path of a service's "start" or "stop" on the node. */
char *program_command_file(const struct system_node *n, const char *key);

/* Returns the first line for a client program. Takes 'nodes'. */
json_t *program_greeting_for(const struct system *s, const struct cluster *c,
                             const char *capability, json_t *nodes);

/* The command 'key' of the map with everything filled in, as a file on the
 * node.  Without such a command there is no file. */
int program_put_command(const struct system_node *n, const json_t *map,
                        const char *key, const char *path, struct error *err);

/* Runs the user's command 'what': the file at 'path', or 'script', whose "$1"
 * is 'path'.  Its output goes to a log, whose end explains a failure. */
int program_run(const struct system_node *n, const char *what, const char *path,
                struct error *err);
int program_exec(const struct system_node *n, const char *what,
                 const char *script, const char *path, struct error *err);

/* Puts back what commands and the daemon need, and a reboot may have lost. */
int program_restore(const struct system_node *n, struct error *err);

/* Like program_run(), but its log has another name than its messages. */
int program_run_as(const struct system_node *n, const char *what,
                   const char *log, const char *path, struct error *err);

/* Fills an empty {data}: with the data of "prepare", then by "install". */
int program_make_data(const struct system_node *n, const json_t *params,
                      struct error *err);
int program_put_prepared(const struct system_node *n, const json_t *params,
                         struct error *err);

/* Gives the open archive to "tar OPTIONS -" in 'to', which is made. */
int program_unpack(const struct system_node *n, int archive,
                   const char *options, const char *to, struct error *err);

/* Copies a file or a directory of this host: into the node's directory 'to', or
 * for all local nodes to NODE_SHARED_DIR/KEY. */
int program_send(const struct system_node *n, const char *from, const char *to,
                 struct error *err);
int program_share(const struct cluster *c, const char *from, const char *key,
                  struct error *err);

/* "files" and "binary": whether they are there; onto the node, again is fine;
 * and what a command for a shell begins with to find the second one. */
int program_check_files(const struct system *s, struct error *err);
int program_put_files(const struct system_node *n, const json_t *params,
                      struct error *err);
int program_put_binary(const struct system_node *n, const json_t *params,
                       struct error *err);
/* Adds the programs and images of a described system to the sources of a shared
 * disk (nodes/shared-disk.h). */
void program_list_shared(const struct system *s, json_t *sources);
bool program_has_binary(const json_t *params);
const char *program_find_binary(const json_t *params);

/* One "start" needs one name for "binary" and for that key of 'others'. */
int program_check_same_name(const json_t *params, const json_t *others,
                            const char *key, struct error *err);

/* Gives the node the commands, containers and binary link of n->system. */
int program_put_commands(const struct system_node *n, struct error *err);

/* system.choose_program and .which_program. */
int program_choose(const struct system_node *n, bool other, struct error *err);
extern const char program_which[];

/* The port that clients are given, and that of other nodes. */
uint16_t program_port(const json_t *params);
uint16_t program_peer_port(const json_t *params);

/* Turns an 'ok' that is a refusal into the form that its workload expects.
 * 'own' is the declaration of a user's workload, or NULL. Returns NULL, or why
 * the result is neither a success nor a refusal. */
const char *program_take_code(const char *capability, const json_t *own,
                              const struct operation *op, struct arena *a,
                              struct attempt_result *r);

/* Makes the 'value' of an 'ok' what models expect.  NULL, or what is wrong. */
const char *program_take_value(const char *capability,
                               const struct operation *op, struct arena *a,
                               struct fields *result);

/* The same for a workload of the user's, whose values stay as they are. */
const char *program_check_own_value(const json_t *declaration,
                                    const struct operation *op,
                                    const struct fields *result);

/* A client that asks as the clients of a workload do. */
struct client *program_client_new(const struct system *s,
                                  const struct cluster *c,
                                  const char *capability, uint64_t client_id,
                                  struct error *err);

/* system_ops.reset */
int program_reset(const struct cluster *c, struct error *err);

/* One that asks as the driver does, of that node alone. */
struct client *program_status_client_new(const struct system *s,
                                         const struct cluster *c, unsigned node,
                                         struct error *err);

/* Sends a call of systems/api, and returns the new answer, which may be larger
 * than a history allows. NULL: there was none. */
json_t *program_client_call(struct client *c, const json_t *call, unsigned node,
                            int64_t timeout_ns);

/* Whether its program has answered all that it was asked, and runs on. */
bool program_client_runs(const struct client *c);

/* Whether the way to the node is that with which its program began. */
bool program_client_reaches(const struct client *c, unsigned node);

/* The result of the function PROGRAM_STATUS there (status.c); ret->kind is
 * EVENT_OK when it serves. */
int program_ask_status(const struct system *s, const struct cluster *c,
                       unsigned node, int64_t timeout_ns, struct arena *a,
                       struct attempt_result *ret, struct error *err);

/* Copies the shard that the node's status reported last; "": none. */
void program_last_shard(const struct cluster *c, unsigned node,
                        char ret[static SYSTEM_SHARD_SIZE]);

/* Returns whether some node's last status met a limit of Ordeal's client. */
bool program_status_is_over_limit(const struct cluster *c);

/* Ends the programs that answered; the next question starts a new one. */
void program_end_status(const struct cluster *c);

/* Returns where a file of the user's is: beside the description. To free. */
char *program_file(const json_t *params, const char *path);

#endif
