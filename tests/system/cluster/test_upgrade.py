"""The previous release runs jobs, and is upgraded with the commands of docs/tasks/upgrade.md.

Only the image's tag is replaced in them. run.sh has built the image, which is the page's first step.
"""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.docs.blocks import Shell, blocks_of
from tests.support.deploy.rendering import VERSION
from tests.system.cluster.helm import DEPLOYMENTS, helm, install, phase, trains, vcjob
from tests.system.cluster.kubectl import (
    IMAGE,
    JOBS,
    ROOT,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    get,
    has,
    kubectl,
    leader,
    live,
    rolled_out,
    run,
    wait,
)
from tests.system.cluster.users import granted

PREVIOUS = Path(os.environ.get("VCSCHED_TEST_PREVIOUS", ""))
PREVIOUS_IMAGE = os.environ.get("VCSCHED_TEST_PREVIOUS_IMAGE", "")
OURS = "app.kubernetes.io/name=vcsched,app.kubernetes.io/component in (scheduler,controllers,history)"
TOO_OLD = f"The image {PREVIOUS_IMAGE} is too old for this chart"
SMALL = "--set=custom.scheduler_replicas=1,custom.controller_replicas=1"

pytestmark = pytest.mark.skipif(not PREVIOUS_IMAGE, reason="no previous release; see tests/system/cluster/README.md")


@pytest.fixture
def follow(tmp_path):
    """A function that runs the commands under a heading of the page, in a copy of this checkout in `tmp_path`."""

    def run_section(heading, image=IMAGE):
        (block,) = blocks_of(ROOT / "docs/tasks/upgrade.md", heading)
        for command in block.commands:
            output = block.output if command == block.commands[-1] else ""
            shell.run(command.replace(VERSION, image.rpartition(":")[2]), output)

    with Shell(tmp_path, os.environ["KUBECONFIG"], tools=("kubectl", "helm")) as shell:
        yield run_section
    kubectl("delete", "vcjob", "--all")
    helm("uninstall", "vcsched", "--ignore-not-found", "--wait")
    kubectl("delete", "pods,pvc", "--all", namespace=SYSTEM)


@pytest.fixture
def storage_class():
    """A class with one new volume. It is the emptyDir of a pod, so it is writable and goes with the test."""
    holder = {"containers": [container()], "volumes": [{"name": "disk", "emptyDir": {}}]}
    holder["containers"][0]["volumeMounts"] = [{"name": "disk", "mountPath": "/disk"}]
    apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "disk"}, "spec": holder})
    wait(lambda: has(get("pod", "disk"), "Ready"))
    pod = get("pod", "disk")
    node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [pod["spec"]["nodeName"]]}
    spec = {
        "storageClassName": JOBS,
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "10Gi"},
        "hostPath": {"path": f"/var/lib/kubelet/pods/{pod['metadata']['uid']}/volumes/kubernetes.io~empty-dir/disk"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [node]}]}},
    }
    apply({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"{JOBS}-history"}, "spec": spec})
    yield JOBS
    kubectl("delete", "pv", f"{JOBS}-history", "--wait=false")


def containers(selector, namespace=JOBS):
    """The IDs of the running containers. A restart changes them."""
    statuses = [each for pod in live(selector, namespace) for each in pod["status"].get("containerStatuses", ())]
    return {each["containerID"] for each in statuses if "running" in each["state"]}


def start_jobs():
    """Start the job `long`, and `waiting`, which needs its slots. Returns the containers of `long`."""
    apply(vcjob("long", container(slots=2)))
    wait(lambda: len(containers("volcano.sh/job-name=long")) == 3)
    apply(vcjob("waiting", container("pass", slots=2)))
    wait(lambda: phase("waiting") == "Pending")
    return containers("volcano.sh/job-name=long")


def finish_jobs(started):
    assert (containers("volcano.sh/job-name=long"), phase("waiting")) == (started, "Pending")
    kubectl("delete", "vcjob", "long")
    wait(lambda: phase("waiting") == "Completed")


def ended(name):
    """Wait until the history has the end of a job, and return its only record."""

    def records():
        answer = run(VCSCHED, "jobs", "--all", "-n", JOBS, "-o", "json", ok=False)
        found = [job for job in json.loads(answer)["jobs"] if job["name"] == name] if answer else []
        return all(job["ended"] for job in found) and found

    (record,) = wait(records)
    return record


def recorded_and_deleted(name):
    """Run a job and delete it, so that only the history knows it. Returns its record."""
    trains(name)
    record = ended(name)
    kubectl("delete", "vcjob", name)
    return record


def wait_for_image(image):
    """Wait until every pod of vcsched has this image, and one of them leads."""
    wait(
        lambda: {pod["spec"]["containers"][0]["image"] for pod in get("pods", "-l", OURS, namespace=SYSTEM)} == {image}
    )
    leader()


def test_jobs_and_history_survive_a_refused_upgrade_an_upgrade_and_a_rollback(storage_class, follow):
    install(f"--set=custom.history_storage_class={storage_class}", checkout=PREVIOUS, image=PREVIOUS_IMAGE)
    first, started = recorded_and_deleted("first"), start_jobs()
    old = containers(OURS, SYSTEM)

    with pytest.raises(AssertionError, match=TOO_OLD):
        follow("Upgrade with Helm", PREVIOUS_IMAGE)
    with pytest.raises(AssertionError, match=TOO_OLD):
        helm("upgrade", "vcsched", ROOT / "deploy/chart", "--reset-then-reuse-values")
    trains("refused")
    assert containers(OURS, SYSTEM) == old
    assert {each["metadata"]["generation"] for each in get("deployments", namespace=SYSTEM)} == {1}

    follow("Back up the history")
    follow("Upgrade with Helm")
    wait_for_image(IMAGE)
    follow("Check the upgrade")
    finish_jobs(started)
    assert ended("first").items() >= first.items()
    assert [ended(name)["state"] for name in ("long", "waiting")] == ["Cancelled", "Completed"]
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in live(OURS, SYSTEM)] == [0] * 5

    kubectl("exec", "deployment/vcsched-history", "--", "vcsched", "history", "--allow-rollback", namespace=SYSTEM)
    follow("Roll back")
    wait_for_image(PREVIOUS_IMAGE)
    trains("rolled-back")
    assert (ended("first"), ended("long")["state"]) == (first, "Cancelled")


def test_a_history_without_a_volume_is_carried_over_by_its_backup(follow):
    install(SMALL, "--set=custom.history_volume_enable=false", checkout=PREVIOUS, image=PREVIOUS_IMAGE)
    first, started = recorded_and_deleted("first"), start_jobs()

    follow("Back up the history")
    usual = get("storageclasses")[0]["metadata"]["name"]
    values = f"custom.history_volume_enable=null,custom.history_storage_class={usual}"
    helm("upgrade", "vcsched", PREVIOUS / "deploy/chart", "--reset-then-reuse-values", "--set", values, "--wait")
    follow("Upgrade with Helm")
    follow("Restore the history")

    wait(lambda: live("app.kubernetes.io/component=history", SYSTEM)[0]["status"]["containerStatuses"][0]["lastState"])
    rolled_out("vcsched-history")
    finish_jobs(started)
    assert ended("first").items() >= first.items()
    assert [ended(name)["state"] for name in ("long", "waiting")] == ["Cancelled", "Completed"]


def test_without_hooks_an_old_image_says_so_in_its_pods_and_the_running_release_schedules(follow):
    install(SMALL, checkout=PREVIOUS, image=PREVIOUS_IMAGE)
    old_leader = leader()

    helm("upgrade", "vcsched", ROOT / "deploy/chart", "--reset-then-reuse-values", "--no-hooks")

    wait(lambda: sum(TOO_OLD in json.dumps(pod["status"]) for pod in live(OURS, SYSTEM)) == 3)
    trains("meanwhile")
    assert leader() == old_leader
    follow("Upgrade with Helm")
    wait_for_image(IMAGE)


def test_old_and_new_commands_of_a_user_work_before_and_after_an_upgrade(follow, tmp_path):
    def ask():
        """Return the exit code of the previous release's command and of this one's, and whether the latter warns."""
        command = [*user.command, "queues"]
        old = subprocess.run(command, env=os.environ | {"PYTHONPATH": str(PREVIOUS)}, capture_output=True, check=False)
        new = user.run("queues")
        return old.returncode, new.returncode, "Warning" in new.stderr

    # The controllers of 0.5.0 serve metrics over TLS only on a Python with `memfd_create`, which conda-forge's lacks.
    flags = SMALL, "--set=custom.controller_metrics_enable=false"
    with granted(tmp_path / "kubeconfig", *flags, checkout=PREVIOUS, image=PREVIOUS_IMAGE) as user:
        trains("first")
        assert ask() == (0, 0, False)
        follow("Upgrade with Helm")
        wait_for_image(IMAGE)
        assert ask() == (0, 0, False)


def name_image(deploy, image):
    name, _, tag = image.rpartition(":")
    for file in (deploy / "kustomization.yaml", deploy / "controllers/kustomization.yaml"):
        file.write_text(re.sub(r"newName: .*(\s+)newTag: .*", rf'newName: {name}\1newTag: "{tag}"', file.read_text()))


def test_jobs_survive_an_upgrade_with_kustomize(follow, tmp_path):
    old, new = shutil.copytree(PREVIOUS / "deploy", tmp_path / "previous"), tmp_path / "deploy"
    name_image(old, PREVIOUS_IMAGE)
    name_image(new, IMAGE)
    try:
        for folder in ("first", ".", "controllers", "admission"):
            run("kubectl", "apply", "-k", old / folder)
        rolled_out(*DEPLOYMENTS)
        started = start_jobs()

        follow("Upgrade with kustomize")
        wait_for_image(IMAGE)
        follow("Check the upgrade")

        finish_jobs(started)
    finally:
        for folder in ("admission", "controllers", "."):
            run("kubectl", "delete", "--ignore-not-found", "-k", new / folder)
