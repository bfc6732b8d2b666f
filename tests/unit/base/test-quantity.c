/* SPDX-License-Identifier: Apache-2.0 */
/* Times may be typed as durations, and a refusal names its cause. */
#include "config.h"

#include "base/params.h"
#include "base/text/quantity.h"
#include "tests/lib/tap.h"

static void
test_whole_numbers(void)
{
    static const struct {
        const char *key, *text, *refusal;
        unsigned value;
    } cases[] = {
        {"recovery_s", "1m30s", "", 90},
        {"ttl_ms", "1.5s", "", 1500},
        {"recovery_s", "1500ms", "whole number", 0},
        {"recovery_s", "-1s", "from 1", 0},
        {"nodes", "3s", "whole number", 0},
        {"ttl_ms", "3", "without quotes", 0},
        {"nodes", "\u00a03", "no-break space", 0},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *object = json_pack("{s:s}", cases[i].key, cases[i].text);
        struct error err = {0};
        unsigned value = 0;

        params_whole(object, cases[i].key, 1, 9000, &value, &err);
        CHECK_INT(value, cases[i].value);
        CHECK(strstr(err.text, cases[i].refusal) != NULL);
    }
}

static void
test_negative_duration(void)
{
    json_auto_t *text = json_string("-10m");
    int64_t ns = 0;

    CHECK(quantity_duration(text, &ns));
    CHECK_INT(ns, -600 * INT64_C(1000000000));
}

int
main(void)
{
    RUN(test_whole_numbers);
    RUN(test_negative_duration);
    return tap_done();
}
