/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/functions.h"

#include <inttypes.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "devices/tracer/record.h"

constexpr size_t FUNCTIONS_UNITS_IN_LINE = 3;
/* A page shows so many; the list has all. */
constexpr size_t FUNCTIONS_UNITS_IN_TABLE = 40;
constexpr size_t FUNCTIONS_NAMES_IN_ROW = 4;

struct listed {
    const struct function *function;
    uint8_t flags;
};

struct tally {
    size_t count, never, faulted;
};

/* A run of the listing. */
struct unit {
    const struct listed *first;
    struct tally tally;
};

/* The functions of one program, the user's own first. */
struct listing {
    struct listed *items;
    size_t count;
    struct unit *units; /* those with most that never ran come first */
    size_t unit_count;
    struct tally by_origin[FUNCTION_STANDARD];
};

/* ---- the listing ---- */

static int
functions_compare(const void *pa, const void *pb)
{
    const struct function *a = ((const struct listed *)pa)->function;
    const struct function *b = ((const struct listed *)pb)->function;

    return (int)a->origin - (int)b->origin
               ?: strcmp(a->unit, b->unit)
               ?: strcmp(a->file, b->file)
               ?: (a->line > b->line) - (a->line < b->line)
               ?: strcmp(a->name, b->name);
}

static int
functions_compare_units(const void *pa, const void *pb)
{
    const struct unit *a = pa, *b = pb;

    return (int)a->first->function->origin - (int)b->first->function->origin
               ?: (a->tally.never < b->tally.never) -
                      (a->tally.never > b->tally.never)
               ?: functions_compare(a->first, b->first);
}

/* A macro can put several functions on one line. */
static bool
functions_are_same(const struct function *a, const struct function *b)
{
    size_t len = strcspn(a->name + 1, "<[") + 1;

    return a->line == b->line && strcmp(a->file, b->file) == 0 &&
           strncmp(a->name, b->name, len + 1) == 0 &&
           (a->line != 0 || strcmp(a->name, b->name) == 0);
}

static bool
functions_never_ran(const struct listed *l)
{
    return (l->flags & FUNCTION_RAN) == 0;
}

static bool
functions_needed_fault(const struct listed *l)
{
    return (l->flags & FUNCTION_RAN) == FUNCTION_AFTER_FAULT;
}

static void
functions_add_to(struct tally *t, const struct listed *l)
{
    t->count++;
    t->never += functions_never_ran(l);
    t->faulted += functions_needed_fault(l);
}

static struct listing
functions_list(const struct recorded_program *p)
{
    struct listing all = {
        .items = xcalloc(p->table.count + 1, sizeof(*all.items)),
        .units = xcalloc(p->table.count + 1, sizeof(*all.units))};
    size_t count = 0;

    for (size_t i = 0; i < p->table.count; i++)
        if (p->table.items[i].origin != FUNCTION_STANDARD &&
            !function_is_closure(&p->table.items[i]))
            all.items[count++] =
                (struct listed){&p->table.items[i], p->flags[i]};
    qsort(all.items, count, sizeof(*all.items), functions_compare);
    for (const struct listed *l = all.items; l < all.items + count; l++)
        if (all.count > 0 &&
            functions_are_same(all.items[all.count - 1].function, l->function))
            all.items[all.count - 1].flags |= l->flags;
        else
            all.items[all.count++] = *l;
    for (const struct listed *l = all.items; l < all.items + all.count; l++) {
        if (l == all.items || l->function->origin != l[-1].function->origin ||
            strcmp(l->function->unit, l[-1].function->unit) != 0)
            all.units[all.unit_count++].first = l;
        functions_add_to(&all.units[all.unit_count - 1].tally, l);
        functions_add_to(&all.by_origin[l->function->origin], l);
    }
    qsort(all.units, all.unit_count, sizeof(*all.units),
          functions_compare_units);
    return all;
}

static void
functions_release(struct listing *all)
{
    free(all->items);
    free(all->units);
}

/* ---- the report ---- */

static void
functions_put_names(struct buf *out, const struct unit *u)
{
    size_t shown = 0;

    for (const struct listed *l = u->first; l < u->first + u->tally.count;
         l++) {
        const char *name = l->function->name;
        size_t len = strlen(l->function->unit);

        if (!functions_never_ran(l) || shown++ >= FUNCTIONS_NAMES_IN_ROW)
            continue;
        if (strncmp(name, l->function->unit, len) == 0 && name[len] == '.')
            name += len + 1;
        buf_printf(out, "%s%.60s", shown > 1 ? ", " : "", name);
    }
    if (shown > FUNCTIONS_NAMES_IN_ROW)
        buf_printf(out, " and %zu more", shown - FUNCTIONS_NAMES_IN_ROW);
}

static void
functions_add_table(struct doc *parent, const char *program,
                    const struct listing *all)
{
    struct doc *fold = doc_only(
        doc_add(parent, DOC_FOLD, "%s by package or file", program), DOC_FILES);
    struct doc *table =
        doc_table(fold, "Functions",
                  "package or file|>functions|>only under faults|>never ran|"
                  "such as");

    for (size_t i = 0; i < all->unit_count && i < FUNCTIONS_UNITS_IN_TABLE;
         i++) {
        const struct unit *u = &all->units[i];
        struct doc *row = doc_row(table);

        doc_cell(row, "%s%s", u->first->function->unit,
                 u->first->function->origin == FUNCTION_OWN ? ""
                                                            : " (dependency)");
        doc_cell(row, "%zu", u->tally.count);
        doc_cell(row, "%zu", u->tally.faulted);
        doc_cell(row, "%zu", u->tally.never);
        functions_put_names(doc_buf(row, DOC_CELL), u);
    }
}

static void
functions_add_program(struct doc *parent, const struct recorded_program *p)
{
    CLEANUP(functions_release) struct listing all = functions_list(p);
    const struct tally *own = &all.by_origin[FUNCTION_OWN];
    const struct tally *others = &all.by_origin[FUNCTION_OF_DEPENDENCY];
    struct buf *line =
        &doc_fact(parent, "functions",
                  "%s: %zu of %zu never ran, and %zu ran only under faults",
                  p->table.program, own->never, own->count, own->faulted)
             ->text;

    if (others->count > 0)
        buf_printf(line, "; in dependencies, %zu of %zu never ran",
                   others->never, others->count);
    line = &doc_only(doc_fact(parent, "never ran", NULL), DOC_LOG)->text;
    for (const struct unit *u = all.units;
         u < all.units + all.unit_count &&
         u < all.units + FUNCTIONS_UNITS_IN_LINE && u->tally.never > 0 &&
         u->first->function->origin == FUNCTION_OWN;
         u++)
        buf_printf(line, "%s%zu in %s", u == all.units ? "" : ", ",
                   u->tally.never, u->first->function->unit);
    functions_add_table(parent, p->table.program, &all);
}

void
functions_report(struct doc *root, const char *campaign_dir)
{
    static const char *const files[] = {FUNCTIONS_LIST, FUNCTIONS_LCOV};
    CLEANUP_FREE char *dir = xasprintf("%s/" FUNCTION_RECORD, campaign_dir);
    CLEANUP(function_record_release) struct function_record r;
    struct doc *s;
    struct buf *line;

    function_record_load(dir, &r);
    if (r.programs.count + r.unmeasured.count == 0)
        return;
    s = doc_weigh(doc_add(root, DOC_SECTION, "Functions"), 1, true);
    FOR_EACH (p, r.programs)
        functions_add_program(s, p);
    line = &doc_fact(s, "functions", NULL)->text;
    FOR_EACH (reason, r.unmeasured)
        buf_printf(line, "%s%s", line->len == 0 ? "not measured: " : "; ",
                   reason);
    if (r.programs.count == 0)
        return;
    doc_only(doc_fact(s, "list", "%s/" FUNCTIONS_LIST, dir), DOC_TEXT);
    doc_link_files(doc_only(doc_fact(s, "files", NULL), DOC_FILES), dir, files,
                   ARRAY_LEN(files));
}

/* ---- the files ---- */

static void
functions_put_list(struct buf *out, const char *program,
                   const struct listing *all)
{
    for (const struct unit *u = all->units; u < all->units + all->unit_count;
         u++) {
        const struct function *first = u->first->function;

        buf_printf(out, "%s%s: %s%s: %zu of %zu never ran\n",
                   out->len == 0 ? "" : "\n", program, first->unit,
                   first->origin == FUNCTION_OWN ? "" : " (dependency)",
                   u->tally.never, u->tally.count);
        for (const struct listed *l = u->first; l < u->first + u->tally.count;
             l++) {
            if (!functions_never_ran(l) && !functions_needed_fault(l))
                continue;
            buf_printf(out, "  %-12s %s",
                       functions_never_ran(l) ? "never" : "under faults",
                       l->function->name);
            if (l->function->file[0] != '\0')
                buf_printf(out, "  %s:%" PRIu32, l->function->file,
                           l->function->line);
            buf_puts(out, "\n");
        }
    }
}

/* Tools that show only lines get the first line of each function. */
static void
functions_put_lcov_file(struct buf *out, const struct listed *first,
                        const struct listed *end)
{
    size_t ran = 0, lines = 0, lines_ran = 0;
    bool line_ran = false;

    buf_printf(out, "TN:\nSF:%s\n", first->function->file);
    for (const struct listed *l = first; l < end; l++)
        buf_printf(out, "FN:%" PRIu32 ",%s\n", l->function->line,
                   l->function->name);
    for (const struct listed *l = first; l < end; l++) {
        buf_printf(out, "FNDA:%d,%s\n", !functions_never_ran(l),
                   l->function->name);
        ran += !functions_never_ran(l);
    }
    buf_printf(out, "FNF:%td\nFNH:%zu\n", end - first, ran);
    for (const struct listed *l = first; l < end; l++) {
        line_ran |= !functions_never_ran(l);
        if (l + 1 < end && l[1].function->line == l->function->line)
            continue;
        buf_printf(out, "DA:%" PRIu32 ",%d\n", l->function->line, line_ran);
        lines++;
        lines_ran += line_ran;
        line_ran = false;
    }
    buf_printf(out, "LF:%zu\nLH:%zu\nend_of_record\n", lines, lines_ran);
}

static void
functions_put_lcov(struct buf *out, const struct listing *all)
{
    const struct listed *end = all->items + all->by_origin[FUNCTION_OWN].count;

    for (const struct listed *first = all->items, *l = first; l < end;
         first = l) {
        while (l < end && strcmp(l->function->file, first->function->file) == 0)
            l++;
        if (first->function->file[0] != '\0')
            functions_put_lcov_file(out, first, l);
    }
}

void
functions_save(const char *record_dir)
{
    CLEANUP_FREE char *list_path = xasprintf("%s/" FUNCTIONS_LIST, record_dir);
    CLEANUP_FREE char *lcov_path = xasprintf("%s/" FUNCTIONS_LCOV, record_dir);
    CLEANUP(buf_release) struct buf list = {.max = DOC_BYTES_MAX};
    CLEANUP(buf_release) struct buf lcov = {.max = DOC_BYTES_MAX};
    CLEANUP(function_record_release) struct function_record r;
    struct error err = {0};

    function_record_load(record_dir, &r);
    FOR_EACH (p, r.programs) {
        CLEANUP(functions_release) struct listing all = functions_list(p);

        functions_put_list(&list, p->table.program, &all);
        functions_put_lcov(&lcov, &all);
    }
    if (r.programs.count > 0 && (file_write_atomic(list_path, buf_text(&list),
                                                   list.len, 0644, &err) < 0 ||
                                 file_write_atomic(lcov_path, buf_text(&lcov),
                                                   lcov.len, 0644, &err) < 0))
        log_warning("functions", "%s, continuing", err.text);
}

void
functions_save_campaign(const char *campaign_dir)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" FUNCTION_RECORD, campaign_dir);

    functions_save(dir);
}
