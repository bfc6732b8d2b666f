/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the one user of a container.
 *
 * Many images start as root, and their entrypoint then switches to the daemon's
 * user unless it runs as that user already. A second user id would need
 * privileges, so the container starts as the user whom the entrypoint names.
 */
#include "config.h"

#include "base/arena.h"
#include "base/json-get.h"
#include "systems/oci/in-root.h"
#include "systems/oci/oci.h"

#define USER_FILE_BYTES_MAX (1 << 20)
/* An init or a shell may come first: tini -- entrypoint.sh. */
#define USER_WORDS_SEARCHED 4
#define USER_NAME_LETTERS                                                      \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

static const char *const user_switchers[] = {
    "gosu",  "su-exec",    "setpriv",   "runuser",     "su",
    "chpst", "--userspec", "setuidgid", "s6-setuidgid"};

/* Returns the start of a file of the image; "" if there is none. */
static char *
user_read(int root, const char *path)
{
    CLEANUP_CLOSE int fd = in_root_open(root, path, O_RDONLY, 0);
    char *text = xcalloc(1, USER_FILE_BYTES_MAX + 1);

    (void)!read(fd, text, USER_FILE_BYTES_MAX);
    return text;
}

static bool
user_parse_id(const char *text, unsigned *ret)
{
    size_t len = strlen(text);

    if (len == 0 || len > 10 || strspn(text, "0123456789") != len ||
        strtoull(text, NULL, 10) >= UINT32_MAX)
        return false;
    *ret = (unsigned)strtoul(text, NULL, 10);
    return true;
}

/* Finds a name or an id in the text of /etc/passwd, or of /etc/group, whose id
 * is returned as the uid. */
static bool
user_find(const char *table, const char *name, struct oci_user *ret)
{
    CLEANUP_FREE char *copy = xstrdup(table);
    char *rest = copy;

    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        const char *field[6] = {"", "", "", "", "", "/"};

        for (size_t i = 0; line != NULL && i < ARRAY_LEN(field); i++)
            field[i] = strsep(&line, ":");
        if ((strcmp(field[0], name) != 0 && strcmp(field[2], name) != 0) ||
            !user_parse_id(field[2], &ret->uid))
            continue;
        user_parse_id(field[3], &ret->gid);
        snprintf(ret->home, sizeof(ret->home), "%s", field[5]);
        return true;
    }
    return false;
}

static int
user_resolve(int root, const char *passwd, const char *wanted,
             struct oci_user *ret, struct error *err)
{
    CLEANUP_FREE char *name = xstrdup(wanted);
    CLEANUP_FREE char *groups = user_read(root, "/etc/group");
    char *group = name;
    struct oci_user found = {0};

    strsep(&group, ":");
    if (!user_find(passwd, name, ret) && !user_parse_id(name, &ret->uid) &&
        strcmp(name, "root") != 0)
        return error_set(err, ERROR_CONFIG,
                         "user '%.64s' is not in the image's /etc/passwd",
                         name);
    if (group == NULL || group[0] == '\0' || user_parse_id(group, &ret->gid))
        return 0;
    if (!user_find(groups, group, &found) && strcmp(group, "root") != 0)
        return error_set(err, ERROR_CONFIG,
                         "group '%.64s' is not in the image's /etc/group",
                         group);
    ret->gid = found.uid;
    return 0;
}

/* Finds the first user whom a line names after a program that switches users.
 */
static bool
user_search_script(char *text, const char *passwd, struct oci_user *ret)
{
    for (char *at = text; (at = strstr(at, "\\\n")) != NULL;)
        memcpy(at, "  ", 2);
    for (char *line; (line = strsep(&text, "\n")) != NULL;) {
        bool switches = false;

        if (line[strspn(line, " \t")] == '#')
            continue;
        for (size_t len; *line != '\0'; line += len == 0 ? 1 : len) {
            char word[33];
            struct oci_user user = *ret;

            len = strspn(line, USER_NAME_LETTERS);
            snprintf(word, sizeof(word), "%.*s", (int)len, line);
            /* "/bin/sh" does not name the user "bin". */
            if (switches && len > 2 && line[-1] != '/' &&
                user_find(passwd, word, &user) && user.uid != 0) {
                *ret = user;
                return true;
            }
            for (size_t i = 0; i < ARRAY_LEN(user_switchers); i++)
                switches |= strcmp(word, user_switchers[i]) == 0;
        }
    }
    return false;
}

static bool
user_search_program(const struct oci_image *image, int root, const char *word,
                    const char *path, const char *passwd, struct oci_user *ret)
{
    const char *cwd =
        json_get_text(json_object_get(image->facts, "config"), "WorkingDir");
    CLEANUP_FREE char *dirs =
        word[0] == '/' ? xstrdup("") : xasprintf("%s:%s", path, cwd);
    char *rest = dirs;

    for (char *dir; (dir = strsep(&rest, ":")) != NULL;) {
        CLEANUP_FREE char *file = xasprintf("%s/%s", dir, word);
        CLEANUP_FREE char *text = user_read(root, file);

        if (text[0] != '\0')
            return strncmp(text, "#!", 2) == 0 &&
                   user_search_script(text, passwd, ret);
    }
    return false;
}

static bool
user_search_entrypoint(const struct oci_image *image, int root,
                       const json_t *words, const char *path,
                       const char *passwd, struct oci_user *ret)
{
    CLEANUP_FREE char *line = json_dumps(words, JSON_COMPACT);

    for (size_t i = 0; i < USER_WORDS_SEARCHED; i++) {
        const char *word = json_string_value(json_array_get(words, i));

        if (word != NULL &&
            user_search_program(image, root, word, path, passwd, ret))
            return true;
    }
    return line != NULL && user_search_script(line, passwd, ret);
}

static bool
user_search_volumes(const struct oci_image *image, const char *passwd,
                    struct oci_user *ret)
{
    const char *volume;
    json_t *owner;

    json_object_foreach (json_object_get(image->facts, "owners"), volume,
                         owner) {
        CLEANUP_FREE char *id =
            xasprintf("%" JSON_INTEGER_FORMAT, json_integer_value(owner));

        if (json_integer_value(owner) != 0 &&
            (user_find(passwd, id, ret) || user_parse_id(id, &ret->uid)))
            return true;
    }
    return false;
}

int
oci_choose_user(const struct oci_image *image, const char *wanted,
                const json_t *words, const char *path, struct oci_user *ret,
                struct error *err)
{
    const char *own =
        json_get_text(json_object_get(image->facts, "config"), "User");
    const char *name = wanted != NULL ? wanted : own[0] != '\0' ? own : NULL;
    CLEANUP_CLOSE int root = open(image->root, O_PATH | O_CLOEXEC);
    CLEANUP_FREE char *passwd = user_read(root, "/etc/passwd");
    struct oci_user user = {.home = "/"};

    if (user_resolve(root, passwd, name == NULL ? "0" : name, &user, err) < 0)
        return -1;
    user.why = wanted != NULL ? "'user'" : name != NULL ? "USER" : "default";
    if (user.uid == 0 &&
        user_search_entrypoint(image, root, words, path, passwd, &user))
        user.why = "the entrypoint switches to it";
    else if (name == NULL && user_search_volumes(image, passwd, &user))
        user.why = "it owns a volume";
    *ret = user;
    return 0;
}
