# SPDX-License-Identifier: Apache-2.0
"""Compares what tests/table books for rows with what their last passes used."""
import math

from job import Job

CORE_STEP = 0.25
TIMEOUT_PER_NEED = 3
TIMEOUT_MIN_MINUTES = 2


def suggest(job: Job, wall_s: float, cpu_s: float) -> str:
    """Returns the columns CORES and MINUTES. 'all' and 'idle' are no amounts, so they stay."""
    cores = f"{CORE_STEP * max(math.ceil(cpu_s / wall_s / CORE_STEP), 1):g}"
    if job.row.alone or job.row.idle:
        cores = job.row.words[1]
    minutes = max(math.ceil(TIMEOUT_PER_NEED * wall_s / 60), TIMEOUT_MIN_MINUTES)
    return f"{cores:>4} {minutes:3}"


def print_costs(jobs: list[Job]) -> None:
    """Prints a line for each measured row, the dearest first, and then the sums."""
    measured = [(job, last) for job in jobs if (last := job.read_record()) and last.wall_s]
    if measured:
        print("  booked   needed   wall s    CPU s  row")
    for job, last in sorted(measured, key=lambda pair: -pair[1].cpu_s):
        print(f"{job.row.words[1]:>4} {job.row.words[2]:>3} {suggest(job, last.wall_s, last.cpu_s)}"
              f" {last.wall_s:8.1f} {last.cpu_s:8.1f}  {job.row.title}")
    booked_s = sum(job.row.cores * job.row.timeout_s / TIMEOUT_PER_NEED for job, _ in measured)
    print(f"{len(measured)} of {len(jobs)} rows are measured: they are booked at "
          f"{booked_s / 60:.1f} core-minutes, and used "
          f"{sum(last.cpu_s for _, last in measured) / 60:.1f}")
