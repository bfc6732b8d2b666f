/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Text and JSON with placeholders for an operation's arguments
 * (docs/CLIENTS.md). A template is parsed once, so that an attempt only encodes
 * its values.
 *
 * Threads: one template, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TEMPLATE_H
#define ORDEAL_SYSTEMS_REQUESTS_TEMPLATE_H

#include "systems/requests/text.h"
#include "systems/requests/trouble.h"

/* What is added to a template, which decides how its values are encoded. */
enum template_syntax : unsigned char {
    TEMPLATE_LITERAL,   /* a string without placeholders */
    TEMPLATE_TEXT,      /* a string; values go in as they are */
    TEMPLATE_PATH,      /* a URL, which may begin with one that a server gave */
    TEMPLATE_FORM_TEXT, /* an encoded form */
    TEMPLATE_FORM,      /* a map of fields */
    TEMPLATE_JSON,      /* any value; a lone placeholder keeps its type */
};

struct text_template {
    struct mempool *pool;
    const json_t *secrets; /* for template_secret() */
    struct buf text;       /* all but the placeholders */
    json_t *names;         /* of the placeholders, as the keys of a map */
    struct template_slot *slots;
    size_t slot_count, slot_cap;
};

struct text_template *template_new(struct mempool *p, const json_t *secrets);
[[nodiscard]] int template_add(struct text_template *t,
                               enum template_syntax syntax,
                               const json_t *source, struct error *err);
/* Appends the text. A missing value is a final failure. */
[[nodiscard]] int template_put(const struct text_template *t,
                               const json_t *values, struct buf *out,
                               struct trouble *trouble);

/* Returns whether the value is a string with the placeholder. */
bool template_mentions(const json_t *source, const char *name);
/* Returns the name of the placeholder with which a path begins, or NULL. */
const char *template_url_name(struct mempool *p, const json_t *path);
/* Appends to a list what each filter makes of the string in a URL. */
void template_list_encodings(const json_t *string, json_t *list);

/* Returns whether it is {secret: NAME}, and not a field of that name. */
bool template_is_secret(const json_t *value);
/* Returns a secret's value: from the map, or else from the environment. */
const char *template_secret(const json_t *secrets, const char *name);

#endif
