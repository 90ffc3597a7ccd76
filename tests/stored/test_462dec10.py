"""Every file that release 0.4.0 read or wrote is still accepted whole, and gives the same answers.

The history was written on a real API server, and has 29 jobs of `submit`, TorchX, KubeSpawner and Airflow. The
recording and the live answers are of a sandbox with two GPU types, a typed capability, a dependency, an array and a
maintenance.
"""

import csv
import gzip
import json
from pathlib import Path

import pytest

from tests.stored.json_keys import keys
from tests.stored.stored import assert_has, live_answer, printed, scheduler_with_history
from tests.support.workloads.operators import QUEUE, everything, indexed, made, template
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.kube.keys import AFTER, GPU_PRODUCT, GROUP_MIN_MEMBER, NVIDIA_GPU

FILES = Path(__file__).parent / "462dec10"
RECORDING = FILES / "vcsched-1798927808.rec.gz"
PERIOD = "--since 2027-01-02T21:00:00Z --until 2027-01-02T21:38:00Z"
HISTORY_ANSWERS = {
    "jobs-all.json": "jobs --all -A --since 2027-01-02T00:00:00Z",
    "usage-by-queue.json": f"usage --by queue {PERIOD}",
    "usage-by-gpu-type.json": f"usage --by gpu-type {PERIOD}",
}
# For each answer: the scheduler's question with its arguments.
LIVE_ANSWERS = {
    "explain.json": ("explain", {"kind": "job", "key": "default/sweep"}),
    "jobs-live.json": ("listing", {"namespace": "default"}),
    "queues.json": ("queues", {}),
}


def sample(name):
    return json.loads((FILES / name).read_text())


def test_no_file_is_without_a_test():
    others = {RECORDING.name, "history.db", "usage-by-user.csv"}

    assert {path.name for path in FILES.iterdir()} == {*HISTORY_ANSWERS, *LIVE_ANSWERS, *others}


@pytest.fixture(scope="module")
def scheduler(tmp_path_factory):
    with scheduler_with_history(FILES / "history.db", tmp_path_factory.mktemp("history")) as address:
        yield address


@pytest.mark.slow
@pytest.mark.parametrize("name", HISTORY_ANSWERS)
def test_the_history_gives_the_stored_answer(name, scheduler):
    answer = printed(f"{HISTORY_ANSWERS[name]} -o json --daemon={scheduler}")

    assert_has(json.loads(answer), sample(name))


@pytest.mark.slow
def test_the_bill_has_the_stored_columns_in_their_places(scheduler):
    stored = list(csv.reader((FILES / "usage-by-user.csv").read_text().splitlines()))

    bill = csv.reader(printed(f"usage --by user {PERIOD} -o csv --daemon={scheduler}").splitlines())

    assert [row[: len(stored[0])] for row in bill] == stored


@pytest.mark.slow
def test_a_replay_uses_as_much_of_each_gpu_type(tmp_path):
    printed(["replay", str(RECORDING), "--conf=shipped", f"-o{tmp_path}/report.html"])

    figures = json.loads((tmp_path / "report.json").read_text())["runs"][0]["figures"]
    in_use = {name: each["untilLastArrival"] for name, each in figures["byGpuType"].items()}
    assert in_use == pytest.approx({"A100": 0.196, "H100": 0.651}, abs=0.001)
    assert (figures["started"], figures["neverStarted"]) == (3, 0)


@pytest.fixture(scope="module")
def sandbox():
    """The recording's queues and nodes, with Jobs like those that were submitted to them."""
    header, *events = map(json.loads, gzip.decompress(RECORDING.read_bytes()).splitlines())
    recorded = {(event["kind"], event["key"]): event["obj"] for event in events}
    world = WorkloadWorld(CONFIGURATIONS["shipped"], now=header["at"])
    for (kind, name), obj in recorded.items():
        if kind == "Node":
            world.node(name, cpu=64, resources={NVIDIA_GPU: 8}, labels=obj["metadata"]["labels"])
        elif kind == "Queue" and name in ("vision", "speech"):
            queue = world.queue(name, capability=obj["spec"]["capability"])
            queue["metadata"]["annotations"] = obj["metadata"]["annotations"]

    def submit(name, queue, pods, gpus, minimum, gpu_type="", **annotations):
        given = template(nodeSelector={GPU_PRODUCT: gpu_type} if gpu_type else {})
        given["spec"]["containers"][0]["resources"]["limits"] = {NVIDIA_GPU: str(gpus)}
        given["metadata"] = {"annotations": {QUEUE: queue, GROUP_MIN_MEMBER: str(minimum)}}
        job = made("batch/v1", "Job", name, indexed(pods, given), annotations=annotations)
        world.create(*everything(job))

    submit("prepare", "vision", pods=1, gpus=1, minimum=1, gpu_type="H100")
    submit("train", "vision", pods=2, gpus=8, minimum=2, **{AFTER: "prepare"})
    submit("decode", "speech", pods=1, gpus=8, minimum=1, gpu_type="A100")
    submit("sweep", "vision", pods=4, gpus=4, minimum=1)
    return world


@pytest.mark.parametrize("name", LIVE_ANSWERS)
def test_a_live_answer_keeps_every_key(name, sandbox, tmp_path):
    assert keys(sample(name)) - keys(live_answer(sandbox, *LIVE_ANSWERS[name], tmp_path)) == set()


def test_the_same_jobs_have_the_stored_states_and_queues_the_stored_usage(sandbox, tmp_path):
    def facts(listing):
        fields = ("queue", "state", "placed", "pods", "requests")
        return {job["name"]: [job["why"] and job["why"]["stage"], *map(job.get, fields)] for job in listing["jobs"]}

    assert facts(live_answer(sandbox, *LIVE_ANSWERS["jobs-live.json"], tmp_path)) == facts(sample("jobs-live.json"))
    queues, stored = live_answer(sandbox, *LIVE_ANSWERS["queues.json"], tmp_path), sample("queues.json")
    assert set(stored.pop("offered")) <= set(queues["offered"])  # the nodes of `World` offer more
    assert_has(queues, stored)
