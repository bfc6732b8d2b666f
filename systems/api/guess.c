/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Guesses from an operation's method, path and fields what it does. A mutation
 * that is taken for a read would cause false alarms, and a read that is taken
 * for a mutation only observes nothing. So in doubt it is a mutation.
 */
#include "config.h"

#include "systems/api/grammar.h"

#define GUESS_READS                                                            \
    "get list range search query find lookup describe count exists info "      \
    "show fetch scan stat peek scroll timetolive leases"
#define GUESS_CREATES                                                          \
    "create add new open register grant insert put upsert declare make"
#define GUESS_DELETES "delete del remove destroy drop revoke deregister"
#define GUESS_CHANGES                                                          \
    "set update patch modify edit write append increment incr decrement mark " \
    "or and next pop push take claim lock unlock acquire release move rename " \
    "clear reset purge trim replace swap cancel close batch"
#define GUESS_VERBS                                                            \
    GUESS_READS " " GUESS_CREATES " " GUESS_DELETES " " GUESS_CHANGES

/* Words that make an operation the server's own, whatever else it names. */
#define GUESS_SERVER "server system sys admin agent operator maintenance debug"

enum guess_scope : unsigned char {
    GUESS_ALL,
    GUESS_MUTATIONS,
    GUESS_ONLY_READS,
    GUESS_GLOBAL, /* it names no object, or is the server's own */
    GUESS_GLOBAL_MUTATIONS,
};

static const struct {
    enum guess_scope scope;
    const char *words, *why;
} guess_dangers[] = {
    {GUESS_ALL, "shutdown reboot poweroff", "it stops the server"},
    {GUESS_GLOBAL,
     "stop restart halt terminate kill quit quitquitquit exit crash panic "
     "drain pause freeze seal reload upgrade downgrade",
     "it stops the server"},
    {GUESS_ALL,
     "password passwd changepw credential credentials login logout signin "
     "signout authenticate oauth mfa totp apikey apikeys",
     "it handles credentials"},
    {GUESS_GLOBAL_MUTATIONS, "token tokens acl enable disable",
     "it may change who has access"},
    {GUESS_MUTATIONS,
     "cluster raft peer peers learner voter leader leadership failover "
     "stepdown decommission",
     "it changes the cluster's members or leader"},
    {GUESS_GLOBAL_MUTATIONS, "join leave promote demote",
     "it changes the cluster's members or leader"},
    {GUESS_GLOBAL_MUTATIONS,
     "flush flushall purge truncate reset wipe clear drop delete destroy "
     "prune restore recover import",
     "it may remove the data of other workloads"},
    {GUESS_GLOBAL_MUTATIONS,
     "config configuration settings alarm defragment " GUESS_SERVER,
     "it changes the whole server"},
    {GUESS_ONLY_READS, "watch subscribe tail pprof websocket ws",
     "it waits for events"},
    {GUESS_GLOBAL, "watch subscribe", "it waits for events"},
    {GUESS_ONLY_READS, "cluster raft", "it is about one node"},
    {GUESS_ALL, "random", "its response is random"},
    {GUESS_GLOBAL,
     "health healthz healthcheck ready readyz live livez ping status stats "
     "statistics metrics telemetry version debug logs leader snapshots "
     "peers members hash hashkv digest snapshot backup openapi swagger "
     "reflection whoami self time",
     "it is about one node"},
};

struct guess {
    const struct guess_clues *clues;
    struct mempool *pool;
    const char *words;  /* of the path without its placeholders */
    const char *last;   /* of its last segment; "" if that is a placeholder */
    const char *owner;  /* of the segment before its last placeholder */
    const char *action; /* the last segment and the id */
};

static const char *
guess_words(struct mempool *p, const char *text, size_t len)
{
    SCOPED_BUF(literal);

    pattern_replace(&literal, PATTERN("\\{[^{}]*\\}"), text, len, " ");
    return names_split(p, buf_text(&literal));
}

static struct guess
guess_begin(struct mempool *p, const struct guess_clues *clues)
{
    struct span path = text_trim_set(text_span(clues->path), "/");
    const char *slash = memrchr(path.text, '/', path.len);
    const char *brace = memrchr(path.text, '{', path.len);
    size_t at = slash == NULL ? 0 : (size_t)(slash - path.text);
    struct guess g = {
        .clues = clues,
        .pool = p,
        .words = guess_words(p, path.text, path.len),
        .last = guess_words(p, path.text + at, path.len - at),
        .owner = guess_words(p, path.text,
                             brace == NULL ? 0 : (size_t)(brace - path.text))};

    g.action =
        mempool_printf(p, "%s %s", g.last,
                       names_split(p, mempool_printf(p, "%.200s", clues->id)));
    return g;
}

static bool
guess_is_read(const struct guess *g)
{
    const char *method = g->clues->method;
    bool changes = names_share(g->action, GUESS_CREATES " " GUESS_DELETES) ||
                   (names_share(g->action, GUESS_CHANGES) &&
                    !text_begins(g->last, "batch get"));

    if (method == NULL)
        return !changes &&
               (names_share(g->last, GUESS_READS) ||
                text_begins(g->last, "read ") || strcmp(g->last, "read") == 0 ||
                strstr(g->last, "time to live") != NULL);
    if (strcmp(method, "POST") == 0)
        return !changes && !g->clues->says_created &&
               names_share(g->last, "search lookup count scroll get");
    /* Some servers mutate by GET, as in /queue/next. */
    return text_is_among(method, "GET HEAD") &&
           !text_is_among(g->last, "next pop dequeue take claim acquire "
                                   "increment incr create delete remove set");
}

static bool
guess_creates(const struct guess *g)
{
    const char *method = g->clues->method ?: "POST";
    size_t len = strlen(g->last);

    /* POST /carts/{id}/add changes a cart that exists. */
    if (g->owner[0] != '\0' && len > 0 && !names_share(g->last, "create") &&
        names_last_noun(g->pool, g->last, GUESS_VERBS)[0] == '\0')
        return false;
    if (strcmp(method, "PUT") == 0)
        return len == 0 || names_share(g->last, GUESS_CREATES);
    return strcmp(method, "POST") == 0 &&
           (g->clues->says_created || names_share(g->action, GUESS_CREATES) ||
            (g->clues->method != NULL && len > 0 && g->last[len - 1] == 's'));
}

/* Returns whether the request names no object. '*ret_has_address' says whether
 * it names a machine. */
static bool
guess_is_global(const struct guess *g, const struct grammar_operation *op,
                bool *ret_has_address)
{
    struct top_field fields[GRAMMAR_FIELDS_MAX];
    size_t count = grammar_top_fields(op, fields);
    bool names_object = false;

    *ret_has_address = false;
    for (size_t i = 0; i < count; i++) {
        const struct member *m = fields[i].member;
        struct field_name name = names_read_field(g->pool, m->name);
        enum field_role role = name.noun[0] != '\0' &&
                                       strcmp(name.noun, op->noun) == 0 &&
                                       name.role == FIELD_OTHER
                                   ? FIELD_NAME
                                   : name.role;

        *ret_has_address |= role == FIELD_ADDRESS;
        names_object |= strcmp(fields[i].part, "params") == 0 ||
                        ((role == FIELD_ID || role == FIELD_NAME) &&
                         strcmp(fields[i].part, "headers") != 0 &&
                         (!m->is_optional || !strcmp(fields[i].part, "json")));
    }
    return !names_object || names_share(g->words, GUESS_SERVER);
}

static const char *
guess_danger(const struct guess *g, const struct grammar_operation *op)
{
    bool has_address, is_global = guess_is_global(g, op, &has_address);
    const char *words =
        op->deletes ? mempool_printf(g->pool, "%s delete", g->words) : g->words;

    if (!op->is.mutation && is_global && words[0] == '\0')
        return "it is about one node";
    if (names_share(words, "token tokens") &&
        names_share(words, "user users auth access registration refresh"))
        return "it handles credentials";
    if (op->is.mutation && has_address &&
        names_share(words, "member members node nodes replica replicas join"))
        return "it changes the cluster's members or leader";
    for (size_t i = 0; i < ARRAY_LEN(guess_dangers); i++) {
        enum guess_scope scope = guess_dangers[i].scope;

        if ((scope == GUESS_ONLY_READS && op->is.mutation) ||
            ((scope == GUESS_MUTATIONS || scope == GUESS_GLOBAL_MUTATIONS) &&
             !op->is.mutation) ||
            ((scope == GUESS_GLOBAL || scope == GUESS_GLOBAL_MUTATIONS) &&
             !is_global))
            continue;
        if (names_share(words, guess_dangers[i].words))
            return guess_dangers[i].why;
    }
    return NULL;
}

void
guess_operation(struct api *api, struct grammar_operation *op,
                const struct guess_clues *clues)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct guess g = guess_begin(&p, clues);

    op->is.mutation = !guess_is_read(&g);
    op->deletes =
        op->is.mutation && (strcmp(clues->method ?: "", "DELETE") == 0 ||
                            names_share(g.last, GUESS_DELETES));
    op->creates = op->is.mutation && !op->deletes && guess_creates(&g);
    /* What overwrites an object is no rarer than other changes. */
    op->weight = op->creates && (strcmp(clues->method ?: "", "PUT") == 0 ||
                                 names_share(g.last, "put upsert"));
    op->noun = names_last_noun(
        &api->pool, op->creates || g.owner[0] == '\0' ? g.words : g.owner,
        GUESS_VERBS " service");
    op->last_noun = names_last_noun(&api->pool, g.words, GUESS_VERBS);
    /* DELETE /orders/{id}/note leaves the order. */
    op->deletes &= g.owner[0] == '\0' ||
                   names_last_noun(&p, g.last, GUESS_VERBS)[0] == '\0';
    op->is.left_out = op->is.left_out ?: guess_danger(&g, op);
}

void
guess_families(struct api *api)
{
    json_auto_t *sizes = json_object();
    size_t usable = 0;

    for (size_t i = 0; i < api->count; i++) {
        const struct api_operation *op = &api->operations[i].is;

        usable += op->left_out == NULL;
        json_object_set_new(sizes, op->family,
                            json_integer(json_get_int(sizes, op->family) + 1));
    }
    for (size_t i = 0; i < api->count; i++) {
        struct grammar_operation *op = &api->operations[i];

        if (usable <= GUESS_FAMILY_MAX)
            op->is.family = "all";
        else if ((size_t)json_get_int(sizes, op->is.family) > GUESS_FAMILY_MAX)
            op->is.family =
                json_object_get(api->creators, op->last_noun ?: "") != NULL
                    ? op->last_noun
                    : op->noun;
    }
}
