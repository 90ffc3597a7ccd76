"""Histories in each format become the same kind of workload."""

import lzma
from pathlib import Path

import pytest

from tests.support.harness import SessionWorld
from vcsched.answers.recorder import Recorder
from vcsched.cli.replay.sources import read
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.workload import Workload
from vcsched.kube.link import Deleted
from vcsched.kube.objects import Node, Pod, Queue
from vcsched.reporting.dump.dump import dump_json

SWF = """\
; MaxNodes: 4
; MaxProcs: 32
1 100 5 3600 12 -1 -1 12 3600 -1 1 1 1 1 3 -1 -1 -1
2 160 0 60 1 -1 -1 -1 -1 -1 1 1 1 1 -1 -1 -1 -1
"""


def told(workload: Workload) -> list[tuple[float, float, int, str]]:
    """Of each job when it comes, how long it runs, its pods and its queue."""
    return [
        (job.at_s, job.runs_s, len(job.pods), job.group.spec.queue if job.group is not None else "")
        for job in workload.arrivals
    ]


def of_kind(workload: Workload, kind: type) -> list[str]:
    return [obj.metadata.name for obj in workload.cluster if type(obj) is kind]


def test_the_standard_workload_format(tmp_path: Path) -> None:
    path = tmp_path / "site.swf"
    path.write_text(SWF)

    workload = read(path, None)

    assert told(workload) == [(100.0, 3600.0, 2, "queue-3"), (160.0, 60.0, 1, "default")]
    assert workload.arrivals[0].pods[0].spec.containers[0].resources.requests == {"cpu": 6}
    assert of_kind(workload, Node) == ["n-0", "n-1", "n-2", "n-3"]


def test_a_table_with_plain_columns(tmp_path: Path) -> None:
    (tmp_path / "nodes.csv").write_text("name,cpu,memory,gpu\na,8,64Gi,4\n")
    path = tmp_path / "jobs.csv"
    path.write_text("name,submit,runs,pods,queue,cpu,gpu\nfirst,50,10,2,vision,1,1\nsecond,70,20,,,2,\n")

    workload = read(path, None)

    assert told(workload) == [(0.0, 10.0, 2, "vision"), (20.0, 20.0, 1, "default")]
    assert of_kind(workload, Queue) == ["default", "vision"]


def test_the_columns_of_a_public_trace(tmp_path: Path) -> None:
    with lzma.open(tmp_path / "node_list.csv.xz", "wt") as file:
        file.write("sn,cpu_milli,memory_mib,gpu,model\nN1,64000,262144,2,P100\n")
    path = tmp_path / "pod_list.csv.xz"
    with lzma.open(path, "wt") as file:
        file.write("name,cpu_milli,memory_mib,num_gpu,gpu_milli,creation_time,deletion_time,scheduled_time\n")
        file.write("P1,3152,5600,1,810,100,400,150\nP2,1000,1024,0,,200,,\n")

    workload = read(path, None)

    assert told(workload) == [(0.0, 250.0, 1, "default"), (100.0, 200.0, 1, "default")]
    assert workload.arrivals[0].pods[0].spec.containers[0].resources.requests["nvidia.com/gpu"] == 1


def test_what_was_recorded(world: SessionWorld, tmp_path: Path) -> None:
    world.nodes(1, cpu=4)
    world.session()
    recorder = Recorder(str(tmp_path))
    path = Path(recorder.begin(world.cache, world.scheduler, {"seconds": "3600"}))
    world.now += 60.0
    world.gang("pair", pods=2, cpu=1, annotations={"kubectl.kubernetes.io/last-applied": "secret"})
    world.node("late", cpu=4)
    world.claim("data")  # not recorded, and no reason to lose what comes with it
    world.session()
    world.now += 30.0
    world.confirm()
    world.now += 600.0
    pods = [world.get("Pod", f"pair-{number}") for number in range(2)]
    world.upsert([{**pod, "status": {"phase": "Succeeded"}} for pod in pods])
    world.delete(world.get("Node", "n-0"))
    world.now += 3600.0
    world.nodes(1, cpu=1)
    world.session()  # the time is over

    workload = read(path, None)

    ((_, runs_s, pods_of_it, queue),) = told(workload)
    assert (runs_s, pods_of_it, queue) == (600.0, 2, "default")
    assert of_kind(workload, Node) == ["n-0"]
    changes = [(change.at_s, type(change.news) is Deleted) for change in workload.changes]
    assert changes == [(60.0, False), (690.0, True)]
    assert type(workload.arrivals[0].pods[0]) is Pod
    assert "secret" not in repr(workload)
    assert path.stat().st_mode & 0o077 == 0


def test_a_dump_and_a_world_are_the_same_history(world: SessionWorld, tmp_path: Path) -> None:
    world.nodes(2, cpu=4)
    world.queue("vision", weight=3)
    world.gang("pair", pods=2, cpu=1, queue="vision", spec={"activeDeadlineSeconds": 90})
    world.pod("solo", cpu=1)
    world.pod("foreign", cpu=1, node="n-0", scheduler="default-scheduler")
    world.session()
    written = tmp_path / "world.yaml"
    written.write_text(world.yaml())

    workload = read(dump_json(world.cache, tmp_path), None)

    assert sorted(told(workload)) == sorted(told(read(written, None)))
    assert sorted((runs_s, pods, queue) for _, runs_s, pods, queue in told(workload)) == [
        (90.0, 2, "vision"), (3600.0, 1, ""),
    ]  # fmt: skip
    assert (of_kind(workload, Node), of_kind(workload, Pod)) == (["n-0", "n-1"], ["foreign"])
    assert "vision" in of_kind(workload, Queue)


@pytest.mark.parametrize(
    ("name", "text", "part"),
    [
        ("a.txt", "", "format is unknown"),
        ("a.swf", "1 2 3", "3 columns instead of 18"),
        ("a.swf", "one", "not a line of numbers"),
        ("a.csv", "name\n", "no file of nodes"),
        ("a.rec.gz", "no gzip", "no recording"),
        ("snapshot-7.json", "{}", "1 lines instead of 7"),
        ("a.yaml", "a: [", "expected"),
        ("a.yaml", "{apiVersion: v1, kind: Pod, metadata: {name: 3}}", "Expected `str`"),
    ],
)
def test_what_cannot_be_read_is_one_line(tmp_path: Path, name: str, text: str, part: str) -> None:
    path = tmp_path / name
    path.write_text(text)
    with pytest.raises(SourceError) as refused:
        read(path, None)
    assert part in str(refused.value)
    assert "\n" not in str(refused.value)


def test_a_config_map_among_objects_is_no_part_of_the_cluster(tmp_path: Path) -> None:
    path = tmp_path / "all.yaml"
    path.write_text(
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: volcano-scheduler-configmap}}\n---\n"
        "{apiVersion: v1, kind: Node, metadata: {name: node}}\n---\n"
        "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: volcano}}"
    )

    assert [type(obj) for obj in read(path, None).cluster] == [Node, Queue, Queue]  # root and default
