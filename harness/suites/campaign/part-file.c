/* SPDX-License-Identifier: Apache-2.0 */
/* The keys "part" and "parts" of gate.json and hunt.json. */
#include "config.h"

#include <libgen.h>
#include <stdio.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/suites/campaign/part.h"

static const char *const part_problems[] = {
    [PART_MISSING] = "missing",         [PART_UNFINISHED] = "unfinished",
    [PART_NO_VERDICT] = "no-verdict",   [PART_DOUBLED] = "doubled",
    [PART_DAMAGED] = "damaged",         [PART_FOREIGN] = "foreign",
    [PART_OTHER_BUILD] = "other-build", [PART_IGNORED] = "ignored",
};

static const char *
part_digest_or_null(const struct digest *d)
{
    return d->hex[0] == '\0' ? NULL : d->hex;
}

json_t *
part_to_json(const struct part *part)
{
    if (part->count == 0)
        return NULL;
    return json_pack(
        "{s:i, s:i, s:i, s:s, s:I, s:s, s:s*, s:s*, s:s?, s:O?, s:o*, s:s*}",
        "format", PART_FORMAT, "index", part->index, "count", part->count, "id",
        part->id, "started_ns", (json_int_t)part->started_ns, "plan",
        part->plan.hex, "settings", part_digest_or_null(&part->settings),
        "place", part_digest_or_null(&part->place), "ledger",
        part_digest_or_null(&part->ledger), "known", part->known, "of_gate",
        part->of_gate ? json_true() : NULL, "search",
        part->judged ? run_status_name(part->search) : NULL);
}

struct part
part_from_json(const json_t *json)
{
    int64_t index = json_get_int(json, "index"),
            count = json_get_int(json, "count");
    const char *id = json_get_string(json, "id"),
               *search = json_get_string(json, "search");
    struct part part = {
        .index = (int)index,
        .count = (int)count,
        .started_ns = json_get_int(json, "started_ns"),
        .plan = digest_from_text(json_get_string(json, "plan")),
        .settings = digest_from_text(json_get_string(json, "settings")),
        .place = digest_from_text(json_get_string(json, "place")),
        .ledger = digest_from_text(json_get_string(json, "ledger")),
        .known = json_object_get(json, "known"),
        .of_gate = json_get_bool(json, "of_gate"),
        .judged = search != NULL};

    if (json_is_null(part.known))
        part.known = NULL;
    if (json_get_int(json, "format") != PART_FORMAT || index < 1 ||
        index > count || count > PART_COUNT_MAX || id == NULL ||
        json_get_string(json, "plan") == NULL ||
        (part.known != NULL && !json_is_array(part.known)) ||
        (part.judged && !run_status_parse(search, &part.search)))
        return (struct part){0};
    snprintf(part.id, sizeof(part.id), "%s", id);
    return part;
}

/* A path need not be UTF-8. */
static json_t *
part_path_to_json(const char *path)
{
    CLEANUP_FREE char *ascii = xstrdup_or_null(path);

    for (char *at = ascii; at != NULL && *at != '\0'; at++)
        if ((unsigned char)*at > '~')
            *at = '?';
    return json_string(path) ?: json_string(ascii);
}

json_t *
part_summary_to_json(const struct part_summary *summary)
{
    json_t *notes;

    if (summary->count == 0)
        return NULL;
    notes = json_array();
    for (size_t i = 0; i < summary->note_count; i++) {
        const struct part_note *n = &summary->notes[i];

        json_array_append_new(
            notes, json_pack("{s:s, s:s, s:o*}", "problem",
                             part_problems[n->problem], "text", n->text,
                             "directory", part_path_to_json(n->directory)));
    }
    return json_pack("{s:i, s:i, s:b, s:o}", "format", PART_FORMAT, "count",
                     summary->count, "incomplete", summary->incomplete, "notes",
                     notes);
}

char *
part_unfinished(const struct part *part, const char *output,
                const char *pattern)
{
    char *dir = NULL;
    glob_t found;

    if (part->count == 0 || dir_glob(output, pattern, &found) != 0)
        return NULL;
    for (size_t i = found.gl_pathc; i-- > 0 && dir == NULL;) {
        json_auto_t *old = json_load_file(found.gl_pathv[i], 0, NULL);
        const struct part other = part_from_json(json_object_get(old, "part"));

        if (!json_get_is(old, "state", "finished") &&
            other.index == part->index &&
            strcmp(other.place.hex, part->place.hex) == 0 &&
            part_same_plan(&other, part))
            dir = xstrdup(dirname(found.gl_pathv[i]));
    }
    globfree(&found);
    if (dir != NULL)
        log_info("part", "continuing %s", dir);
    return dir;
}
