/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal report': report.html of a bundle that has none, as those of earlier
 * releases, or has an old one; and of a run that is not finished.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/page/page.h"
#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/cli/commands.h"

/* What is known of a run without a manifest. */
static json_t *
report_unfinished(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, dir);
    json_t *status = json_load_file(path, 0, NULL);
    json_t *ret = json_pack("{s:s, s:O*, s:O*}", "status", "unfinished",
                            "scenario", json_object_get(status, "scenario"),
                            "system", json_object_get(status, "system"));

    json_decref(status);
    return ret;
}

/* "-": standard output. */
static int
report_elsewhere(const char *dir, const char *to, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    json_t *manifest = json_load_file(path, 0, NULL);
    struct buf text;
    int status = 0;

    if (manifest == NULL)
        manifest = report_unfinished(dir);
    buf_init(&text, PAGE_BYTES_MAX);
    page_render(dir, manifest, &text);
    if (strcmp(to, "-") == 0)
        fputs(buf_text(&text), stdout);
    else
        status = file_write_atomic(to, buf_text(&text), text.len, 0644, err);
    buf_release(&text);
    json_decref(manifest);
    return status;
}

static int
report_main(const struct command *self, int argc, char **argv)
{
    const char *to = NULL;
    const struct option_spec specs[] = {
        {"output", 'o', OPTION_STRING, &to, "FILE",
         "write it there and leave the bundle as it is; '-': standard output"},
    };
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state;
    struct error err = {0};
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (count != 1)
        return usage_error(self, "one bundle, please");
    state = bundle_state(argv[0], &phase);
    if (state == BUNDLE_FOREIGN)
        return usage_error(self, "'%s' is not a bundle", argv[0]);
    if (to == NULL && state != BUNDLE_FINISHED)
        return usage_error(self,
                           "the run of '%s' is not finished: --output FILE "
                           "shows it as it is now",
                           argv[0]);
    if ((to == NULL ? bundle_renew_page(argv[0], &err)
                    : report_elsewhere(argv[0], to, &err)) < 0)
        return command_failed(self, &err);
    if (to == NULL)
        printf("%s/" PAGE_FILE "\n", argv[0]);
    return 0;
}

const struct command command_report = {
    .name = "report",
    .synopsis = "BUNDLE [options]",
    .summary = "write report.html of a bundle again",
    .details = "A run writes report.html by itself; this makes it for bundles "
               "that have none.\nThe page is one file that opens without a "
               "network.",
    .run = report_main,
};
