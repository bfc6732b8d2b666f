/* SPDX-License-Identifier: Apache-2.0 */
/*
 * KVM or TCG, decided by running a virtual CPU as our guests have it: /dev/kvm
 * may exist and open, and even run a few instructions, while virtual machines
 * fail or hang.
 */
#ifndef ORDEAL_PROVIDER_ACCELERATOR_H
#define ORDEAL_PROVIDER_ACCELERATOR_H

#include <stddef.h>

#include "base/error.h"
#include "vm-images/architecture.h"

enum accelerator { ACCELERATOR_TCG, ACCELERATOR_KVM };

#define ACCELERATOR_REQUIRE_HELP                                               \
    "fail if libvirt would emulate its virtual machines; also "                \
    "$ORDEAL_REQUIRE_KVM=1"

/* Demands KVM of this process and its children. Call it before threads start.
 */
void accelerator_require_kvm(void);
bool accelerator_requires_kvm(void);

/* Fails if this user cannot open /dev/kvm; 'code' is the errno. */
int accelerator_check_device(struct error *err);

/* Returns what the user can do to get KVM. The caller frees. */
char *accelerator_fix(void);

/*
 * The answer (made once per process; seconds at most), and why in 'ret_reason'
 * ("KVM ran a virtual CPU in 0.2 s").  Any thread.
 */
enum accelerator provider_probe_accelerator(char *ret_reason, size_t size);

/*
 * The same, and KVM must also have booted this image's kernel.  From then on
 * provider_probe_accelerator() gives this answer too.  Other processes recall
 * it until the host boots again.
 */
enum accelerator accelerator_choose(const char *image_dir, char *ret_reason,
                                    size_t size);

/* This process then probes by itself, and replaces the remembered answer. */
void accelerator_forget(void);

/*
 * Whether QEMU runs a virtual CPU with "kvm" or "tcg" within the time: a few
 * instructions, or with 'kernel' (a path; NULL: none) that kernel up to where
 * it misses its root file system.  err says what went wrong.
 */
int accelerator_try(const struct architecture *a, const char *accelerator,
                    const char *kernel, int64_t timeout_ns, struct error *err);

#endif
