/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A timeline's faults, with what their records say of them: the links that one
 * cut, the event that triggered it, and the unflushed changes that it lost.
 */
#include "config.h"

#include <inttypes.h>
#include <math.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/page/timeline.h"
#include "base/faults/fault-traits.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/json-redact.h"

#define CUT_LIST_BYTES_MAX (16u << 20)

/* Keeps under the fault's id its "params", "cause", first "evidence", and the
 * set of "links" ("n1>n2") that a proof names. Probes come last: they tell no
 * direction. */
static void
timeline_see_stage(json_t *by_id, const struct fault_line *line)
{
    json_t *evidence = line->evidence, *value;
    json_auto_t *links = json_object(), *seen = NULL;
    char id[24], a[16], way[8], b[16], link[32];
    const char *key;

    json_object_update(links, json_object_get(evidence, "frames_matched_hit"));
    json_object_foreach (json_object_get(evidence, "packets"), key, value)
        if (sscanf(key, "%15s drop %7s %15s", a, way, b) == 3) {
            snprintf(link, sizeof(link), "%s>%s", way[0] == 't' ? a : b,
                     way[0] == 't' ? b : a);
            json_object_set(links, link, value);
        }
    if (json_object_size(links) == 0)
        json_object_foreach (json_object_get(evidence, "probes"), key, value)
            if (json_string_is(value, "cut"))
                json_object_set(links, key, value);
    snprintf(id, sizeof(id), "%" PRId64, line->id);
    seen = json_pack("{s:O*, s:s*, s:O*, s:O*}", "params", line->params,
                     "cause", line->cause, "evidence", evidence, "links",
                     json_object_size(links) > 0 ? links : NULL);
    json_object_update(seen, json_object_get(by_id, id));
    json_object_set(by_id, id, seen);
}

/* Appends the first change that a power cut lost or tore on this node. Only a
 * local node's list ("local-cut 1") names files. */
static void
timeline_unflushed(const struct timeline *t, const char *node,
                   const json_t *cut, struct buf *words)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/nodes/%s/cut-%" PRId64 ".txt", t->page->dir, node,
                  json_get_int(cut, "generation") - 1);
    struct error ignored = {0};
    int64_t count = json_get_int(cut, "lost") + json_get_int(cut, "torn");
    CLEANUP_FREE char *list =
        count <= 0 || strchr(node, '/') != NULL
            ? NULL
            : file_read(path, CUT_LIST_BYTES_MAX, NULL, &ignored);
    char fate[8], operation[16], file[128];
    char *rest =
        list != NULL && strncmp(list, "local-cut 1 ", 12) == 0 ? list : NULL;

    while (rest != NULL)
        if (sscanf(strsep(&rest, "\n"), "%7s %15s %127s", fate, operation,
                   file) == 3 &&
            (strcmp(fate, "lost") == 0 || strcmp(fate, "torn") == 0)) {
            buf_printf(words, "; %s %s an unflushed %s of %s", node,
                       fate[0] == 'l' ? "lost" : "tore", operation, file);
            if (count > 1)
                buf_printf(words, " and %" PRId64 " more", count - 1);
            return;
        }
    if (json_get_int(cut, "lost_sectors") > 0)
        buf_printf(words, "; %s lost %" PRId64 " unflushed sectors", node,
                   json_get_int(cut, "lost_sectors"));
}

/* Returns the links with "n1<>n2" for both directions, and appends them. */
static json_t *
timeline_links(struct timeline *t, json_t *links, struct buf *words)
{
    json_t *ret = json_array(), *value;
    const char *key;

    json_object_foreach (links, key, value) {
        int len = (int)strcspn(key, ">");
        const char *to = key + len + (key[len] != '\0');
        const char *back = arena_printf(&t->arena, "%s>%.*s", to, len, key);

        if (json_object_get(links, back) != NULL && strcmp(back, key) < 0)
            continue;
        value = json_sprintf("%.*s%s>%s", len, key,
                             json_object_get(links, back) ? "<" : "", to);
        buf_printf(words, "%s %s", json_array_size(ret) ? "" : ", links",
                   json_string_value(value));
        json_array_append_new(ret, value);
    }
    return ret;
}

static void
timeline_add_fault(struct timeline *t, const struct bundle_fault *fault,
                   json_t *by_id)
{
    CLEANUP(buf_release) struct buf words = {.max = PAGE_WORDS_MAX};
    CLEANUP_FREE char *place = faults_place(fault);
    json_t *node, *links;
    const char *name = fault->fault, *key;
    const json_t *seen =
        json_object_get(by_id, arena_printf(&t->arena, "%" PRId64, fault->id));
    json_auto_t *params = json_deep_copy(json_object_get(seen, "params"));
    struct moment *m;

    json_redact(params); /* a secret that is cut short is not recognized */
    buf_printf(&words, "%s of", name);
    FOR_EACH (one, fault->nodes)
        buf_printf(&words, " %s", one);
    buf_puts(&words, place);
    json_object_foreach (params, key, node) {
        CLEANUP_FREE char *map =
            json_is_object(node) ? json_dumps(node, JSON_COMPACT) : NULL;

        if (map != NULL)
            buf_printf(&words, " %s=%.200s", key, map);
        else if (json_is_number(node))
            buf_printf(&words, " %s=%.15g", key, json_number_value(node));
        else if (json_is_string(node))
            buf_printf(&words, " %s=%.40s", key, json_string_value(node));
    }
    if (fault->healed_ns.present)
        buf_printf(&words, " until %.3f s",
                   (double)fault->healed_ns.value / 1e9);
    links = timeline_links(t, json_object_get(seen, "links"), &words);
    if (json_get_string(seen, "cause") != NULL)
        buf_printf(&words, ", triggered by '%s'", json_get_text(seen, "cause"));
    FOR_EACH (one, fault->nodes)
        timeline_unflushed(t, one, json_get_path(seen, "evidence", one, "cut"),
                           &words);
    m = timeline_add(t, MOMENT_FAULT, faults_began_ns(fault), "",
                     arena_strdup(&t->arena, buf_text(&words)));
    m->more = json_pack(
        "{s:s, s:o?, s:o, s:o, s:b, s:b}", "fault", name, "to",
        fault->healed_ns.present ? json_integer(fault->healed_ns.value) : NULL,
        "nodes", strings_to_json(&fault->nodes), "links", links, "cut",
        fault_has(name, FAULT_PARTITIONS), "off",
        fault_has(name, FAULT_CUTS_POWER));
    json_object_set_new(m->more, "injected",
                        json_integer(fault->injected_ns.value));
    if (fault_has(name, FAULT_STOPS) && fault->service == NULL)
        json_object_set_new(m->more, "stops", json_true());
    if (page_fault_covers(fault, t->anchors_ns[0], t->until_ns))
        m->cost = fmin(m->cost, 0.001);
    if (fault->id == diagnosis_fault_id(t->page->diagnosis))
        m->cost = 0;
    m->far = m->cost > 2 * TIMELINE_NEAR_S;
}

void
timeline_add_faults(struct timeline *t)
{
    CLEANUP(fault_lines_release)
    struct fault_lines lines = faults_load_lines(t->page->dir);
    json_auto_t *by_id = json_object();

    FOR_EACH (line, lines)
        timeline_see_stage(by_id, line);
    FOR_EACH (fault, t->page->manifest->faults)
        if (fault->injected_ns.present)
            timeline_add_fault(t, fault, by_id);
}
