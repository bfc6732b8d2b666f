/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The descendants of a process, read from /proc.  The root is a subreaper with
 * a session of its own (shim.h), so neither setsid() nor a double fork takes a
 * process out of the tree.  The root itself is not a member.
 *
 * A signal is sent only after the start time of the process has been checked,
 * so a reused pid is never hit.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_PROCESS_TREE_H
#define ORDEAL_VM_IMAGES_PROCESS_TREE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct tree_process {
    pid_t pid, parent, group;
    uint64_t start_ticks;
    char state;      /* of the first thread, as in proc(5) */
    bool forked;     /* and has executed no program since */
    bool ended;      /* a zombie: all threads have ended */
    int wait_status; /* of a zombie; 0 if it cannot be read */
    char name[16];   /* printable, without parentheses and commas */
};

struct tree {
    struct tree_process *processes; /* parents before their children */
    size_t count;
};

/* Returns false if there is no such process. */
bool tree_process_read(pid_t pid, struct tree_process *ret);

/* Whether its pid still belongs to that process. */
bool tree_process_exists(const struct tree_process *p);

/* Returns a pidfd of exactly that process, or -1. */
int tree_process_open(const struct tree_process *p);
void tree_process_signal(const struct tree_process *p, int signo);

/* Whether it is stopped, or will stop before it leaves the kernel. */
bool tree_process_is_stopped(const struct tree_process *p);

/* Returns false, and an empty tree, if /proc cannot be read. */
bool tree_read(pid_t root, struct tree *ret);
void tree_release(struct tree *t);

/*
 * Each makes one pass.  A child that is forked meanwhile can be missed, so
 * callers repeat tree_stop() until it returns true twice in a row (all were
 * stopped already), and tree_kill() until the root has no children.
 */
bool tree_stop(pid_t root);
void tree_continue(pid_t root);
void tree_kill(pid_t root);

/* When this returns, no thread of the tree runs its own code again. */
void tree_freeze(pid_t root);

/* Finds the live descendant of that name that is nearest to the root. */
bool tree_find(pid_t root, const char *name, struct tree_process *ret);

/* Sends SIGSTOP, SIGCONT or SIGKILL to 'top' and its descendants, and any other
 * signal to 'top' alone. */
void tree_signal_branch(const struct tree_process *top, int signo);

#endif
