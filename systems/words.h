/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Words of users' system files, in which {NAME} stands for what only a run
 * knows: {node} {address} {cluster} {data} {client_port} {peer_port}
 * {capability} {node_count} {node_number} {node_index} {n2.address};
 * with roles also {role} {host} {role_number} {role_index} {role_count} and
 * {db.2.address} and its like; "{{" is a "{".  An element {each: [...]} of a
 * list stands for its words once per node, with that node's {node} and
 * {address}.
 */
#ifndef ORDEAL_SYSTEMS_WORDS_H
#define ORDEAL_SYSTEMS_WORDS_H

#include <jansson.h>

#include "base/buf.h"
#include "nodes/provider.h"
#include "systems/layout.h"

/* Of one word, with everything filled in. */
#define WORDS_WORD_MAX 1024
/* Of a command for a shell. */
#define WORDS_COMMAND_MAX 65536

struct words_place {
    const struct cluster *cluster;
    unsigned node;
    const struct node *member;  /* {member} {member_address}; NULL: none */
    const struct node *primary; /* {primary} {primary_address}; NULL: none */
    const char *data, *capability;
    const json_t *knobs;             /* each is a {NAME}, too; NULL: none */
    const json_t *roles;             /* of the description; NULL: none */
    uint16_t client_port, peer_port; /* where there are no roles */
    bool downstream;                 /* {downstream.url} and its parts */
    struct layout layout;
};

/* One node, for who checks words before there is a cluster. */
void words_place_any(struct words_place *ret, struct cluster *cluster);

/* Adds the list's words, a line each.  CONFIG errors name 'where'. */
int words_fill_list(struct buf *out, const json_t *list,
                    const struct words_place *p, const char *where,
                    struct error *err);

/*
 * Adds a command for a shell: a text, or a list of texts, joined by blanks.  A
 * "{" that no letter follows is the shell's, and so is "${".  What "each" makes
 * is joined by what "by" says, blanks otherwise; "role" limits its nodes.
 */
int words_fill_command(struct buf *out, const json_t *command,
                       const struct words_place *p, const char *where,
                       struct error *err);

#endif
