/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A daemon on a node with svc (vm-images/README.md), for systems that are one.
 *
 * install puts its command line (one word a line) below /data/opt, on the data
 * disk, where it survives a reboot; start reads it back, so that any thread, or
 * another run of the driver, can start the daemon again the same way.  A marker
 * file says that it has never been started, and holds the words that only the
 * first start adds: that start takes the marker away before it begins, or a
 * daemon that lost its disk would come back as if nothing had happened.
 *
 * Failure modes: what svc refuses comes back as its first line of standard
 * error.  A first start that fails after the marker is gone leaves a daemon
 * that refuses to start: better than one that invents a history.
 *
 * Threads: any; nothing is kept here.
 */
#ifndef ORDEAL_SYSTEMS_SERVICE_H
#define ORDEAL_SYSTEMS_SERVICE_H

#include "base/buf.h"
#include "systems/system.h"

/* Program, its words, and those around them. */
#define SERVICE_WORDS_MAX 128
#define SERVICE_WORDS_BYTES_MAX 16384

const struct node *service_node(const struct system_node *n);

/*
 * A word of the command line.  CONFIG when it cannot be one; 'where' is what
 * gave it.
 */
int service_add_word(struct buf *out, const char *word, const char *where,
                     struct error *err);

/* Directories on the node, and the host's file 'from' as 'to'. */
int service_make_dirs(const struct system_node *n, const char *const dirs[],
                      struct error *err);

/* Runs a program that must succeed.  Like the directories and the small files,
 * it may wait in a batch (remote/batch.h). */
int service_step(const struct system_node *n, const char *const argv[],
                 struct error *err);

/* Makes all files of the node durable. */
int service_flush(const struct system_node *n, struct error *err);

/* A small file on the node. */
int service_put_text(const struct system_node *n, const char *text,
                     const char *path, struct error *err);

/* The command line (from service_add_word), and the first start's words. */
int service_install(const struct system_node *n, const struct service *s,
                    const struct buf *words, const struct buf *first,
                    struct error *err);

/* The file on the node that the next start runs; NULL: again the one with which
 * it was installed. */
int service_choose_program(const struct system_node *n, const struct service *s,
                           const char *program, struct error *err);

int service_start(const struct system_node *n, const struct service *s,
                  struct error *err);
int service_stop(const struct system_node *n, const struct service *s,
                 int64_t timeout_ns, struct error *err);
int service_stop_with(const struct system_node *n, const struct service *s,
                      int signo, int64_t timeout_ns, struct error *err);
int service_signal(const struct system_node *n, const struct service *s,
                   int signo, struct error *err);
int service_process(const struct system_node *n, const struct service *s,
                    struct process_id *ret, struct error *err);

/* The log as NAME.log, and svc-status.json (of a further service:
 * NAME.svc-status.json), into 'dir'. */
int service_collect(const struct system_node *n, const struct service *s,
                    const char *dir, struct error *err);

/* The service that n names, else the main one. */
const struct service *service_selected(const struct system_node *n);

/* The callbacks of a system whose one service needs nothing but svc. */
int service_start_selected(const struct system_node *n, struct error *err);
int service_stop_selected(const struct system_node *n, int64_t timeout_ns,
                          struct error *err);
int service_collect_selected(const struct system_node *n, const char *dir,
                             struct error *err);
int service_look_selected(const struct system_node *n, struct process_id *ret,
                          struct error *err);
extern const struct system_process_ops service_process_ops;

/* Copies a log from the node, or its end if it is too large for a bundle. */
int service_get_log(const struct system_node *n, const char *path,
                    const char *local, struct error *err);

#endif
