/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <stdio.h>

#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text/redact.h"
#include "harness/suites/saved-state/saved-internal.h"

void
saved_release(struct saved *s)
{
    crash_losses_release(&s->losses);
    plan_release(&s->plan);
    list_release(&s->faults.list);
    faults_release(&s->ran);
    dict_release(&s->programs.dict);
    strings_release(&s->withheld);
    arena_release(&s->arena);
}

int
saved_write(struct saved *s, const char *name, struct buf *text, mode_t mode,
            struct error *err)
{
    if (text->truncated)
        return error_set(err, ERROR_CONFIG, "%s exceeds %u MiB", name,
                         SAVED_TEXT_BYTES_MAX >> 20);
    if (strcmp(name, STATE_SCENARIO) == 0) /* it repeats the run */
        redact_declared(text->data, text->len);
    else
        redact(text->data, text->len);
    return file_write_atomic(arena_printf(&s->arena, "%s/%s", s->dir, name),
                             buf_text(text), text->len, mode, err);
}

static int
saved_write_all(struct saved *s, struct error *err)
{
    struct error why = {0};

    if (dir_remove(s->dir, err) < 0 || dir_make(s->dir, 0755, err) < 0 ||
        dir_remove(s->disks, err) < 0 ||
        crash_state_remake(s->recording, &s->state, s->nodes, s->disks,
                           &s->losses, err) < 0 ||
        saved_find_programs(s, err) < 0 || saved_write_archive(s, err) < 0 ||
        saved_write_script(s, err) < 0)
        return -1;
    s->has_scenario = saved_write_scenario(s, &why) == 0;
    if (!s->has_scenario)
        log_warning("state", "no scenario: %s, continuing", why.text);
    return saved_write_story(s, err);
}

int
saved_publish(struct saved *s, const char *bundle, struct error *err)
{
    const char *to = arena_printf(&s->arena, "%s/" STATE_DIR, bundle);
    struct error ignored = {0};
    int result;

    s->nodes = node_set_all(s->recording->node_count);
    s->disks = arena_printf(&s->arena, "%s/saved", s->recording->dir);
    s->dir = arena_printf(&s->arena, "%s/" STATE_PARTIAL_DIR, bundle);
    /* Only this process knows a swept state, so it is kept also unreduced. */
    if (s->is_swept)
        saved_reduce(s, &(struct error){0});
    else if (saved_reduce(s, err) < 0)
        return error_wrap(err, "cannot save the state");
    result = saved_write_all(s, err) < 0 ? -1 : dir_remove(to, err);
    if (result == 0 && rename(s->dir, to) < 0)
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "%s", to);
    dir_remove(s->dir, &ignored);
    dir_remove(s->disks, &ignored);
    return result == 0 ? 0 : error_wrap(err, "cannot save the state");
}

int
saved_state_keep(struct recording *r, const struct crash_state *state,
                 const char *bundle, struct error *err)
{
    CLEANUP(saved_release)
    struct saved s = {.recording = r,
                      .is_swept = true,
                      .state = *state,
                      .episode_ns = state->crashes[0].at_ns};

    saved_load_faults(&s);
    if (crash_state_describe(&s.state, err) < 0 ||
        saved_restart(&s, &s.state, CRASH_CLUSTER, &s.failure, err) < 0)
        return -1;
    s.story = s.state;
    if (s.failure.symptom == SAVED_NONE ||
        (s.failure.symptom == SAVED_EXIT && !saved_exit_is_logged(&s, bundle)))
        return error_set(err, ERROR_TRANSIENT,
                         "a second restart did not fail alike. %.300s",
                         s.failure.outcome.why);
    return saved_publish(&s, bundle, err);
}
