"""Three teams are set up with one chart value and one command each, and share two nodes of four GPUs."""

import json
import subprocess

import pytest

from tests.system.cluster.helm import helm, install
from tests.system.cluster.kubectl import (
    SLEEP,
    SYSTEM,
    VCSCHED,
    container,
    get,
    kubectl,
    leader,
    name_of,
    rolled_out,
    run,
    wait,
)
from tests.system.cluster.users import GPU, POD, offer_gpus

MEMBERS = {"vcsched-vision": "ada", "vcsched-speech": "bo", "vcsched-robots": "cy"}
VISION, SPEECH, ROBOTS = MEMBERS


@pytest.fixture(scope="module", autouse=True)
def _teams(empty_cluster):
    nodes = [name_of(node) for node in get("nodes") if not node["spec"].get("taints")][:2]
    for node in nodes:
        offer_gpus(node, "4")
    install("--set=custom.scheduler_reclaim_enable=true,custom.controller_replicas=1")
    for team in MEMBERS:
        run(VCSCHED, "team", "add", team, f"--group={team}")
    yield
    kubectl("delete", "namespace", *MEMBERS)
    helm("uninstall", "vcsched")
    for node in nodes:
        offer_gpus(node, None)


def as_member(team, program, line, *more, given=""):
    login = f"--as={MEMBERS[team]}", f"--as-group={team}", "-n", team
    return subprocess.run([program, *login, *line.split(), *more], input=given, capture_output=True, text=True)


def applies(team, name, pods, **spec):
    """Apply a Job that was written for kube-scheduler, with one GPU in each pod. Return whether it is accepted."""
    work = container() | {"resources": {"limits": {GPU: 1}}}
    spec = {"restartPolicy": "Never", "containers": [work], **spec}
    job = {"completionMode": "Indexed", "completions": pods, "parallelism": pods, "template": {"spec": spec}}
    obj = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": job}
    return as_member(team, "kubectl", "apply -f -", given=json.dumps(obj)).returncode == 0


def running(team):
    return len(get("pods", "--field-selector=status.phase=Running", namespace=team))


def test_a_plain_sweep_borrows_all_gpus_gives_them_back_and_is_billed_to_its_author():
    assert not applies(SPEECH, "urgent", 1, priorityClassName="system-node-critical")
    wait(lambda: applies(SPEECH, "sweep", 12))
    wait(lambda: running(SPEECH) == 8)
    kubectl("rollout", "restart", "deployment/vcsched-scheduler", namespace=SYSTEM)
    rolled_out("vcsched-scheduler")
    leader()

    for team, pods in (VISION, 2), (ROBOTS, 1):
        done = as_member(team, VCSCHED, f"submit {POD} --name own --pods {pods} --gpus 1 python -c", SLEEP)
        assert done.returncode == 0, done.stderr

    wait(lambda: list(map(running, MEMBERS)) == [2, 5, 1])
    for team, member in MEMBERS.items():
        listed = json.loads(as_member(team, VCSCHED, "jobs -o json").stdout)["jobs"]
        assert [(job["queue"], job["user"]) for job in listed] == [(team, member)]
        wait(lambda team=team, member=member: billed(team) == [member])
    assert as_member(VISION, VCSCHED, f"jobs -n {SPEECH}").returncode == 1


def billed(team):
    done = as_member(team, VCSCHED, "usage --by user -o json")
    return done.returncode == 0 and [row["key"] for row in json.loads(done.stdout)["rows"]]
