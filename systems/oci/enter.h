/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-enter OPTION... -- PROGRAM ARG...: becomes a program of an image, on a
 * node. It is static, because it changes its root.
 *
 *   --tree DIR        the unpacked image
 *   --name NAME       of the container, which is that of its service
 *   --user UID:GID
 *   --dir DIR         the working directory
 *   --hostname NAME
 *   --env NAME=VALUE  or NAME alone, to pass it on; later ones win
 *   --volume FROM:TO  FROM is filled from the image if it does not exist
 *   --read-only FROM:TO
 *
 * In all arguments, the text of ENTER_POD_FILE replaces ENTER_POD_MARK. So each
 * new pod has another name.
 *
 * With --changes NAME alone it lists the files that the container has written
 * outside its volumes. --forget NAME removes them.
 *
 * It exits as 'docker run' does: with 125 if it fails itself, 126 if the
 * program cannot be executed, and 127 if there is none.
 */
#ifndef ORDEAL_SYSTEMS_OCI_ENTER_H
#define ORDEAL_SYSTEMS_OCI_ENTER_H

#define ENTER_PROGRAM "ordeal-enter"
#define ENTER_POD_MARK "@ordeal-pod@"
#define ENTER_POD_FILE "/data/opt/pod.id"

/* A local node has this directory of the host, which lasts until a reset. Its
 * /data cannot be the upper layer of an overlay. */
#define ENTER_KEPT_DIR "/run/ordeal/kept"

/* enter-user.c. Returns 0, or -1 and errno. */
int enter_become_user(unsigned uid, unsigned gid);

#endif
