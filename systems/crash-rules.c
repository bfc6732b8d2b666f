/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <regex.h>
#include <signal.h>
#include <string.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "systems/crash-rules.h"

#define RULES_PATTERN_BYTES_MAX 1000
#define RULES_STATUS_COUNT 256

struct rules_patterns {
    regex_t items[CRASH_RULES_PATTERNS_MAX];
    size_t count;
};

struct crash_rules {
    struct rules_patterns fatal, ignore;
    bool has_exits;
    bool statuses[RULES_STATUS_COUNT], signals[NSIG];
};

/* A single value stands for a list of one. */
static const json_t *
rules_item(const json_t *value, size_t index)
{
    if (json_is_array(value))
        return json_array_get(value, index);
    return index == 0 && !json_is_null(value) ? value : NULL;
}

/* regcomp() reads an escape that it does not know as the letter. */
static const char *
rules_foreign_escape(const char *pattern)
{
    for (const char *at = pattern; (at = strchr(at, '\\')) != NULL && at[1];
         at += 2)
        if (isalnum((unsigned char)at[1]) && strchr("bBsSwW", at[1]) == NULL)
            return at;
    return NULL;
}

static int
rules_compile(const char *pattern, regex_t *ret, struct error *err)
{
    bool any_case = strncmp(pattern, "(?i)", 4) == 0;
    const char *escape = rules_foreign_escape(pattern);
    char problem[128];
    int code;

    if (escape != NULL)
        return error_set(err, ERROR_CONFIG,
                         "POSIX regular expressions have no '%.2s'%s", escape,
                         escape[1] == 'd' ? "; write [0-9]" : "");
    code = regcomp(ret, pattern + (any_case ? 4 : 0),
                   REG_EXTENDED | REG_NOSUB | (any_case ? REG_ICASE : 0));
    if (code != 0) {
        regerror(code, ret, problem, sizeof(problem));
        return error_set(err, ERROR_CONFIG, "%s", problem);
    }
    if (regexec(ret, "", 0, NULL, 0) != 0)
        return 0;
    regfree(ret);
    return error_set(err, ERROR_CONFIG, "it also matches an empty line");
}

static int
rules_read_patterns(const json_t *params, const char *key,
                    struct rules_patterns *ret, struct error *err)
{
    const json_t *list = json_object_get(params, key), *item;

    while ((item = rules_item(list, ret->count)) != NULL) {
        if (ret->count == CRASH_RULES_PATTERNS_MAX || !json_is_string(item) ||
            json_string_length(item) > RULES_PATTERN_BYTES_MAX)
            return error_key(err, key,
                             "'%s' must be a list of at most %d regular "
                             "expressions of at most %d bytes; quote one that "
                             "contains ': ' or begins with '['",
                             key, CRASH_RULES_PATTERNS_MAX,
                             RULES_PATTERN_BYTES_MAX);
        if (rules_compile(json_string_value(item), &ret->items[ret->count],
                          err) < 0) {
            error_wrap(err, "'%s': pattern %zu", key, ret->count + 1);
            error_at_index(err, ret->count);
            return error_at(err, key);
        }
        ret->count++;
    }
    return 0;
}

/* Faults send SIGKILL and SIGTERM, so a restart after those would undo them. */
static int
rules_signal(const char *name)
{
    for (int i = 1; name != NULL && i < NSIG; i++)
        if (i != SIGKILL && i != SIGTERM && sigabbrev_np(i) != NULL &&
            strncmp(name, "SIG", 3) == 0 &&
            strcmp(name + 3, sigabbrev_np(i)) == 0)
            return i;
    return 0;
}

static int
rules_read_exits(const json_t *list, struct crash_rules *r, struct error *err)
{
    const json_t *item;

    for (size_t i = 0; (item = rules_item(list, i)) != NULL; i++) {
        json_int_t status = json_integer_value(item);
        int signo = rules_signal(json_string_value(item));

        r->has_exits = true;
        if (signo != 0)
            r->signals[signo] = true;
        else if (json_is_integer(item) && status >= 0 &&
                 status < RULES_STATUS_COUNT)
            r->statuses[status] = true;
        else
            return error_key(err, "exits",
                             "'exits' must be a list of exit statuses from 0 "
                             "to 255 and of signals other than SIGKILL and "
                             "SIGTERM, for example [3, SIGABRT]");
    }
    return 0;
}

struct crash_rules *
crash_rules_new(const json_t *params, struct error *err)
{
    struct crash_rules *r = xcalloc(1, sizeof(*r));

    if (rules_read_patterns(params, "fatal", &r->fatal, err) == 0 &&
        rules_read_patterns(params, "ignore", &r->ignore, err) == 0 &&
        rules_read_exits(json_object_get(params, "exits"), r, err) == 0)
        return r;
    crash_rules_free(r);
    return NULL;
}

void
crash_rules_free(struct crash_rules *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->fatal.count; i++)
        regfree(&r->fatal.items[i]);
    for (size_t i = 0; i < r->ignore.count; i++)
        regfree(&r->ignore.items[i]);
    free(r);
}

bool
crash_rules_has_key(const char *key)
{
    static const char *const keys[] = {CRASH_RULES_KEYS};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (strcmp(key, keys[i]) == 0)
            return true;
    return false;
}

static bool
rules_match(const struct rules_patterns *p, const char *line)
{
    for (size_t i = 0; i < p->count; i++)
        if (regexec(&p->items[i], line, 0, NULL, 0) == 0)
            return true;
    return false;
}

bool
crash_rules_fatal(const struct crash_rules *r, const char *line)
{
    return rules_match(&r->fatal, line);
}

bool
crash_rules_ignore(const struct crash_rules *r, const char *line)
{
    return rules_match(&r->ignore, line);
}

bool
crash_rules_has_exits(const struct crash_rules *r)
{
    return r->has_exits;
}

bool
crash_rules_by_design(const struct crash_rules *r, bool signalled, int number)
{
    if (number < 0 || number >= (signalled ? NSIG : RULES_STATUS_COUNT))
        return false;
    return signalled ? r->signals[number] : r->statuses[number];
}
