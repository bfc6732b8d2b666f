/* SPDX-License-Identifier: Apache-2.0 */
/* Every bound of the driver, each with its reason. */
#ifndef ORDEAL_BASE_LIMITS_H
#define ORDEAL_BASE_LIMITS_H

/* Several roles or shards of a few nodes each; a set of nodes is 32 bits. */
#define NODE_COUNT_MAX 32
#define NODE_NAME_MAX 64

/* A system.yaml is written by people: its lists and its services. */
#define SYSTEM_LIST_MAX 32
#define SYSTEM_SERVICES_MAX 8

/* Ports of a node, besides that of its remote, that are dialed. */
#define NODE_PORT_COUNT_MAX 31

/* Each is a thread, a connection to each node, and often a program. */
#define CLIENT_COUNT_MAX 1000

/* Longest captured output of a remote command: a status, never a log. */
#define EXEC_OUTPUT_BYTES_MAX (1u << 20)

/* Daemon logs and consoles taken into a bundle, per file. */
#define COLLECT_FILE_BYTES_MAX (64u << 20)

/* A fault plan of one run: 10 h at one fault in 3 s. */
#define FAULT_PLAN_MAX 12000

/* Scenario files are written by people. */
#define SCENARIO_BYTES_MAX (1u << 20)

#endif
