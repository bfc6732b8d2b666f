/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/glance.h"
#include "base/text/terminal.h"

#define GLANCE_ELLIPSIS " ..."
#define GLANCE_MORE " and 99 more"

static const enum property glance_leading[] = {PROPERTY_DUPLICATE_EXECUTION,
                                               PROPERTY_DOUBLE_ALLOCATION,
                                               PROPERTY_STALE_READ};

/* ---- properties ---- */

/* Returns the property's first item in that state, in any workload. */
static const struct result_property *
glance_find(const struct workload_result *r, const char *id,
            enum property_state state)
{
    FOR_EACH (p, r->properties)
        if (p->state == state && string_is(p->property, id))
            return p;
    return NULL;
}

static bool
glance_has_held(const struct workload_result *r,
                const struct result_property *p)
{
    return p->state == PROPERTY_HELD && p->text != NULL &&
           property_find(p->property) != PROPERTY_FUNCTIONS &&
           glance_find(r, p->property, PROPERTY_VIOLATED) == NULL &&
           glance_find(r, p->property, PROPERTY_UNKNOWN) == NULL;
}

/* An item with another text claims less than its property. 'room' is for the
 * whole text; the faults are left out if they exceed it. */
static void
glance_put_evidence(struct buf *out, const struct workload_result *r,
                    const struct property_info *info, size_t room)
{
    CLEANUP(buf_release) struct buf faults = {.max = PROPERTIES_TEXT_MAX};
    CLEANUP(strings_release) struct strings names = {0};
    size_t start = out->len;
    int64_t total = 0;

    FOR_EACH (p, r->properties) {
        if (p->state != PROPERTY_HELD || !string_is(p->text, info->text))
            continue;
        total += p->opportunities;
        FOR_EACH (fault, p->by_fault)
            if (fault->value > 0 &&
                !string_is(fault->name, PROPERTY_NO_FAULT) &&
                strings_add(&names, fault->name))
                buf_printf(&faults, "%s%s", faults.len > 0 ? ", " : "",
                           fault->name);
    }
    if (total == 0) {
        buf_printf(out, "partly tested: %s",
                   glance_find(r, info->id, PROPERTY_HELD)->text ?: "");
        return;
    }
    buf_printf(out, "none in %" PRId64 " %s", total,
               total == 1 ? "opportunity" : "opportunities");
    if (names.count > 0 &&
        out->len - start + faults.len + strlen(" ()") <= room)
        buf_printf(out, " (%s)", buf_text(&faults));
    else if (names.count > 1)
        buf_printf(out, " (%zu kinds of fault)", names.count);
}

static bool
glance_is_leading(const struct result_property *p)
{
    for (size_t i = 0; i < ARRAY_LEN(glance_leading); i++)
        if (property_find(p->property) == glance_leading[i])
            return true;
    return false;
}

static void
glance_put_violated(struct buf *out, const struct workload_result *r,
                    size_t width)
{
    CLEANUP(buf_release) struct buf line = {.max = PROPERTIES_TEXT_MAX};
    CLEANUP(strings_release) struct strings seen = {0};
    CLEANUP_FREE char *cut = NULL;

    FOR_EACH (p, r->properties)
        if (p->state == PROPERTY_VIOLATED && p->text != NULL &&
            !glance_is_leading(p) && strings_add(&seen, p->text))
            buf_printf(&line, "%s%s",
                       line.len > 0 ? ", " : "  other violations     ",
                       property_subject(p->text));
    cut = terminal_cut(buf_text(&line), width);
    if (line.len > 0)
        buf_printf(out, "%s\n", cut);
}

static void
glance_put_anomaly(struct buf *out, const struct workload_result *r,
                   const struct property_info *info, size_t width)
{
    size_t start = out->len;

    buf_printf(out, "  %-19s  ", property_subject(info->text));
    if (glance_find(r, info->id, PROPERTY_VIOLATED) != NULL)
        buf_puts(out, "FOUND");
    else if (glance_find(r, info->id, PROPERTY_UNKNOWN) != NULL)
        buf_puts(out, "undecided");
    else if (glance_find(r, info->id, PROPERTY_HELD) != NULL)
        glance_put_evidence(out, r, info, width - MIN(width, out->len - start));
    else if (result_property(r, info->id) != NULL)
        buf_puts(out, "not tested");
    else
        buf_puts(out, "not applicable");
    buf_puts(out, "\n");
}

void
glance_put_anomalies(struct buf *out, const struct workload_result *r,
                     size_t width)
{
    for (size_t i = 0; i < ARRAY_LEN(glance_leading); i++)
        glance_put_anomaly(out, r, property_info(glance_leading[i]), width);
    glance_put_violated(out, r, width);
}

void
glance_put_ranked(struct buf *out, const struct workload_result *r,
                  size_t width)
{
    CLEANUP(strings_release) struct strings seen = {0};

    FOR_EACH (p, r->properties)
        if (p->state == PROPERTY_VIOLATED && p->text != NULL &&
            !glance_is_leading(p) && strings_add(&seen, p->text))
            buf_printf(out, "  %-19s  FOUND\n", property_subject(p->text));
    for (int rank = 0; rank < 3; rank++)
        for (size_t i = 0; i < ARRAY_LEN(glance_leading); i++) {
            const struct property_info *info = property_info(glance_leading[i]);

            if (rank == (glance_find(r, info->id, PROPERTY_VIOLATED) != NULL ? 0
                         : result_property(r, info->id) != NULL              ? 1
                                                                : 2))
                glance_put_anomaly(out, r, info, width);
        }
}

static void
glance_put_excused(struct buf *out, const struct workload_result *r, int indent)
{
    FOR_EACH (p, r->properties) {
        if (!glance_has_held(r, p) || p->obligations.excused == 0)
            continue;
        buf_printf(out, "%-*s%s", indent, "", p->text);
        obligations_put(out, ": ", &p->obligations);
        buf_puts(out, "\n");
    }
}

void
glance_put_others(struct buf *out, const struct workload_result *r,
                  size_t width, int indent)
{
    CLEANUP(strings_release) struct strings texts = {0};
    size_t start = out->len, shown = 1;

    FOR_EACH (p, r->properties)
        if (glance_has_held(r, p) && !glance_is_leading(p))
            strings_add(&texts, p->text);
    if (texts.count == 0)
        return;
    buf_printf(out, "%-*s%s", indent, "held", texts.items[0]);
    while (shown < texts.count && out->len - start +
                                          strlen(texts.items[shown]) +
                                          strlen(", " GLANCE_MORE) <=
                                      width)
        buf_printf(out, ", %s", texts.items[shown++]);
    if (shown < texts.count)
        buf_printf(out, " and %zu more", texts.count - shown);
    buf_puts(out, "\n");
    glance_put_excused(out, r, indent);
}

/* held_put_untested() has a line for partitions and restarts. */
void
glance_list_exceptions(struct buf *out, const struct workload_result *r)
{
    CLEANUP(strings_release) struct strings seen = {0};

    FOR_EACH (p, r->properties) {
        CLEANUP(buf_release) struct buf text = {.max = PROPERTIES_TEXT_MAX};

        FOR_EACH (part, p->untested_for) {
            if (!glance_has_held(r, p) ||
                string_is(part, PROPERTY_PARTITIONS) ||
                string_is(part, PROPERTY_RESTARTS))
                continue;
            if (text.len == 0)
                buf_printf(&text, "%s for %s", property_subject(p->text), part);
            else
                buf_printf(&text, ", %s", part);
        }
        if (text.len > 0 && !string_is(p->workload ?: "",
                                       r->properties.items[0]->workload ?: ""))
            buf_printf(&text, " (%s)", p->workload ?: "");
        if (text.len > 0 && strings_add(&seen, buf_text(&text)))
            buf_printf(out, "%s%s", seen.count == 1 ? "" : "; ",
                       buf_text(&text));
    }
}

/* ---- the screen ---- */

struct glance_lines {
    struct strings all;
    size_t shown;
    size_t whole; /* the first ones, which stay or go together */
};

/* The terminal itself wraps a path that is longer than a row. */
static size_t
glance_count_rows(const char *line, size_t width)
{
    return width == 0 ? 1 : MAX(1, howmany(strlen(line), width));
}

/* Returns the part with the most lines for its weight, or 'count'. A part keeps
 * its beginning while another has more, and the lightest loses that first. */
static size_t
glance_choose_cut(const struct glance_part *parts,
                  const struct glance_lines *lines, size_t count)
{
    size_t most = count;

    for (size_t i = 0; i < count; i++)
        if (parts[i].weight > 0 && lines[i].shown > MAX(1, lines[i].whole) &&
            (most == count || lines[i].shown * parts[most].weight >=
                                  lines[most].shown * parts[i].weight))
            most = i;
    if (most < count)
        return most;
    for (size_t i = 0; i < count; i++)
        if (parts[i].weight > 0 && lines[i].shown > 0 &&
            parts[i].rest_label == NULL &&
            (most == count || parts[i].weight <= parts[most].weight))
            most = i;
    return most;
}

static void
glance_put_lines(struct buf *out, const struct glance_lines *lines,
                 size_t width)
{
    for (size_t i = 0; i < lines->shown; i++) {
        bool is_cut = i + 1 == lines->shown && i + 1 < lines->all.count &&
                      i >= lines->whole;
        CLEANUP_FREE char *marked =
            xasprintf("%s" GLANCE_ELLIPSIS, lines->all.items[i]);
        CLEANUP_FREE char *cut = terminal_cut(marked, width);

        buf_printf(out, "%s\n", is_cut ? cut : lines->all.items[i]);
    }
}

/* The further rows of an entry are indented. */
static void
glance_put_entries(struct buf *out, const struct glance_lines *lines,
                   const char *label)
{
    size_t kept = lines->shown - 1, rest = 0;

    while (kept > 0 && lines->all.items[kept][0] == ' ')
        kept--;
    for (size_t i = 0; i < lines->all.count; i++)
        if (i < kept)
            buf_printf(out, "%s\n", lines->all.items[i]);
        else
            rest += lines->all.items[i][0] != ' ';
    buf_printf(out, "%s see the report for %zu %s%s\n", label, rest,
               kept > 0 ? "more " : "", rest == 1 ? "entry" : "entries");
}

/* Appends the rows of the text from 'start' up to 'end'. */
static void
glance_wrap(struct strings *rows, const char *start, const char *end,
            size_t width, size_t indent)
{
    CLEANUP_FREE char *own = xasprintf("%.*s", (int)(end - start), start);
    CLEANUP_FREE char *text =
        width == 0 ? xstrdup(own) : terminal_wrapped(own, width, indent);

    for (char *rest = text; rest != NULL && *rest != '\0';)
        strings_append(rows, strsep(&rest, "\n"));
}

/* Keeps the first row of each entry. Returns how many rows that saves. */
static size_t
glance_shorten_entries(struct glance_lines *lines, size_t width)
{
    size_t saved = 0;

    for (size_t i = lines->shown; i-- > 1;) {
        CLEANUP_FREE char *marked = NULL, *cut = NULL;

        if (lines->all.items[i][0] != ' ')
            continue;
        saved += glance_count_rows(lines->all.items[i], width);
        free(list_remove(&lines->all.list, i));
        lines->shown--;
        if (lines->all.items[i - 1][0] == ' ')
            continue;
        marked = xasprintf("%s" GLANCE_ELLIPSIS, lines->all.items[i - 1]);
        cut = terminal_cut(marked, width);
        string_set(&lines->all.items[i - 1], cut);
    }
    return saved;
}

void
glance_fit(struct buf *out, const struct glance_part *parts, size_t count,
           struct glance_space space)
{
    CLEANUP_FREE struct glance_lines *lines = xcalloc(count, sizeof(*lines));
    const size_t most = space.is_brief ? GLANCE_BRIEF_ROWS : GLANCE_ROWS;
    const size_t width = space.width, indent = space.indent;
    size_t rows = 0, i;

    for (i = 0; i < count; i++) {
        const char *text = buf_text(&parts[i].text);
        const char *rest = text + parts[i].whole_len;

        glance_wrap(&lines[i].all, text, rest, width, indent);
        lines[i].whole = lines[i].all.count;
        glance_wrap(&lines[i].all, rest, strchr(rest, '\0'), width, indent);
        FOR_EACH (line, lines[i].all)
            rows += glance_count_rows(line, width);
        lines[i].shown = lines[i].all.count;
    }
    for (i = 0; i < count && rows > most; i++)
        while (parts[i].optional && lines[i].shown > 0)
            rows -=
                glance_count_rows(lines[i].all.items[--lines[i].shown], width);
    for (i = 0; i < count && rows > most; i++)
        if (space.is_brief && parts[i].rest_label != NULL)
            rows -= glance_shorten_entries(&lines[i], width);
    while (rows > most && (i = glance_choose_cut(parts, lines, count)) < count)
        do
            rows -=
                glance_count_rows(lines[i].all.items[--lines[i].shown], width);
        while (lines[i].shown > 0 && lines[i].shown < lines[i].whole);
    for (i = 0; i < count; i++) {
        if (parts[i].rest_label != NULL && lines[i].shown < lines[i].all.count)
            glance_put_entries(out, &lines[i], parts[i].rest_label);
        else
            glance_put_lines(out, &lines[i], width);
        strings_release(&lines[i].all);
    }
}
