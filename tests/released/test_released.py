"""What earlier releases offered and stored still works. Each folder here is named after a released commit."""

import json
import logging
from pathlib import Path

import msgspec
import pytest

from benchmarks.releases import COMMITS
from tests.framework.test_diagnosis import cluster, submit
from tests.harness import SessionWorld
from tests.released.described import api_pages, undescribed
from tests.released.json_keys import keys
from tests.released.surface import surface
from vcsched.cli.replay.sources import read
from vcsched.daemon.questions.explain import explain
from vcsched.daemon.questions.queues import queues
from vcsched.daemon.questions.waiting import waiting
from vcsched.framework.registry import Registry
from vcsched.framework.scheduler import Scheduler
from vcsched.kube.objects import Node

HERE = Path(__file__).parent
ROOT = HERE.parents[1]
RELEASES = sorted(path.parent.name for path in HERE.glob("*/surface.txt"))


def test_every_release_has_its_surface_recorded():
    assert {folder[:7] for folder in RELEASES} == {commit[:7] for commit in COMMITS.values()}


@pytest.fixture(scope="module")
def todays_surface():
    return surface(ROOT)


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES)
def test_nothing_public_is_lost(release, todays_surface):
    released = set((HERE / release / "surface.txt").read_text().splitlines())

    assert sorted(released - todays_surface) == [], "restore what was released; a renamed name keeps an alias"


@pytest.mark.slow
def test_a_new_public_name_is_described(todays_surface):
    released = {line for release in RELEASES for line in (HERE / release / "surface.txt").read_text().splitlines()}

    found = undescribed(todays_surface - released, api_pages())

    assert found == [], "begin these names with an underscore, or describe them as docs/reference/api.md says"


@pytest.mark.parametrize(
    ("names", "is_described"),
    [
        ("framework.api.Plugin", True),
        ("framework.api.Session.ledgers", True),  # on a page that api.md links to
        ("framework.api.Arguments.__init__", True),
        ("simulator.world.World.nodes simulator.world.CardObjects.nodes", True),
        ("framework.api.Wiring", False),
        ("framework.api.Job.prior", False),
        ("framework.api.Node.priority", False),  # only `Job.priority` is
        ("SchedulerCache.queue", False),  # a common word
    ],
)
def test_a_member_counts_as_described_only_with_its_class(names, is_described):
    lines = {f"name {name}" for name in names.split()}

    assert undescribed(lines, api_pages()) == ([] if is_described else [names])


@pytest.mark.parametrize(
    "line",
    [
        "name framework.api.Plugin",
        "parameter framework.api.compare(a) at 0",
        "program kubectl-vcsched",
        "command queue create",
        "option queue create --weight",
        "option controllers --leader-elect",
        "choice jobs --state pending",
        "flag --gangs-from",
        "gate NamespaceQueue",
        "plugin fairshare",
        "action gangreclaim",
        "argument binpack: binpack.weight",
        "switch barePods",
        "annotation vcsched.io/topology-required",
        "value custom.scheduler_gangs_from",
        "value custom.cluster_size = large",
        "route /jobs",
        "route /api/node",
        "route controllers /readyz",
        "metric volcano_vgpu_device_memory_limit",
        "metric vcsched_controllers_leader",
        "key JobList.jobs",
    ],
)
def test_each_kind_of_promise_is_recorded(line):
    assert line in (HERE / "444572a/surface.txt").read_text().splitlines()


def world_with(directory: Path, *plugins: str) -> SessionWorld:
    entries = "".join(f"  - name: {name}\n" for name in ("gang", *plugins))
    world = SessionWorld(f"actions: enqueue, allocate\ntiers:\n- plugins:\n{entries}")
    registry = Registry(str(directory))
    registry.load_custom()
    world._scheduler = Scheduler(world.cache, world._conf, registry=registry, seed=0)
    return world


def is_reported_valid(world: SessionWorld) -> bool:
    return b"vcsched_configuration_valid 1.0" in world.scheduler.metrics.exposition()


@pytest.mark.parametrize("release", sorted(path.parent.name for path in HERE.glob("*/plugins")))
def test_the_example_plugins_of_a_release_work_unchanged(release, caplog):
    world = world_with(HERE / release / "plugins", "spot_only", "headroom", "gentle_start")
    world.nodes(2, labels={"pool": ["fixed", "spot"]}, cpu=4)
    world.gang("free", cpu=1, labels={"tier": "free"})

    world.session()

    assert world.binds() == {"default/free-0": "n-1"}
    assert [record.message for record in caplog.records if record.levelno >= logging.ERROR] == []


def test_a_plugin_that_reads_ssn_world_takes_part():
    world = world_with(HERE / "266c2fd/plugins", "plugin-ssn-world")
    world.nodes(1, cpu=4)
    world.gang("forbidden", cpu=1)

    world.session()

    assert not world.binds()
    assert "closed by the plugin" in world.why("forbidden")


def test_the_configuration_is_invalid_while_a_plugin_fails_to_open(tmp_path):
    (tmp_path / "flaky.py").write_text(
        "from vcsched.framework.api import Plugin\n"
        "class New(Plugin):\n"
        "    name = 'flaky'\n"
        "    def open(self, ssn):\n"
        "        assert ssn.nodes\n"
    )
    world = world_with(tmp_path, "flaky")
    world.scheduler.metrics.set_configuration_valid(True)

    world.session()
    assert not is_reported_valid(world)

    world.nodes(1, cpu=4)
    world.session()
    assert is_reported_valid(world)


def test_the_older_members_of_a_session_still_answer(world):
    world.nodes(1, cpu=4)
    world.running("old", on="n-0", cpu=1)
    world.gang("new", cpu=2)
    ssn = world.open()
    job, task = world.job("new"), world.task("new-0")

    ssn.refuse(job, "plugin", "held by a test")

    assert ssn.world is ssn.picture is ssn.cluster_state
    assert ssn.usage(job.queue, task).startswith("cpu 1 used, 2 asked")
    assert ssn.fit_message(job).startswith("pod group is not ready")
    assert ssn.is_action_enabled("allocate")
    assert not ssn.readiness_of(job, job.subjobs[job.key])()
    assert job.refusal.sentence == "held by a test"
    ssn.close()


@pytest.mark.parametrize(("pattern", "pods"), [("vcsched-*.rec.gz", [3, 5, 12]), ("snapshot-*.json", [3, 3, 5])])
def test_a_recording_and_a_dump_of_format_1_open_whole(pattern, pods):
    (path,) = (HERE / "a5bf563").glob(pattern)

    workload = read(path, None)

    assert sum(isinstance(obj, Node) for obj in workload.cluster) == 4
    assert sorted(len(arrival.pods) for arrival in workload.arrivals) == pods


@pytest.mark.parametrize(
    ("sample", "ask", "args"),
    [
        ("explain.json", waiting, {}),
        ("explain-podgroup.json", explain, {"kind": "podgroup", "key": "default/waits"}),
        ("queues.json", queues, {}),
    ],
)
def test_answers_keep_their_keys(sample, ask, args):
    world = SessionWorld((HERE / "a5bf563/volcano-scheduler.conf").read_text())
    world.nodes(4, cpu=4)
    world.queue("limited", capability={"cpu": 4})
    world.gang("fits", pods=3, cpu=1, queue="limited")
    world.gang("waits", pods=5, cpu=1, queue="limited")
    world.session()
    world.now += 3
    world.session()

    answer = msgspec.to_builtins(ask(world.cache, world.scheduler, args))

    # What a trial adds below these two is compared through the schema, in the surface.
    released = keys(json.loads((HERE / "a5bf563" / sample).read_text()))
    released = {key for key in released if not key.startswith((".helps", ".ahead"))}
    assert released - keys(json.loads(json.dumps(answer))) == set()


def test_a_plugin_reads_usage_holds_and_reasons_by_their_older_names():
    world = cluster((0, 1))
    world.storage_class("standard")
    world.claim("data")
    world.answer = lambda: None  # the provisioner does not answer
    submit(world, "volume", gpus=8, claims=["data"])
    submit(world, "small", gpus=8, min_resources=None)
    cache, task = world.cache, world.task("small-0")

    assert cache.holds.against(task) == ("h0", "default/volume", "volumes")
    assert cache.holds.against(world.task("volume-0")) is None
    assert (cache.holdings.largest_node("cpu"), cache.holdings.held("cpu").jobs) == (16_000, 2)
    assert cache.holdings.is_offered(task.request)
    assert cache.holdings is cache.usage
    assert task.job.fit_errors[task.uid].summary[0] == "Insufficient nvidia.com/gpu"
