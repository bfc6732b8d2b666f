# SPDX-License-Identifier: Apache-2.0
"""'ordeal run --provider deterministic': the driver and its local nodes in a guest.

The guest gets the same job however the host's command was spelled, because any other word would be
another run. Progress and verdict are printed on the host.
"""
import json
import os
import signal

import bundles
import cache
import equip
import jobs
import needs
import probe
import shared
from common import Json, Progress, sha256, some
from machine import Machine


def _job(request: Json, found: needs.Needs, secrets: list[str]) -> Json:
    pairs = list(zip(request["options"][::2], request["options"][1::2]))
    knobs = [pair for pair in pairs if pair[0] == "--knob"]
    options = dict(pair for pair in pairs if pair not in knobs)
    options["--provider"] = "deterministic"
    if "--plan" in options:
        options["--plan"] = jobs.PLAN
    flags = ["--record-disks"] * request["record_disks"] + ["--stop-on-violation"] * request["stop"]
    environment = {name: ":".join(folders) for name, folders in found.environment.items()}
    if "PATH" in environment:
        environment["PATH"] += ":/ordeal/bin:/usr/sbin:/usr/bin"
    return {"arguments": ["run", jobs.SCENARIO, "--seed", request["seed"], "--format", "json",
                          "--output", "/scratch/runs", *flags,
                          *(word for pair in sorted([*options.items(), *knobs]) for word in pair)],
            "directory": os.getcwd() if found.uses_working_directory else "/",
            "environment": environment,
            "secrets": secrets,
            "private_files": sorted(found.private),
            "scenario_sha256": sha256(request["scenario"].encode()),
            "plan": None if request["plan"] is None else json.dumps(request["plan"]),
            "interrupt_tick": None}


def _supervisor() -> str:
    """Returns the parent of our driver: the process that users know as the command."""
    with open(f"/proc/{os.getppid()}/stat") as stream:
        return stream.read().rpartition(")")[2].split()[1]


def _finish(machine: Machine, job: Json, supervisor: str, progress: Progress) -> None:
    """The first signal goes to the guest's driver, at a tick that the record keeps."""
    relay, signals = jobs.Relay(machine, progress), []

    def note(signo: int, _: object) -> None:
        signals.append(signo)
        if len(signals) > 1 or _supervisor() != supervisor:  # the command was killed
            raise KeyboardInterrupt

    previous = signal.signal(signal.SIGUSR1, note)
    jobs.advance(machine, lambda: relay.poll() or bool(signals))
    if machine.box[shared.STATE] != shared.FINISHED:
        progress.warn("guest: ending the run early; a second Ctrl-C drops it")
        # The agent may be in the middle of the current tick.
        machine.box[shared.INTERRUPT_TICK] = job["interrupt_tick"] = machine.box[shared.TICK] + 2
        jobs.advance(machine, relay.poll)
    signal.signal(signal.SIGUSR1, previous)
    relay.poll()


def run(request: Json, progress: Progress) -> None:
    supervisor = _supervisor()
    secrets = needs.secret_variables(request["params"])
    found = needs.Needs(request["params"],
                        {os.path.realpath(request["output"]), os.path.realpath(cache.top())})
    with progress.activity("finding the system's packages and files"):
        found.add_system(request)
    hardware, recipe = equip.for_run(request["places"], found, request["nodes"], progress)
    with progress.activity("testing QEMU"):
        probe.ensure(hardware, progress)
    job = _job(request, found, secrets)
    with jobs.boot(hardware, progress) as machine:
        jobs.submit(machine, jobs.of_run(job, request["scenario"].encode()), request["seed"])
        _finish(machine, job, supervisor, progress)
        files = bundles.of_guest(machine)
        record = {"schema": bundles.SCHEMA, "seed": request["seed"], "identity": hardware.identity,
                  "job": job, "clock": bundles.clock_of(machine, files), "recipe": recipe}
    bundles.add_record(files, json.dumps(record, indent=1, sort_keys=True).encode() + b"\n")
    bundles.write(files, request["bundle"])
    if bundles.verdict_of(files).status == "infra":
        if left_out := found.left_out():
            progress.warn(f"guest: it did not get {some(sorted(map(os.path.relpath, left_out)))}")
        progress.warn("guest: if it lacks a package or a file of this host, add that to 'uses' in "
                      "system.yaml (docs/HUNT.md)")
