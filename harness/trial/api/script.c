/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a shell script for each finding, which shows it without Ordeal. */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/trial/api/internal.h"

constexpr size_t SCRIPT_BYTES_MAX = 4u << 20;
#define SCRIPT_NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct script {
    const struct system *system;
    const struct rest_difference *difference; /* or NULL */
    json_t *calls;                            /* its read is the last */
    struct buf text;
};

/* No link leads to a call that is sent again, so its response is printed. */
static void
script_put_call(struct script *s, const json_t *call, const char *address,
                bool again)
{
    json_auto_t *copy = json_copy((json_t *)call);
    size_t from = s->text.len;

    if (again)
        json_object_set_new(copy, "n", json_integer(API_MIX_CALLS));
    api_call_line(s->system, copy, s->calls, address, &s->text);
    buf_puts(&s->text, strncmp(buf_text(&s->text) + from, "r_", 2) == 0
                           ? "\n"
                           : "; echo\n");
}

static void
script_put_mutations(struct script *s, bool again)
{
    size_t count = json_array_size(s->calls) - 1;

    for (size_t i = 0; i < count; i++) {
        const json_t *call =
            json_array_get(s->calls, again ? count - 1 - i : i);

        if (!again || json_get_bool(call, "keyed"))
            script_put_call(s, call, "$writer", again);
    }
}

static void
script_put_read(struct script *s, const char *when, unsigned side)
{
    unsigned number = s->difference->answers[side].node + 1;
    CLEANUP_FREE char *address = xasprintf("$n%u", number);

    buf_printf(&s->text, "printf '\\n%%s\\n' '== n%u%s'\n", number, when);
    script_put_call(s, s->difference->read, address, true);
}

static void
script_put_fault(struct script *s, const char *fault)
{
    CLEANUP_FREE char *prompt = xasprintf(
        "Now cause this, wait for service, and press Enter: %s", fault);

    buf_puts(&s->text, "if [ -n \"${DISTURB-}\" ]; then\n"
                       "    eval \"$DISTURB\"\nelse\n    printf '\\n%s\\n' ");
    text_shell(&s->text, prompt);
    buf_puts(&s->text, " >&2\n    read -r _\nfi\n");
}

/* Credentials stay out of the script. */
static void
script_put_credentials(const char *body, struct buf *out)
{
    CLEANUP(strings_release) struct strings names = {};

    for (const char *at = body; (at = strstr(at, "${API_")) != nullptr;) {
        CLEANUP_FREE char *name = nullptr;

        at += 2;
        name = xasprintf("%.*s", (int)strspn(at, SCRIPT_NAME_CHARACTERS), at);
        if (strings_add(&names, name))
            buf_printf(out, ": \"${%s:?set it to what your login returns}\"\n",
                       name);
    }
}

/* Adds the head, and the whole to the bundle. */
static bool
script_save(struct script *s, struct trial *t, const char *title,
            const char *file)
{
    CLEANUP(buf_release) struct buf all = {.max = 2 * SCRIPT_BYTES_MAX};
    unsigned port = s->system->port_count == 0 ? 80 : s->system->ports[0];
    struct error err = {};

    buf_printf(&all,
               "#!/bin/sh\n# %s\n#\n# Run it against new servers. Set n1, n2, "
               "... to their HOST:PORT, and writer to\n# the one that accepts "
               "writes.\n",
               title);
    if (s->difference != nullptr && s->difference->stage != STAGE_BEFORE)
        buf_puts(&all,
                 "# DISTURB may be a command that causes the fault, waits "
                 "for service, and renews\n# any credentials.\n");
    for (unsigned i = 1; i <= trial_cluster(t)->node_count; i++)
        buf_printf(&all, ": \"${n%u:=127.0.0.%u:%u}\"\n", i, i, port);
    script_put_credentials(buf_text(&s->text), &all);
    buf_printf(&all, ": \"${writer:=$n1}\"\n\n%s", buf_text(&s->text));
    buf_release(&s->text);
    if (bundle_add(t->records.bundle, file, all.data, all.len, &err) == 0)
        return true;
    trial_remark(t, "%s", err.text);
    return false;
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
    CLEANUP(buf_release) struct buf title = {.max = SCRIPT_BYTES_MAX};
    struct note note = {.name = RESTS_NOTE_SCRIPT};

    FOR_EACH (c, d->episode->calls)
        json_array_append(calls, c->call);
    json_array_append(calls, d->read);
    rests_describe(d, &title);
    script_put_body(&s);
    if (!script_save(&s, t, buf_text(&title), file))
        return;
    note_text(&note, "prefix", d->episode->name);
    note_text(&note, "name", rest_stage_names[d->stage]);
    note_text(&note, "file", file);
    api_note(a, &note);
}

/* The checkers of exits and errors report it, but they know no calls. */
static void
script_write_culprit(struct trial *t, const char *name, const json_t *culprit)
{
    json_t *calls = json_object_get(culprit, "calls"), *call;
    const json_t *last = json_array_get(calls, json_array_size(calls) - 1);
    struct script s = {
        trial_system(t), nullptr, calls, {.max = SCRIPT_BYTES_MAX}};
    CLEANUP_FREE char *file =
        xasprintf("api/%s-%d.sh", json_get_text(last, "prefix"),
                  (int)json_get_int(last, "n"));
    CLEANUP(buf_release) struct buf text = {.max = SCRIPT_BYTES_MAX};
    json_auto_t *denied = json_pack("[s]", name);
    size_t i;

    buf_printf(&text, "%s at ", json_get_text(culprit, "what"));
    rests_put_call(last, &text);
    json_array_foreach (calls, i, call)
        script_put_call(&s, call, "$writer", false);
    if (script_save(&s, t, buf_text(&text), file))
        buf_printf(&text, "; script in the bundle: %s", file);
    buf_puts(&text, "; to test the rest, add to system.yaml: api: {deny: ");
    rests_put_json(denied, &text);
    trial_remark(t, "%s}", buf_text(&text));
}

void
api_write_scripts(struct trial_api *a)
{
    const char *name;
    json_t *culprit;

    if (a->trial->records.bundle == nullptr)
        return;
    json_object_foreach (a->culprits, name, culprit)
        script_write_culprit(a->trial, name, culprit);
    for (enum rest_stage stage = 0; stage < STAGE_NONE; stage++) {
        CLEANUP(rest_findings_release)
        struct rest_findings all = rests_list_findings(a->rests, stage);

        FOR_EACH (f, all)
            script_write(a, f->shortest);
    }
}
