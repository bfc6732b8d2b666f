/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/requests/text.h"
#include "systems/requests/url.h"

static const char *
url_group(struct mempool *p, const struct match *m, unsigned index)
{
    return mempool_copy(p, m->group[index].text ?: "", m->group[index].len);
}

static void
url_split_authority(struct mempool *p, struct url *u)
{
    const char *at = strrchr(u->authority, '@');
    const char *host = at == NULL ? u->authority : at + 1, *port;
    size_t len = *host == '[' ? strcspn(++host, "]") : strcspn(host, ":");

    u->host = text_lower(p, (struct span){host, len});
    port = strchr(host + len, ':');
    if (port == NULL || *++port == '\0')
        u->port = URL_NO_PORT;
    else if (!text_is_digits(text_span(port)) ||
             (u->port = strtol(port, NULL, 10)) > UINT16_MAX)
        u->port = URL_BAD_PORT;
}

struct url
url_split(struct mempool *p, const char *text)
{
    struct match m = {0};
    SCOPED_BUF(clean);
    struct url u;

    while (*text > 0 && *text <= ' ')
        text++;
    pattern_replace(&clean, PATTERN("[\t\r\n]+"), text, strlen(text), "");
    if (!pattern_next(PATTERN("(?s)^(?:([A-Za-z][A-Za-z0-9+.-]*):)?"
                              "(?://([^/?#]*))?([^?#]*)(?:\\?([^#]*))?"
                              "(?:#(.*))?"),
                      buf_text(&clean), clean.len, &m))
        m = (struct match){0};
    u = (struct url){.scheme = text_lower(p, text_span(url_group(p, &m, 1))),
                     .authority = url_group(p, &m, 2),
                     .path = url_group(p, &m, 3),
                     .query = url_group(p, &m, 4),
                     .fragment = url_group(p, &m, 5)};
    url_split_authority(p, &u);
    return u;
}

/* A relative path also loses its empty segments. */
static const char *
url_merge_paths(struct mempool *p, const char *base, const char *path)
{
    const char *slash = strrchr(base, '/');
    bool relative = path[0] != '/';
    char *rest =
        relative ? mempool_printf(p, "%.*s/%s", slash ? (int)(slash - base) : 0,
                                  base, path)
                 : mempool_printf(p, "%s", path);
    char *merged = mempool_alloc(p, strlen(rest) + 3, 1), *end = merged;

    for (rest += rest[0] == '/'; rest != NULL;) {
        const char *segment = strsep(&rest, "/");

        if (strcmp(segment, "..") == 0)
            end = memrchr(merged, '/', (size_t)(end - merged)) ?: merged;
        if (text_is_among(segment, ". .."))
            end = stpcpy(end, rest == NULL ? "/" : "");
        else if (!relative || segment[0] != '\0' || rest == NULL)
            end = stpcpy(stpcpy(end, "/"), segment);
    }
    return merged;
}

const char *
url_join(struct mempool *p, const char *base, const char *link)
{
    struct url b = url_split(p, base), u = url_split(p, link);

    if (link[0] == '\0')
        return base;
    if (u.scheme[0] != '\0' && strcmp(u.scheme, b.scheme) != 0)
        return link;
    if (u.authority[0] == '\0') {
        u.authority = b.authority;
        if (u.path[0] == '\0' && u.query[0] == '\0')
            u.query = b.query;
        u.path = u.path[0] ? url_merge_paths(p, b.path, u.path) : b.path;
    }
    return mempool_printf(p, "%s://%s%s%s%s%s%s", b.scheme, u.authority, u.path,
                          u.query[0] ? "?" : "", u.query,
                          u.fragment[0] ? "#" : "", u.fragment);
}

const char *
url_target(struct mempool *p, const struct url *u)
{
    const char *target = mempool_printf(p, "%s%s%s", u->path[0] ? u->path : "/",
                                        u->query[0] ? "?" : "", u->query);
    SCOPED_BUF(quoted);

    text_put_quoted(&quoted, target, strlen(target), "%/:=&?~+!$,;'@()*[]");
    return mempool_take(p, &quoted);
}
