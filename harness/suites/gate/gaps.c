/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/gate/gaps.h"

json_t *
gaps_roles(const struct subject *s)
{
    const struct layout *l = &s->system->layout;
    json_t *names = json_array();

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (!r->helper)
            json_array_append_new(names, json_string(r->name));
    if (json_array_size(names) == 1)
        json_array_clear(names);
    return names;
}

struct gaps_hits {
    bool any, primary;
    json_t *roles;
};

static void
gaps_add_hits(struct gaps_hits *h, const struct ledger_trial *t)
{
    for (size_t i = 0; i < t->fault_count; i++) {
        const struct ledger_fault *f = &t->faults[i];
        const char *role = f->role == NULL ? "" : f->role;

        if (f->confirmed == 0)
            continue;
        h->any = true;
        h->primary |= f->primary;
        for (size_t len; *role != '\0';
             role += len + strspn(role + len, ", ")) {
            CLEANUP_FREE char *name = strndup(role, len = strcspn(role, ", "));

            json_object_set_new(h->roles, name, json_true());
        }
    }
}

static void
gaps_add(json_t *gaps, const char *kind, json_t *text)
{
    json_array_append_new(gaps,
                          json_pack("{s:s, s:o}", "gap", kind, "text", text));
}

json_t *
gaps_find(const json_t *state, const struct ledger *l,
          const struct verdict_plan *plan, bool aimed)
{
    json_auto_t *roles = json_object();
    struct gaps_hits hits = {.roles = roles};
    json_t *gaps = json_array(), *name;
    size_t i;

    for (i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const struct verdict_row *row = verdict_row_of(plan, t);

        if (row != NULL ? !row->canary : t->purpose == PURPOSE_SEARCH)
            gaps_add_hits(&hits, t);
    }
    if (json_is_true(json_get_path(state, "calibration", "stalled")))
        gaps_add(gaps, "failover",
                 json_string("the system never failed over (if that is by "
                             "design, set 'failover: false')"));
    if (aimed && !hits.primary)
        gaps_add(
            gaps, "primary",
            json_string("no fault hit a primary (does 'status' name one?)"));
    json_array_foreach (json_object_get(state, "roles"), i, name) {
        if (hits.any && json_object_get(roles, json_string_value(name)) == NULL)
            gaps_add(gaps, "role",
                     json_sprintf("no fault reached the role %s",
                                  json_string_value(name)));
    }
    return gaps;
}

json_t *
gaps_unused_faults(const json_t *rows, const struct ledger *l)
{
    json_auto_t *kinds = json_object();
    json_t *unused = json_array(), *row, *entry;
    const char *kind;
    size_t i, k;

    json_array_foreach ((json_t *)rows, i, row) {
        json_t *faults =
            json_get_path(row, "definition", "nemesis", "flip_flop", "faults");

        json_array_foreach (json_get_is(row, "state", "done") ? faults : NULL,
                            k, entry)
            json_object_set_new(kinds, json_get_string(entry, "fault"),
                                json_true());
    }
    for (i = 0; i < l->count; i++)
        for (k = 0; k < l->trials[i]->fault_count; k++)
            if (l->trials[i]->faults[k].injected > 0 &&
                l->trials[i]->purpose != PURPOSE_CALIBRATION)
                json_object_del(kinds, l->trials[i]->faults[k].kind);
    json_object_foreach (kinds, kind, entry)
        json_array_append_new(unused, json_string(kind));
    return unused;
}
