"""`vcsched plan` says what happens after `kubectl apply`. The command asks a scheduler in this process."""

import json
from functools import partial
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from vcsched.answers.trials import plan as trial
from vcsched.answers.trials.branch import Branch, UnusableError
from vcsched.answers.trials.workloads import CONTROLLERS
from vcsched.cli.check_conf import check_conf
from vcsched.cli.plan import job_lines, plan
from vcsched.client.errors import InvalidError
from vcsched.kube.workloads.kinds import BY_KIND

pytestmark = pytest.mark.slow

FILES = Path(__file__).parent / "files"
EXAMPLES = Path(__file__).parents[2] / "examples"


@pytest.fixture
def run(world, monkeypatch):
    world.nodes(2, cpu=4)
    world.session()

    def ask(path, query, body=""):
        args = {**query, "configuration" if "what" in query else "manifest": body} if body else query
        try:
            return Branch(partial(trial.plan, world.cache, world.scheduler, args)).answer(120.0)
        except UnusableError as error:
            raise InvalidError(str(error)) from None

    def invoke(*arguments, objects=()):
        given = [*map(str, arguments)] or ["-f", "-"]
        done = CliRunner().invoke(plan, given, input=yaml.safe_dump_all(objects), catch_exceptions=False)
        return done.exit_code, done.output

    monkeypatch.setattr("vcsched.cli.plan.ask", ask)
    return invoke


def workload(kind="Job", cpu=1, gang=1, pod=(), annotations=(), ports=(), **spec):
    container = {"name": "main", "resources": {"requests": {"cpu": cpu}}, "ports": list(ports)}
    template = {
        "metadata": {"annotations": {"scheduling.volcano.sh/group-min-member": str(gang), **dict(annotations)}},
        "spec": {"schedulerName": "volcano", "containers": [container], **dict(pod)},
    }
    version = "batch/v1" if kind == "Job" else "apps/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "w"}, "spec": {"template": template, **spec}}


def other(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


@pytest.mark.parametrize(
    ("name", "status", "part"),
    [
        ("limits-only", 1, "nvidia.com/gpu"),
        ("anti-affinity-on-job-name", 1, "2 of 3"),
        ("fewer-completions", 1, "2 of 4 pods of the gang exist"),
        ("task-minimum", 1, "default/roles  queue default  would wait"),
        ("generate-name", 1, "would wait"),
        ("missing-podgroup", 1, "PodGroup default/misspelt does not exist"),
        ("podgroup-alone", 1, "it has no pods"),
        ("utf16", 0, "would start now"),
        ("with-service", 0, "would start now"),
        ("pytorchjob", 0, "would start now on n-0 (2), n-1 (2)"),
    ],
)
def test_manifests_as_users_write_them(run, name, status, part):
    code, said = run("-f", FILES / f"plan-{name}.yaml")
    assert (code, part in said, said.count("\n")) == (status, True, 1), said


@pytest.mark.parametrize("name", ["gang", "job", "vcjob"])
def test_the_examples_start(run, name):
    code, said = run("-f", EXAMPLES / f"{name}.yaml")
    assert (code, "would start now on" in said) == (0, True), said


QUEUE = other("scheduling.volcano.sh/v1beta1", "Queue", "new")
NODE = other("v1", "Node", "big", status={"capacity": {"cpu": 64, "pods": 10}})
HIGH = other("scheduling.k8s.io/v1", "PriorityClass", "high", value=5)
RANGE = other("v1", "LimitRange", "r", spec={"limits": [{"type": "Container", "default": {"memory": "900Ti"}}]})
CLAIM = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "new"}}]}


@pytest.mark.parametrize(
    ("objects", "status", "part"),
    [
        ([workload(suspend=True)], 1, "spec.suspend is true"),
        ([workload("Deployment", replicas=0)], 1, "spec.replicas is 0"),
        ([workload(parallelism=-1)], 2, "spec.parallelism is -1"),
        ([workload(parallelism=3, gang=3, pod={"hostNetwork": True}, ports=[{"containerPort": 80}])], 1, "2 of 3"),
        ([workload("StatefulSet", replicas=2, gang=2)], 1, "1 of 2 pods"),
        ([workload("StatefulSet", replicas=2, gang=2, podManagementPolicy="Parallel")], 0, "would start"),
        ([workload(cpu=9, gang=0)], 1, "would wait"),
        ([workload(annotations={"scheduling.volcano.sh/queue-name": "new"}), QUEUE], 0, "queue new  would start"),
        ([workload(cpu=32), NODE], 0, "big"),
        ([HIGH, workload(pod={"priorityClassName": "high"})], 0, "would start"),
        ([RANGE, workload()], 1, "memory"),
        ([workload(pod=CLAIM)], 1, "would wait"),
        ([workload(pod=CLAIM), other("v1", "PersistentVolumeClaim", "new")], 2, "volume data does not exist yet"),
        ([workload("DaemonSet")], 2, "cannot be read"),
        ([workload(cpu=9), workload()], 0, "would start"),
    ],
)
def test_what_the_api_server_and_the_controllers_add(run, objects, status, part):
    code, said = run(objects=objects)
    assert (code, part in said) == (status, True), said


def test_a_job_that_exists_is_not_created_again(world, run):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "w", "uid": "real", "controller": True}
    for number in range(2):
        meta = {"name": f"w-{number}x", "namespace": "default", "uid": f"u{number}", "ownerReferences": [owner]}
        spec = workload(cpu=3)["spec"]["template"]["spec"] | {"nodeName": f"n-{number}"}
        world.upsert([other("v1", "Pod", "", spec=spec, status={"phase": "Running"}) | {"metadata": meta}])
    world.session()

    assert "have their nodes already" in run(objects=[workload(cpu=3, parallelism=2)])[1]
    assert "with 2 of its 3 pods" in run(objects=[workload(cpu=3, parallelism=3)])[1]
    assert "exists with another pod spec" in run(objects=[workload(cpu=1, parallelism=2)])[1]


def test_a_claim_that_exists_is_used(world, run):
    world.storage_class()
    world.claim("new", node="n-1")
    world.session()

    code, said = run(objects=[workload(pod=CLAIM), other("v1", "PersistentVolumeClaim", "new")])

    assert (code, "n-1" in said) == (0, True), said


def test_every_file_and_directory_counts(run, tmp_path):
    second = workload() | {"metadata": {"name": "second"}}
    (tmp_path / "two.json").write_text(json.dumps(workload(), indent="\t") + json.dumps(second))

    code, said = run("-f", FILES / "plan-limits-only.yaml", "-f", tmp_path)

    assert code == 1
    assert [line.split()[0] for line in said.splitlines()] == ["default/limits-only", "default/w", "default/second"]


@pytest.mark.parametrize(
    ("arguments", "part"),
    [
        (["--conf", FILES / "conf-misspelt.conf"], 'line 5, column 11: unknown plugin "gnag"'),
        (["--queue", "default.weight=0"], "from 1 to 65535"),
        (["--queue", "default.capability.gpus=3"], "no node offers gpus"),
        (["--queue", "default.capability.cpu=-3"], "-3 is no amount"),
        (["--queue", "default.deserved.cpu=3"], "lacks plugin capacity"),
    ],
)
def test_what_the_daemon_would_refuse_or_ignore_is_refused(run, arguments, part):
    code, said = run(*arguments)
    assert (code, part in said) == (2, True), said


def test_a_configuration_is_read_from_its_configmap(run):
    path = FILES / "conf-in-configmap.yaml"
    assert run("--conf", path)[0] == 0
    assert "good, 3 actions, 2 plugins" in CliRunner().invoke(check_conf, [str(path)]).output
    misspelt = CliRunner().invoke(check_conf, ["-"], input=path.read_text().replace("gang", "gnag"))
    assert misspelt.output.startswith("<stdin>:9:15  error")


UNREAD = [known for known, source in BY_KIND.items() if source.family == "owners" and known not in CONTROLLERS]


@pytest.mark.parametrize("known", UNREAD, ids=str)
def test_every_kind_that_the_scheduler_knows_is_read_or_refused_with_its_cause(run, known):
    code, said = run(objects=[other(*known, "w", spec={})])
    assert (code, "its pods cannot be known from the file, because" in said) == (2, True), said


def test_a_notebook_is_one_pod(run):
    code, said = run(objects=[workload("Notebook") | {"apiVersion": "kubeflow.org/v1"}])
    assert (code, "would start now on n-" in said) == (0, True), said


def test_the_gangs_of_one_workload_are_numbered():
    gang = {"job": "default/llm", "queue": "", "says": [{"text": "would start now on", "items": ["n-0 (2)"]}]}
    assert list(job_lines([gang, gang | {"job": "default/train"}, gang], False)) == [
        "default/llm (gang 1 of 2)  would start now on n-0 (2)",
        "default/train  would start now on n-0 (2)",
        "default/llm (gang 2 of 2)  would start now on n-0 (2)",
    ]
