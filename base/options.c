/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/options.h"
#include "base/suggest.h"

/* Jepsen's and Maelstrom's spellings, for each command that has the option. */
static const struct {
    const char *alias, *name;
} options_aliases[] = {
    {"time", "window"},         {"time-limit", "window"},
    {"concurrency", "clients"}, {"test-count", "repeat"},
    {"node-count", "nodes"},
};

int
usage_error(const struct command *command, const char *fmt, ...)
{
    struct error err;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(err.text, sizeof(err.text), fmt, ap);
    va_end(ap);
    fprintf(stderr, "ordeal %s: %s", command->name, err.text);
    /* A suggestion is all the help that is needed. */
    if (strstr(err.text, "; did you mean") == NULL)
        fprintf(stderr, "; see 'ordeal %s --help'", command->name);
    fputc('\n', stderr);
    return EX_USAGE;
}

/* Returns the option with this long name, which may be an alias. */
static const struct option_spec *
options_named(const struct option_spec *specs, unsigned count, const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (strcmp(specs[i].name, name) == 0)
            return &specs[i];
    for (size_t i = 0; i < ARRAY_LEN(options_aliases); i++)
        if (strcmp(options_aliases[i].alias, name) == 0)
            return options_named(specs, count, options_aliases[i].name);
    return NULL;
}

static void
options_help(const struct command *command, const struct option_spec *specs,
             unsigned spec_count)
{
    printf("usage: ordeal %s%s%s\n\n%s\n", command->name,
           command->synopsis[0] == '\0' ? "" : " ", command->synopsis,
           command->summary);
    if (command->details != NULL)
        printf("\n%s\n", command->details);
    printf("\noptions:\n");
    for (unsigned i = 0; i < spec_count; i++) {
        char left[64];
        const struct option_spec *s = &specs[i];

        if (s->letter != 0)
            snprintf(left, sizeof(left), "-%c, --%s%s%s", s->letter, s->name,
                     s->argument == NULL ? "" : " ",
                     s->argument == NULL ? "" : s->argument);
        else
            snprintf(left, sizeof(left), "    --%s%s%s", s->name,
                     s->argument == NULL ? "" : " ",
                     s->argument == NULL ? "" : s->argument);
        printf("  %-26s %s\n", left, s->help);
        for (size_t k = 0; k < ARRAY_LEN(options_aliases); k++) {
            const char *alias = options_aliases[k].alias;

            snprintf(left, sizeof(left), "    --%s %s", alias,
                     s->argument == NULL ? "" : s->argument);
            if (options_named(specs, spec_count, alias) == s &&
                strcmp(alias, s->name) != 0)
                printf("  %-26s the same as --%s\n", left, s->name);
        }
    }
    printf("  %-26s %s\n", "-h, --help", "this text");
}

static bool
options_store(const struct option_spec *spec, const char *text)
{
    struct option_list *list = spec->target;
    char *end;

    switch (spec->type) {
    case OPTION_FLAG:
        *(bool *)spec->target = true;
        return true;
    case OPTION_STRING:
        *(const char **)spec->target = text;
        return true;
    case OPTION_UINT:
        errno = 0;
        *(uint64_t *)spec->target = strtoull(text, &end, 0);
        return text[0] >= '0' && text[0] <= '9' && *end == '\0' && errno == 0;
    case OPTION_DURATION:
        return duration_parse(text, spec->target);
    case OPTION_LIST:
        list->items[list->count++] = text;
        return true;
    case OPTION_FORMAT:
        *(bool *)spec->target = strcmp(text, "json") == 0;
        return *(bool *)spec->target || strcmp(text, "text") == 0;
    }
    return false;
}

static const struct option_spec *
options_find(const struct option_spec *specs, unsigned count, const char *arg,
             size_t len)
{
    CLEANUP_FREE char *name = xasprintf("%.*s", (int)len - 2, arg + 2);

    for (unsigned i = 0; arg[1] != '-' && i < count; i++)
        if (arg[1] == specs[i].letter)
            return &specs[i];
    return options_named(specs, count, name);
}

static void
options_refuse(const struct command *command, const struct option_spec *specs,
               unsigned count, const char *arg)
{
    CLEANUP_FREE char *word = xasprintf("%.*s", (int)strcspn(arg, "="), arg);
    struct suggestion s = {.word = word + strspn(word, "-"), .prefix = "--"};

    for (unsigned i = 0; i < count; i++)
        suggest_consider(&s, specs[i].name);
    for (size_t i = 0; i < ARRAY_LEN(options_aliases); i++)
        if (options_named(specs, count, options_aliases[i].alias) != NULL)
            suggest_consider(&s, options_aliases[i].alias);
    usage_error(command, "unknown option '%s'%s", word, s.text);
}

/* One option at argv[*i]; moves *i past its argument. */
static bool
options_take(const struct command *command, const struct option_spec *specs,
             unsigned spec_count, int argc, char **argv, int *i)
{
    const char *arg = argv[*i];
    /* The value of a letter may follow it at once: -j4. */
    size_t len = arg[1] == '-' ? strcspn(arg, "=") : 2;
    const struct option_spec *spec = options_find(specs, spec_count, arg, len);
    const char *text = arg[len] == '\0' ? NULL : arg + len + (arg[len] == '=');

    if (spec == NULL) {
        options_refuse(command, specs, spec_count, arg);
        return false;
    }
    if (spec->type == OPTION_FLAG && text != NULL) {
        usage_error(command, "--%s takes no value", spec->name);
        return false;
    }
    if (spec->type != OPTION_FLAG && text == NULL) {
        if (*i + 1 >= argc) {
            usage_error(command, "--%s needs a value (%s)", spec->name,
                        spec->argument);
            return false;
        }
        text = argv[++*i];
    }
    if (spec->type == OPTION_LIST &&
        ((struct option_list *)spec->target)->count == OPTION_LIST_MAX) {
        usage_error(command, "--%s is given more than %d times", spec->name,
                    OPTION_LIST_MAX);
        return false;
    }
    if (!options_store(spec, text)) {
        usage_error(command, "--%s: '%s' is no %s", spec->name, text,
                    spec->argument);
        return false;
    }
    return true;
}

enum options_outcome
options_parse(const struct command *command, const struct option_spec *specs,
              unsigned spec_count, bool stop_at_operand, int argc, char **argv,
              int *ret_count, int *ret_exit_status)
{
    int count = 0;
    bool only_operands = false;

    for (int i = 1; i < argc; i++) {
        /* "-" is a file, "-5" a number. */
        if (only_operands || argv[i][0] != '-' || argv[i][1] == '\0' ||
            (argv[i][1] >= '0' && argv[i][1] <= '9')) {
            argv[count++] = argv[i];
            only_operands = only_operands || stop_at_operand;
        } else if (strcmp(argv[i], "--") == 0) {
            only_operands = true;
        } else if (strcmp(argv[i], "--help") == 0 ||
                   strcmp(argv[i], "-h") == 0) {
            options_help(command, specs, spec_count);
            *ret_exit_status = 0;
            return OPTIONS_HELP;
        } else if (!options_take(command, specs, spec_count, argc, argv, &i)) {
            *ret_exit_status = EX_USAGE;
            return OPTIONS_BAD;
        }
    }
    *ret_count = count;
    return OPTIONS_OK;
}
