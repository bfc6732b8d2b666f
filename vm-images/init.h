/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pieces of the guest's pid 1.  See vm-images/README.md for what it
 * promises.
 *
 *   initrd: /init        modules, root disk, switch root, exec /sbin/init
 *   root:   /sbin/init   boot (mounts, network, data disk), then the
 *                        supervisor's loop until a signal asks for the end
 *
 * One thread.  pid 1 never waits without a deadline, and a step that fails is
 * said on the console and does not stop the ones that can do without it: a
 * guest that can still be reached explains itself better than a dead one.
 */
#ifndef ORDEAL_VM_IMAGES_INIT_H
#define ORDEAL_VM_IMAGES_INIT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"
#include "vm-images/guest-config.h"

#define INIT_RUN_DIR "/run/ordeal"
#define INIT_HOST_KEY INIT_RUN_DIR "/ssh_host_key"
#define INIT_CONSOLE_COPY "/data/console" /* vm-images/README.md */

/* Virtio serials are at most 20 bytes. */
#define DISK_NAME_MAX 32

/* init-root.c */

/* mount(2); says on the console why it fails. */
void root_mount(const char *source, const char *target, const char *type,
                unsigned long flags, const char *options);

/* The environment, and everything mounted that needs no disk. */
void root_prepare(void);

/*
 * Packages expect to write to /etc and /var.  Their changes lie on the data
 * disk, which must be mounted: they cost no memory, and a power cut treats them
 * as it treats all data.  Does nothing in the base image.
 */
void root_make_writable(void);

/* Mounts the disk 'ordeal-shared', if the guest has one. */
void root_mount_shared(void);

/* Ends what lies on the data disk, and then that; NULL-terminated. */
const char *const *root_unmount_command(void);

/* init-modules.c: loads the files that 'list' names, in its order. */
int modules_load(const char *list, struct error *err);

/* init-disk.c */

/* Finds "/dev/NAME" of the disk with this serial; waits until deadline_ns. */
int disk_find(const char *serial, int64_t deadline_ns,
              char ret[static DISK_NAME_MAX], struct error *err);

/* Reads the whole configuration disk; free() the result. */
char *disk_read_config(const char *path, size_t *ret_len, struct error *err);

/* Mounts the data disk; makes the file system when the disk is blank. */
int disk_mount_data(const char *path, const char *target, struct error *err);

/* init-network.c: names, addresses, neighbours, routes; all by ioctl. */
int network_apply_mgmt(const struct guest_config *config, struct error *err);
int network_apply_cluster(const struct guest_config *config, struct error *err);

/* Gives the address to the device whose own differs only in the last byte. */
int network_set_mac(const uint8_t mac[static 6], struct error *err);

/* init-renew.c */

/* What a clean guest looks like.  Zeroed, it is not known. */
struct renewal {
    char *mounts, *kernel;
};

/* Call the first before init mounts anything, and the second once it has
 * configured the guest. */
void renewal_note_mounts(struct renewal *r);
void renewal_note_kernel(struct renewal *r);

/* No process is left, and /data is unmounted.  Starts init again if the guest
 * is provably clean; returns otherwise. */
void renewal_try(const struct renewal *r);

/* init-restore.c */

/* Returns whether this guest boots in order to be saved. */
bool restore_is_due(void);

/* Returns in each restored guest, with its port to the driver, or -1. */
int restore_await(struct error *err);

/* Tells the driver that the guest is ready, and closes the port. */
void restore_finish(int port);

/* init-process.c */

/* One line on the console: "init: ...". */
void init_say(const char *fmt, ...) PRINTF_LIKE(1, 2);

/* What every child needs first: own session, no blocked signals. */
void process_child_prepare(void);

/*
 * Runs argv[0] and waits, at most until the deadline, then kills it.  Returns
 * 0 when it exited with 0.
 */
int process_await(const char *const argv[], int64_t timeout_ns,
                  struct error *err);

/* Starts argv[0] and does not wait.  Returns its pid or -1. */
pid_t process_spawn(const char *const argv[], const char *log,
                    struct error *err);

#endif
