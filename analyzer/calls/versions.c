/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/calls/versions.h"
#include "analyzer/formats/version.h"
#include "base/cleanup.h"

/* With this bit, a position is the value number of a version's text. */
#define POSITION_TEXT (UINT64_C(1) << 63)

struct ranked {
    struct commit_version version;
    uint32_t call;
};

uint64_t
versions_position(struct calls *c, const struct record *end)
{
    char text[VERSIONS_TEXT_SIZE];
    const char *version = end->version;

    if (version == NULL && (end->position < POSITION_TEXT ||
                            end->position == RECORD_POSITION_NONE))
        return end->position;
    if (version == NULL) {
        snprintf(text, sizeof(text), "%" PRIu64, end->position);
        version = text;
    }
    return POSITION_TEXT | value_of_text(c, version, strlen(version));
}

const char *
versions_text(const struct calls *c, uint64_t position,
              char buf[static VERSIONS_TEXT_SIZE])
{
    size_t len;

    if (c->versions != NULL)
        position = c->versions[position];
    if (position >= POSITION_TEXT)
        return value_to_text(c, (uint32_t)position, &len)
                   ?: value_print(c, (uint32_t)position, buf,
                                  VERSIONS_TEXT_SIZE);
    snprintf(buf, VERSIONS_TEXT_SIZE, "%" PRIu64, position);
    return buf;
}

static bool
versions_are_integers(const struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++)
        if (c->position[i] >= POSITION_TEXT &&
            c->position[i] != RECORD_POSITION_NONE)
            return false;
    return true;
}

static int
ranked_compare(const void *a, const void *b)
{
    return version_order(&((const struct ranked *)a)->version,
                         &((const struct ranked *)b)->version);
}

int
versions_rank(struct calls *c, struct error *err)
{
    static const char *const kinds[] = {[VERSION_NUMBER] = "a number",
                                        [VERSION_TIME] = "a time",
                                        [VERSION_LSN] = "an LSN"};
    CLEANUP_FREE struct ranked *all = NULL;
    char text[VERSIONS_TEXT_SIZE];
    uint32_t count = 0;

    if (versions_are_integers(c))
        return 0;
    all = xcalloc(c->count, sizeof(*all));
    for (uint32_t i = 0; i < c->count; i++) {
        struct commit_version *v = &all[count].version;

        if (c->position[i] == RECORD_POSITION_NONE)
            continue;
        if (!version_parse(versions_text(c, c->position[i], text), v))
            return error_set(
                err, ERROR_CONFIG,
                "%u: --version-order: '%.40s' must be a non-negative number "
                "with at most %d digits on each side of the point, an RFC 3339 "
                "time with its offset, or an LSN",
                c->end_line[i], c->reading.version_order, VERSION_DIGITS_MAX);
        all[count++].call = i;
        if (v->kind != all->version.kind)
            return error_set(
                err, ERROR_CONFIG,
                "%u: --version-order: '%.40s' is %s, but %s on line %u",
                c->end_line[i], c->reading.version_order, kinds[v->kind],
                kinds[all->version.kind], c->end_line[all->call]);
    }
    qsort(all, count, sizeof(*all), ranked_compare);
    c->versions = xcalloc(count, sizeof(*c->versions));
    for (uint32_t i = 0, rank = 0; i < count; i++) {
        rank += i > 0 && ranked_compare(&all[i - 1], &all[i]) != 0;
        c->versions[rank] = c->position[all[i].call];
        c->position[all[i].call] = rank;
    }
    return 0;
}
