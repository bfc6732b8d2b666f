/* SPDX-License-Identifier: Apache-2.0 */
/* What a provider needs of this machine is asked before a run. */
#include "config.h"

#include <string.h>

#include "harness/run/readiness.h"
#include "tests/lib/tap.h"

static struct {
    unsigned quick, slow;
    bool broken;
} asked;

static int
fake_open(struct provider *p, const json_t *params, struct error *err)
{
    if (json_object_size(params) > 0)
        return error_set(err, ERROR_CONFIG, "no parameters here");
    p->state = &asked;
    return 0;
}

static void
fake_close(struct provider *p)
{
}

static void
fake_quick(struct provider *p, struct diagnosis *ret)
{
    CHECK(p->state == &asked);
    asked.quick++;
    if (asked.broken)
        diagnosis_fail(ret, "buy one", "no cloud in %s", "sight");
    else
        diagnosis_ok(ret, "a cloud");
}

static void
fake_slow(struct provider *p, struct diagnosis *ret)
{
    asked.slow++;
    diagnosis_ok(ret, "it rains");
}

static const struct provider_check checks[] = {{"cloud", true, fake_quick},
                                               {"rain", false, fake_slow},
                                               {NULL, false, NULL}};

static const struct provider_ops provider = {
    .name = "fake", .checks = checks, .open = fake_open, .close = fake_close};

static void
test_quick_checks_refuse_with_the_fix(void)
{
    struct error err = {0};

    memset(&asked, 0, sizeof(asked));
    CHECK_OK(readiness_quick(&provider, NULL, &err), &err);
    asked.broken = true;
    CHECK(readiness_quick(&provider, NULL, &err) < 0);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    CHECK_STR(err.text, "cloud: no cloud in sight; fix: buy one");
    CHECK_INT(asked.quick, 2);
    CHECK_INT(asked.slow, 0);
}

static void
test_a_provider_that_refuses_its_params_is_asked_nothing(void)
{
    json_t *params = json_pack("{s:i}", "x", 1);
    struct error err = {0};

    memset(&asked, 0, sizeof(asked));
    CHECK(readiness_quick(&provider, params, &err) < 0);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK_INT(asked.quick, 0);
    json_decref(params);
}

int
main(void)
{
    RUN(test_quick_checks_refuse_with_the_fix);
    RUN(test_a_provider_that_refuses_its_params_is_asked_nothing);
    return tap_done();
}
