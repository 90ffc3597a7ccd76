"""A history runs again: the scheduler decides, the clock jumps, the report says what came of it."""

import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.cli.replay.shipped import SHIPPED
from vcsched.cli.replay import replay
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.history import History
from vcsched.cli.replay.sources import read
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.workload import Change, Maker, Workload, in_order, node, queue
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube.link import Upsert
from vcsched.simulator.world import World

PREEMPT = """
actions: "enqueue, allocate, preempt"
tiers: [{plugins: [{name: priority}, {name: gang}, {name: predicates}]}]
"""


def workload(*jobs: tuple[float, float, int], nodes: int = 2) -> Workload:
    """Jobs as (comes, runs, pods); each pod fills a node."""
    maker = Maker()
    arrivals = [
        maker.job(f"j{number}", at_s, runs_s, {"cpu": 4}, pods=pods, queue="default")
        for number, (at_s, runs_s, pods) in enumerate(jobs)
    ]
    return Workload("test", [queue("default"), *(node(f"n{i}", {"cpu": 4}) for i in range(nodes))], in_order(arrivals))


def run(work: Workload, conf: str = BUILT_IN) -> Course:
    course = Course(work, parse(conf))
    for _ in course.run():
        pass
    return course


def test_a_gang_waits_until_all_its_nodes_are_free() -> None:
    course = run(workload((0, 100, 1), (10, 200, 1), (20, 50, 2)))

    assert course.started_s == pytest.approx({0: 0, 1: 10, 2: 210}, abs=5)
    assert course.ended_s == pytest.approx({0: 100, 1: 210, 2: 260}, abs=8)


@pytest.mark.parametrize("min_resources", [None, {"cpu": 8}])
def test_a_gang_reserves_between_two_distant_events(min_resources) -> None:
    """With `minResources`, the full cluster must first admit it."""
    work = workload((0, 1800, 1), (0, 7200, 1), (60, 3600, 2), (1800, 10800, 1))
    gang = work.arrivals[2]
    work.arrivals[2] = gang._replace(
        group=replace(gang.group, spec=replace(gang.group.spec, min_resources=min_resources))
    )

    assert run(work, SHIPPED).started_s == pytest.approx({0: 0, 1: 0, 2: 7200, 3: 10800}, abs=5)


def two_teams(*jobs: tuple[str, float, float, int, int]) -> Workload:
    """Jobs as (queue, comes, runs, pods, CPUs of a pod). Queues a and b each own one node of 4 CPUs."""
    maker = Maker()
    arrivals = [
        maker.job(f"j{number}", at_s, runs_s, {"cpu": cpu}, pods=pods, queue=name)
        for number, (name, at_s, runs_s, pods, cpu) in enumerate(jobs)
    ]
    return Workload("test", [queue("a"), queue("b"), node("n0", {"cpu": 4}), node("n1", {"cpu": 4})], arrivals)


def test_an_owner_displaces_a_reservation_when_it_is_due_and_not_at_the_next_event() -> None:
    work = two_teams(("b", 0, 10800, 1, 2), ("a", 10, 600, 2, 4), ("b", 1000, 600, 1, 2))

    assert run(work, SHIPPED).started_s[2] == pytest.approx(1000 + 600, abs=65)


def test_a_gang_that_starts_in_its_turn_is_protected_from_reclaim() -> None:
    """The protection is an annotation of the bind."""
    stream = [("b", 5400 * number, 10740, 1, 2) for number in range(24)]
    reclaims = SHIPPED.replace("allocate, ", "allocate, reclaim, ").replace(
        "name: gang", "name: gang\n    enableReclaimable: false"
    )
    course = run(two_teams(stream[0], ("a", 600, 3000, 2, 4), *stream[1:]), reclaims)

    assert 86400 < course.started_s[1] < stream[-1][1]
    assert course.ended_s[1] - course.started_s[1] == pytest.approx(3000, abs=5)
    assert course.evicted == 0


def test_a_job_that_never_fits_does_not_end_a_replay_with_many_distant_changes() -> None:
    work = workload((0, 60, 3), (301 * 3600, 60, 1))
    changes = [Change(3600 * hour, Upsert(node("n0", {"cpu": 4}))) for hour in range(1, 300)]

    assert list(run(work._replace(changes=tuple(changes))).ended_s) == [1]


def manifests(folder: Path, **metadata: str) -> Path:
    """Write two gangs of two pods without queues or uids, and with this metadata on each pod."""
    world = World()
    world.nodes(2, cpu=4)
    for name in ("first", "second"):
        world.gang(name, pods=2, cpu=4)
    documents = [each for each in yaml.safe_load_all(world.yaml()) if each["kind"] != "Queue"]
    for document in documents:
        document["metadata"].pop("uid")
        document["metadata"].pop("ownerReferences", None)
        document["metadata"].update(metadata if document["kind"] == "Pod" else {})
    (folder / "world.yaml").write_text(yaml.safe_dump_all(documents))
    return folder / "world.yaml"


def test_manifests_need_no_uids(tmp_path: Path) -> None:
    course = run(read(manifests(tmp_path), None))

    assert course.started_s == pytest.approx({0: 0, 1: 3600}, abs=5)
    assert len(course.ended_s) == 2


def test_manifests_need_no_root_queue(tmp_path: Path) -> None:
    tree = SHIPPED.replace("- name: proportion", "- {name: capacity, enableHierarchy: true}")
    assert tree != SHIPPED
    work = read(manifests(tmp_path), None)

    assert len(run(work, tree).ended_s) == 2


def test_pods_with_the_same_uid_are_named(tmp_path: Path) -> None:
    with pytest.raises(SourceError, match=r"default/first-0.*default/first-1"):
        read(manifests(tmp_path, uid="copied"), None)


def test_a_job_runs_where_its_volume_is(tmp_path: Path) -> None:
    world = World()
    world.nodes(3, cpu=4)
    world.claim("data", node="n-2")
    world.storage_class()
    world.gang("reads", pods=1, cpu=1, claims=["data"])
    world.gang("writes", pods=1, cpu=1, claims={"scratch": {}})
    source = tmp_path / "world.yaml"
    source.write_text(world.yaml())

    course = Course(read(source, None), parse(BUILT_IN))
    nodes = {pod.metadata.name: pod.spec.node_name for moved in course.run() for pod in moved.pods}

    assert nodes["reads-0"] == "n-2"
    assert len(course.ended_s) == 2


def test_jobs_that_can_never_start_do_not_keep_it_from_ending() -> None:
    course = run(workload((0, 100, 1), (0, 100, 3)))

    assert list(course.ended_s) == [0]


def test_an_elastic_job_ends_without_the_pods_that_found_no_room() -> None:
    work = workload((0, 100, 4), (10, 50, 2))
    elastic = work.arrivals[0]
    assert elastic.group is not None
    group = replace(elastic.group, spec=replace(elastic.group.spec, min_member=2))
    course = run(work._replace(arrivals=[elastic._replace(group=group), work.arrivals[1]]))

    assert course.ended_s == pytest.approx({0: 100, 1: 150}, abs=8)


def test_what_lies_free_in_pieces() -> None:
    work = workload((0, 3600, 1), (0, 3600, 1), nodes=4)
    half = replace(work.arrivals[1].pods[0], spec=Maker().job("x", 0, 0, {"cpu": 3}, pods=1, queue="").pods[0].spec)
    work = work._replace(arrivals=[work.arrivals[0], work.arrivals[1]._replace(pods=(half,))])
    course, history = Course(work, parse(BUILT_IN)), History(work)
    for moved in course.run():
        history.take(moved)

    figures = history.figures(course)

    assert figures["freeInPieces"] == pytest.approx(1 / 9, abs=1e-4)  # 1 cpu beside that pod, 8 on empty nodes
    assert figures["total"] == 16


@pytest.mark.slow
def test_the_same_source_gives_the_same_bytes(tmp_path: Path) -> None:
    (tmp_path / "nodes.csv").write_text("name,cpu,gpu\n" + "".join(f"n{i},16,4\n" for i in range(5)))
    source = tmp_path / "jobs.csv"
    lines = [f"j{i},{i * 40},{300 + i % 7 * 100},{1 + i % 3},q{i % 2},2,{1 + i % 4}" for i in range(120)]
    source.write_text("name,submit,runs,pods,queue,cpu,gpu\n" + "\n".join(lines))
    other = tmp_path / "other.conf"
    other.write_text(PREEMPT)

    def made(name: str) -> tuple[bytes, bytes]:
        output = tmp_path / name
        arguments = [str(source), "--conf", str(other), "--conf", str(other), "-o", str(output)]
        done = CliRunner().invoke(replay, arguments)
        assert done.exit_code == 0, done.output
        return output.read_bytes(), output.with_suffix(".json").read_bytes()

    first, second = made("a.html"), made("b.html")

    assert first == second
    report = json.loads(first[1])
    one, two = (each["figures"] for each in report["runs"])
    assert one == two
    assert one["started"] == one["jobs"] == 120
    assert 0.3 < one["untilLastArrival"] <= 1.0
    assert b"<svg" in first[0]
    assert b"http" not in first[0].replace(b"http-equiv", b"")


def test_a_source_that_cannot_be_read_ends_with_one_line(tmp_path: Path) -> None:
    source = tmp_path / "jobs.swf"
    source.write_text("; nothing\n")

    done = CliRunner().invoke(replay, [str(source)])

    assert done.exit_code == 1
    assert done.output == f"Error: {source}: it has no jobs\n"


def test_the_scheduler_of_a_replay_learns_run_times() -> None:
    jobs = [Maker().job(f"j{n}", 0.0, 600.0, {"cpu": 1}, pods=1, queue="default") for n in range(3)]
    course = Course(Workload("w", [node("n", {"cpu": 1}), queue("default")], jobs), parse(BUILT_IN))

    list(course.run())

    assert course.cache.cluster_state.lengths.recorded()[:2] == [600.0, 600.0]


@pytest.mark.parametrize("device", ["nvidia.com/gpu", "volcano.sh/vgpu-memory"])
def test_the_report_is_about_the_device_that_jobs_request(device: str) -> None:
    offers = {"cpu": 4, "devices.kubevirt.io/kvm": 1000, "volcano.sh/vgpu-cores": 100, device: 8}
    job = Maker().job("j", 0, 100, {"cpu": 1, device: 4}, pods=1, queue="default")

    assert History(Workload("test", [queue("default"), node("n", offers)], [job])).resource == device


def test_a_job_runs_whose_name_and_queue_contain_a_slash(tmp_path: Path) -> None:
    (tmp_path / "jobs.csv").write_text("name,submit,runs,cpu,queue\nann/train,0,60,1,ml/research\n")
    (tmp_path / "nodes.csv").write_text("name,cpu\nn,4\n")

    assert list(run(read(tmp_path / "jobs.csv", None)).ended_s) == [0]
