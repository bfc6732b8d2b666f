/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "harness/suites/shrink/odds.h"

#define ODDS_Z 1.959964 /* two sides, 95 % */
#define ODDS_OFTEN_WRONG 0.05
#define ODDS_NEVER_PART 0.1 /* of 'worth' */

void
odds_interval(struct odds o, double *ret_low, double *ret_high)
{
    double n = o.runs, p = n > 0 ? o.hits / n : 0, z2 = ODDS_Z * ODDS_Z;
    double middle = p + z2 / (2 * n);
    double half = ODDS_Z * sqrt(p * (1 - p) / n + z2 / (4 * n * n));

    *ret_low = o.hits == 0 ? 0 : (middle - half) / (1 + z2 / n);
    *ret_high = o.hits == o.runs ? 1 : (middle + half) / (1 + z2 / n);
}

enum odds_answer
odds_decide(struct odds o, double worth, double wrong)
{
    double never = worth * ODDS_NEVER_PART;
    double sum = o.hits * log(worth / never) +
                 (o.runs - o.hits) * log((1 - worth) / (1 - never));

    if (sum >= log((1 - wrong) / ODDS_OFTEN_WRONG))
        return ODDS_OFTEN;
    if (sum <= log(wrong / (1 - ODDS_OFTEN_WRONG)))
        return ODDS_GONE;
    if (o.runs < ODDS_RUNS_MAX)
        return ODDS_OPEN;
    return sum > 0 ? ODDS_OFTEN : ODDS_GONE;
}
