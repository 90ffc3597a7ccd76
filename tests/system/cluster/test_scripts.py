"""A user with the chart's grant for one namespace brings a script, keeps its output, and changes a waiting job."""

# ruff: noqa: F811

import json
import random
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.system.cluster.helm import phase, vcjob
from tests.system.cluster.kubectl import JOBS, SLEEP, VCSCHED, apply, container, get, kubectl, name_of, running, wait
from tests.system.cluster.users import (
    POD,
    user,  # noqa: F401
)

SWEEP = """#!/bin/bash
#SBATCH --array=1-3%2 --gres=gpu:1
#SBATCH --mem=200M --time=10
python src/task.py "$SLURM_ARRAY_TASK_ID" "$(id -u)" "$(wc -c <src/weights)"
"""
SAVES = """#!/usr/bin/env python
import os, signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: (print("saved"), sys.exit(143)))
print("up")
while not os.path.exists("/dev/shm/crash"):
    time.sleep(0.2)
print("out of luck", file=sys.stderr)
sys.exit(7)
"""
WITHOUT_EXEC = """#!/bin/bash
set -e
cat >train.py <<END
import signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: (time.sleep(3), print("saved"), sys.exit(0)))
print("up")
time.sleep(600)
END
mkdir -p run
python -u train.py | grep --line-buffered . | tee run/train.log
echo next step
"""
FAIL_IN_TURN = """
import os, time
rank = int(os.environ["RANK"])
time.sleep({at} + (0.3, 600, 0)[rank] - time.time())
print("the cause" if rank else "lost a peer", flush=True)
os._exit(7 if rank else 1)
"""


@pytest.fixture(autouse=True)
def _at_home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@contextmanager
def existing(kind, name, version="v1", **fields):
    apply({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields})
    try:
        wait(lambda: kind != "ResourceQuota" or get(kind, name)["status"].get("used"))
        yield
    finally:
        kubectl("delete", kind, name, "--wait=false")


@pytest.fixture
def _restricted(user):
    kubectl("label", "namespace", JOBS, "pod-security.kubernetes.io/enforce=restricted")
    with (
        existing("LimitRange", "small", spec={"limits": [{"type": "Container", "default": {"memory": "50Mi"}}]}),
        existing("ResourceQuota", "limits", spec={"hard": {"limits.memory": "1Gi", "limits.cpu": "4"}}),
    ):
        yield
    kubectl("label", "namespace", JOBS, "pod-security.kubernetes.io/enforce-")


@pytest.mark.usefixtures("_restricted")
def test_a_slurm_script_runs_with_its_files_in_a_restricted_namespace_with_limits(user):
    Path("sweep.sh").write_text(SWEEP)
    Path("src").mkdir()
    Path("src/task.py").write_text("import sys; print(*sys.argv[1:]); sys.exit(sys.argv[1] == '3')")
    Path("src/weights").write_bytes(random.randbytes(250_000))

    done = user.run(f"submit {POD} --cpu-limit 1 --file src -f ./sweep.sh")

    assert sorted(done.stdout.splitlines()[1:]) == [f"[{n}] {n} 1000 250000" for n in (1, 2, 3)], done
    assert "failed: task 3 failed (exit code 1)" in done.stderr
    wait(lambda: "2 of 3 tasks succeeded, 1 failed" in user.run("jobs --all").stdout)
    wait(lambda: "1 failed; task 3 failed (exit code 1)" in user.run("jobs --all -o wide").stdout)
    assert user.run(f"shell {POD} --cpu 200m --run-as 1234 id -u").stdout == "1234\n"
    undisturbed = user.run(f"submit {POD} --cpu 200m --name calm -f -- sh", given="echo piped; sleep 3")
    assert "[0] piped\n" in undisturbed.stdout
    assert "Warning" not in undisturbed.stderr + user.run("logs calm").stderr, undisturbed
    assert "allows only limits.memory 1Gi" in user.run(f"submit {POD} --pods 2 --memory 600Mi true").stderr


@pytest.mark.usefixtures("_restricted")
def test_a_restricted_script_writes_where_it_starts_and_its_program_saves_at_the_time_limit(user):
    done = user.run(f"submit {POD} --cpu-limit 1 --time 15s -f -", given=WITHOUT_EXEC)

    assert (done.stdout.splitlines()[1:], done.returncode) == (["[0] up", "[0] saved"], 143), done


def test_a_vcjob_that_its_policy_terminates_has_failed_with_the_last_lines_of_the_first_pod(user):
    names, start = [f"crash{n}" for n in range(6)], time.time() + 60
    for number, name in enumerate(names):  # each at another point of the kubelets' periods
        job = vcjob(name, container(FAIL_IN_TURN.format(at=start + 2.17 * number)))
        job["spec"]["policies"] = [{"event": "PodFailed", "action": "TerminateJob"}]
        job["spec"]["tasks"][1]["template"]["spec"]["terminationGracePeriodSeconds"] = 1
        apply(job)
    time.sleep(max(0, start - time.time()))
    wait(lambda: all(phase(name) == "Terminated" for name in names))
    wait(lambda: user.run("jobs --state failed").stdout.count("vcjob/crash") == len(names))

    for name in names:
        said = user.run(f"explain {name}").stdout
        assert f"Failed: pod {name}-worker-1 failed (exit code 7)\n" in said, said
        assert said.endswith(f"last lines of pod {name}-worker-1:\n  the cause\n"), said
        user.run(f"cancel {name}")


def test_a_job_whose_pods_an_unreadable_rule_denies_is_withdrawn(user):
    version = "admissionregistration.k8s.io/v1"
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    match = {"resourceRules": [rule], "objectSelector": {"matchLabels": {JOBS: "denied"}}}
    policy = {"matchConstraints": match, "validations": [{"expression": "false", "message": "not here"}]}
    binding = {"policyName": JOBS, "validationActions": ["Deny"]}
    with (
        existing("ValidatingAdmissionPolicy", JOBS, version, spec=policy),
        existing("ValidatingAdmissionPolicyBinding", JOBS, version, spec=binding),
    ):
        wait(lambda: not kubectl("run", "a", "--image=a", f"--labels={JOBS}=denied", "--dry-run=server", ok=False))

        for command in ("submit", "shell"):
            done = user.run(f"{command} {POD} --label {JOBS}=denied true")
            assert (done.returncode, "not here" in done.stderr, get("jobs.batch")) == (1, True, []), done


def test_the_grant_opens_no_config_map_and_no_other_namespace(user):
    for asked in ("create configmaps", "get configmaps", "create pods"):
        assert kubectl(user.command[1], "auth", "can-i", *asked.split(), ok=False) == "no\n"
    assert not kubectl(user.command[1], "get", "namespace", "default", ok=False)


def test_output_is_kept_over_a_suspension_a_crash_and_the_deletion_of_the_job(user):
    Path("saves.py").write_text(SAVES)
    both, size = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}, {"storage": "1Mi"}
    folder = f"/data/vcsched-test-{random.randbytes(4).hex()}"
    node = name_of(next(node for node in get("nodes") if not node["spec"].get("taints")))
    pod = f"{POD} --volume out:/data --selector kubernetes.io/hostname={node}"
    with (
        existing("PersistentVolume", JOBS, spec=both | {"capacity": size, "hostPath": {"path": "/tmp"}}),
        existing("PersistentVolumeClaim", "out", spec=both | {"resources": {"requests": size}, "volumeName": JOBS}),
    ):
        assert user.run(f"submit {pod} --name t --pods 2 --retries 0 --log-dir {folder} saves.py").returncode == 0
        wait(lambda: user.run("logs t").stdout.count("] up") == 2)
        user.run("suspend t")
        wait(lambda: not get("pods"))
        assert (updated := user.run("update t --time 1h")).returncode == 0, updated
        user.run("resume t")
        wait(lambda: user.run("logs t").stdout.count("] up") == 2)
        user.run("shell job/t --rank 1 touch /dev/shm/crash")

        wait(lambda: "exit code 7" in (said := user.run("explain t").stdout) and "rank 1:\n  up\n  out of luck" in said)
        wait(lambda: len(get("pods")) == 1)
        read = user.run("logs t")
        assert (read.stdout.count("] up"), read.stdout.count("[0] saved")) == (4, 2), read
        user.run("cancel t")
        kept = user.run(f"shell {pod} sh -c", f"grep -hv vcsched: {folder}/t-[01].log; rm -r {folder}")

    assert kept.stdout.splitlines() == ["up", "saved", "up", "saved", "up", "saved", "up", "out of luck"], kept


def test_a_job_that_exceeds_its_memory_limit_fails(user):
    program = "import shutil; print(shutil.disk_usage('/dev/shm').total >> 20); b'x' * 500_000_000"

    done = user.run(f"submit {POD} --memory-limit 100Mi --shm-size 20Mi --retries 0 -f python -uc", program)

    assert (done.returncode, "[0] 20\n" in done.stdout) == (137, True), done


def test_a_waiting_job_is_changed_within_what_the_user_may_use(user):
    queues, classes = "scheduling.volcano.sh/v1beta1", "scheduling.k8s.io/v1"
    scope = {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In", "values": ["system-node-critical"]}]}
    with (
        existing("Queue", "ours", queues, spec={"weight": 1}),
        existing("Queue", "theirs", queues, spec={"weight": 1, "allowedNamespaces": ["other"]}),
        existing("PriorityClass", JOBS, classes, value=9),
        existing("ResourceQuota", "critical", spec={"hard": {"pods": "0"}, "scopeSelector": scope}),
    ):
        user.run(f"submit {POD} --name full --pods 2 --gpus 1 python -c", SLEEP)
        wait(lambda: len(running("full")) == 2)
        script = "until getent hosts $MASTER_ADDR; do sleep 1; done; trap exit TERM; sleep 3600 & wait"
        user.run(f"submit {POD} --name mine --pods 2 --gpus 1 -", given=script)
        for line in (f"submit {POD}", "update mine"):
            assert "may not use queue theirs" in user.run(f"{line} -q theirs").stderr
            assert "ResourceQuota critical" in user.run(f"{line} --priority-class system-node-critical").stderr

        done = user.run(f"update mine -q ours --priority-class {JOBS} --time 2-00:30:00")
        assert done.stdout == "job/mine updated\n", done
        user.run("cancel full")

        wait(lambda: user.run("logs mine").stdout.count("mine-0.mine") == 2)
        nodes = ",".join(sorted(pod["spec"]["nodeName"] for pod in running("mine")))
        row = user.run("jobs -q ours -o wide").stdout.split()
        assert {"job/mine", "9", f"system:serviceaccount:{JOBS}:user", "2d", nodes} <= set(row), row
        for words, offered in ("logs mi", "mine"), ("submit -q ou", "ours"):
            complete = [Path(VCSCHED).with_name("kubectl_complete-vcsched"), user.command[1], *words.split()]
            assert subprocess.check_output(complete, text=True).split() == [offered, ":4"]
        user.run("cancel mine")
        wait(lambda: not get("pods,podgroups.scheduling.volcano.sh"))


def test_a_job_starts_after_another_has_succeeded_and_a_failed_one_is_named(user):
    for name, code in ("good", 0), ("bad", 1):
        script = f"until [ -e /dev/shm/end ]; do sleep 1; done; exit {code}"
        user.run(f"submit {POD} --name {name} --retries 0 -", given=script)
        assert (done := user.run(f"submit {POD} --name after-{name} --after {name} echo ran")).returncode == 0, done
    wait(lambda: running("good"))

    user.run("shell bad touch /dev/shm/end")
    wait(lambda: "it waits for bad, which has failed" in user.run("explain after-bad").stdout)
    assert "it waits for good to succeed" in user.run("explain after-good").stdout
    assert not [pod for pod in get("pods") if name_of(pod).startswith("after-")]

    user.run("shell good touch /dev/shm/end")
    assert user.run("logs -f after-good").stdout == "[0] ran\n"
    assert "it waits for bad, which has failed" in user.run("jobs -o wide").stdout


def test_an_evicted_gang_restarts_although_its_script_saves_and_exits_with_0(user, tmp_path):
    Path("saves.py").write_text(SAVES.replace("sys.exit(143)", "sys.exit(0)"))
    out = tmp_path / "out"
    following = user.start(out, f"submit {POD} --name zero --pods 2 --retries 0 -f saves.py")
    wait(lambda: out.read_text().count("] up") == 2)

    for pod in map(name_of, get("pods")):
        Path("eviction.json").write_text(
            json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        )
        kubectl("create", "--raw", f"/api/v1/namespaces/{JOBS}/pods/{pod}/eviction", "-f", "eviction.json")

    wait(lambda: out.read_text().count("] up") == 4)
    user.run("cancel zero")
    following.wait(60)
    assert "a disruption stops rank" in out.read_text()
