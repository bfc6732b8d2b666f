/* SPDX-License-Identifier: Apache-2.0 */
/* Calls main.py, answers its questions, and writes its result as YAML. */
#include "config.h"

#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/limits.h"
#include "base/program/python.h"
#include "base/secrets/recognize.h"
#include "base/signals.h"
#include "base/yaml.h"
#include "systems/compose/compose.h"
#include "systems/compose/variables.h"
#include "systems/oci/oci.h"
#include "systems/program/protocol.h"
#include "systems/registry.h"

#define IMPORT_FLOW_BYTES_MAX 80
#define IMPORT_MANIFESTS_BYTES_MAX (16u << 20)
#define IMPORT_MANIFESTS_DEPTH_MAX 6

char *
compose_find(const char *directory)
{
    static const char *const names[] = {"compose.yaml", "compose.yml",
                                        "docker-compose.yml",
                                        "docker-compose.yaml"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", directory, names[i]);

        if (path_exists(path))
            return TAKE(path);
    }
    return NULL;
}

/* Reads the beginning without its NULs, so that a file in UTF-16, or one that
 * is too large, is refused for that reason. Returns NULL if it is no file. */
static char *
import_read_head(const char *path)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;
    size_t size, kept = 0;
    ssize_t len;
    char *text;

    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return NULL;
    size = MIN((size_t)st.st_size, IMPORT_MANIFESTS_BYTES_MAX);
    text = xcalloc(size + 1, 1);
    len = read(fd, text, size);
    for (ssize_t i = 0; i < len; i++)
        if (text[i] != '\0')
            text[kept++] = text[i];
    text[kept] = '\0';
    return text;
}

/* 'helm template' leaves an empty file when it fails. */
static bool
import_is_manifest(const char *path, bool may_be_empty)
{
    CLEANUP_FREE char *text = import_read_head(path);
    const char *start;

    if (text == NULL)
        return false;
    start = text + strspn(text, "\xef\xbb\xbf\xfe\xff \t\r\n");
    if (start[0] == '\0')
        return may_be_empty;
    return strncmp(start, "apiVersion:", strlen("apiVersion:")) == 0 ||
           strstr(start, "\napiVersion:") != NULL ||
           ((start[0] == '{' ||
             strstr(start, "\n{") != NULL) && /* JSON, KYAML */
            (strstr(start, "\"apiVersion\"") || strstr(start, " apiVersion:")));
}

bool
compose_has_manifests(const char *path)
{
    CLEANUP(buf_release) struct buf below = {.max = SIZE_MAX / 2};
    CLEANUP_FREE char *project = compose_find(path);
    bool any = strcmp(path, "-") == 0 || import_is_manifest(path, false);

    buf_puts(&below, "");
    for (int i = 0; !any && !project && i < IMPORT_MANIFESTS_DEPTH_MAX; i++) {
        CLEANUP_FREE char *pattern = xasprintf("%s*.y*ml", buf_text(&below));
        glob_t found = {0};

        dir_glob(path, pattern, &found);
        for (size_t f = 0; !any && f < found.gl_pathc; f++)
            any = import_is_manifest(found.gl_pathv[f], i == 0);
        globfree(&found);
        buf_puts(&below, "*/");
    }
    return any;
}

/* ---- what main.py asks ---- */

static json_t *
import_answer_text(const char *path, struct error *err)
{
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(strcmp(path, "-") == 0 ? "/dev/stdin" : path,
                  IMPORT_MANIFESTS_BYTES_MAX, &len, err);
    json_t *value = text && strlen(text) == len ? json_string(text) : NULL;

    if (text == NULL && err->kind == ERROR_CONFIG)
        error_set(err, ERROR_CONFIG,
                  "%s: a file of manifests has at most %u MiB", path,
                  IMPORT_MANIFESTS_BYTES_MAX >> 20);
    if (text != NULL && value == NULL)
        error_set(err, ERROR_CONFIG, "%s: %ssave it as UTF-8", path,
                  strspn(text, "\xfe\xff") >= 2 ? "it is UTF-16; " : "");
    return value;
}

/* The questions of variables.py. */
static json_t *
import_answer_variables(json_t *question, struct error *err)
{
    json_auto_t *secrets = json_array(), *unset = json_array(), *found = NULL;
    struct variables v = {json_object_get(question, "defined"), secrets, unset};
    json_t *value = json_object_get(question, "value") ?: v.defined;
    int rc = 0;

    if (json_get_is(question, "ask", "interpolate"))
        rc = variables_interpolate(&v, value, err);
    else if (json_get_is(question, "ask", "env_file"))
        rc = variables_read(&v, json_get_text(question, "path"), value, err);
    else
        value = found =
            json_string(variables_get(&v, json_get_text(question, "name")));
    return rc < 0 ? NULL
                  : json_pack("{s:O?, s:O, s:O}", "value", value, "secrets",
                              secrets, "unset", unset);
}

static void
import_add_credential(const char *text, size_t at, size_t len, void *list)
{
    json_array_append_new(list, json_stringn(text + at, len));
}

static json_t *
import_answer_credentials(const char *text)
{
    json_t *list = json_array();

    secrets_find(text, import_add_credential, list);
    secrets_find_in_private(text, import_add_credential, list);
    return list;
}

static json_t *
import_answer(json_t *question, struct error *err)
{
    const struct oci_request r = {
        .reference = json_get_text(question, "image"),
        .directory = json_get_text(question, "directory"),
        .given_up = signals_came,
        .offline = json_get_bool(question, "offline")};
    CLEANUP(oci_release) struct oci_image image = {0};

    if (json_get_is(question, "ask", "yaml"))
        return yaml_load_foreign(json_get_text(question, "path"), err);
    if (json_get_is(question, "ask", "text"))
        return import_answer_text(json_get_text(question, "path"), err);
    if (json_get_is(question, "ask", "manifest"))
        return yaml_load_manifest(json_get_text(question, "path"),
                                  json_get_text(question, "text"), err);
    if (json_get_is(question, "ask", "image_path"))
        return json_stringn(r.reference,
                            oci_path_length(r.reference, r.directory));
    if (json_get_is(question, "ask", "credentials"))
        return import_answer_credentials(json_get_text(question, "text"));
    if (json_get_is(question, "ask", "secret"))
        return json_boolean(secrets_may_hold(
            json_get_text(question, "name"), json_get_text(question, "value"),
            json_get_bool(question, "private")));
    if (!json_get_is(question, "ask", "image"))
        return import_answer_variables(question, err);
    return oci_open(&r, &image, err) < 0
               ? NULL
               : json_pack("O?", json_object_get(image.facts, "config"));
}

/* ---- the import ---- */

/* Returns NULL if one is not UTF-8. */
static json_t *
import_words(const char *const *words)
{
    json_auto_t *list = json_array();

    for (; *words != NULL; words++)
        if (json_array_append_new(list, json_string(*words)) < 0)
            return NULL;
    return TAKE(list);
}

/* Returns NULL if it is not UTF-8. */
static json_t *
import_optional(const char *text)
{
    return text == NULL ? json_null() : json_string(text);
}

static json_t *
import_request(const struct compose_options *o)
{
    CLEANUP_FREE char *found = compose_find(o->files[0]);
    json_t *built_in = json_array();

    for (const struct system_entry *e = system_registry; e->system; e++)
        json_array_append_new(built_in, json_string(e->system->name));
    return json_pack("{s:b, s:o, s:o, s:o, s:o, s:s, s:o, s:b, s:O?, s:o, s:o}",
                     "manifests", compose_has_manifests(o->files[0]), "files",
                     import_words(o->files), "found", import_optional(found),
                     "env_file", import_optional(o->env_file), "profiles",
                     import_words(o->profiles), "output", o->output, "connect",
                     import_optional(o->connect), "pull", o->pull, "protocols",
                     protocol_table(), "built_in", built_in, "path_keys",
                     keys_list_paths(AT_TOP));
}

static bool
import_fits_line(const json_t *value)
{
    CLEANUP_FREE char *dump = json_dumps(value, 0);

    return (json_is_array(value) || json_object_get(value, "secret")) &&
           strlen(dump) <= IMPORT_FLOW_BYTES_MAX;
}

int
compose_import(const struct compose_options *o, struct compose_result *ret,
               struct error *err)
{
    json_auto_t *request = import_request(o);
    json_auto_t *output =
        python_call("systems/compose/main.py", request, import_answer, err);

    ret->yaml.max = ret->notes.max = SCENARIO_BYTES_MAX / 2;
    if (output == NULL)
        return -1;
    buf_puts(&ret->notes, json_get_text(output, "notes"));
    ret->refused_count = (unsigned)json_get_int(output, "refused");
    ret->files = json_incref(json_object_get(output, "files"));
    if (json_get_text(output, "question")[0] != '\0')
        ret->question = xstrdup(json_get_text(output, "question"));
    return yaml_write(json_object_get(output, "system"), import_fits_line,
                      &ret->yaml)
               ? 0
               : error_set(err, ERROR_CONFIG,
                           "the system.yaml would exceed %zu KiB",
                           ret->yaml.max >> 10);
}

void
compose_result_release(struct compose_result *r)
{
    buf_release(&r->yaml);
    buf_release(&r->notes);
    free(r->question);
    json_decref(r->files);
}
