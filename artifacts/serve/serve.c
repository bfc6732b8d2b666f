/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each request is checked (method, Host), the index brought up to date at most
 * once a second, and the page made as a whole; files and archives are sent as
 * they are read.
 *
 * What a bundle holds is data, perhaps of another machine: files are plain text
 * or bytes to a browser, and its own report.html runs in a sandbox, where it
 * has no part in this server's pages. Those render each report anew.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <microhttpd.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/page/page.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/serve.h"
#include "artifacts/serve/view.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/log.h"

static const char part_serve_css[] = {
#embed "serve.css"
    , 0};
static const char part_serve_js[] = {
#embed "serve.js"
    , 0};

#define SERVE_CONNECTIONS_MAX 64u
#define SERVE_IDLE_S 30u
#define SERVE_LOOK_NS NS_PER_S
#define SERVE_MEASURE_NS (NS_PER_S / 4)
#define SERVE_BLOCK (128u << 10)

static const char serve_policy[] =
    "default-src 'none'; style-src 'self'; script-src 'self'; connect-src "
    "'self'; img-src data:; form-action 'self'; base-uri 'none'; "
    "frame-ancestors 'none'";
static const char serve_report_policy[] =
    "sandbox allow-scripts; default-src 'none'; style-src 'unsafe-inline'; "
    "script-src 'unsafe-inline'; frame-ancestors 'none'";

struct serve {
    struct MHD_Daemon *daemon;
    struct runs_index *index;
    int dir;
    char *name;
    int64_t looked_ns;
    char *style, *script, *own_script;
    serve_gate_reader *read_gate;
    struct serve_tracker tracker;
};

/* ---- answers ---- */

static enum MHD_Result
serve_send(struct MHD_Connection *c, unsigned status, const char *type,
           const char *policy, struct MHD_Response *response)
{
    enum MHD_Result result;

    if (response == NULL)
        return MHD_NO;
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    MHD_add_response_header(response, "Content-Security-Policy", policy);
    MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    MHD_add_response_header(response, "Cross-Origin-Resource-Policy",
                            "same-origin");
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL,
                            "no-cache");
    result = MHD_queue_response(c, status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result
serve_text(struct MHD_Connection *c, const char *type, const char *text)
{
    return serve_send(c, MHD_HTTP_OK, type, serve_policy,
                      MHD_create_response_from_buffer(
                          strlen(text), (void *)text, MHD_RESPMEM_PERSISTENT));
}

static enum MHD_Result
serve_page(struct MHD_Connection *c, unsigned status, struct view *v)
{
    size_t len = v->out->len;

    return serve_send(c, status, "text/html; charset=utf-8", serve_policy,
                      MHD_create_response_from_buffer(len, buf_take(v->out),
                                                      MHD_RESPMEM_MUST_FREE));
}

static enum MHD_Result
serve_problem(struct MHD_Connection *c, unsigned status, struct view *v,
              const char *what)
{
    buf_reset(v->out);
    view_problem(v, what);
    return serve_page(c, status, v);
}

static enum MHD_Result
serve_redirect(struct MHD_Connection *c, const char *to)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);

    if (response != NULL)
        MHD_add_response_header(response, MHD_HTTP_HEADER_LOCATION, to);
    return serve_send(c, MHD_HTTP_FOUND, "text/plain", serve_policy, response);
}

/* 'url' is known to lack only its final slash. */
static enum MHD_Result
serve_add_slash(struct MHD_Connection *c, const char *url)
{
    CLEANUP(buf_release) struct buf to = {.max = VIEW_BYTES_MAX};

    view_link(&to, url);
    buf_puts(&to, "/");
    return serve_redirect(c, buf_text(&to));
}

/* ---- files ---- */

static bool
serve_ends(const char *path, const char *end)
{
    size_t len = strlen(path), tail = strlen(end);

    return len >= tail && strcmp(path + len - tail, end) == 0;
}

static const char *
serve_type(const char *path)
{
    static const char *const texts[] = {".json", ".jsonl", ".log", ".md",
                                        ".sh",   ".txt",   ".xml", ".yaml"};

    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (serve_ends(path, texts[i]))
            return "text/plain; charset=utf-8";
    return "application/octet-stream";
}

static enum MHD_Result
serve_file(struct serve *s, struct MHD_Connection *c, struct view *v,
           const char *path, bool is_report)
{
    int fd = files_open(s->dir, path);
    struct MHD_Response *response = NULL;
    struct stat st;

    if (fd < 0)
        return serve_problem(c, MHD_HTTP_NOT_FOUND, v,
                             "The bundle names this file and does not have "
                             "it.");
    if (fstat(fd, &st) == 0)
        response = MHD_create_response_from_fd64((uint64_t)st.st_size, fd);
    if (response == NULL)
        close(fd);
    return serve_send(c, MHD_HTTP_OK,
                      is_report ? "text/html; charset=utf-8" : serve_type(path),
                      is_report ? serve_report_policy : serve_policy, response);
}

static ssize_t
serve_archive_read(void *cls, uint64_t position, char *to, size_t max)
{
    ssize_t len = files_archive_read(cls, to, max);

    (void)position;
    return len > 0    ? len
           : len == 0 ? MHD_CONTENT_READER_END_OF_STREAM
                      : MHD_CONTENT_READER_END_WITH_ERROR;
}

static void
serve_archive_free(void *cls)
{
    files_archive_free(cls);
}

static enum MHD_Result
serve_download(struct serve *s, struct MHD_Connection *c, struct view *v,
               const char *bundle)
{
    const char *slash = strrchr(bundle, '/');
    struct error err = {0};
    struct MHD_Response *response;
    struct files_archive *a;
    char disposition[320];
    bool finished;
    json_t *files = files_list(s->dir, bundle, &finished);

    if (!finished) {
        json_decref(files);
        return serve_problem(c, MHD_HTTP_CONFLICT, v,
                             "The run is not finished: there is no whole "
                             "bundle yet.");
    }
    a = files_archive_new(s->dir, bundle, files, &err);
    if (a == NULL)
        return serve_problem(c, MHD_HTTP_INTERNAL_SERVER_ERROR, v, err.text);
    response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, SERVE_BLOCK,
                                                 serve_archive_read, a,
                                                 serve_archive_free);
    /* The name came decoded from the request and is one of a directory. */
    snprintf(disposition, sizeof(disposition), "attachment");
    if (slash != NULL &&
        slash[1 + strspn(slash + 1, "0123456789abcdefTZ-")] == '\0')
        snprintf(disposition, sizeof(disposition),
                 "attachment; filename=\"%s.tar.gz\"", slash + 1);
    if (response != NULL)
        MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_DISPOSITION,
                                disposition);
    return serve_send(c, MHD_HTTP_OK, "application/gzip", serve_policy,
                      response);
}

/* ---- a run ---- */

static bool
serve_knows(struct serve *s, const char *path)
{
    sqlite3_stmt *row = runs_index_prepare(
        s->index, "SELECT 1 FROM run WHERE path = ?1 AND status != 'foreign'",
        &path, 1);
    bool ret = sqlite3_step(row) == SQLITE_ROW;

    sqlite3_finalize(row);
    return ret;
}

/* "PATH/" is the run's page, "PATH/FILE" a file: PATH is a run that we know. */
static enum MHD_Result
serve_run(struct serve *s, struct MHD_Connection *c, struct view *v,
          const char *rest)
{
    CLEANUP_FREE char *path = xstrdup(rest);
    CLEANUP(buf_release) struct buf campaign = {.max = VIEW_BYTES_MAX};
    enum MHD_Result result;
    char *file = path;
    json_t *files;
    bool finished;

    /* A bundle's own report.html links to that of its gate or hunt. */
    if (view_put_page_url(v, rest, &campaign))
        return serve_redirect(c, buf_text(&campaign));
    if (view_is_campaign_file(v, rest))
        return serve_file(s, c, v, rest, false);
    do {
        file = strchr(file, '/');
        if (file == NULL)
            return serve_problem(c, MHD_HTTP_NOT_FOUND, v,
                                 "There is no such run.");
        *file = '\0';
        if (serve_knows(s, path))
            break;
        *file++ = '/';
    } while (true);
    file++;
    files = files_list(s->dir, path, &finished);
    if (*file == '\0') {
        view_run(v, path, files);
        result = serve_page(c, MHD_HTTP_OK, v);
    } else if (string_is(file, PAGE_HISTORY) && view_can_read(v, path, files)) {
        view_history(v, path);
        result = serve_page(c, MHD_HTTP_OK, v);
    } else if (json_array_find(files, "path", file) != NULL) {
        result = serve_file(s, c, v, rest, strcmp(file, PAGE_FILE) == 0);
    } else {
        result = serve_problem(c, MHD_HTTP_NOT_FOUND, v,
                               "The bundle has no such file.");
    }
    json_decref(files);
    return result;
}

/* ---- requests ---- */

bool
serve_is_called(const char *host, const char *name)
{
    struct in6_addr address;
    char text[256];
    size_t len;

    if (host == NULL || strlen(host) >= sizeof(text))
        return false;
    snprintf(text, sizeof(text), "%s", host);
    if (text[0] == '[') {
        len = strcspn(text, "]");
        if (text[len] == '\0' || strchr(":", text[len + 1]) == NULL)
            return false;
        text[len] = '\0';
        return inet_pton(AF_INET6, text + 1, &address) == 1;
    }
    text[strcspn(text, ":")] = '\0';
    return inet_pton(AF_INET, text, &address) == 1 ||
           strcasecmp(text, "localhost") == 0 ||
           (name != NULL && strcasecmp(text, name) == 0);
}

static enum MHD_Result
serve_collect(void *cls, enum MHD_ValueKind kind, const char *name,
              const char *value)
{
    struct query *q = cls;

    (void)kind;
    if (q->count < QUERY_ITEMS_MAX) {
        q->items[q->count].name = name;
        q->items[q->count++].value = value;
    }
    return MHD_YES;
}

static enum MHD_Result
serve_route(struct serve *s, struct MHD_Connection *c, struct view *v,
            const char *url)
{
    static const struct {
        const char *url;
        void (*view)(struct view *);
    } pages[] = {{"/", view_list},
                 {"/trends", view_trends},
                 {"/compare", view_compare},
                 {"/gates", view_gates},
                 {"/hunts", view_hunts}};

    for (size_t i = 0; i < ARRAY_LEN(pages); i++) {
        size_t len = strlen(pages[i].url);

        if (strncmp(url, pages[i].url, len) != 0 ||
            (url[len] != '\0' && strcmp(url + len, "/") != 0))
            continue;
        pages[i].view(v);
        return serve_page(c, MHD_HTTP_OK, v);
    }
    if (strcmp(url, "/style.css") == 0)
        return serve_text(c, "text/css; charset=utf-8", s->style);
    if (strcmp(url, "/serve.js") == 0)
        return serve_text(c, "text/javascript; charset=utf-8", s->own_script);
    if (strcmp(url, "/report.js") == 0)
        return serve_text(c, "text/javascript; charset=utf-8", s->script);
    if (strcmp(url, "/plots.js") == 0)
        return serve_text(c, "text/javascript; charset=utf-8",
                          page_parts.uplot_js);
    if ((strncmp(url, "/gates/", 7) == 0 || strncmp(url, "/hunts/", 7) == 0) &&
        strlen(url) > 7) {
        bool slash = serve_ends(url, "/");
        CLEANUP_FREE char *name = strndup(url + 7, strlen(url) - 7 - slash);

        if (name != NULL &&
            view_campaign(v, url[1] == 'g' ? "gate" : "hunt", name))
            return slash ? serve_page(c, MHD_HTTP_OK, v)
                         : serve_add_slash(c, url);
    }
    if (strncmp(url, "/runs/", 6) == 0 && serve_knows(s, url + 6))
        return serve_add_slash(c, url);
    if (strncmp(url, "/runs/", 6) == 0)
        return serve_run(s, c, v, url + 6);
    if (strncmp(url, "/download/", 10) == 0 && serve_ends(url, ".tar.gz")) {
        CLEANUP_FREE char *bundle =
            strndup(url + 10, strlen(url) - 10 - strlen(".tar.gz"));

        if (bundle != NULL && serve_knows(s, bundle))
            return serve_download(s, c, v, bundle);
    }
    return serve_problem(c, MHD_HTTP_NOT_FOUND, v, "There is no such page.");
}

static void
serve_look(struct serve *s)
{
    int64_t now = clock_now_ns(clock_monotonic());
    struct error err = {0};

    if (now - s->looked_ns < SERVE_LOOK_NS)
        return;
    if (runs_index_refresh(s->index, &err) < 0)
        log_warning("serve", "%s, continuing", err.text);
    runs_index_measure(s->index, SERVE_MEASURE_NS);
    s->looked_ns = clock_now_ns(clock_monotonic());
}

static enum MHD_Result
serve_access(void *cls, struct MHD_Connection *c, const char *url,
             const char *method, const char *version, const char *data,
             size_t *size, void **state)
{
    struct serve *s = cls;
    struct query query = {.count = 0};
    struct buf out;
    struct view v = {.index = s->index,
                     .dir = s->dir,
                     .query = &query,
                     .out = &out,
                     .tracker = s->tracker,
                     .read_gate = s->read_gate};
    enum MHD_Result result;

    (void)version;
    (void)data;
    if (*state == NULL) { /* only the headers are there */
        *state = s;
        return MHD_YES;
    }
    if (*size > 0) {
        *size = 0;
        return MHD_YES;
    }
    buf_init(&out, VIEW_BYTES_MAX);
    MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, serve_collect, &query);
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 &&
        strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        result = serve_problem(c, MHD_HTTP_METHOD_NOT_ALLOWED, &v,
                               "This server is for reading only.");
    } else if (!serve_is_called(MHD_lookup_connection_value(
                                    c, MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST),
                                s->name)) {
        result = serve_problem(c, MHD_HTTP_MISDIRECTED_REQUEST, &v,
                               "This server is called by another name: by its "
                               "address, localhost, or what 'ordeal serve "
                               "--name' says.");
    } else {
        serve_look(s);
        result = serve_route(s, c, &v, url);
    }
    buf_release(&out);
    return result;
}

/* ---- life ---- */

static int
serve_listen(const struct serve_options *o, struct error *err)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)o->port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6,
                              .sin6_port = htons((uint16_t)o->port)};
    bool is_v4 = inet_pton(AF_INET, o->address, &v4.sin_addr) == 1;
    int one = 1, fd;

    if (!is_v4 && inet_pton(AF_INET6, o->address, &v6.sin6_addr) != 1)
        return error_set(
            err, ERROR_CONFIG,
            "'%s' is not the address of an interface, such as 127.0.0.1 or ::1",
            o->address);
    fd = socket(is_v4 ? AF_INET : AF_INET6,
                SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socket");
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    if (bind(fd, is_v4 ? (struct sockaddr *)&v4 : (struct sockaddr *)&v6,
             is_v4 ? sizeof(v4) : sizeof(v6)) == 0 &&
        listen(fd, 128) == 0)
        return fd;
    error_errno(err, ERROR_ENVIRONMENT, errno, "%s port %" PRIu64, o->address,
                o->port);
    close(fd);
    return -1;
}

struct serve *
serve_start(const struct serve_options *o, struct error *err)
{
    struct serve *s = xcalloc(1, sizeof(*s));
    int fd = -1;

    s->dir = -1;
    s->tracker = o->tracker;
    s->read_gate = o->read_gate;
    s->script = page_script();
    s->own_script = xasprintf("%s%s", page_parts.commands_js, part_serve_js);
    s->name = o->name == NULL ? NULL : xstrdup(o->name);
    s->style = xasprintf("%s%s%s", page_parts.uplot_css, page_parts.page_css,
                         part_serve_css);
    s->index = runs_index_open(o->dir, err);
    if (s->index != NULL)
        s->dir =
            open(runs_index_dir(s->index), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->index != NULL && s->dir < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", o->dir);
    if (s->dir >= 0)
        fd = serve_listen(o, err);
    if (fd >= 0 && runs_index_refresh(s->index, err) == 0) {
        s->daemon = MHD_start_daemon(
            MHD_USE_EPOLL_INTERNAL_THREAD, 0, NULL, NULL, serve_access, s,
            MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT,
            SERVE_CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT, SERVE_IDLE_S,
            MHD_OPTION_END);
        if (s->daemon != NULL)
            return s;
        error_set(err, ERROR_ENVIRONMENT, "libmicrohttpd does not start");
    }
    if (fd >= 0)
        close(fd);
    serve_stop(s);
    return NULL;
}

void
serve_stop(struct serve *s)
{
    if (s == NULL)
        return;
    if (s->daemon != NULL)
        MHD_stop_daemon(s->daemon);
    if (s->dir >= 0)
        close(s->dir);
    runs_index_free(s->index);
    free(s->style);
    free(s->script);
    free(s->own_script);
    free(s->name);
    free(s);
}

unsigned
serve_port(const struct serve *s)
{
    const union MHD_DaemonInfo *info =
        MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_LISTEN_FD);
    struct sockaddr_in6 address = {0};
    socklen_t len = sizeof(address);

    if (info == NULL ||
        getsockname(info->listen_fd, (struct sockaddr *)&address, &len) < 0)
        return 0;
    /* The port stands at the same place in both families. */
    return ntohs(address.sin6_port);
}
