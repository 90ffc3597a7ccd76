"""The screenshots in docs/images: the page of a cluster with something to tell, and the report of a simulated day.

`python -m tests.page.pictures` takes them anew. It needs Chromium, as `make page` does.
"""

from __future__ import annotations

import random
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from itertools import groupby
from pathlib import Path

from playwright.sync_api import Page, sync_playwright

from tests.controlplane.launch import ports_of, reserve_ports
from tests.e2e.daemon import DEPLOY, Daemon
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.fragments import Obj
from vcsched.simulator.world import World

DOCS = Path(__file__).parents[2] / "docs/images"
GPU = "nvidia.com/gpu"
TEAMS = {"vision": ("medical", 14), "language": ("llm", 14), "speech": ("voice", 9), "products": ("search", 20)}
"""By queue: the namespace of its jobs, and how many there are."""
WIDTH, PAUSE_S = 1200, 0.2
CONFIGURATION = """\
actions: "enqueue, allocate, backfill"
tiers:
- plugins: [{name: priority}, {name: gang}, {name: conformance}, {name: reservation}]
- plugins:
  - {name: predicates}
  - {name: capacity, enableHierarchy: true}
  - {name: nodeorder}
  - {name: binpack}
"""


def world() -> World:
    """384 GPUs, for which four teams ask half as much again; jobs came all morning and say how long they may run."""
    chance = random.Random(4)
    made = World(start=datetime.now(UTC) - timedelta(hours=5))
    made.queue("root")
    made.queue("research", parent="root", deserved={GPU: 264})
    made.queue("vision", parent="research", deserved={GPU: 104})
    made.queue("language", parent="research", deserved={GPU: 96}, capability={GPU: 128})
    made.queue("speech", parent="research", deserved={GPU: 64}, guarantee={GPU: 16})
    made.queue("products", parent="root", deserved={GPU: 120})
    for zone in "abc":
        labels = {"topology.kubernetes.io/zone": f"zone-{zone}", "nvidia.com/gpu.product": "H200"}
        made.nodes(16, prefix=zone, cpu=128, memory="1Ti", resources={GPU: 8}, labels=labels)
    teams = [team for team, (_, jobs) in TEAMS.items() for _ in range(jobs)]
    chance.shuffle(teams)
    for number, team in enumerate(teams):
        made.tick(chance.randint(60, 500))
        pods, each = chance.choice([(1, 4), (1, 8), (2, 8), (2, 8), (4, 8), (1, 2)])
        made.gang(
            f"{chance.choice(['train', 'eval', 'tune'])}-{number}",
            pods=pods,
            queue=team,
            namespace=TEAMS[team][0],
            cpu=8 * each,
            memory=f"{64 * each}Gi",
            requests={GPU: each},
            spec={"activeDeadlineSeconds": 3600 * chance.randint(6, 18)},
        )
    return made


def day() -> World:
    """A day on 384 GPUs. Most jobs come around noon, and together they ask for nine tenths of what there is."""
    chance = random.Random(7)
    made = World(start=datetime(2026, 3, 2, tzinfo=UTC))
    weights = {"vision": 4, "language": 3, "speech": 2, "products": 2}
    for team in weights:
        made.queue(team)
    made.nodes(48, cpu=128, memory="1Ti", resources={GPU: 8})
    at = 0.0
    for number, then in enumerate(sorted(chance.gauss(12, 5) * 3600 for _ in range(290))):
        made.tick(max(0.0, min(then, 86400.0) - at))
        at = max(at, then)
        team = chance.choices(list(weights), list(weights.values()))[0]
        pods, each = chance.choice([(1, 1), (1, 1), (1, 2), (1, 4), (1, 8), (2, 8), (4, 8), (8, 8)])
        length = round(chance.lognormvariate(8.3, 1))
        made.gang(f"j-{number}", pods=pods, queue=team, cpu=8 * each, requests={GPU: each}, run_seconds=length)
    return made


def main() -> None:
    """Take them all."""
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--no-sandbox"])
        _take_report(browser.new_page(viewport={"width": 1000, "height": 400}), Path(folder))
        _take_page(browser.new_page(viewport={"width": WIDTH, "height": 500}))
        browser.close()


def _take_report(page: Page, folder: Path) -> None:
    shipped = (DEPLOY / "volcano-scheduler.conf").read_text()
    (folder / "day.yaml").write_text(day().yaml())
    (folder / "today.conf").write_text(shipped)
    (folder / "without-reservation.conf").write_text(shipped.replace("  - name: reservation\n", ""))
    replay = [str(Path(sys.executable).with_name("vcsched")), "replay", "day.yaml"]
    subprocess.run([*replay, "--conf=today.conf", "--conf=without-reservation.conf"], cwd=folder, check=True)
    page.goto(f"file://{folder}/replay.html")
    page.screenshot(path=DOCS / "replay.png", full_page=True)


def _take_page(page: Page) -> None:
    objects = world().objects()
    first = next(number for number, obj in enumerate(objects) if obj["kind"] == "PodGroup")
    reserved = reserve_ports(1)
    (port,) = ports_of(reserved)
    with tempfile.TemporaryDirectory() as folder, ApiServer(objects[:first]) as server:
        config = server.write_kubeconfig(Path(folder) / "kubeconfig")
        daemon = Daemon(config, f"--page-address=127.0.0.1:{port}", configuration=CONFIGURATION)
        try:
            daemon.wait_until("/readyz")
            for job in _by_job(objects[first:]):
                server.load(job)
                time.sleep(PAUSE_S)
            _take(page, f"http://127.0.0.1:{port}")
        finally:
            daemon.close()
    for one in reserved:
        one.close()


def _by_job(objects: list[Obj]) -> Iterator[list[Obj]]:
    """Each with its pods, so that they come one after the other, as they did."""
    for _, job in groupby(objects, key=lambda obj: obj["metadata"]["creationTimestamp"]):
        yield list(job)


def _take(page: Page, address: str) -> None:
    page.goto(f"{address}/#/queues")
    page.get_by_text("last session").wait_for()
    page.screenshot(path=DOCS / "page-queues.png", full_page=True)
    page.goto(f"{address}/#/jobs")
    page.set_viewport_size({"width": WIDTH, "height": 700})
    page.locator(".job", has_text="this gang needs 16").first.click()
    for button, answer in (("Estimate", "In about"), ("Try", "more node")):
        page.get_by_role("button", name=button).click()
        page.get_by_text(answer).first.wait_for()
    page.screenshot(path=DOCS / "page-job.png")


if __name__ == "__main__":
    main()
