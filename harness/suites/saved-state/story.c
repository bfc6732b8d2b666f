/* SPDX-License-Identifier: Apache-2.0 */
/* Writes what happened: the README for people, and the record for programs. */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/saved-state/saved-internal.h"

#define STORY_LOSSES_MAX 20

static void
story_put(struct buf *out, const char *before, const char *text,
          const char *after)
{
    buf_puts(out, before);
    text_plain(out, text, strlen(text));
    buf_puts(out, after);
}

static void
story_put_operation(struct buf *out, const struct crash_operation *op)
{
    buf_puts(out, file_operation_names[op->operation]);
    story_put(out, " ", op->path, "");
    if (op->to[0] != '\0')
        story_put(out, " to ", op->to, "");
    if (op->operation == FILE_WRITE || op->operation == FILE_FALLOCATE)
        buf_printf(out, " (%lld bytes at %lld)", (long long)op->length,
                   (long long)op->offset);
    else if (op->operation == FILE_TRUNCATE)
        buf_printf(out, " to %lld bytes", (long long)op->length);
}

void
saved_summarize(const struct saved *s, struct buf *out)
{
    const struct saved_failure *f = &s->failure;

    story_put(out, "", s->recording->system->name, " ");
    if (f->symptom == SAVED_EXIT) {
        buf_printf(out, "does not restart on n%u (status %d)", f->node + 1,
                   f->status);
        story_put(out, f->error[0] == '\0' ? "" : ": ", f->error, "\n");
    } else {
        story_put(out, "fails after a restart: ", f->outcome.why, "\n");
    }
    for (unsigned i = 0; i < s->story.crash_count; i++) {
        const struct crash *c = &s->story.crashes[i];

        buf_printf(out, "%sn%u%s %s", i == 0 ? "" : "After its restart, ",
                   s->story.node + 1,
                   i == 0 && s->story.all_nodes && s->recording->node_count > 1
                       ? ", like all nodes,"
                       : "",
                   c->policy == CUT_KEEP ? "was killed" : "lost power");
        if (c->operation_count > 0) {
            buf_puts(out, " after: ");
            story_put_operation(out, saved_last_operation(c));
        }
        buf_puts(out, "\n");
    }
}

/* A sweep's restart has its own log, whose times are not those of the run. */
static void
story_put_operations(const struct saved *s, struct buf *out)
{
    int64_t zero_ns = 0;

    buf_printf(out, "\nThe last file operations of n%u, below /data:\n",
               s->story.node + 1);
    for (unsigned i = 0; i < s->story.crash_count; i++) {
        const struct crash *c = &s->story.crashes[i];

        if (i > 0 && c->operation_count > 0 && !string_is(c->log, c[-1].log))
            zero_ns = c->operations[0].time_ns;
        for (unsigned k = 0; k < c->operation_count; k++) {
            if (i > 0 && string_is(c->log, c[-1].log) &&
                c->operations[k].time_ns <= c[-1].at_ns)
                continue;
            buf_printf(out, zero_ns == 0 ? "%12.6f s  " : "%+12.6f s  ",
                       (double)(c->operations[k].time_ns - zero_ns) / NS_PER_S);
            story_put_operation(out, &c->operations[k]);
            buf_puts(out, "\n");
        }
        buf_printf(out, "%16s%s\n", "",
                   c->policy == CUT_KEEP ? "SIGKILL" : "POWER CUT");
    }
}

static void
story_put_losses(const struct saved *s, struct buf *out)
{
    CLEANUP_FREE char *list = xstrdup(buf_text(&s->losses.list));
    bool cut = false;
    unsigned count = 0;

    for (unsigned i = 0; i < s->story.crash_count; i++)
        cut |= s->story.crashes[i].policy != CUT_KEEP;
    if (s->story.crashes[0].at_ns > s->recording->intact_ns &&
        s->faults.count > s->story.crash_count)
        buf_puts(out, "\nAn earlier fault may have changed these files too; "
                      "see the run's report.\n");
    if (!cut) {
        buf_puts(out, "\nThe crash lost no write: these are the files that "
                      "SIGKILL leaves on any file system.\n");
        return;
    }
    buf_puts(out, "\nWhat the last crash lost:\n");
    for (char *rest = list; rest != NULL && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");

        if (strncmp(line + strcspn(line, " "), " kept ", 6) != 0 &&
            count++ < STORY_LOSSES_MAX)
            story_put(out, "    ", line, "\n");
    }
    if (count == 0)
        buf_puts(out, "    nothing\n");
    if (count > STORY_LOSSES_MAX)
        buf_printf(out, "    and %u more\n", count - STORY_LOSSES_MAX);
    buf_printf(
        out,
        "The power cut kept all that a completed flush covered. %s may "
        "lose\nany other change, or keep only some sectors of a write.\n",
        s->recording->scenario->disk_model == DISK_EXT4
            ? "ext4 with default options"
            : "A POSIX file system");
}

static void
story_put_files(const struct saved *s, struct buf *out)
{
    buf_puts(out, "\n" STATE_ARCHIVE " has the data directories.\n");
    FOR_EACH (name, s->withheld)
        story_put(out, "It lacks ", name,
                  ", which holds a private key or a secret.\n");
    buf_puts(out, s->script_shows
                      ? "'sh " STATE_SCRIPT "' starts on them without Ordeal, "
                        "and shows the failure.\n"
                      : "'sh " STATE_SCRIPT "' starts on them without Ordeal, "
                        "but has not shown the failure.\n");
    if (!s->script_shows && s->script_verdict != NULL)
        story_put(out, "Its last line was: ", s->script_verdict, "\n");
    FOR_EACH (p, s->programs)
        buf_printf(out, "On another host, set %s for it.\n", p->variable);
    buf_puts(out, "A fix that changes what is written still fails on these "
                  "files.\n");
    if (s->has_scenario)
        buf_puts(
            out,
            "'ordeal run " STATE_SCENARIO
            "' aims the same crash at fresh data.\n" SAVED_SCENARIO_ADVICE);
}

int
saved_write_story(struct saved *s, struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = SAVED_TEXT_BYTES_MAX};
    json_auto_t *record =
        json_pack("{s:i, s:s, s:b, s:b, s:{}}", "ordeal-state", STATE_FORMAT,
                  "shape", s->story.shape, "script", s->script_shows,
                  "scenario", s->has_scenario, "programs");
    CLEANUP_FREE char *dump = NULL;

    saved_summarize(s, &text);
    story_put_operations(s, &text);
    story_put_losses(s, &text);
    story_put_files(s, &text);
    if (saved_write(s, STATE_STORY, &text, 0644, err) < 0)
        return -1;
    FOR_EACH (p, s->programs)
        json_object_set_new(json_object_get(record, "programs"), p->variable,
                            json_string(p->path));
    dump = json_dumps(record, JSON_INDENT(2));
    buf_reset(&text);
    buf_printf(&text, "%s\n", dump ?: "{}");
    return saved_write(s, STATE_RECORD, &text, 0644, err);
}
