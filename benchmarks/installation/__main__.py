"""`python -m benchmarks.installation [--runs N] [--jobs N] [--nodes N]`."""

import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack, closing
from pathlib import Path

import click
from rich.console import Console

from benchmarks import clusters, machine, report
from benchmarks.figures import Figure, ratio
from benchmarks.installation import variants, workload
from benchmarks.runner import Result
from tests.support.controlplane import beside
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.api import Api
from vcsched.simulator.world import World

Costs = dict[tuple[str, str], float]
"""Values by name and unit."""

BOUNDS = {"own CPU": 0.75, "CPU of the API server and etcd": 1.3, "writes": 1.2}
"""The highest ratios to kube-scheduler that count as met, at the default size."""
JOBS, NODES = 300, 1000


def measure(variant: Callable[[ControlPlane], AbstractContextManager[variants.Pids]], jobs: int, nodes: int) -> Costs:
    """Run the workload on a new control plane. Costs count from the first Job, when all processes are ready."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="vcsched-bench-")))
        plane = stack.enter_context(ControlPlane(folder))
        api = stack.enter_context(closing(Api(plane.admin)))
        world = World()
        world.nodes(nodes, cpu=clusters.CPU, memory=clusters.MEMORY)
        api.create(each for each in world.objects() if each["kind"] == "Node")
        stack.enter_context(beside.controllers(folder, plane.admin, ["job-controller"]))
        parts = stack.enter_context(variant(plane))
        workload.settle(plane)

        pods = jobs * workload.SIZE
        before = _totals(plane, parts, pods)
        workload.start(plane, api, jobs)
        bound = _totals(plane, parts, pods)
        workload.finish(plane, api)
        ended = _totals(plane, parts, pods)
        if exited := [part for part, pids in parts.items() if not all(map(machine.resident_mb, pids))]:
            raise click.ClickException(f"a process of the {exited[0]} has exited, so the run is not valid")

        costs = {
            (f"until {when}: {name}", unit): totals[name, unit] - before[name, unit]
            for when, totals in (("bound", bound), ("ended", ended))
            for name, unit in before
        }
        if variant is variants.chart:
            phases = Counter(each["status"]["phase"] for each in api.list("PodGroup"))
            costs["PodGroups that are not Completed", "count"] = jobs - phases["Completed"]
        return costs | _by_part("resident memory", "MB", parts, machine.resident_mb)


def _totals(plane: ControlPlane, parts: variants.Pids, pods: int) -> Costs:
    verbs = Counter(each.verb for each in plane.asked())
    return _by_part("own CPU", "s", parts, machine.cpu_s) | {
        ("CPU of the API server and etcd", "s"): sum(map(machine.cpu_s, plane.pids)),
        ("writes", "per pod"): sum(verbs[each] for each in ("create", "update", "patch", "delete")) / pods,
        ("reads", "per pod"): (verbs["get"] + verbs["list"]) / pods,
    }


def _by_part(name: str, unit: str, parts: variants.Pids, of_process: Callable[[int], float]) -> Costs:
    costs = {(f"{name}, {part}", unit): sum(map(of_process, pids)) for part, pids in parts.items()}
    return {(name, unit): sum(costs.values())} | (costs if len(parts) > 1 else {})


def _figures(rounds: list[tuple[Costs, Costs]], bounds: dict[str, float]) -> list[Figure]:
    figures = []
    for name, unit in rounds[0][1]:
        theirs, ours = ([each[side].get((name, unit), 0.0) for each in rounds] for side in (0, 1))
        figures.append(Figure(name, unit, ours, by_median=True))
        if all(theirs):
            ratios = [one / other for one, other in zip(ours, theirs, strict=True)]
            figures.append(Figure("… with kube-scheduler", unit, theirs, by_median=True))
            figures.append(ratio("… ratio", ratios, at_most=bounds.get(name.rpartition(": ")[2])))
    return figures


@click.command(context_settings={"show_default": True})
@click.option("--runs", type=click.IntRange(1), default=5, help="How often the two take turns.")
@click.option("--jobs", type=click.IntRange(1), default=JOBS, help=f"Indexed Jobs of {workload.SIZE} pods.")
@click.option("--nodes", type=click.IntRange(1), default=NODES, help=f"Nodes for {clusters.CPU} pods each.")
def main(runs: int, jobs: int, nodes: int) -> None:
    """Compare the cost of the chart's five pods with kube-scheduler's; writes benchmarks/out/installation.json."""
    if jobs * workload.SIZE > nodes * clusters.CPU:
        raise click.UsageError(f"{nodes} nodes hold {nodes * clusters.CPU} of the {jobs * workload.SIZE} pods")
    if variants.helm() is None:
        raise click.ClickException("helm is not on PATH; it is needed to render the chart")
    what = f"{jobs} Jobs of {workload.SIZE} pods on {nodes} nodes"
    result = Result("chart", "installation", what, machine.describe(), load_before=machine.load())
    console = Console(width=None if sys.stdout.isatty() else 160)
    report.heading(console, result)
    rounds, bounds = [], BOUNDS if (jobs, nodes) == (JOBS, NODES) else {}
    for number in range(runs):
        console.print(f"run {number + 1} of {runs}")
        rounds.append((measure(variants.kube_scheduler, jobs, nodes), measure(variants.chart, jobs, nodes)))
        result.figures, result.load_after = _figures(rounds, bounds), machine.load()
        report.write(Path(__file__).parents[1] / "out", [result], latest=False)
    report.show(console, result)


if __name__ == "__main__":
    main()
