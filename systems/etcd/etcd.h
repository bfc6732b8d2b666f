/* SPDX-License-Identifier: Apache-2.0 */
/* etcd 3.4 and later: what the files of this system share. */
#ifndef ORDEAL_SYSTEMS_ETCD_ETCD_H
#define ORDEAL_SYSTEMS_ETCD_ETCD_H

#include "systems/system.h"

#define ETCD_CLIENT_PORT 2379
#define ETCD_PEER_PORT 2380

#define ETCD_DATA "/data/etcd"
#define ETCD_WORDS "/data/opt/etcd.arguments" /* its command line on a node */

extern const struct system system_etcd;
extern const struct system_member_ops etcd_member_ops;

/* system.actions and .act. */
extern const char etcd_actions[];
int etcd_act(const struct system_node *n, const char *name, struct error *err);

/* Answers carry 64-bit numbers as strings, and leave out those that are 0. */
uint64_t etcd_number(const json_t *object, const char *key);

/* "http://10.77.0.11:2380"; the caller frees. */
char *etcd_peer_url(const struct node *n);

/* The JSON of an answer with status 200, a new reference; NULL: none.  'body'
 * NULL: a GET. */
json_t *etcd_ask(const struct cluster *c, unsigned node, const char *path,
                 const char *body, int64_t timeout_ns, struct error *err);

#endif
