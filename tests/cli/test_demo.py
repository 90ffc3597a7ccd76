"""`vcsched demo` shows the main job, and its exit status says whether it went as it should."""

import contextlib
import io
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import psutil
import pytest
from rich.console import Console

from tests.support.cli.processes import is_alive
from tests.support.harness import wire
from tests.support.polling import eventually
from vcsched.cli import sandbox, shipped
from vcsched.cli.controllers import controllers
from vcsched.cli.demo.audience import Audience, Row
from vcsched.cli.demo.stage import controllers_arguments, scheduler_arguments
from vcsched.cli.demo.story import Story
from vcsched.cli.demo.view import table
from vcsched.daemon.options.flags import parse_options
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import Pod

VCSCHED = str(Path(sys.executable).with_name("vcsched"))
SIMULATOR_PAGE = Path(__file__).parents[2] / "docs/extend/simulator.md"
ADDRESSES = {"kubeconfig", "healthz_address", "listen_address", "secure_address"}


@contextlib.contextmanager
def running_demo(folder: Path) -> Iterator[tuple[subprocess.Popen[str], list[psutil.Process]]]:
    """A demo whose scheduler is up, and its descendants. At the end, no process and no file may be left."""
    environment = {**os.environ, "TMPDIR": str(folder), "PYTHONUNBUFFERED": "1"}
    with subprocess.Popen(
        [VCSCHED, "demo", "--nodes", "50"],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env=environment,
        text=True,
        process_group=0,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),  # a shell's background jobs ignore it
    ) as process:
        assert process.stdout is not None
        assert any("Web page" in line for line in process.stdout)
        children = psutil.Process(process.pid).children(recursive=True)
        yield process, children
    eventually(lambda: [child for child in children if is_alive(child)], [])
    assert list(folder.iterdir()) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("send", "number"), [(os.kill, signal.SIGTERM), (os.killpg, signal.SIGINT)], ids=["term", "int"]
)
def test_the_demo_takes_everything_with_it_when_it_is_told_to_end(
    tmp_path: Path, send: Callable[[int, int], None], number: int
) -> None:
    with running_demo(tmp_path) as (process, _):
        send(process.pid, number)
        output, _ = process.communicate(timeout=60)

    assert process.returncode == 1
    assert "Traceback" not in output


@pytest.mark.slow
def test_the_demo_listens_on_loopback_and_reports_controllers_that_die(tmp_path: Path) -> None:
    with running_demo(tmp_path) as (process, children):
        sockets = [each for child in children for each in child.net_connections() if each.status == psutil.CONN_LISTEN]
        next(child for child in children if "controllers" in child.cmdline()).kill()
        output, _ = process.communicate(timeout=60)

    assert {each.laddr.ip for each in sockets} == {"127.0.0.1"}
    assert process.returncode == 1
    assert "the controllers ended with status -9" in output


def differences(arguments: list[str]) -> set[str]:
    """The options in which a command line of `vcsched run` or `vcsched controllers` differs from the chart's."""
    name, *flags = arguments

    def read(given: list[str]) -> dict[str, Any]:
        return asdict(parse_options(given)[0]) if name == "run" else controllers.make_context(name, given).params

    ours, charts = read(flags), read(shipped.scheduler_flags() if name == "run" else shipped.controllers_flags())
    return {option for option in ours if ours[option] != charts[option]}


def test_the_demo_changes_only_addresses_and_paths_of_the_chart_s_flags() -> None:
    kubeconfig = Path("folder/kubeconfig")
    of_scheduler = ADDRESSES | {"page_address", "scheduler_conf", "cache_dump_dir"}

    assert differences(controllers_arguments(kubeconfig)) == ADDRESSES
    assert differences(scheduler_arguments(kubeconfig, fast=False)) == of_scheduler
    assert differences(scheduler_arguments(kubeconfig, fast=True)) == of_scheduler | {"schedule_period"}


def test_the_sandbox_changes_only_addresses_and_paths_of_the_chart_s_flags() -> None:
    arguments = sandbox.arguments(Path("folder/kubeconfig"), "127.0.0.1:1")

    assert differences(arguments) == ADDRESSES | {"page_address", "scheduler_conf", "cache_dump_dir"}


def test_the_commands_for_the_simulator_schedule_as_the_chart_does() -> None:
    text = SIMULATOR_PAGE.read_text()
    commands = re.findall(r"(?m)^vcsched ((?:run|controllers) .*) &$", text.replace("\\\n", " "))
    harmless = ADDRESSES | {"page_address", "scheduler_conf", "enable_metrics", "v", "disable_default_scheduler_config"}
    harmless |= {"secure_secret", "caller_namespace"}  # of the TLS port

    assert [differences(command.split()) - harmless for command in commands] == [set(), set()]


@pytest.mark.slow
def test_the_demo_places_what_fits_and_nothing_else(tmp_path: Path) -> None:
    summary = tmp_path / "summary.json"

    done = subprocess.run(
        [VCSCHED, "demo", "--nodes", "50", "--fast", "--json", str(summary)],
        capture_output=True,
        text=True,
        check=False,
    )

    told = json.loads(summary.read_text())
    assert (done.returncode, told["ok"]) == (0, True), done.stdout + done.stderr
    sets = {each["name"]: each for each in told["sets"]}
    assert sets["limited"]["whole"] == 2
    assert "queue capped may use cpu 8" in sets["limited"]["reason"]
    assert sets["giant"]["bound"] == 0
    assert sets["bare"]["bound"] == sets["bare"]["pods"]
    assert (sets["tune"]["bound"], sets["mpi"]["bound"]) == (3, 3)
    assert 1.6 < sets["train"]["bound"] / sets["crunch"]["bound"] < 2.6
    assert "vcsched explain" in done.stdout
    assert done.stdout.endswith("vcsched sandbox\n")
    assert "while the demo runs: http://127.0.0.1:" in done.stdout


def seen(story: Story, bound: dict[str, int]) -> dict[str, Row]:
    """The rows when so many pods of each gang have a node, and all others none."""
    audience = Audience(story)
    for obj in story.submitted:
        if obj["kind"] == "Pod":
            gang = obj["metadata"].get("annotations", {}).get("scheduling.k8s.io/group-name", "")
            node: dict[str, Any] = {}
            if bound.get(gang, 0):
                bound[gang] -= 1
                node = {"nodeName": "n-0"}
            audience.take(Upsert(wire({**obj, "spec": {**obj["spec"], **node}})))
    return {row.name: row for row in audience.rows()}


@pytest.mark.slow
def test_what_is_shown_fits_80_columns_with_a_word_about_each_set_that_waits() -> None:
    reason = "queue capped at its limit: cpu 50 of 50 used or reserved, 25 asked; raise the capability of the queue"
    rows = [
        replace(row, phase="23 Inqueue, 7 Pending, 4 Running", bound=1500, minimum=1700, pods=1700, reason=reason)
        for row in seen(Story(300), {}).values()
    ]
    console = Console(width=80, record=True, file=io.StringIO())

    console.print(table(rows, "10.8 s  2,330 pods bound  56 pods/s"))

    lines = console.export_text().splitlines()
    assert len(lines) == 3 + len(rows) + 1 + 2 * len(rows) + 2
    assert sum("1,500/1,700/1,700" in line for line in lines) == len(rows)


def test_a_gang_in_part_is_never_good() -> None:
    story = Story(50)
    size = story.sets["limited"].size

    good = seen(story, {"limited-0": size, "limited-3": size})["limited"]
    broken = seen(story, {"limited-0": size, "limited-1": size, "limited-2": 1})["limited"]

    assert (good.good, good.whole, good.broken) == (True, 2, 0)
    assert (broken.good, broken.whole, broken.broken) == (False, 2, 1)


def test_a_gang_that_cannot_fit_must_not_be_placed() -> None:
    assert seen(Story(50), {})["giant"].good
    assert not seen(Story(50), {"giant-0": 2})["giant"].good


def test_a_pod_that_went_is_not_counted() -> None:
    story = Story(50)
    audience = Audience(story)
    bare = next(obj for obj in story.submitted if obj["metadata"]["name"] == "bare-0")
    audience.take(Upsert(wire(bare)))

    audience.take(Deleted(Pod, "default/bare-0", bare["metadata"]["uid"]))

    assert audience.submitted == 0
