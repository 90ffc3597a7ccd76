"""What plugins cost: all of them in one configuration, and an extender or a source of loads that hangs."""

import json
import socket
import statistics
import subprocess
import sys
import time
from typing import Any

from benchmarks import clusters
from benchmarks.figures import Figure, Watch, rate, ratio
from benchmarks.measures.session import PER_S
from benchmarks.stage import Stage, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.daemon.loads.poller import LoadPoller
from vcsched.framework.registry import Registry
from vcsched.kube.keys import NODE_GROUP
from vcsched.kube.link import Measured
from vcsched.model.load import NodeLoad
from vcsched.simulator.world import World

NODES, GANGS, PODS = 5_000, 50, 100
ROUNDS = 5
FIRST_TIER = ["priority", "gang", "conformance", "reservation", "sla", "fairshare"]
OPTIONAL = ("extender", "fairshare", "nodegroup", "resource_strategy_fit", "usage")


def plugins() -> list[Figure]:
    """50 gangs of 100 on 5,000 nodes in four node groups, each node with another measured load."""
    objects = _objects()
    later = sorted(Registry().plugin_names() - {*FIRST_TIER, "extender", "proportion"})
    tiers = [{"plugins": [{"name": name} for name in tier]} for tier in (FIRST_TIER, later)]
    everything = json.dumps({"actions": "enqueue, allocate, backfill", "tiers": tiers})
    default, with_all, with_extender, with_usage = Watch(), Watch(), Watch(), Watch()
    with socket.create_server(("127.0.0.1", 0)) as silent:  # accepts connections and never answers
        url = f"http://127.0.0.1:{silent.getsockname()[1]}"
        arguments = {
            "urlPrefix": url,
            "predicateVerb": "p",
            "httpTimeout": "60s",
            "managedResources": ["example.com/x"],
        }
        arguments = {f"extender.{key}": value for key, value in arguments.items()}
        extender = f"{BUILT_IN}  - {json.dumps({'name': 'extender', 'arguments': arguments})}\n"
        usage = f"{BUILT_IN}  - name: usage\nmetrics: {json.dumps({'type': 'prometheus', 'address': url})}\n"
        for _ in range(ROUNDS):
            _place(objects, BUILT_IN, default)
            _place(objects, everything, with_all, has_loads=True)
            _place(objects, extender, with_extender)
            _place(objects, usage, with_usage)
    base = statistics.median(lap.cpu_s for lap in default.laps)
    return [
        rate("default configuration", PER_S, GANGS * PODS, default.laps),
        rate(f"{len(FIRST_TIER) + len(later)} plugins", PER_S, GANGS * PODS, with_all.laps),
        ratio("all plugins to the default", [base / lap.cpu_s for lap in with_all.laps], at_least=1 / 6),
        *(
            ratio(f"{name} hangs: wall-clock rate to the default", _by_wall_clock(default, watch), at_least=0.5)
            for name, watch in (("extender", with_extender), ("usage", with_usage))
        ),
        Figure("modules loaded of plugins that are not configured", "modules", [_unused_modules()]),
    ]


def _by_wall_clock(base: Watch, other: Watch) -> list[float]:
    return [one.wall_s / two.wall_s for one, two in zip(base.laps, other.laps, strict=True)]


def _objects() -> list[Any]:
    """The cluster, decoded once for all schedulers. One more job needs the extender."""
    world, groups = World(), [f"group-{number}" for number in range(4)]
    affinity = {"requiredDuringSchedulingIgnoredDuringExecution": groups[:3]}
    world.queue("default")["spec"]["affinity"] = {"nodeGroupAffinity": affinity}
    world.nodes(NODES, cpu=clusters.CPU, memory=clusters.MEMORY, labels={NODE_GROUP: groups})
    world.node("special", cpu=1, resources={"example.com/x": 1}, labels={NODE_GROUP: groups[0]})
    world.gang("managed", cpu=1, requests={"example.com/x": 1})
    for number in range(GANGS):
        world.gang(f"g{number}", pods=PODS, cpu=1, memory="1Gi")
    return wire(world.objects())


def _place(objects: list[Any], configuration: str, watch: Watch, *, has_loads: bool = False) -> None:
    stage = Stage(World(), configuration)
    poller = LoadPoller(stage.link, lambda _path, _timeout_s: b"")
    poller.configure(stage.scheduler.configuration.metrics)
    stage.put(objects)
    if has_loads:
        now = time.time()
        stage.link.put(
            Measured({f"n-{n}": NodeLoad(n * 37 % 9001 / 100, n * 53 % 7001 / 100, now) for n in range(NODES)})
        )
    stage.cache.drain()
    with watch.measure():
        bound = stage.scheduler.run_once().bound
    poller.stop()
    expected = GANGS * PODS + ("extender" not in configuration)
    if bound != expected:
        raise RuntimeError(f"{bound} pods were bound instead of {expected}")


def _unused_modules() -> int:
    """Count the modules of optional plugins in a new process that has run a session of the default configuration."""
    code = (
        "import sys; from benchmarks import clusters; from benchmarks.stage import Stage;"
        "Stage(clusters.waiting(10, 1, 1)).session(); print(*sys.modules)"
    )
    modules = subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True).stdout.split()
    return sum(name.startswith(tuple(f"vcsched.plugins.{plugin}" for plugin in OPTIONAL)) for name in modules)
