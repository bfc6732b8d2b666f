/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a shell script for each finding, which shows it without Ordeal. */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/trial/api/internal.h"

constexpr size_t SCRIPT_BYTES_MAX = 4u << 20;

struct script {
    const struct system *system;
    const struct rest_difference *difference;
    json_t *calls; /* the read is the last */
    struct buf text;
};

static void
script_put_call(struct script *s, const json_t *call, const char *address)
{
    api_call_line(s->system, call, s->calls, address, &s->text);
    if (s->text.len > 0 && s->text.data[s->text.len - 1] != '\n')
        buf_puts(&s->text, "\n");
}

static void
script_put_mutations(struct script *s, bool again)
{
    size_t count = json_array_size(s->calls) - 1;

    for (size_t i = 0; i < count; i++) {
        const json_t *call =
            json_array_get(s->calls, again ? count - 1 - i : i);

        if (!again || json_get_bool(call, "keyed"))
            script_put_call(s, call, "$writer");
    }
}

static void
script_put_read(struct script *s, const char *when, unsigned side)
{
    unsigned number = s->difference->answers[side].node + 1;
    CLEANUP_FREE char *address = xasprintf("$n%u", number);

    buf_printf(&s->text, "printf '\\n%%s\\n' '== n%u%s'\n", number, when);
    script_put_call(s, s->difference->read, address);
}

static void
script_put_fault(struct script *s, const char *fault)
{
    CLEANUP_FREE char *prompt = xasprintf(
        "Now cause this, wait for service, and press Enter: %s", fault);

    buf_puts(&s->text, "if [ -n \"${DISTURB-}\" ]; then\n"
                       "    sh -c \"$DISTURB\"\nelse\n    printf '\\n%s\\n' ");
    text_shell(&s->text, prompt);
    buf_puts(&s->text, " >&2\n    read -r _\nfi\n");
}

static void
script_put_head(struct script *s, const struct trial *t)
{
    unsigned port = s->system->port_count == 0 ? 80 : s->system->ports[0];

    buf_puts(&s->text, "#!/bin/sh\n# ");
    rests_describe(s->difference, &s->text);
    buf_puts(&s->text,
             "\n#\n# Run it against new servers. Set n1, n2, ... to their "
             "HOST:PORT, and writer to\n# the one that accepts writes.\n");
    if (s->difference->stage != STAGE_BEFORE)
        buf_puts(&s->text, "# DISTURB may be a command that causes the fault, "
                           "and waits for service.\n");
    for (unsigned i = 1; i <= trial_cluster(t)->node_count; i++)
        buf_printf(&s->text, ": \"${n%u:=127.0.0.%u:%u}\"\n", i, i, port);
    buf_puts(&s->text, ": \"${writer:=$n1}\"\n\n");
}

static void
script_put_body(struct script *s)
{
    const struct rest_difference *d = s->difference;

    script_put_mutations(s, false);
    buf_puts(&s->text, "sleep 2\n");
    if (d->stage == STAGE_BEFORE) {
        script_put_read(s, "", 0);
        script_put_read(s, "", 1);
        return;
    }
    script_put_read(s, ", before", 0);
    if (d->disturbance[0] != '\0')
        script_put_fault(s, d->disturbance);
    if (d->stage == STAGE_RESENT)
        script_put_mutations(s, true);
    script_put_read(s, ", after", 1);
}

static void
script_write(struct trial_api *a, const struct rest_difference *d)
{
    struct trial *t = a->trial;
    json_auto_t *calls = json_array();
    struct script s = {trial_system(t), d, calls, {.max = SCRIPT_BYTES_MAX}};
    CLEANUP_FREE char *file =
        xasprintf("api/%s-%s.sh", d->episode->name, rest_stage_names[d->stage]);
    struct note note = {.name = RESTS_NOTE_SCRIPT};
    struct error err = {};

    FOR_EACH (c, d->episode->calls)
        json_array_append(calls, c->call);
    json_array_append(calls, d->read);
    script_put_head(&s, t);
    script_put_body(&s);
    if (bundle_add(t->records.bundle, file, s.text.data, s.text.len, &err) <
        0) {
        trial_remark(t, "%s", err.text);
    } else {
        note_text(&note, "prefix", d->episode->name);
        note_text(&note, "name", rest_stage_names[d->stage]);
        note_text(&note, "file", file);
        api_note(a, &note);
    }
    buf_release(&s.text);
}

void
api_write_scripts(struct trial_api *a)
{
    for (enum rest_stage stage = 0;
         a->trial->records.bundle != nullptr && stage < STAGE_NONE; stage++) {
        CLEANUP(rest_findings_release)
        struct rest_findings all = rests_list_findings(a->rests, stage);

        FOR_EACH (f, all)
            script_write(a, f->shortest);
    }
}
