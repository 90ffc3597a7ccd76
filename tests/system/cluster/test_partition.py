"""A node is cut off from the control plane, and its pods live on with their volume while their successors start."""

import json
import re
from pathlib import Path

import pytest

from tests.system.cluster.company import is_undisturbed, make_tree, restart_schedulers, serving
from tests.system.cluster.kubectl import (
    get,
    has,
    kubectl,
    leader,
    live,
    name_of,
    run,
    running,
    wait,
)
from tests.system.cluster.own_nodes import NODES, STATE, volume
from tests.system.cluster.users import POD, granted, offer_gpus

pytestmark = pytest.mark.skipif(not STATE, reason="needs nodes of its own; see README.md here")

WRITER = """#!/usr/bin/env python3
import json, os, pathlib, signal, sys, time
checkpoint, copy = pathlib.Path(sys.argv[1]), os.urandom(4).hex()
step = int(checkpoint.read_text()) if checkpoint.exists() else 0

def save(why):
    checkpoint.with_suffix(f".{copy}").write_text(str(step))
    checkpoint.with_suffix(f".{copy}").replace(checkpoint)
    with checkpoint.with_suffix(".writes").open("a") as file:
        print(json.dumps({"copy": copy, "step": step, "why": why}), file=file)

signal.signal(signal.SIGTERM, lambda *_: (save("SIGTERM"), sys.exit(143)))
while True:
    time.sleep(0.5)
    step += 1
    print(copy, step, flush=True)
    if step % 4 == 0:
        save("due")
"""
JOBS = ("script", "plain")


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    """A further node has the only GPUs. It joins after the chart is installed, so none of its pods is there."""
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig", gpus=0) as made:
        run(NODES / "power.sh", STATE, "on", 5)
        run(NODES / "load.sh", STATE, Path(STATE).with_name("vcsched.tar"))
        offer_gpus("node5", "3")
        yield made
        run(NODES / "power.sh", STATE, "off", 5)
        kubectl("delete", "node", "node5")
        kubectl("delete", "pv", "partitioned", "again", "unnamed", "gang", "--ignore-not-found", "--wait=false")


@pytest.fixture
def writer(tmp_path):
    """The program, in the folder that becomes the jobs' volume."""
    tmp_path.chmod(0o777)
    (file := tmp_path / "writer.py").write_text(WRITER)
    return file


def writes(checkpoint):
    file = checkpoint.with_suffix(".writes")
    return [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []


def copies(checkpoint):
    return list(dict.fromkeys(each["copy"] for each in writes(checkpoint)))


def check_writes(checkpoint, count):
    """So many copies wrote one after the other, no step went back, and only the last copy saved at SIGTERM."""
    steps, writers = ([each[key] for each in writes(checkpoint)] for key in ("step", "copy"))
    assert len(copies(checkpoint)) == count
    assert (steps, writers) == (sorted(steps), sorted(writers, key=copies(checkpoint).index))
    assert [each["copy"] for each in writes(checkpoint) if each["why"] == "SIGTERM"] == copies(checkpoint)[-1:]
    assert checkpoint.read_text() == str(steps[-1])


def test_a_pod_on_a_node_that_is_cut_off_never_writes_over_its_successor(user, writer, tmp_path):
    submit = f"submit {POD} --gpus 1 --time 1h {volume('partitioned', tmp_path)} --workdir {tmp_path}"
    for line in (
        f"--name script --log-dir logs --script {writer} script",
        "--name plain python writer.py plain",
        "--name unfenced --no-force-delete python writer.py unfenced",
    ):
        assert (done := user.run(f"{submit} {line}")).returncode == 0, done
    wait(lambda: all(writes(tmp_path / job) for job in (*JOBS, "unfenced")))
    (old,) = running("script")

    offer_gpus("node1", "3")
    run(NODES / "power.sh", STATE, "unplug", 5)
    wait(lambda: all(len(copies(tmp_path / job)) == 2 for job in JOBS), 400)
    (new,) = running("script")
    for job in JOBS:
        assert user.run(f"suspend job/{job}").returncode == 0
    wait(lambda: all(writes(tmp_path / job)[-1]["why"] == "SIGTERM" for job in JOBS))
    run(NODES / "power.sh", STATE, "plug", 5)
    cancelled = user.run("cancel job/unfenced")  # when it has saved, the kubelet has seen all deletions
    assert (cancelled.returncode, "Warning" in cancelled.stderr) == (0, True)
    wait(lambda: not get("pods", "-l", "job-name=unfenced"))

    for job in JOBS:
        check_writes(tmp_path / job, 2)
        assert not get("jobs.batch", job)["status"].get("failed")
    assert (len(copies(tmp_path / "unfenced")), writes(tmp_path / "unfenced")[-1]["why"]) == (1, "SIGTERM")

    log = re.sub(r"(?m)^vcsched: pod .*\n", "", (tmp_path / "logs/script-0.log").read_text())  # the fence's remarks
    parts = [part.splitlines() for part in log.split("vcsched: ")[1:]]
    assert [(start.split()[0], {line.split()[0] for line in lines}) for start, *lines in parts] == [
        (name_of(pod), {copy}) for pod, copy in zip((old, new), copies(tmp_path / "script"), strict=True)
    ]
    timeline = user.run("explain script --history").stdout
    print(timeline)
    assert "may still run" in timeline


@pytest.fixture(scope="module")
def tree(user):
    make_tree()


@pytest.fixture
def service(tree):
    with serving() as pod:
        yield pod


@pytest.mark.parametrize("name", ["--name again", ""])
def test_a_job_that_is_cancelled_and_submitted_again_during_a_partition_has_one_writer(
    user, service, writer, tmp_path, name
):
    """`submit` refuses the job as long as the old pod is only terminating, so the user repeats the command."""
    checkpoint = tmp_path / "again"
    mount = volume("again" if name else "unnamed", tmp_path)
    line = f"submit {POD} {name} -q training --label run=again --gpus 1 {mount} python {writer} {checkpoint}"
    for node, gpus in ("node1", "0"), ("node5", "1"):
        offer_gpus(node, gpus)
    assert (done := user.run(line)).returncode == 0, done
    wait(lambda: writes(checkpoint))
    (old,) = live("run=again")
    kept_by_kubelet = Path(STATE, "node5/lib/kubelet/pods", old["metadata"]["uid"])

    offer_gpus("node1", "1")
    run(NODES / "power.sh", STATE, "unplug", 5)
    wait(lambda: not has(get("node", "node5"), "Ready"))
    assert user.run("cancel -l run=again").returncode == 0
    restart_schedulers()
    wait(lambda: user.run(line).returncode == 0, 400)
    wait(lambda: len(copies(checkpoint)) == 2)
    assert kept_by_kubelet.exists()
    run(NODES / "power.sh", STATE, "plug", 5)
    wait(lambda: not kept_by_kubelet.exists())

    assert user.run("cancel -l run=again").returncode == 0
    wait(lambda: not get("pods", "-l", "run=again"))
    check_writes(checkpoint, 2)
    assert is_undisturbed(service)


def test_a_gang_in_a_full_tree_of_queues_outlives_a_partition_and_a_scheduler_restart(user, service, writer, tmp_path):
    """Each rank writes a checkpoint, also the one that is cut off. Its successor needs its GPU of the capability."""

    def checkpoint(pod):
        return tmp_path / f"rank-{pod['metadata']['annotations']['batch.kubernetes.io/job-completion-index']}"

    for node in "node1", "node5":
        offer_gpus(node, "1")
    submit = f"submit {POD} --name gang -q training --pods 2 --gpus 1 --time 1h {volume('gang', tmp_path)}"
    done = user.run(f"{submit} --workdir {tmp_path} sh -c", f"python {writer} rank-$NODE_RANK")
    assert done.returncode == 0, done
    wait(lambda: sum(bool(writes(checkpoint(pod))) for pod in running("gang")) == 2)
    healthy, old = sorted(running("gang"), key=lambda pod: pod["spec"]["nodeName"])
    kept_by_kubelet = Path(STATE, "node5/lib/kubelet/pods", old["metadata"]["uid"])

    offer_gpus("node2", "2")
    run(NODES / "power.sh", STATE, "unplug", 5)
    wait(lambda: not has(get("node", "node5"), "Ready"))
    restart_schedulers()
    assert get("pod", name_of(old))  # so the new scheduler has to force-delete it
    leader()
    wait(lambda: len(copies(checkpoint(old))) == 2, 400)
    assert kept_by_kubelet.exists()
    run(NODES / "power.sh", STATE, "plug", 5)
    wait(lambda: not kept_by_kubelet.exists())  # the kubelet has ended the old pod

    assert {pod["spec"]["nodeName"] for pod in running("gang")} == {"node1", "node2"}
    assert user.run("suspend job/gang").returncode == 0
    wait(lambda: not get("pods", "-l", "job-name=gang"))
    check_writes(checkpoint(old), 2)
    assert len(copies(checkpoint(healthy))) == 2  # all ranks restart
    assert not get("jobs.batch", "gang")["status"].get("failed")
    assert is_undisturbed(service)
    print(user.run("explain gang --history").stdout, user.run("queues").stdout)
