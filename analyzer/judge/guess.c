/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which model a history is about, when neither the user nor the file says: by
 * its functions, and by what its values look like.  Where several models have
 * these functions all of them are told, the strongest first: one may be judged
 * without a choice when they agree (judge-model.c).
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/calls/txn.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/token.h"
#include "analyzer/judge/judge-model.h"
#include "analyzer/models/registry.h"

/* The first guess needs only these records. The reading by its model shows the
 * rest to guess_watch, so that a long file is seldom parsed twice. */
#define GUESS_RECORDS_FIRST 20000
/* Of each shape, so many further records are looked at. */
#define GUESS_RECORDS_PER_SHAPE 1000
#define GUESS_FUNCTIONS_MAX 32
#define GUESS_NAME_MAX 48

/* What values look like: a bit each. */
enum {
    LOOK_INTEGERS = 1,    /* reads answer a number, perhaps with a key */
    LOOK_LISTS = 2,       /* reads answer a list */
    LOOK_MAPS = 4,        /* a map */
    LOOK_ROWS = 8,        /* maps with a 'val', alone or in a list */
    LOOK_FINAL = 16,      /* some reads are marked as final */
    LOOK_BLOCKS = 32,     /* what is called names a block */
    LOOK_APPENDS = 64,    /* micro-operations: [:append k v] */
    LOOK_WRITES = 128,    /* [:w k v] */
    LOOK_READS = 256,     /* [:r k v] */
    LOOK_WORDS = 512,     /* [:read k v], [:write k v] */
    LOOK_MESSAGES = 1024, /* [:send k v], [:poll] */
    LOOK_TOKENS = 2048,   /* who gets a lock is told a number, or a map */
    LOOK_SETTLED = 4096,  /* a final read answers a list */
    LOOK_GATHERED = 8192, /* reads answer lists of what is written one by one */
    LOOK_LISTED = 16384,  /* lists are written */
    LOOK_FENCES = 32768,  /* who gets a lock is told a fencing token */
    LOOK_ALIKE = 65536,   /* reads answer one value several times */
    LOOK_KEYED = 131072,  /* reads answer a key and a list */
    LOOK_TAKES = 262144,  /* what is removed is not named */
    LOOK_PAIRS = 524288,  /* a key and a single value are written */
    LOOK_PAIRED = 1048576,  /* and read */
    LOOK_SEVERAL = 2097152, /* [[:w x 1] [:w y 1]] */
    LOOK_EITHER = 4194304,  /* [key [nil 1]] is inserted */
    LOOK_TTL = 8388608      /* a lock is asked for with a time to live */
};

struct guess {
    struct record_file file;
    char names[GUESS_FUNCTIONS_MAX][GUESS_NAME_MAX];
    unsigned count, records, looks;
    bool invoked, stopped;
    bool whole; /* it has seen the end of the file */
    const struct format_ops *format;
    struct map shapes;
    uint32_t shape_counts[1024];
    bool asked;    /* reads are invoked with [key nil] */
    bool numbered; /* locks are asked for with a number, which answers repeat */
};

/*
 * The first row fits of which all functions of the history are among
 * 'functions', at least one among 'needs' and, if 'looks' is not 0, one of the
 * looks is there.
 */
static const struct guess_row {
    const char *functions, *needs;
    unsigned looks;
    const char *models; /* the strongest first */
} guess_table[] = {
    {"send poll txn assign subscribe crash debug-topic-partitions",
     "send poll txn", LOOK_MESSAGES, "kafka"},
    {"read write cas", "read write cas", LOOK_BLOCKS, "block"},
    {"add read", "add", LOOK_ROWS, "monotonic"},
    {"add insert read", "add insert", LOOK_SETTLED, "set-full"},
    {"add increment inc incr decrement dec decr subtract read get "
     "add-and-get increment-and-get inc-and-get incr-and-get "
     "decrement-and-get dec-and-get decr-and-get get-and-add fetch-and-add "
     "get-and-increment get-and-decrement",
     "add increment inc incr decrement dec decr subtract", LOOK_FINAL,
     "pn-counter"},
    {"inc increment read", "inc increment", LOOK_MAPS, "monotonic"},
    {"timestamp get-timestamp get-ts ts tso read",
     "timestamp get-timestamp get-ts ts tso", 0, "monotonic"},
    {"add read", "add", LOOK_INTEGERS, "counter"},
    {"add insert read", "add insert", LOOK_LISTS, "set set-full"},
    {"broadcast read topology init", "broadcast", 0, "set-full"},
    {"read write cas get put set compare-and-set compare-and-swap delete del",
     "cas compare-and-set compare-and-swap", 0, "cas-register"},
    /* Lists, or rows that each write changes together: not a set. */
    {"read write", "write", LOOK_ALIKE, "register"},
    {"read write", "write", LOOK_GATHERED, "set"},
    {"read write", "write", 0, "register"},
    {"get set", "set", 0, "register"},
    {"get put append read write delete del", "get put append", 0, "kv"},
    {"read write delete del", "delete del", 0, "register"},
    {"push pop", "push pop", 0, "stack"},
    {"generate generate-id", "generate generate-id", 0, "unique-ids"},
    {"allocate alloc free", "allocate alloc", 0, "slots"},
    {"insert", "insert", LOOK_EITHER, "unique-ids"},
    {"transfer read", "transfer", 0, "bank"},
    {"echo", "echo", 0, "echo"},
    {"add put insert remove", "remove", LOOK_TAKES, "fifo-queue total-queue"},
    {"add remove contains read", "remove contains", 0, "set"},
    {"add increment inc incr decrement dec decr subtract read get "
     "add-and-get increment-and-get inc-and-get incr-and-get "
     "decrement-and-get dec-and-get decr-and-get get-and-add fetch-and-add "
     "get-and-increment get-and-decrement",
     "increment inc incr decrement dec decr subtract add-and-get "
     "increment-and-get inc-and-get incr-and-get decrement-and-get "
     "dec-and-get decr-and-get get-and-add fetch-and-add get-and-increment "
     "get-and-decrement",
     0, "counter"},
    {"acquire lock grant renew refresh keepalive extend release unlock expire "
     "read",
     "renew refresh keepalive extend", 0, "lease"},
    {"enqueue enq dequeue deq drain", "drain", 0, "total-queue"},
    {"reserve activate release revoke reclaim expire get", "activate", 0,
     "lease-kernel"},
    {"enqueue enq add put push insert write dequeue deq", "dequeue deq", 0,
     "fifo-queue total-queue"},
    {"enqueue enq", "enqueue enq", 0, "fifo-queue total-queue"},
    {"acquire release lock unlock try-lock try-acquire",
     "acquire lock try-lock try-acquire", LOOK_FENCES, "fenced-lock"},
    {"acquire release lock unlock try-lock try-acquire",
     "acquire lock try-lock try-acquire", LOOK_TOKENS, "fenced-lock mutex"},
    {"acquire release lock unlock try-lock try-acquire",
     "acquire lock try-lock try-acquire", 0, "mutex"},
    {"read", "read", LOOK_MAPS, "bank"},
    {"add read", "add", 0, "counter set"}, /* without answers they agree */
};

/* ---- looking ---- */

static void
guess_micro_operations(struct guess *g, const struct tree *value)
{
    static const struct {
        const char *name;
        unsigned look;
    } names[] = {
        {"append", LOOK_APPENDS}, {"w", LOOK_WRITES},
        {"r", LOOK_READS},        {"read", LOOK_WORDS},
        {"write", LOOK_WORDS},    {"send", LOOK_MESSAGES},
        {"poll", LOOK_MESSAGES},
    };

    /* [key [[:r x nil]]] */
    if (value->kind == TREE_LIST && value->count == 2 &&
        value->items[0].kind != TREE_LIST && value->items[1].kind == TREE_LIST)
        value = &value->items[1];
    for (uint32_t i = 0; value->kind == TREE_LIST && i < value->count; i++) {
        const struct tree *name = txn_part(&value->items[i], 0);

        for (size_t n = 0; name != NULL && n < ARRAY_LEN(names); n++)
            if (tree_is(name, names[n].name))
                g->looks |= names[n].look;
        if ((g->looks & LOOK_WRITES) != 0 && value->count > 1 && name != NULL &&
            tree_is(name, "w"))
            g->looks |= LOOK_SEVERAL;
    }
}

static bool
guess_is_row(const struct tree *t)
{
    return tree_get(t, "val") != NULL;
}

static bool
guess_is_alike(const struct tree *v)
{
    int64_t first, n;
    uint32_t i = 1;

    while (v->kind == TREE_LIST && i < v->count &&
           tree_whole(&v->items[0], &first) && tree_whole(&v->items[i], &n) &&
           n == first)
        i++;
    return v->kind == TREE_LIST && i > 1 && i == v->count;
}

static bool
guess_is_pair(const struct tree *v)
{
    return v->kind == TREE_LIST && v->count == 2 &&
           v->items[0].kind != TREE_LIST && v->items[1].kind != TREE_LIST;
}

/* The answer of a read, or of one that adds a row. */
static void
guess_answer(struct guess *g, const struct record *r)
{
    const struct tree *v = r->value;
    int64_t n;

    if (r->final)
        g->looks |= LOOK_FINAL;
    /* [key answer] of independent keys, but for two elements of a set. */
    if (v->kind == TREE_LIST && v->count == 2 &&
        (v->items[1].kind == TREE_LIST || v->items[1].kind == TREE_MAP)) {
        v = &v->items[1];
        g->looks |= LOOK_KEYED;
    }
    if (guess_is_row(v) ||
        (v->kind == TREE_LIST && v->count > 0 && guess_is_row(&v->items[0])))
        g->looks |= LOOK_ROWS;
    if (names_have("acquire lock", r->function) &&
        ((token_is_bare(v) && !g->numbered) || v->kind == TREE_MAP))
        g->looks |= tree_get(v, "fence") != NULL ? LOOK_FENCES : LOOK_TOKENS;
    if (!names_have(NAMES_READ, r->function))
        return;
    if (guess_is_alike(v))
        g->looks |= LOOK_ALIKE;
    if (guess_is_pair(r->value) && r->value->items[1].kind != TREE_NIL)
        g->looks |= LOOK_PAIRED;
    if (r->final && v->kind == TREE_LIST)
        g->looks |= LOOK_SETTLED;
    g->looks |= tree_whole(v, &n) || v->kind == TREE_REAL ? LOOK_INTEGERS
                : v->kind == TREE_LIST                    ? LOOK_LISTS
                : v->kind == TREE_MAP                     ? LOOK_MAPS
                                                          : 0u;
}

static void
guess_look(struct guess *g, const struct record *r)
{
    unsigned i = 0;

    if (r->type == RECORD_OK)
        guess_answer(g, r);
    g->invoked |= r->type == RECORD_INVOKE;
    if (r->type != RECORD_INVOKE && g->invoked)
        return;
    g->asked |= g->invoked && guess_is_pair(r->value) &&
                r->value->items[1].kind == TREE_NIL &&
                names_have(NAMES_READ, r->function);
    g->numbered |= g->invoked && r->value->kind == TREE_INT &&
                   names_have("acquire lock", r->function);
    if (r->value->kind == TREE_LIST && names_have("write", r->function))
        g->looks |= guess_is_pair(r->value) ? LOOK_PAIRS : LOOK_LISTED;
    if (r->value->kind == TREE_LIST && r->value->count == 2 &&
        guess_is_pair(&r->value->items[1]))
        g->looks |= LOOK_EITHER;
    if (r->value->kind == TREE_NIL && names_have("remove", r->function))
        g->looks |= LOOK_TAKES;
    if (tree_get(r->value, "ttl") != NULL ||
        tree_get(r->value, "ttl_ms") != NULL ||
        tree_get(r->value, "ttl_s") != NULL)
        g->looks |= LOOK_TTL;
    if (tree_get(r->value, "block") != NULL)
        g->looks |= LOOK_BLOCKS;
    while (i < g->count && strcmp(g->names[i], r->function) != 0)
        i++;
    if (i == g->count && i < GUESS_FUNCTIONS_MAX)
        snprintf(g->names[g->count++], GUESS_NAME_MAX, "%s", r->function);
    guess_micro_operations(g, r->value);
}

static int
guess_add(void *arg, const struct record *r, struct error *err)
{
    struct guess *g = arg;

    if (g->records++ == GUESS_RECORDS_FIRST || g->file.model != NULL) {
        g->stopped = true;
        return error_set(err, ERROR_CONFIG, "enough");
    }
    guess_look(g, r);
    return 0;
}

/* Hashes the kinds of a value and of its first items, and the initials of the
 * names of micro-operations. */
static uint64_t
guess_shape(const struct tree *t, unsigned depth)
{
    uint64_t shape = t->kind;

    if (depth == 2)
        return tree_is_text(t) ? (uint8_t)t->text[0] : shape;
    if (t->kind == TREE_MAP)
        return shape + 8 * t->count;
    for (uint32_t i = 0;
         t->kind == TREE_LIST && i < t->count && i < (depth == 0 ? 3 : 1); i++)
        shape = shape * 263 + guess_shape(&t->items[i], depth + 1);
    return shape;
}

int
guess_watch(void *arg, const struct record *r, struct error *err)
{
    struct guess *g = arg;
    uint64_t function;
    uint32_t shape;

    (void)err;
    g->whole |= r == NULL;
    if (g->whole)
        return 0;
    function =
        r->function_number ?: bytes_hash(r->function, strlen(r->function), 0);
    shape = map_intern(&g->shapes,
                       (struct id128){8 * function + 2 * r->type + r->final,
                                      guess_shape(r->value, 0)});
    if (shape >= ARRAY_LEN(g->shape_counts) ||
        g->shape_counts[shape]++ < GUESS_RECORDS_PER_SHAPE)
        guess_look(g, r);
    return 0;
}

/* ---- choosing ---- */

static bool
guess_fits(const struct guess *g, const struct guess_row *row)
{
    bool needed = false;

    for (unsigned i = 0; i < g->count; i++) {
        if (!names_have(row->functions, g->names[i]))
            return false;
        needed |= names_have(row->needs, g->names[i]);
    }
    return needed && (row->looks == 0 || (g->looks & row->looks) != 0);
}

/* Jepsen's long fork names its transactions 'read' and 'write'. */
static const char *
guess_transactions(const struct guess *g)
{
    static const struct guess_row named = {"read write", "read", 0, NULL};
    bool appends = (g->looks & LOOK_APPENDS) != 0;
    bool writes = (g->looks & LOOK_WRITES) != 0;
    bool words = !appends && !writes && (g->looks & LOOK_WORDS) != 0;

    if (guess_fits(g, &named) && !appends && !words &&
        (g->looks & LOOK_SEVERAL) == 0)
        return "long-fork";
    if (appends + writes + words != 1)
        return NULL;
    return appends ? "list-append" : writes ? "rw-register" : "multi-register";
}

/* Reads answer lists, and no list is written: its parts are. */
static void
guess_lists(struct guess *g)
{
    bool keyed = (g->looks & LOOK_KEYED) != 0;
    bool pairs = (g->looks & LOOK_PAIRS) != 0;

    if (pairs)
        g->looks &= ~(unsigned)LOOK_ALIKE;
    /* Not two elements, but a key and its number. */
    if (g->asked && !keyed && (g->looks & LOOK_PAIRED) != 0)
        g->looks =
            (g->looks & ~(unsigned)(LOOK_LISTS | LOOK_SETTLED)) | LOOK_INTEGERS;
    if ((g->looks & (LOOK_LISTS | LOOK_LISTED)) != LOOK_LISTS ||
        (pairs && (!keyed || (g->looks & LOOK_PAIRED) != 0)))
        return;
    g->looks |= keyed && !pairs ? LOOK_ALIKE : LOOK_GATHERED;
}

static const char *
guess_models(struct guess *g)
{
    const unsigned transactions =
        LOOK_APPENDS | LOOK_WRITES | LOOK_READS | LOOK_WORDS;
    static const struct guess_row reads = {"read get", "read get", 0, NULL};

    if (g->count == 0) /* any model says that nothing was tested */
        return "register";
    if ((g->looks & transactions) != 0 && (g->looks & LOOK_MESSAGES) == 0)
        return guess_transactions(g);
    guess_lists(g);
    for (size_t i = 0; i < ARRAY_LEN(guess_table); i++)
        if (guess_fits(g, &guess_table[i]))
            return guess_table[i].models;
    /* Reads alone, of which nothing but a number is known. */
    return guess_fits(g, &reads) && (g->looks & ~(unsigned)LOOK_INTEGERS) == 0
               ? "register"
               : NULL;
}

/* The same by what its functions' names mean. */
static const char *
guess_plain(const struct guess *g)
{
    struct guess plain = *g;

    for (unsigned i = 0; i < g->count; i++)
        snprintf(plain.names[i], GUESS_NAME_MAX, "%s",
                 names_plain(g->names[i]));
    return guess_models(&plain);
}

/* "fifo-queue total-queue" as models. */
static unsigned
guess_split(const char *names, const struct model_ops **ret)
{
    unsigned count = 0;

    for (; *names != '\0' && count < MODEL_GUESSES_MAX;
         names += strcspn(names, " ")) {
        char name[GUESS_NAME_MAX];

        names += *names == ' ';
        snprintf(name, sizeof(name), "%.*s", (int)strcspn(names, " "), names);
        ret[count] = model_find(name);
        count += ret[count] != NULL;
    }
    return count;
}

static int
guess_fails(const struct guess *g, const char *path, struct error *err)
{
    char functions[256] = "";
    size_t len = 0;

    if ((g->looks & (LOOK_READS | LOOK_WRITES | LOOK_APPENDS | LOOK_WORDS)) ==
        LOOK_READS)
        return error_set(
            err, ERROR_CONFIG,
            "%s: its transactions neither write nor append, so they do not "
            "show the model; give --model rw-register or --model list-append",
            path);
    for (unsigned i = 0; i < g->count && len < sizeof(functions); i++)
        len += (size_t)snprintf(functions + len, sizeof(functions) - len,
                                "%s'%s'", i == 0 ? "" : ", ", g->names[i]);
    return error_set(
        err, ERROR_CONFIG,
        "%s: no model fits its functions %s; say which with "
        "--model ('ordeal check --list-models')%s",
        path, functions,
        g->file.reading.idempotency_key == NULL
            ? ""
            : "; --model none compares only the results of retries");
}

static int
guess_choose(const struct guess *seen, const char *path,
             const struct model_ops *ret[MODEL_GUESSES_MAX], struct error *err)
{
    struct guess copy = *seen, *g = &copy; /* choosing changes the looks */
    const struct format_ops *format = g->format;
    const char *names;
    unsigned count;

    names = g->file.model != NULL ? g->file.model : guess_models(g);
    if (names == NULL)
        names = guess_plain(g);
    count = names == NULL ? 0 : guess_split(names, ret);
    if (count == 0 && format->model != NULL)
        count = guess_split(format->model, ret);
    /* A lock with a time to live may pass to another owner unreleased. */
    if (count > 0 && count < MODEL_GUESSES_MAX && g->file.model == NULL &&
        (g->looks & LOOK_TTL) != 0 &&
        (ret[0] == &model_mutex || ret[0] == &model_fenced_lock))
        ret[count++] = &model_lease;
    return count > 0 ? (int)count : guess_fails(g, path, err);
}

int
guess_first(struct guess **ret_guess, const char *path,
            const struct analyzer_options *o,
            const struct model_ops *ret[MODEL_GUESSES_MAX], struct error *err)
{
    struct guess *g = *ret_guess = xcalloc(1, sizeof(*g));
    int count;

    g->file.reading.ignore = o->ignore;
    g->file.reading.idempotency_key = o->idempotency_key;
    g->file.reading.limit = o->limit;
    g->file.reading.joined = o->joined;
    if (format_read(path, o->from, &g->format, &g->file, guess_add, g, err) <
            0 &&
        !g->stopped)
        return -1;
    g->whole = !g->stopped || g->file.model != NULL;
    count = guess_choose(g, path, ret, err);
    return count > 0 ? count : guess_final(g, path, ret, err);
}

int
guess_final(struct guess *g, const char *path,
            const struct model_ops *ret[MODEL_GUESSES_MAX], struct error *err)
{
    if (!g->whole && format_read(path, g->format->name, &g->format, &g->file,
                                 guess_watch, g, err) < 0)
        return -1;
    g->whole = true;
    return guess_choose(g, path, ret, err);
}

void
guess_free_p(struct guess **g)
{
    if (*g != NULL)
        map_release(&(*g)->shapes);
    free(*g);
}
