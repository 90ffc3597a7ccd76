"""The kinds of owners that the manual describes."""

from pathlib import Path

import yaml

from tests.support.workloads.operators import made, pod, template

_PAGE = (Path(__file__).parents[3] / "docs/scheduling/gangs.md").read_text().partition("### Other kinds")[2]
DOCUMENTED_KINDS = yaml.safe_load(_PAGE.split("```")[1].removeprefix("yaml"))["custom"]["scheduler_workload_kinds"]
POOL = {"size": 3, "minSize": 2, "template": template()}


def simulation(pools=None):
    obj = made("example.com/v1", "Simulation", "sim", {"coordinator": template(), "pools": pools or {"a": POOL}})
    workers = [pod(f"sim-a-{name}", template(), obj, {"example.com/role": "a"}) for name in "xyz"]
    return obj, pod("sim-c", template(), obj, {"example.com/role": "coordinator"}), workers
