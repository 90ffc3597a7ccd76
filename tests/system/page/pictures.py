"""Takes the screenshots in docs/images: the web page of a full cluster, and the report of a replayed day.

`make screenshots` runs it, and needs Chromium and the font Liberation Sans. Every run shows the same jobs and numbers,
except for times and the duration of the last session.
"""

import json
import random
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path

from playwright.sync_api import Page, sync_playwright

from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.e2e.daemon import CONFIGURATION as SHIPPED
from tests.support.e2e.daemon import Daemon
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.fragments import Obj
from vcsched.simulator.world import World

DOCS = Path(__file__).parents[3] / "docs/images"
GPU = "nvidia.com/gpu"
TEAMS = {"vision": ("medical", 14), "language": ("llm", 14), "speech": ("voice", 9), "products": ("search", 20)}
"""By queue: the namespace of its jobs, and how many there are."""
WIDTH, SETTLE_S = 1240, 15.0
FONT = """body { font-family: "Liberation Sans" !important }"""
"""The pages use the system's font, which differs between machines."""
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
    """384 GPUs, for which four teams ask half as much again; jobs came all morning and say how long they may run.

    Those that fit are placed here and fill the cluster, so that the image does not depend on the timing of sessions.
    """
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
    free = {f"{zone}-{number}": 8 for zone in "abc" for number in range(16)}
    teams = [team for team, (_, jobs) in TEAMS.items() for _ in range(jobs)]
    chance.shuffle(teams)
    for number, team in enumerate(teams):
        made.tick(chance.randint(60, 500))
        pods, each = chance.choice([(1, 4), (1, 8), (2, 8), (2, 8), (4, 8), (1, 2)])
        name = f"{chance.choice(['train', 'eval', 'tune'])}-{number}"
        options = {
            "queue": team,
            "namespace": TEAMS[team][0],
            "cpu": 8 * each,
            "memory": f"{64 * each}Gi",
            "requests": {GPU: each},
            "spec": {"activeDeadlineSeconds": 3600 * chance.randint(6, 18)},
        }
        nodes = [node for node, gpus in free.items() if gpus >= each][:pods]
        if len(nodes) < pods:
            made.gang(name, pods=pods, **options)
            continue
        for pod in made.running(name, on=nodes, **options).pods:
            pod["status"]["startTime"] = pod["metadata"]["creationTimestamp"]
            free[pod["spec"]["nodeName"]] -= each
    assert not any(free.values()), "the scheduler would place more jobs"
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
    """Replace all three images."""
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--no-sandbox"])
        _take_report(browser.new_page(viewport={"width": WIDTH, "height": 400}), Path(folder))
        _take_page(browser.new_page(viewport={"width": WIDTH, "height": 460}, bypass_csp=True))
        browser.close()


def _take_report(page: Page, folder: Path) -> None:
    without = SHIPPED.replace("  - name: reservation\n", "")
    assert without != SHIPPED, "the shipped configuration has no reservation, so there is nothing to compare"
    (folder / "day.yaml").write_text(day().yaml())
    (folder / "shipped.conf").write_text(SHIPPED)
    (folder / "without-reservation.conf").write_text(without)
    replay = [str(Path(sys.executable).with_name("vcsched")), "replay", "day.yaml"]
    subprocess.run([*replay, "--conf=shipped.conf", "--conf=without-reservation.conf"], cwd=folder, check=True)
    page.goto(f"file://{folder}/replay.html")
    page.add_style_tag(content=FONT)
    page.screenshot(path=DOCS / "replay.png", full_page=True)


def _take_page(page: Page) -> None:
    reserved = reserve_ports(1)
    (port,) = ports_of(reserved)
    with tempfile.TemporaryDirectory() as folder, ApiServer(world().objects()) as server:
        config = server.write_kubeconfig(Path(folder) / "kubeconfig")
        with closing(Daemon(config, f"--page-address=127.0.0.1:{port}", configuration=CONFIGURATION)) as daemon:
            daemon.wait_until("/jobs")  # only the leader answers
            address = f"http://127.0.0.1:{port}"
            _settle(address)
            _take(page, address)
    for one in reserved:
        one.close()


def _get(url: str) -> Obj:
    with urllib.request.urlopen(url, timeout=60) as reply:
        return json.load(reply)


def _settle(address: str) -> None:
    """Wait until the page's counts of reasons stop changing. A new reason is reported after it has held for 5 s."""
    counts, since = None, time.monotonic()
    while time.monotonic() - since < SETTLE_S:
        if (now := _get(f"{address}/api/queues")["why"]) != counts:
            counts, since = now, time.monotonic()
        time.sleep(0.5)


def _take(page: Page, address: str) -> None:
    page.goto(f"{address}/#/queues")
    page.add_style_tag(content=FONT)
    page.get_by_text("are in use").wait_for()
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
