/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system's whole API: its operations, and seeded calls of them (README.md).
 *
 *   api_load -> api_mix_new -> api_draw -> api_bind -> api_call_to_operation
 *                                             ^              | a client
 *                                             +- api_learn <-+
 * api_read_response
 *
 * A call is a JSON object. It is complete, so that it can be stored and sent
 * again without its API:
 *
 *   {"prefix": "api7", "n": 17, "name": "kv.put", "mutation": true,
 *    "request": {...}, "links": [...], "keyed": true}
 *
 * "prefix" and "n" identify it. "request" and further keys are this library's.
 * "keyed" means that the request has an idempotency key, so that the same call
 * must take effect once, however often it is sent.
 *
 * A link marks a value that stands for an id or a revision of an earlier
 * response. api_bind() fills it in, and notes which call gave it. When a
 * shortened list is replayed, a link gets what that call gives now. Without
 * that call it gets another value of its kind, or else the one that was drawn.
 *
 * Threads: an API and a mix never change, and a memory has its own lock.
 */
#ifndef ORDEAL_SYSTEMS_API_API_H
#define ORDEAL_SYSTEMS_API_API_H

#include "base/buf.h"
#include "systems/system.h"

/* The key of a description, and the capability of the clients that send calls.
 */
#define API_KEY "api"
#define API_CAPABILITY "api"
#define API_FUNCTION "call" /* of each struct operation */

/* ---- an API ---- */

struct api_operation {
    const char *name;   /* unique: "kv.put", "XADD", "POST /orders" */
    const char *family; /* operations that meet on the same objects */
    bool mutation;
    bool keyed;           /* its calls have an idempotency key */
    const char *left_out; /* why, such as "changes credentials"; NULL: drawn */
};

struct api;

/* Returns whether the description names an API, or its protocol ships one. */
bool api_is_described(const struct system *s);
/* Returns whether only a running server has it. */
bool api_needs_server(const struct system *s);

/* Returns whether the description asks for the workload. */
bool api_is_requested(const json_t *params);
/* Finds the mistakes in such a description that show without a server. */
[[nodiscard]] int api_check(const struct system *s, struct error *err);

/* Loads the API, and applies the user's 'allow' and 'deny'. 'c' may be NULL
 * unless it needs a server. A mistake is an ERROR_CONFIG, and a server that
 * does not answer an ERROR_TRANSIENT. */
[[nodiscard]] struct api *api_load(const struct system *s,
                                   const struct cluster *c, struct error *err);
void api_free(struct api *api); /* NULL is fine */

static inline void
api_free_p(struct api **api)
{
    api_free(*api);
}

size_t api_operation_count(const struct api *api);
const struct api_operation *api_operation_at(const struct api *api, size_t i);

/* Returns the fields that are declared to differ by design, between replicas or
 * in time, as a list of "OPERATION FIELD". Both are globs, and a field is a
 * path in the body with '*' for an index: "* header.member_id". */
const json_t *api_volatile_fields(const struct api *api);

/* ---- drawing ---- */

/*
 * A mix is a random part of the API with small pools of values. All names of
 * its objects have its prefix, which has up to 16 lowercase letters and digits
 * and begins with "api". Mixes with different prefixes are independent
 * experiments. One is spent after API_MIX_CALLS calls, because later calls
 * overwrite what earlier ones left: use many in a trial, and one client for
 * each, so that its calls have an order.
 */
struct api_mix;
constexpr unsigned API_MIX_CALLS = 60;
constexpr unsigned API_MIX_READS_MAX = 120;

/* The API outlives the mix. */
[[nodiscard]] struct api_mix *api_mix_new(const struct api *api, uint64_t seed,
                                          const char *prefix);
void api_mix_free(struct api_mix *mix); /* NULL is fine */

/* Returns a new call, which depends only on the mix and 'n'. Most are
 * mutations, and the first ones create objects. */
[[nodiscard]] json_t *api_draw(const struct api_mix *mix, unsigned n);

/* The ids and revisions that responses gave, for each prefix. */
struct api_memory;

[[nodiscard]] struct api_memory *api_memory_new(void);
void api_memory_free(struct api_memory *m); /* NULL is fine */

/* Returns a new call with its links filled in. The call may have been bound
 * before, in another trial. Bind once for all attempts of an operation. */
[[nodiscard]] json_t *api_bind(struct api_memory *m, const json_t *call);
/* 'response' is that of api_read_response(). */
void api_learn(struct api_memory *m, const json_t *call,
               const json_t *response);

/* Returns a new list of bound reads, which observe the objects that the mix can
 * name and those that the memory knows. Their "n" are negative. */
[[nodiscard]] json_t *api_observers(const struct api_mix *mix,
                                    struct api_memory *m);

/* ---- sending ---- */

/*
 * A client of API_CAPABILITY sends a call to the node that it is given, once.
 *
 *   EVENT_OK       the system's response, which may be a rejection (a 404)
 *   EVENT_FAIL     not sent, or refused for the moment ("not primary")
 *   EVENT_UNKNOWN  no response, or one that leaves the effect open (a 5xx)
 *
 * A second response to one request is EVENT_UNKNOWN with 'forbidden' and the
 * error "extra_response to COMMAND".
 */

/* Fills all but the id. The arguments are the call, as any-json.h writes it. */
[[nodiscard]] int api_call_to_operation(struct arena *a, const json_t *call,
                                        struct operation *ret,
                                        struct error *err);
[[nodiscard]] json_t *api_call_from_fields(const struct fields *args);

/*
 * Returns the new response in a result's fields, or NULL if they have none:
 *
 *   {"status": 404, "body": ANY, "error": "http_404: no such order"}
 *
 * Only a rejection has "error", a short text that is fit for counting. A body
 * beyond 256 KiB is {"sha256": ..., "bytes": ...}. These are the result's
 * fields as any-json.h writes them, so the analyzer can read them too.
 */
[[nodiscard]] json_t *api_read_response(const struct fields *result);

/*
 * Appends one line for a POSIX shell that sends the call with curl, grpcurl,
 * redis-cli or nats. 'address' is shell text for HOST:PORT, such as "$n1".
 * Secrets become variables of the environment. 'calls' is the list of all calls
 * of the script, or NULL. With it, a line keeps a response that later calls
 * link to, and these read their ids from it with jq.
 */
void api_call_line(const struct system *s, const json_t *call,
                   const json_t *calls, const char *address, struct buf *out);

#endif
