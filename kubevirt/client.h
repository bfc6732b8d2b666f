/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests to a Kubernetes API server, and watches of its collections.
 *
 *   kube_open -> kube_call, kube_apply, kube_watch ... -> kube_close
 *
 * A call tries again, until its time is up, where the server is busy or away
 * and where an answer got lost, unless a second request could do harm (.once).
 * Credentials that were refused are made anew once.  So is a request that was
 * forbidden, or for which there is no such API: a server that starts says both
 * until it knows its roles and resources.
 *
 * Threads: any.
 */
#ifndef ORDEAL_KUBEVIRT_CLIENT_H
#define ORDEAL_KUBEVIRT_CLIENT_H

#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "kubevirt/transport.h"

/* The manager of the fields that we apply. */
#define KUBE_MANAGER "ordeal"

/* An API server that is started anew is back by then. */
#define KUBE_TIMEOUT_NS (120 * NS_PER_S)
#define KUBE_ANSWER_BYTES_MAX (64u << 20)

/* Why the server did not do it. */
enum kube_reason {
    KUBE_LOST, /* no answer: it may have been done */
    KUBE_BAD_REQUEST,
    KUBE_UNAUTHORIZED,
    KUBE_FORBIDDEN,
    KUBE_NOT_FOUND,
    KUBE_EXISTS,
    KUBE_CONFLICT,
    KUBE_EXPIRED, /* a resource version, or the rest of a list */
    KUBE_INVALID,
    KUBE_BUSY, /* too many requests, a timeout, a part that is down */
    KUBE_INTERNAL,
    KUBE_OTHER,
};

struct kube;

/* 'path' and 'context': see kubeconfig_load().  Sends nothing. */
struct kube *kube_open(const char *path, const char *context,
                       struct error *err);
/* See kubeconfig_load_again(). */
struct kube *kube_open_again(const json_t *remembered, struct error *err);
/* Takes the strings of 'config', also when it fails. */
struct kube *kube_open_config(struct kubeconfig *config, struct error *err);
void kube_close(struct kube *k); /* NULL is fine */
/* Closes the connections that are kept for later calls. */
void kube_close_idle(struct kube *k);
struct transport *kube_transport(struct kube *k);

/* While it is interruptible, an overdue signal (base/signals.h) ends watches
 * and retries, and a request gets only a few seconds. At first it is not. */
void kube_set_interruptible(struct kube *k, bool interruptible);
bool kube_is_interrupted(struct kube *k);
/* Returns false, and early, if it is interrupted. */
bool kube_sleep_ns(struct kube *k, int64_t duration_ns);

struct kube_call {
    const char *method; /* NULL: "GET" */
    const char *path;   /* "/api/v1/namespaces?limit=5" */
    const json_t *body; /* NULL: none */
    const char *type;   /* of the body; NULL: "application/json" */
    bool once;          /* doing it twice is not what doing it once is */
    bool final;         /* "too many requests" is the answer, not a delay */
    bool raw;           /* the answer is not JSON: *ret is a string */
    int64_t timeout_ns; /* of all tries together; 0: KUBE_TIMEOUT_NS */
};

/*
 * *ret (may be NULL): a new reference, JSON's null when the answer is empty.
 * *ret_reason (may be NULL) is set on failure.
 */
int kube_call(struct kube *k, const struct kube_call *call, json_t **ret,
              enum kube_reason *ret_reason, struct error *err);

/*
 * After a refusal for lack of a right or of an API: whether the server has just
 * started and may change its mind.  One more refusal after false is final.
 */
bool kube_is_starting(struct kube *k);
/* Whether an answer is such a refusal. */
bool kube_is_refusal(enum kube_reason reason, const struct error *err);

/*
 * Server-side apply: the object at 'path' has what 'object' says, whether it
 * was there or not.  Takes the reference.
 */
int kube_apply(struct kube *k, const char *path, json_t *object, json_t **ret,
               struct error *err);

/* What was not there is deleted.  'options': DeleteOptions, or NULL. */
int kube_delete(struct kube *k, const char *path, const json_t *options,
                struct error *err);

/*
 * Reads an answer that is a failure: a Status object, or text such as "404 page
 * not found".  Sets the error.
 */
enum kube_reason kube_understand(long status, const char *body,
                                 struct error *err);

/* ---- watches ---- */

enum kube_event {
    KUBE_EVENT_LIST,    /* what was told before is void: all objects follow */
    KUBE_EVENT_OBJECT,  /* it is there, and is so */
    KUBE_EVENT_DELETED, /* it was so, and is gone */
    KUBE_EVENT_SYNCED,  /* that were all; from here on they are changes */
};

struct kube_watch {
    const char *path;     /* of a collection */
    const char *selector; /* "ordeal.run=x", or NULL */
    int64_t deadline_ns;  /* monotonic */
    /* 1: enough, 0: go on, -1: an error.  'object' is borrowed, and NULL with
     * LIST and SYNCED. */
    int (*on_event)(void *ctx, enum kube_event event, const json_t *object,
                    struct error *err);
    /* Asked about once a second; NULL: never. */
    bool (*given_up)(void *ctx);
    void *ctx;
};

/* 1: on_event() had enough; 0: the deadline has passed. */
int kube_watch(struct kube *k, const struct kube_watch *w, struct error *err);

/* Appends a value of a query, escaped. */
void kube_escape(struct buf *out, const char *text);

#endif
