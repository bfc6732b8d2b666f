/* SPDX-License-Identifier: Apache-2.0 */
/* Restarts on a state, and reads from the evidence how that failed. */
#include "config.h"

#include <ctype.h>
#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/log-trim.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/program/exchange.h"
#include "deployment/logs/last-error.h"
#include "harness/suites/saved-state/saved-internal.h"

#define FAILURE_NEEDLE_MIN 6
#define FAILURE_STEPS_BACK_MAX 24
#define FAILURE_SIGNALLED 128

/* ---- an exit ---- */

/* Returns the longest run of words without digits that the log has as it is.
 * Numbers may be times, and a JSON log escapes quotes. */
static const char *
failure_choose_needle(const char *error, const char *log, struct arena *a)
{
    const char *best = "";

    for (const char *from = error; *from != '\0'; from++) {
        if (from > error && isalnum((unsigned char)from[-1]))
            continue;
        for (const char *end = from;
             isalpha((unsigned char)*from) && isprint((unsigned char)*end) &&
             !isdigit((unsigned char)*end) && *end != '*';
             end++) {
            size_t len = (size_t)(end - from) + 1;

            if (!isalpha((unsigned char)*end) ||
                isalnum((unsigned char)end[1]) || len <= strlen(best) ||
                len < FAILURE_NEEDLE_MIN)
                continue;
            if (memmem(log, strlen(log), from, len) == NULL)
                break;
            best = arena_strndup(a, from, len);
        }
    }
    return best;
}

static void
failure_read_log(struct saved_failure *f, const char *path, struct arena *a)
{
    CLEANUP_FREE char *log =
        file_read(path, COLLECT_FILE_BYTES_MAX, NULL, &(struct error){0});

    last_error_of_log(log ?: "", f->error);
    f->needle = failure_choose_needle(f->error, log ?: "", a);
}

static void
failure_read_exit(struct saved *s, struct saved_failure *f, const char *dir)
{
    const struct system *part = system_at(s->recording->system, f->node);
    struct arena *a = &s->arena;
    glob_t logs;

    for (unsigned i = 0; i < part->service_count && f->status == 0; i++) {
        const char *name = part->services[i].name;
        json_auto_t *svc =
            json_load_file(arena_printf(a, "%s/%s%ssvc-status.json", dir,
                                        i == 0 ? "" : name, i == 0 ? "" : "."),
                           0, NULL);
        int signo = (int)json_get_int(svc, "exit_signal");

        f->service = name;
        f->status = signo > 0 ? FAILURE_SIGNALLED + signo
                              : (int)json_get_int(svc, "exit_status");
    }
    if (f->status == 0)
        return;
    f->symptom = SAVED_EXIT;
    failure_read_log(f, arena_printf(a, "%s/%s.log", dir, f->service), a);
    dir_glob(dir, "*.log", &logs);
    for (size_t i = 0; i < logs.gl_pathc && f->error[0] == '\0'; i++)
        if (strcmp(basename(logs.gl_pathv[i]), PROVIDER_CONSOLE) != 0)
            failure_read_log(f, logs.gl_pathv[i], a);
    globfree(&logs);
}

/* ---- a violation ---- */

static const char *
failure_dump_fields(const struct event *e, struct arena *a)
{
    json_auto_t *json = fields_to_json(&e->fields);
    CLEANUP_FREE char *text = NULL;

    json_object_del(json, "client");
    json_object_del(json, "mutation");
    json_object_del(json, EXCHANGE_CAPTURES);
    if (e->kind == EVENT_OK)
        json_object_del(json, EXCHANGE_TEXT);
    text = json_dumps(json, JSON_COMPACT);
    return arena_strdup(a, text ?: "{}");
}

static bool
failure_names_event(const json_t *events, const struct event *e)
{
    for (size_t i = 0; i < json_array_size(events); i++)
        if ((uint64_t)json_integer_value(json_array_get(events, i)) == e->index)
            return true;
    return false;
}

/* Keeps the witness's reads that came after the restart. One client made them,
 * so each response follows its request. */
static void
failure_read_witness(struct saved *s, struct saved_failure *f, const char *dir)
{
    struct arena *a = &s->arena;
    json_auto_t *analysis =
        json_load_file(arena_printf(a, "%s/analysis.json", dir), 0, NULL);
    const json_t *events =
        json_get_path(json_array_find(json_object_get(analysis, "checkers"),
                                      "checker", f->outcome.checker),
                      "witness", "events");
    struct error ignored = {0};
    struct history_reader *in = history_reader_open(dir, &ignored);
    const char *args = NULL;
    bool named = false;
    struct event e;

    while (in != NULL && history_next(in, &e, &ignored) == 1) {
        if (e.process == HISTORY_PROCESS_NONE ||
            e.process < s->recording->process)
            continue;
        named = failure_names_event(events, &e) ||
                (named && e.kind != EVENT_INVOKE);
        if (e.kind == EVENT_INVOKE)
            args = failure_dump_fields(&e, a);
        else if (e.kind == EVENT_OK && named && args != NULL &&
                 e.node != NULL && f->read_count < SAVED_READS_MAX)
            f->reads[f->read_count++] =
                (struct saved_read){.function = arena_strdup(a, e.function),
                                    .node = arena_strdup(a, e.node),
                                    .args = args,
                                    .fields = failure_dump_fields(&e, a)};
    }
    history_reader_free(in);
    if (f->read_count > 0)
        f->symptom = SAVED_WRONG_READ;
    else if (strcmp(f->outcome.checker, "replica_divergence") == 0)
        f->symptom = SAVED_DIVERGENCE;
}

/* ---- restarts ---- */

int
saved_restart(struct saved *s, const struct crash_state *state,
              enum crash_scope scope, struct saved_failure *ret,
              struct error *err)
{
    const char *dir = arena_printf(&s->arena, "%s/restart", s->recording->dir);
    const json_t *params = s->recording->system->params;
    struct saved_failure f = {.needle = ""};

    if (dir_remove(dir, err) < 0 || dir_make(dir, 0755, err) < 0 ||
        crash_state_start(s->recording, state, scope, dir, &f.outcome, err) < 0)
        return -1;
    if (f.outcome.result == CRASH_DOES_NOT_SERVE ||
        f.outcome.result == CRASH_VIOLATION)
        f.symptom = SAVED_OTHER;
    /* A starved host may excuse an exit, but the finding stands already. */
    if (f.outcome.exited != 0) {
        f.node = node_set_has(f.outcome.exited, state->node)
                     ? state->node
                     : node_set_at(f.outcome.exited, 0);
        failure_read_exit(s, &f,
                          arena_printf(&s->arena, "%s/n%u", dir, f.node + 1));
    } else if (f.outcome.result == CRASH_VIOLATION &&
               json_object_get(params, "client") != NULL) {
        failure_read_witness(s, &f, dir);
    }
    *ret = f;
    return 0;
}

bool
saved_exit_is_logged(struct saved *s, const char *bundle)
{
    CLEANUP_FREE char *logs =
        file_read(arena_printf(&s->arena, "%s/" BUNDLE_LOGS, bundle),
                  LOG_TRIM_BUNDLE_BYTES_MAX, NULL, &(struct error){0});

    return s->failure.symptom == SAVED_EXIT &&
           strstr(logs ?: "", s->failure.needle) != NULL;
}

/* Returns 1 if a start on the state fails as the first one did. */
static int
failure_recurs(struct saved *s, const struct crash_state *state,
               enum crash_scope scope, struct error *err)
{
    struct saved_failure again;

    if (saved_restart(s, state, scope, &again, err) < 0)
        return -1;
    return again.symptom == SAVED_EXIT && again.node == s->failure.node &&
           again.status == s->failure.status &&
           strcmp(again.needle, s->failure.needle) == 0;
}

/* The operation before the earliest state that fails is the one to blame. What
 * a power cut loses is drawn, so only a kill has such an operation. */
static int
failure_step_back(struct saved *s, struct error *err)
{
    struct crash *told = &s->story.crashes[s->story.crash_count - 1];
    struct crash_state earlier = s->state;
    struct crash *last = &earlier.crashes[earlier.crash_count - 1];
    int recurs;

    if (told->policy != CUT_KEEP || last->operation_count < 2)
        return 0;
    last->at_ns = last->operations[last->operation_count - 2].time_ns;
    if (crash_state_describe(&earlier, err) < 0)
        return -1;
    recurs = failure_recurs(s, &earlier, CRASH_ALONE, err);
    /* A lone start may end before the daemon fails. */
    if (recurs == 0)
        recurs = failure_recurs(s, &earlier, CRASH_CLUSTER, err);
    if (recurs == 1) {
        s->state = earlier;
        *told = *last;
        memcpy(s->story.shape, earlier.shape, sizeof(earlier.shape));
        s->episode_ns = MIN(s->episode_ns, s->story.crashes[0].at_ns);
    }
    return recurs;
}

int
saved_reduce(struct saved *s, struct error *err)
{
    int recurs;

    if (s->failure.symptom != SAVED_EXIT || s->failure.node != s->state.node)
        return 0;
    recurs = failure_recurs(s, &s->state, CRASH_ALONE, err);
    if (recurs == 1)
        s->nodes = (node_set)1 << s->state.node;
    for (int i = 0; i < FAILURE_STEPS_BACK_MAX && recurs == 1; i++)
        recurs = failure_step_back(s, err);
    return MIN(recurs, 0);
}
