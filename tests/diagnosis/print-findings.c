/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints the findings and the diagnosis of a history, for signatures.py.
 *
 *   print-findings plain|nonsense HISTORY [MODEL]
 *   print-findings stored BUNDLE
 *
 * The linker sends the analyzer's headlines and witnesses through this file.
 * The nonsense has the phrases that once selected a signature or a name.
 */
#include "config.h"

#include <stdio.h>

#include "analyzer/analyzer.h"
#include "analyzer/anomaly.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/manifest.h"
#include "base/json-get.h"
#include "tests/lib/saved-result.h"

#define NONSENSE                                                               \
    "lost: G0, so not n1 twice; total overdrawn: a lost update had failed"

static bool nonsense;

void __wrap_anomaly_vsay(char *out, size_t size, const char *fmt, va_list args)
    PRINTF_LIKE(3, 0);
void __wrap_anomaly_say(char *out, size_t size, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

void
__wrap_anomaly_vsay(char *out, size_t size, const char *fmt, va_list args)
{
    if (nonsense)
        snprintf(out, size, "%s", NONSENSE);
    else
        vsnprintf(out, size, fmt, args);
}

void
__wrap_anomaly_say(char *out, size_t size, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    __wrap_anomaly_vsay(out, size, fmt, args);
    va_end(args);
}

static json_t *
stored(const char *bundle)
{
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    CLEANUP(result_free_p)
    struct workload_result *r =
        manifest_result_with_findings(&manifest, bundle);

    return result_save(r);
}

int
main(int argc, char **argv)
{
    const struct analyzer_options options = {.model = argc > 3 ? argv[3] : NULL,
                                             .core_wanted = true};
    json_auto_t *result = NULL;
    struct error err = {0};

    if (argc < 3)
        return 64;
    nonsense = strcmp(argv[1], "nonsense") == 0;
    if (strcmp(argv[1], "stored") == 0) {
        result = stored(argv[2]);
    } else if (saved_result_of(argv[2], &options, &result, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        return 1;
    } else {
        CLEANUP_FREE char *history = analyzer_history_path(argv[2]);

        json_object_set_new(result, "diagnosis",
                            diagnosis_new(history, 0,
                                          json_object_get(result, "checkers"),
                                          result, NULL));
    }
    return json_dumpf(result, stdout, 0) < 0;
}
