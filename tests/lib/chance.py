# SPDX-License-Identifier: Apache-2.0
"""How often a test must find a bug that a run finds only by chance.

usage: chance.py RUNS PERCENT
"""
import math
import sys

RISK = 0.001  # that a bug falls short of its minimum by chance


def minimum(runs: int, rate: float) -> int:
    """Returns the RISK quantile of the binomial distribution."""
    below = 0.0
    for count in range(runs):
        below += math.comb(runs, count) * rate**count * (1 - rate)**(runs - count)
        if below > RISK:
            return count
    return runs


if __name__ == "__main__":
    print(minimum(int(sys.argv[1]), int(sys.argv[2]) / 100))
