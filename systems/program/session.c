/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/program/exchange.h"
#include "base/secrets/list.h"
#include "systems/program/protocol.h"
#include "systems/program/session.h"

/* A bundle gets no file of the clients whose name begins with a dot. */
#define SESSION_DIR SYSTEM_CLIENTS_DIR "/.session"
#define SESSION_ISSUED "issued"
#define SESSION_LOAD_BEGAN "load-began"

char *
session_directory(const struct cluster *c)
{
    return xasprintf("%s/" SESSION_DIR, c->runtime_dir);
}

static void
session_hide_each(const json_t *secrets)
{
    const json_t *secret;
    size_t i;

    json_array_foreach (secrets, i, secret)
        if (json_is_string(secret))
            secrets_add_issued(json_string_value(secret));
}

/* The file holds JSON lists, end to end. */
static void
session_append(const struct cluster *c, const json_t *list)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" SESSION_DIR "/" SESSION_ISSUED, c->runtime_dir);
    CLEANUP_FREE char *text = json_dumps(list, JSON_COMPACT);
    CLEANUP_CLOSE int fd =
        open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    if (fd < 0 || file_write_all(fd, text, strlen(text)) < 0)
        log_warning("system", "cannot write '%s', continuing", path);
}

static json_t *
session_load(const struct cluster *c)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" SESSION_DIR "/" SESSION_ISSUED, c->runtime_dir);
    FILE *file = fopen(path, "re");
    json_t *all = json_array(), *list;

    if (file == NULL)
        return all;
    while ((list = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
        json_array_extend(all, list);
        json_decref(list);
    }
    fclose(file);
    return all;
}

void
session_hide(const struct cluster *c, const json_t *secrets)
{
    session_hide_each(secrets);
    if (json_array_size(secrets) > 0)
        session_append(c, secrets);
}

void
session_hide_saved(const struct cluster *c)
{
    json_auto_t *secrets = session_load(c);

    session_hide_each(secrets);
}

int
session_begin_load(const struct system *s, const struct cluster *c,
                   struct error *err)
{
    json_auto_t *files = json_pack("{s:b}", SESSION_LOAD_BEGAN, true);

    return protocol_name(s->params) == NULL ? 0
                                            : session_restore(c, files, err);
}

json_t *
session_load_captures(const struct system *s, const char *bundle,
                      int64_t until_ns)
{
    CLEANUP_FREE char *path = xasprintf("%s/" HISTORY_FILE_NAME, bundle);
    struct error ignored = {0}; /* the caller has read this history before */
    json_t *all = json_object();
    struct history_reader *r;
    struct event e;

    if (protocol_name(s->params) == NULL ||
        (r = history_reader_open(path, &ignored)) == NULL)
        return all;
    while (history_next(r, &e, &ignored) > 0 && e.time_ns <= until_ns) {
        const char *text;

        if (fields_string(&e.fields, EXCHANGE_CAPTURES, &text))
            json_object_update_new(all, json_loads(text, 0, NULL));
        if (e.kind == EVENT_NOTE && strcmp(e.function, "phase") == 0 &&
            strcmp(fields_text(&e.fields, "name"), "load") == 0)
            json_object_set_new(all, SESSION_LOAD_BEGAN, json_true());
    }
    history_reader_free(r);
    return all;
}

int
session_restore(const struct cluster *c, const json_t *captures,
                struct error *err)
{
    CLEANUP_FREE char *dir = session_directory(c);
    const char *name;
    json_t *one;

    json_object_foreach ((json_t *)captures, name, one) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
        CLEANUP_FREE char *text = json_dumps(one, JSON_ENCODE_ANY);

        if (strchr(name, '/') == NULL &&
            (dir_make(dir, 0700, err) < 0 ||
             file_write_atomic(path, text, strlen(text), 0600, err) < 0))
            return -1;
    }
    return 0;
}
