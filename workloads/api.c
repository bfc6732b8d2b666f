/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "workloads/api.h"
#include "workloads/generator.h"

/* More would make the history of a minute larger than some 20 MB. */
constexpr int64_t API_CALLS_PER_S = 1000;
constexpr int64_t API_SHRINK_MS = 30'000;
/* So many mixes give the clients their reads. */
constexpr unsigned API_READ_MIXES = 32;
constexpr size_t API_READS_ENOUGH = 32;

static int
api_read_calls(const json_t *list, uint64_t *ret, struct error *err)
{
    uint64_t calls = 0;
    json_t *n;
    size_t i;

    json_array_foreach (list, i, n) {
        if (!json_is_integer(n) || json_integer_value(n) < 0 ||
            json_integer_value(n) >= API_MIX_CALLS)
            break;
        calls |= UINT64_C(1) << json_integer_value(n);
    }
    if (list != nullptr && (calls == 0 || i < json_array_size(list)))
        return error_key(err, "calls",
                         "'calls' must be a list of numbers from 0 to %u",
                         API_MIX_CALLS - 1);
    *ret = calls ?: API_ALL_CALLS;
    return 0;
}

static struct workload *
api_workload_new(const json_t *params, uint64_t seed, unsigned client_count,
                 struct error *err)
{
    CLEANUP_FREE struct api_workload *w = xcalloc(1, sizeof(*w));
    json_auto_t *numbers = json_copy((json_t *)params);
    int64_t attempt_timeout_ms = 0;
    const struct generator_param known[] = {
        {"calls_per_s", 1, 1'000'000, &w->calls_per_s},
        {"restarts_ms", 0, 86'400'000, &w->restarts_ms},
        {"shrink_ms", 0, 3'600'000, &w->shrink_ms},
        {"part_percent", 1, 100, &w->part_percent},
        {"sequence", 0, API_SEED_MAX, &w->episode},
        {"attempt_timeout_ms", 1, 600'000, &attempt_timeout_ms},
    };

    *w = (struct api_workload){.base.ops = &workload_api_ops,
                               .base.retries_itself = true,
                               .calls_per_s = API_CALLS_PER_S,
                               .restarts_ms = -1,
                               .shrink_ms = API_SHRINK_MS,
                               .part_percent = 100,
                               .episode = -1};
    json_object_del(numbers, "calls");
    if (api_read_calls(json_object_get(params, "calls"), &w->calls, err) < 0 ||
        generator_params(workload_api_ops.name, numbers, known,
                         ARRAY_LEN(known), nullptr, 0, err) < 0)
        return nullptr;
    w->base.attempt_timeout_ns = attempt_timeout_ms * NS_PER_MS;
    w->rng = generator_stream(seed, "api", 0);
    w->memory = api_memory_new();
    w->reads = json_array();
    return &TAKE(w)->base;
}

static void
api_next_mix(struct api_workload *w)
{
    char prefix[16];

    snprintf(prefix, sizeof(prefix), "apic%05u", w->mixes++ % 100'000);
    api_mix_free(w->mix);
    w->mix = api_mix_new(w->api, rng_u64(&w->rng), prefix);
    w->drawn = 0;
}

static int
api_open(struct api_workload *w, const struct system *s, struct error *err)
{
    w->api = api_load(s, w->base.cluster, err);
    if (w->api == nullptr)
        return -1;
    do {
        json_auto_t *reads = nullptr;

        api_next_mix(w);
        reads = api_observers(w->mix, w->memory);
        json_array_extend(w->reads, reads);
    } while (w->mixes < API_READ_MIXES &&
             json_array_size(w->reads) < API_READS_ENOUGH);
    api_next_mix(w);
    if (json_array_size(w->reads) > 0)
        return 0;
    api_free(TAKE(w->api));
    return error_set(err, ERROR_CONFIG,
                     "the API has no read, so nothing can be compared; name "
                     "its reads under 'api: {reads: [...]}' in system.yaml");
}

/* ---- the client ---- */

struct api_client {
    struct client base;
    struct client *inner;
};

static void
api_client_prepare(struct client *base)
{
    struct client *inner = ((struct api_client *)base)->inner;

    if (inner->ops->prepare != nullptr)
        inner->ops->prepare(inner);
}

/* With a "code", a rejected mutation counts as no write (base/program/wrote.h).
 */
static void
api_client_invoke(struct client *base, const struct operation *op,
                  unsigned node, int64_t timeout_ns, struct arena *a,
                  struct attempt_result *ret)
{
    struct client *inner = ((struct api_client *)base)->inner;

    inner->usual_timeout_ns = base->usual_timeout_ns;
    inner->ops->invoke(inner, op, node, timeout_ns, a, ret);
    if (op->mutation && ret->kind == EVENT_OK &&
        fields_get(&ret->fields, "error") != nullptr)
        fields_set_string(a, &ret->fields, "code", "rejected");
}

static void
api_client_free(struct client *base)
{
    struct client *inner = ((struct api_client *)base)->inner;

    inner->ops->free(inner);
    free(base);
}

static struct client *
api_client_new(struct workload *base, const struct system *s,
               uint64_t client_id, struct error *err)
{
    static const struct client_ops ops = {.prepare = api_client_prepare,
                                          .invoke = api_client_invoke,
                                          .free = api_client_free};
    struct api_workload *w = workload_as_api(base);
    CLEANUP_FREE struct api_client *c = xcalloc(1, sizeof(*c));

    if (w->api == nullptr && api_open(w, s, err) < 0)
        return nullptr;
    c->base.ops = &ops;
    c->inner =
        system_client_new(s, base->cluster, API_CAPABILITY, client_id, err);
    return c->inner == nullptr ? nullptr : &TAKE(c)->base;
}

/* ---- steps ---- */

static json_t *
api_next_call(struct api_workload *w)
{
    json_auto_t *drawn = nullptr;

    if (w->conducted && !w->base.probing)
        return json_incref(json_array_get(
            w->reads, rng_below(&w->rng, json_array_size(w->reads))));
    if (w->drawn == API_MIX_CALLS)
        api_next_mix(w);
    drawn = api_draw(w->mix, w->drawn++);
    return api_bind(w->memory, drawn);
}

static void
api_workload_next(struct workload *base, unsigned client, struct arena *a,
                  struct workload_step *ret)
{
    struct api_workload *w = workload_as_api(base);

    *ret = (struct workload_step){};
    for (bool made = false; !made;) {
        json_auto_t *call = api_next_call(w);

        made = api_call_to_operation(a, call, &ret->op, &(struct error){}) == 0;
    }
}

static void
api_workload_done(struct workload *base, unsigned client,
                  const struct operation *op, const struct attempt_result *r)
{
    json_auto_t *response = op->mutation && r->kind == EVENT_OK
                                ? api_read_response(&r->fields)
                                : nullptr;
    json_auto_t *call =
        response == nullptr ? nullptr : api_call_from_fields(&op->args);

    if (call != nullptr)
        api_learn(workload_as_api(base)->memory, call, response);
}

static bool
api_workload_setup(struct workload *base, struct arena *a,
                   struct workload_step *ret)
{
    return false;
}

static void
api_workload_free(struct workload *base)
{
    struct api_workload *w = workload_as_api(base);

    api_mix_free(w->mix);
    api_memory_free(w->memory);
    api_free(w->api);
    json_decref(w->reads);
    free(w);
}

static const char *const api_checkers[] = {"api_replicas", "api_durability",
                                           "api_retries", nullptr};

const struct workload_ops workload_api_ops = {
    .name = "api",
    .description = "calls from the whole API; compares the responses of "
                   "replicas, and across restarts",
    .capability = API_CAPABILITY,
    .model = "api",
    .checkers = api_checkers,
    .yields_name = true,
    .new_ = api_workload_new,
    .setup = api_workload_setup,
    .next = api_workload_next,
    .done = api_workload_done,
    .client_new = api_client_new,
    .free = api_workload_free,
};
