/* SPDX-License-Identifier: Apache-2.0 */
/* The governor against a model of a host and a server with one queue. */
#include "config.h"

#include <math.h>

#include "base/clock.h"
#include "harness/load/governor.h"
#include "tests/lib/tap.h"

constexpr int64_t STEP_NS = 100 * NS_PER_MS;
constexpr double STEP_S = 0.1;

struct world {
    double rate, window_s;
    double service_s;   /* of a request, at the server */
    double cpu_share;   /* of the host, for a request each second */
    double foreign;     /* share of the host */
    double errors_from; /* the rate above which the server sheds load; or 0 */
    double limit;       /* the same with a 429 */
    double busy_max;    /* 0: a half */
    unsigned bytes;     /* of history, for an operation */
    bool has_backlog;
};

struct outcome {
    double operations, near_operations, last_third, most, last;
    double busy_mean;
    bool has_spare_cpu;
};

static void
serve(const struct world *w, double rate, struct governor_input *in)
{
    uint64_t count = (uint64_t)ceil(rate * STEP_S);
    uint64_t shed = w->errors_from > 0 && rate > w->errors_from ? count / 2 : 0;
    double latency_s = w->service_s / fmax(1 - rate * w->service_s, 1.0 / 8);

    in->counts.attempts += count;
    in->counts.strained += shed;
    in->counts.calm_strained += shed;
    in->counts.rate_limited += w->limit > 0 && rate > w->limit;
    in->counts.calm_served += count - shed;
    in->counts.calm_served_ns +=
        (int64_t)((double)(count - shed) * latency_s * 1e9);
    in->history_bytes += count * w->bytes;
}

/* A fault is near in two seconds of each six. */
static struct outcome
run(struct world w)
{
    int steps = (int)((w.window_s ?: 75) / STEP_S);
    struct governor_input in = {.has_backlog = w.has_backlog};
    struct outcome o = {.last = w.rate};
    struct governor g;

    governor_init(&g, &(struct governor_spec){.rate = w.rate,
                                              .usual = 40,
                                              .peak_max = GOVERNOR_PEAK_MAX,
                                              .clients = 8,
                                              .window_ns = steps * STEP_NS,
                                              .busy_max = w.busy_max ?: 0.5});
    for (int i = 1; i <= steps; i++) {
        double busy = fmin(w.foreign + o.last * w.cpu_share, 1);

        serve(&w, o.last, &in);
        o.operations += o.last * STEP_S;
        o.near_operations += in.near_fault ? o.last * STEP_S : 0;
        o.last_third += 3 * i > 2 * steps ? o.last * STEP_S : 0;
        o.busy_mean += busy / steps;
        in.elapsed_ns = i * STEP_NS;
        in.near_fault = i % 60 >= 40;
        in.busy = i % 3 == 0 ? busy : -1;
        o.last = governor_step(&g, &in);
        o.most = fmax(o.most, o.last);
    }
    o.has_spare_cpu = governor_has_spare_cpu(&g);
    return o;
}

static const struct world cheap = {
    .rate = 40, .service_s = 2e-4, .cpu_share = 1e-4, .foreign = 0.05};

static void
test_a_cheap_server_gets_most_load_near_faults(void)
{
    struct outcome o = run(cheap);

    CHECK(o.operations > 10 * 40 * 75);
    CHECK(o.operations < 1.1 * GOVERNOR_EXTRA_OPERATIONS);
    CHECK(o.near_operations > o.operations / 2);
    CHECK(o.last_third > o.operations / 4);
    CHECK(o.has_spare_cpu);
}

static void
test_a_busy_host_keeps_the_rate(void)
{
    struct world w = cheap;

    w.foreign = 0.9;
    CHECK(run(w).most == 40 && !run(w).has_spare_cpu);
    w.rate = 200;
    CHECK(run(w).most == 200 && run(w).last == 200);
    w.busy_max = 1;
    CHECK(run(w).most == GOVERNOR_PEAK_MAX && run(w).has_spare_cpu);
}

static void
test_costly_requests_leave_half_of_the_host(void)
{
    struct world w = cheap;

    w.cpu_share = 2e-3;
    CHECK(run(w).operations > 2 * 40 * 75);
    CHECK(run(w).busy_mean < 0.55);
}

static void
test_a_server_is_not_saturated(void)
{
    for (double service_s = 1e-3; service_s < 0.02; service_s *= 2) {
        struct world w = cheap;

        w.service_s = service_s;
        CHECK(run(w).operations / 75 < 0.7 / service_s);
        CHECK(run(w).most < 2 / service_s);
    }
}

static void
test_a_stored_rate_is_measured_again(void)
{
    struct world w = cheap;

    w.foreign = 1;
    w.rate = 3;
    CHECK(run(w).last == 40);
    w.service_s = 0.3;
    CHECK(run(w).most < 7);
    w.rate = 200;
    w.service_s = 0.02;
    CHECK(run(w).last < 50);
}

static void
test_a_system_that_pushes_back_gets_less(void)
{
    struct world w = cheap;

    w.errors_from = 100;
    CHECK(run(w).operations < 150 * 75);
    w = cheap;
    w.limit = 100;
    CHECK(run(w).last == 40 && run(w).operations < 45 * 75);
    w = cheap;
    w.has_backlog = true;
    CHECK(run(w).most == 40);
}

static void
test_the_history_is_bounded(void)
{
    struct world w = cheap;

    w.window_s = 7200;
    CHECK(run(w).operations < 40 * 7200 + 1.1 * GOVERNOR_EXTRA_OPERATIONS);
    w = cheap;
    w.bytes = 10'000;
    CHECK(run(w).operations * w.bytes <
          1.1 * GOVERNOR_HISTORY_BYTES + 40 * 75 * w.bytes);
}

int
main(void)
{
    RUN(test_a_cheap_server_gets_most_load_near_faults);
    RUN(test_a_busy_host_keeps_the_rate);
    RUN(test_costly_requests_leave_half_of_the_host);
    RUN(test_a_server_is_not_saturated);
    RUN(test_a_stored_rate_is_measured_again);
    RUN(test_a_system_that_pushes_back_gets_less);
    RUN(test_the_history_is_bounded);
    return tap_done();
}
