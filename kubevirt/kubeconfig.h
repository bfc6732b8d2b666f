/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which API server is meant, and who we are there, from the first of these that
 * there is:
 *
 *   the file that the caller names; the files of $KUBECONFIG; ~/.kube/config;
 *   the service account that a pod finds in itself
 *
 * Of several files the first that defines a name wins, as kubectl does it.
 * Relative paths are relative to the file in which they stand.  Texts of keys
 * and tokens are in no error.
 */
#ifndef ORDEAL_KUBEVIRT_KUBECONFIG_H
#define ORDEAL_KUBEVIRT_KUBECONFIG_H

#include <jansson.h>

#include "base/error.h"

#define KUBECONFIG_FILES_MAX 64 /* of one $KUBECONFIG */

/* Where a pod finds its service account. */
#define KUBECONFIG_POD_DIR "/var/run/secrets/kubernetes.io/serviceaccount"

/* What is not there is NULL. */
struct kubeconfig {
    char *origin;      /* "context 'lab' of '~/.kube/config'" */
    char *server;      /* "https://10.0.0.1:6443", no '/' at its end */
    char *server_name; /* in its certificate, where that is another */
    char *proxy;       /* "http://proxy:3128" */
    char *ca_pem;      /* NULL: what this machine trusts */
    bool insecure;     /* the user said not to check the certificate */
    char *name_space;  /* of the context; "default" */
    char *certificate_pem, *key_pem;
    char *token, *token_file; /* the file is read anew for each request */
    char *user, *password;
    json_t *exec; /* a program that prints credentials, with its full path */
    json_t *exec_config; /* what the cluster's entry has for that program */
    json_t *files;       /* full paths; NULL in a pod, and then: */
    char *context;       /* NULL */
};

/* 'path' and 'context' may be NULL: what the files say. */
int kubeconfig_load(struct kubeconfig *ret, const char *path,
                    const char *context, struct error *err);

/* As kubeconfig_load() does it in a pod. */
int kubeconfig_load_pod(struct kubeconfig *ret, const char *dir,
                        struct error *err);

/*
 * Which cluster it was, for another process, whose $KUBECONFIG and chosen
 * context may be others: a new object without secrets.  An error where they
 * now lead to another server.
 */
json_t *kubeconfig_remember(const struct kubeconfig *c);
int kubeconfig_load_again(struct kubeconfig *ret, const json_t *remembered,
                          struct error *err);

void kubeconfig_release(struct kubeconfig *c);

#endif
