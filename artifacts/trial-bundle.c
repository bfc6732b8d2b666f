/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/trial-bundle.h"
#include "base/json-get.h"
#include "base/schema.h"

#define SCHEMA_OF struct bundle_fault
static const struct schema entry_schema = SCHEMA(MEMBER(label), MEMBER(params));
#undef SCHEMA_OF

#define SCHEMA_OF struct bundle_point
static const struct schema point_schema =
    SCHEMA(MEMBER(operation), MEMBER(pair), MEMBER(node), MEMBER(result));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest
static const struct schema plan_schema =
    SCHEMA(MEMBER_LIST(faults, entry_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct trial_bundle
static const struct schema walk_schema =
    SCHEMA(MEMBER_DICT(points, point_schema),
           MEMBER_DICT(episodes, named_text_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct file_class
static const struct schema class_schema = SCHEMA(
    MEMBER(operation), MEMBER(file), MEMBER(count), MEMBER(first_start),
    MEMBER(restart), MEMBER(multi_sector), MEMBER(first_ms), MEMBER(last_ms));
#undef SCHEMA_OF

#define SCHEMA_OF struct file_classes
static const struct schema classes_schema = SCHEMA(MEMBER_AT(
    "", list, .kind = SCHEMA_LIST, .schema = &class_schema, .bare = true));
#undef SCHEMA_OF

/* Only plan.json has the labels and parameters of the faults. */
static void
trial_bundle_load_labels(struct trial_bundle *b)
{
    struct manifest plan = {0};

    schema_load_file(&plan_schema, b->dir, "plan.json", &plan);
    FOR_EACH (f, b->manifest.faults) {
        if (f->id < 1 || (size_t)f->id > plan.faults.count)
            continue;
        string_set(&f->label, plan.faults.items[f->id - 1]->label);
        json_decref(f->params);
        f->params = TAKE(plan.faults.items[f->id - 1]->params);
    }
    schema_release(&plan_schema, &plan);
}

bool
trial_bundle_load(struct trial_bundle *b, const char *dir)
{
    b->manifest = manifest_load(dir);
    if (!b->manifest.found)
        return false;
    b->dir = xstrdup(dir);
    b->diagnosed = json_get_string(b->manifest.analysis.diagnosis, "checker");
    b->window = manifest_phase(&b->manifest, "load");
    trial_bundle_load_labels(b);
    b->walked = schema_load_file(&walk_schema, dir, BUNDLE_CRASH_POINTS, b) !=
                SCHEMA_UNREADABLE;
    return true;
}

void
trial_bundle_release(struct trial_bundle *b)
{
    manifest_release(&b->manifest);
    schema_release(&walk_schema, b);
    free(b->dir);
    *b = (struct trial_bundle){0};
}

const char *
trial_bundle_workload(const struct trial_bundle *b, const char *signature)
{
    if (b->manifest.workloads.count < 2)
        return NULL;
    return json_get_string_or(
        json_array_find(b->manifest.analysis.findings, "signature", signature),
        "workload", b->manifest.workloads.items[0]->name);
}

static const json_t *
trial_bundle_first_crash(const struct trial_bundle *b, const char *checker)
{
    return json_array_get(
        json_object_get(
            json_array_find(b->manifest.analysis.checkers, "checker", checker),
            "crashes"),
        0);
}

static const json_t *
trial_bundle_diagnosis(const struct trial_bundle *b, const char *signature,
                       const char *checker)
{
    return diagnosis_of_finding(
        b->manifest.analysis.diagnosis,
        json_array_find(b->manifest.analysis.findings, "signature", signature),
        checker);
}

/* The title of a crash has its masked log line. */
char *
trial_bundle_title(const struct trial_bundle *b, const char *signature,
                   const char *checker)
{
    const json_t *diagnosis = trial_bundle_diagnosis(b, signature, checker);
    bool crashed =
        diagnosis != NULL && trial_bundle_first_crash(b, checker) != NULL;

    return xasprintf("%s%s",
                     json_get_string_or(diagnosis, "anomaly", signature),
                     crashed ? signature + strcspn(signature, ":") : "");
}

/* The diagnosis describes only the first of several crashes. */
const char *
trial_bundle_headline(const struct trial_bundle *b, const char *signature,
                      const char *checker, const char *text)
{
    const json_t *crash = trial_bundle_first_crash(b, checker);

    text = text ?: "";
    if (crash != NULL && !json_get_is(crash, "text", text))
        return text;
    return json_get_string_or(trial_bundle_diagnosis(b, signature, checker),
                              "headline", text);
}

struct strings
trial_bundle_crash_lines(const struct trial_bundle *b)
{
    struct strings lines = {0};
    json_t *checker, *crash;
    size_t i, k;

    json_array_foreach (b->manifest.analysis.checkers, i, checker) {
        json_array_foreach (json_object_get(checker, "crashes"), k, crash) {
            const json_t *texts[] = {
                json_array_get(json_object_get(crash, "quote"), 0),
                json_object_get(crash, "line"),
                json_object_get(crash, "error")};

            for (size_t n = 0; n < ARRAY_LEN(texts); n++)
                if (json_string_length(texts[n]) > 0)
                    strings_add(&lines, json_string_value(texts[n]));
        }
    }
    return lines;
}

struct file_classes
file_classes_load(const struct trial_bundle *b, unsigned node)
{
    CLEANUP_FREE char *name = xasprintf("nodes/n%u/file-operations.json", node);
    struct file_classes classes = {0};

    schema_load_file(&classes_schema, b->dir, name, &classes);
    return classes;
}

void
file_classes_release(struct file_classes *classes)
{
    schema_release(&classes_schema, classes);
}
