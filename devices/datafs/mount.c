/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <unistd.h>

#include "devices/datafs/mount.h"

int
datafs_mount(const char *path)
{
    char options[128];
    int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC), rc;

    if (fd < 0)
        return -errno;
    snprintf(options, sizeof(options),
             "fd=%d,rootmode=40755,user_id=0,group_id=0,allow_other,"
             "default_permissions",
             fd);
    if (mount(DATAFS_SOURCE, path, "fuse", MS_NOSUID | MS_NODEV, options) == 0)
        return fd;
    rc = -errno;
    close(fd);
    return rc;
}
