/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal doctor': tests every hop a run needs, by doing it. */
#include "config.h"

#include <jansson.h>
#include <stdio.h>

#include "artifacts/status.h"
#include "base/activity.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/print.h"
#include "base/program/python.h"
#include "base/text/terminal.h"
#include "deployment/deployment.h"
#include "harness/cli/commands.h"
#include "harness/run/guest.h"
#include "harness/run/readiness.h"
#include "nodes/accelerator.h"
#include "nodes/supervise.h"

struct doctor_options {
    const struct command *self;
    const char *provider;
    bool quick, json, require_kvm;
    bool limited; /* runs work, but some faults do not */
    json_t *rows;
};

static void
doctor_tell(void *ctx, const char *name, const struct diagnosis *f)
{
    struct doctor_options *o = ctx;
    bool limited = f->ok && !f->advice && f->fix[0] != '\0';

    o->limited |= limited;
    json_array_append_new(o->rows,
                          json_pack("{s:s, s:b, s:o*, s:s, s:s}", "check", name,
                                    "ok", f->ok && !limited, "optional",
                                    limited ? json_true() : NULL, "found",
                                    f->found, "fix", f->fix));
    if (o->json)
        return;
    terminal_printf(stdout, 18, "%-4s %-12s %s\n",
                    limited || f->advice ? "WARN"
                    : f->ok              ? "ok"
                                         : "FAIL",
                    name, f->found);
    if (!f->ok || limited || f->advice)
        terminal_printf(stdout, 0, "     %-12s fix: %s\n", "", f->fix);
    fflush(stdout);
}

/* Returns whether there is one. Only some systems and commands need it. */
static bool
doctor_look_at_python(struct doctor_options *o)
{
    struct error err = {0};
    CLEANUP_FREE char *python = python_find(&err);
    struct diagnosis d = {0};

    if (python != NULL)
        diagnosis_ok(&d, "%s is 3.%d", python, python_minor_version());
    else
        diagnosis_fail(&d, err.text,
                       "etcd, 'system import', 'shell' and the clients by "
                       "protocol cannot run");
    d.ok = true;
    doctor_tell(o, "python", &d);
    return python != NULL;
}

/* Returns whether all is good, or -1. */
static int
doctor_look_at_guest(struct doctor_options *o, struct error *err)
{
    json_auto_t *answer =
        guest_call("doctor", json_pack("{s:b}", "quick", o->quick), err);
    struct diagnosis d = {0};
    json_t *row;
    size_t i;

    json_array_foreach (json_object_get(answer, "rows"), i, row) {
        diagnosis_fail(&d, json_get_text(row, "fix"), "%s",
                       json_get_text(row, "found"));
        if (json_get_bool(row, "ok"))
            diagnosis_ok(&d, "%s", json_get_text(row, "found"));
        doctor_tell(o, json_get_text(row, "check"), &d);
    }
    return answer == NULL ? -1 : d.ok;
}

static int
doctor_child(void *arg)
{
    ACTIVITY("testing this host");
    struct doctor_options *o = arg;
    struct error err = {0};
    bool lacks_faults, has_python;
    int good;

    o->rows = json_array();
    good = provider_needs_guest(provider_find(o->provider))
               ? doctor_look_at_guest(o, &err)
               : readiness_look(provider_find(o->provider), NULL, o->quick,
                                doctor_tell, o, &err);
    if (good < 0)
        return command_failed(o->self, &err);
    lacks_faults = o->limited;
    has_python = doctor_look_at_python(o);
    if (o->json)
        print_json(stdout, o->rows);
    else if (good && lacks_faults)
        printf("runs work, but not all faults: a gate or hunt that needs them "
               "is insufficient\n");
    else if (good && !has_python)
        printf("runs work, but not those that need Python\n");
    else if (good && o->quick)
        printf("the quick checks passed\n");
    else if (good)
        printf("everything a run needs is here\n");
    else if (provider_find(o->provider)->traits & NODE_MACHINE)
        printf("--provider local needs no virtual machines\n");
    json_decref(o->rows);
    return good ? 0 : EXIT_INFRA;
}

static int
doctor_main(const struct command *self, int argc, char **argv)
{
    bool light = provider_find(PROVIDER_DEFAULT)->machine == NULL;
    const char *usual = light ? "local" : PROVIDER_DEFAULT;
    struct doctor_options o = {
        .self = self, .provider = deployment_provider_wanted() ?: usual};
    const struct option_spec specs[] = {
        {"provider", 0, OPTION_STRING, &o.provider, "NAME",
         "the provider to check (default: $ORDEAL_PROVIDER, "
         "else " PROVIDER_DEFAULT ", or local in a build without it)"},
        {"quick", 'q', OPTION_FLAG, &o.quick, NULL, "start no machine"},
        {"require-kvm", 0, OPTION_FLAG, &o.require_kvm, NULL,
         ACCELERATOR_REQUIRE_HELP},
        {"format", 0, OPTION_FORMAT, &o.json, "text|json", "how to print"},
    };
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count != 0)
        return usage_error(
            self,
            "'%s': it takes no operand; 'ordeal system test' tries a system",
            argv[0]);
    if (provider_find(o.provider) == NULL)
        return usage_error(self, "--provider: no provider '%s'", o.provider);
    if (o.require_kvm)
        accelerator_require_kvm();
    return supervise_main(doctor_child, &o);
}

const struct command command_doctor = {
    .name = "doctor",
    .synopsis = "[options]",
    .summary = "check this host's prerequisites, and print the fix for each",
    .details =
        "Makes one node and runs a program on it; on KubeVirt two, which must "
        "reach each\n"
        "other. Exit status 0 when all is well, 3 when something is missing.",
    .run = doctor_main,
};
