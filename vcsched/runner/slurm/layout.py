"""Turns the options of `srun` into the nodes, tasks and GPUs of a step, as Slurm does."""

import re
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from vcsched.runner.plan import Slurm
from vcsched.runner.pod import FailureError
from vcsched.runner.slurm.allocation import Request
from vcsched.runner.slurm.notation import divided, expanded
from vcsched.runner.slurm.options import Options

_GPU_COUNTS = ("gres", "gpus-per-node", "gpus")
_OWN_SHARE = ("exclusive", "cpus-per-task", "gpus-per-task", *_GPU_COUNTS)  # other steps take all CPUs of their nodes


class Layout(NamedTuple):
    """A step before it has its nodes. `tasks` has the numbers of the tasks on each node."""

    request: Request
    tasks: list[list[int]]


def layout_of(options: Options, slurm: Slurm, names: list[str], *, is_nested: bool) -> Layout:
    """Return the layout of a step in a job whose nodes have these names. Raises `FailureError`."""
    required, excluded = _ranks(options, "nodelist", names), _ranks(options, "exclude", names, known_only=True)
    required = required or _ranks(options, "nodefile", names)
    usable = len(names) - len(excluded)
    if set(required) & set(excluded) or not usable:
        raise options.error("exclude", "leaves out a node that the step needs")
    nodes, tasks = _counts(options, slurm, usable)
    if "relative" in options.given:
        required = [(options.count("relative") + each) % len(names) for each in range(nodes)]
    counts = divided(tasks, nodes)
    gpus = _gpus(options, slurm, counts)
    is_exact = not options.given.keys().isdisjoint(_OWN_SHARE) or options.is_on("exact")
    is_exact &= "whole" not in options.given
    cpus = [
        min(slurm.cpus, each * (options.count("cpus-per-task") or 1)) if is_exact else slurm.cpus for each in counts
    ]
    overlaps = options.is_on("overlap") or is_nested  # its own step would keep it waiting for ever
    return Layout(Request(cpus, gpus, required[:nodes], excluded, overlaps), _distributed(options, counts))


def _ranks(options: Options, name: str, names: list[str], *, known_only: bool = False) -> list[int]:
    listed = options.text(name)
    if "/" in listed or (listed and name == "nodefile"):
        try:
            listed = Path(listed).read_text()
        except OSError as error:
            raise options.error(name, f"cannot be read: {error.strerror}") from None
    ranks = {each: rank for rank, each in enumerate(names)}
    asked = [each.partition(".")[0] for each in expanded(listed)]
    if not known_only and (unknown := [each for each in asked if each not in ranks]):
        raise options.error(name, f"names {unknown[0]}, which is no node of the job; see $SLURM_JOB_NODELIST")
    if name in options.given and not (asked or known_only):
        raise options.error(name, "names no node")
    return list(dict.fromkeys(ranks[each] for each in asked if each in ranks))


def _counts(options: Options, slurm: Slurm, usable: int) -> tuple[int, int]:
    """Return the numbers of a step's nodes and tasks. What the command line says wins over the job's directives."""
    given, per_node, tasks = options.given, options.count("ntasks-per-node"), options.count("ntasks")
    nodes = min(options.count("nodes") or usable, usable)
    if "nodes" in given and int(given["nodes"].partition("-")[0]) > usable:
        raise options.error("nodes", f"needs more nodes than the {usable} that it can have")
    for name in given.keys() & {"nodes", "ntasks", "ntasks-per-node"}:
        if not options.count(name):
            raise options.error(name, "needs a number above 0")
    if "ntasks" in given:
        if "ntasks-per-node" in given and "nodes" not in given:
            nodes = min(nodes, -(-tasks // per_node))
    elif per_node and (not tasks or given.keys() & {"nodes", "ntasks-per-node"}):
        tasks = nodes * per_node
    elif per_gpu := options.count("ntasks-per-gpu"):
        tasks = sum(_gpus(options, slurm, [1] * nodes)) * per_gpu
    tasks = tasks or nodes
    return min(nodes, tasks), tasks


def _distributed(options: Options, counts: list[int]) -> list[list[int]]:
    match re.split("[:,]", options.text("distribution"))[0]:
        case "" | "*" | "block":
            return [list(range(end - count, end)) for count, end in zip(counts, accumulate(counts), strict=True)]
        case "cyclic":
            return [list(range(node, sum(counts), len(counts))) for node in range(len(counts))]
    raise options.error("distribution", "is not supported; write block or cyclic")


def _gpus(options: Options, slurm: Slurm, counts: list[int]) -> list[int]:
    """Return how many GPUs a step takes on each of its nodes, which have `counts` tasks."""
    name = next((each for each in (*_GPU_COUNTS, "gpus-per-task") if each in options.given), "")
    match name:
        case "gres":
            needed = [_in_gres(options, slurm.gpus)] * len(counts)
        case "gpus-per-node":
            needed = [options.count(name)] * len(counts)
        case "gpus":
            needed = divided(options.count(name), len(counts))
        case "gpus-per-task":
            needed = [each * options.count(name) for each in counts]
        case _:
            needed = [min(slurm.gpus, each * options.count("gpus-per-task") or slurm.gpus) for each in counts]
    if needed[0] > slurm.gpus:
        raise options.error(name, f"needs {needed[0]} GPUs on a node, and each pod has {slurm.gpus}")
    return needed


def _in_gres(options: Options, all_gpus: int) -> int:
    if options.text("gres").lower() == "none":
        return 0
    for entry in options.text("gres").split(","):
        if found := re.fullmatch(r"(?:gres[:/])?gpu(?::[\w.-]+?)??(?::([0-9]+))?", entry):
            return int(found[1] or 1)
    return all_gpus


def gpus_of_tasks(options: Options, gpus: list[int], tasks: int) -> list[list[int]]:
    """Divide the GPUs that a step has on one node among its tasks there. Raises `FailureError`."""
    kind, _, value = options.text("gpu-bind").removeprefix("verbose").removeprefix(",").partition(":")
    each, sharing = options.count("gpus-per-task"), options.count("ntasks-per-gpu")
    if kind == "none" or not gpus:
        return [gpus] * tasks
    if kind == "map_gpu" and re.fullmatch("[0-9]+(,[0-9]+)*", value):
        listed = [int(number) for number in value.split(",")]
        return [[gpus[listed[task % len(listed)] % len(gpus)]] for task in range(tasks)]
    if kind in ("per_task", "single") and value.isdecimal():
        each, sharing = (int(value), 0) if kind == "per_task" else (0, int(value))
    elif kind == "closest":
        each = each or max(1, len(gpus) // tasks)
    elif kind:
        raise options.error("gpu-bind", "is not supported; write none, closest, per_task:N, single:N or map_gpu:LIST")
    if each:
        return [sorted({gpus[(task * each + at) % len(gpus)] for at in range(each)}) for task in range(tasks)]
    return [[gpus[task // sharing % len(gpus)]] for task in range(tasks)] if sharing else [gpus] * tasks


def check_command(options: Options) -> None:
    """Raise `FailureError` unless a step has one command."""
    if not options.command:
        raise FailureError("`srun` has no command")
    if ":" in options.command:
        raise FailureError("`srun … : …`, a heterogeneous step, is not supported; start two steps with &")
