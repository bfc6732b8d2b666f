/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal report': report.html of a bundle that has none, as those of earlier
 * releases, or has an old one; and of a run that is not finished. With --issue,
 * a bug report.
 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/issue/issue.h"
#include "artifacts/page/page.h"
#include "base/activity.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/run/guest.h"
#include "systems/program/environment.h"

/* Without a manifest, status.json has a little of the same. */
static struct manifest
report_load_manifest(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_STATUS, dir);
    struct manifest m = manifest_load(dir);
    json_auto_t *status = NULL;

    if (m.found)
        return m;
    status = json_load_file(path, 0, NULL);
    string_set(&m.scenario, json_get_string(status, "scenario"));
    string_set(&m.system, json_get_string(status, "system"));
    return m;
}

/* "-": standard output. */
static int
report_elsewhere(const char *dir, const char *to, struct error *err)
{
    CLEANUP_FREE char *path = realpath(dir, NULL), *file = xstrdup(to);
    CLEANUP(manifest_release)
    struct manifest manifest = report_load_manifest(dir);
    CLEANUP(buf_release) struct buf text = {.max = PAGE_BYTES_MAX};
    CLEANUP(run_doc_release)
    struct run_doc d = run_doc_with_parent((struct run_source){
        .dir = dir, .manifest = &manifest, .path = path ?: dir});

    run_write_page(&text, &d, &manifest, dirname(file));
    if (strcmp(to, "-") != 0)
        return file_write_atomic(to, buf_text(&text), text.len, 0644, err);
    fputs(buf_text(&text), stdout);
    return 0;
}

static int
report_issue(const struct command *self, const char *dir, const char *to)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(dir);
    json_auto_t *caveats = json_array();
    CLEANUP_FREE char *usual =
        xasprintf("issue-%s-%s", manifest.system ?: "", manifest.run ?: "");
    const char *prefix = to == NULL ? usual : to;
    const char *slash = strrchr(prefix, '/');
    const char *name = to == NULL || slash == NULL ? prefix : slash + 1;
    CLEANUP_FREE char *system = xasprintf("%s/system.json", dir);
    json_auto_t *params = json_load_file(system, 0, NULL), *replay = NULL;
    struct error err = {0};
    json_t *caveat;
    size_t i;

    if (manifest.status != STATUS_VIOLATION)
        return usage_error(self,
                           "--issue needs a finished run with a violation; "
                           "'%s' is %s",
                           dir, manifest_status_word(&manifest));
    if (!isalnum((unsigned char)name[0]) || name[strspn(name, allowed)] != '\0')
        return usage_error(self, "with --issue, --output must end in a name of "
                                 "letters, digits, '.', '_' and '-'");
    environment_hide(params); /* it reads the secrets that files have */
    if (manifest_is_deterministic(&manifest) &&
        (replay = guest_call("files", json_pack("{s:s}", "bundle", dir),
                             &err)) == NULL)
        return command_failed(self, &err);
    if (issue_write(dir, &manifest, replay, prefix, caveats, &err) < 0)
        return command_failed(self, &err);
    json_array_foreach (caveats, i, caveat)
        fprintf(stderr, "note: %s\n", json_string_value(caveat));
    printf("%s.md\n%s.tar.gz\n", prefix, prefix);
    fputs("Review the archive before you publish it: it has your source "
          "files\nand the nodes' logs.\n",
          stderr);
    return 0;
}

static int
report_main(const struct command *self, int argc, char **argv)
{
    ACTIVITY("writing the report");
    const char *to = NULL;
    bool issue = false;
    const struct option_spec specs[] = {
        {"issue", 0, OPTION_FLAG, &issue, NULL,
         "write a bug report: FILE.md, and FILE.tar.gz, which repeats the run"},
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
    if (output_latest(NULL, argv, count) != 1)
        return usage_error(self, "one bundle, please");
    state = bundle_state(argv[0], &phase);
    if (state == BUNDLE_FOREIGN)
        return usage_error(
            self, "'%s' is not a bundle; 'ordeal runs' lists them", argv[0]);
    if (issue)
        return report_issue(self, argv[0], to);
    if (to != NULL && fnmatch("*.@(tar|tgz|gz|zip|md)", to, FNM_EXTMATCH) == 0)
        fputs("warning: this writes HTML; --issue writes Markdown and an "
              "archive\n",
              stderr);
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
    .synopsis = "[BUNDLE] [options]",
    .summary = "write a bug report from a bundle, or its report.html again",
    .details = "A run writes report.html by itself; this makes it for bundles "
               "that have none.\nThe page is one file that opens without a "
               "network. The default BUNDLE is runs/latest.",
    .run = report_main,
};
