"""Columns: the reason of a pending gang, `plan`, `when` and `replay` agree with what the scheduler does."""

import math
from pathlib import Path

import pytest
import yaml

from tests.matrix.cluster import Cluster
from tests.matrix.columns import column
from tests.matrix.objects import name_of
from tests.matrix.rows import Row
from tests.matrix.situations import draft_big_gang, finish, full_cluster, require, small_jobs
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials.plan import plan
from vcsched.answers.trials.when import when
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import recording
from vcsched.simulator.fragments import Obj

pytestmark = pytest.mark.slow

NODES_ARE_TOO_SMALL = ("add nodes", "largest node", "no node offers")


@column("explain")
def test_the_reason_names_what_is_short_when_each_node_has_one_free_unit(row: Row) -> None:
    cluster = full_cluster(row)
    finish(cluster, "s1", "s3", "s5", "s7")

    row.add_big_gang(cluster)
    cluster.step(times=3)

    reason = cluster.why("big")
    assert any(word in reason for word in row.need.reason_words), reason
    assert not any(words in reason for words in NODES_ARE_TOO_SMALL), reason


@column("plan")
def test_plan_says_that_only_an_urgent_gang_starts_and_where(row: Row) -> None:
    """Each node of rack B has one small job, and the others have two."""
    cluster = full_cluster(row, evicts="preempt")
    finish(cluster, "s5", "s7")
    for obj in draft_big_gang(row):
        if obj["kind"] == "PersistentVolumeClaim":  # `plan` accepts only claims that exist
            cluster.add(obj)

    equal = plan_big_gang(row, cluster, "low")
    urgent = plan_big_gang(row, cluster, "high")

    assert not equal["starts"], equal
    assert urgent["starts"], urgent["why"]
    assert [node for node, _ in urgent["nodes"]] == ["B0", "B1"]


@column("when")
def test_when_says_that_the_gang_starts_once_the_first_rack_is_free(row: Row) -> None:
    """Rack B is free in 1,000 s, and rack A in 3,000 s."""
    cluster = full_cluster(
        row, options_of=lambda number: {"spec": {"activeDeadlineSeconds": 1000 if number >= 4 else 3000}}
    )
    row.add_big_gang(cluster)
    cluster.step(times=2)

    answer = cluster.ask(when, key="default/big")

    assert answer["seconds"] is not None, answer["why"]
    assert 950 <= answer["seconds"] <= 1100


@column("replay", start=("empty", "full"))
def test_a_gang_waits_as_long_in_the_replay_as_in_the_recording(row: Row, start: str, tmp_path: Path) -> None:
    """The gang waits for small jobs of 5 minutes, which start after the recording or run already."""
    cluster = row.cluster() if start == "empty" else full_cluster(row, options_of=lambda _: {"run_seconds": 300})
    cluster.step()
    path = Recorder(str(tmp_path)).begin(cluster.cache, cluster.scheduler, {"seconds": 600})
    cluster.step()
    if start == "empty":
        for job in small_jobs(8):
            row.add_small_job(cluster, job, run_seconds=300)
    cluster.step(times=3)
    row.add_big_gang(cluster, run_seconds=100)
    cluster.step(20, times=32)
    require(not cluster.pods_of("big"), "the gang did not run and end during the recording")

    workload = recording.read(Path(path))
    course = Course(workload, cluster.configuration)
    list(course.run())

    (index,) = [index for index, arrival in enumerate(workload.arrivals) if arrival.group.metadata.name == "big"]
    waited_s = course.started_s.get(index, math.inf) - workload.arrivals[index].at_s
    assert 270 <= waited_s <= 340, f"it waits {waited_s} s in the replay; notes: {workload.notes}"
    has_volumes = any(cluster.of("StorageClass"))
    assert any("lacks the volume claims" in note for note in workload.notes) == has_volumes, workload.notes


def plan_big_gang(row: Row, cluster: Cluster, priority_class: str) -> Obj:
    """Run one step, and return what `plan` says about the manifest of the big gang."""
    cluster.step()
    manifest = [
        obj
        for obj in draft_big_gang(row, priority_class=priority_class)
        if "ownerReferences" not in obj["metadata"] and cluster.find(obj["kind"], name_of(obj)) is None
    ]
    for obj in manifest:
        obj.pop("status", None)
        del obj["metadata"]["uid"], obj["metadata"]["creationTimestamp"]
    (answer,) = cluster.ask(plan, manifest=yaml.safe_dump_all(manifest))
    return answer
