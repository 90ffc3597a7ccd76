"""The format versions of recordings, dumps, reports and answers, and what a replay gets from each."""

import gzip
import json
import sys
from codecs import BOM_UTF8
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.support import racks
from tests.support.workloads.operator_podgroups import podgroup_for
from tests.support.workloads.operators import made, template
from tests.support.workloads.staged import staged
from tests.support.workloads.world import WorkloadWorld
from vcsched import formats
from vcsched.answers.questions.schema import ANSWERS
from vcsched.answers.recorder import Recorder
from vcsched.cli.replay.command import replay
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.cli.replay.sources.errors import SourceError
from vcsched.client.access import asking
from vcsched.client.access.connection import Connection, using
from vcsched.client.errors import Error
from vcsched.conf.reader import parse
from vcsched.kube import keys
from vcsched.reporting.dump.dump import dump_json
from vcsched.simulator.devices import DRIVER

SAMPLES = Path(__file__).parent / "formats"
RECORDING, DUMP = SAMPLES / "format-2.rec.gz", SAMPLES / "snapshot-format-1.json"
FORMAT_3 = SAMPLES / "format-3.rec.gz"
CONF = racks.CONF.format(actions="enqueue, allocate", more=racks.AWARE, first="", shares="proportion")
WITH_NUMA = configuration(plugins=[{"name": "numa-aware"}])
WITH_DEVICES = pytest.mark.skipif(sys.version_info >= (3, 15), reason="device selectors need CEL, which has no build")


def indexed_job(world, name, pods):
    job = made("batch/v1", "Job", name, {"completionMode": "Indexed", "parallelism": pods, "completions": pods})
    members = [made("v1", "Pod", f"{name}-{n}", template(cpu=9)["spec"], job) for n in range(pods)]
    world.create(job, *(pod | {"status": {"phase": "Pending"}} for pod in members))


def write_both(folder):
    """Record and dump two nodes with one device each. The gangs of two Jobs fit no longer, and one fits no rack."""
    world, recorder = WorkloadWorld(CONF), Recorder(str(folder))
    world.device_class()
    for number in range(2):
        world.node(f"n-{number}", cpu=16)
        world.devices(f"n-{number}", 1)
        world.hypernode(f"rack-{number}", 1, nodes=[f"n-{number}"])
    world.claim_template("one")["spec"]["spec"]["devices"]["config"] = [{"opaque": {"parameters": "secret"}}]
    indexed_job(world, "before", 3)
    recording = Path(recorder.begin(world.cache, world.scheduler, {"seconds": "60"}))
    world.now += 10
    indexed_job(world, "during", 4)
    racks.gang(world, "wide", 2, 1, cpu=9, min_resources=None)
    for number in range(3):
        world.gang(f"device-{number}", cpu=1, devices={"gpu": "one"})
    world.sync()
    world.now += 60
    world.cache.drain()
    return recording, dump_json(world.cache, folder)


def check(path):
    workload = read(path, None)
    course = Course(workload, parse(CONF))
    for _ in course.run():
        pass
    sizes = sorted((len(job.pods), number in course.started_s) for number, job in enumerate(workload.arrivals))
    assert sizes == [(1, True)] * 3 + [(2, False), (3, False), (4, False)]
    first, second, third = sorted(course.started_s.values())
    assert third - first >= 3600 > second - first
    assert not [note for note in workload.notes if "lacks" in note or "has no" in note]


@pytest.mark.slow
@WITH_DEVICES
def test_derived_gangs_hypernodes_and_devices_are_replayed(tmp_path):
    recording, dump = write_both(tmp_path)

    check(recording)
    check(dump)
    assert b"secret" not in gzip.decompress(recording.read_bytes()) + dump.read_bytes()


@pytest.mark.parametrize("path", [RECORDING, DUMP], ids=lambda path: path.name)
@WITH_DEVICES
def test_the_samples_open_whole(path):
    check(path)


@pytest.mark.parametrize("volcano_mode", [False, True])
def test_a_gang_that_is_recorded_or_dumped_between_its_stages_is_replayed_whole(tmp_path, volcano_mode):
    world, recorder = WorkloadWorld(CONF), Recorder(str(tmp_path))
    world.node("n", cpu=3)
    obj, first, second = staged("LeaderWorkerSet")
    world.create(obj, *first, *[podgroup_for(obj, first + second)] if volcano_mode else ())
    paths = Path(recorder.begin(world.cache, world.scheduler, {"seconds": "60"})), dump_json(world.cache, tmp_path)
    world.create(*second)
    world.now += 60
    world.cache.drain()

    for path in paths:
        assert sum(len(moved.pods) for moved in Course(read(path, None), parse(CONF)).run() if moved.sign > 0) == 3


def write_format_3(folder):
    """Record a node on which a pod holds the only device, and another half of the CPUs of each NUMA node. After them
    come a pod that needs the device and one that needs a whole NUMA node. Both have to wait for 300 s."""
    cluster, recorder = Cluster(WITH_NUMA), Recorder(str(folder))
    cluster.device_class()
    cluster.claim_template("one", selector=f'device.attributes["{DRIVER}"].index == 0')
    cluster.node("n", cpu=20)
    cluster.devices("n", 2)
    cluster.numa_topology("n", cpus=16)
    pinned = {"memory": "1Gi", "guaranteed": True, "annotations": {keys.NUMA_TOPOLOGY_POLICY: "single-numa-node"}}
    cluster.gang("has-device", cpu=1, devices={"gpu": "one"}, run_seconds=300)
    cluster.gang("has-cpus", pods=2, cpu=5, run_seconds=300, **pinned)
    cluster.step(times=3)
    path = Path(recorder.begin(cluster.cache, cluster.scheduler, {"seconds": 400}))
    cluster.step()
    cluster.gang("needs-device", cpu=1, devices={"gpu": "one"}, run_seconds=10)
    cluster.gang("needs-cpus", cpu=6, run_seconds=10, **pinned)
    cluster.step(10, times=41)
    return path


@pytest.mark.slow
@pytest.mark.parametrize("is_sample", [True, False], ids=["sample", "new"])
@WITH_DEVICES
def test_a_recording_of_format_3_keeps_the_devices_and_cpus_of_running_pods(tmp_path, is_sample):
    workload = read(FORMAT_3 if is_sample else write_format_3(tmp_path), None)
    course = Course(workload, WITH_NUMA)
    list(course.run())

    started = {job.group.metadata.name: course.started_s[number] for number, job in enumerate(workload.arrivals)}
    assert [started[name] > 280 for name in sorted(started)] == [False, False, True, True], started
    assert workload.notes == ()


def test_a_recording_of_format_2_says_that_it_lacks_them(tmp_path):
    old = gzip.decompress(FORMAT_3.read_bytes()).replace(b'"formatVersion":3', b'"formatVersion":2')
    (path := tmp_path / "old.rec.gz").write_bytes(gzip.compress(old))

    notes = "\n".join(read(path, None).notes)

    assert "format 2 does not say which devices 1 running pods have" in notes
    assert "format 2 has no NUMA reports; 3 pods" in notes


def test_a_recording_without_a_version_says_what_it_lacks(tmp_path):
    lines = gzip.decompress(RECORDING.read_bytes()).splitlines(keepends=True)
    old = [line for line in lines if json.loads(line)["kind"] in ("Node", "Queue", "PodGroup", "Pod")]
    (path := tmp_path / "old.rec.gz").write_bytes(gzip.compress(b"".join(old)))

    notes = "\n".join(read(path, None).notes)

    assert "format 1 has no derived gangs; 7 pods" in notes
    assert "lacks the resource claims of 3 of its jobs" in notes
    assert "has no HyperNodes; 1 of its jobs" in notes


def test_newer_formats_and_a_truncated_dump_are_named(tmp_path):
    newer = gzip.decompress(RECORDING.read_bytes()).replace(b'"formatVersion":2', b'"formatVersion":4')
    for name, content, said in (
        ("new.rec.gz", gzip.compress(newer), "it has format 4.*upgrade"),
        ("snapshot-1.json", DUMP.read_bytes().replace(b'"formatVersion":1', b'"formatVersion":2'), "it has format 2"),
        ("snapshot-2.json", DUMP.read_bytes()[:2000], "is truncated"),
    ):
        (tmp_path / name).write_bytes(content)
        with pytest.raises(SourceError, match=said):
            read(tmp_path / name, None)


def test_a_report_keeps_the_keys_of_its_sample(tmp_path):
    CliRunner().invoke(replay, [str(RECORDING), "-o", str(tmp_path / "r.html")], catch_exceptions=False)

    report, sample = (json.loads(path.read_text()) for path in (tmp_path / "r.json", SAMPLES / "report-format-1.json"))

    assert report["formatVersion"] == formats.REPORT == sample["formatVersion"]
    assert sample.keys() <= report.keys()
    assert sample["runs"][0]["figures"].keys() <= report["runs"][0]["figures"].keys()


def test_answers_with_and_without_a_version_are_read_and_newer_ones_refused(monkeypatch):
    sample = (SAMPLES / "explain-format-1.json").read_bytes()
    old = (Path(__file__).parents[2] / "stored/a5bf563/explain.json").read_bytes()
    for answer in (sample, old):
        assert b'"formatVersion":1' in msgspec.json.encode(msgspec.json.decode(answer, type=ANSWERS["explain"]))

    monkeypatch.setattr(asking, "_direct", lambda *_: (200, b'{"formatVersion": 2}'))

    with using(Connection(daemon=":1")), pytest.raises(Error, match="it has format 2"):
        asking.ask("/explain", {})


def test_a_recording_that_an_editor_has_saved_gives_the_same_jobs(tmp_path):
    saved = BOM_UTF8 + gzip.decompress(FORMAT_3.read_bytes()).replace(b"\n", b"\r\n") + b"\r\n\r\n"
    (path := tmp_path / FORMAT_3.name).write_bytes(gzip.compress(saved))

    assert read(path, None) == read(FORMAT_3, None)
