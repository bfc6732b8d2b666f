/* SPDX-License-Identifier: Apache-2.0 */
/*
 * etcd's clients: each capability is a function that makes one attempt over the
 * HTTP/JSON gateway.
 *
 * Threads: one client, one thread.
 */
#ifndef ORDEAL_SYSTEMS_ETCD_CLIENT_H
#define ORDEAL_SYSTEMS_ETCD_CLIENT_H

#include "systems/etcd/etcd.h"
#include "systems/http.h"

struct etcd_client;
struct etcd_watches;

/* One attempt under way: where, until when, and what came of it. */
struct etcd_call {
    struct etcd_client *client;
    unsigned node;
    int64_t deadline_ns; /* monotonic */
    struct arena *arena;
    struct attempt_result *ret;
    struct etcd_watches **watches; /* the client's; made at the first use */
};

typedef void etcd_invoke_function(struct etcd_call *c,
                                  const struct operation *op);

etcd_invoke_function etcd_invoke_register, etcd_invoke_lock, etcd_invoke_lease,
    etcd_invoke_append, etcd_invoke_set, etcd_invoke_watch, etcd_invoke_bank,
    etcd_invoke_queue, etcd_invoke_unique_ids, etcd_invoke_counter,
    etcd_invoke_slots, etcd_invoke_kv, etcd_invoke_rw;

/* Borrows the cluster. */
struct client *etcd_client_new(const struct cluster *c,
                               etcd_invoke_function *invoke, uint64_t client_id,
                               struct error *err);

void etcd_watches_free(struct etcd_watches *all); /* NULL is fine */

/* A POST to the call's node, within its deadline. */
struct http_request etcd_http_request(const struct etcd_call *c,
                                      const char *path, const char *body);

/*
 * Sends one request; takes 'body'.  The JSON of an answer with status 200, a
 * new reference, with the result in doubt until the caller says what it means;
 * or NULL, and the result says what is certain.
 */
json_t *etcd_post(struct etcd_call *c, const char *path, json_t *body);

/* Reads ["r", key, null] as number 0, or [write, key, number]. */
bool etcd_micro_operation(const struct value *v, int64_t *ret_key,
                          int64_t *ret_number);

/* What failed was only a preparation: the operation certainly did not happen.
 */
void etcd_not_begun(struct etcd_call *c);

/* The revision of an answer, which is ok now; 0: it has none. */
uint64_t etcd_answered(const json_t *json, struct attempt_result *ret);

/*
 * As etcd_answered, and records the revision: as the position of a request that
 * 'wrote', or else as 'applied'. Only a change advances etcd's revision, so any
 * other response has the revision of an earlier write.
 */
bool etcd_record(struct etcd_call *c, const json_t *json, bool wrote);

/* The same for a response to /v3/kv/deleterange, which may delete nothing. */
bool etcd_record_delete(struct etcd_call *c, const json_t *json);

/* A put; its position is its revision.  Takes the key. */
void etcd_put(struct etcd_call *c, json_t *key, int64_t value);

/* Deletes the key of an operation. */
void etcd_delete(struct etcd_call *c, const char *prefix,
                 const struct operation *op);

/*
 * Changes that are made only while all comparisons hold; takes both lists.
 * False, and "conflict" if that is why: nothing was done, or it is unknown.
 */
bool etcd_commit(struct etcd_call *c, json_t *compare, json_t *changes);

/* The comparison that a key was last changed by this revision; 0: that it is
 * not there.  Takes the key. */
json_t *etcd_unchanged(json_t *key, uint64_t revision);

/* Texts travel in base64.  New references; NULL or false: not our text. */
json_t *etcd_base64(const char *text);
json_t *etcd_text(const char *prefix, int64_t number);
const char *etcd_plain(struct arena *a, const char *base64);
bool etcd_decode(struct arena *a, const char *base64, int64_t *ret);

#endif
