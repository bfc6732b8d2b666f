/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A thread can have only one ptrace tracer, so one process on each node does
 * all that needs ptrace. The first client starts it, outside of any service.
 *
 *   shim ---------follow-----------> tracer --writes--> TRACER_LOG
 *   ordeal-harm --stall, catch...--> tracer <--reads--- the order
 *
 * A request and its reply are one message each, on a socket:
 *
 *   follow PID            traces the process, and the programs that it starts
 *   serving FLAG          the load begins; sets the breakpoints again
 *   catch KEY MS SITES    holds the next thread that reaches one of the sites,
 *                         waits for that at most MS, and renews KEY's lease.
 *                         SITES: PROGRAM:ADDRESS,... in hexadecimal
 *   holding KEY           which thread that is; also renews the lease
 *   release KEY           lets it go, and removes the sites
 *   stall THREAD STOPS NS stops any thread for NS, after so many entries and
 *                         exits of system calls. Further replies follow
 *   stalled               which thread that is
 *
 * Replies are JSON objects; those to 'follow' and 'stall' are an int.
 * README.md has the log's lines, and what the tracer leaves alone.
 *
 * Threads: none.
 */
#ifndef ORDEAL_DEVICES_TRACER_TRACER_H
#define ORDEAL_DEVICES_TRACER_TRACER_H

#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

#define TRACER_SOCKET_DIR "/run/ordeal-harm"
#define TRACER_SOCKET TRACER_SOCKET_DIR "/tracer.sock"
/* On a local node it outlives a boot, and no fault hits it. */
#define TRACER_DIR "/run/ordeal/kept"
#define TRACER_LOG TRACER_DIR "/functions.log"

/*
 * An order says why services are followed. A machine keeps it on its
 * disk. Its first line has the words below. Each further line has a program's
 * id, a space, and for each function TRACER_FLAGS_BASE plus its flags.
 */
#define TRACER_ORDER TRACER_DIR "/functions.order"
#define TRACER_ORDER_ON_DISK "/data/opt/functions.order"
#define TRACER_ORDER_MEASURE "measure" /* log the functions that run */
#define TRACER_ORDER_CATCH "catch"     /* stay attached for 'catch' */
constexpr char TRACER_FLAGS_BASE = '@';

/* When a function has run. A breakpoint that can add no flag is not set. */
enum function_flag : uint8_t {
    FUNCTION_AT_START = 1,   /* before the load */
    FUNCTION_ON_PRIMARY = 2, /* under load, before any fault */
    FUNCTION_ON_BACKUP = 4,  /* likewise */
    FUNCTION_AFTER_FAULT = 8,
    FUNCTION_IGNORED = 16, /* reports leave it out */
    FUNCTION_CALM =
        FUNCTION_AT_START | FUNCTION_ON_PRIMARY | FUNCTION_ON_BACKUP,
    FUNCTION_RAN = FUNCTION_CALM | FUNCTION_AFTER_FAULT,
};

constexpr size_t TRACER_MESSAGE_MAX = 16384;
constexpr size_t TRACER_SITES_MAX = 250; /* of one 'catch' */
/* A KEY that is not renewed for so long is released. */
constexpr int64_t TRACER_LEASE_NS = INT64_C(20'000'000'000);

/* The replies to 'stall' after the first, which is 0 or an errno. */
enum tracer_stall_news : int { TRACER_STALLED = -1, TRACER_STALL_ENDED = -2 };
/* With this in place of TRACER_STALLED, the thread made too few calls. */
constexpr int TRACER_STALLED_IDLE = -3;

/* Returns a connection, or -1 and errno. With 'starts' it starts the tracer if
 * none runs; the caller must not be a subreaper. */
[[nodiscard]] int tracer_connect(bool starts);
bool tracer_send(int fd, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Returns the length of a reply, 0 if the tracer has ended, or -1. */
ssize_t tracer_receive(int fd, void *ret, size_t size, int64_t timeout_ns);

/* Returns whether the node has an order, or a wall clock for its programs. */
[[nodiscard]] bool tracer_is_wanted(void);

#endif
