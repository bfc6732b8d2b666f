/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lock that a process holds on each of its runtime directories. Unlike its
 * pid, the lock is valid in every PID namespace that shares the directory.
 *
 * Threads: any.
 */
#ifndef ORDEAL_PROVIDER_RUNTIME_LOCK_H
#define ORDEAL_PROVIDER_RUNTIME_LOCK_H

/* Does nothing on a file system without locks. */
void runtime_lock_take(const char *dir);
void runtime_lock_release(const char *dir);

/* Returns the pid of the other process that holds it, 0 if this PID namespace
 * cannot see that process, or -1 if there is none. */
int runtime_lock_holder(const char *dir);

#endif
