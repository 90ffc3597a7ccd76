"""Every file that release 0.2.0 read or wrote is still accepted whole.

All are of one cluster: 4 nodes of 4 CPUs, three queues besides `root` and `default`, and six gangs with 37 pods.
"""

import gzip
import json
from datetime import datetime
from pathlib import Path

import msgspec
import pytest
import yaml
from click.testing import CliRunner

from tests.stored.json_keys import keys
from tests.support.harness import SessionWorld, wire
from vcsched.answers.questions.answers import answers
from vcsched.answers.trials.branch import Branch
from vcsched.cli.main import main
from vcsched.cli.replay.report import page
from vcsched.cli.replay.sources import read
from vcsched.conf.reader import parse
from vcsched.framework.registry import Registry
from vcsched.kube.link import ReadConfigMap, Wrote

FILES = Path(__file__).parent / "444572a"
RECORDING, DUMP = FILES / "vcsched-1798299221.rec.gz", FILES / "snapshot-1798299235.json"
CONFIGURATION = FILES / "volcano-scheduler.conf"
STATE = yaml.safe_load((FILES / "fairshare-usage-state.yaml").read_text())
JOB = Path(__file__).parents[2] / "examples/job.yaml"

CLUSTER = {
    "Node": {"n-0", "n-1", "n-2", "n-3"},
    "Queue": {"root", "default", "batch", "limited", "research"},
    "DeviceClass": {"gpu.example.com"},
    "ResourceSlice": {"example-gpus"},
    "ResourceClaimTemplate": {"two-large-gpus"},
    "PodGroup": {"fits", "report", "sweep", "waits"},
}

# For each answer: the scheduler's question with its arguments.
ANSWERS = {
    "explain.json": ("waiting", {}),
    "jobs.json": ("listing", {"namespace": "default"}),
    "nodes.json": ("capacity", {"by": "topology.kubernetes.io/zone"}),
    "plan.json": ("plan", {"manifest": JOB.read_text(), "namespace": "other"}),
    "queues.json": ("queues", {}),
}


def sample(name):
    return json.loads((FILES / name).read_text())


def objects_of(workload):
    """Everything that a replay will give the scheduler, by kind and name."""
    found = [*workload.cluster, *(change.news.obj for change in workload.changes)]
    found += [obj for arrival in workload.arrivals for obj in (arrival.group, *arrival.pods) if obj is not None]
    return {(type(obj).__name__, obj.metadata.name): obj for obj in found}


def recorded():
    """The first version of each object in the recording, as plain JSON."""
    events = [json.loads(line) for line in gzip.decompress(RECORDING.read_bytes()).splitlines()[1:]]
    return {(event["kind"], event["obj"]["metadata"]["name"]): event["obj"] for event in reversed(events)}


def test_no_file_is_without_a_test():
    tested = {RECORDING.name, DUMP.name, CONFIGURATION.name, "fairshare-usage-state.yaml", "replay.json", *ANSWERS}

    assert {path.name for path in FILES.iterdir()} == tested


@pytest.mark.parametrize("path", [RECORDING, DUMP], ids=["recording", "dump"])
def test_replay_reads_every_object_with_its_spec(path):
    found, written = objects_of(read(path, None)), recorded()

    assert {kind: {name for of, name in found if of == kind} for kind in CLUSTER} == CLUSTER
    assert sum(kind == "Pod" for kind, _ in found) == 37
    assert found.keys() == written.keys()
    for key, obj in found.items():
        spec = json.loads(msgspec.json.encode(obj.spec))
        assert {name: spec[name] for name in written[key]["spec"]} == written[key]["spec"], key


@pytest.mark.parametrize("path", [RECORDING, DUMP], ids=["recording", "dump"])
def test_a_replay_starts_the_same_work_and_its_report_keeps_every_key(path, tmp_path):
    CliRunner().invoke(main, ["replay", str(path), f"-o{tmp_path}/report.html"], catch_exceptions=False)

    report, released = json.loads((tmp_path / "report.json").read_text()), sample("replay.json")
    now, then = (each["runs"][0]["figures"] for each in (report, released))
    assert keys(released) - keys(report) == set()
    assert now["neverStarted"] == then["neverStarted"] == 1  # `waits` exceeds the capability of its queue
    assert {name: queue["resourceHours"] for name, queue in now["byQueue"].items()} == pytest.approx(
        {name: queue["resourceHours"] for name, queue in then["byQueue"].items()}, rel=0.01
    )


def test_the_report_is_still_shown_as_a_page():
    html = page(sample("replay.json"))

    for text in ("Replay of vcsched-1798299221.rec.gz", "53.1%", "15.0 min", "9 to 16", "research", "<svg"):
        assert text in html


def test_the_configuration_loads_with_every_plugin_and_no_finding():
    registry, text = Registry(), CONFIGURATION.read_text()
    named = [entry["name"] for tier in yaml.safe_load(text)["tiers"] for entry in tier["plugins"]]

    checked = CliRunner().invoke(main, ["check-conf", str(CONFIGURATION)])

    assert checked.exit_code == 0
    assert "warning" not in checked.output.replace("0 warnings", "")
    assert parse(text, registry.action_names(), registry.plugin_names()).findings == ()
    assert [plugin.name for _, plugin in restarted(STATE["data"]).scheduler.plugins] == named


def restarted(data):
    """A scheduler with the released configuration that has read this state, at the moment when it was written."""
    written_at = datetime.fromisoformat(json.loads(STATE["data"]["vcsched.json"])["lastCycle"])
    world = SessionWorld(CONFIGURATION.read_text(), now=written_at.timestamp())
    world.nodes(4, cpu=4)
    world.queue("limited", capability={"cpu": 4})
    world.queue("batch")
    world.queue("research", weight=2)
    world.session()
    (asked,) = world.of_type(ReadConfigMap)
    assert (asked.namespace, asked.name) == (STATE["metadata"]["namespace"], STATE["metadata"]["name"])
    world.cache.link.put(Wrote(asked.no, ok=True, obj=wire({**STATE, "data": data})))
    world.session()
    return world


@pytest.mark.parametrize("kept", [("vcsched.json", "state.json"), ("vcsched.json",), ("state.json",)], ids="+".join)
def test_the_state_of_fairshare_is_restored_with_its_values(kept):
    world = restarted({key: STATE["data"][key] for key in kept})

    ledger = next(plugin.ledger for _, plugin in world.scheduler.plugins if plugin.name == "fairshare")
    stored = {"default": 30337.708, "batch": 45506.562, "limited": 45506.562, "research": 91013.125}
    assert {queue: ledger.used((queue, "default", "cpu"), world.now) for queue in stored} == pytest.approx(stored)


@pytest.fixture(scope="module")
def full_cluster():
    """Jobs that run, and jobs that wait for free resources, for their queue's share and for its capability."""
    world = restarted(STATE["data"])
    world.gang("fits", pods=3, cpu=1, queue="limited")
    world.gang("waits", pods=5, cpu=1, queue="limited")
    world.gang("sweep", pods=12, min_member=1, cpu=1, queue="research")
    world.gang("report", pods=12, min_member=1, cpu=1, queue="batch")
    world.gang("small", pods=2, cpu=1)
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "train", "uid": "train", "controller": True}
    for number in range(3):
        pod = world.pod(f"train-{number}", cpu=1, annotations={"scheduling.volcano.sh/group-min-member": "3"})
        pod["metadata"]["ownerReferences"] = [owner]
    for _ in range(3):
        world.session()
        world.confirm()
        world.now += 5
    return world


@pytest.mark.parametrize("name", ANSWERS)
def test_an_answer_keeps_every_key(name, full_cluster, tmp_path):
    question, args = ANSWERS[name]

    answer = answers(str(tmp_path))[question](full_cluster.cache, full_cluster.scheduler, args)
    answer = answer.answer(120.0) if isinstance(answer, Branch) else answer

    assert keys(sample(name)) - keys(json.loads(msgspec.json.encode(answer))) == set()
