/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "vm-images/exit-status.h"

#include <linux/cn_proc.h>
#include <linux/connector.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/error.h"

/* struct pidfd_info of Linux 6.15, which older headers lack. */
struct exit_status_pidfd_info {
    uint64_t mask, cgroup;
    uint32_t ids[11];
    int32_t exit_code;
};
#define EXIT_STATUS_GET_INFO _IOWR(0xFF, 11, struct exit_status_pidfd_info)
#define EXIT_STATUS_INFO_EXIT 8u

/* The inode of the initial pid namespace, whose pids the events carry. */
#define EXIT_STATUS_INITIAL_NAMESPACE 0xEFFFFFFCu
#define EXIT_STATUS_EVENT_OFFSET (NLMSG_HDRLEN + sizeof(struct cn_msg))

int
exit_status_of_pidfd(int pidfd)
{
    struct exit_status_pidfd_info info = {.mask = EXIT_STATUS_INFO_EXIT};

    return ioctl(pidfd, EXIT_STATUS_GET_INFO, &info) == 0 &&
                   (info.mask & EXIT_STATUS_INFO_EXIT) != 0
               ? info.exit_code
               : EXIT_STATUS_UNKNOWN;
}

int
exit_status_subscribe(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, EXIT_STATUS_EVENT_OFFSET),
        BPF_JUMP(BPF_JMP | BPF_JEQ, htobe32(0x80000000u) /* exit */, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                 EXIT_STATUS_EVENT_OFFSET +
                     offsetof(struct proc_event, event_data.exit.exit_code)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, 0, 1, 0),
        BPF_STMT(BPF_RET, UINT32_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog filter = {.len = ARRAY_LEN(code), .filter = code};
    const struct sockaddr_nl address = {.nl_family = AF_NETLINK,
                                        .nl_groups = CN_IDX_PROC};
    const uint32_t listen = PROC_CN_MCAST_LISTEN;
    char request[EXIT_STATUS_EVENT_OFFSET + sizeof(listen)];
    const struct nlmsghdr header = {.nlmsg_len = sizeof(request),
                                    .nlmsg_type = NLMSG_DONE};
    const struct cn_msg message = {.id = {CN_IDX_PROC, CN_VAL_PROC},
                                   .len = sizeof(listen)};
    struct stat st;
    int fd;

    if (stat("/proc/self/ns/pid", &st) < 0 ||
        st.st_ino != EXIT_STATUS_INITIAL_NAMESPACE)
        return -1;
    memcpy(request, &header, sizeof(header));
    memcpy(request + NLMSG_HDRLEN, &message, sizeof(message));
    memcpy(request + EXIT_STATUS_EVENT_OFFSET, &listen, sizeof(listen));
    fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                NETLINK_CONNECTOR);
    if (fd < 0 ||
        (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
                    sizeof(filter)) == 0 &&
         bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
         send(fd, request, sizeof(request), 0) > 0))
        return fd;
    close(fd);
    return -1;
}

bool
exit_status_receive(int fd, pid_t *ret_pid, int *ret_status)
{
    char data[EXIT_STATUS_EVENT_OFFSET + sizeof(struct proc_event)];
    struct proc_event event;

    if (fd < 0 || recv(fd, data, sizeof(data), 0) != (ssize_t)sizeof(data))
        return false;
    memcpy(&event, data + EXIT_STATUS_EVENT_OFFSET, sizeof(event));
    *ret_pid = event.event_data.exit.process_tgid;
    *ret_status = (int)event.event_data.exit.exit_code;
    return true;
}
