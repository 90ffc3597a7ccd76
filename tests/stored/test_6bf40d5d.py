"""Every file that release 0.5.0 wrote is still accepted whole, and gives the same answers.

All are of 100 seconds of a sandbox with two queues, a time limit and caps on users. `objects.json` and the live
answers are of one moment, after about ten seconds.
"""

import csv
import json
import subprocess
import sys
from datetime import datetime
from pathlib import Path

import pytest

from tests.stored.json_keys import keys
from tests.stored.stored import assert_has, live_answer, printed, scheduler_with_history
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.cli.replay.sources import read
from vcsched.kube.keys import NVIDIA_GPU, RUN_TIME
from vcsched.kube.objects import Node

FILES = Path(__file__).parent / "6bf40d5d"
RECORDING = FILES / "vcsched-1799249588.rec.gz"
PERIOD = "--since 2027-01-06T15:33:07Z --until 2027-01-06T15:34:48Z"
NOW = datetime.fromisoformat("2027-01-06T15:33:25Z").timestamp()
HISTORY_ANSWERS = {
    "jobs-all.json": "jobs --all -A --since 2027-01-06T00:00:00Z",
    "usage-by-queue.json": f"usage --by queue {PERIOD}",
}
LIVE_ANSWERS = {
    "explain.json": ("explain", {"kind": "job", "key": "default/large"}),
    "jobs-live.json": ("listing", {"namespace": "default"}),
    "queues.json": ("queues", {}),
}


def sample(name):
    return json.loads((FILES / name).read_text())


def test_no_file_is_without_a_test():
    others = {RECORDING.name, "history.db", "objects.json", "usage-by-queue-and-type.csv"}

    assert {path.name for path in FILES.iterdir()} == {*HISTORY_ANSWERS, *LIVE_ANSWERS, *others}


@pytest.fixture(scope="module")
def scheduler(tmp_path_factory):
    with scheduler_with_history(FILES / "history.db", tmp_path_factory.mktemp("history")) as address:
        yield address


@pytest.mark.slow
@pytest.mark.parametrize("name", HISTORY_ANSWERS)
def test_the_history_gives_the_stored_answer(name, scheduler):
    answer = printed(f"{HISTORY_ANSWERS[name]} -o json --daemon={scheduler}")

    stored = sample(name)
    for job in stored.get("jobs", ()):
        if job["ended"] is None:  # its hours grow until the time of asking, and its reason is the live scheduler's
            del job["gpuHours"], job["cpuHours"], job["reason"], job["message"]
    assert_has(json.loads(answer), stored)


@pytest.mark.slow
def test_the_bill_has_the_stored_columns_in_their_places(scheduler):
    stored = list(csv.reader((FILES / "usage-by-queue-and-type.csv").read_text().splitlines()))

    command = f"usage --by queue --by gpu-type {PERIOD} -o csv --daemon={scheduler}"
    done = subprocess.run(
        [sys.executable, "-m", "vcsched", *command.split()],
        env={"TZ": "UTC"},
        capture_output=True,
        text=True,
        check=True,
    )
    bill = csv.reader(done.stdout.splitlines())

    assert [row[: len(stored[0])] for row in bill] == stored


def test_the_recording_opens_whole():
    workload = read(RECORDING, None)

    assert sum(isinstance(obj, Node) for obj in workload.cluster) == 4
    assert sorted(pod.metadata.name for arrival in workload.arrivals for pod in arrival.pods) == sorted(
        each["metadata"]["name"] for each in sample("objects.json")["items"] if each["kind"] == "Pod"
    )


def taken_over(objects):
    """Return a world whose scheduler has started on these objects, and run a session."""
    world = WorkloadWorld(CONFIGURATIONS["shipped"], now=NOW)
    world.nodes(4, cpu=64, memory="512Gi", resources={NVIDIA_GPU: 8})
    world.sync()
    world.upsert(objects)
    world.session()
    return world


@pytest.fixture(scope="module")
def sandbox():
    return taken_over(sample("objects.json")["items"])


@pytest.mark.parametrize("name", LIVE_ANSWERS)
def test_a_live_answer_keeps_every_key(name, sandbox, tmp_path):
    answer = live_answer(sandbox, *LIVE_ANSWERS[name], tmp_path)
    if name == "explain.json":  # the route adds two trials
        answer |= {
            each: live_answer(sandbox, each, {"key": answer["podGroup"]}, tmp_path) for each in ("ahead", "helps")
        }

    assert keys(sample(name)) - keys(answer) == set()


def test_the_objects_give_the_stored_states_reasons_and_usage(sandbox, tmp_path):
    def facts(listing):
        fields = ("queue", "state", "placed", "pods", "requests")
        return {job["name"]: [job["why"] and job["why"]["stage"], *map(job.get, fields)] for job in listing["jobs"]}

    listing, queues = (
        live_answer(sandbox, *LIVE_ANSWERS[name], tmp_path) for name in ("jobs-live.json", "queues.json")
    )

    assert sandbox.cache.refused == {}
    assert facts(listing) == facts(sample("jobs-live.json"))
    assert_has(queues, sample("queues.json"))


@pytest.mark.parametrize("earlier_s", [0, 5])
def test_a_running_job_keeps_the_time_that_it_has_used(earlier_s, tmp_path):
    objects = sample("objects.json")["items"]
    (pod,) = [each for each in objects if each["metadata"]["name"].startswith("limited-0-")]
    (clock,) = [each for each in pod["status"]["conditions"] if each["type"] == RUN_TIME]
    clock["message"] = clock["message"].replace("ran 0 ", f"ran {earlier_s} ")  # 5: as in the job's second attempt

    listing = live_answer(taken_over(objects), *LIVE_ANSWERS["jobs-live.json"], tmp_path)

    (job,) = [each for each in listing["jobs"] if each["name"] == "limited"]
    assert job["secondsLeft"] == 25 - 16 - earlier_s  # its pods started 16 seconds ago
